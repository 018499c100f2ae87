//! What units mean: whether servers and clients are restarted, and when timers fire.

use super::backup::{ONLY_NAMED, is_named_like_one};
use super::calendar::{self, Calendar, duration};
use super::reader::{Reader, Trigger};
use super::server_unit;
use super::unit::{Mode, Unit, mode};
use crate::intake::operation_notes::{BackupJob, Schedule, StartLimit, Subject, Supervision, read_unless};
use crate::intake::shell::{Certainty, Command, file_name, has_gap, option};
use crate::intake::{FileRole, Located, ServerProcess};
use vaultquake_model::{FileDifference, Product, Span};

pub(super) const SERVERS: [&str; 3] = ["vault.service", "openbao.service", "bao.service"];
const NO_FIRST_RUN: Schedule = Schedule::Never {
    reason: "its timer only counts from the last run, and nothing starts the first one after a boot",
    advice: "Add `OnActiveSec=1min` to the section `[Timer]`.",
};
const ONLY_ONCE: Schedule = Schedule::Never {
    reason: "its timer fires only once after a boot",
    advice: "Add a line such as `OnCalendar=hourly` to the section `[Timer]`.",
};
const BAD_CALENDAR: Schedule = Schedule::Never {
    reason: "systemd does not accept its `OnCalendar`",
    advice: "Write it like `*-*-* 00/6:00`, and try it with `systemd-analyze calendar`.",
};
const STAYS_ACTIVE: Schedule = Schedule::Never {
    reason: "its service stays active after the first run, so that the timer does not start it again",
    advice: "Remove `RemainAfterExit` from the service, and stop the service once.",
};
const BAD_SPECIFIER: Schedule = Schedule::Never {
    reason: "systemd refuses a `%` in the command of its service",
    advice: "Write `%%` for each `%`, or move the command into a script.",
};

const SEVERAL_COMMANDS: Schedule = Schedule::Never {
    reason: "systemd refuses several `ExecStart` in a service of this type",
    advice: "Set `Type=oneshot`, and check the unit with `systemd-analyze verify`.",
};
const RESTARTED_ONESHOT: Schedule = Schedule::Never {
    reason: "systemd refuses this `Restart` in a service of `Type=oneshot`",
    advice: "Remove `Restart`, and check the unit with `systemd-analyze verify`.",
};
const NO_SHELL: Schedule = Schedule::Never {
    reason: "systemd passes the shell's syntax in its command on as arguments, and replaces `%s` by a path",
    advice: "Move the command into a script.",
};
/// The beginnings of the directives of a job that are followed or cannot stop it, beside those of a server.
const OF_JOBS: &str = "Exec Type Requires PartOf Condition Assert Nice IO CPU Timeout Restart RemainAfterExit Kill Limit \
    LoadCredential SuccessExitStatus RestrictAddressFamilies On Persistent Unit AccuracySec RandomizedDelaySec FixedRandomDelay";

pub(super) fn read(units: &[Unit], reader: &mut Reader) {
    for unit in units.iter().filter(|unit| timer_option(unit).is_some()) {
        reader.read_uncertain(unit.uncertainty, |reader| timer(unit, units, reader));
    }
    for unit in units {
        reader.read_uncertain(unit.uncertainty, |reader| service(unit, reader));
    }
}

fn timer_option(unit: &Unit) -> Option<&Located<String>> {
    let keys =
        ["OnCalendar", "OnUnitActiveSec", "OnUnitInactiveSec", "OnBootSec", "OnStartupSec", "OnActiveSec"];
    keys.iter().find_map(|key| unit.get(&format!("Timer.{key}")))
}

