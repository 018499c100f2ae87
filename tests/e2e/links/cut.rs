//! The behaviour of the servers when their network is cut.

use super::fixture::{Testbed, multiplier, node};
use std::time::Duration;
use vaultquake_client::wait_until;
use vaultquake_cluster::backend::{Cluster, Signal};
use vaultquake_cluster::bootstrap::unseal;
use vaultquake_model::{Cut, Grudge, Impairment, LinkMap, NodeId, Party, Span};

/// Autopilot waits for ten seconds without contact.
const GIVEN_UP_WITHIN: Duration = Duration::from_secs(30);

/// At multiplier 1 there is a new leader within ten seconds.
fn soon() -> Duration {
    Duration::from_secs(10) * u32::from(multiplier())
}

/// For each pair, the first node receives nothing from the second.
fn cut(deaf_and_silenced: &[(&NodeId, &NodeId)]) -> LinkMap {
    let mut grudge = Grudge::new();
    for (deaf, silenced) in deaf_and_silenced {
        grudge.entry((*deaf).clone()).or_default().insert((*silenced).clone());
    }
    LinkMap::of_grudge(&grudge, Cut::BlackHole)
}

/// Cuts off the leader in the given way, and waits for a new leader and for the recovery of all nodes.
fn replaced(testbed: &Testbed, what: &str, map: impl Fn(&NodeId, &[NodeId]) -> LinkMap) {
    let (old, others) = testbed.roles();
    testbed.runtime.block_on(async {
        let all = [std::slice::from_ref(&old), &others[..]].concat();
        for (from, to) in all.iter().flat_map(|from| all.iter().map(move |to| (from, to))) {
            if from != to {
                let observation = testbed.links().probe(from, to).await.unwrap();
                assert_eq!((observation.arrived, observation.sent), (20, 20), "{from} to {to}");
            }
        }
        let map = map(&old, &others);
        let took = testbed.links().set(&map).await.unwrap();
        eprintln!("{what}: {}", took.evidence);
        let (stepped_down, (new, elected), written) = tokio::join!(
            testbed.steps_down(&old, soon()),
            testbed.leader_among(&others, soon()),
            testbed.writable(&others, soon() * 2),
        );
        eprintln!(
            "{what}, multiplier {}: {old} stepped down after {:.2} s, {new} led after {:.2} s, writes after \
             {:.2} s",
            multiplier(),
            stepped_down.as_secs_f64(),
            elected.as_secs_f64(),
            written.as_secs_f64()
        );
        for (from, to) in [(&old, &new), (&new, &old)] {
            let is_cut = !map.between(&node(from), &node(to)).is_none();
            let expected = if is_cut { 0 } else { 20 };
            assert_eq!(testbed.arrived(from, to).await, (expected, 20), "{from} to {to}");
        }
        assert_eq!(testbed.leads(&old).await, Ok(false));
        testbed.heal().await;
        assert_eq!(testbed.arrived(&old, &new).await, (20, 20));
    });
}

pub fn isolated_leader(testbed: &Testbed) {
    replaced(testbed, "isolated", |old, others| {
        cut(&others.iter().flat_map(|other| [(old, other), (other, old)]).collect::<Vec<_>>())
    });
}

pub fn deaf_leader(testbed: &Testbed) {
    replaced(testbed, "cannot hear", |old, others| {
        cut(&others.iter().map(|other| (old, other)).collect::<Vec<_>>())
    });
}

pub fn mute_leader(testbed: &Testbed) {
    replaced(testbed, "cannot speak", |old, others| {
        cut(&others.iter().map(|other| (other, old)).collect::<Vec<_>>())
    });
}

/// The restarted node has a new process, but the links still treat it as the same node.
pub fn restarted_while_cut(testbed: &Testbed) {
    let (leader, followers) = testbed.roles();
    testbed.runtime.block_on(async {
        let follower = followers[1].clone();
        let others = [leader, followers[0].clone()];
        let pairs: Vec<_> =
            others.iter().flat_map(|other| [(&follower, other), (other, &follower)]).collect();
        testbed.links().set(&cut(&pairs)).await.unwrap();
        testbed.cluster.signal(&follower, Signal::Kill).await.unwrap();
        testbed.cluster.start(&follower).await.unwrap();
        unseal(&testbed.client(&follower), &testbed.access, soon()).await.unwrap();
        let written = testbed.writable(&others, soon()).await;
        assert!(written < Duration::from_secs(1), "a follower away is no outage: {written:?}");
        // The new process connects to the others. The cut never saw this process.
        assert_eq!(testbed.arrived(&follower, &others[0]).await, (0, 20));
        // Autopilot marks a silent node as unhealthy after a while, but not a node that has just restarted.
        let operator = testbed.client(&others[0]);
        wait_until("it is given up", GIVEN_UP_WITHIN, Duration::from_millis(100), || async {
            let state = operator.get("sys/storage/raft/autopilot/state").await?;
            match &state.body["data"]["servers"][follower.as_str()]["healthy"] {
                healthy if *healthy == false => Ok(()),
                healthy => Err(format!("healthy: {healthy}")),
            }
        })
        .await
        .unwrap();
        testbed.heal().await;
    });
}

/// Cutting off the clients does not disturb the cluster.
pub fn clients(testbed: &Testbed) {
    let (leader, others) = testbed.roles();
    testbed.runtime.block_on(async {
        let cut = Impairment { cut: Some(Cut::Reject), ..Impairment::default() };
        let map = LinkMap([((Party::Clients, node(&leader)), cut)].into());
        testbed.links().set(&map).await.unwrap();
        assert!(testbed.client(&leader).get("sys/leader").await.is_err());
        let response = testbed.client(&others[0]).get("sys/leader").await.unwrap();
        let api = &testbed.cluster.node(&leader).unwrap().endpoint.url;
        assert_eq!(response.body["leader_address"].as_str(), Some(api.as_str()));
        assert!(testbed.writable(&others, soon()).await < Duration::from_secs(1), "followers forward it");
        testbed.heal().await;
        let lossy = Impairment { loss: 0.1, delay: Span::from_ms(1), ..Impairment::default() };
        let map = LinkMap([((node(&leader), node(&others[0])), lossy)].into());
        let refused = testbed.links().set(&map).await.unwrap_err().to_string();
        assert!(refused.contains("cannot lose packets"), "{refused}");
    });
}
