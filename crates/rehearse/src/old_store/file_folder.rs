//! The folder of `storage "file"`. The entry `a/b` is the file `a/_b`, which has the value as JSON.

use super::Entries;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use std::fs;
use std::path::Path;
use vaultquake_model::error::{Context, Result};

#[derive(Serialize, Deserialize)]
struct Stored {
    #[serde(rename = "Value")]
    value: Option<String>,
}

/// Any other folder has no entries.
pub(super) fn read(root: &Path) -> Result<Entries> {
    let mut entries = Entries::new();
    let mut folders: Vec<_> = root.join("core").try_exists()?.then(String::new).into_iter().collect();
    while let Some(folder) = folders.pop() {
        for file in fs::read_dir(root.join(&folder)).context(&format!("cannot list ./{folder}"))? {
            let file = file?;
            let path = file.path();
            let name = file.file_name().to_string_lossy().into_owned();
            let unreadable = format!("cannot read ./{folder}{name}");
            let about = fs::metadata(&path).context(&unreadable)?;
            if about.is_dir() {
                folders.push(format!("{folder}{name}/"));
            // For a server, an empty file is no entry.
            } else if about.len() > 0
                && let Some(key) = name.strip_prefix('_')
            {
                let value = value_of(&fs::read(&path).context(&unreadable)?).ok_or_else(|| {
                    format!("./{folder}{name} is cut off or damaged; check the original, and copy it again")
                })?;
                entries.insert(format!("{folder}{key}"), value);
            }
        }
    }
    Ok(entries)
}

fn value_of(file: &[u8]) -> Option<Vec<u8>> {
    let stored: Stored = serde_json::Deserializer::from_slice(file).into_iter().next()?.ok()?;
    STANDARD.decode(stored.value.unwrap_or_default()).ok()
}

/// The key must come from [`read`], so that it stays below `root`.
pub(crate) fn write_entry(root: &Path, key: &str, value: &[u8]) -> Result<()> {
    let (folder, name) = key.rsplit_once('/').unwrap_or(("", key));
    let folder = root.join(folder);
    let stored = Stored { value: Some(STANDARD.encode(value)) };
    fs::create_dir_all(&folder)?;
    Ok(fs::write(folder.join(format!("_{name}")), serde_json::to_vec(&stored)?)?)
}
