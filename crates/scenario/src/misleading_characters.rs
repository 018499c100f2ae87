//! Names the characters that web pages, chats and word processors put into a file in the place of plain ones.
//! The parser reports them far away, or quotes a word that looks right.
//!
//! They are allowed wherever they do no harm, such as in a summary. So a character is blamed only in a file
//! with errors, and only if the file is better without it.

use crate::diagnostic::{Diagnostic, FileErrors};
use crate::source_file::Source;
use std::ops::Range;
use std::path::Path;
use vaultquake_input::{read_bytes, shown};

/// Each suspect costs one more reading of the file.
const TRIED_MAX: usize = 100;
const REPORTED_MAX: usize = 10;

/// The name of a character, and the plain text that it looks like.
fn looks_like(c: char) -> Option<(&'static str, String)> {
    const FOREIGN: &str = "аеорсухіјѕАВЕКМНОРСТХοΑΒΕΚΜΝΟΡΤΧ";
    const LATIN: &str = "aeopcyxijsABEKMHOPCTXoABEKMNOPTX";
    let (name, plain) = match c {
        '\u{a0}' => ("a no-break space", " "),
        '\u{202f}' => ("a narrow no-break space", " "),
        '\u{2000}'..='\u{200a}' | '\u{205f}' | '\u{3000}' => ("a typographic space", " "),
        '\u{85}' | '\u{2028}' | '\u{2029}' => ("a Unicode line separator", "\n"),
        '\u{200b}' => ("a zero-width space", ""),
        '\u{feff}' => ("a byte-order mark", ""),
        '\u{ad}' => ("a soft hyphen", ""),
        '\u{200c}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}' => {
            ("an invisible mark", "")
        }
        '\u{2010}'..='\u{2015}' | '\u{2212}' => ("a typographic dash", "-"),
        '\u{2018}'..='\u{201b}' => ("a curly quote", "'"),
        '\u{201c}'..='\u{201f}' | '«' | '»' => ("a curly quote", "\""),
        '\u{ff01}'..='\u{ff5e}' => {
            return Some(("a full-width character", char::from_u32(u32::from(c) - 0xfee0)?.to_string()));
        }
        _ if c.is_ascii() => return None,
        _ => {
            let (_, latin) = FOREIGN.chars().zip(LATIN.chars()).find(|(foreign, _)| *foreign == c)?;
            return Some(("a Cyrillic or Greek letter", latin.to_string()));
        }
    };
    Some((name, plain.to_owned()))
}

/// The text with plain characters only.
pub(super) fn plain(text: &str) -> String {
    text.chars().map(|c| looks_like(c).map_or_else(|| c.to_string(), |(_, plain)| plain)).collect()
}

/// One such character, or several of the same in a row.
struct Suspect {
    character: char,
    bytes: Range<usize>,
    line: usize,
    column: usize,
}

impl Suspect {
    fn all(text: &str) -> Vec<Self> {
        let mut found = Vec::<Self>::new();
        let mut line = 1;
        let mut column = 1;
        for (at, character) in text.char_indices() {
            let end = at + character.len_utf8();
            match found.last_mut() {
                Some(last) if last.character == character && last.bytes.end == at => last.bytes.end = end,
                _ if looks_like(character).is_some() => {
                    found.push(Self { character, bytes: at..end, line, column })
                }
                _ => {}
            }
            (line, column) = if character == '\n' { (line + 1, 1) } else { (line, column + 1) };
        }
        found
    }

    fn is_invisible(&self) -> bool {
        looks_like(self.character).is_some_and(|(_, plain)| plain.trim().is_empty())
    }

