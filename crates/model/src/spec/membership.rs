//! Nodes that do not vote, stay dead or join during a run, and autopilot's configuration.

use crate::{NodeId, Span, counted};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Membership {
    pub autopilot: Autopilot,
    /// How many nodes are prepared beyond those of the blueprint, and not started with them.
    #[serde(default, skip_serializing_if = "crate::is_unstored")]
    pub spare_nodes: usize,
    /// The nodes of the blueprint that join without a vote. `n1` is never one of them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub non_voters: Vec<NodeId>,
}

impl Membership {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Those of a cluster of this size. A run also starts smaller ones, such as that of a restore.
    pub fn non_voters_among(&self, nodes: u8) -> Vec<NodeId> {
        (1..=nodes)
            .map(|number| NodeId(format!("n{number}")))
            .filter(|id| self.non_voters.contains(id))
            .collect()
    }
}

/// Such as `3 nodes`, or `3 voters and 2 non-voters`.
pub fn describe_nodes(all: u8, non_voters: u8) -> String {
    if non_voters == 0 {
        return counted(all.into(), "node");
    }
    let voters = counted(all.saturating_sub(non_voters).into(), "voter");
    format!("{voters} and {}", counted(non_voters.into(), "non-voter"))
}

/// The options of `sys/storage/raft/autopilot/configuration`. `None` leaves an option as it is.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Autopilot {
    pub cleanup_dead_servers: Option<bool>,
    pub dead_server_last_contact_threshold: Option<Span>,
    pub last_contact_threshold: Option<Span>,
    pub max_trailing_logs: Option<u32>,
    pub min_quorum: Option<u8>,
    pub server_stabilization_time: Option<Span>,
}

impl Autopilot {
    /// The options that are set, as the server and scenario files read them.
    pub fn options(&self) -> Vec<(&'static str, serde_json::Value)> {
        let seconds = |span: Option<Span>| span.map(|span| format!("{}s", span.0.as_secs()).into());
        let all = [
            ("cleanup_dead_servers", self.cleanup_dead_servers.map(Into::into)),
            ("dead_server_last_contact_threshold", seconds(self.dead_server_last_contact_threshold)),
            ("last_contact_threshold", seconds(self.last_contact_threshold)),
            ("max_trailing_logs", self.max_trailing_logs.map(Into::into)),
            ("min_quorum", self.min_quorum.map(Into::into)),
            ("server_stabilization_time", seconds(self.server_stabilization_time)),
        ];
        all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }

    /// For example `cleanup_dead_servers: true, min_quorum: 3`; `None` if no option is set.
    pub fn words(&self) -> Option<String> {
        let word = |(name, value)| format!("{name}: {value}").replace('"', "");
        let words: Vec<String> = self.options().into_iter().map(word).collect();
        if words.is_empty() { None } else { Some(words.join(", ")) }
    }
}
