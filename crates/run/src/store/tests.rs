//! Stores that are equal, different, behind or damaged.

use super::compare::key_prefix;
use super::testing::{write_data, write_log};
use super::*;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use std::fs;
use std::path::PathBuf;
use tempfile::TempDir;
use vaultquake_model::{NodeId, ReplicaState};

const KEYS: u8 = 70;

fn key(number: u8) -> String {
    format!("k{number:02}")
}

/// Each node has its applied index, and a key with another value. The tree has three levels, and pages that
/// overflow.
fn cluster(nodes: [(u8, Option<u8>); 3], log: &[(u64, &str)]) -> (TempDir, Vec<(NodeId, PathBuf)>) {
    let root = tempfile::tempdir().unwrap();
    let nodes = ["n1", "n2", "n3"].into_iter().zip(nodes).map(|(name, (index, changed))| {
        let folder = root.path().join(name);
        let value = |number| vec![u8::from(Some(number) == changed); if number == 20 { 5000 } else { 9 }];
        write_data(&folder, index, (0..KEYS).map(|number| (key(number).into(), value(number))));
        write_log(&folder, log);
        (NodeId::new(name), folder)
    });
    let nodes = nodes.collect();
    (root, nodes)
}

#[test]
fn only_a_write_that_a_node_has_missed_excuses_a_difference() {
    let log = [(7, "k07"), (8, "k08"), (9, "k09"), (10, "k10")];
    for (nodes, differing) in [
        ([(9, None), (9, None), (7, Some(8))], 0),
        ([(9, None), (9, None), (7, Some(7))], 1),
        ([(9, None), (9, Some(8)), (7, None)], 1),
        ([(9, None), (9, None), (9, Some(69))], 1),
        // The data is ahead of its index.
        ([(9, Some(10)), (9, None), (9, None)], 0),
    ] {
        let found = compare(&cluster(nodes, &log).1);
        assert_eq!((found.compared, found.differing), (69, differing), "{nodes:?}");
        let applied_index = nodes[2].0.into();
        assert_eq!(
            found.replicas[2].state,
            ReplicaState::Compared { applied_index, skipped: 10 - applied_index }
        );
    }
}

#[test]
fn a_node_behind_a_gap_in_the_log_is_not_compared() {
    for log in [&[(7, "a"), (9, "a")][..], &[(8, "a"), (9, "a")], &[(7, "a"), (8, "a")], &[]] {
        let found = compare(&cluster([(9, None), (9, None), (6, Some(1))], log).1);
        assert_eq!((found.compared, found.differing), (70, 0));
        assert_eq!(found.replicas[2].state, ReplicaState::TooFarBehind { log_entries: 3 });
    }
}

#[test]
fn missing_entries_are_all_counted_and_a_wiped_node_is_left_out() {
    let (_root, nodes) = cluster([(9, None); 3], &[]);
    write_data(&nodes[1].1, 9, std::iter::empty());
    fs::remove_dir_all(&nodes[2].1).unwrap();
    let found = compare(&nodes);
    assert_eq!(
        (found.differing, found.differences.len(), &found.replicas[2].state),
        (70, 20, &ReplicaState::Empty)
    );
}

#[test]
fn a_value_is_found_at_its_offset() {
    let (_root, nodes) = cluster([(9, Some(64)); 3], &[(8, "k64"), (9, "k01")]);
    let folder = &nodes[0].1;
    for (file, found, value) in [
        (DATA_FILE, find_in_data(folder, "k64", 9), &[1; 9][..]),
        (LOG_FILE, find_in_log(folder, "k64", (7, 9)), b"value"),
    ] {
        assert!(
            fs::read(folder.join(file)).unwrap()[found.unwrap().unwrap().offset as usize..]
                .starts_with(value)
        );
    }
    assert!(find_in_data(folder, "k64", 10).is_err());
}

#[test]
fn no_name_of_a_secret_is_shown() {
    for (key, shown) in [
        ("logical/4f-1c/payroll/db", "logical/4f-1c/…"),
        ("logical/payroll", "logical/…"),
        ("core/mounts", "core/mounts"),
        ("payroll/db/a", "…"),
    ] {
        assert_eq!(key_prefix(key.as_bytes()), shown);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    /// The bits are at the beginning of a page, where its structure is.
    #[test]
    fn a_damaged_store_counts_as_equal_only_if_every_value_is_found(
        file in prop::sample::select(vec![DATA_FILE, DATA_FILE, LOG_FILE]),
        flips in prop::collection::vec((0..17_usize, 0..240_usize, 0..8_u8), 1..3),
        length in 0..700_000_usize,
    ) {
        let (_root, nodes) = cluster([(9, None), (9, None), (8, None)], &[(9, "a")]);
        let path = nodes[0].1.join(file);
        let mut bytes = fs::read(&path).unwrap();
        for (page, at, bit) in flips {
            let at = (page * 4096 + at) % bytes.len();
            bytes[at] ^= 1_u8 << bit;
        }
        bytes.truncate(length);
        fs::write(path, bytes).unwrap();
        let found = compare(&nodes);
        if found.differing == 0 && found.replicas.iter().all(|it| matches!(it.state, ReplicaState::Compared { .. })) {
            for key in (0..KEYS).map(key) {
                let value = |node: usize| find_in_data(&nodes[node].1, &key, 0).unwrap().unwrap().value;
                prop_assert_eq!(value(0), value(1));
            }
        }
    }

    #[test]
    fn any_bytes_can_be_decoded(bytes: Vec<u8>) {
        encoding::applied_index(&bytes);
        encoding::writes(&[&[0x83], &bytes[..]].concat());
    }
}
