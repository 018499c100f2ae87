//! `token-expiry`: tokens expire neither early nor late. The same holds for leases and secret ids, whatever
//! ends them: their time to live, the limit of their renewals, the number of their uses, or a revocation.
//!
//! The server starts to count at an unknown moment before its response arrives. So a token works too long
//! only if a request well after "response plus time to live" is accepted. It ends too early only if it is
//! rejected well before that moment.
//!
//! Only granted requests move these limits. A request without a response moves neither. A node that was cut
//! off since the last renewal may not know of it, but no node may accept an expired token.
//!
//! Wrong clocks move the end of a time to live by their difference (`facts::clocks`). They never delay a
//! revocation.

mod lifetime;
mod uses;

use super::Checked;
use crate::facts::{Facts, Skew};
use vaultquake_model::{Credential, CredentialAction, EndRule, Entry, Event, NodeId, Span};

struct TokenObservation<'a> {
    entry: &'a Entry,
    node: &'a NodeId,
    sent_ms: f64,
    alive: Option<bool>,
}

struct Acted<'a> {
    entry: &'a Entry,
    act: CredentialAction,
    node: &'a NodeId,
    sent_ms: f64,
    granted: Option<bool>,
    status: Option<u16>,
}

/// One credential, with everything that was observed of it.
struct Subject<'a> {
    minted: &'a Entry,
    /// When its creation began.
    requested_ms: f64,
    name: &'a str,
    credential: Credential,
    ttl_ms: f64,
    documented_ttl_ms: Option<f64>,
    end: &'a EndRule,
    observations: Vec<TokenObservation<'a>>,
    /// The renewals, uses and revocations of it, or of the parent whose revocation ends it.
    acts: Vec<Acted<'a>>,
}

pub fn has_data(facts: &Facts) -> bool {
    facts.events().any(|(_, event)| matches!(event, Event::Minted { .. }))
}

pub fn check(facts: &Facts) -> Checked {
    let subjects = facts.run.journal.iter().filter_map(|minted| Subject::from_entry(facts, minted));
    let checked = subjects.map(|subject| match subject.end {
        EndRule::Uses(uses) => uses::check(facts, &subject, *uses),
        _ => lifetime::check(facts, &subject),
    });
    checked.reduce(Checked::merge).unwrap_or_else(|| Checked::undecided("no token was created for this test"))
}

impl<'a> Subject<'a> {
    fn from_entry(facts: &Facts<'a>, minted: &'a Entry) -> Option<Self> {
        let Event::Minted { fault, subject: name, credential, ttl_ms, documented_ttl_ms, end } =
            &minted.event
        else {
            return None;
        };
        let acting = match end {
            EndRule::RevokedWith(other) | EndRule::Survives(other) => other,
            _ => name,
        };
        let journal: &'a [Entry] = &facts.run.journal;
        let observations = journal.iter().filter_map(|entry| match &entry.event {
            Event::Sighting { subject, node, sent_ms, alive, .. } if subject == name => {
                Some(TokenObservation { entry, node, sent_ms: *sent_ms, alive: *alive })
            }
            _ => None,
        });
        let acts = journal.iter().filter_map(|entry| match &entry.event {
            Event::Acted { subject, act, node, sent_ms, granted, status, .. } if subject == acting => {
                let act = *act;
                let sent_ms = *sent_ms;
                let granted = *granted;
                let status = *status;
                Some(Acted { entry, act, node, sent_ms, granted, status })
            }
            _ => None,
        });
        Some(Self {
            minted,
            requested_ms: facts
                .faults
                .iter()
                .find(|known| known.id == *fault)
                .map_or(minted.t_ms, |known| known.requested_ms),
            name,
            credential: *credential,
            ttl_ms: *ttl_ms,
            documented_ttl_ms: *documented_ttl_ms,
            end,
            observations: observations.collect(),
            acts: acts.collect(),
        })
    }

    /// How far wrong clocks can have moved the end of its time to live, as `node` sees it at `seen_ms`.
    fn skew(&self, facts: &Facts, node: &NodeId, seen_ms: f64) -> Skew {
        let may_renew = |acted: &&Acted| {
            acted.act == CredentialAction::Renew && acted.granted != Some(false) && acted.sent_ms <= seen_ms
        };
        let stamped_ms = self.acts.iter().rfind(may_renew).map_or(self.minted.t_ms, |acted| acted.entry.t_ms);
        facts.clocks.skew(self.requested_ms..=stamped_ms, Some(node), seen_ms)
    }

    /// `f1-token: documented TTL 1h, tested with 5s`.
    fn tested(&self) -> String {
        let span = |ms: f64| Span::from_ms(ms.max(0.0) as u64);
        let tested = span(self.ttl_ms);
        match self.documented_ttl_ms {
            Some(documented) => {
                format!("{}: documented TTL {}, tested with {tested}", self.name, span(documented))
            }
            None => format!("{}: TTL not documented, tested with {tested}", self.name),
        }
    }
}

/// Whether a fault had the node down or cut off at some moment of this time.
fn was_down(facts: &Facts, node: &NodeId, from_ms: f64, to_ms: f64) -> bool {
    facts.disturbing_faults().any(|fault| fault.has_down(node, from_ms, to_ms))
}

fn names<'n>(nodes: impl IntoIterator<Item = &'n NodeId>) -> String {
    nodes.into_iter().map(NodeId::as_str).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests;
