//! `lease-expiry`: database credentials work as long as their lease and no longer, according to the database
//! itself.
//!
//! The server begins to count between the request and its response. So a lease ends no sooner than request
//! plus time to live, and no later than response plus time to live. Renewals move both limits. A revocation
//! can end the lease as soon as it is sent, and must have ended it by its response.
//!
//! A role that is dropped before the first limit is a violation. So is a role that is still there after the
//! second limit and the time that the server is granted (`grace`). The note gives the longest delay. A
//! request without a clear response may have created, extended or ended a lease, now or later: it excuses the
//! server and proves nothing.
//!
//! Wrong clocks move both limits of a time to live by their difference (`facts::clocks`), and the note counts
//! what they moved.
//!
//! User names contain a mark of the run, so the roles of others are never counted.

mod conflicts;
mod database_roles;
mod grace;
mod lease_bounds;
mod privileges;
#[cfg(test)]
mod tests;

use super::{Checked, line, sentences, violation, when, when_too_few};
use crate::facts::{Facts, seconds};
use conflicts::Conflicts;
use database_roles::{Track, Watch};
use grace::Grace;
use lease_bounds::{EndReason, Lease, leases};
use std::borrow::Cow;
use std::collections::BTreeSet;
use vaultquake_model::{
    ApplicationEvent, Entry, Event, FaultKind, InvariantId, Operation, Outcome, Span, Violation,
    ViolationCode as Code, Workload,
};

/// The server partly counts in whole seconds, and times are measured at both ends.
const EARLY_MARGIN_MS: f64 = 500.0;
/// A role that exists for this long is seen by several looks at the database.
const SEEN_WITHIN_MS: f64 = 2_000.0;
/// The database can commit a user for so long after the server has gone.
const COMMITS_WITHIN_MS: f64 = 200.0;
/// The server stores a lease within this time of creating its user.
const STORED_WITHIN_MS: f64 = 2_000.0;
/// Fewer leases with an observed end show little.
const LEASES_MIN: usize = 10;
/// One user in so many may be this much overdue, if a busy machine or database explains it. A slow server
/// delays more of them.
const LEASES_PER_STRAGGLER: usize = 20;
const STRAGGLER_MS: f64 = 2_000.0;

pub fn has_data(facts: &Facts) -> bool {
    facts.has_operation(|kind| kind == Workload::DatabaseCreds)
}

type BySubject<'l> = foldhash::HashMap<&'l str, &'l Lease<'l>>;

/// What became of the leases.
#[derive(Default)]
struct LeaseTally {
    ran_out: usize,
    revoked: usize,
    /// The lease ended through a revocation without a clear response, or through its time to live.
    ended_somehow: usize,
    unfinished: usize,
    unseen: usize,
    late_ms: f64,
    late_after_disruption_ms: f64,
    /// Late, but perhaps only because the machine was busy or the database slow.
    undecided: usize,
    /// The late leases that were seen to go soon.
    stragglers: usize,
    /// Their revocation conflicted, and the run ended before the server had to repeat it.
    awaiting_retry: usize,
    by_clock: ByClock,
}

impl LeaseTally {
    fn ended(&self) -> usize {
        self.ran_out + self.revoked + self.ended_somehow
    }

    fn has_only_few_stragglers(&self) -> bool {
        self.undecided <= self.stragglers.min(self.ended() / LEASES_PER_STRAGGLER)
    }
}

/// What wrong clocks explain, each with the time by which it missed the end of its lease.
#[derive(Default)]
struct ByClock {
    removed_early_ms: Vec<f64>,
    removed_late_ms: Vec<f64>,
    requests_rejected_ms: Vec<f64>,
    logins_rejected_ms: Vec<f64>,
    /// Overdue on a right clock, and still there at the end of the run.
    remaining: usize,
}

impl ByClock {
    fn add_late(&mut self, track: &Track, late_ms: f64) {
        match track.gone {
            Some(_) => self.removed_late_ms.push(late_ms),
            None => self.remaining += 1,
        }
    }

    fn note(&self) -> String {
        let kinds = [
            (&self.removed_early_ms, "database users were removed", "early"),
            (&self.removed_late_ms, "database users were removed", "late"),
            (&self.requests_rejected_ms, "renewals or revocations were rejected", "early"),
            (&self.logins_rejected_ms, "credentials were rejected by the database", "early"),
        ];
        sentences(kinds.into_iter().filter_map(|(times_ms, what, when)| {
            let most = seconds(times_ms.iter().copied().reduce(f64::max)?);
            Some(format!("{} {what} up to {most} {when} (within the clock offset)", times_ms.len()))
        }))
    }
}

