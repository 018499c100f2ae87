//! Tests of the steps as they are written down. `tests/e2e/following` runs them on real clusters.

use super::steps::instructions;
use std::io::Write;
use std::process::{Command, Output, Stdio};
use vaultquake_model::rehearsal::platform::*;
use vaultquake_model::rehearsal::*;
use vaultquake_model::*;

fn turn(kind: TurnKind, led: bool) -> NodeTurn {
    NodeTurn { kind, led, handling: BalancerHandling::Ignore, has_substitute: led, took_ms: 1.0 }
}

fn node(host: &str) -> PlannedNode {
    PlannedNode {
        address: format!("http://{host}:8200"),
        local_address: Some("http://127.0.0.1:8200".into()),
        service: Some(host.into()),
        balancer_server: format!("vault/{host}"),
        store: "/srv/data".into(),
        ..PlannedNode::placeholder(host.into())
    }
}

fn written_for(to: [&str; 2], edit: impl Fn(&mut PlannedCluster, &mut Procedure)) -> Instructions {
    let mut cluster = PlannedCluster {
        nodes: ["a", "b", "c"].map(node).into(),
        balancer_switch: Some(Span::from_secs(15)),
        ..Default::default()
    };
    let rollback = |by: RollbackMethod| Rollback {
        by,
        steps: by.steps().iter().map(|step| (*step, 1.0)).collect(),
        error: None,
        leftovers: Vec::new(),
    };
    let mut procedure = Procedure {
        key_threshold: 3,
        turns: [false, false, true].map(|led| turn(TurnKind::Restart, led)).into(),
        undo: Some(turn(TurnKind::Restart, false)),
        rollbacks: [RollbackMethod::OldProgram, RollbackMethod::Snapshot].map(rollback).into(),
        ..Procedure::default()
    };
    edit(&mut cluster, &mut procedure);
    if cluster.method == UpgradeMethod::Replacement {
        let pair = |led| [turn(TurnKind::Join, false), turn(TurnKind::Retire, led)];
        procedure.turns = [false, false, true].into_iter().flat_map(pair).collect();
        procedure.undo = Some(turn(TurnKind::Retire, false));
    }
    let [from, to] = [["Vault", "1.21.1"], to]
        .map(|[product, version]| CopyServer { product: product.into(), version: version.into() });
    instructions(&cluster, &procedure, [&from, &to])
}

fn written(edit: impl Fn(&mut PlannedCluster, &mut Procedure)) -> Instructions {
    written_for(["Vault", "1.21.10"], edit)
}

fn on(platform: &Platform, edit: impl Fn(&mut PlannedCluster)) -> Instructions {
    written(|cluster, _| {
        cluster.method = match platform {
            Platform::Kubernetes(_) => UpgradeMethod::Pods,
            Platform::ScalingGroup(_) => UpgradeMethod::Replacement,
            _ => UpgradeMethod::InPlace,
        };
        cluster.platform = Some(platform.clone());
        edit(cluster);
    })
}

fn all_platforms() -> Vec<Platform> {
    let appliers = [
        Applier::Unknown,
        Applier::Kubectl,
        Applier::Helm(HelmRelease::default()),
        Applier::ArgoCd { application: None, namespace: None, syncs_itself: false, unsynced_file: None },
        Applier::Flux { kind: "helmrelease".into(), name: None, namespace: None },
    ];
    let mut all = vec![
        Platform::Machines { unit: None },
        Platform::Compose(ComposeProject::default()),
        Platform::ScalingGroup(ScalingGroup::default()),
    ];
    all.extend(appliers.map(|applier| Platform::Kubernetes(StatefulSet { applier, ..Default::default() })));
    all
}

fn script(step: &PlanStep) -> String {
    step.script().join("\n")
}

fn scripts(plan: &Instructions) -> Vec<String> {
    let ways_back = plan.rollbacks.iter().flat_map(|(_, steps)| steps);
    plan.steps.iter().chain(&plan.undo).chain(ways_back).map(script).collect()
}

