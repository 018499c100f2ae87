//! Limits on the resources of a node: disk space, disk writes, processor time, memory, network and the right
//! time.

use crate::{ByteCount, Rate, Span};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ResourceFault {
    /// The disk for these files is full.
    FullDisk(Disk),
    /// The maximum number of disk writes per second.
    SlowDisk { writes: Rate },
    /// The maximum processor time; 0.5 is half of one core.
    Cpu { cores: f64 },
    /// The maximum memory of the node's process.
    Memory { limit: ByteCount },
    /// The node has no network interface.
    NoNetwork,
    /// Requests to a service outside the cluster arrive this much later, and so do the responses.
    SlowAnswers { delay: Span },
    /// The clock of the node's host is this many seconds ahead, or behind if negative.
    Clock { by_s: i64 },
}

/// A separate disk that a node can get.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Disk {
    /// For its audit files.
    Audit,
    /// For the raft log and the stored data.
    Data,
}

impl Disk {
    pub const ALL: [Disk; 2] = [Disk::Audit, Disk::Data];

    /// The folder in the node's own folder where the disk is mounted.
    pub fn folder(self) -> &'static str {
        match self {
            Disk::Audit => "audit",
            Disk::Data => "data",
        }
    }
}

impl ResourceFault {
    /// The limit in words.
    pub fn words(&self) -> String {
        match self {
            ResourceFault::FullDisk(Disk::Audit) => "no room for audit entries".to_owned(),
            ResourceFault::FullDisk(Disk::Data) => "no room for data".to_owned(),
            ResourceFault::SlowDisk { writes } => format!("{writes} writes to the disk"),
            ResourceFault::Cpu { cores } => format!("{cores} of a core"),
            ResourceFault::Memory { limit } => format!("{limit} of memory"),
            ResourceFault::NoNetwork => "no network".to_owned(),
            ResourceFault::SlowAnswers { delay } => format!("{delay} delay in each direction"),
            ResourceFault::Clock { by_s } => {
                let way = if *by_s < 0 { "behind" } else { "ahead" };
                format!("{} {way}", Span::from_secs(by_s.unsigned_abs()))
            }
        }
    }
}
