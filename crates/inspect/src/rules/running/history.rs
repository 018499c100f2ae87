//! What a team's Prometheus has seen of a cluster.

use crate::rules::Event;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use vaultquake_model::Span;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct History {
    pub from: Timestamp,
    pub until: Timestamp,
    /// Without the times in which the scrapes show nothing.
    pub observed: Span,
    /// The part of those times that was either an outage, or the term of a leader that was not scraped.
    pub doubtful: Span,
    /// Each outage is known to within this time.
    pub resolution: Span,
    /// Otherwise only the changes of leader are known.
    pub sees_all_nodes: bool,
    pub leader_changes: u32,
    /// The processes that ended, whether or not another one followed.
    pub restarts: Option<u32>,
    /// Without the first minute after a start.
    pub seals: Option<u32>,
    pub leases: Option<LeaseGrowth>,
    pub incidents: Vec<Incident>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LeaseGrowth {
    pub per_day: f64,
    pub observed: Span,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Incident {
    pub at: Timestamp,
    /// `None` if a leader that kept running stepped down, or lost its quorum or its storage.
    pub event: Option<Event>,
    /// The time without a leader.
    pub outage: Span,
}

impl History {
    /// Standbys that have a quorum elect a leader within this time.
    pub const ELECTION_MAX_S: i64 = 60;

    /// Turns the outage of one incident into doubtful time.
    pub fn mark_uncertain(&mut self, index: usize) {
        let outage = std::mem::take(&mut self.incidents[index].outage).0;
        self.incidents[index].event.take_if(|event| *event == Event::LeaderHung);
        self.doubtful.0 += outage;
        self.observed.0 = self.observed.0.saturating_sub(outage);
    }

    /// Older records call a leader hung for as long as it was not scraped.
    pub(super) fn mark_long_hangs_uncertain(&mut self) {
        let longest = Span::from_secs(Self::ELECTION_MAX_S.unsigned_abs() + self.resolution.0.as_secs());
        let is_long_hang =
            |incident: &Incident| incident.event == Some(Event::LeaderHung) && incident.outage > longest;
        while let Some(index) = self.incidents.iter().position(is_long_hang) {
            self.mark_uncertain(index);
        }
    }

    pub fn outage_s(&self) -> f64 {
        self.incidents.iter().fold(0.0, |sum, incident| sum + incident.outage.0.as_secs_f64())
    }

    /// `None` if the scrapes cannot show this kind of event.
    pub fn count(&self, event: Event) -> Option<usize> {
        use Event::*;
        let is_visible = event == LeaderLost
            || self.sees_all_nodes && matches!(event, LeaderHung | FollowerLost | AllRestart | NodeSealed);
        if !is_visible {
            return None;
        }
        Some(self.incidents.iter().filter(|incident| incident.event == Some(event)).count())
    }
}
