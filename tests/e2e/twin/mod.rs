//! `--like`: a team's files, balancer, data and promises in one cluster.

mod pairs;
mod pods;
mod ready;
pub mod team;
mod up;
mod upgrade_plan;

use crate::group::Group;
use crate::harness::{Finished, RUN_WITHIN, Running, finish, recheck, result, signal, wait_for};
use crate::hosts::has_namespaces;
use crate::live::copied::{TO, connections, rehearsed_run, walk};
use libtest_mimic::Failed;
use serde_json::Value;
use std::fs;
use std::time::Duration;
use team::Team;
use vaultquake_model::rehearsal::UpgradePlan;
use vaultquake_model::{BalancerHandling, Provenance, Verdict};

const QUICK_CHECKS: &str = "inter 500ms fall 2 rise 1";

pub fn run_all(group: &mut Group) {
    let trials = vec![
        group.trial("plans_an_upgrade_by_new_machines", has_namespaces, |()| upgrade_plan::by_new_machines()),
        group.trial("plans_an_upgrade_of_one_pod", has_namespaces, |()| upgrade_plan::of_one_pod()),
        group
            .trial("gets_new_plugins_with_the_new_version", has_namespaces, |()| upgrade_plan::new_plugins()),
        group.trial("plans_nothing_with_broken_files", has_namespaces, |()| upgrade_plan::broken_new_files()),
        group.trial("is_not_ready_after_a_change", has_namespaces, |()| ready::finds_what_has_changed()),
        group.trial("loses_requests_unless_drained", has_namespaces, |()| {
            upgrade_plan::drained_restart("ignore", true)
        }),
        group.trial("runs_the_files_with_the_data_behind_the_balancer", has_namespaces, |()| {
            runs_everything()
        }),
        group.trial("leaves_no_data_after_a_kill", has_namespaces, |()| killed()),
        group.trial("has_its_non_voters", has_namespaces, |()| non_voters()),
        group.trial("is_sealed_and_restored_with_auto_unseal", has_namespaces, |()| auto_unseal()),
        group.trial("pods_restart_a_dead_process", has_namespaces, |()| pods::replaced_at_once("kill")),
        group.trial("pods_kept_away_lose_their_label", has_namespaces, |()| {
            pods::kept_away_for_a_later_step()
        }),
        group.trial("pods_are_replaced_if_deleted", has_namespaces, |()| pods::replaced_at_once("evict")),
        group.trial("pods_of_a_lost_machine_get_requests", has_namespaces, |()| pods::lost_machine()),
        group.trial("is_kept_by_up_and_redirects_only_to_itself", has_namespaces, |()| up::behind_haproxy()),
        group.trial("of_pods_is_kept_by_up_and_redirects_only_to_itself", has_namespaces, |()| up::of_pods()),
    ];
    group.share_machine(trials);
    let long = group.only_weekly(
        vec![
            group.trial("loses_no_request_if_drained", has_namespaces, |()| {
                upgrade_plan::drained_restart("drain", false)
            }),
            group.trial("pairs_of_parts", has_namespaces, |()| pairs::run()),
            group
                .trial("plans_no_way_back_by_the_old_program", has_namespaces, |()| upgrade_plan::in_place()),
        ],
        &["loses_no_request_if_drained", "pairs_of_parts", "plans_no_way_back_by_the_old_program"],
    );
    group.run(long);
}

pub fn run_on_a_calm_machine(group: &mut Group) {
    let trials = vec![
        group.trial("fails_if_only_the_balancer_breaks_the_promise", has_namespaces, |()| slow_balancer()),
        group.trial("fails_for_a_dead_voter", has_namespaces, |()| dead_voter()),
        group.trial("is_rehearsed_with_one_verdict", has_namespaces, |()| rehearsed()),
    ];
    group.require_one_thread();
    group.run(trials);
}

fn run(team: &Team, step: &str, expected: &str) -> Running {
    team.write(
        "scenario.yaml",
        &format!(
            "name: twin\nsummary: Made by a test.\nblueprint: alphapulse\nwarm_up: 1s\nsteady: 3s\n\
             load: [{{ workload: kv2.write, route: leader, rate: 10/s }}]\ntimeline: [{{ at: 0s, {step} }}]\n\
             recovery: {{ hold: 3s }}\nexpect: [no-lost-writes, {expected}]\n"
        ),
    );
    team.start(&["run", "scenario.yaml"])
}

#[track_caller]
fn assert_yours(twin: Option<Provenance>, parts: &[&str]) {
    let twin = twin.unwrap();
    assert!(twin.name == "acme" && parts.iter().all(|part| twin.yours.concat().contains(part)), "{twin:?}");
}

