//! The file that each shard of a suite writes, and how the files of all shards become one result.

use crate::exit::Exit;
use crate::options::Shard;
use jiff::SignedDuration;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use vaultquake_judge::night::merge_shards;
use vaultquake_model::record::{RunFolder, find_past_runs, read_suite};
use vaultquake_model::{LeftOut, LeftOutFor, PastRun, SloReport, SuiteEnd, SuiteItem, SuiteReport, Verdict};
use vaultquake_report::Shards;

const FILE_PREFIX: &str = "suite-shard-";
/// CI services put each job's files into a folder or two of their own.
const DEPTH_MAX: usize = 3;
/// Jobs that begin on both sides of midnight have different nights, and belong together nevertheless.
const SAME_ROUND: SignedDuration = SignedDuration::from_hours(12);

/// How the runs of a suite are shared.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Split {
    pub shard: Shard,
    /// The runs of every shard, so that those of a missing one can be named.
    pub items: Vec<Vec<SuiteItem>>,
}

impl Split {
    /// Unlike `suite.json`, it survives when the files of all shards are copied into one folder.
    pub fn file_name(&self) -> String {
        format!("{FILE_PREFIX}{}-of-{}.json", self.shard.number, self.shard.count)
    }

    pub fn for_report(&self) -> Shards {
        Shards { label: format!("shard {}", self.shard), gaps: Vec::new() }
    }
}

#[derive(Serialize, Deserialize)]
pub struct ShardFile {
    pub split: Split,
    pub report: SuiteReport,
    /// Files of format 1 have none.
    pub slo: Option<SloReport>,
}

/// The shards in or below one folder, as if one command had run them.
pub struct Merged {
    pub report: SuiteReport,
    pub shards: Shards,
    pub slo: Option<SloReport>,
    /// Each names its folder relative to the common one.
    pub runs: Vec<PastRun>,
    /// Why runs could not be read.
    pub unread: Vec<String>,
}

impl Merged {
    /// `None` if the folder has no shards, or a suite without shards has run in it since.
    pub fn find(root: &Path) -> Option<Self> {
        let mut files = Vec::new();
        let mut gaps = Vec::new();
        for path in shard_files(root, Path::new(""), DEPTH_MAX) {
            let bytes = std::fs::read(root.join(&path)).ok();
            match bytes.and_then(|bytes| serde_json::from_slice::<ShardFile>(&bytes).ok()) {
                Some(file) => files.push((path, file)),
                None => gaps.push(format!("{} cannot be read", path.display())),
            }
        }
        files.sort_by_key(|(_, file)| file.report.started_at);
        let newest = &files.last()?.1;
        if read_suite(root).is_some_and(|report| report.started_at > newest.report.started_at) {
            return None;
        }
        let mut by_number = BTreeMap::new();
        for (path, file) in files.iter().filter(|(_, file)| is_same_round(&file.report, &newest.report)) {
            if file.split.items == newest.split.items && file.report.server == newest.report.server {
                by_number.insert(file.split.shard.number, (folder_of(path), file));
            } else {
                gaps.push(format!("{} is of another suite, server or number of shards", path.display()));
            }
        }
        let report = merge(newest, &by_number, &mut gaps);
        let mut folders: Vec<&Path> = files.iter().map(|(path, _)| folder_of(path)).collect();
        folders.push(Path::new(""));
        let (runs, unread) = runs_in(root, folders);
        let label = format!("{} of {} shards", by_number.len(), newest.split.shard.count);
        let slo = merge_slo(&by_number, gaps.is_empty());
        Some(Self { report, slo, shards: Shards { label, gaps }, runs, unread })
    }

    /// What the worst shard gives. With a gap it is inconclusive at best.
    pub fn exit(&self) -> Exit {
        if let Some(slo) = &self.slo {
            return slo.verdict.map_or(Exit::Trouble, Exit::from);
        }
        let of_runs = self.report.runs.iter().map(|run| run.verdict.map_or(Exit::Trouble, Exit::from));
        Exit::worst(of_runs.chain(self.shards.gaps.first().map(|_| Exit::Inconclusive)))
    }
}

fn is_same_round(report: &SuiteReport, newest: &SuiteReport) -> bool {
    report.night == newest.night || newest.started_at.duration_since(report.started_at) < SAME_ROUND
}

fn folder_of(file: &Path) -> &Path {
    file.parent().unwrap_or(Path::new(""))
}

fn below(folder: &Path, name: &str) -> String {
    folder.join(name).to_string_lossy().into_owned()
}

/// Relative to `root`, in the order of their names.
fn shard_files(root: &Path, folder: &Path, depth: usize) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(root.join(folder)).into_iter().flatten().flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        let path = folder.join(entry.file_name());
        if name.starts_with(FILE_PREFIX) && name.ends_with(".json") {
            found.push(path);
        } else if depth > 0
            && entry.file_type().is_ok_and(|kind| kind.is_dir())
            && !RunFolder::at(entry.path()).run_json().is_file()
        {
            found.extend(shard_files(root, &path, depth - 1));
        }
    }
    found.sort();
    found
}

