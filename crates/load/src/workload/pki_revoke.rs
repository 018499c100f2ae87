//! `pki.revoke`: revokes a certificate that was issued before. Only one request is sent for each, so that its
//! result is clear.

use super::driver_trait::WorkloadDriver;
use crate::classify_response::{OperationResult, concluded_with, malformed};
use crate::issued_certificates::Certificates;
use crate::keyspace::Keyspace;
use crate::mount_paths::PkiMount;
use async_trait::async_trait;
use serde::Deserialize;
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::LoadClient;

pub struct PkiRevoke {
    pub keys: Arc<Keyspace>,
    pub kept: Arc<Certificates>,
    pub mount: PkiMount,
}

#[derive(Deserialize)]
struct Body {
    data: Revoked,
}

#[derive(Deserialize)]
struct Revoked {
    revocation_time: u64,
}

#[async_trait]
impl WorkloadDriver for PkiRevoke {
    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        let certificate = self.kept.take_to_revoke()?;
        let body = json!({ "serial_number": certificate.serial });
        let path = format!("{}/revoke", self.mount.path);
        let token = &self.keys.any_tenant(draw).token;
        let sent = client.post(&path, Some(token), &body.to_string(), deadline).await;
        let done = concluded_with(sent, |response, done| {
            match (done.error, serde_json::from_slice::<Body>(&response.body)) {
                (None, Ok(body)) if body.data.revocation_time > 0 => {
                    self.kept.was_revoked(&certificate.serial);
                    done
                }
                (None, _) => malformed(done),
                _ => done,
            }
        });
        Some(OperationResult { subject: Some(certificate.serial.clone()), ..done })
    }
}
