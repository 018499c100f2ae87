//! Settings of an attach file that affect every request: the name in the nodes' certificates, the namespace,
//! and headers. Messages quote no value, because a header may contain a secret.

use crate::error_collector::ErrorCollector;
use crate::yaml::Text;
use reqwest::header::{HeaderName, HeaderValue};
use vaultquake_model::HeaderText;

/// Headers that Vaultquake sets itself, with the setting to use instead.
const OURS: [(&str, &str); 4] = [
    ("x-vault-token", "the token is read from `token_file`"),
    ("x-vault-namespace", "write it as `namespace`"),
    ("host", "set the name in the nodes' certificates with `tls_server_name`"),
    ("content-length", "it is set for each request"),
];

/// A host name or an address, as in a certificate.
pub(crate) fn server_name(checker: &mut ErrorCollector, text: &Text) -> Option<String> {
    let name = text.value.trim().trim_end_matches('.');
    let allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '.' | '_' | ':');
    let fine = !name.is_empty() && name.chars().all(allowed) && vaultquake_input::kind_of(name).is_none();
    if !fine {
        let help =
            "write one name from the certificate, such as `vault.example.com`: no scheme, no port, no `*`";
        checker.error(text, "this is not a valid name in a certificate", help);
    }
    if fine { Some(name.to_owned()) } else { None }
}

pub(crate) fn namespace(checker: &mut ErrorCollector, text: &Text) -> Option<String> {
    let path = text.value.trim().trim_matches('/');
    let fine = !path.is_empty()
        && path.chars().all(|c| c.is_ascii_graphic())
        && vaultquake_input::kind_of(path).is_none();
    if !fine {
        checker.error(
            text,
            "this is not a valid namespace",
            "write its path, such as `team-a` or `eu/team-a`",
        );
    }
    if fine { Some(path.to_owned()) } else { None }
}

pub(crate) fn header(
    checker: &mut ErrorCollector,
    (name, text): (&String, &Text),
) -> Option<(String, HeaderText)> {
    let lower = name.trim().to_ascii_lowercase();
    if let Some((_, instead)) = OURS.iter().find(|(ours, _)| *ours == lower) {
        return checker.reject(text, "this header cannot be set here", *instead);
    }
    let value = text.value.trim();
    let fine = HeaderName::from_bytes(lower.as_bytes()).is_ok() && HeaderValue::from_str(value).is_ok();
    if !fine {
        checker.error(
            text,
            "this is not a valid header",
            "write name and value, such as `X-Forwarded-Proto: https`",
        );
    }
    if fine { Some((lower, HeaderText(value.to_owned()))) } else { None }
}

#[cfg(test)]
mod tests {
    use crate::attach_file_from_text;
    use std::path::Path;

    fn parse(more: &str) -> Result<vaultquake_model::AttachFile, String> {
        let text =
            format!("nodes: [{{ id: n1, api_addr: 'http://127.0.0.1:8200' }}]\ntoken_file: t\n{more}\n");
        attach_file_from_text(Path::new("a.yaml"), &text).map_err(|errors| errors.to_string())
    }

    #[test]
    fn the_settings_for_every_request_are_read() {
        let more = "tls_server_name: vault.example.com\nnamespace: /eu/team-a/\nheaders: { X-Team: a b }";
        let file = parse(more).unwrap();
        assert_eq!(file.tls_server_name.as_deref(), Some("vault.example.com"));
        assert_eq!(file.namespace.as_deref(), Some("eu/team-a"));
        assert_eq!(file.headers["x-team"].0, "a b");
        assert!(!format!("{file:?}").contains("a b"), "the value of a header is printed");
    }

    #[test]
    fn invalid_settings_are_refused_without_being_quoted() {
        for (more, reason) in [
            ("tls_server_name: https://hunter2", "name in a certificate"),
            ("namespace: hunter2 hunter2", "not a valid namespace"),
            ("headers: { X-Vault-Token: hunter2 }", "is read from `token_file`"),
            ("headers: { 'X Team': hunter2 }", "this is not a valid header"),
        ] {
            let message = parse(more).unwrap_err();
            assert!(message.contains(reason) && !message.contains("hunter2"), "{message}");
        }
    }
}
