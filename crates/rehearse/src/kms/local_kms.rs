//! A stand-in for the operator's KMS inside the sandbox. It has the two requests of a transit seal, which
//! every server knows. Its key exists only in memory, so what it has wrapped is worthless when the command
//! ends.

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::io;
use std::net::{Ipv4Addr, TcpListener};

const PREFIX: &str = "vault:v1:";
const BODY_BYTES_MAX: usize = 64 << 10;

/// Has no `Debug`, because it holds the key.
#[derive(Clone, Serialize, Deserialize)]
pub struct LocalKms {
    key: [u8; 32],
    /// Only the stanzas of the nodes have it.
    token: String,
}

/// AES-256-GCM, with which the servers' wrapping library encrypts under a data key. `None` if the key is
/// another one.
pub fn open_envelope(key: &[u8], nonce: &[u8], ciphertext: &[u8]) -> Option<Vec<u8>> {
    let key = LessSafeKey::new(UnboundKey::new(&AES_256_GCM, key).ok()?);
    let nonce = Nonce::try_assume_unique_for_key(nonce).ok()?;
    let mut text = ciphertext.to_vec();
    Some(key.open_in_place(nonce, Aad::empty(), &mut text).ok()?.to_vec())
}

impl LocalKms {
    pub fn with_new_key() -> Self {
        Self { key: rand::random(), token: format!("{:032x}", rand::random::<u128>()) }
    }

    pub fn encrypt(&self, plaintext: &[u8]) -> String {
        let key = LessSafeKey::new(UnboundKey::new(&AES_256_GCM, &self.key).expect("the key has 32 bytes"));
        let nonce: [u8; NONCE_LEN] = rand::random();
        let mut text = plaintext.to_vec();
        key.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut text)
            .expect("the text is short");
        PREFIX.to_owned() + &BASE64_STANDARD.encode([&nonce[..], &text].concat())
    }

    fn decrypt(&self, ciphertext: &str) -> Option<Vec<u8>> {
        let bytes = BASE64_STANDARD.decode(ciphertext.strip_prefix(PREFIX)?).ok()?;
        let (nonce, text) = bytes.split_at_checked(NONCE_LEN)?;
        open_envelope(&self.key, nonce, text)
    }

    /// Serves until the process ends, and returns the options of a transit stanza. It has a thread of its
    /// own, because the sandbox has one runtime after the other.
    pub(super) fn serve(self) -> io::Result<Vec<(String, String)>> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        listener.set_nonblocking(true)?;
        let address = format!("http://{}", listener.local_addr()?);
        let options = [
            ("address", &*address),
            ("token", &self.token),
            ("disable_renewal", "true"),
            ("mount_path", "transit"),
            ("key_name", "copy"),
        ];
        let options = options.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        std::thread::Builder::new()
            .name("kms".into())
            .spawn(move || runtime.block_on(self.accept(listener)))?;
        Ok(options)
    }

    async fn accept(self, listener: TcpListener) -> io::Result<()> {
        let listener = tokio::net::TcpListener::from_std(listener)?;
        loop {
            let Ok((stream, _)) = listener.accept().await else { continue };
            let kms = self.clone();
            let service = service_fn(move |request| kms.clone().respond(request));
            tokio::spawn(
                hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(stream), service),
            );
        }
    }

    async fn respond(self, request: Request<Incoming>) -> hyper::http::Result<Response<Full<Bytes>>> {
        let (status, body) = match self.data_for(request).await {
            Some(data) => (200, json!({ "data": data })),
            None => (400, json!({ "errors": ["the KMS of the sandbox refuses this request"] })),
        };
        Response::builder().status(status).body(Full::from(body.to_string()))
    }

    async fn data_for(&self, request: Request<Incoming>) -> Option<Value> {
        let (head, body) = request.into_parts();
        head.headers.get("x-vault-token").filter(|token| **token == self.token)?;
        let body = Limited::new(body, BODY_BYTES_MAX).collect().await.ok()?.to_bytes();
        let body: Value = serde_json::from_slice(&body).ok()?;
        match head.uri.path() {
            "/v1/transit/encrypt/copy" => Some(
                json!({ "ciphertext": self.encrypt(&BASE64_STANDARD.decode(body["plaintext"].as_str()?).ok()?) }),
            ),
            "/v1/transit/decrypt/copy" => Some(
                json!({ "plaintext": BASE64_STANDARD.encode(self.decrypt(body["ciphertext"].as_str()?)?) }),
            ),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_its_own_key_opens_what_it_has_wrapped() {
        let kms = LocalKms::with_new_key();
        let wrapped = kms.encrypt(b"root key");
        assert_eq!(kms.decrypt(&wrapped).unwrap(), b"root key");
        assert_eq!(LocalKms::with_new_key().decrypt(&wrapped), None);
    }
}
