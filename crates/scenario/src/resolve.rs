//! Turns a scenario file into a checked scenario with all defaults filled in.

use crate::blueprint_file::find_blueprint_at;
use crate::cluster_spec::{ClusterSpec, fit_blueprint, fit_scenario};
use crate::diagnostic::{Diagnostic, ScenarioErrors};
use crate::error_collector::{ErrorCollector, check_all, optional};
use crate::misleading_characters::name_in_errors;
use crate::raw::{RawRecovery, RawScenario};
use crate::source_file::Source;
use crate::validate::client_path;
use crate::validate::rule::RuleSet;
use crate::validate::{
    abort, action, alert, assertion, audit, certificate, database, expect, fill, load, members, non_voters,
    overrides, random, seal, sites, storage, timeline,
};
use crate::yaml::Text;
use crate::{detect_server_config, random_timeline, server_config, yaml};
use std::path::{Path, PathBuf};
use vaultquake_model::{
    Action, ActionKind, Blueprint, Deployment, InvariantId, Load, Membership, RandomFaults, Recovery,
    RestoreInto, Scenario, ScenarioFeatures, ServerConfig, ServerTuning, Span, Step,
};

const WARM_UP_DEFAULT: Span = Span::from_secs(3);
const STEADY_DEFAULT: Span = Span::from_secs(10);
const WITHIN_DEFAULT: Span = Span::from_secs(60);
const HOLD_DEFAULT: Span = Span::from_secs(5);
/// The maximum that the load chooses by itself.
const KEYS_MAX: u32 = 20_000;
/// How long nodes retain metrics, as documented.
const RETENTION: Span = Span::from_secs(30);
/// A longer run is more likely a typing mistake, and needs the housekeeping of `--for`.
const RUN_LENGTH_MAX: Span = Span::from_secs(2 * 3600);
const REQUESTS_MAX: f64 = 20e6;

/// Reads a scenario file and the blueprint that it names.
///
/// # Errors
/// All errors in both files that could be found.
pub fn load_scenario(path: &Path) -> Result<Scenario, ScenarioErrors> {
    load_scenario_given(path, None, None)
}

/// Like [`load_scenario`], with what the command line puts in place of what the files name. `rules` decide
/// the verdict.
pub fn load_scenario_given(
    path: &Path,
    cluster: Option<&ClusterSpec>,
    rules: Option<&RuleSet>,
) -> Result<Scenario, ScenarioErrors> {
    resolve(&Source::read(path)?, cluster, rules)
}

/// Like [`load_scenario`], with this configuration in place of the one that the file may name.
pub fn load_scenario_with(path: &Path, config: &ServerConfig) -> Result<Scenario, ScenarioErrors> {
    load_scenario_given(
        path,
        Some(&ClusterSpec { config: Some(config.clone()), ..ClusterSpec::default() }),
        None,
    )
}

/// Like [`load_scenario`], from text. `path` is named in errors, and the blueprint's path is relative to it.
pub fn scenario_from_text(path: &Path, text: &str) -> Result<Scenario, ScenarioErrors> {
    resolve(&Source::from_bytes(path, text.as_bytes().to_vec())?, None, None)
}

fn resolve(
    source: &Source,
    cluster: Option<&ClusterSpec>,
    rules: Option<&RuleSet>,
) -> Result<Scenario, ScenarioErrors> {
    let mut scenario = name_in_errors(source, |source| parse_and_check(source, cluster, rules))?;
    if rules.is_some() {
        alert::let_them_decide(&mut scenario);
    }
    scenario.note_own_files();
    Ok(scenario)
}

fn parse_and_check(
    source: &Source,
    cluster: Option<&ClusterSpec>,
    rules: Option<&RuleSet>,
) -> Result<Scenario, ScenarioErrors> {
    detect_server_config::refuse(source, "scenario", "leader-kill")?;
    refuse_other_kinds(source)?;
    let mut raw: RawScenario = yaml::parse_with_hints(source, crate::examples::SCENARIO)?;
    crate::validate::maintenance::drain_means_the_balancer(&mut raw);
    let mut checker = ErrorCollector::new(source);
    checker.folder = working_folder(source, &raw);
    let scenario = check(&mut checker, &mut raw, cluster, rules);
    checker.finish(scenario)
}

