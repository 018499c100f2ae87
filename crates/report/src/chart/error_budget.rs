//! The share of a month's error budget that one run used, as a bar.

use super::Size;
use super::palette::ColourRole;
use super::svg::{Anchor, Label, Style, Svg};
use crate::number_format;
use vaultquake_model::Budget;

const BAR_TOP: f64 = 20.0;
const BAR: f64 = 18.0;

/// If the share is above 100 %, the whole bar has the colour of failures.
pub fn budget(budget: &Budget, size: Size) -> String {
    let width = size.width();
    let share = budget.burned_share_percent;
    let burned = format!("{} of the month's budget burned", number_format::percent(share));
    let mut svg =
        Svg::new(&size.id("budget"), width, BAR_TOP + BAR + 20.0, "Error budget of a month", &burned);
    let end = width - 2.0;
    svg.rect(1.0, BAR_TOP, end - 1.0, BAR, &Style::fill(ColourRole::Standby).round(3.0));
    let part = (share / 100.0).clamp(0.0, 1.0) * (end - 1.0);
    let ink = if share > 100.0 { ColourRole::Failed } else { ColourRole::Unknown };
    if part > 0.0 {
        svg.rect(1.0, BAR_TOP, part.max(2.0), BAR, &Style::fill(ink).round(3.0));
    }
    svg.text(1.0, BAR_TOP - 6.0, Label::new(Anchor::Start, ColourRole::Text).bold(), &burned);
    let below = BAR_TOP + BAR + 14.0;
    svg.text(1.0, below, Label::muted(Anchor::Start), "0");
    let whole = number_format::duration(budget.month_budget_ms);
    svg.text(end, below, Label::muted(Anchor::End), &format!("{whole} a month"));
    svg.finish()
}
