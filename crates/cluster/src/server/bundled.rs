//! Servers that a release brings along, so that the first run needs no network.
//!
//! They are in `libexec/vaultquake` beside the program's folder. It has the layout of the cache, and is never
//! written to.

use super::Product;
use super::cache::{Slot, sha256_of};
use crate::machine::is_program;
use std::path::PathBuf;

/// The program of this version, if it was installed with Vaultquake. Verifies nothing.
pub(super) fn find(product: Product, version: &str) -> Option<PathBuf> {
    let this_program = std::env::current_exe().ok()?;
    let folder = this_program.parent()?.parent()?.join("libexec/vaultquake");
    Some(Slot::new(&folder, product, version).binary()).filter(|path| is_program(path))
}

/// The same, if it has the pinned hash.
pub(super) fn verified(
    product: Product,
    version: &str,
    pin: &str,
    progress: &mut dyn FnMut(&str),
) -> Option<PathBuf> {
    let path = find(product, version)?;
    let reason = match sha256_of(&path) {
        Ok(got) if got == pin => return Some(path),
        Ok(got) => format!("SHA-256 expected {pin}, got {got}"),
        Err(error) => error.to_string(),
    };
    progress(&format!("{} is damaged ({reason}): not executed; unpack the release again", path.display()));
    None
}
