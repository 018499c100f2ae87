//! The result of a check.

use crate::kubecheck::resources::{Object, name};
pub use vaultquake_input::configcheck::{Change, Code, Edit, Finding, Fix, Severity, Subject};

/// What a finding can be about.
pub trait IntoSubject {
    fn into_subject(self) -> Subject;
}

impl IntoSubject for Subject {
    fn into_subject(self) -> Subject {
        self
    }
}

impl<K: Object> IntoSubject for &K {
    fn into_subject(self) -> Subject {
        Subject { kind: K::KIND, name: name(self).to_owned() }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Checked {
    /// The worst come first.
    pub findings: Vec<Finding>,
    /// What the objects can never show, such as the content of a Secret; one phrase each.
    pub unknown: Vec<String>,
    /// What should have been seen and was not, so that the check is incomplete.
    pub not_checked: Vec<String>,
}

impl Checked {
    pub(super) fn cannot_see(&mut self, what: impl Into<String>) {
        self.unknown.push(what.into());
    }

    pub(super) fn error(&mut self, code: Code, of: impl IntoSubject, what: impl ToString) -> &mut Finding {
        self.add(Severity::Error, code, of, what)
    }

    pub(super) fn warn(&mut self, code: Code, of: impl IntoSubject, what: impl ToString) -> &mut Finding {
        self.add(Severity::Warning, code, of, what)
    }

    pub(super) fn add(
        &mut self,
        severity: Severity,
        code: Code,
        object: impl IntoSubject,
        what: impl ToString,
    ) -> &mut Finding {
        let index = self.findings.len();
        let object = Some(object.into_subject());
        self.findings.push(Finding { object, ..Finding::new(severity, code, what.to_string()) });
        &mut self.findings[index]
    }
}
