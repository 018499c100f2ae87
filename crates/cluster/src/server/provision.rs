//! Finds or downloads the requested server binary. It looks at an explicit path, on PATH and in the cache, in this
//! order, and downloads the binary otherwise.

use super::cache::{cache_folder, sha256_of};
use super::install::from_cache;
use super::path::{ask_version, find_in_path, is_program};
use super::unmarked::unmarked;
use super::{OFFICIAL, Pin, Product, ServerError, ServerSpec, VaultReleases, platform};
use std::ffi::{OsStr, OsString};
use std::fmt;
use std::path::{Path, PathBuf};

/// A program that can run as a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerBinary {
    pub product: Product,
    /// For example `2.7.2`. The user's own binary reports its version itself. All others are checked by their hash.
    pub version: String,
    /// Absolute.
    pub path: PathBuf,
    /// The SHA-256 of the file as it is now, as 64 lower-case hexadecimal digits.
    pub sha256: String,
    pub origin: Origin,
}

impl ServerBinary {
    /// Whether this is the official build of this version for this machine, according to its hash.
    pub fn is_official(&self) -> bool {
        // Only programs from HashiCorp's own list of hashes get into the cache as Vault.
        if self.product == Product::Vault && matches!(self.origin, Origin::Cache | Origin::Installed) {
            return true;
        }
        let platform = platform();
        let same = |pin: &Pin| (pin.product, pin.version) == (self.product, self.version.as_str());
        OFFICIAL.iter().any(|pin| same(pin) && pin.platform == platform && pin.sha256 == self.sha256)
    }

    /// The former name of [`ServerBinary::is_official`].
    #[deprecated = "use `is_official`"]
    pub fn is_pinned(&self) -> bool {
        self.is_official()
    }
}

/// Where the binary comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    ExplicitPath,
    /// Found in the folders of PATH.
    Path,
    Cache,
    /// Downloaded just now.
    Installed,
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Origin::ExplicitPath => "given by its path",
            Origin::Path => "found on PATH",
            Origin::Cache => "in the cache",
            Origin::Installed => "downloaded now",
        })
    }
}

#[derive(Clone, Debug)]
pub struct ProvisionOptions {
    /// The folder for downloaded servers.
    pub cache: PathBuf,
    /// A list of folders in the form of PATH, in which the server and pip are looked for.
    pub search_path: OsString,
    /// Whether a version of OpenBao with an unknown hash may be downloaded.
    pub allow_unpinned: bool,
    pub pins: Vec<Pin>,
    pub releases: VaultReleases,
}

impl ProvisionOptions {
    pub fn from_env() -> Result<Self, ServerError> {
        Ok(Self {
            cache: cache_folder()?,
            search_path: std::env::var_os("PATH").unwrap_or_default(),
            allow_unpinned: false,
            pins: OFFICIAL.to_vec(),
            releases: VaultReleases::from_env(),
        })
    }

    pub(super) fn pin(&self, product: Product, version: &str) -> Option<&'static str> {
        let platform = platform();
        let here = |pin: &&Pin| pin.product == product && pin.platform == platform;
        self.pins.iter().filter(here).find(|pin| pin.version == version).map(|pin| pin.sha256)
    }
}

/// Finds or downloads the server, and reports to `progress`. Blocks, for minutes if it downloads, so async code must
/// call it in a separate thread.
pub fn provision(
    spec: &ServerSpec,
    options: &ProvisionOptions,
    progress: &mut dyn FnMut(&str),
) -> Result<ServerBinary, ServerError> {
    tracing::info!("looking for the server on PATH and in {}", options.cache.display());
    unmarked(find(spec, options, progress)?, &options.cache, progress)
}

fn find(
    spec: &ServerSpec,
    options: &ProvisionOptions,
    progress: &mut dyn FnMut(&str),
) -> Result<ServerBinary, ServerError> {
    match spec {
        ServerSpec::Image { .. } => Err(ServerError::NeedsDocker { spec: spec.clone() }),
        ServerSpec::Binary { product, path } => explicit(spec, *product, path),
        ServerSpec::OnPath { product } => {
            let path = find_in_path(product.binary(), &options.search_path);
            let path = path.ok_or(ServerError::NotOnPath { product: *product })?;
            Ok(ServerBinary { origin: Origin::Path, ..explicit(spec, *product, &path)? })
        }
        ServerSpec::Version { product, version } => {
            let on_path = on_path(*product, &options.search_path);
            match on_path {
                Some((path, found)) if found == *version => {
                    use_own(*product, version, &path, Origin::Path, options, progress)
                }
                on_path => {
                    if let Some((path, found)) = &on_path {
                        let path = path.display();
                        progress(&format!("{path} is {product} {found}, not {version}: not used"));
                    }
                    from_cache(*product, version, on_path.map(|(_, found)| found), options, progress)
                }
            }
        }
    }
}

fn explicit(spec: &ServerSpec, product: Product, path: &Path) -> Result<ServerBinary, ServerError> {
    let why = match path.metadata() {
        Err(error) => Some(error.to_string()),
        Ok(about) if about.is_dir() => Some("it is a folder".to_owned()),
        Ok(_) if !is_program(path) => Some("it is not executable; run `chmod +x` on it".to_owned()),
        Ok(_) => None,
    };
    if let Some(why) = why {
        return Err(ServerError::NotAProgram { spec: spec.to_string(), path: path.to_owned(), why });
    }
    let path = std::path::absolute(path).map_err(ServerError::io("find", path))?;
    let (found, version) = ask_version(&spec.to_string(), &path)?;
    if found != product {
        return Err(ServerError::OtherProduct { path, expected: product, found });
    }
    let sha256 = sha256_of(&path).map_err(ServerError::io("read", &path))?;
    Ok(ServerBinary { product, version, path, sha256, origin: Origin::ExplicitPath })
}

/// The product's program on PATH and the version that it reports. A program that does not respond like this product is
/// ignored.
pub fn on_path(product: Product, search_path: &OsStr) -> Option<(PathBuf, String)> {
    let path = find_in_path(product.binary(), search_path)?;
    let (found, version) = ask_version(product.name(), &path).ok()?;
    (found == product).then_some((path, version))
}

fn use_own(
    product: Product,
    version: &str,
    path: &Path,
    origin: Origin,
    options: &ProvisionOptions,
    progress: &mut dyn FnMut(&str),
) -> Result<ServerBinary, ServerError> {
    let sha256 = sha256_of(path).map_err(ServerError::io("read", path))?;
    if options.pin(product, version).is_some_and(|pin| pin != sha256) {
        // Distributions build their own binaries, and the user chose to install this one.
        progress(&format!("{} says it is {version}, but is not the official build", path.display()));
    }
    Ok(ServerBinary { product, version: version.to_owned(), path: path.to_owned(), sha256, origin })
}
