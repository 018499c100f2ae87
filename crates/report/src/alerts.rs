//! What each alert did, for every medium. No markup here.

use crate::number_format;
use vaultquake_model::{AlertRow, ObjectiveId, ObjectiveRow, RunResult, Verdict};

pub const HEADINGS: [&str; 6] = ["Alert", "Rule", "Expression", "Waits", "Must fire", "Fired"];

/// One row for each rule, matching the headings.
pub fn rows(result: &RunResult) -> Vec<Vec<String>> {
    result.alerts.iter().map(row).collect()
}

/// What a terminal must say about the alerts beside the note of their objective, which it shows only if that did not pass.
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
    let after_a_fault = result.alerts.iter().any(|row| row.fault_ms.is_some());
    if after_a_fault && result.alerts.iter().all(|row| row.firing_ms.is_none()) {
        lines.push("no alert fired".to_owned());
    }
    lines
}

const LABELS: &str = "nodes are scraped with job=\"vault\" and instance=\"n1\" and so on, unless the scenario sets \
                      labels: `alerts: { labels: { job: NAME } }`";

fn row(row: &AlertRow) -> Vec<String> {
    let wait = match row.wait_ms < row.documented_wait_ms {
        true => format!(
            "{} of {}",
            number_format::duration(row.wait_ms),
            number_format::duration(row.documented_wait_ms)
        ),
        false => number_format::duration(row.wait_ms),
    };
    let expected = match row.within_ms {
        Some(ms) => format!("within {} after the fault", number_format::duration(ms)),
        None => "no".to_owned(),
    };
    vec![row.alert.clone(), row.form.name().to_owned(), row.expr.clone(), wait, expected, fired(row)]
}

fn fired(row: &AlertRow) -> String {
    let Some(firing_ms) = row.firing_ms else {
        return match (&row.missing_metrics[..], row.pending_ms) {
            ([], None) => "never".to_owned(),
            ([], Some(_)) => "never, but it was pending".to_owned(),
            (missing, _) => format!("never: no node has {}", missing.join(", ")),
        };
    };
    let when = match row.fault_ms {
        Some(fault_ms) if firing_ms >= fault_ms => {
            format!("{} after the fault", number_format::duration(firing_ms - fault_ms))
        }
        Some(_) => "before the fault".to_owned(),
        None => format!("at {}", number_format::moment(firing_ms)),
    };
    let about = if row.instance.is_empty() { String::new() } else { format!("{}: ", row.instance) };
    let lasted = match row.resolved_ms {
        Some(resolved_ms) => format!(", for {}", number_format::duration(resolved_ms - firing_ms)),
        None => ", until the end".to_owned(),
    };
    format!("{about}{when}{lasted}")
}
