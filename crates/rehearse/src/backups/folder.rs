//! Finds the snapshots of a folder, and orders them by the time at which they were taken. Reads only the
//! beginning of each file.
//!
//! A failed backup job leaves a file that is empty or holds an error message. So a file also counts as a
//! snapshot by its name.

use crate::preflight::SAVE;
use flate2::read::GzDecoder;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::HashSet;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use vaultquake_cluster::snapshot::{META, STATE, packed_at};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::rehearsal::SnapshotTimeSource;

const META_BYTES_MAX: u64 = 1 << 20;
/// Written beside a snapshot, and so a moment after it.
const COMPANIONS: [&str; 7] = ["sha256", "sha512", "md5", "sig", "asc", "log", "txt"];

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SnapshotFile {
    pub path: PathBuf,
    pub bytes: u64,
    pub taken_at: Timestamp,
    pub taken_at_source: SnapshotTimeSource,
    /// The index of the last entry of the Raft log that it includes.
    pub index: Option<u64>,
}

pub(super) struct Listing {
    pub newest: SnapshotFile,
    /// The newest first.
    pub older: Vec<SnapshotFile>,
    pub newer_file: Option<PathBuf>,
}

/// What the first file of the archive says.
struct Beginning {
    packed_at: Option<Timestamp>,
    index: Option<u64>,
}

pub(super) fn list(path: &Path) -> Result<Listing> {
    let unreadable =
        |path: &Path, error: io::Error| format!("--snapshot: cannot read {}: {error}", path.display());
    if !path.is_dir() {
        let (newest, _) = look_at(path).map_err(|error| unreadable(path, error))?;
        return Ok(Listing { newest, older: Vec::new(), newer_file: None });
    }
    let mut files = Vec::new();
    for entry in fs::read_dir(path).map_err(|error| unreadable(path, error))? {
        let path = entry.context("--snapshot")?.path();
        if path.is_file() {
            files.push(look_at(&path).map_err(|error| unreadable(&path, error))?);
        }
    }
    choose(files).ok_or_else(|| {
        let folder = path.display();
        format!(
            "--snapshot: the folder {folder} holds no snapshot. Folders below it are not searched, and \
             files that were packed again or encrypted must be unpacked first. Save one with {SAVE}"
        )
        .into()
    })
}

/// Each file comes with whether it begins like a snapshot.
fn choose(files: Vec<(SnapshotFile, bool)>) -> Option<Listing> {
    let patterns: HashSet<_> =
        files.iter().filter(|(_, begins)| *begins).map(|(it, _)| pattern(it)).collect();
    let mut snapshots = Vec::new();
    let mut others = Vec::new();
    for (file, begins_like_one) in files {
        if begins_like_one
            || has_extension(&file, &["snap", "snapshot"])
            || patterns.contains(&pattern(&file))
        {
            snapshots.push(file);
        } else if !has_extension(&file, &COMPANIONS) {
            others.push(file);
        }
    }
    // Of two with the same beginning, the shorter is cut off, and counts as the newer so that it is noticed.
    snapshots
        .sort_by_cached_key(|it| (it.taken_at, it.index.unwrap_or(u64::MAX), !it.bytes, it.path.clone()));
    let newest = snapshots.pop()?;
    // Such as `latest.snap`. The same snapshot under the next name of a series is a backup job that is stuck.
    let is_alias = |file: &SnapshotFile| {
        (file.taken_at, file.index, file.bytes) == (newest.taken_at, newest.index, newest.bytes)
            && pattern(file) != pattern(&newest)
    };
    let older = snapshots.into_iter().rev().filter(|file| !is_alias(file)).collect();
    let newer = others.into_iter().filter(|file| file.taken_at > newest.taken_at);
    let newer_file = newer.max_by_key(|file| file.taken_at).map(|file| file.path);
    Some(Listing { newest, older, newer_file })
}

