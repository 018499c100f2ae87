//! `collected.yaml`: what a running cluster has told. It has names, numbers and switches, and no free text of
//! the cluster.
//!
//! `None` always means unknown.

use super::history::History;
use super::options::Options;
use crate::rules::{Harm, SourceLocation};
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use vaultquake_input::{InputError, line_and_message};
use vaultquake_model::error::Result;
use vaultquake_model::{Autopilot, Span};

pub const RECORD_FILE: &str = "collected.yaml";
const HEAD: &str = "# What a running cluster has told. `vaultquake assess` takes this file in place of the \
                    cluster.\n# It has names and addresses, and no secret. `null` means unknown.\n";

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Record {
    pub kind: RecordKind,
    pub name: String,
    pub address: String,
    pub collected_at: Timestamp,
    pub product: Option<String>,
    pub version: Option<String>,
    pub storage: Option<String>,
    pub seal: Option<String>,
    pub shares: Option<Shares>,
    pub has_leader: Option<bool>,
    /// The path that has listed the members.
    pub listed_by: Option<String>,
    pub members: Vec<Member>,
    pub autopilot: Option<Autopilot>,
    pub size: Size,
    /// The leader's comes first.
    pub nodes: Vec<NodeReport>,
    pub audit: Option<Vec<AuditRecord>>,
    /// `None` also if the address is that of a node.
    pub routing: Option<Routing>,
    pub certificates: Vec<Certificate>,
    pub roles: Vec<RoleRecord>,
    pub history: Option<History>,
    /// The running members of which Prometheus gets no metrics, or its failing targets if they have other
    /// names.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unscraped: Vec<String>,
    pub unknown: Vec<Unknown>,
}

