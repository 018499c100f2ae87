//! The commands of one step, and the variables that the steps of a page need.

use std::cell::RefCell;
use std::collections::BTreeMap;
use vaultquake_model::rehearsal::PlanCommand;
use vaultquake_model::shell_quote;

/// The last line of output of a step that has succeeded.
const DONE: &str = "DONE";

/// Continues "Go on when".
pub fn printed_done() -> String {
    format!("it prints `{DONE}`")
}

#[derive(Default)]
pub struct Script(Vec<PlanCommand>);

impl Script {
    /// Adds a line whose requests the rehearsal has sent.
    pub fn request(&mut self, line: impl Into<String>) -> &mut Self {
        self.0.push(PlanCommand { line: line.into(), was_run: true });
        self
    }

    /// Adds lines for which the rehearsal controlled its own processes and files instead.
    pub fn platform(&mut self, lines: impl IntoIterator<Item = String>) -> &mut Self {
        self.0.extend(lines.into_iter().map(|line| PlanCommand { line, was_run: false }));
        self
    }

    pub fn finish(&mut self) -> Vec<PlanCommand> {
        self.request(format!("echo {DONE}"));
        std::mem::take(&mut self.0)
    }
}

/// What the files do not tell. The page asks for each variable that one of its steps uses.
#[derive(Default)]
pub struct Variables(RefCell<BTreeMap<String, String>>);

impl Variables {
    /// The variable as a word for the shell.
    pub fn word(&self, name: &str, meaning: &str) -> String {
        format!("\"{}\"", self.words(name, meaning))
    }

    /// The same for a list, which the shell splits at its blanks.
    pub fn words(&self, name: &str, meaning: &str) -> String {
        self.0.borrow_mut().insert(name.to_owned(), meaning.to_owned());
        format!("${name}")
    }

    /// The value as a word for the shell, or else the variable.
    pub fn known_or(&self, value: Option<&str>, name: &str, meaning: &str) -> String {
        value.map_or_else(|| self.word(name, meaning), shell_quote)
    }

    /// A line that runs a command of the operator's.
    pub fn command(&self, name: &str, meaning: &str) -> String {
        format!("eval {}", self.word(name, meaning))
    }

    /// The lines that set them.
    pub fn prompts(&self) -> Vec<String> {
        let used = self.0.borrow();
        used.iter().map(|(name, meaning)| format!("need {name} {}", shell_quote(meaning))).collect()
    }
}

/// A function of the shell, with one line for each of its commands.
pub fn function<L: AsRef<str>>(name: &str, body: impl IntoIterator<Item = L>) -> String {
    let mut text = format!("{name}() {{\n");
    for command in body {
        for line in command.as_ref().lines() {
            text += &format!("  {line}\n");
        }
    }
    text + "}"
}

/// An `if` of the shell, whose commands run in turn.
pub fn if_then(condition: &str, commands: impl IntoIterator<Item = String>) -> String {
    format!("if {condition}; then\n  {}\nfi", in_turn(commands).replace('\n', "\n  "))
}

/// Commands of which each runs only if the one before has succeeded.
pub fn in_turn(commands: impl IntoIterator<Item = String>) -> String {
    commands.into_iter().collect::<Vec<_>>().join(" &&\n")
}
