//! The names of rows and verdicts as text of a document.

use crate::document::{Style, Text};
use crate::labels::title;
use vaultquake_model::Verdict;

/// The id of an expectation of the scenario's own is already a title, and is not repeated.
pub fn title_with_id(id: &str) -> Text {
    if title(id) == id { id.into() } else { Text::from(title(id)) + " " + Style::Code.text(id) }
}

pub fn badge_style(verdict: Verdict, decides: bool) -> Style {
    if decides { Style::Badge(verdict) } else { Style::QuietBadge(verdict) }
}

/// A verdict on a page. Its sign makes it readable without colour.
pub fn badge(verdict: Verdict, decides: bool) -> Text {
    badge_style(verdict, decides).text(match verdict {
        Verdict::Pass => "✓ pass",
        Verdict::Fail => "✕ fail",
        Verdict::Inconclusive => "? inconclusive",
    })
}
