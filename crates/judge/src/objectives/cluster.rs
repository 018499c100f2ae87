//! Promises about the cluster itself: start, joining nodes, health checks, time to live of tokens, TLS
//! versions.

use super::measurement::{Judged, Measurement, ms_in, not_a_time};
use super::{undecided, verdict_of};
use crate::facts::confidence_interval::{quantile_ranks, samples_for_quantile};
use crate::facts::{Facts, FaultFact, Latencies, Spans};
use vaultquake_model::{Bound, Comparison, Event, FaultKind, NodeId, Verdict};

/// How often the harness polls the voters while the cluster starts.
const VOTERS_POLL_MS: f64 = 50.0;
/// The server reports the remaining time to live in whole seconds, counted down from the login.
const TTL_COUNTDOWN_MS: f64 = 2_000.0;

pub fn init(facts: &Facts, bound: Bound) -> Judged {
    let ready = facts.events().find_map(|(_, event)| match event {
        Event::ClusterReady { took_ms, reused_state } => Some((*took_ms, *reused_state)),
        _ => None,
    });
    let Some((took_ms, reused_state)) = ready else {
        let reason = if facts.run.info.backend_kind().owns_nodes() {
            "the cluster never had all its voters"
        } else {
            "the cluster was started before this run"
        };
        return Measurement::unknown(reason).into();
    };
    let Some(unit) = ms_in(bound.unit, 1.0) else { return not_a_time(&bound) };
    let figure = Measurement::polled(&bound, took_ms * unit, VOTERS_POLL_MS * unit);
    if reused_state {
        let by = if facts.run.info.scenario.deployment.fill.is_some() { "`fill`" } else { "--reuse" };
        let reason = format!("the first node started with saved storage ({by}), so nothing was initialised");
        return figure.doubted(reason).into();
    }
    if facts.events().any(|(_, event)| *event == Event::StartedQuickly) {
        return figure
            .doubted(
                "the first election was shortened; a scenario that expects `cluster.init` measures the real \
                 one"
                .to_owned(),
            )
            .into();
    }
    figure.into()
}

pub fn join(facts: &Facts, bound: Bound) -> Judged {
    let Some(unit) = ms_in(bound.unit, 1.0) else { return not_a_time(&bound) };
    let parts: Vec<_> = facts
        .events()
        .filter_map(|(_, event)| match event {
            Event::NodeJoined { node, requested_ms, voter_ms } => {
                let took = (voter_ms - requested_ms) * unit;
                Some((node.to_string(), Measurement::polled(&bound, took, VOTERS_POLL_MS * unit)))
            }
            _ => None,
        })
        .collect();
    let joined = parts.len();
    let mut judged = Judged::worst(&bound, parts, "no node joined in this run");
    judged.figure.samples = joined as u64;
    let expected = facts.nodes().saturating_sub(1);
    if joined > 0 && joined < expected && judged.figure.verdict == Verdict::Pass {
        judged.figure = judged.figure.doubted(format!("only {joined} of {expected} nodes were seen to join"));
    }
    judged
}

/// The 99th percentile of the health checks of each node, without the time in which a fault had it down.
pub fn health(facts: &Facts, bound: Bound) -> Judged {
    let Some(unit) = ms_in(bound.unit, 1.0) else { return not_a_time(&bound) };
    let from_ms = facts.loaded_from_ms();
    let until_ms = facts.watched_until_ms();
    let nodes = facts.run.info.nodes.iter().map(|node| &node.id);
    let mut parts = Vec::new();
    for id in nodes {
        let polls = polls_while_up(facts, id, from_ms, until_ms);
        let figure = health_of(&polls, &bound, unit, (until_ms - from_ms) / 1e3);
        parts.push((id.to_string(), figure));
    }
    Judged::worst(&bound, parts, "the cluster has no node")
}

/// Whether a health check got a response with a bad status. Slowness delays a response, but does not change
/// its status.
pub(crate) fn has_bad_health_status(facts: &Facts) -> bool {
    facts.run.info.nodes.iter().any(|node| {
        let polls = polls_while_up(facts, &node.id, facts.loaded_from_ms(), facts.watched_until_ms());
        polls.iter().any(|(status, _)| !matches!(status, 0 | 200 | 474))
    })
}

/// Status and latency in ms of the checks outside of the node's faults.
fn polls_while_up(facts: &Facts, id: &NodeId, from_ms: f64, until_ms: f64) -> Vec<(u16, f64)> {
    let faults = facts.faults.iter().filter(|fault| fault.has_down(id, f64::NEG_INFINITY, f64::INFINITY));
    // A node that joins is down from the start.
    let since_ms = |fault: &FaultFact| {
        if fault.kind == FaultKind::Join { f64::NEG_INFINITY } else { fault.requested_ms }
    };
    let until = |fault: &FaultFact| match fault.healed_ms() {
        Some(healed_ms) if fault.kind != FaultKind::Join => healed_ms,
        _ => f64::INFINITY,
    };
    let faults: Spans<&FaultFact> = faults.map(|fault| (since_ms(fault), until(fault), fault)).collect();
    (facts.health_checks(id).iter())
        .filter(|check| (from_ms..until_ms).contains(&check.t_ms))
        .filter(|check| {
            let sent_ms = check.t_ms - check.latency_ms;
            let answered_ms = check.t_ms + check.latency_ms;
            !faults.touching(sent_ms, answered_ms).any(|fault| fault.has_down(id, sent_ms, answered_ms))
        })
        .map(|check| (check.status, check.latency_ms))
        .collect()
}

