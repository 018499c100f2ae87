//! The files that a script can reach: those with a known path on its machine, and the user's by their names.

use crate::intake::Source;
use crate::intake::address::names_the_server;
use crate::intake::tree::{has_extension, normalised, shared_depth};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use vaultquake_input::client_path::is_in;
use vaultquake_input::shell::{Certainty, TEXT_MAX, file_name, has_gap, is_shell};

/// Folders whose name does not say to which application a script belongs.
const COMMON_FOLDERS: &str = ". .. ~ usr local bin sbin lib libexec share opt etc srv var root home \
                              script scripts backup backups default sysconfig";

#[derive(Clone)]
pub(crate) struct Text {
    pub source: Source,
    pub certainty: Certainty,
}

impl Text {
    pub fn sure(source: Source) -> Self {
        Self { source, certainty: Certainty::Sure }
    }

    pub(super) fn followed_by(mut self, next: Self) -> Self {
        if self.source.text.len() > TEXT_MAX {
            return Self { certainty: Certainty::Doubtful, ..self };
        }
        self.source.text += &next.source.text;
        self.source.is_editable = false;
        Self { certainty: self.certainty.max(next.certainty), ..self }
    }
}

#[derive(Clone, Default)]
pub(crate) struct ShellFiles<'t> {
    /// The files by their absolute paths on the machine.
    pub placed: BTreeMap<PathBuf, Text>,
    /// The user's files whose path on the machine is not known.
    pub nearby: &'t [&'t Source],
    pub working_folder: PathBuf,
}

impl ShellFiles<'_> {
    pub fn absolute(&self, path: &str) -> PathBuf {
        normalised(&Path::new("/").join(&self.working_folder).join(path))
    }

    pub fn put(&mut self, path: &str, text: Text) {
        self.placed.insert(self.absolute(path), text);
    }

    pub fn get(&self, path: &str) -> Option<&Text> {
        self.placed.get(&self.absolute(path))
    }

    /// The user's files for a pattern such as `policies/*.hcl`, or else the word itself.
    pub(super) fn expand(&self, word: &str) -> Vec<String> {
        let Some((folder, ending)) = word.rsplit_once("/*.") else { return vec![word.to_owned()] };
        let folder = file_name(folder);
        let fits = |path: &&PathBuf| {
            path.parent().is_some_and(|parent| parent.ends_with(folder)) && has_extension(path, &[ending])
        };
        let found = self.nearby.iter().map(|source| &source.file).filter(fits);
        let found: Vec<_> = found.map(|path| format!("{folder}/{}", stem(path))).collect();
        if found.is_empty() { vec![word.to_owned()] } else { found }
    }

    /// The file that a path or a program's name in the file `from` stands for.
    pub fn find(&self, path: &str, from: &Path) -> Option<Text> {
        let name = file_name(path);
        let by_name =
            || self.placed.iter().find(|(file, _)| (name == path || has_gap(path)) && file.ends_with(name));
        if let Some(text) = self.get(path).or_else(|| Some(by_name()?.1)) {
            return Some(text.clone());
        }
        let is_named = |source: &&Source| {
            stem(&source.file) == name || stem(&source.file).strip_suffix(".sh") == Some(name) && name != path
        };
        let named: Vec<&Source> = self.nearby.iter().copied().filter(is_named).collect();
        let nearness = |source: &Source| shared_depth(&source.file, from);
        let nearest = *named.iter().max_by_key(|source| nearness(source))?;
        let has_rival =
            named.iter().any(|other| nearness(other) == nearness(nearest) && other.text != nearest.text);
        let fits = |folder: &str| {
            folder.is_empty()
                || has_gap(folder)
                || is_in(COMMON_FOLDERS, folder)
                || nearest.file.iter().any(|part| part == folder)
        };
        let is_template = nearest.text.contains("{% if") || nearest.text.contains("%{ if");
        let is_it =
            !has_rival && !is_template && (names_the_server(path) || path.rsplit('/').skip(1).all(fits));
        Some(Text {
            source: nearest.clone(),
            certainty: if is_it { Certainty::Sure } else { Certainty::Doubtful },
        })
    }
}

/// The name of a file without the suffix of a template.
pub(crate) fn stem(path: &Path) -> &str {
    let name = crate::intake::tree::file_name(path);
    [".j2", ".jinja", ".tpl", ".tftpl", ".tmpl", ".erb"]
        .iter()
        .find_map(|suffix| name.strip_suffix(suffix))
        .unwrap_or(name)
}

/// Whether a text with this name is a shell script.
pub(crate) fn is_script(name: &str, text: &str) -> bool {
    match text.trim_start_matches('\u{feff}').trim_start().strip_prefix("#!") {
        Some(rest) => rest.lines().take(1).flat_map(str::split_whitespace).any(is_shell),
        None => name.ends_with(".sh") || name.ends_with(".bash"),
    }
}
