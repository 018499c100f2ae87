//! Makes a run folder safe to upload, when its run has ended or was killed.
//!
//! A file stays in the private folder only if it is known to hold no secret. Files that the user still needs
//! move to the run's state folder, and all others are removed. So a new kind of working file cannot leak.

use std::fs::{self, File};
use std::io::{self, BufReader, BufWriter};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use vaultquake_cluster::backend::attach::{HOOK_LOGS, intents_file};
use vaultquake_cluster::sandbox::leftovers::has_copy;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::{GIT_IGNORE, RunFolder, SCENARIO_SOURCE, STATE_POINTER};
use vaultquake_model::secret_scan::{Masker, Search, Secret};

/// An empty file that is written once all logs are masked. Only the process that carried out the run knows
/// its secrets, so the logs of a killed run can never be masked.
const LOGS_MASKED: &str = "logs-masked";
/// The lists from which `clean` works, and the markers of the folder.
const RECORDS: [&str; 11] = [
    "lock",
    GIT_IGNORE,
    STATE_POINTER,
    LOGS_MASKED,
    "watchdog.log",
    "intents.jsonl",
    "made.jsonl",
    "made.removed.jsonl",
    "docker.jsonl",
    "docker.removed.jsonl",
    "namespace.json",
];
/// Files with secrets, or with the names of secrets, that a person or a later command needs.
const NEEDED_LATER: [&str; 4] = ["attach.json", "schedule.yaml", "smallest.yaml", "unread-keys.txt"];

/// What [`remove_secrets`] did. Paths are relative to the private folder.
#[derive(Default)]
pub struct RemovedSecrets {
    pub removed: Vec<PathBuf>,
    pub moved: Vec<PathBuf>,
}

enum Fate {
    Stays,
    Moves,
    IsRemoved,
}

/// Masks the secrets of the run in the saved output of its programs, which must have ended. If that is not
/// possible, [`remove_secrets`] moves the logs out of the run folder instead.
pub fn mask_logs(folder: &RunFolder) {
    // Programs on the copy of a cluster can print any of its secrets, which the run does not know.
    if !has_copy(folder)
        && let Err(error) = try_mask_logs(folder)
    {
        tracing::info!("the logs of the run's programs could not be masked: {error}");
    }
}

fn try_mask_logs(folder: &RunFolder) -> io::Result<()> {
    let mask = folder.mask();
    mask.add_environment();
    let secrets = folder.secrets()?.map(|keys| keys.secrets).unwrap_or_default();
    for secret in &secrets {
        str::from_utf8(&secret.bytes).into_iter().for_each(|text| mask.add(text));
    }
    let masker = &mask.masker()?;
    let private = folder.private();
    let (files, errors) = files_below(&private);
    errors.into_iter().try_for_each(Err)?;
    for file in files {
        let path = private.join(&file);
        if is_log(&file) && !is_record(&file) && fs::symlink_metadata(&path)?.is_file() {
            mask_file(&path, masker)?;
        }
    }
    // The judge reads the servers' logs, so they change only if a server has written secrets to them.
    for entry in fs::read_dir(folder.logs())? {
        let log = entry?.path();
        if log.is_file() && !is_free_of_secrets(&log, &secrets) {
            mask_file(&log, masker)?;
        }
    }
    fs::write(private.join(LOGS_MASKED), "")
}

/// A program that is still writing keeps the old file, which has no name any more.
fn mask_file(path: &Path, masker: &Masker) -> io::Result<()> {
    let masked = tempfile::NamedTempFile::new_in(path.parent().unwrap_or(path))?;
    masker.copy(BufReader::new(File::open(path)?), BufWriter::new(masked.as_file()))?;
    fs::set_permissions(&masked, fs::metadata(path)?.permissions())?;
    masked.persist(path).map(drop).map_err(|failed| failed.error)
}

/// Leaves no secret in the run folder. It can be repeated safely.
pub fn remove_secrets(folder: &RunFolder) -> Result<RemovedSecrets> {
    let private = folder.private();
    let facts = Facts::of(folder);
    let mut done = RemovedSecrets::default();
    let (files, unread) = files_below(&private);
    for file in files {
        match facts.fate(&file, &private.join(&file)) {
            Fate::Stays => {}
            Fate::Moves => done.moved.push(file),
            Fate::IsRemoved => done.removed.push(file),
        }
    }
    let source = folder.state().and_then(|state| state.find_private(SCENARIO_SOURCE));
    // Every file is tried, even after an error.
    let mut results: Vec<Result<()>> = unread.into_iter().map(|error| Err(error.into())).collect();
    results
        .extend(done.removed.iter().map(|file| private.join(file)).chain(source).map(|path| remove(&path)));
    results.extend(done.moved.iter().map(|file| move_to_state(folder, file)));
    remove_empty_folders(&private);
    results.into_iter().collect::<Result<()>>()?;
    // Git may take the folder only now.
    remove(&private.join(GIT_IGNORE))?;
    folder.remove_empty_state().context("cannot remove the run's state folder")?;
    Ok(done)
}

