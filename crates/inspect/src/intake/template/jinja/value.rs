//! Values that are unknown or guessed, and how an expression is seen to have touched one.
//!
//! An unknown value is a string with a gap in it. A guess is wrapped, and may lie at any depth of a value.

use crate::intake::budget::Budget;
use crate::intake::template::stand_ins::GAP;
use minijinja::Value;
use minijinja::value::{Enumerator, Object, ObjectRepr, ValueKind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// The parts of a value beyond these limits are unknown.
const DEPTH_MAX: usize = 24;
const PARTS_MAX: usize = 20_000;

/// Whether a condition holds. The least of several is that of all of them together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Truth {
    No,
    /// The condition is false by a guess.
    Unlikely,
    #[default]
    Possible,
    Yes,
}

#[derive(Debug)]
struct Guess(Value);

impl Object for Guess {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }
}

pub fn unknown() -> Value {
    GAP.into()
}

pub fn guess(value: Value) -> Value {
    if inside_guess(&value).is_some() { value } else { Value::from_object(Guess(value)) }
}

pub fn inside_guess(value: &Value) -> Option<&Value> {
    value.downcast_object_ref().map(|Guess(inner)| inner)
}

pub fn has_gap(value: &Value) -> bool {
    value.as_str().is_some_and(|text| text.contains(GAP))
}

/// Ansible's filter `bool`.
pub fn is_yes(value: &Value) -> bool {
    matches!(value.to_string().to_lowercase().as_str(), "true" | "yes" | "on" | "1")
}

/// Rebuilds lists and mappings, with the parts replaced for which `change` has a result.
pub fn rebuilt(value: &Value, change: &mut dyn FnMut(&Value) -> Option<Value>) -> Value {
    fn walk(
        value: &Value,
        change: &mut dyn FnMut(&Value) -> Option<Value>,
        depth: usize,
        parts: &mut usize,
    ) -> Value {
        *parts += 1;
        if !Budget::fits(depth, DEPTH_MAX, "levels") || !Budget::fits(*parts, PARTS_MAX, "items") {
            return unknown();
        }
        if let Some(changed) = change(value) {
            return changed;
        }
        let mut part = |part: Value| walk(&part, change, depth + 1, parts);
        match (value.kind(), value.try_iter()) {
            (ValueKind::Seq | ValueKind::Iterable, Ok(items)) => items.take(PARTS_MAX).map(part).collect(),
            (ValueKind::Map, Ok(keys)) => Value::from_pairs(
                keys.map(|key| (key.clone(), part(value.get_item(&key).unwrap_or_default()))),
            ),
            _ => value.clone(),
        }
    }
    let mut parts = 0;
    let result = walk(value, change, 0, &mut parts);
    Budget::spend(parts);
    result
}

/// A value without the wrappers of its guesses.
#[derive(Clone)]
pub struct Evaluated {
    pub value: Value,
    pub is_guess: bool,
}

impl Evaluated {
    pub fn of(value: &Value) -> Self {
        let mut is_guess = false;
        let value = rebuilt(value, &mut |part| {
            let inner = inside_guess(part)?;
            is_guess = true;
            Some(Self::of(inner).value)
        });
        Self { value, is_guess }
    }

    pub fn text(&self) -> String {
        if self.value.is_none() { String::new() } else { self.value.to_string() }
    }

    pub fn is_sure(&self) -> bool {
        !self.is_guess && !has_gap(&self.value)
    }

    pub fn truth(&self) -> Truth {
        match (self.value.is_true(), self.is_sure()) {
            (true, true) => Truth::Yes,
            (true, false) => Truth::Possible,
            (false, false) => Truth::Unlikely,
            (false, true) => Truth::No,
        }
    }
}

/// What an expression has touched.
#[derive(Debug, Default)]
pub struct Touched {
    gap: AtomicBool,
    guess: AtomicBool,
}

impl Touched {
    /// The value as an expression gets it. Its parts count only once they are read.
    pub fn watch(self: &Arc<Self>, value: Value) -> Value {
        if let Some(inner) = inside_guess(&value) {
            self.guess.store(true, Relaxed);
            return self.watch(inner.clone());
        }
        self.gap.fetch_or(has_gap(&value), Relaxed);
        match value.kind() {
            ValueKind::Seq | ValueKind::Map => Value::from_object(Watched { value, touched: self.clone() }),
            _ => value,
        }
    }

    /// What is known of a result. If the expression `chooses`, a gap may have decided the parts without one
    /// too.
    pub fn judge(&self, result: &Value, chooses: bool) -> Value {
        let result = rebuilt(result, &mut |part| Some(part.downcast_object_ref::<Watched>()?.value.clone()));
        let gap = self.gap.load(Relaxed);
        let guessed = self.guess.load(Relaxed);
        let is_partial = has_gap(&result) || matches!(result.kind(), ValueKind::Seq | ValueKind::Map);
        let is_choice = chooses && result.as_str().is_some();
        if gap && !is_partial && !is_choice {
            unknown()
        } else if guessed || gap && (chooses || !has_gap(&result)) {
            guess(result)
        } else {
            result
        }
    }
}

#[derive(Debug)]
struct Watched {
    value: Value,
    touched: Arc<Touched>,
}

impl Object for Watched {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        if self.value.kind() == ValueKind::Seq { ObjectRepr::Seq } else { ObjectRepr::Map }
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let part = if has_gap(key) { unknown() } else { self.value.get_item(key).ok()? };
        Some(self.touched.watch(part)).filter(|part| !part.is_undefined())
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        if self.value.kind() == ValueKind::Seq {
            return Enumerator::Seq(self.value.len().unwrap_or(0));
        }
        self.value.try_iter().map_or(Enumerator::NonEnumerable, |keys| Enumerator::Values(keys.collect()))
    }
}
