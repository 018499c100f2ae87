//! One gauge over the run, with a line for each node. It is small enough for a phone, so it has one size.

use super::axis::{Area, grid, number_axis};
use super::palette::ColourRole;
use super::scale::{Linear, ticks, time_ticks_s};
use super::svg::{Anchor, Label, Path, Style, Svg, fitting_names};
use crate::number_format;
use vaultquake_model::GrowthSeries;

const WIDTH: f64 = 400.0;
const HEIGHT: f64 = 170.0;
const PLOT: Area = Area { left: 50.0, right: WIDTH - 12.0, top: 26.0, bottom: HEIGHT - 20.0 };
/// Dashes tell the nodes apart without colour.
const LOOKS: [(ColourRole, &str); 5] = [
    (ColourRole::Median, "none"),
    (ColourRole::Failed, "6 2"),
    (ColourRole::Tail, "2 2"),
    (ColourRole::Active, "8 2 2 2"),
    (ColourRole::Unknown, "4 4"),
];

/// The series are those of one gauge, and not empty.
pub fn growth(id: &str, series: &[&GrowthSeries], step_ms: f64) -> String {
    let gauge = series[0].gauge;
    let highest =
        series.iter().flat_map(|series| series.points.iter().flatten()).max().map_or(1, |max| (*max).max(1));
    let (per_unit, unit) = match highest {
        _ if !gauge.is_in_bytes() => (1.0, ""),
        ..0x8000_0000 => (f64::from(1 << 20), "MiB"),
        _ => (f64::from(1 << 30), "GiB"),
    };
    let description =
        format!("up to {}; the list below has the trend of each node", gauge.amount(highest as f64));
    let mut svg = Svg::new(id, WIDTH, HEIGHT, gauge.words(), &description);
    let end_s = series[0].points.len() as f64 * step_ms / 1e3;
    let x = Linear { from: 0.0, to: end_s, start_px: PLOT.left, end_px: PLOT.right };
    let y =
        Linear { from: 0.0, to: highest as f64 / per_unit * 1.1, start_px: PLOT.bottom, end_px: PLOT.top };
    number_axis(&mut svg, PLOT, &y, &ticks(0.0, y.to, 4));
    svg.text(PLOT.left - 6.0, 14.0, Label::muted(Anchor::End), unit);
    for tick in time_ticks_s(0.0, end_s, 5).into_iter().filter(|tick| *tick > 0.0) {
        let at = x.at(tick);
        svg.line((at, PLOT.top), (at, PLOT.bottom), &grid());
        let label =
            Label::new(if at > WIDTH - 30.0 { Anchor::End } else { Anchor::Middle }, ColourRole::Muted);
        svg.text(at, PLOT.bottom + 14.0, label, &number_format::duration(tick * 1e3));
    }
    let room = ((PLOT.right - PLOT.left) / series.len() as f64).min(120.0);
    let names: Vec<&str> =
        series.iter().map(|it| it.node.as_ref().map_or("active node", |node| node.as_str())).collect();
    for (index, (series, name)) in series.iter().zip(fitting_names(&names, room - 26.0)).enumerate() {
        let (ink, dash) = LOOKS[index % LOOKS.len()];
        let look = Style::stroke(ink, 1.6).dashed(dash);
        let left = PLOT.left + room * index as f64;
        svg.line((left, 10.0), (left + 18.0, 10.0), &look);
        svg.text(left + 22.0, 14.0, Label::new(Anchor::Start, ink), &name);
        let points = series.points.iter().enumerate().filter_map(|(step, value)| {
            Some((x.at((step as f64 + 0.5) * step_ms / 1e3), y.at((*value)? as f64 / per_unit)))
        });
        if let Some((x, y)) = points.clone().next() {
            svg.circle(x, y, 2.0, &Style::fill(ink));
        }
        svg.path(&Path::through(points), &look);
    }
    svg.finish()
}