pub fn check(facts: &Facts) -> Checked {
    check_and_tally(facts).0
}

/// The evidence for the exemption `few-stragglers`, if only a few users were late, and not by much.
pub(crate) fn tolerated_stragglers(facts: &Facts) -> Option<String> {
    let (_, tally) = check_and_tally(facts);
    if tally.undecided == 0 || !tally.has_only_few_stragglers() {
        return None;
    }
    Some(format!(
        "{} of {} users were late while the machine or the database was slow",
        tally.undecided,
        tally.ended()
    ))
}

fn check_and_tally(facts: &Facts) -> (Checked, LeaseTally) {
    let watch = Watch::from_facts(facts);
    let operations: Vec<_> = facts.read_operations(Workload::is_of_the_database).collect();
    let operations: Vec<&Operation> = operations.iter().map(Cow::as_ref).collect();
    let leases = leases(&operations);
    let by_subject: BySubject = leases.iter().rev().map(|lease| (lease.subject, lease)).collect();
    let ends_ms: Vec<_> = leases.iter().map(|lease| lease.must_end_ms(0.0)).collect();
    let grace = Grace::new(facts, &watch, &operations, &ends_ms);
    let mut tally = LeaseTally::default();
    let mut conflicts = Conflicts::logged_in(facts);
    let mut violations = Vec::new();
    for lease in &leases {
        violations.extend(check_lease(facts, lease, &watch, &grace, &mut conflicts, &mut tally));
    }
    violations.extend(granted_too_long(facts, &operations));
    violations.extend(check_refusals(facts, &operations, &by_subject, &watch, &mut tally.by_clock));
    violations.extend(check_credentials(facts, &by_subject, &watch, &mut tally.by_clock));
    violations.extend(privileges::wrong_privileges(facts));
    let (orphans, orphan_note) =
        check_orphans(facts, &operations, &leases, &watch, &grace, &mut tally.by_clock);
    violations.extend(orphans);

    let ended = tally.ended();
    let mut missing = Vec::new();
    if tally.awaiting_retry > 0 {
        missing.push(format!(
            "the run ended before the server had to repeat the revocation of {} database users; a \
             `recovery.hold` of 30s shows whether they are removed",
            tally.awaiting_retry
        ));
    }
    if tally.by_clock.remaining > 0 {
        let remaining = tally.by_clock.remaining;
        missing.push(format!(
            "{remaining} database users outlived their lease and the run, which a wrong clock can explain; \
             a `recovery.hold` as long as the offset decides it"
        ));
    }
    let logins = || {
        facts.events().filter_map(|(_, event)| match event {
            Event::CredentialsTried { worked, .. } => Some(worked),
            _ => None,
        })
    };
    if logins().next().is_some() && logins().all(Option::is_none) {
        missing.push("no password could be tried on the database".to_owned());
    }
    if !watch.was_reached {
        missing.push("the database was never reached".to_owned());
    } else if watch.left.is_none() {
        missing.push("the database users that remained at the end could not be listed".to_owned());
    }
    let few = format!("only {ended} leases were observed until they ended; {LEASES_MIN} are needed");
    missing.push(when_too_few(facts, InvariantId::LeaseExpiry.name(), ended < LEASES_MIN, few));
    let checked = Checked::new(ended as u64, missing, violations).noted([
        documented(facts),
        note(facts, &operations, &leases, &tally),
        tally.by_clock.note(),
        grace.note(),
        orphan_note,
    ]);
    (checked, tally)
}

/// For each lease, the least and the most that its user can have outlived it. The latter is infinite if the
/// user remained.
pub(crate) fn overstays_ms(facts: &Facts) -> Vec<[f64; 2]> {
    let watch = Watch::from_facts(facts);
    let operations: Vec<_> = facts.read_operations(Workload::is_of_the_database).collect();
    let overstay = |lease: &Lease| {
        let track = watch.tracks.get(lease.user)?;
        let seen_ms = [
            watch.last_alive_ms(track).unwrap_or_default(),
            track.gone.as_ref().map_or(f64::INFINITY, |gone| gone.t_ms),
        ];
        Some(seen_ms.map(|t_ms| (t_ms - lease.must_end_ms(0.0)).max(0.0)))
    };
    leases(&operations.iter().map(Cow::as_ref).collect::<Vec<_>>()).iter().filter_map(overstay).collect()
}

