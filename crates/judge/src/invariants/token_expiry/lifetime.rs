//! Credentials that end at a certain time: at the end of their time to live, at their maximum lifetime, or
//! with a revocation.

use super::{Acted, Subject, names, was_down};
use crate::facts::{Facts, seconds};
use crate::invariants::{Checked, line, violation};
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::{
    Credential, CredentialAction, EndRule, NodeId, Verdict, Violation, ViolationCode as Code,
};

/// A token that works longer than this after its end is a violation. Below that, the note gives the delay.
const ALIVE_GRACE_MS: f64 = 1_000.0;
/// Allows for the request that created the token, and for a server that counts in whole seconds.
const DEAD_MARGIN_MS: f64 = 1_000.0;
/// A standby that has not received a new token yet rejects it. Right after the creation this is old data and
/// no end, if the same node accepts the token later.
const REPLICATION_MS: f64 = 1_000.0;
/// A revocation that fails this soon after a fault proves nothing.
const SETTLED_AFTER_MS: f64 = 20_000.0;
/// For so long after its time, a starved server may still be revoking a lease.
const SLOW_REVOCATION_MS: f64 = 5_000.0;
/// Fewer renewals do not show that a token can be renewed.
const RENEWALS_MIN: usize = 3;

/// A time in which the token must work: from its creation, or from a renewal.
struct Life {
    from_ms: f64,
    until_ms: f64,
}

/// The limits that follow from the requests alone.
struct Lifetime {
    lives: Vec<Life>,
    /// A token that works after this moment is a violation. `None` if the moment is not known.
    dead_from_ms: Option<f64>,
    /// What was done with the token, for the note.
    story: Vec<String>,
    /// Whether the run shows less than it should.
    gap: bool,
}

/// The longest time by which each node missed the end, within the difference between the clocks.
#[derive(Default)]
struct Moved<'a> {
    early_ms: BTreeMap<&'a NodeId, f64>,
    late_ms: BTreeMap<&'a NodeId, f64>,
    renewal_refused_ms: BTreeMap<&'a NodeId, f64>,
}

impl Moved<'_> {
    fn notes(&self) -> impl Iterator<Item = String> {
        let kinds = [
            (&self.early_ms, "rejected", "early"),
            (&self.renewal_refused_ms, "its renewal rejected", "early"),
            (&self.late_ms, "accepted", "late"),
        ];
        kinds.into_iter().filter_map(|(by_node, what, when)| {
            let most = seconds(by_node.values().copied().reduce(f64::max)?);
            let nodes = names(by_node.keys().copied());
            Some(format!("{what} up to {most} {when} on {nodes} (within the clock offset)"))
        })
    }
}

fn keep_longest<'a>(by_node: &mut BTreeMap<&'a NodeId, f64>, node: &'a NodeId, ms: f64) {
    let longest_ms = by_node.entry(node).or_default();
    *longest_ms = longest_ms.max(ms);
}

/// Whether its time to live had run out on some clock, when a node rejected it `early_ms` too soon.
fn expired_by_clock(facts: &Facts, subject: &Subject, node: &NodeId, seen_ms: f64, early_ms: f64) -> bool {
    let left_ms = match subject.end {
        EndRule::RevokedWith(_) => subject.minted.t_ms + subject.ttl_ms - seen_ms,
        _ => early_ms,
    };
    let skew_ms = subject.skew(facts, node, seen_ms).early_ms;
    skew_ms > 0.0 && left_ms <= skew_ms + DEAD_MARGIN_MS
}

/// For how long after its end a node may still accept it because of wrong clocks.
fn delay_by_clock_ms(facts: &Facts, subject: &Subject, node: &NodeId, seen_ms: f64) -> f64 {
    match subject.end {
        EndRule::RevokedWith(_) => 0.0,
        _ => subject.skew(facts, node, seen_ms).late_ms,
    }
}

