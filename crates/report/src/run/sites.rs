//! The distances that a run with sites has reached, and the latency by the site of the leader.

use crate::document::ParagraphKind::{Caption, Hanging, Normal};
use crate::document::SectionKind::Main;
use crate::document::Shape::{Number, Short};
use crate::document::Style::{Plain, Strong};
use crate::document::{Block, Table, each, group, more, row};
use crate::number_format::{count, duration, latency};
use crate::result_rows::grouped;
use vaultquake_model::{Distance, RunResult, Sender, SiteLatency, SiteResults};

const LINES_MAX: usize = 8;

/// For the head of a result: the round trips that were reached, and the median of each load.
pub fn summary(result: &RunResult) -> Option<Block> {
    let results = result.sites.as_ref()?;
    let reached = |distance: &Distance| format!("{} {}", between(distance), duration(distance.reached_ms));
    let mut round_trips: Vec<String> = results.distances.iter().take(LINES_MAX).map(reached).collect();
    if results.distances.len() > LINES_MAX {
        round_trips.push("more in the report".into());
    }
    let overall = results.latencies.iter().filter(|row| row.period == SiteLatency::WHOLE_RUN);
    let loads: Vec<_> = grouped(overall, |row| row.load.as_str()).into_iter().collect();
    let medians = |(load, rows): &(&str, Vec<&SiteLatency>)| {
        let median = |row: &&SiteLatency| format!("{} while {} leads", latency(row.p50_us), row.leader_site);
        let medians: Vec<String> = rows.iter().map(median).collect();
        Hanging.text(format!("Median of {load}: {}.", medians.join(", ")))
    };
    if round_trips.is_empty() {
        return None;
    }
    Some(group![
        Hanging.text(format!("Round trips reached: {}.", round_trips.join("; "))),
        each(loads.iter().take(LINES_MAX), medians),
        more(loads.len(), LINES_MAX, "loads in the report"),
    ])
}

pub fn section(result: &RunResult, rows_max: usize) -> Option<Block> {
    let results = result.sites.as_ref()?;
    let body = group![
        Normal.text(format!("The sites are {}.", results.sites.words())),
        distances(results),
        Caption.text(
            "Medians. Between nodes they are measured with probe packets. From clients they are measured with \
             a request for sys/leader, and include the time that the server takes for it."
        ),
        latencies(results).cut(rows_max, "rows in result.json"),
        Caption.text("Only requests that succeeded while a leader was seen are counted."),
    ];
    Some(Main.titled("Sites", body))
}

fn between(Distance { sender, from, to, .. }: &Distance) -> String {
    match sender {
        Sender::Nodes => format!("{from} to {to}"),
        Sender::Clients => format!("clients in {from} to {to}"),
    }
}

fn distances(results: &SiteResults) -> Table {
    let rows = results.distances.iter().map(|first| {
        let last = results.distances_at_end.iter().find(|last| between(last) == between(first));
        let at_end = last.map_or("not measured".into(), |last| duration(last.reached_ms));
        row![between(first), duration(first.requested_ms), duration(first.reached_ms), at_end]
    });
    let columns = [
        ("Round trip", Short),
        ("Requested", Number),
        ("Before the load", Number),
        ("After the recovery", Number),
    ];
    Table::new(&columns, rows)
}

fn latencies(results: &SiteResults) -> Table {
    let rows = results.latencies.iter().map(|row| {
        let style = if row.period == SiteLatency::WHOLE_RUN { Strong } else { Plain };
        let names = [&row.load, &row.from, &row.period, &row.leader_site].map(String::clone);
        let figures = [count(row.requests), latency(row.p50_us), latency(row.p99_us)];
        names.into_iter().chain(figures).map(|cell| style.text(cell)).collect::<Vec<_>>()
    });
    let mut columns = vec![("Load", Short), ("From", Short), ("During", Short), ("Leader in", Short)];
    columns.extend(["Requests", "p50", "p99"].map(|name| (name, Number)));
    Table::new(&columns, rows)
}