/// All other checks go by the time that the server has granted, so they would accept any.
fn granted_too_long(facts: &Facts, operations: &[&Operation]) -> Vec<Violation> {
    let Some(role_ttl) = facts.run.info.scenario.lease_ttl else { return Vec::new() };
    let issued = operations.iter().filter(|op| op.op == Workload::DatabaseCreds && op.is_ok());
    let too_long = issued.filter_map(|op| {
        let ttl_s = op.ttl_s.filter(|ttl_s| *ttl_s as f64 > role_ttl.0.as_secs_f64().ceil())?;
        let summary =
            format!("credentials were issued for {ttl_s} s, but their role has a TTL of {role_ttl}");
        Some(violation(Code::LeaseTooLong, summary, vec![line(op)]))
    });
    too_long.collect()
}

fn removed_early(facts: &Facts, lease: &Lease, gone_ms: f64, entry: &Entry) -> Option<Violation> {
    let early_ms = lease.certain_until_ms() - gone_ms;
    let ran_out = lease.renewed_at_the_end_of_ms().is_some_and(|end_ms| gone_ms >= end_ms);
    // The token was made just before the request.
    let token_ttl = facts.run.info.scenario.database_token_ttl();
    let lost_its_token =
        token_ttl.is_some_and(|ttl| gone_ms >= lease.given.sent_ms() + ttl.as_ms() - EARLY_MARGIN_MS);
    let (code, after) = if lost_its_token {
        (Code::DatabaseUserRemovedWithToken, ", when the token that had requested it expired")
    } else if ran_out {
        (Code::DatabaseUserRemovedAfterLateRenewal, ", after a renewal that was granted as it ran out")
    } else {
        (Code::DatabaseUserRemovedEarly, "")
    };
    let summary =
        format!("the database user of {} was removed {early_ms:.0} ms before its time{after}", lease.subject);
    if early_ms > EARLY_MARGIN_MS {
        Some(violation(code, summary, lease.evidence([line(entry)])))
    } else {
        None
    }
}

/// Whether the lease has ended by then despite a late renewal. That is one violation, however many requests
/// fail for it.
fn has_run_out(facts: &Facts, lease: &Lease, watch: &Watch, t_ms: f64) -> bool {
    let gone = watch.tracks.get(lease.user).and_then(|track| track.gone.as_ref());
    gone.zip(lease.renewed_at_the_end_of_ms()).is_some_and(|(gone, end_ms)| {
        end_ms <= t_ms.min(gone.t_ms)
            && gone.t_ms <= t_ms + SEEN_WITHIN_MS
            && removed_early(facts, lease, gone.t_ms, gone.entry).is_some()
    })
}

