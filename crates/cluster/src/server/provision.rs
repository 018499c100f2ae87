//! Finds or downloads the requested server binary. It looks at an explicit path, on PATH, among the servers
//! of the release and in the cache, in this order, and downloads the binary otherwise.

use super::binary::{Origin, ServerBinary};
use super::cache::sha256_of;
use super::find_in_path::{find_in_path, query_version};
use super::install::Wanted;
use super::options::{OpenBaoSource, ProvisionOptions};
use super::strip_capabilities::unmarked;
use super::{Product, ServerError, ServerSpec};
use crate::machine::is_program;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

/// Finds or downloads the server, and reports to `progress`. Blocks, for minutes if it downloads, so async
/// code must call it in a separate thread.
pub fn provision(
    spec: &ServerSpec,
    options: &ProvisionOptions,
    progress: &mut dyn FnMut(&str),
) -> Result<ServerBinary, ServerError> {
    provision_from(spec, options, &OpenBaoSource::from_env(), progress)
}

/// Like [`provision`], which takes the source of OpenBao from the environment.
pub fn provision_from(
    spec: &ServerSpec,
    options: &ProvisionOptions,
    openbao: &OpenBaoSource,
    progress: &mut dyn FnMut(&str),
) -> Result<ServerBinary, ServerError> {
    tracing::info!("looking for the server on PATH and in {}", options.cache.display());
    unmarked(find(spec, options, openbao, progress)?, &options.cache, progress)
}

/// The server of this version on PATH, in the release or in the cache. Never downloads.
pub fn at_hand(product: Product, version: &str, options: &ProvisionOptions) -> Option<ServerBinary> {
    let found = match on_path(product, &options.search_path) {
        Some((path, found)) if found == version => {
            use_own(product, version, &path, options, &mut |_| {}).ok()
        }
        _ => Wanted::new(product, version, options, &OpenBaoSource::from_env()).installed(),
    };
    unmarked(found?, &options.cache, &mut |_| {}).ok()
}

fn find(
    spec: &ServerSpec,
    options: &ProvisionOptions,
    openbao: &OpenBaoSource,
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
        ServerSpec::Version { product, version } => match on_path(*product, &options.search_path) {
            Some((path, found)) if found == *version => use_own(*product, version, &path, options, progress),
            on_path => {
                if let Some((path, found)) = &on_path {
                    let path = path.display();
                    progress(&format!("{path} is {product} {found}, not {version}: not used"));
                }
                Wanted::new(*product, version, options, openbao)
                    .install(on_path.map(|(_, found)| found), progress)
            }
        },
    }
}

fn explicit(spec: &ServerSpec, product: Product, path: &Path) -> Result<ServerBinary, ServerError> {
    let reason = match path.metadata() {
        Err(error) => Some(error.to_string()),
        Ok(about) if about.is_dir() => Some("it is a folder".to_owned()),
        Ok(_) if !is_program(path) => Some("it is not executable; run `chmod +x` on it".to_owned()),
        Ok(_) => None,
    };
    if let Some(reason) = reason {
        return Err(ServerError::NotAProgram { spec: spec.to_string(), path: path.to_owned(), why: reason });
    }
    let path = std::path::absolute(path).map_err(ServerError::io("find", path))?;
    let (found, version) = query_version(&spec.to_string(), &path)?;
    if found != product {
        return Err(ServerError::OtherProduct { path, expected: product, found });
    }
    let sha256 = sha256_of(&path).map_err(ServerError::io("read", &path))?;
    Ok(ServerBinary { product, version, path, sha256, origin: Origin::ExplicitPath })
}

/// The product's program on PATH and the version that it reports. A program that does not respond like this
/// product is ignored.
pub fn on_path(product: Product, search_path: &OsStr) -> Option<(PathBuf, String)> {
    let path = find_in_path(product.binary(), search_path)?;
    let (found, version) = query_version(product.name(), &path).ok()?;
    if found == product { Some((path, version)) } else { None }
}

fn use_own(
    product: Product,
    version: &str,
    path: &Path,
    options: &ProvisionOptions,
    progress: &mut dyn FnMut(&str),
) -> Result<ServerBinary, ServerError> {
    let sha256 = sha256_of(path).map_err(ServerError::io("read", path))?;
    if options.pin(product, version).is_some_and(|pin| pin != sha256) {
        // Distributions build their own binaries, and the user chose to install this one.
        progress(&format!("{} says it is {version}, but is not the official build", path.display()));
    }
    let version = version.to_owned();
    let path = path.to_owned();
    Ok(ServerBinary { product, version, path, sha256, origin: Origin::Path })
}
