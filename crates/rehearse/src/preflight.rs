//! What is refused before anything starts, each with its reason and a way out.

use crate::copy::NamespaceKeys;
use std::fs::File;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use vaultquake_cluster::machine::{free_disk_mib, free_memory_mib};
use vaultquake_cluster::snapshot::{SealSeen, SnapshotSeen, look_into};
use vaultquake_input::read_unseal_or_recovery_keys;
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};

/// Operators save a snapshot with this command.
pub const SAVE: &str = "`bao operator raft snapshot save prod.snap`, or the same with `vault`";

/// Reads the keys. They open production, so nobody else may read their file.
pub fn keys(path: &Path) -> Result<Vec<String>> {
    private_keys(path).context("--keys")
}

/// Each argument is `NAMESPACE=FILE`.
pub fn namespace_keys(arguments: &[String]) -> Result<NamespaceKeys> {
    let read = |argument: &String| -> Result<_> {
        let parts = argument.split_once('=').map(|(namespace, file)| (namespace.trim_matches('/'), file));
        let (namespace, file) = parts
            .filter(|(namespace, file)| !namespace.is_empty() && Path::new(file).is_file())
            .ok_or("write NAMESPACE=FILE with a file that exists, such as team-a=team-a.keys")?;
        Ok((namespace.to_owned(), private_keys(Path::new(file))?))
    };
    arguments.iter().map(read).collect::<Result<_>>().context("--namespace-keys")
}

fn private_keys(path: &Path) -> Result<Vec<String>> {
    let about =
        std::fs::metadata(path).explain(|error| format!("cannot read {}: {error}", path.display()))?;
    if about.permissions().mode() & 0o077 != 0 {
        let path = path.display();
        bail!("other users can read {path}, which opens your cluster: run `chmod 600 {path}`");
    }
    Ok(read_unseal_or_recovery_keys(path)?)
}

/// The files of the audit logs, each once.
pub fn audit_logs(paths: &[PathBuf]) -> Result<Vec<PathBuf>> {
    match paths {
        [] => Ok(Vec::new()),
        paths => vaultquake_auditlog::check(paths).context("--audit-log"),
    }
}

/// The folder of external plugins. Servers refuse a link to it.
pub fn plugins(path: &Path) -> Result<PathBuf> {
    let found = path.canonicalize().and_then(|path| path.read_dir().map(|_| path));
    found.explain(|error| {
        let way = "name the folder that the configuration of your servers calls `plugin_directory`";
        format!("--plugins: cannot read the folder {}: {error}; {way}", path.display())
    })
}

/// Reads the whole snapshot. Returns it with its seal.
pub fn snapshot(path: &Path) -> Result<(SnapshotSeen, SealSeen)> {
    if path.is_dir() {
        let reason = format!(
            "--snapshot: {} is a folder, which only --restore and --migrate take; name one file in it",
            path.display()
        );
        return Err(reason.into());
    }
    let file =
        File::open(path).explain(|error| format!("--snapshot: cannot read {}: {error}", path.display()))?;
    let seen = look_into(file)
        .explain(|reason| format!("--snapshot: {}: {reason}; save it again with {SAVE}", path.display()))?;
    let seal = seen.seal.clone().ok_or(
        "--snapshot: it does not say how its cluster is unsealed, so it is not a snapshot of OpenBao or \
             HashiCorp Vault with Raft storage",
    )?;
    Ok((seen, seal))
}

/// The number of keys that the snapshot needs, if there are so many.
pub fn opens(seal: &SealSeen, keys: usize) -> Result<usize> {
    if keys < seal.threshold {
        let kind = if seal.kind == "shamir" { "unseal" } else { "recovery" };
        bail!("--keys: the snapshot needs {} {kind} keys, and the file has {keys}", seal.threshold);
    }
    Ok(seal.threshold)
}

