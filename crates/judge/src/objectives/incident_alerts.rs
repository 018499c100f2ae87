//! Judges each incident by the alerts that reported it: which, for which instance, how late, and whether they
//! lasted.

use crate::facts::{Activation, ELECTION_MS, Facts, RuleSeen, seconds};
use vaultquake_model::{
    ALERTED_ROW, Account, AlertCoverage, Incident, IncidentKind, IncidentRow, InvariantMetrics, InvariantRow,
    Role, Verdict, Violation,
};

/// Prometheus notices a change within this time: a scrape, its timeout, an evaluation, and one second to
/// spare.
const NOTICE_MS: f64 = 4_000.0;

/// `None` if no alerts were watched, or if nothing happened and nothing fired.
pub(crate) fn incidents_row(facts: &Facts) -> Option<InvariantRow> {
    let (rules, uncertainties) = facts.rules_seen()?;
    let incidents = judge_incidents(facts, &rules, &uncertainties);
    let firings: Vec<_> =
        rules.iter().flat_map(|rule| rule.activations.iter().filter_map(|it| rule.firing(it))).collect();
    if incidents.is_empty() && firings.is_empty() {
        return None;
    }
    let account: Account = incidents.iter().map(|row| row.verdict).collect();
    let missed = incidents.iter().filter(|row| row.verdict == Verdict::Fail);
    let violations = missed.map(missed_alert).collect();
    let mut metrics = InvariantMetrics::default();
    metrics.alerts = Some(Box::new(AlertCoverage { incidents, firings }));
    metrics.does_not_apply = account.total() == 0;
    let none = if account.total() == 0 {
        Some("there was no outage, and no node was down or sealed".to_owned())
    } else {
        None
    };
    Some(InvariantRow {
        id: ALERTED_ROW.into(),
        gating: false,
        verdict: account.verdict(),
        checked: account.total(),
        note: none.or(account.undecided_clause("incident")).unwrap_or_default(),
        violations,
        metrics: Some(metrics),
    })
}

/// An alert that does not come is no safety violation. The objective `alerts` decides what it counts for.
fn missed_alert(row: &IncidentRow) -> Violation {
    let mut violation = Violation { summary: sentence(row), ..Violation::default() };
    violation.details.is_only_late = true;
    violation
}

pub(super) fn sentence(row: &IncidentRow) -> String {
    let at_least = if row.incident.has_ended { "" } else { "at least " };
    format!("{} for {at_least}{}: {}", row.incident.subject(), seconds(row.incident.length_ms()), row.note)
}

pub(super) fn judge_incidents(
    facts: &Facts,
    rules: &[RuleSeen],
    uncertainties: &[String],
) -> Vec<IncidentRow> {
    let rules: Vec<_> = rules.iter().filter(|rule| rule.is_judged).collect();
    let judge = |incident: Incident| {
        let case = Case::new(facts, &rules, &incident);
        let (mut verdict, mut note) = case.judge();
        let has_fault = facts
            .faults
            .iter()
            .any(|fault| fault.is_felt_in(incident.start_ms - ELECTION_MS, incident.end_ms));
        let uncertainty = || {
            uncertainties.first().cloned().or_else(|| if has_fault { None } else { facts.host_overload() })
        };
        if let Some(uncertainty) = (verdict == Verdict::Fail).then(uncertainty).flatten() {
            verdict = Verdict::Inconclusive;
            note = format!("{note} (but {uncertainty})");
        }
        let reported_by = case.reports().filter_map(|(rule, it)| rule.firing(it)).collect();
        IncidentRow { incident, reported_by, verdict, note }
    };
    facts.incidents().into_iter().map(judge).collect()
}

type Alert<'c> = (&'c RuleSeen<'c>, &'c Activation<'c>);

/// One incident with the alerts that may be about it.
struct Case<'c, 'f> {
    facts: &'c Facts<'f>,
    rules: &'c [&'c RuleSeen<'c>],
    incident: &'c Incident,
    /// Pending or firing during the incident, for an instance that it concerns.
    reactions: Vec<Alert<'c>>,
    /// The same for those that may have another cause, with the reason. They can only make the incident
    /// undecided.
    doubtful: Vec<(Alert<'c>, &'static str)>,
}

