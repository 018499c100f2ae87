//! Searches the run folder for the keys and the token of the copied cluster. They are only in memory, so the
//! ordinary search, which reads them from the private folder, cannot do it.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use vaultquake_cluster::backend::Credentials;
use vaultquake_model::record::RunFolder;
use vaultquake_model::secret_scan::{Search, Secret};

/// Returns where the first one is, without quoting it.
pub fn find_leak(folder: &RunFolder, access: &Credentials) -> io::Result<Option<String>> {
    let search = Search::new(&secrets_of(access), &[])?;
    for path in files_below(folder.root(), &folder.private())? {
        let found = search.run(File::open(&path)?, &|| false)?;
        if let Some(hit) = found.hits.first() {
            let path = path.display();
            return Ok(Some(format!(
                "the {} is in {path} at byte {} ({})",
                hit.secret, hit.offset, hit.form
            )));
        }
    }
    Ok(None)
}

fn secrets_of(access: &Credentials) -> Vec<Secret> {
    let mut secrets = Vec::new();
    for (number, key) in access.unseal_keys.iter().chain(&access.recovery_keys).enumerate() {
        if let Ok(bytes) = STANDARD.decode(key) {
            secrets.push(Secret { name: format!("bytes of unseal key {number}"), bytes });
        }
        secrets.push(Secret { name: format!("unseal key {number}"), bytes: key.clone().into_bytes() });
    }
    if !access.root_token.is_empty() {
        secrets.push(Secret { name: "root token".to_owned(), bytes: access.root_token.clone().into_bytes() });
    }
    secrets
}

fn files_below(folder: &Path, except: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let kind = entry.file_type()?;
        if kind.is_dir() && entry.path() != except {
            files.extend(files_below(&entry.path(), except)?);
        } else if kind.is_file() {
            files.push(entry.path());
        }
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_found_in_any_file_and_never_quoted() {
        let directory = tempfile::tempdir().unwrap();
        let folder = RunFolder::make(directory.path()).unwrap();
        let log = folder.logs().join("n1.log");
        let key = STANDARD.encode([7; 33]);
        let access = Credentials {
            unseal_keys: vec![key.clone()],
            root_token: "s.0123456789".into(),
            ..Credentials::default()
        };
        fs::write(&log, "nothing").unwrap();
        assert_eq!(find_leak(&folder, &access).unwrap(), None);
        fs::write(&log, format!("key={key}")).unwrap();
        let reason = find_leak(&folder, &access).unwrap().unwrap();
        assert!(
            reason.contains("unseal key 0 is in")
                && reason.contains("n1.log at byte 4")
                && !reason.contains(&key),
            "{reason}"
        );
    }
}
