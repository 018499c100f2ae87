//! The phases of a failover: one bar from the fault to full redundancy, with a mark and a name for each step.
//! Unknown steps are only in the table.

use super::Size;
use super::palette::ColourRole;
use super::scale::{Linear, ticks};
use super::svg::{Anchor, Label, Style, Svg, text_width};
use crate::number_format;
use vaultquake_model::Failover;

const BAR: f64 = 30.0;
const ROW: f64 = 18.0;
const TOP: f64 = 20.0;
const REDUNDANT: &str = "every voter healthy";
/// If redundancy takes this many times longer than the first write, a common scale would hide the failover.
const FAR: f64 = 6.0;

/// A step of the failover: its name, and its time in milliseconds after the fault.
struct Step {
    caption: &'static str,
    short: &'static str,
    ms: f64,
    ink: ColourRole,
}

/// `None` if no step is known. `index` keeps the ids of several drawings apart.
pub fn anatomy(failover: &Failover, index: usize, size: Size) -> Option<String> {
    let mut steps = steps(failover);
    let mut end_ms = steps.iter().map(|step| step.ms).fold(0.0, f64::max);
    if end_ms <= 0.0 {
        return None;
    }
    let beyond_ms = redundant_beyond_ms(failover);
    if beyond_ms.is_some() {
        steps.retain(|step| step.caption != REDUNDANT);
        end_ms = steps.iter().map(|step| step.ms).fold(0.0, f64::max) * 1.6;
    }
    let width = size.width();
    let axis_top = TOP + BAR + 8.0 + steps.len() as f64 * ROW + 6.0;
    let title = format!("Failover after {}", failover.fault);
    let words: Vec<String> = steps
        .iter()
        .map(|step| format!("{} {}", size.pick(step.caption, step.short), number_format::elapsed(step.ms)))
        .collect();
    let description = format!("From the fault: {}.", words.join(", "));
    let mut svg =
        Svg::new(&format!("{}-{index}", size.id("anatomy")), width, axis_top + 36.0, &title, &description);
    let x = Linear { from: 0.0, to: end_ms * 1.02, start_px: 6.0, end_px: width - 12.0 };

    segments(&mut svg, failover, &x, end_ms, beyond_ms);
    // The earliest step has the lowest label, so that no later line crosses it.
    for (i, step) in steps.iter().enumerate() {
        let y = TOP + BAR + 8.0 + (steps.len() - i) as f64 * ROW - 5.0;
        let at = x.at(step.ms);
        svg.line((at, TOP - 4.0), (at, y), &Style::stroke(step.ink, 1.3));
        svg.circle(at, y, 3.0, &Style::fill(step.ink));
        let text = &words[i];
        let fits = at + 10.0 + text_width(text) <= width;
        let anchor = if fits || at < width / 2.0 { Anchor::Start } else { Anchor::End };
        let shift = if anchor == Anchor::End { -8.0 } else { 8.0 };
        svg.text(at + shift, y + 4.0, Label::new(anchor, ColourRole::Text).halo(), text);
    }
    svg.line((x.start_px, axis_top), (x.end_px, axis_top), &Style::stroke(ColourRole::Line, 1.0));
    for tick in ticks(0.0, end_ms / 1e3, size.pick(12, 5)) {
        let at = x.at(tick * 1e3);
        svg.line((at, axis_top), (at, axis_top + 4.0), &Style::stroke(ColourRole::Muted, 1.0));
        svg.text(at, axis_top + 16.0, Label::muted(Anchor::Middle), &number_format::three_digits(tick));
    }
    let label = Label::muted(Anchor::Middle);
    svg.text(width / 2.0, axis_top + 31.0, label, "seconds since the fault took effect");
    Some(svg.finish())
}

