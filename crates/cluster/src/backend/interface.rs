//! The interface of all backends, with the abilities that only some of them have.

use super::error::ClusterError;
use super::fault_evidence::FaultEvidence;
use super::{DataDir, HealthSource, Hosts, Links, NodeSeals, SharedStorage};
use crate::machine::MountedDisk;
use async_trait::async_trait;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use vaultquake_client::Endpoint;
use vaultquake_client::certificates::Validity;
use vaultquake_model::{Disk, NodeId, ResourceFault, UpgradeSide, log_tail};

#[derive(Clone)]
pub struct Node {
    pub id: NodeId,
    pub endpoint: Endpoint,
}

/// The files that a node writes, if we can read them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeFiles {
    /// One for each audit device. Rotated files are in the same folder, and their names begin with the name
    /// of the original.
    pub audit: Vec<PathBuf>,
    /// The server's output.
    pub log: Option<PathBuf>,
    /// The folder with the node's storage.
    pub data: Option<PathBuf>,
}

impl NodeFiles {
    /// The lines of the log that say why the server ended; empty if there is no log to read.
    pub fn last_words(&self) -> Vec<String> {
        // Longer than any dump that is worth showing.
        const TAIL_BYTES: u64 = 256 << 10;
        let tail = |path: &PathBuf| -> io::Result<Vec<u8>> {
            let mut file = File::open(path)?;
            let begin = file.metadata()?.len().saturating_sub(TAIL_BYTES);
            file.seek(SeekFrom::Start(begin))?;
            let mut tail = Vec::new();
            file.take(TAIL_BYTES).read_to_end(&mut tail)?;
            Ok(tail)
        };
        let tail = self.log.as_ref().and_then(|path| tail(path).ok()).unwrap_or_default();
        log_tail(&String::from_utf8_lossy(&tail))
    }
}

/// An operation on the process of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    /// SIGKILL.
    Kill,
    /// SIGTERM, then wait until the process has ended. A process or container of our own that does not end is
    /// killed, and the result is an error.
    Stop,
    /// SIGSTOP, or freezing the whole container.
    Pause,
    /// SIGCONT, or unfreezing the container.
    Resume,
    /// SIGHUP: the server reopens its audit files and reloads its certificate.
    Reopen,
}

/// How a process ended that we did not tell to end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnexpectedExit {
    pub how: String,
    /// Whether something outside the server ended it, such as a person or the kernel. A server never exits
    /// with success, or by one of these signals, on its own.
    pub killed: bool,
}

impl UnexpectedExit {
    /// Decides by the exit code as shells report it: 128 plus the number of the signal, if a signal ended the
    /// process.
    pub fn of_code(how: String, code: i32) -> Self {
        const FROM_OUTSIDE: [i32; 6] = [0, 128 + 1, 128 + 2, 128 + 3, 128 + 9, 128 + 15];
        Self { how, killed: FROM_OUTSIDE.contains(&code) }
    }
}

/// An ability of a backend that a fault may need. If the backend lacks it, the scenario is unsupported there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ability {
    Kill,
    Stop,
    Pause,
    /// Start a node that is down.
    Start,
    /// Unseal a node, for which the unseal keys must be known.
    Unseal,
    /// Use a token that may seal nodes, make the leader step down and create short-lived tokens.
    Operate,
    /// Cut single nodes off from all others.
    Isolate,
    /// Cut nodes off from each other: in one or both directions, by dropping packets or by refusing
    /// connections.
    CutPeers,
    /// Cut clients off from a node.
    CutClients,
    /// Delay the traffic between nodes, and limit its bandwidth.
    SlowPeers,
    /// Lose a share of the packets between nodes.
    LosePackets,
    /// Fill the disk with a node's audit files or data, without affecting anything else.
    FillDisk,
    /// Slow a node's disk down.
    SlowDisk,
    /// Limit a node's processor time.
    LimitCpu,
    /// Limit a node's memory.
    LimitMemory,
    /// Disconnect a node from its network.
    Disconnect,
    /// Rename a node's audit file and make the server open a new one.
    RotateAudit,
    /// Stop the database that the cluster uses.
    StopDatabase,
    /// Replace a node's program with that of another version.
    Replace,
    /// Stop the KMS of the seal, or slow it down.
    DisturbKms,
    /// Replace the key shares and the encryption key, and revoke the root token.
    ReplaceKeys,
    /// Delete a node's storage, and tell a surviving node who its peers are.
    Wipe,
    /// Make the collector of audit entries hang, or stop it.
    DisturbCollector,
    /// Replace a node's certificate and key.
    Certify,
    /// Set a node's clock ahead or back.
    ShiftClock,
    /// Have a node's pod evicted.
    Evict,
    /// Drain the host of a node.
    Drain,
    /// End the host of a node.
    LoseHost,
}

