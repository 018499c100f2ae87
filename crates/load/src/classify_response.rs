//! What a client may conclude from a response, or from none.

use crate::login_response::Login;
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use hyper::header::HeaderName;
use serde::Deserialize;
use std::borrow::Cow;
use vaultquake_client::{Failure, RawResponse};
use vaultquake_model::{ErrorKind, ForeignContent, Outcome};

/// The part of an operation that depends on its response.
#[derive(Clone, Debug, PartialEq)]
pub struct OperationResult {
    pub outcome: Outcome,
    pub error: Option<ErrorKind>,
    pub status: Option<u16>,
    pub key: Option<u32>,
    pub version: Option<u64>,
    pub digest: Option<String>,
    pub expected: Option<u64>,
    pub index: Option<u64>,
    pub subject: Option<Box<str>>,
    pub request: Option<Box<str>>,
    pub ttl_s: Option<u64>,
    /// What a login returned. It is never recorded.
    pub login: Option<Box<Login>>,
    /// Set if the response has wrong content, and no other field shows that.
    pub foreign: Option<ForeignContent>,
}

impl OperationResult {
    pub fn new(outcome: Outcome, error: Option<ErrorKind>) -> Self {
        Self {
            outcome,
            error,
            status: None,
            key: None,
            version: None,
            digest: None,
            expected: None,
            index: None,
            subject: None,
            request: None,
            ttl_s: None,
            login: None,
            foreign: None,
        }
    }

    pub fn with_key(self, key: u32) -> Self {
        Self { key: Some(key), ..self }
    }
}

/// A timeout or a reset after sending is unknown: the request may still take effect.
pub fn of_failure(failure: Failure) -> OperationResult {
    let (outcome, error) = match failure {
        Failure::ConnectRefused => (Outcome::Failed, ErrorKind::ConnectRefused),
        Failure::ConnectTimeout => (Outcome::Failed, ErrorKind::ConnectTimeout),
        Failure::Connect => (Outcome::Failed, ErrorKind::Connect),
        Failure::Tls => (Outcome::Failed, ErrorKind::Tls),
        Failure::Exhausted => (Outcome::Failed, ErrorKind::Exhausted),
        Failure::Reset => (Outcome::Unknown, ErrorKind::Reset),
        Failure::Timeout => (Outcome::Unknown, ErrorKind::Timeout),
    };
    OperationResult::new(outcome, Some(error))
}

/// The outcome by status alone. A 4xx rejects the request before anything is done. Any 5xx may have been
/// applied: of 14 requests with a 500 because their audit entry could not be written, 13 had been applied. A
/// redirect is a forward that failed, perhaps after the leader had received the request.
pub fn of_status(response: &RawResponse) -> OperationResult {
    let (outcome, error) = match response.status {
        200..=299 => (Outcome::Ok, None),
        300..=399 => (Outcome::Unknown, Some(ErrorKind::Redirect)),
        400..=499 => (Outcome::Failed, Some(ErrorKind::Status)),
        _ => (Outcome::Unknown, Some(ErrorKind::Status)),
    };
    OperationResult {
        status: Some(response.status),
        index: index_of(response),
        request: request_of(response),
        ..OperationResult::new(outcome, error)
    }
}

/// The outcome of a request when only the status matters.
pub fn concluded(response: Result<RawResponse, Failure>) -> OperationResult {
    response.map_or_else(of_failure, |response| of_status(&response))
}

/// The outcome of a request whose body matters too. `refine` gets the response and its outcome by status
/// alone.
pub fn concluded_with(
    response: Result<RawResponse, Failure>,
    refine: impl FnOnce(&RawResponse, OperationResult) -> OperationResult,
) -> OperationResult {
    response.map_or_else(of_failure, |response| refine(&response, of_status(&response)))
}

/// A 404 to the read of a secret: there is no such secret. With another text it has another cause, such as a
/// path without a mount.
pub fn of_missing(response: &RawResponse, done: OperationResult) -> OperationResult {
    #[derive(Deserialize)]
    struct NoSecret {
        errors: [String; 0],
    }
    match serde_json::from_slice::<NoSecret>(&response.body) {
        Ok(NoSecret { errors: [] }) => OperationResult { error: Some(ErrorKind::NotFound), ..done },
        Err(_) => done,
    }
}

/// A 2xx response that lacks the documented fields. It is acknowledged, but nobody knows what was.
pub fn malformed(done: OperationResult) -> OperationResult {
    OperationResult { outcome: Outcome::Unknown, error: Some(ErrorKind::Malformed), ..done }
}

