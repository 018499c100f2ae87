//! What each backend can do on this machine: one row for each ability.

use super::diagnose::{CONTAINER_CLOCK, DOCKER, PAUSING, PROCESS_CLOCK};
use super::{Diagnosis, State};
use vaultquake_cluster::backend::{Ability, Capability, capabilities};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AbilityRow {
    pub ability: Ability,
    /// `None` if this machine cannot do it.
    pub process: Option<Capability>,
    /// Also needs `disposable`: without it, an attached cluster is never disturbed.
    pub attach: Capability,
    /// `None` if this machine cannot do it.
    pub docker: Option<Capability>,
}

/// One row for each ability, in the order of [`Ability::ALL`].
pub fn ability_table(diagnoses: &[Diagnosis]) -> Vec<AbilityRow> {
    let lacks = |name| diagnoses.iter().any(|seen| seen.name == name && seen.state != State::Works);
    let has_docker = diagnoses.iter().any(|seen| seen.name == DOCKER && seen.state == State::Works);
    let row = |ability: Ability| AbilityRow {
        ability,
        process: match ability {
            Ability::Pause if lacks(PAUSING) => None,
            Ability::ShiftClock if lacks(PROCESS_CLOCK) => None,
            _ => Some(capabilities::of_process(ability)),
        },
        attach: capabilities::of_attach(ability),
        docker: match ability {
            Ability::ShiftClock if lacks(CONTAINER_CLOCK) => None,
            _ if lacks(ability.name()) => None,
            _ => {
                if has_docker {
                    Some(capabilities::of_docker(ability))
                } else {
                    None
                }
            }
        },
    };
    Ability::ALL.into_iter().map(row).collect()
}