impl Ability {
    pub const ALL: [Ability; 28] = [
        Ability::Kill,
        Ability::Stop,
        Ability::Pause,
        Ability::Start,
        Ability::Unseal,
        Ability::Operate,
        Ability::Isolate,
        Ability::CutPeers,
        Ability::CutClients,
        Ability::SlowPeers,
        Ability::LosePackets,
        Ability::FillDisk,
        Ability::SlowDisk,
        Ability::LimitCpu,
        Ability::LimitMemory,
        Ability::Disconnect,
        Ability::RotateAudit,
        Ability::StopDatabase,
        Ability::Replace,
        Ability::DisturbKms,
        Ability::ReplaceKeys,
        Ability::Wipe,
        Ability::DisturbCollector,
        Ability::Certify,
        Ability::ShiftClock,
        Ability::Evict,
        Ability::Drain,
        Ability::LoseHost,
    ];

    pub fn name(self) -> &'static str {
        match self {
            Ability::Kill => "kill a node",
            Ability::Stop => "stop a node",
            Ability::Pause => "pause and resume a node",
            Ability::Start => "start a node",
            Ability::Unseal => "unseal a node",
            Ability::Operate => "use an operator's token",
            Ability::Isolate => "isolate a node",
            Ability::CutPeers => "cut nodes off from each other",
            Ability::CutClients => "cut clients off from a node",
            Ability::SlowPeers => "slow the network between nodes",
            Ability::LosePackets => "lose packets between nodes",
            Ability::FillDisk => "fill a node's disk",
            Ability::SlowDisk => "slow a node's disk",
            Ability::LimitCpu => "limit a node's CPU time",
            Ability::LimitMemory => "limit a node's memory",
            Ability::Disconnect => "disconnect a node's network",
            Ability::RotateAudit => "rotate a node's audit file",
            Ability::StopDatabase => "stop the database",
            Ability::Replace => "replace a node's program",
            Ability::DisturbKms => "disturb the KMS of the seal",
            Ability::ReplaceKeys => "replace the cluster's keys",
            Ability::Wipe => "wipe a node's storage",
            Ability::DisturbCollector => "disturb the audit collector",
            Ability::Certify => "replace a node's certificate",
            Ability::ShiftClock => "shift a node's clock",
            Ability::Evict => "evict a node's pod",
            Ability::Drain => "drain a node's host",
            Ability::LoseHost => "end a node's host",
        }
    }
}

#[async_trait]
pub trait Cluster: Send + Sync {
    /// `process`, `docker` or `attach`.
    fn backend(&self) -> &'static str;

    fn nodes(&self) -> &[Node];

    /// Services in front of the nodes, by the names that routes use; empty if there are none.
    fn services(&self) -> &[Node] {
        &[]
    }

    /// The number of voters when no node is missing.
    fn voters(&self) -> usize {
        self.nodes().len()
    }

    /// The founders that join without a vote.
    fn non_voters(&self) -> &[NodeId] {
        &[]
    }

    /// The nodes that form the cluster. The others are started when they join.
    fn founders(&self) -> &[Node] {
        self.nodes().get(..self.voters() + self.non_voters().len()).unwrap_or(self.nodes())
    }

    fn health_source(&self) -> HealthSource {
        match self.storage() {
            None => HealthSource::Autopilot,
            Some(_) => HealthSource::Nodes { lists_standbys: true, needs_majority: false },
        }
    }

    /// The PostgreSQL or Consul that we started as the storage.
    fn storage(&self) -> Option<&dyn SharedStorage> {
        None
    }

    /// The seals of the nodes, if they can be changed.
    fn seals(&self) -> Option<&NodeSeals> {
        None
    }

    /// The reason why this backend lacks an ability; `None` if it has it.
    fn lacks(&self, ability: Ability) -> Option<String>;

