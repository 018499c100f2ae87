//! Finds the series of one cluster in a store that may have several, and writes the queries for them.
//!
//! The label `cluster` has two meanings. A server puts its cluster's name on some gauges, and a team may put
//! its site's name on every series. A target label moves the server's to `exported_cluster`, while an
//! external label yields to it.

use super::api::{Labels, Prometheus, Series};
use super::incidents::{Change, START_WAVERS_S, Scrape};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::bail;
use vaultquake_model::error::Result;

/// Series that differ in one of these are of different clusters, or show one twice.
const SEPARATING: [&str; 4] = ["job", "namespace", "cluster", "exported_cluster"];
/// Around a failover, the scrapes of one cluster can show two leaders for a moment.
const RIVALS_IN_A_ROW: usize = 4;

/// The targets that are the nodes of one cluster.
#[derive(Default)]
pub struct Scope {
    name: String,
    /// The matchers on every label but `cluster`.
    matchers: Vec<String>,
    /// The matchers on `cluster`.
    site: Vec<String>,
    /// Google's and Azure's stores take no pattern for a metric's name.
    needs_exact_names: bool,
    /// The labels that all nodes of this cluster have in common.
    common: Labels,
    instances: BTreeSet<String>,
}

fn matcher(label: &str, value: &str) -> String {
    format!("{label}={}", Value::from(value))
}

fn values<'l>(series: impl IntoIterator<Item = &'l Labels>, label: &str) -> BTreeSet<String> {
    series.into_iter().filter_map(|labels| labels.get(label).cloned()).collect()
}

impl Scope {
    fn new(name: &str, selector: &str) -> Self {
        let mut scope = Self { name: name.to_owned(), ..Self::default() };
        let mut is_quoted = false;
        let parts = selector.split(|letter| {
            is_quoted ^= letter == '"';
            !is_quoted && "{,}".contains(letter)
        });
        parts.map(str::trim).filter(|part| !part.is_empty()).for_each(|part| scope.add(part.to_owned()));
        scope
    }

    fn add(&mut self, matcher: String) {
        let is_site = matcher.split([' ', '=', '!']).next() == Some("cluster");
        if is_site { self.site.push(matcher) } else { self.matchers.push(matcher) }
    }

    pub async fn find(
        prometheus: &Prometheus,
        name: &str,
        selector: &str,
        from: i64,
        until: i64,
    ) -> Result<Self> {
        let mut scope = Self::new(name, selector);
        if scope.site == [matcher("cluster", name)]
            && prometheus.labels(&scope.of_targets("up"), from, until).await?.is_empty()
        {
            scope.site.clear();
        }
        let probe = prometheus.range(&scope.gauge("core_unsealed", ""), until, until, 60).await;
        scope.needs_exact_names = probe.is_err();
        let mut series = Vec::new();
        for selector in scope.of_servers("core_unsealed") {
            series.extend(prometheus.labels(&selector, from, until).await?);
        }
        if series.is_empty() {
            probe?;
        }
        scope.choose(series)
    }

    fn choose(mut self, mut series: Vec<Labels>) -> Result<Self> {
        let has_name =
            |labels: &Labels| labels.get("exported_cluster").or(labels.get("cluster")) == Some(&self.name);
        let Some(job) = values(&series, "job").pop_first() else {
            bail!(
                "it has no metric that ends in `core_unsealed`; check --selector, and that it scrapes the nodes"
            );
        };
        if series.iter().any(has_name) {
            series.retain(has_name);
        } else if self.matchers.is_empty() && self.site.is_empty() {
            bail!("no series has the name of this cluster; name its targets, as in --selector 'job={job:?}'");
        }
        if let Some(label) = SEPARATING.into_iter().find(|label| values(&series, label).len() > 1) {
            return Err(several(label, &values(&series, label)).into());
        }
        self.instances = values(&series, "instance");
        self.common = series[0].clone();
        self.common.retain(|label, value| series.iter().all(|labels| labels.get(label) == Some(value)));
        let site = if self.common.contains_key("exported_cluster") { Some("cluster") } else { None };
        for label in ["job", "namespace"].into_iter().chain(site) {
            values(&series, label).iter().for_each(|value| self.add(matcher(label, value)));
        }
        Ok(self)
    }

