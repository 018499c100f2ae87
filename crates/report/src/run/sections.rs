//! The sections that several formats of a run's report share. `most` limits their rows; `result.json` has
//! all.

use crate::document::ParagraphKind::{Caption, Lead, Line, Normal, Small};
use crate::document::SectionKind::{Main, Sub};
use crate::document::Shape::{Number, Short};
use crate::document::Style::{Code, Muted, Plain, Strong};
use crate::document::{Block, Table, each, group, indented, list, more, row};
use crate::number_format::{duration, moment};
use crate::{actions, alerts, labels, network, notable, number_format, result_rows, upgrade_steps};
use vaultquake_model::{InvariantRow, RunResult};

/// How each application depends on the cluster, which is what its owner looks for first.
pub fn dependencies(result: &RunResult) -> Block {
    let all = result.invariants.iter().flat_map(|row| &row.metrics).flat_map(|metrics| &metrics.dependencies);
    each(all, |dependency| Lead.text(&dependency.summary))
}

pub fn reasons(result: &RunResult, most: usize) -> Block {
    let reasons = result_rows::reasons(result);
    group![list(notable::reasons(&reasons, most)), more(reasons.len(), most, "reasons in result.json")]
}

pub fn upgrade(result: &RunResult, most: usize) -> Option<Block> {
    let upgrade = result.rehearsal.as_ref()?;
    let changes = upgrade_steps::changes(upgrade);
    let body = group![
        Normal.text(upgrade_steps::meaning(upgrade)),
        Normal.text(upgrade_steps::snapshot(upgrade).unwrap_or_default()),
        Table::new(&upgrade_steps::COLUMNS, upgrade_steps::rows(upgrade)).cut(most, "rows in result.json"),
        each(upgrade_steps::errors(upgrade).iter().take(most), |sentence| Small.text(sentence)),
        Normal.text(upgrade_steps::usage(result).unwrap_or_default()),
        changes
            .map(|(heading, lines)| group![Normal.text(heading), list(lines.iter().map(|it| Code.text(it)))]),
    ];
    Some(Main.titled(format!("Rehearsal of the upgrade: {}", upgrade_steps::headline(result, upgrade)), body))
}

pub fn alerts(result: &RunResult, most: usize, rules_max: usize) -> Option<Block> {
    let mut body = group![
        Normal.text(
            "Rules of a Prometheus that scraped every node. Broken documented rules are shown with a \
             working replacement."
        ),
        alerts::rules(result).cut(rules_max, "rows in result.json"),
    ];
    if !alerts::incidents(result).is_empty() {
        let intro = "Each outage and each node that was down or sealed, with the alerts that reported it.";
        body = group![Normal.text(intro), alerts::incident_table(result, most), Sub.titled("Rules", body)];
    }
    if result.alerts.len() + alerts::incidents(result).len() > 0 {
        Some(Main.titled("Alerts", body))
    } else {
        None
    }
}

pub fn unexercised(result: &RunResult, most: usize) -> Option<Block> {
    let rows = result_rows::unexercised(result);
    let items =
        rows.iter().take(most).map(|(id, reason)| Code.text(id) + Muted.text(reason).between(": ", ""));
    let body = group![list(items), more(rows.len(), most, "of them in result.json")];
    if rows.is_empty() { None } else { Some(Sub.titled("Not tested by this scenario", body)) }
}

pub fn actions(result: &RunResult, most: usize) -> Option<Block> {
    let table = Table::new(&actions::COLUMNS, actions::rows(result)).cut(most, "actions in result.json");
    if result.actions.is_empty() { None } else { Some(Sub.titled("Actions", table)) }
}

