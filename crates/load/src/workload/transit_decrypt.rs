//! `transit.decrypt`: decrypts a ciphertext that was acknowledged before. The history holds the digest of the
//! result.

use super::driver_trait::WorkloadDriver;
use super::transit_shared::Transit;
use crate::classify_response::{OperationResult, malformed};
use async_trait::async_trait;
use serde::Deserialize;
use serde_json::json;
use std::time::Duration;
use vaultquake_client::LoadClient;

pub struct TransitDecrypt(pub Transit);

#[async_trait]
impl WorkloadDriver for TransitDecrypt {
    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        #[derive(Deserialize)]
        struct Opened {
            plaintext: String,
        }
        let Self(transit) = self;
        let ciphertext = transit.kept.any(draw)?;
        let body = json!({ "ciphertext": ciphertext.text });
        let path = transit.mount.path_to("decrypt");
        let done = match transit.ask::<Opened>(client, &path, body, draw, deadline).await {
            (done, Some(opened)) => match transit.keys.digest_of_base64(&opened.plaintext) {
                Some(digest) => OperationResult { digest: Some(digest), ..done },
                None => malformed(done),
            },
            (done, None) if done.error.is_none() => malformed(done),
            (done, None) => done,
        };
        Some(OperationResult { subject: Some(ciphertext.number.to_string().into()), ..done })
    }
}
