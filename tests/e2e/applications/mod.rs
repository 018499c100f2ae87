//! Unchanged applications behind the recorder, with a real cluster and a real PostgreSQL.

mod kinds;
mod known_bugs;

use crate::group::Group;
use crate::harness::{RUN_WITHIN, Running, events, finish, place, processes_with, result, vaultquake};
use libtest_mimic::Failed;
use std::fs;
use std::process::Command;
use vaultquake_model::{Event, HeldKind, Verdict};

const HEAD: &str = "name: apps\nsummary: Made by a test.\nblueprint: workflow\nserver: { performance_multiplier: 1 }\nwarm_up: 1s\n";
const SOUND: &str = include_str!("../../../scenarios/clients/sound_application.py");
const SECRET: &str = "correct-horse-battery";

pub fn run_all(group: &mut Group) {
    let trials = vec![
        group.trial("a_missing_secret_is_named_and_a_given_one_stays_private", || Ok(()), |()| secrets()),
        group.trial("each_login_works_and_its_refusal_is_quoted", || Ok(()), |()| kinds::logins()),
        group.trial("a_job_is_judged_by_its_exit_code", || Ok(()), |()| kinds::jobs()),
    ];
    group.share_machine(trials);
    let trials = known_bugs::trials(group);
    group.share_machine(trials);
}

/// Their applications show their bugs only if they keep their pace, within TTLs of a few seconds.
pub fn run_on_a_calm_machine(group: &mut Group) {
    let trials = vec![
        group.trial("only_those_with_a_planted_bug_fail", || Ok(()), |()| planted_bugs()),
        group.trial(
            "long_lived_tokens_show_what_short_ones_hide",
            || Ok(()),
            |()| kinds::long_lived_tokens(),
        ),
    ];
    group.require_one_thread();
    group.run(group.only_weekly(trials, &["long_lived_tokens_show_what_short_ones_hide"]));
}

fn planted_bugs() -> Result<(), Failed> {
    let directory = place("planted-bugs");
    fs::write(directory.join("sound.py"), SOUND)?;
    fs::write(directory.join("gives-up.py"), SOUND.replace("random.uniform(0.5, 1.5)", "600"))?;
    fs::write(directory.join("locked-out.py"), SOUND.replace("(400, 403)", "()"))?;
    fs::write(directory.join("exits.py"), SOUND.replace("(OSError, HTTPException)", "()"))?;
    let greedy = SOUND.replace("not session.renew()", "True").replace("session.ttl / 3", "1");
    let storm = r#"os.system('curl -s --cacert "$VAULT_CACERT" "$VAULT_ADDR/v1/kv/a?[1-100]"; sleep 1')"#;
    fs::write(directory.join("greedy.py"), greedy.replace("time.sleep(random.uniform(0.5, 1.5))", storm))?;
    let agent = r#"
auto_auth { method "approle" { config = { role_id_file_path = "/etc/role-id", secret_id_file_path = "/etc/secret-id" } } }
template { destination = "/run/db" contents = "{{ with secret \"pg/creds/shop\" }}{{ .Data.password }}{{ end }}" }
"#;
    fs::write(directory.join("agent.hcl"), agent)?;
    let scenario = r#"
nodes: 1
lease_ttl: 12s
clients: [{ id: agent, program: agent, config: agent.hcl, route: leader, render_interval: 1s, approle: { token_ttl: 12s } }]
applications:
  - { id: sound, command: [python3, sound.py] }
  - { id: gives-up, command: [python3, gives-up.py], recovers_within: 3s }
  - { id: locked-out, command: [python3, locked-out.py], recovers_within: 3s }
  - { id: exits, command: [python3, exits.py] }
  - { id: greedy, command: [python3, greedy.py] }
load:
  - { workload: kv2.write, route: leader, rate: 10/s }
  - { workload: database.creds, route: leader, rate: 4/s }
steady: 6s
timeline:
  - { at: 0s, limit-rate: all, heal_after: 6s, aim: lease-renewal }
  - { at: 1s, revoke-logins: all, when: led, rest: 10s }
  - { at: 2s, kill: leader, heal_after: 4s, aim: start, when: led }
recovery: { within: 60s, hold: 1s }
expect: [app-keeps-credentials]
"#;
    let run = finish(Running::scenario(&directory, &format!("{HEAD}{scenario}")));
    run.ended.expect_code(1);
    let result = result(&run.folder);
    assert!(result.faults.iter().all(|fault| fault.applied_ms.is_some()), "{:?}", result.faults);
    let found: Vec<_> =
        result.invariants.iter().flat_map(|row| &row.violations).map(|it| &it.summary).collect();
    for start in [
        "gives-up stopped renewing its lease on database/creds/workflow-readonly",
        "gives-up was started during f3",
        "exits ended with exit code 1",
        "greedy sent up to",
        "greedy got",
        "locked-out did not log in again",
    ] {
        assert!(found.iter().any(|summary| summary.starts_with(start)), "{start}: {found:#?}");
    }
    assert!(
        !found.iter().any(|it| it.starts_with("sound") || it.contains("no request can have created")),
        "{found:#?}"
    );
    let mut lanes = result.invariants.iter().flat_map(|row| &row.metrics).flat_map(|it| &it.credentials);
    assert!(
        lanes.any(|it| it.source == "pg/creds/shop"
            && it.kind == HeldKind::Lease
            && !it.renewed_ms.is_empty())
    );
    assert!(
        fs::read_to_string(run.folder.root().join("report.html"))?
            .contains("sound: leases from database/creds")
    );
    assert_eq!(processes_with("locked-out.py"), []);
    Ok(())
}

