//! Real balancers and clients in front of a real cluster. The tests are skipped without HAProxy or nginx.

use crate::group::Group;
use crate::harness::{Running, finish, place, processes_with, result};
use libtest_mimic::Failed;
use std::fs;
use vaultquake_cluster::machine::find_program;
use vaultquake_model::{InvariantRow, RunResult};
use vaultquake_test_support::Unmet;

pub fn run_all(group: &mut Group) {
    let trials = vec![
        group.trial("every_route_serves_and_every_client_delivers_after_a_leader_kill", installed, |()| {
            recover()
        }),
        group.trial("a_client_that_exits_or_keeps_its_old_value_is_reported", || Ok(()), |()| give_up()),
    ];
    group.share_machine(trials);
}

pub fn installed() -> Result<(), Unmet> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let missing = ["haproxy", "nginx"]
        .into_iter()
        .find(|name| find_program(name, &["/usr/sbin".into()], &path).is_none());
    missing.map_or(Ok(()), |name| Err(Unmet::Missing(format!("{name} is not installed"))))
}

const HEAD: &str = "name: path\nsummary: Made by a test.\nblueprint: alphapulse\n\
                    server: { performance_multiplier: 1 }\nwarm_up: 1s\nsteady: 2s\n";

fn clients_recover(result: &RunResult) -> &InvariantRow {
    result
        .invariants
        .iter()
        .find(|row| row.id == "clients-recover" && row.gating)
        .expect("it decides the verdict")
}

fn recover() -> Result<(), Failed> {
    let directory = place("recover");
    let config = "defaults\n mode http\n timeout check 9s\n timeout connect 5s\n timeout client 9s\n \
                  timeout server 9s\nfrontend in\n bind :443 ssl crt /etc/ssl/vault.pem\n default_backend \
                  vault\nbackend vault\n option httpchk GET /v1/sys/health\nserver-template vault 3 \
                  vault.invalid:8200 check ssl ca-file /etc/ssl/ca.pem inter 1s\n";
    fs::write(directory.join("haproxy.cfg"), config)?;
    let scenario = r#"
balancers:
  - { id: haproxy, program: haproxy, config: haproxy.cfg }
  - { id: nginx, program: nginx }
clients:
  - { id: agent, program: agent, route: "service:haproxy" }
  - { id: proxy, program: proxy, route: "service:haproxy" }
load:
  - { workload: kv2.write, route: "service:haproxy", rate: 10/s }
  - { workload: kv2.write, route: "service:nginx", rate: 10/s }
  - { workload: kv2.read, route: "service:agent", rate: 5/s }
  - { workload: kv2.read, route: "service:proxy", rate: 5/s }
objectives: [{ id: client.lost-tokens, target: "= 0" }]
timeline: [{ at: 0s, kill: leader, heal_after: 4s }]
recovery: { within: 60s, hold: 3s }
expect: [no-lost-writes, client.lost-tokens]
"#;
    let run = finish(Running::scenario(&directory, &format!("{HEAD}{scenario}")));
    run.ended.expect_code(0);
    let result = result(&run.folder);
    let note = &clients_recover(&result).note;
    assert_eq!(note.matches("kept its token").count(), 2, "{note}");
    let history = fs::read_to_string(run.folder.history())?;
    for id in ["haproxy", "nginx", "agent", "proxy"] {
        let route = format!("\"service:{id}\"");
        assert!(
            history.lines().any(|line| line.contains(&route) && line.contains("\"ok\"")),
            "{id} served nothing"
        );
    }
    assert_eq!(processes_with(&run.folder.private().display().to_string()), []);
    Ok(())
}

/// The planted bugs of `clients-recover` for clients that keep running.
fn give_up() -> Result<(), Failed> {
    let scenario = r#"
nodes: 1
clients:
  - id: keeps
    command: [sh, -c, 'until "$0" kv get -mount="$VQ_MOUNT" "$VQ_PATH" >"$VQ_SECRET_FILE"; do :; done; sleep 600', "{server}"]
    route: leader
  - id: exits
    command: [sh, -c, 'until "$0" kv get -mount="$1" "$2" >"$VQ_SECRET_FILE"; do :; done; sleep 2; exit 7', "{server}", "{mount}", "{path}"]
    route: leader
load: [{ workload: kv2.write, route: leader, rate: 10/s }]
recovery: { within: 5s, hold: 1s }
expect: [no-lost-writes]
"#;
    let run = finish(Running::scenario(&place("give-up"), &format!("{HEAD}{scenario}")));
    assert!(matches!(run.ended.code, Some(1 | 2)), "{}", run.ended.all());
    let result = result(&run.folder);
    let found: Vec<_> =
        clients_recover(&result).violations.iter().map(|violation| &violation.summary).collect();
    let is_right = matches!(found[..], [keeps, exits]
        if keeps.starts_with("keeps still runs") && exits.starts_with("exits ended with exit code 7"));
    assert!(is_right, "{found:?}");
    Ok(())
}
