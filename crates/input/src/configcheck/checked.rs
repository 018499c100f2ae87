//! The result of checking a configuration.

pub use crate::configcheck::code::Code;
pub use crate::configcheck::finding::{Finding, Severity};
use crate::configcheck::fix::Fix;
use std::path::{Path, PathBuf};
use vaultquake_model::Account;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Checked {
    /// The worst come first.
    pub findings: Vec<Finding>,
    /// What the files cannot show, and why.
    pub unknown: Vec<String>,
    /// Every value of the files, and those that the server needs from elsewhere. Only
    /// [`crate::configcheck::verify`] fills it in.
    pub values: Account,
    /// The undecided ones of `values`.
    pub unverified: Vec<Unverified>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unverified {
    pub file: PathBuf,
    pub line: usize,
    /// The name of the option or the stanza, as messages quote it.
    pub name: String,
    pub uncertainty: Uncertainty,
}

/// Why a value is not verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Uncertainty {
    Placeholder,
    Environment,
    Service,
    Path,
    Machine,
    NeedsServer,
    AfterRefusal,
}

impl Uncertainty {
    pub fn reason(self) -> &'static str {
        match self {
            Self::Placeholder => "the value is a placeholder or a template",
            Self::Environment => "the value must come from elsewhere, such as the server's environment",
            Self::Service => "it concerns another service, which the sandbox cannot reach",
            Self::Path => "the path is not usable on this machine, so a stand-in was tried",
            Self::Machine => "it depends on the addresses, users or privileges of the server's machine",
            Self::NeedsServer => "only a start of the server can verify it",
            Self::AfterRefusal => "the server stops at its first refusal",
        }
    }
}

#[derive(Clone, Copy)]
pub struct ConfigLocation<'c> {
    pub path: &'c Path,
    pub line: usize,
}

impl std::fmt::Display for ConfigLocation<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}", self.path.display(), self.line)
    }
}

impl Checked {
    pub(crate) fn add(
        &mut self,
        severity: Severity,
        code: Code,
        at: ConfigLocation,
        what: impl Into<String>,
        fix: impl Into<String>,
    ) -> &mut Finding {
        let index = self.findings.len();
        let location = Some((at.path.to_owned(), at.line));
        self.findings.push(Finding {
            location,
            fix: Fix::by_hand(fix),
            ..Finding::new(severity, code, what.into())
        });
        &mut self.findings[index]
    }

    pub(crate) fn mark_uncertain(&mut self, at: ConfigLocation, name: &str, uncertainty: Uncertainty) {
        self.unverified.push(Unverified {
            file: at.path.to_owned(),
            line: at.line,
            name: quoted(name),
            uncertainty,
        });
    }

    pub(crate) fn error(
        &mut self,
        code: Code,
        at: ConfigLocation,
        what: impl Into<String>,
        fix: impl Into<String>,
    ) {
        self.add(Severity::Error, code, at, what, fix);
    }

    pub(crate) fn warn(
        &mut self,
        code: Code,
        at: ConfigLocation,
        what: impl Into<String>,
        fix: impl Into<String>,
    ) {
        self.add(Severity::Warning, code, at, what, fix);
    }
}

/// A key or a label for a message. What does not look like the name of an option may be a pasted secret.
pub fn quoted(name: &str) -> String {
    let is_word = |word: &str| word.len() <= 20 && word.bytes().filter(u8::is_ascii_digit).count() <= 3;
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte));
    if is_plain && name.len() <= 64 && name.split(['_', '-']).all(is_word) {
        format!("`{name}`")
    } else {
        "this name".to_owned()
    }
}
