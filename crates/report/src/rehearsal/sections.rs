//! The sections of a rehearsal's report.

use super::topic::{Rank, Topic};
use super::{clients, evidence};
use crate::document::Shape::{Prose, Short};
use crate::document::Table;
use vaultquake_model::{
    ChangeReport, CopyFinding, EditRow, NotTested, RehearsalReport, Rehearsed, UpgradeReport, Verdict,
};

pub(super) fn sections(whole: &RehearsalReport) -> Vec<Topic> {
    let (report, is_upgrade) = (&whole.copy, whole.rehearsed == Rehearsed::Upgrade);
    let mut sections = vec![against(whole)];
    sections.extend(clients::log(whole).map(|log| log.ranked(Rank::Summary)));
    sections.extend([not_tested(report), attention(report, is_upgrade)]);
    sections.extend(is_upgrade.then(|| way_back(report)));
    sections.extend(whole.change.as_ref().map(edits));
    sections.extend(clients::sections(whole));
    sections.extend(evidence::sections(whole));
    sections
}

fn findings(report: &UpgradeReport, wanted: impl Fn(&CopyFinding) -> bool) -> Vec<Vec<String>> {
    let findings = report.findings.iter().filter(|finding| wanted(finding));
    findings.map(|finding| vec![finding.what.clone(), finding.advice.clone()]).collect()
}

fn against(whole: &RehearsalReport) -> Topic {
    let report = &whole.copy;
    let intro = match whole
        .clients
        .as_ref()
        .is_some_and(|clients| clients.losing.len() + clients.gaining.len() > 0)
    {
        true => "Mend each of these, or accept it with --accept, and rehearse again.",
        false => "",
    };
    let columns = [("Finding", Prose), ("What to do", Prose)];
    let rows = findings(report, |finding| finding.verdict != Verdict::Pass);
    Topic::new("Why not", intro, Table::new(&columns, rows)).ranked(Rank::Decisive)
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
    let intro = "The copy had no network, so that it could not touch production. The following parts can fail although \
                 everything else works.";
    Topic::new("Not tested", intro, Table::new(&columns, report.not_tested.iter().map(row)))
        .ranked(Rank::Summary)
}

fn attention(report: &UpgradeReport, is_upgrade: bool) -> Topic {
    let columns = [("Change", Prose), ("What to do", Prose)];
    let rows = findings(report, |finding| finding.verdict == Verdict::Pass);
    let (title, intro) = match is_upgrade {
        true => ("Before the upgrade", "These changes do not prevent the upgrade, but need a look."),
        false => ("Before the change", "None of this prevents it."),
    };
    Topic::new(title, intro, Table::new(&columns, rows)).ranked(Rank::Summary)
}

fn edits(change: &ChangeReport) -> Topic {
    let row = |row: &EditRow| {
        let outcome = match (row.verdict, &row.accepted) {
            (_, Some(_)) => "accepted",
            (Verdict::Pass, _) => "harmless",
            (Verdict::Fail, _) => "harmful",
            (Verdict::Inconclusive, _) => "undecided",
        };
        let reason = row.accepted.as_ref().unwrap_or(&row.reason);
        vec![outcome.to_owned(), row.title.clone(), row.settings.join("; "), reason.clone()]
    };
    let intro = format!(
        "Entries of the store that were written: {}. Each belongs to one of these edits.",
        change.entries
    );
    let columns = [("Outcome", Short), ("Edit", Prose), ("Before → after", Prose), ("Why", Prose)];
    Topic::new("What the change touched", intro, Table::new(&columns, change.edits.iter().map(row)))
}

fn way_back(report: &UpgradeReport) -> Topic {
    Topic::new("Way back", report.way_back.said.clone(), Table::default()).ranked(Rank::Summary)
}