    /// Narrows the scope if the result of [`Self::leaders`] shows a second cluster, and says whether it did.
    pub fn exclude_rival(&mut self, leaders: &[Series]) -> Result<bool> {
        let mut moments = BTreeMap::<_, Vec<_>>::new();
        for series in leaders.iter().filter(|series| self.node(series).is_some()) {
            series
                .points()
                .for_each(|(at, started)| moments.entry(at).or_default().push((&series.metric, started)));
        }
        let pairs: Vec<_> = moments.values().map(|leaders| rivals(leaders)).collect();
        let lasting = pairs.windows(RIVALS_IN_A_ROW).find(|row| row.iter().all(Option::is_some));
        let Some(pair) = lasting.and_then(|row| row[0]) else { return Ok(false) };
        for label in differing(pair) {
            if let Some(value) = self.common.remove(label).filter(|value| values(pair, label).contains(value))
            {
                self.add(matcher(label, &value));
                return Ok(true);
            }
        }
        let all = |label| values(leaders.iter().map(|series| &series.metric), label);
        let label =
            differing(pair).min_by_key(|label| (matches!(*label, "instance" | "pod"), all(*label).len()));
        let label = label.unwrap_or("instance");
        Err(several(label, &all(label)).into())
    }

    /// The selector of a metric that has no label of the server.
    pub fn of_targets(&self, name: &str) -> String {
        format!("{name}{{{}}}", [&self.matchers[..], &self.site].concat().join(","))
    }

    /// The selectors of a server's gauge. A prefix and the name of the host can precede its name.
    fn of_servers(&self, name: &str) -> Vec<String> {
        let start = if self.needs_exact_names {
            format!("vault_{name}{{")
        } else {
            format!("{{__name__=~\".+_{name}\",")
        };
        let named = vec![matcher("cluster", &self.name), matcher("exported_cluster", "")];
        let sites = [&self.site].into_iter().chain((!self.site.is_empty()).then_some(&named));
        sites.map(|site| format!("{start}{}}}", [&self.matchers[..], site].concat().join(","))).collect()
    }

    /// A node can have a stale 0 beside a 1.
    pub fn gauge(&self, name: &str, offset: &str) -> String {
        let parts = self
            .of_servers(name)
            .into_iter()
            .map(|selector| format!("max by (instance, cluster) ({selector}{offset})"));
        format!("max by (instance) ({})", parts.collect::<Vec<_>>().join(" or "))
    }

    fn up(&self, offset: &str) -> String {
        format!("max by (instance) ({}{offset})", self.of_targets("up"))
    }

    /// The start of each leader's process, with all labels of its target.
    pub fn leaders(&self) -> String {
        let [started, up] = ["process_start_time_seconds", "up"].map(|name| self.of_targets(name));
        let [active, unsealed] = ["core_active", "core_unsealed"].map(|name| self.gauge(name, ""));
        format!("(1 * {started} or 0 * {up}) and on (instance) ({active} * {unsealed} == 1)")
    }

    /// The number that [`Scrape::unpack`] reads. A sealed node drops its gauges.
    pub fn state(&self, offset: &str) -> String {
        let up = self.up(offset);
        let [unsealed, active, started] = [
            self.gauge("core_unsealed", offset),
            self.gauge("core_active", offset),
            format!("max by (instance) ({}{offset})", self.of_targets("process_start_time_seconds")),
        ]
        .map(|series| format!("({series} or 0 * {up})"));
        format!("({up} * (1 + 2 * {unsealed} + 4 * {active} + 8 * round({started})))")
    }

    pub fn changed(&self, step: i64) -> String {
        let offset = format!(" offset {step}s");
        let state = self.state("");
        let before = self.state(&offset);
        let up = self.up("");
        let was_up = self.up(&offset);
        format!("({state} or 0 * {was_up} - 1) != ({before} or 0 * {up} - 1)")
    }

    /// A former leader repeats its last value for a while.
    pub fn leases(&self) -> String {
        let [leases, active] = ["expire_num_leases", "core_active"].map(|name| self.gauge(name, ""));
        format!("{leases} and {active} == 1")
    }

