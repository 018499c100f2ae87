//! Where a month's error budget goes: one bar for each kind of event, against a line for the budget.

use super::Size;
use super::palette::ColourRole;
use super::svg::{Anchor, Label, Style, Svg, fitting};
use crate::number_format::coarse_duration;

const TOP: f64 = 22.0;
const ROW: f64 = 20.0;
const BAR: f64 = 12.0;
const VALUE_WIDTH: f64 = 58.0;

pub struct BudgetShare {
    pub name: String,
    pub ms: f64,
    pub needs_person: bool,
}

/// The wide chart and the narrow one. The first bar is the sum of the others.
pub fn budget_shares(shares: &[BudgetShare], budget_ms: f64) -> [String; 2] {
    [Size::Wide, Size::Narrow].map(|size| draw(shares, budget_ms, size))
}

fn draw(shares: &[BudgetShare], budget_ms: f64, size: Size) -> String {
    let total_ms: f64 = shares.iter().map(|share| share.ms).sum();
    let budget = format!("budget: {}", coarse_duration(budget_ms));
    let description = format!("{} a month are expected; {budget}", coarse_duration(total_ms));
    let height = TOP + ROW * (shares.len() + 1) as f64;
    let mut svg = Svg::new(&size.id("shares"), size.width(), height, "Where the budget goes", &description);
    let left = size.pick(170.0, 130.0);
    let x = |ms: f64| left + ms / total_ms.max(budget_ms).max(1.0) * (size.width() - left - VALUE_WIDTH);
    let colour = |share: &BudgetShare| if share.needs_person { ColourRole::Failed } else { ColourRole::Ok };

    let mut from_ms = 0.0;
    for share in shares {
        svg.rect(x(from_ms), TOP, x(from_ms + share.ms) - x(from_ms), BAR, &Style::fill(colour(share)));
        from_ms += share.ms;
    }
    svg.line(
        (x(budget_ms), TOP - 5.0),
        (x(budget_ms), height),
        &Style::stroke(ColourRole::Text, 1.0).dashed("3 3"),
    );
    let anchor = if x(budget_ms) > size.width() / 2.0 { Anchor::End } else { Anchor::Middle };
    svg.text(x(budget_ms), TOP - 9.0, Label::new(anchor, ColourRole::Text), &budget);

    let label = Label::new(Anchor::Start, ColourRole::Text);
    svg.text(0.0, TOP + BAR - 2.0, label.bold(), "Expected a month");
    svg.text(x(total_ms) + 5.0, TOP + BAR - 2.0, label.bold().halo(), &coarse_duration(total_ms));
    for (row, share) in (1..).zip(shares) {
        let top = TOP + ROW * f64::from(row);
        svg.text(0.0, top + BAR - 2.0, label, &fitting(&share.name, left - 4.0));
        svg.rect(left, top, (x(share.ms) - left).max(1.5), BAR, &Style::fill(colour(share)));
        svg.text(x(share.ms) + 6.0, top + BAR - 2.0, label.halo(), &coarse_duration(share.ms));
    }
    svg.finish()
}