impl<'c, 'f> Case<'c, 'f> {
    fn new(facts: &'c Facts<'f>, rules: &'c [&'c RuleSeen<'c>], incident: &'c Incident) -> Self {
        let faults_ms = || facts.faults.iter().map(|fault| fault.requested_ms);
        let onset_ms = faults_ms().fold(incident.start_ms, f64::min);
        let cause_ms = faults_ms().filter(|t_ms| *t_ms <= incident.start_ms).fold(onset_ms, f64::max);
        let mut case = Self { facts, rules, incident, reactions: Vec::new(), doubtful: Vec::new() };
        let alerts = (rules.iter().flat_map(|rule| rule.activations.iter().map(move |it| (*rule, it))))
            .filter(|(_, it)| it.start_ms <= incident.end_ms + ELECTION_MS && it.end_ms() > incident.start_ms)
            .filter(|(rule, it)| concerns(facts, incident, rule, it.instance));
        for alert @ (rule, it) in alerts {
            if rule.held_before(it, onset_ms) {
                let reason = "was pending since the setup; make `steady` longer";
                if case.is_own(it) {
                    case.doubtful.push((alert, reason));
                }
            } else if !case.is_own(it) && it.firing_ms.is_some_and(|t_ms| t_ms < cause_ms) {
                case.doubtful
                    .push((alert, "still fired for an earlier fault; leave more time between the faults"));
            } else {
                case.reactions.push(alert);
            }
        }
        case
    }

    /// After its end, an alert counts only within the time that its rule needs from the start.
    fn is_in_time(&self, rule: &RuleSeen, activation: &Activation) -> bool {
        let last_ms = self.incident.end_ms.max(self.incident.start_ms + rule.slowest_ms()) + NOTICE_MS;
        activation.firing_ms.is_some_and(|firing_ms| firing_ms <= last_ms)
    }

