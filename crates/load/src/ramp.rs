//! Steers a ramp while it runs. The rate grows until the server has clearly missed an objective. Then the
//! rates above the last one that held are tried in smaller steps, because the steps of a ramp are large. The
//! stages are judged later, from the history.
//!
//! A stall of the machine can spoil a stage at any rate. So the ramp goes on after a single missed stage, and
//! ends early only when requests pile up. For the same reason the small steps go beyond the first rate that
//! was missed. If no rate has held, the ramp starts again below its first one.
//!
//! **Requests in flight are limited** to what a stage needs if each takes twice as long as in the last stage
//! that held, and at most as long as promised. Without a limit, a pause of the server's garbage collector
//! opens hundreds of connections. They overload the server for the rest of the stage, at a rate that it could
//! sustain. The wait counts as latency.

use hdrhistogram::Histogram;
use std::sync::{Arc, Mutex};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use vaultquake_model::{Operation, Rate};

/// A stage has clearly failed when its p99 is this many times the objective. Noise cannot explain that.
const BROKEN_FACTOR: u64 = 5;
const BROKEN_ERROR_SHARE: f64 = 0.05;
/// With a higher share of errors a stage did not hold.
const HELD_ERROR_SHARE: f64 = 0.01;
/// So many stages in a row must be missed.
const MISSED_IN_A_ROW: u32 = 2;
/// The ratio of one rate to the one before when the ramp looks more closely.
const SMALL_STEP: f64 = 1.1;
/// The shares of the first rate that are tried if no rate has held.
const BELOW_THE_START: [f64; 3] = [0.125, 0.33, 0.6];
/// Further requests in flight, for random arrivals and for the slowest percent.
const SPARE: usize = 16;

pub struct StageMeter {
    objective_us: u64,
    state: Mutex<RampState>,
}

struct RampState {
    rate: Rate,
    turns: Arc<Semaphore>,
    /// How long requests may take on average before they have to wait for a turn.
    allowed_us: u64,
    latency_us: Histogram<u64>,
    errors: u64,
    /// The rate of the first stage.
    first: Option<Rate>,
    /// The highest rate that held.
    held: Option<Rate>,
    /// The number of stages missed since then.
    missed: u32,
    looks_closely: bool,
}

impl RampState {
    fn error_share(&self) -> f64 {
        self.errors as f64 / self.latency_us.len().max(1) as f64
    }

    fn keeps(&self, objective_us: u64) -> bool {
        self.error_share() <= HELD_ERROR_SHARE && self.latency_us.value_at_quantile(0.99) <= objective_us
    }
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
        let state = RampState {
            rate: Rate(0.0),
            turns: Arc::new(Semaphore::new(SPARE)),
            allowed_us: objective_us,
            latency_us,
            errors: 0,
            first: None,
            held: None,
            missed: 0,
            looks_closely: false,
        };
        Self { objective_us, state: Mutex::new(state) }
    }

    /// Waits until another request may be in flight. It may as long as the result is kept.
    pub async fn turn(&self) -> Option<OwnedSemaphorePermit> {
        let turns = self.state.lock().unwrap().turns.clone();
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
        if !state.latency_us.is_empty() && state.keeps(self.objective_us) {
            state.allowed_us = self.objective_us.min(state.latency_us.mean() as u64 * 2);
        }
        let needed = (rate.0 * state.allowed_us as f64 / 1e6) as usize;
        state.turns = Arc::new(Semaphore::new(needed + SPARE));
        state.latency_us.reset();
        state.errors = 0;
    }

    /// Ends a stage. `in_flight` requests are still unanswered.
    pub fn close(&self, in_flight: usize) -> Next {
        let mut state = self.state.lock().unwrap();
        let rate = state.rate;
        let first = *state.first.get_or_insert(rate);
        let p99_us = state.latency_us.value_at_quantile(0.99);
        let error_share = state.error_share();
        let piles_up = in_flight as f64 > rate.0;
        if !piles_up && state.keeps(self.objective_us) {
            state.held = Some(rate);
            state.missed = 0;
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
        let below = BELOW_THE_START.map(|share| Rate(first.0 * share));
        let between = state.held.map_or(below.into(), |held| between(held, rate));
        if between.is_empty() || state.looks_closely {
            return Next::End(broken);
        }
        state.looks_closely = true;
        state.missed = 0;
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
    use vaultquake_model::testing::steady_run;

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
        assert!(matches!(stage(&meter, 320.0, 2, 321), Next::Closely(lower) if lower[0] == Rate(40.0)));
        let end = stage(&meter, 40.0, 2, 41);
        assert!(matches!(&end, Next::End(why) if why.starts_with("41 requests were waiting")), "{end:?}");
    }

    #[test]
    fn requests_in_flight_follow_the_last_stage_that_held() {
        use futures_util::FutureExt;
        let meter = StageMeter::new(50_000);
        let turns = || {
            meter.begin(Rate(1_050.0));
            let mut in_flight: Vec<_> =
                std::iter::from_fn(|| meter.turn().now_or_never()).take(200).collect();
            let needed = in_flight.len() - SPARE;
            in_flight.pop();
            assert!(meter.turn().now_or_never().is_some(), "a request that ends frees its turn");
            needed
        };
        assert_eq!(turns(), 52, "at first only the promise is known");
        for (took_ms, expected) in [(2, 4), (300, 4), (15, 31), (40, 52)] {
            stage(&meter, 700.0, took_ms, 0);
            assert_eq!(turns(), expected, "after a stage with {took_ms} ms");
        }
    }
}
