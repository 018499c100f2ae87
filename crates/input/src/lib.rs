//! Reads the text that users give Vaultquake: keys, tokens, paths and configurations, in the formats in
//! which people save them. Error messages say what is wrong and never quote a possible secret. Queries no
//! server.
//!
//! Internal: the library is the crate `vaultquake`.

pub mod client_path;
pub mod configcheck;
mod expand_tilde;
mod guess_content;
mod hcl;
mod key_encoding;
mod read_small_file;
mod server_config_files;
pub mod shell;
mod stanza;
mod text_encoding;
mod token_file;
mod unseal_keys;
pub mod yaml;

pub use expand_tilde::{NoHome, at_home};
pub use guess_content::{Kind, is_token, kind_of};
pub use hcl::{Attribute, Form, Hcl, HclError};
pub use read_small_file::{InputError, read_bytes, read_text, shown};
pub use server_config_files::{ConfigFile, ConfigText, read_server_config, read_server_config_texts};
pub use shell::UNKNOWN;
pub use stanza::{Block, how_to_write_type, typed_stanzas};
pub use text_encoding::{NotText, decode};
pub use token_file::{read_password, read_token};
pub use unseal_keys::{read_unseal_keys, read_unseal_or_recovery_keys};
pub use yaml::line_and_message;
