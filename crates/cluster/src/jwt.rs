//! Signs JSON Web Tokens with ES256.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::rand::SystemRandom;
use ring::signature::{
    self, ECDSA_P256_SHA256_FIXED_SIGNING as ES256, EcdsaKeyPair, KeyPair, UnparsedPublicKey,
};
use serde_json::{Value, json};
use vaultquake_client::certificates::new_key;
use vaultquake_model::error::{Error, Result};

pub struct JwtKey(EcdsaKeyPair);

/// Without its feature `std`, the errors of `ring` can only be printed.
fn from_ring(error: impl ToString) -> Error {
    error.to_string().into()
}

impl JwtKey {
    pub fn generate() -> Result<Self> {
        let key = EcdsaKeyPair::generate_pkcs8(&ES256, &SystemRandom::new()).map_err(from_ring)?;
        Self::from_pkcs8(key.as_ref())
    }

    /// A new key, and its public half as PEM.
    pub fn with_public_pem() -> Result<(Self, String)> {
        let pair = new_key()?;
        Ok((Self::from_pkcs8(pair.serialized_der())?, pair.public_key_pem()))
    }

    pub fn from_pkcs8(der: &[u8]) -> Result<Self> {
        EcdsaKeyPair::from_pkcs8(&ES256, der, &SystemRandom::new()).map(Self).map_err(from_ring)
    }

    pub fn sign(&self, claims: &Value) -> Result<String> {
        let signed = format!("{}.{}", encode(&json!({ "alg": "ES256", "typ": "JWT" })), encode(claims));
        let signature = self.0.sign(&SystemRandom::new(), signed.as_bytes()).map_err(from_ring)?;
        Ok(format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature)))
    }

    pub(crate) fn has_signed(&self, text: &str, signature: &[u8]) -> bool {
        let key = UnparsedPublicKey::new(&signature::ECDSA_P256_SHA256_FIXED, self.0.public_key());
        key.verify(text.as_bytes(), signature).is_ok()
    }
}

pub(crate) fn encode(value: &Value) -> String {
    URL_SAFE_NO_PAD.encode(value.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_with_a_public_pem_signs_with_es256() {
        let (key, pem) = JwtKey::with_public_pem().unwrap();
        assert!(pem.starts_with("-----BEGIN PUBLIC KEY-----"), "{pem}");
        let token = key.sign(&json!({ "sub": "shop" })).unwrap();
        let (signed, signature) = token.rsplit_once('.').unwrap();
        assert!(key.has_signed(signed, &URL_SAFE_NO_PAD.decode(signature).unwrap()));
    }
}
