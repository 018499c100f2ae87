//! The properties of each kind of event and of its drill, and the rate that is assumed where the user states
//! nothing.

use vaultquake_inspect::intake::Event;

pub struct Description {
    /// A label for tables and charts.
    pub title: &'static str,
    /// The subject of a sentence.
    pub subject: &'static str,
    pub per_month: f64,
    /// For an event that stops every node whatever the files say: how long it lasts in production. A drill
    /// measures the recovery that follows.
    pub lasts_s: Option<f64>,
    /// The user's `failover` limits the outage.
    pub is_failover: bool,
    pub loses_voter: bool,
    /// The same node leads afterwards, so nothing is loaded.
    pub keeps_leader: bool,
    /// The drill has none of the user's files, and so no balancer and no client.
    pub is_without_files: bool,
    /// No fix bears on the drill, and it runs without alert rules.
    pub is_upkeep: bool,
}

/// What an event does to the cluster.
enum EventEffect {
    /// Only the leader is lost, and another node has to take over.
    Failover,
    /// The leader is lost together with other voters.
    VotersLost,
    StandbyLost,
    NewLeader,
    SameLeader,
}

enum DrillKind {
    /// A fault, with the user's files and alert rules.
    Fault,
    /// Routine work, with the user's files.
    Upkeep,
    /// Routine work, without the user's files.
    BareUpkeep,
    /// A drill that is made from the record of a running cluster.
    OfCluster,
}

pub fn describe(event: Event) -> Description {
    use {DrillKind::*, EventEffect::*};
    let (title, subject, per_month, lasts_s, effect, kind) = match event {
        Event::LeaderLost => ("Leader lost", "a lost leader", 1.0, None, Failover, Fault),
        Event::AllRestart => {
            ("All nodes restart", "a restart of all nodes", 0.1, Some(60.0), NewLeader, Fault)
        }
        Event::NodeSealed => ("Node stays sealed", "a sealed node", 0.25, None, StandbyLost, Fault),
        Event::AuditBlocked => ("Audit blocked", "a blocked audit device", 0.05, None, SameLeader, Fault),
        Event::StorageAway => {
            ("Storage away", "an outage of the storage", 0.25, Some(60.0), NewLeader, Fault)
        }
        Event::LeaderHung => ("Leader hangs", "a hung leader", 0.25, None, Failover, Fault),
        Event::MachineLost => {
            let per_month = Event::MACHINES_LOST_PER_MONTH;
            ("Machine lost", "the loss of the leader's machine", per_month, None, Failover, Fault)
        }
        Event::PodDeleted => {
            let per_month = Event::PODS_DELETED_PER_MONTH;
            ("Pod deleted", "the deletion of the leader's pod", per_month, None, Failover, Fault)
        }
        Event::KmsAway => {
            ("KMS away at a restart", "a restart without the KMS", 0.02, Some(600.0), NewLeader, Fault)
        }
        Event::PowerLoss => ("Power loss", "a power loss", 0.02, Some(600.0), NewLeader, Fault),
        Event::RollingRestart => ("Rolling restart", "a rolling restart", 2.0, None, NewLeader, Fault),
        Event::Partition => {
            let per_month = vaultquake_model::ErrorBudget::PARTITIONS_PER_MONTH;
            ("Leader cut off", "a network partition", per_month, None, Failover, Fault)
        }
        Event::FollowerLost => ("Standby lost", "a lost standby", 2.0, None, StandbyLost, Fault),
        Event::DiskFull => ("Data disk full", "a full data disk", 0.02, None, NewLeader, Fault),
        Event::SlowLink => ("Slow link", "a slow link", 1.0, None, SameLeader, Fault),
        Event::LeaderSlow => ("Leader slow", "a slow leader", 0.25, None, SameLeader, Fault),
        Event::ZoneLost => ("Zone lost", "the loss of a zone", 0.02, None, VotersLost, Fault),
        Event::NodesReplaced => {
            ("Nodes replaced", "the replacement of nodes", 0.1, None, NewLeader, BareUpkeep)
        }
        Event::NodeAway => ("Node away for long", "a long absence of a node", 0.25, None, SameLeader, Upkeep),
        Event::LogRotated => ("Log rotated", "a log rotation", 4.3, None, SameLeader, Upkeep),
        // No file shows whether the servers restart before that.
        Event::CertificateEnds => {
            ("Certificate ends", "the end of a certificate", 0.0, None, SameLeader, BareUpkeep)
        }
        Event::SealTokenEnds => (
            "Seal's token ends",
            "a restart after the TTL of the seal's token",
            1.0,
            None,
            SameLeader,
            Upkeep,
        ),
        Event::Rollout => ("Rollout", "the rollout of the new files", 0.0, None, NewLeader, Fault),
        Event::Takeover => ("Takeover", "a takeover at the cluster's size", 0.0, None, NewLeader, OfCluster),
        Event::DeadVoters => {
            ("Dead voters", "a lost leader beside dead voters", 0.0, None, NewLeader, OfCluster)
        }
        Event::DeadVotersRemoved => {
            ("Dead voters removed", "the removal of the dead voters", 0.0, None, NewLeader, OfCluster)
        }
    };
    Description {
        title,
        subject,
        per_month,
        lasts_s,
        is_failover: matches!(effect, Failover),
        loses_voter: matches!(effect, Failover | VotersLost | StandbyLost),
        keeps_leader: matches!(effect, StandbyLost | SameLeader),
        is_without_files: matches!(kind, BareUpkeep | OfCluster),
        is_upkeep: matches!(kind, Upkeep | BareUpkeep),
    }
}
