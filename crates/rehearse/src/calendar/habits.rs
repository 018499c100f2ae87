//! What an audit log says about a credential: whether its holder depends on it, or replaces it without help.
//!
//! A new credential alone proves nothing, because ten instances that each log in once look like one that logs
//! in ten times. What counts is a handover: a credential falls silent, and its holder gets another one
//! afterwards.

use super::time::{DAY, HOUR, MINUTE, WEEK, after};
use jiff::{SignedDuration, Timestamp};
use std::collections::HashMap;
use vaultquake_auditlog::{CredentialUse, Fingerprint, Occurrences};
use vaultquake_model::rehearsal::{EndingCause, EndingUsage};

/// How much the absence of a request means.
#[derive(Clone, Copy, PartialEq)]
pub enum Coverage {
    NoLog,
    Partial,
    /// The log has the whole week before this time.
    Week(Timestamp),
}

impl Coverage {
    /// The usage of something that exists since `created`, and that the log does not show.
    pub fn unseen(self, created: Timestamp) -> EndingUsage {
        match self {
            Self::NoLog => EndingUsage::Presumed,
            Self::Week(end) if end.duration_since(created) >= WEEK => EndingUsage::Unused,
            _ => EndingUsage::Unknown,
        }
    }
}

/// How a holder comes by a credential.
#[derive(Clone, Copy, PartialEq)]
pub enum Supply {
    /// It logs in, or reads a path.
    Fetched,
    /// Somebody else creates it. One handover may have been a person's work.
    Delivered,
}

#[derive(Default)]
struct Holder {
    last_issue: Option<Timestamp>,
    /// How long each credential was used before its handover, in ascending order.
    holds: Vec<SignedDuration>,
    /// Those of them that were used at all.
    used: usize,
    /// Stored credentials from before the log that nothing uses or renews.
    abandoned: usize,
}

pub struct Habits {
    holders: HashMap<Fingerprint, Holder>,
    log_end: Timestamp,
}

impl Habits {
    pub fn new<'u>(all: impl Iterator<Item = &'u CredentialUse> + Clone, log_end: Timestamp) -> Self {
        let mut habits = Self { holders: HashMap::new(), log_end };
        for used in all.clone().filter(|used| used.is_issue_logged) {
            let holder = habits.holders.entry(used.holder).or_default();
            holder.last_issue = holder.last_issue.max(used.issued);
        }
        for used in all {
            if habits.is_handed_over(used) {
                let holder = habits.holders.entry(used.holder).or_default();
                holder.holds.push(hold(used));
                holder.used += usize::from(used.uses.count > 0);
            }
        }
        habits.holders.values_mut().for_each(|holder| holder.holds.sort_unstable());
        habits
    }

    /// A daily job logs in once in the log of a day, but the store has its earlier tokens.
    pub fn add_abandoned(&mut self, holder: Fingerprint) {
        self.holders.entry(holder).and_modify(|holder| holder.abandoned += 1);
    }

    /// `None` if the log shows neither a use nor a habit.
    pub fn usage(
        &self,
        holder: Fingerprint,
        used: Option<&CredentialUse>,
        supply: Supply,
    ) -> Option<EndingUsage> {
        let usual_hold = self.usual_hold(holder, supply);
        let Some(used) = used.filter(|used| used.uses.count > 0) else {
            return usual_hold.map(|_| EndingUsage::Reissued);
        };
        let is_handed_over = self.is_handed_over(used);
        // A job may take longer than usual, but not one that runs through the whole log.
        let slack = if used.is_issue_logged || is_handed_over { HOUR } else { SignedDuration::ZERO };
        Some(match usual_hold {
            _ if used.is_revoked => EndingUsage::Replaced,
            Some(usual) if hold(used) <= usual * 2 + slack => EndingUsage::Reissued,
            _ if is_handed_over && has_stopped(&used.uses, self.log_end) => EndingUsage::Replaced,
            _ if is_handed_over => EndingUsage::Ambiguous,
            _ => EndingUsage::InUse,
        })
    }

    fn usual_hold(&self, holder: Fingerprint, supply: Supply) -> Option<SignedDuration> {
        let Holder { holds, used, abandoned, .. } = self.holders.get(&holder)?;
        let is_habit = match supply {
            Supply::Fetched => !holds.is_empty() || *abandoned >= 2,
            Supply::Delivered => *used >= 2,
        };
        if !is_habit {
            return None;
        }
        Some(holds.get(holds.len().saturating_sub(1) / 2).copied().unwrap_or_default())
    }

    fn is_handed_over(&self, used: &CredentialUse) -> bool {
        let last_issue = self.holders.get(&used.holder).and_then(|holder| holder.last_issue);
        let silence = self.log_end.duration_since(used.uses.last);
        let is_active = used.uses.count > 1 && silence <= used.uses.longest_pause * 3 / 2;
        // Instances of one rollout start close together, compared with the time that they have run since.
        let rollout_end = used.issued.map(|issued| {
            after(
                issued,
                SignedDuration::from_secs(self.log_end.duration_since(issued).as_secs() / 100).min(HOUR),
            )
        });
        !is_active && last_issue > rollout_end && last_issue >= Some(used.uses.last)
    }
}