    fn diagnostic(&self, source: &Source) -> Diagnostic {
        let (name, plain) = looks_like(self.character).unwrap_or_default();
        let fix = match plain.as_str() {
            "" => "delete it".to_owned(),
            " " => "replace it with a plain space".to_owned(),
            "\n" => "replace it with a plain line break".to_owned(),
            plain => format!("replace it with a plain `{plain}`"),
        };
        let message = format!("this is {name} (U+{:04X})", u32::from(self.character));
        let help = format!("{fix}; such characters come with text from web pages, chats and word processors");
        let width = self.bytes.len() / self.character.len_utf8();
        source.diagnostic(self.line, self.column, width, message, help)
    }
}

/// Calls `read`. If it fails because of misleading characters, the errors name them instead.
pub(super) fn name_in_errors<T>(
    source: &Source,
    read: impl Fn(&Source) -> Result<T, FileErrors>,
) -> Result<T, FileErrors> {
    read(source).map_err(|errors| {
        let suspects = Suspect::all(&source.text);
        let errors_without = |replaced: &[&Suspect]| {
            let mut text = String::new();
            let mut from = 0;
            for Suspect { bytes, .. } in replaced {
                text.extend([&source.text[from..bytes.start], &plain(&source.text[bytes.clone()])]);
                from = bytes.end;
            }
            text.push_str(&source.text[from..]);
            let changed = Source { text, path: source.path.clone(), confidential: source.confidential };
            read(&changed).err().as_ref().map(gist).unwrap_or_default()
        };
        let guilty = culprits(&suspects, &gist(&errors), &errors_without);
        if guilty.is_empty() {
            errors
        } else {
            FileErrors { diagnostics: guilty.iter().map(|it| it.diagnostic(source)).collect() }
        }
    })
}

/// Lines and messages, in a form that does not depend on harmless characters in a quoted word.
type Gist = Vec<(usize, String)>;

fn gist(errors: &FileErrors) -> Gist {
    errors.diagnostics.iter().map(|error| (error.line, plain(&error.message))).collect()
}

fn culprits<'s>(
    suspects: &'s [Suspect],
    original: &Gist,
    errors_without: &dyn Fn(&[&Suspect]) -> Gist,
) -> Vec<&'s Suspect> {
    let mut replaced: Vec<&Suspect> = suspects.iter().collect();
    let mut left = Gist::new();
    for _ in 0..REPORTED_MAX {
        if replaced.is_empty() {
            break;
        }
        left = errors_without(&replaced);
        // Plain quotes can break a line that is right with curly ones, such as a summary.
        let broke = |it: &Suspect| left.iter().any(|error| error.0 == it.line && !original.contains(error));
        let before = replaced.len();
        replaced.retain(|it| it.is_invisible() || !broke(it));
        if replaced.len() == before {
            break;
        }
    }
    if original.iter().all(|error| left.contains(error)) {
        return Vec::new();
    }
    // Quotes come in pairs, so the visible characters of a line are tried together.
    let is_tried_with = |a: &Suspect, b: &Suspect| {
        a.bytes == b.bytes || a.line == b.line && !a.is_invisible() && !b.is_invisible()
    };
    let does_harm = |kept: &&Suspect| {
        let others: Vec<&Suspect> = replaced.iter().copied().filter(|it| !is_tried_with(it, kept)).collect();
        errors_without(&others) != left
    };
    replaced.iter().copied().take(TRIED_MAX).filter(does_harm).take(REPORTED_MAX).collect()
}

/// For the YAML files that other crates parse: calls `read`, whose error is a line and a message.
///
/// # Errors
/// The file cannot be read, or `read` fails.
pub fn read_yaml_with<T>(
    path: &Path,
    read: impl Fn(&str) -> Result<T, (u64, String)>,
) -> Result<T, FileErrors> {
    // This may be a pipe.
    let bytes =
        read_bytes(path).map_err(|reason| Diagnostic::of_file(shown(path), reason.to_string(), ""))?;
    name_in_errors(&Source::from_bytes(path, bytes)?, |source| {
        let error = |(line, reason): (u64, String)| {
            source.diagnostic(line as usize, 1, 1, reason, String::new()).into()
        };
        read(&source.text).map_err(error)
    })
}

