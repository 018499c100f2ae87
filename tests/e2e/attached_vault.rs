//! Runs on an attached HashiCorp Vault: behind a real HAProxy, and what they add to its count of clients. The
//! tests need `VAULTQUAKE_VAULT=/path/to/vault`.

use crate::attach::fixture::{Testbed, check, events, run, runtime, scenario};
use crate::group::Group;
use crate::harness::{vaultquake, wait_for};
use libtest_mimic::Failed;
use serde_json::{Value, json};
use std::path::PathBuf;
use std::process::{Child, Command};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use vaultquake_client::Client;
use vaultquake_cluster::backend::attach::nodes_of;
use vaultquake_model::record::{RunFolder, read_run};
use vaultquake_model::*;
use vaultquake_run::watchdog::active_node;
use vaultquake_test_support::Unmet;

const VAULT: &str = "VAULTQUAKE_VAULT";
const WITHIN: Duration = Duration::from_secs(60);

type Test = fn(&Testbed) -> Result<(), Failed>;

pub fn run_all(group: &mut Group) {
    let tests: [(&str, Test); 2] = [
        ("a_second_run_adds_no_client", second_run_adds_no_client),
        ("the_clients_of_a_balancer_decide", clients_of_a_balancer_decide),
    ];
    group.require_one_thread();
    let shared: Arc<Mutex<Option<Testbed>>> = Arc::default();
    let trials = tests.map(|(name, test)| {
        let shared = shared.clone();
        group.trial(name, vault, move |vault| {
            let mut cluster = shared.lock().unwrap_or_else(|poisoned| poisoned.into_inner());
            if cluster.is_none() {
                *cluster = Some(Testbed::up(&vault)?);
            }
            cluster.as_ref().map_or(Ok(()), test)
        })
    });
    group.run(trials.into());
    if let Some(mut cluster) = shared.lock().unwrap_or_else(|poisoned| poisoned.into_inner()).take() {
        cluster.down();
    }
}

fn vault() -> Result<PathBuf, Unmet> {
    std::env::var_os(VAULT).map(PathBuf::from).ok_or_else(|| Unmet::Missing(format!("{VAULT} is not set")))
}

/// A request with the root token: a POST if it has a body.
fn request(file: &AttachFile, path: &str, body: Option<Value>) -> Result<Value, Failed> {
    let nodes = nodes_of(file)?;
    let token = std::fs::read_to_string(&file.token_file)?;
    runtime().block_on(async {
        let operator = Client::new(&active_node(&nodes, WITHIN).await?.endpoint)?.with_token(token.trim());
        Ok(match body {
            Some(body) => operator.post(path, body).await?.body,
            None => operator.get(path).await?.body,
        })
    })
}

fn judged(file: &AttachFile, scenario: Scenario, folder: &RunFolder) -> Result<RunResult, Failed> {
    run(file, scenario, folder.clone())?;
    Ok(vaultquake_judge::verdict::judge(&read_run(folder)?))
}

/// The runs use a token with the printed policy. It is one client, and so is each of the two tenants.
fn second_run_adds_no_client(cluster: &Testbed) -> Result<(), Failed> {
    let root = |path: &str, body| request(&cluster.file, path, body);
    root("sys/internal/counters/config", Some(json!({ "enabled": "enable" })))?;
    root("sys/policies/acl/runs", Some(json!({ "policy": vaultquake_core::attach::POLICY })))?;
    let token = root("auth/token/create", Some(json!({ "policies": ["runs"] })))?;
    let token = token["auth"]["client_token"].as_str().map(|token| HeaderText(token.to_owned()));
    let file = AttachFile { token, disposable: None, ..cluster.file.clone() };
    let mut steady =
        Scenario { timeline: vec![], steady: Span::from_secs(2), ..scenario(FaultKind::Kill, 1) };
    steady.load[2] = Load { workload: Workload::IsolationProbe, ..steady.load[1].clone() };
    let before = cluster.snapshot()?;
    let mut left = Vec::new();
    for _ in 0..2 {
        let folder = cluster.run_folder();
        let result = judged(&file, steady.clone(), &folder)?;
        let isolation = result.invariants.iter().find(|row| row.id == InvariantId::Isolation.name());
        check(isolation.is_some_and(|row| row.checked > 0 && row.violations.is_empty()), || {
            format!("{isolation:?}")
        })?;
        let says =
            |event: &Event| matches!(event, Event::SetUp { step, .. } if step.contains("adds up to 2 "));
        check(events(&folder).iter().any(says), || "the run did not say what it adds".into())?;
        let clients = wait_for("the clients of the run", WITHIN, || {
            let month = root("sys/internal/counters/activity/monthly", None).ok()?;
            month["data"]["clients"].as_u64().filter(|clients| *clients >= 3)
        });
        check(clients == 3, || format!("{clients} clients"))?;
        left.push(cluster.snapshot()?);
    }
    check(left[0] == left[1] && left[0].difference(&before).count() == 2, || format!("{left:?}"))?;
    let entity = root("identity/entity/name/vq-client-2", None)?;
    let is_empty = |key: &str| entity["data"][key].as_array().is_none_or(Vec::is_empty);
    check(is_empty("aliases") && is_empty("policies"), || entity.to_string())?;

    root("identity/entity/name/vq-client-2", Some(json!({ "policies": ["runs"] })))?;
    let refusal = run(&file, steady, cluster.run_folder()).err().map(|error| error.to_string());
    check(refusal.as_ref().is_some_and(|reason| reason.contains("vq-client-2 has a policy")), || {
        format!("{refusal:?}")
    })?;

    let cleaned = runtime().block_on(vaultquake_run::cleanup::clean_cluster(&file))?;
    check(cleaned.did.len() == 2 && cluster.snapshot()? == before, || format!("{cleaned:?}"))
}

