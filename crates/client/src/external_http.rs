//! Requests to programs other than the server under test. They need no [`crate::Endpoint`].

use reqwest::redirect::Policy;
use rustls::{ClientConfig, RootCertStore};
use std::error::Error;

/// A reqwest builder with its own TLS configuration. Without one reqwest looks for a process-wide
/// configuration and panics, for plain http too. It follows no redirect.
///
/// # Errors
/// The TLS library does not support its own protocol versions.
pub fn client(roots: RootCertStore) -> Result<reqwest::ClientBuilder, rustls::Error> {
    let provider = crate::crypto_provider();
    let tls = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
    let tls = tls.with_root_certificates(roots).with_no_client_auth();
    Ok(reqwest::Client::builder().redirect(Policy::none()).tls_backend_preconfigured(tls))
}

/// The innermost cause. reqwest's own text only says that sending failed, and it shows the address with its
/// password.
pub fn reason(error: &reqwest::Error) -> String {
    let mut cause: &dyn Error = error;
    while let Some(source) = cause.source() {
        cause = source;
    }
    cause.to_string()
}
