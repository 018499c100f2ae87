//! Works out which nodes pass an HTTP health check of HAProxy.

use super::responses::HealthRequest;
use regex_lite::Regex;
use vaultquake_input::client_path::{HaproxyLine, Sections};

pub(crate) struct HttpCheck<'s> {
    /// The line that has the URI.
    pub line: &'s HaproxyLine<'s>,
    pub request: HealthRequest<'s>,
    rules: Vec<&'s HaproxyLine<'s>>,
}

impl<'s> HttpCheck<'s> {
    pub(super) fn of(sections: &'s Sections<'s>, backend: usize) -> Option<Self> {
        let option = sections.applying(backend, "option").find(|line| line.word(1) == "httpchk")?;
        // Rules of the backend replace all those of its defaults.
        let mut rules =
            sections.lineage(backend).map(|index| sections.0[index].with("http-check").collect::<Vec<_>>());
        let rules = rules.find(|rules| !rules.is_empty()).unwrap_or_default();
        let sent = |key| rules.iter().find_map(|line| Some((*line, value_of(line, key)?)));
        let (method, uri) = match option.words[..] {
            [_, _, method, uri, ..] => (method, uri),
            _ => ("OPTIONS", option.word(2)),
        };
        let (line, uri) = sent("uri").or(sent("uri-lf")).unwrap_or((option, uri));
        let method = sent("meth").map_or(method, |(_, method)| method);
        Some(Self { line, request: HealthRequest { method: unquoted(method), uri: unquoted(uri) }, rules })
    }

    /// Its lines `http-check ACTION`.
    pub fn rules(&self, action: &'static str) -> impl Iterator<Item = &'s HaproxyLine<'s>> {
        self.rules.iter().copied().filter(move |line| line.word(1) == action)
    }

    /// `false` if the file does not show it.
    pub fn passes_sealed(&self) -> bool {
        self.request.of_sealed().into_iter().flatten().any(|status| self.passes(status) == Some(true))
    }

    pub fn passes_standby(&self) -> bool {
        self.request.of_standby().is_none_or(|statuses| !self.refuses(&statuses))
    }

    pub fn refuses(&self, statuses: &[u16]) -> bool {
        statuses.iter().all(|status| self.passes(*status) == Some(false))
    }

    /// `None` if that depends on more than the status.
    pub fn passes(&self, status: u16) -> Option<bool> {
        let results: Vec<_> = self.rules("expect").map(|line| fits(line, status)).collect();
        match &results[..] {
            [] => Some((200..400).contains(&status)),
            _ if results.contains(&Some(false)) => Some(false),
            _ => {
                if results.iter().all(Option::is_some) {
                    Some(true)
                } else {
                    None
                }
            }
        }
    }
}

fn fits(expect: &HaproxyLine, status: u16) -> Option<bool> {
    let is_match = if let Some(list) = value_of(expect, "status") {
        let contains = |range: &str| {
            let (first, last) = range.split_once('-').unwrap_or((range, range));
            Some((first.parse::<u16>().ok()?..=last.parse().ok()?).contains(&status))
        };
        unquoted(list).split(',').map(contains).collect::<Option<Vec<_>>>()?.contains(&true)
    } else {
        let pattern = unquoted(value_of(expect, "rstatus")?).replace("\\\\", "\\");
        Regex::new(&pattern).ok()?.is_match(&status.to_string())
    };
    Some(is_match != expect.has("!"))
}

pub(super) fn value_of<'s>(line: &HaproxyLine<'s>, key: &str) -> Option<&'s str> {
    line.words.iter().copied().skip_while(|word| *word != key).nth(1)
}

fn unquoted(word: &str) -> &str {
    word.trim_matches(['"', '\''])
}
