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

pub fn section(total: &TotalLoss, format: Format) -> Block {
    let line = |loss: &Loss| {
        let word = match loss.standing {
            Standing::AtRisk => "Yes",
            Standing::Undecided => "Unknown",
            Standing::OnTrack => "Guarded",
        };
        let text = format!("{}: {}", capitalised(loss.of.noun()), loss.text);
        row![QuietBadge(loss.standing.into()).text(format!("{word:7}")), with_code(&text, format)]
    };
    let losses = Table::new(&[("", Short), ("", Prose)], total.losses.iter().map(line)).layout(Layout::Dated);
    let unknown = BTreeSet::from_iter(total.losses.iter().flat_map(|loss| &loss.unknown));
    let way_out = (!unknown.is_empty()).then(|| {
        let keys = listed(unknown.iter().map(|key| format!("`{key}`")), "and");
        let text = format!("Below `safeguards` in vaultquake.yaml, state `true` or `false` for {keys}.");
        Normal.text(with_code(&text, format))
    });
    let drill = (format == Format::Html && !total.without_seal_key.is_empty()).then(|| {
        let line = |own: &Opening| row![&own.attempt, own.error.as_deref().unwrap_or("It unsealed.")];
        let attempts =
            Table::new(&[("Attempt", Prose), ("Result", Prose)], total.without_seal_key.iter().map(line));
        let method = "The key of a transit seal was deleted, on one node of the tested version. The store \
                      opened again when the key was put back.";
        Folded.titled(
            "The drill without the seal's key",
            group![Normal.text(method), attempts.layout(Layout::Findings)],
        )
    });
    Main.titled(TOTAL_LOSS, group![losses, way_out, drill])
}
