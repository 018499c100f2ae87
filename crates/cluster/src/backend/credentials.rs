//! The unseal keys and tokens of a cluster. Those of the user are kept only in memory.
//! The type has no `Debug`, so that they cannot be printed by accident.

use serde::{Deserialize, Serialize};

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Credentials {
    pub root_token: String,
    /// Empty for an attached cluster whose attach file names no keys.
    pub unseal_keys: Vec<String>,
    /// How many of the keys unseal a node; 0 if nodes unseal themselves.
    pub threshold: usize,
    /// Recovery keys, if nodes unseal themselves. They authorise operations such as a new root token.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub recovery_keys: Vec<String>,
    /// Key shares that have been replaced, the newest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub retired_keys: Vec<String>,
    /// The token with which the cluster was initialised, if `root_token` belongs to another operator so that
    /// this one can be revoked.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub initial_root: String,
    pub tenants: Vec<TenantAccess>,
}

impl Credentials {
    /// Whether nodes unseal themselves and need no key from us.
    pub fn opens_itself(&self) -> bool {
        self.threshold == 0
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct TenantAccess {
    pub tenant_id: String,
    pub role_id: String,
    pub secret_id: String,
    pub token: String,
}
