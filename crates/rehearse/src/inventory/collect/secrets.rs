//! Every secret of a key-value mount as a keyed digest. Secrets are read in batches, and only their digests
//! are kept.

use super::Options;
use super::namespace_reader::NamespaceReader;
use futures_util::StreamExt;
use serde_json::Value;
use std::time::Instant;
use vaultquake_client::Client;
use vaultquake_model::{MountSecrets, Resource, SecretDigest};

/// The secrets that are read before the next folder is listed.
const BATCH: usize = 256;

/// What was listed but not yet read. The next entry is the last one.
struct Walk {
    left: Vec<String>,
    unread: u64,
}

impl Walk {
    /// The next secrets, at most a batch. Folders are listed when their turn comes, so that no more than the
    /// names of the open folders are in memory.
    async fn next(&mut self, reader: &NamespaceReader<'_>, lists: &str) -> Vec<String> {
        let mut batch = Vec::new();
        while batch.len() < BATCH {
            let Some(path) = self.left.pop() else { break };
            if !path.is_empty() && !path.ends_with('/') {
                batch.push(path);
                continue;
            }
            match reader.names(&format!("{lists}/{path}")).await {
                Some(names) => self.left.extend(names.into_iter().rev().map(|name| format!("{path}{name}"))),
                // The number of secrets in this folder is unknown.
                None => self.unread += 1,
            }
        }
        batch
    }
}

pub(super) async fn read(reader: &NamespaceReader<'_>, mount: &Resource) -> MountSecrets {
    let is_versioned = mount.settings.get("version").and_then(Value::as_str) == Some("2");
    let (lists, reads) = if is_versioned {
        (format!("{}/metadata", mount.path), format!("{}/data", mount.path))
    } else {
        (mount.path.clone(), mount.path.clone())
    };
    let mut walk = Walk { left: vec![String::new()], unread: 0 };
    let mut digests: Vec<SecretDigest> = Vec::new();
    let mut is_cut = false;
    while !is_cut {
        let mut batch = walk.next(reader, &lists).await;
        if batch.is_empty() {
            break;
        }
        let room = reader.options.secrets_max.saturating_sub(digests.len());
        is_cut = batch.len() > room || reader.is_over();
        batch.truncate(room);
        let responses = batch.into_iter().map(|path| {
            let read_path = format!("{reads}/{path}");
            async move { (path, digest(reader, &read_path).await) }
        });
        // Collected, so that the closure is no part of the future.
        let responses: Vec<_> = responses.collect();
        let mut responses = futures_util::stream::iter(responses).buffered(reader.options.at_once);
        while let Some((path, digest)) = responses.next().await {
            match digest {
                Some(digest) => digests.push(SecretDigest { path, digest }),
                None => walk.unread += 1,
            }
        }
    }
    let mount = format!("{}/", mount.full_path());
    MountSecrets { mount, digests, unread: walk.unread, is_cut }
}

/// Reads one secret again, as for an inventory. `path` is that of the request, with the namespace. `None`
/// without a clear response; `Some(None)` if there is no current version.
pub async fn digest_at(client: &Client, options: &Options, path: &str) -> Option<Option<u64>> {
    let until = Instant::now() + options.within;
    digest(&NamespaceReader { client, options, until, namespace: String::new() }, path).await
}

/// `Some(None)` if the current version was deleted.
async fn digest(reader: &NamespaceReader<'_>, path: &str) -> Option<Option<u64>> {
    let response = reader.ask(path, "").await.ok()?;
    match response.status {
        200 => {
            let data = &response.body["data"];
            // With versions, the value is one level deeper, beside its metadata.
            let value = match data.get("metadata") {
                Some(metadata) if metadata["version"].is_number() => &data["data"],
                _ => data,
            };
            Some(Some(reader.options.key.digest(value.to_string().as_bytes())))
        }
        // With an error text it is the mount that is missing, for example while a node starts.
        404 if response.body["errors"].as_array().is_none_or(Vec::is_empty) => Some(None),
        _ => None,
    }
}
