//! Collects how a run differs from the user's files, and which file did not work.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, Mutex};
use vaultquake_model::error::Error;
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, FileDifference, FileFailure, NodeHost};

/// What programs report when their host lacks something that production may have.
const MISSING: [&str; 10] = [
    "no such file",
    "no such host",
    "no route to host",
    ":53: ",
    "not found in $path",
    "not permitted",
    "read-only file system",
    "credential",
    "too many open files",
    "no space left",
];

#[derive(Clone, Default)]
pub struct Account {
    differences: Arc<Mutex<BTreeSet<FileDifference>>>,
    failure: Arc<Mutex<Option<FileFailure>>>,
    hosts: Arc<Mutex<Vec<NodeHost>>>,
}

impl Account {
    pub fn note(&self, differences: impl IntoIterator<Item = FileDifference>) {
        self.differences.lock().unwrap().extend(differences);
    }

    /// A host's guesses can cause any failure, but the limits of its supervisor are those of production.
    pub fn consider(&self, host: &NodeHost) {
        self.hosts.lock().unwrap().push(host.clone());
    }

    /// Records the first failure, and returns it as the error of the setup. `what` is a clause.
    pub fn fail(&self, file: &Path, what: &str, cause: &str) -> Error {
        let lower = cause.to_lowercase();
        let may_be_ours = cause.is_empty() || MISSING.iter().any(|phrase| lower.contains(phrase));
        let is_limited = |NodeHost { supervisor, .. }: &NodeHost| {
            lower.contains("read-only file system") && !supervisor.read_only.is_empty()
                || lower.contains("too many open files") && supervisor.open_files.is_some()
        };
        let hosts = self.hosts.lock().unwrap();
        let may_be_ours =
            may_be_ours && !hosts.iter().any(is_limited) || hosts.iter().any(|host| host.is_guessed);
        let failure = FileFailure { file: file.into(), what: what.into(), cause: cause.into(), may_be_ours };
        self.failure.lock().unwrap().get_or_insert(failure);
        format!("{}: {what}: {cause}", file.display()).trim_end_matches([':', ' ']).into()
    }

    /// The site cannot be built as a file needs it.
    pub fn cannot_host(&self, file: &Path, reason: &Error) -> Error {
        self.fail(file, &reason.to_string(), "")
    }

    #[cfg(test)]
    pub fn decisive_text(&self) -> String {
        let differences = self.differences.lock().unwrap();
        differences.iter().filter(|noted| noted.can_change_result).map(|noted| &*noted.done).collect()
    }

    pub fn write_to(&self, journal: &Journal) {
        for difference in std::mem::take(&mut *self.differences.lock().unwrap()) {
            journal.write(Event::FileDiffers(difference.into()));
        }
        if let Some(failure) = self.failure.lock().unwrap().take() {
            journal.write(Event::FileFailed(failure.into()));
        }
    }
}
