//! The timeline: phases, faults, roles of the nodes and all loads on one common time axis, so that effects
//! are below their causes.

use super::axis::{Area, grid};
use super::palette::ColourRole;
use super::scale::{Linear, joined, time_ticks_s};
use super::svg::{Anchor, Label, Style, Svg, bold_width, fitting, text_width};
use super::{Size, credentials, legend, load_panels, node_roles};
use crate::{labels, notable, number_format};
use vaultquake_model::{ChartData, FaultRow, RunResult};

const PHASES: f64 = 20.0;
const FAULT_LABEL: f64 = 15.0;
const FAULT_ROWS_MAX: usize = 4;
const AXIS: f64 = 36.0;
/// The labels and lines of more faults would hide the chart.
const LABELLED_FAULTS_MAX: usize = 24;

/// Whether the faults are only marked in one row.
pub fn is_crowded(result: &RunResult) -> bool {
    result.faults.len() > LABELLED_FAULTS_MAX
}

/// `None` if there is nothing to draw: no node, no load, or no time.
pub fn timeline(result: &RunResult, picture: &ChartData, size: Size) -> Option<String> {
    let (from_ms, to_ms) = span_ms(result, picture)?;
    if picture.lanes.is_empty() && picture.series.is_empty() {
        return None;
    }
    let width = size.width();
    let left = size.pick(62.0, 46.0);
    let right = width - size.pick(32.0, 28.0);
    let x = Linear { from: from_ms, to: to_ms, start_px: left, end_px: right };
    let labelled = if is_crowded(result) { &[] } else { &result.faults[..] };
    let placed = place_labels(labelled, &x, right);
    let rows = placed.iter().flatten().map(|(row, _)| row + 1).max().unwrap_or(is_crowded(result).into());
    let head = PHASES + rows as f64 * FAULT_LABEL + 8.0;
    let lanes_height = node_roles::height(picture) + 12.0;
    let held = credentials::lanes(result);
    let plots_bottom = head
        + lanes_height
        + held.len() as f64 * credentials::LANE
        + picture.series.len() as f64 * load_panels::HEIGHT;

    // The legend needs patterns before the height of the drawing is known, so it is first drawn on a scratch
    // canvas.
    let id = size.id("timeline");
    let entries = |svg: &mut Svg| {
        let mut entries = node_roles::legend(svg, picture);
        if !held.is_empty() {
            entries.extend(credentials::legend(svg));
        }
        entries.extend(load_panels::legend(svg, picture));
        entries
    };
    let legend_height = legend::height(&entries(&mut Svg::new(&id, 0.0, 0.0, "", "")), width);
    let height = plots_bottom + AXIS + legend_height;
    let mut svg = Svg::new(&id, width, height, "Timeline of the run", &description(result, picture));

    phases(&mut svg, result, &x, plots_bottom);
    let (unit, unit_s) = match to_ms {
        ..number_format::LONG_MS => ("seconds", 1.0),
        ..21_600e3 => ("minutes", 60.0),
        _ => ("hours", 3_600.0),
    };
    for tick in time_ticks_s(from_ms / 1e3, to_ms / 1e3, size.pick(12, 6)) {
        let at = x.at(tick * 1e3);
        svg.line((at, head), (at, plots_bottom), &grid());
        let text = number_format::three_digits(tick / unit_s);
        svg.text(at, plots_bottom + 14.0, Label::muted(Anchor::Middle), &text);
    }
    let middle = (left + right) / 2.0;
    let axis_label = Label::muted(Anchor::Middle);
    svg.text(middle, plots_bottom + 28.0, axis_label, &format!("{unit} since the run began"));
    if is_crowded(result) {
        fault_row(&mut svg, &result.faults, &x, head - 4.0);
    }
    for fault in labelled {
        band(&mut svg, fault, &x, head - 4.0, plots_bottom);
    }
    let area = Area { left, right, top: head, bottom: head + lanes_height };
    node_roles::draw(&mut svg, area, &x, picture);
    let mut top = area.bottom;
    for lane in &held {
        credentials::draw(&mut svg, top, &x, lane);
        top += credentials::LANE;
    }
    for load in &picture.series {
        let area = Area { left, right, top, bottom: top + load_panels::HEIGHT };
        load_panels::draw(&mut svg, area, &x, size, load, result, picture);
        top += load_panels::HEIGHT;
    }
    for (fault, slot) in labelled.iter().zip(&placed) {
        marks(&mut svg, fault, slot.as_ref(), &x, plots_bottom);
    }
    let entries = entries(&mut svg);
    legend::draw(&mut svg, &entries, 0.0, plots_bottom + AXIS, width);
    Some(svg.finish())
}

