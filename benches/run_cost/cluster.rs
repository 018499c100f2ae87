//! The cluster that all load generators use, and runs of Vaultquake on it.

use crate::{LASTS_S, Row};
use serde_json::{Value, json};
use std::path::Path;
use std::process::{Command, Stdio};
use vaultquake_client::{Client, Endpoint, TlsMaterial};
use vaultquake_machine::up::{UpCluster, UpFolder, UpState};
use vaultquake_model::record::{SavedRun, find_run_folders, read_run};
use vaultquake_model::{Event, Phase, RunResult};

const BLUEPRINT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/benches/run_cost/light.yaml");
/// In a mount of KV version 1 it is `kv1.read`.
pub const READ: &str = "kv2.read";
const NAME: &str = "run-cost";
const TENANT: &str = "00000000-0000-0000-0000-000000000001";
/// The path and the login are like those of a run. With simpler ones the server would need less time for a
/// peer.
pub const SECRET: &str = "secret/tenants/00000000-0000-0000-0000-000000000001/exchanges/vq-0";

/// The path that follows this option on the command line.
pub fn named_by(option: &str) -> Option<String> {
    std::env::args().skip_while(|argument| argument != option).nth(1)
}

/// The program under test: the one after `--program`, or that of this build.
pub fn tested() -> String {
    named_by("--program").unwrap_or_else(|| env!("CARGO_BIN_EXE_vaultquake").to_owned())
}

fn program() -> Command {
    Command::new(tested())
}

/// A cluster that `vaultquake up` keeps. It ends with this program, even after a panic.
pub struct Up {
    cluster: UpCluster,
    state: std::path::PathBuf,
    /// The blueprint of the runs. They create mounts of their own.
    blueprint: String,
}

impl Up {
    pub fn start(state: &Path) -> Option<Self> {
        let up = program()
            .args(["up", "--detach", "--name", NAME, "--blueprint", BLUEPRINT])
            .env("XDG_STATE_HOME", state)
            .stdout(Stdio::null())
            .status();
        up.ok().filter(|status| status.success())?;
        let folder = UpFolder::at(&state.join("vaultquake/up"), NAME).ok()?;
        let text = std::fs::read(folder.root().join("state.json")).ok()?;
        match serde_json::from_slice(&text).ok()? {
            UpState::Ready(cluster) => {
                Some(Self { cluster, state: state.to_owned(), blueprint: BLUEPRINT.to_owned() })
            }
            _ => None,
        }
    }

    /// Later runs use a mount of KV version 2.
    pub fn keep_versions(&mut self) {
        let text = include_str!("light.yaml")
            .replace("version: 1", "version: 2")
            .replace("secret/tenants", "secret/+/tenants");
        let path = self.state.join("versioned.yaml");
        std::fs::write(&path, text).unwrap();
        self.blueprint = path.display().to_string();
    }

    pub fn leader(&self) -> Leader {
        let ca = self.cluster.ca_file.clone().expect("the blueprint has TLS");
        let tls = TlsMaterial::from_files(&ca, None).unwrap();
        let token = std::fs::read_to_string(&self.cluster.token_file).unwrap().trim().to_owned();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let mut clients = self.cluster.endpoints.iter().map(|(_, url)| {
            let client = Client::new(&Endpoint::new(url, Some(&tls)).unwrap()).unwrap().with_token(&token);
            (url.clone(), client)
        });
        let (url, client) = clients
            .find(|(_, client)| {
                let response = runtime.block_on(client.get("sys/leader"));
                response.is_ok_and(|response| response.body["is_self"] == true)
            })
            .expect("one node leads");
        let made = runtime.block_on(async {
            // The server parses a policy with templates again for every request, and `default` has some.
            // Without them, two cores can serve the rate.
            let policy = r#"path "auth/token/+" { capabilities = ["read", "update"] }"#;
            client.post("sys/policies/acl/default", json!({ "policy": policy })).await.unwrap();
            client.post(SECRET, json!({ "api_key": "key-1", "api_secret": "x".repeat(48) })).await.unwrap();
            let roles = client.get("auth/approle/role?list=true").await.unwrap().body;
            let role = format!("auth/approle/role/{}", roles["data"]["keys"][0].as_str().unwrap());
            let id = client.get(&format!("{role}/role-id")).await.unwrap().body;
            let metadata = json!({ "metadata": json!({ "tenant_id": TENANT }).to_string() });
            let secret = client.post(&format!("{role}/secret-id"), metadata).await.unwrap().body;
            let login = json!({ "role_id": id["data"]["role_id"], "secret_id": secret["data"]["secret_id"] });
            client.post("auth/approle/login", login).await.unwrap()
        });
        let token = made.body["auth"]["client_token"].as_str().unwrap().to_owned();
        Leader { url, ca: ca.display().to_string(), token, client, runtime }
    }

