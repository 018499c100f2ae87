//! The running cluster: what it has told, the takeovers at its size, and its past.

use super::summary::{date, link};
use crate::assessment::{Past, PastIncident, RunningCluster, Takeover, TakeoverRun};
use crate::events::describe;
use crate::words::{duration, listed};
use vaultquake_inspect::intake::running::{Member, RECORD_FILE, Record, Routing};
use vaultquake_report::document::ParagraphKind::{Normal, Small};
use vaultquake_report::document::SectionKind::{Main, Sub};
use vaultquake_report::document::Shape::{Prose, Short};
use vaultquake_report::document::{Block, Layout, Table, Text, group, row};

const INCIDENTS_SHOWN: usize = 20;
const ITEMS_SHOWN: usize = 9;

pub fn section(cluster: &RunningCluster) -> Block {
    let record = &cluster.collected;
    let read = format!(
        "It was read at {} on {}. All that it told is in ",
        record.address,
        date(&record.collected_at.to_string())
    );
    Main.titled(
        "The running cluster",
        group![
            Normal.text(Text::from(read) + link(RECORD_FILE.as_ref(), RECORD_FILE) + "."),
            told(record),
            cluster.takeover.as_ref().map(takeovers),
            cluster.past.as_ref().and_then(|past| incidents(past, record)),
        ],
    )
}

pub fn told(record: &Record) -> Table {
    let member = |member: &Member| match (member.is_alive, member.votes) {
        (Some(false), _) => format!("{} (dead)", member.id),
        (None, _) => format!("{} (health unknown)", member.id),
        (_, false) => format!("{} (no voter)", member.id),
        _ => member.id.clone(),
    };
    let options = record.nodes.first().into_iter().flat_map(|node| node.options.iter().flatten());
    let disks = record.nodes.iter().flat_map(|node| {
        let used = node.disks.iter().filter(|disk| record.may_need(node, disk));
        used.map(|disk| {
            format!("{} of {} is {:.0} % full", disk.path.display(), node.node, disk.used_percent())
        })
    });
    let routing = record.routing.map(|Routing { leader, standby, sealed, failed }| {
        format!(
            "{leader} connections led to the leader, {standby} to a standby, {sealed} to a sealed node and \
             {failed} to none"
        )
    });
    let first_expiry = record.certificates.iter().min_by_key(|certificate| certificate.expires);
    let longest_ttl = record.roles.iter().filter_map(|role| Some((role.token_ttl?, &role.path))).max();
    let rows: [(&str, Vec<String>); 7] = [
        ("members", record.members.iter().map(member).collect()),
        ("autopilot", record.autopilot.iter().filter_map(|options| options.words()).collect()),
        ("options", options.map(|(name, value)| format!("{name} = {value}")).collect()),
        ("disks", disks.collect()),
        ("address", routing.into_iter().collect::<Vec<_>>()),
        (
            "expiry",
            first_expiry
                .map(|expiry| format!("{} on {}", expiry.of, expiry.expires.strftime("%Y-%m-%d")))
                .into_iter()
                .collect::<Vec<_>>(),
        ),
        (
            "longest TTL",
            longest_ttl.map(|(ttl, path)| format!("{ttl} at {path}")).into_iter().collect::<Vec<_>>(),
        ),
    ];
    let line = |(label, items): (&str, Vec<String>)| {
        let more = if items.len() > ITEMS_SHOWN {
            Some(format!("{} more", items.len() - ITEMS_SHOWN))
        } else {
            None
        };
        row![format!("{label:<11}"), listed(items.into_iter().take(ITEMS_SHOWN).chain(more), "and")]
    };
    Table::new(&[("", Short), ("", Prose)], rows.into_iter().filter(|(_, items)| !items.is_empty()).map(line))
        .layout(Layout::Dated)
}

fn takeovers(takeover: &Takeover) -> Block {
    let measured = |run: &TakeoverRun| {
        row![
            link(&run.run.join("report.html"), &run.store),
            run.elected_s.as_duration(),
            run.serves_s.as_duration(),
            run.loaded_s.as_duration()
        ]
    };
    let extrapolated = if takeover.is_extrapolated {
        Some(row![
            "yours, extrapolated",
            duration(takeover.elected_s),
            duration(takeover.serves_s),
            duration(takeover.loaded_s)
        ])
    } else {
        None
    };
    let columns = [("Store", Prose), ("Election", Short), ("First write", Short), ("Last lease", Short)];
    let method = format!(
        "The first write and the last lease count from the election. Three nodes shared this machine, and \
         their leases were those of tokens. The forecast adds {} to each event that brings a new leader.",
        duration(takeover.added_s)
    );
    let table = Table::new(&columns, takeover.runs.iter().rev().map(measured).chain(extrapolated))
        .layout(Layout::Cards);
    Sub.titled("A takeover at its size", group![table, Small.text(method)])
}

fn incidents(past: &Past, record: &Record) -> Option<Block> {
    let mut outages: Vec<_> = past.incidents.iter().filter(|incident| incident.outage_s > 0.0).collect();
    outages.sort_by(|one, other| other.outage_s.total_cmp(&one.outage_s));
    let line = |incident: &&PastIncident| {
        row![
            date(&incident.at),
            incident.event.map_or("The leader ran, and stopped leading", |event| describe(event).title),
            duration(incident.outage_s),
            incident.forecast_s.map_or("no drill".to_owned(), duration),
            if incident.unexplained_s > 0.0 { duration(incident.unexplained_s) } else { "–".to_owned() },
        ]
    };
    let columns = [
        ("When", Short),
        ("Event", Prose),
        ("Without a leader", Short),
        ("Forecast", Short),
        ("Not explained", Short),
    ];
    let table =
        Table::new(&columns, outages.iter().map(line)).layout(Layout::Cards).cut(INCIDENTS_SHOWN, "outages");
    let method = format!(
        "Each time is known to within {}. Prometheus shows whether a node led, and not what clients got. \
         The forecast includes your route and a person's time.",
        duration(record.history.as_ref()?.resolution.0.as_secs_f64())
    );
    if outages.is_empty() {
        None
    } else {
        Some(Sub.titled("Its longest outages", group![table, Small.text(method)]))
    }
}
