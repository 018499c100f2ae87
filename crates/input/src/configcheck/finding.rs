//! A finding of `check`, `kube check` or `assess`, with its text and its JSON.

use crate::configcheck::code::Code;
use crate::configcheck::fix::{Change, Fix};
use crate::configcheck::location::SourceLocation;
use crate::configcheck::{Event, Harm};
use serde_json::{Value, json};
use std::fmt;
use std::path::PathBuf;

/// The worst come first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// The server does not come up, clients are cut off, or data is lost.
    Error,
    /// The server runs, but not as the file says, or it has less reserve than it seems to have, or needs a
    /// person.
    Warning,
    /// Good to know. It does not count as a problem.
    Note,
}

impl Severity {
    pub fn name(self) -> &'static str {
        match self {
            Self::Error => "error",
            Self::Warning => "warning",
            Self::Note => "note",
        }
    }
}

/// The Kubernetes object that a finding is about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Subject {
    pub kind: &'static str,
    pub name: String,
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.kind, self.name)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    pub code: Code,
    pub severity: Severity,
    pub object: Option<Subject>,
    /// A file and a line, counted from 1. What is missing has the line of the block that lacks it.
    pub location: Option<(PathBuf, usize)>,
    /// The option that is misplaced or set twice, if the servers know one of that name.
    pub option: Option<&'static str>,
    /// What will happen.
    pub what: String,
    pub reason: String,
    /// Where it was seen.
    pub seen: String,
    pub fix: Fix,
    /// The built-in scenario that shows it.
    pub scenario: Option<&'static str>,
    /// The command that runs this scenario with the user's configuration.
    pub command: Option<String>,
    /// The operator's reason why it does not count.
    pub accepted: Option<String>,
    /// Ranks it in an assessment.
    pub harm: Harm,
    /// The other lines that have a part in it.
    pub further_locations: Vec<SourceLocation>,
    /// The event whose drill can show it. In an assessment, the drill's result then takes its place.
    pub shown_by: Option<Event>,
    /// The guesses on which it rests, as clauses that can follow "if". With any, it is only a question.
    pub guesses: Vec<String>,
}

impl Finding {
    pub fn new(severity: Severity, code: Code, what: String) -> Self {
        Self {
            code,
            severity,
            what,
            harm: if severity == Severity::Error { Harm::DoesNotStart } else { Harm::LessReserve },
            object: None,
            location: None,
            further_locations: Vec::new(),
            option: None,
            reason: String::new(),
            seen: String::new(),
            fix: Fix::default(),
            scenario: None,
            command: None,
            accepted: None,
            shown_by: None,
            guesses: Vec::new(),
        }
    }

    /// A finding whose severity follows from its harm. `what` is a whole sentence.
    pub fn of_harm(code: Code, harm: Harm, what: impl Into<String>) -> Self {
        Self::new(Severity::Warning, code, what.into()).with_harm(harm)
    }

    pub fn with_harm(self, harm: Harm) -> Self {
        let severity = if harm <= Harm::BreaksPromise { Severity::Error } else { Severity::Warning };
        Self { harm, severity, ..self }
    }

    /// Replaces its places.
    pub fn at(self, locations: impl IntoIterator<Item = SourceLocation>) -> Self {
        let mut locations = locations.into_iter();
        let location = locations.next().map(|first| (first.file, first.line));
        Self { location, further_locations: locations.collect(), ..self }
    }

    pub fn advising(self, advice: impl Into<String>) -> Self {
        Self { fix: Fix::by_hand(advice), ..self }
    }

    pub fn shown_by(self, event: Event) -> Self {
        Self { shown_by: Some(event), ..self }
    }

    pub fn locations(&self) -> Vec<SourceLocation> {
        let first = self.location.clone().map(|(file, line)| SourceLocation { file, line });
        first.into_iter().chain(self.further_locations.iter().cloned()).collect()
    }

    pub fn reason(&mut self, reason: impl Into<String>) -> &mut Self {
        self.reason = reason.into();
        self
    }

    pub fn seen(&mut self, seen: impl Into<String>) -> &mut Self {
        self.seen = seen.into();
        self
    }

    pub fn fix(&mut self, fix: Fix) {
        self.fix = fix;
    }

    pub fn is_problem(&self) -> bool {
        self.severity != Severity::Note && self.accepted.is_none()
    }

    /// For a deployment, the severities are named after their effect.
    pub fn severity_name(&self) -> &'static str {
        match (self.severity, &self.object) {
            (Severity::Error, Some(_)) => "outage",
            (Severity::Warning, Some(_)) => "risk",
            (severity, _) => severity.name(),
        }
    }

    /// The lines below its heading, each with its label.
    pub fn details(&self) -> Vec<(&'static str, String)> {
        // The fix of an object can take many lines, so it gives way to the reason.
        let shows_fix = self.accepted.is_none() || self.object.is_none();
        let fix = ("fix", if shows_fix { self.fix.to_string() } else { String::new() });
        let accepted = ("accepted", self.accepted.clone().unwrap_or_default());
        let details = [("why", self.reason.clone()), ("seen", self.seen.clone()), fix, accepted];
        details.into_iter().filter(|(_, text)| !text.is_empty()).collect()
    }

    pub fn as_json(&self) -> Value {
        json!({
            "code": self.code.name(),
            "severity": self.severity_name(),
            "object": self.object.as_ref().map(Subject::to_string),
            "allowed": self.accepted.is_some(),
            "accepted": self.accepted,
            "file": self.location.as_ref().map(|(path, _)| path.to_string_lossy()),
            "line": self.location.as_ref().map(|(_, line)| line),
            "what": self.what,
            "why": self.reason,
            "seen": self.seen,
            "mend": self.fix.to_string(),
            "values": self.fix.values(),
            "changes": self.fix.changes.iter().map(Change::as_json).collect::<Vec<_>>(),
            "advice": self.fix.advice,
            "scenario": self.scenario,
            "command": self.command,
        })
    }
}

/// A finding about an object is an item of a list. One about a file begins with its place, which editors can
/// open.
impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let what = &self.what;
        let code = self.code.name();
        let severity_or = |word| if self.accepted.is_some() { word } else { self.severity_name() };
        let mut details = self.details().into_iter().chain(self.command.clone().map(|it| ("see it", it)));
        if let Some(object) = &self.object {
            writeln!(f, "{what} ({}) [{code} {object}]", severity_or("accepted"))?;
            return details.try_for_each(|(label, text)| {
                writeln!(f, "   {label:4}  {}", text.replace('\n', "\n         "))
            });
        }
        if let Some((file, line)) = &self.location {
            write!(f, "{}:{line}: ", file.display())?;
        }
        writeln!(f, "{}[{code}]: {what}", severity_or("allowed"))?;
        details.try_for_each(|(label, text)| writeln!(f, "  {label}: {text}"))
    }
}
