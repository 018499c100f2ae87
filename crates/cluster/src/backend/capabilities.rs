//! What each backend can do by design. This one table is behind `doctor` and behind the reason why a scenario
//! is unsupported.

use super::Ability::{self, *};

const NO_PODS: &str = "only Kubernetes evicts pods";
const ONE_HOST: &str = "the nodes are on this machine";

/// Whether a backend has an ability, independent of this machine and of any attach file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Capability {
    Yes,
    /// Yes, if the attach file contains this.
    With(&'static str),
    /// Yes, if Vaultquake runs as root on the machine with the nodes.
    AsRoot,
    /// No, for this reason.
    No(&'static str),
}

impl Capability {
    /// The reason why the ability is missing, in the form of [`super::Cluster::lacks`].
    pub fn lacks(self) -> Option<String> {
        match self {
            Capability::No(reason) => Some(reason.to_owned()),
            Capability::AsRoot if !rustix::process::geteuid().is_root() => Some("it needs root".to_owned()),
            Capability::Yes | Capability::With(_) | Capability::AsRoot => None,
        }
    }
}

/// `process`: child processes, with TCP proxies between them if the scenario disturbs the network.
pub fn of_process(ability: Ability) -> Capability {
    match ability {
        LosePackets => Capability::No(CANNOT_LOSE),
        FillDisk => Capability::AsRoot,
        SlowDisk | LimitCpu | LimitMemory => Capability::No("only a container can have its own limit"),
        Disconnect => Capability::No("child processes share this machine's network"),
        Evict | Drain => Capability::No(NO_PODS),
        LoseHost => Capability::No(ONE_HOST),
        Kill | Stop | Pause | Start | Unseal | Operate | Isolate | CutPeers | CutClients | SlowPeers
        | RotateAudit | StopDatabase | Replace | DisturbKms | ReplaceKeys | Wipe | DisturbCollector
        | Certify | ShiftClock => Capability::Yes,
    }
}

/// `docker`: containers on their own bridge, whose network namespaces we can enter.
pub fn of_docker(ability: Ability) -> Capability {
    match ability {
        FillDisk | SlowDisk => Capability::AsRoot,
        Evict | Drain => Capability::No(NO_PODS),
        LoseHost => Capability::No(ONE_HOST),
        Kill | Stop | Pause | Start | Unseal | Operate | Isolate | CutPeers | CutClients | SlowPeers
        | RotateAudit | StopDatabase | Replace | DisturbKms | ReplaceKeys | Wipe | DisturbCollector
        | Certify | ShiftClock | LosePackets | LimitCpu | LimitMemory | Disconnect => Capability::Yes,
    }
}

/// `attach`: what the hooks and files of an attach file allow on somebody else's cluster.
pub fn of_attach(ability: Ability) -> Capability {
    match ability {
        Kill => Capability::With("hook kill"),
        Stop => Capability::With("hook stop"),
        Pause => Capability::With("hooks pause, resume"),
        Start => Capability::With("hook start"),
        Isolate => Capability::With("hook isolate"),
        ShiftClock => Capability::With("hook shift-clock"),
        Evict => Capability::With("hook evict"),
        Drain => Capability::With("hook drain"),
        LoseHost => Capability::With("hook lose-host"),
        // A restarted node is sealed, unless it unseals itself.
        Unseal => Capability::With("unseal_keys_file"),
        Operate => Capability::With("token_file"),
        CutPeers | CutClients | SlowPeers | LosePackets => {
            Capability::No("a hook can only cut a whole node off from all others")
        }
        FillDisk | SlowDisk | LimitCpu | LimitMemory | Disconnect | RotateAudit => {
            Capability::No("there is no hook for it")
        }
        Replace => Capability::With("hook upgrade"),
        DisturbKms => Capability::No("the seal of an attached cluster cannot be changed"),
        ReplaceKeys => Capability::No("the keys of an attached cluster are never replaced"),
        Wipe => Capability::With("--delete-volumes"),
        DisturbCollector => Capability::No("the audit devices of an attached cluster cannot be changed"),
        Certify => Capability::No("the certificates of an attached cluster are never replaced"),
        StopDatabase => Capability::No("the database of an attach file is never stopped"),
    }
}

pub const CANNOT_LOSE: &str = "a TCP proxy cannot lose packets";
