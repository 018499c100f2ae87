//! What single files say about operations, kept until the whole deployment is known and it can be judged.

use crate::{Fact, Finding, Place, Placed, ServerProcess, Source, Unsealer};
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::RangeInclusive;
use std::path::PathBuf;
use vaultquake_model::{Autopilot, Product, Span};

/// Why something is only a guess, as a clause that can follow "but".
pub(crate) type Doubt = Option<&'static str>;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct OperationNotes {
    pub(crate) destinations: Vec<Destination>,
    /// The paths at which scripts enable audit devices.
    pub(crate) audit_mounts: Vec<Placed<String>>,
    pub(crate) audit_doubt: Doubt,
    /// The jobs that back up anything that could be the store.
    pub(crate) backups: Vec<BackupJob>,
    /// Whether a job of its own copies backups to another machine.
    pub(crate) copies_backups: bool,
    pub(crate) mentions_tidy: bool,
    pub(crate) mentions_renewal: bool,
    /// Whether a scheduled job creates a token or a secret id.
    pub(crate) replaces_credentials: bool,
    /// Those of a node pool of Kubernetes that is named after the server.
    pub(crate) pool_zones: Fact<u8>,
    /// The name of the file with which a unit starts a client that it does not restart after a clean exit.
    pub(crate) lasting_clients: Vec<Placed<String>>,
    pub(crate) recovery: RecoveryNotes,
    /// What single commands and resources show, whatever the rest of the deployment is.
    pub(crate) findings: Vec<Finding>,
    pub(crate) unsealer: Fact<Unsealer>,
    /// The longest TTL with which a role of any auth method issues tokens that are stored.
    pub(crate) longest_token_ttl: Option<Placed<Span>>,
    /// The roles whose tokens are stored, and get the server's default TTL.
    pub(crate) roles_without_ttl: Vec<Place>,
    /// Whether an auth method has TTLs of its own.
    pub(crate) tunes_token_ttl: bool,
    /// What each unit of a server starts.
    pub(crate) products: Vec<Fact<Product>>,
    pub(crate) server_units: Vec<Supervision>,
    pub(crate) server_processes: Vec<ServerProcess>,
    pub(crate) client_start_limit: Option<Placed<StartLimit>>,
    /// Options of PostgreSQL that protect its files in a crash, and are off.
    pub(crate) unsafe_options: Vec<Placed<&'static str>>,
    pub(crate) max_connections: Option<Placed<u32>>,
    pub(crate) access: Access,
    pub(crate) created_tokens: Vec<CreatedToken>,
    pub(crate) autopilot: Option<Placed<Autopilot>>,
    pub(crate) reported_autopilot: Option<Placed<Autopilot>>,
    /// A scaling group whose new machines have new names and empty stores.
    pub(crate) replacing_group: Option<Placed<Replacing>>,
    /// Whether any file mentions the removal of a peer, and autopilot's cleanup.
    pub(crate) mentions_removal: bool,
    pub(crate) mentions_cleanup: bool,
    pub(crate) edit_warnings: Vec<EditWarning>,
}

impl OperationNotes {
    /// What applying an edit of this line does to running nodes, if it is part of their boot script.
    pub fn edit_warning(&self, place: &Place) -> Option<&str> {
        let covers = |own: &&EditWarning| own.file == place.file && own.lines.contains(&place.line);
        self.edit_warnings.iter().find(covers).map(|own| own.text.as_str())
    }
}

/// Lines of a boot script, and sentences on what applying an edit of them does.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct EditWarning {
    pub file: PathBuf,
    pub lines: RangeInclusive<usize>,
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Replacing {
    FailedMachines,
    /// Whenever their template changes.
    AllMachines,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct CreatedToken {
    pub policies: Vec<String>,
    /// `None` if a role or a variable decides it.
    pub kind: Option<vaultquake_model::SealToken>,
    pub place: Place,
}

/// What scripts and Terraform create through the API.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Access {
    /// The type of each by its path. That of an auth method begins with `auth/`.
    pub mounts: BTreeMap<String, String>,
    /// The rules of each by its name, if a file has them.
    pub policies: BTreeMap<String, Option<Placed<String>>>,
    /// The keys of each role and secret by its path, with the values that are known and public.
    pub objects: BTreeMap<String, BTreeMap<String, Option<String>>>,
    /// A role of PKI whose certificates are stored, and last only days.
    pub storing_pki_role: Option<Place>,
}