pub(crate) fn working_folder(source: &Source, raw: &RawScenario) -> PathBuf {
    match raw.folder.as_ref().map(|text| Path::new(&text.value)) {
        Some(folder) if crate::builtin::shipped_name(folder).is_some() => folder.to_owned(),
        Some(folder) => source.folder().join(folder),
        None => source.folder().to_owned(),
    }
}

/// Checked first. In a file of another kind, every key would be reported as unknown.
fn refuse_other_kinds(source: &Source) -> Result<(), Diagnostic> {
    if let Some(nodes) = yaml::listed_nodes(source) {
        let help = "use it with a scenario: `vaultquake run SCENARIO --backend attach --cluster FILE`";
        let message = "this is an attach file, not a scenario";
        return Err(source.at(nodes.referenced, message.into(), help.into()));
    }
    if yaml::has_rules(source) {
        let help = "use it with a scenario: `vaultquake run SCENARIO --rules FILE`";
        return Err(Diagnostic::of_file(
            &source.path,
            "these are rules for Prometheus, not a scenario",
            help,
        ));
    }
    let Some(kind) = yaml::declared_kind(source) else { return Ok(()) };
    let (message, help) = match kind.value.as_str() {
        "scenario" => return Ok(()),
        other @ ("blueprint" | "suite") => {
            (format!("this file is a {other}, not a scenario"), "name a scenario, or a folder of them".into())
        }
        other => {
            let known = ["scenario", "blueprint", "suite"];
            (format!("unknown kind `{}`", yaml::shorten(other)), crate::suggest::suggest(other, known))
        }
    };
    Err(source.at(kind.referenced, message, help))
}

