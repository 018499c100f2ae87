//! Says how an application depends on the cluster, how long an outage it survives, and whether it sees a
//! changed secret.

use super::life::{BEGINNING_MS, Credential, ExitKind, Life};
use super::real_ttl::RealTtl;
use super::usage::{Usage, logs_in_for_each_request};
use super::{jobs, keeps_credentials, logs_in_again, recovers, starts};
use crate::facts::Facts;
use vaultquake_model::{Dependency, DependencyKind as Kind, HeldKind, InvariantId};

/// The health check comes once a second, so a longer interval is that of a cache.
const UNCACHED_MS: f64 = 2_500.0;
const NAMED_MAX: usize = 3;

pub fn all(facts: &Facts) -> Vec<Dependency> {
    let judged = Life::all(facts).filter(|life| life.spec.is_some() && life.unjudgeable_reason().is_none());
    judged.map(|life| describe(&life)).collect()
}

fn describe(life: &Life) -> Dependency {
    let usage = Usage::of(life);
    let (survival, survives_ms) = survival(life, &usage);
    let sentences = [Some(need(life, &usage)), Some(survival), start(life), changed_secrets(life, &usage)];
    let rereads_all = life.is_job || usage.rereads.values().all(|is_reread| *is_reread);
    Dependency {
        application: life.id.to_owned(),
        kind: usage.kind,
        interval_ms: usage.interval_ms,
        survives_ms,
        sees_changed_secrets: if usage.rereads.is_empty() { None } else { Some(rereads_all) },
        summary: sentences.into_iter().flatten().collect::<Vec<_>>().join(" "),
    }
}

fn need(life: &Life, usage: &Usage) -> String {
    let id = life.id;
    let interval = about(usage.interval_ms.unwrap_or_default());
    match usage.kind {
        _ if life.has_ended_before_any_outage() => {
            let ms = &life.processes[0].ms;
            format!(
                "{id} ended after {}, too early to show how it depends on the cluster.",
                about(ms.end - ms.start)
            )
        }
        Kind::Job => format!("{id} is a job, so it needs the cluster whenever it runs."),
        Kind::Leases => {
            let sources = life.sources(&life.processes[0].ms);
            let held = sources.values().map(|all| all[0]).filter(|held| held.issued.kind != HeldKind::Token);
            let polls =
                usage.interval_ms.map(|_| format!(", and needs it every {interval}")).unwrap_or_default();
            format!("{id} depends on the cluster through its {}{polls}.", named(held.map(Credential::name)))
        }
        Kind::EachRequest if usage.interval_ms > Some(UNCACHED_MS) => {
            format!("{id} needs the cluster when it gets a request, at most every {interval}.")
        }
        Kind::EachRequest if logs_in_for_each_request(life) => format!(
            "{id} needs the cluster for each request that it gets, and logs in each time. So each of them is a \
             write, which needs the leader."
        ),
        Kind::EachRequest => format!("{id} needs the cluster for each request that it gets."),
        Kind::Polling => format!("{id} needs the cluster every {interval}."),
        Kind::Start if usage.rereads_after_logins => {
            format!(
                "{id} needs the cluster only to start, and reads its secrets again only after a new login."
            )
        }
        Kind::Start => format!(
            "{id} needs the cluster only to start: it requested no secret in the next {}. If it does so \
             later or on demand, shorten its interval or aim --probe at such a request.",
            about(usage.silent_ms)
        ),
        Kind::Token => format!("{id} read no secret, and needs the cluster only for its token."),
    }
}

fn survival(life: &Life, usage: &Usage) -> (String, Option<f64>) {
    let checks = [
        (InvariantId::AppLogsInAgain, logs_in_again::INVARIANT),
        (InvariantId::AppKeepsCredentials, keeps_credentials::INVARIANT),
        (InvariantId::AppRecovers, recovers::INVARIANT),
    ];
    if let Some((id, _)) = checks.iter().find(|(_, check)| !check.findings(life).violations.is_empty()) {
        return (format!("While it fails {}, no outage is known to be safe for it.", id.name()), None);
    }
    if life.is_job {
        return (jobs::in_outages(life), None);
    }
    if usage.is_only_at_start() {
        return ("Once it runs, it survives an outage of any length.".into(), None);
    }
    let seen = seen_in_outages(life);
    let sources = exposed_sources(life, usage);
    let reserves = sources.iter().filter_map(|all| all.iter().find_map(|held| reserve(life, held, all)));
    match reserves.min_by(|a, b| a.projected_ms().total_cmp(&b.projected_ms())) {
        Some(reserve) => (format!("{} {seen}", reserve.sentence()), Some(reserve.projected_ms())),
        None if usage.kind == Kind::Start => (seen, None),
        None if sources.is_empty() => {
            (format!("No TTL limits the outage that it survives, because it can log in again. {seen}"), None)
        }
        None => (format!("It renewed nothing on a healthy cluster, so its reserve is unknown. {seen}"), None),
    }
}

