//! The stanzas and options in the files of one server, each with its place.

use crate::intake::{Located, Source, SourceLocation};
use vaultquake_input::{Attribute, Hcl};

/// The parsed files, in the order in which the server reads them.
#[derive(Clone)]
pub struct NodeFiles(pub Vec<(Source, Hcl)>);

/// A stanza, or the top level of a file.
pub struct Stanza<'n> {
    /// The type, such as `raft`. It is empty if there is none.
    pub kind: String,
    pub body: &'n Hcl,
    pub location: SourceLocation,
    source: &'n Source,
}

impl NodeFiles {
    /// `None` if a file has an error.
    pub fn parse(sources: &[Source]) -> Option<Self> {
        let parsed = |source: &Source| Some((source.clone(), Hcl::parse(&source.text).ok()?));
        sources.iter().map(parsed).collect::<Option<_>>().map(Self)
    }

    pub fn top_levels(&self) -> impl Iterator<Item = Stanza<'_>> {
        self.0.iter().map(|(source, body)| Stanza {
            kind: String::new(),
            body,
            location: source.location(1),
            source,
        })
    }

    pub fn stanzas(&self, name: &str) -> Vec<Stanza<'_>> {
        let mut found = Vec::new();
        for (source, file) in &self.0 {
            let named = file.entries().into_iter().filter(|entry| entry.name() == name);
            for block in named.flat_map(Attribute::blocks) {
                let kind = block.kind(name).unwrap_or_default();
                let location = source.location(block.line);
                found.push(Stanza { kind, body: block.body, location, source });
            }
        }
        found
    }

    /// The last option or stanza with this name at the top level.
    pub fn get(&self, name: &str) -> Option<Located<&Hcl>> {
        self.0.iter().rev().find_map(|(source, file)| {
            let entry = file.entries().into_iter().rfind(|entry| entry.name() == name)?;
            Some(Located { value: &entry.value, location: source.location(entry.line) })
        })
    }
}

impl<'n> Stanza<'n> {
    /// The options with this key. The last one counts.
    pub fn options(&self, key: &str) -> Vec<Located<&'n Hcl>> {
        let named = self.body.entries().into_iter().filter(|entry| entry.key == key);
        named
            .map(|entry| Located { value: &entry.value, location: self.source.location(entry.line) })
            .collect()
    }
}
