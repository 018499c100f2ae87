//! The role of each node over time, shown by pattern and label as well as by colour.

use super::palette::ColourRole;
use super::scale::Linear;
use super::svg::{Anchor, Label, Style, Svg, fitting_names, text_width};
use super::{axis::Area, legend::Entry};
use vaultquake_model::{ChartData, Lane, Role};

pub const LANE: f64 = 22.0;
const ROLES: [Role; 5] = [Role::Active, Role::Standby, Role::Sealed, Role::Confused, Role::Unreachable];
const BAR: f64 = 17.0;
const TERMS: f64 = 18.0;
/// The width of a column in a lane with more changes than columns.
const COLUMN: f64 = 4.0;

pub fn height(picture: &ChartData) -> f64 {
    let terms = if term_changes(picture).is_empty() { 0.0 } else { TERMS };
    picture.lanes.len() as f64 * LANE + terms
}

/// `x` converts milliseconds on the run's clock to pixels.
pub fn draw(svg: &mut Svg, area: Area, x: &Linear, picture: &ChartData) {
    let mut top = area.top;
    let names: Vec<&str> = picture.lanes.iter().map(|lane| lane.node.as_str()).collect();
    for (lane, name) in picture.lanes.iter().zip(fitting_names(&names, area.left - 8.0)) {
        svg.text(area.left - 6.0, top + 13.0, Label::new(Anchor::End, ColourRole::Text).bold(), &name);
        for (start, end, role) in segments(lane, x) {
            segment(svg, start, end, top + 1.0, role);
        }
        top += LANE;
    }
    let changes = term_changes(picture);
    if !changes.is_empty() {
        svg.text(area.left - 6.0, top + 11.0, Label::muted(Anchor::End), "term");
    }
    let mut free_from = area.left;
    for (ms, term) in changes {
        let at = x.clamped(ms);
        let text = term.to_string();
        if ms <= x.to && at >= free_from {
            svg.line((at, top), (at, top + 12.0), &Style::stroke(ColourRole::Muted, 1.0));
            svg.text(at + 3.0, top + 11.0, Label::muted(Anchor::Start), &text);
            free_from = at + text_width(&text) + 8.0;
        }
    }
}

fn segment(svg: &mut Svg, start: f64, end: f64, top: f64, role: Role) {
    let look = look(svg, role);
    svg.rect(start, top, end - start, BAR, &look.round(2.0));
    let caption = word(role);
    if end - start > text_width(caption) + 8.0 {
        let ink = match role {
            Role::Active => Label::new(Anchor::Middle, ColourRole::OnActive).bold(),
            Role::Standby => Label::new(Anchor::Middle, ColourRole::Text),
            Role::Sealed | Role::Confused | Role::Unreachable => {
                Label::new(Anchor::Middle, ColourRole::Text).halo()
            }
        };
        svg.text((start + end) / 2.0, top + 12.5, ink, caption);
    }
}

/// The server's own words for the first two are `active` and `standby`.
fn word(role: Role) -> &'static str {
    match role {
        Role::Active => "leader",
        Role::Standby => "follower",
        Role::Sealed | Role::Confused | Role::Unreachable => role.name(),
    }
}

fn look(svg: &mut Svg, role: Role) -> Style {
    match role {
        Role::Active => Style::fill(ColourRole::Active),
        Role::Standby => Style::fill(ColourRole::Standby),
        Role::Sealed => Style::pattern(svg.dots(ColourRole::Unknown)).outlined(ColourRole::Unknown, 1.0),
        Role::Confused => Style::pattern(svg.dots(ColourRole::Tail)).outlined(ColourRole::Tail, 1.0),
        Role::Unreachable => Style::pattern(svg.hatch(ColourRole::Failed)).outlined(ColourRole::Failed, 1.0),
    }
}

/// The roles that occur, in the order of the enum.
pub fn legend(svg: &mut Svg, picture: &ChartData) -> Vec<Entry> {
    ROLES
        .into_iter()
        .filter(|role| picture.lanes.iter().any(|lane| lane.segments.iter().any(|(_, seen)| seen == role)))
        .map(|role| Entry { look: look(svg, role).round(2.0), words: word(role) })
        .collect()
}

/// The visible time spans of one role in pixels. Neighbouring ones are joined.
fn segments(lane: &Lane, x: &Linear) -> Vec<(f64, f64, Role)> {
    let mut segments: Vec<(f64, f64, Role)> = vec![];
    for (i, (start_ms, role)) in lane.segments.iter().enumerate() {
        let end_ms = lane.segments.get(i + 1).map_or(x.to, |(next_ms, _)| *next_ms);
        let start = x.clamped(*start_ms);
        let end = x.clamped(end_ms);
        if end <= start {
            continue;
        }
        match segments.last_mut() {
            Some(last) if last.2 == *role => last.1 = end,
            _ => segments.push((start, end, *role)),
        }
    }
    if segments.len() as f64 > (x.end_px - x.start_px) / COLUMN { in_columns(&segments) } else { segments }
}

/// Each column gets the role that lasts longest in it.
fn in_columns(segments: &[(f64, f64, Role)]) -> Vec<(f64, f64, Role)> {
    let mut columns: Vec<(f64, f64, Role)> = vec![];
    let mut start = segments[0].0;
    let last = segments[segments.len() - 1].1;
    while start < last {
        let end = (start + COLUMN).min(last);
        let inside = &segments
            [segments.partition_point(|it| it.1 <= start)..segments.partition_point(|it| it.0 < end)];
        let width = |role: &Role| -> f64 {
            inside.iter().filter(|it| it.2 == *role).map(|it| it.1.min(end) - it.0.max(start)).sum()
        };
        let role = ROLES.into_iter().max_by(|a, b| width(a).total_cmp(&width(b))).unwrap_or(Role::Confused);
        match columns.last_mut() {
            Some(before) if before.2 == role => before.1 = end,
            _ => columns.push((start, end, role)),
        }
        start = end;
    }
    columns
}

fn term_changes(picture: &ChartData) -> Vec<(f64, u64)> {
    let mut changes = picture.terms.clone();
    changes.dedup_by_key(|(_, term)| *term);
    changes
}
