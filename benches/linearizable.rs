//! Measures how long it takes to judge whether a history is linearizable, and how much memory this needs in
//! addition to the history: up to ten million operations of 100 clients. Also measures the sorting that all
//! checkers share. Prints figures and checks only the verdict.

#[path = "synthetic/memory.rs"]
mod memory;
#[path = "synthetic/mod.rs"]
mod synthetic;

use memory::{peak_mb, reset_peak, resident_mb};
use std::time::Instant;
use synthetic::{Shape, keys, run_of};
use vaultquake_judge::facts::Facts;
use vaultquake_judge::invariants::Checker;
use vaultquake_model::Verdict;

const SCENARIO: &str = "scenarios/consistency/leader-kill-contended.yaml";

fn main() {
    // `cargo bench linearizable -- 1000000` measures a single size.
    let asked: Vec<usize> = std::env::args().filter_map(|argument| argument.parse().ok()).collect();
    let sizes = if asked.is_empty() { vec![100_000, 1_000_000, 10_000_000] } else { asked };
    let checker = &Checker::new(vaultquake_model::InvariantId::Linearizable);
    println!(
        "{:>12} {:>9} {:>11} {:>10} {:>9} {:>12} {:>11}",
        "operations", "keys", "ordering s", "judging s", "ns each", "history MB", "beyond MB"
    );
    for size in sizes {
        measure(checker, size);
    }
}

fn measure(checker: &Checker, size: usize) {
    let run = run_of(&Shape { size, clients: 100, gap_us: 20, scenario: SCENARIO });
    let history_mb = resident_mb();
    reset_peak();
    let began = Instant::now();
    let facts = Facts::of(&run);
    let ordered_s = began.elapsed().as_secs_f64();
    let began = Instant::now();
    let found = (checker.check)(&facts);
    let seconds = began.elapsed().as_secs_f64();
    assert!(found.violations.is_empty(), "{:?}", found.violations.first());
    assert_eq!(found.coverage, Verdict::Pass, "{}", found.note);
    println!(
        "{size:>12} {:>9} {ordered_s:>11.2} {seconds:>10.2} {:>9.0} {history_mb:>12} {:>11}",
        keys(size),
        seconds * 1e9 / size as f64,
        peak_mb().saturating_sub(history_mb)
    );
}