fn health_of(polls: &[(u16, f64)], bound: &Bound, unit: f64, seconds: f64) -> Measurement {
    let samples = polls.len() as u64;
    if samples == 0 {
        return Measurement::unknown("no health check while the node was up");
    }
    let latencies = Latencies::of(polls.iter().map(|(_, latency_ms)| (latency_ms * 1e3).round() as u64));
    let in_unit = |us: u64| us as f64 / 1e3 * unit;
    let measured = Some(in_unit(latencies.quantile_us(0.99)));
    let [low, high] =
        quantile_ranks(0.99, samples).map(|rank| rank.map(|rank| in_unit(latencies.at_rank_us(rank))));
    let interval = low.zip(high).map(|(low, high)| [low, high]);
    let mut verdict = verdict_of(bound, [low.unwrap_or(0.0), high.unwrap_or(f64::INFINITY)]);
    let mut note = String::new();
    if verdict == Verdict::Inconclusive {
        let keep = polls.iter().filter(|(_, latency_ms)| bound.holds(latency_ms * unit)).count();
        let needed = samples_for_quantile(0.99, keep as f64 / samples as f64);
        note = undecided(samples, needed, seconds);
    }
    // With 474 a standby of Vault says that it works, and that no node leads.
    let unhealthy: Vec<u16> =
        polls.iter().map(|(status, _)| *status).filter(|status| !matches!(status, 200 | 474)).collect();
    if let Some(status) = unhealthy.first() {
        verdict = Verdict::Fail;
        let first = if *status == 0 { "no answer".into() } else { format!("status {status}") };
        note = format!(
            "{} of {samples} checks were not answered with 200, the first with {first}",
            unhealthy.len()
        );
    }
    Measurement { measured, interval, samples, verdict, note }
}

/// The token must also be renewable, unless the blueprint's role leaves no time for a renewal.
pub fn token_ttl(facts: &Facts, bound: Bound) -> Judged {
    let role = &facts.run.info.scenario.blueprint.approle;
    let must_be_renewable = role.token_max_ttl.is_none_or(|most| most > role.token_ttl);
    let lookups: Vec<(f64, bool)> = facts
        .events()
        .filter_map(|(_, event)| match event {
            Event::TokenLookup { ttl_s, renewable } => Some((ttl_s * 1e3, *renewable)),
            _ => None,
        })
        .collect();
    let Some(unit) = ms_in(bound.unit, 1.0) else { return not_a_time(&bound) };
    let parts = lookups
        .iter()
        .enumerate()
        .map(|(i, &(ttl_ms, renewable))| {
            let interval = [ttl_ms, ttl_ms + TTL_COUNTDOWN_MS].map(|end_ms| end_ms * unit);
            let within = interval[0] <= bound.value && bound.value <= interval[1];
            let verdict = match bound.comparison {
                Comparison::Equal if within => Verdict::Pass,
                _ => verdict_of(&bound, interval),
            };
            let measured = Some(ttl_ms * unit);
            let note = String::new();
            let mut figure = Measurement { measured, interval: Some(interval), samples: 1, verdict, note };
            if must_be_renewable && !renewable {
                figure = Measurement { verdict: Verdict::Fail, note: "not renewable".into(), ..figure };
            }
            (format!("token {}", i + 1), figure)
        })
        .collect();
    let mut judged = Judged::worst(&bound, parts, "no token was looked up");
    judged.figure.samples = lookups.len() as u64;
    judged
}

/// The oldest TLS version that any node accepts. To pass, older versions must have been tried and refused.
pub fn tls_min(facts: &Facts, bound: Bound) -> Judged {
    let parts: Vec<_> = facts
        .events()
        .filter_map(|(_, event)| match event {
            Event::TlsProbe { node, accepted, refused } => {
                Some((node.to_string(), tls_of(accepted, refused, &bound)))
            }
            _ => None,
        })
        .collect();
    let missing = facts.nodes().saturating_sub(parts.len());
    let mut judged = Judged::worst(&bound, parts, "no node's TLS was probed");
    if missing > 0 && judged.figure.verdict == Verdict::Pass {
        judged.figure = judged.figure.doubted(format!("{missing} nodes were not probed"));
    }
    judged
}

fn tls_of(accepted: &[String], refused: &[String], bound: &Bound) -> Measurement {
    let Some(oldest) = accepted.iter().filter_map(|name| tls_version(name)).reduce(f64::min) else {
        return Measurement::unknown("the node accepted no TLS version that was tried");
    };
    let figure = Measurement::exact(bound, oldest);
    let tried_older = refused.iter().filter_map(|name| tls_version(name)).any(|version| version < oldest);
    if figure.verdict == Verdict::Pass && !tried_older {
        return figure.doubted("no older version was tried".into());
    }
    figure
}

/// The 1.3 of `TLSv1.3`, `tls13`, `TLS 1.3` or `1.3`.
fn tls_version(name: &str) -> Option<f64> {
    let digits: Vec<u32> = name.chars().filter_map(|c| c.to_digit(10)).collect();
    match digits[..] {
        [major] => Some(f64::from(major)),
        [major, minor] => format!("{major}.{minor}").parse().ok(),
        _ => None,
    }
}
