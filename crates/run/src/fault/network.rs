//! Faults of the network: cuts of every shape, and links that are slow, lossy or limited in bandwidth. The
//! state of the whole network is set at once. Probe packets check it before, during and after the fault.

use super::link_evidence::{Observations, add, delay_ms, leaks, requested_impairment, shows, ways};
use super::{Applied, FaultContext, FaultError, Injected, JointFault};
use std::sync::Mutex;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio::time::Instant;
use vaultquake_cluster::backend::{Ability, Cluster, ClusterError, ClusterView, Links};
use vaultquake_cluster::tasks::join_all;
use vaultquake_cluster::tasks::spawn;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::Journal;
use vaultquake_model::{Between, Event, LinkFault, LinkMap, NodeId, ProbeWhen, Role};

pub struct Link {
    /// Always present in a validated scenario.
    fault: Option<LinkFault>,
    flapping: Mutex<Option<Flapping>>,
}

/// The task that switches the fault on and off. It is asked to stop, not cancelled, because the network must
/// not be left half set.
struct Flapping {
    stop: oneshot::Sender<()>,
    task: JoinHandle<()>,
}

/// The maximum number of rounds of probe packets. A loss may need many rounds to show, and a single packet
/// may be lost by chance.
const ROUNDS_MAX: usize = 5;
/// The time until clients notice that a node is cut off from them, or is back.
const SEEN_WITHIN: Duration = Duration::from_secs(10);

impl JointFault for Link {
    fn needs(&self) -> Vec<Ability> {
        self.fault.as_ref().map(needs).unwrap_or_default()
    }