/// The shares of the unseal key, or with auto-unseal those of the recovery key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Shares {
    pub total: u8,
    pub threshold: u8,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RecordKind {
    #[default]
    Collected,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Member {
    pub id: String,
    /// Without Raft, every node counts as a voter.
    pub votes: bool,
    pub is_alive: Option<bool>,
    pub version: Option<String>,
    /// The address at which Raft looks for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Size {
    pub leases: Option<u32>,
    pub irrevocable_leases: Option<u32>,
    pub entities: Option<u32>,
    /// Secrets engines and auth methods.
    pub mounts: Option<u32>,
}

/// What one node has told of itself.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeReport {
    pub node: String,
    pub options: Option<Options>,
    /// `None` also if the options lack those of the storage.
    pub store: Option<PathBuf>,
    pub has_retry_join: Option<bool>,
    pub disks: Vec<Disk>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Disk {
    pub path: PathBuf,
    pub used_mib: u32,
    pub free_mib: u32,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AuditRecord {
    #[serde(rename = "type")]
    pub kind: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<PathBuf>,
}

/// Where new connections to the address have led.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Routing {
    pub leader: u8,
    pub standby: u8,
    pub sealed: u8,
    pub failed: u8,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Certificate {
    /// The address of a listener, or the path of a CA.
    pub of: String,
    pub issued: Timestamp,
    pub expires: Timestamp,
}

impl Certificate {
    const SOON: SignedDuration = SignedDuration::from_hours(30 * 24);
    /// No person renews a certificate this often.
    const SHORT_LIFE: SignedDuration = SignedDuration::from_hours(7 * 24);

    /// A sentence and the harm, if it is about to end. Programs renew a short-lived certificate after two
    /// thirds of its life, so until then it shows no neglect.
    pub fn ending(&self, now: Timestamp) -> Option<(String, Harm)> {
        let Self { of, issued, expires } = self;
        let left = expires.duration_since(now);
        let life = expires.duration_since(*issued);
        let is_overdue = left < life / 4;
        // Nobody has missed a CA that expired days ago.
        let harm = if is_overdue && left > -Self::SHORT_LIFE { Harm::NeedsPerson } else { Harm::LessReserve };
        let owner = if of.contains(':') { "listener" } else { "issuing CA" };
        let verb = if left.is_negative() { "expired" } else { "expires" };
        let what =
            format!("The certificate of the {owner} at {of} {verb} on {}.", expires.strftime("%Y-%m-%d"));
        if left < Self::SOON && (is_overdue || life > Self::SHORT_LIFE) { Some((what, harm)) } else { None }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RoleRecord {
    pub path: String,
    /// After the defaults and limits of its mount and of the server.
    pub token_ttl: Option<Span>,
    /// Batch tokens have none.
    pub has_leases: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Unknown {
    pub path: String,
    /// A clause that can follow "because".
    #[serde(rename = "why")]
    pub reason: String,
    /// False if no token could have read it.
    pub can_be_known: bool,
}

pub fn api_location(path: &str) -> SourceLocation {
    SourceLocation { file: path.into(), line: 0 }
}

impl Record {
    /// The text of a record without a finding.
    pub const EXAMPLE: &str = include_str!("sound.yaml");

    /// Whether the text is meant as a record, even if it has errors.
    pub fn is_one(text: &str) -> bool {
        text.lines().filter_map(|line| line.strip_prefix("kind:")).any(|kind| kind.contains("collected"))
    }

    pub fn parse(path: &Path, text: &str) -> Result<Self, InputError> {
        let mut record: Self = vaultquake_input::yaml::from_str(text).map_err(|error| {
            let (line, reason) = line_and_message(error);
            let reason = if reason.contains("deserialize null") { "this key needs a value" } else { &reason };
            InputError::at(
                path,
                line as usize,
                format!("{reason}; correct it, or collect again with `assess --cluster`"),
            )
        })?;
        record.history.iter_mut().for_each(History::mark_long_hangs_uncertain);
        Ok(record)
    }

    pub fn to_yaml(&self) -> Result<String> {
        Ok(HEAD.to_owned() + &serde_saphyr::to_string(self)?)
    }

    pub fn is_raft(&self) -> bool {
        self.storage.as_deref() == Some("raft")
    }

    pub fn voters(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().filter(|member| member.votes)
    }

    pub fn non_voters(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().filter(|member| !member.votes)
    }

    pub fn dead_voters(&self) -> impl Iterator<Item = &Member> {
        self.voters().filter(|voter| voter.is_alive == Some(false))
    }

    pub fn living_voters(&self) -> usize {
        self.voters().count() - self.dead_voters().count()
    }

    /// How many more nodes Raft can lose.
    pub fn failure_tolerance(&self) -> usize {
        self.living_voters().saturating_sub(self.voters().count() / 2 + 1)
    }

    /// What the server keeps on a disk of this node, if that is known.
    pub fn content_of(&self, node: &NodeReport, disk: &Disk) -> Option<&'static str> {
        let mut logs = self.audit.iter().flatten().filter_map(|device| device.file.as_deref());
        if node.store_disk() == Some(disk) {
            Some("the store")
        } else if logs.any(|log| node.disk_of(log) == Some(disk)) {
            Some("the audit log")
        } else {
            None
        }
    }

    /// Whether the server may write to this disk.
    pub fn may_need(&self, node: &NodeReport, disk: &Disk) -> bool {
        let has_store = matches!(self.storage.as_deref(), Some("raft" | "file" | "pebbledb"));
        self.content_of(node, disk).is_some() || has_store && node.store_disk().is_none()
    }
}

impl NodeReport {
    pub fn disk_of(&self, path: &Path) -> Option<&Disk> {
        let is_file = !path.starts_with("/dev") && !path.starts_with("/proc");
        self.disks.iter().filter(|disk| is_file && path.starts_with(&disk.path)).max_by_key(|disk| &disk.path)
    }

    pub fn store_disk(&self) -> Option<&Disk> {
        self.disk_of(self.store.as_ref()?)
    }
}

impl Disk {
    pub fn used_percent(&self) -> f64 {
        100.0 * f64::from(self.used_mib) / (f64::from(self.used_mib) + f64::from(self.free_mib)).max(1.0)
    }
}
