//! `transit.encrypt`: encrypts a plaintext that was never used before.

use super::driver_trait::WorkloadDriver;
use super::transit_shared::{Sealed, Transit};
use crate::classify_response::{OperationResult, malformed};
use async_trait::async_trait;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::json;
use std::time::Duration;
use vaultquake_client::LoadClient;

pub struct TransitEncrypt(pub Transit);

#[async_trait]
impl WorkloadDriver for TransitEncrypt {
    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        let Self(transit) = self;
        let plaintext = transit.keys.fresh_value();
        let digest = transit.keys.digest(&plaintext);
        let body = json!({ "plaintext": STANDARD.encode(&plaintext) });
        let path = transit.mount.path_to("encrypt");
        let done = match transit.ask::<Sealed>(client, &path, body, draw, deadline).await {
            (done, Some(sealed)) => transit.keep(done, &sealed, &digest),
            (done, None) if done.error.is_none() => malformed(done),
            (done, None) => done,
        };
        Some(OperationResult { digest: Some(digest), ..done })
    }
}
