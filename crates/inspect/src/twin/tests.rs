//! Twins of small deployments, as far as the start of their servers.

use super::{Equipment, Sources, Twin, TwinFlags};
use crate::intake::running::Record;
use std::collections::BTreeSet;
use vaultquake_cluster::snapshot::{SealSeen, SnapshotSeen};
use vaultquake_core::cluster_description::ClusterDescription;
use vaultquake_core::options::LikeOptions;
use vaultquake_model::error::Result;
use vaultquake_model::{
    Connections, FaultKind, Placement, Route, Scenario, Server, Span, SuiteBackend, serialize_whole,
};
use vaultquake_run::runner::check_scenario;
use vaultquake_scenario::{find_named, load_scenario, shipped_files, with_faults_drawn};

const HAPROXY: &str = "listen vault\n  bind :8200\n  mode tcp\n  timeout connect 5s\n  timeout client 30s\n  \
                       timeout server 30s\n  option httpchk GET /v1/sys/health\n  server a a.example:8200 check inter 10s\n  \
                       server b b.example:8200 check inter 10s\n  server c c.example:8200 check inter 10s\n";
pub(super) const SHEET: &str = "kind: deployment\nserver: vault@1.21.4\nfailover: 20s\n";

pub(super) fn node(name: &str, storage: &str, seal: &str) -> (String, String) {
    let join = |peer| format!("retry_join {{ leader_api_addr = \"http://{peer}.example:8200\" }}\n");
    let options = match storage {
        "raft" => format!("path = \"/data\"\nnode_id = \"{name}\"\n{}", ["a", "b", "c"].map(join).concat()),
        "postgresql" => "connection_url = \"postgres://v:CANARY@db.example/v\"\nha_enabled = true\n".into(),
        _ => "ha_enabled = true\n".into(),
    };
    let seal = match seal {
        "shamir" => String::new(),
        kind => format!("seal \"{kind}\" {{\naddress = \"https://kms.example\"\ntoken = \"CANARY\"\n}}\n"),
    };
    let text = format!(
        "api_addr = \"http://{name}.example:8200\"\ncluster_addr = \"https://{name}.example:8201\"\n\
         storage \"{storage}\" {{\n{options}}}\nlistener \"tcp\" {{\naddress = \"0.0.0.0:8200\"\ntls_disable = true\n}}\n{seal}"
    );
    (format!("{name}.hcl"), text)
}

fn snapshot(seal: &str, voters: u8, version: &str) -> SnapshotSeen {
    let seal = Some(SealSeen { kind: seal.into(), threshold: 3 });
    SnapshotSeen {
        bytes: 1,
        sha256: String::new(),
        taken_at: None,
        seal,
        voters: Some(voters),
        versions: vec![version.into()],
    }
}

/// A folder with the files of three nodes.
pub(super) struct Team(tempfile::TempDir);

impl Team {
    pub(super) fn new(storage: &str, seal: &str) -> Self {
        let empty = Self(tempfile::tempdir().unwrap());
        ["a", "b", "c"]
            .map(|name| node(name, storage, seal))
            .iter()
            .fold(empty, |team, (name, text)| team.with(name, text))
    }

    fn usual(sheet: &str) -> Self {
        Self::new("raft", "shamir")
            .with("haproxy.cfg", HAPROXY)
            .with("vaultquake.yaml", &format!("{SHEET}{sheet}"))
    }

    pub(super) fn with(self, name: &str, text: &str) -> Self {
        std::fs::write(self.0.path().join(name), text).unwrap();
        self
    }

    fn flags(&self, like: &[&str]) -> TwinFlags {
        let like = like.iter().map(|name| self.0.path().join(name)).collect();
        TwinFlags { like: LikeOptions { like, env: None }, ..TwinFlags::default() }
    }

    pub(super) fn twin(&self) -> Result<Twin> {
        twin(self.flags(&[""]), None)
    }
}

