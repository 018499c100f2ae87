//! Reads the past of a cluster from the team's Prometheus.
//!
//! Months of samples are too many to fetch. So one query packs the state of a node into a number, and
//! Prometheus returns only the moments at which that number has changed.

mod api;
mod incidents;
mod scope;

pub use api::Prometheus;

use crate::intake::running::{History, LeaseGrowth, Member, Record, Unknown};
use api::Series;
use incidents::Voters;
use scope::Scope;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};
use vaultquake_model::error::Result;
use vaultquake_model::{Span, bail, median};

const DAY_S: i64 = 86_400;
const HISTORY_S: i64 = 90 * DAY_S;
/// Prometheus refuses more than 11,000.
const STEPS_PER_QUERY: i64 = 10_000;
const QUERIES_MAX: i64 = 60;
const ALL_WITHIN: Duration = Duration::from_secs(30);
/// Whole weeks, because leases rise and fall with the working days.
const GROWTH_S: i64 = 14 * DAY_S;
const LAG_MAX_S: i64 = 600;
const GROWTH_POINTS: i64 = 200;
const LEADER_POINTS: i64 = 2_000;
const LEADER_STEP_MIN_S: i64 = 120;
/// A node that was scraped within this time may only be restarting.
const UNSCRAPED_AFTER_S: i64 = 300;
const OUTAGES_CHECKED_MAX: usize = 20;
/// Raft's index can still rise when an outage begins, and already when it ends.
const RISES_IN_OUTAGE_MAX: usize = 2;

/// `selector` has the user's label matchers, such as `job="vault"`.
pub async fn add_history(record: &mut Record, prometheus: &Prometheus, selector: Option<&str>) -> Result<()> {
    let now = record.collected_at.as_second();
    let mut scope =
        Scope::find(prometheus, &record.name, selector.unwrap_or_default(), now - HISTORY_S, now).await?;
    let (first, newest, scrapes) = loop {
        let (first, newest, scrapes) = extent(prometheus, &scope.of_targets("up"), now).await?;
        let step = ((newest - first) / LEADER_POINTS).max(LEADER_STEP_MIN_S);
        if !scope.exclude_rival(&prometheus.range(&scope.leaders(), first, newest, step).await?)? {
            break (first, newest, scrapes);
        }
    };
    let [failing, scraped] = [0.0, 1.0].map(|up| {
        let shows =
            |series: &&Series| series.points().any(|(at, value)| value == up && now - at < UNSCRAPED_AFTER_S);
        let targets = scrapes.iter().filter(shows).filter(|series| up == 0.0 || scope.node(series).is_some());
        targets.filter_map(|series| Some(series.metric.get("instance")?.as_str())).collect::<BTreeSet<_>>()
    });
    record.unscraped = unscraped(record, &scraped, &failing);
    let interval = scrape_interval(&scrapes).ok_or("it has too few samples")?;
    let last = now.min(newest + interval);
    let step = interval.max((last - first) / (STEPS_PER_QUERY * QUERIES_MAX) + 1);

    let began = Instant::now();
    let until = last / step * step;
    let mut changes = Vec::new();
    let mut from = until;
    while from > first && began.elapsed() < ALL_WITHIN {
        let earlier = (from - step * STEPS_PER_QUERY).max(first / step * step);
        changes.extend(
            scope.changes(&prometheus.range(&scope.changed(step), earlier + step, from, step).await?),
        );
        from = earlier;
    }
    if from > first {
        let reason = format!("Prometheus needed more than {} s", ALL_WITHIN.as_secs());
        record.unknown.push(Unknown { path: "the older history".to_owned(), reason, can_be_known: false });
    }
    changes.extend(scope.changes(&prometheus.range(&scope.state(""), from, from, step).await?));
    changes.sort_by_key(|change| change.at);
    let quorum = if record.is_raft() { record.voters().count() / 2 + 1 } else { 1 };
    record.history =
        incidents::history(&changes, until, step, Voters { living: record.living_voters(), quorum });
    let mut note = |path: &str, reason: &str| {
        record.unknown.push(Unknown { path: path.to_owned(), reason: reason.to_owned(), can_be_known: true });
    };
    if let Some(history) = &mut record.history {
        if now - history.until.as_second() > LAG_MAX_S {
            note(&format!("the time since {}", history.until), "Prometheus has seen no leader");
        }
        mark_outages_with_writes_uncertain(history, prometheus, &scope, step).await?;
        let since = history.from.as_second().max(until - GROWTH_S);
        let leases = prometheus
            .range(&scope.leases(), since, until, step.max((until - since) / GROWTH_POINTS))
            .await?;
        let leases = leases.iter().filter(|series| scope.node(series).is_some());
        history.leases = growth(&leases.flat_map(Series::points).collect::<Vec<_>>());
    } else if record.unscraped.is_empty() {
        bail!(
            "it has never seen a leader; it needs the metrics `core_active` and `core_unsealed` of every node"
        );
    } else {
        note("the past", "Prometheus has seen no leader");
    }
    if prometheus.was_partial() {
        note("a part of the history", "Prometheus has warned that its response may be incomplete");
    }
    Ok(())
}

