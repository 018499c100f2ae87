//! Tests the engine with scripted servers.

use super::*;
use crate::{FailoverProbe, KeyspacePlan, Mounts};
use serde_json::json;
use std::net::Ipv4Addr;
use vaultquake_client::Endpoint;
use vaultquake_client::certificates::RunCa;
use vaultquake_client::testing::{Scripted, TlsTestServer};
use vaultquake_cluster::backend::TenantAccess;
use vaultquake_model::{Arrivals, NodeId, Rate, Role};

type Ready = (Arc<LoadEngine>, mpsc::Receiver<Operation>, tempfile::TempDir);

fn engine(server: &Scripted, plan: KeyspacePlan) -> Ready {
    engine_at(&[&server.endpoint], plan)
}

fn engine_at(endpoints: &[&Endpoint], plan: KeyspacePlan) -> Ready {
    let folder = tempfile::tempdir().unwrap();
    let journal = Journal::create(&folder.path().join("journal.jsonl"), Instant::now()).unwrap();
    let tenant = TenantAccess { tenant_id: "t1".into(), ..TenantAccess::default() };
    let keys = Arc::new(Keyspace::new(plan, "secret".into(), vec![tenant], "canary".into()));
    let ids = (1..=endpoints.len()).map(|number| NodeId::new(format!("n{number}")));
    let view = Arc::new(ClusterView::new(ids.collect()));
    let (sender, receiver) = mpsc::channel();
    let clients = endpoints.iter().map(|endpoint| Arc::new(LoadClient::new(endpoint).unwrap())).collect();
    (LoadEngine::new(view, keys, journal, clients, sender), receiver, folder)
}

fn plan_of(loads: Vec<Load>) -> LoadPlan {
    LoadPlan {
        services: Vec::new(),
        loads,
        seed: 1,
        warm_up: Duration::ZERO,
        ramp_objective_us: 10_000,
        mounts: Mounts::default(),
        database: None,
        programs: None,
    }
}

fn reads(rate: Rate, connections: Connections) -> Load {
    Load {
        workload: Workload::Kv2Read,
        route: Route::Any,
        rate: RatePlan::Constant(rate),
        arrivals: Arrivals::Constant,
        connections,
        program: None,
        options: Default::default(),
    }
}

fn journal(folder: &tempfile::TempDir) -> String {
    std::fs::read_to_string(folder.path().join("journal.jsonl")).unwrap()
}

