//! Describes a scenario for `vaultquake validate`: what will happen when, and what is judged.

use crate::{overrides, random_timeline};
use vaultquake_model::{
    ACTIONS_ROW, Action, ActionKind, Actor, Arrivals, Assertion, BackendKind, Connections, Criterion,
    FaultKind, HandOver, InvariantId, LoadOptions, ObjectiveId, Quorum, RandomFaults, RatePlan, Repair,
    Scenario, Seal, SealKind, Span, SpanRange, Step, Target, When, is_exercised, is_invalidated_by_restore,
};

/// How much of a plan is shown.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Detail {
    /// About one screen.
    Outline,
    Full,
}

/// Several lines of plain text, each with a line break at the end. Times count from the moment at which the
/// cluster is ready.
pub fn describe(scenario: &Scenario) -> String {
    describe_in(Detail::Full, scenario)
}

pub fn describe_in(detail: Detail, scenario: &Scenario) -> String {
    let mut text = format!("{}: {}\n", scenario.name, scenario.summary);
    let mut add = |heading, entries| text += &section(detail, heading, entries);
    add("cluster", cluster(scenario));
    add("sites", scenario.deployment.sites.iter().map(|sites| sites.words()).collect());
    let paths = scenario.deployment.config.iter().flat_map(|config| &config.paths);
    add("server configuration", paths.map(|path| path.display().to_string()).collect());
    add("phases", phases(scenario));
    let mut loads: Vec<String> = (0..scenario.load.len()).map(|index| load(scenario, index)).collect();
    loads.extend(scenario.keys.map(|keys| format!("all loads share {keys} secrets")));
    add("load", loads);
    let path = &scenario.deployment.client_path;
    add("balancers", crate::emit::client_path::balancers(path));
    add("clients", crate::emit::client_path::clients(path));
    let applications =
        path.applications.iter().map(|it| format!("{}: {} via {}", it.id, it.program.command[0], it.route));
    add("applications", applications.collect::<Vec<_>>());
    add("timeline", timeline(scenario));
    add("random faults", scenario.random.as_ref().map(random).unwrap_or_default());
    add("alerts", alerts(scenario));
    let (gating, shown) = judged(scenario, detail);
    add("expected (decides the verdict)", gating);
    if detail == Detail::Outline {
        return text + "-v also shows what else is judged, and what differs from the blueprint\n";
    }
    add("also judged and shown", shown);
    add("overrides", overrides(scenario));
    let deviations = scenario.deviations_that_apply().into_iter();
    let deviations =
        deviations.map(|d| format!("{}\n  tested: {}\n  why: {}", d.documented, d.tested, d.why));
    add("differences from the document", deviations.collect());
    text
}

/// A heading with its lines. Empty if there are no lines.
pub fn section(detail: Detail, heading: &str, entries: Vec<String>) -> String {
    const OUTLINE_LINES_MAX: usize = 8;
    let mut lines: Vec<_> =
        entries.iter().flat_map(|entry| entry.lines()).map(|line| format!("  {line}\n")).collect();
    if detail == Detail::Outline && lines.len() > OUTLINE_LINES_MAX {
        let hidden = lines.split_off(OUTLINE_LINES_MAX - 1).len();
        lines.push(format!("  and {hidden} more, which -v shows\n"));
    }
    let gap = if detail == Detail::Full { "\n" } else { "" };
    if lines.is_empty() { String::new() } else { format!("{gap}{heading}\n{}", lines.concat()) }
}

fn cluster(scenario: &Scenario) -> Vec<String> {
    let blueprint = &scenario.blueprint;
    let source = if scenario.deployment.borrows_blueprint {
        "without its promises, because the scenario has your files"
    } else {
        &blueprint.source
    };
    let tls = match (blueprint.tls.enabled, blueprint.tls.min_version.as_str()) {
        (false, _) => "without TLS",
        (true, "tls13") => "TLS 1.3 only",
        (true, _) => "TLS 1.2 or newer",
    };
    let Seal { kind, shares, threshold } = &blueprint.seal;
    let seal = match kind {
        SealKind::Shamir => format!("Shamir seal ({threshold} of {shares} key shares)"),
        _ => format!("{} seal ({threshold} of {shares} recovery key shares)", scenario.seal_name()),
    };
    let nodes = if scenario.non_voters().is_empty() {
        format!("{} nodes", blueprint.nodes)
    } else {
        scenario.describe_nodes()
    };
    vec![
        format!("blueprint {} ({source})", blueprint.name),
        format!("{nodes}, {seal}, {tls}, {} tenants", blueprint.tenants),
    ]
}

