//! Resource limits of containers, measured from outside: each takes effect and is removed completely.

use super::fixture::{block_on, client, image, of_run, owner};
use super::nodes::private;
use std::fs;
use std::io::ErrorKind;
use std::path::Path;
use std::time::{Duration, Instant};
use vaultquake_client::Client;
use vaultquake_cluster::backend::{Cluster, ClusterError, Signal};
use vaultquake_cluster::server::ServerBinary;
use vaultquake_docker::backend::{DockerCluster, DockerOptions};
use vaultquake_model::{ByteCount, Disk, NodeId, Rate, ResourceFault, ServerTuning};
use vaultquake_scenario::find_blueprint;
use vaultquake_test_support::Unmet;

/// Needed for disks. The engine does everything else.
pub fn root() -> Result<(), Unmet> {
    if rustix::process::geteuid().is_root() {
        Ok(())
    } else {
        Err(Unmet::Missing("mounting a disk, and throttling one, need root".to_owned()))
    }
}

/// One node with its audit files on a separate disk and its data on this machine's disk.
pub async fn one_node_of(binary: &ServerBinary, private: &Path) -> (DockerCluster, String) {
    let owner = owner(private.to_owned());
    let image = image(binary).await;
    let options = DockerOptions {
        owner: owner.clone(),
        image: &image.id,
        upgrade_to: None,
        program: binary.product.binary(),
        blueprint: &find_blueprint("alphapulse").unwrap(),
        tuning: ServerTuning::default(),
        deployment: &Default::default(),
        private,
        logs: &private.join("logs"),
        disks: [Disk::Audit].as_slice().into(),
        seal: None,
        collector: None,
    };
    let cluster = DockerCluster::prepare(options).await.unwrap();
    cluster.start(&n1()).await.unwrap();
    (cluster, owner.run_id)
}

fn n1() -> NodeId {
    NodeId::new("n1")
}

fn not_applicable<T: std::fmt::Debug>(result: Result<T, ClusterError>) {
    assert!(matches!(result, Err(ClusterError::NotApplicable(_))), "{result:?}");
}

pub fn is_taken_away_and_given_back(binary: &ServerBinary) {
    let private = private("strain");
    block_on(async {
        let (cluster, run_id) = one_node_of(binary, &private).await;
        let n1 = n1();
        processor(&cluster, &run_id).await;
        network(&cluster).await;
        slow_disk(&cluster).await;
        full_disk(&cluster, &private).await;
        memory(&cluster).await;
        not_applicable(cluster.strain(&n1, &ResourceFault::Cpu { cores: 0.5 }).await);
        cluster.tear_down().await.unwrap();
        assert_eq!(of_run(&run_id).await, [""; 0]);
    });
    let mounts = fs::read_to_string("/proc/self/mountinfo").unwrap();
    assert!(!mounts.contains(&*private.to_string_lossy()), "{mounts}");
    let kept = private.join("nodes/n1/audit/kept");
    assert_eq!(fs::read_to_string(kept).unwrap(), "kept", "what was on the disk stays in its folder");
}

async fn processor(cluster: &DockerCluster, run_id: &str) {
    let quota_us = || async {
        let seen = client().inspect_container(&format!("vq-{run_id}-n1"), None).await.unwrap();
        seen.host_config.unwrap().cpu_quota.unwrap()
    };
    let little = ResourceFault::Cpu { cores: 0.05 };
    let took = cluster.strain(&n1(), &little).await.unwrap();
    assert!(took.evidence.contains("of a core and was throttled in"), "{}", took.evidence);
    assert_eq!(quota_us().await, 5_000);
    cluster.relieve(&n1(), &little).await.unwrap();
    assert_eq!(quota_us().await, -1);
}

async fn network(cluster: &DockerCluster) {
    let client = Client::new(&cluster.nodes()[0].endpoint).unwrap();
    let answers = || async {
        let asked = client.get("sys/seal-status");
        tokio::time::timeout(Duration::from_millis(500), asked).await.is_ok_and(|response| response.is_ok())
    };
    assert!(answers().await);
    cluster.strain(&n1(), &ResourceFault::NoNetwork).await.unwrap();
    assert!(!answers().await);
    let back = cluster.relieve(&n1(), &ResourceFault::NoNetwork).await.unwrap();
    assert!(back.contains("accepts connections"), "{back}");
    assert!(answers().await, "it has its address again");
}

async fn slow_disk(cluster: &DockerCluster) {
    let slow = ResourceFault::SlowDisk { writes: Rate(20.0) };
    let took = cluster.strain(&n1(), &slow).await.unwrap();
    let ms = |text: &str| -> f64 {
        let number = text.split("takes ").nth(1).and_then(|rest| rest.split(' ').next());
        number.unwrap().parse().unwrap()
    };
    assert!(ms(&took.evidence) >= 25.0, "{}", took.evidence);
    let back = cluster.relieve(&n1(), &slow).await.unwrap();
    assert!(ms(&back) < ms(&took.evidence) / 2.0, "{back}, and before {}", took.evidence);
}

async fn full_disk(cluster: &DockerCluster, private: &Path) {
    not_applicable(cluster.strain(&n1(), &ResourceFault::FullDisk(Disk::Data)).await);
    let audit = private.join("nodes/n1/audit");
    fs::write(audit.join("kept"), "kept").unwrap();
    let full = ResourceFault::FullDisk(Disk::Audit);
    cluster.strain(&n1(), &full).await.unwrap();
    let refused = fs::write(audit.join("more"), "more").unwrap_err();
    assert_eq!(refused.kind(), ErrorKind::StorageFull);
    assert!(fs::write(private.join("elsewhere"), "more").is_ok(), "nobody else is short of room");
    cluster.relieve(&n1(), &full).await.unwrap();
    fs::write(audit.join("more"), "more").unwrap();
}

async fn memory(cluster: &DockerCluster) {
    cluster.strain(&n1(), &ResourceFault::Memory { limit: ByteCount(8 << 20) }).await.unwrap();
    let client = Client::new(&cluster.nodes()[0].endpoint).unwrap();
    let began = Instant::now();
    let ended = loop {
        // Answering requests needs memory.
        let _ = tokio::time::timeout(Duration::from_millis(100), client.get("sys/health")).await;
        match cluster.ended(&n1()).await {
            Some(ended) => break ended,
            None => assert!(began.elapsed() < Duration::from_secs(30), "it lives on"),
        }
    };
    assert!(ended.contains("out of memory"), "{ended}");
    cluster.relieve(&n1(), &ResourceFault::Memory { limit: ByteCount(8 << 20) }).await.unwrap();
    cluster.start(&n1()).await.unwrap();
    cluster.signal(&n1(), Signal::Kill).await.unwrap();
}
