//! Asks Prometheus which alerts are pending or firing, and writes the changes to the journal.

use crate::monitoring::{Review, RuleFailure};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use vaultquake_cluster::backend::{ClusterView, Presence};
use vaultquake_cluster::services::{ActiveAlert, Prometheus, PrometheusError, RulesSeen, SCRAPE_EVERY};
use vaultquake_cluster::tasks::spawn;
use vaultquake_model::record::Journal;
use vaultquake_model::{AlertForm, AlertState, Event, FileFailure, LoadedRule, RuleExtras, Selector};

const EVERY: Duration = Duration::from_millis(200);
/// While other runs share the machine.
const EVERY_IF_CROWDED: Duration = Duration::from_millis(500);
/// By then, the rules have been evaluated with the first scrapes.
const SETTLED_MS: f64 = 3_000.0;
/// The maximum number of different problems. A repeated one is reported once.
const ERRORS_MAX: usize = 10;

/// The name and the API address of a node.
type ScrapeTarget = (String, String);
/// Nodes with their indices in the view.
type LaterTargets = Vec<(usize, ScrapeTarget)>;

/// Where series come from, beside the nodes that Prometheus started with.
#[derive(Default)]
pub(crate) struct AlertSources {
    pub extras: RuleExtras,
    /// The nodes that are scraped once they have joined.
    pub later: Option<(Arc<ClusterView>, LaterTargets)>,
    /// Present for a deployment of the user.
    pub review: Option<Review>,
    /// The failures that the first scrapes have shown.
    pub failures: Vec<FileFailure>,
    pub only_leader: bool,
}

impl AlertSources {
    fn joined(&self) -> Vec<ScrapeTarget> {
        let Some((view, later)) = &self.later else { return Vec::new() };
        let has_joined = |index| !matches!(view.presence(index), Presence::Spare | Presence::Joining);
        later.iter().filter(|(index, _)| has_joined(*index)).map(|(_, target)| target.clone()).collect()
    }
}

/// Polls until it is ended.
pub struct AlertObserver {
    stop: oneshot::Sender<()>,
    task: JoinHandle<()>,
}

impl AlertObserver {
    pub fn start(prometheus: Prometheus, rules: Vec<LoadedRule>, scale: f64, journal: Journal) -> Self {
        Self::start_with(prometheus, rules, AlertSources::default(), scale, journal)
    }

    pub(crate) fn start_with(
        prometheus: Prometheus,
        rules: Vec<LoadedRule>,
        sources: AlertSources,
        scale: f64,
        journal: Journal,
    ) -> Self {
        journal.write(Event::AlertRules { scale, scrape_ms: SCRAPE_EVERY.as_ms(), rules: rules.clone() });
        let (stop, stopped) = oneshot::channel();
        Self { stop, task: spawn(watch(prometheus, rules, sources, journal, stopped)) }
    }

    /// When this returns, the result of the last request is in the journal.
    pub async fn end(self, journal: &Journal) {
        let _ = self.stop.send(());
        if let Err(error) = self.task.await {
            journal.write(Event::HarnessError { reason: format!("an observer failed: {error}") });
        }
    }
}

/// The active alerts by name, form and instance, each with its state.
type Active = BTreeMap<(String, AlertForm, String), AlertState>;

