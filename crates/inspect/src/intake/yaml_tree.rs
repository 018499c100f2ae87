//! YAML of any shape, with the place of every key. Charts, manifests and jobs have no fixed type to read them
//! into.

use crate::intake::{Located, Source, SourceLocation};
use serde_saphyr::granit_parser::{Event, Parser, ScalarStyle};
use std::collections::HashMap;

/// Far more than any manifest has. The limit protects the stack.
const DEPTH_MAX: usize = 64;
/// The bytes that aliases and anchors may copy in one file.
const COPIED_MAX: usize = 16 << 20;
/// The highest index in a key of `helm --set`. The list is filled up to it.
const INDEX_MAX: usize = 255;

#[derive(Clone)]
pub(crate) struct Node {
    /// The place of its key, if it has one.
    pub location: SourceLocation,
    pub value: Value,
}

#[derive(Clone)]
pub(crate) enum Value {
    Null,
    /// Any scalar. Only a literal block can be edited.
    Text(Source),
    List(Vec<Node>),
    Map(Vec<(String, Node)>),
}

/// The documents of a text, or the place at which it stops being YAML.
pub(crate) fn documents(source: &Source) -> Result<Vec<Node>, SourceLocation> {
    let mut builder =
        Builder { source, lines: source.text.lines().collect(), anchors: HashMap::new(), copied: 0 };
    let mut open = Vec::<Open>::new();
    let mut documents = Vec::new();
    for event in Parser::new_from_str(&source.text) {
        let (event, span) = event.map_err(|error| source.location(error.marker().line()))?;
        let line = span.start.line();
        let location = source.location(span.start.line());
        let (value, location, anchor_id) = match event {
            Event::SequenceStart { .. } | Event::MappingStart { .. } if open.len() >= DEPTH_MAX => {
                return Err(location);
            }
            Event::SequenceStart { anchor_id, .. } | Event::MappingStart { anchor_id, .. } => {
                let is_map = matches!(event, Event::MappingStart { .. });
                open.push(Open { is_map, anchor_id, location, children: Vec::new() });
                continue;
            }
            Event::SequenceEnd { .. } | Event::MappingEnd { .. } => {
                let Open { is_map, anchor_id, location, children } = open.pop().ok_or(location)?;
                (if is_map { mapping(children) } else { Value::List(children) }, location, anchor_id)
            }
            Event::Scalar { value: text, style, anchor_id, .. } => {
                (builder.scalar(&text, style, line), location, anchor_id)
            }
            Event::Alias { anchor_id, .. } => {
                let node = builder.anchors.get(&anchor_id).cloned().ok_or_else(|| location.clone())?;
                builder.count(&node, open.len())?;
                (node.value, location, 0)
            }
            _ => continue,
        };
        let node = Node { location, value };
        if anchor_id != 0 {
            builder.count(&node, 0)?;
            builder.anchors.insert(anchor_id, node.clone());
        }
        open.last_mut().map_or(&mut documents, |parent| &mut parent.children).push(node);
    }
    Ok(documents)
}

/// The line at which a text stops being YAML, and the cause. That quotes at most one character.
pub(crate) fn error(text: &str) -> Option<(usize, String)> {
    let error = Parser::new_from_str(text).find_map(Result::err)?;
    let line = error.marker().line();
    let cause = error.info();
    // For a tab, the parser marks the value before it.
    let has_tab = |next: &str| cause.contains(" tab") && next.trim_start_matches(' ').starts_with('\t');
    Some((line + text.lines().skip(line.saturating_sub(1)).position(has_tab).unwrap_or(0), cause))
}

struct Open {
    is_map: bool,
    anchor_id: usize,
    location: SourceLocation,
    /// In a mapping, keys and values take turns.
    children: Vec<Node>,
}

struct Builder<'s> {
    source: &'s Source,
    lines: Vec<&'s str>,
    anchors: HashMap<usize, Node>,
    copied: usize,
}

