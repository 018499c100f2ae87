//! Takes snapshots of a running cluster and keeps them in the private folder of the run.

use reqwest::Method;
use vaultquake_client::{Body, Client, Exchange, Response};
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;

pub const SNAPSHOT: &str = "sys/storage/raft/snapshot";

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
