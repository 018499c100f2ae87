//! Why PostgreSQL could not be found, started or reached.

use std::fmt;

#[derive(Debug, thiserror::Error)]
pub enum PostgresError {
    #[error("there is no PostgreSQL on this machine ({why}); install it (Debian: apt install postgresql)")]
    Missing { why: String },
    #[error("PostgreSQL: {0}")]
    Failed(String),
}

impl PostgresError {
    pub(crate) fn missing(reason: impl fmt::Display) -> Self {
        Self::Missing { why: reason.to_string() }
    }

    pub(crate) fn failed(doing: &str, reason: impl fmt::Display) -> Self {
        Self::Failed(format!("cannot {doing}: {reason}"))
    }
}
