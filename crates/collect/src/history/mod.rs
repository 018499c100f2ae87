//! Reads the past of a cluster from the team's Prometheus.
//!
//! Months of samples are too many to fetch. So one query packs the state of a node into a number, and Prometheus returns only
//! the moments at which that number has changed.

mod api;
mod incidents;

pub use api::Prometheus;

use api::{Labels, Series};
use incidents::{Change, Scrape};
use serde_json::Value;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};
use vaultquake_intake::running::{LeaseGrowth, Record, Unknown};
use vaultquake_model::error::Result;
use vaultquake_model::{Span, bail};

const DAY_S: i64 = 86_400;
const HISTORY_S: i64 = 90 * DAY_S;
/// Prometheus refuses more than 11,000.
const STEPS_PER_QUERY: i64 = 10_000;
const QUERIES_MAX: i64 = 60;
const ALL_WITHIN: Duration = Duration::from_secs(30);
/// Whole weeks, because leases rise and fall with the working days.
const GROWTH_S: i64 = 14 * DAY_S;
const LAG_MAX_S: i64 = 600;
/// Series that differ in one of these are of different clusters, or show one twice.
const SEPARATING: [&str; 4] = ["job", "namespace", "cluster", "exported_cluster"];
const GROWTH_POINTS: i64 = 200;

/// The targets that are the nodes of one cluster.
struct Scope {
    /// As they stand between braces.
    matchers: String,
    instances: BTreeSet<String>,
}

/// `selector` has the user's label matchers, such as `job="vault"`.
pub async fn add_history(record: &mut Record, prometheus: &Prometheus, selector: Option<&str>) -> Result<()> {
    let now = record.collected_at.as_second();
    let scope = Scope::find(prometheus, &record.name, selector, now).await?;
    let up = format!("up{{{}}}", scope.matchers);
    let hours =
        prometheus.range(&format!("count(count_over_time({up}[1h]))"), now - HISTORY_S, now, 3600).await?;
    let hours = Vec::from_iter(hours.iter().flat_map(Series::points).map(|(end, _)| end));
    let (Some(first), Some(&last)) = (hours.first().map(|end| end - 3600), hours.last()) else {
        bail!("it has no series {up}; name the labels of the nodes' targets with --selector");
    };
    let interval =
        scrape_interval(&prometheus.last_hour(&up, last).await?).ok_or("it has too few samples")?;
    let step = interval.max((last - first) / (STEPS_PER_QUERY * QUERIES_MAX) + 1);

    let (began, until, mut changes) = (Instant::now(), last / step * step, Vec::new());
    let mut from = until;
    while from > first && began.elapsed() < ALL_WITHIN {
        let earlier = (from - step * STEPS_PER_QUERY).max(first / step * step);
        changes.extend(
            scope.changes(&prometheus.range(&scope.changed(step), earlier + step, from, step).await?),
        );
        from = earlier;
    }
    if from > first {
        let why = format!("Prometheus needed more than {} s", ALL_WITHIN.as_secs());
        record.unknown.push(Unknown { path: "the older history".to_owned(), why, can_be_known: false });
    }
    changes.extend(scope.changes(&prometheus.range(&scope.state(""), from, from, step).await?));
    changes.sort_by_key(|change| change.at);
    let mut history = incidents::history(&changes, until, step, record.living_voters()).ok_or(
        "it has never seen a leader; it needs the metrics `core_active` and `core_unsealed` of every node",
    )?;
    if now - history.until.as_second() > LAG_MAX_S {
        let (path, why) =
            (format!("the time since {}", history.until), "Prometheus has seen no leader".to_owned());
        record.unknown.push(Unknown { path, why, can_be_known: true });
    }
    let since = history.from.as_second().max(until - GROWTH_S);
    let leases =
        prometheus.range(&scope.leases(), since, until, step.max((until - since) / GROWTH_POINTS)).await?;
    let own = leases.iter().filter(|series| scope.node(series).is_some());
    history.leases = growth(&Vec::from_iter(own.flat_map(Series::points)));
    record.history = Some(history);
    Ok(())
}

/// A prefix and the name of the host can precede the name.
fn gauge(name: &str, matchers: &str) -> String {
    format!("{{__name__=~\".+_{name}\",{matchers}}}")
}

impl Scope {
    async fn find(prometheus: &Prometheus, name: &str, selector: Option<&str>, now: i64) -> Result<Self> {
        let selector = selector.map(|text| text.trim().trim_start_matches('{').trim_end_matches('}'));
        let all = prometheus
            .labels(&gauge("core_unsealed", selector.unwrap_or_default()), now - HISTORY_S, now)
            .await?;
        Self::choose(all, name, selector)
    }

