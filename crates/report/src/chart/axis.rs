//! What charts with axes share: the area of the plot, grid lines and labels.

use super::palette::ColourRole;
use super::scale::{Linear, Log};
use super::svg::{Anchor, Label, Style, Svg};
use crate::number_format;

/// The area of a plot, in pixels.
#[derive(Clone, Copy)]
pub struct Area {
    pub left: f64,
    pub right: f64,
    pub top: f64,
    pub bottom: f64,
}

pub fn grid() -> Style {
    Style::stroke(ColourRole::Line, 1.0)
}

/// Grid lines and latency labels (`1 ms`, `10 s`) at the left; values in microseconds.
pub fn latency_axis(svg: &mut Svg, area: Area, y: &Log) {
    for tick in y.ticks() {
        let at = y.at(tick);
        svg.line((area.left, at), (area.right, at), &grid());
        svg.text(area.left - 6.0, at + 4.0, Label::muted(Anchor::End), &latency_label(tick));
    }
}

/// Grid lines and plain numbers at the left.
pub fn number_axis(svg: &mut Svg, area: Area, y: &Linear, ticks: &[f64]) {
    for tick in ticks {
        let at = y.at(*tick);
        svg.line((area.left, at), (area.right, at), &grid());
        let text = number_format::three_digits(*tick);
        svg.text(area.left - 6.0, at + 4.0, Label::muted(Anchor::End), &text);
    }
}

fn latency_label(us: f64) -> String {
    if us < 1e3 {
        format!("{} µs", number_format::three_digits(us))
    } else if us < 1e6 {
        format!("{} ms", number_format::three_digits(us / 1e3))
    } else {
        format!("{} s", number_format::three_digits(us / 1e6))
    }
}
