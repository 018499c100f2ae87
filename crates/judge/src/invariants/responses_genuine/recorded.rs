//! The wrong responses that the load and the watchers of clients have written to the journal.
//!
//! They compare each response with the cluster as the run has set it up, and know nothing of the timeline. So
//! a mismatch proves nothing after the scenario itself has changed what the response was compared with.

use super::absence::data_replaced_ms;
use super::describe;
use crate::facts::{ELECTION_MS, Facts};
use vaultquake_model::{
    ActionKind, Actor, Event, ForeignContent, ForeignResponse, Method, Scenario, Violation, Workload,
};

#[derive(Default)]
pub struct Recorded {
    pub violations: Vec<Violation>,
    /// The responses that differ from the setup after the scenario may have changed it.
    pub after_a_change: u64,
}

pub fn any(facts: &Facts) -> bool {
    facts.events().any(|(_, event)| matches!(event, Event::ForeignResponse(_)))
}

pub fn judge(facts: &Facts) -> Recorded {
    let logins_changed_ms = logins_changed_ms(facts);
    let replaced_ms = data_replaced_ms(facts);
    let is_wrong = |response: &ForeignResponse, t_ms: f64| match response.content {
        ForeignContent::Policies { .. } | ForeignContent::LongerTtl { .. } => t_ms < logins_changed_ms,
        // A clock that jumps makes tokens expire, and a leader that is cut off lacks the new ones.
        ForeignContent::UnknownToken | ForeignContent::ShortenedTtl { .. } => {
            t_ms < logins_changed_ms.min(replaced_ms)
                && !facts.faults.iter().any(|fault| fault.is_felt_in(t_ms - ELECTION_MS, t_ms))
        }
        ForeignContent::UnknownName => !writes_own_secrets(&facts.run.info.scenario),
        // An Agent renders what is left of a secret that a restore has taken away.
        ForeignContent::NoSecret if response.load.is_none() => t_ms < replaced_ms,
        _ => true,
    };
    let mut recorded = Recorded::default();
    for entry in &facts.run.journal {
        let Event::ForeignResponse(response) = &entry.event else { continue };
        if is_wrong(response, entry.t_ms) {
            recorded.violations.push(describe::foreign_response(facts, entry, response));
        } else {
            recorded.after_a_change += 1;
        }
    }
    recorded
}

/// From when logins may rightly get other policies or TTLs than the run has set up, or lose their tokens.
fn logins_changed_ms(facts: &Facts) -> f64 {
    let scenario = &facts.run.info.scenario;
    let role = &scenario.blueprint.approle;
    let role_start = role.role.split('{').next().unwrap_or_default();
    // Most setups create a role of their own, before its first login.
    let changes_tenants = |path: &str| {
        path.starts_with("identity/")
            || path.contains(&format!("{}/role/", role.mount)) && path.contains(role_start)
    };
    let is_changed_by_load = scenario.requests().flat_map(|(_, first)| first.with_effects()).any(|request| {
        !request.method.reads() && changes_logins(&request.path) && !request.path.starts_with("auth/token/")
            || request.setup.iter().any(|setup| changes_logins(&setup.write) && changes_tenants(&setup.write))
    });
    if is_changed_by_load {
        return 0.0;
    }
    let changing = (1..).zip(&scenario.actions).filter(|(_, action)| match &action.deed {
        ActionKind::Write { path, .. } | ActionKind::Delete { path } => changes_logins(path),
        ActionKind::Run(_) => action.actor == Actor::Operator,
        _ => false,
    });
    let changing: Vec<String> = changing.map(|(number, _)| format!("a{number}")).collect();
    let first = facts.events().find_map(|(t_ms, event)| match event {
        Event::ActionRequested { action, .. } if changing.contains(action) => Some(t_ms),
        _ => None,
    });
    first.unwrap_or(f64::INFINITY)
}

/// Whether a write to this path can change a role, an entity or an auth mount, or revoke tokens.
fn changes_logins(path: &str) -> bool {
    ["auth/", "identity/", "sys/auth/", "sys/leases/revoke"].iter().any(|start| path.starts_with(start))
        && Method::Post.workload(path) != Workload::RequestLogin
        && !path.ends_with("/secret-id")
}

/// Whether anything but the built-in workloads may write to the folders of the tenants.
fn writes_own_secrets(scenario: &Scenario) -> bool {
    let mut requests = scenario.requests().flat_map(|(_, first)| first.with_effects());
    requests.any(|request| !request.method.reads() || !request.setup.is_empty())
        || scenario.actions.iter().any(|it| matches!(it.deed, ActionKind::Write { .. } | ActionKind::Run(_)))
        || scenario.runs_programs()
        || !scenario.deployment.client_path.is_empty()
}
