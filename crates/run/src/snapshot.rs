//! Takes snapshots of a running cluster and keeps them in the private folder of the run.

use reqwest::Method;
use std::sync::Arc;
use vaultquake_client::{Body, Client, Exchange, Response};
use vaultquake_cluster::backend::Credentials;
use vaultquake_model::error::Result;
use vaultquake_model::record::{Journal, RunFolder};
use vaultquake_model::{Event, NodeId};

pub const SNAPSHOT: &str = "sys/storage/raft/snapshot";

/// A snapshot that is restored at the end of the run, for `snapshot-equal`.
pub(crate) struct Taken {
    pub bytes: Vec<u8>,
    /// The keys that open it. The cluster may get other ones later.
    pub access: Arc<Credentials>,
}

impl Taken {
    /// The judge expects the snapshots to be restored in the order in which they were recorded.
    pub fn record(
        journal: &Journal,
        node: &NodeId,
        asked_ms: f64,
        bytes: Vec<u8>,
        access: Arc<Credentials>,
    ) -> Self {
        journal.write(Event::SnapshotTaken { node: node.clone(), asked_ms, bytes: bytes.len() as u64 });
        Self { bytes, access }
    }
}

/// Downloads a snapshot and saves it as `name`. If the server refuses, nothing is saved, and the response
/// says why.
pub async fn save(client: &Client, folder: &RunFolder, name: &str) -> Result<(Response, Vec<u8>)> {
    let (response, bytes) = download(client).await?;
    if response.is_success() {
        folder.write_snapshot(name, &bytes)?;
    }
    Ok((response, bytes))
}

pub async fn download(client: &Client) -> Result<(Response, Vec<u8>)> {
    Ok(client
        .exchange(Exchange { method: Method::GET, path: SNAPSHOT, headers: &[], body: Body::None })
        .await?)
}