pub fn check(facts: &Facts, subject: &Subject) -> Checked {
    let mut lifetime = Lifetime::from_subject(subject);
    let mut moved = Moved::default();
    let (mut violations, late_ms) = observations_of(facts, subject, &lifetime, &mut moved);
    let ends_ms = lifetime.dead_from_ms;
    violations.extend(renewals(facts, subject, &lifetime, &mut moved));
    let unrevoked = unrevoked(facts, subject);
    let was_ignored = unrevoked.is_some();
    violations.extend(unrevoked);

    let last_ms = lifetime.lives.iter().map(|life| life.until_ms).fold(f64::NEG_INFINITY, f64::max);
    let unseen = match subject.end {
        EndRule::Survives(_) => not_seen_alive_after(facts, subject),
        _ => {
            let must_be_dead = ends_ms.is_some() || was_ignored;
            without_evidence(facts, subject, ends_ms.unwrap_or(last_ms), must_be_dead, &moved)
        }
    };
    let mut note = match subject.end {
        EndRule::RevokedWith(_) | EndRule::Survives(_) => format!("{}: ", subject.name),
        _ => format!("{}, ", subject.tested()),
    };
    // A token that has expired shows nothing about a revocation.
    lifetime.gap |=
        !moved.early_ms.is_empty() && matches!(subject.end, EndRule::RevokedWith(_) | EndRule::Survives(_));
    let mut story = lifetime.story;
    story.extend(moved.notes());
    if late_ms > 0.0 && (moved.late_ms.is_empty() || late_ms >= ALIVE_GRACE_MS) {
        story.push(format!("accepted up to {late_ms:.0} ms after it ended"));
    }
    if !unseen.is_empty() {
        let what = match subject.end {
            EndRule::Survives(_) => "no clear evidence that it was accepted afterwards on",
            _ => "no clear evidence that it was accepted before and rejected after on",
        };
        story.push(format!("{what} {}", names(unseen.iter().copied())));
    }
    note += &story.join(", ");
    let up_somewhere = subject.observations.iter().any(|observation| observation.alive.is_some());
    let is_enough = unseen.is_empty() && up_somewhere && (!lifetime.gap || was_ignored);
    let checked =
        subject.observations.iter().filter(|observation| observation.alive.is_some()).count() as u64;
    let coverage = if is_enough { Verdict::Pass } else { Verdict::Inconclusive };
    let note = note.trim_end_matches([',', ':', ' ']).to_owned();
    Checked { checked, coverage, note, violations }
}