/// The path of an installed text on its machine.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Destination {
    /// Stands for the text, which may hold secrets.
    pub fingerprint: u64,
    pub path: PathBuf,
    pub doubt: Doubt,
}

pub(crate) fn fingerprint(source: &Source) -> u64 {
    let mut hasher = DefaultHasher::new();
    (&source.file, &source.text).hash(&mut hasher);
    hasher.finish()
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct BackupJob {
    pub subject: Subject,
    pub schedule: Placed<Schedule>,
    pub doubt: Doubt,
    /// The host that it asks for a snapshot.
    pub host: Option<Placed<String>>,
    /// The file that it writes, unless it moves or copies that afterwards.
    pub file: Option<Placed<PathBuf>>,
    /// The path of its file then says nothing about the disk.
    pub is_in_container: bool,
    /// The command of the backup, if all that follow are known to send nothing to another machine.
    pub never_sent: Option<Place>,
    /// The command that sends it to another machine.
    pub upload: Option<Placed<Upload>>,
    /// Whether it can be decrypted without the cluster.
    pub opens: Fact<bool>,
    /// Whether it gets a new token for each run.
    pub logs_in: bool,
    /// Those that count if it is the backup of the store.
    pub findings: Vec<Finding>,
}

impl BackupJob {
    pub fn new(subject: Subject, schedule: Placed<Schedule>, doubt: Doubt) -> Self {
        Self {
            subject,
            schedule,
            doubt,
            host: None,
            file: None,
            is_in_container: false,
            never_sent: None,
            logs_in: false,
            upload: None,
            opens: Fact::Unknown,
            findings: Vec::new(),
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Upload {
    pub bucket: Option<String>,
    /// Whether each run writes the same object.
    pub overwrites: bool,
    /// Whether it goes to a service of the same Kubernetes cluster.
    pub stays_in_cluster: bool,
    /// Whether no other command sends it anywhere.
    pub is_only: bool,
    /// Why it may not take the backup off the nodes.
    pub doubt: Doubt,
}

/// Where backups and keys may be kept.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct RecoveryNotes {
    pub buckets: Vec<Bucket>,
    pub keys: Vec<KmsKey>,
    /// Those of a cloud, each with whether it fires when no backup is made.
    pub alarms: Vec<Placed<bool>>,
    pub initialisations: Vec<Placed<Initialisation>>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Bucket {
    pub name: Option<String>,
    pub is_named_for_backups: bool,
    pub place: Place,
    pub leaves_region: Fact<bool>,
    pub keeps_versions: bool,
    pub deletes_after_days: Option<Placed<u32>>,
    /// Whether Terraform may delete it together with its objects.
    pub is_deletable: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct KmsKey {
    /// The type of seal that can use it.
    pub seal: &'static str,
    pub address: String,
    /// Its name or alias in the cloud.
    pub name: Option<String>,
    pub is_named_for_seal: bool,
    pub place: Place,
    pub leaves_region: Option<bool>,
    pub is_protected: Option<bool>,
    /// For how long its deletion can be undone.
    pub grace_days: u32,
}

/// What a script does at `operator init`.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Initialisation {
    pub has_spare_share: Option<bool>,
    /// Where it leaves the shares, if that is lost with the cluster. It can follow "are kept".
    pub kept: Option<&'static str>,
}

/// What a job backs up.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Subject {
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
pub(crate) enum Schedule {
    Every(Span),
    /// `why` can follow "because".
    Never {
        why: &'static str,
        advice: &'static str,
    },
    Unknown,
}

/// What a unit does when its server exits.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Supervision {
    pub restarts: Placed<bool>,
    pub start_limit: Option<Placed<StartLimit>>,
    pub doubt: Doubt,
}

/// systemd gives up after `burst` starts within `interval`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct StartLimit {
    pub burst: u32,
    pub interval: Span,
    /// The wait before each new start.
    pub pause: Span,
}

pub(crate) fn read_unless<T>(doubt: Doubt, value: T, place: &Place) -> Fact<T> {
    doubt.into_iter().fold(Fact::Read(value, place.clone()), Fact::doubted)
}
