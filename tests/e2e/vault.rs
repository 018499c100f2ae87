//! The program on a real HashiCorp Vault: `VAULTQUAKE_VAULT=/path/to/vault cargo e2e vault::`. Each command
//! runs in a network namespace without a way out, and its test fails if anything in there tries to connect to
//! another host or to look up a name.

use crate::group::Group;
use libtest_mimic::Failed;
use std::ffi::OsString;
use std::path::Path;
use std::process::{Command, Output};
use vaultquake_cluster::services::find_consul;
use vaultquake_test_support::{Unmet, default_postgres};

const VAULT: &str = "VAULTQUAKE_VAULT";
const WATCHED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/e2e/watched-network");

type Test = fn(&Vault) -> Result<(), Failed>;

pub fn run_all(group: &mut Group) {
    // The tests wait for the machine anyway.
    group.prefer_threads(1);
    let tests: [(&str, Test); 7] = [
        ("the_seal_migrates_under_load", seal_migration),
        ("a_leader_kill_passes_with_every_audit_row_decided", leader_kill),
        ("writes_that_postgresql_loses_fail_the_run", lost_by_postgresql),
        ("conform_finds_nothing_new", conform),
        ("a_server_that_does_not_start_is_quoted", refused),
        ("a_configuration_acts_and_calls_none_of_its_hosts", own_configuration),
        ("settings_that_name_other_hosts_call_none", every_setting),
    ];
    let mut trials =
        Vec::from(tests.map(|(name, test)| group.trial(name, Vault::find, move |vault| test(&vault))));
    let with_consul =
        || find_consul().map_err(|error| Unmet::Missing(error.into())).and_then(|_| Vault::find());
    trials.push(group.trial("consul_survives_every_fault", with_consul, |vault| faults_of_consul(&vault)));
    trials.push(group.trial("the_watch_sees_connections_and_name_look_ups", can_watch, |()| watch_sees()));
    let weekly = [
        "writes_that_postgresql_loses_fail_the_run",
        "conform_finds_nothing_new",
        "settings_that_name_other_hosts_call_none",
        "consul_survives_every_fault",
    ];
    let sharing = ["the_seal_migrates_under_load", "a_configuration_acts_and_calls_none_of_its_hosts"];
    group.run_or_share(group.only_weekly(trials, &weekly), &sharing);
}

pub fn run_on_a_calm_machine(group: &mut Group) {
    let name = "a_seal_migration_fails_a_promise_of_no_outage";
    group.run(vec![group.trial(name, Vault::find, |vault| seal_migration_of_one_node(&vault))]);
}

/// Runs a command, and returns its output with the addresses that it called.
fn watched(command: impl FnOnce(&mut Command)) -> Result<(Output, String), Failed> {
    let folder = tempfile::tempdir()?;
    let called = folder.path().join("called");
    let mut watch = Command::new(WATCHED);
    command(crate::sharing::admit(&mut watch).arg(&called).current_dir(env!("CARGO_MANIFEST_DIR")));
    let output = watch.output()?;
    let called = std::fs::read_to_string(called).map_err(|_| text(&output))?;
    Ok((output, called))
}

fn can_watch() -> Result<(), Unmet> {
    let tried = watched(|command| {
        command.arg("true");
    });
    tried.map(drop).map_err(|error| {
        Unmet::Missing(format!("root, nftables and iproute2: {}", error.message().unwrap_or_default().trim()))
    })
}

/// All these addresses are the namespace's own.
fn watch_sees() -> Result<(), Failed> {
    let calls = "ip address add 192.0.2.1/32 dev lo; : </dev/tcp/192.0.2.1/80; : </dev/tcp/127.0.0.1/8200; \
                 echo >/dev/udp/127.0.0.1/53";
    let (_, called) = watched(|command| {
        command.args(["bash", "-c", calls]);
    })?;
    let seen = |call: &str| called.lines().any(|line| line == call);
    if seen("192.0.2.1 . 80") && seen("127.0.0.1 . 53") && !seen("127.0.0.1 . 8200") {
        Ok(())
    } else {
        Err(Failed::from(called))
    }
}

struct Vault(OsString);

impl Vault {
    fn find() -> Result<Self, Unmet> {
        let missing =
            || Unmet::Missing(format!("{VAULT} is not set; `.ci/conda vault 2.0.1` prints a path for it"));
        let vault = std::env::var_os(VAULT).ok_or_else(missing)?;
        // Nothing can be downloaded later.
        default_postgres()?;
        can_watch().map(|()| Self(vault))
    }