pub fn outages(result: &RunResult, most: usize) -> Option<Block> {
    let rows = notable::outages(result, most).into_iter().map(|outage| {
        let lasted = Strong.text(duration(notable::length_ms(outage)));
        let fault = Code.text(outage.fault.as_deref().unwrap_or("none"));
        row![&outage.operation, &outage.route, moment(outage.start_ms), moment(outage.end_ms), lasted, fault]
    });
    let columns = [
        ("Request", Short),
        ("Route", Short),
        ("From", Number),
        ("To", Number),
        ("Lasted", Number),
        ("Fault", Short),
    ];
    let table = Table::new(&columns, rows)
        .out_of(result.outages.len(), "outages in result.json; the longest are shown");
    if result.outages.is_empty() { None } else { Some(Main.titled("Outages", table)) }
}

pub fn network(result: &RunResult, most: usize, links_max: usize) -> Option<Block> {
    let sentences = network::sentences(result);
    let links = network::links(result);
    let method = "Measured with probe packets that Vaultquake sends in one direction between two nodes, not \
                  through the servers: how many arrived, and their median delay.";
    let method = if links.is_empty() { None } else { Some(Small.text(method)) };
    let body = group![
        each(sentences.iter().take(most), |sentence| Normal.text(sentence)),
        more(sentences.len(), most, "network faults in result.json"),
        Table::new(&network::LINK_COLUMNS, links).cut(links_max, "links in result.json"),
        method,
    ];
    if sentences.is_empty() { None } else { Some(Main.titled("Network: requested and measured", body)) }
}

pub fn stale_reads(result: &RunResult, most: usize) -> Option<Block> {
    let table = Table::new(&network::STALE_COLUMNS, network::stale_reads(result, most))
        .out_of(result.stale_reads.len(), "nodes in result.json; the stalest are shown");
    let meaning = "A read is stale if a newer version of its key had been acknowledged before the read was \
                   sent. Followers may return stale data, so this is shown but breaks no promise.";
    let body = group![table, Caption.text(meaning)];
    if result.stale_reads.is_empty() {
        None
    } else {
        Some(Main.titled("Reads from nodes that were cut off", body))
    }
}

/// The kinds of violations in a row, each with its code and the first lines of its evidence. `location` has
/// the rest.
pub fn violations(row: &InvariantRow, kinds_max: usize, lines_max: usize, location: &str) -> Block {
    let kinds = crate::violations::kinds(row);
    let shown = each(kinds.iter().take(kinds_max), |kind| {
        let lines = &kind.example.evidence;
        let evidence = group![
            kind.example.code().map(|code| Line.text(Plain.text("code: ") + Code.text(code))),
            Block::Evidence(lines.iter().take(lines_max).cloned().collect()),
            more(lines.len(), lines_max, &format!("lines of evidence in {location}")),
        ];
        // The row itself begins with the headline.
        if kind.is_headline {
            return indented(4, evidence);
        }
        let known = Code.text(kind.example.known.as_deref().unwrap_or_default()).between(" (known: ", ")");
        Block::List(vec![(Plain.text(&kind.sentence) + known, evidence)])
    });
    group![shown, more(kinds.len(), kinds_max, &format!("kinds of violations in {location}"))]
}

/// The steps of a failover in the order of time, with their times in words. Unknown ones come last.
pub fn in_order<const N: usize>(mut steps: [(&str, Option<f64>); N]) -> [(&str, String); N] {
    steps.sort_by(|(_, a), (_, b)| a.unwrap_or(f64::INFINITY).total_cmp(&b.unwrap_or(f64::INFINITY)));
    steps.map(|(name, ms)| (name, elapsed(ms)))
}

pub fn elapsed(ms: Option<f64>) -> String {
    ms.map_or_else(|| "unknown".to_owned(), number_format::elapsed)
}

pub fn facts(result: &RunResult) -> Block {
    Block::Facts(vec![
        ("Server", labels::servers_name(&result.server)),
        ("Backend", result.backend.clone()),
        ("Started", result.started_at.strftime("%Y-%m-%d %H:%M:%S UTC").to_string()),
        ("Took", number_format::duration(result.duration_ms)),
        ("Seed", result.seed.to_string()),
    ])
}
