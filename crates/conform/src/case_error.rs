//! The reasons why a case ends early.

use vaultquake_client::ClientError;
use vaultquake_model::CaseOutcome;

/// The result of a case, and of every step that can end it.
pub type Checked<T = ()> = Result<T, CaseError>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CaseError {
    /// The server differs from the document.
    Differs { documented: String, observed: String },
    /// The server does not have this feature. The text says how this was found out.
    NotApplicable(String),
    /// A helper program or a permission is missing. The text names it.
    NotJudged(String),
    /// The harness could not run the case.
    Broken(String),
}

impl CaseError {
    pub fn differs(documented: impl Into<String>, observed: impl Into<String>) -> Self {
        Self::Differs { documented: documented.into(), observed: observed.into() }
    }

    /// An error of the harness, with its own text.
    pub fn broken(error: impl std::fmt::Display) -> Self {
        Self::Broken(error.to_string())
    }
}

impl From<ClientError> for CaseError {
    fn from(error: ClientError) -> Self {
        Self::broken(error)
    }
}

/// The outcome of a case that returned `checked`.
pub fn outcome(checked: Checked) -> CaseOutcome {
    match checked {
        Ok(()) => CaseOutcome::Conforms,
        Err(CaseError::Differs { documented, observed }) => CaseOutcome::Differs { documented, observed },
        Err(CaseError::NotApplicable(found_out)) => CaseOutcome::NotApplicable { found_out },
        Err(CaseError::NotJudged(missing)) => CaseOutcome::NotJudged { missing },
        Err(CaseError::Broken(reason)) => CaseOutcome::Broken { why: reason },
    }
}
