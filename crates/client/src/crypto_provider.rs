//! The cryptography of every TLS connection.

use rustls::crypto::CryptoProvider;
use std::sync::Arc;

/// Uses `ring`, so a server that accepts only a post-quantum key exchange cannot be reached.
#[expect(
    deprecated,
    reason = "the other provider is a large C library, which every first build would compile"
)]
pub fn crypto_provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}
