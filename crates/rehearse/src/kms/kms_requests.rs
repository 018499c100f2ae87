//! The requests that the relay sends to a KMS, with the operator's credentials.

use super::aws_sigv4::{AwsCredentials, Headers};
use super::kms_connection::Remote;
use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// Enough for the cause, and too short for a page of a proxy.
const ERROR_CHARS_MAX: usize = 300;

pub(super) struct Kms {
    pub remote: Remote,
    pub api: Api,
}

pub(super) enum Api {
    Transit(Transit),
    Aws { key: String, region: String, credentials: AwsCredentials },
}

pub(super) struct Transit {
    /// Without a slash at either end.
    pub mount: String,
    pub key: String,
    pub key_id_prefix: Option<String>,
    pub namespace: Option<String>,
    pub token: String,
    /// The option or the variable that had the token.
    pub token_origin: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Operation {
    Encrypt,
    Decrypt,
    /// Only for AWS, where a server requests it when it starts.
    DescribeKey,
}

impl Operation {
    pub fn words(self) -> &'static str {
        match self {
            Self::Encrypt => "encrypt",
            Self::Decrypt => "decrypt",
            Self::DescribeKey => "describe the key",
        }
    }

    /// As AWS names it in a header.
    pub fn target(self) -> &'static str {
        match self {
            Self::Encrypt => "TrentService.Encrypt",
            Self::Decrypt => "TrentService.Decrypt",
            Self::DescribeKey => "TrentService.DescribeKey",
        }
    }
}

/// A request that the KMS did not carry out. The message contains no credentials.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{why}; {way_out}")]
pub struct KmsFailure {
    /// `None` if there was no response.
    pub status: Option<u16>,
    pub why: String,
    pub way_out: String,
}

impl KmsFailure {
    /// Whether the KMS works, and objects to the credentials, the key or the data.
    pub fn is_refusal(&self) -> bool {
        self.status.is_some_and(|status| status < 500 && status != 429)
    }
}

impl Transit {
    pub fn path(&self, operation: Operation) -> String {
        format!("/v1/{}/{}/{}", self.mount, operation.words(), self.key)
    }
}

