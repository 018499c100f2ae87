//! TLS handshakes, as responses that a case can check.

use crate::conformance::{Answer, Checked, Lab, Stop};
use crate::vault::{Ended, Endpoint, Handshake, TlsMaterial, TlsVersions, shake};
use serde_json::{Value, json};

impl Lab {
    /// Tries a handshake with these TLS versions, and a request after it. The response has `served`, the
    /// version, the certificate's fingerprint and the reason for a failure.
    pub async fn handshake(
        &self,
        endpoint: &Endpoint,
        tls: &TlsMaterial,
        versions: TlsVersions,
    ) -> Checked<Answer> {
        // If nothing listens on the port, this is an error of the harness and not a result about TLS.
        let shaken = shake(endpoint, tls, versions).await.map_err(Stop::broken)?;
        Ok(self.seen("handshake", in_json(shaken)))
    }
}

fn in_json(Handshake { certificate, ended }: Handshake) -> Value {
    match ended {
        Ended::Answered { version, served } => {
            json!({ "served": served, "version": version, "certificate": certificate })
        }
        Ended::Refused { why, .. } => json!({ "served": false, "why": why }),
    }
}
