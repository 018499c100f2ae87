//! Searches bytes for the secrets of a run, in every usual encoding. Reads what it is given and knows nothing
//! of clusters, journals or verdicts.
//!
//! One pass looks for all encodings of all secrets (Aho-Corasick). Files are read in blocks that overlap by
//! the longest encoding, so no match is lost between two blocks.
//!
//! The same pass looks for control words: text that is not secret and must be in the file. A search that does
//! not find them proves nothing. It also counts whatever has the form of a token.
//!
//! [`Mask`] replaces secrets instead of reporting them.

mod encodings;
mod mask;
mod search;
mod secret_forms;
mod secrets;
mod token_form;

pub use encodings::{Encoding, spellings};
pub use mask::{Mask, Masker};
pub use search::{Found, Hit, Search};
pub use secrets::{RunSecrets, Secret};
