//! Copies a program that has file capabilities. Packages give them to Vault so that it can lock memory.
//!
//! For a program with file capabilities, the kernel ignores the request to end it with its parent, and hides
//! its open files from other processes. So nodes would outlive a killed harness. The copy has no
//! capabilities.

use super::cache::sha256_of;
use super::{ServerBinary, ServerError};
use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

/// Returns the program itself if it has no file capabilities, otherwise its copy in the cache, which is
/// created if it does not exist.
pub(super) fn unmarked(
    binary: ServerBinary,
    cache: &Path,
    progress: &mut dyn FnMut(&str),
) -> Result<ServerBinary, ServerError> {
    if !is_marked(&binary.path) {
        return Ok(binary);
    }
    let product = binary.product;
    let folder = cache.join("servers/unmarked").join(&binary.sha256);
    let copy = folder.join(product.binary());
    if sha256_of(&copy).is_ok_and(|sha256| sha256 == binary.sha256) {
        return Ok(ServerBinary { path: copy, ..binary });
    }
    progress(&format!(
        "{} has file capabilities, so it could outlive this program: using a copy without them, {}",
        binary.path.display(),
        copy.display()
    ));
    let failed = |error| ServerError::write(product, "write the copy", &copy, error);
    fs::create_dir_all(&folder).map_err(failed)?;
    // The copy is renamed when it is complete, because another run may do the same at the same time.
    let mut part = tempfile::NamedTempFile::new_in(&folder).map_err(failed)?;
    let mut original = File::open(&binary.path).map_err(ServerError::io("read", &binary.path))?;
    io::copy(&mut original, part.as_file_mut()).map_err(failed)?;
    fs::set_permissions(part.path(), Permissions::from_mode(0o755)).map_err(failed)?;
    part.persist(&copy).map_err(|error| failed(error.error))?;
    Ok(ServerBinary { path: copy, ..binary })
}

fn is_marked(path: &Path) -> bool {
    rustix::fs::getxattr_query(path, "security.capability").is_ok()
}

#[cfg(test)]
mod tests {
    use super::super::{Origin, Product};
    use super::*;

    #[test]
    fn a_program_without_file_capabilities_is_not_copied() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("vault");
        fs::write(&path, "#!/bin/sh\n").unwrap();
        let sha256 = sha256_of(&path).unwrap();
        let binary = ServerBinary {
            product: Product::Vault,
            version: "1.21.1".into(),
            path,
            sha256,
            origin: Origin::Path,
        };
        let cache = folder.path().join("cache");
        assert_eq!(unmarked(binary.clone(), &cache, &mut |message| panic!("{message}")).unwrap(), binary);
    }
}
