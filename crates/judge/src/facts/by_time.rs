//! Sorts operations by a time. The history has the order in which they ended, so they are nearly sorted by every other
//! time too. Only a few of them have to move, and not far.

use crate::model::Operation;

/// The average distance up to which moving single operations is cheaper than sorting all of them.
const MOVED_MAX: usize = 16;

/// Sorts by `time` and then by id.
pub fn sort_by_time(ops: &mut [&Operation], time: impl Fn(&Operation) -> u64) {
    // The times are copied, because reading them from the history again and again takes longest.
    let mut timed: Vec<_> = ops.iter().map(|op| ((time(op), op.id), *op)).collect();
    sort_nearly_sorted(&mut timed);
    for (op, (_, sorted)) in ops.iter_mut().zip(timed) {
        *op = sorted;
    }
}

/// Sorts by the first of each pair: a time and an id.
pub fn sort_nearly_sorted<T: Copy>(timed: &mut [((u64, u64), T)]) {
    let key = |(key, _): &((u64, u64), T)| *key;
    let mut left = timed.len() * MOVED_MAX;
    for at in 1..timed.len() {
        let moving = timed[at];
        let mut to = at;
        while to > 0 && key(&timed[to - 1]) > key(&moving) {
            timed[to] = timed[to - 1];
            to -= 1;
        }
        timed[to] = moving;
        match left.checked_sub(at - to) {
            Some(rest) => left = rest,
            None => {
                timed.sort_by_key(key);
                break;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::steady_run;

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
            sort_by_time(&mut sorted, |op| op.due_us);
            assert!(sorted == expected);
        }
    }
}
