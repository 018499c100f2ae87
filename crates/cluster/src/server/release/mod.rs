//! HashiCorp's official releases of Vault: a zip file and a signed list of hashes.
//!
//! Versions of Vault have no pins here and need no `--allow-unpinned`. OpenBao comes from a package index,
//! which serves whatever somebody uploaded under a name. So a version of OpenBao with an unknown hash needs
//! the user's consent. HashiCorp publishes the hash of every file on its own host, and a file with another
//! hash is never unpacked. Users who do not trust the host, or who use a mirror, can provide HashiCorp's
//! public key. Then the list must be signed with that key.

mod fetch;
mod sha256sums;
mod signature;
#[cfg(test)]
mod tests;

use super::ReleaseError;

use super::cache::{Slot, remove_leftovers, sha256_of};
use super::options::VaultReleases;
use super::unpack::{ExtractError, Extracted, extract};
use super::{Product, ProvisionOptions, ServerError, needed_mib, platform};
use crate::machine::free_disk_mib;
use fetch::{Fetcher, Stopped, public_roots};
use reqwest::{StatusCode, Url};
use sha256sums::sha256_in;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

const PRODUCT: Product = Product::Vault;
const OFFICIAL: &str = "https://releases.hashicorp.com/vault";
const MIRROR: &str = "VAULTQUAKE_VAULT_MIRROR";
const KEY: &str = "VAULTQUAKE_VAULT_KEY";
/// The endings that the name of the list gets for the name of its signature. The second contains the id of
/// the key.
const SIGNATURES: [&str; 2] = [".sig", ".72D7468F.sig"];
const SILENCE_MAX: Duration = Duration::from_secs(60);

impl VaultReleases {
    /// Releases at this address, without a check of signatures.
    pub fn at(address: impl Into<String>) -> Self {
        Self { address: address.into(), key: None, silence_max: SILENCE_MAX }
    }

    /// HashiCorp's own releases, or those of the mirror that `VAULTQUAKE_VAULT_MIRROR` names.
    pub fn from_env() -> Self {
        Self::from_variables(std::env::var_os(MIRROR), std::env::var_os(KEY))
    }

    fn from_variables(mirror: Option<OsString>, key: Option<OsString>) -> Self {
        let not_empty = |value: Option<OsString>| value.filter(|value| !value.is_empty());
        let mirror = not_empty(mirror).map(|mirror| mirror.to_string_lossy().into_owned());
        Self { key: not_empty(key).map(PathBuf::from), ..Self::at(mirror.as_deref().unwrap_or(OFFICIAL)) }
    }

    /// The address of a version's folder, with a slash at the end.
    fn folder(&self, version: &str) -> Result<Url, ReleaseError> {
        let bad_mirror = |reason: &dyn std::fmt::Display| {
            // The address may contain a password before the `@`.
            let value = self.address.rsplit('@').next().unwrap_or_default().to_owned();
            ReleaseError::Mirror { value, why: reason.to_string() }
        };
        let url = Url::parse(&format!("{}/{version}/", self.address.trim_end_matches('/')));
        let url = url.map_err(|error| bad_mirror(&error))?;
        if !matches!(url.scheme(), "http" | "https") {
            return Err(bad_mirror(&"it begins neither with http:// nor with https://"));
        }
        if url.query().is_some() || url.fragment().is_some() {
            return Err(bad_mirror(&"nothing can follow a `?` or a `#`"));
        }
        Ok(url)
    }
}

/// Returns the program in a temporary file in the folder of the slot. It has been checked but not executed.
/// The caller holds the lock of the slot.
pub(super) fn unpacked(
    slot: &Slot,
    version: &str,
    options: &ProvisionOptions,
    progress: &mut dyn FnMut(&str),
) -> Result<Extracted, ServerError> {
    let platform = platform();
    let build = build_name(&platform).ok_or(ServerError::Platform { product: PRODUCT, platform })?;
    let releases = &options.releases;
    let folder = releases.folder(version)?;
    let is_encrypted = folder.scheme() == "https";
    let roots = if is_encrypted { public_roots()? } else { rustls::RootCertStore::empty() };
    let fetcher = Fetcher::new(folder, roots, releases.silence_max)?;

    progress(&format!("looking for {PRODUCT} {version} at {}", fetcher.shown("")));
    let list_name = format!("vault_{version}_SHA256SUMS");
    let list = fetcher.small_file(&list_name)?;
    let signature_note = match &releases.key {
        Some(key) => {
            verify(&fetcher, &list_name, &list, key, &options.search_path)?;
            format!("which is signed by the key in {}", key.display())
        }
        None if is_encrypted => format!("whose signature was not checked: {KEY} names no public key"),
        None => {
            format!("which came unencrypted and whose signature was not checked: {KEY} names no public key")
        }
    };
    let file = format!("vault_{version}_{build}.zip");
    let expected = sha256_in(&list, &file, &fetcher.shown(&list_name))?;
    if is_downloaded(slot, &expected, progress)? {
        progress(&format!("using {}, downloaded earlier", slot.package().display()));
    } else {
        download(slot, version, &file, &expected, &fetcher, progress)?;
    }
    progress(&format!("the SHA-256 of {file} is the one in HashiCorp's list, {signature_note}"));

    match extract(&slot.package(), PRODUCT.binary(), &slot.folder()) {
        Ok(extracted) => Ok(extracted),
        Err(ExtractError::Write(error)) => {
            Err(ServerError::write(PRODUCT, "write into", &slot.folder(), error))
        }
        Err(ExtractError::Package(reason)) => {
            let _ = fs::remove_file(slot.package());
            Err(ReleaseError::Package { why: reason }.into())
        }
    }
}

