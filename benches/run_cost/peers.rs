//! The other load generators. Each is left out if it is not installed.

use crate::cluster::{Leader, SECRET};
use crate::ended::run_to_end;
use crate::{LASTS_S, Row};
use serde_json::Value;
use std::process::Command;

pub type Peer = fn(&Leader, u32) -> Option<Row>;

pub const PEERS: [(&str, Peer); 4] = [("wrk2", wrk2), ("h2load", h2load), ("oha", oha), ("vegeta", vegeta)];
/// The peers that count the wait for a connection as latency.
pub const KNEE_PEERS: [(&str, Peer); 3] = [("wrk2", wrk2), ("oha", oha), ("vegeta", vegeta)];
/// The connections of a peer. A ramp has about as many near the knee.
const CLIENTS: u32 = 20;

fn wrk2(leader: &Leader, rate: u32) -> Option<Row> {
    let mut attack = Command::new("wrk2");
    attack.args([
        "--latency",
        "-t1",
        &format!("-c{CLIENTS}"),
        &format!("-d{LASTS_S}s"),
        &format!("-R{rate}"),
    ]);
    attack.args(["-H", &format!("X-Vault-Token: {}", leader.token), &format!("{}/v1/{SECRET}", leader.url)]);
    let (output, cpu_s) = run_to_end(&mut attack).filter(|(output, _)| !output.contains("Non-2xx"))?;
    let lines = || output.lines().map(str::trim);
    let ms = |percentile: &str| {
        let time = lines().find_map(|line| line.strip_prefix(percentile))?.trim();
        let mut units = [("us", 1e-3), ("ms", 1.0), ("s", 1e3)].into_iter();
        units.find_map(|(unit, ms)| Some(time.strip_suffix(unit)?.parse::<f64>().ok()? * ms))
    };
    let requests = lines().find_map(|line| line.split_once(" requests in ")?.0.parse().ok())?;
    Some(Row { requests, seconds: LASTS_S.into(), cpu_s, p50_ms: ms("50.000%")?, p99_ms: ms("99.000%")? })
}

fn vegeta(leader: &Leader, rate: u32) -> Option<Row> {
    let folder = tempfile::tempdir().ok()?;
    let targets = folder.path().join("targets");
    let results = folder.path().join("results");
    std::fs::write(&targets, format!("GET {}/v1/{SECRET}\n", leader.url)).ok()?;
    let mut attack = Command::new("vegeta");
    attack.args(["attack", "-http2=false", &format!("-rate={rate}"), &format!("-duration={LASTS_S}s")]);
    attack.arg(format!("-root-certs={}", leader.ca)).arg(format!("-header=X-Vault-Token: {}", leader.token));
    attack.arg(format!("-max-connections={CLIENTS}"));
    attack.arg(format!("-targets={}", targets.display())).arg(format!("-output={}", results.display()));
    let (_, cpu_s) = run_to_end(&mut attack)?;
    let (output, _) = run_to_end(Command::new("vegeta").args(["report", "-type=json"]).arg(&results))?;
    let report: Value = serde_json::from_str(&output).ok()?;
    let ms = |name: &str| report["latencies"][name].as_f64().map(|ns| ns / 1e6);
    let requests = report["status_codes"]["200"].as_u64()?;
    Some(Row { requests, seconds: LASTS_S.into(), cpu_s, p50_ms: ms("50th")?, p99_ms: ms("99th")? })
}

fn oha(leader: &Leader, rate: u32) -> Option<Row> {
    let mut attack = Command::new("oha");
    attack.args(["--no-tui", "--latency-correction", "--output-format", "json", "-c", &CLIENTS.to_string()]);
    attack.args(["-q", &rate.to_string(), "-z", &format!("{LASTS_S}s"), "--cacert", &leader.ca]);
    attack.args(["-H", &format!("X-Vault-Token: {}", leader.token), &format!("{}/v1/{SECRET}", leader.url)]);
    let (output, cpu_s) = run_to_end(&mut attack)?;
    let report: Value = serde_json::from_str(&output).ok()?;
    let ms = |name: &str| report["latencyPercentiles"][name].as_f64().map(|s| s * 1e3);
    let requests = report["statusCodeDistribution"]["200"].as_u64()?;
    Some(Row { requests, seconds: LASTS_S.into(), cpu_s, p50_ms: ms("p50")?, p99_ms: ms("p99")? })
}

/// From Debian's package `nghttp2-client`. Its clients all send at the same moment, which saves wake-ups, and
/// it counts latency from when it really sent.
fn h2load(leader: &Leader, rate: u32) -> Option<Row> {
    h2load_for(leader, rate, LASTS_S)
}

pub fn h2load_for(leader: &Leader, rate: u32, lasts_s: u32) -> Option<Row> {
    let folder = tempfile::tempdir().ok()?;
    let log = folder.path().join("log");
    let mut attack = Command::new("h2load");
    attack.args(["--h1", "-c", &CLIENTS.to_string(), "--rps", &rate.div_ceil(CLIENTS).to_string()]);
    attack.args(["-D", &lasts_s.to_string(), "-H", &format!("X-Vault-Token: {}", leader.token)]);
    attack.arg(format!("--log-file={}", log.display())).arg(format!("{}/v1/{SECRET}", leader.url));
    let (_, cpu_s) = run_to_end(&mut attack)?;
    // Start, status and duration of each request; the times are microseconds.
    let log = std::fs::read_to_string(log).ok()?;
    let lines = log.lines().map(|line| line.split('\t').collect::<Vec<_>>());
    let served = lines.filter(|line| line.get(1) == Some(&"200"));
    let mut took_us: Vec<u32> = served.filter_map(|line| line.get(2)?.parse().ok()).collect();
    took_us.sort_unstable();
    let ms = |share: f64| took_us.get((took_us.len() as f64 * share) as usize).map(|us| f64::from(*us) / 1e3);
    Some(Row {
        requests: took_us.len() as u64,
        seconds: lasts_s.into(),
        cpu_s,
        p50_ms: ms(0.5)?,
        p99_ms: ms(0.99)?,
    })
}