fn timer(timer: &Unit, units: &[Unit], reader: &mut Reader) {
    let Some(Located { location, .. }) = timer_option(timer) else { return };
    let name =
        timer.text("Timer.Unit").map_or_else(|| timer.name.replace(".timer", ".service"), str::to_owned);
    let instance = units.iter().find_map(|unit| unit.instance(&name));
    let named = units
        .iter()
        .chain(&instance)
        .filter(|unit| unit.name == name && unit.get("Service.ExecStart").is_some());
    let Some(service) = named.min_by_key(|unit| unit.file.parent() != timer.file.parent()) else {
        if is_named_like_one(&name) || timer.text("Unit.Description").is_some_and(is_named_like_one) {
            let schedule = Located { value: schedule(timer, true), location: location.clone() };
            reader.add_backup(BackupJob::new(Subject::Named, schedule, Some(ONLY_NAMED)));
        }
        return;
    };
    let is_refused = |line: &Located<String>| {
        line.value
            .replace("%%", "")
            .split('%')
            .skip(1)
            .any(|rest| rest.starts_with(|letter| "FekKOQxXzZ".contains(letter)))
    };
    let runs = if service.is_on("Service.RemainAfterExit") {
        STAYS_ACTIVE
    } else if service.command_lines().any(is_refused) {
        BAD_SPECIFIER
    } else if service.all("Service.ExecStart").len() > 1
        && !service.is_drop_in
        && service.text("Service.Type").is_none_or(|kind| kind != "oneshot" && !has_gap(kind))
    {
        SEVERAL_COMMANDS
    } else if service.text("Service.Type") == Some("oneshot")
        && matches!(service.text("Service.Restart"), Some("always" | "on-success"))
    {
        RESTARTED_ONESHOT
    } else if service
        .command_lines()
        .any(|line| needs_shell(&line.value) && line.value.contains("snapshot save"))
    {
        NO_SHELL
    } else {
        schedule(timer, service.is_wanted())
    };
    let uncertainty = match runs {
        Schedule::Never { .. } => None,
        _ if runs != schedule(timer, false) => Some("the timer fires only if its service is enabled too"),
        _ if timer.has_condition() || service.has_condition() => {
            Some("systemd skips the job unless a condition of its unit holds")
        }
        _ if !is_modelled(timer) || !is_modelled(service) => {
            Some("its unit has a directive whose effect is not modelled")
        }
        _ => {
            if timer.is_wanted() {
                None
            } else {
                Some("the timer has no `WantedBy`, so it cannot be enabled")
            }
        }
    };
    let run = service.run(&reader.machine);
    reader.read_uncertain(uncertainty.or(service.uncertainty), |reader| {
        reader.record(&run, Trigger::Scheduled(runs), location)
    });
    if reader.taken.iter().any(|file| file.path == timer.file) {
        reader.take(&service.file, FileRole::TimedUnit);
    }
}

fn needs_shell(command: &str) -> bool {
    let unquoted = command.split(['"', '\'']).next().unwrap_or_default();
    ["$(", "`", " && ", " | ", " > ", " >> ", " # "].iter().any(|syntax| unquoted.contains(syntax))
        || ["date +%s", "date +%Y", "date -u +%Y"].iter().any(|format| command.contains(format))
}

fn is_modelled(unit: &Unit) -> bool {
    let can_write = unit
        .directives()
        .any(|(key, _)| ["ReadWrite", "StateDirectory", "PrivateTmp"].iter().any(|name| key.contains(name)));
    unit.directives().all(|(key, Located { value, .. })| match key.rsplit('.').next().unwrap_or(key) {
        "Description" => true,
        "ProtectSystem" => value != "strict" || can_write,
        name if name.starts_with("Exec") => !needs_shell(value) && !value.starts_with(['.', '~']),
        name => {
            let mut known = [OF_JOBS, server_unit::FOLLOWED, server_unit::HARMLESS]
                .into_iter()
                .flat_map(str::split_whitespace);
            !value.contains(" #")
                && (known.any(|start| name.starts_with(start)) || matches!(&**value, "no" | "false"))
        }
    })
}

