//! The names of an enum's variants, written once.

/// Inside the `impl` of an enum, declares `ALL` in the given order, and `name`. A missing variant does not
/// compile.
macro_rules! names {
    ($(#[$doc:meta])* $($variant:ident = $name:literal),+ $(,)?) => {
        pub const ALL: [Self; [$($name),+].len()] = [$(Self::$variant),+];

        $(#[$doc])*
        pub fn name(self) -> &'static str {
            match self {
                $(Self::$variant => $name,)+
            }
        }
    };
}

pub(crate) use names;
