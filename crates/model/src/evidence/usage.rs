//! What a server uses at one moment: memory, goroutines, open files, disk space and leases.

use crate::{NodeId, Role, thousands};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Something of which a server can use more and more.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Gauge {
    /// Bytes that the kernel cannot drop. Mapped files, such as the program and the store, do not count.
    Memory,
    Goroutines,
    OpenFiles,
    /// Bytes on disk of the stored data, without the holes of its file.
    Store,
    /// The same for Raft's log.
    RaftLog,
    /// Only the active node counts them.
    Leases,
}

impl Gauge {
    pub const ALL: [Self; 6] =
        [Self::Memory, Self::Goroutines, Self::OpenFiles, Self::Store, Self::RaftLog, Self::Leases];

    pub fn words(self) -> &'static str {
        match self {
            Self::Memory => "memory",
            Self::Goroutines => "goroutines",
            Self::OpenFiles => "open files",
            Self::Store => "store",
            Self::RaftLog => "Raft log",
            Self::Leases => "leases",
        }
    }

    pub fn is_in_bytes(self) -> bool {
        matches!(self, Self::Memory | Self::Store | Self::RaftLog)
    }

    /// `31.4 MiB` or `1,204`.
    pub fn amount(self, value: f64) -> String {
        let (value, unit) = match value / f64::from(1 << 20) {
            _ if !self.is_in_bytes() => return thousands(value.round() as u64),
            mib if mib < 1024.0 => (mib, "MiB"),
            mib => (mib / 1024.0, "GiB"),
        };
        format!("{value:.*} {unit}", usize::from(value < 100.0))
    }
}

/// One sample of a node that is active or a standby.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeUsage {
    pub node: NodeId,
    pub role: Role,
    /// When the process started, on the run's clock. It is the same in all samples of a process, and negative
    /// for one that is older than the run.
    pub started_ms: f64,
    /// What could not be measured is missing.
    pub used: BTreeMap<Gauge, u64>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub limits: BTreeMap<Gauge, GaugeLimit>,
    /// The leases that were created since the sample before, by the server's classes of TTL.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub new_leases: Vec<NewLeases>,
    /// Why `sys/metrics` gave nothing. Written when it changes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub no_metrics: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewLeases {
    /// The longest TTL of the class; `None` for more than 30 days.
    pub ttl_s: Option<u64>,
    pub count: u64,
}

/// How much of a resource a node can use, and what says so.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GaugeLimit {
    Cgroup(u64),
    Machine(u64),
    OpenFiles(u64),
    /// What the node uses, and the free space of its disk.
    Disk(u64),
    /// The server warns above this number of leases.
    LeaseWarning(u64),
    /// Stands in where there is no limit, or none can be seen.
    Tenfold(u64),
}

impl GaugeLimit {
    pub fn value(self) -> u64 {
        let (Self::Cgroup(value)
        | Self::Machine(value)
        | Self::OpenFiles(value)
        | Self::Disk(value)
        | Self::LeaseWarning(value)
        | Self::Tenfold(value)) = self;
        value
    }

    /// For example `the limit of open files (1,024)`.
    pub fn words(self, gauge: Gauge) -> String {
        let name = match self {
            Self::Cgroup(_) => "the memory limit of its cgroup",
            Self::Machine(_) => "the machine's memory",
            Self::OpenFiles(_) => "the limit of open files",
            Self::Disk(_) => "the space on its disk",
            Self::LeaseWarning(_) => "the server's warning threshold",
            Self::Tenfold(_) => "ten times the last value",
        };
        format!("{name} ({})", gauge.amount(self.value() as f64))
    }
}
