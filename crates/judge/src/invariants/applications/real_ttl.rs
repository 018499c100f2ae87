//! The TTLs in production, to which findings with the short TTLs of a run are projected.

use super::life::Life;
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

/// Such as `your token TTL of 1h`.
impl fmt::Display for RealTtl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let whose = if self.is_stated { "your" } else { "an assumed" };
        write!(f, "{whose} {} TTL of {}", self.kind.name(), self.ttl)
    }
}
