//! What is kept of a request's data: its keys and its shape, and of its strings only those that are no
//! secret.

use crate::traffic_summary::{ITEMS_MAX, UNKNOWN};
use serde::de::{DeserializeSeed, Deserializer, Error, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::value::RawValue;
use serde_json::{Map, Value};
use std::collections::{BTreeSet, HashMap, HashSet};
use std::fmt;

/// The memory that the data of one request may take.
const DATA_MAX: usize = 256 << 10;
/// Longer arrays are batches, whose length and order say nothing about the kind of request.
const SHORT_ARRAY: usize = 8;
/// The smallest node of the tree in a `Map`.
const OBJECT_SIZE: usize = 640;

pub(crate) struct Keeper<'a> {
    known: &'a HashMap<String, String>,
    names: HashSet<&'a str>,
    pub hashes: u64,
    pub hashes_recognised: u64,
    /// The length of the longest array in the data that was kept last.
    pub longest_array: usize,
    size: usize,
}

impl<'a> Keeper<'a> {
    pub fn new(known: &'a HashMap<String, String>) -> Self {
        let names = known.values().map(String::as_str).collect();
        Keeper { known, names, hashes: 0, hashes_recognised: 0, longest_array: 0, size: 0 }
    }

    /// The data and the memory that it takes, or none if it is too large or too deep.
    pub fn keep(&mut self, data: Option<&RawValue>, query: &str) -> Option<(Value, usize)> {
        self.longest_array = 0;
        let Some(data) = data else { return Some((Value::Null, 0)) };
        self.size = 0;
        let mut data = (&mut *self).deserialize(data).ok()?;
        for (key, clear) in query.split('&').filter_map(|pair| pair.split_once('=')) {
            if let Some(value) =
                data.get_mut(key).filter(|value| **value == UNKNOWN && self.is_harmless(clear))
            {
                *value = clear.into();
                self.size += clear.len();
                self.hashes_recognised = self.hashes.min(self.hashes_recognised + 1);
            }
        }
        Some(if data.as_object().is_some_and(Map::is_empty) { (Value::Null, 0) } else { (data, self.size) })
    }

    fn is_harmless(&self, clear: &str) -> bool {
        matches!(clear, "" | "true" | "false")
            || is_number(clear)
            || is_duration(clear)
            || self.names.contains(clear)
    }

    fn charge<E: Error>(&mut self, size: usize) -> Result<(), E> {
        self.size += size;
        if self.size > DATA_MAX { Err(E::custom("too large")) } else { Ok(()) }
    }
}

/// Five digits hold a day in seconds, but no one-time password.
fn is_number(text: &str) -> bool {
    let digits = text.strip_prefix('-').unwrap_or(text);
    (1..=5).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit())
}

/// Such as `90s`, `500ms` and `1h30m0s`.
fn is_duration(text: &str) -> bool {
    let rest = ["d", "h", "m", "s", "ms"].iter().fold(text, |rest, unit| match rest.split_once(unit) {
        Some((number, rest)) if is_number(number) && !rest.starts_with('s') => rest,
        _ => rest,
    });
    rest.is_empty()
}

impl<'de> DeserializeSeed<'de> for &mut Keeper<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<Value, D::Error> {
        self.charge(2 * size_of::<Value>())?;
        json.deserialize_any(self)
    }
}

/// Builds only what is kept. A whole `Value` of a long line would take a hundred times its length.
impl<'de> Visitor<'de> for &mut Keeper<'_> {
    type Value = Value;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("JSON")
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_bool<E>(self, value: bool) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_i64<E>(self, value: i64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_u64<E>(self, value: u64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_f64<E>(self, value: f64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Value, E> {
        let kept = if text.starts_with("hmac-sha256:") {
            let name = self.known.get(text);
            self.hashes += 1;
            self.hashes_recognised += u64::from(name.is_some());
            name.map_or(UNKNOWN, String::as_str)
        } else if self.is_harmless(text) {
            text
        } else {
            UNKNOWN
        };
        self.charge(kept.len())?;
        Ok(kept.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Value, A::Error> {
        let mut kept = Vec::new();
        while let Some(item) = items.next_element_seed(&mut *self)? {
            kept.push(item);
            if kept.len() == ITEMS_MAX {
                let mut length = ITEMS_MAX;
                while items.next_element::<IgnoredAny>()?.is_some() {
                    length += 1;
                }
                self.longest_array = self.longest_array.max(length);
                break;
            }
        }
        Ok(kept.into())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Value, A::Error> {
        self.charge(OBJECT_SIZE)?;
        let mut kept = Map::new();
        while let Some(key) = fields.next_key::<String>()? {
            self.charge(size_of::<String>() + key.len())?;
            kept.insert(key, fields.next_value_seed(&mut *self)?);
        }
        kept.sort_keys();
        Ok(kept.into())
    }
}

/// Appends a string and its end, which is a byte that UTF-8 does not have.
pub(crate) fn push_text(key: &mut Vec<u8>, text: &str) {
    key.extend_from_slice(text.as_bytes());
    key.push(0xff);
}

/// Appends bytes that are equal for data that does not make requests distinct.
pub(crate) fn push_shape(key: &mut Vec<u8>, data: &Value) {
    match data {
        Value::Null => key.push(b'n'),
        Value::Bool(value) => key.push(u8::from(*value)),
        Value::Number(_) => key.push(b'#'),
        Value::String(text) if is_number(text) => key.push(b'#'),
        Value::String(text) => {
            key.push(b'"');
            push_text(key, text);
        }
        Value::Array(items) if items.len() <= SHORT_ARRAY => {
            key.push(b'[');
            items.iter().for_each(|item| push_shape(key, item));
            key.push(b']');
        }
        Value::Array(items) => {
            let shape = |item| {
                let mut shape = Vec::new();
                push_shape(&mut shape, item);
                shape
            };
            key.push(b'(');
            key.extend(items.iter().map(shape).collect::<BTreeSet<_>>().into_iter().flatten());
            key.push(b')');
        }
        Value::Object(fields) => {
            key.push(b'{');
            for (name, value) in fields {
                push_shape(key, value);
                push_text(key, name);
            }
            key.push(b'}');
        }
    }
}