impl Lifetime {
    fn from_subject(subject: &Subject) -> Self {
        let made_ms = subject.minted.t_ms;
        let mut lives = vec![Life { from_ms: made_ms, until_ms: made_ms + subject.ttl_ms }];
        let mut story = Vec::new();
        let mut gap = false;
        let granted = || subject.acts.iter().filter(|acted| acted.granted == Some(true));
        let dead_from_ms = match subject.end {
            EndRule::LeftAlone | EndRule::Uses(_) => Some(made_ms + subject.ttl_ms),
            EndRule::RenewedUntil { .. } | EndRule::Renewed => {
                let most_ms = match subject.end {
                    EndRule::RenewedUntil { max_ttl_ms } => made_ms + max_ttl_ms,
                    _ => f64::INFINITY,
                };
                let renewed = granted().filter(|acted| acted.sent_ms < most_ms);
                lives.extend(renewed.map(|acted| Life {
                    from_ms: acted.entry.t_ms,
                    until_ms: (acted.sent_ms + subject.ttl_ms).min(most_ms),
                }));
                let times = lives.len() - 1;
                let through: BTreeSet<_> = granted().map(|acted| acted.node).collect();
                if through.is_empty() {
                    story.push("never renewed".into());
                } else {
                    story.push(format!("renewed {times} times through {}", names(through)));
                }
                gap |= times < RENEWALS_MIN;
                let last_ms = lives.iter().map(|life| life.until_ms).fold(0.0, f64::max);
                // A renewal without a clear response may still take effect at any time.
                let is_certain = subject.acts.iter().all(|acted| acted.granted.is_some());
                if most_ms.is_finite() {
                    if last_ms < most_ms - DEAD_MARGIN_MS {
                        story.push(
                            "it may have expired before its maximum TTL, because nobody renewed it".into(),
                        );
                        gap = true;
                    }
                    Some(most_ms)
                } else {
                    let latest_ms =
                        granted().map(|acted| acted.entry.t_ms + subject.ttl_ms).fold(last_ms, f64::max);
                    if is_certain { Some(latest_ms) } else { None }
                }
            }
            EndRule::RevokedWith(_) | EndRule::Survives(_) => {
                let survives = matches!(subject.end, EndRule::Survives(_));
                if let (Some(first), false) = (subject.acts.first(), survives) {
                    lives[0].until_ms = first.sent_ms;
                }
                let revoked = granted().next();
                let tries = subject.acts.len();
                let through = subject.acts.first().map(|acted| acted.node.as_str()).unwrap_or("nobody");
                let what = if survives { "its parent revoked" } else { "revoked" };
                story.push(match (revoked, tries) {
                    (Some(_), 1) => format!("{what} through {through}"),
                    (Some(_), _) => format!("{what} through {through} at attempt {tries}"),
                    (None, _) => format!("not {what} through {through} in {tries} attempts"),
                });
                gap |= revoked.is_none();
                if survives { None } else { revoked.map(|acted| acted.entry.t_ms) }
            }
        };
        Self { lives, dead_from_ms, story, gap }
    }

    /// How long before the end of the token this node rejected it, if that is a violation.
    fn early_ms(
        &self,
        facts: &Facts,
        subject: &Subject,
        node: &NodeId,
        sent_ms: f64,
        seen_ms: f64,
    ) -> Option<f64> {
        let living = self
            .lives
            .iter()
            .enumerate()
            .filter(|(_, life)| life.from_ms <= sent_ms && seen_ms < life.until_ms - DEAD_MARGIN_MS);
        let (index, life) = living.max_by(|(_, a), (_, b)| a.until_ms.total_cmp(&b.until_ms))?;
        let of_node = || subject.observations.iter().filter(|observation| observation.node == node);
        let alive = |after_ms: f64, before_ms: f64| {
            of_node().any(|s| s.alive == Some(true) && s.sent_ms > after_ms && s.sent_ms < before_ms)
        };
        let fresh = sent_ms < life.from_ms + REPLICATION_MS && alive(sent_ms, f64::INFINITY);
        // A node that was cut off or down since then need not know of the last renewal.
        let knew_it = index == 0 && alive(f64::NEG_INFINITY, sent_ms);
        let unheard = !knew_it && was_down(facts, node, life.from_ms, seen_ms);
        if !fresh && !unheard { Some(life.until_ms - seen_ms) } else { None }
    }
}

