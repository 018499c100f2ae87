//! Finds the lines of the files that decide the version, by trying edits of them.

use crate::intake::{Deployment, Edit};
use std::collections::BTreeSet;
use std::path::PathBuf;
use vaultquake_model::rehearsal::platform::VersionLines;

/// No release has this version, so no line can have it already.
const PROBE: &str = "9.8.7";
/// All files are read again for each.
const CANDIDATES_MAX: usize = 24;

/// The fewest lines that decide the version. `read` reads the deployment as it would be with the edits.
pub fn version_lines(read: impl Fn(&[Edit]) -> Option<Deployment>) -> Option<VersionLines> {
    let numbers_of =
        |deployment: &Deployment| Some(deployment.version_in_files.known()?.split('+').next()?.to_owned());
    let today = read(&[])?;
    let written = numbers_of(&today)?;
    let mut edits = candidates(&today, &written);
    let changes_version =
        |edits: &[Edit]| read(edits).and_then(|it| numbers_of(&it)).as_deref() == Some(PROBE);
    if edits.len() > CANDIDATES_MAX || !changes_version(&edits) {
        return None;
    }
    for index in (0..edits.len()).rev() {
        let edit = edits.remove(index);
        if !changes_version(&edits) {
            edits.insert(index, edit);
        }
    }
    // A digest counts before the tag.
    if edits.iter().any(|edit| edit.inserted.concat().contains("@sha256:")) {
        return None;
    }

    let lines = edits.into_iter().map(|edit| (edit.file, edit.line)).collect();
    Some(VersionLines { written, lines })
}

/// Edits that put another version wherever the files have this one.
pub fn edits_of_version(deployment: &Deployment, version: &str) -> Vec<Edit> {
    candidates(deployment, version.split('+').next().unwrap_or_default())
}

fn candidates(deployment: &Deployment, written: &str) -> Vec<Edit> {
    let named = deployment.version_in_files.location().map(|location| &location.file);
    let files: BTreeSet<&PathBuf> = deployment.files.iter().map(|file| &file.path).chain(named).collect();
    let mut edits = Vec::new();
    for file in files {
        let text = vaultquake_input::read_text(file).unwrap_or_default();
        for (line, content) in (1..).zip(text.lines()) {
            if content.contains(written) && !content.trim_start().starts_with('#') {
                let inserted = vec![content.replace(written, PROBE)];
                edits.push(Edit { file: file.clone(), line, removed: 1, inserted });
            }
        }
    }
    edits
}
