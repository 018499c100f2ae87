//! `pki.issue`: requests a certificate for the role's name, and compares it with its private key.

use super::driver_trait::WorkloadDriver;
use crate::classify_response::{OperationResult, concluded_with, malformed};
use crate::issued_certificates::Certificates;
use crate::keyspace::Keyspace;
use crate::mount_paths::PkiMount;
use async_trait::async_trait;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use serde::Deserialize;
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::{LoadClient, crypto_provider};
use vaultquake_model::ForeignContent;

pub struct PkiIssue {
    pub keys: Arc<Keyspace>,
    pub kept: Arc<Certificates>,
    pub mount: PkiMount,
}

#[derive(Deserialize)]
struct Body {
    data: Issued,
}

#[derive(Deserialize)]
struct Issued {
    certificate: String,
    serial_number: String,
    #[serde(default)]
    private_key: String,
}

#[async_trait]
impl WorkloadDriver for PkiIssue {
    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        let ttl = format!("{}s", self.mount.ttl.0.as_secs());
        let body = json!({ "common_name": self.mount.domain, "ttl": ttl });
        let path = format!("{}/issue/{}", self.mount.path, self.mount.role);
        let token = &self.keys.any_tenant(draw).token;
        let sent = client.post(&path, Some(token), &body.to_string(), deadline).await;
        let done = concluded_with(sent, |response, done| match (done.error, issued(&response.body)) {
            (None, Some((Issued { serial_number, private_key, .. }, der))) => {
                self.kept.keep(&serial_number, der.to_vec());
                // The first lines of an RSA key are public. The last full line is the third from the end.
                if let Some(line) = private_key.lines().nth_back(2) {
                    self.keys.issued.note("private key", line);
                }
                let foreign = if fits(der, &private_key) { None } else { Some(ForeignContent::PrivateKey) };
                OperationResult { subject: Some(serial_number.into()), foreign, ..done }
            }
            (None, None) => malformed(done),
            _ => done,
        });
        Some(done)
    }
}

/// The fields of a response, and its certificate.
fn issued(body: &[u8]) -> Option<(Issued, CertificateDer<'static>)> {
    let issued = serde_json::from_slice::<Body>(body).ok()?.data;
    let der = CertificateDer::from_pem_slice(issued.certificate.as_bytes()).ok()?;
    Some((issued, der))
}

/// Whether a TLS server could use the certificate with this key.
fn fits(certificate: CertificateDer<'static>, key_pem: &str) -> bool {
    PrivateKeyDer::from_pem_slice(key_pem.as_bytes())
        .is_ok_and(|key| CertifiedKey::from_der(vec![certificate], key, &crypto_provider()).is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_fits_only_its_own_key() {
        let [own, other] = [(); 2].map(|()| rcgen::generate_simple_self_signed(["app".to_owned()]).unwrap());
        let fits = |key: &str| fits(own.cert.der().clone(), key);
        assert!(fits(&own.signing_key.serialize_pem()));
        assert!(!fits(&other.signing_key.serialize_pem()) && !fits(""));
    }
}