fn check(
    checker: &mut ErrorCollector,
    raw: &mut RawScenario,
    cluster: Option<&ClusterSpec>,
    rules: Option<&RuleSet>,
) -> Option<Scenario> {
    let name = checker.kebab_case(&raw.name, "name");
    let summary = checker.not_blank(&raw.summary, "summary");
    let (mut blueprint, extras) =
        find_blueprint_at(checker, &raw.blueprint).map_err(|errors| checker.absorb(errors)).ok().unzip();
    if let Some((cluster, blueprint)) = cluster.zip(blueprint.as_mut()) {
        fit_blueprint(checker, cluster, raw, blueprint);
    }
    let stated_sites = sites::read(checker, raw, cluster.and_then(|cluster| cluster.sites.as_ref()));
    if let Some(Some(stated)) = &stated_sites {
        sites::resolve_targets(checker, raw, stated);
    }
    let raw = &*raw;
    let mut extras = extras.unwrap_or_default();
    let alerts = alert::of_scenario(checker, raw.alerts.as_ref(), rules, blueprint.as_mut(), &mut extras);
    let sealed = seal::put_in_place(checker, raw.seal.as_ref(), blueprint.as_mut());
    let config = cluster.and_then(|cluster| cluster.config.as_ref());
    let config = server_config::put_in_place(checker, raw, config, blueprint.as_mut());
    let sealed = sealed.filter(|()| config.is_some());
    let audited = audit::put_in_place(checker, raw.audit.as_ref(), blueprint.as_mut());
    let replaced = overrides::put_in_place(checker, raw, blueprint.as_mut());
    // With errors in what the scenario replaces, nothing is checked against the blueprint's own values.
    let tested = replaced.as_ref().and(blueprint.as_ref());
    let nodes = tested.map(|blueprint| blueprint.nodes);
    let sites = stated_sites.and_then(|stated| sites::check(checker, raw, stated.as_ref(), nodes));
    let seed = checker.optional_number(raw.seed.as_ref(), 0..=u64::MAX);
    let server = server(checker, raw);
    let load = load::check(checker, &raw.load, tested);
    let keys = optional(&raw.keys, |text| fill::number_below_a_fill(checker, text, KEYS_MAX, "secrets"));
    let fill = fill::check(checker, raw.fill.as_ref());
    let warm_up = checker.span_or(raw.warm_up.as_ref(), WARM_UP_DEFAULT);
    let steady = steady(checker, raw, load.as_deref());
    let Disturbances { timeline, actions, random, possible } = disturbances(checker, raw, nodes);
    no_faults_beside_a_ramp(checker, raw, load.as_deref());
    let recovery = recovery(checker, raw.recovery.as_ref());
    let abort_when = abort::outage(checker, raw.abort_when.as_ref(), load.as_deref());
    let abort_on_errors =
        raw.abort_when.as_ref().map(|raw| abort::error_limits(checker, &raw.value, load.as_deref()));
    let autopilot = members::autopilot(checker, raw.autopilot.as_ref());
    let non_voters = non_voters::check(checker, &raw.non_voters, nodes);
    let features = ScenarioFeatures {
        blueprint: tested,
        load: load.as_deref(),
        timeline: possible.as_deref(),
        shares_keys: raw.keys.is_some(),
        scales_leases: raw.lease_ttl.is_some(),
        watches_alerts: raw.alerts.is_some() || rules.is_some(),
        has_actions: actions.as_deref().is_none_or(|actions| !actions.is_empty()),
        changes_settings: actions.as_deref().is_none_or(changes_settings),
        runs_clients: !raw.clients.is_empty(),
        runs_applications: !raw.applications.is_empty(),
    };
    let has_only_loads = !features.runs_applications && !features.runs_clients;
    let known_load = if has_only_loads { load.as_deref() } else { None };
    let lease_ttl = database::lease_ttl(checker, raw.lease_ttl.as_ref(), known_load);
    check_steps_fit(
        checker,
        raw,
        blueprint.as_ref(),
        config.as_ref().and_then(Option::as_ref),
        sealed.is_some(),
        audited.is_some(),
    );
    let expect = expect::check(checker, &raw.expect, &features);
    let own_expectations =
        assertion::check(checker, &raw.expect.value.assertions, members::with_joining(nodes, raw.steps()));
    check_restore_into(checker, raw.recovery.as_ref(), expect.as_deref());
    let shows = expect::shown_violations(checker, raw.shows.as_deref().unwrap_or_default());
    let tags = tags(checker, raw);
    let client_path = client_path::check(
        checker,
        raw,
        tested,
        recovery.as_ref().map(|it| it.within),
        matches!(config, Some(Some(_))),
    );
    let alerts = alerts?;
    let mut server = sealed.and(audited).and(server)?;
    server.metrics_retention = alerts.as_ref().map(|watch| Span(RETENTION.0.mul_f64(watch.scale)));
    let client_path = client_path?;
    let membership = Membership { autopilot, spare_nodes: 0, non_voters };
    let deployment = Deployment {
        client_path,
        membership,
        rules: extras,
        abort_on_errors: abort_on_errors.unwrap_or_default(),
        fill: fill?,
        shows: shows?,
        ..Deployment::default()
    };
    let mut scenario = Scenario {
        name: name?,
        summary: summary?,
        blueprint: blueprint?,
        replaced: replaced?,
        blueprint_file: blueprint_file(checker, &raw.blueprint),
        seed: seed?,
        server,
        deployment,
        load: load?,
        keys: keys?,
        lease_ttl: lease_ttl?,
        warm_up: warm_up?,
        steady: steady?,
        timeline: timeline?,
        actions: actions?,
        random: random?,
        recovery: recovery?,
        alerts,
        abort_when: abort_when?,
        expect: expect?,
        own_expectations: own_expectations?,
        tags: tags?,
    };
    if let Some(sites) = sites? {
        sites::put_in_place(raw, sites, &mut scenario);
    }
    scenario.hold_faults_for_slow_observers();
    seal::changes_fit(checker, raw, &scenario);
    crate::validate::token_ttl::of_database_load(&mut scenario);
    scenario.blueprint.approle =
        crate::validate::token_ttl::applied_to(scenario.blueprint.approle.clone(), &scenario);
    storage::put_in_place(checker, raw, &mut scenario)?;
    server_config::tune(&mut scenario, config?);
    scenario.deployment.hosts = server_config::hosts(checker, raw, scenario.blueprint.nodes)?;
    let is_built_in = crate::builtin::shipped_files().any(|(_, text)| *text == *checker.source.text);
    if let Some(Err(error)) = cluster.map(|cluster| fit_scenario(cluster, &mut scenario, is_built_in)) {
        checker.error(&raw.name, error.to_string(), "");
    }
    crate::validate::maintenance::complete(checker, raw, &mut scenario);
    crate::validate::application::fits(checker, raw, &scenario);
    non_voters::steps_fit(checker, raw, &scenario);
    storage::fits(checker, raw, &scenario);
    check_size(checker, raw, &scenario);
    Some(scenario)
}

