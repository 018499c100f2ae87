//! The storage of a node that does not run: it can be deleted, or given a list of peers.

use crate::machine::blocking;
use serde_json::json;
use std::path::{Path, PathBuf};
use std::{fs, io};
use vaultquake_model::NodeId;

#[derive(Clone, Debug)]
pub struct DataDir {
    pub node: NodeId,
    pub data: PathBuf,
    /// The address at which other nodes reach this node's Raft port, as `host:port`.
    pub raft_addr: String,
}

/// The contents of a folder.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Contents {
    pub files: u64,
    pub bytes: u64,
}

impl DataDir {
    /// Deletes the contents of the folder, and returns what it contained. The folder itself stays, because it
    /// may be a disk of its own.
    pub async fn wipe(&self) -> io::Result<Contents> {
        let data = self.data.clone();
        blocking(move || {
            let held = held_below(&data)?;
            for entry in fs::read_dir(&data)? {
                let entry = entry?;
                if entry.file_type()?.is_dir() {
                    fs::remove_dir_all(entry.path())?
                } else {
                    fs::remove_file(entry.path())?
                }
            }
            Ok(held)
        })
        .await
    }

    /// What the folder contains now.
    pub async fn held(&self) -> io::Result<Contents> {
        let data = self.data.clone();
        blocking(move || held_below(&data)).await
    }

    /// The server's own recovery file. At its next start, the node takes exactly the peers in this file for
    /// its cluster.
    pub fn recovery_file(&self) -> PathBuf {
        self.data.join("raft/peers.json")
    }

    /// Where a server keeps its id, unless its configuration has one.
    pub fn node_id_file(&self) -> PathBuf {
        self.data.join("node-id")
    }

    pub fn write_recovery_file(&self, peers: &[DataDir]) -> io::Result<()> {
        self.write_recovery_file_beside(&[], peers)
    }

    /// The same where `non_voters` stay without a vote.
    pub fn write_recovery_file_beside(&self, non_voters: &[NodeId], peers: &[DataDir]) -> io::Result<()> {
        let peer = |peer: &DataDir| json!({ "id": peer.node, "address": peer.raft_addr, "non_voter": non_voters.contains(&peer.node) });
        let peers: Vec<_> = peers.iter().map(peer).collect();
        fs::write(self.recovery_file(), serde_json::to_vec(&peers)?)
    }
}

fn held_below(folder: &Path) -> io::Result<Contents> {
    let mut held = Contents::default();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            let below = held_below(&entry.path())?;
            held = Contents { files: held.files + below.files, bytes: held.bytes + below.bytes };
        } else {
            held = Contents { files: held.files + 1, bytes: held.bytes + entry.metadata()?.len() };
        }
    }
    Ok(held)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn wiping_leaves_an_empty_folder() {
        let folder = tempfile::tempdir().unwrap();
        let store =
            DataDir { node: NodeId::new("n1"), data: folder.path().to_owned(), raft_addr: "h:1".into() };
        fs::create_dir_all(folder.path().join("raft/snapshots")).unwrap();
        fs::write(folder.path().join("raft/raft.db"), "12345").unwrap();
        store.write_recovery_file(std::slice::from_ref(&store)).unwrap();
        let peers = fs::read_to_string(store.recovery_file()).unwrap();
        assert_eq!(peers, r#"[{"address":"h:1","id":"n1","non_voter":false}]"#);
        let held = Contents { files: 2, bytes: 5 + peers.len() as u64 };
        assert_eq!(store.wipe().await.unwrap(), held);
        assert_eq!((store.held().await.unwrap(), folder.path().is_dir()), (Contents::default(), true));
        fs::remove_dir(folder.path()).unwrap();
        assert!(store.wipe().await.is_err(), "what is not there was not wiped");
    }
}
