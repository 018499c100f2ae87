//! A value together with how it is known.

use crate::{Place, Placed};

#[derive(Clone, Debug, Default, PartialEq)]
pub enum Fact<T> {
    /// The user says so, in `vaultquake.yaml`.
    Stated(T, Place),
    /// A chain of references leads from what deploys the server to this place.
    Read(T, Place),
    /// With the reason, as a clause that can follow "because".
    Guessed(T, String),
    #[default]
    Unknown,
}

impl<T> Fact<T> {
    pub fn guessed(value: T, reason: impl Into<String>) -> Self {
        Self::Guessed(value, reason.into())
    }

    /// The value, even if it is a guess.
    pub fn value(&self) -> Option<&T> {
        match self {
            Self::Stated(value, _) | Self::Read(value, _) | Self::Guessed(value, _) => Some(value),
            Self::Unknown => None,
        }
    }

    /// The value, if a verdict may rest on it.
    pub fn known(&self) -> Option<&T> {
        self.value().filter(|_| self.is_known())
    }

    pub fn is_known(&self) -> bool {
        self.place().is_some()
    }

    pub fn place(&self) -> Option<&Place> {
        match self {
            Self::Stated(_, place) | Self::Read(_, place) => Some(place),
            Self::Guessed(..) | Self::Unknown => None,
        }
    }

    pub fn map<U>(self, change: impl FnOnce(T) -> U) -> Fact<U> {
        match self {
            Self::Stated(value, place) => Fact::Stated(change(value), place),
            Self::Read(value, place) => Fact::Read(change(value), place),
            Self::Guessed(value, reason) => Fact::Guessed(change(value), reason),
            Self::Unknown => Fact::Unknown,
        }
    }

    /// The one that is better known. Of two that are known equally well, it is this one.
    pub fn or(self, other: Self) -> Self {
        if other.strength() > self.strength() { other } else { self }
    }

    /// Turns what was read into a guess.
    pub fn doubted(self, reason: &str) -> Self {
        match self {
            Self::Read(value, place) => Self::Guessed(value, format!("{place} says so, but {reason}")),
            other => other,
        }
    }

    fn strength(&self) -> u8 {
        match self {
            Self::Stated(..) => 3,
            Self::Read(..) => 2,
            Self::Guessed(..) => 1,
            Self::Unknown => 0,
        }
    }
}

impl<T> From<Option<Placed<T>>> for Fact<T> {
    fn from(read: Option<Placed<T>>) -> Self {
        read.map_or(Self::Unknown, |Placed { value, place }| Self::Read(value, place))
    }
}
