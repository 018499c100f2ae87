//! The licence of an Enterprise server. It is taken from the user's environment and passed on to the nodes,
//! and never written to a file.

use std::env;
use std::path::PathBuf;

/// The licence, in one of the two forms that the server reads from its environment.
pub enum Licence {
    Text(String),
    /// An absolute path, because nodes run in folders of their own.
    File(PathBuf),
}

impl Licence {
    pub const TEXT: &str = "VAULT_LICENSE";
    pub const FILE: &str = "VAULT_LICENSE_PATH";
}

/// The licence in our own environment, if there is one.
pub fn licence() -> Option<Licence> {
    let text = env::var(Licence::TEXT).ok().filter(|text| !text.is_empty()).map(Licence::Text);
    text.or_else(|| {
        let path = env::var_os(Licence::FILE).filter(|path| !path.is_empty())?;
        std::path::absolute(path).ok().map(Licence::File)
    })
}
