//! What keeps a rare event from becoming a total loss. Each is a fact that holds or not, and a finding if it does not.

use super::fact::Fact;
use crate::{Code, Finding, Harm};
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
    pub lacks: &'static str,
    pub code: Code,
    harm: Harm,
    pub(crate) advice: &'static str,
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
                lacks: "No backup leaves the nodes, so all are lost with them.",
                code: Code::BackupOnStoreDisk,
                harm: Harm::LosesData,
                advice: "Copy each backup to another machine or to an object store.",
            },
            Self::BackupOffRegion => SafeguardText {
                key: "backup_off_region",
                holds: "the backup leaves the region",
                lacks: "All backups are in the region of the cluster, and are lost with it.",
                code: Code::BackupInOneRegion,
                harm: Harm::LessReserve,
                advice: "Copy the backups to another region, and make sure that they can be unsealed there.",
            },
            Self::BackupOpens => SafeguardText {
                key: "backup_opens",
                holds: "the backup can be decrypted without the cluster",
                lacks: "The backup is encrypted with a key from the cluster, so it is useless once that is \
                        lost.",
                code: Code::BackupNeedsCluster,
                harm: Harm::LosesData,
                advice: "Keep that key outside the cluster too, and try a restore without the cluster.",
            },
            Self::BackupWatched => SafeguardText {
                key: "backup_watched",
                holds: "a missing backup is noticed",
                lacks: "None of your alerts fires when the backup does not run, so it can stop unnoticed.",
                code: Code::BackupUnwatched,
                harm: Harm::Unnoticed,
                advice: "Alert when the newest backup is too old, and when its age is not known.",
            },
            Self::KeyOffNodes => SafeguardText {
                key: "key_off_nodes",
                holds: "the keys that unseal outlive the nodes",
                lacks: "The keys that unseal are kept with the nodes, and no backup opens without them.",
                code: Code::KeyOnNodes,
                harm: Harm::LosesData,
                advice: "Keep the keys in another place too, apart from the backups.",
            },
            Self::KeyOffRegion => SafeguardText {
                key: "key_off_region",
                holds: "the keys that unseal outlive the region",
                lacks: "The key of the seal exists in one region, and no backup opens without it.",
                code: Code::KeyInOneRegion,
                harm: Harm::LessReserve,
                advice: "Create a second key with a replica in another region, and migrate the seal to it. \
                         Keep the old key for the old backups, and do not change its resource, which would \
                         replace it.",
            },
            Self::KeyProtected => SafeguardText {
                key: "key_protected",
                holds: "the key is protected from deletion",
                lacks: "The key of the seal is not protected from deletion, and nothing opens without it.",
                code: Code::KeyUnprotected,
                harm: Harm::LosesData,
                advice: "Set `prevent_destroy` on the key, deny its deletion in the cloud's own policy, and \
                         alert when it is disabled. Change no argument that would replace it.",
            },
            Self::SpareShare => SafeguardText {
                key: "spare_share",
                holds: "enough shares are left without any one holder",
                lacks: "Every key share is needed, so none may be lost.",
                code: Code::NoSpareShare,
                harm: Harm::LosesData,
                advice: "Rekey to five shares of which three are needed, with `-verify`. Keep the old shares \
                         for the old backups.",
            },
        }
    }

    /// That of a deployment which lacks it.
    pub(crate) fn finding(self) -> Finding {
        let text = self.describe();
        Finding::of_harm(text.code, text.harm, text.lacks).advising(text.advice)
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Safeguards(BTreeMap<Safeguard, Fact<bool>>);

impl Safeguards {
    pub fn get(&self, safeguard: Safeguard) -> &Fact<bool> {
        self.0.get(&safeguard).unwrap_or(&Fact::Unknown)
    }

    /// It counts only if it is better known than the one before.
    pub(crate) fn add(&mut self, safeguard: Safeguard, fact: Fact<bool>) {
        self.0.insert(safeguard, self.get(safeguard).clone().or(fact));
    }

    pub(crate) fn or(mut self, other: Self) -> Self {
        other.0.into_iter().for_each(|(safeguard, fact)| self.add(safeguard, fact));
        self
    }
}
