//! The version of a server, in the order of releases.

use std::fmt;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version {
    /// Major, minor and patch. A series has the patch 0.
    pub numbers: [u64; 3],
    stage: Stage,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Series,
    Prerelease,
    Final,
}

impl Version {
    pub const fn new(numbers: [u64; 3]) -> Self {
        Self { numbers, stage: Stage::Final }
    }

    /// Reads `1.21`, `v1.21.4` or `1.21.0-beta1+ent`. The edition after `+` has no place in the order.
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.trim_start_matches('v').split('+').next()?;
        let (numbers, stage) =
            text.split_once('-').map_or((text, Stage::Final), |it| (it.0, Stage::Prerelease));
        let numbers: Vec<u64> =
            numbers.split('.').map(|number| number.parse().ok()).collect::<Option<_>>()?;
        match numbers[..] {
            [major, minor] => Some(Self { numbers: [major, minor, 0], stage: Stage::Series }),
            [major, minor, patch] => Some(Self { numbers: [major, minor, patch], stage }),
            _ => None,
        }
    }

    /// Whether it has no patch number, and so stands for several releases.
    pub fn is_series(self) -> bool {
        self.stage == Stage::Series
    }

    pub fn series(self) -> (u64, u64) {
        (self.numbers[0], self.numbers[1])
    }
}

/// Prints only the numbers.
impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [major, minor, patch] = self.numbers;
        write!(f, "{major}.{minor}.{patch}")
    }
}