fn schedule(timer: &Unit, is_started_at_boot: bool) -> Schedule {
    let span = |key: &str| timer.text(&format!("Timer.{key}")).map(duration);
    let written = timer.all("Timer.OnCalendar");
    // The steps and the five fields of cron.
    let is_refused = |text: &str| {
        text.contains("*/")
            || text.contains(['@', '#'])
            || text.split_whitespace().count() > 4 && !has_gap(text)
    };
    let accepted = written.iter().filter(|option| !is_refused(&option.value));
    let Some(calendars) =
        accepted.map(|option| Calendar::from_timer(&option.value)).collect::<Option<Vec<_>>>()
    else {
        return Schedule::Unknown;
    };
    let gap = calendar::longest_gap(&calendars);
    let starts = is_started_at_boot
        || ["OnBootSec", "OnStartupSec", "OnActiveSec"].into_iter().any(|key| span(key).is_some());
    let interval = match (span("OnUnitActiveSec").or(span("OnUnitInactiveSec")), gap) {
        (Some(None), _) => return Schedule::Unknown,
        (Some(Some(interval)), _) if starts => gap.map_or(interval, |gap| gap.min(interval)),
        (_, Some(gap)) => gap,
        _ if !calendars.is_empty() => return calendar::schedule(&calendars),
        _ if !written.is_empty() => return BAD_CALENDAR,
        (Some(_), None) => return NO_FIRST_RUN,
        (None, None) => return ONLY_ONCE,
    };
    let delay =
        if timer.is_on("Timer.FixedRandomDelay") { None } else { span("RandomizedDelaySec").flatten() };
    Schedule::Every(delay.map_or(interval, |delay| Span(interval.0 + delay.0)))
}

fn service(unit: &Unit, reader: &mut Reader) {
    let Some(Located { location, .. }) = unit.command_lines().last().or(unit.get("Service.Restart")) else {
        return;
    };
    let run = unit.run(&reader.machine);
    let by_name = match unit.name.as_str() {
        _ if unit.get("Service.ExecStart").is_some() => None,
        "vault-agent.service" | "vault-proxy.service" | "openbao-agent.service" => Some(Mode::Client),
        name => {
            if SERVERS.contains(&name) {
                Some(Mode::Server)
            } else {
                None
            }
        }
    };
    let names_server =
        |key| unit.all(key).iter().any(|option| option.value.split(' ').any(|name| SERVERS.contains(&name)));
    let is_oneshot = unit.text("Service.Type") == Some("oneshot");
    let trigger = match run.commands.iter().find_map(mode).or(by_name) {
        Some(Mode::DevServer) => return,
        // An Agent that logs in once is meant to exit.
        Some(_) if is_oneshot => return,
        Some(Mode::Client) => return client(unit, &run.commands, reader),
        Some(Mode::Server) => {
            note_product(&run.commands, reader);
            let uncertainty =
                reader.uncertainty.or(excuses_crash(unit).then_some("the unit exempts some crashes"));
            let supervision =
                |restarts| Supervision { restarts, start_limit: start_limit(unit), uncertainty };
            reader.operations.notes.server_units.extend(restarts(unit).map(supervision));
            let mut process =
                server_unit::process(unit, &run, start_limit(unit).map(|limit| limit.value), location);
            if let Some(uncertainty) = reader.uncertainty {
                let done = format!("The drills do not follow this unit, because {uncertainty}.");
                process = ServerProcess::at(location);
                process.note(FileDifference::decisive(done, "what it does to the server"));
            }
            let processes = &mut reader.operations.notes.server_processes;
            if reader.uncertainty.is_none() || processes.is_empty() {
                processes.push(process);
                let control = super::orders::of_unit(unit, &reader.machine, reader.uncertainty);
                reader.operations.upkeep.units.extend(control);
            }
            reader.take(&unit.file, FileRole::ServerUnit);
            reader.take(
                &unit.get("Service.Restart").map_or(location, |option| &option.location).file,
                FileRole::ServerUnit,
            );
            Trigger::WithServer
        }
        None if !unit.is_wanted() => Trigger::ByHand,
        None if unit.text("Service.Restart") == Some("always") => Trigger::Supervised,
        None => {
            // A unit that stays active is restarted with what it is bound to, and any other is started by
            // what wants it.
            let keys: &[&str] = if unit.is_on("Service.RemainAfterExit") {
                &["Unit.PartOf", "Unit.BindsTo", "Unit.Requires"]
            } else {
                &["Install.WantedBy", "Install.RequiredBy"]
            };
            if keys.iter().copied().any(names_server) { Trigger::WithServer } else { Trigger::Once }
        }
    };
    reader.record(&run, trigger, location);
}

