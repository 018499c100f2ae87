//! Measures what becomes of a long run after its end: reading the folder, judging it and writing the report. Prints time and
//! memory for up to ten million operations. Checks only the verdict of the data.
//!
//! The memory of the history itself is shown for comparison. The peaks are those of reading and of judging, beyond it.

#[path = "synthetic/memory.rs"]
mod memory;
#[path = "synthetic/mod.rs"]
mod synthetic;

use memory::{peak_mb, reset_peak, resident_mb};
use std::io::Write;
use std::path::Path;
use std::time::Instant;
use synthetic::{Shape, run_of};
use vaultquake_judge::verdict::judge_and_picture;
use vaultquake_model::Verdict;
use vaultquake_model::record::{RunFolder, read_run};
use vaultquake_report as report;

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let [command, folder] = &arguments[..]
        && command == "measure"
    {
        return measure(folder.as_ref());
    }
    // `cargo bench --bench judging -- 1000000` measures a single size.
    let asked: Vec<usize> = arguments.iter().filter_map(|argument| argument.parse().ok()).collect();
    let sizes = if asked.is_empty() { vec![100_000, 1_000_000, 10_000_000] } else { asked };
    println!(
        "{:>10} {:>9} {:>9} {:>9} {:>10} {:>11} {:>11} {:>9}",
        "operations",
        "reading s",
        "judging s",
        "report s",
        "history MB",
        "reading +MB",
        "judging +MB",
        "report MB"
    );
    for size in sizes {
        let folder = tempfile::tempdir().unwrap();
        write(folder.path(), size);
        // In a process of its own, because the memory of this one is not what it was.
        let exe = std::env::current_exe().unwrap();
        assert!(
            std::process::Command::new(exe).arg("measure").arg(folder.path()).status().unwrap().success()
        );
    }
}

fn write(folder: &Path, size: usize) {
    let scenario = "scenarios/steady/read-latency.yaml";
    let run = run_of(&Shape { size, clients: 8, gap_us: 1_000, scenario });
    let folder = RunFolder::at(folder);
    folder.write_whole("run.json", &serde_json::to_vec(&run.info).unwrap()).unwrap();
    write_lines(&folder.journal(), &run.journal);
    write_lines(&folder.history(), &run.history);
}

fn write_lines(path: &Path, values: &[impl serde::Serialize]) {
    let mut file = std::io::BufWriter::new(std::fs::File::create(path).unwrap());
    for value in values {
        serde_json::to_writer(&mut file, value).unwrap();
        file.write_all(b"\n").unwrap();
    }
    file.flush().unwrap();
}

fn measure(folder: &Path) {
    let began = Instant::now();
    let run = read_run(&RunFolder::at(folder)).unwrap();
    let read_s = began.elapsed().as_secs_f64();
    let (history_mb, reading_mb) = (resident_mb(), peak_mb());
    reset_peak();
    let began = Instant::now();
    let (result, picture) = judge_and_picture(&run);
    let judged_s = began.elapsed().as_secs_f64();
    let judging_mb = peak_mb();
    let began = Instant::now();
    let html = report::html(&result, &picture);
    let report_s = began.elapsed().as_secs_f64();
    let linearizable = result.invariants.iter().find(|row| row.id == "linearizable").unwrap();
    assert_eq!(linearizable.verdict, Verdict::Pass, "{}", linearizable.note);
    println!(
        "{:>10} {read_s:>9.2} {judged_s:>9.2} {report_s:>9.2} {history_mb:>10} {:>11} {:>11} {:>9.2}",
        run.history.len(),
        reading_mb.saturating_sub(history_mb),
        judging_mb.saturating_sub(history_mb),
        html.len() as f64 / 1e6
    );
}