fn of_leader(plan: &Instructions) -> String {
    script(&plan.steps[plan.leader_step() - 1])
}

fn titles(plan: &Instructions) -> String {
    plan.steps.iter().map(|step| &*step.title).collect::<Vec<_>>().join("; ")
}

fn bash(options: &[&str], folder: &std::path::Path, script: &str) -> Output {
    let mut command = Command::new("bash");
    command
        .args(options)
        .current_dir(folder)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    child.stdin.take().unwrap().write_all(script.as_bytes()).unwrap();
    child.wait_with_output().unwrap()
}

#[test]
fn every_block_is_valid_bash_and_every_variable_is_asked_for() {
    let edits: [fn(&mut PlannedCluster); 3] = [
        |_| {},
        |cluster| cluster.nodes = (1..=3).map(PlannedNode::unnamed).collect(),
        |cluster| {
            cluster.is_enterprise = true;
            cluster.admin_socket = Some("/run/admin.sock".into());
            cluster.sealed_namespaces = vec!["team/a".into()];
            cluster.version_lines =
                Some(VersionLines { written: "1.21.1".into(), lines: vec![("a b".into(), 1)] });
        },
    ];
    for (platform, edit) in all_platforms().iter().flat_map(|platform| edits.map(|edit| (platform, edit))) {
        let page = scripts(&on(platform, edit)).join("\n");
        let checked = bash(&["-n"], ".".as_ref(), &page);
        assert!(checked.status.success(), "{}\n{page}", String::from_utf8_lossy(&checked.stderr));
        for after in page.split('$').skip(1) {
            let is_of_name =
                |letter: &char| letter.is_ascii_uppercase() || letter.is_ascii_digit() || *letter == '_';
            let name: String = after.chars().take_while(is_of_name).collect();
            let is_known = name.len() < 2 || ["TOKEN", "SECONDS"].contains(&&*name);
            assert!(is_known || page.contains(&format!("need {name} ")), "{name} on {platform:?}");
        }
    }
}

#[test]
fn whichever_node_leads_comes_last_after_a_second_snapshot() {
    for (leader, [first, second, last]) in [(0, ["b", "c", "a"]), (1, ["a", "c", "b"]), (2, ["a", "b", "c"])]
    {
        let plan = written(|cluster, _| cluster.leader = leader);
        let expected = format!(
            "Take a snapshot; Upgrade the standby {first}; Upgrade the standby {second}; Prove that the upgraded \
             nodes can lead; Take a second snapshot; Upgrade the leader {last}; Log in and read"
        );
        assert!(titles(&plan).ends_with(&expected), "{}", titles(&plan));
        assert_eq!(plan.snapshot_step + 1, plan.leader_step());
    }
}

#[test]
fn in_the_middle_of_an_upgrade_only_the_rest_is_written() {
    let standby = written(|cluster, _| cluster.nodes[1].is_upgraded = true);
    let rest =
        "Check the cluster; Upgrade the standby c; Prove that the upgraded nodes can lead; Take a second";
    assert!(titles(&standby).contains(rest) && standby.undo.is_some(), "{}", titles(&standby));
    let leader = written(|cluster, _| cluster.nodes[0].is_upgraded = true);
    assert!(!titles(&leader).contains("snapshot") && leader.undo.is_none(), "{}", titles(&leader));
}

#[test]
fn what_did_not_work_or_does_not_fit_is_not_written() {
    assert_eq!(written(|_, procedure| procedure.turns.clear()), Instructions::default());
    assert_eq!(on(&Platform::Other("a Nomad job".into()), |_| {}), Instructions::default());
    let plan = written(|_, procedure| procedure.rollbacks[0].error = Some("no node can lead".into()));
    assert!(matches!(plan.rollbacks[..], [(RollbackMethod::Snapshot, _)]));
}

