//! A server program that is ready to start, and where it came from.

use super::{OFFICIAL, Pin, Product, platform};
use std::fmt;
use std::path::PathBuf;

/// A program that can run as a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerBinary {
    pub product: Product,
    /// For example `2.7.2`. The user's own binary reports its version itself. All others are checked by their
    /// hash.
    pub version: String,
    /// Absolute.
    pub path: PathBuf,
    /// The SHA-256 of the file as it is now, as 64 lower-case hexadecimal digits.
    pub sha256: String,
    pub origin: Origin,
}

impl ServerBinary {
    /// Whether this is the official build of this version for this machine, according to its hash.
    pub fn is_official(&self) -> bool {
        // Only programs from HashiCorp's own list of hashes get into the cache as Vault.
        if self.product == Product::Vault && matches!(self.origin, Origin::Cache | Origin::Installed) {
            return true;
        }
        let platform = platform();
        let same = |pin: &Pin| (pin.product, pin.version) == (self.product, self.version.as_str());
        OFFICIAL.iter().any(|pin| same(pin) && pin.platform == platform && pin.sha256 == self.sha256)
    }

    /// The former name of [`ServerBinary::is_official`].
    #[deprecated = "use `is_official`"]
    pub fn is_pinned(&self) -> bool {
        self.is_official()
    }
}

/// Where the binary comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    ExplicitPath,
    /// Found in the folders of PATH.
    Path,
    /// In the cache, or installed with a release of Vaultquake.
    Cache,
    /// Downloaded just now.
    Installed,
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Origin::ExplicitPath => "given by its path",
            Origin::Path => "found on PATH",
            Origin::Cache => "in the cache",
            Origin::Installed => "downloaded now",
        })
    }
}
