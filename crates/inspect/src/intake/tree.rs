//! The texts of the user's files by their paths, so that a reference from one file to another can be
//! followed. Nothing outside the paths that the user named is in it.

use crate::intake::Source;
use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

#[derive(Default)]
pub struct Tree(BTreeMap<PathBuf, Source>);

impl FromIterator<Source> for Tree {
    fn from_iter<I: IntoIterator<Item = Source>>(sources: I) -> Self {
        Self(sources.into_iter().map(|source| (normalised(&source.file), source)).collect())
    }
}

impl Tree {
    /// Comments and prose do not count.
    pub fn mentions_any(&self, words: &[&str]) -> bool {
        self.sources().any(|source| source.mentions_any(words))
    }

    /// Sorted by path.
    pub fn sources(&self) -> impl Iterator<Item = &Source> {
        self.0.values()
    }

    /// The path may have `..` in it.
    pub fn get(&self, path: &Path) -> Option<&Source> {
        self.0.get(&normalised(path))
    }

    /// The file itself, or all in this folder and below it.
    pub fn below(&self, path: &Path) -> impl Iterator<Item = &Source> + use<'_> {
        let path = normalised(path);
        let from_there = self.0.range(path.clone()..);
        from_there.take_while(move |(file, _)| file.starts_with(&path)).map(|(_, source)| source)
    }

    /// The files directly in this folder.
    pub fn children(&self, folder: &Path) -> impl Iterator<Item = &Source> + use<'_> {
        let folder = normalised(folder);
        self.below(&folder).filter(move |source| normalised(&source.file).parent() == Some(&folder))
    }

    #[cfg(test)]
    pub fn of(files: &[(&str, &str)]) -> Self {
        files.iter().map(|(path, text)| Source::whole(path.into(), text)).collect()
    }
}

/// An absolute path without `..`. Links are not followed, because a file belongs where the user has put its
/// link.
pub fn normalised(path: &Path) -> PathBuf {
    let mut result = PathBuf::new();
    for part in
        std::path::absolute(Path::new(".").join(path)).unwrap_or_else(|_| path.to_owned()).components()
    {
        if part == Component::ParentDir {
            result.pop();
        } else {
            result.push(part);
        }
    }
    result
}

/// The absolute path of a file's folder.
pub fn folder_of(file: &Path) -> PathBuf {
    normalised(&file.join(".."))
}

pub fn file_name(path: &Path) -> &str {
    path.file_name().and_then(|name| name.to_str()).unwrap_or_default()
}

pub fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    path.extension().is_some_and(|found| extensions.iter().any(|wanted| found == *wanted))
}

/// The number of leading parts that two paths have in common.
pub fn shared_depth(one: &Path, other: &Path) -> usize {
    one.iter().zip(other).take_while(|(one, other)| one == other).count()
}
