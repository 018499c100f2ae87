//! A transit mount that belongs to one case, with one key.

use crate::{CaseContext, Checked, Response};
use serde_json::{Value, json};

/// `sensitive data` in base64, as in the document.
pub const PLAINTEXT: &str = "c2Vuc2l0aXZlIGRhdGE=";

/// The key settings from the document.
pub fn documented_settings() -> Value {
    json!({
        "min_decryption_version": 1,
        "min_encryption_version": 0,
        "deletion_allowed": false,
        "exportable": false,
        "allow_plaintext_backup": false,
    })
}

pub struct Transit {
    pub ctx: CaseContext,
    /// The mount's path.
    pub path: String,
    /// The name of the key that most cases use.
    pub key: &'static str,
}

impl CaseContext {
    /// Creates a transit mount for this case, without a key.
    pub async fn transit_without_key(&self) -> Checked<Transit> {
        let path = self.mount("transit", "transit", json!({})).await?;
        Ok(Transit { ctx: self.clone(), path, key: "workflow-data" })
    }

    /// Creates a transit mount for this case, with the key `workflow-data`.
    pub async fn transit(&self) -> Checked<Transit> {
        let transit = self.transit_without_key().await?;
        transit.quietly().create().await?.succeeds()?;
        Ok(transit)
    }
}

impl Transit {
    /// The path for this operation with the key: `encrypt`, `keys`, …
    pub fn path_to(&self, what: &str) -> String {
        format!("{}/{what}/{}", self.path, self.key)
    }

    pub async fn create(&self) -> Checked<Response> {
        self.ctx.post(&self.path_to("keys"), json!({})).await
    }

    pub async fn read(&self) -> Checked<Response> {
        self.ctx.get(&self.path_to("keys")).await
    }

    pub async fn configure(&self, settings: Value) -> Checked<Response> {
        self.ctx.post(&format!("{}/config", self.path_to("keys")), settings).await
    }

    pub async fn rotate(&self) -> Checked<Response> {
        self.ctx.post(&format!("{}/rotate", self.path_to("keys")), json!({})).await
    }

    /// Encrypts a plaintext that is already in base64.
    pub async fn encrypt(&self, plaintext: &str) -> Checked<Response> {
        self.ctx.post(&self.path_to("encrypt"), json!({ "plaintext": plaintext })).await
    }

    pub async fn encrypt_with(&self, plaintext: &str, version: u32) -> Checked<Response> {
        let body = json!({ "plaintext": plaintext, "key_version": version });
        self.ctx.post(&self.path_to("encrypt"), body).await
    }

    pub async fn decrypt(&self, ciphertext: &str) -> Checked<Response> {
        self.ctx.post(&self.path_to("decrypt"), json!({ "ciphertext": ciphertext })).await
    }

    pub async fn rewrap(&self, ciphertext: &str) -> Checked<Response> {
        self.ctx.post(&self.path_to("rewrap"), json!({ "ciphertext": ciphertext })).await
    }

    /// Encrypts `PLAINTEXT`, as a preparation.
    pub async fn quiet_ciphertext(&self) -> Checked<String> {
        self.quietly().encrypt(PLAINTEXT).await?.text("/data/ciphertext")
    }

    /// The same mount and key, for requests that prepare the case and are not checked.
    pub fn quietly(&self) -> Self {
        Self { ctx: self.ctx.quietly(), path: self.path.clone(), key: self.key }
    }
}

impl Response {
    /// Expects a ciphertext of this key version at `pointer`.
    pub(super) fn has_ciphertext(&self, pointer: &str, version: u32) -> Checked<&Self> {
        self.that(pointer, &format!("is a ciphertext of version {version}"), |value| {
            is_ciphertext(value, version)
        })
    }
}

/// Whether this is a ciphertext of this key version: `vault:v1:` and base64.
pub fn is_ciphertext(value: &Value, version: u32) -> bool {
    use base64::Engine;
    let text = value.as_str().and_then(|text| text.strip_prefix(&format!("vault:v{version}:")));
    let bytes = text.and_then(|text| base64::engine::general_purpose::STANDARD.decode(text).ok());
    // A ciphertext also contains a nonce of 12 bytes and a tag of 16 bytes.
    bytes.is_some_and(|bytes| bytes.len() > 28)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ciphertext_names_its_version_and_is_longer_than_nonce_and_tag() {
        let text =
            |prefix: &str| json!(format!("{prefix}w/4rKnni7AmeDKg8/6j802fTuaEAEeFeNCShd+RCGj/9Eq4+Aje5YPJW"));
        assert!(is_ciphertext(&text("vault:v1:"), 1));
        assert!(!is_ciphertext(&text("vault:v1:"), 2));
        assert!(!is_ciphertext(&text(""), 1));
        assert!(!is_ciphertext(&json!("vault:v1:AAAA"), 1));
        assert!(!is_ciphertext(&json!(1), 1));
    }
}
