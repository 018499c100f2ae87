//! What is new since the assessment before, and the table of `vaultquake trend`.

use super::summary::date;
use crate::assessment::Since;
use crate::trend::Point;
use crate::words::duration;
use vaultquake_model::thousands;
use vaultquake_report::document::ParagraphKind::Normal;
use vaultquake_report::document::SectionKind::Main;
use vaultquake_report::document::Shape::Short;
use vaultquake_report::document::Style::QuietBadge;
use vaultquake_report::document::{Block, Format, Table, each, group, list, row, terminal, with_code};

pub fn since(since: Option<&Since>, format: Format) -> Option<Block> {
    let since = since?;
    let kinds = [
        ("New:", &since.new_risks),
        ("Gone:", &since.gone_risks),
        ("Not tested this time:", &since.untested_risks),
        ("Changed", &since.changed),
    ];
    let items = kinds
        .into_iter()
        .flat_map(|(kind, all)| all.iter().map(move |what| with_code(&format!("{kind} {what}"), format)));
    let no_risk = if since.new_risks.is_empty() { " No risk is new." } else { "" };
    let lead = Normal.text(format!("That assessment was {}.{no_risk}", since.standing.word()));
    Some(Main.titled(format!("Since {}", date(&since.started_at)), group![lead, list(items)]))
}

pub fn trend(points: &[Point], colour: bool) -> String {
    let line = |point: &&Point| {
        row![
            date(&point.started_at.to_string()),
            QuietBadge(point.standing.into()).text(point.standing.word()),
            point.risks.to_string(),
            point.since.as_ref().map_or("–".to_owned(), |since| since.new_risks.len().to_string()),
            point.month_s.map_or("–".to_owned(), duration),
            point.leases.map_or("–".to_owned(), |count| thousands(count.into())),
        ]
    };
    let of_deployment = |name: &String| {
        let history: Vec<_> = points.iter().filter(|point| point.deployment == *name).collect();
        let columns =
            ["Assessed", "Verdict", "Risks", "New", "Outage a month", "Leases"].map(|title| (title, Short));
        let latest = history.last().and_then(|point| point.since.as_ref());
        let table = Table::new(&columns, history.iter().map(line));
        group![Main.titled(name, table), since(latest, Format::Terminal)]
    };
    let names: std::collections::BTreeSet<_> = points.iter().map(|point| &point.deployment).collect();
    terminal::render(&each(names, of_deployment), colour)
}
