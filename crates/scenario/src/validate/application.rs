//! Checks the steps and keys that need an application.

use super::client_path::refuse;
use crate::error_collector::ErrorCollector;
use crate::raw::RawScenario;
use vaultquake_model::{Aim, FaultKind, Scenario};

const ADD_ONE: &str = "add one, such as `applications: [{ id: shop, command: [./shop] }]`";

/// Refuses what would have no effect without an application.
pub(crate) fn fits(checker: &mut ErrorCollector, raw: &RawScenario, scenario: &Scenario) {
    let records = scenario.recorded_ids().next().is_some();
    for line in raw.steps() {
        let aim = line.value.options.aim.as_ref();
        let hits_them = [FaultKind::LimitRate, FaultKind::RevokeLogins]
            .iter()
            .any(|kind| line.value.aim(*kind).is_some());
        let starts_them = aim.is_some_and(|aim| aim.value == Aim::Start.name());
        if (aim.is_some() || hits_them) && !records || starts_them && raw.applications.is_empty() {
            checker.error(line, "this step needs an application", ADD_ONE);
        }
    }
    let text = raw.lease_max_ttl.as_ref();
    let max_ttl = scenario.deployment.client_path.lease_max_ttl;
    if !records {
        refuse(checker, text, "`lease_max_ttl` needs an application", ADD_ONE);
    }
    let is_too_short = scenario.lease_ttl.is_none() || max_ttl < scenario.lease_ttl;
    let help = "write for example `lease_ttl: 20s` and `lease_max_ttl: 1m`";
    if is_too_short {
        refuse(checker, text, "`lease_max_ttl` needs a shorter `lease_ttl`", help);
    }
}
