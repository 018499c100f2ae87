//! `app-no-pile-up`: an application has no more valid tokens or leases than it began with, and their
//! replacements.
//!
//! With a short TTL a pile stays small, so the limit is low.

pub use super::has_data;

use super::life::{BEGINNING_MS, Life};
use super::{Checked, Findings, judge};
use crate::facts::Facts;
use vaultquake_model::ViolationCode as Code;

/// A pile that is too high for so many issues in a row is no leftover of one retry.
const EXCESSES_MIN: usize = 4;

pub fn check(facts: &Facts) -> Checked {
    judge(facts, "no token or lease reached its TTL", invariant)
}

fn invariant(life: &Life, found: &mut Findings) {
    for process in &life.processes {
        for (source, all) in life.sources(&process.ms) {
            let first = all[0];
            let ttl_s = all[0].issued.ttl_s;
            found.tested += u64::from(first.entry.t_ms + f64::from(ttl_s) * 1e3 < process.ms.end);
            let mut ends_ms: Vec<_> = all.iter().map(|held| held.end_ms).collect();
            ends_ms.sort_by(f64::total_cmp);
            let valid: Vec<_> = (1_usize..)
                .zip(&all)
                .map(|(issued, held)| {
                    issued.saturating_sub(ends_ms.partition_point(|end_ms| *end_ms <= held.entry.t_ms))
                })
                .collect();
            let needed = all.partition_point(|held| held.entry.t_ms < first.entry.t_ms + BEGINNING_MS);
            if let Some(at) = valid
                .windows(EXCESSES_MIN)
                .position(|counts| counts.iter().all(|count| *count > 2 * needed + 1))
            {
                let most = valid.iter().max().unwrap_or(&0);
                let kind = first.issued.kind.name();
                let what = format!(
                    "got {} {kind}s from {source}, and left up to {most} valid at once, with a TTL of {ttl_s} s",
                    all.len()
                );
                found.violate(Code::AppPileUp, what, [all[at].entry]);
            }
        }
    }
}
