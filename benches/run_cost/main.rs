//! Measures what a whole run costs, beside load generators that also send by a fixed schedule. All read a
//! secret from the same leader over TLS, as the same kind of tenant, one after the other. Checks nothing.
//!
//! * `cargo bench --bench run_cost -- 1000` prints the CPU time at this rate, the latency as each of them saw
//!   it, and the server's own figure. It also prints the CPU time of a run that sends almost nothing.
//! * `cargo bench --bench run_cost -- rounds 1000` takes turns with `h2load`, and with the build after
//!   `--peer`. It prints the median of their ratios.
//! * `cargo bench --bench run_cost -- knee` runs a ramp twice, and lets the peers find the knee too.
//! * `cargo bench --bench run_cost -- request 500` compares the CPU time of `workload: request` with that of
//!   `kv2.read`.
//! * `--program PATH` measures another build of Vaultquake, such as a release.

mod cluster;
#[path = "../peers/ended.rs"]
mod ended;
mod peers;

use cluster::{Leader, READ, Up, named_by, tested};
use peers::{KNEE_PEERS, PEERS, Peer, h2load_for};

/// `wrk2` calibrates itself for the first ten.
const LASTS_S: u32 = 30;
/// As in `light.yaml`.
const PROMISED_P99_MS: f64 = 50.0;

fn main() {
    let folder = tempfile::tempdir().unwrap();
    let is_asked = |word: &str| std::env::args().any(|argument| argument == word);
    let rate = std::env::args().find_map(|argument| argument.parse().ok()).unwrap_or(1_000);
    match Up::start(folder.path()) {
        None => println!("skipped: `vaultquake up` could not start a cluster"),
        Some(cluster) if is_asked("rounds") => rounds(&cluster, rate),
        Some(cluster) if is_asked("knee") => knee(&cluster),
        Some(cluster) if is_asked("request") => request(cluster, rate),
        Some(cluster) => cost(&cluster, rate),
    }
}

/// The speed of a machine changes, so each round has all clients, and another of them begins.
fn rounds(cluster: &Up, rate: u32) {
    const ROUNDS: usize = 7;
    const ROUND_S: u32 = 12;
    let leader = cluster.leader();
    let programs: Vec<_> = [tested()].into_iter().chain(named_by("--peer")).collect();
    let mut ratios = vec![Vec::new(); programs.len()];
    println!("CPU s / 100k at {rate} /s of {} and h2load", programs.join(", "));
    for round in 0..ROUNDS {
        let mut costs = vec![0.0; programs.len() + 1];
        for turn in (0..=programs.len()).cycle().skip(round).take(costs.len()) {
            let row = match programs.get(turn) {
                Some(program) => cluster.steady_of(program, READ, rate, ROUND_S),
                None => h2load_for(&leader, rate, ROUND_S),
            };
            let Some(row) = row else { return println!("skipped: a run failed, or h2load is not installed") };
            costs[turn] = row.per_100k();
        }
        println!("{costs:.1?}");
        ratios.iter_mut().zip(&costs).for_each(|(ratio, cost)| ratio.push(cost / costs[programs.len()]));
    }
    for (program, mut ratios) in programs.iter().zip(ratios) {
        ratios.sort_by(f64::total_cmp);
        let [least, median, most] = [0, ROUNDS / 2, ROUNDS - 1].map(|index| ratios[index]);
        println!("{program}: {median:.2} times h2load, from {least:.2} to {most:.2}");
    }
}

/// Both read the same secrets with the same tokens. They take turns, because the speed of a machine changes.
fn request(mut cluster: Up, rate: u32) {
    const REQUEST: &str = "request, path: \"{mount}/data/{path}\"";
    // It also simplifies the policy `default`.
    cluster.leader();
    cluster.keep_versions();
    let reads = [READ, REQUEST];
    let mut sums = [(0, 0.0); 2];
    for turn in [0, 1, 1, 0] {
        let Some(row) = cluster.steady(reads[turn], rate) else { return println!("skipped: a run failed") };
        sums[turn] = (sums[turn].0 + row.requests, sums[turn].1 + row.cpu_s);
    }
    let [read, request] = sums.map(|(requests, cpu_s)| cpu_s / requests.max(1) as f64 * 1e5);
    println!(
        "CPU s / 100k at {rate} /s: kv2.read {read:.2}, request {request:.2}, ratio {:.2}",
        request / read
    );
}

fn knee(cluster: &Up) {
    let leader = cluster.leader();
    let knees: Vec<f64> = (0..2).filter_map(|_| cluster.knee()).collect();
    let [first, second] = knees[..] else { return };
    println!("the knees differ by {:.0} %", (first.max(second) / first.min(second) - 1.0) * 100.0);
    let ours = first.midpoint(second);
    for (name, peer) in KNEE_PEERS {
        knee_of_peer(name, peer, &leader, ours);
    }
}

/// By the rules of a ramp: in steps of 10 %, until two in a row are missed.
fn knee_of_peer(name: &str, peer: Peer, leader: &Leader, ours: f64) {
    let mut held = None;
    let mut missed = 0;
    for rate in (-3..8).map(|step| ours * 1.1_f64.powi(step)) {
        let Some(row) = peer(leader, rate as u32) else {
            return println!("{name} skipped: it is not installed, or could not send");
        };
        println!("{name} at {rate:.0} /s: p99 {:.1} ms", row.p99_ms);
        (held, missed) = if row.p99_ms < PROMISED_P99_MS { (Some(rate), 0) } else { (held, missed + 1) };
        if missed == 2 {
            break;
        }
    }
    match held {
        Some(held) => {
            println!("{name} sustained {held:.0} /s; the knees are {:.2} times that", ours / held)
        }
        None => println!("{name} sustained none of these rates"),
    }
}

fn cost(cluster: &Up, rate: u32) {
    let leader = cluster.leader();
    let idle = cluster.steady(READ, 1);
    let mut rows = vec![("a whole run", cluster.steady(READ, rate), leader.own_ms())];
    for (name, peer) in PEERS {
        rows.push((name, peer(&leader, rate), leader.own_ms()));
    }
    let ours = rows[0].1.as_ref().map(Row::per_100k);
    println!("{rate} requests a second for {LASTS_S} s");
    println!(
        "{:<12} {:>9} {:>13} {:>12} {:>8} {:>8} {:>15}",
        "client", "requests", "CPU s / 100k", "run / this", "p50 ms", "p99 ms", "server mean ms"
    );
    for (name, row, own_ms) in &rows {
        let Some(row) = row else {
            println!("{name:<12} skipped: it is not installed, or could not send");
            continue;
        };
        let ratio = ours.map_or("-".to_owned(), |ours| format!("{:.2}", ours / row.per_100k()));
        let own_ms = own_ms.map_or("-".to_owned(), |ms| format!("{ms:.2}"));
        println!(
            "{name:<12} {:>9} {:>13.1} {ratio:>12} {:>8.2} {:>8.2} {own_ms:>15}",
            row.requests,
            row.per_100k(),
            row.p50_ms,
            row.p99_ms
        );
    }
    if let Some(idle) = idle {
        println!("a run at 1 request a second takes {:.1} % of a core", idle.cpu_s * 100.0 / idle.seconds);
    }
}

struct Row {
    requests: u64,
    seconds: f64,
    cpu_s: f64,
    p50_ms: f64,
    p99_ms: f64,
}

impl Row {
    fn per_100k(&self) -> f64 {
        self.cpu_s / self.requests.max(1) as f64 * 1e5
    }
}
