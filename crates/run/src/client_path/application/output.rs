//! Searches the output of an application for its credentials, while it is written.

use crate::ledger::Ledger;
use std::fs::File;
use std::io::{self, BufReader, Read, Seek, SeekFrom};
use std::path::PathBuf;
use vaultquake_model::ApplicationEvent;

/// No token is longer, so memory stays small whatever the application prints.
const WORD_BYTES_MAX: usize = 2048;

pub struct OutputSearch {
    path: PathBuf,
    searched_bytes: u64,
    /// The output so far may end within it.
    word: Vec<u8>,
    has_found: bool,
}

impl OutputSearch {
    pub fn new(path: PathBuf) -> Self {
        Self { path, searched_bytes: 0, word: Vec::new(), has_found: false }
    }

    /// Searches what has been added since the last call.
    pub fn advance(&mut self, ledger: &Ledger) -> io::Result<()> {
        if self.has_found {
            return Ok(());
        }
        let mut file = File::open(&self.path)?;
        let added = file.metadata()?.len().saturating_sub(self.searched_bytes);
        file.seek(SeekFrom::Start(self.searched_bytes))?;
        self.searched_bytes += added;
        for byte in BufReader::new(file.take(added)).bytes() {
            let byte = byte?;
            if byte.is_ascii_alphanumeric() || b"._-".contains(&byte) {
                if self.word.len() < WORD_BYTES_MAX {
                    self.word.push(byte);
                }
            } else {
                self.end_word(ledger);
            }
        }
        Ok(())
    }

    pub fn finish(&mut self, ledger: &Ledger) -> io::Result<()> {
        self.advance(ledger)?;
        self.end_word(ledger);
        ledger.record(ApplicationEvent::OutputSearched);
        Ok(())
    }

    fn end_word(&mut self, ledger: &Ledger) {
        let word = String::from_utf8_lossy(&self.word);
        // A sentence may end with it.
        if !self.has_found && !word.is_empty() && ledger.is_credential(word.trim_end_matches('.')) {
            self.has_found = true;
            ledger.record(ApplicationEvent::CredentialInOutput);
        }
        self.word.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ledger::ProvidedLogins;
    use std::time::{Duration, Instant};
    use vaultquake_model::record::Journal;

    #[test]
    fn a_token_is_found_even_if_it_is_written_in_two_parts() {
        let folder = tempfile::tempdir().unwrap();
        let journal = Journal::create(&folder.path().join("journal"), Instant::now()).unwrap();
        let ledger = Ledger::new("shop", &journal, ProvidedLogins::default(), &Default::default());
        ledger.give_token("s.OWN", Duration::from_secs(20));
        let path = folder.path().join("log");
        let mut search = OutputSearch::new(path.clone());
        let mut has_found_in = |output: &str| {
            std::fs::write(&path, output).unwrap();
            search.advance(&ledger).unwrap();
            search.has_found
        };
        assert!(!has_found_in("s.OTHER ... {'token': 's.O"));
        assert!(has_found_in("s.OTHER ... {'token': 's.OWN'}"));
    }
}
