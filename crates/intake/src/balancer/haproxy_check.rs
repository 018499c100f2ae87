//! Works out which nodes pass an HTTP health check of HAProxy.

use vaultquake_model::input::client_path::{Line, Sections};

pub(crate) struct HttpCheck<'s> {
    /// The line that has the URI.
    pub line: &'s Line<'s>,
    pub uri: &'s str,
    expects: Vec<&'s Line<'s>>,
}

impl<'s> HttpCheck<'s> {
    pub(super) fn of(sections: &'s Sections<'s>, backend: usize) -> Option<Self> {
        let option = sections.applying(backend, "option").find(|line| line.word(1) == "httpchk")?;
        // Rules of the backend replace all those of its defaults.
        let mut rules =
            sections.lineage(backend).map(|it| sections.0[it].with("http-check").collect::<Vec<_>>());
        let rules = rules.find(|rules| !rules.is_empty()).unwrap_or_default();
        let sent = rules
            .iter()
            .find_map(|line| Some((*line, *line.words.iter().skip_while(|it| **it != "uri").nth(1)?)));
        let (line, uri) = sent.unwrap_or((option, option.word(if option.words.len() == 3 { 2 } else { 3 })));
        let expects = rules.into_iter().filter(|line| line.word(1) == "expect").collect();
        Some(Self { line, uri: unquoted(uri), expects })
    }

    pub fn asks_for_health(&self) -> bool {
        self.uri.contains("/sys/health")
    }

    /// `false` if the file does not show it.
    pub fn passes_sealed(&self) -> bool {
        let path = self.uri.split('?').next().unwrap_or_default().trim_end_matches('/');
        match path {
            _ if self.asks_for_health() => self.passes(self.parameter("sealedcode").unwrap_or("503")),
            "/ui" | "/v1/sys/init" | "/v1/sys/seal-status" => self.passes("200"),
            // The redirect to the user interface.
            "" => self.passes("307"),
            _ => false,
        }
    }

    pub fn passes_standby(&self) -> bool {
        let is_ok = self.parameter("standbyok").is_some_and(|value| value != "false");
        !self.asks_for_health() || is_ok || self.passes(self.parameter("standbycode").unwrap_or("429"))
    }

    /// Whether a response with this status passes, whatever its body is.
    pub fn passes(&self, status: &str) -> bool {
        let fits = |line: &&Line| {
            let mut words = line.words.iter().skip_while(|word| !["status", "rstatus"].contains(word));
            let is_match = match (words.next(), words.next().map(|pattern| unquoted(pattern))) {
                (Some(&"status"), Some(list)) => list.split(',').any(|range| {
                    let (first, last) = range.split_once('-').unwrap_or((range, range));
                    (first..=last).contains(&status)
                }),
                (Some(_), Some(pattern)) => pattern.split('|').any(|branch| begins_like(status, branch)),
                _ => return false,
            };
            is_match != line.has("!")
        };
        if self.expects.is_empty() { status.starts_with(['2', '3']) } else { self.expects.iter().all(fits) }
    }

    fn parameter(&self, name: &str) -> Option<&'s str> {
        let mut pairs = self.uri.split(['?', '&']).map(|pair| pair.split_once('=').unwrap_or((pair, "")));
        pairs.find(|(key, _)| *key == name).map(|(_, value)| value)
    }
}

fn unquoted(word: &str) -> &str {
    word.trim_matches(['"', '\''])
}

/// Knows digits, `.`, `\d` and classes, which is what people write for a status. A repetition ends the comparison.
fn begins_like(status: &str, branch: &str) -> bool {
    let pattern = branch.replace(['^', '$', '(', ')'], "").replace("\\\\d", ".").replace("\\d", ".");
    let mut rest = pattern.as_str();
    for digit in status.bytes() {
        let (fits, length) = match rest.as_bytes() {
            [] | [b'{' | b'*' | b'+', ..] => break,
            [b'[', ..] => {
                let class = rest.split(']').next().unwrap_or_default().as_bytes();
                let in_range = class.windows(3).any(|it| it[1] == b'-' && (it[0]..=it[2]).contains(&digit));
                (in_range || class.contains(&digit), class.len() + 1)
            }
            [first, ..] => (*first == b'.' || *first == digit, 1),
        };
        if !fits {
            return false;
        }
        rest = rest.get(length..).unwrap_or_default();
    }
    !pattern.is_empty()
}
