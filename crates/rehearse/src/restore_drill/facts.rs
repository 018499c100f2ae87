//! What the servers of a restore drill have shown.

use std::collections::BTreeMap;
use vaultquake_model::rehearsal::RestoreStep;

pub(super) const VOTERS: u8 = 3;
/// In the private folder, because whole keys name secrets.
pub const UNREAD_KEYS: &str = "unread-keys.txt";

/// The default is that of a snapshot that was never given to a server.
#[derive(Debug, Default)]
pub struct DrillFacts {
    pub(super) read: ReadBack,
    /// The paths of mounts and namespaces, by their folders in the store. Empty if no server opened the
    /// snapshot.
    pub(super) names: BTreeMap<String, String>,
    /// The same for the snapshot before, which is restored only if a mount has vanished.
    pub(super) former_names: BTreeMap<String, String>,
    pub(super) shares: Option<crate::copy::KeyShares>,
    pub(super) served: Option<Served>,
    /// Whether the servers had external plugins.
    pub(super) has_plugins: bool,
    pub not_restored: Option<NotRestored>,
}

#[derive(Debug, Default)]
pub(super) struct ReadBack {
    pub readable: u64,
    pub of_the_seal: u64,
    /// By the folder in the store.
    pub unread: BTreeMap<(Unread, String), UnreadEntries>,
}

/// Why an entry was not read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Unread {
    Damaged,
    Gone,
    OwnSeal,
    NoUrl,
    Refused { status: u16 },
    NoResponse,
}

#[derive(Debug)]
pub(super) struct UnreadEntries {
    pub count: u64,
    /// Without the parts that can name a secret.
    pub first_key: String,
    pub first_position: u64,
}

#[derive(Debug)]
pub(super) struct Served {
    pub took_ms: f64,
    pub steps: Vec<RestoreStep>,
    /// The restore had to be started again.
    pub has_hung: bool,
}

#[derive(Debug, PartialEq)]
pub struct NotRestored {
    /// The server could not decrypt something. Any other cause but a panic may be this machine or the
    /// configuration.
    pub is_damaged: bool,
    pub reason: String,
}
