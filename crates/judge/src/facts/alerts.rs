//! What each alert did after the warm-up, for each instance.

use super::Facts;
use std::collections::BTreeMap;
use vaultquake_model::{AlertRow, AlertState, Event, Firing, LoadedRule, Selector};

/// How the alerts were watched.
pub struct AlertsSeen {
    pub rows: Vec<AlertRow>,
    /// Reasons why an alert may have fired unseen.
    pub doubts: Vec<String>,
}

/// An alert can fire and end unseen in a longer gap.
const GAP_MAX_MS: f64 = 5_000.0;

/// One rule, and what it did.
pub(crate) struct RuleSeen<'a> {
    pub loaded: &'a LoadedRule,
    /// False for a documented expression that has a working one beside it.
    pub is_judged: bool,
    /// Sorted by start.
    pub activations: Vec<Activation<'a>>,
    pub lookback_ms: f64,
    selectors: Vec<Selector>,
    /// The metrics and selectors that never had a series.
    missing: Vec<String>,
}

/// A time in which an alert was pending for one instance, and then perhaps firing.
pub(crate) struct Activation<'a> {
    pub instance: &'a str,
    pub start_ms: f64,
    pub firing_ms: Option<f64>,
    pub resolved_ms: Option<f64>,
}

impl Activation<'_> {
    pub fn end_ms(&self) -> f64 {
        self.resolved_ms.unwrap_or(f64::INFINITY)
    }
}

impl RuleSeen<'_> {
    /// The longest time for which its condition may have to hold.
    pub fn slowest_ms(&self) -> f64 {
        self.loaded.wait_ms + self.lookback_ms
    }

    /// Whether the condition held before `t_ms`. An instance can have several series, so a firing one counts
    /// from its wait.
    pub fn held_before(&self, activation: &Activation, t_ms: f64) -> bool {
        let waited_from_ms = activation.firing_ms.map_or(0.0, |firing_ms| firing_ms - self.loaded.wait_ms);
        activation.start_ms.max(waited_from_ms) < t_ms
    }

    /// Whether the name of one of its metrics contains one of the words.
    pub fn reads(&self, words: &[&str]) -> bool {
        self.selectors.iter().any(|selector| words.iter().any(|word| selector.metric.contains(word)))
    }

    /// Whether it reads what one node reports about the others.
    pub fn is_about_peers(&self) -> bool {
        self.reads(&["autopilot", "raft_peers", "raft_leader", "raft_replication"])
    }

    /// Whether it lacks series that the user's Prometheus may have: those of other exporters, or with other
    /// labels.
    pub fn lacks_foreign_data(&self) -> bool {
        self.missing.iter().any(|name| !name.starts_with("vault_") || name.contains('{'))
    }

    pub fn name_for(&self, instance: &str) -> String {
        let alert = &self.loaded.alert;
        if instance.is_empty() { alert.clone() } else { format!("{alert} for {instance}") }
    }

    pub fn firing(&self, activation: &Activation) -> Option<Firing> {
        Some(Firing {
            alert: self.loaded.alert.clone(),
            form: self.loaded.form,
            instance: activation.instance.to_owned(),
            firing_ms: activation.firing_ms?,
            resolved_ms: activation.resolved_ms,
        })
    }

    /// The activations that fired, the earliest first.
    pub fn fired(&self) -> Vec<(f64, &Activation<'_>)> {
        let mut fired: Vec<_> = self.activations.iter().filter_map(|it| Some((it.firing_ms?, it))).collect();
        fired.sort_by(|a, b| a.0.total_cmp(&b.0));
        fired
    }
}

impl<'a> Facts<'a> {
    /// `None` if no alerts were watched.
    pub fn alerts(&self) -> Option<AlertsSeen> {
        let (rules, uncertainties) = self.rules_seen()?;
        Some(AlertsSeen {
            rows: rules.iter().map(|rule| self.alert_row(rule)).collect(),
            doubts: uncertainties,
        })
    }