impl Builder<'_> {
    fn count(&mut self, node: &Node, depth: usize) -> Result<(), SourceLocation> {
        self.copied += size_of::<Node>() + node.as_text().map_or(0, str::len);
        if self.copied > COPIED_MAX || depth > DEPTH_MAX {
            return Err(node.location.clone());
        }
        node.children().try_for_each(|child| self.count(child, depth + 1))
    }

    fn scalar(&self, text: &str, style: ScalarStyle, line: usize) -> Value {
        if matches!(style, ScalarStyle::Plain { .. }) && matches!(text, "" | "~" | "null") {
            return Value::Null;
        }
        let block =
            if matches!(style, ScalarStyle::Literal { .. }) { self.find_block(text, line) } else { None };
        let (line, indent) = block.unwrap_or((line, 0));
        Value::Text(Source {
            file: self.source.file.clone(),
            first_line: self.source.location(line).line,
            indent: self.source.indent + indent,
            text: text.to_owned(),
            is_editable: self.source.is_editable && block.is_some(),
            is_quoted: matches!(style, ScalarStyle::SingleQuoted { .. } | ScalarStyle::DoubleQuoted { .. }),
            origins: block.map_or_else(Vec::new, |_| self.source.origins_of(text, line)),
            has_crlf: false,
        })
    }

    /// The first line and the indentation of a block. The parser's mark is after the empty lines at its
    /// start.
    fn find_block(&self, text: &str, mark: usize) -> Option<(usize, usize)> {
        let (skipped, first) = text.lines().enumerate().find(|(_, line)| !line.is_empty())?;
        [mark.saturating_sub(skipped), mark, mark + 1].into_iter().find_map(|start| {
            let lines = self.lines.get(start.checked_sub(1)?..)?;
            let indent = lines.get(skipped)?.strip_suffix(first)?.len();
            let is_same = |(line, wanted): (&&str, &str)| line.get(indent..).unwrap_or_default() == wanted;
            if lines.iter().zip(text.lines()).all(is_same) { Some((start, indent)) } else { None }
        })
    }
}

fn mapping(children: Vec<Node>) -> Value {
    let mut entries = Vec::new();
    let mut explicit = Vec::new();
    let mut children = children.into_iter();
    while let (Some(key), Some(node)) = (children.next(), children.next()) {
        match key.as_text() {
            Some("<<") => {
                let merged = node.items().iter().rev().chain([&node]);
                entries.extend(merged.flat_map(Node::entries).cloned());
            }
            Some(name) => {
                explicit.push((name.to_owned(), Node { location: key.location.clone(), value: node.value }))
            }
            None => {}
        }
    }
    entries.append(&mut explicit);
    Value::Map(entries)
}

/// A part of a key of `helm --set`.
enum Step {
    Key(String),
    Index(usize),
}

fn steps(path: &str) -> Option<Vec<Step>> {
    let mut steps = Vec::new();
    let mut key = String::new();
    let mut characters = path.chars().chain(['.']);
    while let Some(character) = characters.next() {
        if matches!(character, '.' | '[') && !key.is_empty() {
            steps.push(Step::Key(std::mem::take(&mut key)));
        }
        match character {
            '\\' => key.extend(characters.next()),
            '.' => {}
            '[' => {
                let digits: String = characters.by_ref().take_while(|next| *next != ']').collect();
                steps.push(Step::Index(digits.parse().ok().filter(|index| *index <= INDEX_MAX)?));
            }
            _ => key.push(character),
        }
    }
    if key.is_empty() && (1..=DEPTH_MAX).contains(&steps.len()) { Some(steps) } else { None }
}

impl Node {
    pub fn empty_map(location: &SourceLocation) -> Self {
        Self { location: location.clone(), value: Value::Map(Vec::new()) }
    }

    pub fn null(location: &SourceLocation) -> Self {
        Self { location: location.clone(), value: Value::Null }
    }

    pub fn from_text(text: impl Into<String>, location: &SourceLocation) -> Self {
        Self { location: location.clone(), value: Value::Text(Source::implied(location, text.into())) }
    }

    /// Every part of it has this place.
    pub fn from_json(json: &serde_json::Value, location: &SourceLocation) -> Self {
        use serde_json::Value as Json;
        let child = |json| Self::from_json(json, location);
        let value = match json {
            Json::Null => Value::Null,
            Json::String(text) => return Self::from_text(text, location),
            Json::Bool(_) | Json::Number(_) => return Self::from_text(json.to_string(), location),
            Json::Array(items) => Value::List(items.iter().map(child).collect()),
            Json::Object(map) => {
                Value::Map(map.iter().map(|(key, json)| (key.clone(), child(json))).collect())
            }
        };
        Self { location: location.clone(), value }
    }

    /// Takes a key of `helm --set`, such as `hosts[0].host` or `annotations.example\.com/name`, and makes
    /// what is missing on the way. A malformed key changes nothing.
    pub fn set(&mut self, path: &str, node: Self) {
        let Some(steps) = steps(path) else { return };
        let slot = steps.iter().fold(self, |parent, step| match step {
            Step::Key(key) => parent.entry(key, &node.location),
            Step::Index(index) => {
                let items = parent.make_list();
                items.resize(items.len().max(index + 1), Self::null(&node.location));
                &mut items[*index]
            }
        });
        *slot = node;
    }