    async fn inject(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Injected {
        let untouched = |reason: String| Injected { hit: Vec::new(), applied: Err(reason) };
        let (Some(fault), Some(links)) = (&self.fault, context.cluster.links()) else {
            return untouched("this cluster has no network that could be disturbed".into());
        };
        let network = Network { context, id, links, between: fault.between };
        let all = &context.view.running();
        let map = fault.map(all, nodes);
        if map.0.is_empty() {
            return untouched(format!("there is no link to disturb among {} nodes", all.len()));
        }
        let before = match network
            .proven(ProbeWhen::Before, &LinkMap::default(), &Observations::new(), ROUNDS_MAX)
            .await
        {
            Ok((_, seen)) => seen,
            Err(reason) => return untouched(format!("the network was disturbed before the fault: {reason}")),
        };
        let applied = async {
            let at_ms = set(&context.journal, id, links, &context.view, &map)
                .await
                .map_err(|error| error.to_string())?;
            let began = Instant::now();
            // A flapping fault must be proven before its first half period is over.
            let rounds = if fault.flap.is_some() { 1 } else { ROUNDS_MAX };
            let (seen, _) = network.proven(ProbeWhen::During, &map, &before, rounds).await?;
            let clients = network.clients_see(fault, nodes, false).await?;
            let evidence = parts([fault.words(), format!("by {}", links.way()), seen, clients]);
            if let Some(flap) = fault.flap {
                *self.flapping.lock().unwrap() = Some(flap_on(context, id, map, flap.0 / 2, began));
            }
            Ok(Applied { at_ms, evidence })
        };
        Injected { hit: nodes.to_vec(), applied: applied.await }
    }

    async fn heal(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Result<String, FaultError> {
        let flapping = self.flapping.lock().unwrap().take();
        if let Some(Flapping { stop, task }) = flapping {
            let _ = stop.send(());
            task.await.context("the task that made the network flap failed")?;
        }
        let (Some(fault), Some(links)) = (&self.fault, context.cluster.links()) else {
            return Err(FaultError::Failed("this cluster's network is gone".into()));
        };
        let network = Network { context, id, links, between: fault.between };
        set(&context.journal, id, links, &context.view, &LinkMap::default()).await?;
        let (seen, _) =
            network.proven(ProbeWhen::After, &LinkMap::default(), &Observations::new(), ROUNDS_MAX).await?;
        let clients = network.clients_see(fault, nodes, true).await?;
        for node in nodes {
            context.cluster.healed(node)?;
        }
        Ok(parts(["the network is restored".to_owned(), seen, clients]))
    }
}

impl Link {
    pub fn new(fault: Option<LinkFault>) -> Self {
        Self { fault, flapping: Mutex::default() }
    }
}

/// The abilities that the fault needs of the cluster.
fn needs(fault: &LinkFault) -> Vec<Ability> {
    let LinkFault { between, impairment, .. } = fault;
    let slows = !impairment.delay.0.is_zero() || impairment.bytes_per_s.is_some();
    let needs = [
        (impairment.cut.is_some() && between.peers(), Ability::CutPeers),
        (impairment.cut.is_some() && between.clients(), Ability::CutClients),
        (slows, Ability::SlowPeers),
        (impairment.loss > 0.0, Ability::LosePackets),
    ];
    needs.into_iter().filter(|(needed, _)| *needed).map(|(_, ability)| ability).collect()
}

/// Joins the parts that are not empty.
fn parts(parts: impl IntoIterator<Item = String>) -> String {
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join("; ")
}

/// Sets the state of the network, on top of the distances between its sites, and writes to the journal when
/// it took effect. Returns that time on the run's clock.
async fn set(
    journal: &Journal,
    id: &str,
    links: &dyn Links,
    view: &ClusterView,
    map: &LinkMap,
) -> Result<f64, ClusterError> {
    let requested_ms = journal.now_ms();
    let took = links.set(&map.with_delays_of(&view.distances())).await?;
    let at_ms = journal.ms_of(took.at);
    let event = Event::LinksSet {
        fault: id.to_owned(),
        disturbed: !map.0.is_empty(),
        requested_ms,
        way: links.way().to_owned(),
        evidence: took.evidence,
    };
    journal.write_at(at_ms, event);
    Ok(at_ms)
}

/// Restores the network half a period after `began`, disturbs it again after the next half, and so on.
fn flap_on(context: &FaultContext, id: &str, map: LinkMap, half: Duration, began: Instant) -> Flapping {
    let cluster = context.cluster.clone();
    let journal = context.journal.clone();
    let view = context.view.clone();
    let id = id.to_owned();
    let (stop, mut stopped) = oneshot::channel();
    let task = spawn(async move {
        let whole = LinkMap::default();
        for (turn, map) in (1u32..).zip([&whole, &map].into_iter().cycle()) {
            tokio::select! {
                () = tokio::time::sleep_until(began + half * turn) => {}
                // A dropped sender also means stop.
                _ = &mut stopped => return,
            }
            if let Err(error) = turned(cluster.as_ref(), &view, &journal, &id, map).await {
                journal.write(Event::HarnessError { reason: format!("{id} stopped flapping: {error}") });
                return;
            }
        }
    });
    Flapping { stop, task }
}

async fn turned(
    cluster: &dyn Cluster,
    view: &ClusterView,
    journal: &Journal,
    id: &str,
    map: &LinkMap,
) -> Result<f64> {
    let links = cluster.links().ok_or("the network is gone")?;
    Ok(set(journal, id, links, view, map).await?)
}

/// The network during one fault.
struct Network<'a> {
    context: &'a FaultContext,
    id: &'a str,
    links: &'a dyn Links,
    between: Between,
}

impl Network<'_> {
    /// Sends packets until they prove that the network is as `map` says, and writes the results to the
    /// journal. Sends none when only clients are cut off.
    async fn proven(
        &self,
        when: ProbeWhen,
        map: &LinkMap,
        before: &Observations,
        rounds: usize,
    ) -> Result<(String, Observations)> {
        if !self.between.peers() {
            return Ok(Default::default());
        }
        let mut total = Observations::new();
        let mut shown = Err("no packet was sent".into());
        for _ in 0..rounds {
            let round = self.probe().await?;
            // More packets reduce the effect of chance. Open links must let all packets of at least one round
            // through.
            let loses = map.0.values().any(|asked| asked.loss > 0.0);
            if loses || leaks(map, &round) {
                add(&mut total, round);
            } else {
                total = round;
            }
            shown = shows(map, before, &total);
            if shown.is_ok() || leaks(map, &total) {
                break;
            }
        }
        for (way, seen) in &total {
            let event = Event::LinkProbe {
                fault: self.id.to_owned(),
                when,
                from: way.0.clone(),
                to: way.1.clone(),
                asked: requested_impairment(map, way),
                sent: seen.sent,
                arrived: seen.arrived,
                delay_ms: delay_ms(seen),
            };
            self.context.journal.write(event);
        }
        shown.map(|evidence| (evidence, total))
    }

