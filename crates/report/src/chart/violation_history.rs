//! A few requests for one secret. Each is a bar from its sending to its response, one below the other. This
//! shows at a glance why they fit no order.

use super::Size;
use super::palette::ColourRole;
use super::scale::{Linear, ticks};
use super::svg::{Anchor, Label, Style, Svg, fitting};
use crate::number_format;
use vaultquake_model::{ErrorKind, Operation, Outcome, Workload};

const ROW: f64 = 34.0;
const BAR: f64 = 10.0;
const TOP: f64 = 4.0;
const SIDE: f64 = 10.0;
/// A very short request must still be visible.
const BAR_MIN: f64 = 3.0;
/// More rows would be unreadable.
const ROWS_MAX: usize = 40;

/// `None` for fewer than two requests. `id` keeps the ids of several drawings apart.
pub fn operations(operations: &[Operation], id: &str, size: Size) -> Option<String> {
    let shown = &operations[..operations.len().min(ROWS_MAX)];
    if shown.len() <= 1 {
        return None;
    }
    let from_us = shown.iter().map(|op| op.sent_us).min()?;
    // A request without a response reaches to the right edge.
    let ends = shown.iter().map(|op| if is_open(op) { op.sent_us } else { op.done_us });
    let to_us = ends.max()?.max(from_us + 1);
    let ms = |us: u64| us.saturating_sub(from_us) as f64 / 1e3;
    let width = size.width();
    let x = Linear { from: 0.0, to: ms(to_us) * 1.03, start_px: SIDE, end_px: width - SIDE };
    let labels: Vec<String> = shown.iter().map(caption).collect();
    let title = "Requests that fit no order";
    let description = format!("By the time they were sent: {}.", labels.join("; "));
    let bottom = TOP + shown.len() as f64 * ROW + 4.0;
    let mut svg =
        Svg::new(&format!("{}-{id}", size.id("operations")), width, bottom + 36.0, title, &description);

    for tick in ticks(0.0, x.to, size.pick(10, 4)) {
        let at = x.at(tick);
        svg.line((at, TOP), (at, bottom + 4.0), &super::axis::grid());
        svg.text(at, bottom + 16.0, Label::muted(Anchor::Middle), &number_format::three_digits(tick));
    }
    for (i, (op, label)) in shown.iter().zip(&labels).enumerate() {
        let top = TOP + i as f64 * ROW;
        let label = fitting(label, width - 2.0 * SIDE);
        svg.text(SIDE, top + 12.0, Label::new(Anchor::Start, ColourRole::Text).halo(), &label);
        let start = x.at(ms(op.sent_us));
        let end = if is_open(op) { x.end_px } else { x.at(ms(op.done_us)) };
        let look = look(&mut svg, op).round(2.0);
        svg.rect(start.min(x.end_px - BAR_MIN), top + 17.0, (end - start).max(BAR_MIN), BAR, &look);
    }
    let since = format!("milliseconds since {}", number_format::moment(from_us as f64 / 1e3));
    svg.text(width / 2.0, bottom + 31.0, Label::muted(Anchor::Middle), &since);
    Some(svg.finish())
}

fn is_open(op: &Operation) -> bool {
    op.outcome == Outcome::Unknown
}

fn look(svg: &mut Svg, op: &Operation) -> Style {
    match (op.outcome, op.op) {
        (Outcome::Unknown, _) => {
            Style::pattern(svg.dots(ColourRole::Unknown)).outlined(ColourRole::Unknown, 1.0)
        }
        (_, op) if op.reads_a_secret() => Style::fill(ColourRole::Median),
        (Outcome::Failed, _) => {
            Style::pattern(svg.hatch(ColourRole::Failed)).outlined(ColourRole::Failed, 1.0)
        }
        (Outcome::Ok, _) => Style::fill(ColourRole::Active),
    }
}

/// For example `kv2.read by n1: found version 3`. KV version 1 has no versions. There, the beginning of the
/// digest tells values apart.
fn caption(op: &Operation) -> String {
    let value = || {
        let digest = if op.op.kv_version() == Some(1) { op.digest.as_deref() } else { None };
        let shortened = digest.map(|digest| digest.chars().take(4).collect::<String>());
        shortened.map_or_else(|| "no version".to_owned(), |digest| format!("value {digest}"))
    };
    let version = op.version.map_or_else(value, |version| format!("version {version}"));
    let outcome = match (op.op, op.outcome) {
        (_, Outcome::Unknown) => "never answered".to_owned(),
        (Workload::Kv2Read, Outcome::Ok) if op.digest.is_none() => format!("found {version} deleted"),
        (Workload::Kv1Read | Workload::Kv2Read, Outcome::Ok) => format!("found {version}"),
        (Workload::Kv1Read | Workload::Kv2Read, Outcome::Failed) => "found nothing".to_owned(),
        (_, Outcome::Failed) if op.error == Some(ErrorKind::CasConflict) => {
            "rejected, another version was there".to_owned()
        }
        (_, Outcome::Failed) => "rejected".to_owned(),
        (Workload::Kv1Write | Workload::Kv2Write | Workload::Kv2Cas, Outcome::Ok) => {
            format!("stored {version}")
        }
        (Workload::Kv2Undelete | Workload::Kv2Destroy, Outcome::Ok) => format!("done for {version}"),
        (_, Outcome::Ok) => "done".to_owned(),
    };
    let on = op.expected.map(|expected| format!(" on version {expected}")).unwrap_or_default();
    let by = op.node.as_ref().map(|node| format!(" by {node}")).unwrap_or_default();
    format!("{}{on}{by}: {outcome}", op.op)
}
