//! Layers of variables, whose values are templates themselves, and the expressions over them.

use super::filters::ENVIRONMENT;
use super::instrument::{CODE_BYTES_MAX, sole_expression};
use super::run::{GUESSED, Output, run};
use super::value::{Touched, guess, inside_guess, rebuilt, unknown};
use crate::intake::SourceLocation;
use crate::intake::budget::{Budget, ITEM_STEPS};
use minijinja::value::{Enumerator, Object};
use minijinja::{State, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

const VALUE_BYTES_MAX: usize = 1 << 18;
/// The words with which one value decides which other is the result.
const CHOICES: [&str; 6] = ["if", "or", "and", "ternary", "select", "selectattr"];

#[derive(Clone)]
pub struct Variable {
    pub value: Value,
    pub location: Option<SourceLocation>,
}

#[derive(Clone, Default)]
pub struct Layer {
    pub variables: BTreeMap<String, Variable>,
    /// Whether it may have any other variable too, as an encrypted file may.
    pub is_open: bool,
    /// The variables that it may override, with values that are not known.
    pub may_set: BTreeSet<String>,
    /// Whether its values have no templates, so that long lists of hosts need not be searched for any.
    pub is_literal: bool,
}

impl Layer {
    pub fn open() -> Self {
        Self { is_open: true, ..Self::default() }
    }

    pub fn new(variables: impl Iterator<Item = (String, Variable)>) -> Self {
        Self { variables: variables.collect(), ..Self::default() }
    }

    pub fn of<'n>(values: impl IntoIterator<Item = (&'n str, Value)>) -> Self {
        let variable = |(name, value): (&str, _)| (name.to_owned(), Variable { value, location: None });
        Self::new(values.into_iter().map(variable))
    }

    /// The layer with every value as a guess.
    pub fn made_uncertain(mut self) -> Self {
        for variable in self.variables.values_mut() {
            variable.value = guess(variable.value.clone());
        }
        self
    }
}

/// The weakest layer comes first.
#[derive(Clone, Default)]
pub struct Scope(Vec<Arc<Layer>>);

impl fmt::Debug for Scope {
    /// A scope may contain secrets.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Scope")
    }
}

impl Object for Scope {
    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::NonEnumerable
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        Some(self.get(key.as_str()?))
    }
}

impl Scope {
    pub fn push(&mut self, layer: Layer) {
        if layer.is_open || !layer.variables.is_empty() || !layer.may_set.is_empty() {
            self.0.push(Arc::new(layer));
        }
    }

    pub fn with(mut self, layer: Layer) -> Self {
        self.push(layer);
        self
    }

    pub fn then(mut self, stronger: &Self) -> Self {
        self.0.extend_from_slice(&stronger.0);
        self
    }

    /// Where the variable gets the value that holds.
    pub fn location(&self, name: &str) -> Option<SourceLocation> {
        self.0.iter().rev().find_map(|layer| layer.variables.get(name))?.location.clone()
    }

    pub fn get(&self, name: &str) -> Value {
        let index = self.0.iter().rposition(|layer| layer.variables.contains_key(name));
        let value = match index {
            Some(index) if self.0[index].is_literal => self.0[index].variables[name].value.clone(),
            Some(index) => self.value_of(&self.0[index].variables[name]),
            // The facts that Ansible gathers on the host.
            None if name.starts_with("ansible_") => return unknown(),
            None => Value::UNDEFINED,
        };
        let stronger = &self.0[index.map_or(0, |index| index + 1)..];
        if stronger.iter().any(|layer| layer.is_open || layer.may_set.contains(name)) {
            guess(value)
        } else {
            value
        }
    }

    /// A variable that refers to itself is unknown.
    fn value_of(&self, variable: &Variable) -> Value {
        let expand = || match &variable.location {
            Some(location) => Budget::for_file(&location.file, || self.expand(&variable.value)),
            None => self.expand(&variable.value),
        };
        Budget::without_cycle(std::ptr::from_ref(variable), || Budget::nested(1, expand))
            .flatten()
            .unwrap_or_else(unknown)
    }