    /// The value of a key. If it is new, it is null and has this place.
    pub fn entry(&mut self, key: &str, location: &SourceLocation) -> &mut Self {
        let entries = self.make_map();
        let index = entries.iter().rposition(|(name, _)| name == key).unwrap_or_else(|| {
            entries.push((key.to_owned(), Self::null(location)));
            entries.len() - 1
        });
        &mut entries[index].1
    }

    /// Anything but a mapping becomes an empty one.
    pub fn make_map(&mut self) -> &mut Vec<(String, Self)> {
        if let Value::Map(ref mut entries) = self.value {
            return entries;
        }
        self.value = Value::Map(Vec::new());
        self.make_map()
    }

    /// Anything but a list becomes an empty one.
    pub fn make_list(&mut self) -> &mut Vec<Self> {
        if let Value::List(ref mut items) = self.value {
            return items;
        }
        self.value = Value::List(Vec::new());
        self.make_list()
    }

    /// If the key is repeated, the last value counts.
    pub fn get(&self, key: &str) -> Option<&Self> {
        self.entries().iter().rev().find(|(name, _)| name == key).map(|(_, node)| node)
    }

    /// Follows keys that are joined by dots.
    pub fn at(&self, path: &str) -> Option<&Self> {
        path.split('.').try_fold(self, Self::get)
    }

    /// The place of a key, or of its nearest parent.
    pub fn location_of(&self, path: &str) -> SourceLocation {
        let mut node = self;
        for key in path.split('.') {
            let Some(child) = node.get(key) else { break };
            node = child;
        }
        node.location.clone()
    }

    pub fn as_source(&self) -> Option<&Source> {
        if let Value::Text(source) = &self.value { Some(source) } else { None }
    }

    pub fn as_text(&self) -> Option<&str> {
        self.as_source().map(|source| source.text.as_str())
    }

    /// For a tool that gives a scalar its type by its text alone, as `helm --set` does.
    pub fn unquoted(mut self) -> Self {
        if let Value::Text(source) = &mut self.value {
            source.is_quoted = false;
        }
        self
    }

    pub fn items(&self) -> &[Self] {
        if let Value::List(items) = &self.value { items } else { &[] }
    }

    pub fn entries(&self) -> &[(String, Self)] {
        if let Value::Map(entries) = &self.value { entries } else { &[] }
    }

    pub fn children(&self) -> impl Iterator<Item = &Self> {
        self.items().iter().chain(self.entries().iter().map(|(_, node)| node))
    }

    /// An empty text counts as none.
    pub fn text(&self, path: &str) -> Option<&str> {
        self.at(path)?.as_text().filter(|text| !text.is_empty())
    }

    pub fn list(&self, path: &str) -> &[Self] {
        self.at(path).map_or(&[], Self::items)
    }

    pub fn entries_at(&self, path: &str) -> &[(String, Self)] {
        self.at(path).map_or(&[], Self::entries)
    }

    /// The items of a list. A single scalar counts as a list of one.
    pub fn one_or_list(&self, path: &str) -> &[Self] {
        self.at(path).filter(|node| node.as_text().is_some()).map_or(self.list(path), std::slice::from_ref)
    }

    /// A value that has the place of this node.
    pub fn placed<T>(&self, value: T) -> Located<T> {
        Located { value, location: self.location.clone() }
    }

    pub fn number<T: std::str::FromStr>(&self, path: &str) -> Option<T> {
        self.text(path)?.parse().ok()
    }

    pub fn flag(&self, path: &str) -> Option<bool> {
        flag(self.text(path)?)
    }

    pub fn is_on(&self, path: &str) -> bool {
        self.flag(path) == Some(true)
    }

    /// Whether a key or a scalar at any depth contains the word.
    pub fn mentions(&self, word: &str) -> bool {
        self.as_text().is_some_and(|text| text.contains(word))
            || self.entries().iter().any(|(key, _)| key.contains(word))
            || self.children().any(|child| child.mentions(word))
    }

    /// All scalars at any depth, with spaces between them.
    pub fn plain_text(&self) -> String {
        let joined = || self.children().map(Self::plain_text).collect::<Vec<_>>().join(" ");
        self.as_text().map_or_else(joined, str::to_owned)
    }

