//! The cluster that the tests attach to. `up` runs it in a thread of this process.

use jiff::Timestamp;
use libtest_mimic::Failed;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, mpsc};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use vaultquake_client::Client;
use vaultquake_cluster::backend::attach::nodes_of;
use vaultquake_cluster::bootstrap::Quiet;
use vaultquake_machine::up::{UpFolder, UpRequest};
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_model::*;
use vaultquake_run::runner::{
    self, BackendChoice, ParallelRuns, RunEnd, RunError, RunRequest, Stop, StopReason,
};
use vaultquake_run::watchdog::active_node;

pub struct Testbed {
    pub file: AttachFile,
    folder: tempfile::TempDir,
    stop: Stop,
    owner: Option<JoinHandle<Result<()>>>,
}

pub fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_multi_thread().enable_all().build().unwrap()
}

pub fn blueprint() -> Blueprint {
    let rules = r#"path "secret/data/tenants/{tenant_id}/*" { capabilities = ["create", "read", "update"] }
path "secret/metadata/tenants/{tenant_id}/*" { capabilities = ["read", "list"] }"#;
    Blueprint {
        name: "small".into(),
        summary: String::new(),
        source: "tests/e2e/attach".into(),
        nodes: 3,
        seal: Seal { kind: SealKind::Shamir, shares: 3, threshold: 2 },
        tls: Tls { enabled: true, min_version: "tls13".into() },
        audit: vec![AuditDevice { kind: AuditKind::File, name: "file".into() }],
        tenants: 2,
        mounts: vec![Mount {
            path: "secret".into(),
            empty: false,
            engine: Engine::Kv(Kv { version: 2, folders: Kv::folders_by_default(), writer: Writer::Tenant }),
        }],
        policies: vec![Policy { name: "tenant-{tenant_id}".into(), rules: rules.into() }],
        approle: AppRole {
            mount: "approle".into(),
            role: "tenant-{tenant_id}".into(),
            policies: vec!["tenant-{tenant_id}".into()],
            token_ttl: Span::from_secs(3600),
            token_max_ttl: None,
        },
        objectives: vec![],
        alerts: vec![],
        assumed_failures_per_month: 1.0,
        deviations: vec![],
    }
}

pub fn up_request(binary: &Path) -> UpRequest {
    let tuning = ServerTuning { performance_multiplier: Some(1), ..ServerTuning::default() };
    UpRequest { blueprint: blueprint(), tuning, deployment: Default::default(), binary: binary.to_owned() }
}

/// A fault on the leader.
pub fn step(fault: FaultKind, heal_after: u64) -> Step {
    Step::plain(Span::default(), fault, Target::Leader, Some(Span::from_secs(heal_after)))
}

/// A small load, and one fault on the leader.
pub fn scenario(fault: FaultKind, heal_after: u64) -> Scenario {
    let load = |workload, rate| Load {
        workload,
        route: Route::from("leader"),
        rate: RatePlan::Constant(Rate(rate)),
        arrivals: Arrivals::Constant,
        connections: Connections::default(),
        program: None,
        options: Default::default(),
    };
    Scenario {
        name: "attached".into(),
        summary: String::new(),
        blueprint: blueprint(),
        replaced: Replaced::default(),
        server: ServerTuning::default(),
        deployment: Default::default(),
        load: vec![
            load(Workload::Kv2Write, 10.0),
            load(Workload::Kv2Read, 10.0),
            load(Workload::ApproleLogin, 2.0),
        ],
        keys: None,
        lease_ttl: None,
        blueprint_file: None,
        seed: None,
        random: None,
        warm_up: Span::from_ms(200),
        steady: Span::from_ms(500),
        timeline: vec![step(fault, heal_after)],
        actions: vec![],
        recovery: Recovery {
            within: Span::from_secs(30),
            hold: Span::from_secs(1),
            restore_into: Default::default(),
        },
        alerts: None,
        abort_when: None,
        expect: vec!["no-lost-writes".into()],
        own_expectations: vec![],
        tags: vec![],
    }
}

/// Runs a scenario on an attached cluster. The folder stays as the run left it.
pub fn run(file: &AttachFile, scenario: Scenario, folder: RunFolder) -> Result<RunEnd, RunError> {
    run_upgrading(file, scenario, folder, None)
}

/// Like [`run`], with a version for upgrades.
pub fn run_upgrading(
    file: &AttachFile,
    scenario: Scenario,
    folder: RunFolder,
    upgraded_to: Option<Server>,
) -> Result<RunEnd, RunError> {
    let request = RunRequest {
        scenario,
        overrides: vec![],
        seed: 1,
        backend: BackendChoice::Attach {
            file: Box::new(file.clone()),
            exe: std::env::current_exe().unwrap(),
            upgrade_to: upgraded_to.as_ref().map(|server| server.version.clone()),
        },
        server: Server { product: "openbao".into(), version: "unknown".into() },
        upgraded_to,
        out: folder.root().to_owned(),
        command: "cargo e2e attach::".into(),
        known_findings: vec![],
        saved_states: None,
        siblings: ParallelRuns::none(),
        prometheus: None,
        postgres: None,
    };
    let now = Timestamp::now();
    let zero = Instant::now();
    runtime().block_on(runner::run(request, folder, now, zero, Arc::new(Quiet), Stop::default()))
}

