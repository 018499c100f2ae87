//! Expands `~/…`, because a shell does not always do it: not in files, and not after `--out=`.

use std::path::{Component, Path, PathBuf};

/// Why a path that begins with `~` cannot be expanded. The messages quote no part of the path.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoHome {
    #[error("`~/` means the home folder, but HOME is not set: write the full path")]
    Unset,
    #[error("only `~/` is supported, not the home folders of other users: write the full path")]
    OfAnother,
}

/// Replaces a leading `~` by the user's home folder.
///
/// # Errors
/// The path begins with the home folder of another user, or HOME is not set.
pub fn at_home(path: PathBuf) -> Result<PathBuf, NoHome> {
    let home = std::env::var_os("HOME").filter(|home| !home.is_empty());
    expanded(path, home.as_deref().map(Path::new))
}

fn expanded(path: PathBuf, home: Option<&Path>) -> Result<PathBuf, NoHome> {
    let mut parts = path.components();
    let Some(Component::Normal(first)) = parts.next() else { return Ok(path) };
    match first.to_string_lossy().strip_prefix('~') {
        Some("") => home.map(|home| home.join(parts.as_path())).ok_or(NoHome::Unset),
        // Names such as `~notes` are ordinary files, for example the backups of editors.
        Some(_) if parts.next().is_some() && !Path::new(first).exists() => Err(NoHome::OfAnother),
        _ => Ok(path),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_leading_tilde_is_the_home_folder() {
        let at = |path: &str| expanded(path.into(), Some(Path::new("/home/me")));
        assert_eq!(at("~/runs/a"), Ok("/home/me/runs/a".into()));
        assert_eq!(at("~"), Ok("/home/me".into()));
        for same in ["runs/~/a", "./~/a", "/tmp/a", "~notes", ""] {
            assert_eq!(at(same), Ok(same.into()));
        }
        assert_eq!(at("~alice/a"), Err(NoHome::OfAnother));
        assert_eq!(expanded("~/a".into(), None), Err(NoHome::Unset));
    }
}
