//! Runs a command with secrets that occur nowhere else, ends it in a chosen way, and searches everything that
//! it has left for those secrets.

use crate::harness::{Ended, RUN_WITHIN, Running, place, signal, vaultquake, wait_for};
use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::SystemTime;
use tempfile::TempDir;
use vaultquake_cluster::server::cache_folder;
use vaultquake_model::secret_scan::{Search, Secret};

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Ending {
    Pass,
    Failure,
    Interrupt,
    /// SIGKILL, followed by `clean`.
    Kill,
}

impl Ending {
    pub const ALL: [Self; 4] = [Self::Pass, Self::Failure, Self::Interrupt, Self::Kill];
}

/// One command, with a working folder, a temporary folder and a state folder of its own.
pub struct Marked {
    pub directory: PathBuf,
    pub ending: Ending,
    temporary: TempDir,
    began: SystemTime,
    /// Tokens and keys of the user's cluster. They must not be in the output folder at any time.
    credentials: Vec<Secret>,
    /// Secrets that the user's programs may print. After a kill, their logs are kept in the state folder.
    printed: Vec<Secret>,
}

impl Marked {
    pub fn new(name: &str, ending: Ending) -> Self {
        let temporary = tempfile::tempdir().unwrap();
        // PostgreSQL runs as another user.
        fs::set_permissions(temporary.path(), Permissions::from_mode(0o755)).unwrap();
        let directory = place(&format!("{name}-{ending:?}"));
        Self { directory, ending, temporary, began: SystemTime::now(), credentials: vec![], printed: vec![] }
    }

    /// Makes up a credential of the user.
    pub fn credential(&mut self, name: &str) -> String {
        let marker = new_marker();
        self.credentials.push(secret(name, &marker));
        marker
    }

    /// Adds the tokens and keys in a file, which are its long words.
    pub fn credentials_in(&mut self, file: &Path) {
        let found = long_words(file);
        assert!(!found.is_empty(), "{} has no credential", file.display());
        self.credentials.extend(found);
    }

    /// Makes up a secret that a program of the user gets.
    pub fn printed(&mut self, name: &str) -> String {
        let marker = new_marker();
        self.printed.push(secret(name, &marker));
        marker
    }

    pub fn write(&self, name: &str, text: &str) {
        fs::write(self.directory.join(name), text).unwrap();
        fs::set_permissions(self.directory.join(name), Permissions::from_mode(0o600)).unwrap();
    }

    pub fn out(&self) -> PathBuf {
        self.directory.join("out")
    }

    /// Whether the command has printed this text, or written it to a file in its output folder.
    pub fn has_written(&self, text: &str) -> bool {
        let streams = ["stdout", "stderr"].map(|name| self.directory.join(name));
        let records = files_below(&self.out()).into_iter().filter(|file| file.ends_with("journal.jsonl"));
        records
            .chain(streams)
            .any(|file| fs::read_to_string(file).is_ok_and(|written| written.contains(text)))
    }

    /// Runs the command to its ending, and fails if a secret is left. Signals are sent once it `is_underway`.
    /// The user's programs can list further secrets in the file `issued`.
    pub fn run(mut self, command: &mut Command, is_underway: impl Fn(&Self) -> bool) -> Ended {
        let running = Running::start(&self.directory, self.isolate(command));
        let mut leaks = Vec::new();
        if matches!(self.ending, Ending::Interrupt | Ending::Kill) {
            wait_for("the moment for the signal", RUN_WITHIN, || is_underway(&self).then_some(()));
            leaks.extend(find(&self.credentials, files_below(&self.out())));
            signal(running.pid(), if self.ending == Ending::Kill { "KILL" } else { "INT" });
        }
        let ended = running.end(RUN_WITHIN);
        let mut streams = vec![self.directory.clone()];
        if self.ending == Ending::Kill && self.out().exists() {
            let beside = self.directory.join("clean");
            fs::create_dir(&beside).unwrap();
            let clean = Running::start(&beside, self.isolate(vaultquake().arg("clean").arg(self.out())));
            clean.end(RUN_WITHIN).expect_code(0);
            streams.push(beside);
        }
        self.printed.extend(long_words(&self.directory.join("issued")));
        let mut files: Vec<_> =
            streams.iter().flat_map(|at| [at.join("stdout"), at.join("stderr")]).collect();
        files.extend(files_below(&self.out()));
        files.extend(files_below(self.temporary.path()));
        let is_new =
            |file: &PathBuf| file.metadata().and_then(|it| it.modified()).is_ok_and(|at| at >= self.began);
        // The disks of the test Kubernetes are in the cache too. A runner pod has the token until it has
        // healed the cluster, and the tests there check that the pod is then removed.
        let cache = cache_folder().unwrap();
        let is_of_kubernetes = |file: &PathBuf| file.starts_with(cache.join("kubernetes"));
        files.extend(files_below(&cache).into_iter().filter(|file| !is_of_kubernetes(file) && is_new(file)));
        let state = files_below(&self.directory.join("state"));
        leaks.extend(find(&self.credentials, [files.clone(), state.clone()].concat()));
        leaks.extend(find(
            &self.printed,
            if self.ending == Ending::Kill { files } else { [files, state].concat() },
        ));
        assert!(leaks.is_empty(), "after {:?}: {leaks:#?}", self.ending);
        let is_as_planned = match self.ending {
            Ending::Pass => ended.code == Some(0),
            Ending::Failure => matches!(ended.code, Some(1..=64)),
            Ending::Interrupt => ended.code == Some(130),
            Ending::Kill => ended.signal == Some(9),
        };
        assert!(is_as_planned, "{:?} was planned: {}", self.ending, ended.all());
        ended
    }

    fn isolate<'c>(&self, command: &'c mut Command) -> &'c mut Command {
        command.current_dir(&self.directory).env("TMPDIR", self.temporary.path());
        command.env("XDG_STATE_HOME", self.directory.join("state"))
    }
}

/// It has the form of no token, so only its value can reveal it.
fn new_marker() -> String {
    format!("m{:016x}", rand::random::<u64>())
}

fn secret(name: &str, text: &str) -> Secret {
    Secret { name: name.to_owned(), bytes: text.into() }
}

fn long_words(file: &Path) -> Vec<Secret> {
    let text = fs::read_to_string(file).unwrap_or_default();
    let name = format!("a secret from {}", file.file_name().unwrap().display());
    text.split_whitespace().filter(|word| word.len() >= 24).map(|word| secret(&name, word)).collect()
}

/// Names the secrets in these files, in any usual encoding.
fn find(secrets: &[Secret], files: Vec<PathBuf>) -> Vec<String> {
    let search = Search::new(secrets, &[]).unwrap();
    let mut leaks = Vec::new();
    for path in files {
        // A command that is still running may have removed the file.
        let found = File::open(&path).and_then(|file| search.run(file, &|| false)).unwrap_or_default();
        leaks.extend(found.hits.iter().map(|hit| format!("{} is in {}", hit.secret, path.display())));
    }
    leaks
}

pub fn files_below(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        match entry.file_type() {
            Ok(kind) if kind.is_dir() => files.extend(files_below(&entry.path())),
            Ok(kind) if kind.is_file() => files.push(entry.path()),
            _ => {}
        }
    }
    files
}