/// Nodes that rejected it too early or accepted it too late, and for how long after its end it was accepted.
fn observations_of<'a>(
    facts: &Facts,
    subject: &Subject<'a>,
    lifetime: &Lifetime,
    moved: &mut Moved<'a>,
) -> (Vec<Violation>, f64) {
    let mut violations: Vec<Violation> = Vec::new();
    let mut late_ms: f64 = 0.0;
    let ends_ms = lifetime.dead_from_ms;
    let mut caught_up_ms: BTreeMap<&NodeId, Option<f64>> = BTreeMap::new();
    for observation in &subject.observations {
        let node = observation.node;
        let name = subject.name;
        let evidence = || vec![line(subject.minted), line(observation.entry)];
        match observation.alive {
            Some(false) => {
                if let Some(early_ms) =
                    lifetime.early_ms(facts, subject, node, observation.sent_ms, observation.entry.t_ms)
                {
                    if expired_by_clock(facts, subject, node, observation.entry.t_ms, early_ms) {
                        keep_longest(&mut moved.early_ms, node, early_ms);
                        continue;
                    }
                    violations.push(violation(
                        Code::RejectedBeforeExpiry,
                        format!("{name} was dead on {node} {early_ms:.0} ms before its time"),
                        evidence(),
                    ));
                }
            }
            Some(true) => {
                let over_ms = ends_ms.map_or(f64::NEG_INFINITY, |end_ms| observation.sent_ms - end_ms);
                if over_ms >= ALIVE_GRACE_MS {
                    if over_ms
                        < ALIVE_GRACE_MS + delay_by_clock_ms(facts, subject, node, observation.entry.t_ms)
                    {
                        keep_longest(&mut moved.late_ms, node, over_ms);
                        continue;
                    }
                    // The violation counts all the same, but a node that could not hear of the end is another
                    // case than one that did.
                    let end_ms = observation.sent_ms - over_ms;
                    let was_away = was_down(facts, node, end_ms, observation.sent_ms)
                        && caught_up_ms
                            .entry(node)
                            .or_insert_with(|| facts.caught_up_ms(node, end_ms))
                            .is_none_or(|t_ms| observation.sent_ms - t_ms < ALIVE_GRACE_MS);
                    let (code, end) = match subject.end {
                        EndRule::RevokedWith(_) if was_away => {
                            (Code::AcceptedAfterMissedRevocation, "its revocation")
                        }
                        EndRule::RevokedWith(_) => (Code::AcceptedAfterRevocation, "its revocation"),
                        _ => (Code::AcceptedAfterExpiry, "its time"),
                    };
                    let unheard = if was_away { ", cut off or down since" } else { "" };
                    let summary = format!("{name} was alive on {node} {over_ms:.0} ms after {end}{unheard}");
                    let mut found = violation(code, summary, evidence());
                    found.details.duration_ms = Some(over_ms);
                    found.details.is_only_late = is_slow_revocation(subject, over_ms);
                    violations.push(found);
                }
                late_ms = late_ms.max(over_ms);
            }
            None => {}
        }
    }
    (violations, late_ms)
}

/// A token is refused by its time, but a lease ends only once a worker of the server has revoked it.
fn is_slow_revocation(subject: &Subject, over_ms: f64) -> bool {
    subject.credential == Credential::Lease
        && *subject.end == EndRule::LeftAlone
        && over_ms < SLOW_REVOCATION_MS
}

/// Renewals that were refused too early or granted too late.
fn renewals<'a>(
    facts: &Facts,
    subject: &Subject<'a>,
    lifetime: &Lifetime,
    moved: &mut Moved<'a>,
) -> Vec<Violation> {
    let judge = |acted: &Acted<'a>| {
        let name = subject.name;
        let node = acted.node;
        let found = match (acted.granted, subject.end) {
            (Some(true), EndRule::RenewedUntil { max_ttl_ms }) => {
                let over_ms = acted.sent_ms - (subject.minted.t_ms + max_ttl_ms);
                let allowed_ms = ALIVE_GRACE_MS + delay_by_clock_ms(facts, subject, node, acted.entry.t_ms);
                let summary =
                    format!("{name} was renewed through {node} {over_ms:.0} ms after its maximum TTL");
                if over_ms >= allowed_ms { Some((Code::RenewedPastMaxTtl, summary)) } else { None }
            }
            (Some(false), _) => {
                let early_ms = lifetime.early_ms(facts, subject, node, acted.sent_ms, acted.entry.t_ms)?;
                if expired_by_clock(facts, subject, node, acted.entry.t_ms, early_ms) {
                    keep_longest(&mut moved.renewal_refused_ms, node, early_ms);
                    return None;
                }
                let summary =
                    format!("{name} could not be renewed through {node} {early_ms:.0} ms before it expired");
                Some((Code::RenewalRejected, summary))
            }
            _ => None,
        };
        found.map(|(code, summary)| violation(code, summary, vec![line(subject.minted), line(acted.entry)]))
    };
    subject.acts.iter().filter(|acted| acted.act == CredentialAction::Renew).filter_map(judge).collect()
}

