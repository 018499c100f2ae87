//! The parts of a scenario that work only with Raft, or only without it.

use crate::{
    Action, ActionKind, Between, FaultKind, InvariantId, ObjectiveId, Scenario, Step, Storage, Target,
};
use std::fmt;

/// A part of a scenario that does not work with its storage.
#[derive(Debug, PartialEq, Eq)]
pub struct StorageConflict {
    pub problem: String,
    pub help: &'static str,
}

impl fmt::Display for StorageConflict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}; {}", self.problem, self.help)
    }
}

const NO_SNAPSHOTS: &str = "the server takes no snapshots";
const NO_DATA: &str = "the nodes keep no data";
const NO_QUORUM: &str = "the nodes elect their leader through the storage, without a quorum";
const REMOVE: &str = "remove it, or use Raft";

/// Why an objective or invariant says nothing without Raft; `None` if it does not depend on the storage.
pub fn only_with_raft(id: &str) -> Option<&'static str> {
    let criteria = [
        (InvariantId::SnapshotEqual.name(), NO_SNAPSHOTS),
        (ObjectiveId::BackupEncrypted.name(), NO_SNAPSHOTS),
        (InvariantId::NodeAgreement.name(), NO_DATA),
        (InvariantId::ReplicasEqual.name(), NO_DATA),
        (ObjectiveId::NodeJoin.name(), NO_QUORUM),
        (ObjectiveId::Quorum.name(), NO_QUORUM),
    ];
    criteria.into_iter().find(|(name, _)| *name == id).map(|(_, reason)| reason)
}

impl Step {
    /// Whether it disturbs the storage's server, or the way to it.
    pub fn disturbs_storage(&self) -> bool {
        self.target == Target::Storage
            || self.link.as_ref().is_some_and(|link| link.between == Between::Storage)
    }

    /// Why the step needs Raft, and what to do instead.
    fn only_with_raft(&self) -> Option<(&'static str, &'static str)> {
        // A random fault has no link before it is drawn.
        let between_peers = self.link.as_ref().is_none_or(|link| link.between.peers());
        match self.fault {
            _ if self.target.is_external_service() => None,
            FaultKind::Lose
            | FaultKind::Corrupt
            | FaultKind::FillData
            | FaultKind::SlowDisk
            | FaultKind::HangDisk
            | FaultKind::FailDisk => {
                Some((NO_DATA, "disturb the storage instead, as with `kill: storage`, or use Raft"))
            }
            FaultKind::StepDown if self.to.is_some() => Some((NO_QUORUM, "remove `to`, or use Raft")),
            FaultKind::ForceRestore => Some((NO_SNAPSHOTS, REMOVE)),
            FaultKind::Upgrade | FaultKind::Downgrade => {
                Some(("there is no snapshot for a rollback, with which every upgrade begins", REMOVE))
            }
            fault if fault.is_of_links() && between_peers => Some((
                NO_QUORUM,
                "cut a node off from the storage instead, with `isolate: leader` and `between: storage`, or \
                 use Raft",
            )),
            _ => None,
        }
    }
}

impl Action {
    fn only_with_raft(&self) -> Option<&'static str> {
        match &self.deed {
            ActionKind::Snapshot { .. } | ActionKind::Restore { .. } => Some(NO_SNAPSHOTS),
            ActionKind::Read { path }
            | ActionKind::List { path }
            | ActionKind::Write { path, .. }
            | ActionKind::Delete { path } => {
                if path.starts_with("sys/storage/raft") {
                    Some("the server has no such path")
                } else {
                    None
                }
            }
            _ => None,
        }
    }
}

impl Scenario {
    pub fn storage(&self) -> Storage {
        self.deployment.storage
    }

    /// Puts the scenario on a storage. Returns whether it had settings of Raft, which it loses on any other.
    pub fn use_storage(&mut self, storage: Storage) -> bool {
        self.deployment.storage = storage;
        let tuning = &mut self.server;
        !storage.is_raft()
            && (tuning.performance_multiplier.take().is_some() | tuning.trailing_logs.take().is_some())
    }

    /// Everything in the scenario that does not work with its storage.
    pub fn storage_conflicts(&self) -> Vec<StorageConflict> {
        let storage = self.storage();
        let mut conflicts = Vec::new();
        if self.deployment.asynchronous_commit && storage != Storage::Postgresql {
            let problem =
                format!("`synchronous_commit` is a setting of PostgreSQL, and the storage is {storage}");
            conflicts.push(StorageConflict { problem, help: "remove it, or use `storage: postgresql`" });
        }
        if storage.is_raft() {
            conflicts.extend(self.timeline.iter().find(|step| step.disturbs_storage()).map(|step| {
                StorageConflict {
                    problem: format!(
                        "`{}` needs a storage beside the nodes, and Raft is part of them",
                        step.fault
                    ),
                    help: "use `storage: postgresql` or `storage: consul`, or aim at a node",
                }
            }));
            return conflicts;
        }
        let steps =
            self.possible_steps().filter_map(|step| Some((step.fault.to_string(), step.only_with_raft()?)));
        let actions = self
            .actions
            .iter()
            .filter_map(|action| Some((action.words(), (action.only_with_raft()?, REMOVE))));
        let expected = self.expect.iter().filter_map(|id| Some((id.clone(), (only_with_raft(id)?, REMOVE))));
        let tuning = [
            ("performance_multiplier", self.server.performance_multiplier.is_some()),
            ("trailing_logs", self.server.trailing_logs.is_some()),
        ];
        let tuning = tuning.into_iter().filter(|(_, is_set)| *is_set);
        let tuning = tuning.map(|(name, _)| (name.to_owned(), ("it has no effect", REMOVE)));
        for (what, (reason, help)) in steps.chain(actions).chain(expected).chain(tuning) {
            let conflict =
                StorageConflict { problem: format!("`{what}` needs Raft: with {storage} {reason}"), help };
            if !conflicts.contains(&conflict) {
                conflicts.push(conflict);
            }
        }
        conflicts
    }
}