/// HashiCorp's name for our platform.
fn build_name(platform: &str) -> Option<&'static str> {
    match platform {
        "linux-x86_64" => Some("linux_amd64"),
        "linux-aarch64" => Some("linux_arm64"),
        "macos-x86_64" => Some("darwin_amd64"),
        "macos-aarch64" => Some("darwin_arm64"),
        _ => None,
    }
}

fn verify(
    fetcher: &Fetcher,
    list_name: &str,
    list: &[u8],
    key: &Path,
    search_path: &OsStr,
) -> Result<(), ReleaseError> {
    let is_absent =
        |status| matches!(status, StatusCode::NOT_FOUND | StatusCode::FORBIDDEN | StatusCode::GONE);
    for ending in SIGNATURES {
        match fetcher.small_file(&format!("{list_name}{ending}")) {
            Ok(signature) => return signature::check(list, &signature, key, search_path),
            Err(ReleaseError::Refused { status, .. }) if is_absent(status) => {}
            Err(error) => return Err(error),
        }
    }
    Err(ReleaseError::Unsigned { url: fetcher.shown(list_name) })
}

/// Whether an earlier run downloaded the complete package. A damaged package is removed.
fn is_downloaded(slot: &Slot, expected: &str, progress: &mut dyn FnMut(&str)) -> Result<bool, ServerError> {
    let package = slot.package();
    if !package.exists() {
        return Ok(false);
    }
    if sha256_of(&package).is_ok_and(|got| got == expected) {
        return Ok(true);
    }
    progress("the package downloaded earlier is damaged: removed, downloading it again");
    fs::remove_file(&package).map_err(ServerError::io("remove", &package))?;
    Ok(false)
}

/// The file has a temporary name until its hash has been checked. So a file with the final name is always
/// sound.
fn download(
    slot: &Slot,
    version: &str,
    file: &str,
    expected: &str,
    fetcher: &Fetcher,
    progress: &mut dyn FnMut(&str),
) -> Result<(), ServerError> {
    let downloads = slot.downloads();
    let failed = |doing, path: &Path, error| ServerError::write(PRODUCT, doing, path, error);
    fs::create_dir_all(&downloads).map_err(|error| failed("make the folder", &downloads, error))?;
    remove_leftovers(&downloads, &slot.part_prefix());
    if free_disk_mib(&downloads).is_ok_and(|free_mib| free_mib < needed_mib(PRODUCT)) {
        return Err(ServerError::disk_full(PRODUCT, &downloads));
    }
    let part = tempfile::Builder::new().prefix(&slot.part_prefix()).tempfile_in(&downloads);
    let mut part = part.map_err(|error| failed("make a file in", &downloads, error))?;
    let began = Instant::now();
    let arriving = fetcher.large_file(file)?;
    let total_mb = arriving.len.map_or("?".to_owned(), |len| (len / 1_000_000).to_string());
    progress(&format!("downloading {PRODUCT} {version} ({total_mb} MB)"));
    let got = arriving.write_to(part.as_file_mut(), &mut |arrived| {
        let arrived_mb = arrived / 1_000_000;
        progress(&format!("still downloading {PRODUCT} {version} ({arrived_mb} of {total_mb} MB)"));
    });
    let got = got.map_err(|stopped| match stopped {
        Stopped::Fetching(error) => error.into(),
        Stopped::Writing(error) => failed("write into", &downloads, error),
    })?;
    if got != expected {
        let url = fetcher.shown(file);
        let expected = expected.to_owned();
        return Err(ReleaseError::Damaged { url, expected, got }.into());
    }
    part.persist(slot.package()).map_err(|error| failed("rename", &downloads, error.error))?;
    progress(&format!("downloaded {PRODUCT} {version} in {:.0} s", began.elapsed().as_secs_f64()));
    Ok(())
}
