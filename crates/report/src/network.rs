//! Network faults and reads from nodes that were cut off, in words for every medium. Compares the requested
//! disturbance with what probe packets showed. No markup here.

use crate::document::Shape::{self, Number, Short};
use crate::{notable, number_format};
use vaultquake_model::{FaultRow, LinkRow, NetworkRow, ProbeRow, RunResult, StaleReads};

pub const LINK_COLUMNS: [(&str, Shape); 6] = [
    ("Fault", Short),
    ("Direction", Short),
    ("Requested", Short),
    ("Before", Number),
    ("During", Number),
    ("After", Number),
];
pub const STALE_COLUMNS: [(&str, Shape); 8] = [
    ("Fault", Short),
    ("Node", Short),
    ("Cut off for", Number),
    ("Reads answered", Number),
    ("Last answer after", Number),
    ("Stale reads", Number),
    ("Maximum staleness", Number),
    ("Time to catch up after the heal", Number),
];

/// One sentence for each network fault.
pub fn sentences(result: &RunResult) -> Vec<String> {
    let of = |fault: &FaultRow| {
        let NetworkRow { asked, way, effect_ms, heal_ms, times } = fault.network.as_ref()?;
        let times = if *times > 1 { format!(" each of {times} times") } else { String::new() };
        let whole = heal_ms.map_or_else(
            || "never healed".to_owned(),
            |ms| format!("healed within {}", number_format::duration(ms)),
        );
        let effect = number_format::duration(*effect_ms);
        Some(format!(
            "{}: {asked}; by {way}, active on every link within {effect}{times}, {whole}.",
            fault.id
        ))
    };
    result.faults.iter().filter_map(of).collect()
}

/// One row for each direction of a link that the fault disturbed, or that was measured for comparison.
pub fn links(result: &RunResult) -> Vec<Vec<String>> {
    let row = |fault: &FaultRow, link: &LinkRow| {
        let LinkRow { from, to, asked, before, during, after } = link;
        let mut cells = vec![fault.id.clone(), format!("{from} → {to}"), asked.words()];
        cells.extend([before, during, after].map(|seen| probe(seen.as_ref())));
        cells
    };
    result.faults.iter().flat_map(|fault| fault.links.iter().map(move |link| row(fault, link))).collect()
}

/// How many packets arrived, and their median delay: `20 of 20, 0.12 ms`.
fn probe(seen: Option<&ProbeRow>) -> String {
    let Some(ProbeRow { sent, arrived, delay_ms }) = seen else { return "not measured".to_owned() };
    let delay =
        delay_ms.map(|delay| format!(", {}", number_format::duration(delay.median))).unwrap_or_default();
    format!("{arrived} of {sent}{delay}")
}

/// One row for each node that was cut off, and one for all other reads. Of more than `most`, the stalest.
pub fn stale_reads(result: &RunResult, most: usize) -> Vec<Vec<String>> {
    notable::highest(&result.stale_reads, most, |row| row.behind_max_ms).into_iter().map(stale_row).collect()
}

fn stale_row(row: &StaleReads) -> Vec<String> {
    let time = |ms: Option<f64>| ms.map_or_else(|| "–".to_owned(), number_format::duration);
    let stale = match row.answered {
        0 => "–".to_owned(),
        answered => {
            let share = number_format::percent(row.stale as f64 * 100.0 / answered as f64);
            format!("{} ({share})", number_format::count(row.stale))
        }
    };
    let behind = match row.stale {
        0 => "–".to_owned(),
        _ => format!(
            "{}, {}",
            number_format::counted(row.versions_behind_max, "version"),
            number_format::duration(row.behind_max_ms)
        ),
    };
    vec![
        row.fault.clone().unwrap_or_else(|| "–".to_owned()),
        row.node.as_ref().map_or_else(|| "not cut off at that time".to_owned(), ToString::to_string),
        time(row.cut_off_ms),
        format!(
            "{} of {}",
            number_format::count(row.answered),
            number_format::count(row.answered + row.unanswered)
        ),
        time(row.last_answer_ms),
        stale,
        behind,
        match (&row.node, row.stale_after_heal_ms) {
            (None, _) => "–".to_owned(),
            (Some(_), None) => "at once".to_owned(),
            (Some(_), Some(ms)) => number_format::duration(ms),
        },
    ]
}

/// The node with the oldest responses: `n1 still answered reads for 28 s after it was cut off; 540 of 930
/// were stale, by up to 17 s`.
pub fn stale_phrase(result: &RunResult) -> Option<String> {
    let cut_off =
        result.stale_reads.iter().filter(|row| row.node.is_some() && row.answered + row.unanswered > 0);
    let worst = cut_off.max_by(|a, b| {
        a.behind_max_ms.total_cmp(&b.behind_max_ms).then_with(|| a.answered.cmp(&b.answered))
    })?;
    let node = worst.node.as_ref()?;
    let Some(last_ms) = worst.last_answer_ms else {
        return Some(format!("{node} answered no reads after it was cut off"));
    };
    let went_on =
        format!("{node} still answered reads for {} after it was cut off", number_format::duration(last_ms));
    Some(match worst.stale {
        0 => format!("{went_on}; none was stale"),
        stale => format!(
            "{went_on}; {} of {} were stale, by up to {}",
            number_format::count(stale),
            number_format::count(worst.answered),
            number_format::duration(worst.behind_max_ms)
        ),
    })
}
