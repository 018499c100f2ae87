//! Tokens of service accounts: JSON Web Tokens, signed with ES256.

use crate::jwt::JwtKey;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use vaultquake_model::error::Result;

const ISSUER: &str = "https://kubernetes.default.svc.cluster.local";
/// The audience of the tokens: the API of the cluster.
pub(super) const AUDIENCE: &str = "https://kubernetes.default.svc.cluster.local";

/// The key with which one cluster signs its tokens.
pub(super) struct Signer(JwtKey);

/// The claims in a token of Kubernetes 1.24 or later.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Claims {
    iss: String,
    pub sub: String,
    pub aud: Vec<String>,
    iat: i64,
    nbf: i64,
    exp: i64,
    #[serde(rename = "kubernetes.io")]
    account: Account,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Account {
    namespace: String,
    serviceaccount: Named,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Named {
    name: String,
    uid: String,
}

impl Claims {
    pub fn new(namespace: &str, name: &str, now_s: i64, ends_in_s: i64) -> Self {
        let begins_s = now_s.min(now_s + ends_in_s) - 60;
        Self {
            iss: ISSUER.to_owned(),
            sub: format!("system:serviceaccount:{namespace}:{name}"),
            aud: vec![AUDIENCE.to_owned()],
            iat: begins_s,
            nbf: begins_s,
            exp: now_s + ends_in_s,
            account: Account {
                namespace: namespace.to_owned(),
                // An account always has the same uid, and no other account has it.
                serviceaccount: Named { name: name.to_owned(), uid: format!("{namespace}-{name}-uid") },
            },
        }
    }

    pub fn is_for(&self, audience: &str) -> bool {
        self.aud.iter().any(|candidate| candidate == audience)
    }

    pub fn uid(&self) -> &str {
        &self.account.serviceaccount.uid
    }

    pub fn namespace(&self) -> &str {
        &self.account.namespace
    }

    pub fn name(&self) -> &str {
        &self.account.serviceaccount.name
    }
}

impl Signer {
    pub fn generate() -> Result<Self> {
        JwtKey::generate().map(Self)
    }

    pub fn sign(&self, claims: &Claims) -> Result<String> {
        self.0.sign(&json!(claims))
    }

    /// The claims of a token, if this key signed it, its time has begun and not ended, and this cluster is
    /// its audience.
    pub fn verify(&self, token: &str, now_s: i64) -> Result<Claims> {
        let malformed = || "[invalid bearer token, malformed]".to_owned();
        let (signed, signature) = token.rsplit_once('.').ok_or_else(malformed)?;
        let (header, claims) = signed.split_once('.').ok_or_else(malformed)?;
        let header: Value = decode(header).ok_or_else(malformed)?;
        let signature = URL_SAFE_NO_PAD.decode(signature).map_err(|_| malformed())?;
        if header["alg"] != "ES256" || !self.0.has_signed(signed, &signature) {
            return Err("[invalid bearer token, invalid signature]".into());
        }
        let claims: Claims = decode(claims).ok_or_else(malformed)?;
        if now_s < claims.nbf || now_s >= claims.exp {
            return Err("[invalid bearer token, service account token has expired]".into());
        }
        if claims.iss != ISSUER || !claims.is_for(AUDIENCE) {
            return Err("[invalid bearer token, not meant for this cluster]".into());
        }
        Ok(claims)
    }
}

fn decode<T: serde::de::DeserializeOwned>(part: &str) -> Option<T> {
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(part).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::jwt::encode;

    #[test]
    fn a_token_needs_the_right_signature_and_the_right_time() {
        let signer = Signer::generate().unwrap();
        let other = Signer::generate().unwrap();
        let claims = Claims::new("production", "app", 1000, 60);
        let token = signer.sign(&claims).unwrap();
        let verified = signer.verify(&token, 1000).unwrap();
        assert_eq!((verified.namespace(), verified.name()), ("production", "app"));
        assert!(signer.verify(&token, 1059).is_ok() && signer.verify(&token, 1060).is_err());
        assert!(signer.verify(&token, 900).is_err(), "it has not begun");
        assert!(other.verify(&token, 1000).is_err(), "another key");
        let parts: Vec<_> = token.split('.').collect();
        let changed = encode(&serde_json::to_value(Claims::new("production", "admin", 1000, 60)).unwrap());
        assert!(signer.verify(&format!("{}.{changed}.{}", parts[0], parts[2]), 1000).is_err());
        let none = encode(&json!({ "alg": "none", "typ": "JWT" }));
        assert!(signer.verify(&format!("{none}.{}.", parts[1]), 1000).is_err());
    }
}
