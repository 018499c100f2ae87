//! Takes digests of the files that an upgrade was rehearsed with, and finds out later which have changed.
//!
//! A file can hold a password, and a run folder is shared. So each digest is salted and slow, like the hash
//! of a password. Files with unseal keys get none.

use super::changes::{Change, changes};
use super::obstacles::{Obstacle, obstacle};
use ring::pbkdf2;
use std::cmp::Reverse;
use std::num::NonZeroU32;
use std::path::{Path, PathBuf};
use vaultquake_cluster::machine::Sha256;
use vaultquake_inspect::intake::running::Record;
use vaultquake_inspect::intake::{Deployment, FileRole, survey};
use vaultquake_inspect::twin::Sources;
use vaultquake_inspect::twin::files::choose;
use vaultquake_model::Verdict::{Fail, Inconclusive};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::rehearsal::{FileFingerprints, FileSet};

const ROUNDS: NonZeroU32 = NonZeroU32::new(100_000).unwrap();
const AGAIN: &str = "Rehearse again with today's files.";
/// These change from day to day, and the steps write a snapshot themselves.
const DATA: [FileRole; 3] = [FileRole::Snapshot, FileRole::AuditLog, FileRole::Keys];

/// The paths of the sources, and further ones of which every file counts.
pub(super) fn file_set(sources: Option<&Sources>, further: &[PathBuf]) -> FileSet {
    // A pipe cannot be read again.
    let whole = further.iter().filter(|path| path.is_file() || path.is_dir()).cloned().collect();
    let mut set = FileSet { whole, ..FileSet::default() };
    match sources {
        Some(sources) if survey(sources.paths(), &[]).is_ok() => set.deployment = sources.paths().to_vec(),
        // These files describe a deployment only together with the record of its cluster.
        _ => set.whole.extend(sources.and_then(Sources::deployment).into_iter().flat_map(text_files)),
    }
    set
}

/// `present` and `next` need only their paths, which start at `folder`.
pub(super) fn fingerprint(
    folder: &Path,
    env: Option<String>,
    mut versions: Vec<String>,
    [present, next]: [FileSet; 2],
) -> Result<FileFingerprints> {
    // 1.21.1 is also the beginning of 1.21.10.
    versions.sort_by_key(|version| Reverse(version.len()));
    let salt = format!("{:032x}", rand::random::<u128>());
    let mut taken = FileFingerprints { folder: folder.canonicalize()?, env, salt, versions, present, next };
    taken.present = read(&taken, &taken.present, &taken.folder)?;
    taken.next = read(&taken, &taken.next, &taken.folder)?;
    Ok(taken)
}

/// Also returns the folder whose files were compared. That is `here` if it has the deployment, because the
/// steps use the files of the folder in which they are pasted.
pub(super) fn compare(rehearsed: &FileFingerprints, here: &Path) -> (Vec<Obstacle>, PathBuf) {
    let FileFingerprints { present, next, .. } = rehearsed;
    let is_same_deployment =
        |today: &FileSet| today.digests.keys().any(|it| present.digests.contains_key(it));
    let (today, folder) = match read(rehearsed, present, here).ok().filter(is_same_deployment) {
        Some(today) => (Ok(today), here),
        None => (read(rehearsed, present, &rehearsed.folder), &*rehearsed.folder),
    };
    let today = match today {
        Ok(today) => today,
        Err(error) => return (vec![unreadable(present, &error)], folder.to_owned()),
    };
    // The new files may have taken the place of the old ones already.
    let has = |set: &FileSet, digest: &String| set.digests.values().any(|it| it == digest);
    let is_replaced = !next.digests.is_empty() && next.digests.values().all(|digest| has(&today, digest));
    let mut found = differences(present, &today, |name, change| match change {
        Change::Removed => is_replaced,
        Change::Added | Change::Edited => has(next, &today.digests[name]),
    });
    match read(rehearsed, next, folder) {
        Ok(next_today) => found.extend(differences(next, &next_today, |_, _| false)),
        Err(_) if is_replaced => {}
        Err(error) => found.push(unreadable(next, &error)),
    }
    (found, folder.to_owned())
}

