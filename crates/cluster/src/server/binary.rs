//! A server program that is ready to start, and where it came from.

use super::source::{Record, Source};
use super::{OFFICIAL, Pin, Product, bundled, platform};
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
        matches!(self.source(), Some(Source::Release { .. })) || self.has_pinned_hash()
    }

    /// A sentence for the terminal and for reports, which says where the binary came from.
    pub fn provenance(&self) -> String {
        let Self { product, version, path, sha256, origin } = self;
        let package = product.package().unwrap_or_default();
        let history = match self.source() {
            Some(Source::Release { host, is_signed }) => {
                let signed = if is_signed { "signed " } else { "" };
                format!("was downloaded from {host} and verified against the {signed}checksums there")
            }
            Some(Source::Package) if !self.has_pinned_hash() => {
                format!("is from the unofficial Python package {package} and is unverified: SHA-256 {sha256}")
            }
            None if !self.has_pinned_hash() => {
                return format!(
                    "the server binary is {} ({origin}), SHA-256 {sha256}, not known to be the official \
                     {product} {version}",
                    path.display()
                );
            }
            _ if bundled::find(*product, version).as_ref() == Some(path) => {
                "came with this release of Vaultquake and has the pinned SHA-256".to_owned()
            }
            _ if self.is_downloaded() => {
                format!("is from the unofficial Python package {package} and has the pinned SHA-256")
            }
            _ => format!("is {} ({origin}) and has the pinned SHA-256", path.display()),
        };
        format!("the binary of {product} {version} {history}")
    }

    fn is_downloaded(&self) -> bool {
        matches!(self.origin, Origin::Cache | Origin::Installed)
    }

    fn source(&self) -> Option<Source> {
        let record = Record::read(self.product, &self.path)?;
        (self.is_downloaded() && record.sha256 == self.sha256).then_some(record.source)
    }

    fn has_pinned_hash(&self) -> bool {
        let platform = platform();
        let same = |pin: &Pin| (pin.product, pin.version) == (self.product, self.version.as_str());
        OFFICIAL.iter().any(|pin| same(pin) && pin.platform == platform && pin.sha256 == self.sha256)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_users_own_binary_is_official_only_with_the_pinned_hash() {
        let platform = platform();
        let pin = OFFICIAL.iter().find(|pin| pin.platform == platform).expect("a supported platform");
        let pinned = ServerBinary {
            product: pin.product,
            version: pin.version.to_owned(),
            path: "/usr/bin/bao".into(),
            sha256: pin.sha256.to_owned(),
            origin: Origin::Path,
        };
        assert!(pinned.is_official());
        assert!(pinned.provenance().ends_with("is /usr/bin/bao (found on PATH) and has the pinned SHA-256"));
        let other_hash = ServerBinary { sha256: "0".repeat(64), ..pinned.clone() };
        for own in [other_hash, ServerBinary { version: "9.9.9".into(), ..pinned }] {
            let said = own.provenance();
            assert!(!own.is_official() && said.contains("not known to be the official"), "{said}");
        }
    }
}
