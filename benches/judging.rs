//! Measures `vaultquake recheck` of a long run, from the folder to the verdict: wall time, CPU time and peak
//! memory, beside another build of the program and the time to read the history once. Checks only the
//! verdicts.
//!
//!     cargo bench --bench judging -- [REQUESTS]... [KIND]... [--program PATH] [--peer PATH] [--keep FOLDER]
//!
//! The folders are generated below `TMPDIR`, or below `--keep`, where they stay and are used again. Beyond
//! twenty million requests the history is compressed, and the peer is left out: an older build needs 300
//! bytes of memory for each.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use vaultquake_model::record::{FrameEncoder, RunFolder, open_text};
use vaultquake_model::testing::{Record, Simulation};

const PLAIN_MAX: u64 = 20_000_000;
/// What the writer of a run puts into one frame at 1,000 requests a second.
const FRAME_BYTES: usize = 45_000;
const KINDS: [&str; 4] = ["steady", "faults", "hot-keys", "kv1"];

/// 1,000 requests a second. All but `steady` have a fault every nine seconds, and request ids.
fn simulation(kind: &str, operations: u64) -> Simulation {
    let keys = if matches!(kind, "hot-keys" | "kv1") { 8 } else { 10_000 };
    let kv_version = if kind == "kv1" { 1 } else { 2 };
    let is_rough = kind != "steady";
    Simulation {
        operations,
        keys,
        kv_version,
        gap_us: 1_000,
        has_faults: is_rough,
        is_audited: is_rough,
        seed: 1,
    }
}

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let option =
        |name: &str| arguments.windows(2).find(|pair| pair[0] == name).map(|pair| PathBuf::from(&pair[1]));
    let program = option("--program")
        .or(option_env!("CARGO_BIN_EXE_vaultquake").map(PathBuf::from))
        .expect("--program");
    let sizes: Vec<u64> = arguments.iter().filter_map(|argument| argument.parse().ok()).collect();
    let kinds: Vec<&str> =
        KINDS.into_iter().filter(|kind| arguments.iter().any(|argument| argument == kind)).collect();
    println!("{:>10} {:9} {:14} {:>8} {:>8} {:>8}", "requests", "kind", "what", "wall s", "CPU s", "peak MB");
    for &size in if sizes.is_empty() { &[10_000_000][..] } else { &sizes } {
        for kind in if kinds.is_empty() { &KINDS[..] } else { &kinds } {
            let temporary = tempfile::tempdir().unwrap();
            let directory = option("--keep").unwrap_or(temporary.path().to_owned());
            let folder = RunFolder::make(directory.join(format!("{kind}-{size}"))).unwrap();
            if !folder.run_json().exists() {
                generate(&folder, &simulation(kind, size)).unwrap();
            }
            let print =
                |what: &str, usage: Usage| println!("{size:>10} {kind:9} {what:14} {}", usage.columns());
            print("read once", read_once(&folder.history()));
            print("recheck", recheck(&program, &folder));
            if size <= PLAIN_MAX
                && let Some(peer) = option("--peer")
            {
                print("peer's recheck", recheck(&peer, &folder));
            }
        }
    }
}

fn generate(folder: &RunFolder, simulation: &Simulation) -> io::Result<()> {
    let info = simulation.info();
    let mut encoder = (simulation.operations > PLAIN_MAX).then(FrameEncoder::new).transpose()?;
    let mut history =
        File::create(if encoder.is_some() { folder.compressed_history() } else { folder.history() })?;
    let mut journal = BufWriter::new(File::create(folder.journal())?);
    let mut lines = Vec::new();
    let mut flush = |lines: &mut Vec<u8>| {
        let frame = encoder.as_mut().map(|encoder| encoder.frame(lines).unwrap());
        history.write_all(frame.as_ref().unwrap_or(lines)).unwrap();
        lines.clear();
    };
    simulation.record(|record| match record {
        Record::Entry(entry) => writeln!(journal, "{}", serde_json::to_string(&entry).unwrap()).unwrap(),
        Record::Operation(operation) => {
            serde_json::to_writer(&mut lines, &operation).unwrap();
            lines.push(b'\n');
            if lines.len() >= FRAME_BYTES {
                flush(&mut lines);
            }
        }
        Record::Log(node, t_ms, message) => {
            let log =
                File::options().create(true).append(true).open(folder.logs().join(format!("{node}.log")));
            let time = info.started_at + Duration::from_secs_f64(t_ms / 1e3);
            let other =
                format!("{time} [INFO]  core: one of the many other messages of a node that takes over\n");
            log.unwrap()
                .write_all(format!("{}{time} [INFO]  {message}\n", other.repeat(25)).as_bytes())
                .unwrap();
        }
    });
    flush(&mut lines);
    journal.flush()?;
    // Otherwise the kernel writes it while the programs are measured.
    history.sync_all()?;
    std::fs::write(folder.run_json(), serde_json::to_vec(&info)?)
}

struct Usage {
    wall: Duration,
    cpu_s: f64,
    peak_kb: Option<u64>,
}

impl Usage {
    /// `times` are the fields of `/proc/self/stat` with the CPU time of the work, counted from the one after
    /// the name.
    fn measure(times: std::ops::Range<usize>, work: impl FnOnce() -> Option<u64>) -> Self {
        let cpu_s = || {
            let stat = std::fs::read_to_string("/proc/self/stat").expect("Linux");
            let fields: Vec<&str> = stat.rsplit(") ").next().unwrap().split(' ').collect();
            fields[times.clone()].iter().map(|ticks| ticks.parse::<f64>().unwrap() / 100.0).sum::<f64>()
        };
        let began = Instant::now();
        let before_s = cpu_s();
        let peak_kb = work();
        Self { wall: began.elapsed(), cpu_s: cpu_s() - before_s, peak_kb }
    }

    fn columns(&self) -> String {
        let peak_mb = self.peak_kb.map(|kb| (kb / 1_024).to_string()).unwrap_or_default();
        format!("{:>8.2} {:>8.2} {peak_mb:>8}", self.wall.as_secs_f64(), self.cpu_s)
    }
}

/// On one thread, and decompressed if need be.
fn read_once(history: &Path) -> Usage {
    Usage::measure(11..13, || {
        let mut text = open_text(history).unwrap();
        let mut buffer = vec![0; 1 << 18];
        while text.read(&mut buffer).unwrap() > 0 {}
        None
    })
}

fn recheck(program: &Path, folder: &RunFolder) -> Usage {
    Usage::measure(13..15, || {
        let mut command = Command::new(program);
        let mut child = command.arg("recheck").arg(folder.root()).stdout(Stdio::null()).spawn().unwrap();
        let mut peak_kb = None;
        loop {
            // The kernel keeps the highest value as long as the process lives.
            let status = std::fs::read_to_string(format!("/proc/{}/status", child.id())).unwrap_or_default();
            let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
            peak_kb = peak_kb.max(line.and_then(|line| line.split_whitespace().next()?.parse().ok()));
            if let Some(status) = child.try_wait().unwrap() {
                assert!(
                    status.success(),
                    "{} does not pass {}: {status}",
                    program.display(),
                    folder.root().display()
                );
                return peak_kb;
            }
            std::thread::sleep(Duration::from_millis(10));
        }
    })
}
