//! Splits a haproxy.cfg into sections, and finds those that lead to the cluster.

use super::rewritten::{ConfigError, is_in};
use std::collections::{HashMap, HashSet};

const SECTIONS: &str = "global defaults frontend listen backend resolvers peers mailers ring program \
                        userlist cache log-forward log-profile fcgi-app http-errors crt-store traces acme";

pub struct HaproxyLine<'t> {
    pub number: usize,
    /// As they are written, with quotes and backslashes. Never empty.
    pub words: Vec<&'t str>,
}

impl<'t> HaproxyLine<'t> {
    /// Empty beyond the last word.
    pub fn word(&self, index: usize) -> &'t str {
        self.words.get(index).copied().unwrap_or_default()
    }

    /// The word after each of these keywords, without its quotes.
    pub fn values(&self, keywords: &'static str) -> impl Iterator<Item = &'t str> {
        let pairs = self.words.windows(2).filter(move |pair| is_in(keywords, pair[0]));
        pairs.map(|pair| pair[1].trim_matches(['"', '\'']))
    }

    pub fn has(&self, word: &str) -> bool {
        self.words.contains(&word)
    }
}

pub struct Section<'t> {
    pub head: HaproxyLine<'t>,
    pub lines: Vec<HaproxyLine<'t>>,
    /// The index of the `defaults` that it inherits from.
    defaults: Option<usize>,
}

impl<'t> Section<'t> {
    pub fn kind(&self) -> &'t str {
        self.head.word(0)
    }

    pub fn name(&self) -> &'t str {
        self.head.word(1)
    }

    pub fn with(&self, keywords: &'static str) -> impl Iterator<Item = &HaproxyLine<'t>> {
        self.lines.iter().filter(move |line| is_in(keywords, line.word(0)))
    }

    pub fn backends(&self) -> impl Iterator<Item = &HaproxyLine<'t>> {
        self.with("default_backend use_backend")
    }

    pub fn servers(&self) -> impl Iterator<Item = &HaproxyLine<'t>> {
        self.with("server server-template")
    }
}

pub struct Sections<'t>(pub Vec<Section<'t>>);

impl<'t> Sections<'t> {
    pub fn parse(text: &'t str) -> Result<Self, ConfigError> {
        let mut sections = Vec::<Section>::new();
        let mut last_defaults = None;
        let mut named_defaults = HashMap::new();
        for (text, number) in text.lines().zip(1..) {
            let open_quote = || ConfigError::new(number, "a closing quote is missing", "add it");
            let line = HaproxyLine { number, words: words(text).ok_or_else(open_quote)? };
            // Both branches of a conditional block count.
            if line.words.is_empty() || line.word(0).starts_with('.') {
                continue;
            }
            if is_in(SECTIONS, line.word(0)) {
                let from = line.words.iter().skip_while(|word| **word != "from").nth(1);
                let defaults = match from {
                    Some(name) => named_defaults.get(name).copied(),
                    None => {
                        if is_in("frontend listen backend", line.word(0)) {
                            last_defaults
                        } else {
                            None
                        }
                    }
                };
                if line.word(0) == "defaults" {
                    last_defaults = Some(sections.len());
                    named_defaults.insert(line.word(1), sections.len());
                }
                sections.push(Section { head: line, lines: Vec::new(), defaults });
            } else if let Some(section) = sections.last_mut() {
                section.lines.push(line);
            } else {
                let help = "a haproxy.cfg begins with a section such as `global`, `defaults` or `listen`";
                return Err(ConfigError::new(number, "this line is in no section", help));
            }
        }
        Ok(Self(sections))
    }

    /// The section and the `defaults` that it inherits from, the nearest first.
    pub fn lineage(&self, index: usize) -> impl Iterator<Item = usize> {
        std::iter::successors(Some(index), |index| self.0[*index].defaults)
    }

