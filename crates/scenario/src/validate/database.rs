//! Checks the database engine of a blueprint, and the faults that need a database.

use crate::error_collector::ErrorCollector;
use crate::raw::blueprint::RawDatabaseRole;
use crate::raw::step::RawStep;
use crate::spanned::Spanned;
use crate::yaml::Text;
use vaultquake_model::{Blueprint, DatabaseEngine, DatabaseRole, Load, Span};

const LEASE_TTL_MAX: Span = Span::from_secs(5 * 60);

pub(crate) struct RawDatabase<'r> {
    pub connection: &'r Text,
    pub default_ttl: &'r Text,
    pub max_ttl: &'r Text,
    pub roles: &'r Spanned<Vec<RawDatabaseRole>>,
}

pub(crate) fn engine(checker: &mut ErrorCollector, raw: &RawDatabase) -> Option<DatabaseEngine> {
    let dead = "the credentials would expire immediately";
    let connection = checker.kebab_case(raw.connection, "name");
    let default_ttl = checker.positive_span(raw.default_ttl, dead);
    let max_ttl = checker.positive_span(raw.max_ttl, dead);
    let help = "name at least one: `- { name: app-readonly, grants: SELECT ON ALL TABLES IN SCHEMA public }`";
    if !checker.not_empty(raw.roles, "roles", help) {
        return None;
    }
    checker.no_duplicates(raw.roles.value.iter().map(|role| &role.name), "role");
    let roles: Vec<Option<DatabaseRole>> = raw
        .roles
        .value
        .iter()
        .map(|role| {
            let name = checker.kebab_case(&role.name, "name");
            let grants = match &role.grants {
                None => Some(None),
                Some(text) => checker.not_blank(text, "grants").map(Some),
            };
            Some(DatabaseRole { name: name?, grants: grants? })
        })
        .collect();
    let (default_ttl, max_ttl) = (default_ttl?, max_ttl?);
    if max_ttl < default_ttl {
        let message = format!("the maximum of {max_ttl} is shorter than the default of {default_ttl}");
        checker.error(raw.max_ttl, message, "make it at least as long");
        return None;
    }
    let roles = roles.into_iter().collect::<Option<_>>()?;
    Some(DatabaseEngine { connection: connection?, default_ttl, max_ttl, roles })
}

/// Reports database faults if the blueprint has no database.
pub(crate) fn needs_one(
    checker: &mut ErrorCollector,
    blueprint: Option<&Blueprint>,
    raw_steps: &[Spanned<RawStep>],
) {
    let Some(blueprint) = blueprint.filter(|blueprint| blueprint.database().is_none()) else { return };
    let help = "use a blueprint with a database engine, such as `workflow`";
    let message = format!("`database` needs a database, and the blueprint `{}` has none", blueprint.name);
    for raw in raw_steps {
        for aim in raw.value.aims_at("database") {
            checker.error(aim, message.clone(), help);
        }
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
        checker.error(text, "`lease_ttl` needs a load that requests database credentials", help);
        return None;
    }
    let ttl = checker.quantity::<Span>(text)?;
    let is_whole = ttl.0.subsec_nanos() == 0 && !ttl.0.is_zero();
    if !is_whole || ttl > LEASE_TTL_MAX {
        let help = format!("write whole seconds, from 1s to {LEASE_TTL_MAX}: servers count in seconds");
        checker.error(text, format!("a TTL of {ttl} is not possible here"), help);
        return None;
    }
    Some(Some(ttl))
}
