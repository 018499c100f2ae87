//! Judges from the results of probe packets whether the network is in the intended state, before, during and
//! after a fault. Sends no packets itself.

use std::collections::BTreeMap;
use vaultquake_cluster::backend::LinkSighting;
use vaultquake_model::error::Result;
use vaultquake_model::{DelayMs, Impairment, LinkMap, NodeId, Party, Share, bail};

/// One direction between two nodes: from, to.
pub type Direction = (NodeId, NodeId);
pub type Observations = BTreeMap<Direction, LinkSighting>;

/// The median delay may differ from the requested one by this much, or by [`DELAY_SHARE`] of it if that is
/// more.
const DELAY_SLACK_MS: f64 = 5.0;
const DELAY_SHARE: f64 = 0.1;
/// A loss with a smaller probability than this is not the one that was requested.
const CHANCE_MIN: f64 = 0.0005;

/// Every direction between two nodes.
pub fn ways(nodes: &[NodeId]) -> Vec<Direction> {
    let pairs = nodes.iter().flat_map(|from| nodes.iter().map(move |to| (from.clone(), to.clone())));
    pairs.filter(|(from, to)| from != to).collect()
}

pub fn requested_impairment(map: &LinkMap, (from, to): &Direction) -> Impairment {
    map.between(&Party::Node(from.clone()), &Party::Node(to.clone()))
}

pub fn add(total: &mut Observations, round: Observations) {
    for (way, seen) in round {
        let sum = total.entry(way).or_default();
        sum.sent += seen.sent;
        sum.arrived += seen.arrived;
        sum.delays_ms.extend(seen.delays_ms);
        sum.delays_ms.sort_by(f64::total_cmp);
    }
}

pub fn delay_ms(seen: &LinkSighting) -> Option<DelayMs> {
    let delays = &seen.delays_ms;
    let min = *delays.first()?;
    let max = *delays.last()?;
    Some(DelayMs { min, median: delays[delays.len() / 2], max })
}

/// Whether a packet arrived where everything is cut. Further packets cannot change that result.
pub fn leaks(map: &LinkMap, seen: &Observations) -> bool {
    seen.iter().any(|(way, seen)| requested_impairment(map, way).cut.is_some() && seen.arrived > 0)
}

/// Whether the network is in the state that `map` describes. `before` holds the results without the fault.
/// Returns the evidence, or the difference as the error.
pub fn shows(map: &LinkMap, before: &Observations, seen: &Observations) -> Result<String> {
    let mut cut = Sum::default();
    let mut open = Sum::default();
    let mut slow = Vec::new();
    let mut lossy = Sum::default();
    let mut loss = 0.0;
    let mut narrow = false;
    for (way, observation) in seen {
        let (from, to) = way;
        let requested = requested_impairment(map, way);
        let LinkSighting { sent, arrived, .. } = *observation;
        let wrong = |reason: String| Err(format!("from {from} to {to}: {reason}").into());
        if sent == 0 {
            return wrong("no probe packet could be sent".into());
        }
        if requested.cut.is_some() {
            if arrived > 0 {
                return wrong(format!("{arrived} of {sent} packets arrived, although it is cut"));
            }
            cut.add(observation);
            continue;
        }
        let may_lose = requested.loss > 0.0 || requested.bytes_per_s.is_some();
        if arrived < sent && (!may_lose || arrived == 0) {
            return wrong(format!("only {arrived} of {sent} packets arrived"));
        }
        if requested.is_none() {
            open.add(observation);
        }
        if requested.loss > 0.0 {
            loss = requested.loss;
            lossy.add(observation);
        }
        narrow |= requested.bytes_per_s.is_some();
        if !requested.delay.0.is_zero() {
            let (Some(now), Some(then)) = (delay_ms(observation), before.get(way).and_then(delay_ms)) else {
                return wrong("no delay could be measured".into());
            };
            let added_ms = now.median - then.median;
            let asked_ms = requested.delay.as_ms();
            let slack_ms = requested.spread.as_ms() + DELAY_SLACK_MS.max(asked_ms * DELAY_SHARE);
            // A queue in front of a link with limited bandwidth may add more.
            let too_late = requested.bytes_per_s.is_none() && added_ms > asked_ms + slack_ms;
            if added_ms < asked_ms - slack_ms || too_late {
                return wrong(format!("packets arrived {added_ms:.1} ms later, not {asked_ms:.0} ms"));
            }
            slow.push(added_ms);
        }
    }
    let mut found = Vec::new();
    if cut.ways > 0 {
        found.push(format!("0 of {} packets arrived in {} directions that are cut", cut.sent, cut.ways));
    }
    if let (Some(least), Some(most)) =
        (slow.iter().copied().reduce(f64::min), slow.iter().copied().reduce(f64::max))
    {
        found.push(format!("packets arrived {least:.1} to {most:.1} ms later in {} directions", slow.len()));
    }
    if lossy.ways > 0 {
        let lost = lossy.sent - lossy.arrived;
        if !is_plausible(lossy.sent, lost, loss) {
            let of = lossy.sent;
            bail!("{lost} of {of} packets were lost, which does not fit a loss of {}", Share(loss));
        }
        found.push(format!("{lost} of {} packets were lost in {} directions", lossy.sent, lossy.ways));
    }
    if narrow {
        found.push("the bandwidth was set but not measured".to_owned());
    }
    if open.ways > 0 {
        found.push(format!("all {} arrived in {} directions that are open", open.sent, open.ways));
    }
    Ok(found.join(", "))
}

