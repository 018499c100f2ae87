//! `assess --cluster` on a real Vault that a real Prometheus watches, and that Vaultquake has not started.

use crate::group::Group;
use crate::harness::{Ended, RUN_WITHIN, Running, place, vaultquake, wait_for};
use futures_util::{StreamExt, TryStreamExt, stream};
use libtest_mimic::Failed;
use serde_json::{Value, json};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::Duration;
use vaultquake_client::{Client, Endpoint};

const WITHIN: Duration = Duration::from_secs(90);
const SECRET: &str = "hunter2";
const SHEET: &str = "kind: deployment
zones: 3
unseal: program
restarts: true
route: direct
backup_every: 1h
monitoring: { pages_after: 1m }
events_per_month: { all-restart: 0, leader-hung: 0, power-loss: 0, rolling-restart: 0, partition: 0,
  follower-lost: 0, disk-full: 0, slow-link: 0, zone-lost: 0, node-away: 0 }
";
const ACCEPTED: &str = "accept:
  - { code: disk-fills, reason: It is the disk of this machine. }
  - { code: total-loss-unknown, reason: The cluster is thrown away. }
";

pub fn run_all(group: &mut Group) {
    let installed = || Ok((crate::config_check::vault()?, crate::prometheus::installed()?));
    let name = "a_dead_voter_is_a_risk_until_it_is_removed_and_the_cluster_is_only_read";
    let trial = group.trial(name, installed, |(vault, prometheus)| assesses(&vault, &prometheus));
    group.share_machine(vec![trial]);
}

struct Process(Child);

