//! Turns a request into the bytes for a connection.

use hyper::HeaderMap;
use hyper::header::{CONTENT_LENGTH, CONTENT_TYPE, HOST, HeaderName, HeaderValue, TRANSFER_ENCODING};

pub const TOKEN: HeaderName = HeaderName::from_static("x-vault-token");
pub const VALID: &str = "methods, paths and tokens are ours or the server's, without control characters";
pub const JSON: &str = "application/json";

/// It borrows all of its parts, because copying them for each request costs more than writing them.
pub struct RequestParts<'a> {
    pub method: &'a str,
    /// What stands before the path.
    pub root: &'a str,
    pub path: &'a str,
    pub token: Option<&'a str>,
    pub body: &'a [u8],
    /// `None` if the caller cares about no headers of HTTP itself, here or in the response. The body is JSON
    /// then.
    pub headers: Option<&'a HeaderMap>,
}

impl RequestParts<'_> {
    /// The `carried` headers replace all others of the same name.
    pub fn write(&self, host: &HeaderValue, carried: &HeaderMap, to: &mut Vec<u8>) {
        let &Self { method, root, path, token, body, headers } = self;
        let lowest = |text: &str| text.bytes().fold(u8::MAX, u8::min);
        assert!(lowest(path) > b' ' && token.is_none_or(|token| lowest(token) >= b' '), "{VALID}");
        for part in [method, " ", root, path, " HTTP/1.1\r\n"] {
            to.extend_from_slice(part.as_bytes());
        }
        let json = if method == "PATCH" { "application/merge-patch+json" } else { JSON };
        let fixed_headers = [
            (HOST, Some(host.as_bytes())),
            (TOKEN, token.map(str::as_bytes)),
            (CONTENT_TYPE, (headers.is_none() && !body.is_empty()).then_some(json.as_bytes())),
        ];
        for (name, value) in &fixed_headers {
            if let Some(value) = value
                && !carried.contains_key(name)
            {
                write_header(name.as_str(), value, to);
            }
        }
        let given = headers.into_iter().flatten();
        let given = given.filter(|(name, _)| **name != HOST && !carried.contains_key(*name));
        for (name, value) in given.chain(carried) {
            if name != CONTENT_LENGTH && name != TRANSFER_ENCODING {
                write_header(name.as_str(), value.as_bytes(), to);
            }
        }
        if !body.is_empty() || matches!(method, "POST" | "PUT" | "PATCH") {
            write_header("content-length", body.len().to_string().as_bytes(), to);
        }
        to.extend_from_slice(b"\r\n");
        to.extend_from_slice(body);
    }
}

fn write_header(name: &str, value: &[u8], to: &mut Vec<u8>) {
    to.extend_from_slice(name.as_bytes());
    to.extend_from_slice(b": ");
    to.extend_from_slice(value);
    to.extend_from_slice(b"\r\n");
}

#[cfg(test)]
mod tests {
    use super::*;

    fn post(token: &str, carried: &HeaderMap) -> String {
        let request = RequestParts {
            method: "POST",
            root: "/v1/",
            path: "a",
            token: Some(token),
            body: b"{}",
            headers: None,
        };
        let mut bytes = Vec::new();
        request.write(&HeaderValue::from_static("n1"), carried, &mut bytes);
        String::from_utf8(bytes).unwrap()
    }

    #[test]
    fn a_header_of_the_attach_file_replaces_ours() {
        let first = "POST /v1/a HTTP/1.1\r\n";
        let last = "content-length: 2\r\n\r\n{}";
        let others = "x-vault-token: t\r\ncontent-type: application/json\r\n";
        assert_eq!(post("t", &HeaderMap::new()), format!("{first}host: n1\r\n{others}{last}"));
        let carried = HeaderMap::from_iter([(HOST, HeaderValue::from_static("proxy"))]);
        assert_eq!(post("t", &carried), format!("{first}{others}host: proxy\r\n{last}"));
    }

    #[test]
    #[should_panic(expected = "without control characters")]
    fn a_token_cannot_add_a_header() {
        post("t\r\nx-vault-namespace: other", &HeaderMap::new());
    }
}
