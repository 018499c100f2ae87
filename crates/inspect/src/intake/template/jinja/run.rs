//! Runs an instrumented template, and records what its variables did not decide.

use super::filters::{ENVIRONMENT, from_yaml};
use super::instrument::instrument;
use super::value::{Evaluated, guess, has_gap, inside_guess, unknown};
use crate::intake::budget::{Budget, Limit};
use crate::intake::template::stand_ins::GAP;
use minijinja::value::ValueKind;
use minijinja::{Error, ErrorKind, OutputSpan, State, Value};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Stands before a guessed value in the output.
pub const GUESSED: char = '\u{2}';
/// The name of the template that is run.
pub const MAIN: &str = "";
/// What the expressions of one template may write.
const WRITTEN_BYTES_MAX: usize = 1 << 18;

pub struct Block {
    pub template: String,
    pub lines: RangeInclusive<usize>,
}

#[derive(Default)]
pub struct Notes {
    /// The undecided blocks, each with what was assumed.
    pub undecided: Vec<(Block, &'static str)>,
    /// Whether a statement was left out that can change any other.
    pub is_unsupported: bool,
    /// The loops, each with the length of its list.
    pub loops: Vec<(Block, usize)>,
    pub missing_includes: Vec<String>,
    /// What each unknown expression was first compared with.
    assumed: BTreeMap<String, String>,
    written_bytes: usize,
}

pub struct Output {
    pub text: String,
    pub spans: Vec<OutputSpan>,
    pub notes: Notes,
}

struct Run<E> {
    evaluate: E,
    includable: BTreeMap<String, String>,
    notes: Mutex<Notes>,
}

/// `None` if the text is no Jinja, or takes too long.
pub fn run(
    template: &str,
    includable: BTreeMap<String, String>,
    evaluate: impl Fn(&str, &State) -> Value + Send + Sync + 'static,
) -> Option<Output> {
    let shared = Arc::new(Run { evaluate, includable, notes: Mutex::default() });
    let block = |state: &State, lines| Block { template: state.name().to_owned(), lines };
    let mut jinja = ENVIRONMENT.clone();
    let run = shared.clone();
    jinja.set_loader(move |name| {
        run.includable.get(name).map(|text| instrument(text).ok_or(ErrorKind::BadInclude.into())).transpose()
    });
    let run = shared.clone();
    jinja.add_function("_value", move |state: &State, code: &str| (run.evaluate)(code, state));
    let run = shared.clone();
    jinja.add_function("_write", move |state: &State, code: &str| run.write(code, state));
    let run = shared.clone();
    jinja.add_function("_holds", move |state: &State, code: &str, first: usize, last: usize| {
        run.holds(code, state, block(state, first..=last))
    });
    let run = shared.clone();
    jinja.add_function(
        "_items",
        move |state: &State, code: &str, width: usize, first: usize, last: usize| {
            run.items(&(run.evaluate)(code, state), width, block(state, first..=last))
        },
    );
    let run = shared.clone();
    jinja.add_function("_template", move |state: &State, code: &str, first: usize, last: usize| {
        run.template(&Evaluated::of(&(run.evaluate)(code, state)), block(state, first..=last))
    });
    let run = shared.clone();
    jinja.add_function("_unsupported", move |state: &State, first: usize, last: usize| {
        run.notes().is_unsupported = true;
        run.notes().undecided.push((block(state, first..=last), "this statement is not evaluated"));
        ""
    });
    jinja.add_template_owned(MAIN, instrument(template)?).ok()?;
    let (text, spans) =
        jinja.get_template(MAIN).ok()?.render_with_spans(()).inspect_err(record_limit).ok()?;
    let notes = std::mem::take(&mut *shared.notes());
    if Budget::is_spent() { None } else { Some(Output { text, spans, notes }) }
}

/// Records a limit that minijinja enforces. An error about its depth has no kind of its own.
fn record_limit(error: &Error) {
    for cause in std::iter::successors(Some(error), |error| std::error::Error::source(*error)?.downcast_ref())
    {
        Budget::require(cause.kind() != ErrorKind::OutOfFuel, Limit::Steps);
        Budget::require(cause.detail() != Some("recursion limit exceeded"), Limit::Depth);
    }
}

impl<E: Fn(&str, &State) -> Value> Run<E> {
    fn notes(&self) -> MutexGuard<'_, Notes> {
        self.notes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self, code: &str, state: &State) -> String {
        let result = Evaluated::of(&(self.evaluate)(code, state));
        let text = result.text().replace("\\x01", &GAP.to_string());
        self.notes().written_bytes += text.len();
        if !Budget::fits(self.notes().written_bytes, WRITTEN_BYTES_MAX, "bytes") {
            GAP.into()
        } else if result.is_guess {
            format!("{GUESSED}{}", text.replace('\n', &format!("\n{GUESSED}")))
        } else {
            text
        }
    }

    fn holds(&self, code: &str, state: &State, block: Block) -> bool {
        let result = Evaluated::of(&(self.evaluate)(code, state));
        let holds = if has_gap(&result.value) { self.assume(code) } else { result.value.is_true() };
        if !result.is_sure() {
            let assumed = if holds {
                "no file decides this condition, so its branch is taken"
            } else {
                "no file decides this condition, so its branch is left out"
            };
            self.notes().undecided.push((block, assumed));
        }
        holds
    }

    /// An unknown value is true, and equals what it is first compared with. So branches exclude each other.
    fn assume(&self, code: &str) -> bool {
        let Some((left, right)) = code.split_once("==").or(code.split_once("!=")) else {
            return !code.starts_with("not ");
        };
        let is_equal = *self.notes().assumed.entry(left.into()).or_insert_with(|| right.into()) == right;
        is_equal == code.contains("==")
    }

    /// `width` is the number of names into which each item is unpacked.
    fn items(&self, list: &Value, width: usize, block: Block) -> Value {
        let guessed = inside_guess(list);
        // Ansible reads a text that looks like a list as one.
        let list = from_yaml(guessed.unwrap_or(list)).unwrap_or_default();
        let is_collection = matches!(list.kind(), ValueKind::Seq | ValueKind::Map);
        let items = if is_collection { list.try_iter().ok() } else { None };
        let Some(items) = items else {
            self.notes()
                .undecided
                .push((block, "no file has this list, so the body of its loop is read once"));
            return vec![if width == 1 { unknown() } else { vec![unknown(); width].into() }].into();
        };
        if guessed.is_none() {
            self.notes().loops.push((block, items.count()));
            return list;
        }
        self.notes().undecided.push((block, "the list of this loop is a guess"));
        items.map(|item| if width == 1 { guess(item) } else { item }).collect()
    }

    fn template(&self, name: &Evaluated, block: Block) -> String {
        let text = name.text().trim_start_matches("./").trim_start_matches("templates/").to_owned();
        let is_missing = !self.includable.contains_key(&text);
        if is_missing && !has_gap(&name.value) {
            self.notes().missing_includes.push(text.clone());
        }
        if !name.is_sure() || is_missing && !self.includable.is_empty() {
            self.notes().undecided.push((block, "no file shows for certain what is included here"));
        }
        text
    }
}
