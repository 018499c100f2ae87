//! The tokens and leases of applications over time, with one lane for each path that issues them.

use super::legend::Entry;
use super::palette::ColourRole;
use super::scale::{Linear, joined};
use super::svg::{Anchor, Label, Style, Svg, fitting_bold};
use vaultquake_model::{CredentialLane, RunResult};

pub const LANE: f64 = 40.0;
const TITLE: f64 = 15.0;
const BAR: f64 = 14.0;

pub fn lanes(result: &RunResult) -> Vec<&CredentialLane> {
    result.invariants.iter().flat_map(|row| &row.metrics).flat_map(|metrics| &metrics.credentials).collect()
}

pub fn legend(svg: &mut Svg) -> [Entry; 5] {
    [
        (Style::fill(ColourRole::PassTint).outlined(ColourRole::Pass, 0.6), "valid"),
        (Style::pattern(svg.hatch(ColourRole::Unknown)), "none valid"),
        (Style::fill(ColourRole::Text), "issued"),
        (Style::fill(ColourRole::Pass), "renewed"),
        (Style::fill(ColourRole::Fail), "renewal failed"),
    ]
    .map(|(look, caption)| Entry { look, words: caption })
}

pub fn draw(svg: &mut Svg, top: f64, x: &Linear, lane: &CredentialLane) {
    let title = format!("{}: {}s from {}", lane.application, lane.kind.name(), lane.source);
    let label = Label::new(Anchor::Start, ColourRole::Text).bold().halo();
    svg.text(x.start_px, top + 10.0, label, &fitting_bold(&title, x.end_px - x.start_px));
    let spans = |ms: &[(f64, f64)]| {
        ms.iter().map(|(from, to)| (x.clamped(*from), x.clamped(*to))).collect::<Vec<_>>()
    };
    let marks = |ms: &[f64], half: f64| {
        ms.iter().map(|ms| (x.clamped(*ms) - half, x.clamped(*ms) + half)).collect::<Vec<_>>()
    };
    let issued_ms: Vec<_> = lane.held_ms.iter().map(|(from, _)| *from).collect();
    // In the order of the legend. The marks differ in their height too, for pages without colour.
    let layers = [
        (spans(&lane.held_ms), 0.0, BAR),
        (spans(&lane.lapses_ms), 0.0, BAR),
        (marks(&issued_ms, 1.0), 0.0, BAR),
        (marks(&lane.renewed_ms, 1.0), 4.0, BAR - 8.0),
        (marks(&lane.failed_ms, 3.0), BAR + 1.0, 6.0),
    ];
    for ((mut spans, offset, height), entry) in layers.into_iter().zip(legend(svg)) {
        spans.sort_by(|a, b| a.0.total_cmp(&b.0));
        for (start, end) in joined(spans.into_iter()) {
            svg.rect(start, top + TITLE + offset, end - start, height, &entry.look);
        }
    }
}
