//! The sections for the engineer: each part of the cluster before and after, the steps, and what changed.

use super::topic::Topic;
use vaultquake_model::rehearsal::{
    AttemptRow, CopyStage, CopyStep, CountRow, KmsOpening, KmsOutcome, KmsRequests, LogLevel, LogRow,
    RehearsalReport, SecretsRow, Seen, SettingsChange, ThingRow, UpgradeReport,
};
use vaultquake_report::document::Shape::{Number, Prose, Short};
use vaultquake_report::document::Table;
use vaultquake_report::number_format::{self, bytes};

pub(super) fn sections(whole: &RehearsalReport) -> Vec<Topic> {
    let report = &whole.copy;
    let mut sections = vec![
        things(report, whole.clients.as_ref().map_or(&[], |clients| &clients.things_used)),
        steps(report),
        secrets(report),
        counts(report),
        changes(report),
        logs(report),
        sandbox(report),
    ];
    sections.extend(whole.kms_opening.as_ref().map(opening));
    sections.push(kept(report));
    sections
}

fn seen(seen: Seen, is_used: bool) -> &'static str {
    match seen {
        Seen::Works if is_used => "works",
        Seen::Works => "loads",
        Seen::Stuck => "does not work",
        Seen::Missing => "missing",
        Seen::Unknown => "unknown",
    }
}

/// `used` has the places of the rows that clients used.
fn things(report: &UpgradeReport, used: &[usize]) -> Topic {
    let mut rows: Vec<(usize, &ThingRow)> = report.things.iter().enumerate().collect();
    // What needs a look comes first.
    rows.sort_by_key(|(_, row)| std::cmp::Reverse(row.verdict));
    let loads = rows.iter().filter(|(_, row)| row.after == Seen::Works).count();
    let intro = format!(
        "{loads} of {} parts load afterwards. Clients used {} of them, and only those are known to work.",
        rows.len(),
        used.len()
    );
    let row = |(index, row): (usize, &ThingRow)| {
        let reason = match (row.why.as_str(), row.advice.as_str()) {
            (reason, "") => reason.to_owned(),
            (reason, advice) => format!("{reason} {advice}"),
        };
        vec![
            row.kind.words().to_owned(),
            row.path.clone(),
            row.plugin.clone(),
            seen(row.before, used.contains(&index)).to_owned(),
            seen(row.after, used.contains(&index)).to_owned(),
            reason,
        ]
    };
    let columns = [
        ("Part", Short),
        ("Path", Prose),
        ("Type", Short),
        ("Before", Short),
        ("After", Short),
        ("Why", Prose),
    ];
    Topic::new("What your cluster contains", intro, Table::new(&columns, rows.into_iter().map(row)))
}

fn stage(stage: CopyStage) -> &'static str {
    match stage {
        CopyStage::Restore => "restore",
        CopyStage::Control => "restart, old version",
        CopyStage::Upgrade => "upgrade",
        CopyStage::WayBack => "downgrade",
    }
}

fn steps(report: &UpgradeReport) -> Topic {
    let time = |ms: Option<f64>, none: &str| ms.map_or_else(|| none.to_owned(), number_format::duration);
    let row = |step: &CopyStep| {
        let outage = match (step.outage_ms, &step.outage_of) {
            (Some(ms), Some(what)) => format!("{} ({what})", number_format::duration(ms)),
            (ms, _) => time(ms, "not measured"),
        };
        let led = if step.led { ", leader" } else { "" };
        vec![
            stage(step.stage).to_owned(),
            format!("{}{led}", step.node),
            time(step.back_ms, "never"),
            match step.active_ms {
                Some(0.0) => "always".to_owned(),
                ms => time(ms, "unknown"),
            },
            outage,
            step.memory_bytes.map_or_else(|| "unknown".to_owned(), bytes),
        ]
    };
    let columns = [
        ("Step", Short),
        ("Node", Short),
        ("Back after", Number),
        ("Active node after", Number),
        ("Longest outage", Number),
        ("Peak memory", Number),
    ];
    let intro = report.load.as_ref().map(|load| format!("Load: {}", load.said)).unwrap_or_default();
    Topic::new("Step by step", intro, Table::new(&columns, report.steps.iter().map(row)))
}

fn secrets(report: &UpgradeReport) -> Topic {
    let row = |row: &SecretsRow| {
        let counts =
            [row.compared, row.same, row.compared - row.same, row.not_compared].map(number_format::count);
        let mut cells = vec![row.mount.clone()];
        cells.extend(counts);
        cells.push(row.different.join(", "));
        cells
    };
    let columns = [
        ("Mount", Prose),
        ("Compared", Number),
        ("Same", Number),
        ("Different", Number),
        ("Not compared", Number),
        ("First that differ", Prose),
    ];
    let intro = "Values were compared by digests with a random key that no longer exists.";
    Topic::new("Secrets", intro, Table::new(&columns, report.secrets.iter().map(row)))
}