fn twin(mut flags: TwinFlags, seen: Option<SnapshotSeen>) -> Result<Twin> {
    if seen.is_some() {
        flags.copy.snapshot = Some("prod.snap".into());
        flags.copy.keys = Some("keys".into());
    }
    let sources = Sources::read(flags).and_then(Sources::with_named_data).map_err(|error| error.why)?;
    sources.describe_on(
        || Equipment { has_haproxy: true, ..Equipment::of_this_machine() },
        seen.as_ref(),
        None,
    )
}

fn planned_on(backend: SuiteBackend, twin: &Twin, name: &str) -> Result<Scenario> {
    let path = find_named(&[name.into()]).unwrap().remove(0);
    let mut scenario = twin.load(&path, None)?.unwrap_or_else(|| load_scenario(&path).unwrap());
    twin.fit(&mut scenario, backend)?;
    let mut scenario = with_faults_drawn(&scenario, 1);
    check_scenario(&scenario).map_err(|error| error.to_string())?;
    twin.place(&mut scenario, backend == SuiteBackend::Process, &twin.named_server());
    Ok(scenario)
}

pub(super) fn planned(twin: &Twin, name: &str) -> Result<Scenario> {
    planned_on(SuiteBackend::Process, twin, name)
}

#[track_caller]
pub(super) fn assert_has(lines: &[String], part: &str) {
    assert!(lines.iter().any(|line| line.contains(part)), "{part}: {lines:?}");
}

#[test]
fn sites_name_their_nodes_as_the_files_do_and_the_first_leaders_site_is_lost() {
    let twin = Team::usual("sites: { east: [a, c.example], west: b, round_trip: 20ms }\n").twin().unwrap();
    let scenario = planned(&twin, "zone-lost").unwrap();
    assert_eq!(scenario.timeline[0].target.to_string(), "n1+n3");
    let yours = scenario.deployment.provenance.unwrap().yours.concat();
    assert!(yours.contains("the sites east (n1, n3) and west (n2), 20ms apart"), "{yours}");
    let unknown = Team::usual("sites: { east: [a, b], west: d, round_trip: 20ms }\n").twin().err().unwrap();
    let unknown = unknown.to_string();
    assert!(unknown.contains("vaultquake.yaml:") && unknown.contains("unknown node `d`"), "{unknown}");
}

#[test]
fn zones_are_apart_only_if_a_round_trip_is_stated() {
    let of = |sheet| planned(&Team::usual(sheet).twin().unwrap(), "leader-kill").unwrap().deployment;
    let stand_ins = of("zones: 3\n").provenance.unwrap().stand_ins;
    assert!(stand_ins.contains(&"no distance between your 3 zones (`sites`)".into()), "{stand_ins:?}");
    let sites = of("zones: 2\nsites: { round_trip: 2ms }\n").sites.unwrap();
    assert_eq!(sites.words(), "zone-1 (n1, n3) and zone-2 (n2), 2ms apart, with the clients in zone-1");
}

#[test]
fn the_load_takes_the_route_of_the_team_and_its_promise_decides() {
    let twin = Team::usual("unseal_takes: 15s\ncluster_name: acme\n").twin().unwrap();
    let scenario = planned(&twin, "leader-isolated").unwrap();
    let balanced = scenario.load.iter().filter(|load| load.route == Route::balancer());
    assert_eq!(
        balanced.map(|load| load.connections).collect::<Vec<_>>(),
        [Connections::Fresh, Connections::Kept]
    );
    for id in ["failover.mttr", "failover.rto.service:balancer"] {
        let limit = scenario.blueprint.objectives.iter().find(|objective| objective.id == id).unwrap().target;
        assert!(scenario.expects(id) && limit.value == 20.0, "{id}");
    }
    assert!(
        scenario.timeline[0].heal_after >= Some(Span::from_secs(55)),
        "the heal would end the balancer's outage"
    );
    assert_eq!(scenario.deployment.twin.unwrap().unseal_takes, Some(Span::from_secs(15)));
    assert_eq!(
        (twin.spec.server.unwrap(), scenario.deployment.provenance.unwrap().name),
        ("vault@1.21.4".into(), "acme".into())
    );
}