/// How many seconds one point of the chart covers, if more than one.
pub fn seconds_per_point(result: &RunResult, picture: &ChartData, size: Size) -> Option<usize> {
    let (from_ms, to_ms) = span_ms(result, picture)?;
    let seconds = ((to_ms - from_ms) / 1e3) as usize;
    let wide = super::buckets::seconds_per_bucket(seconds, load_panels::points_max(size));
    if wide > 1 { Some(wide) } else { None }
}

/// From the first to the last phase with load. Set-up and collection would only compress the rest.
fn span_ms(result: &RunResult, picture: &ChartData) -> Option<(f64, f64)> {
    let with_load =
        || result.phases.iter().filter(|phase| phase.phase != "setup" && phase.phase != "collect");
    let from = with_load().map(|phase| phase.start_ms).fold(f64::INFINITY, f64::min);
    let to = with_load().map(|phase| phase.end_ms).fold(0.0, f64::max);
    let (from, to) = if from < to { (from, to) } else { (0.0, picture.end_ms.max(result.duration_ms)) };
    if from.is_finite() && to.is_finite() && to > from { Some((from, to)) } else { None }
}

fn phases(svg: &mut Svg, result: &RunResult, x: &Linear, bottom: f64) {
    for phase in &result.phases {
        let start = x.clamped(phase.start_ms);
        let end = x.clamped(phase.end_ms);
        if end - start < 1.0 {
            continue;
        }
        svg.rect(
            start + 0.5,
            0.0,
            end - start - 1.0,
            PHASES - 4.0,
            &Style::fill(ColourRole::Line).round(2.0),
        );
        svg.line((start, 0.0), (start, bottom), &Style::stroke(ColourRole::Line, 1.5));
        if text_width(&phase.phase) + 6.0 < end - start {
            let label = Label::new(Anchor::Middle, ColourRole::Text);
            svg.text((start + end) / 2.0, 12.0, label, &phase.phase);
        }
    }
}

/// The row of each fault's label, and whether it is left of its line. `None` if no row is free.
fn place_labels(faults: &[FaultRow], x: &Linear, right: f64) -> Vec<Option<(usize, Anchor)>> {
    let mut taken: Vec<Vec<(f64, f64)>> = vec![];
    let mut placed = vec![];
    for fault in faults {
        let at = x.clamped(fault.applied_ms.unwrap_or(fault.requested_ms));
        let width = bold_width(&label(fault)) + 10.0;
        let anchor = if at + width > right { Anchor::End } else { Anchor::Start };
        let span = if anchor == Anchor::End { (at - width, at) } else { (at, at + width) };
        let row = (0..FAULT_ROWS_MAX).find(|row| {
            taken.get(*row).is_none_or(|spans| spans.iter().all(|other| span.1 < other.0 || span.0 > other.1))
        });
        if let Some(row) = row {
            taken.resize(taken.len().max(row + 1), vec![]);
            taken[row].push(span);
        }
        placed.push(row.map(|row| (row, anchor)));
    }
    placed
}

fn label(fault: &FaultRow) -> String {
    let what = fitting(&labels::fault_label(fault), 200.0);
    if fault.applied_ms.is_some() { what } else { format!("{what}: not applied") }
}

