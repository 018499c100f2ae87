//! Functions of the released library that need a running cluster, and types that callers build or take apart. None of this
//! is executed: it must only compile.

#![allow(dead_code, deprecated)]

use jiff::Timestamp;
use serde_json::{Value, json};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};
use vaultquake::bootstrap::{self, BootstrapError, Formed, Made};
use vaultquake::check::{Checked, Knowledge, judged};
use vaultquake::cleaning::{CleanError, Cleaned, clean_cluster, clean_engine, clean_out, clean_run};
use vaultquake::cluster::attach::IntentLog;
use vaultquake::cluster::{Access, Cluster, Node};
use vaultquake::conformance::{self, Case, Divergences, Limits, Proof, Subject};
use vaultquake::load::Keyspace;
use vaultquake::model::{
    AttachFile, AttachNode, Blueprint, CaseResult, Event, InvariantRow, KnownFinding, NodeDifference, NodeId,
    RunInfo, Seal,
};
use vaultquake::observe;
use vaultquake::record::{Journal, RecordError, RunFolder};
use vaultquake::runner::{self, Progress, RunEnd, RunError, RunRequest, Stop};
use vaultquake::server::{ProvisionOptions, ServerError};
use vaultquake::up::{self, Down, UpCluster, UpError, UpFolder, UpRequest};
use vaultquake::vault::{Answer, Client, ClientError, Endpoint, EndpointError, RawAnswer, TlsMaterial, Wire};
use vaultquake::watchdog;

async fn a_run(request: RunRequest, folder: RunFolder, progress: Arc<dyn Progress>) {
    let stop = Stop::default();
    let _: Result<RunEnd, RunError> =
        runner::run(request, folder, Timestamp::now(), Instant::now(), progress, stop).await;
}

async fn what_a_run_leaves(out: &Path, folder: &RunFolder, file: &AttachFile) {
    let say = &mut |_: &str| {};
    let _: Vec<Cleaned> = clean_out(out, say).await;
    let _: Result<Cleaned, CleanError> = clean_run(folder, say).await;
    let _: Result<Cleaned, CleanError> = clean_cluster(file).await;
    let _: Cleaned = clean_engine().await;
    let _: watchdog::Undone = watchdog::undo(folder, say).await;
}

async fn requests(url: &str, ca: &Path) -> Result<(), Box<dyn std::error::Error>> {
    let tls: TlsMaterial = TlsMaterial::from_files(ca, None)?;
    let endpoint = Endpoint::new(url, Some(&tls))?;
    let client = Client::new(&endpoint)?.with_token("token");
    let _: Answer = client.get("sys/health").await?;
    let _: Answer = client.post("secret/data/a", json!({ "data": { "a": 1 } })).await?;
    let _: Value = client.delete("secret/data/a").await?.body;
    let request = vaultquake::vault::request("GET", "sys/health", None, Default::default());
    let _: Result<RawAnswer, _> = Wire::new(&endpoint)?.send(request, Duration::from_secs(1)).await;
    Ok(())
}

async fn a_new_cluster(
    cluster: &dyn Cluster,
    seal: &Seal,
    operator: &Client,
    blueprint: &Blueprint,
    access: &mut Access,
    progress: &dyn bootstrap::Progress,
) {
    let _: Result<Formed, BootstrapError> = bootstrap::form(cluster, seal, None, None, progress).await;
    let _: Result<(), BootstrapError> =
        bootstrap::apply(operator, blueprint, "vq-", None, access, progress).await;
    let _: Result<Vec<Made>, BootstrapError> = bootstrap::find_ours(operator).await;
    let _: Result<(), ClientError> =
        bootstrap::wait_for_redundancy(operator, 3, Duration::from_secs(1)).await;
}

async fn a_cluster_that_stays(request: &UpRequest, folder: &UpFolder, progress: &dyn bootstrap::Progress) {
    let stop = Stop::default();
    let _: Result<(), UpError> = up::run(request, folder, progress, &|_: &UpCluster| {}, &stop).await;
    let _: Result<(String, Down), UpError> = up::down(&up::state_root(), None);
}

async fn observers(keys: &Keyspace, nodes: &[Node], wire: &Wire, journal: &Journal) {
    let () = observe::read_back(keys, &[1], &nodes[0].id, wire, "token", journal).await;
    let _: Result<(), String> = observe::read_restored(keys, &[1], wire, "token", journal).await;
    let _: Result<(), ClientError> = observe::compare_nodes(nodes, "token", journal).await;
    let () = observe::probe_tls(&nodes[0], journal).await;
}

async fn cases(subject: &Arc<Subject>, cases: &[Case], divergences: &Divergences, limits: fn() -> Limits) {
    let _: Vec<CaseResult> = conformance::run(subject, cases, divergences, limits(), &|_| {}).await;
    let _: Vec<Proof> = conformance::prove(subject, cases, limits(), &|_| {}).await;
}

fn a_checker(info: &RunInfo, found: Checked) -> (InvariantRow, u64) {
    judged("single-leader", true, found, &Knowledge::of(info, true))
}

fn intents(log: &IntentLog, node: &NodeId) -> Result<(), RecordError> {
    log.healed(node)
}

/// More fields may follow, so callers must take the rest from elsewhere.
fn values() -> Result<(ProvisionOptions, AttachFile, KnownFinding), ServerError> {
    let options = ProvisionOptions { allow_unpinned: true, ..ProvisionOptions::from_env()? };
    let node = AttachNode {
        id: NodeId::new("n1"),
        api_addr: "https://127.0.0.1:8200".to_owned(),
        ..AttachNode::default()
    };
    let file = AttachFile { nodes: vec![node], token_file: "token".into(), ..AttachFile::default() };
    Ok((options, file, KnownFinding { id: "K1".to_owned(), ..KnownFinding::default() }))
}

fn differences(event: &Event) -> &[NodeDifference] {
    match event {
        Event::NodesCompared { compared: 1.., differences, .. } => differences,
        _ => &[],
    }
}

fn is_for_the_user(endpoint: &EndpointError, server: &ServerError) -> bool {
    matches!(endpoint, EndpointError::BadPem { .. }) || matches!(server, ServerError::NoPackage { .. })
}
