//! `failover.takeover`: how long a new leader needs after its election. The election depends on timers, and
//! this time on what the store holds. A leader serves while it still loads its leases, but lets none expire
//! until it has all.

use super::measurement::{Judged, Measurement, ms_in, not_a_time};
use crate::facts::Facts;
use crate::facts::leadership_from_logs::{LogMark, Mark, marks};
use vaultquake_model::{Bound, Failover, Verdict};

/// The slowest takeover counts.
pub fn judge(facts: &Facts, bound: Bound) -> Judged {
    let Some(unit) = ms_in(bound.unit, 1.0) else { return not_a_time(&bound) };
    let marks = marks(facts);
    let of_failover = |failover: &Failover| {
        let figure = Takeover::measure(facts, &marks, failover).map(|takeover| takeover.judge(&bound, unit));
        let unknown = || Measurement::unknown("no server's log says that a node took over");
        (failover.fault.clone(), figure.unwrap_or_else(unknown))
    };
    let parts = facts.failovers.iter().map(of_failover).collect();
    let mut judged = Judged::worst(&bound, parts, "no applied fault hit the leader");
    judged.figure.samples = facts.failovers.len() as u64;
    judged
}

/// The times of one takeover. Each is `None` if the run did not see it.
#[derive(Clone, Copy, Debug)]
pub struct TakeoverTimes {
    /// From the fault. The other times count from the election.
    pub elected_ms: f64,
    pub served_ms: Option<f64>,
    pub restored_ms: Option<f64>,
}

pub fn takeover_times(facts: &Facts) -> Vec<TakeoverTimes> {
    let marks = marks(facts);
    facts
        .failovers
        .iter()
        .filter_map(|failover| Some(Takeover::measure(facts, &marks, failover)?.times))
        .collect()
}

struct Takeover<'f> {
    failover: &'f Failover,
    leader: &'f str,
    times: TakeoverTimes,
    /// Until the next fault, the next leader or the end of the run.
    watched_ms: f64,
}

impl<'f> Takeover<'f> {
    fn measure(facts: &Facts, marks: &[LogMark], failover: &'f Failover) -> Option<Self> {
        let fault = facts.fault_of(failover)?;
        let leader = failover.new_leader.as_ref()?;
        let applied_ms = fault.applied_ms()?;
        let is_its = |mark: &LogMark, kind| mark.node == *leader && mark.mark == kind;
        let later = marks.partition_point(|mark| mark.t_ms < fault.requested_ms);
        let first = later + marks[later..].iter().position(|mark| is_its(mark, Mark::TakingOver))?;
        // Only Raft has elections. On other storage a node gets a lock.
        let mut before = marks[..first].iter().rev().take_while(|mark| mark.t_ms >= fault.requested_ms);
        let elected = before.find(|mark| is_its(mark, Mark::Elected));
        let since_ms = elected.unwrap_or(&marks[first]).t_ms;
        let its_term = || marks[first + 1..].iter().take_while(|mark| mark.mark != Mark::TakingOver);
        let restored = its_term().find(|mark| is_its(mark, Mark::LeasesRestored));
        let next_leader_ms = marks.get(first + 1 + its_term().count()).map(|mark| mark.t_ms);
        let next_faults_ms =
            facts.faults.iter().map(|other| other.requested_ms).filter(|t_ms| *t_ms > applied_ms);
        let until_ms = next_faults_ms.chain(next_leader_ms).fold(facts.load_end_ms, f64::min);
        Some(Self {
            failover,
            leader: leader.as_str(),
            times: TakeoverTimes {
                elected_ms: (since_ms - applied_ms).max(0.0),
                served_ms: failover.phases_ms.first_write.map(|t_ms| (applied_ms + t_ms - since_ms).max(0.0)),
                restored_ms: restored.map(|mark| mark.t_ms - since_ms),
            },
            watched_ms: (until_ms - since_ms).max(0.0),
        })
    }

    fn judge(&self, bound: &Bound, unit: f64) -> Measurement {
        let when = |t_ms: Option<f64>| match t_ms {
            Some(t_ms) => format!("after {:.2} s", t_ms / 1e3),
            None => format!("not within {:.1} s", self.watched_ms / 1e3),
        };
        let note = format!(
            "{} was elected {:.2} s after the fault; from then, first write served {}, leases restored {}",
            self.leader,
            self.times.elected_ms / 1e3,
            when(self.times.served_ms),
            when(self.times.restored_ms)
        );
        let Some((served_ms, restored_ms)) = self.times.served_ms.zip(self.times.restored_ms) else {
            let verdict =
                if bound.holds(self.watched_ms * unit) { Verdict::Inconclusive } else { Verdict::Fail };
            return Measurement { samples: 1, verdict, ..Measurement::unknown(note) };
        };
        // The leader may have been ready since the attempt before the first write.
        let took_ms = served_ms.max(restored_ms);
        let at_best_ms = (served_ms - self.failover.resolution_ms).max(restored_ms);
        Measurement { note, ..Measurement::polled(bound, took_ms * unit, (took_ms - at_best_ms) * unit) }
    }
}

#[cfg(test)]
mod tests {
    use vaultquake_model::Verdict::{self, Fail, Inconclusive, Pass};
    use vaultquake_model::testing::{Response, RunBuilder, kill_run};

    const RESTORED: &str = "expiration: lease restore complete";

    /// n2 is elected at 22.301 s, and serves a write 0.701 s later.
    #[track_caller]
    fn check(run: RunBuilder, limit: &str, verdict: Verdict, note: &str) {
        let result = crate::verdict::judge(&run.promise("failover.takeover", limit).build());
        let row = result.objectives.iter().find(|row| row.id == "failover.takeover").unwrap();
        assert!(row.verdict == verdict && row.note.contains(note), "{row:?}");
    }

    #[test]
    fn the_later_of_the_first_write_and_the_last_lease_counts() {
        let restored_at =
            |t_ms| kill_run().probe(22_990.0, "n2", Response::refused(1.0)).log("n2", t_ms, RESTORED);
        let expected = "n2 was elected 10.30 s after the fault; from then, first write served after 0.70 s, \
                        leases restored after 0.20 s";
        check(restored_at(22_501.0), "< 1 s", Pass, expected);
        check(restored_at(22_501.0), "< 500 ms", Fail, expected);
        check(restored_at(26_301.0), "< 1 s", Fail, "leases restored after 4.00 s");
    }

    #[test]
    fn leases_that_another_node_or_another_term_restored_do_not_count() {
        let others = || kill_run().log("n2", 1e3, RESTORED).log("n3", 22_501.0, RESTORED);
        check(others(), "< 1 s", Fail, "leases restored not within");
        check(others(), "< 60 s", Inconclusive, "leases restored not within");
        let again = kill_run().log("n2", 24e3, "core: acquired lock, enabling active operation");
        check(again.log("n2", 24_100.0, RESTORED), "< 5 s", Inconclusive, "not within 1.7 s");
    }

    #[test]
    fn without_logs_there_is_no_verdict() {
        let mut run = kill_run().promise("failover.takeover", "< 60 s").build();
        run.logs.clear();
        let result = crate::verdict::judge(&run);
        let row = result.objectives.iter().find(|row| row.id == "failover.takeover").unwrap();
        assert_eq!((row.verdict, row.measured), (Inconclusive, None));
    }
}
