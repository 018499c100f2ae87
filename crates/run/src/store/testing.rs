//! Writes stores of any size and contents, for tests and benchmarks.

use super::files::{DATA_FILE, LOG_FILE};
use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::Path;
use vaultquake_cluster::bolt::{BRANCH, HEADER, LEAF, MAGIC_AND_VERSION, fnv1a};

pub type Pair = (Vec<u8>, Vec<u8>);

const PAGE_SIZE: u64 = 4096;
const ELEMENTS_PER_PAGE: usize = 8;

/// Writes a node's data. The entries must be sorted, and the index less than 128.
pub fn write_data(folder: &Path, applied_index: u8, mut entries: impl Iterator<Item = Pair>) {
    let mut config = [(b"latest_indexes".to_vec(), vec![8, 1, 16, applied_index])].into_iter();
    write_database(&folder.join(DATA_FILE), &mut [("config", &mut config), ("data", &mut entries)]);
}

/// Writes a node's log, in which each entry puts `value` under a short key.
pub fn write_log(folder: &Path, entries: &[(u64, &str)]) {
    let sized = |tag: &[u8], bytes: &[u8]| [tag, &[bytes.len() as u8], bytes].concat();
    let mut entries = entries.iter().map(|(index, key)| {
        let put = [sized(&[8, 2, 26], key.as_bytes()), sized(&[34], b"value")].concat();
        (index.to_be_bytes().to_vec(), sized(b"\x82\xa4Type\0\xa4Data\xc4", &sized(&[10], &put)))
    });
    write_database(&folder.join(LOG_FILE), &mut [("logs", &mut entries)]);
}

fn write_database(path: &Path, buckets: &mut [(&str, &mut dyn Iterator<Item = Pair>)]) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    let mut writer = Writer { file: File::create(path).unwrap(), pages: 2 };
    let roots = buckets.iter_mut().map(|(name, entries)| {
        (name.as_bytes().to_vec(), u128::from(writer.tree(LEAF, entries)).to_le_bytes().to_vec())
    });
    let roots: Vec<_> = roots.collect();
    let root = writer.page(LEAF, &roots);
    let mut meta =
        [MAGIC_AND_VERSION, PAGE_SIZE, root, 0, u64::MAX, writer.pages, 1].map(u64::to_le_bytes).concat();
    meta.extend(fnv1a(&meta).to_le_bytes());
    writer.file.write_all_at(&meta, PAGE_SIZE + HEADER as u64).unwrap();
    writer.file.set_len(writer.pages * PAGE_SIZE).unwrap();
}

struct Writer {
    file: File,
    pages: u64,
}

impl Writer {
    /// Returns the root. In a branch, the value is the id of the child.
    fn tree(&mut self, kind: u64, entries: &mut dyn Iterator<Item = Pair>) -> u64 {
        let mut children = Vec::new();
        let mut id = 0;
        while let elements @ [(first, _), ..] = &entries.take(ELEMENTS_PER_PAGE).collect::<Vec<_>>()[..] {
            id = self.page(kind, elements);
            children.push((first.clone(), id.to_le_bytes().to_vec()));
        }
        match children.len() {
            0 => self.page(LEAF, &[]),
            1 => id,
            _ => self.tree(BRANCH, &mut children.into_iter()),
        }
    }

    fn page(&mut self, kind: u64, elements: &[Pair]) -> u64 {
        let mut headers = Vec::new();
        let mut data = Vec::new();
        for (key, value) in elements {
            let position = elements.len() * HEADER - headers.len() + data.len();
            let fields = [0, position, key.len(), value.len()].map(|it| (it as u32).to_le_bytes()).concat();
            headers.extend(if kind == LEAF { fields } else { [&fields[4..12], value].concat() });
            data.extend([&key[..], value].concat());
        }
        let id = self.pages;
        let overflow = (HEADER + headers.len() + data.len()) as u64 / PAGE_SIZE;
        let header =
            [id, kind | (elements.len() as u64) << 16 | overflow << 32].map(u64::to_le_bytes).concat();
        self.file.write_all_at(&[header, headers, data].concat(), id * PAGE_SIZE).unwrap();
        self.pages += 1 + overflow;
        id
    }
}