fn fault_row(svg: &mut Svg, faults: &[FaultRow], x: &Linear, bottom: f64) {
    svg.text(x.start_px - 6.0, bottom - 1.0, Label::muted(Anchor::End), "faults");
    for (went_wrong, ink, height) in [(false, ColourRole::Fault, 8.0), (true, ColourRole::Failed, 18.0)] {
        let of_kind = faults.iter().filter(|fault| notable::went_wrong(fault) == went_wrong);
        let spans = of_kind.map(|fault| {
            let at = x.clamped(fault.requested_ms);
            (at, x.clamped(fault.healed_ms.unwrap_or(0.0)).max(at + if went_wrong { 2.0 } else { 1.0 }))
        });
        for (start, end) in joined(spans) {
            svg.rect(start, bottom - height, end - start, height, &Style::fill(ink));
        }
    }
}

/// From its effect to its heal. A fault without a heal reaches to the end.
fn band(svg: &mut Svg, fault: &FaultRow, x: &Linear, top: f64, bottom: f64) {
    let Some(applied_ms) = fault.applied_ms else { return };
    if fault.kind.is_one_shot() {
        return;
    }
    let start = x.clamped(applied_ms);
    let end = x.clamped(fault.healed_ms.unwrap_or(x.to));
    svg.rect(start, top, end - start, bottom - top, &Style::fill(ColourRole::Fault).opacity(0.13));
}

fn marks(svg: &mut Svg, fault: &FaultRow, slot: Option<&(usize, Anchor)>, x: &Linear, bottom: f64) {
    let at = x.clamped(fault.applied_ms.unwrap_or(fault.requested_ms));
    let row = slot.map_or(0, |(row, _)| *row);
    let label_top = PHASES + row as f64 * FAULT_LABEL;
    let line = Style::stroke(ColourRole::Fault, 1.3);
    let line = if fault.applied_ms.is_some() { line } else { line.dashed("2 3") };
    svg.line((at, label_top), (at, bottom), &line);
    if fault.applied_ms.is_some()
        && !fault.kind.is_one_shot()
        && let Some(healed_ms) = fault.healed_ms
    {
        let at = x.clamped(healed_ms);
        svg.line((at, label_top), (at, bottom), &Style::stroke(ColourRole::Fault, 1.0).dashed("4 3"));
        let free = at + text_width("healed") + 8.0 < x.end_px;
        if slot.is_some() && free && at - x.clamped(fault.requested_ms) > bold_width(&label(fault)) + 8.0 {
            svg.text(at + 4.0, label_top + 10.0, Label::muted(Anchor::Start).halo(), "healed");
        }
    }
    if let Some((_, anchor)) = slot {
        let shift = if *anchor == Anchor::End { -4.0 } else { 4.0 };
        let caption = label(fault);
        svg.text(at + shift, label_top + 10.0, Label::new(*anchor, ColourRole::Text).bold().halo(), &caption);
    }
}

fn description(result: &RunResult, picture: &ChartData) -> String {
    let faults: Vec<String> = result
        .faults
        .iter()
        .take(10)
        .map(|fault| match (fault.applied_ms, fault.healed_ms) {
            (Some(applied), Some(healed)) => {
                format!(
                    "{} from {} to {}",
                    label(fault),
                    number_format::moment(applied),
                    number_format::moment(healed)
                )
            }
            (Some(applied), None) => format!("{} at {}", label(fault), number_format::moment(applied)),
            (None, _) => label(fault),
        })
        .collect();
    let faults = if faults.is_empty() { "no fault".to_owned() } else { faults.join(", ") };
    format!(
        "Roles of {}, requests per second and latency of {} over time. Faults: {faults}.",
        number_format::counted(picture.lanes.len() as u64, "node"),
        number_format::counted(picture.series.len() as u64, "load"),
    )
}
