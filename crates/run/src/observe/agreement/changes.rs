//! Compares a server's configuration before and after an upgrade.

use super::{NodeResponse, fields, read_from_all};
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_client::{Client, ClientError};
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::crawl::walk;
use vaultquake_model::record::Journal;
use vaultquake_model::{ConfigurationChange, Event};

/// Parts of the paths of things that the load creates. They come and go without a change of the
/// configuration.
const OF_THE_LOAD: [&str; 10] = [
    "/data/",
    "/metadata",
    "/subkeys",
    "/cert/",
    "/certs",
    "/crl",
    "/unified-crl",
    "identity/",
    "sys/leases",
    // This shows the leader.
    "sys/storage/raft/configuration",
];

/// The responses by path, below `/v1/`.
pub struct Configuration {
    replies: BTreeMap<String, NodeResponse>,
}

impl Configuration {
    /// Reads everything that the node allows to be read. `token` must have full read access.
    pub async fn read(node: &Node, token: &str) -> Result<Self, ClientError> {
        Self::read_with(node, token, BTreeSet::new()).await
    }

    /// Reads the same paths again, and any new ones.
    pub async fn read_again(&self, node: &Node, token: &str) -> Result<Self, ClientError> {
        Self::read_with(node, token, self.replies.keys().cloned().collect()).await
    }

    async fn read_with(node: &Node, token: &str, mut paths: BTreeSet<String>) -> Result<Self, ClientError> {
        let client = Client::new(&node.endpoint)?.with_token(token);
        paths.extend(walk(&client, is_configured).await?.paths);
        let paths: Vec<String> = paths.into_iter().collect();
        let replies = read_from_all(&[client], &paths).await;
        if node.endpoint.is_given_up() {
            return Err(ClientError::NoAnswer { what: node.id.to_string(), why: "it hangs".to_owned() });
        }
        let replies = paths.into_iter().zip(replies.into_iter().flatten());
        Ok(Self { replies: replies.collect() })
    }

    /// Writes the differences to the journal, with the names of fields but no values.
    pub fn journal_changes(&self, later: &Self, journal: &Journal) {
        let change = |(path, after): (&String, &NodeResponse)| {
            let before = self.replies.get(path);
            let nothing_to_say = after.status >= 400 && before.is_none_or(|before| before.status >= 400);
            if before != Some(after) && !nothing_to_say {
                Some(ConfigurationChange {
                    path: path.clone(),
                    before: before.map(|before| before.status),
                    after: after.status,
                    fields: before.map(|before| fields(&[before.clone(), after.clone()])).unwrap_or_default(),
                })
            } else {
                None
            }
        };
        let changes = later.replies.iter().filter_map(change).collect();
        journal.write(Event::ConfigurationCompared { compared: later.replies.len() as u32, changes });
    }
}

fn is_configured(path: &str) -> bool {
    let is_list_of_things = path.ends_with("?list=true") && !path.starts_with("sys/");
    !is_list_of_things && !OF_THE_LOAD.iter().any(|part| path.contains(part))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn new_missing_and_changed_paths_are_reported_with_their_fields() {
        let config = |entries: &[(&str, u16, serde_json::Value)]| Configuration {
            replies: entries
                .iter()
                .map(|(path, status, body)| {
                    ((*path).to_owned(), NodeResponse { status: *status, body: body.clone() })
                })
                .collect(),
        };
        let before = config(&[
            ("sys/mounts", 200, json!({ "data": { "kv/": { "version": "v1" } } })),
            ("sys/audit", 200, json!({ "data": 1 })),
            ("sys/old", 200, json!({})),
            ("sys/broken", 405, json!({ "errors": ["no"] })),
        ]);
        let after = config(&[
            ("sys/mounts", 200, json!({ "data": { "kv/": { "version": "v2" } } })),
            ("sys/audit", 200, json!({ "data": 1 })),
            ("sys/new", 200, json!({ "data": {} })),
            ("sys/broken", 400, json!({ "errors": ["not at all"] })),
            ("sys/old", 404, json!({ "errors": [] })),
        ]);
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("journal.jsonl");
        let journal = Journal::create(&path, std::time::Instant::now()).unwrap();
        before.journal_changes(&after, &journal);
        drop(journal);
        let text = std::fs::read_to_string(&path).unwrap();
        let entry: vaultquake_model::Entry =
            serde_json::from_slice(text.lines().last().unwrap().as_bytes()).unwrap();
        let Event::ConfigurationCompared { compared, changes } = entry.event else { panic!("{text}") };
        assert_eq!(compared, 5);
        let found: Vec<_> =
            changes.iter().map(|change| (change.path.as_str(), change.before, change.after)).collect();
        let expected = [("sys/mounts", Some(200), 200), ("sys/new", None, 200), ("sys/old", Some(200), 404)];
        assert_eq!(found, expected);
        assert_eq!(changes[0].fields, ["/data/kv//version"]);
    }
}
