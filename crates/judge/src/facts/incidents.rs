//! What an alert should report: each outage, and each time that a node was down or sealed.

use super::{Facts, RoleTrack};
use std::collections::BTreeSet;
use vaultquake_model::{FaultKind, Incident, IncidentKind, Role};

/// Prometheus scrapes once a second, so it cannot see a shorter incident, nor a shorter pause in one.
const SCRAPE_MS: f64 = 1_000.0;

/// From, until, and what happened.
type Period<T> = (f64, f64, T);

impl Facts<'_> {
    /// The incidents after the warm-up: the outages, and then those of nodes, each sorted by their start.
    pub(crate) fn incidents(&self) -> Vec<Incident> {
        let mut of_nodes: Vec<Incident> =
            self.roles.iter().flat_map(|track| self.node_incidents(track)).collect();
        of_nodes.sort_by(|a, b| a.start_ms.total_cmp(&b.start_ms));
        [self.outage_incidents(&of_nodes), of_nodes].concat()
    }

    fn node_incidents(&self, track: &RoleTrack) -> Vec<Incident> {
        let node = &track.node;
        let applied_ms =
            |kind| self.applied(kind).find(|(fault, _)| fault.nodes.contains(node)).map(|(_, t_ms)| t_ms);
        let is_founder = self.running_at(0.0).contains(&node);
        let Some(joined_ms) = is_founder.then_some(0.0).or_else(|| applied_ms(FaultKind::Join)) else {
            return Vec::new();
        };
        let removed_ms = applied_ms(FaultKind::RemovePeer).unwrap_or(f64::INFINITY);
        let away = periods(track).filter(|(.., role)| matches!(role, Role::Unreachable | Role::Sealed));
        let as_member =
            away.map(|(from_ms, to_ms, role)| (from_ms.max(joined_ms), to_ms.min(removed_ms), role));
        self.merged(as_member.collect(), |periods| {
            // A node that starts is sealed for a moment, and one that stops is unreachable for a moment.
            let total_ms = |role| periods.iter().filter(|it| it.2 == role).map(|it| it.1 - it.0).sum::<f64>();
            let down_ms = total_ms(Role::Unreachable);
            let sealed_ms = total_ms(Role::Sealed);
            let was_down = down_ms * 10.0 > sealed_ms;
            let was_sealed = sealed_ms * 10.0 > down_ms;
            IncidentKind::Node { node: node.clone(), was_down, was_sealed }
        })
    }

    fn outage_incidents(&self, of_nodes: &[Incident]) -> Vec<Incident> {
        let mut led: Vec<_> = self.roles.iter().flat_map(periods).filter(|it| it.2 == Role::Active).collect();
        led.sort_by(|a, b| a.0.total_cmp(&b.0));
        let mut outages: Vec<Period<Option<&String>>> = Vec::new();
        let mut led_until_ms = led.first().map_or(f64::INFINITY, |first| first.0);
        for (from_ms, to_ms, _) in led {
            outages.push((led_until_ms, from_ms, None));
            led_until_ms = led_until_ms.max(to_ms);
        }
        outages.push((led_until_ms, f64::INFINITY, None));
        for outage in self.outages.iter().filter(|outage| outage.end_ms - outage.start_ms >= SCRAPE_MS) {
            // A route to one node is out while that node is, which is an incident already.
            let is_of_its_node = of_nodes.iter().any(|it| {
                it.node().is_some_and(|node| node.as_str() == outage.route)
                    && it.start_ms < outage.end_ms
                    && outage.start_ms < it.end_ms
            });
            if !is_of_its_node {
                outages.push((outage.start_ms, outage.end_ms, Some(&outage.route)));
            }
        }
        self.merged(outages, |periods| IncidentKind::Outage {
            is_leaderless: periods.iter().any(|it| it.2.is_none() && it.1 - it.0 >= SCRAPE_MS / 2.0),
            routes: periods
                .iter()
                .filter_map(|it| it.2.cloned())
                .collect::<BTreeSet<_>>()
                .into_iter()
                .collect(),
        })
    }

    /// Makes one incident of the periods that follow each other closely.
    fn merged<T>(
        &self,
        mut periods: Vec<Period<T>>,
        kind: impl Fn(&[Period<T>]) -> IncidentKind,
    ) -> Vec<Incident> {
        let from_ms = self.judged_from_ms();
        let until_ms = self.watched_until_ms();
        periods.iter_mut().for_each(|it| (it.0, it.1) = (it.0.max(from_ms), it.1.min(until_ms)));
        periods.retain(|it| it.0 < it.1);
        periods.sort_by(|a, b| a.0.total_cmp(&b.0));
        let mut incidents = Vec::new();
        let mut rest = &periods[..];
        while let Some(&(start_ms, mut end_ms, _)) = rest.first() {
            let mut count = 0;
            while let Some(next) = rest.get(count).filter(|next| next.0 < end_ms + SCRAPE_MS) {
                end_ms = end_ms.max(next.1);
                count += 1;
            }
            if end_ms - start_ms >= SCRAPE_MS {
                // The last request of a load is sent a little before the end.
                let has_ended = end_ms + SCRAPE_MS < until_ms;
                incidents.push(Incident { kind: kind(&rest[..count]), start_ms, end_ms, has_ended });
            }
            rest = &rest[count..];
        }
        incidents
    }
}

fn periods(track: &RoleTrack) -> impl Iterator<Item = Period<Role>> {
    let ends_ms = track.segments.iter().skip(1).map(|next| next.start_ms).chain([f64::INFINITY]);
    track.segments.iter().zip(ends_ms).map(|(segment, end_ms)| (segment.start_ms, end_ms, segment.role))
}
