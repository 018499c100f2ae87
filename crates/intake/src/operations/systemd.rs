//! Units of systemd: whether servers and clients are restarted, and the timer of the backup.

use super::backup::Job;
use super::calendar::{self, Calendar};
use super::options::Options;
use crate::operation_notes::StartLimit;
use crate::{Operations, Placed, Source};
use vaultquake_model::Span;

pub(super) fn read(source: &Source, operations: &mut Operations) -> Option<&'static str> {
    let has_section = |name: &str| source.text.lines().any(|line| line.trim() == name);
    if has_section("[Timer]") {
        timer(source, &Options::from_source(source), operations)
    } else if has_section("[Service]") || has_section("[Unit]") {
        service(source, &Options::from_source(source), operations)
    } else {
        None
    }
}

fn timer(source: &Source, options: &Options, operations: &mut Operations) -> Option<&'static str> {
    let name = source.file.file_name().unwrap_or_default().to_string_lossy();
    let named = format!("{name} {}", options.text("Unit").unwrap_or_default());
    let described = || Job::from_text(&format!("{named} {}", options.text("Description")?));
    let job = Job::from_text(&named)
        .filter(|job| *job == Job::OfStore)
        .or_else(described)
        .or(Job::from_text(&named))?;
    let mut taken = None;
    for option in options.all("OnUnitActiveSec").chain(options.all("OnUnitInactiveSec")) {
        taken = calendar::duration(option.value)
            .map(|it| job.record(it, option.place.clone(), operations))
            .or(taken);
    }
    // An empty value drops those before it.
    let written: Vec<_> = options.all("OnCalendar").collect();
    let written = written.rsplit(|option| option.value.is_empty()).next().unwrap_or_default();
    let calendars: Option<Vec<_>> = written.iter().map(|option| Calendar::from_timer(option.value)).collect();
    let runs = written.first().zip(calendars);
    runs.and_then(|(first, calendars)| job.record_runs(&calendars, first.place.clone(), operations)).or(taken)
}

fn service(source: &Source, options: &Options, operations: &mut Operations) -> Option<&'static str> {
    let folder = source.file.parent().and_then(|it| it.file_name()?.to_str()?.strip_suffix(".service.d"));
    let start = options.get("ExecStart");
    let is_client = match start {
        Some(start) => is_client(start.value, &source.text)?,
        None => match folder? {
            "vault" | "openbao" | "bao" => false,
            name => is_client(&name.replace('-', " "), "")?,
        },
    };
    // An Agent that logs in once is meant to exit.
    if options.text("Type") == Some("oneshot") {
        return None;
    }
    if let Some(hook) = options.all("ExecStartPost").find(|hook| hook.value.contains("unseal")) {
        operations.unseals_by_script = Some(hook.place.clone());
    }
    let (restarts, unit) = match is_client {
        true => (&mut operations.restarts_clients, &mut operations.notes.client_unit),
        false => (&mut operations.restarts_server, &mut operations.notes.server_unit),
    };
    let restart = options.get("Restart");
    let is_drop_in = folder.is_some();
    // The other values do not restart a program that exits with an error, and a template's is not known.
    let value = restart.map_or(Some(false), |restart| match restart.value {
        "always" | "on-failure" => Some(true),
        "no" | "on-success" | "on-abnormal" | "on-abort" | "on-watchdog" => Some(false),
        _ => None,
    });
    // Of several units, one that does not restart counts.
    let counts = match is_drop_in {
        true => restart.is_some(),
        false => !unit.is_restart_overridden && restarts.as_ref().is_none_or(|known| known.value),
    };
    if let Some((value, option)) = value.zip(restart.or(start)).filter(|_| counts) {
        *restarts = Some(Placed { value, place: option.place.clone() });
        unit.is_restart_overridden = is_drop_in;
    }
    if !is_drop_in && !unit.is_limit_overridden {
        unit.start_limit = start_limit(options).or(unit.start_limit.take());
    } else if is_drop_in
        && options.0.iter().any(|(key, _)| key.starts_with("StartLimit") || *key == "RestartSec")
    {
        (unit.start_limit, unit.is_limit_overridden) = (None, true);
    }
    Some(if is_client { "unit of a client" } else { "unit of the server" })
}

/// `None` if the command is of another program. A template may hide the program's name, which the unit then has.
fn is_client(command: &str, unit: &str) -> Option<bool> {
    let words: Vec<_> = command.split_whitespace().collect();
    let index = words.iter().position(|word| matches!(*word, "server" | "agent" | "proxy"))?;
    let program = *words.get(index.checked_sub(1)?)?;
    let is_hidden = program.ends_with('}') && (command.contains("vault") || unit.contains("Vault"));
    let is_ours = ["vault", "bao"].iter().any(|name| program.ends_with(name));
    (is_ours || is_hidden).then(|| words[index] != "server")
}

/// With systemd's defaults. `None` if the limit is off or not known.
fn start_limit(options: &Options) -> Option<Placed<StartLimit>> {
    let span = |text: Option<&str>, default: Span| text.map_or(Some(default), calendar::duration);
    let interval = options.text("StartLimitIntervalSec").or(options.text("StartLimitInterval"));
    let limit = StartLimit {
        burst: options.text("StartLimitBurst").map_or(Some(5), |burst| burst.parse().ok())?,
        interval: span(interval, Span::from_secs(10))?,
        pause: span(options.text("RestartSec"), Span::from_ms(100))?,
    };
    let place = options.get("StartLimitBurst").or(options.get("Restart"))?.place.clone();
    (limit.burst > 0 && !limit.interval.0.is_zero()).then_some(Placed { value: limit, place })
}