fn merge(
    newest: &ShardFile,
    by_number: &BTreeMap<u16, (&Path, &ShardFile)>,
    gaps: &mut Vec<String>,
) -> SuiteReport {
    let mut all = SuiteReport { runs: Vec::new(), left_out: Vec::new(), ..newest.report.clone() };
    for (number, items) in (1..=newest.split.shard.count).zip(&newest.split.items) {
        let shard = Shard { number, ..newest.split.shard };
        let Some((folder, ShardFile { report, .. })) = by_number.get(&number) else {
            let reason = format!("shard {shard} is missing");
            let left = |item: &SuiteItem| LeftOut {
                item: item.clone(),
                reason: LeftOutFor::NotReached,
                why: reason.clone(),
            };
            all.left_out.extend(items.iter().map(left));
            gaps.push(reason);
            continue;
        };
        match report.end {
            SuiteEnd::Whole if report.runs.is_empty() => gaps.push(format!("shard {shard} ran nothing")),
            SuiteEnd::Whole => {}
            SuiteEnd::UnderWay => gaps.push(format!("shard {shard} is still running, or was killed")),
            SuiteEnd::Interrupted => gaps.push(format!("shard {shard} was stopped early")),
        }
        all.started_at = all.started_at.min(report.started_at);
        all.elapsed_ms = all.elapsed_ms.max(report.elapsed_ms);
        all.left_out.extend(report.left_out.iter().cloned());
        for mut run in report.runs.iter().cloned() {
            run.folder = run.folder.map(|name| below(folder, &name));
            all.runs.push(run);
        }
    }
    all.left_out.dedup();
    all.end = if gaps.is_empty() { SuiteEnd::Whole } else { SuiteEnd::UnderWay };
    all
}

fn merge_slo(by_number: &BTreeMap<u16, (&Path, &ShardFile)>, is_complete: bool) -> Option<SloReport> {
    let mut reports = Vec::new();
    for (folder, file) in by_number.values() {
        let mut slo = file.slo.clone()?;
        slo.findings
            .iter_mut()
            .flat_map(|finding| &mut finding.folder)
            .for_each(|name| *name = below(folder, name));
        reports.push(slo);
    }
    let all = reports.into_iter().reduce(merge_shards)?;
    let at_best = if is_complete { Verdict::Pass } else { Verdict::Inconclusive };
    Some(SloReport { verdict: all.verdict.map(|verdict| verdict.max(at_best)), ..all })
}

/// Oldest first, and why others could not be read.
fn runs_in(root: &Path, mut folders: Vec<&Path>) -> (Vec<PastRun>, Vec<String>) {
    folders.sort();
    folders.dedup();
    let mut runs = Vec::new();
    let mut unread = Vec::new();
    for folder in folders {
        let (found, errors) = find_past_runs(&root.join(folder));
        runs.extend(found.into_iter().map(|run| PastRun { folder: below(folder, &run.folder), ..run }));
        unread.extend(errors);
    }
    runs.sort_by_key(|run| run.result.started_at);
    (runs, unread)
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::{Span, SuiteBackend, SuiteRun};

    /// Writes the file of one of two shards, which began so many days after the first night.
    fn write(folder: &Path, number: u16, verdict: Verdict, day: u64) {
        let item = |number| SuiteItem {
            group: "g".into(),
            scenario: format!("s{number}"),
            backend: SuiteBackend::Process,
            server: None,
            upgrade: None,
        };
        let run = SuiteRun {
            item: item(number),
            seed: 1,
            verdict: Some(verdict),
            said: String::new(),
            folder: Some("run".into()),
            took_ms: 1.0,
        };
        let report = SuiteReport {
            version: 1,
            suite: "suite".into(),
            summary: String::new(),
            night: day,
            first_seed: 1,
            within: Span::from_secs(60),
            server: "openbao".into(),
            started_at: jiff::Timestamp::UNIX_EPOCH + SignedDuration::from_hours(24 * day as i64),
            elapsed_ms: 1.0,
            end: SuiteEnd::Whole,
            runs: vec![run],
            left_out: Vec::new(),
        };
        let split = Split { shard: Shard { number, count: 2 }, items: vec![vec![item(1)], vec![item(2)]] };
        std::fs::create_dir_all(folder).unwrap();
        let path = folder.join(split.file_name());
        std::fs::write(path, serde_json::to_vec(&ShardFile { split, report, slo: None }).unwrap()).unwrap();
    }

    #[test]
    fn shards_pass_only_together() {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path();
        let second = folder.path().join("job 2");
        assert!(Merged::find(root).is_none());

        write(root, 1, Verdict::Pass, 0);
        let merged = Merged::find(root).unwrap();
        assert_eq!(
            (merged.exit(), merged.shards.gaps.join("")),
            (Exit::Inconclusive, "shard 2/2 is missing".into())
        );
        assert_eq!(merged.report.left_out[0].item.scenario, "s2");

        write(&second, 2, Verdict::Pass, 0);
        let merged = Merged::find(root).unwrap();
        assert_eq!((merged.exit(), merged.report.runs[1].folder.as_deref()), (Exit::Pass, Some("job 2/run")));

        write(&second, 2, Verdict::Fail, 0);
        assert_eq!(Merged::find(root).unwrap().exit(), Exit::Failed);
    }

    #[test]
    fn a_shard_of_an_earlier_night_does_not_stand_in() {
        let folder = tempfile::tempdir().unwrap();
        write(folder.path(), 1, Verdict::Pass, 0);
        write(folder.path(), 2, Verdict::Pass, 1);
        assert_eq!(Merged::find(folder.path()).unwrap().shards.gaps, ["shard 1/2 is missing"]);
    }
}