    async fn probe(&self) -> Result<Observations, ClusterError> {
        let ways = ways(&self.context.view.running());
        let probes = ways.iter().map(|(from, to)| self.links.probe(from, to));
        let seen: Result<Vec<_>, _> = join_all(probes).await.into_iter().collect();
        Ok(ways.into_iter().zip(seen?).collect())
    }

    /// Waits until the observers, which are clients, can or cannot reach the nodes, according to `reach`.
    /// Returns nothing when clients are not affected.
    async fn clients_see(&self, fault: &LinkFault, nodes: &[NodeId], reach: bool) -> Result<String> {
        let mut seen = Vec::new();
        for node in fault.unreachable(nodes) {
            let what = if reach { "reachable for clients" } else { "unreachable for clients" };
            let fits = |role| (role != Role::Unreachable) == reach;
            let looking = self.context.wait_for_role(&node, SEEN_WITHIN, what, fits);
            let evidence = if reach {
                // By then packets have shown that the network is restored.
                self.context.or_record_not_back(&node, looking).await
            } else {
                looking.await
            };
            seen.push(format!("{node} {}", evidence?));
        }
        Ok(seen.join(", "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::{ScriptedLinks, journal, keep_seeing, networked};
    use std::sync::Arc;
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::{Cut, Entry, Impairment, Shape, Span};

    fn cut(shape: Shape) -> LinkFault {
        let impairment = Impairment { cut: Some(Cut::BlackHole), ..Impairment::default() };
        LinkFault { shape, between: Between::Peers, impairment, flap: None }
    }

    /// Three nodes, and the fault on the first of them. The network obeys `obeys` times.
    async fn setup(obeys: Option<usize>) -> (Arc<FaultContext>, Arc<ScriptedLinks>, tempfile::TempDir) {
        let node = Scripted::start(|_, _| None).await;
        let links = Arc::new(ScriptedLinks { obeys, ..ScriptedLinks::default() });
        let (context, folder) = networked(&[&node, &node, &node], links.clone());
        (context, links, folder)
    }

    fn n1() -> [NodeId; 1] {
        [NodeId::new("n1")]
    }

    fn disturbed(entries: &[Entry]) -> Vec<bool> {
        let label = |entry: &Entry| match &entry.event {
            Event::LinksSet { disturbed, .. } => Some(*disturbed),
            _ => None,
        };
        entries.iter().filter_map(label).collect()
    }

    #[tokio::test]
    async fn probe_packets_prove_a_cut_and_are_in_the_journal() {
        let (context, links, folder) = setup(None).await;
        let fault = Link::new(Some(cut(Shape::Group)));
        let injected = fault.inject(&context, "f1", &n1()).await;
        assert_eq!(injected.hit, n1());
        let evidence = injected.applied.unwrap_or_else(|reason| panic!("{reason}")).evidence;
        assert!(evidence.starts_with("cut (black hole), between nodes; by a script; 0 of 400"), "{evidence}");
        let healed = fault.heal(&context, "f1", &n1()).await.unwrap();
        assert!(healed.contains("all 600 arrived in 6 directions"), "{healed}");
        assert_eq!(links.asked.lock().unwrap().last(), Some(&LinkMap::default()));
        let entries = journal(&folder);
        assert_eq!(disturbed(&entries), [true, false]);
        let probes = entries.iter().filter(|entry| matches!(entry.event, Event::LinkProbe { .. }));
        assert_eq!(probes.count(), 18);
    }

    #[tokio::test]
    async fn without_an_effect_a_fault_is_not_applied_and_a_heal_fails() {
        let fault = Link::new(Some(cut(Shape::Deaf)));
        let (deaf, _links, _folder) = setup(Some(0)).await;
        let injected = fault.inject(&deaf, "f1", &n1()).await;
        let reason = injected.applied.map(|applied| applied.evidence).unwrap_err();
        assert!(reason.contains("100 of 100 packets arrived, although it is cut"), "{reason}");
        assert_eq!(injected.hit, n1(), "it may have partly taken effect");

        let (stuck, _links, _folder) = setup(Some(1)).await;
        assert!(fault.inject(&stuck, "f1", &n1()).await.applied.is_ok());
        let reason = fault.heal(&stuck, "f1", &n1()).await.unwrap_err().to_string();
        assert!(reason.contains("only 0 of 100 packets arrived"), "{reason}");
    }

    #[tokio::test]
    async fn a_network_that_is_already_disturbed_is_left_alone() {
        let (context, links, _folder) = setup(Some(1)).await;
        links.set(&cut(Shape::Group).map(context.view.ids(), &n1())).await.unwrap();
        let injected = Link::new(Some(cut(Shape::Group))).inject(&context, "f1", &n1()).await;
        assert!(
            injected.applied.is_err_and(|why| why.starts_with("the network was disturbed before the fault"))
        );
        assert!(injected.hit.is_empty() && links.asked.lock().unwrap().len() == 1);
    }

    #[tokio::test]
    async fn a_slow_and_lossy_network_is_measured() {
        let (context, _links, _folder) = setup(None).await;
        let impairment = Impairment { delay: Span::from_ms(50), loss: 0.2, ..Impairment::default() };
        let fault = Link::new(Some(LinkFault { impairment, ..cut(Shape::Every) }));
        assert_eq!(fault.needs(), [Ability::SlowPeers, Ability::LosePackets]);
        let applied =
            fault.inject(&context, "f1", &n1()).await.applied.unwrap_or_else(|reason| panic!("{reason}"));
        assert!(applied.evidence.contains("packets arrived 50.0 to 50.0 ms later"), "{}", applied.evidence);
        assert!(applied.evidence.contains("80 of 400 packets were lost"), "{}", applied.evidence);
    }

    #[tokio::test]
    async fn a_flapping_fault_alternates_and_ends_with_a_restored_network() {
        let (context, links, folder) = setup(None).await;
        let flap = Some(Span::from_ms(100));
        let fault = Link::new(Some(LinkFault { flap, ..cut(Shape::Group) }));
        assert!(fault.inject(&context, "f1", &n1()).await.applied.is_ok());
        // The test's own time limit applies: the fault must switch three times.
        while links.asked.lock().unwrap().len() < 4 {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        fault.heal(&context, "f1", &n1()).await.unwrap();
        let seen = disturbed(&journal(&folder));
        assert_eq!(seen[..4], [true, false, true, false]);
        assert_eq!(seen.last(), Some(&false));
        let changes = links.asked.lock().unwrap().len();
        tokio::time::sleep(Duration::from_millis(200)).await;
        assert_eq!(links.asked.lock().unwrap().len(), changes, "it went on after the heal");
    }

    #[tokio::test]
    async fn observers_prove_that_clients_are_cut_off() {
        let (context, _links, _folder) = setup(None).await;
        let fault = Link::new(Some(LinkFault { between: Between::Clients, ..cut(Shape::Group) }));
        assert_eq!(fault.needs(), [Ability::CutClients]);
        let observer = keep_seeing(&context, 0, Role::Active);
        let nodes = n1();
        let waiting = fault.inject(&context, "f1", &nodes);
        tokio::pin!(waiting);
        let early = tokio::time::timeout(Duration::from_millis(100), &mut waiting).await;
        assert!(early.is_err(), "a node that answers was taken for one that is cut off");
        observer.abort();
        keep_seeing(&context, 0, Role::Unreachable);
        let injected = waiting.await;
        let evidence = injected.applied.unwrap_or_else(|reason| panic!("{reason}")).evidence;
        assert!(evidence.contains("n1 seen unreachable"), "{evidence}");
    }

    #[tokio::test]
    async fn without_a_network_nothing_is_done() {
        let node = Scripted::start(|_, _| None).await;
        let (context, _folder) = crate::fault::testing::context(&[&node], None);
        let injected = Link::new(Some(cut(Shape::Group))).inject(&context, "f1", &n1()).await;
        assert!(injected.hit.is_empty() && injected.applied.is_err());
    }
}