    /// The lines that apply to a section, the one that wins first.
    pub fn applying(&self, index: usize, keywords: &'static str) -> impl Iterator<Item = &HaproxyLine<'t>> {
        let lines = self.lineage(index).flat_map(|index| self.0[index].lines.iter().rev());
        lines.filter(move |line| is_in(keywords, line.word(0)))
    }

    /// The section that clients connect to, then its backends.
    pub fn in_use(&self, name: Option<&str>) -> Result<Vec<usize>, ConfigError> {
        let mut used = vec![self.ingress(name)?];
        let ingress = &self.0[used[0]];
        let is_by_name = |word: &&str| word.to_lowercase().contains("(host") || word.contains("_sni");
        let by_name = ingress.lines.iter().find(|line| line.words.iter().any(is_by_name));
        if let (Some(line), Some(_)) = (by_name, ingress.with("use_backend").next()) {
            let help = format!("name the backend of the cluster with `section`: {}", self.names("backend"));
            return Err(ConfigError::new(line.number, "the backend is chosen by host name", help));
        }
        let backends = self.0.iter().enumerate().rev().filter(|(_, it)| is_in("backend listen", it.kind()));
        let backends: HashMap<&str, usize> = backends.map(|(index, it)| (it.name(), index)).collect();
        let mut seen = HashSet::from([used[0]]);
        for line in ingress.backends() {
            let Some(backend) = backends.get(line.word(1)) else {
                let help = format!("name a backend with `section`: {}", self.names("backend"));
                return Err(ConfigError::new(line.number, "this backend is not in the file", help));
            };
            if seen.insert(*backend) {
                used.push(*backend);
            }
        }
        Ok(used)
    }

    fn ingress(&self, name: Option<&str>) -> Result<usize, ConfigError> {
        let find = |kinds: &str| -> Vec<usize> {
            let fits = |it: &Section| {
                let leads_somewhere = it.servers().chain(it.backends()).next().is_some();
                is_in(kinds, it.kind()) && leads_somewhere && name.is_none_or(|name| name == it.name())
            };
            (0..self.0.len()).filter(|index| fits(&self.0[*index])).collect()
        };
        let found = Some(find("frontend listen")).filter(|found| !found.is_empty());
        let reason = match (&found.unwrap_or_else(|| find("backend"))[..], name) {
            ([index], _) => return Ok(*index),
            ([], None) => {
                return Err(ConfigError::new(0, "it has no `server` line", "is this a haproxy.cfg?"));
            }
            ([], Some(name)) => format!("no section `{name}` leads to servers"),
            _ => "several sections lead to servers".to_owned(),
        };
        let names = self.names("frontend listen backend");
        Err(ConfigError::new(0, reason, format!("name that of the cluster with `section`: {names}")))
    }

    fn names(&self, kinds: &str) -> String {
        const NAMES_MAX: usize = 20;
        let mut names =
            self.0.iter().filter(|it| is_in(kinds, it.kind())).map(|it| format!("`{}`", it.name()));
        let shown = names.by_ref().take(NAMES_MAX).collect::<Vec<_>>().join(", ");
        if names.next().is_some() { shown + ", and more" } else { shown }
    }
}

/// The words of a line before its comment; `None` if a quote is open.
fn words(line: &str) -> Option<Vec<&str>> {
    let mut words = Vec::new();
    let mut start = None;
    let mut end = line.len();
    let mut quote = None;
    let mut is_escaped = false;
    for (at, character) in line.char_indices() {
        match (character, quote) {
            _ if is_escaped => is_escaped = false,
            ('\\', None | Some('"')) => is_escaped = true,
            ('"' | '\'', None) => quote = Some(character),
            (_, Some(open)) if character == open => quote = None,
            ('#', None) => {
                end = at;
                break;
            }
            (_, None) if character.is_whitespace() || character.is_control() => {
                words.extend(start.take().map(|start| &line[start..at]));
                continue;
            }
            _ => {}
        }
        start.get_or_insert(at);
    }
    words.extend(start.map(|start| &line[start..end]));
    if quote.is_none() { Some(words) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_and_backslashes_keep_words_together() {
        let line = "\tacl a  \"b # c\" d\\ e 'f\\'#comment";
        assert_eq!(words(line).unwrap(), ["acl", "a", "\"b # c\"", "d\\ e", "'f\\'"]);
        assert_eq!(words("acl \"open"), None);
    }
}
