//! The reasons why a case ends early.

use crate::model::CaseOutcome;
use crate::vault::ClientError;

/// The result of a case, and of every step that can end it.
pub type Checked<T = ()> = Result<T, Stop>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stop {
    /// The server differs from the document.
    Differs { documented: String, observed: String },
    /// The server does not have this feature. The text says how this was found out.
    NotApplicable(String),
    /// A helper program or a permission is missing. The text names it.
    NotJudged(String),
    /// The harness could not run the case.
    Broken(String),
}

impl Stop {
    pub fn differs(documented: impl Into<String>, observed: impl Into<String>) -> Self {
        Self::Differs { documented: documented.into(), observed: observed.into() }
    }

    /// An error of the harness, with its own text.
    pub fn broken(error: impl std::fmt::Display) -> Self {
        Self::Broken(error.to_string())
    }
}

impl From<ClientError> for Stop {
    fn from(error: ClientError) -> Self {
        Self::broken(error)
    }
}

/// The outcome of a case that returned `checked`.
pub fn outcome(checked: Checked) -> CaseOutcome {
    match checked {
        Ok(()) => CaseOutcome::Conforms,
        Err(Stop::Differs { documented, observed }) => CaseOutcome::Differs { documented, observed },
        Err(Stop::NotApplicable(found_out)) => CaseOutcome::NotApplicable { found_out },
        Err(Stop::NotJudged(missing)) => CaseOutcome::NotJudged { missing },
        Err(Stop::Broken(why)) => CaseOutcome::Broken { why },
    }
}
