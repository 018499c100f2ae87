//! Responds to the requests of a transit seal and of an `awskms` seal, for any key that they name.
//!
//! The transit server does the work, so every fault of the KMS reaches the nodes. Its one key gets the
//! identity of the user's key as associated data. So what one key has encrypted, no other decrypts.

use crate::hosts::Stream;
use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper::http::request::Parts;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response};
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, OnceLock};
use vaultquake_client::Client;
use vaultquake_model::SealToken;

pub(super) const MOUNT: &str = "transit";
pub(super) const KEY: &str = "autounseal";
const BODY_BYTES_MAX: usize = 1 << 20;

/// A status and a body. An error closes the connection, as a KMS that is down would.
type Reply = io::Result<(u16, Value)>;

/// A token that is issued only once the cluster is set up, because it could end before that.
#[derive(Default)]
pub(super) struct ShortToken {
    pub kind: OnceLock<SealToken>,
    pub issued: OnceLock<String>,
}

pub struct KmsFront {
    /// Its token may use the key, and nothing else.
    transit: Client,
    short_token: Arc<ShortToken>,
    /// The key that each node has last named. A request to AWS to decrypt names none.
    aws_keys: Mutex<BTreeMap<IpAddr, String>>,
}

/// The same text for the id and the ARN of a key, and for the replicas of a multi-region key. `None` if the
/// ARN is of another region, which AWS refuses.
pub fn aws_key_identity(region: &str, key: &str) -> Option<String> {
    let name = match key.splitn(6, ':').collect::<Vec<_>>()[..] {
        ["arn", _, "kms", key_region, _, name] => {
            (key_region == region).then_some(name.trim_start_matches("key/"))?
        }
        _ => key,
    };
    Some(if name.starts_with("mrk-") { name.to_owned() } else { format!("{name} in {region}") })
}

impl KmsFront {
    pub(super) fn new(transit: Client, short_token: Arc<ShortToken>) -> Self {
        Self { transit, short_token, aws_keys: Mutex::default() }
    }

    pub async fn serve(self: Arc<Self>, stream: Box<dyn Stream>, node: IpAddr) -> io::Result<()> {
        let service = service_fn(move |request| self.clone().respond(request, node));
        http1::Builder::new().serve_connection(TokioIo::new(stream), service).await.map_err(io::Error::other)
    }

    async fn respond(
        self: Arc<Self>,
        request: Request<Incoming>,
        node: IpAddr,
    ) -> io::Result<Response<Full<Bytes>>> {
        let (head, body) = request.into_parts();
        let body = Limited::new(body, BODY_BYTES_MAX).collect().await.map_err(io::Error::other)?;
        let body = serde_json::from_slice(&body.to_bytes()).unwrap_or_default();
        let (status, body) = match header(&head, "x-amz-target").strip_prefix("TrentService.") {
            Some(action) => {
                let region = header(&head, "authorization").split('/').nth(2).unwrap_or_default();
                self.as_aws(action, region, &body, node).await?
            }
            None => self.as_transit(&head, &body).await?,
        };
        let response = Response::builder().status(status).header("content-type", "application/json");
        response.body(Full::from(body.to_string())).map_err(io::Error::other)
    }

    async fn as_transit(&self, head: &Parts, body: &Value) -> Reply {
        let token = header(head, "x-vault-token");
        let path = head.uri.path();
        let refused = Ok((403, json!({ "errors": ["permission denied"] })));
        if token.is_empty() {
            return refused;
        }
        let Some(path) = path.strip_prefix("/v1/") else { return refused };
        // A namespace may as well be the beginning of the path.
        let parts = header(head, "x-vault-namespace").split('/').chain(path.split('/'));
        let parts: Vec<_> = parts.filter(|part| !part.is_empty()).collect();
        match parts.strip_prefix(&["root"]).unwrap_or(&parts) {
            [.., "auth", "token", "renew-self"] if self.short_token.issued.get().is_some() => {
                let (status, mut renewed) = self.forward("auth/token/renew-self", body).await?;
                if let Some(real) = renewed.pointer_mut("/auth/client_token") {
                    *real = token.into();
                }
                Ok((status, renewed))
            }
            [.., "auth", "token", "renew-self"] => {
                let ttl_s = self.short_token.kind.get().map_or(86_400, |_| SealToken::TTL.0.as_secs());
                let auth = json!({ "client_token": token, "renewable": true, "lease_duration": ttl_s });
                Ok((200, json!({ "auth": auth })))
            }
            [mount @ .., operation @ ("encrypt" | "decrypt"), key] => {
                let text = body["plaintext"].as_str().or(body["ciphertext"].as_str()).unwrap_or_default();
                self.use_key(operation, &format!("{}/{key}", mount.join("/")), text).await
            }
            _ => refused,
        }
    }

    async fn as_aws(&self, action: &str, region: &str, body: &Value, node: IpAddr) -> Reply {
        let error =
            |status, kind: &str, message: &str| Ok((status, json!({ "__type": kind, "message": message })));
        let text = |name: &str| body[name].as_str().unwrap_or_default();
        if action != "Decrypt" {
            let Some(key) = aws_key_identity(region, text("KeyId")) else {
                return error(400, "NotFoundException", &format!("Invalid arn: the key is not in {region}"));
            };
            self.aws_keys.lock().unwrap().insert(node, key);
        }
        let key = self.aws_keys.lock().unwrap().get(&node).cloned().unwrap_or_default();
        let (status, used) = match action {
            "DescribeKey" | "Encrypt" => self.use_key("encrypt", &key, text("Plaintext")).await?,
            "Decrypt" => {
                let ciphertext = BASE64_STANDARD.decode(text("CiphertextBlob")).unwrap_or_default();
                self.use_key("decrypt", &key, &String::from_utf8_lossy(&ciphertext)).await?
            }
            _ => return error(400, "AccessDeniedException", "a seal needs no such action"),
        };
        let id = text("KeyId");
        let data = &used["data"];
        match (status, action) {
            (200, "DescribeKey") => {
                Ok((200, json!({ "KeyMetadata": { "KeyId": id, "Arn": id, "Enabled": true } })))
            }
            (200, "Encrypt") => {
                let blob = BASE64_STANDARD.encode(data["ciphertext"].as_str().unwrap_or_default());
                Ok((200, json!({ "KeyId": id, "CiphertextBlob": blob })))
            }
            (200, _) => Ok((200, json!({ "KeyId": id, "Plaintext": data["plaintext"] }))),
            (400, "Decrypt") => {
                error(400, "AccessDeniedException", &format!("the ciphertext is of another key than {key}"))
            }
            _ => error(500, "KMSInternalException", "the key is unavailable"),
        }
    }

    async fn use_key(&self, operation: &str, identity: &str, text: &str) -> Reply {
        let input = if operation == "encrypt" { "plaintext" } else { "ciphertext" };
        let body = json!({ input: text, "associated_data": BASE64_STANDARD.encode(identity) });
        self.forward(&format!("{MOUNT}/{operation}/{KEY}"), &body).await
    }

    async fn forward(&self, path: &str, body: &Value) -> Reply {
        let short = self.short_token.issued.get().map(|token| self.transit.with_token(token));
        let response = short.as_ref().unwrap_or(&self.transit).call(Method::PUT, path, Some(body)).await;
        response.map(|response| (response.status, response.body)).map_err(io::Error::other)
    }
}

fn header<'h>(head: &'h Parts, name: &str) -> &'h str {
    head.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}
