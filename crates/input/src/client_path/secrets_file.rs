//! The file that says which secrets an application finds.

use super::ConfigError;
use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// Each is created by a request of its own.
const PATHS_MAX: usize = 1_000;
const HELP: &str = "write one path of the API in each line, such as `secret/data/shop: { api_key: test }`";

/// The fields of each path. A path without any is allowed, but not created.
pub type ApplicationSecrets = BTreeMap<String, Option<Map<String, Value>>>;

/// The error quotes nothing of the text.
pub fn parse_secrets(text: &str) -> Result<ApplicationSecrets, ConfigError> {
    let error = |line, reason: String| ConfigError { line, reason, help: HELP.into() };
    let secrets: ApplicationSecrets = serde_saphyr::from_str(text).map_err(|cause| {
        error(cause.location().map_or(1, |at| at.line() as usize), "this is no path with its fields".into())
    })?;
    if secrets.len() > PATHS_MAX {
        return Err(error(1, format!("it has more than {PATHS_MAX} paths")));
    }
    let is_part = |part: &str| !matches!(part, "" | "." | "..") && !part.contains(['?', '#', '%', ' ']);
    match secrets.keys().find(|path| !path.contains('/') || !path.split('/').all(is_part)) {
        Some(path) => {
            let line = text.lines().position(|line| line.contains(path)).unwrap_or_default() + 1;
            Err(error(line, "this is no path below a mount".into()))
        }
        None => Ok(secrets),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_has_its_line_and_no_value() {
        for wrong in ["kv/b: hunter2", "hunter2: {}", "/kv/b: { a: hunter2 }"] {
            let error = parse_secrets(&format!("kv/a:\n{wrong}\n")).unwrap_err();
            assert!(error.line == 2 && !error.reason.contains("hunter2"), "{wrong}: {error:?}");
        }
    }
}