fn note_product(commands: &[Command], reader: &mut Reader) {
    for command in commands.iter().filter(|command| mode(command) == Some(Mode::Server)) {
        let product = match command.program() {
            "vault" => Product::Vault,
            "bao" => Product::OpenBao,
            _ => continue,
        };
        let is_open = command.certainty != Certainty::Sure;
        let uncertainty =
            reader.uncertainty.or(is_open.then_some("a condition decides whether that command runs"));
        reader.operations.notes.products.push(read_unless(uncertainty, product, &command.location));
    }
}

/// A server exits with 1 after an error, and with 2 after a panic.
fn excuses_crash(unit: &Unit) -> bool {
    let lists = ["Service.RestartPreventExitStatus", "Service.SuccessExitStatus"].map(|key| unit.all(key));
    let mut statuses = lists.iter().flatten().flat_map(|list| list.value.split(' '));
    statuses.any(|status| matches!(status, "1" | "2" | "FAILURE" | "KILL" | "SIGKILL"))
}

/// If there are several clients, one that is not restarted counts.
fn client(unit: &Unit, commands: &[Command], reader: &mut Reader) {
    if reader.uncertainty.is_none() {
        let operations = &mut *reader.operations;
        if let Some(restart) = unit.get("Service.Restart").filter(|restart| restart.value == "on-failure")
            && let Some(file) = commands.last().and_then(|command| option(&command.words, "-config"))
            && unit.is_wanted()
            && !unit.is_on("Service.RemainAfterExit")
        {
            let value = file_name(file).to_owned();
            operations.notes.lasting_clients.push(Located { value, location: restart.location.clone() });
        }
        let known = operations.restarts_clients.take().into_iter();
        operations.restarts_clients = known.chain(restarts(unit)).min_by_key(|restarts| restarts.value);
        operations.details.client_start_limit =
            start_limit(unit).or(operations.details.client_start_limit.take());
    }
    reader.take(&unit.file, FileRole::ClientUnit);
}

/// Any other value does not restart a program that exits with an error. A comment after a value is a part of
/// it.
fn restarts(unit: &Unit) -> Option<Located<bool>> {
    let restart = unit.get("Service.Restart");
    let option = if unit.is_drop_in { restart? } else { restart.or(unit.get("Service.ExecStart"))? };
    let value = matches!(&*option.value, "always" | "on-failure");
    if restart.is_none_or(|option| !has_gap(&option.value)) {
        Some(Located { value, location: option.location.clone() })
    } else {
        None
    }
}

/// With systemd's defaults. `None` if the limit is off or not known.
fn start_limit(unit: &Unit) -> Option<Located<StartLimit>> {
    let span = |text: Option<&str>, default: Span| text.map_or(Some(default), duration);
    // Only the older names count in `[Service]` too.
    let keys = ["Service.StartLimitInterval", "Unit.StartLimitIntervalSec", "Unit.StartLimitInterval"];
    let intervals = keys.iter().filter_map(|key| unit.get(key));
    let interval =
        intervals.min_by_key(|option| option.location.file == unit.file).map(|option| option.value.as_str());
    let burst = unit.get("Service.StartLimitBurst").or(unit.get("Unit.StartLimitBurst"));
    let limit = StartLimit {
        burst: burst.map_or(Some(5), |burst| burst.value.parse().ok())?,
        interval: span(interval, Span::from_secs(10))?,
        pause: span(unit.text("Service.RestartSec"), Span::from_ms(100))?,
    };
    let location =
        unit.get("Service.StartLimitIntervalSec").or(burst).or(unit.get("Service.Restart"))?.location.clone();
    if !unit.is_drop_in && limit.burst > 0 && !limit.interval.0.is_zero() {
        Some(Located { value: limit, location })
    } else {
        None
    }
}
