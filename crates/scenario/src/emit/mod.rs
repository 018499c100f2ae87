//! Writes a scenario that has no file, for callers of the library and for runs on a snapshot. Other runs
//! derive their schedule from the scenario's own file (`shrink::source`).

pub(crate) mod blueprint;
pub(crate) mod client_path;
mod left_out;
pub(crate) mod node;
mod step;

pub use node::{Node, Notes};
pub use step::step;

use crate::{find_blueprint, map};
use serde_json::json;
use vaultquake_model::error::Result;
use vaultquake_model::{
    Action, ActionKind, Assertion, Blueprint, NodeHost, Objective, RatePlan, Recovery, Scenario, SealKind,
    Sites, bail,
};

/// The text of a file that describes this scenario. `blueprint_beside` is the path of the blueprint's file
/// relative to it; built-in blueprints need none. `random` is left out, because the timeline contains the
/// drawn faults.
///
/// # Errors
/// The scenario has a part that cannot be written to a separate file, such as programs next to its own file.
pub fn as_file(scenario: &Scenario, blueprint_beside: &str, notes: &Notes) -> Result<String> {
    if scenario.runs_programs() {
        return Err("it runs programs of its own folder".into());
    }
    let config = scenario.deployment.config.as_ref();
    if scenario.blueprint.seal.kind
        != config.map_or(SealKind::Shamir, vaultquake_model::ServerConfig::seal_kind)
    {
        return Err("it has a seal of its own".into());
    }
    if scenario.alerts.is_some() || scenario.server.open_metrics && config.is_none() {
        return Err("its alerts are watched".into());
    }
    if scenario.deployment.traffic.is_some() {
        return Err("it sends the requests of an audit log".into());
    }
    if !scenario.deployment.rules.files.is_empty() {
        return Err("its blueprint names files of rules".into());
    }
    if !scenario.deployment.client_path.applications.is_empty() {
        return Err("run folders do not keep the commands of its applications".into());
    }
    let mut file = cluster(scenario, blueprint_beside);
    let loads = (0..scenario.load.len()).map(|index| load(scenario, index));
    file.set("load", Node::List(loads.collect::<Result<_>>()?));
    let Scenario { keys, lease_ttl, warm_up, steady, timeline, actions, expect, .. } = scenario;
    file.merge(map! { "keys" => keys, "lease_ttl" => lease_ttl, "warm_up" => warm_up, "steady" => steady });
    file.merge(map! { "unseal_takes" => scenario.deployment.unseal_takes });
    file.merge(map! { "lease_max_ttl" => scenario.deployment.client_path.lease_max_ttl });
    file.set("timeline", Node::List(timeline.iter().map(step).chain(actions.iter().map(action)).collect()));
    let Recovery { within, hold, restore_into } = scenario.recovery;
    file.set(
        "recovery",
        map! { "within" => within, "hold" => hold, "restore_into" => changed(restore_into) },
    );
    let expectations = scenario.own_expectations.iter().map(expectation);
    file.set("expect", Node::List(expect.iter().map(|id| json!(id).into()).chain(expectations).collect()));
    let shows = &scenario.deployment.shows;
    if !shows.is_empty() {
        file.set("shows", Node::List(shows.iter().map(|code| json!(code).into()).collect()));
    }
    let [reads, writes] =
        scenario.deployment.abort_on_errors.named().map(|(_, limit)| Some(format!("> {} %", limit?)));
    let outage = scenario.abort_when.as_ref().map(|abort| abort.outage);
    if outage.is_some() || !scenario.deployment.abort_on_errors.is_empty() {
        file.set("abort_when", map! { "outage" => outage, "read.errors" => reads, "write.errors" => writes });
    }
    file.merge(map! { "tags" => scenario.tags });
    Ok(file.to_file(notes))
}

