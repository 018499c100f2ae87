//! Credentials that end with their last use, whichever nodes the uses go through.
//!
//! One use too many is proof. A use without a clear response may have counted or not. So it can explain a
//! refusal, but it never proves a use too many.

use super::{Subject, names, was_down};
use crate::facts::Facts;
use crate::invariants::{Checked, line, violation};
use std::collections::BTreeSet;
use vaultquake_model::{Credential, NodeId, Verdict, ViolationCode as Code};

/// A token with limited uses lives this much longer than the time in which it is used.
const SPARE_LIFE_MS: f64 = 60_000.0;

pub fn check(facts: &Facts, subject: &Subject, uses: u32) -> Checked {
    let Subject { name, acts, .. } = subject;
    let what = match subject.credential {
        Credential::LimitedSecretId => "logins",
        _ => "uses",
    };
    let mut violations = Vec::new();
    let mut granted = 0;
    let mut unclear = 0;
    let mut refused = 0;
    let mut may_have_expired = false;
    for acted in acts {
        let node = acted.node;
        let evidence = || vec![line(subject.minted), line(acted.entry)];
        match acted.granted {
            Some(true) => {
                granted += 1;
                if granted > uses {
                    let summary =
                        format!("{name} allows {uses} {what}, but {node} granted one more ({granted})");
                    violations.push(violation(Code::TooManyUses, summary, evidence()));
                }
            }
            Some(false) => {
                refused += 1;
                let unheard = was_down(facts, node, subject.minted.t_ms, acted.entry.t_ms);
                if granted + unclear < uses && !unheard {
                    let early_ms = subject.skew(facts, node, acted.entry.t_ms).early_ms;
                    let left_ms = subject.requested_ms + subject.ttl_ms + SPARE_LIFE_MS - acted.entry.t_ms;
                    if subject.credential == Credential::LimitedToken && early_ms > left_ms.max(0.0) {
                        may_have_expired = true;
                        continue;
                    }
                    let summary =
                        format!("{name} allows {uses} {what}, but {node} rejected it after {granted}");
                    violations.push(violation(Code::TooFewUses, summary, evidence()));
                }
            }
            None => unclear += 1,
        }
    }
    let refusing: BTreeSet<_> =
        acts.iter().filter(|acted| acted.granted == Some(false)).map(|acted| acted.node).collect();
    let last_ms = acts.last().map_or(subject.minted.t_ms, |acted| acted.entry.t_ms);
    let unseen: Vec<&NodeId> = facts
        .run
        .info
        .nodes
        .iter()
        .map(|node| &node.id)
        .filter(|node| !refusing.contains(node) && !was_down(facts, node, last_ms, last_ms))
        .collect();
    let mut note =
        format!("{name}: for {uses} {what}, {granted} granted, {refused} rejected, {unclear} unclear");
    if !unseen.is_empty() {
        note += &format!(", not rejected in the end by {}", names(unseen.iter().copied()));
    }
    if may_have_expired {
        note += ", but a wrong clock may have ended it before its last use";
    }
    let is_enough = granted > 0 && !may_have_expired && unseen.is_empty();
    let coverage = if is_enough { Verdict::Pass } else { Verdict::Inconclusive };
    let checked = u64::from(granted + refused);
    Checked { checked, coverage, note, violations }
}
