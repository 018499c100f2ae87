//! The facts of a deployment, each with how it is known. Readers fill them, and drills, rules and the
//! forecast use them.
//!
//! "There is none" is a value like any other. Files that are silent leave a fact unknown.

mod audit;
mod fact;
mod name;
mod route;
mod safeguard;
mod sheet;

pub use audit::{AuditDevice, may_share_a_disk, share_a_folder};
pub use fact::Fact;
pub use name::FactName;
pub use route::{BalancerProgram, CheckProtocol, HealthCheck, LeaderService, Pods, Route};
pub use safeguard::{Safeguard, Safeguards};
pub use sheet::{Basis, SheetRow, guess_about, open_questions};

use crate::rules::Located;
use vaultquake_model::{Product, Span};

/// The number of leases at which the servers begin to warn.
pub const LEASES_MAX: f64 = 256_000.0;
/// The seal of a server that has no `seal` stanza.
pub const SHAMIR: &str = "shamir";

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Facts {
    pub product: Fact<Product>,
    /// Such as `1.21.4` or `1.17.3+ent`.
    pub version: Fact<String>,
    /// Whether an image or a package is that of Vault Enterprise. It counts while there is no version.
    pub names_enterprise: bool,
    pub nodes: Fact<u8>,
    /// How many of the nodes do not vote in Raft.
    pub non_voters: Fact<u8>,
    /// The number of zones over which the nodes are spread evenly.
    pub zones: Fact<u8>,
    /// The type of the `storage` stanza.
    pub storage: Fact<String>,
    /// The type of the `seal` stanza, or `shamir`.
    pub seal: Fact<String>,
    pub configuration: Fact<Configuration>,
    /// The exceptions from [`Configuration::Defaults`] that a running server reports.
    pub reported_options: Option<crate::rules::running::options::Options>,
    pub unseal: Fact<Unsealer>,
    /// Whether a supervisor starts a server again that has exited.
    pub restarts: Fact<bool>,
    pub route: Fact<Route>,
    /// What [`Route::Leader`] means, if the files have such a service of Kubernetes.
    pub leader_service: Option<LeaderService>,
    /// Present if the servers run on Kubernetes.
    pub pods: Option<Pods>,
    pub audit: Fact<Vec<Located<AuditDevice>>>,
    pub backup: Fact<Backup>,
    pub monitoring: Fact<Monitoring>,
    /// They decide what a total loss leaves, and are no open questions of the SLO.
    pub safeguards: Safeguards,
}

/// Where the server's other options come from, such as its timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Configuration {
    Files,
    Defaults,
}

/// Who unseals a node after it has started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unsealer {
    /// The node itself, through its `seal` stanza.
    Seal,
    /// A unit, a sidecar or an operator that holds key shares, and that no person has to start.
    Program,
    People,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Backup {
    None,
    /// With the longest time between two backups.
    Every(Span),
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Monitoring {
    None,
    /// Alert rules of Prometheus, which run in the drills.
    Rules,
    /// Another system, which pages somebody once an outage has lasted this long.
    PagesAfter(Span),
}

impl Facts {
    /// Merges two sets of facts. For each fact, the value that is better known wins.
    pub fn or(self, other: Self) -> Self {
        let product = self.product.clone().or(other.product.clone());
        let if_of_product = |version, claimed: Fact<Product>| {
            if claimed.value().is_none() || claimed.value() == product.value() {
                version
            } else {
                Fact::Unknown
            }
        };
        Self {
            version: if_of_product(self.version, self.product)
                .or(if_of_product(other.version, other.product)),
            product,
            names_enterprise: self.names_enterprise || other.names_enterprise,
            nodes: self.nodes.or(other.nodes),
            non_voters: self.non_voters.or(other.non_voters),
            zones: self.zones.or(other.zones),
            storage: self.storage.or(other.storage),
            seal: self.seal.or(other.seal),
            configuration: self.configuration.or(other.configuration),
            reported_options: self.reported_options.or(other.reported_options),
            unseal: self.unseal.or(other.unseal),
            restarts: self.restarts.or(other.restarts),
            route: self.route.or(other.route),
            leader_service: self.leader_service.or(other.leader_service),
            pods: self.pods.or(other.pods),
            audit: match (self.audit, other.audit.value()) {
                // A statement that confirms the devices keeps what the files show of their folders.
                (Fact::Stated(devices, location), Some(found))
                    if audit::sorted_names(&devices) == audit::sorted_names(found) =>
                {
                    Fact::Stated(found.clone(), location)
                }
                (devices, _) => devices.or(other.audit),
            },
            backup: self.backup.or(other.backup),
            monitoring: self.monitoring.or(other.monitoring),
            safeguards: self.safeguards.or(other.safeguards),
        }
    }

    pub fn is_enterprise(&self) -> bool {
        match self.version.value() {
            Some(version) => version.contains("ent"),
            None => self.names_enterprise && self.product.value() == Some(&Product::Vault),
        }
    }

    /// Whether another cluster holds the key of the seal.
    pub fn has_transit_seal(&self) -> bool {
        self.seal.value().is_some_and(|seal| seal == "transit")
    }

    /// The storage that the drills are chosen for.
    pub fn storage_type(&self) -> &str {
        self.storage.value().map_or("raft", String::as_str)
    }

    /// The number of nodes in the drills.
    pub fn node_count(&self) -> u8 {
        self.nodes.value().copied().unwrap_or(1)
    }

    /// The first node always votes, and only Raft has non-voters.
    pub fn non_voter_count(&self) -> u8 {
        if self.storage_type() != "raft" {
            return 0;
        }
        self.non_voters.value().copied().unwrap_or(0).min(self.node_count().saturating_sub(1))
    }

    /// The nodes that may lead.
    pub fn voter_count(&self) -> u8 {
        self.node_count() - self.non_voter_count()
    }

    /// Such as `3 nodes`, or `3 voters and 2 non-voters`.
    pub fn describe_nodes(&self) -> String {
        vaultquake_model::describe_nodes(self.node_count(), self.non_voter_count())
    }

    /// Whether a standby without a leader may answer `sys/health` with 474, as it does since Vault 1.19.
    pub fn may_report_lost_leader(&self) -> bool {
        let version = self.version.value().and_then(|text| vaultquake_model::Version::parse(text));
        self.nodes.value() != Some(&1)
            && self.product.value() != Some(&Product::OpenBao)
            && version.is_none_or(|version| version.series() >= (1, 19))
    }

    /// Without non-voters, whose loss costs no quorum.
    pub fn nodes_in_largest_zone(&self) -> Option<u8> {
        Some(self.voter_count().div_ceil((*self.zones.value()?).max(1)))
    }

    pub fn keeps_data_on_nodes(&self) -> bool {
        matches!(self.storage_type(), "raft" | "file" | "pebbledb" | "inmem")
    }
}
