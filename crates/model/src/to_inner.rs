//! Lets a released method take both a type and its twin in the library, which saves wrapping all other methods of its struct.

use crate::{AttachFile, Scenario};
use std::ops::Deref;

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
