//! Searches a file for all encodings of all secrets in one pass.

use super::{Secret, spellings, token_form};
use aho_corasick::{AhoCorasick, AhoCorasickKind};
use std::collections::HashMap;
use std::io::{self, Read};

/// One encoding of one secret that was found. It has the secret's name, never its value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hit {
    pub secret: String,
    pub form: &'static str,
    /// Where the first match begins.
    pub offset: u64,
    pub times: u64,
}

/// The result of searching one file.
#[derive(Default)]
pub struct Found {
    pub bytes: u64,
    /// In the order of their first matches.
    pub hits: Vec<Hit>,
    /// For each control word, whether the file contains it.
    controls: Vec<bool>,
    tokens: Option<Hit>,
}

impl Found {
    /// What has the form of a token, whether or not it is a known secret.
    pub fn tokens(&self) -> Option<&Hit> {
        self.tokens.as_ref()
    }

    fn count_token(&mut self, offset: u64) {
        let first = || Hit { secret: "text of a token".to_owned(), form: "raw", offset, times: 0 };
        self.tokens.get_or_insert_with(first).times += 1;
    }

    pub fn has_control(&self, number: usize) -> bool {
        self.controls.get(number).copied().unwrap_or(false)
    }
}

enum Pattern {
    Secret { secret: usize, form: &'static str },
    Control(usize),
    TokenPrefix,
}

pub struct Search {
    automaton: AhoCorasick,
    patterns: Vec<Pattern>,
    names: Vec<String>,
    controls: usize,
    longest: usize,
}

/// Much more than the longest encoding.
const BLOCK_BYTES: usize = 1 << 20;

impl Search {
    /// `controls` are words that are not secret and must be in the file. A search that does not find them
    /// proves nothing.
    pub fn new(secrets: &[Secret], controls: &[String]) -> io::Result<Self> {
        let mut patterns = Vec::new();
        let mut bytes = Vec::new();
        for (number, secret) in secrets.iter().enumerate() {
            for spelling in spellings(&secret.bytes) {
                patterns.push(Pattern::Secret { secret: number, form: spelling.form });
                bytes.push(spelling.bytes);
            }
        }
        for (number, control) in controls.iter().enumerate() {
            patterns.push(Pattern::Control(number));
            bytes.push(control.clone().into_bytes());
        }
        for prefix in token_form::PREFIXES {
            patterns.push(Pattern::TokenPrefix);
            bytes.push(prefix.into());
        }
        let automaton = AhoCorasick::builder().kind(Some(AhoCorasickKind::DFA)).build(&bytes);
        Ok(Self {
            automaton: automaton.map_err(io::Error::other)?,
            patterns,
            names: secrets.iter().map(|secret| secret.name.clone()).collect(),
            controls: controls.len(),
            longest: bytes.iter().map(Vec::len).fold(token_form::WINDOW_BYTES, usize::max),
        })
    }

    /// The encodings that the search knows, in the order of their first use.
    pub fn forms(&self) -> Vec<String> {
        let mut forms: Vec<String> = Vec::new();
        for pattern in &self.patterns {
            if let Pattern::Secret { form, .. } = pattern
                && !forms.iter().any(|known| known == form)
            {
                forms.push((*form).to_owned());
            }
        }
        forms
    }

    /// Reads to the end, or until `is_cancelled`. The blocks overlap by the longest encoding.
    pub fn run(&self, mut input: impl Read, is_cancelled: &dyn Fn() -> bool) -> io::Result<Found> {
        let mut found = Found { controls: vec![false; self.controls], ..Found::default() };
        let mut hit_of = HashMap::new();
        let mut block = vec![0; BLOCK_BYTES + self.longest];
        // Matches within the overlap were found in the previous block.
        let mut kept = 0;
        // Most of a new Raft database is empty. Comparing is many times faster than searching.
        let zeros = vec![0; block.len()];
        let skips_zeros = !self.automaton.is_match(&zeros[..self.longest]);
        loop {
            let read = read_full(&mut input, &mut block[kept..])?;
            if read == 0 || is_cancelled() {
                return Ok(found);
            }
            let begin = found.bytes - kept as u64;
            let filled = kept + read;
            let searched = if skips_zeros && block[..filled] == zeros[..filled] { 0 } else { filled };
            for hit in self.automaton.find_overlapping_iter(&block[..searched]) {
                let pattern = &self.patterns[hit.pattern().as_usize()];
                let end = match pattern {
                    Pattern::TokenPrefix => hit.end() + token_form::TAIL_BYTES,
                    _ => hit.end(),
                };
                // It belongs to the previous block, or to the next one.
                if end <= kept || end > filled {
                    continue;
                }
                match *pattern {
                    Pattern::TokenPrefix => {
                        let before = block[..hit.start()].last().copied();
                        if token_form::is_token(before, &block[hit.range()], &block[hit.end()..end]) {
                            found.count_token(begin + hit.start() as u64);
                        }
                    }
                    Pattern::Control(number) => found.controls[number] = true,
                    Pattern::Secret { secret, form } => {
                        let known = *hit_of.entry(hit.pattern()).or_insert_with(|| {
                            let secret = self.names[secret].clone();
                            let offset = begin + hit.start() as u64;
                            found.hits.push(Hit { secret, form, offset, times: 0 });
                            found.hits.len() - 1
                        });
                        found.hits[known].times += 1;
                    }
                }
            }
            found.bytes += read as u64;
            let keep = self.longest.saturating_sub(1).min(filled);
            block.copy_within(filled - keep..filled, 0);
            kept = keep;
        }
    }

