//! Steers a ramp while it runs. The rate grows until the server has clearly missed an objective. Then the rates
//! above the last one that held are tried in smaller steps, because the steps of a ramp are
//! large. The stages are judged later, from the history.
//!
//! A stall of the machine can spoil a stage at any rate. So the ramp goes on after a single missed stage, and
//! ends early only when requests pile up. For the same reason the small steps go beyond the first rate that was missed.
//!
//! **Requests in flight are limited** to what a stage needs if each takes as long as promised. Beyond that the promise is
//! already broken. Without a limit, a pause of the server's garbage collector opens hundreds of connections. They
//! overload the server for the rest of the stage, at a rate that it could sustain. The wait counts as latency.

use crate::model::{Operation, Rate};
use hdrhistogram::Histogram;
use std::sync::{Arc, Mutex};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// A stage has clearly failed when its p99 is this many times the objective. Noise cannot explain that.
const BROKEN_FACTOR: u64 = 5;
const BROKEN_ERROR_SHARE: f64 = 0.05;
/// With a higher share of errors a stage did not hold.
const HELD_ERROR_SHARE: f64 = 0.01;
/// So many stages in a row must be missed.
const MISSED_IN_A_ROW: u32 = 2;
/// The ratio of one rate to the one before when the ramp looks more closely.
const SMALL_STEP: f64 = 1.1;
/// Further requests in flight, for random arrivals and for the slowest percent.
const SPARE: usize = 16;

pub struct StageMeter {
    objective_us: u64,
    state: Mutex<State>,
}

struct State {
    rate: Rate,
    /// `None` in a remote runner, which has no stages.
    turns: Option<Arc<Semaphore>>,
    latency_us: Histogram<u64>,
    errors: u64,
    /// The highest rate that held.
    held: Option<Rate>,
    /// The number of stages missed since then.
    missed: u32,
    looks_closely: bool,
}

/// How a ramp goes on after a stage.
#[derive(Clone, Debug, PartialEq)]
pub enum Next {
    AsPlanned,
    /// With these rates instead.
    Closely(Vec<Rate>),
    /// Not at all, for this reason.
    End(String),
}

impl StageMeter {
    pub fn new(objective_us: u64) -> Self {
        let latency_us = Histogram::new_with_bounds(1, 60_000_000, 2).expect("bounds are in order");
        let state = State {
            rate: Rate(0.0),
            turns: None,
            latency_us,
            errors: 0,
            held: None,
            missed: 0,
            looks_closely: false,
        };
        Self { objective_us, state: Mutex::new(state) }
    }

    /// Waits until another request may be in flight. It may as long as the result is kept.
    pub async fn turn(&self) -> Option<OwnedSemaphorePermit> {
        let turns = self.state.lock().unwrap().turns.clone()?;
        turns.acquire_owned().await.ok()
    }

    pub fn record(&self, operation: &Operation) {
        let mut state = self.state.lock().unwrap();
        state.latency_us.saturating_record(operation.latency_us().max(1));
        state.errors += u64::from(!operation.is_ok());
    }

    /// Begins a stage and forgets what was measured before.
    pub fn begin(&self, rate: Rate) {
        let mut state = self.state.lock().unwrap();
        state.rate = rate;
        let needed = (rate.0 * self.objective_us as f64 / 1e6) as usize;
        state.turns = Some(Arc::new(Semaphore::new(needed + SPARE)));
        state.latency_us.reset();
        state.errors = 0;
    }

    /// Ends a stage. `in_flight` requests are still unanswered.
    pub fn close(&self, in_flight: usize) -> Next {
        let mut state = self.state.lock().unwrap();
        let rate = state.rate;
        let p99_us = state.latency_us.value_at_quantile(0.99);
        let error_share = state.errors as f64 / state.latency_us.len().max(1) as f64;
        let piles_up = in_flight as f64 > rate.0;
        if !piles_up && error_share <= HELD_ERROR_SHARE && p99_us <= self.objective_us {
            (state.held, state.missed) = (Some(rate), 0);
            return Next::AsPlanned;
        }
        state.missed += 1;
        let broken = if piles_up {
            format!("{in_flight} requests were waiting at {rate}")
        } else if error_share > BROKEN_ERROR_SHARE {
            format!("{:.1} % of the requests failed at {rate}", error_share * 100.0)
        } else if p99_us > self.objective_us * if state.looks_closely { 1 } else { BROKEN_FACTOR } {
            format!("p99 was {:.1} ms at {rate}", p99_us as f64 / 1e3)
        } else {
            return Next::AsPlanned;
        };
        if !piles_up && state.missed < MISSED_IN_A_ROW {
            return Next::AsPlanned;
        }
        let between = state.held.map_or(Vec::new(), |held| between(held, rate));
        if between.is_empty() || state.looks_closely {
            return Next::End(broken);
        }
        (state.looks_closely, state.missed) = (true, 0);
        Next::Closely(between)
    }
}

/// The rates between these two, in small steps.
fn between(held: Rate, missed: Rate) -> Vec<Rate> {
    let steps = (missed.0 / held.0).ln() / SMALL_STEP.ln();
    (1..steps.ceil() as i32).map(|step| Rate(held.0 * SMALL_STEP.powi(step))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::steady_run;

    /// Runs a stage in which every request takes this long.
    fn stage(meter: &StageMeter, rate: f64, ms: u64, in_flight: usize) -> Next {
        let template = steady_run().build().history.remove(0);
        meter.begin(Rate(rate));
        for _ in 0..100 {
            meter.record(&Operation { done_us: template.due_us + ms * 1_000, ..template.clone() });
        }
        meter.close(in_flight)
    }

    #[test]
    fn a_ramp_looks_closely_above_the_last_rate_that_held() {
        let meter = StageMeter::new(5_000);
        assert_eq!(stage(&meter, 100.0, 2, 0), Next::AsPlanned);
        assert_eq!(stage(&meter, 150.0, 200, 0), Next::AsPlanned, "that may have been the machine");
        assert_eq!(stage(&meter, 200.0, 2, 0), Next::AsPlanned);
        assert_eq!(stage(&meter, 300.0, 7, 0), Next::AsPlanned);
        let Next::Closely(rates) = stage(&meter, 450.0, 30, 0) else { panic!("two stages failed") };
        let rates: Vec<u32> = rates.into_iter().map(|rate| rate.0 as u32).collect();
        assert_eq!(rates, [220, 242, 266, 292, 322, 354, 389, 428]);
        assert_eq!(stage(&meter, 220.0, 2, 0), Next::AsPlanned);
        assert_eq!(stage(&meter, 242.0, 7, 0), Next::AsPlanned);
        let end = stage(&meter, 266.0, 7, 0);
        assert!(
            matches!(&end, Next::End(why) if why.starts_with("p99 was 7.") && why.contains("266")),
            "{end:?}"
        );
    }

    #[test]
    fn it_spares_a_server_on_which_requests_pile_up() {
        let meter = StageMeter::new(5_000);
        let end = stage(&meter, 40.0, 2, 41);
        assert!(matches!(&end, Next::End(why) if why.starts_with("41 requests were waiting")), "{end:?}");
    }

    #[test]
    fn a_stage_has_as_many_requests_in_flight_as_the_promise_allows() {
        use futures_util::FutureExt;
        let meter = StageMeter::new(5_000);
        meter.begin(Rate(2_000.0));
        let turn = || meter.turn().now_or_never();
        let mut in_flight: Vec<_> = std::iter::from_fn(turn).take(100).collect();
        assert_eq!(in_flight.len(), 10 + SPARE);
        in_flight.pop();
        assert!(turn().is_some());
    }
}
