//! Asks Prometheus what keeps the user's alerts from telling a healthy cluster from a broken one.

use super::jobs::Jobs;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use vaultquake_cluster::services::{Prometheus, PrometheusError, Target};
use vaultquake_model::{FileFailure, LoadedRule, RecordingRule, RuleExtras, Selector};

/// Has a series for each job of another program, so that Prometheus can tell which selectors mean one.
const FOREIGN_JOB: &str = "vaultquake:foreign_job";
const UNSEALED: &str = "_core_unsealed";

pub struct Review {
    rule_file: PathBuf,
    /// `None` unless the user's jobs run.
    job_file: Option<PathBuf>,
    /// With a discovery, only `job` is certain.
    knows_all_labels: bool,
}

/// Why one alert tells nothing.
pub enum RuleFailure {
    SelectsNoTarget(FileFailure),
    AlwaysFires(FileFailure),
}

fn failure(file: &Path, what: String, cause: String) -> FileFailure {
    FileFailure { file: file.into(), what, cause, may_be_ours: false }
}

impl Review {
    /// Adds the recording rules that it needs.
    pub fn new(extras: &mut RuleExtras, jobs: &Jobs, job_file: Option<PathBuf>) -> Self {
        extras.recordings.extend(jobs.foreign().map(|name| RecordingRule {
            record: FOREIGN_JOB.to_owned(),
            expr: "vector(1)".to_owned(),
            labels: [("job".to_owned(), name.to_owned())].into(),
        }));
        let rule_file = extras.files.first().cloned().unwrap_or_default().into();
        Self { rule_file, job_file, knows_all_labels: !jobs.discover() }
    }

    pub fn of_jobs(&self, what: String, cause: String) -> FileFailure {
        failure(self.job_file.as_ref().unwrap_or(&self.rule_file), what, cause)
    }

    /// `targets` are those of the healthy cluster. `nodes` is how many of them should be nodes, if any is.
    pub fn of_targets(&self, targets: &[Target], nodes: usize) -> Vec<FileFailure> {
        let failed = targets.iter().filter(|target| !target.is_up && !target.error.is_empty());
        let by_job: BTreeMap<_, _> = failed.map(|target| (&target.job, target)).collect();
        let mut failures: Vec<_> = by_job
            .into_iter()
            .map(|(job, Target { url, error, .. })| {
                let is_partial = targets.iter().any(|target| target.job == *job && target.is_up);
                let from = if is_partial { "some of its targets" } else { "a healthy cluster" };
                let is_url_needed = self.job_file.is_some() && !error.contains("://");
                let cause = if is_url_needed { format!("{url}: {error}") } else { error.clone() };
                self.of_jobs(format!("the job `{job}` of Prometheus gets no metrics from {from}"), cause)
            })
            .collect();
        let scraped = targets.iter().filter_map(|target| target.node.as_ref()).collect::<BTreeSet<_>>().len();
        if targets.is_empty() {
            let cause = "its jobs have no target after relabelling".to_owned();
            failures.push(self.of_jobs("Prometheus scrapes no node".to_owned(), cause));
        } else if failures.is_empty() && (1..nodes).contains(&scraped) {
            let names = targets.iter().map(|target| &*target.instance).collect::<Vec<_>>().join(", ");
            let what = format!("Prometheus scrapes only {scraped} of {nodes} nodes");
            failures.push(self.of_jobs(what, format!("its targets are {names}")));
        }
        failures
    }