fn phases(scenario: &Scenario) -> Vec<String> {
    let steady_from = scenario.warm_up;
    let steady_to = Span(steady_from.0 + scenario.steady.0);
    let mut lines = vec![
        format!("{:<10} {:>7} to {:<7} nothing is judged", "warm-up", Span::default(), steady_from),
        format!("{:<10} {:>7} to {:<7} {}", "steady", steady_from, steady_to, describe_steady(scenario)),
    ];
    if let Some(faults) = random_timeline::fault_phase(scenario) {
        let fault_to = Span(steady_to.0 + faults.0);
        let each = scenario.timeline.iter().any(|step| step.target == Target::Each);
        let heading =
            match scenario.random.is_some() || scenario.timeline.iter().any(|step| !step.when.is_due()) {
                true => "estimate: each fault waits for the cluster",
                false if each => "minimum: each node waits for the cluster",
                false => "the timeline below",
            };
        lines.push(format!("{:<10} {:>7} to {:<7} {heading}", "fault", steady_to, fault_to));
        lines.push(format!(
            "{:<10} {:>7} to {:<7} maximum; ends when every voter is healthy, then {} more of load",
            "recovery",
            fault_to,
            Span(fault_to.0 + scenario.recovery.within.0),
            scenario.recovery.hold
        ));
    }
    if let Some(abort) = &scenario.abort_when {
        lines.push(format!("the run stops early when no write is acknowledged for {}", abort.outage));
    }
    for (requests, limit) in scenario.deployment.abort_on_errors.named() {
        lines.extend(
            limit.map(|limit| format!("the run stops early when more than {limit} % of the {requests} fail")),
        );
    }
    lines
}

fn describe_steady(scenario: &Scenario) -> &'static str {
    if scenario.load.iter().any(|load| matches!(load.rate, RatePlan::Ramp { .. })) {
        "about: once a stage clearly fails, the ramp goes on in smaller steps"
    } else {
        "undisturbed; latency is judged here"
    }
}

fn load(scenario: &Scenario, index: usize) -> String {
    let load = &scenario.load[index];
    let rate = match &load.rate {
        RatePlan::Constant(rate) => rate.to_string(),
        RatePlan::Ramp { stages, every } => {
            let ends = stages.first().zip(stages.last());
            let ends = ends.map_or(String::new(), |(first, last)| format!("from {first} to {last} "));
            format!("{ends}in {} stages of {every}", stages.len())
        }
    };
    let arrivals = match load.arrivals {
        Arrivals::Constant => "",
        Arrivals::Poisson => ", at random intervals (Poisson)",
    };
    let connections = match load.connections {
        Connections::Kept => "",
        Connections::Fresh => ", each on a new connection",
    };
    let options = load_options(&load.options);
    format!("{:<26} {rate}{arrivals}{connections}{options}", scenario.load_name(index))
}

/// Without bodies, which may hold a password.
fn load_options(options: &LoadOptions) -> String {
    let mut text = options.size.map(|size| format!(", values of {size}")).unwrap_or_default();
    text.extend(options.token_ttl.map(|ttl| format!(", tokens with a TTL of {ttl}")));
    let Some(request) = &options.request else { return text };
    for setup in &request.setup {
        text += &format!("\n  before the load: write {}", setup.write);
    }
    let statuses: Vec<String> = request.statuses.iter().map(u16::to_string).collect();
    let statuses = if statuses.is_empty() { "2xx".to_owned() } else { statuses.join(" or ") };
    let field = request.returns.as_ref().map(|field| format!(" with {field}")).unwrap_or_default();
    let method = request.method.name();
    let bearer = request.bearer.name();
    format!("{text}\n  {method} {}, as {bearer}; must answer {statuses}{field}", request.path)
}