/// The load is a chain, and a program that takes longer than any other request may.
fn secrets() -> Result<(), Failed> {
    let scenario = r#"
nodes: 1
load:
  - { workload: program, command: [sleep, "11"], timeout: 30s, route: leader, rate: 1/s }
  - workload: request
    path: auth/approle/login
    body: { role_id: "{role_id}", secret_id: "{secret_id}" }
    then: [{ path: "{mount}/data/{path}" }, { method: POST, path: auth/token/revoke-self }]
    route: leader
    rate: 5/s
steady: 3s
recovery: { hold: 1s }
expect: [server-sound]
"#;
    let start = |name: &str, more: &[&str]| -> Result<Running, Failed> {
        let directory = place(name);
        fs::write(directory.join("scenario.yaml"), format!("{HEAD}{scenario}"))?;
        fs::write(directory.join("secrets.yaml"), format!("kv/data/shop: {{ key: {SECRET} }}"))?;
        let app = format!(
            "{{server}} read kv/data/shop | grep {SECRET} && echo $VAULT_TOKEN $VAULT_SECRET_ID >ready && sleep 600"
        );
        let mut command = vaultquake();
        command
            .current_dir(&directory)
            .args(["run", "scenario.yaml", "--out", "out", "--app", &app])
            .args(more);
        Ok(Running::start(&directory, &mut command))
    };
    let too_late = scenario.replace("revoke-self }", "revoke-self }, { path: auth/token/lookup-self }");
    let ended = Running::scenario(&place("revoked"), &format!("{HEAD}{too_late}")).end(RUN_WITHIN);
    ended.expect_stderr(&["status 403", "request 3 of `then`"]);

    let ended = start("missing-secret", &[])?.end(RUN_WITHIN);
    ended.expect_code(3);
    ended.expect_stderr(&["kv/data/shop", "--app-secrets"]);

    let run = finish(start("given-secret", &["--app-secrets", "secrets.yaml", "--probe", "test -s ready"])?);
    let result = result(&run.folder);
    assert!(
        result.invariants.iter().any(|row| row.id == "app-recovers" && row.verdict == Verdict::Pass),
        "{}",
        run.ended.all()
    );
    assert!(result.load.iter().all(|row| row.ok == row.sent), "{:?}", result.load);
    assert!(!events(&run.folder).iter().any(|event| matches!(event, Event::HarnessError { .. })));
    let search = |secret: &str| Command::new("grep").args(["-rqF", secret]).arg(run.folder.root()).status();
    for secret in
        fs::read_to_string(run.folder.root().join("../../ready"))?.split_whitespace().chain([SECRET])
    {
        assert_eq!(search(secret)?.code(), Some(1));
    }
    Ok(())
}
