//! `pki.revoke`: revokes a certificate that was issued before. Only one request is sent for each, so that its
//! result is clear.

use super::driver::Work;
use crate::certificates::Certificates;
use crate::keyspace::Keyspace;
use crate::mounts::PkiMount;
use crate::outcome::{Done, malformed, of_failure, of_status};
use crate::vault::Wire;
use async_trait::async_trait;
use serde::Deserialize;
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;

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
impl Work for PkiRevoke {
    async fn run(&self, wire: &Wire, draw: u64, deadline: Duration) -> Option<Done> {
        let certificate = self.kept.take_to_revoke()?;
        let body = json!({ "serial_number": certificate.serial });
        let path = format!("{}/revoke", self.mount.path);
        let token = &self.keys.any_tenant(draw).token;
        let done = match wire.post(&path, Some(token), &body.to_string(), deadline).await {
            Err(failure) => of_failure(failure),
            Ok(answer) => {
                let done = of_status(&answer);
                match (done.error, serde_json::from_slice::<Body>(&answer.body)) {
                    (None, Ok(body)) if body.data.revocation_time > 0 => {
                        self.kept.was_revoked(&certificate.serial);
                        done
                    }
                    (None, _) => malformed(done),
                    _ => done,
                }
            }
        };
        Some(Done { subject: Some(certificate.serial.clone()), ..done })
    }
}
