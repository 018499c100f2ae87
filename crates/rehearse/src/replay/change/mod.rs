//! Accounts for a change, entry by entry.
//!
//! `store` sorts the touched entries into the objects that operators know, and reads both sides of each.
//! `impacts` makes an edit of each object: it is undecided unless a rule or `logged_use` shows more. `causes`
//! finds the edit behind a response that differs. Then `grants` and `losses` tell which of those responses
//! matter.

mod additions;
mod causes;
mod evidence;
mod grants;
mod impacts;
#[cfg(test)]
mod impacts_tests;
mod logged_use;
mod losses;
mod object;
mod settings;
mod store;

pub use causes::Causes;
pub use logged_use::LoggedUse;
pub use losses::Unproven;
pub use store::{Change, TouchedEntry, TouchedStore};
