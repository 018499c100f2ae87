//! Reads the text that users give Vaultquake: keys, tokens and paths, in the formats in which people save
//! them. Error messages say what is wrong and never quote a possible secret. Queries no server.

mod decode;
mod hcl;
mod home;
mod key_encoding;
mod kind;
mod lines;
mod token;
mod unseal_keys;

pub use decode::{NotText, decode};
pub use hcl::{Hcl, HclError};
pub use home::{NoHome, at_home};
pub use kind::{Kind, is_token, kind_of};
pub use lines::{InputError, read_bytes, read_text, shown};
pub use token::{read_password, read_token};
pub use unseal_keys::{read_unseal_keys, read_unseal_or_recovery_keys};
