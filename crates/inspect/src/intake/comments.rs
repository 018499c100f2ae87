//! The part of a file that can have an effect, for what no reader follows and a word has to show.

use crate::intake::Source;

/// The marks of comments in the usual languages, and what ends each.
const COMMENTS: [(&str, &str); 5] = [("#", "\n"), ("//", "\n"), ("/*", "*/"), ("{#", "#}"), ("<#", "#>")];

/// A mark counts only at the start of a word and outside quotes, so `$#`, URLs and globs stay.
fn without_comments(text: &str) -> String {
    let mut code = String::new();
    let mut rest = text;
    let mut quote = None;
    while let Some(letter) = rest.chars().next() {
        let may_begin = quote.is_none() && !code.ends_with(|last: char| !last.is_whitespace() && last != ';');
        if let Some((_, end)) = COMMENTS.iter().find(|(mark, _)| may_begin && rest.starts_with(mark)) {
            rest = rest.split_once(end).or_else(|| rest.split_once('\n')).map_or("", |(_, after)| after);
            code.push('\n');
            continue;
        }
        match quote {
            Some(open) if letter == open || letter == '\n' => quote = None,
            None if matches!(letter, '"' | '\'') => quote = Some(letter),
            _ => {}
        }
        code.push(letter);
        rest = &rest[letter.len_utf8()..];
    }
    code
}

impl Source {
    /// The text without comments and descriptions. It is empty for a file of prose,
    /// and unless the text has one of `words` in any case.
    pub(crate) fn code_if_it_has(&self, words: &[&str]) -> String {
        let name = self.file.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
        let is_prose = name.ends_with(".txt") && !name.contains("cron")
            || ["readme", "notes", "todo", "changelog", "license"].contains(&&*name);
        let text = self.text.to_lowercase();
        if is_prose || !words.iter().any(|word| text.contains(&word.to_lowercase())) {
            return String::new();
        }
        let describes = |line: &&str| {
            [";", "description", "Description", "- name:"]
                .iter()
                .any(|start| line.trim_start().starts_with(start))
        };
        without_comments(&self.text).split_inclusive('\n').filter(|line| !describes(line)).collect()
    }

    pub(crate) fn mentions_any(&self, words: &[&str]) -> bool {
        let code = self.code_if_it_has(words);
        words.iter().any(|word| code.contains(word))
    }
}