    /// Reads through the leader at this rate. `read` is the workload with its keys, and `rest` ends the
    /// scenario.
    fn run(&self, program: &str, read: &str, rate: &str, rest: &str) -> Option<(SavedRun, RunResult)> {
        let folder = tempfile::tempdir().unwrap();
        let scenario = folder.path().join("cost.yaml");
        let text = format!(
            "name: cost\nsummary: Reads through the leader.\nblueprint: {}\nload:\n  - {{ workload: {read}, \
             route: leader, rate: {rate} }}\nwarm_up: 2s\nrecovery: {{ hold: 1s }}\n{rest}\n",
            self.blueprint
        );
        std::fs::write(&scenario, text).unwrap();
        let out = folder.path().join("runs");
        // Whether the latency was kept does not matter here.
        let mut run = Command::new(program);
        run.arg("run").arg(&scenario).args(["--backend", "attach", "--cluster"]);
        run.arg(&self.cluster.attach_file).arg("--out").arg(&out).stdout(Stdio::null()).status().ok()?;
        let folder = find_run_folders(&out).pop()?;
        let saved = read_run(&folder).ok()?;
        let result: RunResult = serde_json::from_slice(&std::fs::read(folder.result_json()).ok()?).ok()?;
        Some((saved, result))
    }

    /// The highest rate that a ramp sustained. Prints what the run says about it.
    pub fn knee(&self) -> Option<f64> {
        let ramp = "{ from: 600/s, to: 25000/s, step: x1.5, every: 15s }";
        let (_, result) = self.run(&tested(), READ, ramp, "expect: [throughput.knee]")?;
        let row = result.objectives.iter().find(|row| row.id == "throughput.knee")?;
        println!("{}", row.note);
        row.measured
    }

    /// The steady phase of a run.
    pub fn steady(&self, read: &str, rate: u32) -> Option<Row> {
        self.steady_of(&tested(), read, rate, LASTS_S)
    }

    pub fn steady_of(&self, program: &str, read: &str, rate: u32, lasts_s: u32) -> Option<Row> {
        let (saved, result) = self.run(
            program,
            read,
            &format!("{rate}/s"),
            &format!("steady: {lasts_s}s\nexpect: [read.p99]"),
        )?;
        let steady = result.phases.iter().find(|row| row.phase == Phase::Steady.name())?;
        let mut cpu_s = 0.0;
        let mut seconds = 0.0;
        for entry in saved.journal.iter().filter(|entry| entry.t_ms <= steady.end_ms) {
            if let Event::Cpu { window_ms, harness, .. } = entry.event
                && entry.t_ms - window_ms >= steady.start_ms
            {
                cpu_s += harness;
                seconds += window_ms / 1e3;
            }
        }
        let load = result.load.iter().find(|row| row.phase == Phase::Steady.name())?;
        let requests = (load.sent as f64 * seconds * 1e3 / (steady.end_ms - steady.start_ms)) as u64;
        let ms = |us: u64| us as f64 / 1e3;
        let p50_ms = ms(load.latency_us.p50);
        let p99_ms = ms(load.latency_us.p99);
        Some(Row { requests, seconds, cpu_s, p50_ms, p99_ms })
    }
}

impl Drop for Up {
    fn drop(&mut self) {
        let _ =
            program().args(["down", NAME]).env("XDG_STATE_HOME", &self.state).stdout(Stdio::null()).status();
    }
}

pub struct Leader {
    pub url: String,
    pub ca: String,
    pub token: String,
    client: Client,
    runtime: tokio::runtime::Runtime,
}

impl Leader {
    /// How long the server itself took for a request, on average over its last complete interval of ten
    /// seconds.
    pub fn own_ms(&self) -> Option<f64> {
        let response = self.runtime.block_on(self.client.get("sys/metrics")).ok()?;
        let samples = response.body["Samples"].as_array()?;
        let is_it = |sample: &&Value| {
            sample["Name"].as_str().is_some_and(|name| name.ends_with("core.handle_request"))
        };
        samples.iter().find(is_it)?["Mean"].as_f64()
    }
}
