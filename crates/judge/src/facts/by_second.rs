//! The requests of a load, counted for each second in which one was due.

use super::Latencies;
use crate::history::Request;
use vaultquake_model::{Outcome, Second};

/// `latency_us` says which requests have a latency.
pub(crate) fn by_second<'h>(
    ops: impl Iterator<Item = Request<'h>>,
    latency_us: fn(Request) -> Option<u64>,
) -> Vec<Second> {
    let mut ops = ops.peekable();
    let mut seconds = Vec::new();
    while let Some(number) = ops.peek().map(|op| op.due_us / 1_000_000) {
        let mut served = 0;
        let mut failed = 0;
        let mut unknown = 0;
        let of_second = std::iter::from_fn(|| ops.next_if(|op| op.due_us / 1_000_000 == number));
        let counted = of_second.inspect(|op| match op.outcome {
            _ if op.is_served => served += 1,
            Outcome::Failed => failed += 1,
            _ => unknown += 1,
        });
        let latencies = Latencies::of(counted.filter_map(latency_us));
        seconds.push(Second {
            start_ms: number as f64 * 1e3,
            served,
            failed,
            unknown,
            p50_us: latencies.quantile_us(0.5),
            p99_us: latencies.quantile_us(0.99),
            max_us: latencies.max_us(),
        });
    }
    seconds
}
