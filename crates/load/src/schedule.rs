//! The times at which requests are due: offsets from the start of the load, from a seeded generator.

use rand::rngs::ChaCha12Rng;
use rand::{RngExt, SeedableRng};
use std::sync::Arc;
use std::time::Duration;
use vaultquake_model::{Arrivals, Rate, RatePlan};

/// Endless for a fixed rate. For a ramp it ends after the last stage.
pub struct Schedule {
    rng: ChaCha12Rng,
    arrivals: Arrivals,
    stages: Vec<(Rate, Duration)>,
    stage: usize,
    stage_began: Duration,
    next: Duration,
    /// The number of runners that send at the rate together.
    runners: u8,
    /// Replaces the rate's own times, with the number of requests that were due so far.
    rhythm: Option<(Rhythm, usize)>,
}

/// Recorded times, which repeat.
#[derive(Clone)]
pub struct Rhythm {
    /// In their order and within the period, each with the index of its request.
    pub arrivals: Arc<[(Duration, u32)]>,
    pub period: Duration,
}

/// One request to send.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Due {
    pub at: Duration,
    pub stage: usize,
    pub rate: Rate,
    /// A random number for the choices of the workload, such as key and tenant.
    pub draw: u64,
}

impl Schedule {
    /// `lead_in` is the time for which a ramp holds its first rate before the first stage counts.
    pub fn new(plan: &RatePlan, arrivals: Arrivals, lead_in: Duration, seed: u64) -> Self {
        let stages = match plan {
            RatePlan::Constant(rate) => vec![(*rate, Duration::MAX)],
            RatePlan::Ramp { stages, every } => {
                let lead_in = stages.first().map(|rate| (*rate, lead_in));
                lead_in.into_iter().chain(stages.iter().map(|rate| (*rate, every.0))).collect()
            }
        };
        let rng = ChaCha12Rng::seed_from_u64(seed);
        Self {
            rng,
            arrivals,
            stages,
            stage: 0,
            stage_began: Duration::ZERO,
            next: Duration::ZERO,
            runners: 1,
            rhythm: None,
        }
    }

    /// The lower half of each draw is the index of the request then.
    pub(crate) fn following(self, rhythm: Option<Rhythm>) -> Self {
        Self { rhythm: rhythm.map(|rhythm| (rhythm, 0)), ..self }
    }

    /// The share of the runner with this number, counted from 1. They take turns, so that they send no
    /// bursts.
    pub fn share(self, number: u8, runners: u8) -> Self {
        let first = if number > 1 { self.stages.first() } else { None };
        let next = first.map_or(0.0, |(rate, _)| f64::from(number - 1) / rate.0);
        Self { runners, next: Duration::from_secs_f64(next), ..self }
    }

    /// Goes on with these rates instead, from the current stage on. The ramp never has more stages than
    /// planned.
    pub fn go_on_with(&mut self, rates: &[Rate]) {
        for (stage, rate) in self.stages[self.stage..].iter_mut().zip(rates) {
            stage.0 = *rate;
        }
        self.stages.truncate(self.stage + rates.len());
    }

    /// Makes the stages so many times as long, from the current one on.
    pub fn stretch(&mut self, times: u32) {
        self.stages[self.stage..].iter_mut().for_each(|(_, lasts)| *lasts *= times);
    }

    /// Begins the current stage anew, after a time without requests.
    pub fn rest(&mut self, lasts: Duration) {
        self.stage_began += lasts;
        self.next = self.stage_began;
    }

    fn gap(&mut self, rate: Rate) -> Duration {
        let mean_s = f64::from(self.runners) / rate.0;
        Duration::from_secs_f64(match self.arrivals {
            Arrivals::Constant => mean_s,
            Arrivals::Poisson => {
                let uniform: f64 = self.rng.random();
                -mean_s * (1.0 - uniform).ln()
            }
        })
    }
}

impl Iterator for Schedule {
    type Item = Due;

