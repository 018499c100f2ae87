//! Leader kills on PostgreSQL and Consul, and nodes that are missing afterwards.

use super::fixture::{ENDS_WITHIN, LEADER_KILL, Servers, UPGRADE};
use crate::harness::{RUN_WITHIN, Running, find_runs, place, result, signal, wait_for};
use libtest_mimic::Failed;
use serde_json::json;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use tokio::runtime::Runtime;
use vaultquake_cluster::machine::ports::reserve;
use vaultquake_cluster::services::{Database, Installation};
use vaultquake_model::{Event, Verdict};

/// Vault's documentation has the operator create them.
const TABLES: &str = "\
CREATE TABLE vault_kv_store (parent_path TEXT COLLATE \"C\" NOT NULL, path TEXT COLLATE \"C\", key TEXT COLLATE \"C\", \
value BYTEA, PRIMARY KEY (path, key)); CREATE TABLE vault_ha_locks (ha_key TEXT COLLATE \"C\" PRIMARY KEY, ha_identity TEXT \
NOT NULL, ha_value TEXT, valid_until TIMESTAMP WITH TIME ZONE NOT NULL); GRANT ALL ON vault_kv_store, vault_ha_locks TO PUBLIC";

fn with_postgresql(
    name: &str,
    (vault, installation): (PathBuf, Installation),
    test: fn(&Servers) -> Result<(), Failed>,
) -> Result<(), Failed> {
    let (place, runtime) = (place(name), Runtime::new()?);
    let database = runtime.block_on(Database::start(&installation, &place, None))?;
    runtime.block_on(async { database.session().await?.execute(TABLES).await })?;
    let access = database.server_access();
    let url = access
        .connection_url
        .replace("{{username}}", &access.username)
        .replace("{{password}}", &access.password);
    let stanza = format!("storage \"postgresql\" {{\nconnection_url = {url:?}\nha_enabled = true\n}}");
    test(&Servers::start(&place, &vault, |_, _| stanza.clone())?)
}

pub fn on_postgresql(programs: (PathBuf, Installation)) -> Result<(), Failed> {
    with_postgresql("postgresql", programs, |servers| leader_kill(servers, "postgresql"))
}

pub fn on_consul((vault, consul): (PathBuf, PathBuf)) -> Result<(), Failed> {
    let ports = reserve(3)?;
    let [http, server, serf] = [0, 1, 2].map(|index| ports[index].port());
    let settings = format!(
        "disable_update_check = true\nports {{ http = {http}, server = {server}, serf_lan = {serf}, serf_wan = -1, dns = -1, \
         grpc = -1 }}"
    );
    let agent = place("consul-agent");
    let _consul = Running::start(&agent, Command::new(consul).args(["agent", "-dev", "-hcl", &settings]));
    let log = || fs::read_to_string(agent.join("stdout")).ok();
    wait_for("Consul is ready", RUN_WITHIN, || log().filter(|log| log.contains("Synced node info")));
    let stanza = format!("storage \"consul\" {{\naddress = \"127.0.0.1:{http}\"\n}}");
    leader_kill(&Servers::start(&place("consul"), &vault, |_, _| stanza.clone())?, "consul")
}

fn leader_kill(servers: &Servers, storage: &str) -> Result<(), Failed> {
    let init =
        ["attach", "init", "--addr", &servers.urls[1], "--token-file", "init.json", "--out", "found.yaml"];
    servers.command(&init).end(RUN_WITHIN).expect_code(0);
    let found = fs::read_to_string(servers.place.join("found.yaml"))?;
    assert!(
        servers.urls.iter().all(|url| found.contains(url)) && !found.contains("may be missing"),
        "{found}"
    );

    servers.describe(&servers.urls[..2])?;
    servers.refuses(LEADER_KILL, &[], "the cluster has 3 nodes and the file names 2 nodes");
    servers.describe(&servers.urls)?;
    servers.refuses(UPGRADE, &["--to", "vault@9.0.0"], "only Raft has snapshots");
    servers.refuses(&LEADER_KILL.replace("kill:", "isolate:"), &[], "this needs Raft");

    servers.run(LEADER_KILL, &[]).end(ENDS_WITHIN).expect_code(0);
    let result = result(&find_runs(&servers.place)[0]);
    assert!(result.overrides.iter().any(|line| line.contains(storage) && line.contains("sys/ha-status")));
    Ok(())
}

/// The fault is healed and all requests succeed again, so only the health of the nodes can show it.
pub fn standby_stays_away(programs: (PathBuf, Installation)) -> Result<(), Failed> {
    with_postgresql("stays-away", programs, |servers| {
        servers.describe(&servers.urls)?;
        let mut running = servers.run(&LEADER_KILL.replace("120s", "25s"), &[]);
        let folder = running.folder();
        running.wait_for_fault(&folder);
        signal(fs::read_to_string(servers.place.join("n3.pid"))?.trim().parse()?, "KILL");
        ends_inconclusive(running, &servers.place, "not every voter was healthy when monitoring ended");
        Ok(())
    })
}

/// Autopilot waits at least a minute before it removes a node. An operator does the same at once.
pub fn removed_member(vault: PathBuf) -> Result<(), Failed> {
    let servers = Servers::with_raft(&place("removed"), &vault)?;
    servers.describe(&servers.urls)?;
    let rest = "timeline: [{ at: 0s, kill: n3, heal_after: 10s }]\nrecovery: { within: 5s }\nexpect: [no-lost-writes]";
    let mut running = servers.run(rest, &[]);
    let folder = running.folder();
    running.wait_for_fault(&folder);
    servers.post(0, "sys/storage/raft/remove-peer", json!({ "server_id": "n3" }))?;
    running.wait_for_event(&folder, "the removal", |event| matches!(event, Event::Membership { .. }));
    ends_inconclusive(running, &servers.place, "n3 is no longer a member since");
    Ok(())
}

fn ends_inconclusive(running: Running, place: &Path, reason: &str) {
    let ended = running.end(ENDS_WITHIN);
    let result = result(&find_runs(place)[0]);
    assert_eq!(result.verdict, Verdict::Inconclusive, "{}", ended.all());
    assert!(result.reasons.iter().any(|text| text.contains(reason)), "{}", ended.all());
}
