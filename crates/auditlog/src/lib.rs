//! Reads audit logs of Vault and OpenBao as people have them, and sums them up as distinct requests.
//!
//! A file passes through `decompress` (compression, encoding), `lines`, `line_formats` (prefixes, container logs) and `entry`
//! (what the fields mean). `request_counter` counts the requests, with what `request_body` keeps of their parameters.
//!
//! Internal: the library is the crate `vaultquake`.

mod decompress;
mod entry;
mod error;
mod line_formats;
mod lines;
mod reader;
mod request_body;
mod request_counter;
mod summary;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;

pub use error::{Cause, LogError};
pub use reader::{check, read};
pub use summary::{DISTINCT_MAX, ITEMS_MAX, Identity, Operation, Outcome, Request, Traffic, UNKNOWN};
