//! The times in which requests were served without a pause. The outages lie between them.

/// Served requests that completed less than [`Self::PAUSE_US`] after one another.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Served {
    pub first_done_us: u64,
    pub last_done_us: u64,
    pub last_due_us: u64,
}

impl Served {
    pub const PAUSE_US: u64 = 100_000;

    /// Adds a served request to `group`. If a pause lies between them, it begins a new one, and the old one
    /// is returned.
    #[inline(always)]
    pub(super) fn add(group: &mut Option<Self>, due_us: u64, done_us: u64) -> Option<Self> {
        let Some(near) = group.as_mut().filter(|group| group.distance_us(done_us) < Self::PAUSE_US) else {
            return group.replace(Self {
                first_done_us: done_us,
                last_done_us: done_us,
                last_due_us: due_us,
            });
        };
        near.first_done_us = near.first_done_us.min(done_us);
        near.last_done_us = near.last_done_us.max(done_us);
        near.last_due_us = near.last_due_us.max(due_us);
        None
    }

    #[inline(always)]
    fn distance_us(&self, done_us: u64) -> u64 {
        done_us.saturating_sub(self.last_done_us).max(self.first_done_us.saturating_sub(done_us))
    }
}