#[test]
fn what_did_not_run_is_never_called_yours() {
    let twin = Team::usual("").twin().unwrap();
    let mut scenario = planned(&twin, "leader-kill").unwrap();
    scenario.deployment.hosts.placement = Placement::Rewritten("of a test".into());
    let other = Server { product: "vault".into(), version: "2.0.1".into() };
    let rewritten = twin.provenance(&scenario, &other).unwrap();
    for part in ["1.21.4", "a.hcl and 2 more files", "haproxy.cfg"] {
        assert_has(&rewritten.stand_ins, part);
        assert!(!rewritten.yours.concat().contains(part), "{rewritten:?}");
    }
    for name in ["leader-kill-by-route", "steady/ramp"] {
        assert_has(
            &planned(&twin, name).unwrap().deployment.provenance.unwrap().stand_ins,
            "own routes, not HAProxy",
        );
    }
}

#[test]
fn a_scenario_that_makes_no_sense_is_left_out_with_its_reason() {
    for (sheet, name, reason) in [
        ("", "kms-away-one-node", "unsealed with key shares"),
        ("", "postgresql-leader-kill", "the cluster has Raft"),
        ("", "expired-leader", "TLS"),
        ("", "pod-evicted", "Kubernetes"),
        ("nodes: 1\n", "leader-kill", "has one node"),
        ("audit: none\n", "audit-rotated", "audit"),
    ] {
        let refused = planned(&Team::usual(sheet).twin().unwrap(), name).unwrap_err().to_string();
        assert!(refused.contains(reason), "{name}: {refused}");
    }
    let without_file =
        Team::new("raft", "shamir").with("vaultquake.yaml", "kind: deployment\nroute: haproxy\n");
    assert!(
        planned(&without_file.twin().unwrap(), "leader-kill").unwrap_err().to_string().contains("your route")
    );
}

#[test]
fn the_plan_says_which_source_won() {
    let team = Team::usual("");
    let twin = twin(team.flags(&[""]), Some(snapshot("transit", 5, "1.19.0"))).unwrap();
    let scenario = planned(&twin, "leader-kill").unwrap();
    assert_eq!((scenario.blueprint.nodes, twin.spec.server.unwrap()), (5, "vault@1.21.4".into()));
    let overruled = scenario.deployment.provenance.unwrap().overruled;
    for part in
        ["5 of the snapshot counts, not 3", "not 1.19.0 of the snapshot", "transit of the snapshot counts"]
    {
        assert_has(&overruled, part);
    }
}

#[test]
fn the_dead_voter_of_a_record_gets_its_own_files_and_ends_first() {
    let record = Record::EXAMPLE
        .replacen("is_alive: true", "is_alive: false", 1)
        .replace("leases: 100", "leases: 90000");
    let team = Team::usual("record: prod.yaml\n").with("prod.yaml", &record.replace("awskms", "shamir"));
    let twin = team.twin().unwrap();
    let scenario = planned(&twin, "leader-kill").unwrap();
    let first = &scenario.timeline[0];
    assert!(first.fault == FaultKind::Kill && first.stays_down() && first.target.to_string() == "n3");
    assert!(scenario.deployment.hosts.listed[2].config[0].path.ends_with("a.hcl"));
    let provenance = scenario.deployment.provenance.unwrap();
    assert_has(&provenance.overruled, "the cluster has 2.0.1 (the record counts)");
    assert_has(&provenance.stand_ins, "for your 90,000 leases");
    assert!(planned(&twin, "random-nodes").unwrap_err().to_string().contains("1 dead"));
}

