//! Checks the files that someone named, and reads them.

use crate::arrivals::{ARRIVALS_MAX, Arrival, Arrivals};
use crate::credential_history::CredentialHistory;
use crate::decompress::{self, Gauge};
use crate::entry_fields::{Entry, Kind};
use crate::error::{Cause, LogError};
use crate::line_counts::LineKind;
use crate::line_formats::Unwrapper;
use crate::line_splitter::{self, LINE_MAX};
use crate::observations::Observations;
use crate::request_counter::RequestTally;
use crate::traffic_summary::Traffic;
use std::collections::{HashMap, HashSet};
use std::fs;
use std::io::{self, BufRead};
use std::ops::ControlFlow;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// How much text `check` searches for an entry. The server's own log may come first.
const BEGINNING: usize = 2 * LINE_MAX;
const PROGRESS_STEP: u64 = 1 << 20;

/// Sums up the files. `known` has names by their hash, such as `hmac-sha256:1f…`. `progress` gets the bytes
/// done and their total.
pub fn read(
    files: &[PathBuf],
    known: &HashMap<String, String>,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Traffic, LogError> {
    read_into(RequestTally::new(known, None), files, progress).map(|(traffic, _)| traffic)
}

/// The same, with the time of each request that has one, in their order.
pub fn read_timed(
    files: &[PathBuf],
    known: &HashMap<String, String>,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(Traffic, Vec<Arrival>), LogError> {
    read_into(RequestTally::new(known, Some(Arrivals::new(ARRIVALS_MAX))), files, progress)
}

/// The same, with the token and the address of each request.
pub fn read_sighted(
    files: &[PathBuf],
    known: &HashMap<String, String>,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(Traffic, Observations), LogError> {
    let mut observations = Observations::default();
    let mut tally = RequestTally::new(known, None);
    tally.observations = Some(&mut observations);
    let (traffic, _) = read_into(tally, files, progress)?;
    Ok((traffic, observations))
}

/// What became of each credential. The traffic has only the counts of lines and damage.
pub fn read_credentials(
    files: &[PathBuf],
    known: &HashMap<String, String>,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(Traffic, CredentialHistory), LogError> {
    let mut history = CredentialHistory::default();
    let mut tally = RequestTally::new(known, None);
    tally.history = Some(&mut history);
    // Pauses are measured in the order of reading, and the names of rotated files count backwards.
    let mut files = files.to_vec();
    files.sort_by_cached_key(|file| first_time(file));
    let (traffic, _) = read_into(tally, &files, progress)?;
    Ok((traffic, history))
}

fn first_time(file: &Path) -> Option<jiff::Timestamp> {
    let gauge = Gauge::default();
    let mut found = Unwrapper::new(file);
    let mut time = None;
    let text = decompress::open(file, decompress::length(file).ok()?, &gauge).ok()?;
    let read = line_splitter::split(text, |line, number| {
        found.line(line, number, &mut |entry| time = entry.time());
        if time.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    read.ok().and(time)
}

fn read_into(
    mut tally: RequestTally,
    files: &[PathBuf],
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(Traffic, Vec<Arrival>), LogError> {
    let length = |file: &PathBuf| decompress::length(file).map_err(|cause| LogError::new(file, cause));
    let lengths = files.iter().map(length).collect::<Result<Vec<_>, _>>()?;
    let total = lengths.iter().sum();
    let mut done = 0;
    let mut reported = 0;
    for (file, length) in files.iter().zip(lengths) {
        let mut report = |position| {
            if done + position >= reported + PROGRESS_STEP {
                reported = done + position;
                progress(reported, total);
            }
        };
        read_file(file, length, &mut tally, &mut report).map_err(|cause| LogError::new(file, cause))?;
        done += length;
    }
    progress(total, total);
    Ok(tally.finish())
}

/// Only the end of a file shows that it has no responses. It is then read again, for the second half of its
/// progress.
fn read_file(
    file: &Path,
    length: u64,
    tally: &mut RequestTally,
    report: &mut dyn FnMut(u64),
) -> Result<(), Cause> {
    for kind in [Kind::Response, Kind::Request] {
        let gauge = Gauge::default();
        let mut found = Unwrapper::new(file);
        let mut add = |entry: &Entry| {
            if entry.kind == kind {
                tally.add(entry);
            }
        };
        line_splitter::split(decompress::open(file, length, &gauge)?, |line, number| {
            found.line(line, number, &mut add);
            let position = gauge.position.get();
            report(match kind {
                Kind::Response if found.has_response => position,
                Kind::Response => position / 2,
                Kind::Request => length.midpoint(position),
            });
            ControlFlow::Continue(())
        })?;
        found.finish(&mut add);
        if kind == Kind::Request || found.has_response || !found.has_request {
            tally.add_lines(found.lines);
            if gauge.is_damaged.get() {
                tally.traffic.damaged_files.push(file.to_owned());
            }
            break;
        }
    }
    Ok(())
}

/// A quick check before anything starts. Returns the files, also those in folders and below, each once and
/// with an absolute path.
///
/// A file without entries passes if another file has some, because a folder of logs often holds other files
/// too.
pub fn check(paths: &[PathBuf]) -> Result<Vec<PathBuf>, LogError> {
    let mut named = Vec::new();
    for path in paths {
        let path = std::path::absolute(path).map_err(|error| LogError::new(path, error))?;
        let files = if path.is_dir() { files_in(&path)? } else { vec![path.clone()] };
        if files.is_empty() {
            return Err(LogError::new(&path, Cause::EmptyFolder));
        }
        named.extend(files);
    }
    let mut files = Vec::new();
    let mut seen = HashSet::new();
    let mut has_entry = false;
    let mut complaint = None;
    for file in named {
        let metadata = fs::metadata(&file).map_err(|error| LogError::new(&file, error))?;
        if !seen.insert((metadata.dev(), metadata.ino())) {
            continue;
        }
        match begins_with_entry(&file) {
            Ok(found) => has_entry |= found,
            Err(cause @ (Cause::NoEntry | Cause::Damaged | Cause::UnreadLines { .. })) => {
                complaint.get_or_insert(LogError::new(&file, cause));
            }
            Err(cause) => return Err(LogError::new(&file, cause)),
        }
        files.push(file);
    }
    match complaint {
        Some(complaint) if !has_entry => Err(complaint),
        _ => Ok(files),
    }
}

/// Links to folders are not followed, because they may form a loop.
fn files_in(folder: &Path) -> Result<Vec<PathBuf>, LogError> {
    let list = || fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>();
    let mut paths = list().map_err(|error| LogError::new(folder, error))?;
    paths.sort();
    let mut files = Vec::new();
    for path in paths {
        if !path.is_dir() {
            files.push(path);
        } else if !path.is_symlink() {
            files.extend(files_in(&path)?);
        }
    }
    Ok(files)
}

/// False for an empty file.
fn begins_with_entry(file: &Path) -> Result<bool, Cause> {
    let gauge = Gauge::default();
    let mut found = Unwrapper::new(file);
    let mut text = decompress::open(file, decompress::length(file)?, &gauge)?;
    let head = String::from_utf8_lossy(text.fill_buf()?).into_owned();
    let mut searched = 0;
    line_splitter::split(text, |line, number| {
        found.line(line, number, &mut |_| ());
        searched += line.map_or(BEGINNING, str::len);
        let is_done = found.has_request || found.has_response || searched >= BEGINNING;
        if is_done { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    })?;
    found.finish(&mut |_| ());

    let first_unread = |kind| found.lines.first(kind).map(|(_, line)| (kind, line));
    if found.has_request || found.has_response {
        Ok(true)
    } else if head.contains("<json:") {
        Err(Cause::Xml)
    } else if let Some((kind, first)) =
        first_unread(LineKind::UnknownFormat).or(first_unread(LineKind::OmittedByJournald))
    {
        Err(Cause::UnreadLines { kind, count: found.lines.count(kind), first })
    } else if gauge.is_damaged.get() {
        Err(Cause::Damaged)
    } else if found.lines.total() > 0 {
        Err(Cause::NoEntry)
    } else {
        Ok(false)
    }
}
