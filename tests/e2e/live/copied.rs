//! A rehearsal on a copy of a real cluster, which has a lease that expires in a real database outside. The
//! copy must not reach it.

use crate::harness::{Ended, RUN_WITHIN, Running, find_runs, place, vaultquake};
use crate::sharing::take_machine;
use serde_json::{Value, json};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use tokio::runtime::Runtime;
use vaultquake_client::Client;
use vaultquake_cluster::backend::process::{ProcessCluster, ProcessOptions};
use vaultquake_cluster::backend::{Cluster, Credentials, LinkNeeds, SealStanza, Signal};
use vaultquake_cluster::bootstrap::{self, Quiet};
use vaultquake_cluster::machine::ports;
use vaultquake_cluster::server::{ProvisionOptions, ServerSpec, provision};
use vaultquake_cluster::services::{self, Database};
use vaultquake_model::record::RunFolder;
use vaultquake_model::rehearsal::UpgradeReport;
use vaultquake_model::{Blueprint, SealKind, ServerTuning, Span};
use vaultquake_scenario::find_blueprint;

pub const FROM: &str = "openbao@2.7.1";
pub const TO: &str = "openbao@2.7.2";
/// Long enough for a snapshot, and over before the copy is opened.
const LEASE: Span = Span::from_secs(5);
/// What PostgreSQL writes for each connection.
const CONNECTED: &str = "connection received";

/// What is left of the cluster: its files, and the database that still has the user of the lease.
pub struct Original {
    pub snapshot: PathBuf,
    pub keys: PathBuf,
    database: Database,
    database_log: PathBuf,
}

/// An empty cluster of one node, with its blueprint and its ports.
pub async fn one_node(
    directory: &Path,
    server: &str,
    seal: Option<&SealStanza>,
) -> (ProcessCluster, Credentials, Blueprint, Vec<ports::ReservedPort>) {
    let options = ProvisionOptions::from_env().unwrap();
    let spec: ServerSpec = server.parse().unwrap();
    let binary = provision(&spec, &options, &mut |text| eprintln!("{text}")).unwrap().path;
    let mut blueprint = find_blueprint("workflow").unwrap();
    blueprint.nodes = 1;
    if seal.is_some() {
        blueprint.seal.kind = SealKind::Transit;
    }
    let ports = ports::reserve(2).unwrap();
    let nodes = directory.join("original");
    fs::create_dir_all(&nodes).unwrap();
    let cluster = ProcessCluster::prepare(ProcessOptions {
        binary,
        upgrade_to: None,
        blueprint: &blueprint,
        tuning: ServerTuning { performance_multiplier: Some(1), ..ServerTuning::default() },
        deployment: &Default::default(),
        folder: &nodes,
        logs: &nodes,
        ports: &[(ports[0].port(), ports[1].port())],
        links: LinkNeeds::default(),
        disks: Default::default(),
        seal,
        collector: None,
    })
    .unwrap();
    let formed = bootstrap::form(&cluster, &blueprint.seal, cluster.ca_file(), None, &Quiet).await.unwrap();
    (cluster, formed.access, blueprint, ports)
}

/// Makes a cluster with every engine of the blueprint, takes a snapshot, and kills it before the lease ends.
pub async fn original(directory: &Path, seal: Option<&SealStanza>) -> Original {
    let options = ProvisionOptions::from_env().unwrap();
    let installation = services::fetch_or_find(&options, &mut |text| eprintln!("{text}")).unwrap();
    let database = Database::start(&installation, directory, None).await.unwrap();
    let session = database.session().await.unwrap();
    session.execute("ALTER SYSTEM SET log_connections = on").await.unwrap();
    session.execute("SELECT pg_reload_conf()").await.unwrap();

    let (cluster, mut access, blueprint, _ports) = one_node(directory, FROM, seal).await;
    let node = &cluster.nodes()[0];
    let operator = Client::new(&node.endpoint).unwrap().with_token(&access.root_token);
    bootstrap::apply(&operator, &blueprint, "", None, &mut access, &Quiet).await.unwrap();
    bootstrap::set_up_database(&operator, &blueprint, "", &database, Some(LEASE), &Quiet).await.unwrap();
    operator.post("sys/auth/userpass", json!({ "type": "userpass" })).await.unwrap();
    operator.post("auth/userpass/users/ann", json!({ "password": "hunter2" })).await.unwrap();
    let (mount, engine) = blueprint.database().unwrap();
    operator.get(&format!("{mount}/creds/{}", engine.roles[0].name)).await.unwrap();
    let bytes = operator.get_bytes("sys/storage/raft/snapshot").await.unwrap();
    cluster.signal(&node.id, Signal::Kill).await.unwrap();
    cluster.shut_down().await;
    assert_eq!(session.roles().await.unwrap().len(), 1, "the lease has a user in the database");

    let snapshot = directory.join("prod.snap");
    let keys = directory.join("keys");
    fs::write(&snapshot, bytes).unwrap();
    fs::write(&keys, [access.unseal_keys, access.recovery_keys].concat().join("\n")).unwrap();
    fs::set_permissions(&keys, Permissions::from_mode(0o600)).unwrap();
    Original { snapshot, keys, database, database_log: directory.join("postgres.log") }
}

