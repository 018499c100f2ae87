//! A server with an audit device that its configuration declares, and the audit file.

use crate::cases::kv2::Kv2;
use crate::{CaseContext, CaseError, Checked, Response, SpareConfig, Storage};
use serde_json::{Value, json};
use std::path::PathBuf;
use std::time::Duration;

const WRITTEN_WITHIN: Duration = Duration::from_secs(5);
const POLL_EVERY: Duration = Duration::from_millis(20);

/// The cases share this server, and find their own requests by path.
pub struct Audited {
    pub root: CaseContext,
    pub file: PathBuf,
}

impl CaseContext {
    pub async fn audited(&self) -> Checked<Audited> {
        // The path is relative to the server's folder, so that it is the same in every run.
        let device = "audit \"file\" \"main\" {\n  options {\n    file_path = \"audit.log\"\n  }\n}";
        let start = async {
            let server = self.spare(SpareConfig::new(Storage::Memory).with(device)).await?;
            let keyed = self.keyed(&server, 1, 1).await?;
            let root = keyed.open().await?.quietly();
            // If the server ignores the configuration, create the same device through the API, as an operator
            // would.
            if root.get("sys/audit").await?.has("/data/main~1/type", "file").is_err() {
                let body = json!({ "type": "file", "options": { "file_path": "audit.log" } });
                root.put("sys/audit/main", body).await?.succeeds()?;
            }
            Ok((vec![server], keyed.root_token))
        };
        let (spares, token) = self.common_of("audited", start).await?;
        let server = &spares[0];
        let root = spares[0].context(self, &token);
        Ok(Audited { root, file: server.folder.join("audit.log") })
    }

    /// Like `audited`, with a mount for this case.
    pub(super) async fn audited_kv2(&self) -> Checked<(Audited, Kv2)> {
        let audited = self.audited().await?;
        let kv = audited.root.kv2().await?;
        Ok((audited, kv))
    }
}

impl Audited {
    /// The text of the whole audit file.
    pub fn text(&self) -> Checked<String> {
        std::fs::read_to_string(&self.file).map_err(CaseError::broken)
    }

    /// The latest request entry and response entry for this operation on this path.
    pub async fn pair(&self, operation: &str, path: &str) -> Checked<(Response, Response)> {
        let (request, response) = self.raw_pair(operation, path).await?;
        let seen = |what: &str, line: &str| -> Checked<Response> {
            let entry: Value = serde_json::from_str(line).map_err(CaseError::broken)?;
            Ok(self.root.seen(what, entry))
        };
        Ok((seen("audit entry of the request", &request)?, seen("audit entry of the response", &response)?))
    }

    /// Like `pair`, with the unparsed lines of the file.
    pub async fn raw_pair(&self, operation: &str, path: &str) -> Checked<(String, String)> {
        let began = std::time::Instant::now();
        loop {
            let text = self.text()?;
            let newest = |kind: &str| text.lines().rev().find(|line| is_entry(line, kind, operation, path));
            match (newest("request"), newest("response")) {
                (Some(request), Some(response)) => return Ok((request.to_owned(), response.to_owned())),
                (request, response) if began.elapsed() >= WRITTEN_WITHIN => {
                    let observed = format!(
                        "request entry found: {}, response entry found: {}",
                        request.is_some(),
                        response.is_some()
                    );
                    return Err(CaseError::differs(
                        "an audit entry for each request and for each response",
                        observed,
                    ));
                }
                _ => tokio::time::sleep(POLL_EVERY).await,
            }
        }
    }
}

fn is_entry(line: &str, kind: &str, operation: &str, path: &str) -> bool {
    // Most lines belong to other cases, and a text search is faster than parsing.
    line.contains(path)
        && serde_json::from_str::<Value>(line).is_ok_and(|entry| {
            entry["type"] == kind
                && entry["request"]["operation"] == operation
                && entry["request"]["path"] == path
        })
}

/// Whether this is `hmac-sha256:` and 64 hexadecimal digits.
pub fn is_hash(value: &Value) -> bool {
    let digits = value.as_str().and_then(|text| text.strip_prefix("hmac-sha256:"));
    digits.is_some_and(|digits| digits.len() == 64 && digits.chars().all(|c| c.is_ascii_hexdigit()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn an_entry_is_found_by_kind_operation_and_path() {
        let line =
            json!({ "type": "request", "request": { "operation": "read", "path": "kv/data/a" } }).to_string();
        assert!(is_entry(&line, "request", "read", "kv/data/a"));
        assert!(!is_entry(&line, "response", "read", "kv/data/a"));
        assert!(!is_entry(&line, "request", "update", "kv/data/a"));
        assert!(!is_entry(&line, "request", "read", "kv/data"));
    }

    #[test]
    fn a_hash_has_its_prefix_and_its_length() {
        assert!(is_hash(&json!(format!("hmac-sha256:{}", "ab".repeat(32)))));
        assert!(!is_hash(&json!("hmac-sha256:abcd1234")) && !is_hash(&json!("sk-proj-1")));
    }
}
