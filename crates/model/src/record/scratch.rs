//! Room for what a reader sorts out of a long history: memory at first, and then a temporary file. The file
//! has no name, so it disappears with the process, however that ends.

use std::fs::File;
use std::io::Write;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

/// Once there is a file, it is written in pieces of this size.
const PIECE_BYTES: usize = 1 << 18;

#[derive(Default)]
pub struct Scratch {
    /// Where the file should be. `None` if everything stays in memory, also after the disk was full.
    folder: Option<PathBuf>,
    file: Option<File>,
    in_file: u64,
    /// What comes after the content of the file.
    rest: Vec<u8>,
    memory_bytes: usize,
}

impl Scratch {
    /// Beyond `memory_bytes` it uses a file in `folder`, whose disk has room for a history. If the folder is
    /// read-only, the file is among the system's temporary files.
    pub fn in_folder(folder: &Path, memory_bytes: usize) -> Self {
        Self { folder: Some(folder.to_owned()), memory_bytes, ..Self::default() }
    }

    /// Keeps the bytes that `write` appends to the list, and returns their place.
    pub fn append(&mut self, write: impl FnOnce(&mut Vec<u8>)) -> Range<u64> {
        let start = self.in_file + self.rest.len() as u64;
        write(&mut self.rest);
        let end = self.in_file + self.rest.len() as u64;
        if self.rest.len() > self.memory_bytes && self.move_to_file().is_none() {
            self.folder = None;
        }
        start..end
    }

    fn move_to_file(&mut self) -> Option<()> {
        let folder = self.folder.as_ref()?;
        if self.file.is_none() {
            self.file = tempfile::tempfile_in(folder).or_else(|_| tempfile::tempfile()).ok();
        }
        let mut file = self.file.as_ref()?;
        file.write_all(&self.rest).inspect_err(|_| drop(file.set_len(self.in_file))).ok()?;
        self.in_file += self.rest.len() as u64;
        self.memory_bytes = self.memory_bytes.min(PIECE_BYTES);
        self.rest.clear();
        self.rest.shrink_to(2 * PIECE_BYTES);
        Some(())
    }

    /// Replaces the content of `bytes` with what [`Self::append`] has kept at this place.
    ///
    /// # Panics
    /// The disk does not return what was written.
    pub fn read(&self, range: &Range<u64>, bytes: &mut Vec<u8>) {
        bytes.resize((range.end - range.start) as usize, 0);
        match &self.file {
            Some(file) if range.start < self.in_file => {
                file.read_exact_at(bytes, range.start).expect("the temporary file can be read")
            }
            _ => {
                let start = (range.start - self.in_file) as usize;
                let length = bytes.len();
                bytes.copy_from_slice(&self.rest[start..start + length]);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_returns_what_it_was_given_and_leaves_no_file() {
        let folder = tempfile::tempdir().unwrap();
        let missing = folder.path().join("missing");
        for mut scratch in
            [Scratch::default(), Scratch::in_folder(folder.path(), 50), Scratch::in_folder(&missing, 50)]
        {
            let content = |number: u8| vec![number; number.into()];
            let indices: Vec<_> = (0..30).map(|n| scratch.append(|bytes| bytes.extend(content(n)))).collect();
            assert!(scratch.folder.is_none() || scratch.rest.len() <= 50);
            let mut bytes = Vec::new();
            for (number, index) in (0..).zip(&indices) {
                scratch.read(index, &mut bytes);
                assert_eq!(bytes, content(number));
            }
            assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 0);
        }
    }
}
