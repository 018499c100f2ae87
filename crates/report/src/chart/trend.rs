//! One metric over many runs: a point for each run, in front of the range of the earlier ones.

use super::palette::ColourRole;
use super::svg::{Path, Style, Svg};
use vaultquake_model::{FigureTrend, Verdict};

const WIDTH: f64 = 170.0;
const HEIGHT: f64 = 32.0;
const MARGIN: f64 = 5.0;

/// Small enough for a table cell.
pub fn trend_line(id: &str, trend: &FigureTrend) -> String {
    let FigureTrend { points, band, unit, .. } = trend;
    let description = format!("{} runs in the order of time, in {unit}", points.len());
    let mut svg = Svg::new(id, WIDTH, HEIGHT, &trend.id, &description);
    let values =
        points.iter().map(|point| point.value).chain(band.iter().flat_map(|band| [band.low, band.high]));
    let (low, high) = values
        .fold((f64::INFINITY, f64::NEG_INFINITY), |(low, high), value| (low.min(value), high.max(value)));
    let x = |index: usize| match points.len() {
        1 => WIDTH / 2.0,
        many => MARGIN + (WIDTH - 2.0 * MARGIN) * index as f64 / (many - 1) as f64,
    };
    let y = |value: f64| match high - low {
        span if span > 0.0 => HEIGHT - MARGIN - (HEIGHT - 2.0 * MARGIN) * (value - low) / span,
        _ => HEIGHT / 2.0,
    };
    if let Some(band) = band {
        let top = y(band.high);
        let bottom = y(band.low);
        svg.rect(0.0, top, WIDTH, (bottom - top).max(1.0), &Style::fill(ColourRole::Standby).opacity(0.6));
    }
    let path = Path::through(points.iter().enumerate().map(|(index, point)| (x(index), y(point.value))));
    svg.path(&path, &Style::stroke(ColourRole::Median, 1.5));
    for (index, point) in points.iter().enumerate() {
        let ink = match point.verdict {
            Verdict::Pass => ColourRole::Pass,
            Verdict::Fail => ColourRole::Fail,
            Verdict::Inconclusive => ColourRole::Inconclusive,
        };
        let radius = if index + 1 == points.len() { 4.0 } else { 2.5 };
        // A ring marks a value that does not count and is not part of the range.
        let look = if point.counts { Style::fill(ink) } else { Style::stroke(ink, 1.5) };
        svg.circle(x(index), y(point.value), radius, &look);
    }
    svg.finish()
}