#[test]
fn the_leader_is_handled_as_in_the_run() {
    let last = |handling| {
        of_leader(&written(|cluster, procedure| {
            cluster.admin_socket = Some("/run/admin.sock".into());
            procedure.turns[2].handling = handling;
        }))
    };
    assert!(last(BalancerHandling::Wait).contains("sleep 16 &&\nssh -n a sudo systemctl start vault"));
    assert!(!last(BalancerHandling::Ignore).contains("sleep"));
    let drained = last(BalancerHandling::Drain);
    let position = |text: &str| drained.find(text).unwrap_or_else(|| panic!("{text}: {drained}"));
    assert!(position("disable health vault/b;") < position("systemctl stop"));
    assert!(position("unseal ") < position("vault/a state ready; enable health vault/b"));
}

#[test]
fn a_name_stays_one_word() {
    let folder = tempfile::tempdir().unwrap();
    for platform in all_platforms() {
        let plan = on(&platform, |cluster| cluster.nodes[0] = node("-a; touch x $(touch x) '`touch x`"));
        let stubs = "for name in ssh docker kubectl helm git aws terraform within unseal upgraded_can_lead; do eval \"$name() { :; }\"; done";
        let page = format!("{}\n{stubs}\nnodes\n{}\n", script(&plan.steps[0]), of_leader(&plan));
        bash(&[], folder.path(), &page);
        assert!(!folder.path().join("x").exists(), "{page}");
    }
}

#[test]
fn only_machines_get_ssh_and_every_kubectl_names_its_cluster() {
    for platform in all_platforms() {
        let page = scripts(&on(&platform, |_| {})).join("\n");
        let runs_ssh = page.replace("such as ssh ", "").contains("ssh ");
        assert_eq!(runs_ssh, matches!(platform, Platform::Machines { .. }), "{page}");
        assert_eq!(
            page.matches("kubectl ").count() - page.matches("of kubectl ").count(),
            page.matches("kubectl --context ").count()
        );
    }
}

#[test]
fn the_version_in_the_files_can_be_set_again_and_again() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("my values.yaml");
    let text = |version: &str| format!("agent: 1.21.1\ntag: {version}-ent\n");
    std::fs::write(&file, text("1.21.1")).unwrap();
    let lines = VersionLines { written: "1.21.1".into(), lines: vec![("my values.yaml".into(), 2)] };
    let page = scripts(&written(|cluster, _| cluster.version_lines = Some(lines.clone())));
    let edits = page.iter().filter(|script| script.starts_with("write_version "));
    let edits: Vec<_> = edits.map(|edit| format!("{}\n{edit}", page[0])).collect();
    for (edit, version) in [(0, "1.21.10"), (0, "1.21.10"), (1, "1.21.1"), (1, "1.21.1"), (0, "1.21.10")] {
        assert!(bash(&[], folder.path(), &edits[edit]).status.success());
        assert_eq!(std::fs::read_to_string(&file).unwrap(), text(version));
    }
    std::fs::write(&file, format!("# A new line.\n\n{}", text("1.21.1"))).unwrap();
    assert!(!bash(&[], folder.path(), &edits[0]).status.success(), "the line has moved");
}

#[test]
fn a_check_waits_and_then_ends_the_block_with_an_error() {
    let functions = script(&written(|_, _| {}).steps[0]);
    let block = "within 5 sh -c 'test -e ready || ! touch ready' &&\nwithin 1 false &&\necho went on";
    let folder = tempfile::tempdir().unwrap();
    let ended = bash(&[], folder.path(), &format!("{functions} >/dev/null\n{block}\n"));
    assert!(!ended.status.success() && ended.stdout.is_empty());
    assert_eq!(String::from_utf8_lossy(&ended.stderr).trim(), "FAILED: false");
}

