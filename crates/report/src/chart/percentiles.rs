//! Percentile curves of one load: latency on a logarithmic scale, percentiles spaced by nines, and one line
//! for each phase.

use super::Size;
use super::axis::{Area, grid, latency_axis};
use super::latency_limit::promised_p99_us;
use super::palette::ColourRole;
use super::scale::{Linear, Log, apart};
use super::svg::{Anchor, Label, Path, Style, Svg};
use crate::result_rows::grouped;
use vaultquake_model::{ChartData, PercentileCurve, RunResult};

const HEIGHT: f64 = 250.0;
/// The axis ends at five nines.
const NINES_MAX: f64 = 5.0;

/// One drawing for each load with a curve, and the name of the load. The wide version fits next to another
/// one.
pub fn percentiles(result: &RunResult, picture: &ChartData, size: Size) -> Vec<(String, String)> {
    let drawable = picture.percentile_curves.iter().filter(|curve| !points(curve).is_empty());
    let loads = grouped(drawable, |curve| &curve.name).into_iter().enumerate();
    loads.map(|(i, (name, _))| (name.to_owned(), drawing(i, name, result, picture, size))).collect()
}

fn drawing(index: usize, name: &str, result: &RunResult, picture: &ChartData, size: Size) -> String {
    let curves: Vec<&PercentileCurve> = ["steady", "fault", "recovery", "all"]
        .iter()
        .filter_map(|phase| {
            picture.percentile_curves.iter().find(|curve| curve.name == name && curve.phase == *phase)
        })
        .filter(|curve| !points(curve).is_empty())
        .collect();
    // The curve of the whole run adds nothing to those of its phases.
    let curves: Vec<&PercentileCurve> = match curves.as_slice() {
        [only] => vec![*only],
        several => several.iter().copied().filter(|curve| curve.phase != "all").collect(),
    };
    let id = format!("{}-{index}", size.id("percentiles"));
    let width = size.pick(430.0, Size::Narrow.width());
    let title = format!("Latency percentiles of {name}");
    let mut svg =
        Svg::new(&id, width, HEIGHT, &title, "Latency at growing percentiles, one line for each phase.");
    let area = Area { left: 52.0, right: width - 62.0, top: 10.0, bottom: HEIGHT - 36.0 };
    let promised = promised_p99_us(result, name);
    let all = || curves.iter().flat_map(|curve| points(curve)).map(|(_, us)| us);
    let low = all().fold(f64::INFINITY, f64::min);
    let high = all().fold(0.0, f64::max).max(promised.as_ref().map_or(0.0, |(us, _)| *us));
    let y = Log::covering(low, high, area.bottom, area.top);
    latency_axis(&mut svg, area, &y);
    let last = curves.iter().flat_map(|curve| points(curve)).map(|(nines, _)| nines).fold(2.0, f64::max);
    let x = Linear { from: 0.0, to: last.min(NINES_MAX), start_px: area.left, end_px: area.right };
    percentile_axis(&mut svg, area, &x);
    let mut ends = vec![];
    for curve in &curves {
        let line: Vec<_> =
            points(curve).into_iter().map(|(nines, us)| (x.clamped(nines), y.at(us))).collect();
        let end = line.last().copied().unwrap_or((area.right, area.bottom));
        svg.path(&Path::through(line), &look(&curve.phase).0);
        svg.circle(end.0, end.1, 2.4, &Style::fill(look(&curve.phase).1));
        ends.push(end);
    }
    if let Some((us, caption)) = promised {
        let at = x.at(2.0);
        let height = y.at(us);
        svg.line((area.left, height), (at, height), &Style::stroke(ColourRole::Tail, 1.0).dashed("6 4"));
        svg.circle(at, height, 3.5, &Style::fill(ColourRole::Surface).outlined(ColourRole::Tail, 1.6));
        svg.text(area.left + 4.0, height - 5.0, Label::of_promise(), &caption);
    }
    let heights: Vec<f64> = ends.iter().map(|(_, height)| *height).collect();
    for (curve, height) in curves.iter().zip(apart(&heights, 13.0, area.top, area.bottom)) {
        svg.text(
            area.right + 6.0,
            height + 4.0,
            Label::new(Anchor::Start, look(&curve.phase).1).bold(),
            &curve.phase,
        );
    }
    svg.finish()
}

fn percentile_axis(svg: &mut Svg, area: Area, x: &Linear) {
    for (nines, text) in [
        (0.0, "0"),
        (std::f64::consts::LOG10_2, "50"),
        (1.0, "90"),
        (2.0, "99"),
        (3.0, "99.9"),
        (4.0, "99.99"),
        (5.0, "99.999"),
    ] {
        if nines <= x.to + 1e-6 {
            let at = x.at(nines);
            svg.line((at, area.top), (at, area.bottom), &grid());
            svg.text(at, area.bottom + 14.0, Label::muted(Anchor::Middle), text);
        }
    }
    let middle = (area.left + area.right) / 2.0;
    svg.text(middle, area.bottom + 29.0, Label::muted(Anchor::Middle), "percentile");
}

fn look(phase: &str) -> (Style, ColourRole) {
    match phase {
        "fault" => (Style::stroke(ColourRole::Failed, 1.8).dashed("7 3"), ColourRole::Failed),
        "recovery" => (Style::stroke(ColourRole::Active, 1.8).dashed("2 2.5"), ColourRole::Active),
        _ => (Style::stroke(ColourRole::Median, 2.0), ColourRole::Median),
    }
}

/// Nines and µs of a curve: 90 % is one nine, 99 % is two. Higher percentiles than the axis shows are at its
/// end.
fn points(curve: &PercentileCurve) -> Vec<(f64, f64)> {
    let mut points: Vec<(f64, f64)> = vec![];
    for (percentile, us) in &curve.points {
        let beyond = 1.0 - percentile / 100.0;
        let nines = if beyond > 0.0 { (-beyond.log10()).min(NINES_MAX) } else { NINES_MAX };
        // 100 % has no position on this scale. It ends the line above the last percentile before it.
        let at_end = *percentile >= 100.0;
        let nines = if at_end { points.last().map_or(nines, |(last, _)| *last) } else { nines };
        if nines.is_finite() && nines >= 0.0 && *us > 0 {
            points.push((nines, *us as f64));
        }
    }
    points
}