    fn next(&mut self) -> Option<Due> {
        let (mut rate, mut lasts) = *self.stages.get(self.stage)?;
        if let Some((Rhythm { arrivals, period }, count)) = &mut self.rhythm {
            let round = count.checked_div(arrivals.len())?;
            let (at, request) = arrivals[*count % arrivals.len()];
            *count += 1;
            let draw = (u64::from(self.rng.random::<u32>()) << 32) | u64::from(request);
            return Some(Due { at: *period * round as u32 + at, stage: 0, rate, draw });
        }
        while self.next.saturating_sub(self.stage_began) >= lasts {
            self.stage_began += lasts;
            self.stage += 1;
            (rate, lasts) = *self.stages.get(self.stage)?;
            self.next = self.next.max(self.stage_began);
        }
        let due = Due { at: self.next, stage: self.stage, rate, draw: self.rng.random() };
        let gap = self.gap(rate);
        self.next += gap;
        Some(due)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::Span;

    #[test]
    fn a_seed_gives_the_same_schedule_and_another_seed_another() {
        let take = |seed| -> Vec<Due> {
            Schedule::new(&RatePlan::Constant(Rate(100.0)), Arrivals::Poisson, Duration::ZERO, seed)
                .take(500)
                .collect()
        };
        assert_eq!(take(7), take(7));
        assert_ne!(take(7), take(8));
    }

    #[test]
    fn poisson_arrivals_have_the_asked_rate_and_its_spread() {
        let plan = RatePlan::Constant(Rate(200.0));
        let times: Vec<_> = Schedule::new(&plan, Arrivals::Poisson, Duration::ZERO, 1)
            .take(20_000)
            .map(|due| due.at.as_secs_f64())
            .collect();
        let gaps: Vec<_> = times.windows(2).map(|pair| pair[1] - pair[0]).collect();
        let mean = gaps.iter().sum::<f64>() / gaps.len() as f64;
        let deviation = (gaps.iter().map(|gap| (gap - mean).powi(2)).sum::<f64>() / gaps.len() as f64).sqrt();
        assert!((mean - 0.005).abs() < 0.0002, "mean gap {mean}");
        // An exponential gap has a standard deviation equal to its mean. A constant gap has none.
        assert!((deviation / mean - 1.0).abs() < 0.05, "spread {deviation} for mean {mean}");
    }

    #[test]
    fn a_rhythm_keeps_its_bursts_and_repeats() {
        let arrivals = [(0, 7), (10, 3), (900, 7)].map(|(ms, request)| (Duration::from_millis(ms), request));
        let rhythm = Rhythm { arrivals: arrivals.into(), period: Duration::from_secs(1) };
        let schedule = Schedule::new(&RatePlan::Constant(Rate(3.0)), Arrivals::Constant, Duration::ZERO, 1);
        let dues = schedule.following(Some(rhythm)).take(5).map(|due| (due.at.as_millis(), due.draw as u32));
        assert_eq!(dues.collect::<Vec<_>>(), [(0, 7), (10, 3), (900, 7), (1_000, 7), (1_010, 3)]);
    }

    #[test]
    fn a_ramp_holds_each_rate_and_ends() {
        let stages = [10.0, 20.0, 30.0].map(Rate).to_vec();
        let plan = RatePlan::Ramp { stages, every: Span::from_secs(2) };
        let dues: Vec<_> = Schedule::new(&plan, Arrivals::Constant, Duration::from_secs(1), 1).collect();
        let in_stage = |stage| dues.iter().filter(|due| due.stage == stage).count();
        for (stage, expected) in [(0, 10), (1, 20), (2, 40), (3, 60)] {
            // The number may differ by one where the gap is not a whole number of nanoseconds.
            assert!(in_stage(stage).abs_diff(expected) <= 1, "stage {stage}: {}", in_stage(stage));
        }
        assert!(dues.last().unwrap().at < Duration::from_secs(7));
    }

    #[test]
    fn a_ramp_can_go_on_with_other_rates() {
        let stages = [10.0, 20.0, 30.0, 40.0].map(Rate).to_vec();
        let plan = RatePlan::Ramp { stages, every: Span::from_secs(2) };
        let mut schedule = Schedule::new(&plan, Arrivals::Constant, Duration::ZERO, 1);
        let third = schedule.by_ref().find(|due| due.stage == 3).unwrap();
        schedule.go_on_with(&[Rate(12.0)]);
        let rest: Vec<_> = schedule.collect();
        assert!(rest.iter().all(|due| (due.stage, due.rate) == (3, Rate(12.0))), "{rest:?}");
        assert!(rest.len().abs_diff(24) <= 1 && rest[0].at > third.at, "{rest:?}");
    }

    #[test]
    fn the_shares_of_all_runners_are_the_whole_schedule() {
        let whole = || Schedule::new(&RatePlan::Constant(Rate(8.0)), Arrivals::Constant, Duration::ZERO, 1);
        let shares = (1..=3).flat_map(|number| whole().share(number, 3).take(10));
        let mut due: Vec<_> = shares.map(|due| due.at).collect();
        due.sort();
        assert_eq!(due, whole().take(30).map(|due| due.at).collect::<Vec<_>>());
    }

    #[test]
    fn a_stage_after_a_rest_has_its_whole_length() {
        let plan = RatePlan::Ramp { stages: vec![Rate(4.0); 3], every: vaultquake_model::Span::from_secs(1) };
        let mut schedule = Schedule::new(&plan, Arrivals::Constant, Duration::ZERO, 1);
        schedule.find(|due| due.stage == 2).unwrap();
        schedule.go_on_with(&[Rate(2.0)]);
        schedule.stretch(2);
        schedule.rest(Duration::from_secs(10));
        assert_eq!(
            schedule.map(|due| due.at.as_millis()).collect::<Vec<_>>(),
            [11_000, 11_500, 12_000, 12_500]
        );
    }
}