fn runs_everything() -> Result<(), Failed> {
    let team = Team::new("everything", "raft", "shamir");
    team.add_haproxy(QUICK_CHECKS);
    team.state("unseal_takes: 3s\n");
    let (original, _runtime) = team.add_snapshot(false);
    let before = connections(&original);
    let of_snapshot = "{ read: auth/userpass/users/ann, status: 200, as: operator }";
    let Finished { ended, folder, .. } = finish(run(&team, "kill: leader, heal_after: 6s", of_snapshot));
    ended.expect_code(0);
    let judged = result(&folder);
    assert_yours(judged.twin, &["on hosts", "haproxy.cfg", "prod.snap"]);
    assert!(judged.outages.iter().any(|outage| outage.route == "service:balancer"), "{:?}", judged.outages);
    assert!(judged.faults[0].heal_evidence.contains("left sealed for "), "{:?}", judged.faults);
    let log = fs::read_to_string(folder.logs().join("n1.log"))?;
    assert!(log.contains("kv2.example.test:8201") && log.contains("failed to revoke lease"), "{log}");
    assert_eq!(connections(&original), before, "the twin reached the database");
    assert_eq!(walk(&folder.private()), [folder.lock()], "parts of the copy are left");
    Ok(())
}

fn non_voters() -> Result<(), Failed> {
    let team = Team::new("non-voters", "raft", "static");
    team.state("nodes: 4\nnon_voters: 1\n");
    let Finished { ended, folder, .. } = finish(run(&team, "restart: each", "recovery.redundancy"));
    ended.expect_code(0);
    assert_yours(result(&folder).twin, &["3 voters and 1 non-voter", "on hosts"]);
    Ok(())
}

fn auto_unseal() -> Result<(), Failed> {
    let team = Team::new("auto-unseal", "raft", "awskms");
    let Finished { ended, folder, .. } =
        finish(run(&team, "seal: follower, heal_after: 2s", "snapshot-equal"));
    ended.expect_code(0);
    let judged = result(&folder);
    assert!(judged.faults[0].heal_evidence.contains("it unsealed itself"), "{:?}", judged.faults);
    assert_yours(judged.twin, &["on hosts"]);
    Ok(())
}

fn killed() -> Result<(), Failed> {
    let team = Team::new("killed", "raft", "static");
    let _original = team.add_snapshot(true);
    let mut running = run(&team, "isolate: leader, heal_after: 60s", "single-leader");
    let folder = running.folder();
    running.wait_for_fault(&folder);
    assert!(!running.stderr().contains("rewritten"), "{}", running.stderr());
    assert!(folder.private().join("nodes/n3/data/vault.db").is_file());
    signal(running.pid(), "KILL");
    let is_removed = || (fs::read_dir(folder.private()).ok()?.count() == 1).then_some(());
    wait_for("only the lock is left", Duration::from_secs(30), is_removed);
    Ok(())
}

/// The nodes fail over in about 3 s.
fn slow_balancer() -> Result<(), Failed> {
    let team = Team::new("slow-balancer", "raft", "shamir");
    team.add_haproxy("inter 1s fall 1 rise 12");
    team.state("failover: 9s\n");
    let Finished { ended, folder, .. } = finish(run(&team, "kill: leader, heal_after: 20s", "failover.mttr"));
    ended.expect_code(1);
    let judged = result(&folder);
    let row = judged.objectives.iter().find(|row| row.id == "failover.rto.service:balancer").unwrap();
    assert!(row.gating && row.verdict == Verdict::Fail && row.source == "your vaultquake.yaml", "{row:?}");
    Ok(())
}

fn dead_voter() -> Result<(), Failed> {
    let team = Team::new("dead-voter", "raft", "shamir");
    team.add_record(Some("kv1"), 0);
    let Finished { ended, folder, .. } = finish(run(&team, "kill: leader, heal_after: 8s", "failover.mttr"));
    ended.expect_code(1);
    let judged = result(&folder);
    assert!(judged.reasons.concat().contains("is dead and still a voter"), "{:?}", judged.reasons);
    assert_yours(judged.twin, &["on hosts", "dead voter (kv1)"]);
    Ok(())
}

/// The upgrade under load works, and only the user's check fails after it.
fn rehearsed() -> Result<(), Failed> {
    let team = Team::new("rehearsed", "raft", "shamir");
    team.add_haproxy(QUICK_CHECKS);
    team.add_admin_socket();
    team.state("unseal_takes: 1s\n");
    let _original = team.add_snapshot(false);
    team.start(&["rehearse", "--to", TO, "--check", "mkdir /tmp/only-once"])
        .end(2 * RUN_WITHIN)
        .expect_code(1);
    let folder = rehearsed_run(&team.place);
    let sheet: Value = serde_json::from_slice(&fs::read(folder.root().join("copy.json"))?)?;
    let judged = result(&folder);
    assert_eq!((judged.verdict, recheck(&folder).1.verdict), (Verdict::Fail, Verdict::Fail));
    assert!(
        !judged.rehearsal.unwrap().go
            && fs::read_to_string(folder.root().join("junit.xml"))?.contains("<failure")
    );
    let plan: UpgradePlan = serde_json::from_value(sheet["plan"].clone())?;
    assert_eq!(plan.procedure.trials[1].handling, BalancerHandling::Drain);
    assert_eq!(plan.procedure.rollbacks.iter().map(|it| &it.error).collect::<Vec<_>>(), [&None, &None]);
    assert!(
        plan.procedure.undo.is_some() && plan.cluster.nodes[1].balancer_server == "vault/kv2",
        "{plan:?}"
    );
    assert_eq!(sheet["twin"], serde_json::json!(judged.twin));
    assert_yours(judged.twin, &["on hosts", "haproxy.cfg", "prod.snap"]);
    Ok(())
}
