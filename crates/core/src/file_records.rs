//! Reads from a journal how the user's files fared, also if the setup failed.

use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Entry, Event, FileDifference, FileFailure, Placement, ReplicaState, Scenario};

#[derive(Default)]
pub struct FileRecords {
    pub folder: PathBuf,
    pub differences: Vec<FileDifference>,
    pub failure: Option<FileFailure>,
    pub monitoring: Vec<FileFailure>,
    /// The alerts that fire for a healthy cluster too.
    pub constant_alerts: Vec<String>,
    /// Whether the folder of every Raft store was empty at the end.
    pub are_stores_empty: bool,
    pub has_probe_restarted: bool,
}

impl FileRecords {
    /// The scenario with which the run is repeated, if a file has failed for want of something that
    /// production may have.
    pub fn fallback(&self, scenario: &Scenario) -> Option<Scenario> {
        let failure = self.failure.as_ref().filter(|failure| failure.may_be_ours)?;
        let reason = format!("in the sandbox, {}: {}", failure.what, failure.cause);
        let mut scenario = scenario.clone();
        scenario.deployment.hosts.placement =
            Placement::Rewritten(reason.trim_end_matches([':', ' ']).into());
        if let Some(twin) = &mut scenario.deployment.twin {
            twin.has_failed_file = !failure.cause.is_empty();
        }
        Some(scenario)
    }

    pub fn read(folder: &RunFolder) -> Self {
        let mut records = Self { folder: folder.root().to_owned(), ..Self::default() };
        let lines = File::open(folder.journal())
            .into_iter()
            .flat_map(|file| BufReader::new(file).lines().map_while(Result::ok));
        // A long run has millions of other events.
        let lines = lines.filter(|line| {
            ["\"file\"", "\"replicas\"", "probe\"", "always_fires\""].iter().any(|word| line.contains(word))
        });
        for entry in lines.filter_map(|line| serde_json::from_str::<Entry>(&line).ok()) {
            match entry.event {
                Event::FileDiffers(difference) => records.differences.push(*difference),
                Event::FileFailed(failure) => records.failure = Some(*failure),
                Event::MonitoringFailed(failure) => records.monitoring.push(*failure),
                Event::AlertAlwaysFires { alert } => records.constant_alerts.push(alert),
                Event::ReplicasCompared(stores) if !stores.replicas.is_empty() => {
                    records.are_stores_empty =
                        stores.replicas.iter().all(|store| store.state == ReplicaState::Empty);
                }
                Event::RestartedByProbe { .. } => records.has_probe_restarted = true,
                _ => {}
            }
        }
        records
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_alert_that_always_fires_is_known_by_its_event_and_not_by_a_sentence() {
        let directory = tempfile::tempdir().unwrap();
        let folder = RunFolder::at(directory.path());
        let what = "the alert Sealed fires all the time".to_owned();
        let failure =
            FileFailure { file: "rules.yaml".into(), what, cause: String::new(), may_be_ours: false };
        let events =
            [Event::MonitoringFailed(failure.into()), Event::AlertAlwaysFires { alert: "Down".into() }];
        let lines = events.map(|event| serde_json::to_string(&Entry { t_ms: 0.0, event }).unwrap() + "\n");
        std::fs::write(folder.journal(), lines.concat()).unwrap();
        assert_eq!(FileRecords::read(&folder).constant_alerts, ["Down"]);
    }
}
