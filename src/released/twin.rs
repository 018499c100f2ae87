//! The conversion between a released type and the type that the program uses.

pub(crate) trait Twin {
    type Inner;
    fn inner(&self) -> Self::Inner;
    fn from_inner(inner: &Self::Inner) -> Self;
}

/// Carries the fields that the released struct lacks, so that a value loses nothing on its way through a
/// caller.
pub(crate) trait NewerFields: Twin {
    fn pack(&mut self, inner: &Self::Inner);
    fn unpack(&self, inner: &mut Self::Inner);
}

pub(crate) fn released<T: Twin>(inner: T::Inner) -> T {
    T::from_inner(&inner)
}

pub(crate) fn all_inner<T: Twin>(all: &[T]) -> Vec<T::Inner> {
    all.iter().map(T::inner).collect()
}

impl<T: Twin> Twin for Vec<T> {
    type Inner = Vec<T::Inner>;

    fn inner(&self) -> Self::Inner {
        all_inner(self)
    }

    fn from_inner(inner: &Self::Inner) -> Self {
        inner.iter().map(T::from_inner).collect()
    }
}

/// Declares a released struct. The fields before the first `;` have the same type inside, those after it are
/// twins, and those after a second `;` exist only here. `inner { … }` completes the inner struct, and
/// `by NewerFields` carries its other fields.
macro_rules! twin {
    ($($(#[$meta:meta])* $name:ident = $inner:ty {
        $($same:ident: $same_type:ty),*; $($twin:ident: $twin_type:ty),* $(; $own:ident: $own_type:ty)?
    } $(inner { $($rest:tt)* })? $(by $carrier:ident)?;)*) => {$(
        #[doc = concat!("The fields are described at [`", stringify!($inner), "`].")]
        $(#[$meta])*
        pub struct $name {
            $(pub $same: $same_type,)* $(pub $twin: $twin_type,)* $(pub $own: $own_type,)?
        }

        #[allow(unused_mut, clippy::needless_update, clippy::let_and_return)]
        impl Twin for $name {
            type Inner = $inner;

            fn inner(&self) -> $inner {
                let mut inner = Self::Inner { $($same: self.$same.clone(),)* $($twin: self.$twin.inner(),)* $($($rest)*)? };
                $($carrier::unpack(self, &mut inner);)?
                inner
            }

            fn from_inner(inner: &$inner) -> Self {
                let mut twin = Self {
                    $($same: inner.$same.clone(),)* $($twin: Twin::from_inner(&inner.$twin),)* $($own: Default::default(),)?
                };
                $($carrier::pack(&mut twin, inner);)?
                twin
            }
        }
    )*};
}

/// Gives twins the file format of their inner types.
macro_rules! serde_as_inner {
    ($($name:ty),*) => {$(
        impl serde::Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serde::Serialize::serialize(&self.inner(), serializer)
            }
        }

        impl<'de> serde::Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                serde::Deserialize::deserialize(deserializer).map(released)
            }
        }
    )*};
}

/// Methods that `self.inner()` has with the same name and types.
macro_rules! forward {
    (async: $($name:ident($($argument:ident: $type:ty),*) -> $result:ty;)*) => {$(
        pub async fn $name(&self, $($argument: $type),*) -> $result {
            self.inner().$name($($argument),*).await
        }
    )*};
    ($($name:ident($($argument:ident: $type:ty),*) -> $result:ty;)*) => {$(
        pub fn $name(&self, $($argument: $type),*) -> $result {
            self.inner().$name($($argument),*)
        }
    )*};
}

pub(crate) use {forward, serde_as_inner, twin};
