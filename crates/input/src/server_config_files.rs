//! Reads the files and folders that a server is given with `-config`.

use super::{Hcl, InputError, decode, read_bytes};
use std::path::{Path, PathBuf};

/// A configuration has a handful of files, of at most 1 MiB each.
const FILES_MAX: usize = 100;

#[derive(Clone, Debug, PartialEq)]
pub struct ConfigFile {
    pub path: PathBuf,
    pub hcl: Hcl,
}

/// A file that is not parsed yet. It has no `Debug`, because it may contain secrets.
pub struct ConfigText {
    pub path: PathBuf,
    pub text: String,
    /// Vaultquake reads such a file, but a server does not.
    pub has_byte_order_mark: bool,
}

impl From<ConfigText> for vaultquake_model::ConfigFile {
    fn from(ConfigText { path, text, .. }: ConfigText) -> Self {
        Self { path: std::path::absolute(&path).unwrap_or(path), text }
    }
}

/// Reads and parses the files, in the order of `paths`. Of a folder, the files that end in `.hcl` or `.json`
/// are read by name, as the servers document it, and no subfolder. A file that is named twice is read once.
///
/// # Errors
/// A path cannot be read or parsed, a folder has no such file, or there are too many. No value is quoted.
pub fn read_server_config(paths: &[impl AsRef<Path>]) -> Result<Vec<ConfigFile>, InputError> {
    let parse = |ConfigText { path, text, .. }| match Hcl::parse(&text) {
        Ok(hcl) => Ok(ConfigFile { path, hcl }),
        Err(error) => Err(InputError::at(&path, error.line, error.why)),
    };
    read_server_config_texts(paths)?.into_iter().map(parse).collect()
}

/// [`read_server_config`] without the parsing.
///
/// # Errors
/// As there.
pub fn read_server_config_texts(paths: &[impl AsRef<Path>]) -> Result<Vec<ConfigText>, InputError> {
    let mut texts = Vec::new();
    let mut seen = Vec::new();
    for given in paths.iter().map(AsRef::as_ref) {
        for path in if given.is_dir() { files_in(given)? } else { vec![given.to_owned()] } {
            let real = path.canonicalize().unwrap_or_else(|_| path.clone());
            if seen.contains(&real) {
                continue;
            }
            if texts.len() == FILES_MAX {
                let reason =
                    format!("a configuration may have at most {FILES_MAX} files; is this the right path?");
                return Err(InputError::new(given, reason));
            }
            seen.push(real);
            texts.push(read(path)?);
        }
    }
    Ok(texts)
}

fn read(path: PathBuf) -> Result<ConfigText, InputError> {
    let bytes = read_bytes(&path)?;
    let text = decode(&bytes).map_err(|error| InputError::at(&path, error.line, error.to_string()))?;
    let has_byte_order_mark = matches!(bytes[..], [0xEF, 0xBB, 0xBF, ..] | [0xFE | 0xFF, ..]);
    Ok(ConfigText { path, text, has_byte_order_mark })
}

fn files_in(folder: &Path) -> Result<Vec<PathBuf>, InputError> {
    let listed =
        std::fs::read_dir(folder).and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
    let mut files: Vec<PathBuf> =
        listed.map_err(|error| InputError::new(folder, format!("it cannot be read: {error}")))?;
    files.retain(|path| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        // `.#NAME` is the lock of an editor.
        (name.ends_with(".hcl") || name.ends_with(".json")) && !name.starts_with(".#") && !path.is_dir()
    });
    files.sort();
    if files.is_empty() {
        let reason = "a server reads only the `.hcl` and `.json` files of a folder, and this one has none";
        return Err(InputError::new(folder, reason));
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn a_folder_gives_the_files_that_a_server_reads_each_once() {
        let folder = tempfile::tempdir().unwrap();
        let at = |name: &str| folder.path().join(name);
        assert!(read_server_config(&[folder.path()]).unwrap_err().to_string().contains("has none"));
        fs::create_dir(at("sub.hcl")).unwrap();
        for name in ["b.hcl", "a.json", "vault.env", "b.hcl~", ".#b.hcl", "sub.hcl/c.hcl"] {
            fs::write(at(name), "ui = true").unwrap();
        }
        let files = read_server_config(&[at("vault.env"), at(""), at("b.hcl")]).unwrap();
        let paths: Vec<_> = files.into_iter().map(|file| file.path).collect();
        assert_eq!(paths, ["vault.env", "a.json", "b.hcl"].map(at));

        (0..FILES_MAX).for_each(|n| fs::write(at(&format!("{n}.hcl")), "").unwrap());
        assert!(read_server_config(&[folder.path()]).unwrap_err().to_string().contains("at most 100 files"));
    }

    #[test]
    fn an_error_names_the_file_and_the_line() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("vault.hcl");
        fs::write(&path, "\u{feff}ui = true\r\ntoken = hunter2\r\n").unwrap();
        assert!(read_server_config_texts(&[&path]).unwrap()[0].has_byte_order_mark);
        let message = read_server_config(&[&path]).unwrap_err().to_string();
        assert_eq!(
            message,
            format!("{}:2: a value that is no number or boolean needs quotes", path.display())
        );
    }
}