/// Compares one lease with what the database showed of its role.
fn check_lease(
    facts: &Facts,
    lease: &Lease,
    watch: &Watch,
    grace: &Grace,
    conflicts: &mut Conflicts,
    tally: &mut LeaseTally,
) -> Vec<Violation> {
    let mut violations = Vec::new();
    let certain_ms =
        |t_ms| lease.certain_with_skew_ms(facts.clocks.skew(lease.stamped_ms(t_ms), None, t_ms).early_ms);
    let Some(track) = watch.tracks.get(lease.user) else {
        let could_be_seen_ms = certain_ms(lease.given_ms + SEEN_WITHIN_MS) - lease.given_ms;
        let looked = watch.reachable_within(lease.given_ms, lease.certain_until_ms());
        if could_be_seen_ms >= SEEN_WITHIN_MS && looked {
            violations.push(violation(
                Code::DatabaseUserNeverCreated,
                format!("{} was issued, but the database never had such a user", lease.subject),
                vec![line(lease.given)],
            ))
        } else {
            tally.unseen += 1
        }
        return violations;
    };
    if let Some(gone) = &track.gone
        && let Some(early) = removed_early(facts, lease, gone.t_ms, gone.entry)
    {
        if gone.t_ms < certain_ms(gone.t_ms) - EARLY_MARGIN_MS {
            violations.push(early)
        } else {
            tally.by_clock.removed_early_ms.push(lease.certain_until_ms() - gone.t_ms)
        }
    }
    let Some(alive_ms) = watch.last_alive_ms(track) else {
        tally.unseen += 1;
        return violations;
    };
    let end_ms = lease.must_end_ms(0.0);
    let delayed_ms = lease.must_end_ms(grace.delay_by_clock_ms(lease.stamped_ms(alive_ms), end_ms));
    let is_late = alive_ms > grace.until_ms(end_ms);
    // A user that went sooner after a conflict was not removed by the retry.
    let refused_until_ms = alive_ms - if track.gone.is_some() { conflicts::RETRY_MIN_MS } else { 0.0 };
    let has_conflicted = is_late
        && conflicts
            .take_retry_ms(lease.subject, lease.certain_until_ms(), refused_until_ms)
            .is_some_and(|retry_ms| alive_ms <= grace.until_ms(retry_ms));
    if is_late && alive_ms <= grace.until_ms(delayed_ms) {
        tally.by_clock.add_late(track, alive_ms - end_ms);
    } else if is_late {
        let is_only_late = !has_conflicted && alive_ms <= grace.until_uncertain_ms(delayed_ms, alive_ms);
        if is_only_late {
            tally.undecided += 1;
            let soon_ms = grace.until_ms(delayed_ms) + STRAGGLER_MS;
            tally.stragglers += usize::from(track.gone.as_ref().is_some_and(|gone| gone.t_ms <= soon_ms));
        }
        let over_ms = alive_ms - end_ms;
        tally.awaiting_retry += usize::from(has_conflicted && track.gone.is_none());
        let cause = if has_conflicted { ", because its revocation conflicted in PostgreSQL" } else { "" };
        let summary = format!(
            "the database user of {} still existed {over_ms:.0} ms after its {}{cause}",
            lease.subject,
            lease.end_word()
        );
        let mut late =
            violation(Code::DatabaseUserOutlivedLease, summary, lease.evidence(watch.line_of_end(track)));
        late.details.is_only_late = is_only_late;
        violations.push(late);
    }
    if track.gone.is_none() {
        tally.unfinished += 1;
        return violations;
    }
    match lease.how_it_ended() {
        EndReason::RanOut => tally.ran_out += 1,
        EndReason::Revoked => tally.revoked += 1,
        EndReason::Unclear => tally.ended_somehow += 1,
    }
    let late_ms = (alive_ms - end_ms).max(0.0);
    let worst =
        if grace.is_undisturbed(end_ms) { &mut tally.late_ms } else { &mut tally.late_after_disruption_ms };
    *worst = worst.max(late_ms);
    violations
}

/// Renewals and revocations that were refused although the lease was certainly alive. Both need the database,
/// so refusals while it is down do not count.
fn check_refusals(
    facts: &Facts,
    operations: &[&Operation],
    leases: &BySubject,
    watch: &Watch,
    by_clock: &mut ByClock,
) -> Vec<Violation> {
    let mut violations = Vec::new();
    for &op in operations.iter().filter(|op| is_refused(op)) {
        let what = match op.op {
            Workload::DatabaseRenew => "renewal",
            Workload::DatabaseRevoke => "revocation",
            Workload::DatabaseRevokePrefix => "revocation by prefix",
            _ => continue,
        };
        let node = op.node.as_ref().map_or("no node", |node| node.as_str());
        let subject = op.subject.as_deref().unwrap_or_default();
        let of_lease = leases.get(subject);
        let sent_ms = op.sent_ms();
        let done_ms = op.done_ms();
        // A node that is cut off can neither renew nor revoke.
        let is_down = |node| facts.faults.iter().any(|fault| fault.has_down(node, sent_ms, done_ms));
        if op.node.as_ref().is_some_and(is_down) {
            continue;
        }
        let was_alive = match of_lease {
            Some(lease) if has_run_out(facts, lease, watch, done_ms) => false,
            Some(lease) => done_ms < lease.certain_until_as_of_ms(op, 0.0) - EARLY_MARGIN_MS,
            // A revocation by prefix must succeed even if no lease has this prefix.
            None => op.op == Workload::DatabaseRevokePrefix,
        };
        if was_alive && watch.reachable_within(sent_ms, done_ms) {
            if let Some(lease) = of_lease {
                let early_ms =
                    facts.clocks.skew(lease.stamped_ms(done_ms), op.node.as_ref(), done_ms).early_ms;
                if done_ms >= lease.certain_until_as_of_ms(op, early_ms) - EARLY_MARGIN_MS {
                    by_clock.requests_rejected_ms.push(lease.certain_until_as_of_ms(op, 0.0) - done_ms);
                    continue;
                }
            }
            let status = op.status.unwrap_or_default();
            violations.push(violation(
                Code::LeaseRequestRejected,
                format!("the {what} of {subject} through {node} was rejected with status {status}"),
                of_lease.map_or_else(|| vec![line(op)], |lease| lease.evidence([line(op)])),
            ));
        }
    }
    violations
}