async fn watch(
    prometheus: Prometheus,
    rules: Vec<LoadedRule>,
    sources: AlertSources,
    journal: Journal,
    mut stopped: oneshot::Receiver<()>,
) {
    let mut active = Active::new();
    let mut errors = BTreeSet::new();
    let mut looks = 0;
    let mut longest_gap_ms = 0.0_f64;
    let mut seen_ms = journal.now_ms();
    let note = |error: String, errors: &mut BTreeSet<String>| {
        if errors.len() < ERRORS_MAX {
            errors.insert(error);
        }
    };
    for failure in &sources.failures {
        note(format!("{}: {}", failure.what, failure.cause), &mut errors);
    }
    let view = sources.later.as_ref().map(|(view, _)| view);
    let began_ms = seen_ms;
    let mut followed = None;
    let mut nodes = BTreeMap::new();
    // The alerts of the healthy cluster, and whether each has been active in every look since.
    let mut early: Option<BTreeMap<_, bool>> = None;
    let mut scraped = Vec::new();
    loop {
        let leader = view.and_then(|view| view.leader());
        if followed.replace(leader) != Some(leader)
            && let Err(error) = prometheus.follow(leader)
        {
            note(error.to_string(), &mut errors);
        }
        let joined = sources.joined();
        if joined != scraped {
            if let Err(error) = prometheus.also_scrape(&joined, &sources.extras.target_labels) {
                note(error.to_string(), &mut errors);
            }
            scraped = joined;
        }
        let asked_ms = journal.now_ms();
        match prometheus.rules().await {
            Ok(RulesSeen { active: mut now, broken }) => {
                broken.into_iter().for_each(|error| note(error, &mut errors));
                if sources.extras.scrape.is_some() {
                    name_nodes(&prometheus, &mut now, &mut nodes).await;
                }
                if sources.only_leader
                    && let Some(view) = view
                {
                    // Prometheus needs seconds to drop a target, which is longer than a scaled rule waits.
                    let index = |instance: &str| view.ids().iter().position(|id| id.as_str() == instance);
                    now.retain(|alert| {
                        index(&alert.instance).is_none_or(|candidate| Some(candidate) == leader)
                    });
                }
                let now = by_name(now);
                if asked_ms - began_ms >= SETTLED_MS {
                    let early =
                        early.get_or_insert_with(|| now.keys().map(|key| (key.clone(), true)).collect());
                    early.iter_mut().for_each(|(key, has_lasted)| *has_lasted &= now.contains_key(key));
                }
                changes(&active, &now, seen_ms).into_iter().for_each(|event| journal.write(event));
                active = now;
                looks += 1;
                longest_gap_ms = longest_gap_ms.max(asked_ms - seen_ms);
                seen_ms = asked_ms;
            }
            Err(error) => note(error.to_string(), &mut errors),
        }
        let pause = if view.is_some_and(|view| view.is_crowded()) { EVERY_IF_CROWDED } else { EVERY };
        tokio::select! {
            () = tokio::time::sleep(pause) => {}
            _ = &mut stopped => break,
        }
    }
    longest_gap_ms = longest_gap_ms.max(journal.now_ms() - seen_ms);
    let missing = missing(&prometheus, &rules, &sources.extras).await.unwrap_or_else(|error| {
        note(error.to_string(), &mut errors);
        Vec::new()
    });
    let mut failures = sources.failures.clone();
    // Without their metrics, the rules would only repeat that failure.
    if failures.is_empty()
        && let Some(review) = &sources.review
    {
        for rule in &rules {
            let mut early_firings = early.iter().flatten().filter(|(key, _)| key.0 == rule.alert);
            // A fault may interrupt it. Only the state of a node is sure to be as before after the recovery.
            let is_state =
                |metric: &str| metric == "up" || metric.ends_with("_unsealed") || metric.ends_with("_active");
            let is_back =
                sources.extras.selectors_behind(&rule.expr).iter().all(|selector| is_state(&selector.metric))
                    && active.keys().any(|key| key.0 == rule.alert);
            // A longer window still has the setup in it.
            let is_constant = early_firings.any(|(key, has_lasted)| {
                is_back || *has_lasted && active.get(key) == Some(&AlertState::Firing)
            }) && sources.extras.lookback_ms(&rule.expr, 1.0) < (seen_ms - began_ms) / 2.0;
            match review.of_rule(&prometheus, rule, &sources.extras, is_constant).await {
                Ok(Some(RuleFailure::AlwaysFires(failure))) => {
                    journal.write(Event::AlertAlwaysFires { alert: rule.alert.clone() });
                    failures.push(failure);
                }
                Ok(Some(RuleFailure::SelectsNoTarget(failure))) => {
                    if failures.iter().all(|known| known.what != failure.what) {
                        failures.push(failure);
                    }
                }
                Ok(None) => {}
                Err(error) => note(error.to_string(), &mut errors),
            }
        }
    }
    failures.into_iter().for_each(|failure| journal.write(Event::MonitoringFailed(failure.into())));
    let troubles = errors.into_iter().collect();
    journal.write(Event::AlertsWatched { looks, longest_gap_ms, missing, troubles });
}

