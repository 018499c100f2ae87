//! What the database showed of its roles each time it was queried.

use super::line;
use crate::facts::Facts;
use std::collections::BTreeMap;
use vaultquake_model::{Entry, Event};

/// A change that is seen for the first time. The look that ended at `t_ms` shows it, and the one that began
/// at `previous_ms` does not.
pub(super) struct RoleChange<'f> {
    pub previous_ms: f64,
    pub t_ms: f64,
    pub entry: &'f Entry,
}

/// One role.
pub(super) struct Track<'f> {
    user: &'f str,
    pub appeared: RoleChange<'f>,
    pub gone: Option<RoleChange<'f>>,
}

pub(super) struct Watch<'f> {
    pub was_reached: bool,
    pub tracks: BTreeMap<&'f str, Track<'f>>,
    /// The times in which the database could not be queried.
    pub away: Vec<(f64, f64)>,
    /// The last look of the run, and when it began.
    pub left: Option<(f64, &'f Entry, &'f [String])>,
}

impl<'f> Watch<'f> {
    pub fn from_facts(facts: &Facts<'f>) -> Self {
        let mut watch = Self { was_reached: false, tracks: BTreeMap::new(), away: Vec::new(), left: None };
        let mut away_from = None;
        for entry in &facts.run.journal {
            let t_ms = entry.t_ms;
            match &entry.event {
                Event::DatabaseWatch { reachable: true, .. } => {
                    watch.was_reached = true;
                    watch.away.extend(away_from.take().map(|from_ms| (from_ms, t_ms)));
                }
                Event::DatabaseWatch { reachable: false, previous_ms, .. } => away_from = Some(*previous_ms),
                Event::DatabaseRoles { previous_ms, appeared, gone } => {
                    let seen = || RoleChange { previous_ms: *previous_ms, t_ms, entry };
                    for user in appeared {
                        watch.tracks.insert(user, Track { user, appeared: seen(), gone: None });
                    }
                    for user in gone {
                        if let Some(track) = watch.tracks.get_mut(user.as_str()) {
                            track.gone = Some(seen());
                        }
                    }
                }
                Event::DatabaseRolesLeft { sent_ms, roles } => watch.left = Some((*sent_ms, entry, roles)),
                _ => {}
            }
        }
        watch.away.extend(away_from.map(|from_ms| (from_ms, f64::INFINITY)));
        watch
    }

    /// Whether the database could be queried all the time.
    pub fn reachable_within(&self, from_ms: f64, to_ms: f64) -> bool {
        self.was_reached && self.away.iter().all(|(gone_ms, back_ms)| to_ms < *gone_ms || *back_ms < from_ms)
    }

    /// The last moment at which the role certainly existed: the start of the last look that showed it. `None`
    /// if its end was not seen and it is not known whether it still exists.
    pub fn last_alive_ms(&self, track: &Track) -> Option<f64> {
        if let Some(gone) = &track.gone {
            return Some(gone.previous_ms);
        }
        let (sent_ms, _, roles) = self.left?;
        if roles.iter().any(|role| role == track.user) { Some(sent_ms) } else { None }
    }

    /// The line of the journal that shows until when the role existed.
    pub fn line_of_end(&self, track: &Track) -> Vec<String> {
        let entry = match (&track.gone, self.left) {
            (Some(gone), _) => Some(gone.entry),
            (None, left) => left.map(|(_, entry, _)| entry),
        };
        entry.map(line).into_iter().collect()
    }
}
