//! Finds database users with other privileges than the role that their client requested.
//!
//! The statements of each role of the blueprint put its name into the user's comment. So the comment shows
//! whose statements the server has run, even if the database has no tables.

use crate::facts::Facts;
use crate::invariants::{line, violation};
use vaultquake_model::{Entry, Event, Violation, ViolationCode as Code};

pub(super) fn wrong_privileges(facts: &Facts) -> Vec<Violation> {
    let scenario = &facts.run.info.scenario;
    let Some((_, engine)) = scenario.blueprint.database() else { return Vec::new() };
    let may_rewrite_roles = !scenario.actions.is_empty() || scenario.requests().next().is_some();
    let judge = |entry: &Entry| {
        let Event::DatabaseUserSeen { subject, user } = &entry.event else { return None };
        let (requested, _) = subject.split_once('/')?;
        let problem = match engine.roles.iter().find(|role| role.name == user.comment) {
            None if may_rewrite_roles => return None,
            None => "was not created by the statements of its role".to_owned(),
            Some(role) if role.name != requested => format!("has the privileges of the role `{}`", role.name),
            Some(_) if user.is_administrator => "has an administrator's privileges".to_owned(),
            Some(_) => return None,
        };
        let summary = format!("the database user of {subject} {problem}");
        Some(violation(Code::DatabaseUserWrongPrivileges, summary, vec![line(entry)]))
    };
    facts.run.journal.iter().filter_map(judge).collect()
}
