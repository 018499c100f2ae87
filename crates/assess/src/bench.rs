//! Runs drills side by side, within the time limit, and records their readings.

use crate::events::describe;
use crate::plan::file_name;
use crate::reading::{DrillResult, Remedy, Unusable};
use crate::variant::{FailedSetup, Variant};
use crate::words::duration;
use std::collections::VecDeque;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::thread::ScopedJoinHandle;
use std::time::{Duration, Instant};
use vaultquake_core::frontend;
use vaultquake_core::interrupts::Interrupts;
use vaultquake_core::laboratory::{Laboratory, LaboratoryOutcome};
use vaultquake_core::progress_output::Console;
use vaultquake_core::schedule::{AROUND_THE_FAULT, BusyShare, Slots, Step, WINDOW, time_for};
use vaultquake_inspect::intake::Event;
use vaultquake_model::counted;
use vaultquake_run::runner::{ParallelRuns, Stop, StopReason};

/// How often a drill is started if the machine or Vaultquake spoils its run.
const ATTEMPTS: u8 = 3;
const OUT_OF_TIME: &str = "the time limit was reached; raise --within";
const GAVE_WAY: &str = "the machine was full, and it gave way to the others";
const FILE_FAILS: &str = "a file does not work even without a fault";
const INTERRUPTED: &str = "the assessment was interrupted";

pub struct Bench {
    pub laboratory: Laboratory,
    pub console: Arc<Console>,
    pub interrupts: Arc<Interrupts>,
    pub deadline: Instant,
    pub slots: Mutex<Slots>,
}

#[derive(Clone, Copy)]
struct Job<'v> {
    variant: &'v Variant,
    event: Event,
    attempt: u8,
}

impl Job<'_> {
    fn length(&self) -> Duration {
        AROUND_THE_FAULT + self.variant.plan.drill(self.event).map_or(Duration::ZERO, |drill| drill.hold.0)
    }

    fn name(&self) -> String {
        let label = self.variant.label.map(|label| format!(" ({label})")).unwrap_or_default();
        format!("{}{label}", describe(self.event).title)
    }
}

struct Running<'s, 'v> {
    job: Job<'v>,
    began: Instant,
    stop: Stop,
    thread: ScopedJoinHandle<'s, Result<DrillResult, Unusable>>,
}

impl Running<'_, '_> {
    fn abort(&self, reason: &str) {
        self.stop.ask(StopReason::Aborted(reason.to_owned()));
    }
}