fn counts(report: &UpgradeReport) -> Topic {
    let number = |number: Option<u64>| number.map_or_else(|| "unknown".to_owned(), number_format::count);
    let row = |row: &CountRow| vec![row.what.clone(), number(row.before), number(row.after)];
    let columns = [("Number of", Prose), ("Before", Number), ("After", Number)];
    Topic::new("Numbers", "", Table::new(&columns, report.counts.iter().map(row)))
}

fn changes(report: &UpgradeReport) -> Topic {
    let changed = number_format::count(report.answers_changed);
    let compared = number_format::count(report.answers_compared);
    let intro = format!("{changed} of {compared} answers about settings differ afterwards.");
    let row = |change: &SettingsChange| {
        let further = match change.further {
            0 => String::new(),
            further => format!(" and {} more", number_format::count(further)),
        };
        vec![format!("{}{further}", change.path), change.change.clone()]
    };
    let rows = report.changes.iter().map(row);
    let mut section =
        Topic::new("Changed settings", intro, Table::new(&[("Path", Prose), ("Change", Prose)], rows));
    let shown: u64 = report.changes.iter().map(|change| change.further + 1).sum();
    section.table.left_out += report.answers_changed.saturating_sub(shown) as usize;
    section
}

fn logs(report: &UpgradeReport) -> Topic {
    let row = |row: &LogRow| {
        let level = match row.level {
            LogLevel::Warning => "warning",
            LogLevel::Error => "error",
            LogLevel::Fatal => "fatal",
        };
        let means = match row.means.as_str() {
            "" => "Not known. Look it up in the release notes.".to_owned(),
            means => format!("{means} {}", row.advice),
        };
        vec![
            level.to_owned(),
            row.message.clone(),
            number_format::count(row.times),
            row.nodes.join(", "),
            means,
        ]
    };
    let columns =
        [("Level", Short), ("Message", Prose), ("Times", Number), ("Nodes", Short), ("What it means", Prose)];
    let intro = format!(
        "Only the new version logs these. {} further new lines are usual after a restart or without a \
         network.",
        number_format::count(report.logs_usual)
    );
    Topic::new("New log messages", intro, Table::new(&columns, report.logs.iter().map(row)))
}

/// The proof of isolation, and what the copy would have done to the world.
fn sandbox(report: &UpgradeReport) -> Topic {
    let mut intro = report.isolation.clone();
    if report.attempts.is_empty() {
        return Topic::new("The sandbox", intro, Table::default());
    }
    intro.push_str(" None of the following attempts got out.");
    let row = |row: &AttemptRow| {
        let stages: Vec<&str> = row.stages.iter().map(|it| stage(*it)).collect();
        vec![row.what.clone(), row.by.clone(), number_format::count(row.times), stages.join(", ")]
    };
    let columns = [("The copy tried to", Prose), ("By", Prose), ("Times", Number), ("During", Prose)];
    Topic::new("The sandbox", intro, Table::new(&columns, report.attempts.iter().map(row)))
}

/// Every request that the copy sent to its KMS.
fn opening(opening: &KmsOpening) -> Topic {
    let row = |row: &KmsRequests| {
        let outcome = match row.outcome {
            KmsOutcome::Passed => "passed",
            KmsOutcome::Failed => "passed, and the KMS failed",
            KmsOutcome::Refused => "refused",
            KmsOutcome::Closed => "refused: closed",
        };
        let [first, last] = [row.first_at, row.last_at].map(|at| at.strftime("%H:%M:%S").to_string());
        vec![row.what.clone(), outcome.to_owned(), number_format::count(row.count), first, last]
    };
    let intro = format!(
        "The sandbox had one opening, for the seal `{}` at {}. It was open for {} in all. Each request was \
         one connection.",
        opening.seal,
        opening.address,
        number_format::duration(opening.open_ms)
    );
    let columns =
        [("Request", Prose), ("Outcome", Short), ("Times", Number), ("First, UTC", Short), ("Last", Short)];
    Topic::new("The opening to the KMS", intro, Table::new(&columns, opening.requests.iter().map(row)))
}

fn kept(report: &UpgradeReport) -> Topic {
    let rows = report.kept.iter().map(|kept| vec![kept.clone()]);
    let intro = "These parts of the copy were not removed. They contain your production data.";
    Topic::new("Kept", intro, Table::new(&[("What", Prose)], rows))
}
