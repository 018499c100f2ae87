//! Two panels for one load on the timeline: the outcomes of its requests in each second, and their latency.

use super::Size;
use super::axis::{Area, latency_axis, number_axis};
use super::buckets::{Bucket, buckets};
use super::latency_limit::promised_p99_us;
use super::legend::Entry;
use super::palette::ColourRole;
use super::scale::{Linear, Log, apart, joined, ticks};
use super::svg::{Anchor, Label, Path, Style, Svg, bold_width, fitting_bold};
use crate::{notable, number_format};
use vaultquake_model::{ChartData, Outage, RunResult, Second, Series};

const TITLE: f64 = 18.0;
const THROUGHPUT: f64 = 56.0;
const BETWEEN: f64 = 14.0;
const LATENCY: f64 = 92.0;
const AFTER: f64 = 20.0;

pub const HEIGHT: f64 = TITLE + THROUGHPUT + BETWEEN + LATENCY + AFTER;

/// More points could not be told apart.
pub fn points_max(size: Size) -> usize {
    size.pick(260, 110)
}

/// Draws into `area`, which must have the height [`HEIGHT`]. `x` converts milliseconds on the run's clock to
/// pixels.
pub fn draw(
    svg: &mut Svg,
    area: Area,
    x: &Linear,
    size: Size,
    load: &Series,
    result: &RunResult,
    picture: &ChartData,
) {
    let points = buckets(&load.seconds, x.from, x.to, points_max(size));
    let top = area.top + TITLE;
    let title = fitting_bold(&load.name, area.right - 130.0);
    svg.text(0.0, area.top + 11.0, Label::new(Anchor::Start, ColourRole::Text).bold().size(12.0), &title);
    let throughput_area = Area { top, bottom: top + THROUGHPUT, ..area };
    svg.text(area.right, area.top + 11.0, Label::muted(Anchor::End), "requests per second");
    throughput(svg, throughput_area, x, &points);
    for outage in outages(result, &load.name) {
        gap(svg, throughput_area, x, outage);
    }
    let top = throughput_area.bottom + BETWEEN;
    let latency_area = Area { top, bottom: top + LATENCY, ..area };
    latency(svg, latency_area, x, &points, promised_p99_us(result, &load.name));
    let hatch = svg.hatch(ColourRole::Muted);
    let disturbed = picture.contaminated_ms.iter().map(|(from, to)| (x.clamped(*from), x.clamped(*to)));
    let mut marked = Path::default();
    for (start, end) in joined(disturbed) {
        marked.move_to(start, latency_area.top);
        for (x, y) in [(end, latency_area.top), (end, latency_area.bottom), (start, latency_area.bottom)] {
            marked.line_to(x, y);
        }
        marked.close();
    }
    svg.path(&marked, &Style::pattern(hatch).opacity(0.35));
    svg.text(
        area.right,
        latency_area.top - 3.0,
        Label::muted(Anchor::End).halo(),
        "latency, without refused requests",
    );
}

fn throughput(svg: &mut Svg, area: Area, x: &Linear, points: &[Bucket]) {
    let highest = points.iter().map(Bucket::total).fold(0.0, f64::max).max(1.0);
    let y = Linear { from: 0.0, to: highest * 1.06, start_px: area.bottom, end_px: area.top };
    number_axis(svg, area, &y, &ticks(0.0, highest, 2));
    let unknown = Style::pattern(svg.hatch(ColourRole::Unknown));
    svg.path(&steps(points, x, &y, Bucket::total), &Style::fill(ColourRole::Surface));
    svg.path(&steps(points, x, &y, Bucket::total), &unknown);
    svg.path(&steps(points, x, &y, |point| point.served + point.failed), &Style::fill(ColourRole::Failed));
    svg.path(&steps(points, x, &y, |point| point.served), &Style::fill(ColourRole::Ok));
}

/// The area under a stepped line. It ends at gaps without any request.
fn steps(points: &[Bucket], x: &Linear, y: &Linear, value: impl Fn(&Bucket) -> f64) -> Path {
    let mut path = Path::default();
    let mut open: Option<f64> = None;
    for (i, point) in points.iter().enumerate() {
        let height = value(point);
        let start = x.clamped(point.start_ms);
        let end = x.clamped(point.end_ms);
        if height <= 0.0 {
            close(&mut path, &mut open, y);
            continue;
        }
        if open.is_none() {
            path.move_to(start, y.at(0.0));
        }
        path.line_to(start, y.at(height));
        path.line_to(end, y.at(height));
        open = Some(end);
        if points.get(i + 1).is_none_or(|next| next.start_ms > point.end_ms + 1.0) {
            close(&mut path, &mut open, y);
        }
    }
    path
}

fn close(path: &mut Path, open: &mut Option<f64>, y: &Linear) {
    if let Some(end) = open.take() {
        path.line_to(end, y.at(0.0));
        path.close();
    }
}

fn outages<'a>(result: &'a RunResult, load: &str) -> Vec<&'a Outage> {
    let Some(load) = result.load.iter().find(|row| row.name == load) else { return Vec::new() };
    result.outages.iter().filter(|it| it.operation == load.operation && it.route == load.route).collect()
}

