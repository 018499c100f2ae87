//! Lists for reports where a scenario differs from the server's defaults or from the documented values.

use crate::validate::{audit, seal};
use vaultquake_model::{FaultKind, Objective, Scenario, Target};

const PERFORMANCE_MULTIPLIER_DEFAULT: u8 = 5;

/// One sentence for each difference; empty if there is none.
///
/// `compare` treats runs with different sentences as different, so the wording must not change.
pub fn overrides(scenario: &Scenario) -> Vec<String> {
    let mut overrides = Vec::new();
    if let Some(multiplier) = scenario.server.performance_multiplier
        && multiplier != PERFORMANCE_MULTIPLIER_DEFAULT
    {
        overrides.push(format!(
            "performance_multiplier {multiplier}, the server's default is {PERFORMANCE_MULTIPLIER_DEFAULT}"
        ));
    }
    if let Some(count) = scenario.server.trailing_logs {
        overrides.push(format!("trailing_logs {count}, the server's default is 10000"));
    }
    if !scenario.storage().is_raft() {
        let storage = scenario.storage();
        overrides.push(format!(
            "the storage is {storage}, not Raft: health is taken from sys/health and sys/ha-status"
        ));
    }
    if scenario.deployment.asynchronous_commit {
        overrides.push("synchronous_commit off, the default of PostgreSQL is on".to_owned());
    }
    if let Some(documented) = scenario.replaced.nodes {
        overrides.push(format!("{documented} nodes documented, tested with {}", scenario.blueprint.nodes));
    }
    if !scenario.non_voters().is_empty() {
        let ids: Vec<_> = scenario.non_voters().iter().map(|node| node.as_str()).collect();
        overrides.push(format!("no vote for {}", ids.join(", ")));
    }
    for objective in &scenario.blueprint.objectives {
        if let Some(Some(documented)) = scenario.replaced.objectives.get(&objective.id)
            && documented.target != objective.target
        {
            let Objective { id, target, .. } = objective;
            overrides.push(format!("{id} {} documented, judged by {target}", documented.target));
        }
    }
    if scenario.blueprint.seal.kind.opens_itself() {
        overrides.push(seal::describe(scenario.blueprint.seal.kind).to_owned());
    }
    if scenario.blueprint.has_collector() {
        overrides.push(audit::describe(&scenario.blueprint));
    }
    for step in scenario.timeline.iter().filter(|step| step.fault == FaultKind::Expire) {
        if let (Some(ttl), Target::Credential(credential)) = (step.ttl, &step.target)
            && credential.is_documented()
        {
            let documented = scenario.blueprint.approle.token_ttl;
            let sentence = format!("{} TTL {documented}, tested at {ttl}", step.target);
            if ttl != documented && !overrides.contains(&sentence) {
                overrides.push(sentence);
            }
        }
    }
    if let (Some(ttl), Some((_, database))) = (scenario.lease_ttl, scenario.blueprint.database())
        && ttl != database.default_ttl
    {
        overrides.push(format!("credentials of the database TTL {}, tested at {ttl}", database.default_ttl));
    }
    overrides.extend(scenario.load.iter().enumerate().filter_map(|(index, load)| {
        let ttl = load.options.token_ttl?;
        Some(format!("the tokens of {} have a TTL of {ttl}", scenario.load_name(index)))
    }));
    if let Some(fill) = &scenario.deployment.fill {
        overrides.push(format!("the store is filled with {} before the load", fill.words()));
    }
    overrides.extend(crate::validate::client_path::differences(scenario));
    overrides.extend(
        scenario.deployment.membership.autopilot.words().map(|settings| format!("autopilot with {settings}")),
    );
    if scenario.server.open_metrics {
        let sentence = "metrics are given to everybody (unauthenticated_metrics_access), the server's \
                        default asks for a token";
        overrides.push(sentence.to_owned());
    }
    if let Some(watch) = &scenario.alerts {
        let rules = &scenario.deployment.rules;
        overrides.extend(rules.files.iter().map(|file| format!("rules from {file}")));
        overrides
            .extend(rules.target_labels.iter().map(|(name, value)| format!("scraped with {name}={value:?}")));
        if watch.scale < 1.0 {
            overrides.push(format!(
                "alerts wait, and look back, for {} of the documented time; so long nodes keep metrics: {} \
                 of 30s",
                watch.scale, watch.scale
            ));
        }
        for rule in &scenario.blueprint.alerts {
            if let (Some(documented), Some(working)) = (&rule.documented, &rule.working) {
                overrides.push(format!(
                    "alert {}: `{documented}` as documented, judged by `{}`: {}",
                    rule.name, working.expr, working.why
                ));
            }
        }
    }
    overrides.extend(crate::server_config::describe_config(scenario));
    overrides
}
