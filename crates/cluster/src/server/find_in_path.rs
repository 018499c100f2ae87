//! Finds the user's own programs, on PATH or at a given path. They are trusted, so they may be run to learn
//! their version.

use super::subprocess::run;
use super::{Product, ServerError};
use crate::machine::find_program;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

/// The environment that every start of a server's program needs. It would otherwise ask its maker for new
/// versions and the metadata address of AWS for credentials, and Vault Enterprise would report the test's
/// clients under the user's licence.
pub const NO_CALLS_OUT: [(&str, &str); 3] = [
    ("CHECKPOINT_DISABLE", "1"),
    ("AWS_EC2_METADATA_DISABLED", "true"),
    ("OPTOUT_LICENSE_REPORTING", "true"),
];

const VERSION_WITHIN: Duration = Duration::from_secs(15);

/// The first executable file with this name in the absolute folders of a PATH value.
pub fn find_in_path(name: &str, search_path: &OsStr) -> Option<PathBuf> {
    find_program(name, &[], search_path)
}

/// Runs `<path> version` and reads the product and version from its output.
pub fn query_version(spec: &str, path: &Path) -> Result<(Product, String), ServerError> {
    let finished = run(Command::new(path).arg("version").envs(NO_CALLS_OUT), VERSION_WITHIN, &mut |_| {})
        .map_err(|error| ServerError::NotAProgram {
            spec: spec.to_owned(),
            path: path.to_owned(),
            why: error.to_string(),
        })?;
    match read_version(&finished.output) {
        Some(found) if finished.status.success() => Ok(found),
        _ => {
            let output = finished.output.chars().take(200).collect();
            Err(ServerError::NoVersion { path: path.to_owned(), output })
        }
    }
}

/// Reads the output of `<program> version`. Any line may contain `OpenBao v2.7.2 (9e0a…), committed …`.
pub fn read_version(output: &str) -> Option<(Product, String)> {
    output.lines().find_map(|line| {
        let mut words = line.split_whitespace();
        let product = Product::from_title(words.next()?)?;
        let version = words.next()?.strip_prefix('v')?;
        Some((product, version.trim_end_matches(',').to_owned()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn reads_what_the_programs_say() {
        let output = "OpenBao v2.7.2 (9e0a0d3c), committed 2026-10-26T20:32:27Z\n";
        assert_eq!(read_version(output), Some((Product::OpenBao, "2.7.2".to_owned())));
        let output = "WARNING: something\nVault v1.20.1 (abc), built 2025-07-01\n";
        assert_eq!(read_version(output), Some((Product::Vault, "1.20.1".to_owned())));
        assert_eq!(read_version("Consul v1.2.3\n"), None);
        assert_eq!(read_version("OpenBao 2.7.2\n"), None);
        assert_eq!(read_version(""), None);
    }

    #[test]
    fn looks_only_where_a_program_can_be() {
        let folder = tempfile::tempdir().unwrap();
        let first = folder.path().join("1");
        let second = folder.path().join("2");
        for (folder, mode) in [(&first, 0o644), (&second, 0o755)] {
            std::fs::create_dir(folder).unwrap();
            std::fs::write(folder.join("bao"), "").unwrap();
            std::fs::set_permissions(folder.join("bao"), std::fs::Permissions::from_mode(mode)).unwrap();
        }
        let path = std::env::join_paths([Path::new("."), &first, &second]).unwrap();
        assert_eq!(find_in_path("bao", &path), Some(second.join("bao")));
        assert_eq!(find_in_path("vault", &path), None);
    }
}
