//! Writes a scenario as a file. The inverse of reading one.

pub(crate) mod action;
pub(crate) mod blueprint;
pub(crate) mod client_path;
mod left_out;
mod request;

use crate::find_blueprint;
use std::fmt::{Display, Write};
use vaultquake_model::{
    Arrivals, AuditDevice, Between, Blueprint, ByteRate, Connections, Cut, FaultKind, HandOver, LinkFault,
    Load, Objective, RatePlan, ResourceFault, RestoreInto, Scenario, SealKind, Shape, Share, Span, Step,
    Target,
};

/// Comments for the file.
#[derive(Default)]
pub struct Notes {
    /// Lines at the top of the file.
    pub head: Vec<String>,
    /// One comment for each step. Missing and empty ones are left out.
    pub steps: Vec<String>,
}

/// The text of a file that describes this scenario. `blueprint_beside` is the path of the blueprint's file relative to
/// it; built-in blueprints need none. `random` is left out, because the timeline contains the drawn faults.
///
/// # Errors
/// The scenario has a part that cannot be written to a separate file, such as programs next to its own file.
pub fn as_file(scenario: &Scenario, blueprint_beside: &str, notes: &Notes) -> Result<String, String> {
    if scenario.runs_programs() {
        return Err("it runs programs of its own folder".into());
    }
    let config = scenario.deployment.config.as_ref();
    if scenario.blueprint.seal.kind != config.map_or(SealKind::Shamir, crate::server_config::seal_kind) {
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
    let mut text: String = notes.head.iter().map(|line| format!("# {line}\n")).collect();
    text += &cluster_keys(scenario, blueprint_beside);
    text += &client_path::keys(&scenario.deployment.client_path);
    text += "load:\n";
    for (index, load) in scenario.load.iter().enumerate() {
        let options = scenario.load_options(index).map(request::keys).transpose()?;
        let _ = writeln!(text, "  - {}", load_line(load, &options.unwrap_or_default())?);
    }
    let mut line = |key: &str, value: Option<&dyn Display>| {
        if let Some(value) = value {
            let _ = writeln!(text, "{key}: {value}");
        }
    };
    line("keys", scenario.keys.as_ref().map(|keys| keys as &dyn Display));
    line("lease_ttl", scenario.lease_ttl.as_ref().map(|ttl| ttl as &dyn Display));
    line("warm_up", Some(&scenario.warm_up));
    line("steady", Some(&scenario.steady));
    text += &timeline(scenario, notes);
    let recovery = &scenario.recovery;
    let into = match recovery.restore_into {
        RestoreInto::One => String::new(),
        other => format!(", restore_into: {}", other.name()),
    };
    let _ = writeln!(text, "recovery: {{ within: {}, hold: {}{into} }}", recovery.within, recovery.hold);
    if let Some(abort) = &scenario.abort_when {
        let _ = writeln!(text, "abort_when: {{ outage: {} }}", abort.outage);
    }
    let own = scenario.own_expectations.iter().map(action::expectation);
    let expected: Vec<String> = scenario.expect.iter().cloned().chain(own).collect();
    let _ = writeln!(text, "expect: [{}]", expected.join(", "));
    if !scenario.tags.is_empty() {
        let _ = writeln!(text, "tags: [{}]", scenario.tags.join(", "));
    }
    Ok(text)
}

/// The keys above `load`, which name the scenario and describe its cluster.
fn cluster_keys(scenario: &Scenario, blueprint_beside: &str) -> String {
    let blueprint = &scenario.blueprint;
    // The scenario may have replaced parts of its blueprint.
    let documented = scenario.documented_blueprint();
    let config = scenario.deployment.config.as_ref();
    let of_built_in = find_blueprint(&blueprint.name).ok().and_then(|mut built_in| {
        if config.is_some() {
            let Blueprint { tls, seal, deviations, .. } = blueprint.clone();
            built_in = Blueprint { tls, seal, deviations, ..built_in };
        }
        built_in.approle = crate::validate::token_ttl::applied_to(built_in.approle, scenario);
        let devices = built_in.audit.clone();
        (Blueprint { audit: blueprint.audit.clone(), ..built_in } == documented).then_some(devices)
    });
    let is_built_in = of_built_in.is_some();
    let mut text = String::new();
    let mut line = |key: &str, value: &dyn Display| {
        let _ = writeln!(text, "{key}: {value}");
    };
    line("name", &scenario.name);
    line("summary", &quoted(&scenario.summary));
    line("blueprint", &if is_built_in { &blueprint.name } else { blueprint_beside });
    if scenario.replaced.nodes.is_some() {
        line("nodes", &blueprint.nodes);
    }
    let own = |objective: &&Objective| scenario.replaced.objectives.contains_key(&objective.id);
    let own: Vec<_> = blueprint.objectives.iter().filter(own).map(objective_words).collect();
    if !own.is_empty() {
        line("objectives", &format!("[{}]", own.join(", ")));
    }
    if !blueprint.audit.is_empty() && of_built_in.as_ref() != Some(&blueprint.audit) {
        let device =
            |device: &AuditDevice| format!("{{ kind: {}, name: {} }}", device.kind.name(), device.name);
        let devices: Vec<_> = blueprint.audit.iter().map(device).collect();
        line("audit", &format!("[{}]", devices.join(", ")));
    }
    if let Some(fill) = &scenario.deployment.fill {
        line("fill", &crate::validate::fill::as_written(fill));
    }
    if !scenario.storage().is_raft() {
        line("storage", &scenario.storage().name());
    }
    if scenario.deployment.asynchronous_commit {
        line("postgresql", &"{ synchronous_commit: off }");
    }
    if let Some(seed) = scenario.seed {
        line("seed", &seed);
    }
    let multiplier = scenario.server.performance_multiplier.map(|it| format!("performance_multiplier: {it}"));
    let trailing = scenario.server.trailing_logs.map(|count| format!("trailing_logs: {count}"));
    let path = |path: &std::path::PathBuf| quoted(&path.to_string_lossy());
    let config =
        config.map(|it| format!("config: [{}]", Vec::from_iter(it.paths.iter().map(path)).join(", ")));
    // A configuration has its own multiplier.
    let settings: Vec<String> = config.or(multiplier).into_iter().chain(trailing).collect();
    if !settings.is_empty() {
        line("server", &format!("{{ {} }}", settings.join(", ")));
    }
    if let Some(options) = scenario.deployment.membership.autopilot.words() {
        line("autopilot", &format!("{{ {options} }}"));
    }
    text
}

fn timeline(scenario: &Scenario, notes: &Notes) -> String {
    let mut text = String::new();
    if !scenario.timeline.is_empty() || !scenario.actions.is_empty() {
        text += "timeline:\n";
    }
    for (index, step) in scenario.timeline.iter().enumerate() {
        let note = notes.steps.get(index).filter(|note| !note.is_empty());
        let note = note.map(|note| format!(" # {note}")).unwrap_or_default();
        let _ = writeln!(text, "  - {{ {} }}{note}", step_words(step).join(", "));
    }
    for action in &scenario.actions {
        let _ = writeln!(text, "  - {}", action::action(action));
    }
    text
}

/// Any text as a JSON string, which is also valid YAML.
fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

fn objective_words(objective: &Objective) -> String {
    let Objective { id, target, source, words } = objective;
    let words = words.as_ref().map(|words| format!(", words: {}", quoted(words))).unwrap_or_default();
    format!("{{ id: {id}, target: {}, source: {}{words} }}", quoted(&target.to_string()), quoted(source))
}

fn load_line(load: &Load, options: &str) -> Result<String, String> {
    let RatePlan::Constant(rate) = load.rate else { return Err("its load is a ramp".into()) };
    let arrivals = match load.arrivals {
        Arrivals::Constant => "",
        Arrivals::Poisson => ", arrivals: poisson",
    };
    let connections = match load.connections {
        Connections::Kept => "",
        Connections::Fresh => ", connections: fresh",
    };
    Ok(format!(
        "{{ workload: {}, route: {}, rate: {rate}{arrivals}{connections}{options} }}",
        load.workload, load.route
    ))
}

/// `key: value` pairs in the usual order.
fn step_words(step: &Step) -> Vec<String> {
    let mut words = vec![format!("at: {}", step.at)];
    let mut word = |key: &str, value: &dyn Display| words.push(format!("{key}: {value}"));
    if !step.jitter.0.is_zero() {
        word("jitter", &step.jitter);
    }
    match step.link.as_ref().map(|link| &link.shape) {
        Some(Shape::Grudge(map)) => {
            let deaf = map.iter().map(|(deaf, silenced)| {
                let silenced: Vec<_> = silenced.iter().map(|node| node.as_str()).collect();
                format!("{deaf}: [{}]", silenced.join(", "))
            });
            word("partition", &format!("{{ {} }}", deaf.collect::<Vec<_>>().join(", ")));
        }
        _ => match &step.target {
            Target::Several(targets) => {
                let targets: Vec<_> = targets.iter().map(Target::to_string).collect();
                word(step.fault.name(), &format!("[{}]", targets.join(", ")));
            }
            target => word(step.fault.name(), target),
        },
    }
    if let Some(link) = &step.link {
        link_words(link, &mut word);
    }
    match step.strain {
        Some(ResourceFault::SlowDisk { writes }) => word("writes", &writes),
        Some(ResourceFault::Cpu { cores }) => word("cpus", &cores),
        Some(ResourceFault::Memory { limit }) => word("memory", &limit),
        Some(ResourceFault::SlowAnswers { delay }) => word("delay", &delay),
        Some(ResourceFault::Clock { by_s }) => word("by", &format!("{by_s}s")),
        Some(ResourceFault::FullDisk(_) | ResourceFault::NoNetwork) | None => {}
    }
    if let Some(ttl) = step.ttl.filter(|_| step.fault != FaultKind::Revoke) {
        word("ttl", &ttl);
    }
    if let Some(count) = step.count {
        word("count", &count);
    }
    if let Some(heal_after) = step.heal_after {
        word("heal_after", &heal_after);
    }
    if let Some(rest) = step.rest {
        word("rest", &rest);
    }
    if step.hand_over == Some(HandOver::StepDown) {
        word("hand_over", &HandOver::StepDown.name());
    }
    if step.times > 1 {
        word("times", &step.times);
        word("every", &step.every);
    }
    if !step.when.is_due() {
        word("when", &step.when.name());
    }
    words
}

fn link_words(link: &LinkFault, word: &mut impl FnMut(&str, &dyn Display)) {
    if link.between != Between::Peers {
        word("between", &link.between.name());
    }
    let impairment = &link.impairment;
    if impairment.cut == Some(Cut::Reject) {
        word("how", &"reject");
    }
    if let Some(flap) = link.flap {
        word("flap", &flap);
    }
    for (key, span) in [("delay", impairment.delay), ("spread", impairment.spread)] {
        if span != Span::default() {
            word(key, &span);
        }
    }
    if impairment.loss > 0.0 {
        word("loss", &Share(impairment.loss));
    }
    if let Some(bytes_per_s) = impairment.bytes_per_s {
        word("bandwidth", &ByteRate(bytes_per_s));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::builtin::path_of;
    use crate::{find_scenarios, load_scenario, scenario_from_text, with_faults_drawn};
    use std::path::Path;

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
            let scenario = with_faults_drawn(&load_scenario(&path).unwrap(), 42);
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
