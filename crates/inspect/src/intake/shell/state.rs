//! What a shell knows while it goes through a script: its variables, files and streams, and how sure its path
//! is.

use super::command::Command;
use super::files::{ShellFiles, Text, stem};
use super::syntax::Statement;
use crate::intake::{Source, SourceLocation};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use vaultquake_input::shell::{Certainty, Variables};

/// What a statement leaves early. The innermost comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Scope {
    Round,
    Loop,
    Function,
    Script,
}

#[derive(Clone, Default)]
pub(crate) struct Shell<'t> {
    pub files: ShellFiles<'t>,
    pub variables: Variables,
    /// In the order in which they would run. A script that was followed is not among them, but its commands
    /// are.
    pub commands: Vec<Command>,
    /// The user's files that were followed as scripts.
    pub scripts: BTreeSet<PathBuf>,
    /// Whether a script was too long or too broken to be followed to its end.
    pub is_cut_short: bool,
    pub(super) functions: BTreeMap<String, Rc<Statement>>,
    /// The variables that the running function has made local, with their values outside it.
    pub(super) hidden: Vec<(String, Option<String>)>,
    pub(super) input: Option<Text>,
    pub(super) printed: Option<Text>,
    /// The certainty of the branch that is being followed.
    pub(super) branch: Certainty,
    pub(super) leaves: Option<Scope>,
    /// What an unknown setting may have ended already, and without an error.
    pub(super) may_have_left: Option<Scope>,
    /// Whether a statement of the running loop may end it without an error.
    pub(super) loop_may_end: bool,
    /// Whether each `return` of the running function succeeds, and how sure it is.
    pub(super) returns: Vec<(Option<bool>, Certainty)>,
    pub(super) steps: usize,
    pub(super) depth: usize,
}

impl Shell<'_> {
    /// Why a file that the script has written may have no effect, as a clause that can follow "but".
    pub fn uncertainty_about(&self, path: &Path, text: &Text) -> Option<&'static str> {
        let name = stem(path);

        let mut about_it =
            self.commands.iter().filter(|command| command.program() == "systemctl" && command.mentions(name));
        let is_done = |words: &[&str]| {
            about_it.clone().any(|command| command.has_any(words) && command.certainty != Certainty::Doubtful)
        };
        let is_on = is_done(&["enable"]) && is_done(&["--now", "start", "restart"]);
        if text.certainty == Certainty::Doubtful {
            Some("the files do not decide whether it is written like that")
        } else if name.ends_with(".timer")
            && (!is_on || about_it.any(|command| command.has_any(&["disable", "mask"])))
        {
            Some("the script that writes the timer does not both enable and start it")
        } else {
            None
        }
    }

    pub(super) fn certainty(&self) -> Certainty {
        if self.may_have_left.is_some() { Certainty::Doubtful } else { self.branch }
    }

    pub(super) fn text(&self, text: &str, location: &SourceLocation) -> Text {
        Text { source: Source::implied(location, text.to_owned()), certainty: self.certainty() }
    }

    pub(super) fn print(&mut self, text: Text) {
        let text = Text { certainty: text.certainty.max(self.certainty()), ..text };
        self.printed = self.printed.take().into_iter().chain([text]).reduce(Text::followed_by);
    }

    pub fn write(&mut self, path: &str, text: Text, appends: bool) {
        if path.starts_with("/dev/") {
            return;
        }
        self.steps += text.source.text.len() >> 10;
        let text = Text { certainty: text.certainty.max(self.certainty()), ..text };
        let text = match self.files.placed.remove(&self.files.absolute(path)) {
            Some(before) if appends => before.followed_by(text),
            // Either of the two may be on the machine.
            Some(_) if text.certainty != Certainty::Sure => Text { certainty: Certainty::Doubtful, ..text },
            _ => text,
        };
        self.files.put(path, text);
    }

    /// Follows a branch. Unless it is sure, the variables that it changes are gaps afterwards.
    pub(super) fn in_branch<T>(&mut self, certainty: Certainty, follow: impl FnOnce(&mut Self) -> T) -> T {
        if certainty == Certainty::Sure {
            return follow(self);
        }
        let before = self.variables.values.clone();
        let outer = self.branch;
        self.branch = outer.max(certainty);
        let result = follow(self);
        self.branch = outer;
        self.leaves = None;
        for (name, value) in &mut self.variables.values {
            if before.get(name) != Some(value) {
                *value = certainty.max(Certainty::of(value)).gap().into();
            }
        }
        result
    }

    pub(super) fn in_subshell<T>(&mut self, follow: impl FnOnce(&mut Self) -> T) -> T {
        let variables = self.variables.clone();
        let folder = self.files.working_folder.clone();
        let loop_may_end = self.loop_may_end;
        let result = self.in_scope(Scope::Script, follow);
        self.variables = variables;
        self.files.working_folder = folder;
        self.loop_may_end = loop_may_end;
        result
    }

    pub(super) fn in_scope<T>(&mut self, scope: Scope, follow: impl FnOnce(&mut Self) -> T) -> T {
        let before = self.may_have_left;
        let result = follow(self);
        self.leaves = self.leaves.filter(|left| *left > scope);
        self.may_have_left = self.may_have_left.filter(|left| *left > scope).max(before);
        result
    }
}