/// Status 429 only asks the client to wait.
fn is_refused(op: &Operation) -> bool {
    let says_no = |status: u16| (400..500).contains(&status) && ![412, 429].contains(&status);
    op.outcome == Outcome::Failed && op.status.is_some_and(says_no)
}

/// Credentials that the database rejected although their lease was certainly alive.
fn check_credentials(
    facts: &Facts,
    leases: &BySubject,
    watch: &Watch,
    by_clock: &mut ByClock,
) -> Vec<Violation> {
    let mut violations = Vec::new();
    for entry in &facts.run.journal {
        if let Event::CredentialsTried { subject, worked: Some(false), .. } = &entry.event
            && let Some(lease) = leases.get(subject.as_str())
            && entry.t_ms < lease.certain_until_ms() - EARLY_MARGIN_MS
            && !has_run_out(facts, lease, watch, entry.t_ms)
        {
            // The database compares the leader's `VALID UNTIL` with its own clock, which is right.
            let stamped_ms = lease.stamped_ms(entry.t_ms);
            let behind_ms = -facts.clocks.offsets_s(None, stamped_ms.clone())[0] as f64 * 1e3;
            let early_ms = facts.clocks.skew(stamped_ms, None, entry.t_ms).early_ms.max(behind_ms);
            if entry.t_ms >= lease.certain_with_skew_ms(early_ms) - EARLY_MARGIN_MS {
                by_clock.logins_rejected_ms.push(lease.certain_until_ms() - entry.t_ms);
                continue;
            }
            let summary = format!("the database rejected the credentials of {subject} before they expired");
            violations.push(violation(Code::CredentialsRejected, summary, lease.evidence([line(entry)])));
        }
    }
    violations
}

/// Database roles without an acknowledged lease. Each needs a request that may have created it, and must
/// disappear in time like all others.
fn check_orphans(
    facts: &Facts,
    operations: &[&Operation],
    leases: &[Lease],
    watch: &Watch,
    grace: &Grace,
    by_clock: &mut ByClock,
) -> (Vec<Violation>, String) {
    let mut known: BTreeSet<&str> = leases.iter().map(|lease| lease.user).collect();
    let mut unclear_ms = Vec::new();
    for (_, event) in facts.events() {
        let Event::Application { seen, .. } = event else { continue };
        match &**seen {
            ApplicationEvent::Issued(issued) => known.extend(issued.database_user.as_deref()),
            ApplicationEvent::Requests { request, count, sent_ms }
                if request.path.contains("/creds/") && matches!(request.status, None | Some(500..)) =>
            {
                unclear_ms.extend((0..*count).map(|_| *sent_ms))
            }
            _ => {}
        }
    }
    let mut orphans: Vec<(&str, &Track)> = watch
        .tracks
        .iter()
        .filter(|(user, _)| !known.contains(*user))
        .map(|(user, track)| (*user, track))
        .collect();
    orphans.sort_by(|a, b| a.1.appeared.t_ms.total_cmp(&b.1.appeared.t_ms));
    let mut causes: Vec<f64> = operations
        .iter()
        .filter(|op| op.op == Workload::DatabaseCreds && op.outcome == Outcome::Unknown)
        .map(|op| op.sent_ms())
        .chain(unclear_ms)
        .collect();
    causes.sort_by(f64::total_cmp);
    let longest_ms = leases.iter().map(|lease| lease.ttl_ms).fold(0.0, f64::max);
    let mut violations = Vec::new();
    let mut explained = 0;
    for (user, track) in &orphans {
        let born_ms = track.appeared.t_ms;
        if causes.get(explained).is_some_and(|sent_ms| *sent_ms <= born_ms) {
            explained += 1
        } else {
            violations.push(violation(
                Code::DatabaseUserUnexplained,
                format!("the database has the user {user}, but no request can have created it"),
                vec![line(track.appeared.entry)],
            ))
        }
        let end_ms = born_ms + longest_ms;
        if let Some(alive_ms) = watch.last_alive_ms(track)
            && alive_ms > grace.until_uncertain_ms(end_ms, alive_ms)
        {
            let delay_ms = grace.delay_by_clock_ms(born_ms - SEEN_WITHIN_MS..=born_ms, end_ms);
            if alive_ms <= grace.until_uncertain_ms(end_ms + delay_ms, alive_ms) {
                by_clock.add_late(track, alive_ms - end_ms);
                continue;
            }
            let over_ms = alive_ms - end_ms;
            let under_way = track.appeared.previous_ms - COMMITS_WITHIN_MS..born_ms + STORED_WITHIN_MS;
            let mut on_leaders = facts.failovers.iter().filter_map(|failover| facts.fault_of(failover));
            let cause = if on_leaders.any(|fault| {
                matches!(fault.kind, FaultKind::Kill | FaultKind::PowerLoss)
                    && under_way.contains(&fault.requested_ms)
            }) {
                ", because the leader was killed as it issued them"
            } else {
                ""
            };
            let summary = format!(
                "the database user {user}, whose credentials no client received, still existed {over_ms:.0} \
                 ms after its time{cause}"
            );
            let seen = [line(track.appeared.entry)].into_iter().chain(watch.line_of_end(track));
            violations.push(violation(Code::DatabaseUserOrphaned, summary, seen.collect()));
        }
    }
    let note = match (orphans.len(), causes.len()) {
        (0, 0) => String::new(),
        (users, requests) => {
            format!(
                "{requests} requests for credentials got no clear answer; {users} database users were \
                 created whose credentials no client received"
            )
        }
    };
    (violations, note)
}