/// A line for each invisible character of a valid file, outside of comments and summaries. It is part of a
/// value there, such as a command or a path.
pub fn invisible_characters(path: &Path) -> Vec<String> {
    let Ok(source) = Source::read(path) else { return Vec::new() };
    let matters = |it: &Suspect| {
        let before = source.text[..it.bytes.start].rsplit('\n').next().unwrap_or_default().trim_start();
        it.is_invisible()
            && !(before.starts_with('#') || before.contains(" #") || before.starts_with("summary: "))
    };
    let line = |it: Suspect| {
        let Diagnostic { line, column, message, help, .. } = it.diagnostic(&source);
        format!("{}:{line}:{column}: {message}. Unless it is meant, {help}", path.display())
    };
    Suspect::all(&source.text)
        .into_iter()
        .take(TRIED_MAX)
        .filter(matters)
        .take(REPORTED_MAX)
        .map(line)
        .collect()
}

#[cfg(test)]
mod tests {
    use crate::{attach_file_from_text, scenario_from_text};
    use std::path::Path;

    const VALID: &str = "name: a-b\nsummary: “Curly” — and\u{a0}harmless.\nblueprint: alphapulse # \
                         no\u{a0}harm\nload:\n  - { workload: kv2.write, route: \"leader\", rate: 10/s \
                         }\nexpect: [no-lost-writes]\n";

    fn errors(text: &str) -> Vec<(usize, usize, String)> {
        let errors =
            scenario_from_text(Path::new("a.yaml"), text).err().into_iter().flat_map(|it| it.diagnostics);
        errors.map(|error| (error.line, error.column, error.message)).collect()
    }

    #[test]
    fn only_the_character_that_does_harm_is_named() {
        assert_eq!(errors(VALID), []);
        for (right, wrong, line, column, name) in [
            ("name: ", "name:\u{a0}", 1, 6, "a no-break space (U+00A0)"),
            ("  - {", "\u{a0}\u{a0}- {", 5, 1, "a no-break space"),
            ("\nload:", "\nlo\u{200b}ad:", 4, 3, "a zero-width space"),
            ("expect", "\u{feff}expect", 6, 1, "a byte-order mark"),
            ("no-lost", "no\u{2011}lost", 6, 12, "a typographic dash"),
            ("\"leader\"", "“leader”", 5, 35, "a curly quote"),
            ("\nload:", "\nload：", 4, 5, "a full-width character"),
            ("kv2.write", "kv2.writе", 5, 25, "a Cyrillic or Greek letter"),
        ] {
            let found = errors(&VALID.replace(right, wrong));
            assert!(
                found.iter().all(|error| error.0 == line && error.2.contains(name)),
                "{wrong}: {found:?}"
            );
            assert_eq!(found[0].1, column, "{wrong}");
        }
    }

    #[test]
    fn another_mistake_is_not_blamed_on_a_harmless_character() {
        let found = errors(&VALID.replace("kv2.write", "kv2.wrote"));
        assert!(matches!(&found[..], [(5, _, message)] if message.contains("unknown workload")), "{found:?}");
        let found = errors(&VALID.replace("kv2.write", "kv2.wrote").replace("name: ", "name:\u{a0}"));
        assert!(matches!(&found[..], [(1, 6, _)]), "{found:?}");
    }

    #[test]
    fn the_line_of_an_attach_file_is_still_not_shown() {
        let text = "nodes: [{ id: n1, api_addr: 'http://127.0.0.1:8200' }]\ntoken_file:\u{a0}hunter2\n";
        let message = attach_file_from_text(Path::new("a.yaml"), text).unwrap_err().to_string();
        assert!(message.contains("no-break space") && message.contains("a.yaml:2:12"), "{message}");
        assert!(!message.contains("hunter2"), "{message}");
    }
}
