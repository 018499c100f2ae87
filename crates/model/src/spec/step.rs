//! One step of a timeline, and what it waits for.

use crate::names::names;
use crate::{
    BalancerHandling, Between, Corruption, Cut, Disk, FaultKind, HandOver, Impairment, LinkFault, NodeId,
    ResourceFault, Shape, Span, StoreFile, Target, TargetSeal, UpgradeSide,
};
use serde::{Deserialize, Serialize};

/// One step of the timeline.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Step {
    pub at: Span,
    /// A random time up to this length is added to `at`. It is drawn with the run's seed.
    pub jitter: Span,
    pub fault: FaultKind,
    pub target: Target,
    /// `None` for one-shot faults, and for nodes that stay down.
    pub heal_after: Option<Span>,
    /// How many times the step happens (at least 1), `every` apart.
    pub times: u16,
    pub every: Span,
    /// For `expire`: the scaled time to live.
    pub ttl: Option<Span>,
    /// For network faults.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link: Option<LinkFault>,
    /// For faults that limit a node's resources.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub strain: Option<ResourceFault>,
    /// For `each` and `when`: how long the recovered cluster is left undisturbed first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rest: Option<Span>,
    /// For `upgrade` and `downgrade`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hand_over: Option<HandOver>,
    #[serde(default, skip_serializing_if = "When::is_due")]
    pub when: When,
    /// For `storm`: the number of leases or logins.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub count: Option<u32>,
    /// For `corrupt`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub corruption: Option<Corruption>,
    /// For `step-down`: the node that must lead afterwards.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<NodeId>,
    /// For `migrate-seal`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to_seal: Option<TargetSeal>,
    /// For `expire-certificate`: the node's files get a valid certificate, and only the heal makes it load
    /// them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub renewed_on_disk: bool,
    /// For `force-restore`: whether a node that has sealed itself is restarted before it is unsealed.
    /// Defaults to true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restart_sealed: Option<bool>,
    /// For `force-restore`: the cluster of the snapshot goes on running, and the nodes can reach it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub source_runs: bool,
    /// For `kill` of the leader: it is healed as soon as another node has acknowledged a write, and after
    /// `heal_after` at the latest.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub heal_on_failover: bool,
    /// For `join`, what the node runs. For `stop`, which nodes the target chooses among.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<UpgradeSide>,
    /// For `upgrade`, `downgrade` and `restart`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub balancer: Option<BalancerHandling>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub aim: Option<Aim>,
}

impl Step {
    /// The simplest step of this kind: one fault at the given time.
    pub fn plain(at: Span, fault: FaultKind, target: Target, heal_after: Option<Span>) -> Self {
        let strain = match fault {
            FaultKind::FillAudit => Some(ResourceFault::FullDisk(Disk::Audit)),
            FaultKind::FillData => Some(ResourceFault::FullDisk(Disk::Data)),
            FaultKind::Disconnect => Some(ResourceFault::NoNetwork),
            FaultKind::Clock => Some(ResourceFault::Clock { by_s: 60 }),
            _ => None,
        };
        let impairment = Impairment { cut: Some(Cut::default()), ..Impairment::default() };
        let link = shape(fault, &target).map(|shape| LinkFault {
            shape,
            between: Between::default(),
            impairment,
            flap: None,
        });
        Step {
            at,
            jitter: Span::default(),
            fault,
            target,
            heal_after,
            times: 1,
            every: Span::default(),
            ttl: None,
            link,
            strain,
            rest: None,
            hand_over: None,
            when: When::Due,
            count: None,
            to: None,
            to_seal: None,
            renewed_on_disk: false,
            restart_sealed: None,
            source_runs: false,
            heal_on_failover: false,
            version: None,
            balancer: None,
            aim: None,
            corruption: (fault == FaultKind::Corrupt).then(Corruption::default),
        }
    }

    /// The version that its nodes run afterwards, if it chooses one.
    pub fn installs(&self) -> Option<UpgradeSide> {
        match self.fault {
            FaultKind::Join => self.fault.installs().or(self.version),
            fault => fault.installs(),
        }
    }

    /// Whether it needs the runtime API of an HAProxy.
    pub fn controls_balancer(&self) -> bool {
        self.fault == FaultKind::DrainBalancer
            || self.balancer.is_some_and(|it| it != BalancerHandling::Ignore)
    }

    /// Whether nodes end, and are started and unsealed again.
    pub fn restarts_nodes(&self) -> bool {
        self.fault.restarts_nodes() && !self.target.is_external_service() && self.heal_after.is_some()
    }

    /// Whether nodes unseal themselves with the seal that it migrates to.
    pub fn migrates_to_auto_unseal(&self) -> bool {
        self.to_seal.and_then(crate::SealKind::of_target).is_some_and(crate::SealKind::opens_itself)
    }

    /// Whether it damages a backup, and leaves all nodes alone.
    pub fn corrupts_a_snapshot(&self) -> bool {
        self.corruption.is_some_and(|corruption| corruption.file == StoreFile::Snapshot)
    }

    /// Whether its nodes end and are never started again.
    pub fn stays_down(&self) -> bool {
        self.fault.may_stay_down() && self.heal_after.is_none()
    }

    /// Whether other nodes run after the step than before it, or other nodes are members.
    pub fn changes_members(&self) -> bool {
        self.stays_down() || self.fault.is_of_members()
    }
}

/// The shape that belongs to a kind of cut.
fn shape(fault: FaultKind, target: &Target) -> Option<Shape> {
    Some(match fault {
        FaultKind::Isolate if *target == Target::All => Shape::Apart,
        FaultKind::Isolate => Shape::Group,
        FaultKind::CannotHear => Shape::Deaf,
        FaultKind::CannotSpeak => Shape::Mute,
        FaultKind::Bridge => Shape::Bridge,
        _ => return None,
    })
}

/// The moment in an application's life that a fault covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Aim {
    LeaseRenewal,
    TokenRenewal,
    Start,
}

impl Aim {
    names!(LeaseRenewal = "lease-renewal", TokenRenewal = "token-renewal", Start = "start");
}

/// What a step waits for after its time has come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum When {
    /// Nothing.
    #[default]
    Due,
    /// All earlier faults are over, and the cluster has a leader.
    Led,
    /// All earlier faults are over, and the cluster is fully redundant.
    Whole,
}

impl When {
    /// The conditions that a scenario can set.
    pub const ASKED: [When; 2] = [When::Led, When::Whole];

    pub fn name(self) -> &'static str {
        match self {
            When::Due => "due",
            When::Led => "led",
            When::Whole => "whole",
        }
    }

    pub fn is_due(&self) -> bool {
        *self == When::Due
    }
}
