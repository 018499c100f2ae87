//! The kinds of events that a deployment can suffer. Each has one drill.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The most telling come first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Event {
    LeaderLost,
    AllRestart,
    NodeSealed,
    AuditBlocked,
    StorageAway,
    LeaderHung,
    MachineLost,
    PodDeleted,
    KmsAway,
    PowerLoss,
    RollingRestart,
    Partition,
    FollowerLost,
    DiskFull,
    SlowLink,
    LeaderSlow,
    ZoneLost,
    NodesReplaced,
    NodeAway,
    LogRotated,
    CertificateEnds,
    SealTokenEnds,
    Rollout,
    Takeover,
    DeadVoters,
    DeadVotersRemoved,
}

impl Event {
    /// The rates that assessments and nights assume on Kubernetes, unless the user states others.
    pub const PODS_DELETED_PER_MONTH: f64 = 1.0;
    pub const MACHINES_LOST_PER_MONTH: f64 = 0.1;

    /// Their drills show whether a change does harm, even where the assessment itself needs none.
    pub const GUARDS: [Self; 1] = [Self::LeaderSlow];

    /// The events that have a rate.
    pub const ALL: [Self; 22] = [
        Self::LeaderLost,
        Self::AllRestart,
        Self::NodeSealed,
        Self::AuditBlocked,
        Self::StorageAway,
        Self::LeaderHung,
        Self::MachineLost,
        Self::PodDeleted,
        Self::KmsAway,
        Self::PowerLoss,
        Self::RollingRestart,
        Self::Partition,
        Self::FollowerLost,
        Self::DiskFull,
        Self::SlowLink,
        Self::LeaderSlow,
        Self::ZoneLost,
        Self::NodesReplaced,
        Self::NodeAway,
        Self::LogRotated,
        Self::CertificateEnds,
        Self::SealTokenEnds,
    ];

    /// As it is written in files.
    pub fn name(self) -> &'static str {
        match self {
            Self::LeaderLost => "leader-lost",
            Self::AllRestart => "all-restart",
            Self::NodeSealed => "node-sealed",
            Self::AuditBlocked => "audit-blocked",
            Self::StorageAway => "storage-away",
            Self::LeaderHung => "leader-hung",
            Self::MachineLost => "machine-lost",
            Self::PodDeleted => "pod-deleted",
            Self::KmsAway => "kms-away",
            Self::PowerLoss => "power-loss",
            Self::RollingRestart => "rolling-restart",
            Self::Partition => "partition",
            Self::FollowerLost => "follower-lost",
            Self::DiskFull => "disk-full",
            Self::SlowLink => "slow-link",
            Self::LeaderSlow => "leader-slow",
            Self::ZoneLost => "zone-lost",
            Self::NodesReplaced => "nodes-replaced",
            Self::NodeAway => "node-away",
            Self::LogRotated => "log-rotated",
            Self::CertificateEnds => "certificate-ends",
            Self::SealTokenEnds => "seal-token-ends",
            Self::Rollout => "rollout",
            Self::Takeover => "takeover",
            Self::DeadVoters => "dead-voters",
            Self::DeadVotersRemoved => "dead-voters-removed",
        }
    }
}