    /// The value with the templates in its strings rendered.
    pub fn expand(&self, value: &Value) -> Value {
        rebuilt(value, &mut |part| {
            if let Some(inner) = inside_guess(part) {
                return Some(guess(self.expand(inner)));
            }
            let text = part.as_str().filter(|text| text.contains("{{") || text.contains("{%"))?;
            if let Some(code) = sole_expression(text) {
                return Some(self.evaluate(code));
            }
            Some(self.run(text, BTreeMap::new()).map_or_else(unknown, |Output { text, notes, .. }| {
                let value = match text.replace(GUESSED, "").as_str() {
                    "True" => Value::from(true),
                    "False" => Value::from(false),
                    other => Value::from(other),
                };
                let is_sure = notes.undecided.is_empty() && notes.missing_includes.is_empty();
                if is_sure && !text.contains(GUESSED) { value } else { guess(value) }
            }))
        })
    }

    pub fn evaluate(&self, code: &str) -> Value {
        self.evaluate_within_limits(code, None)
    }

    pub(super) fn run(&self, template: &str, includable: BTreeMap<String, String>) -> Option<Output> {
        let scope = self.clone();
        Budget::nested(ITEM_STEPS, || {
            run(template, includable, move |code, state| scope.evaluate_within_limits(code, Some(state)))
        })?
    }

    fn evaluate_within_limits(&self, code: &str, template: Option<&State>) -> Value {
        if !Budget::fits(code.len(), CODE_BYTES_MAX, "bytes of code") {
            return unknown();
        }
        let evaluate = || self.try_evaluate(&code.replace("ansible.builtin.", ""), template);
        Budget::nested(ITEM_STEPS, evaluate).flatten().unwrap_or_else(unknown)
    }

    fn try_evaluate(&self, code: &str, template: Option<&State>) -> Option<Value> {
        let expression = ENVIRONMENT.compile_expression_owned(code.to_owned()).ok()?;
        let names = expression.undeclared_variables(false).into_iter();
        let locals = names.filter_map(|name| template?.lookup(&name).map(|value| (name, value))).collect();
        let touched = Arc::<Touched>::default();
        let context = Context { scope: self.clone(), locals, code: code.to_owned() };
        let result = expression.eval(touched.watch(Value::from_object(context))).ok()?;
        if !Budget::fits(result.len().unwrap_or(0), VALUE_BYTES_MAX, "bytes") {
            return None;
        }
        let has = |word: &&str| code.split(|letter| !is_in_name(letter)).any(|name| name == *word);
        if result.is_undefined() {
            return if has(&"if") && !has(&"else") { Some(touched.judge(&"".into(), true)) } else { None };
        }
        let judged = touched.judge(&result, CHOICES.iter().any(has));
        // A copy of a namespace could not be assigned to.
        Some(if code.starts_with("namespace(") && inside_guess(&judged).is_none() { result } else { judged })
    }
}

/// The names that one expression sees.
#[derive(Debug)]
struct Context {
    scope: Scope,
    locals: BTreeMap<String, Value>,
    code: String,
}

impl Object for Context {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let name = key.as_str()?;
        match name {
            "range" | "dict" | "namespace" if self.code.contains(&format!("{name}(")) => return None,
            "lookup" => return Some(guess(Value::from_function(lookup))),
            _ => {}
        }
        let value = self.locals.get(name).cloned().unwrap_or_else(|| self.scope.get(name));
        // A play would fail without a variable that it needs, so that comes from somewhere else.
        let is_missing =
            inside_guess(&value).unwrap_or(&value).is_undefined() && !is_optional(name, &self.code);
        Some(if is_missing { unknown() } else { value })
    }
}

/// Nothing is looked up. The environment of whoever runs the play is guessed to be empty.
fn lookup(plugin: &str, _: &Value) -> Value {
    if plugin == "env" { Value::UNDEFINED } else { unknown() }
}

fn is_in_name(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

/// Whether the expression provides for the variable being undefined.
fn is_optional(name: &str, code: &str) -> bool {
    code.match_indices(name).any(|(at, _)| {
        let after = &code[at + name.len()..];
        let rest = after.trim_start_matches(|letter| is_in_name(letter) || ".[]'\"".contains(letter));
        let rest: String = rest.split_whitespace().collect();
        let guards = ["|default", "|d(", "isdefined", "isundefined", "isnotdefined"];
        let is_whole = !code[..at].ends_with(is_in_name) && !after.starts_with(is_in_name);
        is_whole && guards.iter().any(|guard| rest.starts_with(guard))
    })
}