fn timeline(scenario: &Scenario) -> Vec<String> {
    let start = scenario.warm_up.0 + scenario.steady.0;
    let first = if scenario.replaces_versions() {
        Some(format!("{:>7}  snapshot, checked before any node is replaced", Span(start)))
    } else {
        None
    };
    let steps = scenario.timeline.iter().map(|step| (step.at, describe_step(step)));
    let actions = scenario.actions.iter().map(|action| (action.at, describe_action(action)));
    let mut entries: Vec<(Span, String)> = steps.chain(actions).collect();
    entries.sort_by_key(|(at, _)| *at);
    let entries =
        entries.into_iter().map(|(at, description)| format!("{:>7}  {description}", Span(start + at.0)));
    first.into_iter().chain(entries).collect()
}

fn describe_action(action: &Action) -> String {
    let mut text = action.words();
    if action.actor == Actor::Operator {
        text.push_str(", as operator");
    }
    text += &format!(", through {}", action.node);
    text.extend(action.status.map(|status| format!("; must answer {status}")));
    match (&action.deed, action.within) {
        (ActionKind::Settings(_), Some(within)) => {
            text += &format!("; every node must answer correctly within {within}")
        }
        (_, Some(within)) => text += &format!("; repeated for up to {within} until it succeeds"),
        (_, None) => {}
    }
    text
}

fn describe_step(step: &Step) -> String {
    let mut text = format!("{} {}", step.fault, step.target);
    text.extend(step.link.as_ref().map(|link| format!(": {}", link.words())));
    text.extend(step.strain.as_ref().map(|strain| format!(": {}", strain.words())));
    text.extend(step.to.as_ref().map(|successor| format!(" to {successor}")));
    text.extend(step.to_seal.map(|seal| format!(" to the {} seal", seal.name())));
    if step.fault.takes("restart_sealed") && step.restart_sealed != Some(false) {
        text += ", then a restart of sealed nodes";
    }
    if step.source_runs {
        text += ", while the other cluster runs";
    }
    if step.renewed_on_disk {
        text += ", with a renewed one on disk";
    }
    text.extend(step.corruption.map(|corruption| format!(": {corruption}")));
    text.extend(step.count.map(|count| format!(": {count}")));
    text.extend(step.ttl.map(|ttl| format!(" with a TTL of {ttl}")));
    match (step.fault, step.heal_after, &step.target) {
        _ if step.stays_down() => {
            text.push_str(", never healed: without `heal_after` it stays down for good")
        }
        _ if step.corrupts_a_snapshot() => text.push_str(", which is then restored"),
        _ if step.corruption.is_some_and(|it| it.repair == Repair::Never) => {
            text.push_str(", never repaired")
        }
        (_, None, _) => {}
        (_, Some(after), _) if step.heal_on_failover => {
            text += &format!(", healed once another node acknowledges a write, at the latest after {after}")
        }
        (FaultKind::Restart, Some(after), Target::Each) => {
            text += &format!(", followers first, the leader last; each stays down for {after}")
        }
        (FaultKind::Restart, Some(after), _) => text += &format!(", down for {after}"),
        (FaultKind::Upgrade | FaultKind::Downgrade, Some(after), target) => {
            let order = if *target == Target::Each { ", followers first, the leader last" } else { "" };
            text += &format!("{order}; down for {after}");
        }
        (_, Some(after), Target::Each) => {
            text += &format!(", followers first, the leader last; each healed after {after}")
        }
        (_, Some(after), _) => text += &format!(", healed after {after}"),
    }
    if step.hand_over == Some(HandOver::StepDown) {
        text.push_str("; the leader steps down first");
    }
    text.extend(step.version.map(|version| format!("; {} version", version.name())));
    text.extend(step.balancer.map(|handling| format!("; balancer: {}", handling.name())));
    if let Some(rest) = step.rest {
        let before = if step.when == When::Due { "the next node" } else { "it" };
        text += &format!("; {rest} pause before {before}");
    }
    match step.when {
        When::Due => {}
        When::Led => text.push_str("; waits until the last fault is over and the cluster has a leader"),
        When::Whole => text.push_str("; waits until the last fault is over and every voter is healthy"),
    }
    text.extend(step.aim.map(|aim| format!("; aim: {}", aim.name())));
    if step.times > 1 {
        text += &format!("; {} times, every {}", step.times, step.every);
    }
    if !step.jitter.0.is_zero() {
        text += &format!("; up to {} later, chosen with the seed", step.jitter);
    }
    text
}

