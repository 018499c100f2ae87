//! Runs drills side by side, within the time limit, and records their readings.

use crate::events::describe;
use crate::plan::file_name;
use crate::reading::{Reading, Unusable};
use crate::schedule::{AROUND_THE_FAULT, Room, START_EVERY, time_for};
use crate::variant::Variant;
use crate::words::duration;
use std::collections::VecDeque;
use std::sync::Arc;
use std::thread::ScopedJoinHandle;
use std::time::{Duration, Instant};
use vaultquake_driver::frontend;
use vaultquake_driver::interrupts::Interrupts;
use vaultquake_driver::laboratory::Laboratory;
use vaultquake_driver::progress_output::Console;
use vaultquake_intake::Event;
use vaultquake_run::runner::{ParallelRuns, Stop, StopReason};

/// How often a drill is started if the machine or Vaultquake spoils its run.
const ATTEMPTS: u8 = 3;
const OUT_OF_TIME: &str = "the time limit was reached; raise --within";
const INTERRUPTED: &str = "the assessment was interrupted";

pub struct Bench {
    pub laboratory: Laboratory,
    pub console: Arc<Console>,
    pub interrupts: Arc<Interrupts>,
    pub deadline: Instant,
    pub at_once: u16,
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
    thread: ScopedJoinHandle<'s, Result<Reading, Unusable>>,
}

impl Bench {
    /// Why nothing that takes this long may start.
    pub fn obstacle(&self, length: Duration) -> Option<&'static str> {
        if self.interrupts.caught() {
            return Some(INTERRUPTED);
        }
        (Instant::now() + length > self.deadline).then_some(OUT_OF_TIME)
    }

    /// Starts the drills in this order, and returns when all have ended. `purpose` is for the progress.
    pub fn run<'v>(&self, purpose: &str, drills: impl IntoIterator<Item = (&'v Variant, Event)>) {
        let planned = drills.into_iter().filter(|(variant, event)| variant.plan.drill(*event).is_some());
        let mut waiting =
            VecDeque::from_iter(planned.map(|(variant, event)| Job { variant, event, attempt: 1 }));
        if waiting.is_empty() {
            return;
        }
        let (began, total, mut done) = (Instant::now(), waiting.len(), 0);
        let estimate = time_for(waiting.iter().map(Job::length), self.at_once);
        self.console.line(&format!(
            "{purpose}: {}, about {}",
            vaultquake_model::counted(total as u64, "run"),
            duration(estimate.as_secs_f64())
        ));
        let bar = frontend::installed().and_then(|frontend| frontend.progress_bar(String::new()));
        let (siblings, mut room, mut at_once) =
            (ParallelRuns::at_once(self.at_once), Room::watch(), self.at_once);
        std::thread::scope(|scope| {
            let mut running: Vec<Running> = Vec::new();
            while !(waiting.is_empty() && running.is_empty()) {
                waiting.retain(|job| {
                    let obstacle = self.obstacle(job.length());
                    obstacle.inspect(|why| job.variant.record(job.event, Err((*why).to_owned()))).is_none()
                });
                let has_room = (room.is_free() || running.is_empty()) && running.len() < usize::from(at_once);
                if let Some(job) = has_room.then(|| waiting.pop_front()).flatten() {
                    let (stop, siblings) = (Stop::default(), &siblings);
                    let own_stop = stop.clone();
                    let thread = scope.spawn(move || self.run_one(job, siblings, &own_stop));
                    running.push(Running { job, began: Instant::now(), stop, thread });
                }
                std::thread::sleep(START_EVERY);
                if Instant::now() > self.deadline {
                    running.iter().for_each(|it| it.stop.ask(StopReason::Aborted(OUT_OF_TIME.to_owned())));
                }
                let ended = Vec::from_iter(running.extract_if(.., |it| it.thread.is_finished()));
                let rest = running.iter().map(|it| it.job.length().saturating_sub(it.began.elapsed()));
                let left = time_for(rest.chain(waiting.iter().map(Job::length)), at_once);
                let status =
                    |done| format!("{done} of {total}, about {} left", duration(left.as_secs_f64().round()));
                for Running { job, thread, .. } in ended {
                    match thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)) {
                        Err(Unusable { why, may_pass: true })
                            if job.attempt < ATTEMPTS && self.obstacle(job.length()).is_none() =>
                        {
                            self.console.line(&format!("{}: is repeated, because {why}", job.name()));
                            at_once = (at_once - 1).max(self.at_once.div_ceil(2));
                            waiting.push_front(Job { attempt: job.attempt + 1, ..job });
                        }
                        result => {
                            done += 1;
                            self.console.line(&format!(
                                "{}: {} ({})",
                                job.name(),
                                in_short(&result),
                                status(done)
                            ));
                            job.variant.record(job.event, result.map_err(|unusable| unusable.why));
                        }
                    }
                }
                if let Some(bar) = &bar {
                    bar.show_status(
                        format!("{purpose}: {}", status(done)),
                        began.elapsed(),
                        began.elapsed() + left,
                    );
                }
            }
        });
    }

    fn run_one(
        &self,
        Job { variant, event, attempt }: Job,
        siblings: &ParallelRuns,
        stop: &Stop,
    ) -> Result<Reading, Unusable> {
        let stopped = || Unusable {
            why: self.obstacle(Duration::ZERO).unwrap_or(INTERRUPTED).to_owned(),
            may_pass: false,
        };
        let _registered = self.interrupts.register(stop).ok_or_else(stopped)?;
        let drill = variant.plan.drill(event).ok_or_else(stopped)?;
        let seed = rand::random_range(1..1_000_000);
        let run = self.laboratory.run(&variant.folder.join(file_name(event)), seed, siblings, stop);
        if matches!(stop.reason(), Some(StopReason::Interrupted(_) | StopReason::Aborted(_))) {
            return Err(stopped());
        }
        // A setup can fail by chance, but one that the server refuses fails again.
        let unstarted = |error: vaultquake_model::error::Error| Unusable {
            why: in_one_line(&error.to_string()),
            may_pass: attempt == 1,
        };
        Reading::new(&run.map_err(unstarted)?, drill, &variant.deployment)
    }
}

/// Without the folder of the run, so that drills with the same error can be named together.
fn in_one_line(error: &str) -> String {
    let lines =
        error.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with("files of the run"));
    Vec::from_iter(lines).join(" ")
}

fn in_short(result: &Result<Reading, Unusable>) -> String {
    let reading = match result {
        Ok(reading) => reading,
        Err(unusable) => return format!("no result, because {}", unusable.why),
    };
    let mut parts = vec![format!("{} without service", duration(reading.outage_s()))];
    parts.extend((reading.lasting_share() > 0.0).then(|| "it did not return by itself".to_owned()));
    parts.extend(
        reading
            .clients
            .iter()
            .filter(|it| it.failure.is_some())
            .map(|it| format!("{} did not come back", it.id)),
    );
    parts.extend(
        (reading.lost_writes > 0)
            .then(|| format!("{} lost", vaultquake_model::counted(reading.lost_writes, "write"))),
    );
    parts.join(", ")
}
