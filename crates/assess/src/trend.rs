//! Saved assessments, and what is new from one to the next.

use crate::assessment::{Assessment, Since, Spread, Standing};
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use vaultquake_inspect::intake::Event;
use vaultquake_inspect::intake::running::Record;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::thousands;

pub const RESULT: &str = "assessment.json";

/// The parts of `assessment.json` that a trend needs. Older files lack some.
#[derive(Deserialize)]
pub struct Saved {
    #[serde(skip)]
    folder: PathBuf,
    pub deployment: String,
    started_at: jiff::Timestamp,
    standing: Standing,
    risks: Vec<SavedRisk>,
    #[serde(default)]
    facts: Vec<SavedFact>,
    forecast: SavedForecast,
    not_run: Vec<SavedDrill>,
    change: Option<serde::de::IgnoredAny>,
    cluster: Option<SavedCluster>,
}

#[derive(Deserialize)]
struct SavedRisk {
    id: String,
    harm: String,
    what: String,
    events: Vec<Event>,
}

#[derive(Deserialize)]
struct SavedFact {
    fact: String,
    value: Option<String>,
}

#[derive(Deserialize)]
struct SavedForecast {
    month_s: Spread,
}

#[derive(Deserialize)]
struct SavedDrill {
    event: Event,
    is_needed: bool,
}

#[derive(Deserialize)]
struct SavedCluster {
    collected: Record,
}

/// One assessment in the JSON of `trend`.
#[derive(Serialize)]
pub struct Point {
    pub deployment: String,
    pub folder: PathBuf,
    pub started_at: jiff::Timestamp,
    pub standing: Standing,
    pub risks: usize,
    /// Null if a drill is missing from it.
    pub month_s: Option<f64>,
    pub leases: Option<u32>,
    pub since: Option<Since>,
}

/// The assessments below `out`, the oldest first.
/// One of a proposed change says nothing about the deployment, and is left out.
pub fn find(out: &Path, skipped: &dyn Fn(&str)) -> Vec<Saved> {
    let read = |entry: std::fs::DirEntry| {
        let file = Some(entry.path().join(RESULT)).filter(|file| file.is_file())?;
        let saved = Saved::read(&file).context(&format!("skipped: {}", file.display()));
        Some(Saved {
            folder: entry.file_name().into(),
            ..saved.map_err(|error| skipped(&error.to_string())).ok()?
        })
    };
    let entries = std::fs::read_dir(out).into_iter().flatten().flatten();
    let mut all: Vec<_> = entries.filter_map(read).filter(|saved| saved.change.is_none()).collect();
    all.sort_by_key(|saved| saved.started_at);
    all
}

pub fn points(all: &[Saved]) -> Vec<Point> {
    let point = |(index, saved): (usize, &Saved)| Point {
        deployment: saved.deployment.clone(),
        folder: saved.folder.clone(),
        started_at: saved.started_at,
        standing: saved.standing,
        risks: saved.risks.len(),
        month_s: if saved.not_run.iter().all(|drill| !drill.is_needed) {
            Some(saved.forecast.month_s.typical)
        } else {
            None
        },
        leases: saved.record().and_then(|record| record.size.leases),
        since: all[..index]
            .iter()
            .rfind(|old| old.is_of(&saved.deployment, saved.record()))
            .map(|old| saved.since(old)),
    };
    all.iter().enumerate().map(point).collect()
}

impl Saved {
    fn read(file: &Path) -> Result<Self> {
        Ok(serde_json::from_str(
            &vaultquake_input::decode(&std::fs::read(file)?).map_err(|_| "it is no text")?,
        )?)
    }

    pub fn of(assessment: &Assessment) -> Result<Self> {
        Ok(serde_json::from_value(serde_json::to_value(assessment)?)?)
    }

    pub fn record(&self) -> Option<&Record> {
        self.cluster.as_ref().map(|cluster| &cluster.collected)
    }

    pub fn is_of(&self, deployment: &str, record: Option<&Record>) -> bool {
        self.deployment == deployment
            && self.record().map(|saved| &saved.name) == record.map(|other| &other.name)
    }

    pub fn since(&self, old: &Self) -> Since {
        let is_new = |risk: &&SavedRisk| {
            !old.risks.iter().any(|known| (&known.id, &known.harm) == (&risk.id, &risk.harm))
        };
        let missing = old.risks.iter().filter(|known| self.risks.iter().all(|risk| risk.id != known.id));
        let knows_less = self.unknowns() > old.unknowns();
        let (untested, gone): (Vec<_>, Vec<_>) = missing.partition(|risk| {
            knows_less
                || self.not_run.iter().any(|drill| drill.is_needed && risk.events.contains(&drill.event))
        });
        let sentences = |risks: Vec<&SavedRisk>| risks.iter().map(|risk| risk.what.clone()).collect();
        let before = old.values();
        let changed = self.values().into_iter().filter_map(|(name, now)| {
            let (_, then) = before.iter().find(|(other, then)| *other == name && *then != now)?;
            Some(format!("{name}: from {then} to {now}"))
        });
        Since {
            folder: old.folder.clone(),
            started_at: old.started_at.to_string(),
            standing: old.standing,
            new_risks: sentences(self.risks.iter().filter(is_new).collect()),
            gone_risks: sentences(gone),
            untested_risks: sentences(untested),
            changed: changed.collect(),
        }
    }

    fn unknowns(&self) -> usize {
        let of_cluster = |record: &Record| {
            record.unknown.iter().filter(|unknown| unknown.can_be_known).count()
                + usize::from(record.history.is_none())
        };
        self.facts.iter().filter(|row| row.value.is_none()).count() + self.record().map_or(0, of_cluster)
    }

    fn values(&self) -> Vec<(&str, String)> {
        let size = self.record().map(|record| record.size).unwrap_or_default();
        let counts = [("leases", size.leases), ("entities", size.entities), ("mounts", size.mounts)];
        let counts = counts.map(|(name, count)| (name, count.map(|count| thousands(count.into()))));
        let all = self.facts.iter().map(|row| (&*row.fact, row.value.clone())).chain(counts);
        all.map(|(name, value)| (name, value.unwrap_or_else(|| "unknown".to_owned()))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn saved(risk: &str, nodes: Option<&str>, missed: &str) -> Saved {
        let result = json!({
            "deployment": "a",
            "started_at": "2026-01-01T00:00:00Z",
            "standing": "at-risk",
            "risks": [{ "id": risk, "harm": "outage", "what": risk, "events": ["leader-lost"] }],
            "facts": [{ "fact": "nodes", "value": nodes }],
            "forecast": { "month_s": Spread::default() },
            "not_run": [{ "event": missed, "is_needed": true }],
        });
        serde_json::from_value(result).unwrap()
    }

    #[test]
    fn a_risk_is_gone_only_if_it_was_looked_for() {
        let old = saved("old", Some("3"), "partition");
        let since = saved("new", Some("5"), "partition").since(&old);
        assert_eq!(
            [since.new_risks, since.gone_risks, since.changed],
            [["new"], ["old"], ["nodes: from 3 to 5"]]
        );
        for blind in [saved("new", Some("3"), "leader-lost"), saved("new", None, "partition")] {
            assert_eq!(blind.since(&old).untested_risks, ["old"]);
        }
    }
}