fn remove(path: &Path) -> Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.context(&format!("cannot remove {}", path.display())),
    }
}

/// What is known of the run, from its private folder alone.
struct Facts {
    are_logs_masked: bool,
    is_attached: bool,
    /// Whether the stores of a copied cluster were kept, as `rehearse --keep` asks.
    has_copy: bool,
}

impl Facts {
    fn of(folder: &RunFolder) -> Self {
        Self {
            are_logs_masked: folder.private().join(LOGS_MASKED).exists(),
            is_attached: intents_file(&folder.private()).exists(),
            has_copy: has_copy(folder),
        }
    }

    /// `file` is the path below the private folder.
    fn fate(&self, file: &Path, path: &Path) -> Fate {
        let Some(about) = fs::symlink_metadata(path).ok().filter(|about| about.is_file()) else {
            return Fate::IsRemoved;
        };
        let is_snapshot = file.extension().is_some_and(|extension| extension == "snap");
        match node_part(file) {
            _ if is_record(file) => Fate::Stays,
            _ if self.has_copy => Fate::Moves,
            // A store is encrypted, and its keys are removed.
            Some("data") => Fate::Stays,
            Some("audit") if is_free_of_secrets(path, &[]) => Fate::Stays,
            Some("audit") => Fate::Moves,
            _ if is_log(file) && self.are_logs_masked => Fate::Stays,
            _ if about.len() == 0 => Fate::IsRemoved,
            _ if is_log(file) || is_snapshot && self.is_attached => Fate::Moves,
            _ if NEEDED_LATER.iter().any(|name| file == Path::new(name)) => Fate::Moves,
            _ => Fate::IsRemoved,
        }
    }
}

/// The hooks' output is masked before it is written.
fn is_record(file: &Path) -> bool {
    RECORDS.iter().any(|name| file == Path::new(name)) || file.starts_with(HOOK_LOGS) && is_log(file)
}

/// `data` for `nodes/n1/data/vault.db`.
fn node_part(file: &Path) -> Option<&str> {
    file.strip_prefix("nodes").ok()?.iter().nth(1)?.to_str()
}

/// The configuration that Vaultquake wrote for a node is treated as a log, because it explains a failed
/// start.
fn is_log(file: &Path) -> bool {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    match node_part(file) {
        Some("server.hcl") => true,
        Some("audit") => false,
        // A store has a write-ahead log.
        _ if file.iter().any(|folder| folder == "data") => false,
        _ => name == "log" || name.starts_with("log-") || name.ends_with(".log"),
    }
}

/// An audit device with `log_raw` writes tokens and secrets as they are, to its file or to the server's log.
fn is_free_of_secrets(path: &Path, known: &[Secret]) -> bool {
    let found = Search::new(known, &[]).and_then(|search| search.run(File::open(path)?, &|| false));
    found.is_ok_and(|found| found.tokens().is_none() && found.hits.is_empty())
}

/// `file` is the path below the private folder.
pub fn move_to_state(folder: &RunFolder, file: &Path) -> Result<()> {
    let from = folder.private().join(file);
    let to = folder.make_state_for_schedule()?.private().join(file);
    let moved = fs::create_dir_all(to.parent().unwrap_or(&to)).and_then(|()| match fs::rename(&from, &to) {
        Err(error) if error.kind() == io::ErrorKind::CrossesDevices => {
            fs::copy(&from, &to).and_then(|_| fs::remove_file(&from))
        }
        renamed => renamed,
    });
    moved.context(&format!("cannot move {} to {}", from.display(), to.display()))
}

/// Returns everything but folders, by its path below `root`, and the errors of the folders that cannot be
/// read. Symbolic links are not followed.
fn files_below(root: &Path) -> (Vec<PathBuf>, Vec<io::Error>) {
    let mut files = Vec::new();
    let mut errors = Vec::new();
    let mut folders = vec![PathBuf::new()];
    while let Some(folder) = folders.pop() {
        let path = root.join(&folder);
        // A program may have left a read-only folder in its home, as Go does.
        let _ = fs::set_permissions(&path, fs::Permissions::from_mode(0o700));
        let read = fs::read_dir(&path).and_then(|entries| {
            for entry in entries {
                let entry = entry?;
                let list = if entry.file_type()?.is_dir() { &mut folders } else { &mut files };
                list.push(folder.join(entry.file_name()));
            }
            Ok(())
        });
        errors.extend(
            read.err().map(|error| io::Error::other(format!("cannot read {}: {error}", path.display()))),
        );
    }
    files.sort();
    (files, errors)
}

fn remove_empty_folders(below: &Path) {
    for entry in fs::read_dir(below).into_iter().flatten().flatten() {
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            remove_empty_folders(&entry.path());
            // It fails for a folder that still has files.
            let _ = fs::remove_dir(entry.path());
        }
    }
}
