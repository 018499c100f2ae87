//! Skips tests if this machine lacks a requirement, and reports the reason. With VAULTQUAKE_DENY_SKIPS=1 a
//! skip is a failure. A requirement that is broken, not missing, always fails the test.

use libtest_mimic::{Completion, Failed, Trial};
use vaultquake_cluster::server::ServerError;

pub enum Unmet {
    /// This machine lacks the requirement.
    Missing(String),
    Broken(String),
}

impl From<ServerError> for Unmet {
    fn from(error: ServerError) -> Self {
        let reason = error.to_string();
        if error.is_missing() { Unmet::Missing(reason) } else { Unmet::Broken(reason) }
    }
}

/// `prepare` returns what `test` needs. It is not called if the tests are only listed.
pub fn trial<T>(
    name: impl Into<String>,
    prepare: impl FnOnce() -> Result<T, Unmet> + Send + 'static,
    test: impl FnOnce(T) -> Result<(), Failed> + Send + 'static,
) -> Trial {
    Trial::ignorable_test(name, move || match prepare() {
        Ok(prepared) => test(prepared).map(|()| Completion::Completed),
        Err(Unmet::Missing(reason)) if std::env::var("VAULTQUAKE_DENY_SKIPS").as_deref() == Ok("1") => {
            Err(Failed::from(format!("skipped, and skips are denied: {reason}")))
        }
        Err(Unmet::Missing(reason)) => Ok(Completion::ignored_with(reason)),
        Err(Unmet::Broken(reason)) => Err(Failed::from(reason)),
    })
}
