//! A server with file capabilities is replaced by a copy without them.

use rustix::fs::{XattrFlags, getxattr, setxattr};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use tempfile::TempDir;
use vaultquake_cluster::server::{ProvisionOptions, provision, sha256_of};
use vaultquake_test_support::Unmet;

const ATTRIBUTE: &str = "security.capability";

/// A folder with a program `vault` that has the capability `cap_ipc_lock=ep`.
pub fn marked_program() -> Result<TempDir, Unmet> {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("vault");
    fs::write(&path, "#!/bin/sh\necho 'Vault v1.21.1 (0)'\n").unwrap();
    fs::set_permissions(&path, Permissions::from_mode(0o755)).unwrap();
    let mark = [0x0200_0001_u32, 1 << 14, 0, 0, 0].map(u32::to_le_bytes).concat();
    setxattr(&path, ATTRIBUTE, &mark, XattrFlags::empty())
        .map_err(|error| Unmet::Missing(format!("setting file capabilities needs root: {error}")))?;
    Ok(folder)
}

pub fn is_copied_once(folder: &Path) {
    let is_marked = |path: &Path| getxattr(path, ATTRIBUTE, &mut [0; 64]).is_ok();
    let copy = folder.join("vault");
    let cache = folder.join("cache");
    let spec = format!("vault={}", copy.display()).parse().unwrap();
    let options = ProvisionOptions { cache: cache.clone(), ..ProvisionOptions::from_env().unwrap() };
    let mut copies = 0;
    let mut count = |line: &str| copies += usize::from(line.contains("has file capabilities"));
    let first = provision(&spec, &options, &mut count).unwrap();
    assert!(first.path.starts_with(&cache) && !is_marked(&first.path) && is_marked(&copy));
    assert_eq!(sha256_of(&first.path).unwrap(), sha256_of(&copy).unwrap());
    assert_eq!(fs::metadata(&first.path).unwrap().permissions().mode() & 0o777, 0o755);
    assert_eq!(provision(&spec, &options, &mut count).unwrap(), first);
    assert_eq!(copies, 1);
}