/// What happened to the process that ran from the beginning.
fn seen_in_outages(life: &Life) -> String {
    let process = &life.processes[0];
    let outages: Vec<_> = life.outages_in(process.ms.clone()).filter(|ms| ms.end < process.ms.end).collect();
    let is_unhealthy_in_outage =
        life.unhealthy().iter().any(|(ms, _)| ms.end < process.ms.end && life.is_in_outage(ms.start));
    let longest_ms = outages.iter().map(|ms| ms.end - ms.start).reduce(f64::max);
    if process.exit_of(ExitKind::Restarted).is_some() {
        return "It ended in this run, and needed its supervisor.".into();
    }
    match longest_ms.map(about) {
        None => "It met no outage while it ran.".into(),
        Some(_) if is_unhealthy_in_outage => {
            "Its health check failed during an outage of this run, and passed again after it.".into()
        }
        Some(longest) if life.health.is_empty() => {
            format!(
                "It kept running through outages of up to {longest}; --probe would show whether it worked."
            )
        }
        Some(longest) => format!("It stayed healthy through outages of up to {longest}."),
    }
}

/// What was left of a credential when the application renewed or replaced it.
struct Reserve {
    name: String,
    left_ms: f64,
    ttl_ms: f64,
    real: RealTtl,
}

impl Reserve {
    fn projected_ms(&self) -> f64 {
        self.real.ttl.as_ms() * self.left_ms / self.ttl_ms
    }

    /// One TTL cannot show whether the application renews at a share of it, or a fixed time before its end.
    fn sentence(&self) -> String {
        let kind = self.real.kind.name();
        let help = if self.real.is_stated {
            String::new()
        } else {
            format!(" (state yours as in --app-ttls {kind}={})", self.real.ttl)
        };
        let left = about(self.left_ms);
        format!(
            "At {}{help}, it survives an outage of {}, because it renews its {} with {left} of {} left. If those \
             {left} are a fixed margin, it survives no more at any TTL.",
            self.real,
            about(self.projected_ms()),
            self.name,
            about(self.ttl_ms),
        )
    }
}

/// The credentials whose end costs the application more than a login, by their sources. A token counts if it
/// takes a lease along, if no login can replace it, or if others use it.
fn exposed_sources<'l>(life: &'l Life, usage: &Usage) -> Vec<Vec<&'l Credential<'l>>> {
    let sources = life.sources(&life.processes[0].ms).into_values();
    sources
        .filter(|all| !all[0].is_of_login() || life.carries_lease(all[0]) || usage.kind == Kind::Token)
        .collect()
}

/// `all` are from the same source. `None` if an outage came first, or the application did not keep it.
fn reserve(life: &Life, held: &Credential, all: &[&Credential]) -> Option<Reserve> {
    let upkeep_ms = held.renewals.iter().map(|entry| entry.t_ms).chain(all.iter().map(|it| it.entry.t_ms));
    // Many clients renew at once, to learn whether they can.
    let (at_once, later): (Vec<_>, Vec<_>) =
        upkeep_ms.partition(|t_ms| *t_ms < held.entry.t_ms + BEGINNING_MS);
    let age = at_once.into_iter().reduce(f64::max)?..later.into_iter().reduce(f64::min)?;
    let ttl_ms = f64::from(held.issued.ttl_s) * 1e3;
    if held.end_ms < age.end - BEGINNING_MS || ttl_ms == 0.0 || life.outages_in(age.clone()).next().is_some()
    {
        return None;
    }
    let left_ms = (ttl_ms - (age.end - age.start)).max(0.0);
    Some(Reserve { name: held.name(), left_ms, ttl_ms, real: RealTtl::of(life, held.issued.kind) })
}

fn start(life: &Life) -> Option<String> {
    let found = starts::INVARIANT.findings(life);
    let has_exited = life.processes.iter().any(|process| process.during_fault && process.exit.is_some());
    let sentence = match found.tested {
        _ if !found.violations.is_empty() => "It does not recover from a start during an outage.",
        0 => return None,
        _ if has_exited => "A start during an outage exits, so it needs a supervisor.",
        _ => "A start during an outage waits for the cluster.",
    };
    Some(sentence.into())
}

fn changed_secrets(life: &Life, usage: &Usage) -> Option<String> {
    if usage.rereads.is_empty() {
        return None;
    }
    if usage.kind == Kind::Job {
        return Some("It sees a changed secret at its next run.".into());
    }
    if usage.rereads_after_logins {
        return Some("It does not see a changed secret while its token lives.".into());
    }
    let read_once =
        usage.rereads.iter().filter(|(_, is_reread)| !**is_reread).map(|(path, _)| path.to_string());
    let read_once = named(read_once);
    Some(if read_once.is_empty() {
        "It reads its secrets again, so it can see a change.".into()
    } else {
        let watched = about(life.processes[0].ms.end - life.processes[0].ms.start);
        format!(
            "It never sees a changed secret, as far as {watched} show: it read {read_once} only at its start."
        )
    })
}

fn named(names: impl Iterator<Item = String>) -> String {
    let mut names: Vec<_> = names.collect();
    if names.len() > NAMED_MAX {
        let more = names.split_off(NAMED_MAX - 1).len();
        names.push(format!("{more} more"));
    }
    match names.split_last() {
        Some((last, others)) if !others.is_empty() => format!("{} and {last}", others.join(", ")),
        _ => names.concat(),
    }
}

/// In a unit in which it has at most three digits.
fn about(ms: f64) -> String {
    match (ms / 1e3).round() as u64 {
        seconds @ ..600 => format!("{} s", seconds.max(1)),
        seconds @ ..18_000 => format!("{} min", seconds / 60),
        seconds @ ..360_000 => format!("{} h", seconds / 3_600),
        seconds => format!("{} days", seconds / 86_400),
    }
}
