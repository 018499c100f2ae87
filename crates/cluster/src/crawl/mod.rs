//! Everything that can be read through a server's API without changing anything.
//!
//! * What can be read is found in the server's own description of its API (OpenAPI) and in its lists.
//! * One table (`volatile_fields`) holds what may differ between two responses, and what is skipped because
//!   the request would change something. Each entry has a reason.

mod url_escape;
mod volatile_fields;
mod walk;

pub use url_escape::escaped;
pub use volatile_fields::without;
pub use walk::{Scope, Walked, walk, walk_within, writable};
