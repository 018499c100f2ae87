//! What keeps a rare event from becoming a total loss. Each is a fact that holds or not, and a finding if it
//! does not.

use super::fact::Fact;
use crate::rules::Code;
use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Safeguard {
    BackupOffNodes,
    BackupOffRegion,
    BackupOpens,
    BackupWatched,
    /// The key is that of the seal, or else the key shares.
    KeyOffNodes,
    KeyOffRegion,
    KeyProtected,
    SpareShare,
}

pub struct SafeguardText {
    /// Below `safeguards` in the sheet.
    pub key: &'static str,
    /// A clause that can follow "whether".
    pub holds: &'static str,
    pub code: Code,
}

impl Safeguard {
    pub const ALL: [Self; 8] = [
        Self::BackupOffNodes,
        Self::BackupOffRegion,
        Self::BackupOpens,
        Self::BackupWatched,
        Self::KeyOffNodes,
        Self::KeyOffRegion,
        Self::KeyProtected,
        Self::SpareShare,
    ];

    pub fn describe(self) -> SafeguardText {
        match self {
            Self::BackupOffNodes => SafeguardText {
                key: "backup_off_nodes",
                holds: "the backup leaves the nodes",
                code: Code::BackupOnStoreDisk,
            },
            Self::BackupOffRegion => SafeguardText {
                key: "backup_off_region",
                holds: "the backup leaves the region",
                code: Code::BackupInOneRegion,
            },
            Self::BackupOpens => SafeguardText {
                key: "backup_opens",
                holds: "the backup can be decrypted without the cluster",
                code: Code::BackupNeedsCluster,
            },
            Self::BackupWatched => SafeguardText {
                key: "backup_watched",
                holds: "a missing backup is noticed",
                code: Code::BackupUnwatched,
            },
            Self::KeyOffNodes => SafeguardText {
                key: "key_off_nodes",
                holds: "the keys that unseal outlive the nodes",
                code: Code::KeyOnNodes,
            },
            Self::KeyOffRegion => SafeguardText {
                key: "key_off_region",
                holds: "the keys that unseal outlive the region",
                code: Code::KeyInOneRegion,
            },
            Self::KeyProtected => SafeguardText {
                key: "key_protected",
                holds: "the key is protected from deletion",
                code: Code::KeyUnprotected,
            },
            Self::SpareShare => SafeguardText {
                key: "spare_share",
                holds: "enough shares are left without any one holder",
                code: Code::NoSpareShare,
            },
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Safeguards(BTreeMap<Safeguard, Fact<bool>>);

impl Safeguards {
    pub fn get(&self, safeguard: Safeguard) -> &Fact<bool> {
        self.0.get(&safeguard).unwrap_or(&Fact::Unknown)
    }

    /// It counts only if it is better known than the one before.
    pub fn add(&mut self, safeguard: Safeguard, fact: Fact<bool>) {
        self.0.insert(safeguard, self.get(safeguard).clone().or(fact));
    }

    pub fn remove(&mut self, safeguard: Safeguard) {
        self.0.remove(&safeguard);
    }

    pub fn or(mut self, other: Self) -> Self {
        other.0.into_iter().for_each(|(safeguard, fact)| self.add(safeguard, fact));
        self
    }
}