fn alerts(scenario: &Scenario) -> Vec<String> {
    let extras = &scenario.deployment.rules;
    let Some(watch) = &scenario.alerts else { return Vec::new() };
    let line = |rule: &vaultquake_model::AlertRule| match watch.fires.iter().find(|it| it.alert == rule.name)
    {
        Some(expected) => format!("{} must fire within {}", rule.name, expected.within),
        None if extras.any_may_fire => format!("{} may fire after the first fault", rule.name),
        None => format!("{} must not fire", rule.name),
    };
    scenario.blueprint.alerts.iter().map(line).collect()
}

fn random(random: &RandomFaults) -> Vec<String> {
    let list = |words: Vec<(String, u16)>| {
        let words: Vec<_> = words.into_iter().map(|(word, weight)| format!("{word} {weight}")).collect();
        words.join(", ")
    };
    let faults = random.faults.iter().map(|(kind, weight)| (kind.to_string(), *weight)).collect();
    let targets = random.targets.iter().map(|(target, weight)| (target.to_string(), *weight)).collect();
    let quorum = match random.quorum {
        Quorum::Keep => "the quorum is kept: each fault starts once every voter is healthy again",
        Quorum::MayBreak => "the quorum may break: each fault starts as soon as the cluster has a leader",
    };
    vec![
        format!(
            "for {}, one every {}, healed after {}",
            random.lasting,
            range(&random.every),
            range(&random.lasts)
        ),
        format!("chosen with the seed, by weight: {}", list(faults)),
        format!("targets, by weight: {}", list(targets)),
        quorum.to_owned(),
    ]
}

fn range(range: &SpanRange) -> String {
    if range.from == range.to { range.from.to_string() } else { format!("{} to {}", range.from, range.to) }
}

/// The rows that decide the verdict, and those that are only shown.
fn judged(scenario: &Scenario, detail: Detail) -> (Vec<String>, Vec<String>) {
    let actions = if scenario.actions.is_empty() {
        None
    } else {
        Some(format!("{ACTIONS_ROW:<19} every action succeeds, or gets the status that the timeline names"))
    };
    let expectations = scenario.own_expectations.iter().map(Assertion::words);
    let gating = scenario
        .expect
        .iter()
        .map(|id| promise(scenario, id, detail))
        .chain(actions)
        .chain(expectations)
        .collect();
    (gating, also_judged(scenario).iter().map(|id| promise(scenario, id, detail)).collect())
}

/// The ids of the rows that a run is designed to judge although the scenario does not expect them. Chance can
/// add one: a node that happens to be sealed when requests arrive is judged by `sealed-silent`.
pub fn also_judged(scenario: &Scenario) -> Vec<String> {
    let timeline =
        scenario.random.as_ref().map_or_else(|| scenario.timeline.clone(), random_timeline::possible);
    let scenario = Scenario { timeline, ..scenario.clone() };
    let promised = scenario.blueprint.objectives.iter().map(|objective| objective.id.as_str());
    let is_unpromised =
        |id: &ObjectiveId| id.criterion().limit_from_scenario && scenario.blueprint.objective(*id).is_none();
    promised
        .chain(ObjectiveId::ALL.into_iter().filter(is_unpromised).map(|id| id.name()))
        .chain(InvariantId::ALL.map(|id| id.name()))
        .filter(|id| !scenario.expects(id) && !is_invalidated_by_restore(&scenario, id))
        .filter(|id| is_exercised(&scenario, BackendKind::Process, id))
        .map(str::to_owned)
        .collect()
}

fn promise(scenario: &Scenario, id: &str, detail: Detail) -> String {
    let objective = scenario.blueprint.objectives.iter().find(|objective| objective.id == id);
    if let Some(objective) = objective
        && !scenario.is_unpromised(id)
    {
        let source = scenario.source_of_limit(objective);
        let quotation = if detail == Detail::Full && source == objective.source {
            objective.words.as_ref()
        } else {
            None
        };
        let quotation = quotation.map(|quotation| format!(": \"{quotation}\"")).unwrap_or_default();
        return format!("{id:<19} {:<11} {source}{quotation}", objective.target.to_string());
    }
    let meaning = Criterion::find(id).map_or("", |criterion| criterion.meaning);
    match ObjectiveId::from_name(id) {
        Some(ObjectiveId::RecoveryRedundancy | ObjectiveId::FailoverTakeover) => {
            format!("{id:<19} ≤ {:<9} {meaning}", scenario.recovery.within)
        }
        _ => format!("{id:<19} {meaning}"),
    }
}
