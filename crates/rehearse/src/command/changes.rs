//! Compares digests of the rehearsal with those of today, and says what differs.

use super::obstacles::{Obstacle, obstacle};
use std::collections::BTreeSet;
use vaultquake_model::Verdict::Fail;
use vaultquake_model::rehearsal::Digests;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    Added,
    Edited,
    Removed,
}

impl Change {
    /// `name` is a noun with a path, such as `policy deploy`.
    pub fn obstacle(self, name: String, advice: &str) -> Obstacle {
        let what = match self {
            Self::Added => format!("The {name} is new, and was not rehearsed."),
            Self::Edited => format!("The {name} differs from the one that was rehearsed."),
            Self::Removed => format!("The {name} was part of the rehearsal, and is gone."),
        };
        obstacle(name, Fail, what, advice)
    }
}

pub(super) fn changes<'d>(rehearsed: &'d Digests, today: &'d Digests) -> Vec<(&'d str, Change)> {
    let names: BTreeSet<_> = rehearsed.keys().chain(today.keys()).collect();
    let change = |name: &'d String| match (rehearsed.get(name), today.get(name)) {
        (None, _) => Some((name.as_str(), Change::Added)),
        (_, None) => Some((name.as_str(), Change::Removed)),
        (before, now) if before != now => Some((name.as_str(), Change::Edited)),
        _ => None,
    };
    names.into_iter().filter_map(change).collect()
}