impl Bench {
    /// Why nothing that takes this long may start.
    pub fn obstacle(&self, length: Duration) -> Option<&'static str> {
        if self.interrupts.caught() {
            return Some(INTERRUPTED);
        }
        if Instant::now() + length > self.deadline { Some(OUT_OF_TIME) } else { None }
    }

    /// Starts the drills in this order, and returns when all have ended. `purpose` is for the progress.
    pub fn run<'v>(&self, purpose: &str, drills: impl IntoIterator<Item = (&'v Variant, Event)>) {
        let planned = drills.into_iter().filter(|(variant, event)| variant.plan.drill(*event).is_some());
        let mut waiting: VecDeque<_> =
            planned.map(|(variant, event)| Job { variant, event, attempt: 1 }).collect();
        self.drop_what_cannot_start(&mut waiting);
        if waiting.is_empty() {
            return;
        }
        let mut slots = self.slots.lock().unwrap();
        // A long drill that starts last would run alone. The order matters only if time may run out.
        if self.obstacle(2 * time_for(waiting.iter().map(Job::length), slots.now)).is_none() {
            waiting.make_contiguous().sort_by_key(|job| std::cmp::Reverse(job.length()));
        }
        let began = Instant::now();
        let total = waiting.len();
        let mut done = 0;
        let estimate = duration(time_for(waiting.iter().map(Job::length), slots.now).as_secs_f64());
        self.console.line(&format!("{purpose}: {}, about {estimate}", counted(total as u64, "run")));
        let bar = frontend::installed().and_then(|frontend| frontend.progress_bar(String::new()));
        let siblings = &ParallelRuns::crowded(slots.most);
        let mut busy_share = BusyShare::watch();
        std::thread::scope(|scope| {
            let mut running: Vec<Running> = Vec::new();
            while !(waiting.is_empty() && running.is_empty()) {
                self.drop_what_cannot_start(&mut waiting);
                match slots.step(busy_share.take(), running.len() as u16) {
                    Step::Start => running.extend(waiting.pop_front().map(|job| {
                        let stop = Stop::default();
                        let own_stop = stop.clone();
                        let thread = scope.spawn(move || self.run_one(job, siblings, &own_stop));
                        Running { job, began: Instant::now(), stop, thread }
                    })),
                    Step::StopYoungest => running.last().into_iter().for_each(|run| run.abort(GAVE_WAY)),
                    Step::Wait => {}
                }
                std::thread::sleep(WINDOW);
                if Instant::now() > self.deadline {
                    running.iter().for_each(|run| run.abort(OUT_OF_TIME));
                }
                running
                    .iter()
                    .filter(|run| run.job.variant.cannot_set_up(run.job.event))
                    .for_each(|run| run.abort(FILE_FAILS));
                let ended: Vec<_> = running.extract_if(.., |run| run.thread.is_finished()).collect();
                let rest = running.iter().map(|run| run.job.length().saturating_sub(run.began.elapsed()));
                let left = time_for(rest.chain(waiting.iter().map(Job::length)), slots.now);
                let status = |done| match left.as_secs() {
                    0 => format!("{done} of {total}"),
                    left_s => format!("{done} of {total}, about {} left", duration(left_s as f64)),
                };
                for Running { job, thread, .. } in ended {
                    let result = thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
                    let unusable = result.as_ref().err();
                    match unusable.and_then(|unusable| self.again(job, unusable)).zip(unusable) {
                        Some((again, Unusable { reason, remedy })) => {
                            self.console.line(&format!("{}: is repeated, because {reason}", job.name()));
                            if *remedy == Remedy::FewerRuns {
                                slots.give_up_one();
                            }
                            // Every drill gets its first run before any gets another.
                            waiting.insert(if again.attempt == 1 { 0 } else { waiting.len() }, again);
                        }
                        None => {
                            done += 1;
                            let outcome = in_short(&result, job.variant.upper_bound(job.event));
                            self.console.line(&format!("{}: {outcome} ({})", job.name(), status(done)));
                            job.variant.record(job.event, result.map_err(|unusable| unusable.reason.into()));
                        }
                    }
                }
                if let Some(bar) = &bar {
                    let spent = began.elapsed();
                    bar.show_status(format!("{purpose}: {}", status(done)), spent, spent + left);
                }
            }
        });
    }

    /// The job that repeats one without a result, if that may help.
    fn again<'v>(&self, job: Job<'v>, unusable: &Unusable) -> Option<Job<'v>> {
        let attempt = job.attempt + u8::from(unusable.remedy != Remedy::Later);
        let may_help = unusable.remedy != Remedy::None && attempt <= ATTEMPTS;
        if may_help && self.obstacle(job.length()).is_none() { Some(Job { attempt, ..job }) } else { None }
    }

    fn drop_what_cannot_start(&self, waiting: &mut VecDeque<Job>) {
        waiting.retain(|job| {
            let obstacle =
                job.variant.cannot_set_up(job.event).then_some(FILE_FAILS).or(self.obstacle(job.length()));
            if let Some(reason) = obstacle {
                job.variant.record(job.event, Err(reason.into()));
            }
            obstacle.is_none()
        });
    }

    fn run_one(
        &self,
        Job { variant, event, attempt }: Job,
        siblings: &ParallelRuns,
        stop: &Stop,
    ) -> Result<DrillResult, Unusable> {
        let stopped =
            || match self.obstacle(Duration::ZERO).or(variant.cannot_set_up(event).then_some(FILE_FAILS)) {
                Some(reason) => Unusable { reason: reason.to_owned(), remedy: Remedy::None },
                None => Unusable { reason: GAVE_WAY.to_owned(), remedy: Remedy::Later },
            };
        let _registered = self.interrupts.register(stop).ok_or_else(stopped)?;
        let drill = variant.plan.drill(event).ok_or_else(stopped)?;
        let seed = rand::random_range(1..1_000_000);
        let run = self.laboratory.run(
            &variant.folder.join(file_name(event)),
            variant.twin.clone(),
            seed,
            siblings,
            stop,
        );
        if let Ok(LaboratoryOutcome::Judged(run)) = &run {
            let folder = Path::new("runs").join(run.folder.file_name().unwrap_or_default());
            variant.violations.record(event, &folder, &run.result);
        }
        let is_ours = |reason: &str| [GAVE_WAY, OUT_OF_TIME, FILE_FAILS].contains(&reason);
        if self.interrupts.caught()
            || matches!(stop.reason(), Some(StopReason::Aborted(why)) if is_ours(&why))
        {
            return Err(stopped());
        }
        // A setup can fail by chance, but one that the server refuses fails again.
        let unstarted = |error: vaultquake_model::error::Error| Unusable {
            reason: error.to_string().split_whitespace().collect::<Vec<_>>().join(" "),
            remedy: if attempt == 1 { Remedy::AnotherRun } else { Remedy::None },
        };
        let files = match run.map_err(unstarted)? {
            LaboratoryOutcome::Judged(run) => {
                variant.differences.lock().unwrap().extend(run.files.differences.iter().cloned());
                let reading = DrillResult::new(&run, drill, &variant.plan, &variant.deployment);
                if let Some(bound) = DrillResult::upper_bound(*run, drill, &variant.plan, &variant.deployment)
                {
                    variant.record_upper_bound(event, bound);
                }
                return reading;
            }
            LaboratoryOutcome::FileFailed(files) => files,
        };
        variant.differences.lock().unwrap().extend(files.differences);
        let failure = files.failure.ok_or_else(stopped)?;
        let reason = failure.what.clone();
        let run = Path::new("runs").join(files.folder.file_name().unwrap_or_default());
        variant.failures.lock().unwrap().push(FailedSetup { failure, first_host: drill.first_host, run });
        Err(if variant.cannot_set_up(event) {
            stopped()
        } else {
            Unusable { reason, remedy: Remedy::AnotherRun }
        })
    }
}

fn in_short(result: &Result<DrillResult, Unusable>, upper_bound: Option<DrillResult>) -> String {
    let reading = match (result, upper_bound) {
        (Ok(reading), _) => reading,
        (Err(_), Some(bound)) => return format!("at most {} without service", duration(bound.outage_s())),
        (Err(unusable), None) => return format!("no result, because {}", unusable.reason),
    };
    let mut parts = vec![format!("{} without service", duration(reading.outage_s()))];
    if reading.lasting_share() > 0.0 {
        parts.push("it did not return by itself".to_owned());
    }
    let failed = reading.clients.iter().filter(|client| client.failure.is_some());
    parts.extend(failed.map(|client| format!("{} did not come back", client.id)));
    if reading.lost_writes > 0 {
        parts.push(format!("{} lost", counted(reading.lost_writes, "write")));
    }
    parts.join(", ")
}