    fn reports(&self) -> impl Iterator<Item = Alert<'c>> {
        self.reactions.iter().copied().filter(|(rule, it)| self.is_in_time(rule, it))
    }

    fn is_own(&self, activation: &Activation) -> bool {
        self.incident.node().is_some_and(|node| node.as_str() == activation.instance)
    }

    fn judge(&self) -> (Verdict, String) {
        let reports: Vec<_> = self.reports().collect();
        let certain = if reports.is_empty() { self.unreported() } else { self.lasted(reports.clone()) };
        if certain.0 == Verdict::Pass {
            return certain;
        }
        let doubtful = || self.doubtful.iter().filter(|((rule, it), _)| self.is_in_time(rule, it));
        let Some(((rule, it), reason)) = doubtful().next() else {
            return certain;
        };
        // A silence that remains even with the doubtful alerts is certain.
        match self.lasted(reports.into_iter().chain(doubtful().map(|(alert, _)| *alert)).collect()) {
            (Verdict::Pass, _) => (Verdict::Inconclusive, format!("{} {reason}", rule.name_for(it.instance))),
            silence => silence,
        }
    }

    /// A rule that had noticed the incident, and still waited when it ended.
    fn waiting(&self) -> Option<&'c RuleSeen<'c>> {
        let waits = |(_, it): &&(_, &Activation)| {
            it.firing_ms.is_none()
                && it.start_ms < self.incident.end_ms
                && it.end_ms() >= self.incident.end_ms - NOTICE_MS
        };
        self.reactions
            .iter()
            .filter(waits)
            .map(|(rule, _)| *rule)
            .min_by(|a, b| a.loaded.wait_ms.total_cmp(&b.loaded.wait_ms))
    }

    /// The rules that might have fired. If one is known to wait for such an incident, rules about other
    /// things are left out.
    fn candidates(&self) -> Vec<&'c RuleSeen<'c>> {
        let topics: &[&str] = match self.incident.kind {
            IncidentKind::Outage { .. } => &["active", "leader"],
            IncidentKind::Node { was_sealed: true, .. } => &["sealed"],
            IncidentKind::Node { .. } => &[],
        };
        let has_reacted =
            |rule: &RuleSeen| self.reactions.iter().any(|(other, _)| std::ptr::eq(*other, rule));
        let is_any = self.waiting().is_none();
        self.rules.iter().copied().filter(|rule| is_any || has_reacted(rule) || rule.reads(topics)).collect()
    }

    fn unreported(&self) -> (Verdict, String) {
        let watch = self.facts.run.info.scenario.alerts.as_ref();
        let must_be_silent = watch.is_some_and(|watch| watch.fires.is_empty())
            && !self.facts.run.info.scenario.deployment.rules.any_may_fire;
        if must_be_silent && self.incident.node().is_some() {
            return (Verdict::Pass, "no alert fired, as the scenario expects".to_owned());
        }
        let candidates = self.candidates();
        let least =
            |ms: fn(&RuleSeen) -> f64| candidates.iter().copied().min_by(|a, b| ms(a).total_cmp(&ms(b)));
        let (Some(first), Some(surest)) =
            (least(|rule| rule.loaded.wait_ms), least(|rule| rule.slowest_ms()))
        else {
            return (Verdict::Inconclusive, "no rule was loaded".to_owned());
        };
        let waits = |rule: &RuleSeen| format!("{} waits {}", rule.loaded.alert, seconds(rule.loaded.wait_ms));
        let pending = if self.reactions.is_empty() { ", and no rule went pending" } else { "" };
        let noticed_ms = self.incident.length_ms() - NOTICE_MS;
        if noticed_ms < first.loaded.wait_ms && self.incident.has_ended {
            let reason = format!("{}, and Prometheus needs up to {}", waits(first), seconds(NOTICE_MS));
            return (
                Verdict::Pass,
                format!("it paged nobody{pending}, but was too short for a rule: {reason}"),
            );
        }
        if noticed_ms < first.loaded.wait_ms {
            return (
                Verdict::Inconclusive,
                format!("the run ended before a rule could fire: {}", waits(first)),
            );
        }
        if noticed_ms < surest.slowest_ms() {
            let reason = format!("{} and looks back {}", waits(surest), seconds(surest.lookback_ms));
            return (
                Verdict::Inconclusive,
                format!("it paged nobody, but may have been too short: {reason}"),
            );
        }
        if let Some(rule) =
            self.rules.iter().find(|rule| rule.lacks_foreign_data() && rule.loaded.wait_ms <= noticed_ms)
        {
            return (
                Verdict::Inconclusive,
                format!("it paged nobody, but {} had no data", rule.loaded.alert),
            );
        }
        (Verdict::Fail, format!("it paged nobody{pending}, although it was long enough: {}", waits(surest)))
    }

    /// Whether the condition of this alert did not hold for so long that the alert could have fired in that
    /// time.
    fn is_late(&self, (rule, activation): Alert) -> bool {
        // Autopilot needs time of its own to notice a lost node.
        let grace_ms = ELECTION_MS * if rule.is_about_peers() { 2.0 } else { 1.0 };
        let blind_ms = activation.start_ms - self.incident.start_ms - NOTICE_MS;
        let has_stages =
            matches!(self.incident.kind, IncidentKind::Node { was_down: true, was_sealed: true, .. });
        // `within` is the user's own limit.
        let mut expected = self.facts.run.info.scenario.alerts.iter().flat_map(|watch| &watch.fires);
        blind_ms > rule.slowest_ms().max(grace_ms)
            && !has_stages
            && !expected.any(|it| it.alert == rule.loaded.alert)
    }

    /// Looks for a silence before the first alert, between alerts, and after the last one.
    fn lasted(&self, mut reports: Vec<Alert>) -> (Verdict, String) {
        let Incident { start_ms, end_ms, has_ended, .. } = *self.incident;
        let fired_ms = |it: &Activation| it.firing_ms.unwrap_or(it.start_ms);
        reports.sort_by(|a, b| fired_ms(a.1).total_cmp(&fired_ms(b.1)));
        let name = |(rule, it): Alert| rule.name_for(it.instance);
        if self.is_late(reports[0]) {
            let silence_ms = fired_ms(reports[0].1) - start_ms;
            let wait_ms = reports[0].0.loaded.wait_ms;
            let rule = format!("{} waits only {}", name(reports[0]), seconds(wait_ms));
            return (Verdict::Fail, format!("it paged nobody for {}, although {rule}", seconds(silence_ms)));
        }
        let late = match fired_ms(reports[0].1) {
            t_ms if t_ms < start_ms => "was already firing".to_owned(),
            t_ms if t_ms > end_ms => format!("fired {} after its end", seconds(t_ms - end_ms)),
            t_ms => format!("fired after {}", seconds(t_ms - start_ms)),
        };
        let mut last = reports[0];
        let mut remark = String::new();
        for next in reports.iter().copied().map(Some).chain([None]) {
            let resumed_ms = next.map_or(end_ms, |(_, it)| fired_ms(it).min(end_ms));
            let silence_ms = resumed_ms - last.1.end_ms();
            if silence_ms > NOTICE_MS {
                let silence = if resumed_ms < end_ms {
                    format!("{} ended, and no alert fired for {}", name(last), seconds(silence_ms))
                } else {
                    format!("{} ended {} early", name(last), seconds(silence_ms))
                };
                match self.excuse(last, silence_ms) {
                    None => return (Verdict::Fail, silence),
                    Some(_) if !has_ended && next.is_none() => return (Verdict::Inconclusive, silence),
                    Some(excuse) => remark = format!("; {silence}, {excuse}"),
                }
            }
            last = next.filter(|(_, it)| it.end_ms() > last.1.end_ms()).unwrap_or(last);
        }
        let lasted = if remark.is_empty() && fired_ms(reports[0].1) <= end_ms {
            ", and alerts lasted to its end"
        } else {
            ""
        };
        (Verdict::Pass, format!("{} {late}{lasted}{remark}", name(reports[0])))
    }

    /// Why a silence after this alert is no finding.
    fn excuse(&self, (rule, ended): Alert, silence_ms: f64) -> Option<String> {
        let ended_ms = ended.end_ms();
        let is_about = |node| self.is_own(ended).then(|| self.incident.node() == Some(node));
        let mut tracks = self.facts.roles.iter().filter(|track| is_about(&track.node).unwrap_or(true));
        let has_changed =
            tracks.any(|track| track.begun_within(ended_ms - NOTICE_MS, ended_ms + 1e3).next().is_some());
        if has_changed && silence_ms <= rule.loaded.wait_ms + ELECTION_MS + NOTICE_MS {
            return Some("when a node changed its role".to_owned());
        }
        let waiting = self.waiting().filter(|it| it.loaded.wait_ms + NOTICE_MS > self.incident.length_ms());
        if self.is_own(ended) {
            None
        } else {
            waiting.map(|it| format!("while {} was pending", it.loaded.alert))
        }
    }
}

/// Whether an alert for this instance can be about the incident. That of a healthy node cannot.
pub(super) fn concerns(facts: &Facts, incident: &Incident, rule: &RuleSeen, instance: &str) -> bool {
    let Some(track) = facts.roles.iter().find(|track| track.node.as_str() == instance) else { return true };
    let from_ms = incident.start_ms;
    let to_ms = incident.end_ms;
    rule.is_about_peers()
        || match &incident.kind {
            IncidentKind::Node { node, .. } => *node == track.node,
            IncidentKind::Outage { is_leaderless: true, .. } => true,
            IncidentKind::Outage { .. } => {
                track.at(from_ms) != Some(Role::Standby)
                    || track.begun_within(from_ms, to_ms).next().is_some()
                    || facts
                        .faults
                        .iter()
                        .any(|it| it.nodes.contains(&track.node) && it.is_felt_in(from_ms, to_ms))
            }
        }
}
