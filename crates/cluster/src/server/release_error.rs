//! Errors with a download from the makers or a mirror. Each message says what to do.

use super::Product;
use reqwest::StatusCode;
use std::path::PathBuf;

#[derive(Debug, thiserror::Error)]
pub enum ReleaseError {
    #[error(
        "{value} is not a valid address: {why}; write the part before `/VERSION/` (OpenBao: `/vVERSION/`), such as \
         https://mirror.example/releases"
    )]
    Mirror { value: String, why: String },

    #[error(
        "this machine knows no certificate authority, so no https server can be trusted{why}; install them \
         (Debian: apt install ca-certificates), or name a file with them in SSL_CERT_FILE"
    )]
    NoRoots { why: String },

    #[error(
        "cannot download {url}: {why}; check the network and the proxy (HTTPS_PROXY), name a mirror with \
         {}=https://HOST/PATH (the part before the version), or give a binary with {}{}",
        mirror_variable(product_of(url)),
        own_binary(url),
        fallback_hint(url)
    )]
    Network { url: String, why: String },

    #[error(
        "cannot download {url}: the server answers {status}; check that this version exists (in full, as in \
         1.21.1 or 1.21.1+ent), and that a mirror named in {} has it and lets you read it; or give your own \
         binary with {} after `--server`, `--from` or `--to`",
        mirror_variable(product_of(url)),
        own_binary(url)
    )]
    Refused { url: String, status: StatusCode },

    #[error(
        "{url} is not a list of hashes: it begins with {begins:?}; check whether a proxy or a login page \
         answers instead of the server"
    )]
    NoList { url: String, begins: String },

    #[error("{url} does not list {file}; it lists {}. Build one and give its path with {}", has.join(", "), own_binary(url))]
    NoBuild { url: String, file: String, has: Vec<String> },

    #[error(
        "{url} is not the file that the checksums list: SHA-256 expected {expected}, got {got}. It was \
         removed, neither unpacked nor executed. Try again; if it happens again, do not use that server"
    )]
    Damaged { url: String, expected: String, got: String },

    #[error("the package has the right hash but cannot be used: {why}. It was removed")]
    Package { why: String },

    #[error(
        "{url} has no signature, but {key} requires one: nothing was downloaded. Use a server that has the \
         signature, or unset {key} to trust the list without one", key = key_variable(product_of(url))
    )]
    Unsigned { url: String },

    #[error(
        "the signature of the list of hashes is invalid: {why}. Nothing was downloaded. Check that {} is the makers' \
         current public key; if it is, do not use that server", key.display()
    )]
    BadSignature { why: String, key: PathBuf },

    #[error(
        "a key is set in VAULTQUAKE_VAULT_KEY or VAULTQUAKE_OPENBAO_KEY, but `gpgv`, which verifies signatures, \
         is not on PATH; install it (Debian: apt install gpgv), or unset the variable"
    )]
    GpgvMissing,

    #[error("{} is not a public key: {why}; name the makers' key in VAULTQUAKE_VAULT_KEY or VAULTQUAKE_OPENBAO_KEY", path.display())]
    Key { path: PathBuf, why: String },

    #[error("cannot run gpgv to verify a signature: {0}")]
    Gpgv(std::io::Error),
}

pub(super) fn mirror_variable(product: Product) -> String {
    format!("VAULTQUAKE_{}_MIRROR", product.name().to_uppercase())
}

pub(super) fn key_variable(product: Product) -> String {
    format!("VAULTQUAKE_{}_KEY", product.name().to_uppercase())
}

/// The product of a file's address. Only OpenBao has a `v` before the version in the name of the folder.
fn product_of(url: &str) -> Product {
    let is_tag = url.rsplit('/').nth(1).is_some_and(|folder| folder.starts_with('v'));
    if is_tag { Product::OpenBao } else { Product::Vault }
}

fn own_binary(url: &str) -> String {
    let product = product_of(url);
    format!("`{product}=/path/to/{}`", product.binary())
}

fn fallback_hint(url: &str) -> &'static str {
    match product_of(url) {
        Product::OpenBao => {
            ". If pip is installed, it can fetch the versions that `vaultquake server list` calls known"
        }
        Product::Vault => "",
    }
}

impl ReleaseError {
    /// The reason, if the host delivered nothing that could be verified. A proxy that blocks a host may
    /// answer in its place, even with 404, so that status counts too if the release is known to exist.
    pub(super) fn why_unreachable(&self, is_known_to_exist: bool) -> Option<String> {
        match self {
            Self::Network { url, why } => Some(format!("cannot download {url}: {why}")),
            Self::Refused { url, status } if is_known_to_exist || *status != StatusCode::NOT_FOUND => {
                Some(format!("cannot download {url}: the server answers {status}"))
            }
            Self::NoList { url, .. } => Some(format!("a proxy or a login page answers instead of {url}")),
            Self::NoRoots { .. } => Some("this machine knows no certificate authority".to_owned()),
            _ => None,
        }
    }

    /// Whether this machine lacks something that is needed. Otherwise something is wrong or broken.
    pub(in crate::server) fn is_missing(&self) -> bool {
        matches!(self, Self::Network { .. } | Self::GpgvMissing | Self::NoRoots { .. })
    }
}
