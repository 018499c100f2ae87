//! How often the benchmark errs, and what it finds, for simulated teams. docs/nightly.md has these figures,
//! which `--nocapture` prints.

use super::NightRun;
use super::benchmark::{CONFIRMING_RUNS_MAX, compare, update_baseline, wants_repeat};
use super::evidence::{ItemRuns, Night};
use super::tests::{BENCHMARK, Nights, item, runs};
use rand::rngs::ChaCha12Rng;
use rand::{RngExt, SeedableRng};
use vaultquake_model::BenchmarkOutcome;

/// As in the built-in suite.
const PLANNED_RUNS: usize = 3;

/// With Raft's default timers, it lasts until both followers have noticed 5 s of silence. Each looks every 5
/// to 10 s.
fn outage_s(random: &mut ChaCha12Rng) -> f64 {
    let mut notices = || {
        let mut at_s: f64 = -random.random_range(20.0..40.0);
        while at_s < 5.0 {
            at_s += random.random_range(5.0..10.0);
        }
        at_s
    };
    notices().max(notices())
}

/// The first night with a regression, counted from 1. `factor` stretches the outages of a night.
fn first_red_night(
    pool: &mut [NightRun],
    random: &mut ChaCha12Rng,
    count: i32,
    factor: &impl Fn(i32) -> f64,
) -> Option<i32> {
    let mut nights = Nights::new();
    let benchmark = item(BENCHMARK);
    let name = benchmark.to_string();
    for number in 1..=count {
        for run in pool.iter_mut().flat_map(|run| &mut run.measured) {
            run.cost.as_mut().unwrap().1.seconds = outage_s(random) * factor(number);
        }
        let night = Night::new(&nights.evidence, &nights.suite);
        let runs = pool[..PLANNED_RUNS].iter().collect();
        let mut tonight = ItemRuns { name: name.clone(), item: &benchmark, is_benchmark: true, runs };
        while wants_repeat(&night, &tonight) {
            tonight.runs.push(&pool[tonight.runs.len()]);
        }
        let row = compare(&night, &tonight).unwrap();
        assert!(!row.is_unsettled, "a night with time for its repeats has a verdict");
        if row.outcome == BenchmarkOutcome::Worse {
            return Some(number);
        }
        let item_history = nights.evidence.history.items.entry(name.clone()).or_default();
        update_baseline(&mut item_history.outages_ms, &tonight);
    }
    None
}

/// For each team that gets one, the night of its first regression, in order.
fn red_nights(teams: usize, nights: i32, factor: impl Fn(i32) -> f64) -> Vec<i32> {
    let mut pool = runs(BENCHMARK, &[9.0; CONFIRMING_RUNS_MAX]);
    let mut random = ChaCha12Rng::seed_from_u64(1);
    let mut all: Vec<_> =
        (0..teams).filter_map(|_| first_red_night(&mut pool, &mut random, nights, &factor)).collect();
    all.sort_unstable();
    all
}

#[test]
fn at_most_three_in_a_hundred_unchanged_teams_get_a_regression_within_thirty_nights() {
    let percent = red_nights(4_000, 30, |_| 1.0).len() as f64 / 40.0;
    println!("unchanged: {percent} %");
    assert!(percent <= 3.0, "{percent} %");
}

#[test]
fn a_step_is_found() {
    for (factor, from, at_once_min, in_a_week_min) in
        [(1.3, 7, 15, 60), (1.5, 7, 55, 95), (2.0, 7, 95, 99), (2.0, 2, 70, 90)]
    {
        let red = red_nights(500, from + 6, |night| if night >= from { factor } else { 1.0 });
        let at_once = red.iter().filter(|night| **night == from).count() / 5;
        let in_a_week = red.iter().filter(|night| **night >= from).count() / 5;
        println!("{factor} times from night {from}: {at_once} % at once, {in_a_week} % within seven nights");
        assert!(at_once >= at_once_min && in_a_week >= in_a_week_min, "{factor}: {at_once} %, {in_a_week} %");
    }
}

#[test]
fn a_creep_of_a_tenth_each_night_is_found() {
    let red = red_nights(500, 19, |night| 1.1_f64.powi(night - 1));
    assert_eq!(red.len(), 500);
    println!("creep: half of the teams by night {}, nine in ten by night {}", red[250], red[450]);
    assert!(red[250] <= 7 && red[450] <= 9);
}