    fn choose(mut series: Vec<Labels>, name: &str, selector: Option<&str>) -> Result<Self> {
        let values = |series: &[Labels], label| {
            BTreeSet::from_iter(series.iter().filter_map(|labels| labels.get(label).cloned()))
        };
        // A target label `cluster` pushes the server's own aside.
        let is_own = |labels: &Labels| {
            labels.get("exported_cluster").or(labels.get("cluster")).is_some_and(|own| own == name)
        };
        let jobs = values(&series, "job");
        if selector.is_none() || series.iter().any(is_own) {
            series.retain(is_own);
        }
        let matcher = |label| Some(format!("{label}={}", Value::from(values(&series, label).pop_first()?)));
        let Some(job) = matcher("job") else {
            match jobs.first() {
                Some(job) => bail!(
                    "no series has the name of this cluster; name its targets, as in --selector \
                     'job={job:?}'"
                ),
                None => bail!(
                    "it has no metric that ends in `core_unsealed`; check --selector, and that it scrapes \
                     the nodes"
                ),
            }
        };
        if let Some(label) = SEPARATING.into_iter().find(|label| values(&series, label).len() > 1) {
            bail!(
                "these metrics have several values of `{label}`; choose one in --selector, such as '{}'",
                matcher(label).unwrap_or_default()
            );
        }
        // The server's own label is not on the other series of its target.
        let has_target_label = series.iter().any(|labels| labels.contains_key("exported_cluster"));
        let matchers = [job]
            .into_iter()
            .chain(matcher("namespace"))
            .chain(matcher("cluster").filter(|_| has_target_label));
        let matchers = matchers.chain(selector.map(str::to_owned));
        Ok(Self { matchers: Vec::from_iter(matchers).join(","), instances: values(&series, "instance") })
    }

    fn up(&self, offset: &str) -> String {
        format!("max by (instance) (up{{{}}}{offset})", self.matchers)
    }

    /// The number that [`Scrape::unpack`] reads. A node can have a stale 0 beside a 1, and a sealed one drops its gauges.
    fn state(&self, offset: &str) -> String {
        let (up, matchers) = (self.up(offset), &self.matchers);
        let [unsealed, active, started] = [
            gauge("core_unsealed", matchers),
            gauge("core_active", matchers),
            format!("process_start_time_seconds{{{matchers}}}"),
        ]
        .map(|series| format!("(max by (instance) ({series}{offset}) or 0 * {up})"));
        format!("({up} * (1 + 2 * {unsealed} + 4 * {active} + 8 * round({started})))")
    }

    fn changed(&self, step: i64) -> String {
        let offset = format!(" offset {step}s");
        let (state, before, up, was_up) =
            (self.state(""), self.state(&offset), self.up(""), self.up(&offset));
        format!("({state} or 0 * {was_up} - 1) != ({before} or 0 * {up} - 1)")
    }

    /// A former leader repeats its last value for a while.
    fn leases(&self) -> String {
        let [leases, active] = ["expire_num_leases", "core_active"].map(|name| gauge(name, &self.matchers));
        format!("max by (instance) ({leases}) and max by (instance) ({active}) == 1")
    }

    fn node(&self, series: &Series) -> Option<usize> {
        self.instances.iter().position(|own| Some(own) == series.metric.get("instance"))
    }

    fn changes(&self, series: &[Series]) -> Vec<Change> {
        let own = series.iter().filter_map(|series| Some((self.node(series)?, series)));
        own.flat_map(|(node, series)| {
            series.points().map(move |(at, state)| Change { at, node, scrape: Scrape::unpack(state as i64) })
        })
        .collect()
    }
}

fn median(mut values: Vec<f64>) -> Option<f64> {
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied()
}

fn scrape_interval(series: &[Series]) -> Option<i64> {
    let pauses = series
        .iter()
        .flat_map(|own| own.points().zip(own.points().skip(1)).map(|(one, next)| (next.0 - one.0) as f64));
    Some(median(pauses.collect())? as i64)
}

/// The median slope between points that are half the time apart. So neither a failover nor a weekend moves it.
fn growth(points: &[(i64, f64)]) -> Option<LeaseGrowth> {
    let points = Vec::from_iter(std::collections::BTreeMap::from_iter(points.iter().copied()));
    let (early, late) = points.split_at(points.len() / 2);
    let slopes = early.iter().zip(late).map(|(one, other)| (other.1 - one.1) / (other.0 - one.0) as f64);
    Some(LeaseGrowth {
        per_day: (median(slopes.collect())? * DAY_S as f64).round(),
        observed: Span::from_secs(late.last()?.0.abs_diff(early.first()?.0)),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_nodes_of_another_cluster_are_never_taken() {
        let series = |instance, cluster| {
            Labels::from(
                [("job", "vault"), ("instance", instance), ("cluster", cluster)]
                    .map(|(name, value)| (name.into(), value.into())),
            )
        };
        let chosen = |name| {
            Scope::choose(vec![series("a", "prod"), series("b", "test")], name, None)
                .map(|scope| scope.instances)
        };
        assert_eq!(Vec::from_iter(chosen("prod").unwrap()), ["a"]);
        assert!(chosen("other").unwrap_err().to_string().contains("--selector 'job=\"vault\"'"));
    }

    #[test]
    fn weekends_are_no_growth() {
        let per_day = |slope: i64| {
            let points =
                (0..14).map(|day| (day * DAY_S, (day * slope + if day % 7 < 2 { 0 } else { 5_000 }) as f64));
            growth(&Vec::from_iter(points)).unwrap().per_day
        };
        assert_eq!([per_day(0), per_day(90)], [0.0, 90.0]);
    }
}
