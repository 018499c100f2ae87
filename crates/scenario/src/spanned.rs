//! A value with its place in a YAML file. In the JSON Schema it looks like the value alone.
//!
//! `serde_saphyr::Spanned` has no schema, and it also accepts input without places, for which it compiles the
//! reader of each raw type several times. This type asks the parser for the place in the same way.

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::{self, Deserializer, IgnoredAny, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserialize, Serialize, Serializer};
use serde_saphyr::Location;
use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Spanned<T> {
    pub value: T,
    /// For an alias this is the place of the alias, not of its anchor.
    pub referenced: Location,
}

impl<T> Spanned<T> {
    pub fn new(value: T, referenced: Location) -> Self {
        Self { value, referenced }
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Spanned<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // For this name the parser wraps the value in a mapping that also has its place.
        deserializer.deserialize_newtype_struct("__yaml_spanned", SpannedVisitor(PhantomData))
    }
}

struct SpannedVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for SpannedVisitor<T> {
    type Value = Spanned<T>;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("a value with its place")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut wrapper: A) -> Result<Spanned<T>, A::Error> {
        skip_to(&mut wrapper, "value")?;
        let value = wrapper.next_value()?;
        skip_to(&mut wrapper, "referenced")?;
        Ok(Spanned::new(value, wrapper.next_value()?))
    }

    /// A text that is read a second time has no place.
    fn visit_str<E: de::Error>(self, text: &str) -> Result<Spanned<T>, E> {
        Ok(Spanned::new(T::deserialize(text.into_deserializer())?, Location::UNKNOWN))
    }
}

fn skip_to<'de, A: MapAccess<'de>>(map: &mut A, key: &'static str) -> Result<(), A::Error> {
    while map.next_key::<String>()?.ok_or_else(|| de::Error::missing_field(key))? != key {
        map.next_value::<IgnoredAny>()?;
    }
    Ok(())
}

/// The schema shows a default only if its type can be serialised.
impl<T: Serialize> Serialize for Spanned<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.value.serialize(serializer)
    }
}

impl<T: JsonSchema> JsonSchema for Spanned<T> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        format!("spanned-{}", T::schema_id()).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        generator.subschema_for::<T>()
    }
}

/// Where a key that may be missing stands, whatever its type.
pub(crate) fn location<T>(key: &Option<Spanned<T>>) -> Option<Spanned<()>> {
    key.as_ref().map(|key| Spanned::new((), key.referenced))
}
