//! The time and the memory for comparing three stores of growing size. Their files are in the page cache.

#[path = "synthetic/memory.rs"]
mod memory;

use vaultquake_model::NodeId;
use vaultquake_run::store::{compare, testing::write_data};

const VALUE_BYTES: usize = 400;

fn main() {
    println!("| entries | each store | time | memory before | peak memory |\n|---|---|---|---|---|");
    for count in [10_000_u64, 100_000, 1_000_000] {
        let root = tempfile::tempdir().expect("a temporary folder");
        let nodes = ["n1", "n2", "n3"].map(|name| {
            let entry = |number| {
                let mut value = vec![0; VALUE_BYTES];
                value[VALUE_BYTES - 1] ^= u8::from(name == "n2" && number == count - 1);
                (format!("logical/{number:060}").into(), value)
            };
            write_data(&root.path().join(name), 1, (0..count).map(entry));
            (NodeId::new(name), root.path().join(name))
        });
        let size_mb = nodes[0].1.join("vault.db").metadata().expect("it was written").len() >> 20;
        memory::reset_peak();
        let before = memory::resident_mb();
        let found = compare(&nodes);
        assert_eq!((found.compared, found.differing), (count, 1));
        println!(
            "| {count} | {size_mb} MB | {:.0} ms | {before} MB | {} MB |",
            found.took_ms,
            memory::peak_mb()
        );
    }
}
