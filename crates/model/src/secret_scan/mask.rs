//! Replaces secrets in the output of programs, before that output is saved or quoted.
//!
//! A secret is either a value that the run knows, in any usual encoding, or has a form that
//! [`super::secret_forms`] recognises. Text is masked line by line, so a log of any size needs little memory.

use super::secret_forms::{self, is_secret_name};
use super::spellings;
use aho_corasick::AhoCorasick;
use serde_json::Value;
use std::collections::BTreeSet;
use std::io::{self, BufRead, Read, Write};
use std::path::Path;
use std::sync::{Arc, Mutex};

const REPLACEMENT: &[u8] = b"(secret)";
/// A shorter value could be a part of any word.
const VALUE_BYTES_MIN: usize = 4;
/// The Base64 of a shorter value would be found by chance.
const ENCODED_BYTES_MIN: usize = 8;
/// Output without line breaks is masked in pieces of this size.
const LINE_BYTES_MAX: u64 = 16 << 20;
/// The search for more values than this would need gigabytes of memory.
const ALL_VALUES_BYTES_MAX: usize = 1 << 20;

/// The secret values that are known so far. Clones share them.
#[derive(Clone, Default)]
pub struct Mask {
    known: Arc<Mutex<KnownValues>>,
}

#[derive(Default)]
struct KnownValues {
    values: BTreeSet<String>,
    bytes: usize,
}

/// Replaces the secrets that were known when it was made.
pub struct Masker {
    values: AhoCorasick,
}

impl Mask {
    pub fn add(&self, secret: &str) {
        // Private keys are recognised by their form, and certificates are public.
        if secret.starts_with("-----BEGIN ") {
            return;
        }
        let mut known = self.known.lock().unwrap();
        for line in secret.lines().map(str::trim).filter(|line| line.len() >= VALUE_BYTES_MIN) {
            if known.bytes <= ALL_VALUES_BYTES_MAX && known.values.insert(line.to_owned()) {
                known.bytes += line.len();
            }
        }
    }

    /// Adds every string in a JSON document.
    pub fn add_strings_of(&self, document: &Value) {
        match document {
            Value::String(text) => self.add(text),
            Value::Array(values) => values.iter().for_each(|value| self.add_strings_of(value)),
            Value::Object(fields) => fields.values().for_each(|value| self.add_strings_of(value)),
            _ => {}
        }
    }

    /// Adds the values of this process's variables that have names such as `DB_PASSWORD`, because the user's
    /// programs inherit them.
    pub fn add_environment(&self) {
        for (name, value) in std::env::vars_os() {
            if is_secret_name(&name.to_string_lossy()) && !Path::new(&value).exists() {
                self.add(&value.to_string_lossy());
            }
        }
    }

    /// Adds the values in a shell command that follow a name such as `DB_PASSWORD=` or `--token`.
    pub fn add_command(&self, line: &str) {
        self.add_arguments(&shlex::Shlex::new(line).collect::<Vec<_>>());
    }

    /// Does the same for a command that is already split into words. A word may be a line for a shell.
    pub fn add_arguments(&self, words: &[String]) {
        let assigned = words.iter().filter_map(|word| word.split_once('='));
        let options = words.array_windows().filter(|[name, _]| name.starts_with('-'));
        for (name, value) in assigned.chain(options.map(|[name, value]| (&**name, &**value))) {
            if is_secret_name(name) {
                self.add(value);
                // The splitting knows no operators, so the value of `PASSWORD=word;` has the semicolon.
                self.add(value.split([';', '&', '|', ')', '>']).next().unwrap_or(value));
            }
        }
        words.iter().filter(|word| word.contains(' ')).for_each(|line| self.add_command(line));
    }

    /// Fails if more values were added than can be searched for.
    pub fn masker(&self) -> io::Result<Masker> {
        let known = self.known.lock().unwrap();
        if known.bytes > ALL_VALUES_BYTES_MAX {
            return Err(io::Error::other("the programs have handled more than 1 MiB of secret values"));
        }
        let mut patterns = Vec::new();
        for value in &known.values {
            let in_json = Value::from(value.as_str()).to_string();
            patterns.push(in_json.as_bytes()[1..in_json.len() - 1].to_vec());
            let is_long = value.len() >= ENCODED_BYTES_MIN;
            let encodings = spellings(value.as_bytes()).into_iter();
            patterns.extend(encodings.filter(|it| is_long || !it.form.contains("base64")).map(|it| it.bytes));
        }
        Ok(Masker { values: AhoCorasick::new(patterns).map_err(io::Error::other)? })
    }

