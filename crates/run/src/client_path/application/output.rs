//! Searches the output of an application for its credentials, while it is written.

use crate::ledger::Ledger;
use std::fs::File;
use std::io::{self, BufReader, Read, Seek, SeekFrom};
use std::path::PathBuf;
use vaultquake_model::ApplicationEvent;

/// No token is longer, so memory stays small whatever the application prints.
const WORD_BYTES_MAX: usize = 2048;
/// No token or secret id is shorter, so most words need no search.
const WORD_BYTES_MIN: usize = 20;

pub struct OutputSearch {
    path: PathBuf,
    allows_tokens: bool,
    searched_bytes: u64,
    /// The output so far may end within it.
    word: Vec<u8>,
    has_found: bool,
}

impl OutputSearch {
    pub fn new(path: PathBuf, allows_tokens: bool) -> Self {
        Self { path, allows_tokens, searched_bytes: 0, word: Vec::new(), has_found: false }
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
        // A colour code, an escape such as `\n` or `%3D`, or a full stop becomes a part of the word.
        let has_credential =
            || ledger.has_secret_id_in(&word) || !self.allows_tokens && ledger.has_token_in(&word);
        if !self.has_found && word.len() >= WORD_BYTES_MIN && has_credential() {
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

    const TOKEN: &str = "s.OwnOwnOwnOwnOwnOwnOwnOwn";
    const SECRET_ID: &str = "11111111-2222-3333-4444-555555555555";

    /// Whether a credential is found in an output that is written in these parts.
    fn is_found(allows_tokens: bool, parts: &[&str]) -> bool {
        let folder = tempfile::tempdir().unwrap();
        let journal = Journal::create(&folder.path().join("journal"), Instant::now()).unwrap();
        let logins = ProvidedLogins { secret_id: SECRET_ID.into(), ..ProvidedLogins::default() };
        let ledger = Ledger::new("shop", &journal, logins, &Default::default());
        ledger.give_token(TOKEN, Duration::from_secs(20));
        let path = folder.path().join("log");
        let mut search = OutputSearch::new(path.clone(), allows_tokens);
        for written in 1..=parts.len() {
            std::fs::write(&path, parts[..written].concat()).unwrap();
            search.advance(&ledger).unwrap();
        }
        search.finish(&ledger).unwrap();
        search.has_found
    }

    #[test]
    fn a_token_is_found_in_two_parts_and_inside_a_word() {
        assert!(is_found(false, &["{'token': '", &TOKEN[..5], &TOKEN[5..], "'}"]));
        assert!(is_found(false, &["\x1b[32m", TOKEN, "\x1b[0m"]));
        assert!(is_found(false, &["token%3D", TOKEN, "."]));
        assert!(!is_found(false, &["s.OtherOtherOtherOtherOther ", &TOKEN[..22]]));
    }

    #[test]
    fn a_program_that_may_print_a_token_may_not_print_its_secret_id() {
        assert!(!is_found(true, &[TOKEN]));
        assert!(is_found(true, &[SECRET_ID]));
    }
}
