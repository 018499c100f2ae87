//! Restart policies, probes and log rotations around a real server on a host of the sandbox.

use crate::group::Group;
use crate::harness::{Running, finish, place};
use libtest_mimic::Failed;
use vaultquake_cluster::hosts::lacks_namespaces;
use vaultquake_test_support::Unmet;

const CONFIG: &str = r#"
storage "raft" { path = "/var/lib/bao" }
listener "tcp" {
  address     = "0.0.0.0:8200"
  tls_disable = true
}
seal "transit" {
  address    = "https://kms:8200"
  key_name   = "unseal"
  mount_path = "transit/"
}
api_addr      = "http://bao-1:8200"
cluster_addr  = "https://bao-1:8201"
disable_mlock = true
"#;

pub fn run_all(group: &mut Group) {
    let has_hosts = || lacks_namespaces().map_or(Ok(()), |reason| Err(Unmet::Missing(reason)));
    let rotation = "a_rotation_loses_audit_entries_only_without_its_signal";
    let trials = vec![
        group.trial("a_liveness_probe_restarts_a_paused_server", has_hosts, |()| {
            let probe = "liveness_probe: { check: status, period: 1s, initial_delay: 9s, grace: 1s }";
            run(probe, "{ at: 0s, pause: leader, heal_after: 8s }", 0, "its probe had restarted it")
        }),
        group.trial("a_server_without_restarts_stays_down_after_its_kms_was_away", has_hosts, |()| {
            let steps = "{ at: 0s, kill: kms, heal_after: 15s }, { at: 1s, restart: all }";
            run("restart: { name: Restart=no, starts: 1 }", steps, 1, "Restart=no allows no further start")
        }),
        group.trial(rotation, has_hosts, |()| {
            let step = "{ at: 0s, rotate-audit: all }";
            run_expecting("audit-complete", "", step, 0, "SIGHUP sent")?;
            run_expecting("audit-complete", "log_rotation: compress", step, 1, "an acknowledged kv2.write")
        }),
    ];
    group.run_or_share(trials, &[rotation]);
}

fn run(supervisor: &str, steps: &str, code: i32, arguments: &str) -> Result<(), Failed> {
    run_expecting("no-lost-writes", supervisor, steps, code, arguments)
}

fn run_expecting(row: &str, supervisor: &str, steps: &str, code: i32, arguments: &str) -> Result<(), Failed> {
    let directory = place(&format!("supervisor-{row}-{code}"));
    std::fs::write(directory.join("server.hcl"), CONFIG)?;
    let scenario = format!(
        "name: supervised\nsummary: Made by a test.\nblueprint: alphapulse\nnodes: 1\n\
         server: {{ config: server.hcl, hosts: [{{ supervisor: {{ {supervisor} }} }}] }}\n\
         load: [{{ workload: kv2.write, route: leader, rate: 10/s }}]\nwarm_up: 1s\nsteady: 3s\n\
         timeline: [{steps}]\nrecovery: {{ within: 30s, hold: 2s }}\nexpect: [{row}]\n"
    );
    let run = finish(Running::scenario(&directory, &scenario));
    run.ended.expect_code(code);
    let journal = std::fs::read_to_string(run.folder.journal())?;
    assert!(journal.contains(arguments) || run.ended.all().contains(arguments), "{}", run.ended.all());
    Ok(())
}