#[test]
fn a_key_in_the_sheet_is_refused_and_never_quoted() {
    let share = "q83vEjRWeJCrze8SNFZ4kKvN7xI0VniQq83vEjRWeJAB";
    for keys in
        [share.to_owned(), format!("[{share}]"), format!("{share} {share}"), format!("x{}", &share[..9])]
    {
        let team = Team::usual(&format!("snapshot: a.hcl\nkeys: {keys}\n"));
        let reason = team.twin().err().unwrap().to_string();
        assert!(reason.contains("vaultquake.yaml:5") && !reason.contains(&share[..9]), "{reason}");
    }
}

const SOURCES: [&str; 6] = ["folder", "sheet", "record", "blueprint", "config", "snapshot"];
const STORAGES: [&str; 4] = ["raft", "postgresql", "consul", "dynamodb"];
const SEALS: [&str; 4] = ["shamir", "transit", "awskms", "static"];
const KINDS: [&str; 12] = [
    "leader-kill",
    "leader-isolated",
    "expiry/lease",
    "lease-partition",
    "upgrade/rolling",
    "kms-slow",
    "read-latency",
    "node-replaced",
    "dead-voter",
    "policy-changed",
    "random-nodes",
    "audit-rotated",
];

fn of_sources(sources: [&str; 2], storage: &str, seal: &str) -> (Team, Twin) {
    let record =
        Record::EXAMPLE.replace("storage: raft", &format!("storage: {storage}")).replace("awskms", seal);
    let (_, blueprint) =
        shipped_files().find(|(path, _)| path.ends_with("blueprints/workflow.yaml")).unwrap();
    let mut team = Team::new(storage, seal);
    let mut like: Vec<_> = sources.contains(&"folder").then_some("").into_iter().collect();
    for (source, name, text) in [
        (
            "sheet",
            "vaultquake.yaml",
            &*format!("{SHEET}nodes: 3\nstorage: {storage}\nseal: {seal}\nroute: {{ check: none }}\n"),
        ),
        ("record", "prod.yaml", &record),
        ("blueprint", "ours.yaml", blueprint),
    ] {
        if sources.contains(&source) {
            team = team.with(name, text);
            like.push(name);
        }
    }
    let mut flags = team.flags(&like);
    if sources.contains(&"config") {
        flags.config.push(team.0.path().join("a.hcl"));
    }
    let twin = twin(flags, sources.contains(&"snapshot").then(|| snapshot(seal, 3, "2.0.1")));
    (team, twin.unwrap_or_else(|reason| panic!("{sources:?} {storage} {seal}: {reason}")))
}

#[test]
fn every_pair_of_parts_reaches_the_start_or_is_refused_with_a_reason() {
    let mut twins = Vec::new();
    for (index, first) in SOURCES.into_iter().enumerate() {
        twins.extend(SOURCES[index..].iter().map(|second| ([first, *second], "raft", "shamir")));
        twins.extend((0..4).map(|turn| ([first; 2], STORAGES[turn], SEALS[(turn + index) % 4])));
    }
    let mut started = BTreeSet::new();
    for (sources, storage, seal) in twins {
        let (_team, twin) = of_sources(sources, storage, seal);
        for (kind, backend) in
            KINDS.into_iter().flat_map(|kind| [(kind, SuiteBackend::Process), (kind, SuiteBackend::Docker)])
        {
            // Every twin gets a leader kill. The other kinds meet each source, backend, storage and seal.
            let adds_a_pair = kind == "leader-kill"
                || sources[0] == sources[1] && (storage, seal) == ("raft", "shamir")
                || sources == ["folder"; 2] && backend == SuiteBackend::Process;
            if !adds_a_pair {
                continue;
            }
            let case = format!("{sources:?} {storage} {seal} {kind} {backend:?}");
            let scenario = match planned_on(backend, &twin, kind) {
                Ok(scenario) => scenario,
                Err(error) => {
                    let must_start = (storage, seal, kind, backend)
                        == ("raft", "shamir", "leader-kill", SuiteBackend::Process);
                    assert!(!must_start && error.to_string().split(' ').count() > 3, "{case}: {error}");
                    continue;
                }
            };

            let sent = serialize_whole(&scenario, serde_json::value::Serializer).unwrap();
            assert!(
                serde_json::from_value::<Scenario>(sent).unwrap() == scenario,
                "{case}: a part misses the sandbox"
            );
            assert!(
                !serde_json::to_string(&scenario).unwrap().contains("CANARY"),
                "{case}: run.json has a secret"
            );
            started.extend([sources[0], sources[1], storage, seal, kind]);
        }
    }
    assert_eq!(started, [&SOURCES[..], &STORAGES, &SEALS, &KINDS].concat().into_iter().collect());
}

