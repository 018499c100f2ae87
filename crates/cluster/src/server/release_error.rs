//! Errors with a release of Vault. Each message says what to do.

use reqwest::StatusCode;
use std::path::PathBuf;

#[derive(Debug, thiserror::Error)]
pub enum ReleaseError {
    #[error(
        "VAULTQUAKE_VAULT_MIRROR ({value}) is not a valid address: {why}; write the part before `/VERSION/`, such as \
         https://mirror.example/vault"
    )]
    Mirror { value: String, why: String },

    #[error(
        "this machine knows no certificate authority, so no https server can be trusted{why}; install them \
         (Debian: apt install ca-certificates), or name a file with them in SSL_CERT_FILE"
    )]
    NoRoots { why: String },

    #[error(
        "cannot download {url}: {why}; check the network and the proxy (HTTPS_PROXY), name a mirror with \
         VAULTQUAKE_VAULT_MIRROR=https://HOST/PATH (the part before `/VERSION/`), or give a binary with \
         `vault=/path/to/vault`"
    )]
    Network { url: String, why: String },

    #[error(
        "cannot download {url}: the server answers {status}; check that this version exists (in full, as in \
         1.21.1 or 1.21.1+ent), and that a mirror named in VAULTQUAKE_VAULT_MIRROR has it and lets you read \
         it; or give your own binary with `--server vault=/path/to/vault`, which `--from` and `--to` take \
         as well"
    )]
    Refused { url: String, status: StatusCode },

    #[error(
        "{url} is not a list of hashes: it begins with {begins:?}; check whether a proxy or a login page \
         answers instead of the server"
    )]
    NoList { url: String, begins: String },

    #[error("{url} does not list {file}; it lists {}. Build one and give its path with `vault=/path/to/vault`", has.join(", "))]
    NoBuild { url: String, file: String, has: Vec<String> },

    #[error(
        "{url} is not the file that HashiCorp lists: SHA-256 expected {expected}, got {got}. It was \
         removed, neither unpacked nor executed. Try again; if it happens again, do not use that server"
    )]
    Damaged { url: String, expected: String, got: String },

    #[error("the package has the right hash but cannot be used: {why}. It was removed")]
    Package { why: String },

    #[error(
        "{url} has no signature, but VAULTQUAKE_VAULT_KEY requires one: nothing was downloaded. Use a \
         server that has the signature, or unset VAULTQUAKE_VAULT_KEY to trust the list without one"
    )]
    Unsigned { url: String },

    #[error(
        "the signature of the list of hashes is invalid: {why}. Nothing was downloaded. Check that {} is HashiCorp's \
         current public key; if it is, do not use that server", key.display()
    )]
    BadSignature { why: String, key: PathBuf },

    #[error(
        "VAULTQUAKE_VAULT_KEY requires a signature, but `gpgv`, which verifies it, is not on PATH; install \
         it (Debian: apt install gpgv), or unset VAULTQUAKE_VAULT_KEY"
    )]
    GpgvMissing,

    #[error("VAULTQUAKE_VAULT_KEY: {} is not a public key: {why}", path.display())]
    Key { path: PathBuf, why: String },

    #[error("cannot run gpgv to verify a signature: {0}")]
    Gpgv(std::io::Error),
}

impl ReleaseError {
    /// Whether this machine lacks something that is needed. Otherwise something is wrong or broken.
    pub(in crate::server) fn is_missing(&self) -> bool {
        matches!(self, Self::Network { .. } | Self::GpgvMissing | Self::NoRoots { .. })
    }
}
