//! The signature algorithms of the TLS library, and ECDSA on the curve P-521, which it lacks.

use p521::ecdsa::signature::hazmat::PrehashVerifier;
use p521::ecdsa::{Signature, VerifyingKey};
use rustls::SignatureScheme;
use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::{AlgorithmIdentifier, InvalidSignature, SignatureVerificationAlgorithm, alg_id};
use sha2::{Digest, Sha256, Sha384, Sha512};
use std::sync::LazyLock;

/// `openssl` signs with SHA-256 on every curve. Go, and so the PKI engine, uses SHA-512 on this one.
#[derive(Debug)]
enum P521 {
    Sha256,
    Sha384,
    Sha512,
}

pub(super) static ALGORITHMS: LazyLock<WebPkiSupportedAlgorithms> = LazyLock::new(|| {
    const ADDED: [&dyn SignatureVerificationAlgorithm; 3] = [&P521::Sha256, &P521::Sha384, &P521::Sha512];
    const OF_HANDSHAKES: &[&dyn SignatureVerificationAlgorithm] = &[&P521::Sha512];
    let ring = crate::crypto_provider().signature_verification_algorithms;
    let mut mapping = ring.mapping.to_vec();
    // With TLS 1.2 a scheme names only the hash, so a key on this curve may come with each of them.
    for (scheme, algorithms) in &mut mapping {
        let added = match scheme {
            SignatureScheme::ECDSA_NISTP256_SHA256 => ADDED[0],
            SignatureScheme::ECDSA_NISTP384_SHA384 => ADDED[1],
            _ => continue,
        };
        *algorithms = [*algorithms, &[added]].concat().leak();
    }
    mapping.push((SignatureScheme::ECDSA_NISTP521_SHA512, OF_HANDSHAKES));
    WebPkiSupportedAlgorithms { all: [ring.all, &ADDED].concat().leak(), mapping: mapping.leak() }
});

impl SignatureVerificationAlgorithm for P521 {
    fn verify_signature(&self, key: &[u8], message: &[u8], signature: &[u8]) -> Result<(), InvalidSignature> {
        let hash = match self {
            P521::Sha256 => Sha256::digest(message).to_vec(),
            P521::Sha384 => Sha384::digest(message).to_vec(),
            P521::Sha512 => Sha512::digest(message).to_vec(),
        };
        let key = VerifyingKey::from_sec1_bytes(key).map_err(|_| InvalidSignature)?;
        let signature = Signature::from_der(signature).map_err(|_| InvalidSignature)?;
        key.verify_prehash(&hash, &signature).map_err(|_| InvalidSignature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        alg_id::ECDSA_P521
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        match self {
            P521::Sha256 => alg_id::ECDSA_SHA256,
            P521::Sha384 => alg_id::ECDSA_SHA384,
            P521::Sha512 => alg_id::ECDSA_SHA512,
        }
    }
}
