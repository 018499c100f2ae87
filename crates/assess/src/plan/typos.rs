//! Finds names and paths that are spelt almost like another one of the deployment.
//!
//! The sandbox creates whatever a file names, so no drill shows that one of the two does not exist.

use super::given::GivenFile;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_inspect::intake::difference_at;
use vaultquake_model::FileDifference;

/// Shorter words differ by one letter on purpose, as `a` and `b` or `eu` and `us` do.
const LETTERS_MIN: usize = 3;
const BOTH_EXIST: [&str; 2] = ["bin", "sbin"];
/// The words that follow one beginning are compared in pairs.
const SIBLINGS_MAX: usize = 200;

pub fn differences(files: &[GivenFile]) -> Vec<FileDifference> {
    let mut siblings = BTreeMap::<Vec<&str>, BTreeMap<&str, _>>::new();
    for file in files {
        for (number, line) in (1..).zip(file.edited.text.lines()) {
            for (name, words) in names(line) {
                for (index, word) in words.iter().enumerate().skip(1) {
                    let known = siblings.entry(words[..index].to_vec()).or_default();
                    known.entry(word).or_insert_with(|| (name, file.source.location(number)));
                }
            }
        }
    }
    let mut found = BTreeSet::new();
    for words in siblings.values() {
        for (word, (name, index)) in words {
            let mut earlier = words.range(..*word).rev().take(SIBLINGS_MAX);
            if let Some((_, (other, _))) = earlier.find(|(other, _)| is_typo(other, word)) {
                let done =
                    format!("Both {name} and {other} were taken to exist, although one looks misspelt.");
                found.insert(difference_at([index], FileDifference::decisive(done, "whether both do")));
            }
        }
    }
    found.into_iter().collect()
}

/// The absolute paths and the host names of a line, each with its words, from the most general to the most
/// specific.
fn names(line: &str) -> impl Iterator<Item = (&str, Vec<&str>)> {
    let tokens = line.split(|letter: char| !letter.is_ascii_alphanumeric() && !"/._-".contains(letter));
    tokens.filter_map(|token| {
        if token.starts_with('/') && !token.starts_with("//") {
            return if token.starts_with("/v1/") {
                None
            } else {
                Some((token, token.split(['/', '.', '-', '_']).collect()))
            };
        }
        let host = token.trim_start_matches('/').split('/').next()?;
        let words = ["."].into_iter().chain(host.rsplit('.').flat_map(|label| label.split('-')));
        if host.matches('.').count() > 1 && !host.starts_with('.') {
            Some((host, words.collect()))
        } else {
            None
        }
    })
}

/// `one` sorts before `other`. Words that differ only in their last letter are a series, such as `nodea` and
/// `nodeb`.
fn is_typo(one: &str, other: &str) -> bool {
    let [one, other] = [one, other].map(|word| word.trim_end_matches(|letter: char| letter.is_ascii_digit()));
    let is_word = |word: &str| word.len() >= LETTERS_MIN && word.chars().all(char::is_alphabetic);
    is_word(one)
        && is_word(other)
        && one[..one.len() - 1] != other[..other.len() - 1]
        && !other.starts_with(one)
        && [one, other] != BOTH_EXIST
        && strsim::osa_distance(one, other) == 1
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::given::Owner;
    use vaultquake_inspect::intake::Source;

    #[test]
    fn a_slip_of_one_letter_is_doubted_and_a_series_is_not() {
        let count = |text: &str| {
            differences(&[GivenFile::new(
                Owner::Server,
                "a".into(),
                &Source::whole("a".into(), text),
                |_| (),
            )])
            .len()
        };
        assert_eq!(count("\"/etc/vault/tls/a.pem\"\n\"/etc/vault/tsl/a.key\""), 1);
        assert_eq!(count("https://kms.exmaple.com:8200 vault-1.example.com:8200"), 1);
        assert_eq!(count("vaulta.x.com vaultb.x.com vault.x.com vault2.x.com 10.0.0.100 10.0.0.110"), 0);
        assert_eq!(count("/usr/bin/a /usr/sbin/b /etc/tls.crt /etc/tls.key /var/lib /var/log"), 0);
    }
}