fn differences(
    before: &FileSet,
    today: &FileSet,
    is_planned: impl Fn(&str, Change) -> bool,
) -> Vec<Obstacle> {
    let changed = changes(&before.digests, &today.digests);
    if changed.is_empty() && before.evaluated != today.evaluated {
        let what = "The files give the servers or the balancer other settings than in the rehearsal, because a \
                    variable or a template has changed.";
        return vec![obstacle("variables", Fail, what.into(), AGAIN)];
    }
    let unplanned = changed.into_iter().filter(|(name, change)| !is_planned(name, *change));
    unplanned.map(|(name, change)| change.obstacle(format!("file {name}"), AGAIN)).collect()
}

fn unreadable(set: &FileSet, error: &impl std::fmt::Display) -> Obstacle {
    let paths: Vec<_> = set.deployment.iter().chain(&set.whole).map(|it| it.display().to_string()).collect();
    let advice = format!("Run this command in the folder from which {} can be read.", paths.join(" and "));
    obstacle(
        "unread files",
        Inconclusive,
        format!("The rehearsed files could not be read: {error}."),
        &advice,
    )
}

/// The set with the digests that its files have now.
fn read(recipe: &FileFingerprints, set: &FileSet, folder: &Path) -> Result<FileSet> {
    let mut today =
        FileSet { deployment: set.deployment.clone(), whole: set.whole.clone(), ..FileSet::default() };
    let mut files = Vec::new();
    if !set.deployment.is_empty() {
        let paths: Vec<_> = set.deployment.iter().map(|path| folder.join(path)).collect();
        let (deployment, _) = choose(survey(&paths, &[])?, &paths, recipe.env.as_deref())?;
        today.evaluated = digest(recipe, evaluated(&deployment).as_bytes());
        files = text_files(&deployment);
    }
    for path in set.whole.iter().map(|path| folder.join(path)) {
        if path.is_dir() {
            for entry in path.read_dir().context(&path.to_string_lossy())? {
                files.extend(Some(entry?.path()).filter(|file| file.is_file()));
            }
        } else {
            files.push(path);
        }
    }
    for file in files {
        let content = std::fs::read(&file).context(&file.to_string_lossy())?;
        today.digests.insert(relative(&file.canonicalize()?, folder), digest(recipe, &content));
    }
    Ok(today)
}

fn text_files(deployment: &Deployment) -> Vec<PathBuf> {
    let taken = deployment.files.iter().filter(|file| !DATA.contains(&file.taken_for));
    let listed = taken.map(|file| &file.path).chain(deployment.unread.iter().map(|file| &file.path));
    // A record is collected again after a repair of the cluster.
    let counts = |path: &&PathBuf| vaultquake_input::read_text(path).is_ok_and(|text| !Record::is_one(&text));
    listed.filter(counts).cloned().collect()
}

/// A deployer can take values from files that it does not list, such as Ansible's `group_vars`.
fn evaluated(deployment: &Deployment) -> String {
    let mut lines: Vec<String> = deployment.version_in_files.value().into_iter().cloned().collect();
    for host in &deployment.server.hosts {
        lines.extend(host.configuration.iter().map(|source| source.text.clone()));
        lines.extend(host.process.environment.iter().map(|(name, value)| format!("{name}={value}")));
    }
    lines.extend(deployment.balancer.iter().map(|balancer| balancer.source.text.clone()));
    lines.join("\n")
}

fn relative(file: &Path, folder: &Path) -> String {
    let from = |(levels, above)| Some(Path::new(&"../".repeat(levels)).join(file.strip_prefix(above).ok()?));
    folder.ancestors().enumerate().find_map(from).as_deref().unwrap_or(file).display().to_string()
}

fn digest(recipe: &FileFingerprints, content: &[u8]) -> String {
    let quick = match str::from_utf8(content) {
        Ok(text) => {
            Sha256::of(text.lines().map(|line| without_version(line, recipe) + "\n").collect::<String>())
        }
        Err(_) => Sha256::of(content),
    };
    let mut slow = [0; 4];
    pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA256, ROUNDS, recipe.salt.as_bytes(), quick.as_bytes(), &mut slow);
    format!("{:08x}", u32::from_be_bytes(slow))
}

/// The digest of an image changes together with its tag.
fn without_version(line: &str, recipe: &FileFingerprints) -> String {
    let line = recipe.versions.iter().fold(line.to_owned(), |line, version| line.replace(version, "\0"));
    match line.split_once("@sha256:") {
        Some((image, rest)) if image.contains('\0') => {
            image.to_owned() + rest.trim_start_matches(|letter: char| letter.is_ascii_hexdigit())
        }
        _ => line,
    }
}

#[cfg(test)]
mod tests;