#[test]
fn a_move_changes_the_owner_and_the_enabled_unit_both_ways() {
    let plan = written_for(["OpenBao", "2.7.2"], |_, _| {});
    let there = of_leader(&plan);
    for line in ["disable --now vault", "chown -R openbao:openbao /srv/data", "enable --now openbao"] {
        assert!(there.contains(line), "{there}");
    }
    let back: String = plan.rollbacks[0].1.iter().map(script).collect();
    for line in ["disable --now openbao", "chown -R vault:vault /srv/data", "systemctl enable --now vault"] {
        assert!(back.contains(line), "{back}");
    }
}

#[test]
fn enterprise_and_sealed_namespaces_have_their_steps() {
    let plan = written(|cluster, _| {
        cluster.is_enterprise = true;
        cluster.sealed_namespaces = vec!["team/a".into()];
    });
    assert!(titles(&plan).contains("migration off; Upgrade the standby") && plan.untried.len() == 1);
    let back: String = plan.rollbacks[0].1.iter().map(script).collect();
    assert!(back.find("open_namespace team/sys/namespaces/a").unwrap() < back.find("$OPEN").unwrap());
}

#[test]
fn joining_needs_a_ca_only_with_tls() {
    for (scheme, needs_ca) in [("http", false), ("https", true)] {
        let plan =
            written(|cluster, _| cluster.nodes[0].local_address = Some(format!("{scheme}://127.0.0.1:8200")));
        assert_eq!(script(&plan.steps[0]).contains("-leader-ca-cert"), needs_ca);
    }
}