/// The keys above `load`, which name the scenario and describe its cluster.
fn cluster(scenario: &Scenario, blueprint_beside: &str) -> Node {
    let blueprint = &scenario.blueprint;
    let deployment = &scenario.deployment;
    // The scenario may have replaced parts of its blueprint.
    let documented = scenario.documented_blueprint();
    let of_built_in = find_blueprint(&blueprint.name).ok().and_then(|mut built_in| {
        if deployment.config.is_some() {
            let Blueprint { tls, seal, deviations, .. } = blueprint.clone();
            built_in = Blueprint { tls, seal, deviations, ..built_in };
        }
        built_in.approle = crate::validate::token_ttl::applied_to(built_in.approle, scenario);
        let devices = built_in.audit.clone();
        (Blueprint { audit: blueprint.audit.clone(), ..built_in } == documented).then_some(devices)
    });
    let named = if of_built_in.is_some() { &blueprint.name } else { blueprint_beside };
    let mut file = map! { "name" => scenario.name, "summary" => scenario.summary, "blueprint" => named };
    set_overrides(&mut file, scenario);
    file.merge(map! { "sites" => deployment.sites.as_ref().map(Sites::to_json) });
    file.merge(map! {
        "audit" => Some(&blueprint.audit).filter(|own| of_built_in.as_ref() != Some(own)),
        "postgresql" => deployment.asynchronous_commit.then(|| json!({ "synchronous_commit": "off" })),
        "seed" => scenario.seed,
    });
    if let Some(fill) = &deployment.fill {
        let ttl = if fill.leases > 0 { Some(fill.ttl) } else { None };
        let [entities, mounts] = [fill.entities, fill.mounts].map(|count| (count > 0).then_some(count));
        let keys = map! {
            "secrets" => fill.secrets, "leases" => fill.leases, "ttl" => ttl,
            "entities" => entities, "mounts" => mounts
        };
        file.set("fill", keys);
    }
    let braced = |entries: &String| Node::Verbatim(format!("{{ {entries} }}"));
    if let Some(options) = deployment.membership.autopilot.words() {
        file.set("autopilot", braced(&options));
    }
    let path = &deployment.client_path;
    file.set("balancers", Node::List(client_path::balancers(path).iter().map(braced).collect()));
    file.set("clients", Node::List(client_path::clients(path).iter().map(braced).collect()));
    file
}

/// Sets the keys of the cluster that the command line can change.
pub(crate) fn set_overrides(file: &mut Node, scenario: &Scenario) {
    file.set("nodes", json!(scenario.replaced.nodes.and(Some(scenario.blueprint.nodes))).into());
    file.set("non_voters", scenario.non_voters().iter().map(|node| Node::from(json!(node))).collect());
    let objectives =
        scenario.blueprint.objectives.iter().filter(|it| scenario.replaced.objectives.contains_key(&it.id));
    let objectives = objectives.map(|Objective { id, target, source, words: quotation }| {
        map! { "id" => id, "target" => target.to_string(), "source" => source, "words" => quotation }
    });
    file.set("objectives", Node::List(objectives.collect()));
    file.set("storage", json!(changed(scenario.storage())).into());
    let tuning = &scenario.server;
    let mut server = match &scenario.deployment.config {
        Some(config) => {
            let hosts = &scenario.deployment.hosts;
            // A run lists the files of `config` as those of the first host.
            let is_implied = matches!(&hosts.listed[..], [only]
                if *only == NodeHost { config: only.config.clone(), ..NodeHost::default() });
            map! {
                "config" => config.paths.iter().map(|path| path.to_string_lossy()).collect::<Vec<_>>(),
                "hosts" => (!is_implied).then(|| hosts.listed.iter().map(NodeHost::to_entry).collect::<Vec<_>>()),
                "first_host" => (hosts.first > 0).then_some(hosts.first + 1),
            }
        }
        None => map! {
            "performance_multiplier" => tuning.performance_multiplier,
            "open_metrics" => changed(tuning.open_metrics),
        },
    };
    server.set(
        "next_plugins",
        json!(scenario.deployment.next_plugins.as_ref().map(|it| it.to_string_lossy())).into(),
    );
    server.set("trailing_logs", json!(tuning.trailing_logs).into());
    let is_empty = matches!(&server, Node::Map(entries) if entries.is_empty());
    file.set("server", if is_empty { json!(null).into() } else { server });
}

pub(crate) fn load(scenario: &Scenario, index: usize) -> Result<Node> {
    let load = &scenario.load[index];
    let options = load.options.clone();
    let RatePlan::Constant(rate) = load.rate else { bail!("its load is a ramp") };
    let mut line = map! {
        "workload" => load.workload, "route" => load.route, "rate" => rate,
        "arrivals" => changed(load.arrivals), "connections" => changed(load.connections),
        "from" => options.from, "name" => options.name, "size" => options.size, "token_ttl" => options.token_ttl,
    };
    let Some(request) = options.request else { return Ok(line) };
    if request.is_redacted {
        bail!("run folders do not keep the bodies of its requests");
    }
    line.merge(map! {
        "method" => request.method, "path" => request.path, "body" => request.body,
        "as" => request.bearer, "status" => request.statuses, "returns" => request.returns,
    });
    let setup = request.setup.iter().map(|setup| map! { "write" => setup.write, "data" => setup.data });
    line.set("setup", Node::List(setup.collect()));
    let then =
        request.then.iter().map(|it| map! { "method" => it.method, "path" => it.path, "body" => it.body });
    line.set("then", Node::List(then.collect()));
    Ok(line)
}

