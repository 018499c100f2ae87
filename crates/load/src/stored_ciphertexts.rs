//! Every acknowledged ciphertext, numbered in order and kept out of the shareable files. The cluster must
//! remain able to decrypt them.

use serde_json::json;
use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, BufRead, BufReader, BufWriter, Write};
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

#[derive(Clone, Debug, PartialEq)]
pub struct Ciphertext {
    pub number: u32,
    pub text: Box<str>,
    /// The digest of the plaintext.
    pub digest: Box<str>,
}

/// A long run keeps this many in memory, and the older ones in a file.
const IN_MEMORY: usize = 4096;

#[derive(Default)]
pub struct Ciphertexts {
    kept: Mutex<Kept>,
    /// The highest acknowledged version of the key.
    key_version: AtomicU64,
}

#[derive(Default)]
struct Kept {
    count: u32,
    newest: VecDeque<Arc<Ciphertext>>,
    older: Option<(PathBuf, BufWriter<File>)>,
}

impl Ciphertexts {
    pub(crate) fn keep_older_ones_in(&self, path: PathBuf) -> io::Result<()> {
        let file = BufWriter::new(File::create(&path)?);
        self.kept.lock().unwrap().older = Some((path, file));
        Ok(())
    }

    pub fn keep(&self, text: &str, digest: &str) -> u32 {
        let Kept { count, newest, older } = &mut *self.kept.lock().unwrap();
        if newest.len() >= IN_MEMORY
            && let Some((_, file)) = older.as_mut()
            && let Some(Ciphertext { number, text, digest }) = newest.pop_front().as_deref()
        {
            // One that is lost is not decrypted at the end, and the verdict says so.
            let _ = writeln!(file, "{}", json!([number, text, digest]));
        }
        newest.push_back(Arc::new(Ciphertext { number: *count, text: text.into(), digest: digest.into() }));
        *count += 1;
        *count - 1
    }

    pub fn any(&self, draw: u64) -> Option<Arc<Ciphertext>> {
        let newest = &self.kept.lock().unwrap().newest;
        let index = draw.checked_rem(newest.len() as u64)?;
        Some(newest[index as usize].clone())
    }

    /// The ciphertexts in memory. In a long run they are only the newest.
    pub fn all(&self) -> Vec<Arc<Ciphertext>> {
        self.kept.lock().unwrap().newest.clone().into()
    }

    /// Every one, in parts that fit into memory.
    pub fn in_parts(&self) -> impl Iterator<Item = Vec<Arc<Ciphertext>>> + use<> {
        let file = self.kept.lock().unwrap().older.as_mut().and_then(|(path, file)| {
            let _ = file.flush();
            File::open(path).ok()
        });
        let lines = file.into_iter().flat_map(|file| BufReader::new(file).lines().map_while(Result::ok));
        let mut older = lines
            .filter_map(|line| serde_json::from_str(&line).ok())
            .map(|(number, text, digest)| Arc::new(Ciphertext { number, text, digest }));
        let parts = std::iter::from_fn(move || Some(older.by_ref().take(IN_MEMORY).collect::<Vec<_>>()));
        parts.take_while(|part| !part.is_empty()).chain([self.all()])
    }

    pub fn saw_key_version(&self, version: u64) {
        self.key_version.fetch_max(version, Ordering::Relaxed);
    }

    pub fn key_version(&self) -> u64 {
        self.key_version.load(Ordering::Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_run_has_few_in_memory_and_loses_none() {
        let folder = tempfile::tempdir().unwrap();
        let kept = Ciphertexts::default();
        kept.keep_older_ones_in(folder.path().join("ciphertexts")).unwrap();
        let count = 2 * IN_MEMORY as u32 + 7;
        (0..count).for_each(|number| assert_eq!(kept.keep(&format!("vault:v1:{number}"), "d"), number));
        assert!(kept.all().len() == IN_MEMORY && kept.in_parts().all(|part| part.len() <= IN_MEMORY));
        let texts = kept.in_parts().flatten().map(|one| (one.number, one.text.to_string()));
        assert!(texts.eq((0..count).map(|number| (number, format!("vault:v1:{number}")))));
    }
}