impl Process {
    fn start(command: &mut Command, folder: &Path, name: &str) -> Result<Self, Failed> {
        let log = File::create(folder.join(format!("{name}.log")))?;
        command.current_dir(folder).env("CHECKPOINT_DISABLE", "1").env("AWS_EC2_METADATA_DISABLED", "true");
        Ok(Self(command.stdout(log.try_clone()?).stderr(log).spawn()?))
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Each program has a loopback address of its own, and that of Prometheus has the number 9.
fn address(number: u8) -> String {
    format!("127.66.{}.{number}:28200", std::process::id() % 250)
}

fn url(number: u8) -> String {
    format!("http://{}", address(number))
}

fn start_node(vault: &Path, directory: &Path, number: u8) -> Result<Process, Failed> {
    let name = format!("n{number}");
    let node_address = address(number);
    let first = url(1);
    let config = format!(
        r#"disable_mlock = true
api_addr = "http://{node_address}"
cluster_addr = "https://{}"
storage "raft" {{
  path = "{name}"
  node_id = "{name}"
  performance_multiplier = 1
  autopilot_reconcile_interval = "3s"
  retry_join {{ leader_api_addr = "{first}" }}
}}
listener "tcp" {{
  address = "{node_address}"
  tls_disable = true
  telemetry {{ unauthenticated_metrics_access = true }}
  custom_response_headers {{ default = {{ "X-Door" = ["{SECRET}"] }} }}
}}
telemetry {{ disable_hostname = true }}
"#,
        node_address.replace(":28200", ":28201")
    );
    fs::create_dir(directory.join(&name))?;
    fs::write(directory.join(format!("{name}.hcl")), config)?;
    Process::start(Command::new(vault).args(["server", &format!("-config={name}.hcl")]), directory, &name)
}

fn start_prometheus(program: &Path, directory: &Path) -> Result<Process, Failed> {
    let job = json!({
        "job_name": "vault",
        "scrape_interval": "1s",
        "metrics_path": "/v1/sys/metrics",
        "params": { "format": ["prometheus"] },
        "static_configs": [{ "targets": (1..=4).map(address).collect::<Vec<_>>() }],
    });
    fs::write(directory.join("prometheus.yml"), json!({ "scrape_configs": [job] }).to_string())?;
    let flags =
        ["--config.file=prometheus.yml", "--storage.tsdb.path=metrics", "--web.listen-address", &address(9)];
    Process::start(Command::new(program).args(flags), directory, "prometheus")
}

struct Team {
    place: PathBuf,
    runtime: tokio::runtime::Runtime,
    root_token: String,
}

impl Team {
    fn client(&self, node: u8) -> Client {
        Client::new(&Endpoint::new(&url(node), None).unwrap()).unwrap().with_token(&self.root_token)
    }

    /// Repeats the request until it succeeds.
    fn post(&self, node: u8, path: &str, body: Value) -> Value {
        wait_for(path, WITHIN, || self.runtime.block_on(self.client(node).post(path, body.clone())).ok()).body
    }

    /// Forms a cluster of four voters, and writes a token that has only the printed policy.
    fn set_up(directory: PathBuf) -> Result<Self, Failed> {
        let mut team =
            Self { place: directory, runtime: tokio::runtime::Runtime::new()?, root_token: String::new() };
        let keys = team.post(1, "sys/init", json!({ "secret_shares": 3, "secret_threshold": 2 }));
        team.root_token = keys["root_token"].as_str().ok_or("no root token")?.to_owned();
        for (node, share) in (1..=4).flat_map(|node| [(node, 0), (node, 1)]) {
            team.post(node, "sys/unseal", json!({ "key": keys["keys"][share] }));
        }
        team.post(
            1,
            "sys/storage/raft/autopilot/configuration",
            json!({ "server_stabilization_time": "5s" }),
        );
        for (name, file) in [("file", team.place.join("audit.log")), ("out", "stdout".into())] {
            team.post(
                1,
                &format!("sys/audit/{name}"),
                json!({ "type": "file", "options": { "file_path": file } }),
            );
        }
        team.post(1, "sys/auth/approle", json!({ "type": "approle", "description": SECRET }));
        team.post(1, "auth/approle/role/shop", json!({ "token_ttl": "2h", "role_id": SECRET }));
        team.post(1, "sys/policy/reader", json!({ "policy": team.run("assess --policy", 0).stdout }));
        let token =
            team.post(1, "auth/token/create", json!({ "policies": ["reader"], "no_default_policy": true }));
        fs::write(team.place.join("token"), token["auth"]["client_token"].as_str().ok_or("no token")?)?;
        team.runtime.block_on(vaultquake_cluster::bootstrap::wait_for_redundancy(
            &team.client(1),
            4,
            WITHIN,
        ))?;
        Ok(team)
    }

    fn run(&self, line: &str, code: i32) -> Ended {
        let ended = Running::start(&self.place, vaultquake().current_dir(&self.place).args(line.split(' ')))
            .end(3 * RUN_WITHIN);
        ended.expect_code(code);
        assert!(!ended.all().contains(SECRET));
        ended
    }

    fn json(&self, line: &str, code: i32) -> Value {
        serde_json::from_str(&self.run(&format!("{line} --format json"), code).stdout).unwrap()
    }

    /// Collects until the record shows what was done.
    fn collect(&self, is_ready: fn(&Value) -> bool) -> Value {
        let line = format!(
            "assess --cluster {} --token-file token --prometheus {} --collect a.yaml",
            url(2),
            url(9)
        );
        wait_for("the record is complete", WITHIN, || {
            let record = self.json(&line, 0)["collected"].take();
            let knows_health =
                record["members"].as_array()?.iter().all(|member| member["is_alive"].is_boolean());
            if is_ready(&record) && knows_health && record["unknown"].as_array()?.len() == 1 {
                Some(record)
            } else {
                None
            }
        })
    }
}

fn assesses(vault: &Path, prometheus: &Path) -> Result<(), Failed> {
    let directory = place("team");
    let _prometheus = start_prometheus(prometheus, &directory)?;
    let mut nodes =
        (1..=4).map(|number| start_node(vault, &directory, number)).collect::<Result<Vec<_>, _>>()?;
    fs::write(directory.join("vaultquake.yaml"), SHEET)?;
    fs::write(directory.join("accept.yaml"), ACCEPTED)?;
    std::os::unix::fs::symlink(vault, directory.join("vault"))?;
    let team = Team::set_up(directory.clone())?;
    drop(nodes.remove(0));

    let record = team.collect(|record| record["members"][0]["is_alive"] == false);
    assert_eq!(record["shares"], json!({ "total": 3, "threshold": 2 }));
    assert_eq!(record["roles"][0]["token_ttl"], "2h", "{record:#}");
    assert_eq!(
        [&record["history"]["restarts"], &record["history"]["incidents"][0]["event"]],
        [&Value::Null, &json!("leader-lost")]
    );
    let assess = "assess a.yaml vaultquake.yaml --accept accept.yaml --server vault=./vault";
    let before = team.json(assess, 1);
    assert_eq!(
        [&before["risks"][0]["events"][0], &before["fixes"][0]["trial"]["outcome"]],
        ["dead-voters", "better"],
        "{before:#}"
    );

    team.post(2, "sys/storage/raft/remove-peer", json!({ "server_id": "n1" }));
    let client = team.client(2);
    let logins =
        stream::iter(0..2_000).map(|_| client.post("auth/token/create-orphan", json!({ "ttl": "1h" })));
    team.runtime.block_on(logins.buffer_unordered(16).map_ok(drop).try_collect::<()>())?;
    team.collect(|record| record["size"]["leases"].as_u64() > Some(2_000));
    bundle_agrees(&team, vault)?;
    drop(nodes);
    only_read(&fs::read_to_string(directory.join("audit.log"))?);

    let after = team.json(assess, 0);
    assert!(
        after["cluster"]["takeover"]["runs"][0]["store"].to_string().contains("2,000 leases"),
        "{after:#}"
    );
    assert_eq!(after["since"]["gone_risks"][0], before["risks"][0]["what"]);
    assert_eq!(team.json("trend", 0)["assessments"][1]["standing"], "on-track");
    Ok(())
}

fn bundle_agrees(team: &Team, vault: &Path) -> Result<(), Failed> {
    let leader = team.runtime.block_on(team.client(2).get("sys/leader"))?.body;
    let mut debug = Command::new(vault);
    debug.args(
        "debug -duration=5s -target=config -target=metrics -target=server-status -output=b.tar.gz".split(' '),
    );
    debug
        .env("VAULT_ADDR", leader["leader_address"].as_str().ok_or("no leader")?)
        .env("VAULT_TOKEN", &team.root_token);
    assert!(Process::start(&mut debug, &team.place, "debug")?.0.wait()?.success());
    let [bundled, read] =
        ["b.tar.gz", "a.yaml"].map(|file| team.json(&format!("assess {file} --plan"), 0)["collected"].take());
    for part in ["/version", "/seal", "/size/leases", "/nodes/0/options"] {
        assert_eq!(bundled.pointer(part), read.pointer(part), "{part}");
    }
    Ok(())
}

fn only_read(audit_log: &str) {
    let entries = audit_log.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    let requests: Vec<_> = entries
        .filter(|entry| entry["type"] == "request" && entry["auth"]["policies"] == json!(["reader"]))
        .collect();
    assert!(requests.len() > 10);
    for entry in requests {
        assert!(
            matches!(entry["request"]["operation"].as_str(), Some("read" | "list"))
                && entry["error"].is_null(),
            "{entry}"
        );
    }
}
