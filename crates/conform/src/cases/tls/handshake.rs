//! TLS handshakes, as responses that a case can check.

use crate::{CaseContext, CaseError, Checked, Response};
use serde_json::{Value, json};
use vaultquake_client::{Endpoint, Handshake, HandshakeOutcome, TlsMaterial, TlsVersions, tls_handshake};

impl CaseContext {
    /// Tries a handshake with these TLS versions, and a request after it. The response has `served`, the
    /// version, the certificate's fingerprint and the reason for a failure.
    pub async fn handshake(
        &self,
        endpoint: &Endpoint,
        tls: &TlsMaterial,
        versions: TlsVersions,
    ) -> Checked<Response> {
        // If nothing listens on the port, this is an error of the harness and not a result about TLS.
        let shaken = tls_handshake(endpoint, tls, versions).await.map_err(CaseError::broken)?;
        Ok(self.seen("handshake", in_json(shaken)))
    }
}

fn in_json(Handshake { certificate, ended }: Handshake) -> Value {
    match ended {
        HandshakeOutcome::Answered { version, served } => {
            json!({ "served": served, "version": version, "certificate": certificate })
        }
        HandshakeOutcome::Refused { why: reason, .. } => json!({ "served": false, "why": reason }),
    }
}
