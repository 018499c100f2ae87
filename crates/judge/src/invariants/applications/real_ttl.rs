//! The TTLs in production, to which findings with the short TTLs of a run are projected.

use super::life::{Credential, End, Life};
use crate::facts::seconds;
use std::fmt;
use vaultquake_model::{HeldKind, RealTtls, Span};

const ASSUMED_LEASE: Span = Span::from_secs(3600);

#[derive(Clone, Copy)]
pub struct RealTtl {
    pub kind: HeldKind,
    pub ttl: Span,
    pub is_stated: bool,
}

impl RealTtl {
    /// What the user has stated, or else what the blueprint has.
    pub fn of(life: &Life, kind: HeldKind) -> Self {
        let stated = life.spec.map(|spec| spec.real_ttls.clone()).unwrap_or_default();
        let blueprint = &life.facts.run.info.scenario.blueprint;
        let (stated, assumed) = match kind {
            HeldKind::Token => (stated.token, blueprint.approle.token_ttl),
            HeldKind::Lease => {
                (stated.lease, blueprint.database().map_or(ASSUMED_LEASE, |(_, engine)| engine.default_ttl))
            }
            HeldKind::Certificate => (stated.certificate, RealTtls::ASSUMED_CERTIFICATE),
        };
        Self { kind, ttl: stated.unwrap_or(assumed), is_stated: stated.is_some() }
    }
}

/// Says so if the credential expired only because the application renews at a fixed interval, which is too
/// long for the TTL of this run and short enough for the real one.
pub fn slow_renewal(life: &Life, held: &Credential) -> Option<String> {
    life.spec?;
    if held.end != End::Expired || held.ends_with_token {
        return None;
    }
    let from_ms = held.last_entry().t_ms;
    let mut later = life.requests_in(&(from_ms..life.end_ms()));
    let attempt = later.find(|it| it.request.renews == Some(held.issued.number))?;
    let interval_ms = attempt.sent_ms - from_ms;
    let real = RealTtl::of(life, held.issued.kind);
    let can_be_in_time = life
        .credentials
        .iter()
        .any(|it| it.issued.source == held.issued.source && it.first_upkeep_ms().is_some());
    if can_be_in_time || attempt.sent_ms < held.end_ms || interval_ms >= real.ttl.as_ms() {
        return None;
    }
    let key = match held.issued.kind {
        HeldKind::Token if held.is_given() => "token_period",
        HeldKind::Token => "token_ttl",
        HeldKind::Lease | HeldKind::Certificate => "lease_ttl",
    };
    Some(format!(
        "tried to renew its {} after {}. That is in time for {real}, but too late for this run's TTL \
         of {} s. Shorten its interval, or raise `{key}`",
        held.name(),
        seconds(interval_ms),
        held.issued.ttl_s
    ))
}

/// Such as `your token TTL of 1h`.
impl fmt::Display for RealTtl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let whose = if self.is_stated { "your" } else { "an assumed" };
        write!(f, "{whose} {} TTL of {}", self.kind.name(), self.ttl)
    }
}
