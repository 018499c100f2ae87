//! Reads the files of a Raft node without its server and without a key: the data in `vault.db`, and the log
//! in `raft.db`.
//!
//! Both are bbolt databases. bbolt maps its file into memory and trusts its contents, so a damaged file
//! crashes it. This reader checks every offset, and holds one page for each level of the tree.

mod compare;
mod encoding;
mod files;
pub mod testing;
#[cfg(test)]
mod tests;

pub use compare::compare;
pub(crate) use files::{DATA_FILE, LOG_FILE, Located, digest, find_in_data, find_in_log};
