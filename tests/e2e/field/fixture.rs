//! Three Vault servers that are started by shell scripts, as an operator would, and an attach file for them.

use crate::harness::{Ended, RUN_WITHIN, Running, processes_with, vaultquake, wait_for};
use libtest_mimic::Failed;
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use tokio::runtime::Runtime;
use vaultquake_client::{Client, Endpoint};
use vaultquake_cluster::machine::ports::{ReservedPort, reserve};

/// Other runs may be using the machine.
pub const ENDS_WITHIN: Duration = Duration::from_secs(30 * 60);

pub struct Servers {
    pub place: PathBuf,
    pub urls: Vec<String>,
    pub runtime: Runtime,
    token: String,
    cluster_id: String,
    _ports: Vec<ReservedPort>,
}

impl Servers {
    /// `storage` gets the name of a node and the address of the first, and returns its storage stanza.
    pub fn start(
        directory: &Path,
        vault: &Path,
        storage: impl Fn(&str, &str) -> String,
    ) -> Result<Self, Failed> {
        let ports = reserve(6)?;
        let urls: Vec<_> =
            ports[..3].iter().map(|port| format!("http://127.0.0.1:{}", port.port())).collect();
        for (index, url) in urls.iter().enumerate() {
            let id = format!("n{}", index + 1);
            let api = ports[index].port();
            let cluster = ports[index + 3].port();
            let configuration = format!(
                "disable_mlock = true\napi_addr = \"{url}\"\ncluster_addr = \"https://127.0.0.1:{cluster}\"\n{}\n\
                 listener \"tcp\" {{\naddress = \"127.0.0.1:{api}\"\ncluster_address = \"127.0.0.1:{cluster}\"\n\
                 tls_disable = true\n}}\n",
                storage(&id, &urls[0])
            );
            fs::write(directory.join(format!("{id}.hcl")), configuration)?;
        }
        let start = format!(
            "mkdir -p $1\nCHECKPOINT_DISABLE=1 AWS_EC2_METADATA_DISABLED=true setsid '{}' server \
             -config='{}'/$1.hcl >>$1.log 2>&1 &\necho $! > $1.pid\n",
            vault.display(),
            directory.display()
        );
        fs::write(directory.join("start.sh"), start)?;
        let directory = directory.to_owned();
        let runtime = Runtime::new()?;
        let mut servers = Self {
            place: directory,
            urls,
            runtime,
            token: String::new(),
            cluster_id: String::new(),
            _ports: ports,
        };
        servers.initialise()?;
        Ok(servers)
    }

    fn initialise(&mut self) -> Result<(), Failed> {
        let mut key = Value::Null;
        for index in 0..3 {
            Command::new("sh")
                .args(["start.sh", &format!("n{}", index + 1)])
                .current_dir(&self.place)
                .status()?;
            self.wait("the server listens", index, "sys/seal-status", |status| status["sealed"] == true);
            if index == 0 {
                let keys = self.post(0, "sys/init", json!({ "secret_shares": 1, "secret_threshold": 1 }))?;
                fs::write(self.place.join("init.json"), keys.to_string())?;
                keys["root_token"].as_str().unwrap_or_default().clone_into(&mut self.token);
                key = keys["keys"][0].clone();
            }
            self.wait("it is initialised", index, "sys/seal-status", |status| status["initialized"] == true);
            self.post(index, "sys/unseal", json!({ "key": key }))?;
            let health = self.wait("a node is active", 0, "sys/health", |health| health["standby"] == false);
            health["cluster_id"].as_str().unwrap_or_default().clone_into(&mut self.cluster_id);
        }
        self.wait("all are listed", 0, "sys/ha-status", |status| status["data"]["nodes"][2].is_object());
        Ok(())
    }

