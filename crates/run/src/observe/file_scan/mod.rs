//! After everything has ended: what the remaining files show. The servers no longer write and the history is
//! complete, so what is joined is what is there.
//!
//! * **Audit entries are joined by request id.** A response carries the id of its entries, also when a
//!   standby forwarded the request (then it is the leader's id). Responses without a body have no id and are
//!   counted by path or by kind. A standby's own attempt at a write leaves a pair of entries whose response
//!   is an error, which does not count. What cannot be parsed is skipped up to the next entry, because a full
//!   disk leaves half lines.
//! * **A search must find something.** Together with the secrets, it looks for words that must be there: a
//!   tenant's id in audit files, the name of a policy in stored data, the address or the mount in a server's
//!   log. A kind of file without its word was not searched. A secret in the harness's own files is a failure
//!   of the harness (exit code 3).
//! * **An attached cluster goes on running.** Its files are read where the attach file names them.
//! * **Every run checks all of its files.** They are read as streams, so their size costs only time.
//! * **A long run checks its files while it goes on** (`digest`), and only what is left afterwards.

mod audit;
mod digest;
#[cfg(test)]
mod digest_tests;
mod find_files;
mod follow_audit;
mod match_without_id;
mod plaintext;
mod shorten_log;

pub use digest::Digest;

use std::io;
use vaultquake_cluster::backend::NodeFiles;
use vaultquake_cluster::machine::blocking;
use vaultquake_model::record::{Journal, RunFolder};
use vaultquake_model::{Event, NodeId, PlaceKind, PlaintextSearch};

/// The files that a run's cluster has left.
#[derive(Clone)]
pub struct RunFiles {
    pub nodes: Vec<NodeRemains>,
    /// The mount of the load's secrets.
    pub kv_mount: String,
    /// A text that every node stores unencrypted: the path of one of the run's policies.
    pub stored: String,
}

#[derive(Clone)]
pub struct NodeRemains {
    pub id: NodeId,
    /// The address in the server's configuration, which is also in its log.
    pub url: String,
    pub files: NodeFiles,
}

/// The checks to carry out.
#[derive(Clone, Copy)]
pub struct RequiredScans {
    pub audit: bool,
    pub secrecy: bool,
}

/// Checks the files and writes the results to the journal. Stops early when `is_cancelled`. Does nothing if
/// the run has no secrets yet.
pub async fn look_at_rest(
    folder: &RunFolder,
    remains: RunFiles,
    asked: RequiredScans,
    journal: &Journal,
    is_cancelled: impl Fn() -> bool + Send + Sync + 'static,
) -> io::Result<()> {
    look_at_what_is_left(folder, remains, asked, PlaintextSearch::default(), journal, is_cancelled).await
}

/// The same for a run that may have removed files already. `removed` is its search of those files.
pub async fn look_at_what_is_left(
    folder: &RunFolder,
    remains: RunFiles,
    asked: RequiredScans,
    removed: PlaintextSearch,
    journal: &Journal,
    is_cancelled: impl Fn() -> bool + Send + Sync + 'static,
) -> io::Result<()> {
    let folder = folder.clone();
    let journal = journal.clone();
    blocking(move || {
        let Some(secrets) = folder.secrets()? else { return Ok(()) };
        if asked.audit {
            let read = audit::read(&folder.history(), &remains, &is_cancelled)?;
            if !is_cancelled() {
                journal.write(Event::AuditRead(Box::new(read)));
            }
        }
        if asked.secrecy {
            let found = plaintext::search(&folder, &remains, &secrets, removed, &is_cancelled)?;
            for hit in found.hits.iter().filter(|hit| hit.kind == PlaceKind::RunFolder) {
                let reason =
                    format!("the {} is in {} at byte {} ({})", hit.secret, hit.file, hit.offset, hit.form);
                journal.write(Event::HarnessError { reason });
            }
            journal.write(Event::PlaintextSearched(Box::new(found)));
        }
        Ok(())
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs::{self, File};
    use std::os::unix::fs::FileExt;
    use std::time::Instant;

    const SECRETS: &str = r#"{"access":{"root_token":"s.0123456789","unseal_keys":[],"tenants":[]},"canary":"vqc0123456789ab"}"#;

    async fn journal_after(planted: &str) -> String {
        let directory = tempfile::tempdir().unwrap();
        let folder = RunFolder::at(directory.path());
        fs::create_dir(folder.private()).unwrap();
        fs::write(folder.run_json(), "{}").unwrap();
        fs::write(folder.history(), planted).unwrap();
        let journal = Journal::create(&folder.journal(), Instant::now()).unwrap();
        let remains =
            RunFiles { nodes: vec![], kv_mount: "secret".into(), stored: "sys/policy/tenant-".into() };
        let required = RequiredScans { audit: true, secrecy: true };
        let look = || look_at_rest(&folder, remains.clone(), required, &journal, || false);
        look().await.unwrap();
        assert_eq!(fs::read_to_string(folder.journal()).unwrap(), "", "there are no secrets yet");
        folder.write_secret("secrets.json", SECRETS.as_bytes()).unwrap();
        look().await.unwrap();
        fs::read_to_string(folder.journal()).unwrap()
    }

    #[tokio::test]
    async fn a_secret_is_found_at_the_end_of_a_large_store() {
        let directory = tempfile::tempdir().unwrap();
        let folder = RunFolder::make(directory.path()).unwrap();
        folder.write_secret("secrets.json", SECRETS.as_bytes()).unwrap();
        let data = directory.path().join("data");
        fs::create_dir(&data).unwrap();
        File::create(data.join("vault.db")).unwrap().write_all_at(b"s.0123456789", 300 << 20).unwrap();
        let files = NodeFiles { data: Some(data), ..NodeFiles::default() };
        let node = NodeRemains { id: NodeId::new("n1"), url: "https://n1".into(), files };
        let remains = RunFiles { nodes: vec![node], kv_mount: "secret".into(), stored: "sys/policy/".into() };
        let journal = Journal::create(&folder.journal(), Instant::now()).unwrap();
        let scans = RequiredScans { audit: false, secrecy: true };
        look_at_rest(&folder, remains, scans, &journal, || false).await.unwrap();
        let written = fs::read_to_string(folder.journal()).unwrap();
        assert!(written.contains(r#""file":"vault.db","offset":314572800"#), "{written}");
    }

    #[tokio::test]
    async fn a_secret_in_the_run_folder_is_a_harness_error() {
        let clean = journal_after("nothing\n").await;
        assert!(clean.contains("audit_read") && clean.contains("plaintext_searched"), "{clean}");
        assert!(!clean.contains("harness_error"), "{clean}");
        let leaking = journal_after("a value: vqc0123456789ab-77\n").await;
        let reason = "the canary is in history.jsonl at byte 9 (raw)";
        assert!(leaking.contains("harness_error") && leaking.contains(reason), "{leaking}");
        assert!(!leaking.contains("vqc0123456789ab"));
    }
}
