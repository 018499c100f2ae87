//! Seeded series of known shapes, and how often each is mistaken. `--nocapture` prints the table of
//! docs/growth.md.

use super::shape::{self, Kind, Point};
use rand::rngs::ChaCha12Rng;
use rand::{RngExt, SeedableRng};

const SEEDS: u64 = 50;
/// Minutes and samples, as a run has them.
const RUNS: [(f64, usize); 3] = [(10.0, 200), (60.0, 400), (480.0, 1_500)];
const MATERIAL: f64 = 2.0;

/// MiB above 50 by the share of the run that has passed, by the time in seconds, and by a random number of
/// the series.
type Curve = fn(f64, f64, f64) -> f64;

fn saw(t_s: f64, period_s: f64, phase: f64) -> f64 {
    (t_s / period_s + phase).fract()
}

/// The curve with noise in which each sample keeps 70 % of the one before, and with a spike in 2 % of the
/// samples.
fn series(curve: Curve, (minutes, count): (f64, usize), seed: u64) -> Vec<Point> {
    let mut rng = ChaCha12Rng::seed_from_u64(seed);
    let draw = rng.random::<f64>();
    let mut noise = 0.0;
    let mut point = |index: usize| {
        let share = (index + 1) as f64 / count as f64;
        noise = 0.7 * noise + rng.random_range(-1.0..1.0);
        let spike = if rng.random_bool(0.02) { 40.0 } else { 0.0 };
        (share * minutes * 60e3, 50.0 + curve(share, share * minutes * 60.0, draw) + noise + spike)
    };
    (0..count).map(&mut point).collect()
}

/// The shares of the series that were found level, rising and steady.
fn shares(name: &str, curve: Curve) -> [f64; 3] {
    let runs = RUNS.into_iter().flat_map(|run| (0..SEEDS).map(move |seed| series(curve, run, seed)));
    let kinds: Vec<Kind> = runs.map(|points| shape::classify(&points, MATERIAL, 300e3).kind).collect();
    let share = |kind| kinds.iter().filter(|found| **found == kind).count() as f64 / kinds.len() as f64;
    let shares = [Kind::Level, Kind::Rising, Kind::Steady].map(share);
    println!("| {name} | {} |", shares.map(|share| format!("{:.1} %", share * 100.0)).join(" | "));
    shares
}

#[test]
fn what_levels_off_is_no_leak() {
    let curves: [(&str, Curve, f64); 8] = [
        ("noise", |_, _, _| 0.0, 0.95),
        ("saw-tooth of 20 MiB, 10 to 120 s", |_, t, r| 20.0 * saw(t, 10.0 + 110.0 * r, r * 7.0), 0.9),
        (
            "saw-tooth of 20 MiB, 3 to 8 teeth in the run",
            |x, _, r| 20.0 * saw(x, 1.0 / (3.0 + 5.0 * r), r * 7.0),
            0.5,
        ),
        ("one step of 16 MiB", |x, _, r| if x > 0.9 * r { 16.0 } else { 0.0 }, 0.7),
        ("60 MiB, full within half the run", |x, _, r| 60.0 * (x / (0.1 + 0.4 * r)).min(1.0), 0.9),
        (
            "60 MiB, saturating in a tenth of the run",
            |x, _, r| 60.0 * (1.0 - (-x / (0.02 + 0.08 * r)).exp()),
            0.9,
        ),
        (
            "60 MiB, saturating in up to half the run",
            |x, _, r| 60.0 * (1.0 - (-x / (0.1 + 0.4 * r)).exp()),
            0.0,
        ),
        ("logarithm", |_, t, r| (2.0 + 20.0 * r) * t.ln(), 0.0),
    ];
    let found = curves.map(|(name, curve, level_min)| (name, shares(name, curve), level_min));
    for (name, [level, _, steady], level_min) in found {
        assert!(steady <= 0.01 && level >= level_min, "{name}: {level} level, {steady} steady");
    }
}

#[test]
fn the_shape_cannot_show_what_is_slower_than_the_run_or_smaller_than_the_noise() {
    let [level, ..] = shares("cache that fills in twice the run", |x, _, _| 200.0 * (1.0 - (-x / 2.0).exp()));
    assert_eq!(level, 0.0);
    let [.., steady] = shares("leak of 4 MiB", |x, _, _| 4.0 * x);
    assert!(steady < 0.05);
}

#[test]
fn a_leak_is_found_and_never_level() {
    let curves: [(&str, Curve, f64); 6] = [
        ("leak of 100 MiB", |x, _, _| 100.0 * x, 0.95),
        ("leak of 20 MiB", |x, _, _| 20.0 * x, 0.2),
        (
            "leak of 60 MiB beneath the fast saw-tooth",
            |x, t, r| 60.0 * x + 20.0 * saw(t, 10.0 + 110.0 * r, r * 7.0),
            0.4,
        ),
        (
            "leak of 100 MiB in 20 to 40 steps",
            |x, _, r| 100.0 * (x * (20.0 + 20.0 * r)).floor() / (20.0 + 20.0 * r),
            0.8,
        ),
        (
            "leak of 60 MiB after a cache of 60",
            |x, _, r| 60.0 * (x + 1.0 - (-x / (0.02 + 0.06 * r)).exp()),
            0.8,
        ),
        ("leak that begins in the second half", |x, _, r| 200.0 * (x - 0.5 - 0.3 * r).max(0.0), 0.4),
    ];
    let found = curves.map(|(name, curve, steady_min)| (name, shares(name, curve), steady_min));
    for (name, [level, _, steady], steady_min) in found {
        assert!(level <= 0.02 && steady >= steady_min, "{name}: {level} level, {steady} steady");
    }
}

#[test]
fn a_small_leak_is_hardly_ever_ruled_out() {
    let curves: [Curve; 3] = [|x, _, _| x, |x, _, _| 2.0 * x, |x, _, _| 4.0 * x];
    for curve in curves {
        let mib = curve(1.0, 0.0, 0.0);
        let is_ruled_out = |(run, seed): &((f64, usize), u64)| {
            let shape = shape::classify(&series(curve, *run, *seed), MATERIAL, 300e3);
            shape.kind == Kind::Level && shape.slope_max < mib / (run.0 * 60e3)
        };
        let runs = RUNS.into_iter().flat_map(|run| (0..SEEDS).map(move |seed| (run, seed)));
        let wrong = runs.filter(is_ruled_out).count();
        println!("a leak of {mib} MiB is wrongly ruled out in {wrong} of 150 series");
        assert!(wrong <= 7, "{mib} MiB: {wrong}");
    }
}
