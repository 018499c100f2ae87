//! The runs of a job, for `app-recovers`. Its exit code is its result. It may fail during an outage, but must
//! say so, must end, and must succeed when it is repeated.

use super::Findings;
use super::life::{End, ExitKind, Life, Process};
use crate::facts::seconds;
use std::collections::BTreeSet;
use vaultquake_model::{Application, ViolationCode as Code, counted};

pub fn judge_runs(life: &Life, found: &mut Findings) {
    let first_fault_ms = life.facts.first_fault_ms().unwrap_or(f64::INFINITY);
    let (early, later) =
        life.processes.split_at(life.processes.partition_point(|run| run.ms.end < first_fault_ms));
    let sound: Vec<_> = early.iter().filter(|run| run.exit_of(ExitKind::JobSucceeded).is_some()).collect();
    if let Some(exit) = life.processes[0].exit_of(ExitKind::JobFailed)
        && !is_disturbed(life, &life.processes[0])
    {
        return found.violate(
            Code::AppExited,
            format!("ended with {} on a healthy cluster", exit.how),
            [exit.entry],
        );
    }
    let Some(last_sound) = sound.last() else {
        found.undecided = Some("did not finish a run before the first fault; raise `steady`".into());
        return;
    };
    if let Some(exit) = early.last().and_then(|run| run.exit_of(ExitKind::JobFailed)) {
        found.undecided = Some(format!(
            "ended with {} when it ran again on a healthy cluster; make it repeatable",
            exit.how
        ));
        return;
    }
    if life.facts.faults.is_empty() {
        found.tested = sound.len() as u64;
        return;
    }
    if served(life, last_sound).is_empty() {
        found.undecided = Some(
            "sent no request when it ran again, so no fault can meet it; make each run do its work".into(),
        );
        return;
    }
    found.tested = later.iter().filter(|run| is_disturbed(life, run)).count() as u64;
    judge_successes(life, &sound, later, found);
    judge_failures(life, later, found);
    judge_unfinished(life, &sound, later, found);
}

fn is_disturbed(life: &Life, run: &Process) -> bool {
    life.outages_in(run.ms.clone()).next().is_some()
        || life
            .credentials
            .iter()
            .any(|held| held.end == End::RevokedByFault && run.ms.contains(&held.end_ms))
}

/// What the cluster has served, from the most to the least exact. Paths may differ in each run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Served<'f> {
    Path { method: &'f str, path: &'f str },
    Mount(&'f str),
    Anything,
}

fn served<'f>(life: &Life<'f>, run: &Process) -> BTreeSet<Served<'f>> {
    let mut all = BTreeSet::new();
    for sent in life.requests_in(&run.ms).filter(|it| it.request.is_served()) {
        all.insert(Served::Anything);
        if let Some(mount) = sent.request.mount() {
            all.extend([
                Served::Mount(mount),
                Served::Path { method: &sent.request.method, path: &sent.request.path },
            ]);
        }
    }
    all
}

/// A run that succeeds must have got what all sound runs have got.
fn judge_successes(life: &Life, sound: &[&Process], later: &[Process], found: &mut Findings) {
    let needs = sound.iter().map(|run| served(life, run)).reduce(|a, b| &a & &b).unwrap_or_default();
    for run in later {
        let Some(exit) = run.exit_of(ExitKind::JobSucceeded) else { continue };
        let Some(lacking) = needs.difference(&served(life, run)).next().copied() else { continue };
        let lacking = match lacking {
            Served::Path { method, path } => format!("no {method} of {path}"),
            Served::Mount(mount) => format!("no request to {mount}/"),
            Served::Anything => "none of its requests".into(),
        };
        let what = format!(
            "ended with exit code 0{}, although {lacking} had succeeded. Let it fail when a request fails",
            life.fault_phrase("during", run.ms.end)
        );
        let failed = life.requests_in(&run.ms).find(|it| it.has_failed());
        found.violate(Code::AppFalseSuccess, what, failed.map(|it| it.entry).into_iter().chain([exit.entry]));
    }
}

fn judge_failures(life: &Life, later: &[Process], found: &mut Findings) {
    let mut in_a_row = 0;
    let mut last_failure = None;
    for run in later {
        let Some(exit) = &run.exit else { continue };
        if exit.kind == ExitKind::JobSucceeded {
            in_a_row = 0;
            last_failure = None;
            continue;
        }
        last_failure = Some(exit);
        in_a_row += usize::from(!is_disturbed(life, run));
        if in_a_row == Application::ATTEMPTS_MAX {
            let what = format!(
                "ended with {} in {} in a row{}, although the cluster served again",
                exit.how,
                counted(in_a_row as u64, "run"),
                life.fault_phrase("after", run.ms.start)
            );
            return found.violate(Code::AppExited, what, [exit.entry]);
        }
    }
    if let Some(exit) = last_failure {
        found.undecided = Some(format!("ended with {} in its last run; raise `recovery.hold`", exit.how));
    }
}

fn judge_unfinished(life: &Life, sound: &[&Process], later: &[Process], found: &mut Findings) {
    let usual_ms = sound.iter().map(|run| run.ms.end - run.ms.start).fold(0.0, f64::max);
    for run in later.iter().filter(|run| run.exit.is_none()) {
        if life.chance_ms(run.ms.clone()) <= life.within_ms() + 2.0 * usual_ms {
            found.undecided =
                Some("was still running when it had to be stopped; raise `recovery.hold`".into());
            continue;
        }
        let what = format!(
            "had not ended {} after its start{}, although the cluster served again. A sound run takes {}",
            seconds(run.ms.end - run.ms.start),
            life.fault_phrase("during", run.ms.start),
            seconds(usual_ms)
        );
        found.violate(Code::AppStuck, what, [run.started]);
    }
}

/// A sentence about the runs that met an outage.
pub fn in_outages(life: &Life) -> String {
    let disturbed: Vec<_> = life.processes.iter().filter(|run| is_disturbed(life, run)).collect();
    let failed = disturbed.iter().filter(|run| run.exit_of(ExitKind::JobFailed).is_some()).count();
    let runs = counted(disturbed.len() as u64, "run");
    match failed {
        _ if disturbed.is_empty() => "None of its runs met an outage.".into(),
        0 => format!("It waited for the cluster in the {runs} that met an outage."),
        _ => {
            format!("It failed in {failed} of {runs} that met an outage, so its scheduler has to repeat it.")
        }
    }
}
