//! One deployment, as its files describe it.

use crate::intake::lists::push_new;
use crate::intake::{
    AuditDevice, BalancerProgram, Code, Event, Facts, FileRole, Finding, Located, OperationNotes, Role,
    Source, SourceLocation,
};
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use vaultquake_model::rehearsal::UpgradeMethod;
use vaultquake_model::rehearsal::platform::{HelmInstall, Platform};
use vaultquake_model::{FileDifference, ServerConfig, Span};

#[derive(Clone)]
pub struct Deployment {
    /// Such as `prod`. It tells the environments of one folder apart.
    pub name: String,
    /// Other names that its path suggests, such as `production`.
    pub aliases: Vec<String>,
    /// What it was found through, such as `a Helm release`.
    pub deployed_by: &'static str,
    pub location: SourceLocation,
    /// Whether it is the example or the test of a module or a role.
    pub is_example: bool,
    pub is_on_kubernetes: bool,
    pub platform: Platform,
    /// One for each service or workload with servers.
    pub images: Vec<crate::intake::ServerImage>,
    /// Present for a release of an official chart whose values are all among the files.
    pub helm_install: Option<HelmInstall>,
    /// The fields that its platform does not change in place.
    pub immutable_fields: BTreeMap<crate::intake::ImmutableField, Located<String>>,
    /// Only [`crate::intake::survey_upgraded`] looks for them.
    pub upgrade_hazards: Vec<crate::intake::UpgradeHazard>,
    /// What its deployer installs, whatever a statement or a record says.
    pub version_in_files: crate::intake::Fact<String>,
    /// Every file that was taken, with what it was taken for.
    pub files: Vec<TakenFile>,
    /// Files that belong to it and could not be used.
    pub unread: Vec<UnreadFile>,
    pub not_understood: Vec<MentioningFile>,
    /// Sentences about details that change no fact.
    pub assumptions: Vec<String>,
    pub facts: Facts,
    pub findings: Vec<Finding>,
    pub server: ServerSetup,
    pub balancer: Option<Balancer>,
    pub clients: Vec<Client>,
    pub rules: Option<Rules>,
    pub operations: Operations,
    pub audit_logs: Vec<PathBuf>,
    /// The snapshots have no particular order.
    pub snapshots: Vec<PathBuf>,
    pub keys: Option<PathBuf>,
    pub promises: Promises,
    pub twin: TwinSources,
    pub running: Option<crate::intake::running::Record>,
}

impl Deployment {
    pub fn upgrade_method(&self) -> UpgradeMethod {
        self.twin.upgrade_by.unwrap_or(match &self.operations.notes.replacing_group {
            _ if self.is_on_kubernetes => UpgradeMethod::Pods,
            Some(_) if self.facts.voter_count() >= 3 => UpgradeMethod::Replacement,
            _ => UpgradeMethod::InPlace,
        })
    }

    pub fn is_enterprise(&self) -> bool {
        self.facts.is_enterprise()
            || self.version_in_files.value().is_some_and(|version| version.contains("+ent"))
    }

    /// Whether a supervisor starts a client again that has exited.
    pub fn restarts_clients(&self) -> bool {
        self.operations.restarts_clients.as_ref().is_some_and(|restarts| restarts.value)
    }

    pub fn findings_of(&self, code: Code) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(move |finding| finding.code == code)
    }

    pub(crate) fn run_rules(&mut self) {
        let Self { facts, operations, running, findings, .. } = self;
        crate::rules::check(facts, &operations.details, running.as_ref(), findings);
    }

    pub(crate) fn take(&mut self, path: &Path, taken_for: FileRole) {
        push_new(&mut self.files, TakenFile::new(path, taken_for));
    }

    pub(crate) fn leave(&mut self, path: &Path, reason: &str) {
        self.unread.push(UnreadFile { path: path.to_owned(), reason: reason.to_owned() });
    }

    /// The files that were taken, or named with the reason why not.
    pub(crate) fn listed_paths(&self) -> impl Iterator<Item = &PathBuf> {
        self.files.iter().map(|file| &file.path).chain(self.unread.iter().map(|file| &file.path))
    }
}

/// A file that mentions the server, and that no reader understood.
#[derive(Clone, Debug, PartialEq, Serialize, JsonSchema)]
pub struct MentioningFile {
    pub path: PathBuf,
    /// Such as `a NixOS module`.
    pub kind: &'static str,
}

#[derive(Clone, Debug, PartialEq, Serialize, JsonSchema)]
pub struct TakenFile {
    pub path: PathBuf,
    /// Such as `server configuration` or `backup schedule`.
    #[schemars(with = "String")]
    pub taken_for: FileRole,
}

impl TakenFile {
    pub(crate) fn new(path: &Path, taken_for: FileRole) -> Self {
        Self { path: path.to_owned(), taken_for }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, JsonSchema)]
pub struct UnreadFile {
    pub path: PathBuf,
    /// The cause, and a way out.
    #[serde(rename = "why")]
    pub reason: String,
}

impl UnreadFile {
    pub(crate) const AFTER_A_CONTRADICTION: &'static str =
        "; correct one of them, or list this file under `reviewed`";

    /// What this file gives and what overrules it, if that is why it was not used.
    pub fn contradiction(&self) -> Option<&str> {
        self.reason.strip_suffix(Self::AFTER_A_CONTRADICTION)
    }
}

