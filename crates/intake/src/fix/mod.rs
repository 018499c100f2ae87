//! Edits that may remove a risk. Whether one helps is for a drill to show.

mod apply;

pub(crate) use apply::apply;

use crate::Place;
use std::path::PathBuf;

/// Replaces whole lines of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Edit {
    pub file: PathBuf,
    /// The first line that is removed, or the line before which the new ones are inserted. Counted from 1.
    pub line: usize,
    pub removed: usize,
    /// Indented as in the file, without line ends.
    pub inserted: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fix {
    pub kind: FixKind,
    /// The new setting in a few words, such as `performance_multiplier = 1`.
    pub change: String,
    pub place: Place,
    pub edits: Vec<Edit>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FixKind {
    /// Standbys take over sooner.
    FasterElection,
    /// The balancer sends requests only to nodes that serve them, and notices a change sooner.
    BalancerChecks,
    /// The client with this id does not exit when the cluster is away.
    ClientKeepsRunning(String),
    /// The client with this id tries again sooner after an outage.
    ClientRetriesSooner(String),
    /// Rules that fire for a node that is down or sealed, and for a cluster without a leader.
    AlertOnOutage,
    /// PostgreSQL acknowledges only what it has written.
    SynchronousCommit,
}
