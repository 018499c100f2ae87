//! The value of `--shard`, and how runs are shared among shards.

use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

/// One of several jobs that share the scenarios of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shard {
    /// Counted from 1.
    pub number: u16,
    pub count: u16,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ShardError {
    #[error("write the number of this job and the number of all jobs, such as 2/3")]
    Form,
    #[error("shards are counted from 1: use 1/{0} to {0}/{0}")]
    OutOfRange(u16),
    #[error("--shard: there is work for at most {0}, so a shard would be empty; use fewer shards")]
    TooMany(usize),
}

impl FromStr for Shard {
    type Err = ShardError;

    fn from_str(text: &str) -> Result<Self, ShardError> {
        let (number, count) = text.split_once('/').ok_or(ShardError::Form)?;
        match (number.trim().parse(), count.trim().parse()) {
            (Ok(number), Ok(count)) if (1..=count).contains(&number) => Ok(Self { number, count }),
            (Ok(_), Ok(count @ 1..)) => Err(ShardError::OutOfRange(count)),
            _ => Err(ShardError::Form),
        }
    }
}

impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.number, self.count)
    }
}

impl Shard {
    /// The number of the shard for each estimated duration. The longest goes first, to the shard with the
    /// least work, so every job comes to the same result.
    pub(crate) fn assign(self, estimates: &[Duration]) -> Result<Vec<u16>, ShardError> {
        if estimates.len() < usize::from(self.count) {
            return Err(ShardError::TooMany(estimates.len()));
        }
        let mut longest_first: Vec<usize> = (0..estimates.len()).collect();
        longest_first.sort_by_key(|index| Reverse(estimates[*index]));
        let mut work: Vec<(Duration, u16)> =
            (1..=self.count).map(|number| (Duration::ZERO, number)).collect();
        let mut numbers = vec![0; estimates.len()];
        for index in longest_first {
            if let Some((total, number)) = work.iter_mut().min() {
                *total += estimates[index];
                numbers[index] = *number;
            }
        }
        Ok(numbers)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shard_is_one_of_its_count() {
        assert_eq!("2/3".parse(), Ok(Shard { number: 2, count: 3 }));
        for text in ["0/3", "4/3"] {
            assert_eq!(text.parse::<Shard>(), Err(ShardError::OutOfRange(3)));
        }
        for text in ["2", "1/0", "a/3", "/", "1/2/3"] {
            assert_eq!(text.parse::<Shard>(), Err(ShardError::Form));
        }
    }

    #[test]
    fn shards_get_equal_work() {
        let estimates = [10, 60, 20, 30].map(Duration::from_secs);
        assert_eq!(Shard { number: 1, count: 2 }.assign(&estimates), Ok(vec![2, 1, 2, 2]));
        assert_eq!(Shard { number: 1, count: 5 }.assign(&estimates), Err(ShardError::TooMany(4)));
    }
}
