//! Finds one deployment, and the record of its cluster, among the paths that a user names.

use crate::collect::read_bundle;
use crate::intake::running::{RECORD_FILE, Record};
use crate::intake::{Deployment, FileRole, IntakeError, Located, Survey, UnreadFile, names_files, survey};
use std::path::{Path, PathBuf};
use vaultquake_core::shell::shell_quote;
use vaultquake_input::read_text;
use vaultquake_model::error::Result;
use vaultquake_model::{bail, counted};

const NAMES_SHOWN_MAX: usize = 20;

/// What the `vaultquake.yaml` of the deployment names as `files` and `record`. Those name no further ones.
pub fn named_files(paths: &[PathBuf], name: Option<&str>) -> Result<Vec<PathBuf>> {
    if !names_files(paths) {
        return Ok(Vec::new());
    }
    // Errors are reported later, when the files are read for the twin itself.
    let deployment = survey(paths, &[]).ok().and_then(|found| choose(found, paths, name).ok());
    deployment.iter().flat_map(|(deployment, _)| &deployment.twin.files).map(existing).collect()
}

/// The error does not quote the path, which may be a secret in the wrong place.
pub(super) fn existing(Located { value, location }: &Located<PathBuf>) -> Result<PathBuf> {
    if !value.exists() {
        bail!("{location}: there is no such file or folder; a path starts from the folder of this file");
    }
    Ok(value.clone())
}

/// `None` if the path is no record.
pub fn read_record(path: &Path) -> Option<Result<Record>> {
    if !path.is_file() {
        return None;
    }
    let text = read_text(path).ok().filter(|text| Record::is_one(text))?;
    Some(Record::parse(path, &text).map_err(Into::into))
}

/// The records, and the paths that are left. A record that a sheet has `named`, or that merely lies in a
/// folder, counts only if nothing else says what to compare the files with.
pub fn saved_records(
    typed: &[PathBuf],
    named: &[PathBuf],
    has_other_source: bool,
) -> Result<(Vec<Record>, Vec<PathBuf>)> {
    let mut others = Vec::new();
    let mut records_among = |paths: &[PathBuf]| -> Result<Vec<Record>> {
        let mut records = Vec::new();
        for path in paths {
            match read_bundle(path).or_else(|| read_record(path)) {
                Some(record) => records.push(record?),
                None => others.push(path.clone()),
            }
        }
        Ok(records)
    };
    let typed = records_among(typed)?;
    let named = records_among(named)?;
    let records = if !typed.is_empty() || has_other_source {
        typed
    } else if !named.is_empty() {
        named
    } else {
        others.iter().filter_map(|folder| read_record(&folder.join(RECORD_FILE))).collect::<Result<_>>()?
    };
    Ok((records, others))
}

/// Where the files describe no cluster, the way out is a sheet that does.
pub fn refusal(error: &IntakeError, paths: &[PathBuf]) -> String {
    if !error.lacks_facts() {
        return error.to_string();
    }
    format!(
        "{error}\nAny deployment can be assessed from a sheet of its facts. Write one, and answer its \
         questions:\n  {}",
        command_for_sheet(paths, None)
    )
}

/// The command that writes a sheet to where the next assessment of these paths finds it.
pub fn command_for_sheet(paths: &[PathBuf], name: Option<&str>) -> String {
    let folder = paths
        .iter()
        .find(|path| path.is_dir() && !path.join("index.json").exists())
        .cloned()
        .unwrap_or_default();
    let sheet = name.map_or("vaultquake.yaml".to_owned(), |name| format!("vaultquake-{name}.yaml"));
    let quoted = |path: &PathBuf| shell_quote(&path.to_string_lossy());
    let choice = name.map(|name| format!(" --env {}", shell_quote(name))).unwrap_or_default();
    let paths: String = paths.iter().map(|path| format!(" {}", quoted(path))).collect();
    format!("vaultquake assess{paths}{choice} --plan --write {}", quoted(&folder.join(sheet)))
}

/// The deployment of this name, and the files that were ignored. Without a name it is the only deployment
/// that is no example.
pub fn choose(survey: Survey, paths: &[PathBuf], name: Option<&str>) -> Result<(Deployment, Vec<PathBuf>)> {
    survey.check_syntax(name)?;
    let mut all = survey.deployments;
    all.sort_by_key(|deployment| deployment.is_example);
    let Some(chosen) = position_of_choice(&all, name) else {
        let choices = describe_choices(&all);
        match name {
            Some(name) => bail!("the files have no deployment `{name}`; choose one of these:{choices}"),
            None => bail!(
                "the files describe {} deployments, which are never mixed; choose one:{choices}",
                all.len()
            ),
        }
    };
    let mut deployment = all.swap_remove(chosen);
    // A user who names a file expects it to count, so it is reported as unread and not ignored.
    let is_named = |file: &PathBuf| paths.iter().any(|path| path.strip_prefix(".").unwrap_or(path) == file);
    let (named, ignored): (Vec<_>, Vec<_>) = survey.ignored.into_iter().partition(is_named);
    deployment.not_understood.retain(|file| !is_named(&file.path));
    let reason = "it is of no kind that can be assessed; render it if it is a template, or leave it out";
    deployment.unread.extend(named.into_iter().map(|path| UnreadFile { path, reason: reason.to_owned() }));
    deployment.unread.iter_mut().for_each(remove_path_from_reason);
    Ok((deployment, ignored))
}

/// `all` has the examples last.
fn position_of_choice(all: &[Deployment], name: Option<&str>) -> Option<usize> {
    let Some(name) = name else {
        let is_ambiguous = matches!(all, [first, second, ..] if first.is_example == second.is_example);
        return if is_ambiguous { None } else { Some(0) };
    };
    if let Some(position) = all.iter().position(|deployment| deployment.name == name) {
        return Some(position);
    }
    let has_alias = |position: &usize| all[*position].aliases.iter().any(|alias| alias == name);
    match (0..all.len()).filter(has_alias).collect::<Vec<_>>()[..] {
        [only] if !name.is_empty() => Some(only),
        _ => None,
    }
}

/// The path is shown beside the reason anyway.
fn remove_path_from_reason(UnreadFile { path, reason }: &mut UnreadFile) {
    if let Some(rest) = reason.strip_prefix(&format!("{}:", path.display())) {
        *reason = if rest.starts_with(' ') { rest.trim_start().to_owned() } else { format!("line {rest}") };
    }
}

/// One line for each deployment, with the option that chooses it.
fn describe_choices(all: &[Deployment]) -> String {
    let mut lines = String::new();
    for deployment in all.iter().take(NAMES_SHOWN_MAX) {
        let Deployment { name, deployed_by, location, .. } = deployment;
        lines += &format!("\n  --env {}    {deployed_by} at {location}", shell_quote(name));
        // One play can serve several inventories.
        let shares_location = all.iter().filter(|other| other.location == *location).count() > 1;
        if shares_location && let Some(nodes) = deployment.facts.nodes.value() {
            lines += &format!(", {}", counted((*nodes).into(), "node"));
            if let Some(inventory) =
                deployment.files.iter().find(|file| file.taken_for == FileRole::AnsibleInventory)
            {
                lines += &format!(" in {}", inventory.path.display());
            }
        }
    }
    if all.len() > NAMES_SHOWN_MAX {
        lines += &format!("\n  and {} more; name a smaller folder", all.len() - NAMES_SHOWN_MAX);
    }
    lines
}
