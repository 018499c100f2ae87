//! The saved runs in the repository: compressed, and reduced to the data that judging needs.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::PathBuf;
use vaultquake_judge::facts::Sizes;
use vaultquake_judge::verdict::FolderJudge;
use vaultquake_model::record::{RunFolder, RunSource, SavedRun, read_run};
use vaultquake_model::testing::{save, without_choice_of_proof};
use vaultquake_model::{Machine, Operation, RunInfo, RunResult};
use zip::write::SimpleFileOptions;
use zip::{ZipArchive, ZipWriter};

const FILES: [&str; 3] = ["run.json", "journal.jsonl", "history.jsonl"];

fn path(name: &str) -> PathBuf {
    crate::live::here().join("saved").join(format!("{name}.zip"))
}

/// Saves a run without the data about the machine that it ran on.
pub fn keep(name: &str, folder: &RunFolder) -> Result<(), String> {
    let told = |error: &dyn std::fmt::Display| format!("{name}: cannot be packed: {error}");
    std::fs::create_dir_all(crate::live::here().join("saved")).map_err(|error| told(&error))?;
    let mut zip = ZipWriter::new(File::create(path(name)).map_err(|error| told(&error))?);
    let options = SimpleFileOptions::default().compression_level(Some(9));
    for file in FILES {
        let mut content = std::fs::read(folder.root().join(file)).map_err(|error| told(&error))?;
        if file == "history.jsonl" {
            content = without_requests(&content).map_err(|error| told(&error))?;
        }
        if file == "run.json" {
            let info: RunInfo = serde_json::from_slice(&content).map_err(|error| told(&error))?;
            let [os, kernel, cpu] = ["linux", "", ""].map(str::to_owned);
            let info = RunInfo { machine: Machine { os, kernel, cpu, cores: 0, memory_mib: 0 }, ..info };
            content = serde_json::to_vec(&info).map_err(|error| told(&error))?;
        }
        zip.start_file(file, options).map_err(|error| told(&error))?;
        zip.write_all(&content).map_err(|error| told(&error))?;
    }
    zip.finish().map_err(|error| told(&error))?;
    Ok(())
}

/// Removes the request ids. They only link requests to audit entries, which are not saved, and they cannot be compressed.
fn without_requests(history: &[u8]) -> serde_json::Result<Vec<u8>> {
    let mut kept = Vec::with_capacity(history.len());
    for line in history.split(|byte| *byte == b'\n').filter(|line| !line.is_empty()) {
        let op: Operation = serde_json::from_slice(line)?;
        serde_json::to_writer(&mut kept, &Operation { request: None, ..op })?;
        kept.push(b'\n');
    }
    Ok(kept)
}

pub fn read(name: &str) -> Result<SavedRun, String> {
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
    let folder = unpacked().map_err(|error| {
        format!("{}: {error}; `VQ_MUTANTS=save cargo test --test mutants` makes it", path.display())
    })?;
    read_run(&RunFolder::at(folder.path())).map_err(|error| error.to_string())
}

/// Judges the run as if it were very long: from a folder, and with its history in many blocks and chunks.
pub fn check_in_tiny_pieces(run: &SavedRun, whole: &RunResult) -> Result<(), String> {
    let place = tempfile::tempdir().map_err(|error| error.to_string())?;
    let folder = RunFolder::make(place.path()).map_err(|error| error.to_string())?;
    save(run, &folder);
    let source = RunSource::open(&folder).map_err(|error| error.to_string())?;
    let found = FolderJudge::read(source, Sizes { block: 13, chunk: 4, memory_bytes: 0 }, &|_| {}).result();
    let [found, whole] = [found, whole.clone()].map(without_choice_of_proof);
    if found == whole { Ok(()) } else { Err(format!("in tiny pieces: {found:#?}\nin one piece: {whole:#?}")) }
}
