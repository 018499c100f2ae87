//! What nodes on one engine cannot be put through. Runs and `doctor` both ask here.

use super::clock::clock_unsupported;
use crate::engine::Engine;
use vaultquake_cluster::backend::{Ability, capabilities};
use vaultquake_cluster::netns::find_nft;

pub const NEEDS_LOCAL_ENGINE: &str =
    "a runner container lacks the privileges; use an engine of this machine, as root";

pub fn engine_lacks(engine: &Engine, has_runner: bool, ability: Ability) -> Option<String> {
    use Ability::*;
    let unless = |has: bool| {
        if has {
            None
        } else {
            Some(
                "the engine has no control group for it; a rootless one needs cgroup v2 with delegation"
                    .to_owned(),
            )
        }
    };
    match ability {
        FillDisk | SlowDisk | ShiftClock if has_runner => Some(NEEDS_LOCAL_ENGINE.into()),
        ShiftClock => clock_unsupported(),
        Pause => unless(engine.features.can_pause),
        LimitCpu | LimitMemory if !engine.features.can_update_limits => {
            Some("Podman limits a running container only since version 5.1; upgrade it, or use Docker".into())
        }
        LimitCpu => unless(engine.features.can_limit_cpu),
        LimitMemory => unless(engine.features.can_limit_memory),
        Isolate | CutPeers | CutClients | SlowPeers | LosePackets if find_nft().is_none() => {
            Some("nft is not installed here (Debian: apt install nftables)".into())
        }
        _ => capabilities::of_docker(ability).lacks(),
    }
}
