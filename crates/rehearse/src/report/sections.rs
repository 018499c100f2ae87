//! The sections of a rehearsal's report.

use super::topic::{Rank, Topic};
use super::{clients, evidence};
use std::collections::BTreeSet;
use vaultquake_model::Verdict;
use vaultquake_model::rehearsal::{
    ChangeReport, Consequence, CopyFinding, EditRow, NotTested, RehearsalReport, Rehearsed, UpgradeReport,
};
use vaultquake_report::document::Shape::{Prose, Short};
use vaultquake_report::document::Table;

/// All but [`against`].
pub(super) fn details(whole: &RehearsalReport) -> Vec<Topic> {
    let report = &whole.copy;
    let is_upgrade = whole.rehearsed == Rehearsed::Upgrade;
    let mut sections = Vec::new();
    sections.extend(whole.change.iter().flat_map(lists));
    sections.extend(clients::log(whole).map(|log| log.ranked(Rank::Summary)));
    sections.extend([not_tested(report), attention(whole, is_upgrade)]);
    if is_upgrade && whole.plan.is_none() {
        sections.push(way_back(report));
    }
    sections.extend(whole.change.as_ref().map(edits));
    sections.extend(clients::sections(whole));
    sections.extend(evidence::sections(whole));
    sections
}

fn lists(ChangeReport { lists, .. }: &ChangeReport) -> [Topic; 3] {
    let row = |entry: &Consequence| {
        let mut what = entry.what.clone();
        for (label, items) in [("Part of it", &entry.parts), ("Who can log in", &entry.logins)] {
            if !items.is_empty() {
                what += &format!(" {label}: {}.", items.join("; "));
            }
        }
        vec![what, entry.advice.clone()]
    };
    [("Who breaks", &lists.breaks), ("Who gains what", &lists.gains), ("Undecided", &lists.undecided)].map(
        |(title, entries)| {
            let topic = if entries.is_empty() {
                Topic::new(title, "Nothing was found.", Table::default())
            } else {
                Topic::new(
                    title,
                    "",
                    Table::new(&[("Edit", Prose), ("What to do", Prose)], entries.iter().map(row)),
                )
            };
            topic.ranked(Rank::Decisive)
        },
    )
}

/// Without those that the lists of a change show.
fn findings(whole: &RehearsalReport, wanted: impl Fn(&CopyFinding) -> bool) -> Vec<Vec<String>> {
    let listed = whole.change.iter().flat_map(|change| change.lists.all());
    let listed: BTreeSet<&String> = listed.map(|entry| &entry.what).collect();
    let findings =
        whole.copy.findings.iter().filter(|finding| wanted(finding) && !listed.contains(&finding.what));
    findings.map(|finding| vec![finding.what.clone(), finding.advice.clone()]).collect()
}

pub(super) fn against(whole: &RehearsalReport, title: &'static str) -> Topic {
    let intro =
        if whole.clients.as_ref().is_some_and(|clients| clients.losing.len() + clients.gaining.len() > 0) {
            "Mend each of these, or accept it with --accept, and rehearse again."
        } else {
            ""
        };
    let columns = [("Finding", Prose), ("What to do", Prose)];
    let rows = findings(whole, |finding| finding.verdict != Verdict::Pass);
    Topic::new(title, intro, Table::new(&columns, rows)).ranked(Rank::Decisive)
}

fn not_tested(report: &UpgradeReport) -> Topic {
    let columns = [("Not tested", Prose), ("Used by", Prose), ("How to test it", Prose)];
    let row = |part: &NotTested| {
        let used_by = match part.used_by.len() {
            0 => String::new(),
            many if many > 8 => format!("{} and {} more", part.used_by[..8].join(", "), many - 8),
            _ => part.used_by.join(", "),
        };
        // The name of a part says enough beside the introduction.
        let what =
            if part.used_by.is_empty() { format!("{}. {}", part.what, part.why) } else { part.what.clone() };
        vec![what, used_by, part.advice.clone()]
    };
    let intro = "The copy had no network, so that it could not touch production. The following parts can \
                 fail although everything else works.";
    Topic::new(
        "Not tested",
        if report.snapshot_bytes > 0 { intro } else { "" },
        Table::new(&columns, report.not_tested.iter().map(row)),
    )
    .ranked(Rank::Summary)
}

fn attention(whole: &RehearsalReport, is_upgrade: bool) -> Topic {
    let columns = [("Change", Prose), ("What to do", Prose)];
    let rows = findings(whole, |finding| finding.verdict == Verdict::Pass);
    let (title, intro) = if is_upgrade {
        ("Before the upgrade", "These changes do not prevent the upgrade, but need a look.")
    } else {
        ("Before the change", "None of this prevents it.")
    };
    Topic::new(title, intro, Table::new(&columns, rows)).ranked(Rank::Summary)
}

fn edits(change: &ChangeReport) -> Topic {
    let row = |row: &EditRow| {
        let reason = row.accepted.as_ref().unwrap_or(&row.reason);
        vec![row.outcome.clone(), row.title.clone(), row.settings.join("; "), reason.clone()]
    };
    let intro = format!(
        "Entries of the store that were written: {}. Each belongs to one of these edits.",
        change.entries
    );
    let columns = [("Outcome", Short), ("Edit", Prose), ("Before → after", Prose), ("Why", Prose)];
    Topic::new("What the change touched", intro, Table::new(&columns, change.edits.iter().map(row)))
}

fn way_back(report: &UpgradeReport) -> Topic {
    Topic::new("Downgrade", report.way_back.said.clone(), Table::default()).ranked(Rank::Summary)
}
