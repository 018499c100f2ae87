//! Workloads as data. The crate `load` sends their requests.
//!
//! Each has one descriptor, which scenario files, the JSON Schema, the audit check and the checkers read.

use AuditMatch::{ProbeVerb, Removal, RequestId, Revocation, RevokedRole, WrittenKey};
use KvEffect::{Delete, Destroy, Read, Undelete, Write};
use serde::{Deserialize, Serialize};
use std::fmt;

macro_rules! workloads {
    ($($(#[$doc:meta])* $workload:ident($name:literal) => $descriptor:expr,)*) => {
        /// What one request of the load does.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum Workload {
            $($(#[$doc])* #[serde(rename = $name)] $workload,)*
        }

        impl Workload {
            pub const CATALOGUE: &[Workload] = &[$(Workload::$workload,)*];

            #[inline]
            pub fn name(self) -> &'static str {
                match self {
                    $(Workload::$workload => $name,)*
                }
            }

            /// The length of each name is known here, so the comparison needs no call.
            #[inline(always)]
            pub(crate) fn named(name: &[u8]) -> Option<Self> {
                $(if name == $name.as_bytes() { return Some(Workload::$workload) })*
                None
            }

            /// The judge reads these for each request, so they have a table of their own.
            #[inline(always)]
            fn in_kv(self) -> (Option<u8>, Option<KvEffect>) {
                const TABLE: [(Option<u8>, Option<KvEffect>); Workload::CATALOGUE.len()] =
                    [$(($descriptor.kv_version, $descriptor.kv_effect),)*];
                TABLE[self as usize]
            }

            fn descriptor(self) -> &'static Descriptor {
                match self {
                    $(Workload::$workload => &const { $descriptor },)*
                }
            }
        }
    };
}

// All workloads, each with its name and its descriptor. Messages list them in this order. New ones go last.
workloads! {
    Kv2Read("kv2.read") => kv(2, Read),
    Kv2Write("kv2.write") => kv(2, Write),
    /// A write with `cas` set to the newest version that this client knows.
    Kv2Cas("kv2.cas") => kv(2, Write),
    /// Soft-deletes the newest version, whichever it is.
    Kv2Delete("kv2.delete") => kv(2, Delete).audited_by(Removal),
    /// Restores a soft-deleted version; the history's `version` says which.
    Kv2Undelete("kv2.undelete") => kv(2, Undelete).audited_by(Removal),
    /// Permanently removes a version; the history's `version` says which.
    Kv2Destroy("kv2.destroy") => kv(2, Destroy).audited_by(Removal),
    /// Reads a secret in a mount of KV version 1, which has no version numbers.
    Kv1Read("kv1.read") => kv(1, Read),
    /// Replaces the value of a secret in a mount of KV version 1.
    Kv1Write("kv1.write") => kv(1, Write).audited_by(WrittenKey),
    ApproleLogin("approle.login") => ANY_BLUEPRINT,
    /// A tenant requests its own or another tenant's secrets. The history's `subject` says who asked whom for
    /// what.
    IsolationProbe("isolation.probe") => Descriptor { kv_version: Some(2), ..ANY_BLUEPRINT }.audited_by(ProbeVerb),
    /// Requests new database credentials; the history's `subject` names the role and the user.
    DatabaseCreds("database.creds") => engine("database"),
    /// Renews the lease of credentials.
    DatabaseRenew("database.renew") => engine("database"),
    /// Revokes the lease of credentials.
    DatabaseRevoke("database.revoke") => engine("database").audited_by(Revocation),
    /// Revokes every lease of one database role; the history's `subject` names the role.
    DatabaseRevokePrefix("database.revoke-prefix") => engine("database").audited_by(RevokedRole),
    /// In the history, `subject` is the number of the ciphertext that was returned, `digest` the digest of
    /// its plaintext and `version` the version of the key.
    TransitEncrypt("transit.encrypt") => engine("transit"),
    /// In the history, `subject` is the number of the ciphertext that was sent, and `digest` the digest of
    /// the plaintext that was returned.
    TransitDecrypt("transit.decrypt") => engine("transit"),
    /// The history's fields are those of an encryption. `digest` belongs to the plaintext of the ciphertext
    /// that was sent.
    TransitRewrap("transit.rewrap") => engine("transit"),
    /// In the history, `version` is the newest version of the key.
    TransitRotate("transit.rotate") => engine("transit"),
    /// In the history, `subject` is the serial number of the certificate.
    PkiIssue("pki.issue") => engine("pki"),
    /// In the history, `subject` is the serial number of the certificate.
    PkiRevoke("pki.revoke") => engine("pki"),
    /// Runs an external client program once; the history's `subject` names the secret that it gets.
    Program("program") => ANY_BLUEPRINT,
    /// Reads the metadata of a secret, without its value.
    Kv2Metadata("kv2.metadata") => Descriptor { kv_version: Some(2), ..engine("kv") },
    /// Logs in with a password. The run sets up the auth method, as for the next three.
    UserpassLogin("userpass.login") => PRESET_LOGIN,
    JwtLogin("jwt.login") => PRESET_LOGIN,
    CertLogin("cert.login") => PRESET_LOGIN,
    KubernetesLogin("kubernetes.login") => PRESET_LOGIN,
    /// A tenant renews its own token.
    TokenRenew("token.renew") => Descriptor { origin: Origin::Preset, ..ANY_BLUEPRINT },
    /// A request that the scenario describes, and that counts as a read. No checker knows what it does.
    RequestRead("request.read") => described(Some(Workload::Kv2Read)),
    RequestWrite("request.write") => described(Some(Workload::Kv2Write)),
    RequestLogin("request.login") => described(Some(Workload::ApproleLogin)),
    /// In a file, the one of the last three that fits its method and path. In an objective, all three.
    Request("request") => described(None),
    /// Reads the password of a static database role, and tries it on the database.
    DatabaseStaticCreds("database.static-creds") => engine("database"),
}

/// The static role of [`Workload::DatabaseStaticCreds`] and its user in the database.
pub const STATIC_ROLE: &str = "vaultquake-static";
/// How often the server rotates its password.
pub const STATIC_ROTATION: crate::Span = crate::Span::from_secs(10);

struct Descriptor {
    engine: Option<&'static str>,
    kv_version: Option<u8>,
    kv_effect: Option<KvEffect>,
    audit_match: AuditMatch,
    origin: Origin,
    /// The workload whose objectives cover this one too.
    counts_as: Option<Workload>,
}

/// Who says what the request is.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    Driver,
    /// A request like those of the user, with its setup.
    Preset,
    User,
}

