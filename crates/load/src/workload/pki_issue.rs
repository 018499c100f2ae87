//! `pki.issue`: requests a certificate for the role's name. Its private key is dropped together with the
//! response.

use super::driver_trait::WorkloadDriver;
use crate::classify_response::{OperationResult, concluded_with, malformed};
use crate::issued_certificates::Certificates;
use crate::keyspace::Keyspace;
use crate::mount_paths::PkiMount;
use async_trait::async_trait;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use serde::Deserialize;
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::LoadClient;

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
            (None, Some((serial, der))) => {
                self.kept.keep(&serial, der);
                OperationResult { subject: Some(serial.into()), ..done }
            }
            (None, None) => malformed(done),
            _ => done,
        });
        Some(done)
    }
}

/// Serial number and certificate of a response.
fn issued(body: &[u8]) -> Option<(String, Vec<u8>)> {
    let issued = serde_json::from_slice::<Body>(body).ok()?.data;
    let der = CertificateDer::from_pem_slice(issued.certificate.as_bytes()).ok()?;
    Some((issued.serial_number, der.to_vec()))
}
