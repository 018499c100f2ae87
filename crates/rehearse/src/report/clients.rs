//! The sections about the clients: what became of the audit logs, every response that differs, and the
//! operator's checks.

use super::topic::Topic;
use vaultquake_model::Effect;
use vaultquake_model::rehearsal::{
    CheckRun, ClientReport, DifferenceRow, LogFate, RehearsalReport, ResponseSeen,
};
use vaultquake_report::document::Shape::{Number, Prose, Short};
use vaultquake_report::document::Table;
use vaultquake_report::number_format::{count, counted};

pub(super) fn sections(report: &RehearsalReport) -> Vec<Topic> {
    let clients = report.clients.iter().flat_map(|clients| [affected(clients), responses(clients)]);
    clients.chain([checks(&report.checks)]).collect()
}

pub(super) fn log(report: &RehearsalReport) -> Option<Topic> {
    let log = report.clients.as_ref()?.log.as_ref()?;
    // Rounded down, so that 100 % is all.
    let share = |times: u64| format!("{} %", (times * 1000 / log.requests.max(1)) as f64 / 10.0);
    let mut intro = format!(
        "{} of {} were replayed in full ({} distinct).",
        share(log.count(LogFate::Replayed)),
        counted(log.requests, "request"),
        count(log.distinct)
    );
    let minute = |time: &String| time.get(..16).unwrap_or(time).replace('T', " ");
    if let (Some(first), Some(last)) = (&log.first, &log.last) {
        intro += &format!(" They are from {} to {} UTC.", minute(first), minute(last));
    }
    match (log.hashes, log.hashes_recognised) {
        (0, _) => {}
        (_, 0) => intro += " No hashed value was recognised, so made-up values took their place.",
        (all, known) => {
            intro += &format!(
                " {} of {} are names that the copy knows.",
                count(known),
                counted(all, "hashed value")
            )
        }
    }
    for (number, what) in [
        (log.damaged_lines, "Lines that could not be read"),
        (log.damaged_files, "Packed files that end early"),
    ] {
        if number > 0 {
            intro += &format!(" {what}: {}.", count(number));
        }
    }
    let rest = log.fates.iter().filter(|(fate, _)| **fate != LogFate::Replayed);
    let rows: Vec<_> = rest
        .map(|(fate, times)| {
            vec![reason_for(*fate).to_owned(), format!("{} ({})", count(*times), share(*times))]
        })
        .collect();
    let columns: &[_] = if rows.is_empty() { &[] } else { &[("The rest", Prose), ("Requests", Number)] };
    Some(Topic::new("The audit log", intro, Table::new(columns, rows)))
}

fn reason_for(fate: LogFate) -> &'static str {
    match fate {
        LogFate::PermissionOnly => {
            "Only the permission was compared: they need a hashed value or another machine, or would stop \
             the copy"
        }
        LogFate::NotAsInProduction => {
            "Compared, but the copy allows them otherwise than production did, for example after a change of \
             a policy"
        }
        LogFate::NoCredential => "Logins that failed in production, or that need another machine",
        LogFate::NoToken => "Their token was invalid, or only for unwrapping",
        LogFate::UnknownClient => "Their entity is not in the snapshot, or disabled",
        LogFate::OverLimit => "Beyond the limit of distinct requests",
        _ => "No request of the API, or without a response in the copy",
    }
}

/// For the head of the page, where the owner of a client looks for its name.
pub(super) fn in_short(clients: &ClientReport) -> Vec<String> {
    const NAMED_MAX: usize = 15;
    let line = |(what, clients): (&str, &Vec<String>)| {
        // Without the auth method and the role.
        let names: Vec<&str> =
            clients.iter().take(NAMED_MAX).filter_map(|client| client.split(" (").next()).collect();
        let more = match clients.len() - names.len() {
            0 => String::new(),
            more => format!(", and {} more under \"Clients concerned\"", count(more as u64)),
        };
        if names.is_empty() { None } else { Some(format!("{what}: {}{more}", names.join(", "))) }
    };
    [("Refused", &clients.losing), ("More access", &clients.gaining)].into_iter().filter_map(line).collect()
}

fn affected(clients: &ClientReport) -> Topic {
    let rows = [("lose access", &clients.losing), ("gain access", &clients.gaining)].into_iter();
    let rows =
        rows.flat_map(|(what, names)| names.iter().map(move |name| vec![name.clone(), what.to_owned()]));
    Topic::new("Clients concerned", "", Table::new(&[("Client", Prose), ("Would", Short)], rows))
}

fn responses(clients: &ClientReport) -> Topic {
    let response = |seen: &ResponseSeen| match seen.status {
        0 => "the connection is closed".to_owned(),
        status => format!("{status} {}", seen.error).trim_end().to_owned(),
    };
    let row = |row: &DifferenceRow| {
        let access = match row.access {
            Effect::Lost => "lost",
            Effect::Gained => "gained",
            Effect::Same => "same",
        };
        let further =
            if row.further > 0 { format!(" and {} more", count(row.further)) } else { String::new() };
        let logged = if row.times_in_log > 0 {
            format!("; {} in the log", count(row.times_in_log))
        } else {
            String::new()
        };
        let detail = if row.detail.is_empty() { String::new() } else { format!(": {}", row.detail) };
        let accepted = row.accepted.iter().map(|reason| format!("Accepted: {reason}"));
        let behind: Vec<String> =
            Some(row.rule.clone()).filter(|rule| !rule.is_empty()).into_iter().chain(accepted).collect();
        vec![
            access.to_owned(),
            format!("{}{further}", row.client),
            format!("{}{logged}", row.request),
            format!("{} → {}{detail}", response(&row.before), response(&row.after)),
            behind.join(". "),
        ]
    };
    let mut intro = format!(
        "{} sent {} to both sides.",
        counted(clients.clients, "client"),
        counted(clients.requests, "request")
    );
    if clients.represented > 0 {
        intro += &format!(
            " {} more were left out, because clients with the same rules sent them.",
            count(clients.represented)
        );
    }
    let columns = [
        ("Access", Short),
        ("Client", Prose),
        ("Request", Prose),
        ("Before → after", Prose),
        ("Rule", Prose),
    ];
    let columns: &[_] = if clients.differences.is_empty() { &[] } else { &columns };
    let mut section =
        Topic::new("Responses", intro, Table::new(columns, clients.differences.iter().map(row)));
    section.table.left_out += clients.differences_left_out as usize;
    section
}

fn checks(checks: &[CheckRun]) -> Topic {
    let ended =
        |code: Option<i32>| code.map_or("no end in time".to_owned(), |code| format!("exit code {code}"));
    let row = |(number, run): (u32, &CheckRun)| vec![number.to_string(), ended(run.before), ended(run.after)];
    let columns = [("Check", Short), ("Before", Short), ("After", Short)];
    Topic::new("Your checks", "", Table::new(&columns, (1..).zip(checks).map(row)))
}
