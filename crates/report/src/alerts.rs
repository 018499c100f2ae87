//! What each alert did, for every medium. No markup here.

use crate::document::Shape::Prose;
use crate::document::Style::Code;
use crate::document::{Layout, Row, Table, row};
use crate::{labels, notable, number_format};
use vaultquake_model::{
    AlertRow, Firing, Incident, IncidentRow, ObjectiveId, ObjectiveRow, RunResult, Verdict,
};

/// A cell names so many firings. `result.json` has all.
const FIRINGS_MAX: usize = 9;

pub fn rules(result: &RunResult) -> Table {
    let firings = result.alert_coverage().map_or(&[][..], |coverage| &coverage.firings);
    let columns = ["Alert", "Rule", "Expression", "Waits", "Must fire", "Fired"].map(|name| (name, Prose));
    Table::new(&columns, result.alerts.iter().map(|rule| row(rule, firings))).layout(Layout::Rules)
}

pub fn incidents(result: &RunResult) -> &[IncidentRow] {
    result.alert_coverage().map_or(&[], |coverage| &coverage.incidents)
}

/// At most `most` rows. Those that did not pass are kept.
pub fn incident_table(result: &RunResult, most: usize) -> Table {
    let cells = |row: &IncidentRow| {
        let Incident { start_ms, end_ms, has_ended, .. } = row.incident;
        let report = |firing: &Firing| {
            let instance =
                if firing.instance.is_empty() { String::new() } else { format!(" for {}", firing.instance) };
            let late = number_format::duration((firing.firing_ms - start_ms).max(0.0));
            format!(
                "{}{instance}: after {late}{}",
                firing.alert,
                lasted(firing.firing_ms, firing.resolved_ms)
            )
        };
        let subject = row.incident.subject();
        vec![
            if row.incident.node().is_some() { subject } else { labels::capitalised(&subject) },
            number_format::moment(start_ms),
            number_format::duration(end_ms - start_ms) + if has_ended { "" } else { ", until the end" },
            if row.reported_by.is_empty() {
                "no alert".to_owned()
            } else {
                listed(row.reported_by.iter().map(report).collect())
            },
            format!("{}: {}", row.verdict, row.note),
        ]
    };
    let shown = notable::highest(incidents(result), most, |row| f64::from(row.verdict as u8));
    let columns = ["Incident", "From", "Lasted", "Reported by", "Verdict"].map(|name| (name, Prose));
    Table::new(&columns, shown.into_iter().map(cells))
        .layout(Layout::Incidents)
        .out_of(incidents(result).len(), "incidents in result.json; those that did not pass are shown first")
}

/// What the headline says about the incidents, unless all were shown harmless.
pub fn headline(result: &RunResult) -> Option<String> {
    let account: vaultquake_model::Account = incidents(result).iter().map(|row| row.verdict).collect();
    let all = number_format::counted(account.total(), "incident");
    let missed =
        if account.harmful > 0 { Some(format!("alerts missed {} of {all}", account.harmful)) } else { None };
    missed.or_else(|| account.undecided_clause("incident").map(|clause| format!("for alerts, {clause}")))
}

/// What a terminal must say about the alerts beside the note of their objective, which it shows only if that
/// did not pass.
pub fn findings(result: &RunResult) -> Vec<String> {
    let objective = result.objectives.iter().find(|row| row.id == ObjectiveId::Alerts.name());
    let shown = objective.filter(|row| row.verdict != Verdict::Pass).map_or("", |row| row.note.as_str());
    let lacking = result.alerts.iter().filter(|row| row.missing_metrics.iter().any(|it| !shown.contains(it)));
    let mut lines: Vec<String> = lacking
        .map(|row| {
            format!(
                "alert {} ({}): no node has {}",
                row.alert,
                row.form.name(),
                row.missing_metrics.join(", ")
            )
        })
        .collect();
    if result.alerts.iter().flat_map(|row| &row.missing_metrics).any(|missing| missing.contains('{')) {
        lines.push(LABELS.to_owned());
    }
    // The table shows the note of an objective that passes only if it has several parts.
    let is_hidden = |row: &&ObjectiveRow| row.verdict == Verdict::Pass && row.breakdown.len() == 1;
    lines.extend(objective.filter(is_hidden).map(|row| row.note.clone()).filter(|note| !note.is_empty()));
    let harmless = incidents(result).iter().filter(|row| row.verdict == Verdict::Pass);
    lines.extend(harmless.map(|row| {
        format!(
            "{} for {}: {}",
            row.incident.subject(),
            number_format::duration(row.incident.length_ms()),
            row.note
        )
    }));
    let after_a_fault = result.alerts.iter().any(|row| row.fault_ms.is_some());
    if after_a_fault && result.alerts.iter().all(|row| row.firing_ms.is_none()) {
        lines.push("no alert fired".to_owned());
    }
    lines
}

const LABELS: &str = "nodes are scraped with job=\"vault\" and instance=\"n1\" and so on, unless the \
                      scenario sets labels: `alerts: { labels: { job: NAME } }`";

fn row(row: &AlertRow, firings: &[Firing]) -> Row {
    let wait = if row.wait_ms < row.documented_wait_ms {
        format!(
            "{} of {}",
            number_format::duration(row.wait_ms),
            number_format::duration(row.documented_wait_ms)
        )
    } else {
        number_format::duration(row.wait_ms)
    };
    let expected = match row.within_ms {
        Some(ms) => format!("within {} after the fault", number_format::duration(ms)),
        None => "no".to_owned(),
    };
    row![&row.alert, row.form.name(), Code.text(&row.expr), wait, expected, fired(row, firings)]
}

fn fired(row: &AlertRow, firings: &[Firing]) -> String {
    let Some(firing_ms) = row.firing_ms else {
        return match (&row.missing_metrics[..], row.pending_ms) {
            ([], None) => "never".to_owned(),
            ([], Some(_)) => "never, but it was pending".to_owned(),
            (missing, _) => format!("never: no node has {}", missing.join(", ")),
        };
    };
    let one = |instance: &str, firing_ms: f64, resolved_ms: Option<f64>| {
        let when = match row.fault_ms {
            Some(fault_ms) if firing_ms >= fault_ms => {
                format!("{} after the fault", number_format::duration(firing_ms - fault_ms))
            }
            Some(_) => "before the fault".to_owned(),
            None => format!("at {}", number_format::moment(firing_ms)),
        };
        let about = if instance.is_empty() { String::new() } else { format!("{instance}: ") };
        format!("{about}{when}{}", lasted(firing_ms, resolved_ms))
    };
    let of_rule = firings.iter().filter(|it| it.alert == row.alert && it.form == row.form);
    match of_rule.map(|it| one(&it.instance, it.firing_ms, it.resolved_ms)).collect::<Vec<_>>() {
        // An older result has only the first.
        all if all.is_empty() => one(&row.instance, firing_ms, row.resolved_ms),
        all => listed(all),
    }
}

fn lasted(firing_ms: f64, resolved_ms: Option<f64>) -> String {
    resolved_ms.map_or(", until the end".to_owned(), |t_ms| {
        format!(", for {}", number_format::duration(t_ms - firing_ms))
    })
}

fn listed(mut firings: Vec<String>) -> String {
    let more = firings.drain(FIRINGS_MAX.min(firings.len())..).count();
    if more > 0 {
        firings.push(format!("{more} more in result.json"));
    }
    firings.join("; ")
}
