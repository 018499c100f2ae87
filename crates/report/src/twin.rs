//! The lines that name the tested cluster, and say what was the user's. Plans and results show them alike.

use crate::document::ParagraphKind::Hanging;
use crate::document::Style::Strong;
use crate::document::{self, Block, each};
use vaultquake_model::Provenance;

pub fn twin_lines(twin: Option<&Provenance>) -> Block {
    let lines = twin.map(Provenance::lines).unwrap_or_default();
    each(lines, |(label, text)| Hanging.text(Strong.text(format!("{label}:")) + format!(" {text}")))
}

pub fn twin_terminal(twin: &Provenance, colour: bool) -> String {
    document::terminal::render(&twin_lines(Some(twin)), colour)
}
