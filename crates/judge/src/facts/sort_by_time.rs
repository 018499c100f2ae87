//! Sorts operations by a time. The history has the order in which they ended, so they are nearly sorted by every other
//! time too. Only a few of them have to move, and not far.

use vaultquake_model::Operation;

/// The average distance up to which moving single operations is cheaper than sorting all of them.
const MOVED_MAX: usize = 16;

/// Sorts both lists by `time` and then by id. `timed` has an entry for each operation, so that the operations
/// themselves are rarely read.
pub fn sort_by_time<T: Copy>(ops: &mut [&Operation], timed: &mut [T], time: impl Fn(&T) -> u64) {
    let order = |(a, of_a): &(T, &Operation), (b, of_b): &(T, &Operation)| {
        time(a).cmp(&time(b)).then_with(|| of_a.id.cmp(&of_b.id))
    };
    let mut moved = 0;
    for at in 1..ops.len() {
        let moving = (timed[at], ops[at]);
        let mut to = at;
        while to > 0 && order(&(timed[to - 1], ops[to - 1]), &moving).is_gt() {
            (timed[to], ops[to]) = (timed[to - 1], ops[to - 1]);
            to -= 1;
        }
        (timed[to], ops[to]) = moving;
        moved += at - to;
        if moved > ops.len() * MOVED_MAX {
            let mut pairs: Vec<_> = timed.iter().copied().zip(ops.iter().copied()).collect();
            pairs.sort_by(order);
            for (at, pair) in pairs.into_iter().enumerate() {
                (timed[at], ops[at]) = pair;
            }
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::steady_run;

    #[test]
    fn nearly_sorted_and_unsorted_operations_end_up_in_order() {
        let template = steady_run().build().history.remove(0);
        let orders: [fn(u64) -> u64; 4] = [
            // A few operations ended much later than others.
            |n| if n % 97 == 0 { n * 10 - 900 * (n / 97 % 2) } else { n * 10 },
            |n| 100_000 - n,
            |n| n / 5,
            |n| n * 7_919 % 10_007,
        ];
        for due_us in orders {
            let history: Vec<Operation> =
                (0..5_000).map(|n| Operation { id: n ^ 1, due_us: due_us(n), ..template.clone() }).collect();
            let mut sorted: Vec<&Operation> = history.iter().collect();
            let mut expected = sorted.clone();
            expected.sort_by_key(|op| (op.due_us, op.id));
            let mut times: Vec<u64> = history.iter().map(|op| op.due_us).collect();
            sort_by_time(&mut sorted, &mut times, |us| *us);
            assert!(sorted == expected && times.is_sorted());
        }
    }
}