/// The raft index in `X-Vault-Index`: base64 of `{"cluster":"…","value":"32"}`.
fn index_of(response: &RawResponse) -> Option<u64> {
    #[derive(Deserialize)]
    struct Index<'a> {
        #[serde(borrow)]
        value: Cow<'a, str>,
    }
    static NAME: HeaderName = HeaderName::from_static("x-vault-index");
    let text = response.headers.get(&NAME)?.as_bytes();
    let json = STANDARD.decode(text).or_else(|_| URL_SAFE_NO_PAD.decode(text)).ok()?;
    serde_json::from_slice::<Index>(&json).ok()?.value.parse().ok()
}

/// The server's id of the request. Its audit entries have the same id.
fn request_of(response: &RawResponse) -> Option<Box<str>> {
    #[derive(Deserialize)]
    struct Body<'a> {
        #[serde(borrow)]
        request_id: Cow<'a, str>,
    }
    let id = match first_string(&response.body) {
        Some(id) => Cow::Borrowed(id),
        // Skips all other fields without storing them.
        None if response.body.trim_ascii_start().starts_with(b"{") => {
            serde_json::from_slice::<Body>(&response.body).ok()?.request_id
        }
        // Without this check a JSON list would be read as the fields in their order.
        None => return None,
    };
    if id.is_empty() { None } else { Some(Box::from(&*id)) }
}

/// The first field of the body, if it is the id. Servers write the id first, so the rest need not be parsed.
fn first_string(body: &[u8]) -> Option<&str> {
    let rest = body.strip_prefix(br#"{"request_id":""#)?;
    let end = rest.iter().position(|&byte| matches!(byte, b'"' | b'\\'))?;
    (rest[end] == b'"').then(|| std::str::from_utf8(&rest[..end]).ok())?
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(status: u16) -> RawResponse {
        let mut headers = hyper::HeaderMap::new();
        let index = STANDARD.encode(r#"{"cluster":"c","value":"4711"}"#);
        headers.insert("x-vault-index", index.parse().unwrap());
        RawResponse { status, headers, body: Default::default() }
    }

    #[test]
    fn outcomes_follow_the_measured_rules() {
        let cases = [
            (200, Outcome::Ok),
            (204, Outcome::Ok),
            (307, Outcome::Unknown),
            (400, Outcome::Failed),
            (403, Outcome::Failed),
            (429, Outcome::Failed),
            (500, Outcome::Unknown),
            (503, Outcome::Unknown),
        ];
        for (status, outcome) in cases {
            assert_eq!(of_status(&answer(status)).outcome, outcome, "{status}");
        }
        assert_eq!(of_failure(Failure::ConnectRefused).outcome, Outcome::Failed);
        let refused = of_failure(Failure::Tls);
        assert_eq!((refused.outcome, refused.error), (Outcome::Failed, Some(ErrorKind::Tls)));
        assert_eq!(of_failure(Failure::Reset).outcome, Outcome::Unknown);
        assert_eq!(of_failure(Failure::Timeout).outcome, Outcome::Unknown);
    }

    #[test]
    fn the_raft_index_is_read_from_the_header() {
        assert_eq!(of_status(&answer(200)).index, Some(4711));
    }

    #[test]
    fn the_request_id_is_read_however_the_body_is_written() {
        let of_body = |body: &'static str| request_of(&RawResponse { body: body.into(), ..answer(200) });
        for written in [
            r#"{"request_id":"8f2c-1","data":{}}"#,
            r#"{ "request_id": "8f2c-1", "data": {} }"#,
            "\n{\t\"request_id\" : \"8f2c-1\"\n}\n",
            r#"{"data":{"request_id":"another"},"lease_id":"","request_id":"8f2c-1"}"#,
            r#"{"request_id":"8f2c\u002d1"}"#,
            r#"{"request\u005fid":"8f2c-1"}"#,
        ] {
            assert_eq!(of_body(written).as_deref(), Some("8f2c-1"), "{written}");
        }
        for none in [
            r#"{"errors":[]}"#,
            r#"{"request_id":"","data":{}}"#,
            r#"{"request_id":"cut"#,
            r#"{"request_id":7}"#,
            r#"{"request_id":null}"#,
            r#"{"data":{"request_id":"another"}}"#,
            r#"["8f2c-1"]"#,
            "",
        ] {
            assert_eq!(of_body(none), None, "{none}");
        }
    }
}
