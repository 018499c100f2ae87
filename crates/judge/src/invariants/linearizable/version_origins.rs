//! Finds out which request created which version, without looking at times. The server numbers the versions,
//! and the load never uses a value twice, so a read identifies the write that it saw.

use super::step::{Kind, Step};
use foldhash::{HashMap, HashMapExt};

/// The steps of one key, with the step that created each version.
pub struct Key<'s> {
    pub steps: &'s [Step],
    /// The step that created each version, from version 1 on. `None` if no response names it.
    pub makers: Vec<Option<usize>>,
    /// Writes with an unknown outcome that no read saw, by the time at which they were sent.
    pub loose: Vec<usize>,
}

/// A contradiction between responses, whatever their times are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Contradiction {
    /// Two different requests created the same version.
    VersionTwice(usize, usize),
    /// One value became two versions.
    ValueTwice(usize, usize),
    /// The same version was read with two values.
    OtherValue(usize, usize),
    /// A check-and-set did not create the version after the expected one.
    NotTheNext(usize, Option<usize>),
    /// A read returned the value of a refused write.
    RefusedButThere(usize, usize),
    /// Versions start at 1.
    VersionZero(usize),
    /// A read returned a value that no request sent.
    NeverSent(usize),
    /// The version is higher than the number of writes.
    TooHigh(usize),
}

impl Contradiction {
    pub fn steps(&self) -> Vec<usize> {
        match *self {
            Self::VersionTwice(a, b)
            | Self::ValueTwice(a, b)
            | Self::OtherValue(a, b)
            | Self::RefusedButThere(a, b)
            | Self::NotTheNext(a, Some(b)) => vec![a, b],
            Self::NotTheNext(a, None) | Self::VersionZero(a) | Self::NeverSent(a) | Self::TooHigh(a) => {
                vec![a]
            }
        }
    }

    /// Whether a request that is missing from the history could explain the contradiction.
    pub fn may_be_a_gap_in_the_history(&self) -> bool {
        matches!(self, Self::NeverSent(_) | Self::TooHigh(_))
    }
}

impl<'s> Key<'s> {
    pub fn from_steps(steps: &'s [Step]) -> Result<Self, Contradiction> {
        let newest = newest_version(steps)?;
        // The request that sent each value.
        let mut senders: HashMap<u64, usize> = HashMap::with_capacity(steps.len() / 2);
        let mut makers = vec![None; newest];
        for (i, step) in steps.iter().enumerate() {
            match step.kind {
                Kind::Write { value, version, expected } => {
                    senders.insert(value, i);
                    if let Some(version) = version {
                        if expected.is_some_and(|expected| expected + 1 != version) {
                            return Err(Contradiction::NotTheNext(i, None));
                        }
                        if let Some(other) = makers[slot(version)].replace(i) {
                            return Err(Contradiction::VersionTwice(other, i));
                        }
                    }
                }
                Kind::Refused { value, .. } => {
                    senders.insert(value, i);
                }
                _ => {}
            }
        }
        // Writes with an unknown outcome that a read saw, with that read.
        let mut seen: HashMap<usize, (u64, usize)> = HashMap::new();
        for (i, step) in steps.iter().enumerate() {
            let Kind::Read { version, value } = step.kind else { continue };
            let sender = *senders.get(&value).ok_or(Contradiction::NeverSent(i))?;
            match steps[sender].kind {
                Kind::Write { version: Some(stored), .. } if stored == version => {}
                Kind::Write { version: Some(_), .. } => return Err(Contradiction::ValueTwice(sender, i)),
                Kind::Write { expected, .. } => {
                    if expected.is_some_and(|expected| expected + 1 != version) {
                        return Err(Contradiction::NotTheNext(sender, Some(i)));
                    }
                    if let Some((other, read)) = seen.insert(sender, (version, i))
                        && other != version
                    {
                        return Err(Contradiction::ValueTwice(read, i));
                    }
                    match makers[slot(version)].replace(sender) {
                        Some(other) if other != sender => {
                            let other_read = seen.get(&other).map_or(other, |(_, read)| *read);
                            return Err(Contradiction::OtherValue(other_read, i));
                        }
                        _ => {}
                    }
                }
                _ => return Err(Contradiction::RefusedButThere(sender, i)),
            }
        }
        let is_loose =
            |i: &usize| matches!(steps[*i].kind, Kind::Write { version: None, .. }) && !seen.contains_key(i);
        let mut loose: Vec<usize> = (0..steps.len()).filter(is_loose).collect();
        loose.sort_by_key(|&i| steps[i].sent_us);
        Ok(Self { steps, makers, loose })
    }

    /// The newest version that a response names, or 0.
    pub fn newest(&self) -> usize {
        self.makers.len()
    }

    pub fn maker(&self, version: usize) -> Option<usize> {
        self.makers.get(version.checked_sub(1)?).copied().flatten()
    }

    /// The version that a check-and-set with an unknown outcome expects.
    pub fn expected(&self, step: usize) -> Option<usize> {
        match self.steps[step].kind {
            Kind::Write { expected, .. } => expected.map(|expected| expected as usize),
            _ => None,
        }
    }
}

fn slot(version: u64) -> usize {
    version as usize - 1
}

fn newest_version(steps: &[Step]) -> Result<usize, Contradiction> {
    let mut newest = (0, 0);
    let mut writes = 0u64;
    for (i, step) in steps.iter().enumerate() {
        let version = match step.kind {
            Kind::Write { version, .. } => {
                writes += 1;
                version
            }
            Kind::Read { version, .. } | Kind::ReadDeleted { version } => Some(version),
            _ => None,
        };
        match version {
            Some(0) => return Err(Contradiction::VersionZero(i)),
            Some(version) if version > newest.0 => newest = (version, i),
            _ => {}
        }
    }
    // This also prevents an absurd version number from allocating as much memory.
    if newest.0 > writes {
        return Err(Contradiction::TooHigh(newest.1));
    }
    Ok(newest.0 as usize)
}