#[test]
fn a_plan_has_only_the_names_that_the_files_state() {
    let first_node = |team: Team| {
        let sources = Sources::read(team.flags(&[""])).map_err(|error| error.why).unwrap();
        let scenario = planned(&team.twin().unwrap(), "leader-kill").unwrap();
        let node = sources.planned_nodes(&scenario).remove(0);
        (node.host, node.raft_id)
    };
    assert_eq!(first_node(Team::new("raft", "shamir")), ("a.example".into(), Some("a".into())));
    let template = "api_addr = \"http://${ip}:8200\"\ncluster_addr = \"https://${ip}:8201\"\n\
                    storage \"raft\" {\npath = \"/data\"\nnode_id = \"${id}\"\n}\nlistener \"tcp\" {\naddress = \"0.0.0.0:8200\"\ntls_disable = true\n}\n";
    let team = Team(tempfile::tempdir().unwrap())
        .with("vault.hcl.tpl", template)
        .with("vaultquake.yaml", &format!("{SHEET}nodes: 3\n"));
    assert_eq!(first_node(team), ("NODE_1".into(), None));
}

#[test]
fn the_rules_of_the_team_replace_those_of_a_built_in_blueprint() {
    let refusal = |twin: &Twin, name| planned(twin, name).err().unwrap().to_string();
    assert!(refusal(&Team::usual("").twin().unwrap(), "node-down").contains("your files have none"));
    let rules = "groups:\n- name: vault\n  rules:\n  - { alert: Ours, expr: 'vault_core_unsealed{job=\"prod\"} == 0', for: 30m }\n";
    let twin = Team::usual("").with("alerts.yml", rules).twin().unwrap();
    for (name, any_may_fire) in [("node-down", true), ("sealed", true), ("silent", false)] {
        let scenario = planned(&twin, name).unwrap();
        assert_eq!(scenario.blueprint.alerts.iter().map(|rule| &*rule.name).collect::<Vec<_>>(), ["Ours"]);
        let extras = &scenario.deployment.rules;
        assert_eq!((extras.any_may_fire, &*extras.target_labels["job"]), (any_may_fire, "prod"));
        assert!(scenario.alerts.is_some_and(|watch| watch.scale == 0.05 && watch.fires.is_empty()));
        assert!(scenario.timeline.iter().all(|step| step.heal_after > Some(Span::from_secs(100))));
    }
    assert!(refusal(&twin, "leader-election").contains("a certain alert"));
}

#[test]
fn rules_on_other_exporters_do_not_make_a_run_that_cannot_have_a_verdict() {
    let of_pods = "groups:\n- name: vault\n  rules:\n  \
                   - { alert: Pods, expr: 'kube_pod_status_ready{namespace=\"vault\"} == 0', for: 5m }\n";
    let twin = Team::usual("").with("alerts.yml", of_pods).twin().unwrap();
    assert!(planned(&twin, "sealed").err().unwrap().to_string().contains("other exporters"));

    let both = format!("{of_pods}  - {{ alert: Sealed, expr: vault_core_unsealed == 0, for: 1m }}\n");
    let twin = Team::usual("").with("alerts.yml", &both).twin().unwrap();
    let [sealed, silent] = ["sealed", "silent"].map(|name| planned(&twin, name).unwrap());
    assert_eq!([sealed.blueprint.alerts.len(), silent.blueprint.alerts.len()], [2, 1]);
    let differences = silent.deployment.twin.unwrap().differences;
    assert!(differences.iter().any(|difference| difference.done.contains("Pods was left out")));
}