    /// Searches text in memory.
    pub fn text(&self, text: &[u8]) -> Vec<Hit> {
        // Reading from memory cannot fail.
        self.run(text, &|| false).map(|found| found.hits).unwrap_or_default()
    }
}

/// Fills `room`, unless the input ends before.
fn read_full(input: &mut impl Read, mut room: &mut [u8]) -> io::Result<usize> {
    let mut total = 0;
    while !room.is_empty() {
        match input.read(room) {
            Ok(0) => break,
            Ok(read) => {
                total += read;
                room = &mut room[read..];
            }
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(total)
}

#[cfg(test)]
mod tests {
    use super::*;
    use base64::Engine;
    use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};

    const SECRET: &[u8] = b"vqc-0a/1b+2c~3d";

    fn search() -> Search {
        let secrets = [Secret { name: "canary".into(), bytes: SECRET.to_vec() }];
        Search::new(&secrets, &["tenant-1".into(), "tenant-2".into()]).unwrap()
    }

    fn inside(before: usize) -> Vec<u8> {
        [vec![b'x'; before].as_slice(), SECRET, b" and more"].concat()
    }

    #[test]
    fn every_encoding_is_found_wherever_it_begins() {
        let hex: String = SECRET.iter().map(|byte| format!("{byte:02x}")).collect();
        let mut texts = vec![
            hex.to_uppercase(),
            hex,
            String::from_utf8(SECRET.to_vec()).unwrap(),
            "vqc-0a%2F1b%2B2c~3d".into(),
            "vqc-0a%2f1b%2b2c~3d".into(),
            r"vqc-0a\/1b+2c~3d".into(),
            r"vqc-0a\u002f1b\u002b2c\u007e3d".into(),
            SECRET.iter().map(|byte| format!("%{byte:02X}")).collect(),
        ];
        for before in 0..3 {
            texts.push(STANDARD.encode(inside(before)));
            texts.push(URL_SAFE_NO_PAD.encode(inside(before)));
        }
        for text in &texts {
            let hits = search().text(format!("{{\"a\":\"{text}\"}}").as_bytes());
            assert_eq!(hits.len(), 1, "{text}: {hits:?}");
        }
        assert_eq!(search().text(b"vqc-0a/1b+2c~3 hmac-sha256:8f2c"), []);
    }

    #[test]
    fn empty_blocks_hide_no_secret() {
        let mut text = vec![0; 4 * BLOCK_BYTES];
        text.extend(SECRET);
        assert_eq!(search().text(&text)[0].offset, 4 * BLOCK_BYTES as u64);
        let of_zeros = Search::new(&[Secret { name: "key".into(), bytes: vec![0; 16] }], &[]).unwrap();
        assert_eq!(of_zeros.text(&[0; 20])[0].times, 5);
    }

    #[test]
    fn a_match_across_two_blocks_is_found_once_with_its_place() {
        let search = search();
        for before_the_edge in 0..=SECRET.len() {
            let mut text = vec![b'.'; 2 * (BLOCK_BYTES + search.longest) + 100];
            let at = BLOCK_BYTES + search.longest - before_the_edge;
            text[at..at + SECRET.len()].copy_from_slice(SECRET);
            let found = search.run(&text[..], &|| false).unwrap();
            assert_eq!((found.bytes, found.hits.len()), (text.len() as u64, 1));
            assert_eq!((found.hits[0].offset, found.hits[0].times), (at as u64, 1));
        }
    }

    #[test]
    fn repeated_matches_are_one_hit_with_their_number() {
        let text = [SECRET, b" ", SECRET, b" ", SECRET].concat();
        let hits = search().text(&text);
        assert_eq!((hits.len(), hits[0].offset, hits[0].times), (1, 0, 3));
    }

    fn tokens_in(text: &[u8]) -> Option<(u64, u64)> {
        search().run(text, &|| false).unwrap().tokens().map(|hit| (hit.offset, hit.times))
    }

    #[test]
    fn a_token_is_found_by_its_form_and_similar_names_are_not() {
        let random = "madeUpMadeUpMadeUpMadeUp";
        for token in [format!("s.{random}"), format!("hvs.CAESI-{random}_x"), format!("b.AAAAAQ{random}")] {
            assert_eq!(tokens_in(format!("token={token}\n{token}.namespace\n").as_bytes()), Some((6, 2)));
        }
        for name in [format!("leases.{random}"), format!("s.{random}Handler"), "hvs.short".to_owned()] {
            assert_eq!(tokens_in(format!("at {name} and a long end of the line\n").as_bytes()), None);
        }
    }

    #[test]
    fn a_token_across_two_blocks_is_found_once() {
        let token = b"s.madeUpMadeUpMadeUpMadeUp";
        let edge = BLOCK_BYTES + search().longest;
        for start in [edge - token.len() - 1, edge - token.len(), edge - 1, edge] {
            let mut text = vec![b' '; edge + 100];
            text[start..start + token.len()].copy_from_slice(token);
            assert_eq!(tokens_in(&text), Some((start as u64, 1)));
        }
    }

    #[test]
    fn a_control_word_is_not_a_hit() {
        let found = search().run(&b"... tenant-2 ..."[..], &|| false).unwrap();
        assert_eq!((found.hits.len(), found.has_control(0), found.has_control(1)), (0, false, true));
    }
}
