//! Every mutant: what it does, in which run, and which checkers must report it.

use crate::audit::Line;
use crate::certificates::Shows;
use crate::request::Asked;
use crate::state::{Answer, State};
use futures_util::future::BoxFuture;
use std::sync::Arc;
use vaultquake_model::ACTIONS_ROW;

/// Handles a request instead of the proxy.
pub type Play = fn(Asked, Arc<State>) -> BoxFuture<'static, Answer>;

pub struct Mutant {
    pub name: &'static str,
    /// The scenario in `tests/mutants/scenarios/`.
    pub scenario: &'static str,
    pub does: &'static str,
    /// The checkers that must report it. Empty for legal behaviour.
    pub caught_by: &'static [&'static str],
    /// The checkers that may report it, because it sometimes breaks their promise too.
    pub maybe_by: &'static [&'static str],
    pub play: Play,
    /// Changes the lines of audit files.
    pub audit: Option<Line>,
    /// The certificates that its proxies show, for runs that replace those of nodes.
    pub shows: Option<Shows>,
}

impl Mutant {
    pub fn is_legal(&self) -> bool {
        self.caught_by.is_empty()
    }
}

macro_rules! mutant {
    ($name:literal, $scenario:literal, $play:expr, $does:literal, $caught_by:expr, $maybe_by:expr) => {
        Mutant {
            name: $name,
            scenario: $scenario,
            does: $does,
            caught_by: &$caught_by,
            maybe_by: &$maybe_by,
            play: |asked, ctx| Box::pin($play(asked, ctx)),
            audit: None,
            shows: None,
        }
    };
    ($name:literal, audit $line:path, $does:literal, $caught_by:expr) => {
        Mutant {
            name: $name,
            scenario: "audited",
            does: $does,
            caught_by: &$caught_by,
            maybe_by: &[],
            play: |asked, ctx| Box::pin(crate::bugs::legal::clean(asked, ctx)),
            audit: Some($line),
            shows: None,
        }
    };
    ($name:literal, shows $shows:path, $play:expr, $does:literal, $caught_by:expr) => {
        Mutant {
            name: $name,
            scenario: "certified",
            does: $does,
            caught_by: &$caught_by,
            maybe_by: &[],
            play: |asked, ctx| Box::pin($play(asked, ctx)),
            audit: None,
            shows: Some($shows),
        }
    };
}

// After the macro, because these modules use it.
mod changes;
mod content;
mod damage;
mod engines;
mod kv1;
mod leases;
mod operations;
mod secrets;
mod standbys;
mod under_faults;

/// All mutants, in the order of the table.
pub fn mutants() -> impl Iterator<Item = &'static Mutant> {
    let of_secrets =
        secrets::MUTANTS.iter().chain(standbys::MUTANTS).chain(kv1::MUTANTS).chain(content::MUTANTS);
    let undisturbed = of_secrets.chain(engines::MUTANTS).chain(leases::MUTANTS).chain(changes::MUTANTS);
    undisturbed.chain(under_faults::MUTANTS).chain(operations::MUTANTS).chain(damage::MUTANTS)
}

const ERRORS: &str = "errors-explained";
const STABLE: &str = "cluster-stable";
const LOST: &str = "no-lost-writes";
const ORDER: &str = "linearizable";
const GENUINE: &str = "responses-genuine";
const SESSION: &str = "session";
const CAS: &str = "cas-exclusive";
const LEADER: &str = "single-leader";
const AGREE: &str = "node-agreement";
const SEALED: &str = "sealed-silent";
const EXPIRY: &str = "token-expiry";
const AUDIT: &str = "audit-complete";
const PLAIN: &str = "no-plaintext";
const TRANSIT: &str = "transit-decrypts";
const PKI: &str = "pki-valid";
const TENANTS: &str = "isolation";
const LEASES: &str = "lease-expiry";
const MINORITY: &str = "minority-silent";
const NOTHING: &str = "audit-or-nothing";
const SNAPSHOT: &str = "snapshot-equal";
const SERVED: &str = "served-through-every-node";
const NEWEST: &str = "lost-only-newest";
const RENEWED: &str = "renewal-unnoticed";
const EXPIRED: &str = "expired-refused";
const RETIRED: &str = "retired-refused";
const STORM: &str = "storm-over";
const SETTINGS: &str = "settings-kept";
const CLIENTS: &str = "clients-recover";
const SOUND: &str = "server-sound";
const LEAK: &str = "no-leak";
const ACTIONS: &str = ACTIONS_ROW;