    /// Returns the text with every secret replaced.
    pub fn text(&self, text: &str) -> String {
        let mut masked = Vec::new();
        let copied = self.masker().and_then(|masker| masker.copy(text.as_bytes(), &mut masked));
        String::from_utf8_lossy(if copied.is_ok() { &masked } else { REPLACEMENT }).into_owned()
    }
}

impl Masker {
    /// Copies text, with every secret replaced.
    pub fn copy(&self, mut from: impl BufRead, mut to: impl Write) -> io::Result<()> {
        let mut forms = secret_forms::Finder::default();
        let mut line = Vec::new();
        while from.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut line)? > 0 {
            let mut secrets = forms.secrets_in(&line);
            secrets.extend(self.values.find_overlapping_iter(&line).map(|found| found.range()));
            secrets.sort_by_key(|secret| secret.start);
            let mut written = 0;
            for (index, secret) in secrets.into_iter().enumerate() {
                // Secrets that overlap or touch get one replacement.
                if index == 0 || secret.start > written {
                    to.write_all(&line[written..secret.start])?;
                    to.write_all(REPLACEMENT)?;
                }
                written = written.max(secret.end);
            }
            to.write_all(&line[written..])?;
            line.clear();
        }
        to.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde_json::json;

    #[test]
    fn known_values_are_replaced_in_every_usual_encoding() {
        let mask = Mask::default();
        mask.add_strings_of(&json!({ "db": { "words": ["open \"sesame\"", "open"] }, "ttl": "1h" }));
        assert_eq!(mask.text("open \"sesame\" for 1h\n"), "(secret) for 1h\n");
        assert_eq!(mask.text(r#"{"a":"open \"sesame\""}"#), r#"{"a":"(secret)"}"#);
        assert_eq!(mask.text("?a=open%20%22sesame%22&b"), "?a=(secret)&b");
        assert_eq!(mask.text("Basic b3BlbiAic2VzYW1lIg=="), "Basic (secret)g==");
    }

    #[test]
    fn the_secrets_of_a_command_line_are_known() {
        let mask = Mask::default();
        mask.add_command(
            "DB_PASSWORD='made up' MODE=fast ./shop --api-key=abcd-1 --token efgh-2 --port 8080",
        );
        assert_eq!(
            mask.text("made up, abcd-1, efgh-2, fast, 8080"),
            "(secret), (secret), (secret), fast, 8080"
        );
    }

    #[test]
    fn secrets_are_found_before_operators_and_in_nested_commands() {
        let mask = Mask::default();
        mask.add_command("export A_TOKEN=first; sh -c 'B_TOKEN=second ./shop'");
        mask.add_arguments(&["./shop", "--password", "it's third"].map(str::to_owned));
        assert_eq!(mask.text("first, second, it's third"), "(secret), (secret), (secret)");
    }

    #[test]
    fn too_many_values_are_an_error_and_never_left_out() {
        let mask = Mask::default();
        (0..1100).for_each(|number| mask.add(&format!("{number:01000}")));
        assert!(mask.masker().is_err());
        assert_eq!(mask.text("anything"), "(secret)");
    }

    proptest! {
        #[test]
        fn any_command_can_be_read(line in "([ '\"\\\\=#;a]|--token){0,24}") {
            Mask::default().add_command(&line);
        }

        #[test]
        fn a_known_value_never_survives(secret in "[!-~]{9,40}", before in ".{0,30}", after in ".{0,30}") {
            let mask = Mask::default();
            mask.add(&secret);
            let masked = mask.text(&format!("{before}{secret}{after}"));
            prop_assert!(!masked.contains(&secret), "{masked}");
        }

        #[test]
        fn any_bytes_can_be_masked(
            pieces in prop::collection::vec(
                prop_oneof![
                    prop::collection::vec(any::<u8>(), 0..4),
                    "token|password|hvs\\.|://|@|[:= \"'\\\\\n]|PRIVATE KEY-----|Bearer ".prop_map(String::into_bytes),
                ],
                0..12,
            )
        ) {
            let text = pieces.concat();
            let mut masked = Vec::new();
            Mask::default().masker().unwrap().copy(&text[..], &mut masked).unwrap();
            let lines = |bytes: &[u8]| bytes.iter().filter(|byte| **byte == b'\n').count();
            prop_assert_eq!(lines(&masked), lines(&text));
        }
    }
}