/// Marks an outage, and writes its length into the gap if there is room.
fn gap(svg: &mut Svg, area: Area, x: &Linear, outage: &Outage) {
    let start = x.clamped(outage.start_ms);
    let end = x.clamped(outage.end_ms);
    let at = area.top + 8.0;
    let line = Style::stroke(ColourRole::Text, 1.0);
    let length = number_format::duration(notable::length_ms(outage));
    let words = [format!("no success for {length}"), length];
    let Some(fitting) = words.iter().find(|candidate| bold_width(candidate) + 6.0 < end - start) else {
        return;
    };
    svg.line((start, at), (end, at), &line);
    svg.line((start, at - 3.0), (start, at + 3.0), &line);
    svg.line((end, at - 3.0), (end, at + 3.0), &line);
    let middle = (start + end) / 2.0;
    let width = bold_width(fitting) + 6.0;
    svg.rect(
        middle - width / 2.0,
        at + 4.0,
        width,
        15.0,
        &Style::fill(ColourRole::Surface).opacity(0.92).round(3.0),
    );
    svg.text(middle, at + 15.0, Label::new(Anchor::Middle, ColourRole::Text).bold(), fitting);
}

fn latency(svg: &mut Svg, area: Area, x: &Linear, points: &[Bucket], promised: Option<(f64, String)>) {
    let seen: Vec<&Bucket> =
        points.iter().filter(|point| point.total() > 0.0 && point.max_us > 0.0).collect();
    if seen.is_empty() {
        let middle = ((area.left + area.right) / 2.0, (area.top + area.bottom) / 2.0);
        svg.text(
            middle.0,
            middle.1,
            Label::muted(Anchor::Middle),
            "no request was served, so there is no latency",
        );
        return;
    }
    let mut low = seen.iter().map(|point| point.p50_us.max(1.0)).fold(f64::INFINITY, f64::min);
    let mut high = seen.iter().map(|point| point.max_us).fold(1.0, f64::max);
    if let Some((us, _)) = &promised {
        low = low.min(*us);
        high = high.max(*us);
    }
    let y = Log::covering(low, high, area.bottom, area.top);
    latency_axis(svg, area, &y);
    if let Some((us, _)) = &promised {
        let at = y.at(*us);
        svg.line((area.left, at), (area.right, at), &Style::stroke(ColourRole::Tail, 1.0).dashed("6 4"));
    }
    type Line = (&'static str, Style, ColourRole, fn(&Bucket) -> f64);
    let lines: [Line; 3] = [
        ("max", Style::stroke(ColourRole::Muted, 1.0).dashed("1.5 2.5"), ColourRole::Muted, |point| {
            point.max_us
        }),
        ("p50", Style::stroke(ColourRole::Median, 1.6), ColourRole::Median, |point| point.p50_us),
        ("p99", Style::stroke(ColourRole::Tail, 1.6), ColourRole::Tail, |point| point.p99_us),
    ];
    let mut ends = vec![];
    for (_, look, _, value) in &lines {
        svg.path(&line(points, x, &y, value), look);
        ends.push(seen.last().map_or(area.bottom, |last| y.at(value(last))));
    }
    for ((name, _, ink, _), at) in lines.iter().zip(apart(&ends, 11.0, area.top + 2.0, area.bottom)) {
        svg.text(area.right + 4.0, at + 4.0, Label::new(Anchor::Start, *ink), name);
    }
    if let Some((us, caption)) = promised {
        let at = y.at(us) - 4.0;
        svg.text(area.left + 4.0, at, Label::of_promise(), &caption);
    }
}

fn line(points: &[Bucket], x: &Linear, y: &Log, value: impl Fn(&Bucket) -> f64) -> Path {
    let mut path = Path::default();
    let mut previous_end: Option<f64> = None;
    for point in points {
        if point.total() <= 0.0 || point.max_us <= 0.0 {
            previous_end = None;
            continue;
        }
        let at = x.clamped((point.start_ms + point.end_ms) / 2.0);
        let height = y.at(value(point));
        match previous_end {
            Some(end) if point.start_ms <= end + 1.0 => path.line_to(at, height),
            _ => path.move_to(at, height),
        }
        previous_end = Some(point.end_ms);
    }
    path
}

/// The outcomes and marks that the chart contains.
pub fn legend(svg: &mut Svg, picture: &ChartData) -> Vec<Entry> {
    let any = |pick: fn(&Second) -> u64| {
        picture.series.iter().any(|series| series.seconds.iter().any(|second| pick(second) > 0))
    };
    let mut entries = vec![];
    if any(|second| second.served) {
        entries.push(Entry { look: Style::fill(ColourRole::Ok), words: "served" });
    }
    if any(|second| second.failed) {
        entries.push(Entry { look: Style::fill(ColourRole::Failed), words: "failed" });
    }
    if any(|second| second.unknown) {
        let look = Style::pattern(svg.hatch(ColourRole::Unknown)).outlined(ColourRole::Unknown, 1.0);
        entries.push(Entry { look, words: "unknown: may have taken effect" });
    }
    if !picture.contaminated_ms.is_empty() {
        let look = Style::pattern(svg.hatch(ColourRole::Muted)).outlined(ColourRole::Muted, 1.0);
        entries.push(Entry { look, words: "machine disturbed: latency not trusted" });
    }
    entries
}