/// Three nodes keep the store and two snapshots of it each. One more copy is for the rollback, and one for a
/// snapshot before the upgrade.
const COPIES: u64 = 12;
/// For logs and the files of a small store.
const SPARE_MIB: u64 = 500;

/// Checks the disk of the folder for run folders. `bytes` is the size of the snapshot.
pub fn space(out: &Path, bytes: u64) -> Result<()> {
    let needed_mib = (bytes >> 20) * COPIES + SPARE_MIB;
    enough(free_disk_mib(out), needed_mib, |free_mib| {
        format!(
            "a copy of this snapshot needs about {needed_mib} MiB in {}, and {free_mib} MiB are free; \
             choose another place with --out DIR",
            out.display()
        )
    })
}

/// An unknown metric prevents nothing.
fn enough(free_mib: io::Result<u64>, needed_mib: u64, reason: impl Fn(u64) -> String) -> Result<()> {
    match free_mib {
        Ok(free_mib) if free_mib < needed_mib => Err(reason(free_mib).into()),
        _ => Ok(()),
    }
}

/// OpenBao 2.6.1 used 8.1 GB of memory while it restored a snapshot of 2.0 GB.
const MEMORY: u64 = 4;

/// A server that runs out of memory would look like one that cannot be upgraded.
pub fn memory(bytes: u64) -> Result<()> {
    let needed_mib = (bytes >> 20) * MEMORY;
    enough(free_memory_mib(), needed_mib, |free_mib| {
        format!(
            "a server needs about {needed_mib} MiB of memory to restore this snapshot, and {free_mib} MiB \
             are free; use a machine with more memory, or add swap space"
        )
    })
}

/// A remark if the cluster of the snapshot has never run the version that the user names.
pub fn other_version(seen: &SnapshotSeen, from: &str, option: &str) -> Option<String> {
    // Servers leave out what follows the number of a development build.
    let is_known = seen.versions.is_empty() || seen.versions.iter().any(|version| from.starts_with(version));
    if is_known {
        return None;
    }
    Some(format!(
        "the cluster of this snapshot has run {}, and {option} names {from}: use the version that it \
             runs now",
        seen.versions.join(", ")
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_snapshot_that_the_keys_open_is_accepted() {
        let of = |kind: &str| SealSeen { kind: kind.to_owned(), threshold: 3 };
        assert_eq!(opens(&of("shamir"), 5).unwrap(), 3);
        assert!(
            opens(&of("shamir"), 2)
                .unwrap_err()
                .to_string()
                .contains("needs 3 unseal keys, and the file has 2")
        );
        assert!(opens(&of("awskms"), 2).unwrap_err().to_string().contains("needs 3 recovery keys"));
    }

    #[test]
    fn a_version_that_the_cluster_never_ran_is_remarked() {
        let seen =
            SnapshotSeen { versions: vec!["1.19.0".into(), "2.6.1".into()], ..SnapshotSeen::default() };
        assert_eq!(other_version(&seen, "2.6.1", "--from"), None);
        assert_eq!(other_version(&seen, "1.19.0-beta1", "--from"), None);
        assert!(
            other_version(&seen, "2.7.2", "--from")
                .unwrap()
                .contains("has run 1.19.0, 2.6.1, and --from names 2.7.2")
        );
        assert_eq!(other_version(&SnapshotSeen::default(), "2.7.2", "--from"), None);
    }

    #[test]
    fn keys_that_others_can_read_are_refused_with_the_way_out() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("keys");
        std::fs::write(&path, format!("{}\n", "ab".repeat(33))).unwrap();
        let with_mode = |mode| {
            std::fs::set_permissions(&path, std::fs::Permissions::from_mode(mode)).unwrap();
            keys(&path).map_err(|error| error.to_string())
        };
        assert_eq!(with_mode(0o600).unwrap().len(), 1);
        let reason = with_mode(0o640).unwrap_err();
        assert!(reason.contains(&format!("`chmod 600 {}`", path.display())), "{reason}");
    }
}