fn has_extension(file: &SnapshotFile, extensions: &[&str]) -> bool {
    file.path
        .extension()
        .is_some_and(|extension| extensions.iter().any(|it| extension.eq_ignore_ascii_case(it)))
}

/// The name without its digits, which is the same for all files of one backup job.
fn pattern(file: &SnapshotFile) -> String {
    file.path.file_name().unwrap_or_default().to_string_lossy().replace(|c: char| c.is_ascii_digit(), "")
}

/// Also returns whether it begins like a snapshot.
fn look_at(path: &Path) -> io::Result<(SnapshotFile, bool)> {
    let about = fs::metadata(path)?;
    if !about.is_file() {
        return Err(io::Error::other("it is read several times, so it must be a regular file"));
    }
    let beginning = File::open(path).ok().and_then(beginning);
    let (taken_at, taken_at_source) = match beginning.as_ref().and_then(|it| it.packed_at) {
        Some(time) => (time, SnapshotTimeSource::Content),
        None => (about.modified()?.try_into().map_err(io::Error::other)?, SnapshotTimeSource::FileTime),
    };
    let index = beginning.as_ref().and_then(|it| it.index);
    let file = SnapshotFile { path: path.to_owned(), bytes: about.len(), taken_at, taken_at_source, index };
    Ok((file, beginning.is_some()))
}

fn beginning(file: File) -> Option<Beginning> {
    let mut archive = tar::Archive::new(GzDecoder::new(file));
    let first = archive.entries().ok()?.next()?.ok()?;
    if ![META, STATE].map(str::as_bytes).contains(&&*first.path_bytes()) {
        return None;
    }
    let packed_at = packed_at(first.header());
    let meta = serde_json::from_reader::<_, serde_json::Value>(first.take(META_BYTES_MAX));
    Some(Beginning { packed_at, index: meta.ok().and_then(|meta| meta["Index"].as_u64()) })
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_cluster::snapshot::testing::packed;

    /// Each file has a name, a time and whether it begins like a snapshot. Returns the names, the newest
    /// first.
    fn chosen(files: &[(&str, i64, bool)]) -> (Vec<String>, Option<PathBuf>) {
        let files = files.iter().map(|(name, second, begins)| {
            let taken_at = Timestamp::from_second(*second).unwrap();
            let taken_at_source = SnapshotTimeSource::Content;
            (SnapshotFile { path: name.into(), bytes: 1, taken_at, taken_at_source, index: None }, *begins)
        });
        let Listing { newest, older, newer_file } = choose(files.collect()).unwrap();
        ([newest].into_iter().chain(older).map(|file| file.path.display().to_string()).collect(), newer_file)
    }

    #[test]
    fn a_file_counts_by_its_content_or_its_name() {
        let files = [("b-9", 1, true), ("b-10", 2, false), ("x.snap", 3, false), ("x.snap.sha256", 4, false)];
        assert_eq!(chosen(&files), (vec!["x.snap".into(), "b-10".into(), "b-9".into()], None));
        assert_eq!(chosen(&[("a", 2, true), ("b.gpg", 3, false)]).1, Some("b.gpg".into()));
        assert_eq!(chosen(&[("a", 2, true), ("b.gpg", 1, false)]).1, None);
        assert!(choose(Vec::new()).is_none());
    }

    #[test]
    fn another_name_of_the_newest_is_not_the_one_before() {
        assert_eq!(chosen(&[("b-1", 1, true), ("b-2", 2, true), ("latest", 2, true)]).0, ["latest", "b-1"]);
        assert_eq!(chosen(&[("b-1", 2, true), ("b-2", 2, true)]).0, ["b-2", "b-1"]);
    }

    #[test]
    fn the_time_is_that_in_the_archive() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("a"), packed(&[(META, br#"{"Index":7}"#)])).unwrap();
        let file = list(folder.path()).unwrap().newest;
        assert_eq!((file.taken_at.as_second(), file.index), (1_797_766_151, Some(7)));
        assert_eq!(file.taken_at_source, SnapshotTimeSource::Content);
    }
}