fn action(Action { at, deed, node, actor, status, within, timeout, disrupts }: &Action) -> Node {
    let mut line = map! { "at" => at };
    line.merge(match deed {
        ActionKind::Read { path } => map! { "read" => path },
        ActionKind::List { path } => map! { "list" => path },
        ActionKind::Delete { path } => map! { "delete" => path },
        ActionKind::Write { path, data } => map! { "write" => path, "data" => data },
        ActionKind::Snapshot { name } => map! { "snapshot" => name },
        ActionKind::Restore { name } => map! { "restore" => name },
        ActionKind::Policy { name, rules } => map! { "policy" => name, "rules" => rules },
        ActionKind::Settings(step) => map! { "settings" => step },
        ActionKind::Run(program) => map! { "run" => program.command },
    });
    line.merge(map! { "node" => node, "as" => actor, "status" => status, "within" => within });
    line.merge(map! { "timeout" => timeout, "disrupts" => disrupts });
    line
}

fn expectation(Assertion { path, list, on, status, within, actor, fields }: &Assertion) -> Node {
    let verb = if *list { "list" } else { "read" };
    let mut line = map! { verb => path, "on" => on, "status" => status, "within" => within, "as" => actor };
    fields.iter().for_each(|field| line.merge(json!({ &field.name: field.condition }).into()));
    line
}

fn changed<T: Default + PartialEq>(value: T) -> Option<T> {
    if value != T::default() { Some(value) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::builtin::path_of;
    use crate::{find_scenarios, load_scenario, scenario_from_text, with_faults_drawn};
    use std::path::Path;
    use vaultquake_model::Load;

    #[test]
    fn what_the_scenario_replaces_in_its_blueprint_is_written() {
        let text = "name: x\nsummary: It holds.\nblueprint: alphapulse\nnodes: 5\nobjectives:\n  \
                    - { id: read.p99, target: \"< 10 ms\", source: our SLO }\n  \
                    - { id: read.errors, target: \"<= 0.1 %\", words: \"one \\\"in\\\" 1000\" }\nload:\n  \
                    - { workload: kv2.read, route: any, rate: 150/s }\nexpect: [read.errors]\n";
        let scenario = scenario_from_text(Path::new("x.yaml"), text).unwrap();
        let written = as_file(&scenario, "./blueprint.yaml", &Notes::default()).unwrap();
        assert!(
            written.contains("blueprint: alphapulse\nnodes: 5\nobjectives: [{ id: read.p99,"),
            "{written}"
        );
        assert_eq!(scenario_from_text(Path::new("x.yaml"), &written).unwrap(), scenario, "{written}");
    }

    /// Writes and reads every included scenario that can be written.
    #[test]
    fn a_written_scenario_is_read_as_the_same_scenario() {
        let mut written = 0;
        let mutants = Path::new("../../tests/mutants/scenarios");
        for path in find_scenarios(&[path_of(""), mutants.into()]).unwrap() {
            let source = Node::parse(&crate::source_file::Source::read(&path).unwrap().text).unwrap();
            let scenario = load_scenario(&path).unwrap();
            assert_eq!(scenario_from_text(&path, &source.to_file(&Notes::default())).unwrap(), scenario);
            let scenario = with_faults_drawn(&scenario, 42);
            let notes = Notes { head: vec!["Once more.".into()], steps: vec![String::new(), "n2".into()] };
            let Ok(text) = as_file(&scenario, "./small.yaml", &notes) else {
                let of_its_own = |load: &Load| load.rate.ramp_length().is_some();
                let watched = scenario.alerts.is_some() || scenario.server.open_metrics;
                let sealed = scenario.blueprint.seal.kind.opens_itself();
                let runs = scenario.runs_programs();
                assert!(scenario.load.iter().any(of_its_own) || runs || watched || sealed, "{path:?}");
                continue;
            };
            // A blueprint in a folder is read from there.
            let uses_small = scenario.blueprint_file.is_none()
                || path.starts_with(mutants) && scenario.blueprint.name == "small";
            if !uses_small {
                continue;
            }
            let read = scenario_from_text(&mutants.join("again.yaml"), &text)
                .unwrap_or_else(|errors| panic!("{errors}\n{text}"));
            let same = |scenario| Scenario { blueprint_file: None, random: None, ..scenario };
            assert_eq!(same(read), same(scenario), "{text}");
            written += 1;
        }
        assert!(written > 30, "only {written}");
    }
}