    /// `is_constant` tells whether the alert was active both before the faults and after the recovery.
    pub async fn of_rule(
        &self,
        prometheus: &Prometheus,
        rule: &LoadedRule,
        extras: &RuleExtras,
        is_constant: bool,
    ) -> Result<Option<RuleFailure>, PrometheusError> {
        let selectors = extras.selectors_behind(&rule.expr);
        let mut has_real_data = true;
        for selector in selectors.iter().filter(|selector| !extras.is_derived(&selector.metric)) {
            let Selector { metric, text } = selector;
            // How long something takes is a matter of this machine.
            has_real_data &= !text.contains("quantile") && !metric.ends_with("_sum");
            if prometheus.has_series(text).await? {
                continue;
            }
            if metric.is_empty() || !prometheus.has_series(metric).await? {
                has_real_data &= metric.contains("_core_");
                continue;
            }
            has_real_data = false;
            let job = matchers(text, |name| name == "job");
            // The server gives these no label but `cluster`.
            let is_plain = metric == "up" || metric.ends_with(UNSEALED) || metric.ends_with("_core_active");
            let wanted = matchers(text, |name| {
                name == "job" || is_plain && self.knows_all_labels && !name.ends_with("cluster")
            });
            let may_be_foreign = if job.is_empty() {
                metric == "up"
            } else {
                prometheus.has_series(&format!("{FOREIGN_JOB}{{{job}}}")).await?
            };
            if self.job_file.is_some()
                && !may_be_foreign
                && !prometheus.has_series(&format!("up{{{wanted}}}")).await?
            {
                let what = format!("no target of Prometheus has the labels `{wanted}`, which alerts select");
                let cause = format!("`{text}` of {} matches no series", rule.alert);
                return Ok(Some(RuleFailure::SelectsNoTarget(self.of_jobs(what, cause))));
            }
        }
        if !is_constant || !has_real_data || !holds_without_leftover(prometheus, rule, &selectors).await? {
            return Ok(None);
        }
        let what = format!("the alert {} fires all the time, so it tells of no outage", rule.alert);
        let cause = format!("`{}` holds for a healthy cluster", rule.expr);
        Ok(Some(RuleFailure::AlwaysFires(failure(&self.rule_file, what, cause))))
    }
}

/// After its start, a node keeps `vault_core_unsealed{cluster=""}` at 0 for a time that is not scaled.
async fn holds_without_leftover(
    prometheus: &Prometheus,
    rule: &LoadedRule,
    selectors: &[Selector],
) -> Result<bool, PrometheusError> {
    if !rule.expr.contains(UNSEALED) {
        return Ok(!selectors.iter().any(|selector| selector.metric.ends_with(UNSEALED)));
    }
    let is_renamed = prometheus.has_series(r#"{exported_cluster!=""}"#).await?;
    let narrowed = with_label(&rule.expr, if is_renamed { "exported_cluster" } else { "cluster" });
    Ok(prometheus.holds(&narrowed).await.unwrap_or(false))
}

fn with_label(expr: &str, label: &str) -> String {
    let mut parts = expr.split(UNSEALED);
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |text, rest| match rest.trim_start().strip_prefix('{') {
        Some(inner) => format!("{text}{UNSEALED}{{{label}!=\"\",{inner}"),
        None => format!("{text}{UNSEALED}{{{label}!=\"\"}}{rest}"),
    })
}

/// The matchers of a selector whose label is wanted, with commas between them.
fn matchers(selector: &str, is_wanted: impl Fn(&str) -> bool) -> String {
    let inner = selector.split_once('{').map_or("", |(_, inner)| inner);
    let parts: Vec<_> = inner.split_inclusive(['"', '\'', '`']).collect();
    let (pairs, _) = parts.as_chunks::<2>();
    let all = pairs.iter().map(|pair| pair.concat().trim_start_matches([',', ' ', '\n']).to_owned());
    all.filter(|label| label.split(['=', '!', ' ']).next().is_some_and(&is_wanted))
        .collect::<Vec<_>>()
        .join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_scrape_and_a_missing_node_are_failures() {
        let review = Review::new(&mut RuleExtras::default(), &Jobs::default(), None);
        let target = |error: &str| {
            [Target {
                node: Some("n1".into()),
                is_up: error.is_empty(),
                error: error.into(),
                ..Target::default()
            }]
        };
        assert_eq!(review.of_targets(&target(""), 1), []);
        assert_eq!(review.of_targets(&target("403 Forbidden"), 1)[0].cause, "403 Forbidden");
        assert!(review.of_targets(&target(""), 3)[0].what.contains("only 1 of 3"));
        assert!(review.of_targets(&[], 3)[0].what.contains("no node"));
    }

    #[test]
    fn selectors_are_taken_apart_and_narrowed() {
        assert_eq!(matchers(r#"up{a="x,y", job=~'v.*'}"#, |name| name == "job"), "job=~'v.*'");
        let narrowed = with_label("a_core_unsealed{b='c'} or a_core_unsealed", "d");
        assert_eq!(narrowed, r#"a_core_unsealed{d!="",b='c'} or a_core_unsealed{d!=""}"#);
    }
}
