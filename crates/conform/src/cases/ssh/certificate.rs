//! SSH certificates, read by a library that is not the server's. The result is JSON that a case can check.

use crate::{CaseError, Checked};
use rand::RngExt;
use serde_json::{Value, json};
use ssh_key::private::Ed25519Keypair;
use ssh_key::{Certificate, HashAlg, PrivateKey, PublicKey};
use std::time::{SystemTime, UNIX_EPOCH};

/// The public half of a new key, in the format that users send.
pub fn new_public_key() -> Checked<String> {
    let key = PrivateKey::from(Ed25519Keypair::from_seed(&rand::rng().random()));
    key.public_key().to_openssh().map_err(CaseError::broken)
}

/// Reads a certificate, and checks whether a host that trusts only `authority` accepts it now for
/// `public_key`.
pub fn read(signed: &str, authority: &str, public_key: &str) -> Checked<Value> {
    let bad = |what: &str, reason: ssh_key::Error| {
        CaseError::differs(format!("{what} that other programs can read"), format!("{what}: {reason}"))
    };
    let certificate =
        Certificate::from_openssh(signed.trim()).map_err(|error| bad("a certificate", error))?;
    let authority = PublicKey::from_openssh(authority.trim()).map_err(|error| bad("a CA key", error))?;
    let public_key = PublicKey::from_openssh(public_key).map_err(CaseError::broken)?;
    let now_s = SystemTime::now().duration_since(UNIX_EPOCH).map_err(CaseError::broken)?.as_secs();
    let trusted = [authority.fingerprint(HashAlg::Sha256)];
    let extensions: Vec<_> = certificate.extensions().keys().collect();
    Ok(json!({
        "taken": certificate.validate_at(now_s, &trusted).is_ok(),
        "taken_in_two_hours": certificate.validate_at(now_s + 7200, &trusted).is_ok(),
        "of_this_key": certificate.public_key() == public_key.key_data(),
        "user": certificate.cert_type().is_user(),
        "principals": certificate.valid_principals(),
        "extensions": extensions,
        "life_s": certificate.valid_before().saturating_sub(now_s),
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invalid_certificate_is_a_difference_and_not_a_harness_error() {
        let key = new_public_key().unwrap();
        assert!(key.starts_with("ssh-ed25519 "), "{key}");
        assert!(matches!(
            read("ssh-ed25519-cert-v01@openssh.com AAAA", &key, &key),
            Err(CaseError::Differs { .. })
        ));
    }
}
