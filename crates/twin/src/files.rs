//! Finds one deployment, and the record of its cluster, among the paths that a user names.

use std::path::{Path, PathBuf};
use vaultquake_collect::read_bundle;
use vaultquake_driver::shell::shell_quote;
use vaultquake_input::read_text;
use vaultquake_intake::running::{RECORD_FILE, Record};
use vaultquake_intake::{
    Deployment, FileRole, IntakeError, Located, Survey, UnreadFile, names_files, survey,
};
use vaultquake_model::error::Result;
use vaultquake_model::{bail, counted};

const NAMES_SHOWN_MAX: usize = 20;

/// What the `vaultquake.yaml` of the deployment names as `files` and `record`. Those name no further ones.
pub fn named_files(paths: &[PathBuf], name: Option<&str>) -> Result<Vec<PathBuf>> {
    if !names_files(paths) {
        return Ok(Vec::new());
    }
    // Whoever reads the files for good reports their errors.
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

pub fn read_record(path: &Path) -> Option<Result<Record>> {
    let text = path.is_file().then(|| read_text(path))?.ok().filter(|text| Record::is_one(text))?;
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

/// Without a name it is the only deployment that is no example.
pub fn choose(survey: Survey, paths: &[PathBuf], name: Option<&str>) -> Result<(Deployment, Vec<PathBuf>)> {
    let mut all = survey.deployments;
    all.sort_by_key(|deployment| deployment.is_example);
    let chosen = match (name, &all[..]) {
        (Some(name), _) => all.iter().position(|deployment| deployment.name == name).or_else(|| {
            let mut called =
                (0..all.len()).filter(|index| all[*index].aliases.iter().any(|alias| alias == name));
            let only = called.next()?;
            if called.next().is_some() || name.is_empty() { None } else { Some(only) }
        }),
        (None, [first, second, ..]) if first.is_example == second.is_example => None,
        (None, _) => Some(0),
    };
    if let Some(chosen) = chosen {
        let mut deployment = all.swap_remove(chosen);
        // Who names a file expects it to count.
        let is_named =
            |file: &PathBuf| paths.iter().any(|path| path.strip_prefix(".").unwrap_or(path) == file);
        let (named, ignored): (Vec<_>, Vec<_>) = survey.ignored.into_iter().partition(is_named);
        deployment.not_understood.retain(|file| !is_named(&file.path));
        let reason = "it is of no kind that can be assessed; render it if it is a template, or leave it out";
        deployment
            .unread
            .extend(named.into_iter().map(|path| UnreadFile { path, reason: reason.to_owned() }));
        for UnreadFile { path, reason } in &mut deployment.unread {
            if let Some(rest) = reason.strip_prefix(&format!("{}:", path.display())) {
                *reason =
                    if rest.starts_with(' ') { rest.trim_start().to_owned() } else { format!("line {rest}") };
            }
        }
        return Ok((deployment, ignored));
    }
    let line = |it: &Deployment| {
        let line = format!("\n  --env {}    {} at {}", shell_quote(&it.name), it.deployed_by, it.location);
        // One play can serve several inventories.
        let shares_place = all.iter().filter(|other| other.location == it.location).count() > 1;
        if !shares_place {
            return line;
        }
        let Some(nodes) = it.facts.nodes.value() else { return line };
        let listed = it.files.iter().find(|file| file.taken_for == FileRole::AnsibleInventory);
        let inventory = listed.map(|file| format!(" in {}", file.path.display())).unwrap_or_default();
        format!("{line}, {}{inventory}", counted((*nodes).into(), "node"))
    };
    let mut names: String = all.iter().take(NAMES_SHOWN_MAX).map(line).collect();
    if all.len() > NAMES_SHOWN_MAX {
        names += &format!("\n  and {} more; name a smaller folder", all.len() - NAMES_SHOWN_MAX);
    }
    match name {
        Some(name) => bail!("the files have no deployment `{name}`; choose one of these:{names}"),
        None => {
            bail!("the files describe {} deployments, which are never mixed; choose one:{names}", all.len())
        }
    }
}
