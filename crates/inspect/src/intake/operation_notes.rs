//! What single files say about operations, kept until the whole deployment is known and it can be judged.

use crate::intake::{Fact, Located, ServerProcess, Source, SourceLocation, Unsealer};
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::RangeInclusive;
use std::path::PathBuf;
use vaultquake_model::{Autopilot, Product};

pub(crate) use crate::rules::details::{
    BackupJob, Bucket, Initialisation, KmsKey, Replacing, Schedule, StartLimit, Subject, Uncertainty, Upload,
};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct OperationNotes {
    pub(crate) destinations: Vec<Destination>,
    /// The paths at which scripts enable audit devices.
    pub(crate) audit_mounts: Vec<Located<String>>,
    pub(crate) audit_uncertainty: Uncertainty,
    /// The jobs that back up anything that could be the store.
    pub(crate) backups: Vec<BackupJob>,
    /// Whether a scheduled job creates a token or a secret id.
    pub(crate) replaces_credentials: bool,
    /// The zones of a node pool of Kubernetes that is named after the server.
    pub(crate) pool_zones: Fact<u8>,
    /// The name of the file with which a unit starts a client that it does not restart after a clean exit.
    pub(crate) lasting_clients: Vec<Located<String>>,
    pub(crate) recovery: RecoveryNotes,
    pub(crate) unsealer: Fact<Unsealer>,
    /// What each unit of a server starts.
    pub(crate) products: Vec<Fact<Product>>,
    pub(crate) server_units: Vec<Supervision>,
    pub(crate) server_processes: Vec<ServerProcess>,
    pub(crate) database: crate::rules::details::Database,
    /// Whether only its name says that this database is the storage.
    pub(crate) is_database_guessed: bool,
    pub(crate) access: Access,
    pub(crate) created_tokens: Vec<CreatedToken>,
    pub(crate) autopilot: Option<Located<Autopilot>>,
    pub(crate) reported_autopilot: Option<Located<Autopilot>>,
    /// A scaling group whose new machines have new names and empty stores.
    pub(crate) replacing_group: Option<Located<Replacing>>,
    /// Whether any file mentions the removal of a peer, and autopilot's cleanup.
    pub(crate) mentions_removal: bool,
    pub(crate) mentions_cleanup: bool,
    pub(crate) edit_warnings: Vec<EditWarning>,
    /// Where a StatefulSet is told to delete the claims of the pods that it scales away.
    pub(crate) claims_deleted_when_scaled: Option<SourceLocation>,
    /// The image of pods that a service for the leader cannot find, whether or not the files show its
    /// clients.
    pub(crate) image_without_label: Option<SourceLocation>,
}

impl OperationNotes {
    /// What applying an edit of this line does to running nodes, if it is part of their boot script.
    pub fn edit_warning(&self, location: &SourceLocation) -> Option<&str> {
        let covers =
            |warning: &&EditWarning| warning.file == location.file && warning.lines.contains(&location.line);
        self.edit_warnings.iter().find(covers).map(|warning| warning.text.as_str())
    }
}

/// Lines of a boot script, and sentences on what applying an edit of them does.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct EditWarning {
    pub file: PathBuf,
    pub lines: RangeInclusive<usize>,
    pub text: String,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct CreatedToken {
    pub policies: Vec<String>,
    /// `None` if a role or a variable decides it.
    pub kind: Option<vaultquake_model::SealToken>,
    pub parent: Parent,
    pub location: SourceLocation,
}

/// The token with which another one ends.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Parent {
    None,
    Unknown,
    Revoked,
}

/// What scripts and Terraform create through the API.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Access {
    /// The type of each mount by its path. That of an auth method begins with `auth/`.
    pub mounts: BTreeMap<String, String>,
    /// The rules of each policy by its name, if a file has them.
    pub policies: BTreeMap<String, Option<Located<String>>>,
    /// The keys of each role and secret by its path, with the values that are known and public.
    pub objects: BTreeMap<String, BTreeMap<String, Option<String>>>,
    /// A role of PKI whose certificates are stored, and last only days.
    pub storing_pki_role: Option<SourceLocation>,
}

/// The path of an installed text on its machine.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Destination {
    /// Stands for the text, which may hold secrets.
    pub fingerprint: u64,
    pub path: PathBuf,
    pub uncertainty: Uncertainty,
}

pub(crate) fn fingerprint(source: &Source) -> u64 {
    let mut hasher = DefaultHasher::new();
    (&source.file, &source.text).hash(&mut hasher);
    hasher.finish()
}

/// Where backups and keys may be kept.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct RecoveryNotes {
    pub buckets: Vec<Bucket>,
    pub keys: Vec<KmsKey>,
    /// The alarms of a cloud, each with whether it fires when no backup is made.
    pub alarms: Vec<Located<bool>>,
    pub initialisations: Vec<Located<Initialisation>>,
}

/// What a unit does when its server exits.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Supervision {
    pub restarts: Located<bool>,
    pub start_limit: Option<Located<StartLimit>>,
    pub uncertainty: Uncertainty,
}

pub(crate) fn read_unless<T>(uncertainty: Uncertainty, value: T, location: &SourceLocation) -> Fact<T> {
    uncertainty.into_iter().fold(Fact::Read(value, location.clone()), Fact::made_uncertain)
}
