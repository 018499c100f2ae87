//! `static-password`: the password that the server hands out for a static role works on the database, and is
//! rotated on time.
//!
//! A rotation changes the database first and the store afterwards, so a password may be rejected for a
//! moment. The run passes only if a password that is new since the last fault has worked.

use super::{Checked, line, violation, when};
use crate::facts::{Facts, seconds};
use std::collections::BTreeMap;
use vaultquake_model::{Entry, Event, STATIC_ROTATION, Violation, ViolationCode as Code, Workload};

/// From the database's new password to the server's, also on a standby.
const STORED_WITHIN_MS: f64 = 2_000.0;
/// The server looks for due rotations every 5 s, and repeats a failed one after 10 s. The rest is for an
/// election.
const ROTATED_WITHIN_MS: f64 = 30_000.0;

/// A read of the password, and the login with it.
struct Attempt<'f> {
    read_ms: f64,
    worked: Option<bool>,
    entry: &'f Entry,
}

pub fn has_data(facts: &Facts) -> bool {
    facts.has_operation(|kind| kind == Workload::DatabaseStaticCreds)
}

pub fn check(facts: &Facts) -> Checked {
    let mut by_password: BTreeMap<u32, Vec<Attempt>> = BTreeMap::new();
    for entry in &facts.run.journal {
        if let Event::StaticPasswordTried { password, read_ms, worked } = entry.event {
            by_password.entry(password).or_default().push(Attempt { read_ms, worked, entry });
        }
    }
    let of_password = |(number, attempts): (&u32, &Vec<Attempt>)| {
        rejected(*number, attempts).into_iter().chain(overdue(facts, *number, attempts))
    };
    let violations = by_password.iter().flat_map(of_password).collect();
    let count = |worked| by_password.values().flatten().filter(|it| it.worked == worked).count();
    let since_ms = facts.last_fault_over_ms().unwrap_or_default();
    let is_new_and_works = |attempts: &Vec<Attempt>| {
        attempts.iter().all(|it| it.read_ms > since_ms) && attempts.iter().any(|it| it.worked == Some(true))
    };
    let note = format!(
        "{} passwords, rotated every {STATIC_ROTATION}; {} logins succeeded, {} were rejected, {} could not \
         be tried",
        by_password.len(),
        count(Some(true)),
        count(Some(false)),
        count(None)
    );
    let has_rotated = by_password.values().skip(1).any(is_new_and_works);
    let uncertainty =
        "no rotation was seen to work after the last fault; a `recovery.hold` of 45s decides it";
    let checked = (count(Some(true)) + count(Some(false))) as u64;
    Checked::new(checked, [when(!has_rotated, uncertainty)], violations).noted([note])
}

fn rejected(number: u32, attempts: &[Attempt]) -> Option<Violation> {
    let mut rejections = attempts.iter().filter(|it| it.worked == Some(false));
    let first = rejections.next()?;
    let last = rejections.next_back()?;
    let for_ms = last.read_ms - first.entry.t_ms;
    let summary = format!(
        "password {number} was handed out for {} after the database had rejected it",
        seconds(for_ms)
    );
    if for_ms > STORED_WITHIN_MS {
        Some(violation(Code::StaticPasswordRejected, summary, vec![line(first.entry), line(last.entry)]))
    } else {
        None
    }
}

fn overdue(facts: &Facts, number: u32, attempts: &[Attempt]) -> Option<Violation> {
    let first = attempts.first()?;
    let due_ms = first.entry.t_ms + STATIC_ROTATION.as_ms();
    let is_excused = |it: &Attempt| {
        let from_ms = it.read_ms - ROTATED_WITHIN_MS;
        from_ms <= due_ms || facts.faults.iter().any(|fault| fault.is_felt_in(from_ms, it.read_ms))
    };
    let late = attempts.iter().rfind(|it| !is_excused(it))?;
    let summary =
        format!("password {number} was not rotated {} after it was due", seconds(late.read_ms - due_ms));
    Some(violation(Code::StaticPasswordNotRotated, summary, vec![line(first.entry), line(late.entry)]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::*;
    use vaultquake_model::{FaultKind, Verdict};

    /// One attempt a second for 80 s. The database is away from second 12 to 20.
    fn judged(attempt: impl Fn(u32) -> (u32, bool)) -> (Verdict, Vec<String>) {
        let run = RunBuilder::new()
            .phases(2e3, 12e3, 20e3, 80e3)
            .requested(12e3, "f1", FaultKind::Kill, "database", &[])
            .applied(12e3, "f1")
            .healed(20e3, "f1");
        let run = (1..80).fold(run, |run, second| {
            let read_ms = f64::from(second) * 1e3;
            let (password, worked) = attempt(second);
            run.event(read_ms + 10.0, Event::StaticPasswordTried { password, read_ms, worked: Some(worked) })
        });
        let checked = check(&Facts::of(&run.build()));
        (checked.coverage, checked.violations.iter().filter_map(|it| it.code().map(String::from)).collect())
    }

    #[test]
    fn a_password_may_be_rejected_only_while_it_is_rotated() {
        assert_eq!(judged(|second| (second / 10, second % 10 != 9)), (Verdict::Pass, vec![]));
        assert_eq!(judged(|second| (second / 10, second / 10 != 3)).1, ["static-password-rejected"]);
    }

    #[test]
    fn a_rotation_that_stops_after_an_outage_is_found() {
        assert_eq!(judged(|second| ((second / 10).min(1), true)).1, ["static-password-not-rotated"]);
    }

    #[test]
    fn it_is_undecided_without_a_new_password_that_worked_after_the_fault() {
        assert_eq!(judged(|second| (second, second < 20)), (Verdict::Inconclusive, vec![]));
    }
}