#[derive(Default)]
struct Sum {
    ways: u32,
    sent: u32,
    arrived: u32,
}

impl Sum {
    fn add(&mut self, seen: &LinkSighting) {
        self.ways += 1;
        self.sent += seen.sent;
        self.arrived += seen.arrived;
    }
}

/// Whether chance can explain this number of lost packets for the requested share. No lost packet at all
/// never fits.
fn is_plausible(sent: u32, lost: u32, share: f64) -> bool {
    // The binomial distribution, computed with logarithms, because thousands of packets would underflow
    // otherwise.
    let mut ln_at = f64::from(sent) * (1.0 - share).ln();
    let mut at_most = 0.0;
    let mut at_least = 0.0;
    for k in 0..=sent {
        if k <= lost {
            at_most += ln_at.exp();
        }
        if k >= lost {
            at_least += ln_at.exp();
        }
        ln_at += (f64::from(sent - k) / f64::from(k + 1)).ln() + (share / (1.0 - share)).ln();
    }
    lost > 0 && at_most >= CHANCE_MIN && at_least >= CHANCE_MIN
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::{Between, Cut, LinkFault, Shape, Span};

    fn nodes() -> Vec<NodeId> {
        ["n1", "n2", "n3"].map(NodeId::new).to_vec()
    }

    fn map(shape: Shape, impairment: Impairment) -> LinkMap {
        let fault = LinkFault { shape, between: Between::Peers, impairment, flap: None };
        fault.map(&nodes(), &nodes()[..1])
    }

    fn cut(shape: Shape) -> LinkMap {
        map(shape, Impairment { cut: Some(Cut::BlackHole), ..Impairment::default() })
    }

    /// The results for each direction, with 100 packets each.
    fn seen(link: impl Fn(&str, &str) -> (u32, f64)) -> Observations {
        let observation = |(from, to): Direction| {
            let (arrived, delay) = link(from.as_str(), to.as_str());
            let delays_ms = vec![delay; arrived as usize];
            ((from, to), LinkSighting { sent: 100, arrived, delays_ms })
        };
        ways(&nodes()).into_iter().map(observation).collect()
    }

    #[test]
    fn a_cut_is_shown_only_when_nothing_arrives_and_the_rest_does() {
        let map = cut(Shape::Group);
        let before = seen(|_, _| (100, 0.1));
        let isolated = |from: &str, to: &str| from == "n1" || to == "n1";
        let found = shows(&map, &before, &seen(|a, b| if isolated(a, b) { (0, 0.0) } else { (100, 0.1) }));
        let expected = "0 of 400 packets arrived in 4 directions that are cut, all 200 arrived in 2 directions \
                     that are open";
        assert_eq!(found.unwrap(), expected);
        let leak = seen(|a, b| if isolated(a, b) { ((a == "n3").into(), 0.1) } else { (100, 0.1) });
        let reason = shows(&map, &before, &leak).unwrap_err();
        assert!(
            reason.to_string().contains("from n3 to n1: 1 of 100 packets arrived, although it is cut"),
            "{reason}"
        );
        assert!(leaks(&map, &leak));
        let too_much = seen(|a, b| if isolated(a, b) || a == "n2" { (0, 0.1) } else { (100, 0.1) });
        let reason = shows(&map, &before, &too_much).unwrap_err();
        assert!(reason.to_string().contains("from n2 to n3: only 0 of 100"), "{reason}");
        assert!(!leaks(&map, &too_much));
        assert!(shows(&map, &before, &before).is_err(), "an undisturbed network shows no cut");
    }

    #[test]
    fn a_cut_in_one_direction_needs_the_other_direction_open() {
        let map = cut(Shape::Deaf);
        let before = seen(|_, _| (100, 0.1));
        let during = |back: u32| seen(move |_, to| (if to == "n1" { 0 } else { back }, 0.1));
        let found = shows(&map, &before, &during(100)).unwrap();
        assert!(
            found.starts_with("0 of 200 packets arrived in 2 directions that are cut, all 400"),
            "{found}"
        );
        assert!(shows(&map, &before, &during(0)).is_err());
    }

    #[test]
    fn a_delay_is_shown_only_within_its_tolerance() {
        let slow = Impairment { delay: Span::from_ms(50), ..Impairment::default() };
        let map = map(Shape::Every, slow);
        let before = seen(|_, _| (100, 0.4));
        let later = |ms: f64| seen(move |a, b| (100, if a == "n1" || b == "n1" { ms } else { 0.4 }));
        assert!(
            shows(&map, &before, &later(52.0)).unwrap().contains("51.6 to 51.6 ms later in 4 directions")
        );
        for ms in [0.4, 44.0, 57.0] {
            assert!(shows(&map, &before, &later(ms)).is_err(), "{ms}");
        }
    }

    #[test]
    fn a_loss_is_shown_only_when_chance_allows_it() {
        let lossy = Impairment { loss: 0.1, ..Impairment::default() };
        let map = map(Shape::Every, lossy);
        let before = seen(|_, _| (100, 0.1));
        let arriving =
            |of_each: u32| seen(move |a, b| (if a == "n1" || b == "n1" { of_each } else { 100 }, 0.1));
        assert!(shows(&map, &before, &arriving(91)).unwrap().contains("36 of 400 packets were lost"));
        for of_each in [100, 99, 70] {
            let reason = shows(&map, &before, &arriving(of_each)).unwrap_err();
            assert!(reason.to_string().contains("which does not fit a loss of 10%"), "{reason}");
        }
        assert!(
            is_plausible(5_000, 500, 0.1) && !is_plausible(5_000, 650, 0.1) && !is_plausible(10, 0, 0.01)
        );
    }

    #[test]
    fn a_network_is_undisturbed_only_when_everything_arrives() {
        let whole = LinkMap::default();
        let before = seen(|_, _| (100, 0.1));
        assert_eq!(shows(&whole, &before, &before).unwrap(), "all 600 arrived in 6 directions that are open");
        let lame = seen(|from, _| (if from == "n2" { 99 } else { 100 }, 0.1));
        assert!(
            shows(&whole, &before, &lame).unwrap_err().to_string().contains("only 99 of 100 packets arrived")
        );
    }
}
