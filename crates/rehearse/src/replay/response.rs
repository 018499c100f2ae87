//! One response, and what it means for the client.

use crate::json::texts;
use serde_json::Value;
use vaultquake_model::rehearsal::ResponseSeen;

const ERROR_CHARS_MAX: usize = 300;

/// Has no `Debug`, because it may contain secrets.
pub struct Response {
    /// 0 if the server closed the connection, as it does after a panic.
    pub status: u16,
    pub body: Value,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    Success,
    /// The client may ask, and nothing is there.
    Absent,
    Denied,
    /// The server has no such mount, path or operation.
    Unsupported,
    Error,
}

impl Response {
    pub fn outcome(&self) -> Outcome {
        match self.status {
            200..300 => Outcome::Success,
            401 | 403 => Outcome::Denied,
            404 if self.error().is_empty() => Outcome::Absent,
            404 | 405 => Outcome::Unsupported,
            _ => Outcome::Error,
        }
    }

    pub fn succeeded(&self) -> bool {
        self.outcome() == Outcome::Success
    }

    /// The role that a login got, where the server can choose it.
    pub fn role(&self) -> Option<&str> {
        ["cert_name", "role"].iter().find_map(|key| self.body["auth"]["metadata"][key].as_str())
    }

    /// The server's errors on one line, without the list that Go wraps around them.
    pub fn error(&self) -> String {
        let errors = texts(&self.body["errors"]);
        let lines = errors.flat_map(str::lines).map(|line| line.trim().trim_start_matches("* "));
        let is_wrapping = |line: &str| line.ends_with("occurred:") && line.starts_with(char::is_numeric);
        let lines: Vec<&str> = lines.filter(|line| !line.is_empty() && !is_wrapping(line)).collect();
        lines.join("; ").chars().take(ERROR_CHARS_MAX).collect()
    }

    pub fn seen(&self) -> ResponseSeen {
        ResponseSeen { status: self.status, error: self.error() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_missing_secret_differs_from_a_missing_mount() {
        let of = |errors: Value| Response { status: 404, body: json!({ "errors": errors }) };
        assert_eq!(of(json!([])).outcome(), Outcome::Absent);
        let unsupported = of(json!(["1 error occurred:\n\t* unsupported path\n\n"]));
        assert_eq!(
            (unsupported.outcome(), unsupported.error()),
            (Outcome::Unsupported, "unsupported path".into())
        );
    }
}