/// What happens to the cluster during a run. A part with errors is `None`.
struct Disturbances {
    timeline: Option<Vec<Step>>,
    actions: Option<Vec<Action>>,
    random: Option<Option<RandomFaults>>,
    /// The steps of the timeline, or all that may be drawn.
    possible: Option<Vec<Step>>,
}

fn disturbances(checker: &mut ErrorCollector, raw: &RawScenario, nodes: Option<u8>) -> Disturbances {
    let timeline = timeline::check(checker, raw.steps(), nodes);
    let actions = action::check(checker, raw, members::with_joining(nodes, raw.steps()));
    let random = random::check(checker, raw.random.as_ref(), raw.timeline.is_some(), nodes);
    // The faults are not drawn yet, so all possible ones are checked.
    let possible = match &random {
        Some(Some(random)) => Some(random_timeline::possible(random)),
        Some(None) => timeline.clone(),
        None => None,
    };
    Disturbances { timeline, actions, random, possible }
}

fn changes_settings(actions: &[Action]) -> bool {
    actions.iter().any(|action| matches!(action.deed, ActionKind::Settings(_)))
}

/// Checks that the blueprint has the database, seal and audit devices that the steps need.
fn check_steps_fit(
    checker: &mut ErrorCollector,
    raw: &RawScenario,
    blueprint: Option<&Blueprint>,
    config: Option<&ServerConfig>,
    knows_seal: bool,
    knows_audit: bool,
) {
    database::needs_one(checker, blueprint, raw);
    certificate::need_tls(checker, blueprint, config, raw);
    // If the seal is unknown, the steps cannot be checked against it.
    if knows_seal && let Some(blueprint) = blueprint {
        seal::fits(checker, blueprint.seal.kind, config, raw);
    }
    audit::fits(checker, if knows_audit { blueprint } else { None }, raw);
}

fn blueprint_file(checker: &ErrorCollector, text: &Text) -> Option<PathBuf> {
    let folder = checker.source.folder();
    if text.value.contains('/') { Some(folder.join(&text.value)) } else { None }
}

fn server(checker: &mut ErrorCollector, raw: &RawScenario) -> Option<ServerTuning> {
    let text = raw.server.as_ref().and_then(|server| server.performance_multiplier.as_ref());
    let performance_multiplier = checker.optional_number(text, 1..=10)?;
    let trailing_logs = checker
        .optional_number(raw.server.as_ref().and_then(|server| server.trailing_logs.as_ref()), 1..=100_000)?;
    let open_metrics = raw.server.as_ref().and_then(|server| server.open_metrics).unwrap_or_default();
    Some(ServerTuning { performance_multiplier, trailing_logs, open_metrics, ..ServerTuning::default() })
}

