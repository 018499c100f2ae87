//! Reads YAML without interpreting its scalars.

use serde::de::{
    self, Deserialize, DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor,
};
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::fmt;

/// Where a document has lists and mappings. As a seed, it reads that document with text in all other places.
pub(super) enum Shape {
    Scalar,
    List(Vec<Shape>),
    Mapping(BTreeMap<String, Shape>),
    /// No value, `null` or `~`. It stays null.
    Nothing,
}

impl<'de> Deserialize<'de> for Shape {
    fn deserialize<D: Deserializer<'de>>(reader: D) -> Result<Self, D::Error> {
        reader.deserialize_any(ShapeVisitor)
    }
}

struct ShapeVisitor;

macro_rules! scalars {
    ($($method:ident($type:ty)),*) => {
        $(fn $method<E>(self, _: $type) -> Result<Shape, E> {
            Ok(Shape::Scalar)
        })*
    };
}

impl<'de> Visitor<'de> for ShapeVisitor {
    type Value = Shape;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value")
    }

    scalars!(visit_bool(bool), visit_i64(i64), visit_u64(u64), visit_f64(f64), visit_str(&str));

    fn visit_unit<E>(self) -> Result<Shape, E> {
        Ok(Shape::Nothing)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Shape, A::Error> {
        let mut shapes = Vec::new();
        while let Some(shape) = items.next_element()? {
            shapes.push(shape);
        }
        Ok(Shape::List(shapes))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Shape, A::Error> {
        let mut shapes = BTreeMap::new();
        while let Some((key, shape)) = entries.next_entry()? {
            shapes.insert(key, shape);
        }
        Ok(Shape::Mapping(shapes))
    }
}

impl<'de> DeserializeSeed<'de> for &Shape {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, reader: D) -> Result<Value, D::Error> {
        match self {
            Shape::Scalar => String::deserialize(reader).map(Value::String),
            Shape::List(_) => reader.deserialize_seq(self),
            Shape::Mapping(_) => reader.deserialize_map(self),
            Shape::Nothing => IgnoredAny::deserialize(reader).map(|_| Value::Null),
        }
    }
}

impl<'de> Visitor<'de> for &Shape {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("what the first pass has found")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Value, A::Error> {
        let Shape::List(shapes) = self else { return Err(de::Error::custom("unexpected list")) };
        let mut values = Vec::new();
        for shape in shapes {
            values.extend(items.next_element_seed(shape)?);
        }
        Ok(Value::Array(values))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Value, A::Error> {
        let Shape::Mapping(shapes) = self else { return Err(de::Error::custom("unexpected mapping")) };
        let mut values = Map::new();
        while let Some(key) = entries.next_key::<String>()? {
            let shape = shapes.get(&key).ok_or_else(|| de::Error::custom("unexpected key"))?;
            values.insert(key, entries.next_value_seed(shape)?);
        }
        Ok(Value::Object(values))
    }
}
