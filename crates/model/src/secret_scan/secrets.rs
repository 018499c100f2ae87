//! The tokens and keys of a run's cluster, which no file that the run keeps may contain.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;
use std::io;
use std::path::Path;

/// A value that only the harness and the server may know. Like the keys themselves, it cannot be printed.
#[derive(Clone)]
pub struct Secret {
    /// Describes the secret without revealing it.
    pub name: String,
    pub bytes: Vec<u8>,
}

#[derive(Clone)]
pub struct RunSecrets {
    pub secrets: Vec<Secret>,
    /// The names of the tenants. They are not secret, and are in every file about the tenants' requests.
    pub tenants: Vec<String>,
}

/// The part of `secrets.json` that the search needs.
#[derive(Deserialize)]
struct File {
    access: Access,
    canary: String,
}

#[derive(Deserialize)]
struct Access {
    root_token: String,
    unseal_keys: Vec<String>,
    #[serde(default)]
    recovery_keys: Vec<String>,
    #[serde(default)]
    retired_keys: Vec<String>,
    #[serde(default)]
    initial_root: String,
    tenants: Vec<Tenant>,
}

#[derive(Deserialize)]
struct Tenant {
    tenant_id: String,
    secret_id: String,
    token: String,
}

/// Shorter values would be found by chance.
const LENGTH_MIN: usize = 8;

impl RunSecrets {
    /// Reads the secrets from the run's private folder. They are there only while a cluster runs that
    /// Vaultquake has initialised itself.
    pub fn read(private: &Path) -> io::Result<Option<Self>> {
        match std::fs::read(private.join("secrets.json")) {
            Ok(json) => Self::parse(&json).map(Some),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    pub(crate) fn parse(json: &[u8]) -> io::Result<Self> {
        // The parser's own message may quote the file.
        let file = serde_json::from_slice(json)
            .map_err(|_| io::Error::new(io::ErrorKind::InvalidData, "secrets.json cannot be read"))?;
        Ok(Self::from_file(file))
    }

    /// Adds what the servers have issued, each with the words for its kind.
    pub fn with_issued(mut self, issued: &[(&str, String)]) -> Self {
        for (number, (kind, text)) in issued.iter().filter(|(_, text)| text.len() >= LENGTH_MIN).enumerate() {
            self.secrets.push(Secret { name: format!("{kind} {number}"), bytes: text.clone().into_bytes() });
        }
        self
    }

    fn from_file(file: File) -> Self {
        let File { access, canary } = file;
        let mut secrets = Vec::new();
        let mut add = |name: String, bytes: Vec<u8>| {
            if bytes.len() >= LENGTH_MIN {
                secrets.push(Secret { name, bytes });
            }
        };
        add("canary".into(), canary.into_bytes());
        add("root token".into(), access.root_token.into_bytes());
        add("first root token".into(), access.initial_root.into_bytes());
        let replaced = access.retired_keys.into_iter();
        for (number, key) in access.unseal_keys.into_iter().chain(replaced).enumerate() {
            // The server also prints the keys in hexadecimal digits, which is another text for the same
            // bytes.
            if let Ok(raw) = STANDARD.decode(&key) {
                add(format!("bytes of unseal key {number}"), raw);
            }
            add(format!("unseal key {number}"), key.into_bytes());
        }
        for (number, key) in access.recovery_keys.into_iter().enumerate() {
            add(format!("recovery key {number}"), key.into_bytes());
        }
        let mut tenants = Vec::new();
        for (number, tenant) in access.tenants.into_iter().enumerate() {
            add(format!("token of tenant {number}"), tenant.token.into_bytes());
            add(format!("secret_id of tenant {number}"), tenant.secret_id.into_bytes());
            tenants.push(tenant.tenant_id);
        }
        Self { secrets, tenants }
    }
}
