//! The jobs that make backups, and where backups and keys are kept.

use crate::rules::uncertain::Uncertain;
use crate::rules::{Located, SourceLocation};
use std::path::PathBuf;
use vaultquake_model::Span;

/// A deletion on a Friday is noticed later than this.
pub const BRIEF_DAYS: u32 = 3;
/// The default of AWS and of Google for [`KmsKey::grace_days`].
pub const GRACE_DAYS: u32 = 30;

/// Why something is only a guess, as a clause that can follow "but".
pub type Uncertainty = Option<&'static str>;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Backups {
    /// The jobs that back the store up, and can run.
    pub jobs: Vec<Uncertain<BackupJob>>,
    pub most_frequent: Uncertain<Vec<BackupJob>>,
    /// The schedule of a job that cannot run.
    pub stopped: Option<Located<Schedule>>,
    /// Whether a job of its own copies backups to another machine.
    pub are_copied: bool,
    /// Where the only job leaves its backups, if that is lost with the cluster.
    pub kept: Option<Uncertain<Located<Kept>>>,
    /// The bucket to which the only job sends them.
    pub bucket: Option<Uncertain<Bucket>>,
    /// The days after which that bucket deletes them.
    pub expiry: Option<Uncertain<Located<u32>>>,
    /// One of the alerts, if none of them is about the backup.
    pub unwatched: Option<Uncertain<SourceLocation>>,
    /// What ends every login that may take snapshots.
    pub login_end: Option<Located<TokenEnd>>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Kept {
    OnNode,
    InKubernetes,
    InKubernetesService,
    InKubernetesSecret,
    InTheClusterItself,
}

impl Kept {
    /// Can follow "are kept".
    pub fn phrase(self) -> &'static str {
        match self {
            Self::OnNode => "in a file on a node",
            Self::InKubernetes => "inside the same Kubernetes cluster",
            Self::InKubernetesService => "in a service of the same Kubernetes cluster",
            Self::InKubernetesSecret => "in a Secret of the same Kubernetes cluster",
            Self::InTheClusterItself => "inside the cluster that they open",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum TokenEnd {
    MaximumTtl,
    NotRenewed,
    WithParent,
    SecretIdTtl(Span),
    SecretIdUses(u32),
}

/// A rule of a bucket's lifecycle.
#[derive(Clone, Debug, PartialEq)]
pub struct Expiry {
    /// How the names begin to which it applies. `None` if the files do not decide that.
    pub prefix: Option<String>,
    pub days: Located<u32>,
}

/// What the commands of a job do wrong, each with its place.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct JobFlaws {
    pub unexported_token: Option<SourceLocation>,
    pub ignored_status: Option<SourceLocation>,
    pub no_deadline: Option<SourceLocation>,
    pub deletes_after_days: Option<Located<u32>>,
    pub asks_one_node: bool,
    pub has_fixed_file_name: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct BackupJob {
    pub subject: Subject,
    pub schedule: Located<Schedule>,
    pub uncertainty: Uncertainty,
    /// The host that it asks for a snapshot.
    pub host: Option<Located<String>>,
    /// The file that it writes, unless it moves or copies that afterwards.
    pub file: Option<Located<PathBuf>>,
    /// The path of its file then says nothing about the disk.
    pub is_in_container: bool,
    /// The command of the backup, if all that follow are known to send nothing to another machine.
    pub never_sent: Option<SourceLocation>,
    /// The command that sends it to another machine.
    pub upload: Option<Located<Upload>>,
    /// Whether it can be decrypted without the cluster.
    pub opens: Option<Located<bool>>,
    /// Whether it gets a new token for each run.
    pub logs_in: bool,
    /// Whether it asks a server on its own machine.
    pub is_local: bool,
    pub flaws: JobFlaws,
}

impl BackupJob {
    pub fn new(subject: Subject, schedule: Located<Schedule>, uncertainty: Uncertainty) -> Self {
        Self {
            subject,
            schedule,
            uncertainty,
            host: None,
            file: None,
            is_in_container: false,
            never_sent: None,
            logs_in: false,
            upload: None,
            opens: None,
            is_local: true,
            flaws: JobFlaws::default(),
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Upload {
    pub bucket: Option<String>,
    /// The name of each object, with placeholders.
    pub objects: Vec<String>,
    /// Whether each run writes the same object.
    pub overwrites: bool,
    /// Whether it goes to a service of the same Kubernetes cluster.
    pub stays_in_cluster: bool,
    /// Whether no other command sends it anywhere.
    pub is_only: bool,
    /// Why it may not take the backup off the nodes.
    pub uncertainty: Uncertainty,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Bucket {
    pub name: Option<String>,
    pub is_named_for_backups: bool,
    pub location: SourceLocation,
    pub leaves_region: Option<bool>,
    /// Whether some resource may replicate it.
    pub is_copied: bool,
    /// Whether a backup plan selects by tags or patterns, which are not evaluated.
    pub may_be_selected: bool,
    pub keeps_versions: bool,
    pub expiries: Vec<Expiry>,
    /// Whether Terraform may delete it together with its objects.
    pub is_deletable: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct KmsKey {
    /// The type of seal that can use it.
    pub seal: &'static str,
    pub address: String,
    /// Its names, aliases and ids in the cloud.
    pub names: Vec<String>,
    /// Whether Terraform writes its id into the option of a seal.
    pub is_referred_to: bool,
    pub is_named_for_seal: bool,
    pub location: SourceLocation,
    pub leaves_region: Option<bool>,
    pub is_protected: Option<bool>,
    pub is_deletion_denied: Uncertain<bool>,
    /// For how long its deletion can be undone.
    pub grace_days: u32,
}

/// What a script does at `operator init`.
#[derive(Clone, Debug, PartialEq)]
pub struct Initialisation {
    pub has_spare_share: Option<bool>,
    /// Where it leaves the shares, if that is lost with the cluster.
    pub kept: Option<Kept>,
}

/// What a job backs up.
#[derive(Clone, Debug, PartialEq)]
pub enum Subject {
    /// All of a storage of this type.
    Storage(&'static str),
    /// Raft, by the automated snapshots that only Vault Enterprise has.
    Snapshots,
    Database {
        storage: &'static str,
        name: String,
    },
    Folders(Vec<PathBuf>),
    /// Only its name says that it is the store.
    Named,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Schedule {
    Every(Span),
    /// `why` can follow "because".
    Never {
        reason: &'static str,
        advice: &'static str,
    },
    Unknown,
}