fn hold(used: &CredentialUse) -> SignedDuration {
    used.uses.last.duration_since(used.issued.unwrap_or(used.uses.first)).max(SignedDuration::ZERO)
}

/// Whether it was used for a while after its issue, and then not for much longer, as a person's token is.
pub fn is_left_behind(used: &CredentialUse, log_end: Timestamp) -> bool {
    let age =
        if used.is_issue_logged { used.issued.map(|issued| log_end.duration_since(issued)) } else { None };
    age.is_some_and(|age| age > DAY + hold(used) * 4)
}

/// Whether something that happened regularly is long overdue.
pub fn has_stopped(times: &Occurrences, now: Timestamp) -> bool {
    times.count >= 3
        && times.longest_pause >= MINUTE
        && now.duration_since(times.last) > times.longest_pause * 3 + HOUR
}

/// When the uses that are left at `now` run out. `None` without a limit, or without a rate.
pub fn last_use(left: i64, uses: &Occurrences, now: Timestamp) -> Option<(Timestamp, EndingCause)> {
    if !(left > 0 && uses.span() >= HOUR) {
        return None;
    }
    let pause = uses.mean_pause()?;
    Some((after(now, pause.checked_mul(left.try_into().ok()?)?), EndingCause::Uses { left }))
}

#[cfg(test)]
mod tests {
    use super::EndingUsage::{InUse, Reissued, Replaced};
    use super::*;

    fn hour(number: i32) -> Timestamp {
        Timestamp::UNIX_EPOCH + WEEK + HOUR * number
    }

    /// The usages of one holder's credentials, each used hourly from its first hour to its last, in a log of
    /// 48 hours.
    fn usages(spans: &[(i32, i32)], supply: Supply) -> Vec<EndingUsage> {
        let all: Vec<_> = spans
            .iter()
            .map(|&(first, last)| {
                let mut used =
                    CredentialUse { issued: Some(hour(first)), is_issue_logged: true, ..Default::default() };
                (first..=last).for_each(|number| used.uses.add(hour(number)));
                used
            })
            .collect();
        let habits = Habits::new(all.iter(), hour(48));
        all.iter().map(|used| habits.usage(used.holder, Some(used), supply).unwrap()).collect()
    }

    #[test]
    fn instances_that_each_log_in_once_do_not_log_in_again() {
        assert_eq!(usages(&[(0, 47), (5, 47), (48, 48)], Supply::Fetched), [InUse; 3]);
        assert_eq!(usages(&[(0, 23), (24, 48)], Supply::Fetched), [Reissued; 2]);
    }

    #[test]
    fn replicas_that_start_together_and_fall_silent_do_not_log_in_again() {
        let replicas = [hour(0), hour(0) + MINUTE].map(|start| {
            let mut used = CredentialUse { issued: Some(start), is_issue_logged: true, ..Default::default() };
            used.uses.add(start);
            used
        });
        let habits = Habits::new(replicas.iter(), hour(48));
        assert_eq!(
            replicas.map(|used| habits.usage(used.holder, Some(&used), Supply::Fetched)),
            [Some(InUse); 2]
        );
    }

    #[test]
    fn jobs_that_log_in_again_do_not_excuse_a_service_of_the_same_role() {
        assert_eq!(usages(&[(0, 47), (9, 9), (48, 48)], Supply::Fetched), [InUse, Reissued, Reissued]);
    }

    #[test]
    fn a_token_that_is_used_throughout_a_short_log_is_not_excused() {
        let job = |minute: i32| CredentialUse {
            issued: Some(hour(0) + MINUTE * minute),
            is_issue_logged: true,
            ..Default::default()
        };
        let mut held = CredentialUse { is_issue_logged: false, ..job(0) };
        held.uses.add(hour(0) + MINUTE * 3);
        let habits = Habits::new([&held, &job(1), &job(2)].into_iter(), held.uses.last);
        assert_eq!(habits.usage(held.holder, Some(&held), Supply::Fetched), Some(InUse));
    }

    #[test]
    fn one_replacement_by_somebody_else_is_no_habit() {
        assert_eq!(usages(&[(0, 23), (24, 48)], Supply::Delivered), [Replaced, InUse]);
        assert_eq!(usages(&[(0, 15), (16, 31), (32, 48)], Supply::Delivered), [Reissued; 3]);
    }
}
