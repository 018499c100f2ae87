//! What a fault is aimed at. It is resolved to nodes at the moment of injection.

use crate::{Credential, NodeId};
use serde::{Deserialize, Serialize};
use std::fmt;

/// What a fault is aimed at. It is resolved to nodes at the moment of injection.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Target {
    Leader,
    /// One node that is not the leader, drawn with the run's seed.
    Follower,
    /// One node after the other, followers first and the leader last, with a healthy cluster in between.
    Each,
    /// All nodes at once.
    All,
    /// More than half of the nodes, with the leader, at once.
    Majority,
    /// As many nodes as can fail without losing the quorum, with the leader.
    Minority,
    /// The nodes that a `partition` names.
    Named,
    Node(NodeId),
    /// Different nodes at once: the leader and followers, or nodes that are named. Written `leader+follower`.
    Several(Vec<Target>),
    /// For `expire` and `revoke`: the kind of credential that is created.
    Credential(Credential),
    /// The cluster's database.
    Database,
    /// The KMS that keeps the key of the cluster's seal.
    Kms,
    /// The collector that receives the audit entries.
    Collector,
    /// For `storm`: leases are created, and end.
    Leases,
    /// For `storm`: every tenant logs in many times.
    Logins,
    /// The server that keeps the cluster's data, where that is not Raft.
    Storage,
    /// For `remove-peer`: the nodes that stay down for good.
    Dead,
}

/// Stands between several targets. No name of a node contains it.
const AND: &str = "+";

impl Target {
    /// The words that a scenario may use in place of node names. The length is part of the type, so `storage`
    /// is missing.
    pub const WORDS: [&'static str; 11] = [
        "leader",
        "follower",
        "each",
        "all",
        "majority",
        "minority",
        "database",
        "kms",
        "collector",
        "leases",
        "logins",
    ];

    /// Whether the target is a service that the cluster uses, not one of its nodes.
    pub fn is_external_service(&self) -> bool {
        matches!(
            self,
            Target::Database
                | Target::Kms
                | Target::Collector
                | Target::Leases
                | Target::Logins
                | Target::Storage
        )
    }

    /// The words that a list of targets may contain beside node names.
    pub const LISTED: [&'static str; 2] = ["leader", "follower"];

    /// The nodes that are named.
    pub fn node_ids(&self) -> Vec<&NodeId> {
        match self {
            Target::Node(id) => vec![id],
            Target::Several(targets) => targets.iter().flat_map(Target::node_ids).collect(),
            _ => Vec::new(),
        }
    }

    /// Whether the leader is spared.
    pub fn is_of_followers(&self) -> bool {
        match self {
            Target::Follower => true,
            Target::Several(targets) => targets.iter().all(Target::is_of_followers),
            _ => false,
        }
    }

    /// Whether the text is one of these words, not the name of a node.
    pub fn is_word(text: &str) -> bool {
        Self::WORDS.contains(&text)
            || text == "storage"
            || Credential::ALL.iter().any(|credential| credential.name() == text)
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let joined: String;
        f.pad(match self {
            Target::Leader => "leader",
            Target::Follower => "follower",
            Target::Each => "each",
            Target::All => "all",
            Target::Majority => "majority",
            Target::Minority => "minority",
            Target::Named => "named",
            Target::Dead => "dead",
            Target::Credential(credential) => credential.name(),
            Target::Database => "database",
            Target::Kms => "kms",
            Target::Collector => "collector",
            Target::Leases => "leases",
            Target::Logins => "logins",
            Target::Storage => "storage",
            Target::Node(id) => id.as_str(),
            Target::Several(targets) => {
                joined = targets.iter().map(Target::to_string).collect::<Vec<_>>().join(AND);
                &joined
            }
        })
    }
}

impl From<&str> for Target {
    fn from(text: &str) -> Self {
        match text {
            "leader" => Target::Leader,
            "follower" => Target::Follower,
            "each" => Target::Each,
            "all" => Target::All,
            "majority" => Target::Majority,
            "minority" => Target::Minority,
            "named" => Target::Named,
            "dead" => Target::Dead,
            "database" => Target::Database,
            "kms" => Target::Kms,
            "collector" => Target::Collector,
            "leases" => Target::Leases,
            "logins" => Target::Logins,
            "storage" => Target::Storage,
            several if several.contains(AND) => {
                Target::Several(several.split(AND).map(Target::from).collect())
            }
            other => match Credential::ALL.into_iter().find(|credential| credential.name() == other) {
                Some(credential) => Target::Credential(credential),
                None => Target::Node(NodeId::new(other)),
            },
        }
    }
}

impl Serialize for Target {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Target {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Target::from(String::deserialize(deserializer)?.as_str()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_target_is_saved_as_text() {
        let several = Target::Several(vec![Target::Leader, Target::Follower]);
        assert_eq!(serde_json::to_value(&several).unwrap(), "leader+follower");
        for text in
            Target::WORDS.into_iter().chain(["storage", "n2", "token", "leader+follower+follower", "n1+n3"])
        {
            assert_eq!(Target::from(text).to_string(), text);
        }
        assert_eq!(Target::from("leader+follower"), several);
    }

    #[test]
    fn several_targets_know_their_nodes() {
        let named = Target::from("n1+n3");
        assert_eq!(named.node_ids(), [&NodeId::new("n1"), &NodeId::new("n3")]);
        assert!(Target::from("follower+follower").is_of_followers());
        assert!(!Target::from("leader+follower").is_of_followers() && !named.is_of_followers());
    }
}