    /// Runs `vaultquake ARGUMENTS --server vault=…`. The reports go to the build folder.
    fn vaultquake(&self, arguments: &[&str]) -> Result<Output, Failed> {
        let mut server = OsString::from("vault=");
        server.push(&self.0);
        let reports = Path::new(env!("CARGO_TARGET_TMPDIR")).join("vault");
        let (output, called) = watched(|command| {
            command.arg(env!("CARGO_BIN_EXE_vaultquake")).args(arguments);
            command.arg("--server").arg(server).arg("--out").arg(reports);
        })?;
        if called.is_empty() {
            Ok(output)
        } else {
            Err(Failed::from(format!("these addresses and ports were called:\n{called}")))
        }
    }

    fn succeeds(&self, arguments: &[&str]) -> Result<String, Failed> {
        let output = self.vaultquake(arguments)?;
        if output.status.success() { Ok(text(&output)) } else { Err(Failed::from(text(&output))) }
    }
}

fn text(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stderr), String::from_utf8_lossy(&output.stdout))
}

fn leader_kill(vault: &Vault) -> Result<(), Failed> {
    let out = vault.succeeds(&["run", "scenarios/failover/leader-kill-fast.yaml", "--all-rows"])?;
    let row = |name: &str| out.lines().find(|line| line.trim_start().starts_with(name)).unwrap_or_default();
    let decided = ["audit.coverage", "audit.fields", "audit-complete", "no-plaintext"];
    if decided.iter().all(|name| row(name).ends_with("pass")) { Ok(()) } else { Err(Failed::from(out)) }
}

fn lost_by_postgresql(vault: &Vault) -> Result<(), Failed> {
    fails_with(vault, "examples/asynchronous-commit.yaml", "no-lost-writes fail")
}

fn fails_with(vault: &Vault, scenario: &str, expected: &str) -> Result<(), Failed> {
    let output = vault.vaultquake(&["run", scenario])?;
    let out = text(&output);
    if output.status.code() == Some(1) && out.contains(expected) { Ok(()) } else { Err(Failed::from(out)) }
}

/// A run passes only with evidence for each fault and its heal.
fn faults_of_consul(vault: &Vault) -> Result<(), Failed> {
    let folder = tempfile::tempdir()?;
    let scenario = folder.path().join("consul.yaml");
    let faults = "{ at: 0s, pause: storage, heal_after: 1s }, { at: 0s, isolate: storage, heal_after: 1s, \
                  when: led }, { at: 0s, kill: storage, heal_after: 1s, when: led }";
    let text =
        crate::harness::fast(faults).replace("server: { performance_multiplier: 1 }", "storage: consul");
    std::fs::write(&scenario, text.replace("within: 30s", "within: 90s"))?;
    vault.succeeds(&["run", &scenario.to_string_lossy()]).map(drop)
}

fn conform(vault: &Vault) -> Result<(), Failed> {
    let output = vault.vaultquake(&["conform"])?;
    let out = text(&output);
    // Cases for which this machine lacks a program make it inconclusive.
    if !matches!(output.status.code(), Some(0 | 2)) {
        return Err(Failed::from(out));
    }
    // The terminal names only the cases that do not conform.
    let naming_other_systems = ["seals/gcpckms/", "seals/azurekeyvault/", "storage/consul/"];
    if naming_other_systems.iter().any(|case| out.contains(case)) { Err(Failed::from(out)) } else { Ok(()) }
}

fn seal_migration(vault: &Vault) -> Result<(), Failed> {
    vault.succeeds(&["run", "migrate-to-transit-and-back"]).map(drop)
}

/// No other node takes over while it restarts with its new seal.
fn seal_migration_of_one_node(vault: &Vault) -> Result<(), Failed> {
    let scenario = crate::harness::place("seal-migration").join("one-node.yaml");
    let text = crate::harness::fast("{ at: 0s, migrate-seal: each, to: transit }");
    std::fs::write(&scenario, text.replace("expect: [", "nodes: 1\nexpect: [failover.rto, "))?;
    fails_with(vault, &scenario.to_string_lossy(), "failover.rto fail")
}

fn every_setting(vault: &Vault) -> Result<(), Failed> {
    vault.succeeds(&["run", "scenarios/changes/every-setting.yaml"]).map(drop)
}

fn own_configuration(vault: &Vault) -> Result<(), Failed> {
    let out = vault.succeeds(&["run", "tests/server-configs/limits.yaml"])?;
    if Path::new("/outside.d").exists() { Err(Failed::from(out)) } else { Ok(()) }
}

fn refused(vault: &Vault) -> Result<(), Failed> {
    let output = vault.vaultquake(&["run", "scenarios/seals/static-restart.yaml"])?;
    let out = text(&output);
    if out.contains("static") && out.contains("unsupported") { Ok(()) } else { Err(Failed::from(out)) }
}
