//! What the container engine cannot do, by the check that refuses a run.

use super::diagnose::{self, CONTAINER_CLOCK, PACKETS};
use super::{Diagnosis, State};
use vaultquake_cluster::backend::{Ability, capabilities};
use vaultquake_core::runtime::runtime;
use vaultquake_docker::backend::engine_lacks;
use vaultquake_docker::engine::Engine;

/// Each further row has the name of its ability. `index` is that of the row for the clock.
pub(super) fn add(all: &mut Vec<Diagnosis>, index: usize) {
    let Some(engine) = runtime().ok().and_then(|runtime| runtime.block_on(Engine::connect()).ok()) else {
        return;
    };
    let lacks = |ability| engine_lacks(&engine, engine.check().is_err(), ability);
    all.insert(index, diagnose::clock(CONTAINER_CLOCK, lacks(Ability::ShiftClock)));
    for ability in Ability::ALL.into_iter().filter(|ability| *ability != Ability::ShiftClock) {
        if let Some(reason) =
            lacks(ability).filter(|reason| Some(reason) != capabilities::of_docker(ability).lacks().as_ref())
        {
            all.push(Diagnosis {
                name: ability.name(),
                state: State::Missing,
                detail: format!("in containers: {reason}"),
                way_out: None,
            });
        }
    }
    if let Some(row) = all.iter_mut().find(|row| row.name == PACKETS && row.state == State::Missing)
        && lacks(Ability::CutPeers).is_none()
    {
        row.state = State::Works;
        row.way_out = None;
        row.detail = "nftables, from a container beside each node; not tried".into();
    }
}