/// Replaces each instance that stands for one node by its id, as the judge expects. `known` remembers them.
async fn name_nodes(
    prometheus: &Prometheus,
    alerts: &mut [ActiveAlert],
    known: &mut BTreeMap<String, String>,
) {
    for alert in alerts {
        if !known.contains_key(&alert.instance)
            && let Ok(targets) = prometheus.targets().await
        {
            let of_instance = targets.into_iter().filter(|target| target.instance == alert.instance);
            let mut nodes: BTreeSet<_> = of_instance.filter_map(|target| target.node).collect();
            let only = if nodes.len() == 1 { nodes.pop_first() } else { None };
            known.insert(alert.instance.clone(), only.unwrap_or_else(|| alert.instance.clone()));
        }
        alert.instance = known.get(&alert.instance).unwrap_or(&alert.instance).clone();
    }
}

fn by_name(active: Vec<ActiveAlert>) -> Active {
    let mut named = Active::new();
    for ActiveAlert { alert, form, instance, firing } in active {
        let form = if form == AlertForm::Working.name() { AlertForm::Working } else { AlertForm::Documented };
        let state = if firing { AlertState::Firing } else { AlertState::Pending };
        // Alerts that differ only in other labels count as one, with the most severe state.
        let known = named.entry((alert, form, instance)).or_insert(state);
        *known = state.max(*known);
    }
    named
}

fn changes(before: &Active, now: &Active, previous_ms: f64) -> Vec<Event> {
    let gone = before.keys().filter(|key| !now.contains_key(*key)).map(|key| (key, AlertState::Inactive));
    let others = now.iter().filter(|(key, state)| before.get(*key) != Some(*state));
    let others = others.map(|(key, state)| (key, *state));
    gone.chain(others)
        .map(|((alert, form, instance), state)| Event::AlertChanged {
            alert: alert.clone(),
            form: *form,
            instance: instance.clone(),
            state,
            previous_ms,
        })
        .collect()
}

/// The metrics of the rules that never had a series, and the selectors that match none of their metric's
/// series.
async fn missing(
    prometheus: &Prometheus,
    rules: &[LoadedRule],
    extras: &RuleExtras,
) -> Result<Vec<String>, PrometheusError> {
    let there = prometheus.metrics().await?;
    let mut missing = BTreeSet::new();
    for Selector { metric, text } in rules.iter().flat_map(|rule| extras.selectors_behind(&rule.expr)) {
        if !metric.is_empty() && !there.contains(&metric) {
            if !extras.is_derived(&metric) {
                missing.insert(metric);
            }
        } else if text != metric && !metric.starts_with("ALERTS") && !prometheus.has_series(&text).await? {
            missing.insert(text);
        }
    }
    Ok(missing.into_iter().collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn active(alert: &str, instance: &str, firing: bool) -> ActiveAlert {
        let alert = alert.to_owned();
        let form = "documented".to_owned();
        let instance = instance.to_owned();
        ActiveAlert { alert, form, instance, firing }
    }

    #[test]
    fn only_changes_are_reported() {
        let before = by_name(vec![active("A", "n1", false), active("A", "n2", true), active("B", "", true)]);
        let now = by_name(vec![active("A", "n1", true), active("A", "n2", true), active("C", "", false)]);
        let states: Vec<_> = changes(&before, &now, 1.0)
            .into_iter()
            .filter_map(|event| match event {
                Event::AlertChanged { alert, instance, state, .. } => Some((alert + &instance, state)),
                _ => None,
            })
            .collect();
        let expected = [("B", AlertState::Inactive), ("An1", AlertState::Firing), ("C", AlertState::Pending)];
        assert_eq!(states, expected.map(|(name, state)| (name.to_owned(), state)));
    }
}