#[test]
fn a_run_outlasts_the_slowest_rule_or_names_it() {
    let rule =
        |(name, wait)| format!("  - {{ alert: {name}, expr: vault_core_unsealed == 0, for: {wait} }}\n");
    let rules = [("Fast", "1m"), ("Slow", "5m"), ("Hourly", "1h")].map(rule).concat();
    let team = Team::usual("").with("alerts.yml", &format!("groups:\n- name: vault\n  rules:\n{rules}"));
    let [sealed, silent] = ["sealed", "silent"].map(|name| planned(&team.twin().unwrap(), name).unwrap());
    assert_eq!([sealed.timeline[0].heal_after, Some(silent.steady)], [Some(Span::from_secs(180)); 2]);
    let done = silent.deployment.twin.unwrap().differences.into_iter().map(|difference| difference.done);
    assert_eq!(
        done.filter(|text| text.contains("too short")).collect::<Vec<_>>(),
        ["The run was too short for the rule Hourly."]
    );
}

#[test]
fn an_audit_device_that_no_file_names_is_a_stand_in() {
    for (sheet, is_named) in [("", true), ("audit: none\n", false)] {
        let scenario = planned(&Team::usual(sheet).twin().unwrap(), "light-load").unwrap();
        assert_eq!(
            scenario.deployment.provenance.unwrap().stand_ins.concat().contains("1 audit device"),
            is_named
        );
    }
}

#[test]
fn a_one_way_cut_lasts_until_the_balancer_has_switched() {
    let twin = Team::usual("").twin().unwrap();
    let hold = |name| planned(&twin, name).unwrap().timeline[0].heal_after;
    assert!(hold("leader-isolated") > Some(Span::from_secs(35)));
    assert_eq!(["leader-cannot-hear", "leader-cannot-speak"].map(hold), [hold("leader-isolated"); 2]);
}

#[test]
fn random_faults_seal_only_nodes_that_key_shares_unseal() {
    for (seal, is_drawn) in [("shamir", true), ("transit", false)] {
        let twin = Team::new("raft", seal).with("vaultquake.yaml", SHEET).twin().unwrap();
        let scenario = planned(&twin, "random-nodes").unwrap();
        assert_eq!(scenario.possible_steps().any(|step| step.fault == FaultKind::Seal), is_drawn);
    }
}

#[test]
fn a_twin_is_not_held_to_the_tls_version_of_a_built_in_blueprint() {
    let team = Team::usual("");
    let path = find_named(&["workflow-steady".into()]).unwrap().remove(0);
    let on_twin = team.twin().unwrap().load(&path, None).unwrap().unwrap();
    assert!(load_scenario(&path).unwrap().expects("tls.min") && !on_twin.expects("tls.min"));
}

#[test]
fn a_partition_behind_a_balancer_outlasts_the_promised_failover() {
    let twin = Team::usual("").with("vaultquake.yaml", &SHEET.replace("20s", "120s")).twin().unwrap();
    let outlasts = |name| planned(&twin, name).unwrap().timeline[0].heal_after > Some(Span::from_secs(120));
    assert_eq!(["leader-isolated", "leader-kill"].map(outlasts), [true, false]);
}

#[test]
fn every_fault_that_takes_the_leader_lasts_for_a_failover() {
    let twin = Team::usual("").twin().unwrap();
    let hold = |name| planned(&twin, name).unwrap().timeline.last().unwrap().heal_after;
    for name in ["dead-voter-cleaned-up", "keyring-rotated", "leader-replaced", "zone-lost"] {
        assert_eq!(hold(name), hold("leader-kill"), "{name}");
    }
    assert_eq!(hold("rolling-restart"), Some(Span::from_secs(1)));
}

