//! Decides which requests from the sandbox the seal needs. Paths are compared as they were sent, and never
//! decoded.

use super::kms_requests::{Api, Operation, Transit};
use bytes::Bytes;
use hyper::{Method, Request};
use serde_json::{Map, Value};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Refusal {
    /// It lacks the password that only the stanzas of the nodes have.
    NotOfTheSeal,
    OtherOperation,
    OtherKey,
    OtherNamespace,
    OtherParameters,
    Unreadable,
}

impl Refusal {
    pub fn description(self) -> &'static str {
        match self {
            Self::NotOfTheSeal => "a request that is not the seal's",
            Self::OtherOperation => "another operation",
            Self::OtherKey => "another key",
            Self::OtherNamespace => "another namespace",
            Self::OtherParameters => "other parameters",
            Self::Unreadable => "a connection without a readable request",
        }
    }
}

/// All that is taken from a request: its operation, and the fields of its body.
pub(super) fn admit(
    api: &Api,
    password: &str,
    request: &Request<Bytes>,
) -> Result<(Operation, Map<String, Value>), Refusal> {
    let header =
        |name: &str| request.headers().get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let is_of_the_seal = match api {
        Api::Transit(_) => header("x-vault-token") == password,
        Api::Aws { .. } => header("authorization").contains(&format!("Credential={password}/")),
    };
    require(is_of_the_seal, Refusal::NotOfTheSeal)?;
    require([Method::PUT, Method::POST].contains(request.method()), Refusal::OtherOperation)?;
    require(request.uri().query().is_none(), Refusal::OtherParameters)?;
    // The relay adds the namespace of the stanza.
    require(header("x-vault-namespace").is_empty(), Refusal::OtherNamespace)?;
    let path = request.uri().path();
    let (operation, known): (_, &[&str]) = match api {
        Api::Transit(transit) => {
            (of_transit(transit, path)?, &["plaintext", "ciphertext", "associated_data"])
        }
        Api::Aws { .. } => {
            let mut all = [Operation::Encrypt, Operation::Decrypt, Operation::DescribeKey].into_iter();
            let operation = all.find(|operation| path == "/" && operation.target() == header("x-amz-target"));
            (operation.ok_or(Refusal::OtherOperation)?, &["KeyId", "Plaintext", "CiphertextBlob"])
        }
    };
    let fields: Map<_, _> = serde_json::from_slice(request.body()).map_err(|_| Refusal::Unreadable)?;
    require(fields.keys().all(|name| known.contains(&name.as_str())), Refusal::OtherParameters)?;
    // A server may decrypt by another name of the key, its ARN. The relay replaces that with the name in the
    // stanza.
    if let (Api::Aws { key, .. }, Operation::Encrypt | Operation::DescribeKey) = (api, operation) {
        require(fields.get("KeyId").is_some_and(|id| id == key), Refusal::OtherKey)?;
    }
    Ok((operation, fields))
}

fn of_transit(transit: &Transit, path: &str) -> Result<Operation, Refusal> {
    for operation in [Operation::Encrypt, Operation::Decrypt] {
        let allowed = transit.path(operation);
        if path == allowed {
            return Ok(operation);
        }
        require(!path.starts_with(&allowed[..allowed.len() - transit.key.len()]), Refusal::OtherKey)?;
    }
    Err(Refusal::OtherOperation)
}

fn require(holds: bool, otherwise: Refusal) -> Result<(), Refusal> {
    if holds { Ok(()) } else { Err(otherwise) }
}

#[cfg(test)]
mod tests {
    use super::super::aws_sigv4::AwsCredentials;
    use super::Operation::*;
    use super::Refusal::*;
    use super::*;

    fn admitted(api: &Api, line: &str, headers: &[(&str, &str)], body: &str) -> Result<Operation, Refusal> {
        let (method, path) = line.split_once(' ').unwrap();
        let request = Request::builder().method(method).uri(path);
        let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
        admit(api, "word", &request.body(Bytes::from(body.to_owned())).unwrap())
            .map(|(operation, _)| operation)
    }

