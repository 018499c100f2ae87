//! The three measures of a night that nobody has promised, and the lines that would make them promises.

use crate::document::ParagraphKind::{Lead, Normal};
use crate::document::{Block, Format, group, with_code};
use crate::number_format::{counted, duration, latency};
use std::collections::BTreeSet;
use vaultquake_model::{ErrorBudget, FindingKind, NightFinding, NightMeasures, ObjectiveId, SloReport};

/// The usual promises of availability, the strictest first.
const USUAL_SLOS: [f64; 5] = [99.99, 99.95, 99.9, 99.5, 99.0];
/// A promise leaves room for so many times what one night has measured.
const ROOM: f64 = 2.0;
/// A failover that is slower than the benchmark's by less is not named.
const SAME_S: f64 = 1.0;

/// What clients lose, in a sentence for each measure that has a figure.
pub(crate) fn summary(slo: &SloReport) -> Option<Block> {
    let measures = &slo.measures;
    let mut sentences = Vec::new();
    if let Some(seconds) = measures.failover_s {
        let slower = measures.slowest_failover.as_ref().filter(|slowest| slowest.seconds > seconds + SAME_S);
        let slower = slower.map(|it| format!(", and in {} for {}", it.scenario, duration(it.seconds * 1e3)));
        let usual = duration(seconds * 1e3);
        sentences.push(format!(
            "In a failover, clients were not served for up to {usual}{}.",
            slower.unwrap_or_default()
        ));
        sentences.extend(missed_failovers(&slo.findings));
    }
    if let Some(availability) = measures.availability_percent {
        let at_least = if measures.is_availability_upper_bound { "at least " } else { "" };
        let lost = lost_in_a_month(availability);
        sentences.push(format!("At the assumed rates of faults, a month loses {at_least}{lost} of service."));
    }
    sentences.extend(elections(measures));
    if let Some((p50, p99)) = measures.read_p50_us.zip(measures.read_p99_us) {
        sentences.push(format!(
            "On this machine, a read took {} (p50) and {} (p99).",
            latency(p50),
            latency(p99)
        ));
    }
    if sentences.is_empty() { None } else { Some(Lead.text(sentences.join(" "))) }
}

/// The time without service in a month with this availability.
pub(crate) fn lost_in_a_month(availability_percent: f64) -> String {
    duration(ErrorBudget { target_percent: availability_percent }.month_s() * 1e3)
}

fn elections(measures: &NightMeasures) -> Option<String> {
    let all = counted(measures.elections, "leader election");
    let mut text = match measures.unexplained_elections {
        _ if measures.elections == 0 => String::new(),
        0 => format!("The runs had {all}, and none without an explanation."),
        unexplained => format!("The runs had {all}, {unexplained} of them without an explanation."),
    };
    if measures.unexplained_nodes_down > 0 {
        let times = counted(measures.unexplained_nodes_down, "time");
        text += &format!(" A node went down {times} without an explanation.");
    }
    if text.is_empty() { None } else { Some(text.trim_start().to_owned()) }
}

/// The figure leaves out other scenarios that failed. Once their findings are known, no other line above the
/// tables would name them.
fn missed_failovers(findings: &[NightFinding]) -> Option<String> {
    let is_missed = |finding: &&NightFinding| {
        finding.key.kind == FindingKind::Failure
            && finding.key.check == ObjectiveId::FailoverMttr.name()
            && finding.shown > 0
            && !finding.key.scenario.is_empty()
    };
    let scenarios: BTreeSet<_> =
        findings.iter().filter(is_missed).map(|finding| &finding.key.scenario).collect();
    let first = scenarios.first()?;
    let others = match scenarios.len() as u64 - 1 {
        0 => String::new(),
        count => format!(" and {}", counted(count, "other scenario")),
    };
    Some(format!("The failover missed its limit in {first}{others}."))
}

/// How the month was charged. `None` if the row of a promise says that.
pub(crate) fn availability_basis(slo: &SloReport) -> Option<Block> {
    let note = &slo.measures.availability_note;
    let is_promised = slo.promises.iter().any(|row| row.id == ObjectiveId::Availability.name());
    if is_promised || note.is_empty() {
        None
    } else {
        Some(Normal.text(format!("Availability in a month: {note}.")))
    }
}

/// `None` unless the night is on a twin, and has a figure for a measure without a promise.
pub(crate) fn lines_to_promise(slo: &SloReport, format: Format) -> Option<Block> {
    slo.twin.as_ref()?;
    let is_promised = |start: &str| slo.promises.iter().any(|row| row.id.starts_with(start));
    let measures = &slo.measures;
    let lines = [
        ("availability", slo_line(measures)),
        ("failover.", failover_line(measures)),
        ("read.", latency_line(measures)),
    ];
    let unpromised = lines.into_iter().filter(|(start, _)| !is_promised(start));
    let lines: Vec<String> = unpromised.filter_map(|(_, line)| line).collect();
    if lines.is_empty() {
        return None;
    }
    let advice =
        "To hold later nights to these figures, with room for twice as much, add to `vaultquake.yaml`:";
    Some(group![Normal.text(with_code(advice, format)), Block::Script(lines)])
}

fn slo_line(measures: &NightMeasures) -> Option<String> {
    let lost_s = ErrorBudget { target_percent: measures.availability_percent? }.month_s();
    let has_room = |slo: &f64| ErrorBudget { target_percent: *slo }.month_s() >= ROOM * lost_s;
    Some(format!("slo: {}", USUAL_SLOS.into_iter().find(has_room)?))
}

fn failover_line(measures: &NightMeasures) -> Option<String> {
    let slowest_s = measures.slowest_failover.as_ref().map_or(0.0, |slowest| slowest.seconds);
    Some(format!("failover: {}s", (ROOM * measures.failover_s?.max(slowest_s)).ceil()))
}

fn latency_line(measures: &NightMeasures) -> Option<String> {
    let limit_ms = |us: u64| (ROOM * us as f64 / 1e3).ceil();
    let p50 = limit_ms(measures.read_p50_us?);
    let p99 = limit_ms(measures.read_p99_us?);
    Some(format!("read_latency: {{ p50: {p50}ms, p99: {p99}ms }}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lines_leave_room_for_twice_what_was_measured() {
        let measures = NightMeasures {
            availability_percent: Some(ErrorBudget::availability_percent(200.0)),
            failover_s: Some(11.0),
            slowest_failover: Some(vaultquake_model::SlowestFailover {
                scenario: "cut-off".into(),
                seconds: 20.2,
            }),
            read_p50_us: Some(1_900),
            read_p99_us: Some(5_100),
            ..NightMeasures::default()
        };
        let lines = [slo_line, failover_line, latency_line].map(|line| line(&measures).unwrap());
        assert_eq!(lines, ["slo: 99.95", "failover: 41s", "read_latency: { p50: 4ms, p99: 11ms }"]);
        assert_eq!(
            [slo_line, failover_line, latency_line].map(|line| line(&NightMeasures::default())),
            [None, None, None]
        );
    }
}