    /// The rules, and the reasons why an alert may have fired unseen.
    pub(crate) fn rules_seen(&self) -> Option<(Vec<RuleSeen<'a>>, Vec<String>)> {
        let (loaded_ms, scale, scrape_ms, rules) = self.events().find_map(|(t_ms, event)| match event {
            Event::AlertRules { rules, scale, scrape_ms } => Some((t_ms, *scale, *scrape_ms, rules)),
            _ => None,
        })?;
        let mut uncertainties = Vec::new();
        let watched = self.events().find_map(|(_, event)| match event {
            Event::AlertsWatched { longest_gap_ms, missing, troubles, .. } => {
                Some((*longest_gap_ms, missing, troubles))
            }
            _ => None,
        });
        let missing = match watched {
            None => {
                uncertainties.push("the alerts were not watched until the end".to_owned());
                None
            }
            Some((longest_gap_ms, missing, errors)) => {
                if longest_gap_ms > GAP_MAX_MS {
                    let seconds = longest_gap_ms / 1e3;
                    uncertainties.push(format!("there is no data from Prometheus for {seconds:.1} s"));
                }
                uncertainties.extend(errors.iter().cloned());
                Some(missing)
            }
        };
        // Prometheus evaluates its rules before it has scraped anything, also in a run without a warm-up.
        let from_ms = self.judged_from_ms().max(loaded_ms + 3.0 * scrape_ms);
        let scenario = &self.run.info.scenario;
        let seen = |loaded: &'a LoadedRule| {
            let extras = &scenario.deployment.rules;
            let selectors = extras.selectors_behind(&loaded.expr);
            let is_needed =
                |name: &&String| selectors.iter().any(|it| it.metric == **name || it.text == **name);
            let mut rules = scenario.blueprint.alerts.iter();
            RuleSeen {
                loaded,
                is_judged: rules.any(|rule| rule.name == loaded.alert && rule.judged_form() == loaded.form),
                activations: self
                    .activations(loaded)
                    .into_iter()
                    .filter(|it| it.end_ms() > from_ms)
                    .collect(),
                lookback_ms: extras.lookback_ms(&loaded.expr, scale),
                missing: missing.into_iter().flatten().filter(is_needed).cloned().collect(),
                selectors,
            }
        };
        Some((rules.iter().map(seen).collect(), uncertainties))
    }

    fn activations(&self, rule: &LoadedRule) -> Vec<Activation<'a>> {
        let mut all: Vec<Activation> = Vec::new();
        let mut open: BTreeMap<&str, usize> = BTreeMap::new();
        for (t_ms, event) in self.events() {
            let Event::AlertChanged { alert, form, instance, state, .. } = event else { continue };
            if (alert, *form) != (&rule.alert, rule.form) {
                continue;
            }
            // An instance with several series can go from firing to pending.
            let ends = |index: &usize| {
                *state == AlertState::Inactive
                    || (*state == AlertState::Pending && all[*index].firing_ms.is_some())
            };
            if let Some(index) = open.get(instance.as_str()).copied().filter(ends) {
                all[index].resolved_ms = Some(t_ms);
                open.remove(instance.as_str());
            }
            if *state != AlertState::Inactive {
                let index = *open.entry(instance).or_insert_with(|| {
                    all.push(Activation { instance, start_ms: t_ms, firing_ms: None, resolved_ms: None });
                    all.len() - 1
                });
                all[index].firing_ms =
                    all[index].firing_ms.or((*state == AlertState::Firing).then_some(t_ms));
            }
        }
        all
    }

    pub(crate) fn alert_row(&self, rule: &RuleSeen) -> AlertRow {
        let LoadedRule { alert, form, expr, wait_ms, documented_wait_ms } = rule.loaded.clone();
        let watch = self.run.info.scenario.alerts.as_ref();
        let expected = watch.and_then(|watch| watch.fires.iter().find(|fires| fires.alert == alert));
        let first = rule.fired().first().map(|(_, it)| *it);
        let pending = rule.activations.iter().find(|it| it.firing_ms != Some(it.start_ms));
        AlertRow {
            alert,
            form,
            expr,
            wait_ms,
            documented_wait_ms,
            within_ms: expected.map(|expected| expected.within.as_ms()),
            fault_ms: self.faults.iter().filter_map(|fault| fault.applied_ms()).reduce(f64::min),
            pending_ms: pending.map(|it| it.start_ms),
            firing_ms: first.and_then(|it| it.firing_ms),
            resolved_ms: first.and_then(|it| it.resolved_ms),
            instance: first.map(|it| it.instance.to_owned()).unwrap_or_default(),
            missing_metrics: rule.missing.clone(),
        }
    }
}