#[test]
fn a_non_voter_is_upgraded_and_joins_again_without_a_vote() {
    let plan = written(|cluster, procedure| {
        cluster.nodes.push(PlannedNode { is_non_voter: true, ..node("d") });
        procedure.turns.insert(0, turn(TurnKind::Restart, false));
    });
    assert!(titles(&plan).contains("Upgrade the non-voter"), "{}", titles(&plan));
    let all = scripts(&plan).concat();
    assert!(all.contains("healthy 4") && all.contains(r#"[ "$voters" = "$(($1 - 1))" ]"#), "{all}");
    assert_eq!(all.matches(" -non-voter ").count(), 1, "{all}");
}

/// Runs a block in a folder, with these functions in place of those of the page.
fn run_with(plan: &Instructions, folder: &std::path::Path, stubs: &str, block: &str) -> (bool, String) {
    let ended = bash(&[], folder, &format!("{} >/dev/null\n{stubs}\n{block}\n", script(&plan.steps[0])));
    let output = [ended.stdout, ended.stderr].concat();
    (ended.status.success(), String::from_utf8_lossy(&output).into_owned())
}

#[test]
fn a_node_can_lead_only_with_every_audit_device_and_plugin() {
    let folder = tempfile::tempdir().unwrap();
    let plan = written(|_, _| {});
    let can_lead = |set_up: &str, used: &str| {
        let stubs = format!(
            "leader() {{ echo a; }}; as_server() {{ plugin_directory=. sh; }}; sum=none; {set_up}\n\
             on() {{ case $* in *sys/audit) tr , '\\n' <<<\"{}}}\";; esac; }}",
            used.replace('"', "\\\"")
        );
        run_with(&plan, folder.path(), &stubs, "can_lead b")
    };
    let plugin =
        |code: &str| format!("echo '{code}' >plugin; chmod +x plugin; sum=$(sha256sum plugin | cut -c-64)");
    let uses_plugin = r#""running_sha256": "$sum""#;
    for (set_up, used) in [
        ("", r#""file_path": "$PWD/my audit.log","running_sha256": """#),
        ("", r#""file_path": "stdout""#),
        ("", r#""address": "127.0.0.1:1","socket_type": "udp""#),
        (&plugin("echo This binary is a plugin. >&2"), uses_plugin),
    ] {
        let (can, output) = can_lead(set_up, used);
        assert!(can, "{used}: {output}");
    }
    for (set_up, used, cause) in [
        ("touch file", r#""file_path": "$PWD/file/audit.log""#, "cannot write its audit log"),
        ("", r#""address": "$PWD/collector.sock","socket_type": "unix""#, "cannot connect"),
        ("", r#""path": "$PWD/file/audit.log""#, "cannot write its audit log"),
        ("sum=0a", uses_plugin, "cannot find the plugin"),
        (&plugin("exit 127"), uses_plugin, "cannot start the plugin"),
    ] {
        let (can, output) = can_lead(set_up, used);
        assert!(!can && output.contains(cause), "{used}: {output}");
    }
}

#[test]
fn a_node_replicates_only_if_it_gets_a_new_write() {
    let folder = tempfile::tempdir().unwrap();
    let plan = written(|_, _| {});
    let replicates = |status_of_b: &str| {
        let stubs = format!(
            "leader() {{ echo a; }}; within() {{ \"${{@:2}}\"; }}; index=7\n\
             send() {{ case $* in *write*) index=8;; a*) echo raft_applied_index:$index;; *) echo {status_of_b};; esac; }}"
        );
        run_with(&plan, folder.path(), &stubs, "replicates b")
    };
    assert!(replicates("raft_applied_index:8").0);
    for status in ["raft_applied_index:7", "sealed:true"] {
        let (does, output) = replicates(status);
        assert!(!does && output.contains("b does not get the writes"), "{status}: {output}");
    }
}

#[test]
fn no_snapshot_replaces_an_earlier_one() {
    let folder = tempfile::tempdir().unwrap();
    let stubs = r#"leads() { [ $1 = 1.21.1 ]; }; leader() { echo a; }; date() { echo $time; }; on() { gzip <<<$time; }"#;
    let block = "time=1 snapshot && time=2 snapshot && cat *.snap | gzip -d && gzip -d <$(last_snapshot)";
    let (has_succeeded, output) = run_with(&written(|_, _| {}), folder.path(), stubs, block);
    assert!(has_succeeded && output.ends_with("1\n2\n2\n"), "{output}");
}

#[test]
fn containers_verify_tls_where_the_files_name_the_ca() {
    let with = |has_ca: bool| {
        on(&Platform::Compose(ComposeProject::default()), |cluster| {
            for node in &mut cluster.nodes {
                node.local_address = Some("https://127.0.0.1:8200".into());
                node.trust = Some(NodeTrust { ca_file: "/tls/ca.pem".into(), name: node.host.clone() });
                node.trust.take_if(|_| !has_ca);
            }
        })
    };
    let functions = script(&with(true).steps[0]);
    assert!(
        functions.contains("VAULT_TLS_SERVER_NAME=b") && !functions.contains("SKIP_VERIFY=true"),
        "{functions}"
    );
    assert!(with(true).untried.is_empty() && with(false).untried[0].contains("do not verify TLS"));
}

#[test]
fn a_group_retires_from_its_fullest_zone_and_resumes_only_what_it_suspended() {
    let folder = tempfile::tempdir().unwrap();
    let plan = on(&Platform::ScalingGroup(ScalingGroup::default()), |_| {});
    let run = |zones: &str, block: &str| {
        let stubs = format!(
            r#"machines() {{ number=0; for zone in {zones}; do printf 'm%s\ti\t%s\n' $((++number)) $zone; done; }}
has() {{ [ $2 != is_self:true ]; }}; group() {{ echo "$1 $3"; }}
aws() {{ case $* in *Suspended*) echo ReplaceUnhealthy;; *) echo a b c;; esac; }}"#
        );
        run_with(&plan, folder.path(), &stubs, block)
    };
    assert_eq!(run("a b c b", "next_with 1.21.1"), (true, "m2\n".into()));
    let (has_resumed, output) = run("a b b", "hold_group && free_group");
    assert!(!has_resumed && output.contains("uneven") && !output.contains("resume"), "{output}");
    let (has_resumed, output) = run("a b c", "free_group");
    assert!(has_resumed && output.contains("resume-processes AZRebalance"), "{output}");
    assert!(!output.contains("ReplaceUnhealthy"), "{output}");
}