/// What `vaultquake.yaml` says for the twin of its cluster.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TwinSources {
    pub cluster_name: Option<String>,
    pub unseal_takes: Option<Span>,
    pub sites: Option<Located<vaultquake_model::StatedSites>>,
    pub upgrade_by: Option<UpgradeMethod>,
    /// Whether the files run with replaced addresses and paths.
    pub rewrite: Option<bool>,
    /// Further files and folders of the deployment, and its record.
    pub files: Vec<Located<PathBuf>>,
    pub blueprint: Option<Located<PathBuf>>,
    pub snapshot: Option<Located<PathBuf>>,
    pub keys: Option<Located<PathBuf>>,
    pub seal_file: Option<Located<PathBuf>>,
    pub plugins: Option<Located<PathBuf>>,
    pub audit_logs: Vec<Located<PathBuf>>,
}

#[derive(Clone)]
pub struct ServerSetup {
    /// The files of each node that has its own, in the order in which it reads them.
    pub configurations: Vec<Vec<Source>>,
    /// What the drills give the nodes. Those without an entry get a copy of the first.
    pub hosts: Vec<crate::intake::ServerHost>,
    /// What `run --config` makes of the first node's.
    pub config: ServerConfig,
    /// The stanzas `storage` and `seal`.
    pub storage_location: SourceLocation,
    pub seal_location: Option<SourceLocation>,
}

#[derive(Clone)]
pub struct Balancer {
    pub program: BalancerProgram,
    pub source: Source,
    /// The value for `section` in a scenario, if the file needs one.
    pub section: Option<String>,
    /// The number of servers that it lists. `None` if it finds them itself.
    pub servers: Option<u8>,
    /// The longest time that its checks need to drop a dead leader and to take the new one.
    pub switch_time: Span,
    /// The shortest time after which a health check gives up.
    pub check_timeout: Option<Span>,
    /// Its health check, or else its first server.
    pub location: SourceLocation,
}

/// An Agent or a Proxy.
#[derive(Clone)]
pub struct Client {
    /// Fit for a scenario's `id`, and unique in the deployment.
    pub id: String,
    pub is_proxy: bool,
    pub source: Source,
    pub files: ClientFiles,
    /// Whether applications send requests to it.
    pub has_listener: bool,
    /// Whether its address is that of one node, although there are several.
    pub is_pinned_to_node: bool,
    /// The AppRole with which it logs in, if a file has it.
    pub role: Option<Role>,
    /// The length of an outage after which its options make it exit, with the place of the option.
    pub exits_after: Option<Located<Span>>,
}

impl Client {
    /// The client as the subject of a sentence.
    pub fn name(&self) -> String {
        format!("The {} `{}`", if self.is_proxy { "Proxy" } else { "Agent" }, self.id)
    }
}

/// What the other files show about a client.
#[derive(Clone, Default)]
pub struct ClientFiles {
    /// The templates by their `source`.
    pub templates: BTreeMap<String, Source>,
    /// All policies of its role, or none.
    pub policies: Vec<Source>,
    pub mounts: BTreeMap<String, String>,
    pub pki_roles: BTreeMap<String, BTreeMap<String, String>>,
    pub token_num_uses: Option<u32>,
    pub is_restarted: bool,
    /// Where they disagree with its own file. Each is a clause that follows its name.
    pub uncertainties: Vec<String>,
}

#[derive(Clone, Default)]
pub struct Rules {
    pub sources: Vec<Source>,
    /// One file with all groups, without annotations.
    pub for_drills: String,
    /// The labels that the rules expect on the servers' series, such as `job`.
    pub labels: BTreeMap<String, String>,
    /// Each alert of the drills with its `for`.
    pub alerts: Vec<Located<(String, Span)>>,
    /// The names of the alerts that page nobody for an outage.
    pub left_out: Vec<String>,
    pub scrape: Option<Scrape>,
    /// How the rules and the jobs of the drills differ from the given ones.
    pub differences: Vec<FileDifference>,
}

/// The jobs with which Prometheus scrapes the cluster.
#[derive(Clone)]
pub struct Scrape {
    /// The place of the first job.
    pub location: SourceLocation,
    /// A file for `alerts.scrape`, without secrets.
    pub for_drills: String,
    pub renames_metrics: bool,
}

/// What scripts, units and Terraform files say of how the deployment is run.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Operations {
    /// `None` if no file shows them: Vault's are enabled through the API.
    pub(crate) audit_devices: Option<Vec<Located<AuditDevice>>>,
    /// Whether a supervisor starts an Agent or a Proxy again that has exited.
    pub restarts_clients: Option<Located<bool>>,
    /// `synchronous_commit` of the PostgreSQL that is the storage.
    pub synchronous_commit: Option<Located<bool>>,
    pub roles: Vec<Role>,
    pub upkeep: crate::intake::Upkeep,
    pub notes: OperationNotes,
    /// What the rules get beside the facts.
    pub(crate) details: crate::rules::details::Details,
}

/// What the team promises and expects.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Promises {
    pub slo_percent: Option<f64>,
    /// The file of Sloth or OpenSLO from which it comes, if any.
    pub slo_file: Option<PathBuf>,
    /// The limits by the name of a percentile.
    pub read_latency: BTreeMap<String, Span>,
    /// The longest outage that one event may cause.
    pub failover: Option<Span>,
    /// The longest time for a restore from the backup.
    pub rto: Option<Span>,
    pub rpo: Option<Span>,
    /// From a page until a person has repaired what does not recover by itself.
    pub time_to_respond: Option<Span>,
    pub events_per_month: BTreeMap<Event, f64>,
}

impl Promises {
    pub const PERCENTILES: [&str; 4] = ["p50", "p90", "p95", "p99"];
}
