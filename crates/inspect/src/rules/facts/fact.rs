//! A value together with how it is known.

use crate::rules::{Located, SourceLocation};

#[derive(Clone, Debug, Default, PartialEq)]
pub enum Fact<T> {
    /// The user says so, in `vaultquake.yaml`.
    Stated(T, SourceLocation),
    /// A chain of references leads from what deploys the server to this place.
    Read(T, SourceLocation),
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
        if !self.is_known() {
            return None;
        }
        self.value()
    }

    pub fn is_known(&self) -> bool {
        self.location().is_some()
    }

    pub fn location(&self) -> Option<&SourceLocation> {
        match self {
            Self::Stated(_, location) | Self::Read(_, location) => Some(location),
            Self::Guessed(..) | Self::Unknown => None,
        }
    }

    pub fn map<U>(self, change: impl FnOnce(T) -> U) -> Fact<U> {
        match self {
            Self::Stated(value, location) => Fact::Stated(change(value), location),
            Self::Read(value, location) => Fact::Read(change(value), location),
            Self::Guessed(value, reason) => Fact::Guessed(change(value), reason),
            Self::Unknown => Fact::Unknown,
        }
    }

    /// The one that is better known. Of two that are known equally well, it is this one.
    pub fn or(self, other: Self) -> Self {
        if other.strength() > self.strength() { other } else { self }
    }

    /// Turns what was read into a guess.
    pub fn made_uncertain(self, reason: &str) -> Self {
        match self {
            Self::Read(value, location) => Self::Guessed(value, format!("{location} says so, but {reason}")),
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

impl<T> From<Option<Located<T>>> for Fact<T> {
    fn from(read: Option<Located<T>>) -> Self {
        read.map_or(Self::Unknown, |Located { value, location }| Self::Read(value, location))
    }
}