impl Kms {
    /// The type of the seal.
    pub fn seal(&self) -> &'static str {
        match self.api {
            Api::Transit(_) => "transit",
            Api::Aws { .. } => "awskms",
        }
    }

    pub fn content_type(&self) -> &'static str {
        match self.api {
            Api::Transit(_) => "application/json",
            Api::Aws { .. } => "application/x-amz-json-1.1",
        }
    }

    pub fn secrets(&self) -> Vec<&str> {
        match &self.api {
            Api::Transit(transit) => vec![&transit.token],
            Api::Aws { credentials: AwsCredentials { access_key, secret_key, session_token }, .. } => {
                [access_key, secret_key].into_iter().chain(session_token).map(String::as_str).collect()
            }
        }
    }

    /// Returns the body of the response.
    ///
    /// `key_of_snapshot` is the key of AWS that the snapshot names. An alias in the stanza may have moved to
    /// another one since.
    pub async fn send(
        &self,
        operation: Operation,
        mut fields: Map<String, Value>,
        key_of_snapshot: Option<&str>,
    ) -> Result<Bytes, KmsFailure> {
        fields.remove("KeyId");
        let sent = self.send_once(operation, fields.clone()).await;
        let is_other_key = sent.as_ref().is_err_and(|failure| failure.why.contains("IncorrectKeyException"));
        if !is_other_key || operation != Operation::Decrypt {
            return sent;
        }
        let Some(key) = key_of_snapshot else {
            return sent;
        };
        fields.insert("KeyId".to_owned(), key.into());
        self.send_once(operation, fields).await
    }

    async fn send_once(&self, operation: Operation, fields: Map<String, Value>) -> Result<Bytes, KmsFailure> {
        let sent = match self.request(operation, fields) {
            Ok(request) => self.remote.send(request).await,
            Err(error) => Err(error.into()),
        };
        let address = &self.remote.address;
        let action = operation.words();
        let (status, reason) = match sent {
            Ok(response) if response.status().is_success() => return Ok(response.into_body()),
            Ok(response) => {
                let status = response.status().as_u16();
                let error = self.error_of(response.body());
                (Some(status), format!("the KMS at {address} does not {action}: status {status}: {error}"))
            }
            Err(reason) => (None, format!("the KMS at {address} cannot be reached: {reason}")),
        };
        Err(KmsFailure { status, why: reason, way_out: self.way_out(status) })
    }

    fn request(
        &self,
        operation: Operation,
        mut fields: Map<String, Value>,
    ) -> hyper::http::Result<Request<Full<Bytes>>> {
        let Remote { authority, base_path, .. } = &self.remote;
        let mut headers =
            Headers::from([("host", authority.clone()), ("content-type", self.content_type().into())]);
        let (path, body) = match &self.api {
            Api::Transit(transit) => {
                headers
                    .extend([("x-vault-token", transit.token.clone()), ("x-vault-request", "true".into())]);
                headers.extend(transit.namespace.clone().map(|namespace| ("x-vault-namespace", namespace)));
                (format!("{base_path}{}", transit.path(operation)), Value::Object(fields).to_string())
            }
            Api::Aws { key, region, credentials } => {
                // Without it, AWS decrypts with any key that the credentials may use.
                fields.entry("KeyId").or_insert(key.as_str().into());
                let path = format!("{base_path}/");
                let body = Value::Object(fields).to_string();
                headers.insert("x-amz-target", operation.target().to_owned());
                credentials.sign(&path, &mut headers, &body, region, Timestamp::now());
                (path, body)
            }
        };
        let request = headers
            .into_iter()
            .fold(Request::post(path), |request, (name, value)| request.header(name, value));
        request.body(Full::from(body))
    }

    /// The message of an error response in one line. AWS quotes a request whose signature is wrong, with its
    /// session token.
    fn error_of(&self, body: &[u8]) -> String {
        let message = match serde_json::from_slice::<Value>(body) {
            Ok(body) => {
                let of_aws = ["__type", "message", "Message"].map(|name| &body[name]);
                let parts = body["errors"].as_array().into_iter().flatten().chain(of_aws);
                parts.filter_map(Value::as_str).collect::<Vec<_>>().join(": ")
            }
            Err(_) => String::from_utf8_lossy(body).into_owned(),
        };
        let message = self.secrets().iter().fold(message, |message, secret| message.replace(secret, "…"));
        let message = message.split_whitespace().collect::<Vec<_>>().join(" ");
        if message.is_empty() {
            "no error text".to_owned()
        } else {
            message.chars().take(ERROR_CHARS_MAX).collect()
        }
    }

    fn way_out(&self, status: Option<u16>) -> String {
        match (status, &self.api) {
            (None, _) => "check the address and the CA in the stanza, and that this machine may connect to \
                          it"
            .to_owned(),
            (Some(300..=399), _) => {
                "redirects are not followed, so name the active node or a load balancer".to_owned()
            }
            (Some(429 | 500..), _) => "try again when the KMS works".to_owned(),
            (Some(401 | 403), Api::Transit(Transit { token_origin, mount, key, .. })) => format!(
                "the token from {token_origin} must be valid there, and have `update` on \
                 {mount}/encrypt/{key} and {mount}/decrypt/{key}"
            ),
            (Some(_), Api::Transit(_)) => "`mount_path`, `key_name` and `namespace` must name the key that \
                                           sealed the snapshot"
                .to_owned(),
            (Some(_), Api::Aws { .. }) => "`kms_key_id` and `region` must name the key that sealed the \
                                           snapshot, and the credentials need kms:Encrypt, kms:Decrypt and \
                                           kms:DescribeKey on it"
                .to_owned(),
        }
    }
}
