//! Checks the faults and keys of a scenario that need a database.

use crate::error_collector::ErrorCollector;
use crate::raw::RawScenario;
use crate::yaml::Text;
use vaultquake_model::{Blueprint, Load, Span};

const LEASE_TTL_MAX: Span = Span::from_secs(5 * 60);

/// Reports database faults if the blueprint has no database.
pub(crate) fn needs_one(checker: &mut ErrorCollector, blueprint: Option<&Blueprint>, file: &RawScenario) {
    let Some(blueprint) = blueprint.filter(|blueprint| blueprint.database().is_none()) else { return };
    let help = "use a blueprint with a database engine, such as `workflow`";
    let message = format!("`database` needs a database, and the blueprint `{}` has none", blueprint.name);
    for aim in file.steps().iter().flat_map(|raw| raw.value.aims_at("database")) {
        checker.error(aim, message.clone(), help);
    }
}

/// Outer `None`: an error was found.
pub(crate) fn lease_ttl(
    checker: &mut ErrorCollector,
    raw: Option<&Text>,
    loads: Option<&[Load]>,
) -> Option<Option<Span>> {
    let Some(text) = raw else { return Some(None) };
    if loads.is_some_and(|loads| !loads.iter().any(|load| load.workload.is_of_the_database())) {
        let help = "add a load such as `{ workload: database.creds, route: any, rate: 5/s }`, or remove it";
        return checker.reject(text, "`lease_ttl` needs a load that requests database credentials", help);
    }
    let ttl = checker.quantity::<Span>(text)?;
    let is_whole = ttl.0.subsec_nanos() == 0 && !ttl.0.is_zero();
    if !is_whole || ttl > LEASE_TTL_MAX {
        let help = format!("write whole seconds, from 1s to {LEASE_TTL_MAX}: servers count in seconds");
        return checker.reject(text, format!("a TTL of {ttl} is not possible here"), help);
    }
    Some(Some(ttl))
}