#[test]
fn an_outage_that_a_scenario_shows_on_purpose_is_not_held_to_the_promise() {
    let scenario = planned(&Team::usual("").twin().unwrap(), "dead-voter").unwrap();
    let limit = scenario.blueprint.objectives.iter().find(|limit| limit.id == "failover.rto").unwrap();
    assert_eq!(limit.target.to_string(), "≥ 25 s");
    assert!(!scenario.expects("failover.rto.service:balancer"));
    assert!(
        scenario.recovery.hold > Span::from_secs(20),
        "the load would end before the balancer has switched"
    );
}

#[test]
fn the_balancer_and_the_agent_of_a_built_in_scenario_are_not_held_to_the_promise() {
    let scenario = planned(&Team::usual("").twin().unwrap(), "leader-kill-by-route").unwrap();
    let limit = |id| scenario.blueprint.objectives.iter().find(|limit| limit.id == id).unwrap().target.value;
    assert_eq!(["failover.mttr.leader", "failover.mttr.service:agent"].map(limit), [20.0, 60.0]);
}

#[test]
fn the_balancer_gets_the_rate_that_the_scenarios_metrics_need() {
    let twin = Team::usual("").twin().unwrap();
    let rate = |name| {
        let scenario = planned(&twin, name).unwrap();
        scenario.load.iter().find(|load| load.route == Route::balancer()).unwrap().rate.highest()
    };
    assert_eq!(["leader-kill", "rolling-engines", "node-replaced"].map(rate), [15.0, 15.0, 5.0]);
    assert_eq!(["light-load", "read-latency"].map(rate), [40.0, 75.0]);
}

#[test]
fn a_renewed_token_outlasts_the_election_of_the_twin() {
    let twin = Team::usual("").twin().unwrap();
    let ttls = |name| -> Vec<Span> {
        planned(&twin, name).unwrap().timeline.iter().flat_map(|step| step.ttl).collect()
    };
    assert_eq!(ttls("every-end-under-leader-kill")[..5], [38, 38, 20, 20, 6].map(Span::from_secs));
    // With 38 s it would not be renewed before the clock jumps, and the run would have no verdict.
    assert_eq!(ttls("leader-ahead")[2], Span::from_secs(6));
}

#[test]
fn the_twin_of_a_chart_has_the_events_of_pods_at_their_own_rates() {
    let values = "server:\n  image: { repository: hashicorp/vault, tag: 1.21.4 }\n  \
                  ha: { enabled: true, raft: { enabled: true } }\n";
    let sheet = format!("{SHEET}events_per_month: {{ leader-lost: 2, pod-deleted: 5 }}\n");
    let team = Team(tempfile::tempdir().unwrap()).with("values.yaml", values).with("vaultquake.yaml", &sheet);
    let twin = team.twin().unwrap();
    for (name, per_month) in [("process-killed", 2.0), ("pod-evicted", 5.0), ("node-lost", 0.1)] {
        let scenario = planned(&twin, &format!("kubernetes/{name}")).unwrap();
        assert_eq!(scenario.blueprint.assumed_failures_per_month, per_month, "{name}");
        let balanced = scenario.load.iter().filter(|load| load.route == Route::balancer());
        assert_eq!(balanced.count(), 2, "{name}");
        assert!(scenario.expect.iter().any(|id| id.starts_with("write.service:balancer.")), "{name}");
    }
    assert!(planned_on(SuiteBackend::Docker, &twin, "kubernetes/node-lost").is_err());
    assert!(planned(&twin, "kubernetes/node-drained").is_err());
    assert!(planned(&Team::usual("").twin().unwrap(), "kubernetes/node-lost").is_err());
}
