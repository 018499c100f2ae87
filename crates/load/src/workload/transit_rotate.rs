//! `transit.rotate`: creates a new version of the key.

use super::driver_trait::WorkloadDriver;
use super::transit_shared::Transit;
use crate::classify_response::{OperationResult, malformed};
use async_trait::async_trait;
use serde::Deserialize;
use serde_json::json;
use std::time::Duration;
use vaultquake_client::LoadClient;

pub struct TransitRotate(pub Transit);

#[async_trait]
impl WorkloadDriver for TransitRotate {
    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        #[derive(Deserialize)]
        struct Rotated {
            latest_version: u64,
        }
        let Self(transit) = self;
        let path = format!("{}/rotate", transit.mount.key_path());
        let done = match transit.ask::<Rotated>(client, &path, json!({}), draw, deadline).await {
            (done, Some(rotated)) => {
                transit.kept.saw_key_version(rotated.latest_version);
                OperationResult { version: Some(rotated.latest_version), ..done }
            }
            (done, None) if done.error.is_none() => malformed(done),
            (done, None) => done,
        };
        Some(done)
    }
}