/// A time before the first scrape, the time of the last, and the scrapes of the last hour.
async fn extent(prometheus: &Prometheus, up: &str, now: i64) -> Result<(i64, i64, Vec<Series>)> {
    let times =
        |series: &[Series]| series.iter().flat_map(Series::points).map(|(at, _)| at).collect::<BTreeSet<_>>();
    let hours = times(
        &prometheus.range(&format!("count(count_over_time({up}[1h]))"), now - HISTORY_S, now, 3600).await?,
    );
    for end in [&now].into_iter().chain(hours.last()) {
        let scrapes = prometheus.last_hour(up, *end).await?;
        if let Some(&newest) = times(&scrapes).last()
            && scrape_interval(&scrapes).is_some()
        {
            return Ok((hours.first().unwrap_or(&now) - 3600, newest, scrapes));
        }
    }
    bail!("it has too few samples of {up}; name the labels of the nodes' targets with --selector")
}

/// The value of [`Record::unscraped`]. A target may be both scraped and failing.
fn unscraped(record: &Record, scraped: &BTreeSet<&str>, failing: &BTreeSet<&str>) -> Vec<String> {
    let is_at = |member: &Member, target: &str| {
        target.strip_prefix(&member.id).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', ':']))
    };
    let running = record.members.iter().filter(|member| member.is_alive == Some(true));
    let is_named = |target: &&str| record.members.iter().any(|member| is_at(member, target));
    if !scraped.is_empty() && scraped.iter().all(is_named) {
        let missing = running.filter(|member| !scraped.iter().any(|target| is_at(member, target)));
        return missing.map(|member| member.id.clone()).collect();
    }
    let lacks_one = scraped.len() < running.count();
    if lacks_one {
        failing.difference(scraped).map(|target| (*target).to_owned()).collect()
    } else {
        Default::default()
    }
}

/// A standby that keeps applying Raft's log has a leader, whether or not Prometheus sees one.
async fn mark_outages_with_writes_uncertain(
    history: &mut History,
    prometheus: &Prometheus,
    scope: &Scope,
    step: i64,
) -> Result<()> {
    let outages = history.incidents.iter().map(|incident| incident.outage.0.as_secs() as i64).zip(0..);
    let long: BTreeSet<(i64, usize)> =
        outages.filter(|(length, _)| *length > History::ELECTION_MAX_S + step).collect();
    let query = scope.gauge("raft_storage_stats_applied_index", "");
    for (length, index) in long.into_iter().rev().take(OUTAGES_CHECKED_MAX) {
        let from = history.incidents[index].at.as_second();
        let applied = prometheus.range(&query, from, from + length, step.max(length / 10)).await?;
        let rises = |series: &Series| {
            series.points().zip(series.points().skip(1)).filter(|(one, next)| next.1 > one.1).count()
        };
        if applied.iter().any(|series| scope.node(series).is_some() && rises(series) > RISES_IN_OUTAGE_MAX) {
            history.mark_uncertain(index);
        }
    }
    Ok(())
}

fn scrape_interval(series: &[Series]) -> Option<i64> {
    let pauses = series.iter().flat_map(|target| {
        target.points().zip(target.points().skip(1)).map(|(one, next)| (next.0 - one.0) as f64)
    });
    Some(median(pauses)? as i64)
}

/// The median slope between points that are half the time apart. So neither a failover nor a weekend moves
/// it.
fn growth(points: &[(i64, f64)]) -> Option<LeaseGrowth> {
    let points: Vec<_> = std::collections::BTreeMap::from_iter(points.iter().copied()).into_iter().collect();
    let (early, late) = points.split_at(points.len() / 2);
    let slopes = early.iter().zip(late).map(|(one, other)| (other.1 - one.1) / (other.0 - one.0) as f64);
    Some(LeaseGrowth {
        per_day: (median(slopes)? * DAY_S as f64).round(),
        observed: Span::from_secs(late.last()?.0.abs_diff(early.first()?.0)),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_running_node_without_metrics_is_named() {
        let mut record = Record::parse("a".as_ref(), Record::EXAMPLE).unwrap();
        let named = |record: &Record, scraped: [&str; 2], failing| {
            unscraped(record, &scraped.into(), &[failing].into())
        };
        assert_eq!(named(&record, ["a.test:8200", "b:8200"], "c.test:8200"), ["c"]);
        assert_eq!(named(&record, ["10.0.0.1", "10.0.0.2"], "10.0.0.3"), ["10.0.0.3"]);
        record.members[2].is_alive = Some(false);
        assert!(named(&record, ["10.0.0.1", "10.0.0.2"], "10.0.0.3").is_empty());
    }

    #[test]
    fn weekends_are_no_growth() {
        let per_day = |slope: i64| {
            let points =
                (0..14).map(|day| (day * DAY_S, (day * slope + if day % 7 < 2 { 0 } else { 5_000 }) as f64));
            growth(&points.collect::<Vec<_>>()).unwrap().per_day
        };
        assert_eq!([per_day(0), per_day(90)], [0.0, 90.0]);
    }
}