#[tokio::test]
async fn keys_that_an_old_leader_rejects_are_written_to_the_next_one() {
    let mut taken = 0;
    let deposed = Scripted::start(move |_, _| {
        taken += 1;
        Some(if taken <= 20 { (200, json!({ "data": { "version": 1 } })) } else { (500, json!({})) })
    });
    let next = Scripted::start(|_, _| Some((200, json!({ "data": { "version": 2 } }))));
    let deposed = deposed.await;
    let next = next.await;
    let plan = KeyspacePlan { shared: 50, cas: 50 };
    let (engine, history, _folder) = engine_at(&[&deposed.endpoint, &next.endpoint], plan);
    engine.view.saw(0, Role::Active);
    let elected = async {
        while engine.next_id.load(Ordering::Relaxed) < 32 {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        engine.view.saw(0, Role::Standby);
        engine.view.saw(1, Role::Active);
    };
    let (missing, ()) = tokio::join!(engine.seed_keys(Duration::from_secs(20)), elected);
    assert_eq!(missing, 0);
    let versions: Vec<_> = history.try_iter().filter(Operation::is_ok).map(|write| write.version).collect();
    assert_eq!([1, 2].map(|version| versions.iter().filter(|it| **it == Some(version)).count()), [20, 80]);
    assert_eq!(engine.written.lock().unwrap().values().sum::<u64>(), 20 + 2 * 80);
}

#[tokio::test]
async fn the_failover_probe_slows_down_while_writes_are_held_up() {
    // The server accepts connections but never responds.
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let endpoint = Endpoint::new(&format!("http://{}", silent.local_addr().unwrap()), None).unwrap();
    let (engine, history, _folder) = engine_at(&[&endpoint], KeyspacePlan { shared: 0, cas: 0 });
    FailoverProbe::start(engine, vec![0]).acknowledged(Duration::from_secs(2)).await;
    // The probe sends 50 writes until the first one times out, and then 10 per second.
    let requests = history.try_iter().count();
    assert!((10..80).contains(&requests), "{requests}");
}

#[tokio::test]
async fn seeding_gives_up_where_no_leader_takes_a_key() {
    let server = Scripted::start(|_, _| Some((503, json!({})))).await;
    let (engine, history, _folder) = engine(&server, KeyspacePlan { shared: 100, cas: 0 });
    assert_eq!(engine.seed_keys(Duration::from_millis(100)).await, 100);
    assert_eq!(history.try_iter().count(), 16);
}

#[tokio::test(flavor = "multi_thread")]
async fn loads_share_check_and_set_keys_and_a_lack_of_keys_is_no_server_failure() {
    // Each write takes half a second, and three are due in that time.
    let mut versions = 0;
    let server = Scripted::start(move |_, body| {
        std::thread::sleep(Duration::from_millis(200));
        let expected = body["options"]["cas"].as_u64().unwrap_or(0);
        assert_eq!(expected, versions, "two loads used one key at once");
        versions += 1;
        Some((200, json!({ "data": { "version": versions } })))
    })
    .await;
    let (engine, history, folder) = engine(&server, KeyspacePlan { shared: 0, cas: 1 });
    assert_eq!(engine.seed_keys(Duration::from_secs(20)).await, 0);
    let load = |route| Load {
        workload: Workload::Kv2Cas,
        route,
        rate: RatePlan::Constant(Rate(10.0)),
        arrivals: Arrivals::Constant,
        connections: Connections::default(),
        program: None,
        options: Default::default(),
    };
    let mut running = engine.start(&plan_of(vec![load(Route::Leader), load(Route::Any)]));
    tokio::time::sleep(Duration::from_millis(500)).await;
    running.stop();
    drained(&engine).await;
    let operations: Vec<_> = history.try_iter().collect();
    assert!(!operations.is_empty() && operations.iter().all(Operation::is_ok), "{operations:?}");
    assert_eq!(journal(&folder).matches("no free key, ciphertext or certificate was left").count(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_load_with_fresh_connections_opens_one_for_each_request() {
    let folder = tempfile::tempdir().unwrap();
    let ca = RunCa::create(folder.path()).unwrap();
    let files = ca.issue("n1", Ipv4Addr::LOCALHOST.into()).unwrap();
    for connections in Connections::ALL {
        let server = TlsTestServer::start(&ca.ca_file(), &files.cert_file, &files.key_file).await;
        let (engine, history, _folder) = engine_at(&[&server.endpoint], KeyspacePlan { shared: 1, cas: 0 });
        let mut running = engine.start(&plan_of(vec![reads(Rate(50.0), connections)]));
        tokio::time::sleep(Duration::from_millis(500)).await;
        running.stop();
        drained(&engine).await;
        let requests = history.try_iter().count();
        let opened = server.connections();
        assert!(requests > 10, "only {requests}");
        match connections {
            Connections::Fresh => assert_eq!(opened, requests),
            Connections::Kept => assert!(opened < requests, "{opened} of {requests}"),
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fast_load_records_every_response_between_its_request_and_its_reading() {
    let server = Scripted::start(|_, _| Some((404, json!({ "errors": [] })))).await;
    let (engine, history, _folder) = engine(&server, KeyspacePlan { shared: 1, cas: 0 });
    let mut running = engine.start(&plan_of(vec![reads(Rate(1_000.0), Connections::Kept)]));
    tokio::time::sleep(Duration::from_millis(300)).await;
    running.stop();
    drained(&engine).await;
    let operations: Vec<_> = history.try_iter().collect();
    let end_us = engine.us(Instant::now());
    assert!(operations.len() > 10, "only {}", operations.len());
    for op in operations {
        let is_in_order = op.due_us <= op.sent_us && op.sent_us < op.done_us && op.done_us <= end_us;
        assert!(is_in_order && op.error == Some(ErrorKind::NotFound), "{op:?}");
    }
}

#[tokio::test]
async fn a_failed_thread_ends_the_ramp_and_is_reported() {
    let server = Scripted::start(|_, _| None).await;
    let (engine, _history, folder) = engine(&server, KeyspacePlan { shared: 1, cas: 0 });
    // No file can request this rate, because nobody can say when the second request is due.
    let mut load = engine.start(&plan_of(vec![reads(Rate(0.0), Connections::Kept)]));
    tokio::time::timeout(Duration::from_secs(5), load.ramp_ended()).await.unwrap();
    load.stop();
    assert!(journal(&folder).contains("the thread that sends the load failed"));
}

/// A remote runner in this process, which reaches the node `id` at `server`.
async fn remote(
    engine: &Arc<LoadEngine>,
    plan: &LoadPlan,
    id: &str,
    server: &Endpoint,
) -> (Result<RemoteRunner, String>, tokio::task::JoinHandle<Result<(), String>>) {
    let (orders, heard) = tokio::io::duplex(1 << 16);
    let (sent, news) = tokio::io::duplex(1 << 16);
    let nodes = [vaultquake_cluster::backend::Node { id: NodeId::new(id), endpoint: server.clone() }];
    let serving = tokio::spawn(async move { serve_run(&nodes, &[], Box::pin(heard), Box::pin(sent)).await });
    (RemoteRunner::join(2, engine.clone(), plan, Box::pin(news), Box::pin(orders)).await, serving)
}

fn shared_plan(loads: Vec<Load>) -> LoadPlan {
    LoadPlan { mounts: Mounts { kv: "secret".into(), ..Mounts::default() }, ..plan_of(loads) }
}

async fn drained(engine: &LoadEngine) {
    while engine.in_flight() > 0 {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_read_of_a_remote_runner_is_recorded_on_the_clock_of_the_run() {
    let near = Scripted::start(|_, _| Some((503, json!({})))).await;
    let secret = json!({ "data": { "data": { "api_secret": "a value" }, "metadata": { "version": 3 } } });
    let far = Scripted::start(move |_, _| Some((200, secret.clone()))).await;
    let (engine, history, folder) = engine(&near, KeyspacePlan { shared: 1, cas: 0 });
    let read = reads(Rate(100.0), Connections::Kept);
    let plan = shared_plan(vec![read.clone(), Load { workload: Workload::Kv2Write, ..read }]);
    // The two clocks begin at different moments.
    tokio::time::sleep(Duration::from_millis(500)).await;
    let (runner, serving) = remote(&engine, &plan, "n1", &far.endpoint).await;
    let mut running = engine.start_with(&plan, vec![runner.unwrap()]);
    tokio::time::sleep(Duration::from_secs(1)).await;
    running.stop();
    drained(&engine).await;
    assert_eq!((serving.await.unwrap(), journal(&folder).as_str()), (Ok(()), ""));
    let (theirs, local): (Vec<_>, Vec<_>) = history.try_iter().partition(|op| op.runner == Some(2));
    assert!(!theirs.is_empty());
    assert_eq!(theirs.len(), far.count(&format!("GET {}", engine.keys.data_path(0))));
    for op in &theirs {
        assert_eq!((op.op, op.key, op.version), (Workload::Kv2Read, Some(0), Some(3)));
        assert_eq!(op.digest, Some(engine.keys.digest("a value")));
        assert!(op.due_us > 400_000, "{op:?}");
    }
    let count = |kind| local.iter().filter(|op| op.op == kind).count();
    assert!(count(Workload::Kv2Write).abs_diff(2 * count(Workload::Kv2Read)) <= 2, "half of the reads stay");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_or_unfit_remote_runner_is_a_failure_of_the_harness() {
    let server = Scripted::start(|_, _| Some((503, json!({})))).await;
    let (engine, _history, folder) = engine(&server, KeyspacePlan { shared: 1, cas: 0 });
    let plan = shared_plan(vec![reads(Rate(10.0), Connections::Kept)]);
    let (refused, serving) = remote(&engine, &plan, "other", &server.endpoint).await;
    assert!(refused.is_err() && serving.await.unwrap().unwrap_err().contains("the node `n1`"));
    let (runner, serving) = remote(&engine, &plan, "n1", &server.endpoint).await;
    let _running = engine.start_with(&plan, vec![runner.unwrap()]);
    serving.abort();
    drained(&engine).await;
    assert!(journal(&folder).contains("runner 2 was lost"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_remote_runner_has_as_many_requests_in_flight_as_the_promise_allows() {
    let near = Scripted::start(|_, _| Some((503, json!({})))).await;
    let silent = tokio::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
    let far = Endpoint::new(&format!("http://{}", silent.local_addr().unwrap()), None).unwrap();
    let (engine, _history, _folder) = engine(&near, KeyspacePlan { shared: 1, cas: 0 });
    let rate = RatePlan::Ramp { stages: vec![Rate(400.0)], every: "60s".parse().unwrap() };
    let ramp = Load { rate, ..reads(Rate(400.0), Connections::Kept) };
    let plan = LoadPlan { ramp_objective_us: 1_000_000, ..shared_plan(vec![ramp]) };
    let (runner, _serving) = remote(&engine, &plan, "n1", &far).await;
    let _running = engine.start_with(&plan, vec![runner.unwrap()]);
    let mut open = Vec::new();
    while open.len() < 50 {
        // Later the first requests give up, and others take their place.
        let accepted = tokio::time::timeout(DEADLINE / 2, silent.accept()).await;
        open.push(accepted.expect("another request is sent").unwrap());
    }
}
