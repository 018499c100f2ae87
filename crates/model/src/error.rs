//! The error of a function whose callers only report it. Where a caller has to tell errors apart, they are an
//! enum.
//!
//! Unlike `anyhow`, it prints its causes with plain `{}`. Errors end in journals and reports, where a
//! forgotten `{:#}` would lose the cause unnoticed.

use std::error::Error as StdError;
use std::fmt::{self, Debug, Display};

type Boxed = Box<dyn StdError + Send + Sync>;

pub type Result<T, E = Error> = std::result::Result<T, E>;

/// Any error, or a message. `?` converts both.
pub struct Error(Boxed);

impl Error {
    /// The first error of this type in the chain of causes.
    pub fn find<E: StdError + 'static>(&self) -> Option<&E> {
        let outermost: &dyn StdError = &*self.0;
        std::iter::successors(Some(outermost), |&error| error.source()).find_map(|error| error.downcast_ref())
    }

    /// Prints as "CONTEXT: CAUSE".
    pub fn context(self, context: impl Display) -> Self {
        self.explain(|cause| format!("{context}: {cause}"))
    }

    /// Gives the error a message of any other form, such as "PLACE: CAUSE; WAY OUT".
    pub fn explain(self, message: impl FnOnce(&Self) -> String) -> Self {
        Explained { message: message(&self), source: self.0 }.into()
    }
}

#[derive(Debug, thiserror::Error)]
#[error("{message}")]
struct Explained {
    message: String,
    source: Boxed,
}

impl<E: Into<Boxed>> From<E> for Error {
    fn from(error: E) -> Self {
        Self(error.into())
    }
}

/// For journals and reports, which store the message.
impl From<Error> for String {
    fn from(error: Error) -> Self {
        error.to_string()
    }
}

/// Lets it be the `#[source]` of another error.
impl std::ops::Deref for Error {
    type Target = dyn StdError + Send + Sync;

    fn deref(&self) -> &Self::Target {
        &*self.0
    }
}

impl Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Display::fmt(&self.0, f)
    }
}

impl Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Display::fmt(&self.0, f)
    }
}

/// [`Error::context`] and [`Error::explain`] for results.
pub trait Context<T>: Sized {
    fn explain(self, message: impl FnOnce(&Error) -> String) -> Result<T>;

    fn context(self, context: &str) -> Result<T> {
        self.explain(|cause| format!("{context}: {cause}"))
    }
}

impl<T, E: Into<Error>> Context<T> for Result<T, E> {
    fn explain(self, message: impl FnOnce(&Error) -> String) -> Result<T> {
        match self {
            Ok(value) => Ok(value),
            Err(error) => Err(error.into().explain(message)),
        }
    }
}

/// Returns an error that has no cause. It takes the arguments of `format!`.
#[macro_export]
macro_rules! bail {
    ($($message:tt)*) => {
        return Err(format!($($message)*).into())
    };
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io;

    #[test]
    fn the_cause_is_printed_and_keeps_its_type() {
        let read: io::Result<()> = Err(io::Error::new(io::ErrorKind::NotFound, "no such file"));
        let error =
            read.context("cannot read keys").explain(|error| format!("{error}; check --keys")).unwrap_err();
        assert_eq!(error.to_string(), "cannot read keys: no such file; check --keys");
        assert_eq!(error.find::<io::Error>().map(io::Error::kind), Some(io::ErrorKind::NotFound));
    }
}