impl Testbed {
    pub fn up(binary: &Path) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        let stop = Stop::default();
        let (sender, receiver) = mpsc::channel();
        let owner = std::thread::spawn({
            let stop = stop.clone();
            let request = up_request(binary);
            let up = UpFolder::at(folder.path(), "testbed")?;
            move || {
                let sender = Mutex::new(sender);
                let ready = |_: &_| {
                    let _ = sender.lock().unwrap().send(());
                };
                Ok(runtime().block_on(vaultquake_machine::up::run(&request, &up, &Quiet, &ready, &stop))?)
            }
        });
        if receiver.recv().is_err() {
            return Err(owner.join().unwrap().err().unwrap_or_else(|| "the cluster ended by itself".into()));
        }
        let text = std::fs::read_to_string(folder.path().join("testbed/attach.yaml")).unwrap();
        let file: AttachFile = serde_saphyr::from_str(&text)?;
        Ok(Self { file, folder, stop, owner: Some(owner) })
    }

    pub fn down(&mut self) {
        self.stop.ask(StopReason::Interrupted("the tests are over".into()));
        if let Some(owner) = self.owner.take() {
            owner.join().unwrap().unwrap();
        }
        assert!(!self.folder.path().join("testbed").exists(), "the stopped cluster left nothing behind");
    }

    pub fn run_folder(&self) -> RunFolder {
        RunFolder::create(&self.folder.path().join("runs"), Timestamp::now(), "attached", 1).unwrap()
    }

    pub fn private_file(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Every mount, auth mount, policy and identity entity, and the autopilot configuration.
    pub fn snapshot(&self) -> Result<BTreeSet<String>, Failed> {
        let nodes = nodes_of(&self.file)?;
        let token = std::fs::read_to_string(&self.file.token_file)?;
        runtime().block_on(async {
            let leader = active_node(&nodes, Duration::from_secs(30)).await?;
            let operator = Client::new(&leader.endpoint)?.with_token(token.trim());
            let mut found = BTreeSet::new();
            for path in ["sys/mounts", "sys/auth"] {
                let response = operator.get(path).await?;
                let mounts = response.body["data"].as_object().ok_or("no mounts")?;
                found.extend(mounts.keys().map(|mount| format!("{path} {mount}")));
            }
            for path in ["sys/policies/acl", "identity/entity/id"] {
                let response =
                    operator.call(reqwest::Method::GET, &format!("{path}?list=true"), None).await?;
                let keys = response.body["data"]["keys"].as_array().cloned().unwrap_or_default();
                found.extend(keys.iter().filter_map(Value::as_str).map(|key| format!("{path} {key}")));
            }
            let autopilot = operator.get("sys/storage/raft/autopilot/configuration").await?;
            found.insert(autopilot.body["data"].to_string());
            Ok(found)
        })
    }

    /// The address of a standby.
    pub fn standby(&self) -> Result<String, Failed> {
        let nodes = nodes_of(&self.file)?;
        runtime().block_on(async {
            for node in &nodes {
                let response =
                    Client::new(&node.endpoint)?.call(reqwest::Method::GET, "sys/health", None).await?;
                if response.body["standby"] == true {
                    return Ok(node.endpoint.url.clone());
                }
            }
            Err(Failed::from("no node is a standby"))
        })
    }

    pub fn make_policies(&self, names: &[&str]) -> Result<(), Failed> {
        let nodes = nodes_of(&self.file)?;
        let token = std::fs::read_to_string(&self.file.token_file)?;
        runtime().block_on(async {
            let operator = Client::new(&nodes[0].endpoint)?.with_token(token.trim());
            for name in names {
                let body = serde_json::json!({ "policy": "path \"x\" { capabilities = [\"read\"] }" });
                operator.post(&format!("sys/policies/acl/{name}"), body).await?;
            }
            Ok(())
        })
    }

    /// Waits until every node is unsealed and answers.
    pub fn is_whole(&self) -> Result<(), Failed> {
        let nodes = nodes_of(&self.file)?;
        let until = Instant::now() + Duration::from_secs(60);
        runtime().block_on(async {
            for node in &nodes {
                loop {
                    let client = Client::new(&node.endpoint)?;
                    let asked =
                        tokio::time::timeout(Duration::from_secs(2), client.get("sys/seal-status")).await;
                    if matches!(asked, Ok(Ok(response)) if response.body["sealed"] == false) {
                        break;
                    }
                    if Instant::now() > until {
                        return Err(Failed::from(format!("{} did not come back", node.id)));
                    }
                    tokio::time::sleep(Duration::from_millis(50)).await;
                }
            }
            Ok(())
        })
    }
}

/// The events in a run's journal so far.
pub fn events(folder: &RunFolder) -> Vec<Event> {
    let text = std::fs::read_to_string(folder.journal()).unwrap_or_default();
    text.lines()
        .filter_map(|line| serde_json::from_str::<Entry>(line).ok())
        .map(|entry| entry.event)
        .collect()
}

pub fn check(holds: bool, otherwise: impl FnOnce() -> String) -> Result<(), Failed> {
    if holds { Ok(()) } else { Err(Failed::from(otherwise())) }
}