/// The promised time to live, next to the tested one.
fn documented(facts: &Facts) -> String {
    let scenario = &facts.run.info.scenario;
    let Some((_, engine)) = scenario.blueprint.database() else { return String::new() };
    let tested = scenario.lease_ttl.unwrap_or(engine.default_ttl);
    format!("documented credential TTL {}, tested with {tested}", engine.default_ttl)
}

fn note(facts: &Facts, operations: &[&Operation], leases: &[Lease], tally: &LeaseTally) -> String {
    let tried = |wanted| {
        let is =
            move |event: &Event| matches!(event, Event::CredentialsTried { worked, .. } if *worked == wanted);
        facts.events().filter(|(_, event)| is(event)).count()
    };
    let renewed: usize = leases.iter().map(|lease| lease.renewed).sum();
    let revokers: BTreeSet<&str> = operations
        .iter()
        .filter(|op| op.is_ok())
        .filter(|op| matches!(op.op, Workload::DatabaseRevoke | Workload::DatabaseRevokePrefix))
        .filter_map(|op| op.node.as_ref().map(|node| node.as_str()))
        .collect();
    let through = when(
        !revokers.is_empty(),
        format!(" through {}", revokers.into_iter().collect::<Vec<_>>().join(", ")),
    );
    let mut note = format!(
        "{} leases: {} expired, {} were revoked{through}, {renewed} renewals; {} logins with them succeeded",
        leases.len(),
        tally.ran_out,
        tally.revoked,
        tried(Some(true)),
    );
    for (count, what) in [
        (tried(None), "logins could not be tried"),
        (
            tally.ended_somehow,
            "ended, but it is unknown whether by expiry or by a revocation, because the revocation got no \
             clear answer",
        ),
        (
            tally.stragglers,
            &format!(
                "were overdue for at most {} while the machine or the database was busy",
                seconds(STRAGGLER_MS)
            ),
        ),
        (tally.unfinished, "had not ended when the run ended"),
        (tally.unseen, "could not be observed"),
    ] {
        if count > 0 {
            note += &format!(", {count} {what}");
        }
    }
    let ms = |late_ms: f64| Span::from_ms(late_ms.round() as u64);
    note += &format!("; users were removed at most {} after their lease ended", ms(tally.late_ms));
    if tally.late_after_disruption_ms > 0.0 {
        note +=
            &format!(", or {} if no node led or the database was down", ms(tally.late_after_disruption_ms));
    }
    note
}