    #[test]
    fn only_encrypt_and_decrypt_of_the_transit_key_pass() {
        let api = Api::Transit(Transit {
            mount: "transit".into(),
            key: "unseal".into(),
            key_id_prefix: None,
            namespace: Some("ops".into()),
            token: "real".into(),
            token_origin: String::new(),
        });
        let seal = ("x-vault-token", "word");
        let body = r#"{"plaintext":"YQ=="}"#;
        for (line, expected) in [
            ("PUT /v1/transit/encrypt/unseal", Ok(Encrypt)),
            ("POST /v1/transit/decrypt/unseal", Ok(Decrypt)),
            ("PUT /v1/transit/decrypt/payments", Err(OtherKey)),
            ("PUT /v1/transit/decrypt/unseal2", Err(OtherKey)),
            ("PUT /v1/transit/decrypt/unseal/../payments", Err(OtherKey)),
            ("PUT /v1/transit/decrypt/unseal%2F..%2Fpayments", Err(OtherKey)),
            ("PUT /v1/transit/decrypt/unseal?context=a", Err(OtherParameters)),
            ("PUT /v1/transit%2Fdecrypt/unseal", Err(OtherOperation)),
            ("PUT /v1/other/../transit/decrypt/unseal", Err(OtherOperation)),
            ("PUT /v1/transit/keys/unseal/rotate", Err(OtherOperation)),
            ("PUT /v1/auth/token/renew-self", Err(OtherOperation)),
            ("DELETE /v1/transit/encrypt/unseal", Err(OtherOperation)),
            ("CONNECT 127.0.0.1:1", Err(OtherOperation)),
        ] {
            assert_eq!(admitted(&api, line, &[seal], body), expected, "{line}");
        }
        let encrypt = |headers: &[_], body| admitted(&api, "PUT /v1/transit/encrypt/unseal", headers, body);
        assert_eq!(encrypt(&[], body), Err(NotOfTheSeal));
        assert_eq!(encrypt(&[("x-vault-token", "real")], body), Err(NotOfTheSeal));
        assert_eq!(encrypt(&[seal, ("x-vault-namespace", "other")], body), Err(OtherNamespace));
        assert_eq!(encrypt(&[seal], r#"{"batch_input":[]}"#), Err(OtherParameters));
        assert_eq!(encrypt(&[seal], "plaintext=a"), Err(Unreadable));
    }

    #[test]
    fn only_three_operations_with_the_aws_key_pass() {
        let credentials =
            AwsCredentials { access_key: "real".into(), secret_key: "s".into(), session_token: None };
        let api = Api::Aws { key: "alias/unseal".into(), region: "r".into(), credentials };
        let ours = r#"{"KeyId":"alias/unseal"}"#;
        for (access_key, target, body, expected) in [
            ("word", "TrentService.Encrypt", ours, Ok(Encrypt)),
            ("word", "TrentService.DescribeKey", ours, Ok(DescribeKey)),
            ("word", "TrentService.Decrypt", r#"{"CiphertextBlob":"YQ=="}"#, Ok(Decrypt)),
            ("word", "TrentService.Encrypt", r#"{"KeyId":"alias/payments"}"#, Err(OtherKey)),
            ("word", "TrentService.ScheduleKeyDeletion", ours, Err(OtherOperation)),
            ("word", "", "Action=DeleteAccessKey", Err(OtherOperation)),
            ("word", "TrentService.Decrypt", r#"{"GrantTokens":[]}"#, Err(OtherParameters)),
            ("real", "TrentService.Encrypt", ours, Err(NotOfTheSeal)),
        ] {
            let signed = format!("AWS4-HMAC-SHA256 Credential={access_key}/20260102/r/kms/aws4_request");
            let headers = [("authorization", signed.as_str()), ("x-amz-target", target)];
            assert_eq!(admitted(&api, "POST /", &headers, body), expected, "{target} {body}");
        }
    }
}
