//! What readers have found beside the sheet of facts, in the terms of no particular tool.

mod backup;
mod client_path;
mod machines;
mod servers;

pub use backup::*;
pub use client_path::*;
pub use machines::*;
pub use servers::*;

use crate::rules::uncertain::Uncertain;
use crate::rules::{Located, SourceLocation};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Details {
    pub observations: Vec<Observation>,
    pub options: Uncertain<ServerOptions>,
    /// The `autopilot_redundancy_zone` of each configuration that has one, if its value is known.
    pub redundancy_zones: Vec<Option<String>>,
    pub disagreements: Vec<Disagreement>,
    pub server_start_limit: Option<Located<StartLimit>>,
    pub client_start_limit: Option<Located<StartLimit>>,
    pub restarts_clients: Option<Located<bool>>,
    pub rotations: Vec<AuditRotation>,
    /// Whether the folder of an audit file has a placeholder.
    pub has_unknown_audit_folder: bool,
    pub token_ttls: TokenTtls,
    pub seal_token_end: Option<Uncertain<(TokenEnd, Vec<SourceLocation>)>>,
    pub seal_key: Option<Uncertain<KmsKey>>,
    /// What all scripts agree on.
    pub initialisation: Option<Located<Initialisation>>,
    /// Whether there are more key shares than it takes.
    pub has_spare_share: Option<Located<bool>>,
    pub database: Uncertain<Database>,
    pub backup: Backups,
    pub membership: Membership,
    /// Each with the state in which a node fails it.
    pub group_checks: Vec<(NodeState, Uncertain<GroupCheck>)>,
    pub mass_replacement: Option<MassReplacement>,
    pub balancer: Option<Uncertain<Balancer>>,
    pub clients: Vec<ClientOptions>,
    pub alerts: Uncertain<Vec<Alert>>,
}

impl Details {
    pub fn saw(&mut self, property: Property, locations: impl IntoIterator<Item = SourceLocation>) {
        self.observations.extend(locations.into_iter().map(|location| Observation::new(property, &location)));
    }
}

/// What one setting means, whichever tool makes it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Property {
    SpotMachine,
    BurstableMachine,
    LocalSsd,
    SpinningDisk,
    NetworkFileSystem,
    NodeLocalVolume,
    ClassDeletesVolumes,
    UnpinnedVersion,
    KmsBehindOneGateway,
    VersionsExpire,
    OneVersionKept,
    DeletableKey,
    LeasePerCertificate,
    UntidiedCertificates,
    ExpiringReviewerToken,
    SecretFromOwnCluster,
    UnrenewedCredentials,
    AgentExitsAfterLogin,
    RenewalWithoutReload,
    RefusedRotation,
    SealWithoutToken,
    OnlyLeaderSelected,
    NoAlertmanager,
    NoRuleFileLoaded,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Observation {
    pub property: Property,
    pub location: Uncertain<SourceLocation>,
    /// The name of the object, if its finding needs one.
    pub name: String,
    /// Sentences on what an edit of the setting does to running nodes, if it is part of a machine's
    /// definition.
    pub effect_of_edit: String,
}

impl Observation {
    pub fn new(property: Property, location: &SourceLocation) -> Self {
        Self {
            property,
            location: Uncertain::new(location.clone(), None),
            name: String::new(),
            effect_of_edit: String::new(),
        }
    }

    pub fn made_uncertain(mut self, guess: Option<&str>) -> Self {
        guess.into_iter().for_each(|guess| self.location.mark_uncertain(guess));
        self
    }
}