    pub fn node(&self, series: &Series) -> Option<usize> {
        self.instances.iter().position(|instance| Some(instance) == series.metric.get("instance"))
    }

    pub fn changes(&self, series: &[Series]) -> Vec<Change> {
        let nodes = series.iter().filter_map(|series| Some((self.node(series)?, series)));
        nodes
            .flat_map(|(node, series)| {
                series.points().map(move |(at, state)| Change {
                    at,
                    node,
                    scrape: Scrape::unpack(state as i64),
                })
            })
            .collect()
    }
}

/// Two leaders of one moment that are not one process. Standbys that redirect a scrape show the same one.
fn rivals<'l>(leaders: &[(&'l Labels, f64)]) -> Option<[&'l Labels; 2]> {
    let &(first, first_start) = leaders.first()?;
    let (rival, _) = leaders.iter().find(|(other, start)| {
        let is_namesake =
            first.get("instance") == other.get("instance") && differing([first, other]).count() > 0;
        is_namesake || (start - first_start).abs() > START_WAVERS_S as f64
    })?;
    Some([first, rival])
}

/// The labels in which two targets differ. The replicas of one Prometheus see the same targets.
fn differing([one, other]: [&Labels; 2]) -> impl Iterator<Item = &str> {
    let labels = one.keys().chain(other.keys()).map(String::as_str);
    labels.filter(|label| one.get(*label) != other.get(*label) && !label.ends_with("replica"))
}

fn several(label: &str, values: &BTreeSet<String>) -> String {
    let choices: Vec<_> = values.iter().take(5).map(|value| format!("'{}'", matcher(label, value))).collect();
    format!(
        "these metrics have several values of `{label}`; choose yours in --selector, such as {}",
        choices.join(" or ")
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn labels(text: &str) -> Labels {
        let pairs = text.split(' ').filter_map(|pair| pair.split_once('=')).chain([("job", "vault")]);
        pairs.map(|(label, value)| (label.into(), value.into())).collect()
    }

    #[test]
    fn the_nodes_of_another_cluster_are_never_taken() {
        let series = ["instance=a cluster=prod", "instance=b cluster=test"].map(labels);
        let chosen = |name| Scope::new(name, "").choose(series.to_vec()).map(|scope| scope.instances);
        assert_eq!(chosen("prod").unwrap().into_iter().collect::<Vec<_>>(), ["a"]);
        assert!(chosen("other").unwrap_err().to_string().contains("--selector 'job=\"vault\"'"));
    }

    #[test]
    fn two_sites_are_told_apart_by_any_label_or_refused() {
        for (one, other, started, expected) in [
            ("instance=a env=live", "instance=a env=test", "1", r#"up{job="vault",env="live"}"#),
            ("instance=a cluster=eu", "instance=a cluster=us", "1", r#"'cluster="eu"' or 'cluster="us"'"#),
            ("instance=a site=eu", "instance=b site=us", "900", r#"'site="eu"' or 'site="us"'"#),
            ("instance=a replica=0", "instance=a replica=1", "1", r#"up{job="vault"}"#),
            ("instance=a zone=1", "instance=b zone=2", "1", r#"up{job="vault"}"#),
        ] {
            let nodes = ["instance=a cluster=prod env=live", "instance=b cluster=prod env=live"].map(labels);
            let mut scope = Scope::new("prod", "").choose(nodes.to_vec()).unwrap();
            let leaders = [(one, "1"), (other, started)].map(|(target, started)| {
                let values: Vec<_> = (0..9).map(|at| (at, started)).collect();
                serde_json::from_value(json!({ "metric": labels(target), "values": values })).unwrap()
            });
            let result = scope
                .exclude_rival(&leaders)
                .map_or_else(|reason| reason.to_string(), |_| scope.of_targets("up"));
            assert!(result.ends_with(expected), "{result}");
        }
    }

    #[test]
    fn an_external_label_does_not_hide_the_gauges_with_the_clusters_name() {
        let scope = Scope::new("prod", r#"{cluster="eu", pod=~"a{1,2}"}"#);
        assert_eq!(scope.of_targets("up"), r#"up{pod=~"a{1,2}",cluster="eu"}"#);
        assert!(scope.gauge("core_active", "").contains(r#"pod=~"a{1,2}",cluster="prod""#));
    }
}
