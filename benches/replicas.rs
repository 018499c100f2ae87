//! The time and the memory for comparing three stores of growing size. Their files are in the page cache.

#[path = "synthetic/memory.rs"]
mod memory;

use rustix::time::{ClockId, clock_gettime};
use std::path::Path;
use std::process::Command;
use vaultquake_model::NodeId;
use vaultquake_run::store::{compare, testing::write_data};

const VALUE_BYTES: usize = 400;
const NODES: [&str; 3] = ["n1", "n2", "n3"];
/// Set for a second process, whose memory does not include that for writing the stores.
const FOLDER: &str = "VQ_BENCH_STORES";

fn main() {
    if let Some(root) = std::env::var_os(FOLDER) {
        return measure(Path::new(&root));
    }
    println!(
        "| entries | each store | time | CPU time | memory before | peak memory |\n|---|---|---|---|---|---|"
    );
    for count in [10_000, 100_000, 1_000_000] {
        let root = tempfile::tempdir().expect("a temporary folder");
        for name in NODES {
            let entry = |number: u64| {
                let mut value = vec![0; VALUE_BYTES];
                value[VALUE_BYTES - 1] ^= u8::from(name == "n2" && number == count - 1);
                (format!("logical/{number:060}").into(), value)
            };
            write_data(&root.path().join(name), 1, (0..count).map(entry));
        }
        let measured =
            std::env::current_exe().and_then(|exe| Command::new(exe).env(FOLDER, root.path()).status());
        assert!(measured.expect("the benchmark can start itself").success());
    }
}

fn measure(root: &Path) {
    let size_mb = root.join("n1/vault.db").metadata().expect("it was written").len() >> 20;
    memory::reset_peak();
    let before = memory::resident_mb();
    let found = compare(&NODES.map(|name| (NodeId::new(name), root.join(name))));
    let cpu = clock_gettime(ClockId::ProcessCPUTime);
    let cpu_ms = cpu.tv_sec * 1_000 + cpu.tv_nsec / 1_000_000;
    assert_eq!(found.differing, 1);
    println!(
        "| {} | {size_mb} MB | {:.0} ms | {cpu_ms} ms | {before} MB | {} MB |",
        found.compared,
        found.took_ms,
        memory::peak_mb()
    );
}