    /// Sends the signal. Returns when, and the evidence that it took hold.
    async fn signal(&self, node: &NodeId, signal: Signal) -> Result<FaultEvidence, ClusterError>;

    /// Stops a node cleanly. Its next start uses this version.
    async fn replace(&self, node: &NodeId, _edition: UpgradeSide) -> Result<FaultEvidence, ClusterError> {
        Err(ClusterError::NotApplicable(format!("the program of {node} cannot be replaced")))
    }

    /// Replaces the certificate and key in a node's files, and returns the new certificate's fingerprint. The
    /// node uses it once it is asked to reopen its files.
    async fn certify(&self, node: &NodeId, _validity: Validity) -> Result<String, ClusterError> {
        Err(ClusterError::NotApplicable(format!("the certificate of {node} cannot be replaced")))
    }

    /// Starts a node that is down; returns once its API responds, sealed or not.
    async fn start(&self, node: &NodeId) -> Result<String, ClusterError>;

    /// The files that a node writes; empty if we may not read them.
    fn files(&self, _node: &NodeId) -> NodeFiles {
        NodeFiles::default()
    }

    /// The folder with a node's storage; `None` if we may not fill or delete it.
    fn store(&self, _node: &NodeId) -> Option<DataDir> {
        None
    }

    /// A disk that only this node uses.
    fn disk(&self, _node: &NodeId, _disk: Disk) -> Option<Arc<MountedDisk>> {
        None
    }

    /// A node in the sandbox, with its supervisor.
    fn supervised(&self, _node: &NodeId) -> Option<Arc<crate::hosts::Supervised>> {
        None
    }

    /// The store of a node, with the id and the address by which Raft knows the node. A user's files have
    /// their own.
    fn raft_peer(&self, node: &NodeId) -> Option<DataDir> {
        self.store(node)
    }

    /// The host in the sandbox on which a node runs.
    fn host(&self, _node: &NodeId) -> Option<Arc<crate::hosts::Host>> {
        None
    }

    /// The CA that signed every node's certificate. A joining node needs its text.
    fn ca_file(&self) -> Option<&Path> {
        None
    }

    /// How a node's process ended, for whatever reason; `None` while it runs.
    async fn ended(&self, _node: &NodeId) -> Option<String> {
        None
    }

    /// How a node's process ended, if it was not asked to through this interface.
    async fn ended_by_itself(&self, _node: &NodeId) -> Option<UnexpectedExit> {
        None
    }

    /// Takes a resource away from a node. Only called if the backend has the ability for it.
    async fn strain(&self, node: &NodeId, strain: &ResourceFault) -> Result<FaultEvidence, ClusterError> {
        Err(ClusterError::NotApplicable(format!("{node} cannot be given {}", strain.words())))
    }

    /// Gives the resource back. Returns the evidence.
    async fn relieve(&self, node: &NodeId, strain: &ResourceFault) -> Result<String, ClusterError> {
        Err(ClusterError::NotApplicable(format!("{node} was not given {}", strain.words())))
    }

    /// The network between the nodes, if it can be disturbed.
    fn links(&self) -> Option<&dyn Links> {
        None
    }

    /// The hosts of the nodes, if they are not this machine and can be disturbed.
    fn hosts(&self) -> Option<&dyn Hosts> {
        None
    }

    /// Called before a node is sealed through the API. A backend whose nodes outlive the harness records it,
    /// or refuses.
    async fn before_seal(&self, _node: &NodeId) -> Result<(), ClusterError> {
        Ok(())
    }

    /// Called when nothing remains to be undone on a node.
    fn healed(&self, _node: &NodeId) -> Result<(), ClusterError> {
        Ok(())
    }

    /// The process ids of the servers that run on this machine, to account for their CPU time.
    fn pids(&self) -> Vec<u32>;

    /// The process id of one server, if it runs on this machine at the moment.
    fn pid(&self, _node: &NodeId) -> Option<u32> {
        None
    }

    /// The reason why the behaviour of the nodes no longer says anything about the server, such as a stopped
    /// container engine; `None` while all is well.
    fn trouble(&self) -> Option<String> {
        None
    }

    /// Stops and removes everything that this backend started. Safe to call twice.
    async fn shut_down(&self);

    fn node(&self, id: &NodeId) -> Option<&Node> {
        self.nodes().iter().find(|node| &node.id == id)
    }
}
