//! Attached clusters of a real Vault as they are in the field: with other storage than Raft, and behind a
//! proxy that responds like Enterprise. `VAULTQUAKE_VAULT` and `VAULTQUAKE_CONSUL` are the paths of the
//! programs.

mod enterprise;
mod enterprise_proxy;
mod fixture;
mod storage;

use crate::group::Group;
use std::path::PathBuf;
use vaultquake_cluster::services::find_consul;
use vaultquake_model::Storage;
use vaultquake_test_support::{Unmet, default_postgres};

pub fn run_all(group: &mut Group) {
    group.prefer_threads(1);
    let vault = || program("VAULTQUAKE_VAULT");
    let with_postgres = move || Ok((vault()?, default_postgres().map(|_| Storage::Postgresql)?));
    let with_consul = move || {
        Ok((vault()?, find_consul().map(|_| Storage::Consul).map_err(|error| Unmet::Missing(error.into()))?))
    };
    let weekly = [
        "a_leader_kill_passes_on_consul",
        "a_standby_that_stays_away_does_not_pass",
        "a_removed_member_is_named",
        "enterprise_is_understood",
    ];
    let sharing = "a_leader_kill_passes_on_postgresql";
    let trials = vec![
        group.trial(sharing, with_postgres, storage::killed_leader),
        group.trial(weekly[3], vault, enterprise::is_understood),
        group.trial(weekly[0], with_consul, storage::killed_leader),
        group.trial(weekly[1], with_postgres, storage::standby_stays_away),
        group.trial(weekly[2], vault, storage::removed_member),
    ];
    group.run_or_share(group.only_weekly(trials, &weekly), &[sharing]);
}

fn program(variable: &str) -> Result<PathBuf, Unmet> {
    std::env::var_os(variable)
        .map(PathBuf::from)
        .ok_or_else(|| Unmet::Missing(format!("{variable} is not set")))
}