fn rehearse(directory: &Path, original: &Original) -> Ended {
    let mut command = vaultquake();
    command.args(["rehearse", "--from", FROM, "--to", TO, "--snapshot"]).arg(&original.snapshot);
    command.arg("--keys").arg(&original.keys).arg("--out").arg(directory.join("out"));
    Running::start(directory, &mut command).end(2 * RUN_WITHIN)
}

/// The mounts of the cluster as a blueprint, which leaves nothing else behind.
fn blueprint(directory: &Path, original: &Original) {
    let mut command = vaultquake();
    command.args(["blueprint", "from-snapshot", "--from", FROM, "--out", "mine.yaml", "--snapshot"]);
    command.arg(&original.snapshot).arg("--keys").arg(&original.keys).current_dir(directory);
    Running::start(directory, &mut command).end(RUN_WITHIN).expect_code(0);
    let written = fs::read_to_string(directory.join("mine.yaml")).unwrap();
    assert!(written.contains("engine: database") && written.contains("threshold: 3"), "{written}");
    assert!(!directory.join("reports").exists(), "the run folder is left");
}

pub fn connections(original: &Original) -> usize {
    fs::read_to_string(&original.database_log).unwrap().matches(CONNECTED).count()
}

/// The last run in `directory`, which must have replaced every node and tried to revoke the expired lease.
pub fn rehearsed_run(directory: &Path) -> RunFolder {
    let run = find_runs(directory).pop().unwrap();
    let upgrade: UpgradeReport =
        serde_json::from_slice(&fs::read(run.root().join("copy.json")).unwrap()).unwrap();
    assert!(
        upgrade.attempts.iter().any(|attempt| attempt.what.contains("expired lease")),
        "{:?}",
        upgrade.attempts
    );
    assert_eq!(upgrade.steps.len(), 6, "three restarts and three upgrades: {:?}", upgrade.steps);
    run
}

pub fn reaches_nothing_and_leaves_nothing() {
    let directory = place("copied");
    let runtime = Runtime::new().unwrap();
    let original = {
        let _machine = take_machine();
        runtime.block_on(original(&directory, None))
    };
    let before = connections(&original);
    assert!(before > 0, "PostgreSQL writes down its connections");
    blueprint(&directory, &original);
    let ended = rehearse(&directory, &original);
    assert_eq!(connections(&original), before, "the copy reached the database");
    let roles = runtime.block_on(async { original.database.session().await.unwrap().roles().await.unwrap() });
    assert_eq!(roles.len(), 1, "the user of the lease is gone");
    ended.expect_code(0);

    let run = rehearsed_run(&directory);
    let left: Vec<_> = fs::read_dir(run.private()).unwrap().map(|entry| entry.unwrap().file_name()).collect();
    assert_eq!(left, ["lock"], "parts of the copy are left");
    let info: Value = serde_json::from_slice(&fs::read(run.run_json()).unwrap()).unwrap();
    assert_eq!(info["upgraded_to"]["version"], "2.7.2");
    // A small part of a key is enough to find it in any spelling of the folder's texts.
    let keys = fs::read_to_string(&original.keys).unwrap();
    for file in walk(run.root()) {
        let text = String::from_utf8_lossy(&fs::read(&file).unwrap()).into_owned();
        assert!(keys.lines().all(|key| !text.contains(&key[..16])), "a key is in {}", file.display());
    }
}

pub fn walk(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    entries.flat_map(|path| if path.is_dir() { walk(&path) } else { vec![path] }).collect()
}
