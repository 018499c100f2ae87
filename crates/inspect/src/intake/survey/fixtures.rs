//! The deployments of `crates/inspect/fixtures`, and edits of them.

use crate::intake::Deployment;
use crate::intake::running::{RECORD_FILE, Record};
use serde::Deserialize;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

pub const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/fixtures");

/// The edit that gives a base the finding of one rule.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Fixture {
    pub base: String,
    pub replace: String,
    pub with: String,
}

#[derive(Clone)]
pub struct Files(pub BTreeMap<PathBuf, String>);

impl Files {
    pub fn of(base: &str) -> Self {
        let root = Path::new(FOLDER).join("bases").join(base);
        let read = |path: PathBuf| {
            (path.strip_prefix(&root).unwrap().to_owned(), std::fs::read_to_string(&path).unwrap())
        };
        Self(super::walk::walk(std::slice::from_ref(&root)).unwrap().into_iter().map(read).collect())
    }

    #[track_caller]
    pub fn edited(&self, old: &str, new: &str) -> Self {
        assert!(self.0.values().any(|text| text.contains(old)), "no file has `{old}`");
        Self(self.0.iter().map(|(name, text)| (name.clone(), text.replace(old, new))).collect())
    }

    pub fn with(mut self, name: &str, text: &str) -> Self {
        self.0.insert(name.into(), text.to_owned());
        self
    }

    pub fn read(&self) -> Deployment {
        // An Agent is named after its folder.
        let parent = tempfile::tempdir().unwrap();
        let folder = parent.path().join("shop");
        for (name, text) in &self.0 {
            let path = folder.join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }
        let record = self
            .0
            .get_key_value(Path::new(RECORD_FILE))
            .map(|(path, text)| Record::parse(path, text).unwrap());
        crate::intake::survey_with(&[folder], &[], record.as_ref()).unwrap().deployments.remove(0)
    }
}
