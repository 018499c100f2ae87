//! Where the engines and logins that the load talks to are mounted.

use serde::{Deserialize, Serialize};
use vaultquake_model::{Blueprint, Engine, Kv, Span, Writer};

/// What a blueprint does not have is empty here. No load uses it, because the validation of the scenario
/// rejects that.
#[derive(Clone, Debug, Default)]
pub struct Mounts {
    /// The path below `auth/`.
    pub approle: String,
    pub kv: KvMount,
    pub transit: TransitMount,
    pub pki: PkiMount,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct KvMount {
    pub path: String,
    pub version: u8,
    /// The folders of the load's secrets below the mount, in which `{tenant_id}` is not yet replaced.
    pub folders: Vec<String>,
    pub writer: Writer,
}

#[derive(Clone, Debug, Default)]
pub struct TransitMount {
    pub path: String,
    pub key: String,
}

#[derive(Clone, Debug, Default)]
pub struct PkiMount {
    pub path: String,
    pub role: String,
    /// The single name that certificates are issued for.
    pub domain: String,
    pub ttl: Span,
}

impl From<&str> for KvMount {
    /// A mount of KV version 2 with one folder per tenant.
    fn from(path: &str) -> Self {
        let folders = Kv::folders_by_default();
        Self { path: path.to_owned(), version: 2, folders, writer: Writer::Tenant }
    }
}

impl Mounts {
    /// `prefix` is the beginning of every name on an attached cluster.
    pub fn of(blueprint: &Blueprint, prefix: &str) -> Self {
        let mut mounts = Self { approle: format!("{prefix}{}", blueprint.approle.mount), ..Self::default() };
        // Only the first mount of each kind is used.
        for mount in blueprint.in_use().collect::<Vec<_>>().into_iter().rev() {
            let path = format!("{prefix}{}", mount.path);
            match &mount.engine {
                Engine::Kv(kv) => {
                    let Kv { version, folders, writer } = kv.clone();
                    mounts.kv = KvMount { path, version, folders, writer };
                }
                Engine::Transit { key } => mounts.transit = TransitMount { path, key: key.clone() },
                Engine::Pki(pki) => {
                    let role = pki.role.clone();
                    let domain = pki.domain.clone();
                    mounts.pki = PkiMount { path, role, domain, ttl: pki.ttl };
                }
                // The plan for the database comes with the database itself.
                Engine::Database(_) => {}
            }
        }
        mounts
    }
}

impl TransitMount {
    /// The path of `encrypt`, `decrypt` or `rewrap` with the key.
    pub fn path_to(&self, what: &str) -> String {
        format!("{}/{what}/{}", self.path, self.key)
    }

    pub fn key_path(&self) -> String {
        format!("{}/keys/{}", self.path, self.key)
    }
}