    /// With Raft as storage.
    pub fn with_raft(directory: &Path, vault: &Path) -> Result<Self, Failed> {
        let servers = Self::start(directory, vault, |id, first| {
            let join = if id == "n1" {
                String::new()
            } else {
                format!("retry_join {{ leader_api_addr = \"{first}\" }}")
            };
            format!(
                "storage \"raft\" {{\npath = \"{id}\"\nnode_id = \"{id}\"\nperformance_multiplier = 2\n\
                 autopilot_reconcile_interval = \"200ms\"\nautopilot_update_interval = \"200ms\"\n{join}\n}}"
            )
        })?;
        servers.post(
            0,
            "sys/storage/raft/autopilot/configuration",
            json!({ "server_stabilization_time": "1s" }),
        )?;
        let state = "sys/storage/raft/autopilot/state";
        servers.wait("all vote", 0, state, |state| state["data"]["failure_tolerance"] == 1);
        Ok(servers)
    }

    fn client(&self, index: usize) -> Client {
        Client::new(&Endpoint::new(&self.urls[index], None).unwrap()).unwrap().with_token(&self.token)
    }

    pub fn post(&self, index: usize, path: &str, body: Value) -> Result<Value, Failed> {
        Ok(self.runtime.block_on(self.client(index).post(path, body))?.body)
    }

    fn wait(&self, what: &str, index: usize, path: &str, fits: fn(&Value) -> bool) -> Value {
        let client = self.client(index);
        wait_for(what, RUN_WITHIN, || Some(self.runtime.block_on(client.get(path)).ok()?.body).filter(fits))
    }

    /// Writes the attach file, with these addresses for the nodes.
    pub fn describe(&self, urls: &[String]) -> Result<(), Failed> {
        let nodes: Vec<_> =
            (1..).zip(urls).map(|(n, url)| json!({ "id": format!("n{n}"), "api_addr": url })).collect();
        let hooks = json!({
            "kill": "kill -9 $(cat {id}.pid)", "stop": "kill $(cat {id}.pid)", "start": "sh start.sh {id}",
            "upgrade": "touch upgraded", "isolate": "touch isolated", "heal-isolate": "true",
        });
        let file = json!({
            "nodes": nodes, "hooks": hooks, "token_file": "init.json", "unseal_keys_file": "init.json",
            "disposable": self.cluster_id,
        });
        Ok(fs::write(self.place.join("cluster.yaml"), file.to_string())?)
    }

    pub fn command(&self, arguments: &[&str]) -> Running {
        Running::start(&self.place, vaultquake().args(arguments).current_dir(&self.place))
    }

    /// Starts a scenario, which is the only run in `out`. `rest` has its timeline and what it expects.
    pub fn run(&self, rest: &str, arguments: &[&str]) -> Running {
        let _ = fs::remove_dir_all(self.place.join("out"));
        fs::write(self.place.join("scenario.yaml"), format!("{SCENARIO}{rest}\n")).unwrap();
        let run =
            ["run", "scenario.yaml", "--backend", "attach", "--cluster", "cluster.yaml", "--out", "out"];
        self.command(&[&run, arguments].concat())
    }

    /// The scenario must end with these words before any node is touched.
    pub fn refuses(&self, rest: &str, arguments: &[&str], expected: &str) {
        let pids = || ["n1.pid", "n2.pid", "n3.pid"].map(|name| fs::read(self.place.join(name)).unwrap());
        let before = pids();
        let ended: Ended = self.run(rest, arguments).end(ENDS_WITHIN);
        assert!(ended.code != Some(0) && ended.all().contains(expected), "{expected}: {}", ended.all());
        assert_eq!(pids(), before);
        assert!(!self.place.join("upgraded").exists() && !self.place.join("isolated").exists());
    }
}

impl Drop for Servers {
    fn drop(&mut self) {
        for (pid, _) in processes_with(&format!("server -config={}/", self.place.display())) {
            let _ = Command::new("kill").args(["-9", &pid.to_string()]).status();
        }
    }
}

const SCENARIO: &str = "\
name: field
summary: Made by a test.
blueprint: alphapulse
load:
  - { workload: kv2.write, route: leader, rate: 10/s }
  - { workload: kv2.read, route: healthy, rate: 20/s }
warm_up: 1s
steady: 3s
";
pub const UPGRADE: &str = "timeline: [{ at: 0s, upgrade: each }]\nexpect: [no-lost-writes]";
pub const LEADER_KILL: &str = "\
timeline: [{ at: 0s, kill: leader, heal_after: 2s }]
recovery: { within: 120s, hold: 2s }
expect: [no-lost-writes]";
