//! Faults as data: kinds and targets. The `fault` module injects them.
//!
//! Each kind has one descriptor, which scenario files, the JSON Schema, reports and judges read.

mod allowed_targets;
mod applications;
mod balancer;
mod corruption;
pub(crate) mod credential_kind;
mod credentials;
mod descriptor;
mod host;
pub(crate) mod link;
pub(crate) mod link_fault;
mod members;
mod network;
mod power;
mod processes;
pub(crate) mod resource_fault;
mod resources;
mod rotation;
mod seal_change;
mod target;
mod version;

pub use allowed_targets::{AllowedTargets, NodeIds};
pub use balancer::{BalancerHandling, DrainCommands};
pub use corruption::{Corruption, Damage, Repair, StoreFile};
pub use descriptor::Breakage;
pub use seal_change::TargetSeal;
pub use target::Target;
pub use version::{HandOver, UpgradeSide};

use crate::{Disk, Span};
use descriptor::{Descriptor, Effect, End};
use serde::{Deserialize, Serialize};
use std::fmt;

macro_rules! kinds {
    ($($kind:ident => $descriptor:path,)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum FaultKind {
            $($kind,)*
        }

        impl FaultKind {
            pub const CATALOGUE: &[FaultKind] = &[$(FaultKind::$kind,)*];

            pub fn breaks(self) -> &'static [Breakage] {
                self.descriptor().breaks
            }

            fn descriptor(self) -> &'static Descriptor {
                match self {
                    $(FaultKind::$kind => &$descriptor,)*
                }
            }
        }
    };
}

// All kinds, each with its descriptor. Messages list them in this order.
kinds! {
    Kill => processes::KILL,
    Stop => processes::STOP,
    Pause => processes::PAUSE,
    Restart => processes::RESTART,
    StepDown => processes::STEP_DOWN,
    Seal => processes::SEAL,
    Expire => credentials::EXPIRE,
    Revoke => credentials::REVOKE,
    Isolate => network::ISOLATE,
    CannotHear => network::CANNOT_HEAR,
    CannotSpeak => network::CANNOT_SPEAK,
    Bridge => network::BRIDGE,
    Ring => network::RING,
    Partition => network::PARTITION,
    Degrade => network::DEGRADE,
    FillAudit => resources::FILL_AUDIT,
    FillData => resources::FILL_DATA,
    SlowDisk => resources::SLOW_DISK,
    LimitCpu => resources::LIMIT_CPU,
    LimitMemory => resources::LIMIT_MEMORY,
    Disconnect => network::DISCONNECT,
    RotateAudit => rotation::ROTATE_AUDIT,
    Upgrade => processes::UPGRADE,
    Downgrade => processes::DOWNGRADE,
    Rekey => rotation::REKEY,
    RotateKeyring => rotation::ROTATE_KEYRING,
    RevokeRoot => rotation::REVOKE_ROOT,
    Lose => processes::LOSE,
    Storm => credentials::STORM,
    RenewCertificate => rotation::RENEW_CERTIFICATE,
    ExpireCertificate => rotation::EXPIRE_CERTIFICATE,
    Clock => host::CLOCK,
    Evict => host::EVICT,
    Drain => host::DRAIN,
    LoseHost => host::LOSE_HOST,
    Join => members::JOIN,
    RemovePeer => members::REMOVE_PEER,
    PowerLoss => power::POWER_LOSS,
    FailDisk => power::FAIL_DISK,
    Corrupt => corruption::CORRUPT,
    MigrateSeal => seal_change::MIGRATE_SEAL,
    ForceRestore => seal_change::FORCE_RESTORE,
    HangDisk => power::HANG_DISK,
    DrainBalancer => balancer::DRAIN_BALANCER,
    LimitRate => applications::LIMIT_RATE,
    RevokeLogins => applications::REVOKE_LOGINS,
}

impl FaultKind {
    pub fn name(self) -> &'static str {
        self.descriptor().name
    }

    /// For authors of scenarios: what the fault does, and how it is healed.
    pub fn description(self) -> &'static str {
        self.descriptor().description
    }

    /// How a scenario uses the fault: `kill: leader`.
    pub fn example(self) -> &'static str {
        self.descriptor().example
    }

    /// What the fault did, to follow the name of its target: `killed`.
    pub fn done(self) -> &'static str {
        self.descriptor().done
    }

    pub fn aims(self) -> &'static AllowedTargets {
        self.descriptor().targets
    }

    /// Whether a step with this fault accepts an option that only some kinds accept.
    pub fn takes(self, option: &str) -> bool {
        self.descriptor().options.contains(&option)
    }

    /// Whether there is nothing to heal after the fault.
    pub fn is_one_shot(self) -> bool {
        self.descriptor().end == End::OneShot
    }

    /// The time until the heal, where a scenario need not set it.
    pub fn heals_itself_after(self) -> Option<Span> {
        match self.descriptor().end {
            End::Itself(after) => Some(after),
            End::OneShot | End::Healed | End::HealedOrNever => None,
        }
    }

    /// Whether its nodes stay down for good if the step has no `heal_after`.
    pub fn may_stay_down(self) -> bool {
        self.descriptor().end == End::HealedOrNever
    }

    /// Whether it adds a member to the cluster or removes one, and takes no node down.
    pub fn is_of_members(self) -> bool {
        self.descriptor().effect == Effect::Members
    }

    /// Whether no service has to recover from the fault, because the load goes on undisturbed.
    pub fn is_non_disruptive(self) -> bool {
        matches!(self.descriptor().effect, Effect::Credentials | Effect::Keys | Effect::Unnoticed)
    }

    /// Whether the fault replaces keys or the root token.
    pub fn replaces_keys(self) -> bool {
        self.descriptor().effect == Effect::Keys
    }

    /// Whether the fault only creates credentials and watches them end.
    pub fn is_of_credentials(self) -> bool {
        self.descriptor().effect == Effect::Credentials
    }

    /// Whether the fault ends its nodes, and the heal starts and unseals them.
    pub fn restarts_nodes(self) -> bool {
        self.descriptor().effect == Effect::Restarts
    }

    /// Whether the nodes only become slow or refuse requests, so that no other node has to take over.
    pub fn is_degradation(self) -> bool {
        self.descriptor().effect == Effect::Hampers
    }

    /// Whether the fault concerns the network and leaves every process alone.
    pub fn is_of_links(self) -> bool {
        self.descriptor().effect == Effect::Links
    }

    /// The disks that the fault cuts off from their devices.
    pub fn failing_disks(self) -> &'static [Disk] {
        match self {
            FaultKind::PowerLoss => &Disk::ALL,
            FaultKind::FailDisk | FaultKind::HangDisk => &[Disk::Data],
            _ => &[],
        }
    }

    /// The version that the nodes come back with, where the fault changes it.
    pub fn installs(self) -> Option<UpgradeSide> {
        match self {
            FaultKind::Upgrade => Some(UpgradeSide::To),
            FaultKind::Downgrade => Some(UpgradeSide::From),
            _ => None,
        }
    }
}

impl fmt::Display for FaultKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Saved runs contain the name of the variant, and scenario files that of the descriptor.
    #[test]
    fn each_kind_has_its_own_descriptor() {
        for kind in FaultKind::CATALOGUE {
            assert_eq!(serde_json::to_value(kind).unwrap(), kind.name());
            assert_eq!(kind.example().split(':').next(), Some(kind.name()));
        }
    }
}
