//! `run.json`: the settings of the run and the server under test. It is written before the cluster starts.

use crate::names::names;
use crate::{FaultKind, NodeId, Phase, Product, Scenario, Span, Version};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunInfo {
    /// Version of the run folder's format.
    pub version: u32,
    /// Part of every name that the run creates: `vq-<run>-…`.
    pub run_id: String,
    pub scenario: Scenario,
    pub seed: u64,
    pub backend: String,
    pub server: Server,
    /// The version that nodes are upgraded to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub upgraded_to: Option<Server>,
    pub nodes: Vec<NodeInfo>,
    /// The wall-clock time at which the run's clock starts. It relates the server's log lines to the run.
    pub started_at: jiff::Timestamp,
    pub machine: Machine,
    /// The command that repeats the run.
    pub command: String,
    pub vaultquake: String,
    /// The known findings for this server at the time of the run.
    pub known_findings: Vec<KnownFinding>,
    /// Every setting that differs from the server's default or from the document.
    pub overrides: Vec<String>,
    /// The maximum number of runs that one command ran side by side, including this one.
    #[serde(default = "alone")]
    pub side_by_side: u16,
}

/// What provided the cluster of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BackendKind {
    Process,
    Docker,
    Attach,
}

impl BackendKind {
    /// The kind for the name in a run folder. Any other name counts as `Process`.
    pub fn from_name(name: &str) -> Self {
        match name {
            "attach" => Self::Attach,
            "docker" => Self::Docker,
            _ => Self::Process,
        }
    }

    /// Whether Vaultquake starts the nodes on this machine. Otherwise they ran before, and may run elsewhere.
    pub fn owns_nodes(self) -> bool {
        match self {
            Self::Process | Self::Docker => true,
            Self::Attach => false,
        }
    }
}

impl RunInfo {
    pub fn backend_kind(&self) -> BackendKind {
        BackendKind::from_name(&self.backend)
    }

    pub fn servers(&self) -> Servers {
        match &self.upgraded_to {
            None => Servers::One(self.server.clone()),
            Some(to) => Servers::Several(vec![self.server.clone(), to.clone()]),
        }
    }
}

/// The default for older run folders, from before runs could run side by side.
pub(crate) fn alone() -> u16 {
    1
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Server {
    pub product: String,
    pub version: String,
}

impl Server {
    /// OpenBao 2.7 moved the seals of cloud providers into plugins.
    pub fn lacks_cloud_seals(&self) -> bool {
        self.product == Product::OpenBao.name()
            && Version::parse(&self.version).is_some_and(|it| it.series() >= (2, 7))
    }

    /// Only Vault Enterprise and OpenBao 2.2 or newer let a node join without a vote.
    pub fn lacks_non_voters(&self) -> bool {
        if self.is_vault() {
            crate::enterprise_edition(&self.version).is_none()
        } else {
            Version::parse(&self.version).is_some_and(|it| it.series() < (2, 2))
        }
    }

    pub fn is_vault(&self) -> bool {
        self.product == Product::Vault.name()
    }

    /// Whether an entry in a list of known differences or findings concerns this server. `1.21` means every
    /// release of that series, and `1.21.1` only that one. The version may begin with `v`, as in a tag. An
    /// entry without an edition such as `+ent` concerns all editions.
    pub fn is_release(&self, product: &str, named: &str) -> bool {
        fn plain(version: &str) -> &str {
            version.strip_prefix('v').unwrap_or(version)
        }
        let version = plain(&self.version);
        let named = plain(named);
        let version =
            if named.contains('+') { version } else { version.split('+').next().unwrap_or(version) };
        let is_series = named.matches('.').count() == 1;
        let of_series = || version.strip_prefix(named).is_some_and(|rest| rest.starts_with('.'));
        self.product == product && (version == named || is_series && of_series())
    }
}

/// The two versions of an upgrade.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Versions {
    pub from: Server,
    pub to: Server,
}

/// The servers under test: one, or the versions that nodes had one after the other.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Servers {
    One(Server),
    Several(Vec<Server>),
}

impl Servers {
    pub fn all(&self) -> &[Server] {
        match self {
            Servers::One(server) => std::slice::from_ref(server),
            Servers::Several(servers) => servers,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeInfo {
    pub id: NodeId,
    pub api_addr: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Machine {
    pub os: String,
    pub kernel: String,
    pub cpu: String,
    pub cores: u32,
    pub memory_mib: u64,
}

/// An entry of `known-findings.yaml`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct KnownFinding {
    pub id: String,
    /// The product, such as `openbao`.
    pub server: String,
    /// The versions on which it was seen. `1.21` means every release of that series.
    pub versions: Vec<String>,
    pub invariant: String,
    /// The code that a violation must have.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
    /// The text that its summary must contain.
    #[serde(rename = "match", skip_serializing_if = "Option::is_none")]
    pub matches: Option<String>,
    /// The reason, if it is an entry of `--accept`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub accepted_for: Option<String>,
    /// The command that reproduces it.
    pub command: String,
    /// The names of the scenarios in which an `always` finding must be seen.
    #[serde(default)]
    pub scenarios: Vec<String>,
    /// Whether the entry is wrong when the finding is not seen.
    pub always: bool,
    #[serde(flatten)]
    pub when: FindingConditions,
    #[serde(flatten)]
    pub bounds: FindingBounds,
}

/// How large a known finding is. What is larger is another problem. A bound that is not set allows anything.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct FindingBounds {
    /// The only fields of a response that may be wrong.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<String>,
    /// The number of violations in one run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_most: Option<u32>,
    /// How long one violation may last.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lasts_at_most: Option<Span>,
}

/// The circumstances under which a finding excuses a violation. A circumstance that is not set may be
/// anything.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct FindingConditions {
    /// One of these faults was active.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub during: Vec<FaultKind>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub phase: Option<Phase>,
    /// The part of the node on which the violation happened.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<NodeRoleFilter>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NodeRoleFilter {
    /// The node claimed to be the leader.
    Leader,
    Standby,
    /// The node was the target of a fault.
    Hit,
}

impl NodeRoleFilter {
    names!(Leader = "leader", Standby = "standby", Hit = "hit");
}

/// The names of the products in `--server` and in known findings.
pub const PRODUCTS: [&str; 2] = [Product::OpenBao.name(), Product::Vault.name()];

impl KnownFinding {
    /// Whether the finding names this server in any way.
    pub fn applies_to(&self, server: &Server) -> bool {
        self.concerns(server) || self.versions.iter().any(|version| server.is_only(&self.server, version))
    }

    /// Each product and version that the entry names.
    pub fn releases(&self) -> impl Iterator<Item = (&str, &str)> {
        self.versions.iter().map(|version| (self.server.as_str(), version.as_str()))
    }

    /// Whether the finding was seen on this server.
    pub fn concerns(&self, server: &Server) -> bool {
        self.versions.iter().any(|seen| server.is_release(&self.server, seen))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_series_means_its_releases_and_no_others() {
        let is = |version: &str, named: &str| {
            Server { product: "vault".into(), version: version.into() }.is_release("vault", named)
        };
        assert!(is("1.21.1", "1.21") && is("1.21.0-beta1", "1.21") && is("2.7.2", "v2.7.2"));
        assert!(!is("1.210.1", "1.21") && !is("2.7.20", "2.7.2") && !is("1.2.1", "1.21"));
    }
}
