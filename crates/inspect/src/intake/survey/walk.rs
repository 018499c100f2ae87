//! Lists the files below the paths that the user names.

use std::collections::HashSet;
use std::fs;
use std::path::{Path, PathBuf};
use vaultquake_input::{InputError, read_text, shown};

const FILES_MAX: usize = 20_000;
/// What these hold was fetched or built.
const SKIPPED: &str =
    ".git .hg .svn node_modules .terraform .terragrunt-cache target vendor .venv __pycache__";

/// Each file once, by name within a folder. A link to a folder is followed unless its files are listed
/// anyway, or it leads upwards.
pub fn walk(paths: &[PathBuf]) -> Result<Vec<PathBuf>, InputError> {
    walk_at_most(paths, FILES_MAX)
}

/// Folders do not count towards the limit.
pub fn walk_at_most(paths: &[PathBuf], files_max: usize) -> Result<Vec<PathBuf>, InputError> {
    let mut files = Vec::new();
    let mut seen = HashSet::new();
    let mut folders: Vec<_> = paths.iter().filter_map(|path| path.canonicalize().ok()).collect();
    let mut leads_elsewhere = |link: &Path| {
        let is_new = |target: &PathBuf| {
            !folders.iter().any(|known| target.starts_with(known) || known.starts_with(target))
        };
        link.canonicalize().ok().filter(is_new).map(|target| folders.push(target)).is_some()
    };
    for named in paths {
        if !named.is_dir() && !named.is_file() {
            let reason = if named.exists() {
                "this is a pipe or a device; save its content to a file and name that"
            } else {
                "there is no such file or folder; check the spelling"
            };
            return Err(InputError::new(Path::new(&shown(named)), reason));
        }
        let mut pending = vec![named.clone()];
        while let Some(path) = pending.pop() {
            if path.is_file() {
                if seen.insert(std::path::absolute(&path).unwrap_or_else(|_| path.clone())) {
                    files.push(path.strip_prefix(".").map_or_else(|_| path.clone(), Path::to_owned));
                }
            } else if path == *named {
                let unreadable = |error| InputError::new(named, format!("it cannot be read: {error}"));
                pending.extend(entries(&path).map_err(unreadable)?);
            } else if path.is_dir() && !is_skipped(&path) && (!path.is_symlink() || leads_elsewhere(&path)) {
                // A folder that cannot be listed is then reported like a file that cannot be read.
                entries(&path).map_or_else(|_| files.push(path), |entries| pending.extend(entries));
            }
            if files.len() > files_max {
                let reason =
                    format!("there are more than {files_max} files; name only the folders of the deployment");
                return Err(InputError::new(named, reason));
            }
        }
    }
    Ok(files)
}

/// The last name comes first.
fn entries(folder: &Path) -> std::io::Result<Vec<PathBuf>> {
    let mut paths =
        fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<std::io::Result<Vec<_>>>()?;
    paths.sort_by(|a, b| b.cmp(a));
    Ok(paths)
}

fn is_skipped(folder: &Path) -> bool {
    let has = |name: &str| folder.join(name).exists();
    let is_named = |name: &str| folder.file_name().is_some_and(|last| last == name);
    let is_of_drills = (is_named("drills") || has("files"))
        && read_text(&folder.join("blueprint.yaml")).is_ok_and(|text| text.contains("kind: blueprint"));
    SKIPPED.split(' ').any(is_named)
        || has("run.json") && has("journal.jsonl")
        || has("assessment.json")
        || has("assessment.html")
        || is_of_drills
}