fn steady(checker: &mut ErrorCollector, raw: &RawScenario, load: Option<&[Load]>) -> Option<Span> {
    let ramp = load.and_then(|load| load.iter().find_map(|load| load.rate.ramp_length()));
    match (&raw.steady, ramp) {
        (Some(text), Some(length)) => {
            let help = format!("remove `steady`: the ramp takes its place and lasts up to {length}");
            checker.reject(text, "`steady` cannot be combined with a ramp", help)
        }
        (None, ramp) => Some(ramp.unwrap_or(STEADY_DEFAULT)),
        (Some(text), None) => checker.positive_span(text, "an undisturbed phase is needed for comparison"),
    }
}

fn no_faults_beside_a_ramp(checker: &mut ErrorCollector, raw: &RawScenario, load: Option<&[Load]>) {
    let has_ramp = load.is_some_and(|load| load.iter().any(|line| line.rate.ramp_length().is_some()));
    if !has_ramp {
        return;
    }
    let help = |key: &str| format!("faults need a load with a fixed rate; use one, or remove {key}");
    if let Some(action) = raw.actions().first() {
        let help = "actions need a load with a fixed rate; use one, or remove the actions";
        checker.error(action, "an action cannot be combined with a ramp", help);
    }
    match (raw.steps().first(), &raw.random) {
        (Some(step), _) => {
            checker.error(step, "a fault cannot be combined with a ramp", help("the timeline"))
        }
        (None, Some(random)) => {
            checker.error(random, "faults cannot be combined with a ramp", help("`random`"))
        }
        (None, None) => {}
    }
}

fn recovery(checker: &mut ErrorCollector, raw: Option<&RawRecovery>) -> Option<Recovery> {
    let within = match raw.and_then(|raw| raw.within.as_ref()) {
        None => Some(WITHIN_DEFAULT),
        Some(text) => checker.positive_span(text, "no cluster recovers immediately"),
    };
    let hold = match raw.and_then(|raw| raw.hold.as_ref()) {
        None => Some(HOLD_DEFAULT),
        Some(text) => {
            checker.positive_span(text, "requests after the recovery are needed to show that it lasts")
        }
    };
    let restore_into = match raw.and_then(|raw| raw.restore_into.as_ref()) {
        None => Some(RestoreInto::default()),
        Some(text) => checker.variant(text, "number of nodes", &RestoreInto::ALL, RestoreInto::name),
    };
    Some(Recovery { within: within?, hold: hold?, restore_into: restore_into? })
}

fn check_restore_into(checker: &mut ErrorCollector, raw: Option<&RawRecovery>, expect: Option<&[String]>) {
    let restored = raw.and_then(|raw| raw.restore_into.as_ref());
    let is_expected = |expect: &[String]| expect.iter().any(|id| id == InvariantId::SnapshotEqual.name());
    if let (Some(text), Some(expect)) = (restored, expect)
        && !is_expected(expect)
    {
        let help =
            "expect `snapshot-equal`, which takes a snapshot and restores it, or remove `restore_into`";
        checker.error(text, "`restore_into` needs a snapshot", help);
    }
}

fn tags(checker: &mut ErrorCollector, raw: &RawScenario) -> Option<Vec<String>> {
    let tags = raw.tags.as_deref().unwrap_or_default();
    checker.no_duplicates(tags, "tag");
    check_all(tags, |tag| checker.kebab_case(tag, "tag"))
}

/// Limits for the whole run: its maximum duration and the number of requests.
fn check_size(checker: &mut ErrorCollector, raw: &RawScenario, scenario: &Scenario) {
    let length = longest_run(scenario);
    if length > RUN_LENGTH_MAX {
        let help = format!(
            "at most {RUN_LENGTH_MAX} is allowed for warm_up, steady, timeline and recovery together; use \
             `vaultquake run --for` or `--repeat` for more"
        );
        checker.error(&raw.name, format!("this run would take up to {length}"), help);
        return;
    }
    let rate: f64 = scenario.load.iter().map(|load| load.rate.highest()).sum();
    let requests = rate * length.0.as_secs_f64();
    if requests > REQUESTS_MAX {
        let help =
            format!("at most {} million are possible; use a shorter run or a lower rate", REQUESTS_MAX / 1e6);
        checker.error(
            &raw.load,
            format!("this run would make up to {:.0} million requests", requests / 1e6),
            help,
        );
    }
}

