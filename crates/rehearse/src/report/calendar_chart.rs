//! The time line of a calendar: one bar for each date, from today to its end.

use vaultquake_model::Verdict;
use vaultquake_model::rehearsal::{CalendarEntry, CalendarScope, EndingProof, utc_date};
use vaultquake_report::chart::Size;
use vaultquake_report::chart::palette::ColourRole;
use vaultquake_report::chart::svg::{Anchor, Label, Style, Svg, fitting};

const TOP: f64 = 24.0;
const MARGIN: f64 = 8.0;
const TICK_WIDTH: f64 = 56.0;

pub fn calendar(scope: &CalendarScope, entries: &[&CalendarEntry], size: Size) -> String {
    // A narrow chart has each label above its bar.
    let left = size.pick(380.0, MARGIN);
    let right = size.width() - MARGIN;
    let row = size.pick(20.0, 32.0);
    let height = TOP + row * entries.len() as f64;
    let description = "The time that is left until each date";
    let mut svg = Svg::new(&size.id("calendar"), size.width(), height, "Time line", description);
    let today = utc_date(scope.began_at);
    let days = (utc_date(scope.until) - today).get_days().max(1);
    let x = |day: i32| left + (right - left) * f64::from(day.max(0)) / f64::from(days);

    let all_days = (0..=days).zip(std::iter::successors(Some(today), |date| date.tomorrow().ok()));
    let (ticks, format): (Vec<_>, _) = match days {
        ..=92 => (all_days.collect(), "%b %-d"),
        93..=1100 => (all_days.filter(|(_, date)| date.day() == 1).collect(), "%b %Y"),
        _ => (all_days.filter(|(_, date)| date.day_of_year() == 1).collect(), "%Y"),
    };
    let step = (ticks.len() as f64 * (TICK_WIDTH + MARGIN) / (right - left)).ceil().max(1.0) as usize;
    for (day, date) in ticks.into_iter().step_by(step) {
        svg.line((x(day), 2.0), (x(day), height), &Style::stroke(ColourRole::Line, 1.0));
        if x(day) + TICK_WIDTH <= size.width() {
            let label = Label::muted(Anchor::Start);
            svg.text(x(day) + 4.0, 12.0, label, &date.strftime(format).to_string());
        }
    }

    for (index, entry) in entries.iter().enumerate() {
        let ending = &entry.ending;
        let end = x((entry.date - today).get_days());
        let y = TOP + row * (index + 1) as f64 - 10.0;
        let (ink, uncertainty) = match entry.verdict {
            Verdict::Fail => (ColourRole::Fail, ""),
            _ => (ColourRole::Inconclusive, "undecided · "),
        };
        let name = match ending.clients.first() {
            Some(only) if ending.clients.len() == 1 => only,
            _ => &ending.path,
        };
        let text = format!("{} · {uncertainty}{} · {name}", entry.date, ending.kind.noun());
        let label = Label::new(Anchor::Start, ColourRole::Text).halo();
        svg.text(
            MARGIN,
            y + size.pick(4.0, -9.0),
            label,
            &fitting(&text, size.pick(left, right) - 2.0 * MARGIN),
        );
        svg.rect(left, y - 2.0, end - left, 4.0, &Style::fill(ColourRole::Standby));
        let fill = if matches!(ending.proof, EndingProof::Proven { .. }) { ink } else { ColourRole::Surface };
        svg.circle(end, y, 4.0, &Style::fill(fill).outlined(ink, 1.5));
    }
    svg.finish()
}
