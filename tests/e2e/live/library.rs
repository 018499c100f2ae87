//! The library, used as its page in the book shows.

#[path = "../../../examples/conformance.rs"]
mod conformance_example;
#[cfg(feature = "vaultrs")]
#[path = "../../../examples/failover.rs"]
mod failover_example;
#[path = "../../../examples/run-scenario.rs"]
mod run_example;

use crate::harness::processes_with;
use reqwest::Method;
use serde_json::json;
use std::net::TcpStream;
use std::path::PathBuf;
use vaultquake::{Conformance, Role, TestCluster};
use vaultquake_client::{Client, Endpoint};

pub const TESTS: &[(&str, fn())] = &[
    ("library::a_test_cluster_fails_over_and_leaves_nothing", a_test_cluster_fails_over_and_leaves_nothing),
    ("library::the_examples_with_a_test_cluster_pass", the_examples_with_a_test_cluster_pass),
];

pub fn the_example_runs_a_scenario() {
    run_example::main().unwrap();
}

fn the_examples_with_a_test_cluster_pass() {
    conformance_example::main().unwrap();
    #[cfg(feature = "vaultrs")]
    failover_example::main().unwrap();
}

fn listens(url: &str) -> bool {
    TcpStream::connect(url.trim_start_matches("http://")).is_ok()
}

/// The folder of the cluster that has a node at this URL.
fn folder_of(url: &str) -> PathBuf {
    let words = processes_with("/vaultquake-")
        .into_iter()
        .flat_map(|(_, command)| command.split([' ', '\0', '=']).map(PathBuf::from).collect::<Vec<_>>());
    let is_its_config = |path: &PathBuf| {
        path.extension().is_some_and(|extension| extension == "hcl")
            && std::fs::read_to_string(path).is_ok_and(|config| config.contains(url))
    };
    let config = words.into_iter().find(is_its_config).expect("a server with that address");
    config.ancestors().find(|folder| folder.ends_with("cluster")).unwrap().parent().unwrap().to_owned()
}

#[tokio::main(flavor = "current_thread")]
async fn a_test_cluster_fails_over_and_leaves_nothing() {
    let mut cluster = TestCluster::start("openbao@2.7.2").await.unwrap();
    let nodes = cluster.node_addresses();
    let folder = folder_of(&nodes[0]);
    let client = Client::new(&Endpoint::new(&cluster.address(), None).unwrap()).unwrap();
    let client = client.with_token(cluster.token());
    let secret = json!({ "data": { "password": "first" } });
    let written = client.call(Method::POST, "secret/data/app", Some(&secret)).await.unwrap();
    assert_eq!(written.status, 200);

    let old_leader = cluster.leader().await.unwrap();
    let standby = nodes.iter().find(|url| **url != old_leader).unwrap();
    let refused = Conformance::against(standby, cluster.token()).run().await.unwrap_err().to_string();
    assert!(refused.contains("is a standby"), "{refused}");
    let refused = Conformance::against(&old_leader, "hunter2").run().await.unwrap_err().to_string();
    assert!(refused.contains("token is not accepted") && !refused.contains("hunter2"), "{refused}");

    assert_eq!(cluster.kill(Role::Leader).await.unwrap(), old_leader);
    assert!(!listens(&old_leader));
    let new_leader = cluster.leader().await.unwrap();
    assert_ne!(new_leader, old_leader);
    assert_eq!(client.get("secret/data/app").await.unwrap().body["data"]["data"], secret["data"]);

    // Without a quorum, both dead nodes must be unsealed before any node can lead.
    let follower = cluster.kill(Role::Follower).await.unwrap();
    assert!(follower != new_leader && follower != old_leader);
    cluster.heal().await.unwrap();
    assert!(nodes.iter().all(|url| listens(url)));

    drop(cluster);
    assert!(!nodes.iter().any(|url| listens(url)) && !folder.exists());
}
