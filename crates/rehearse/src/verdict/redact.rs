//! Optional redaction: replaces the names and paths of the cluster by tokens.

use std::cell::RefCell;
use std::collections::{HashMap, HashSet};
use vaultquake_model::rehearsal::CopyFacts;

/// With tokens, nothing that an operator named stays in the upgrade report.
pub(super) struct Names {
    /// `None` if names are shown.
    tokens: Option<RefCell<HashMap<String, usize>>>,
    /// The last segment of each hidden path, by which servers name a role or key.
    last_segments: RefCell<HashSet<String>>,
}

impl Names {
    /// The names of the old inventory get the first numbers, so that two rehearsals of the same snapshot use
    /// the same tokens.
    pub fn new(facts: &CopyFacts, hide: bool) -> Self {
        let names = Self { tokens: hide.then(RefCell::default), last_segments: RefCell::default() };
        for resource in facts.before.iter().flat_map(|inventory| &inventory.things) {
            names.path(&resource.full_path());
        }
        names
    }

    pub fn are_hidden(&self) -> bool {
        self.tokens.is_some()
    }

    /// A name or path, for example `path-12`.
    pub fn path(&self, path: &str) -> String {
        let Some(tokens) = &self.tokens else { return path.to_owned() };
        let mut tokens = tokens.borrow_mut();
        self.last_segments.borrow_mut().extend(path.trim_matches('/').rsplit('/').next().map(str::to_owned));
        let next = tokens.len() + 1;
        format!("path-{}", tokens.entry(path.trim_matches('/').to_owned()).or_insert(next))
    }

    /// A text of a server, in which names can be anywhere. Only words that look like words stay.
    pub fn text(&self, text: &str) -> String {
        if !self.are_hidden() {
            return text.to_owned();
        }
        let mut clean: Vec<String> = Vec::new();
        let mut quoted = false;
        for word in text.split_whitespace() {
            let quotes = word.matches(['"', '`']).count();
            let was_quoted = quoted;
            quoted ^= quotes % 2 == 1;
            let bare = word.trim_matches(|c: char| !c.is_alphanumeric());
            let is_plain = !was_quoted
                && quotes == 0
                && !word.contains(['/', '=', '@', '_', '\\'])
                && !word.contains(|c: char| c.is_ascii_digit())
                && !bare.contains(['.', '-'])
                && !self.last_segments.borrow().contains(bare);
            let word = if is_plain { word } else { "…" };
            if word != "…" || clean.last().is_none_or(|last| last != "…") {
                clean.push(word.to_owned());
            }
        }
        clean.join(" ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::rehearsal::testing::copy_facts;

    #[test]
    fn a_path_has_the_same_token_everywhere() {
        let names = Names::new(&copy_facts(), true);
        let token = names.path("team/secret/");
        assert_eq!(names.path("team/secret"), token);
        assert_ne!(names.path("team/other"), token);
        assert!(!token.contains("team"), "{token}");
        assert_eq!(Names::new(&copy_facts(), false).path("team/secret/"), "team/secret/");
    }

    #[test]
    fn names_in_texts_of_servers_are_removed() {
        let names = Names::new(&copy_facts(), true);
        names.path("pki/roles/payroll");
        let message = "no handler for route \"team/the secret one/x\". the role payroll uses path=team/ at \
                       db-1.corp:5432 of acme.test";
        assert_eq!(names.text(message), "no handler for route … the role … uses … at … of …");
    }
}
