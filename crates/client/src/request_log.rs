//! What `-vv` shows of a request. A path may contain a token, a lease id or the name of a secret, so only the
//! fixed words of the API are shown.

use reqwest::{RequestBuilder, Response};
use std::time::Instant;

const API_WORDS: &str = "acl approle audit auth autopilot ca cert config configuration create creds data \
                         decrypt encrypt generate ha-status health init intermediate internal issue join \
                         keys leader leases login lookup lookup-self metadata metrics mounts namespaces \
                         policies raft rekey remove-peer renew revoke revoke-prefix revoke-self role \
                         role-id roles root rotate seal seal-status secret-id set-signed sign-intermediate \
                         snapshot snapshot-force state step-down storage sys token tune unseal urls";

/// Sends the request, and logs it with its status and duration.
pub(super) async fn send(request: RequestBuilder) -> reqwest::Result<Response> {
    if !tracing::enabled!(tracing::Level::DEBUG) {
        return request.send().await;
    }
    let (http, request) = request.build_split();
    let request = request?;
    let began = Instant::now();
    let url = request.url();
    let line = format!("{} {} {}", request.method(), url.origin().ascii_serialization(), redact(url.path()));
    let response = http.execute(request).await;
    let status =
        response.as_ref().map_or("no response".to_owned(), |response| response.status().as_u16().to_string());
    tracing::debug!("{line}: {status} in {} ms", began.elapsed().as_millis());
    response
}

fn redact(path: &str) -> String {
    let is_fixed = |segment: &str| segment.is_empty() || API_WORDS.split(' ').any(|word| word == segment);
    let segments = path.trim_start_matches("/v1/").split('/');
    segments.map(|segment| if is_fixed(segment) { segment } else { "*" }).collect::<Vec<_>>().join("/")
}

/// The status of a poll may quote a request or a server's error. Its paths are redacted, and it stays on one
/// line.
pub(super) fn redact_status(status: &str) -> String {
    let word = |word: &str| match word.strip_suffix(':') {
        _ if !word.contains(['/', '?']) => word.to_owned(),
        Some(path) => redact(path) + ":",
        None => redact(word),
    };
    status.split_whitespace().map(word).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_fixed_words_of_a_path_are_shown() {
        assert_eq!(redact("/v1/sys/storage/raft/join"), "sys/storage/raft/join");
        assert_eq!(redact("/v1/auth/token/lookup/hunter2"), "auth/token/lookup/*");
        assert_eq!(redact("/v1/payroll/data/alice"), "*/data/*");
        assert_eq!(
            redact_status("GET sys/health?x=hunter2: status 503:\nsealed"),
            "GET sys/*: status 503: sealed"
        );
    }
}
