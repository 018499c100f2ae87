//! The saved runs in the repository: compressed, and reduced to the data that judging needs.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::PathBuf;
use vaultquake_judge::facts::Sizes;
use vaultquake_judge::verdict::FolderJudge;
use vaultquake_model::error::{Context, Error, Result};
use vaultquake_model::record::{RunFolder, RunSource, SavedRun, read_run};
use vaultquake_model::testing::{save, without_choice_of_proof};
use vaultquake_model::{Machine, Operation, RunInfo, RunResult, bail};
use zip::write::SimpleFileOptions;
use zip::{ZipArchive, ZipWriter};

const FILES: [&str; 3] = ["run.json", "journal.jsonl", "history.jsonl"];

fn path(name: &str) -> PathBuf {
    crate::live::here().join("saved").join(format!("{name}.zip"))
}

/// Saves a run without the data about the machine that it ran on.
pub fn keep(name: &str, folder: &RunFolder) -> Result<()> {
    let failed = |error: &Error| format!("{name}: cannot be packed: {error}");
    std::fs::create_dir_all(crate::live::here().join("saved")).explain(failed)?;
    let mut zip = ZipWriter::new(File::create(path(name)).explain(failed)?);
    let options = SimpleFileOptions::default().compression_level(Some(9));
    for file in FILES {
        let mut content = std::fs::read(folder.root().join(file)).explain(failed)?;
        if file == "history.jsonl" {
            content = without_requests(&content).explain(failed)?;
        }
        if file == "run.json" {
            let info: RunInfo = serde_json::from_slice(&content).explain(failed)?;
            let os = str::to_owned("linux");
            let kernel = str::to_owned("");
            let cpu = str::to_owned("");
            let info = RunInfo { machine: Machine { os, kernel, cpu, cores: 0, memory_mib: 0 }, ..info };
            content = serde_json::to_vec(&info).explain(failed)?;
        }
        zip.start_file(file, options).explain(failed)?;
        zip.write_all(&content).explain(failed)?;
    }
    zip.finish().explain(failed)?;
    Ok(())
}

/// Removes the request ids. They only link requests to audit entries, which are not saved, and they cannot be
/// compressed.
fn without_requests(history: &[u8]) -> serde_json::Result<Vec<u8>> {
    let mut kept = Vec::with_capacity(history.len());
    for line in history.split(|byte| *byte == b'\n').filter(|line| !line.is_empty()) {
        let op: Operation = serde_json::from_slice(line)?;
        serde_json::to_writer(&mut kept, &Operation { request: None, ..op })?;
        kept.push(b'\n');
    }
    Ok(kept)
}

pub fn read(name: &str) -> Result<SavedRun> {
    let path = path(name);
    let unpacked = || -> io::Result<_> {
        let folder = tempfile::tempdir()?;
        let mut zip = ZipArchive::new(File::open(&path)?)?;
        for file in FILES {
            let mut content = Vec::new();
            zip.by_name(file)?.read_to_end(&mut content)?;
            std::fs::write(folder.path().join(file), content)?;
        }
        Ok(folder)
    };
    let folder = unpacked().explain(|error| {
        format!("{}: {error}; `VQ_MUTANTS=save cargo test --test mutants` makes it", path.display())
    })?;
    Ok(read_run(&RunFolder::at(folder.path()))?)
}

/// Judges the run as if it were very long: from a folder, and with its history in many blocks and chunks.
pub fn check_in_tiny_pieces(run: &SavedRun, whole: &RunResult) -> Result<()> {
    let directory = tempfile::tempdir()?;
    let folder = RunFolder::make(directory.path())?;
    save(run, &folder);
    let source = RunSource::open(&folder)?;
    let found = FolderJudge::read(source, Sizes { block: 13, chunk: 4, memory_bytes: 0 }, &|_| {}).result();
    let found = without_choice_of_proof(found);
    let whole = without_choice_of_proof(whole.clone());
    if found == whole { Ok(()) } else { bail!("in tiny pieces: {found:#?}\nin one piece: {whole:#?}") }
}
