//! `transit.rewrap`: encrypts an acknowledged ciphertext again with the newest version of the key. The result
//! is another ciphertext of the same plaintext.

use super::driver_trait::WorkloadDriver;
use super::transit_shared::{Sealed, Transit};
use crate::classify_response::{OperationResult, malformed};
use async_trait::async_trait;
use serde_json::json;
use std::time::Duration;
use vaultquake_client::LoadClient;

pub struct TransitRewrap(pub Transit);

#[async_trait]
impl WorkloadDriver for TransitRewrap {
    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        let Self(transit) = self;
        let ciphertext = transit.kept.any(draw)?;
        let body = json!({ "ciphertext": ciphertext.text });
        let path = transit.mount.path_to("rewrap");
        let done = match transit.ask::<Sealed>(client, &path, body, draw, deadline).await {
            (done, Some(sealed)) => transit.keep(done, &sealed, &ciphertext.digest),
            (done, None) if done.error.is_none() => malformed(done),
            (done, None) => done,
        };
        Some(OperationResult { digest: Some(ciphertext.digest.to_string()), ..done })
    }
}
