//! The facts as rows that a person can read, each with the line of `vaultquake.yaml` that would state it.

use super::audit::{may_share_a_disk, sorted_names};
use super::fact::Fact;
use super::name::FactName;
use super::route::{CheckProtocol, HealthCheck, Route};
use super::{Backup, Configuration, Facts, Monitoring, Unsealer};
use crate::rules::{AuditDevice, BalancerProgram, Located, SourceLocation};
use schemars::JsonSchema;
use serde::Serialize;

const NEVER: &str = "never";

#[derive(Clone, Debug, PartialEq, Serialize, JsonSchema)]
pub struct SheetRow {
    pub fact: FactName,
    pub basis: Basis,
    /// In words. Null if it is unknown.
    pub value: Option<String>,
    /// The line of `vaultquake.yaml` that states this value.
    pub statement: Option<String>,
    /// Where it was stated or read.
    #[serde(rename = "place")]
    pub location: Option<SourceLocation>,
    /// Why it was guessed.
    pub reason: Option<String>,
    /// Null unless the verdict rests on this fact, and it is guessed or unknown.
    pub question: Option<&'static str>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Basis {
    Stated,
    Read,
    Guessed,
    Unknown,
}

impl SheetRow {
    /// Its value as a clause, such as `the storage is raft`.
    pub fn as_clause(&self) -> Option<String> {
        let subject = match self.fact {
            FactName::Backup if self.value.as_deref() == Some(NEVER) => {
                return Some("no backup is made".to_owned());
            }
            FactName::Nodes => "the number of servers is",
            FactName::Zones => "the number of zones is",
            FactName::Configuration if self.statement.as_deref() == Some("config: files") => {
                return Some("the servers run with the configuration that was found".to_owned());
            }
            FactName::Configuration => return Some("the servers run with default options".to_owned()),
            FactName::Unseal => "the servers are unsealed",
            FactName::Restarts => "a crashed server is restarted",
            FactName::Route => "clients connect",
            FactName::Audit => "the audit devices are",
            FactName::Backup => "the store is backed up",
            FactName::Monitoring => "outages are reported by",
            other => &format!("the {} is", other.describe().label),
        };
        Some(format!("{subject} {}", self.value.as_ref()?))
    }

    /// Such as `read at vault.hcl:3`.
    pub fn source(&self) -> String {
        match (&self.location, &self.reason) {
            (Some(location), _) if self.basis == Basis::Stated => format!("stated at {location}"),
            (Some(location), _) => format!("read at {location}"),
            (None, Some(reason)) => format!("guessed, because {reason}"),
            (None, None) => "unknown".to_owned(),
        }
    }
}

/// The value of a fact as a clause, if it is a guess.
pub fn guess_about(name: FactName, sheet: &[SheetRow]) -> Option<String> {
    sheet.iter().find(|row| row.fact == name && row.basis == Basis::Guessed)?.as_clause()
}

/// The rows with a question. The product and the version share one.
pub fn open_questions(sheet: &[SheetRow]) -> Vec<&SheetRow> {
    let mut open: Vec<_> = sheet.iter().filter(|row| row.question.is_some()).collect();
    open.dedup_by_key(|row| row.question);
    open
}

struct Written {
    description: String,
    yaml: String,
}

fn written(description: impl Into<String>, yaml: impl Into<String>) -> Written {
    Written { description: description.into(), yaml: yaml.into() }
}

fn plain(value: &impl ToString) -> Written {
    written(value.to_string(), value.to_string())
}

impl Facts {
    pub fn sheet(&self) -> Vec<SheetRow> {
        let server = format!(
            "{}@{}",
            self.product.value().map_or("PRODUCT", |product| product.name()),
            self.version.value().map_or("VERSION", String::as_str)
        );
        vec![
            self.row(FactName::Product, &self.product, |product| written(product.name(), &server)),
            self.row(FactName::Version, &self.version, |version| written(version, &server)),
            self.row(FactName::Nodes, &self.nodes, |count| match self.non_voter_count() {
                0 => plain(count),
                _ => written(format!("{count} ({})", self.describe_nodes()), count.to_string()),
            }),
            self.row(FactName::Zones, &self.zones, plain),
            self.row(FactName::Storage, &self.storage, plain),
            self.row(FactName::Seal, &self.seal, plain),
            self.row(FactName::Configuration, &self.configuration, |origin| match origin {
                Configuration::Files => written("those of your files", "files"),
                Configuration::Defaults if self.reported_options.is_some() => {
                    written("those that the cluster reports, and otherwise the defaults", "defaults")
                }
                Configuration::Defaults => written("the server's defaults", "defaults"),
            }),
            self.row(FactName::Unseal, &self.unseal, |unsealer| match unsealer {
                Unsealer::Seal => written("by the seal", "seal"),
                Unsealer::Program => written("by a program with key shares", "program"),
                Unsealer::People => written("by people with key shares", "people"),
            }),
            self.row(FactName::Restarts, &self.restarts, |restarts| {
                written(if *restarts { "by a supervisor" } else { "only by hand" }, restarts.to_string())
            }),
            self.row(FactName::Route, &self.route, route),
            self.row(FactName::Audit, &self.audit, |devices| audit(devices)),
            self.row(FactName::Backup, &self.backup, |backup| match backup {
                Backup::None => plain(&NEVER),
                Backup::Every(interval) => written(format!("every {interval}"), interval.to_string()),
            }),
            self.row(FactName::Monitoring, &self.monitoring, |monitoring| match monitoring {
                Monitoring::None => written("nothing", "none"),
                Monitoring::Rules => written("your alert rules", "rules"),
                Monitoring::PagesAfter(wait) => {
                    written(format!("pages after {wait}"), format!("{{ pages_after: {wait} }}"))
                }
            }),
        ]
    }

