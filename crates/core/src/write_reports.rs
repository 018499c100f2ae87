//! Judges a run folder and writes its reports. New runs, `recheck` and `report` use the same code.

use crate::exit::Exit;
use crate::file_records::FileRecords;
use crate::frontend::errln;
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;
use vaultquake_judge::facts::Sizes;
use vaultquake_judge::verdict::{FolderJudge, Unfinished, harness_failed};
use vaultquake_model::record::{ReadError, RecordError, RunFolder, RunSource, SavedRun};
use vaultquake_model::secret_scan::Search;
use vaultquake_model::{ChartData, RunResult, Verdict};
use vaultquake_report as report;
use vaultquake_scenario::shrink;

#[derive(Debug, thiserror::Error)]
pub enum ReportError {
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error(transparent)]
    Write(#[from] RecordError),
    #[error("the reports could not be searched for secrets: {0}")]
    Search(#[from] io::Error),
}

/// Files that are made from a run. Users may share them like the rest of the folder.
const RENDERED: [&str; 7] = [
    "result.json",
    "recheck.json",
    "report.html",
    "junit.xml",
    "summary.md",
    shrink::SCHEDULE,
    REHEARSAL_JSON,
];

pub const REHEARSAL_JSON: &str = "copy.json";

/// Judging is silent for so many seconds, and then says this often how far it is.
const PROGRESS_EVERY_S: u64 = 5;

pub(crate) fn read(folder: &RunFolder) -> Result<FolderJudge, ReadError> {
    let began = Instant::now();
    let shown = AtomicU64::new(0);
    let progress = |share: f64| {
        let period = began.elapsed().as_secs() / PROGRESS_EVERY_S;
        if shown.fetch_max(period, Ordering::Relaxed) < period {
            errln!("judging: {:.0} % of the history read", share * 100.0);
        }
    };
    let judge = FolderJudge::read(RunSource::open(folder)?, Sizes::default(), &progress);
    if shown.into_inner() > 0 {
        errln!(
            "judging: the history took {} s to read; checking it takes about as long",
            began.elapsed().as_secs()
        );
    }
    Ok(judge)
}

/// A rehearsal judges more than its run under load, and a folder has one verdict.
fn with_rehearsal(folder: &RunFolder, mut result: RunResult) -> RunResult {
    #[derive(serde::Deserialize)]
    struct Sheet {
        verdict: Verdict,
        headline: String,
    }
    let sheet = match std::fs::read(folder.root().join(REHEARSAL_JSON)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return result,
        read => read.and_then(|json| Ok(serde_json::from_slice(&json)?)),
    };
    let Sheet { verdict, headline } = sheet.unwrap_or_else(|error| Sheet {
        verdict: Verdict::Inconclusive,
        headline: format!("{REHEARSAL_JSON} cannot be read: {error}"),
    });
    if verdict > result.verdict {
        result.verdict = verdict;
        result.reasons.insert(0, format!("the whole rehearsal decides (copy.html): {headline}"));
        result.rehearsal.iter_mut().for_each(|upgrade| upgrade.go = false);
    }
    result
}

fn json_of(result: &RunResult) -> Vec<u8> {
    let mut json = serde_json::to_vec_pretty(result).expect("model types serialise");
    json.push(b'\n');
    json
}

/// A judged run and its exit code.
pub struct JudgedRun {
    pub result: RunResult,
    /// Why the harness itself failed, if it did. The exit code then says nothing about the server.
    pub harness_failed: Option<String>,
    /// Why the verdict was only printed and not saved.
    pub unsaved: Option<String>,
}

impl JudgedRun {
    fn new(run: &SavedRun, result: RunResult) -> Self {
        let harness_failed = harness_failed(run);
        Self { result, harness_failed, unsaved: None }
    }

    /// A secret in one of these files is a failure of the harness, whatever the verdict.
    pub(crate) fn without_secrets(self, folder: &RunFolder) -> Result<Self, ReportError> {
        let leak = leak(folder)?;
        Ok(Self { harness_failed: self.harness_failed.or(leak), ..self })
    }

    pub fn exit(&self) -> Exit {
        if self.harness_failed.is_some() { Exit::Trouble } else { self.result.verdict.into() }
    }
}

/// What the judge knows of a run beyond its result.
pub struct RunDetails {
    pub judge: FolderJudge,
    pub charts: ChartData,
}

/// Judges the folder and writes `result.json` and every report.
pub fn judge_and_report(folder: &RunFolder) -> Result<JudgedRun, ReportError> {
    judge_with_details(folder).map(|(judged, _)| judged)
}

pub(crate) fn judge_with_details(folder: &RunFolder) -> Result<(JudgedRun, RunDetails), ReportError> {
    tracing::info!("judging {}", folder.root().display());
    let _lock = lock_reports(folder);
    let judge = read(folder)?;
    let run = judge.run();
    let (result, picture) = judge.result_and_picture();
    let result = with_rehearsal(folder, result);
    folder.write_whole("result.json", &json_of(&result))?;
    shrink::save_schedule(folder, run)?;
    write_reports(folder, &picture, &result)?;
    Ok((JudgedRun::new(run, result).without_secrets(folder)?, RunDetails { judge, charts: picture }))
}

/// Judges the folder and writes nothing.
pub(crate) fn judge_only(
    folder: &RunFolder,
    state: Unfinished,
) -> Result<(JudgedRun, ChartData), ReportError> {
    let judge = read(folder)?;
    let (result, picture) = judge.result_and_picture_so_far(Some(state));
    Ok((JudgedRun::new(judge.run(), result), picture))
}

/// Keeps a report of a run in progress from replacing the final one. Not every file system has locks.
pub(crate) fn lock_reports(folder: &RunFolder) -> Option<std::fs::File> {
    std::fs::File::open(folder.root()).ok().filter(|folder| folder.lock().is_ok())
}

/// Reads the saved result of a judged run, and writes nothing.
pub fn read_judged(folder: &RunFolder) -> Result<(JudgedRun, ChartData), ReportError> {
    let judge = read(folder)?;
    let path = folder.result_json();
    let saved = std::fs::read(&path).map_err(|source| ReadError::Io { path: path.clone(), source })?;
    let result: RunResult =
        serde_json::from_slice(&saved).map_err(|source| ReadError::NotARun { path: path.clone(), source })?;
    Ok((JudgedRun::new(judge.run(), with_rehearsal(folder, result)), judge.picture()))
}

/// Renders the reports of a judged run again from its saved result.
pub fn render_again(folder: &RunFolder) -> Result<JudgedRun, ReportError> {
    let (judged, picture) = read_judged(folder)?;
    write_reports(folder, &picture, &judged.result)?;
    judged.without_secrets(folder)
}

/// Judges the folder again and writes `recheck.json`, never `result.json`. In a read-only folder it only
/// judges.
pub fn recheck(folder: &RunFolder) -> Result<JudgedRun, ReportError> {
    let judge = read(folder)?;
    let judged = JudgedRun::new(judge.run(), with_rehearsal(folder, judge.result()));
    match folder.write_whole("recheck.json", &json_of(&judged.result)) {
        Ok(_) => judged.without_secrets(folder),
        Err(error) => Ok(JudgedRun { unsaved: Some(error.to_string()), ..judged }),
    }
}

/// Finds the first secret in the files that were made from the run. Once the folder is finished, only the
/// process that carried out the run still knows its secrets.
pub fn leak(folder: &RunFolder) -> io::Result<Option<String>> {
    let Some(secrets) = folder.secrets()? else { return Ok(None) };
    let search = Search::new(&secrets.secrets, &[])?;
    for name in RENDERED {
        let text = match std::fs::read(folder.root().join(name)) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            Err(error) => return Err(error),
        };
        if let Some(hit) = search.text(&text).first() {
            return Ok(Some(format!(
                "the {} is in {name} at byte {} ({})",
                hit.secret, hit.offset, hit.form
            )));
        }
    }
    Ok(None)
}