/// What a request does to a secret of the KV engine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KvEffect {
    Read,
    Write,
    Delete,
    Undelete,
    Destroy,
}

/// How the audit entry of a request is found. A response without a body has no request id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AuditMatch {
    RequestId,
    /// By the workload and the key.
    Removal,
    WrittenKey,
    /// By the path alone, because the history has no lease ids.
    Revocation,
    RevokedRole,
    ProbeVerb,
}

const ANY_BLUEPRINT: Descriptor = Descriptor {
    engine: None,
    kv_version: None,
    kv_effect: None,
    audit_match: RequestId,
    origin: Origin::Driver,
    counts_as: None,
};

const PRESET_LOGIN: Descriptor =
    Descriptor { origin: Origin::Preset, counts_as: Some(Workload::ApproleLogin), ..ANY_BLUEPRINT };

const fn described(counts_as: Option<Workload>) -> Descriptor {
    Descriptor { origin: Origin::User, counts_as, ..ANY_BLUEPRINT }
}

const fn engine(name: &'static str) -> Descriptor {
    Descriptor { engine: Some(name), ..ANY_BLUEPRINT }
}

const fn kv(version: u8, effect: KvEffect) -> Descriptor {
    Descriptor { kv_version: Some(version), kv_effect: Some(effect), ..engine("kv") }
}

impl Descriptor {
    const fn audited_by(self, audit_match: AuditMatch) -> Self {
        Self { audit_match, ..self }
    }
}

impl Workload {
    /// The secret engine that it needs, as a blueprint names it; `None` where every blueprint has what it
    /// needs.
    pub fn engine(self) -> Option<&'static str> {
        self.descriptor().engine
    }

    /// The version of the KV engine that it needs; `None` if any will do.
    #[inline]
    pub fn kv_version(self) -> Option<u8> {
        self.in_kv().0
    }

    /// `None` if it neither reads nor changes the value of one of the load's secrets.
    #[inline]
    pub fn kv_effect(self) -> Option<KvEffect> {
        self.in_kv().1
    }

    pub fn audit_match(self) -> AuditMatch {
        self.descriptor().audit_match
    }

    /// Whether the user says what its requests are.
    pub fn is_user_defined(self) -> bool {
        self.descriptor().origin == Origin::User
    }

    /// Whether it is a request like those of the user, for which the run sets up what it needs.
    pub fn is_preset(self) -> bool {
        self.descriptor().origin == Origin::Preset
    }

    /// The workload whose objectives cover it: `kv2.read` for every read, `approle.login` for every login.
    pub fn counts_as(self) -> Workload {
        self.descriptor().counts_as.or(self.in_kv_version(2)).unwrap_or(self)
    }

    pub fn is_login(self) -> bool {
        self.counts_as() == Workload::ApproleLogin
    }

    /// Whether the load itself compares the content of each response with what the run has set up.
    pub fn is_checked_by_load(self) -> bool {
        self.is_preset() || matches!(self, Self::ApproleLogin | Self::IsolationProbe | Self::PkiIssue)
    }

    /// Whether it concerns a secret of the KV engine, which has a number.
    pub fn has_key(self) -> bool {
        self.kv_effect().is_some()
    }

    /// The request that does the same in a mount of this KV version; `None` if the version has none.
    pub fn in_kv_version(self, version: u8) -> Option<Workload> {
        match (self, version) {
            (Workload::Kv2Read, 1) => Some(Workload::Kv1Read),
            (Workload::Kv2Write, 1) => Some(Workload::Kv1Write),
            (Workload::Kv1Read, 2) => Some(Workload::Kv2Read),
            (Workload::Kv1Write, 2) => Some(Workload::Kv2Write),
            _ => {
                if self.kv_version().is_none_or(|needed| needed == version) {
                    Some(self)
                } else {
                    None
                }
            }
        }
    }

    /// Whether it reads the value of a secret of the KV engine.
    #[inline]
    pub fn reads_a_secret(self) -> bool {
        self.kv_effect() == Some(Read)
    }

    /// Whether an acknowledged request has stored a value: a new version, or in KV version 1 the only one.
    #[inline]
    pub fn stores_a_version(self) -> bool {
        self.kv_effect() == Some(Write)
    }

    /// Whether an acknowledged request may have removed a KV version.
    pub fn removes_a_version(self) -> bool {
        matches!(self.kv_effect(), Some(Delete | Destroy))
    }

    /// Whether an acknowledged request returns a ciphertext.
    #[inline]
    pub fn makes_a_ciphertext(self) -> bool {
        matches!(self, Workload::TransitEncrypt | Workload::TransitRewrap)
    }

    /// Whether it needs a database in which the server creates roles.
    pub fn is_of_the_database(self) -> bool {
        self.engine() == Some("database")
    }
}

impl fmt::Display for Workload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}