    /// As Helm merges values: mappings key by key, and anything else is replaced.
    pub fn merge(&mut self, later: Self) {
        match (&mut self.value, later.value) {
            (Value::Map(entries), Value::Map(others)) => {
                let mut positions: HashMap<String, usize> =
                    entries.iter().enumerate().map(|(index, (key, _))| (key.clone(), index)).collect();
                for (key, node) in others {
                    if let Some(index) = positions.get(&key) {
                        entries[*index].1.merge(node);
                    } else {
                        positions.insert(key.clone(), entries.len());
                        entries.push((key, node));
                    }
                }
            }
            (_, value) => *self = Self { location: later.location, value },
        }
    }

    /// With every scalar as a string.
    pub fn to_json(&self) -> serde_json::Value {
        self.json_with(|source| source.text.as_str().into())
    }

    /// With the booleans and numbers that Helm and `kubectl` would read.
    pub fn to_typed_json(&self) -> serde_json::Value {
        self.json_with(|source| {
            let text = source.text.as_str();
            let octal = text.strip_prefix('0').and_then(|digits| u64::from_str_radix(digits, 8).ok());
            match flag(text) {
                _ if source.is_quoted || text.contains('\n') => text.into(),
                Some(flag) => flag.into(),
                None => {
                    octal.map(Into::into).or(text.parse().ok()).map_or(text.into(), serde_json::Value::Number)
                }
            }
        })
    }

    fn json_with(&self, scalar: fn(&Source) -> serde_json::Value) -> serde_json::Value {
        match &self.value {
            Value::Null => serde_json::Value::Null,
            Value::Text(source) => scalar(source),
            Value::List(items) => items.iter().map(|item| item.json_with(scalar)).collect(),
            Value::Map(entries) => {
                entries.iter().map(|(key, node)| (key.clone(), node.json_with(scalar))).collect()
            }
        }
    }
}

/// Helm and Ansible read YAML 1.1, which has more words for it.
fn flag(text: &str) -> Option<bool> {
    match text.to_ascii_lowercase().as_str() {
        "true" | "yes" | "on" => Some(true),
        "false" | "no" | "off" => Some(false),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn parse(text: &str) -> Result<Vec<Node>, SourceLocation> {
        documents(&Source::whole("a.yaml".into(), text))
    }

    #[test]
    fn a_block_knows_its_first_line_and_its_indentation() {
        for (text, expected) in [
            ("a:\n  b: |\n    x\n      y\n", (3, 4, true)),
            ("a:\n  b: |- # why\n\n\n     x\n\n     y", (3, 5, true)),
            ("a:\n  b:\n    |2\n      x\n    y\n", (4, 4, true)),
            ("a:\n  b: \"x\\ny\"\n", (2, 0, false)),
            ("c: &c\n  b: |\n    x\na:\n  <<: *c\n", (3, 4, true)),
        ] {
            let documents = parse(text).unwrap();
            let block = documents[0].at("a.b").unwrap().as_source().unwrap();
            assert_eq!((block.first_line, block.indent, block.is_editable), expected, "{text}");
        }
    }

    #[test]
    fn keys_are_set_as_helm_sets_them() {
        let location = SourceLocation { file: "a.tf".into(), line: 1 };
        let mut values = Node::from_json(&serde_json::json!({ "a": { "b": 1, "c": true } }), &location);
        for key in ["a.b.d", r"a.e\.f", "g[1].h", "i[99999999]", "", "j[x]"] {
            values.set(key, Node::from_text("x", &location));
        }
        let a = serde_json::json!({ "b": { "d": "x" }, "c": "true", "e.f": "x" });
        assert_eq!(values.to_json(), serde_json::json!({ "a": a, "g": [null, { "h": "x" }] }));
    }

    #[test]
    fn aliases_that_multiply_are_refused() {
        let levels = (1..30).map(|n| format!("a{n}: &a{n} [*a{0}, *a{0}, *a{0}]\n", n - 1));
        assert!(parse(&format!("a0: &a0 x\n{}", levels.collect::<String>())).is_err());
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]
        #[test]
        fn no_text_panics(text in r"(a: |- |\||\n|  |é|&a |\*a|<<: |\[|\]|\{|\}|---){0,24}") {
            let _ = parse(&text);
        }

        #[test]
        fn no_key_panics(key in r"(a|é|\.|\\|\[|\]|0|9){0,16}") {
            let empty = Node::empty_map(&SourceLocation { file: "a.yaml".into(), line: 1 });
            empty.clone().set(&key, empty);
        }
    }
}
