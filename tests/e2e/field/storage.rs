//! Leader kills on PostgreSQL and Consul, and nodes that are missing afterwards.

use super::fixture::{ENDS_WITHIN, LEADER_KILL, Servers, UPGRADE};
use crate::harness::{Ended, RUN_WITHIN, Running, find_runs, place, result, signal};
use libtest_mimic::Failed;
use serde_json::json;
use std::fs;
use std::path::{Path, PathBuf};
use tokio::runtime::Runtime;
use vaultquake_cluster::backend::storage_stanza;
use vaultquake_cluster::services::{StoragePlan, StorageServer};
use vaultquake_model::{Deployment, Event, ServerTuning, Storage, Verdict};

fn on_storage(
    name: &str,
    (vault, storage): (PathBuf, Storage),
    test: impl Fn(&Servers) -> Result<(), Failed>,
) -> Result<(), Failed> {
    let directory = place(name);
    let runtime = Runtime::new()?;
    let mut tuning = ServerTuning::default();
    let plan = StoragePlan {
        deployment: &Deployment { storage, ..Deployment::default() },
        nodes: 3,
        is_vault: true,
        loses_power: false,
        has_links: false,
        private: &directory,
    };
    let server = runtime.block_on(StorageServer::start(&plan))?.ok_or("Raft has no server")?;
    tuning.storage_addresses = server.addresses();
    test(&Servers::start(&directory, &vault, |id, _| {
        storage_stanza::render(storage, &tuning, id, &directory)
    })?)
}

pub fn killed_leader(programs: (PathBuf, Storage)) -> Result<(), Failed> {
    let name = programs.1.name();
    on_storage(name, programs, |servers| leader_kill(servers, name))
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
pub fn standby_stays_away(programs: (PathBuf, Storage)) -> Result<(), Failed> {
    on_storage("stays-away", programs, |servers| {
        servers.describe(&servers.urls)?;
        let mut running = servers.run(&LEADER_KILL.replace("120s", "25s"), &[]);
        let folder = running.folder();
        running.wait_for_fault(&folder);
        signal(fs::read_to_string(servers.place.join("n3.pid"))?.trim().parse()?, "KILL");
        let reason = "not every voter was healthy when monitoring ended";
        ends_with(running, &servers.place, Verdict::Fail, reason).expect_code(1);
        Ok(())
    })
}

/// Autopilot waits at least a minute before it removes a node. An operator does the same at once.
pub fn removed_member(vault: PathBuf) -> Result<(), Failed> {
    let servers = Servers::with_raft(&place("removed"), &vault)?;
    servers.describe(&servers.urls)?;
    let rest = "timeline: [{ at: 0s, kill: n3, heal_after: 10s }]\nrecovery: { within: 5s }\nexpect: \
                [no-lost-writes]";
    let mut running = servers.run(rest, &[]);
    let folder = running.folder();
    running.wait_for_fault(&folder);
    servers.post(0, "sys/storage/raft/remove-peer", json!({ "server_id": "n3" }))?;
    running.wait_for_event(&folder, "the removal", |event| matches!(event, Event::Membership { .. }));
    // The kill cannot be healed, so there is no recovery to judge, and the cluster is left changed.
    ends_with(running, &servers.place, Verdict::Inconclusive, "n3 is no longer a member since")
        .expect_code(3);
    Ok(())
}

fn ends_with(running: Running, directory: &Path, verdict: Verdict, reason: &str) -> Ended {
    let ended = running.end(ENDS_WITHIN);
    let result = result(&find_runs(directory)[0]);
    assert_eq!(result.verdict, verdict, "{}", ended.all());
    assert!(result.reasons.iter().any(|text| text.contains(reason)), "{}", ended.all());
    ended
}
