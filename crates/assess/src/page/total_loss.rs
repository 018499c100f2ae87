//! The answer to whether everything could be lost.

use super::summary::TOTAL_LOSS;
use crate::assessment::{Loss, Opening, Standing, TotalLoss};
use crate::words::{capitalised, listed};
use std::collections::BTreeSet;
use vaultquake_report::document::ParagraphKind::Normal;
use vaultquake_report::document::SectionKind::{Folded, Main};
use vaultquake_report::document::Shape::{Prose, Short};
use vaultquake_report::document::Style::QuietBadge;
use vaultquake_report::document::{Block, Format, Layout, Table, group, row, with_code};

/// What is decided comes first. The undecided losses share one line, unless a terminal is to show every
/// detail.
pub fn section(total: &TotalLoss, format: Format, is_verbose: bool) -> Block {
    let line = |standing: Standing, text: String| {
        let word = match standing {
            Standing::AtRisk => "Yes",
            Standing::Undecided => "Unknown",
            Standing::OnTrack => "Guarded",
        };
        row![QuietBadge(standing.into()).text(format!("{word:7}")), with_code(&text, format)]
    };
    let losses = |standing| total.losses.iter().filter(move |loss| loss.standing == standing);
    let whole = |loss: &Loss| {
        let accepted = loss.accepted.as_ref().map(|reason| format!(" You accept this: {reason}"));
        line(
            loss.standing,
            format!("{}: {}{}", capitalised(loss.of.noun()), loss.text, accepted.unwrap_or_default()),
        )
    };
    let table = |rows: Vec<_>| Table::new(&[("", Short), ("", Prose)], rows).layout(Layout::Dated);
    let mut rows: Vec<_> = losses(Standing::AtRisk).chain(losses(Standing::OnTrack)).map(whole).collect();
    if rows.is_empty() && !total.known.is_empty() {
        rows.push(row!["Known  ", capitalised(&listed(&total.known, "and")) + "."]);
    }
    let undecided = listed(losses(Standing::Undecided).map(|loss| loss.of.noun()), "or");
    let is_folded = !is_verbose && !undecided.is_empty();
    if is_folded {
        rows.push(line(Standing::Undecided, format!("The loss of {undecided}.")));
    }
    let unknown: BTreeSet<_> = total.losses.iter().flat_map(|loss| &loss.unknown).collect();
    let way_out = if unknown.is_empty() {
        None
    } else {
        let keys = listed(unknown.iter().map(|key| format!("`{key}`")), "and");
        let text = format!("Below `safeguards` in vaultquake.yaml, state `true` or `false` for {keys}.");
        Some(Normal.text(with_code(&text, format)))
    };
    let details = group![table(losses(Standing::Undecided).map(whole).collect()), way_out];
    let details = match format {
        Format::Terminal => {
            if is_verbose {
                Some(details)
            } else {
                None
            }
        }
        _ => {
            if is_folded {
                Some(Folded.titled("What is unknown, and how to settle it", details))
            } else {
                None
            }
        }
    };
    let drill = if format == Format::Html && !total.without_seal_key.is_empty() {
        let line =
            |opening: &Opening| row![&opening.attempt, opening.error.as_deref().unwrap_or("It unsealed.")];
        let attempts =
            Table::new(&[("Attempt", Prose), ("Result", Prose)], total.without_seal_key.iter().map(line));
        let method = "The key of a transit seal was deleted, on one node of the tested version. The store \
                      opened again when the key was put back.";
        Some(Folded.titled(
            "The drill without the seal's key",
            group![Normal.text(method), attempts.layout(Layout::Findings)],
        ))
    } else {
        None
    };
    Main.titled(TOTAL_LOSS, group![table(rows), details, drill])
}