/// A revocation that a node refused although no fault disturbed it, while the token went on working.
fn unrevoked(facts: &Facts, subject: &Subject) -> Option<Violation> {
    let is_itself = matches!(subject.end, EndRule::RevokedWith(other) if other == subject.name);
    let first = subject.acts.first()?;
    let last = subject.acts.last()?;
    let lived_on = subject.observations.iter().any(|s| s.alive == Some(true) && s.sent_ms > last.entry.t_ms);
    let is_disturbed = facts.disturbing_faults().any(|fault| {
        let over_ms = fault.over_ms().unwrap_or(f64::INFINITY) + SETTLED_AFTER_MS;
        fault.requested_ms <= last.entry.t_ms && first.sent_ms <= over_ms
    });
    let is_granted = subject.acts.iter().any(|acted| acted.granted == Some(true));
    if !is_itself || is_granted || !lived_on || is_disturbed {
        return None;
    }
    let status = last.status.map_or("no answer".to_owned(), |status| format!("status {status}"));
    let summary = format!(
        "{} could not be revoked through {}: {status}, {} times",
        subject.name,
        first.node,
        subject.acts.len()
    );
    Some(violation(Code::RevocationFailed, summary, vec![line(subject.minted), line(last.entry)]))
}

/// The nodes that were up at the end of the token, and did not clearly accept it before and reject it after.
/// If the token must have ended, a node that clearly still accepts it is evidence too.
fn without_evidence<'f>(
    facts: &'f Facts,
    subject: &Subject,
    end_ms: f64,
    must_be_dead: bool,
    moved: &Moved,
) -> BTreeSet<&'f NodeId> {
    let evident = |node: &NodeId| {
        let of_node = || subject.observations.iter().filter(move |observation| observation.node == node);
        let held = of_node().any(|s| s.alive == Some(true) && s.entry.t_ms < end_ms);
        // After a jump back, a token that was rejected can be valid again.
        let revived = if must_be_dead {
            of_node().rfind(|s| s.alive == Some(true) && s.sent_ms >= end_ms + ALIVE_GRACE_MS)
        } else {
            None
        };
        let dropped = of_node()
            .any(|s| s.alive == Some(false) && s.sent_ms >= revived.map_or(end_ms, |last| last.sent_ms));
        let kept = of_node().any(|s| {
            s.alive == Some(true)
                && s.sent_ms
                    >= end_ms + ALIVE_GRACE_MS + delay_by_clock_ms(facts, subject, node, s.entry.t_ms)
        });
        // After a few rejected logins a role is locked out, so an early end can be the last clear response.
        let ended_early =
            moved.early_ms.contains_key(node) && of_node().filter_map(|s| s.alive).next_back() == Some(false);
        held && (dropped || ended_early || must_be_dead && kept)
    };
    let nodes = facts.run.info.nodes.iter().map(|node| &node.id);
    nodes.filter(|node| !was_down(facts, node, end_ms, end_ms + ALIVE_GRACE_MS) && !evident(node)).collect()
}

/// The nodes that were up but did not clearly accept an orphan token after its parent was revoked.
fn not_seen_alive_after<'f>(facts: &'f Facts, subject: &Subject) -> BTreeSet<&'f NodeId> {
    let revoked = subject.acts.iter().find(|acted| acted.granted == Some(true));
    let from_ms = revoked.map_or(f64::INFINITY, |acted| acted.entry.t_ms);
    let evident = |node: &NodeId| {
        let of_node = subject.observations.iter().filter(|observation| observation.node == node);
        of_node
            .filter(|observation| observation.sent_ms >= from_ms)
            .any(|observation| observation.alive == Some(true))
    };
    let nodes = facts.run.info.nodes.iter().map(|node| &node.id);
    nodes.filter(|node| !was_down(facts, node, from_ms, from_ms + ALIVE_GRACE_MS) && !evident(node)).collect()
}