/// Includes the maximum time for recovery.
fn longest_run(scenario: &Scenario) -> Span {
    let recovery = scenario.recovery.within.0 + scenario.recovery.hold.0;
    let disturbed = random_timeline::fault_phase(scenario).map(|faults| faults.0 + recovery);
    Span(scenario.warm_up.0 + scenario.steady.0 + disturbed.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::overrides;
    use vaultquake_model::{Arrivals, FaultKind, RatePlan, Target};

    const LOAD: &str = "name: x\nsummary: It holds.\nblueprint: alphapulse\nload:\n  \
                        - { workload: kv2.write, route: leader, rate: 20/s }\nexpect: [no-lost-writes]\n";

    fn parse(more: &str) -> Result<Scenario, ScenarioErrors> {
        scenario_from_text(Path::new("x.yaml"), &format!("{LOAD}{more}"))
    }

    #[test]
    fn every_default_is_filled_in() {
        let scenario = parse("timeline: [{ at: 1s, restart: follower }]\n").unwrap();
        assert_eq!(scenario.warm_up, Span::from_secs(3));
        assert_eq!(scenario.steady, Span::from_secs(10));
        assert_eq!(
            scenario.recovery,
            Recovery {
                within: Span::from_secs(60),
                hold: Span::from_secs(5),
                restore_into: RestoreInto::One
            }
        );
        assert_eq!(scenario.server.performance_multiplier, None);
        assert_eq!((scenario.abort_when, scenario.tags), (None, vec![]));
        assert_eq!(scenario.load[0].arrivals, Arrivals::Constant);
        let step = &scenario.timeline[0];
        assert_eq!((step.heal_after, step.times), (Some(Span::from_secs(1)), 1));
    }

    #[test]
    fn a_ramp_replaces_the_steady_phase() {
        let text = LOAD
            .replace("20/s", "{ from: 100/s, to: 300/s, step: 100/s, every: 4s }")
            .replace("no-lost-writes", "throughput.knee");
        let scenario = scenario_from_text(Path::new("x.yaml"), &text).unwrap();
        assert_eq!(scenario.steady, Span::from_secs(12));
        assert!(matches!(scenario.load[0].rate, RatePlan::Ramp { .. }));
    }

    #[test]
    fn steps_are_sorted_and_may_overlap_only_on_different_nodes() {
        let step = |at: u8, node: &str| format!("  - {{ at: {at}s, pause: {node}, heal_after: 10s }}\n");
        let two = parse(&format!("timeline:\n{}{}", step(5, "n1"), step(0, "n2"))).unwrap();
        assert_eq!(two.timeline.iter().map(|step| step.at.as_ms() as u32).collect::<Vec<_>>(), [0, 5_000]);
        for (first, second) in [("n1", "n1"), ("leader", "n1"), ("leader", "follower")] {
            let errors = parse(&format!("timeline:\n{}{}", step(0, first), step(5, second))).unwrap_err();
            assert!(errors.to_string().contains("is still active"), "{errors}");
        }
        // An expiry disturbs no node.
        parse(&format!("timeline:\n{}  - {{ at: 1s, expire: token, ttl: 5s }}\n", step(0, "leader")))
            .unwrap();
    }

    #[test]
    fn a_fault_may_lie_inside_a_wrong_clock() {
        let with = |step| {
            parse(&format!("timeline: [{{ at: 0s, clock: n2, by: 5m, heal_after: 20s }}, {{ {step} }}]\n"))
        };
        with("at: 1s, kill: n2, heal_after: 5s").unwrap();
        for step in [
            "at: 0s, kill: n2, heal_after: 5s",
            "at: 1s, kill: n2, heal_after: 19s",
            "at: 1s, kill: n2",
            "at: 1s, clock: all, by: 1m, heal_after: 5s",
        ] {
            assert!(with(step).unwrap_err().to_string().contains("is still active"), "{step}");
        }
    }

    #[test]
    fn a_fault_can_hit_several_nodes_at_once() {
        let hit = |target: &str| {
            let scenario = parse(&format!("timeline: [{{ at: 0s, kill: {target}, heal_after: 5s }}]\n"));
            scenario.unwrap().timeline[0].target.clone()
        };
        assert_eq!(hit("[leader, follower]"), Target::Several(vec![Target::Leader, Target::Follower]));
        assert_eq!(hit("[follower, follower]"), Target::from("follower+follower"));
        assert_eq!(hit("[n1, n3]"), Target::from("n1+n3"));
        assert_eq!(hit("[leader]"), Target::Leader);
        let step = |at: u8, nodes: &str| format!("  - {{ at: {at}s, pause: {nodes}, heal_after: 10s }}\n");
        parse(&format!("timeline:\n{}{}", step(0, "[n1, n3]"), step(5, "n2"))).unwrap();
        let errors = parse(&format!("timeline:\n{}{}", step(0, "[n1, n3]"), step(5, "n3"))).unwrap_err();
        assert!(errors.to_string().contains("is still active"), "{errors}");
    }

    #[test]
    fn only_a_cluster_with_a_minority_can_lose_it() {
        for fault in ["kill", "stop", "pause", "restart", "isolate"] {
            let scenario = parse(&format!("timeline: [{{ at: 0s, {fault}: minority, heal_after: 5s }}]\n"));
            assert_eq!(scenario.unwrap().timeline[0].target, Target::Minority, "{fault}");
        }
        let folder = tempfile::tempdir().unwrap();
        let two =
            include_str!("../shipped/blueprints/alphapulse.yaml").replace("\nnodes: 3\n", "\nnodes: 2\n");
        std::fs::write(folder.path().join("two.yaml"), two).unwrap();
        let text = LOAD.replace("alphapulse", "./two.yaml")
            + "timeline: [{ at: 0s, kill: minority, heal_after: 5s }]\n";
        let errors = scenario_from_text(&folder.path().join("x.yaml"), &text).unwrap_err().to_string();
        assert!(errors.contains("a blueprint of 2 nodes has no minority"), "{errors}");
    }

    #[test]
    fn changed_settings_are_listed() {
        let more = "server: { performance_multiplier: 1 }\ntimeline: [{ at: 0s, expire: lease, ttl: 5s }]\n";
        let scenario = parse(more).unwrap();
        assert_eq!(scenario.timeline[0].fault, FaultKind::Expire);
        assert_eq!(
            overrides(&scenario),
            ["performance_multiplier 1, the server's default is 5", "lease TTL 1h, tested at 5s"]
        );
        assert_eq!(overrides(&parse("server: { performance_multiplier: 5 }\n").unwrap()), [""; 0]);
        let few = parse("server: { trailing_logs: 100 }\n").unwrap();
        assert_eq!(few.server.trailing_logs, Some(100));
        assert_eq!(overrides(&few), ["trailing_logs 100, the server's default is 10000"]);
    }

    #[test]
    fn large_files_folders_and_missing_files_are_refused() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("big.yaml");
        std::fs::write(&path, "# x\n".repeat(300_000)).unwrap();
        assert!(load_scenario(&path).unwrap_err().to_string().contains("larger than 1 MiB"));
        assert!(load_scenario(folder.path()).unwrap_err().to_string().contains("not a file"));
        let missing = load_scenario(&folder.path().join("bigg.yaml")).unwrap_err().to_string();
        assert!(missing.contains("there is no such file") && missing.contains("big.yaml`?"), "{missing}");
    }
}