/// A HAProxy that ends when it is dropped.
struct Haproxy(Child);

impl Haproxy {
    /// Its service `slow` takes a new leader after twelve health checks a second apart, and `fast` at once.
    fn start(file: &AttachFile, path: PathBuf) -> Result<(Self, Vec<AttachService>), Failed> {
        let mut config = "defaults\n mode tcp\n timeout connect 5s\n timeout client 30s\n timeout server \
                          30s\n timeout check 10s\n option httpchk GET /v1/sys/health\n http-check expect \
                          status 200\n"
            .to_owned();
        let mut services = Vec::new();
        for (id, checks) in [("slow", "inter 1s rise 12"), ("fast", "inter 200ms rise 1")] {
            let address = std::net::TcpListener::bind("127.0.0.1:0")?.local_addr()?;
            config += &format!("listen {id}\n bind {address}\n");
            for node in nodes_of(file)? {
                let name = node.id;
                let address = node.endpoint.address;
                config += &format!(" server {name} {address} check check-ssl verify none fall 2 {checks}\n");
            }
            services.push(AttachService { id: id.to_owned(), api_addr: format!("https://{address}") });
        }
        std::fs::write(&path, config)?;
        let start = |program| Command::new(program).args(["-q", "-db", "-f"]).arg(&path).spawn();
        let child = start("haproxy").or_else(|_| start("/usr/sbin/haproxy"));
        Ok((Self(child.map_err(|error| format!("haproxy: {error}"))?), services))
    }
}

impl Drop for Haproxy {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn clients_of_a_balancer_decide(cluster: &Testbed) -> Result<(), Failed> {
    let (_haproxy, services) = Haproxy::start(&cluster.file, cluster.private_file("haproxy.cfg"))?;
    let file = AttachFile { services, ..cluster.file.clone() };
    let mut kill = scenario(FaultKind::Kill, 10);
    kill.recovery.hold = Span::from_secs(4);
    for route in ["service:slow", "service:fast"] {
        kill.load.push(Load { route: Route::from(route), ..kill.load[0].clone() });
    }
    for (id, target) in [("failover.mttr", "< 10 s"), ("failover.mttr.service:fast", "< 60 s")] {
        let target = target.parse()?;
        let source = "the test".to_owned();
        kill.blueprint.objectives.push(Objective { id: id.to_owned(), target, source, words: None });
        kill.expect.push(id.to_owned());
    }
    let result = judged(&file, kill, &cluster.run_folder())?;
    let [worst, fast, ..] = &result.objectives[..] else { return Err("a row is missing".into()) };
    // A busy machine turns the failure into an inconclusive row.
    let is_missed = worst.verdict != Verdict::Pass && worst.note.contains("kv2.write via service:slow");
    check(is_missed && fast.verdict == Verdict::Pass, || format!("{worst:?}\n{fast:?}"))?;

    let written = cluster.private_file("init.yaml");
    let balancer = &file.services[1].api_addr;
    let mut init = vaultquake();
    init.args(["attach", "init", "--addr", balancer, "--token-file"]).arg(&file.token_file);
    let output = init.arg("--ca-cert").args(&file.ca_cert).arg("--out").arg(&written).output()?;
    check(output.status.success(), || String::from_utf8_lossy(&output.stderr).into_owned())?;
    let found = vaultquake_scenario::load_attach_file(&written)?;
    let service = AttachService { id: Route::BALANCER.to_owned(), api_addr: balancer.clone() };
    check(found.nodes.len() == 3 && found.services == [service], || format!("{found:?}"))
}
