//! `nights.json`, the one file that a night needs of the earlier ones. It has a history for each suite and
//! cluster.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::Path;
use vaultquake_model::error::Result;
use vaultquake_model::record::{RecordError, RunFolder};
use vaultquake_model::{NightHistory, bail};

const FILE: &str = "nights.json";
const VERSION: u32 = 1;

#[derive(Serialize, Deserialize)]
pub struct HistoryFile {
    version: u32,
    histories: BTreeMap<String, NightHistory>,
    /// The key of tonight's suite and cluster.
    #[serde(skip)]
    key: String,
}

impl HistoryFile {
    /// # Errors
    /// The file exists and cannot be used. Without it, an open safety violation would be forgotten.
    pub fn read(out: &Path, key: String) -> Result<Self> {
        let path = out.join(FILE);
        let reason = match std::fs::read(&path).and_then(|bytes| Ok(serde_json::from_slice::<Self>(&bytes)?))
        {
            Ok(file) if file.version == VERSION => return Ok(Self { key, ..file }),
            Ok(_) => "a newer Vaultquake has written it".to_owned(),
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return Ok(Self { version: VERSION, histories: BTreeMap::new(), key });
            }
            Err(error) => error.to_string(),
        };
        bail!(
            "{}: {reason}; restore this file, or remove it to begin without the earlier nights",
            path.display()
        )
    }

    pub fn of_this_suite(&self) -> NightHistory {
        self.histories.get(&self.key).cloned().unwrap_or_default()
    }

    /// For the page of a first night, because a cluster that was renamed would otherwise lose its findings
    /// unnoticed.
    pub fn other_names(&self) -> impl Iterator<Item = String> {
        let others = self
            .histories
            .iter()
            .filter(|(_, history)| !self.histories.contains_key(&self.key) && history.nights > 0);
        others.map(|(other, _)| {
            format!(
                "the history: `{}` is new in {FILE}, and the findings of `{other}` do not count for it",
                self.key
            )
        })
    }

    pub fn write(&mut self, history: NightHistory, out: &RunFolder) -> Result<(), RecordError> {
        self.histories.insert(self.key.clone(), history);
        out.write_whole(FILE, &serde_json::to_vec(self).expect("model types serialise")).map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_renamed_cluster_is_told_of_its_history() {
        let out = tempfile::tempdir().unwrap();
        let read = |key: &str| HistoryFile::read(out.path(), key.into()).unwrap();
        read("old")
            .write(NightHistory { nights: 1, ..Default::default() }, &RunFolder::at(out.path()))
            .unwrap();
        assert_eq!(["old", "new"].map(|key| read(key).other_names().count()), [0, 1]);
    }

    #[test]
    fn a_damaged_history_is_not_taken_for_an_empty_one() {
        let out = tempfile::tempdir().unwrap();
        assert!(HistoryFile::read(out.path(), String::new()).unwrap().histories.is_empty());
        for text in ["", "{}", r#"{"version":2,"histories":{}}"#] {
            std::fs::write(out.path().join(FILE), text).unwrap();
            assert!(
                HistoryFile::read(out.path(), String::new())
                    .is_err_and(|error| error.to_string().contains("restore this file"))
            );
        }
    }
}
