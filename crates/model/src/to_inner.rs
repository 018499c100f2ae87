//! Lets a released method take both a type and its twin in the library, which saves wrapping all other methods of its struct.

use crate::{AttachFile, Scenario, ServerTuning};
use std::ops::Deref;
use std::path::PathBuf;

pub trait ToInner<T>: Sync {
    fn to_inner(&self) -> T;
}

impl<T, Pointer: Deref<Target: ToInner<T>> + Sync> ToInner<T> for Pointer {
    fn to_inner(&self) -> T {
        (**self).to_inner()
    }
}

impl ToInner<Self> for AttachFile {
    fn to_inner(&self) -> Self {
        self.clone()
    }
}

impl ToInner<Self> for Scenario {
    fn to_inner(&self) -> Self {
        self.clone()
    }
}

/// The same for the one method that also returns the type that it took.
pub trait Tuning {
    fn for_copy(self, plugins: Option<PathBuf>) -> Self;
}

impl Tuning for ServerTuning {
    fn for_copy(self, plugins: Option<PathBuf>) -> Self {
        Self { takes_a_copy: true, plugins, ..self }
    }
}
