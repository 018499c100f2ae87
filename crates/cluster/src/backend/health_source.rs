//! Where the health of a cluster is read from.

/// Only Raft has an autopilot, and a token in a namespace or on HCP may not read it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum HealthSource {
    #[default]
    Autopilot,
    /// Each node is queried.
    Nodes {
        /// Whether the token may read `sys/ha-status`, in which the active node lists the standbys that it
        /// hears.
        lists_standbys: bool,
        /// Whether a majority of the nodes is needed, as with Raft. With shared storage one node is enough.
        needs_majority: bool,
    },
}
