//! `app-starts`: an application that is started during a fault reads from all mounts of its first start.

use super::life::{ExitKind, Life, OUTLASTED, Requests};
use super::usage::Usage;
use super::{Checked, Findings, Invariant};
use crate::facts::{Facts, seconds};
use std::collections::BTreeSet;
use std::ops::Range;
use vaultquake_model::{InvariantId, ViolationCode as Code};

/// What an application reads so soon after its first success belongs to its start.
const START_MS: f64 = 3_000.0;

pub(super) const INVARIANT: Invariant = Invariant {
    id: InvariantId::AppStarts,
    judge,
    irrelevance_reason: |life| life.is_job.then(|| "is a job, whose runs `app-recovers` judges".into()),
    untested_reason: |_| "it was not started during an outage; add `aim: start` to a fault",
};

pub fn has_data(facts: &Facts) -> bool {
    super::has_data(facts) && INVARIANT.has_data(facts)
}

pub fn check(facts: &Facts) -> Checked {
    INVARIANT.check(facts)
}

/// How long its first start took.
pub(super) fn startup_ms(life: &Life) -> f64 {
    let first = &life.processes[0].ms;
    works_from_ms(life, first).map_or(0.0, |t_ms| t_ms - first.start)
}

/// The first step of a start that an application has not completed.
enum MissingStep {
    Response,
    Read { mount: String },
    HealthCheck,
}

impl MissingStep {
    fn describe(&self) -> String {
        match self {
            Self::Response => "had not been served".to_owned(),
            Self::Read { mount } => format!("had not read from {mount}/"),
            Self::HealthCheck => "had not passed its health check".to_owned(),
        }
    }
}

/// The moment within `ms` at which the application had completed all steps of its first start.
fn works_from_ms(life: &Life, ms: &Range<f64>) -> Result<f64, MissingStep> {
    let served = |ms: &Range<f64>| life.requests_in(ms).filter(|it| it.request.is_served());
    let mut t_ms = served(ms).next().ok_or(MissingStep::Response)?.sent_ms;
    let first_ms = served(&life.processes[0].ms).next().map_or(0.0, |it| it.sent_ms);
    let is_read = |sent: &&Requests| sent.request.method == "GET" || life.maintains_any(sent.request);
    let reads = served(&(first_ms..first_ms + START_MS)).filter(is_read);
    for mount in reads.filter_map(|it| it.request.mount()).collect::<BTreeSet<_>>() {
        let Some(read) = served(ms).find(|it| it.request.mount() == Some(mount)) else {
            return Err(MissingStep::Read { mount: mount.to_owned() });
        };
        t_ms = t_ms.max(read.sent_ms);
    }
    if !life.health.is_empty() {
        let passed = life.health.iter().find(|(entry, passes)| *passes && ms.contains(&entry.t_ms));
        t_ms = t_ms.max(passed.ok_or(MissingStep::HealthCheck)?.0.t_ms);
    }
    Ok(t_ms)
}

/// For an application that did not work after this start: what it lacks is not its health.
fn is_healthy_without_secrets(life: &Life, start_ms: f64) -> bool {
    life.health.last().is_some_and(|(entry, passes)| *passes && entry.t_ms > start_ms)
}

fn judge(life: &Life, found: &mut Findings) {
    if life.has_lost_given_token() {
        found.undecided = Some(OUTLASTED.into());
        return;
    }
    // A poller tries again at its next poll.
    let interval_ms = Usage::of(life).interval_ms.unwrap_or_default();
    for process in life.processes.iter().filter(|process| process.during_fault) {
        let start_ms = process.ms.start;
        let works = works_from_ms(life, &(start_ms..life.end_ms()));
        let until_ms = *works.as_ref().unwrap_or(&life.end_ms());
        let has_ended = life.processes.last().is_some_and(|last| last.exit_of(ExitKind::Final).is_some());
        let is_late = life.chance_ms(start_ms..until_ms) > life.within_ms() + startup_ms(life) + interval_ms
            || has_ended && works.is_err();
        let did = works.as_ref().map_or_else(MissingStep::describe, |_| "worked".into());
        let what = format!(
            "was started{}, and {did} {} later",
            life.fault_phrase("during", start_ms),
            seconds(until_ms - start_ms)
        );
        // A slow start may send its first request only after the outage.
        let has_met_outage = life.outages_in(start_ms..until_ms).any(|outage| {
            process.exit.is_some()
                || life.requests_in(&(start_ms..outage.end)).any(|it| !it.request.is_served())
                || start_ms + 2.0 * startup_ms(life) < outage.end
        });
        match works {
            Err(_) if is_late && is_healthy_without_secrets(life, start_ms) => {
                let what = format!(
                    "{what}. It runs and reports healthy without its secret; let it fail at its start, or try again"
                );
                found.violate(Code::AppNotStarted, what, [process.started])
            }
            _ if is_late => found.violate(Code::AppNotStarted, what, [process.started]),
            Err(_) => found.undecided = Some(format!("{what}, when the run ended; raise `recovery.hold`")),
            Ok(_) if !has_met_outage => {
                found.undecided = Some("starts too slowly to meet the outage; raise `heal_after`".into())
            }
            Ok(_) => {
                found.tested += 1;
                found.note = process
                    .exit
                    .as_ref()
                    .map(|_| "ends while the cluster is away, so it needs a supervisor".into());
            }
        }
    }
}