pub(crate) fn write_reports(
    folder: &RunFolder,
    picture: &ChartData,
    result: &RunResult,
) -> Result<(), RecordError> {
    let page = report::html_with_differences(result, picture, &FileRecords::read(folder).differences);
    folder.write_whole("report.html", page.as_bytes())?;
    folder.write_whole("junit.xml", report::junit(result).as_bytes())?;
    folder.write_whole("summary.md", report::markdown(result).as_bytes())?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_judge::verdict::judge;
    use vaultquake_model::Event;
    use vaultquake_model::testing::kill_run;

    #[test]
    fn a_sheet_can_only_worsen_the_verdict_and_a_broken_one_allows_no_pass() {
        let directory = tempfile::tempdir().unwrap();
        let folder = RunFolder::at(directory.path());
        let result = judge(&kill_run().build());
        let with = |sheet: &str, verdict| {
            folder.write_whole(REHEARSAL_JSON, sheet.as_bytes()).unwrap();
            with_rehearsal(&folder, RunResult { verdict, ..result.clone() }).verdict
        };
        assert_eq!(with(r#"{"verdict":"fail","headline":""}"#, Verdict::Pass), Verdict::Fail);
        assert_eq!(with(r#"{"verdict":"inconclusive","headline":""}"#, Verdict::Fail), Verdict::Fail);
        assert_eq!(with(r#"{"verdict":"#, Verdict::Pass), Verdict::Inconclusive);
    }

    #[test]
    fn a_secret_in_a_report_is_a_failure_of_the_harness() {
        let directory = tempfile::tempdir().unwrap();
        let folder = RunFolder::at(directory.path());
        std::fs::create_dir(folder.private()).unwrap();
        let run = kill_run().build();
        let judged = |text: &str| {
            folder.write_whole("summary.md", text.as_bytes()).unwrap();
            JudgedRun::new(&run, judge(&run)).without_secrets(&folder).unwrap()
        };
        assert_eq!(judged("vqc0123456789ab").harness_failed, None, "nothing is known to be secret");
        let secrets = r#"{"access":{"root_token":"s.0123456789","unseal_keys":[],"tenants":[]},"canary":"vqc0123456789ab"}"#;
        folder.write_secret("secrets.json", secrets.as_bytes()).unwrap();
        assert_eq!(judged("the canary is vqc").harness_failed, None);
        let leaking = judged("| dnFjMDEyMzQ1Njc4OWFi |");
        let reason = "the canary is in summary.md at byte 2 (base64)";
        assert_eq!((leaking.harness_failed.as_deref(), leaking.exit()), (Some(reason), Exit::Trouble));
    }

    #[test]
    fn a_read_only_folder_is_judged_too() {
        let directory = tempfile::tempdir().unwrap();
        let folder = RunFolder::at(directory.path());
        let run = kill_run().build();
        folder.write_whole("run.json", &serde_json::to_vec(&run.info).unwrap()).unwrap();
        std::fs::write(folder.journal(), "").unwrap();
        std::fs::write(folder.history(), "").unwrap();
        assert_eq!(recheck(&folder).unwrap().unsaved, None);
        // A folder with the name of the file: not even root can write over it.
        std::fs::remove_file(directory.path().join("recheck.json")).unwrap();
        std::fs::create_dir_all(directory.path().join("recheck.json/x")).unwrap();
        let judged = recheck(&folder).unwrap();
        assert!(judged.unsaved.unwrap().contains("recheck.json"));
    }

    #[test]
    fn a_failed_harness_exits_with_3_whatever_the_verdict() {
        let run = kill_run().build();
        let result = judge(&run);
        let sound = JudgedRun::new(&run, result.clone());
        assert_eq!(sound.exit(), result.verdict.into());
        let run = kill_run()
            .event(5e3, Event::HarnessError { reason: "cannot write history.jsonl".into() })
            .build();
        for verdict in [Verdict::Pass, Verdict::Fail, Verdict::Inconclusive] {
            let judged = JudgedRun::new(&run, RunResult { verdict, ..result.clone() });
            assert_eq!(judged.exit(), Exit::Trouble);
            assert_eq!(judged.harness_failed.as_deref(), Some("cannot write history.jsonl"));
        }
    }
}