    fn question(&self, name: FactName) -> Option<&'static str> {
        Some(match name {
            FactName::Unseal if self.has_transit_seal() => {
                "Does the transit server run apart from this cluster and come back by itself (`seal`), or \
                 does it need `people`?"
            }
            // The question about the seal settles this one too.
            FactName::Unseal if self.unseal.value() == Some(&Unsealer::Seal) => return None,
            FactName::Audit if self.audit.value().is_some_and(|devices| may_share_a_disk(devices)) => {
                "Which audit devices are enabled, if files on one disk count as one?"
            }
            _ => name.describe().question,
        })
    }

    fn row<T>(&self, name: FactName, fact: &Fact<T>, write: impl Fn(&T) -> Written) -> SheetRow {
        let described = name.describe();
        let (basis, reason) = match fact {
            Fact::Stated(..) => (Basis::Stated, None),
            Fact::Read(..) => (Basis::Read, None),
            Fact::Guessed(_, reason) => (Basis::Guessed, Some(reason.clone())),
            Fact::Unknown => (Basis::Unknown, None),
        };
        let written = fact.value().map(write);
        SheetRow {
            fact: name,
            basis,
            statement: written.as_ref().map(|written| format!("{}: {}", described.key, written.yaml)),
            value: written.map(|written| written.description),
            location: fact.location().cloned(),
            reason,
            question: if fact.is_known() { None } else { self.question(name) },
        }
    }
}

fn route(route: &Route) -> Written {
    match route {
        Route::Direct => written("directly, without a balancer", "direct"),
        Route::Leader => written("through a service that follows the leader", "leader"),
        Route::Program(BalancerProgram::Haproxy) => written("through HAProxy", "haproxy"),
        Route::Program(BalancerProgram::Nginx) => written("through nginx", "nginx"),
        Route::Balanced { name, check: None } => written(
            format!("through {name}, which also sends requests to nodes that are not ready"),
            "{ check: none }",
        ),
        Route::Balanced { name, check: Some(check) } => balanced(name, check),
    }
}

fn balanced(name: &str, check: &HealthCheck) -> Written {
    let HealthCheck { path, interval, timeout, unhealthy_after, healthy_after, .. } = check;
    let statuses = check.statuses.iter().map(|range| match (range.start(), range.end()) {
        (first, last) if first == last => first.to_string(),
        (first, last) => format!("{first}-{last}"),
    });
    let statuses = statuses.collect::<Vec<_>>().join(", ");
    let request = |protocol| {
        written(
            format!("expects {statuses} from {path}"),
            format!("{protocol}, path: {}, statuses: [{statuses}]", serde_json::Value::from(path.as_str())),
        )
    };
    let Written { description, yaml } = match check.protocol {
        CheckProtocol::Tcp => written("connects", "tcp"),
        CheckProtocol::Http => request("http"),
        CheckProtocol::Https => request("https"),
    };
    let failures = vaultquake_model::counted((*unhealthy_after).into(), "failure");
    written(
        format!("through {name}, which {description} every {interval} and drops a node after {failures}"),
        format!(
            "{{ check: {yaml}, interval: {interval}, timeout: {timeout}, unhealthy_after: {unhealthy_after}, \
             healthy_after: {healthy_after}, fails_open: {}, closes_connections: {} }}",
            check.fails_open, check.closes_connections
        ),
    )
}

fn audit(devices: &[Located<AuditDevice>]) -> Written {
    let names = sorted_names(devices).join(", ");
    if devices.is_empty() { plain(&"none") } else { written(&names, format!("[{names}]")) }
}
