//! The lines that name the tested cluster, and say what was the user's. Plans and results show them alike.

use crate::document::ParagraphKind::Hanging;
use crate::document::Style::Strong;
use crate::document::{Block, Format, each, with_code};
use vaultquake_model::Provenance;

pub fn twin_lines(twin: Option<&Provenance>, format: Format) -> Block {
    let lines = twin.map(Provenance::lines).unwrap_or_default();
    each(lines, |(label, text)| {
        Hanging.text(Strong.text(format!("{label}:")) + " " + with_code(&text, format))
    })
}
