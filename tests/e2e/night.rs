//! Nights in a row on a small twin.

use crate::group::Group;
use crate::harness::{RUN_WITHIN, Running, find_runs, place, result, vaultquake};
use crate::hosts::has_namespaces;
use crate::live::copied::FROM;
use libtest_mimic::Failed;
use std::fs;
use std::process::Command;
use vaultquake_model::record::find_past_runs;
use vaultquake_model::{FindingKind, FindingStatus, PromiseStatus, SloReport};

const HEAD: &str = "name: short\nsummary: Made by a test.\nblueprint: alphapulse\nwarm_up: 1s\nsteady: 2s\n\
                    load: [{ workload: kv2.read, route: any, rate: 20/s }]\n";

pub fn run_all(group: &mut Group) {
    let trials = vec![
        group.trial("is_red_only_for_news", has_namespaces, |()| red_only_for_news()),
        group.trial("stays_red_for_a_violation_that_nobody_expects", has_namespaces, |()| stays_red()),
        group.trial("stops_a_run_whose_reads_fail", has_namespaces, |()| stops_on_errors()),
        group.trial("repeats_a_parallel_failure_alone", has_namespaces, |()| repeats_alone()),
        group.trial(
            "watches_the_alert_rules_of_the_team",
            || has_namespaces().and(crate::prometheus::installed()),
            |_| watches_rules_of_team(),
        ),
    ];
    group.share_machine(trials);
}

/// The blueprint's tokens last an hour, which no busy machine can excuse.
fn red_only_for_news() -> Result<(), Failed> {
    let directory = place("night");
    fs::write(
        directory.join("short.yaml"),
        format!(
            "{HEAD}objectives: [{{ id: token.ttl, target: = 2 h, source: a test }}]\nexpect: [token.ttl]\n"
        ),
    )?;
    fs::write(directory.join("vaultquake.yaml"), one_node())?;
    let suite = "kind: suite\nname: ours\nsummary: A test.\nwithin: 20m\nfail_on: news\ngroups: [{ name: all, scenarios: [short.yaml] }]\n";
    fs::write(directory.join("suite.yaml"), suite)?;
    for arguments in [
        "init",
        "add .",
        "-c user.name=test -c user.email=test@example.test -c commit.gpgsign=false commit -m first",
    ] {
        assert!(
            Command::new("git").args(arguments.split(' ')).current_dir(&directory).output()?.status.success()
        );
    }
    let night = |date: &str, more: &[&str]| {
        let mut command = vaultquake();
        command
            .args(["run", "suite.yaml", "--like", "vaultquake.yaml", "--date", date, "--out", date])
            .args(more);
        let ended = Running::start(&directory, command.current_dir(&directory)).end(2 * RUN_WITHIN);
        let json =
            fs::read(directory.join(date).join("slo.json")).unwrap_or_else(|_| panic!("{}", ended.all()));
        (ended, serde_json::from_slice::<SloReport>(&json).unwrap())
    };
    let (ended, first) = night("2026-03-01", &[]);
    ended.expect_code(1);
    assert!(first.findings[0].status == FindingStatus::New && first.findings[0].shown > 1, "{first:?}");

    fs::create_dir(directory.join("2026-03-02"))?;
    fs::copy(directory.join("2026-03-01/nights.json"), directory.join("2026-03-02/nights.json"))?;
    let (ended, second) = night("2026-03-02", &[]);
    ended.expect_code(0);
    assert_eq!((second.findings[0].status, second.findings[0].shown), (FindingStatus::Known, 1));
    assert_eq!((second.promises[0].status, second.promises[0].nights.len()), (PromiseStatus::Missed, 2));
    let read = |name| fs::read_to_string(directory.join(name));
    assert!(read("2026-03-02/index.html")?.contains("Promises: 1 missed"));
    assert!(
        read("2026-03-02/summary.md")?.contains("A miss is no news")
            && !read("2026-03-01/summary.md")?.contains("no news")
    );
    assert!(
        read("2026-03-01/junit.xml")?.contains("<failure")
            && !read("2026-03-02/junit.xml")?.contains("<failure")
    );

    fs::write(directory.join("vaultquake.yaml"), one_node() + "# An edit.\n")?;
    fs::rename(directory.join("2026-03-02"), directory.join("2026-03-03"))?;
    let (_, third) = night("2026-03-03", &["--for", "90s"]);
    assert_eq!(third.changes, ["vaultquake.yaml:7"], "{third:?}");
    assert!(!third.benchmarks[0].baseline_ms.is_empty(), "{third:?}");

    // Comparisons come last. One can find a regression by chance, and then no commit becomes the baseline.
    let (_, compared) = night("2026-03-04", &["--against", "vaultquake.yaml"]);
    assert!(compared.benchmarks[0].baseline_ms.len() > 1, "{compared:?}");
    Ok(())
}

