//! Reads keys and scalars for several raw types. A key that none of them has is refused at its place in the
//! file.

use serde::de::value::Error as PlainError;
use serde::de::{self, DeserializeOwned, DeserializeSeed, Deserializer, Visitor};
use serde::forward_to_deserialize_any;
use std::fmt;

/// Reads a key that must be one of these.
pub(crate) struct OneOf(pub &'static [&'static str]);

impl<'de> DeserializeSeed<'de> for OneOf {
    type Value = &'static str;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<&'static str, D::Error> {
        deserializer.deserialize_identifier(self)
    }
}

impl Visitor<'_> for OneOf {
    type Value = &'static str;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("a key")
    }

    fn visit_str<E: de::Error>(self, key: &str) -> Result<&'static str, E> {
        let known = self.0.iter().copied().find(|known| *known == key);
        known.ok_or_else(|| E::unknown_field(key, self.0))
    }
}

/// The keys of a struct, as its derived code tells them to a deserializer.
pub(crate) fn keys_of<T: DeserializeOwned>() -> &'static [&'static str] {
    struct KeyRecorder<'k>(&'k mut &'static [&'static str]);

    impl<'de> Deserializer<'de> for KeyRecorder<'_> {
        type Error = PlainError;

        fn deserialize_any<V: Visitor<'de>>(self, _visitor: V) -> Result<V::Value, PlainError> {
            Err(de::Error::custom("only structs have keys"))
        }

        fn deserialize_struct<V: Visitor<'de>>(
            self,
            _name: &'static str,
            keys: &'static [&'static str],
            _visitor: V,
        ) -> Result<V::Value, PlainError> {
            *self.0 = keys;
            Err(de::Error::custom("the keys are known now"))
        }

        forward_to_deserialize_any! {
            bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit
            unit_struct newtype_struct seq tuple tuple_struct map enum identifier ignored_any
        }
    }

    let mut keys: &'static [&'static str] = &[];
    // The error only ends the reading.
    let _ = T::deserialize(KeyRecorder(&mut keys));
    keys
}

/// Defines methods of a visitor that pass their value on to its `visit_str`.
macro_rules! visit_as_text {
    ($($method:ident($scalar:ty)),+) => {
        $(fn $method<E: serde::de::Error>(self, value: $scalar) -> Result<Self::Value, E> {
            self.visit_str(&value.to_string())
        })+
    };
}
pub(crate) use visit_as_text;
