//! Lines of the form `key = value`, as PostgreSQL and Patroni write them.

use crate::intake::{Located, Source};

/// In the order of the text.
pub(super) struct Options<'s>(pub Vec<(&'s str, Located<&'s str>)>);

impl<'s> Options<'s> {
    pub fn from_source(source: &'s Source) -> Self {
        let read = |(index, line): (usize, &'s str)| {
            let line = line.trim_start();
            let (key, rest) = line.split_at(line.find(['=', ':', ' ', '\t'])?);
            let key = key.trim_matches('"');
            let rest = rest.trim_start().strip_prefix(['=', ':']).unwrap_or(rest).trim_start();
            let value = match rest.chars().next().filter(|c| matches!(c, '"' | '\'')) {
                Some(quote) => rest[1..].split(quote).next()?,
                None => rest.split('#').next()?.trim().trim_end_matches(','),
            };
            let is_key = !key.is_empty() && key.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
            if is_key { Some((key, Located { value, location: source.location(index + 1) })) } else { None }
        };
        Self(source.text.lines().enumerate().filter_map(read).collect())
    }

    /// If the key is repeated, the last value counts.
    pub fn get(&self, key: &str) -> Option<&Located<&'s str>> {
        self.all(key).last()
    }

    pub fn all(&self, key: &str) -> impl Iterator<Item = &Located<&'s str>> {
        self.0.iter().filter(move |(name, _)| *name == key).map(|(_, value)| value)
    }

    pub fn text(&self, key: &str) -> Option<&'s str> {
        self.get(key).map(|option| option.value)
    }
}
