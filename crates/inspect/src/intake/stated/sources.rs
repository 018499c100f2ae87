//! Reads the keys that name the other sources of a cluster. The files need not exist until a command uses
//! them.

use super::entry::SheetEntry;
use crate::intake::{Located, TwinSources};
use std::path::{Path, PathBuf};
use vaultquake_input::{InputError, at_home, kind_of};
use vaultquake_model::rehearsal::UpgradeMethod;
use vaultquake_model::{Span, StatedSites};

/// A rolling restart waits this long for each node.
const UNSEAL_TAKES_MAX: Span = vaultquake_model::Scenario::UNSEAL_TAKES_MAX;
const NAME_MAX: usize = 64;

impl TwinSources {
    pub(super) fn read(file: SheetEntry) -> Result<Self, InputError> {
        let paths = |key| file.get(key).into_iter().flat_map(SheetEntry::items).map(path);
        Ok(Self {
            cluster_name: file.optional("cluster_name", name)?,
            unseal_takes: file.optional("unseal_takes", unseal_takes)?,
            sites: file.optional("sites", sites)?,
            upgrade_by: file.optional("upgrade_by", |entry| {
                entry.one_of("way to upgrade", &UpgradeMethod::ALL.map(|method| (method.name(), method)))
            })?,
            rewrite: file.optional("rewrite", SheetEntry::flag)?,
            files: paths("files").chain(file.get("record").map(path)).collect::<Result<_, _>>()?,
            blueprint: file.optional("blueprint", path)?,
            snapshot: file.optional("snapshot", path)?,
            keys: file.optional("keys", path)?,
            seal_file: file.optional("seal_file", path)?,
            plugins: file.optional("plugins", path)?,
            audit_logs: paths("audit_log").collect::<Result<_, _>>()?,
        })
    }

    /// Takes from `shared` what this file does not say.
    pub(super) fn or(self, shared: Self) -> Self {
        Self {
            cluster_name: self.cluster_name.or(shared.cluster_name),
            unseal_takes: self.unseal_takes.or(shared.unseal_takes),
            sites: self.sites.or(shared.sites),
            upgrade_by: self.upgrade_by.or(shared.upgrade_by),
            rewrite: self.rewrite.or(shared.rewrite),
            files: [self.files, shared.files].concat(),
            blueprint: self.blueprint.or(shared.blueprint),
            snapshot: self.snapshot.or(shared.snapshot),
            keys: self.keys.or(shared.keys),
            seal_file: self.seal_file.or(shared.seal_file),
            plugins: self.plugins.or(shared.plugins),
            audit_logs: if self.audit_logs.is_empty() { shared.audit_logs } else { self.audit_logs },
        }
    }
}

/// No error quotes the value, which may be the secret itself.
fn path(entry: SheetEntry) -> Result<Located<PathBuf>, InputError> {
    let wrong = || {
        entry.must_be(
            "a path, starting from the folder of this file; keys and tokens are named here, never contained",
        )
    };
    let text = entry
        .value
        .as_str()
        .map(str::trim)
        .filter(|text| !text.is_empty() && !text.contains('\n'))
        .ok_or_else(wrong)?;
    let folder = entry.path.parent().unwrap_or(Path::new(""));
    let value = folder.join(at_home(text.into()).map_err(|error| entry.error(error.to_string()))?);
    if !value.exists() && text.split([' ', ',']).any(|word| kind_of(word).is_some()) {
        return Err(wrong());
    }
    Ok(Located { value, location: entry.location() })
}

fn name(entry: SheetEntry) -> Result<String, InputError> {
    let is_name =
        |text: &&str| (1..=NAME_MAX).contains(&text.chars().count()) && !text.contains(char::is_control);
    let name = entry.value.as_str().map(str::trim).filter(is_name).map(str::to_owned);
    name.ok_or_else(|| {
        entry.must_be(&format!("a name of at most {NAME_MAX} characters, such as `acme-prod`"))
    })
}

fn sites(entry: SheetEntry) -> Result<Located<StatedSites>, InputError> {
    let value = StatedSites::from_json(entry.value).map_err(|error| entry.error(error.to_string()))?;
    Ok(Located { value, location: entry.location() })
}

fn unseal_takes(entry: SheetEntry) -> Result<Span, InputError> {
    let time = Some(entry.span()?).filter(|time| *time <= UNSEAL_TAKES_MAX);
    time.ok_or_else(|| entry.must_be(&format!("a time of at most {UNSEAL_TAKES_MAX}")))
}