fn steps(failover: &Failover) -> Vec<Step> {
    let phases = &failover.phases_ms;
    let mut steps: Vec<Step> = [
        ("first error", "first error", phases.first_error, ColourRole::Failed),
        ("first read", "first read", phases.first_read, ColourRole::Median),
        ("new leader elected", "elected", phases.elected, ColourRole::Muted),
        ("seen active", "active", phases.active, ColourRole::Muted),
        ("ready, by the server's own log", "log: ready", failover.log_ready_ms, ColourRole::Muted),
        ("first write", "first write", phases.first_write, ColourRole::Active),
        (REDUNDANT, "all healthy", phases.redundant, ColourRole::Active),
    ]
    .into_iter()
    .filter_map(|(caption, short, ms, ink)| {
        ms.filter(|ms| ms.is_finite()).map(|ms| Step { caption, short, ms: ms.max(0.0), ink })
    })
    .collect();
    steps.sort_by(|a, b| a.ms.total_cmp(&b.ms));
    steps
}

/// When redundancy was full again, if that is too late for the common scale.
fn redundant_beyond_ms(failover: &Failover) -> Option<f64> {
    let write_ms = failover.phases_ms.first_write?;
    let redundant_ms = failover.phases_ms.redundant?;
    if write_ms > 0.0 && redundant_ms.is_finite() && redundant_ms > write_ms * FAR {
        Some(redundant_ms)
    } else {
        None
    }
}

/// The parts of the bar: no leader, the new leader takes over, until the first write, and service without
/// redundancy.
fn segments(svg: &mut Svg, failover: &Failover, x: &Linear, end_ms: f64, beyond_ms: Option<f64>) {
    let phases = &failover.phases_ms;
    let mut from_ms = 0.0;
    let mut parts: Vec<(f64, f64, Style, String, Label)> = vec![];
    let on = |ink| Label::new(Anchor::Middle, ink);
    // If the time of the election is unknown, the first two parts cannot be separated.
    let taking_over = match phases.elected {
        Some(_) => (Style::fill(ColourRole::Unknown), "taking over"),
        None => (Style::fill(ColourRole::Failed), "no leader"),
    };
    let cuts = [
        (phases.elected, Style::fill(ColourRole::Failed), "no leader"),
        (phases.active, taking_over.0, taking_over.1),
        (phases.first_write, Style::fill(ColourRole::Ok), "to first write"),
    ];
    for (to_ms, look, caption) in cuts {
        if let Some(to_ms) = to_ms.filter(|to_ms| *to_ms > from_ms) {
            let caption = format!("{caption}, {}", number_format::duration(to_ms - from_ms));
            parts.push((from_ms, to_ms, look, caption, on(ColourRole::Surface).bold()));
            from_ms = to_ms;
        }
    }
    let without_redundancy = Style::fill(ColourRole::Standby);
    match (phases.first_write, phases.redundant, beyond_ms) {
        (Some(write_ms), _, Some(redundant_ms)) => {
            let caption = format!("not every voter healthy until {} »", number_format::elapsed(redundant_ms));
            parts.push((write_ms, end_ms, without_redundancy, caption, on(ColourRole::Text)));
        }
        (Some(write_ms), Some(redundant_ms), None) if redundant_ms > write_ms => {
            let caption = format!(
                "serves, not every voter healthy, {}",
                number_format::duration(redundant_ms - write_ms)
            );
            parts.push((write_ms, redundant_ms, without_redundancy, caption, on(ColourRole::Text)));
        }
        (None, ..) if from_ms < end_ms => {
            let hatch = svg.hatch(ColourRole::Muted);
            parts.push((
                from_ms,
                end_ms,
                Style::pattern(hatch),
                "no write seen".to_owned(),
                on(ColourRole::Text).halo(),
            ));
        }
        _ => {}
    }
    for (from_ms, to_ms, look, caption, label) in parts {
        let start = x.at(from_ms);
        let end = x.at(to_ms);
        svg.rect(start, TOP, (end - start).max(1.5), BAR, &look);
        let short = caption.split(',').next().unwrap_or_default();
        if let Some(text) =
            [caption.as_str(), short].iter().find(|text| text_width(text) + 10.0 < end - start)
        {
            svg.text((start + end) / 2.0, TOP + BAR / 2.0 + 4.0, label, text);
        }
    }
    let text = match phases.first_write {
        Some(write_ms) => format!("first write after {}", number_format::duration(write_ms)),
        None => "no acknowledged write was seen after this fault".to_owned(),
    };
    svg.text(x.start_px, TOP - 7.0, Label::new(Anchor::Start, ColourRole::Text).bold().halo(), &text);
}