/// The audit device writes tokens in plaintext, and the scenario tests something else.
fn stays_red() -> Result<(), Failed> {
    let directory = place("raw-audit");
    let config = r#"storage "raft" {
          path = "/var/lib/openbao"
          performance_multiplier = 1
        }
        api_addr = "http://bao.example.internal:8200"
        cluster_addr = "https://bao.example.internal:8201"
        listener "tcp" {
          address = "0.0.0.0:8200"
          tls_disable = true
        }
        audit "file" "local" {
          options {
            file_path = "/var/log/openbao/audit.log"
            log_raw = "true"
          }
        }"#;
    fs::create_dir(directory.join("infra"))?;
    fs::write(directory.join("infra/server.hcl"), config)?;
    fs::write(
        directory.join("infra/vaultquake.yaml"),
        format!("kind: deployment\nserver: {FROM}\nnodes: 1\n"),
    )?;
    fs::write(directory.join("short.yaml"), format!("{HEAD}expect: [server-sound]\n"))?;
    let suite = "kind: suite\nname: ours\nsummary: A test.\nwithin: 20m\nfail_on: news\n\
                 groups: [{ name: all, scenarios: [short.yaml] }]\n";
    fs::write(directory.join("suite.yaml"), suite)?;
    for date in ["2026-03-01", "2026-03-02"] {
        let mut command = vaultquake();
        command.args(["run", "suite.yaml", "--like", "infra", "--date", date, "--out", "out"]);
        Running::start(&directory, command.current_dir(&directory)).end(2 * RUN_WITHIN).expect_code(1);
        let report: SloReport = serde_json::from_slice(&fs::read(directory.join("out/slo.json"))?)?;
        let finding = &report.findings[0];
        assert!(
            finding.key.kind == FindingKind::Violation && finding.key.check == "no-plaintext",
            "{report:?}"
        );
    }
    Ok(())
}

fn one_node() -> String {
    format!("kind: deployment\nserver: {FROM}\nnodes: 1\nstorage: raft\nconfig: defaults\nroute: direct\n")
}

/// The rules of the built-in blueprint would stay silent.
fn watches_rules_of_team() -> Result<(), Failed> {
    let directory = place("rules-of-team");
    fs::create_dir(directory.join("infra"))?;
    fs::write(directory.join("infra/vaultquake.yaml"), one_node())?;
    let rules = "groups:\n- name: vault\n  rules:\n  - { alert: Inverted, expr: 'up{job=\"vault\"} >= 0', for: 5m }\n";
    fs::write(directory.join("infra/alerts.yml"), rules)?;
    let mut command = vaultquake();
    command.args(["run", "silent", "--like", "infra", "--out", "out"]).current_dir(&directory);
    let ended = Running::start(&directory, &mut command).end(RUN_WITHIN);
    let judged = result(&find_runs(&directory).remove(0));
    assert!(judged.reasons.concat().contains("Inverted fired"), "{}", ended.all());
    Ok(())
}

fn repeats_alone() -> Result<(), Failed> {
    let directory = place("parallel-night");
    for (name, ttl) in [("first", "1 h"), ("fails", "2 h"), ("passes", "1 h")] {
        let rest = format!(
            "server: {{ performance_multiplier: 1 }}\nobjectives: [{{ id: token.ttl, target: = {ttl}, source: a test }}]\nexpect: [token.ttl]\n"
        );
        fs::write(directory.join(format!("{name}.yaml")), HEAD.replace("short", name) + &rest)?;
    }
    let suite = "kind: suite\nname: ours\nsummary: A test.\nwithin: 1s\nfail_on: news\n\
                 groups: [{ name: a, scenarios: [first.yaml] }, { name: b, scenarios: [fails.yaml, passes.yaml] }]\n";
    fs::write(directory.join("suite.yaml"), suite)?;
    let mut command = vaultquake();
    command
        .args(["run", "suite.yaml", "--jobs", "2", "--for", "20m", "--out", "out"])
        .current_dir(&directory);
    Running::start(&directory, &mut command).end(2 * RUN_WITHIN).expect_code(1);
    let runs = find_past_runs(&directory.join("out")).0;
    let runs: Vec<_> = runs.iter().map(|run| (&*run.result.scenario, run.info.side_by_side)).collect();
    assert!(
        [("first", 1), ("fails", 2), ("passes", 2), ("fails", 1)].iter().all(|run| runs.contains(run)),
        "{runs:?}"
    );
    Ok(())
}

fn stops_on_errors() -> Result<(), Failed> {
    let directory = place("stops-on-errors");
    let rest = "server: { performance_multiplier: 1 }\ntimeline: [{ at: 0s, kill: follower, heal_after: 60s }]\n\
                abort_when: { read.errors: '> 5 %' }\nexpect: [single-leader]\n";
    fs::write(directory.join("short.yaml"), format!("{HEAD}{rest}"))?;
    let mut command = vaultquake();
    command.args(["run", "short.yaml", "--out", "out"]).current_dir(&directory);
    Running::start(&directory, &mut command).end(RUN_WITHIN).expect_code(2);
    let judged = result(&find_runs(&directory).remove(0));
    assert!(judged.reasons.concat().contains("reads failed, which is more than 5 %"), "{:?}", judged.reasons);
    assert!(judged.faults.iter().all(|fault| fault.healed_ms.is_some()), "{:?}", judged.faults);
    Ok(())
}
