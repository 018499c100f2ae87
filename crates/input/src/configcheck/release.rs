//! The server that a configuration is checked for, and the releases on which the rules were tried.

use crate::configcheck::finding::Finding;
use std::fmt;
use vaultquake_model::{Product, Version, enterprise_edition};

/// The oldest first.
const VAULT_TRIED: [Version; 3] =
    [Version::new([1, 19, 0]), Version::new([1, 21, 4]), Version::new([2, 0, 1])];
const OPENBAO_TRIED: [Version; 2] = [Version::new([2, 6, 2]), Version::new([2, 7, 2])];
/// The newest patch release that is known of each series. Vault Enterprise has these, and later ones. The
/// last is the newest release that our tables cover. Before you add one, bring `options.rs` up to it.
const VAULT_PATCHES: [[u64; 3]; 12] = [
    [1, 13, 13],
    [1, 14, 10],
    [1, 15, 6],
    [1, 16, 3],
    [1, 17, 6],
    [1, 18, 5],
    [1, 19, 5],
    [1, 20, 4],
    [1, 21, 4],
    [2, 0, 4],
    [2, 1, 2],
    [2, 2, 3],
];
const OPENBAO_PATCHES: [[u64; 3]; 8] =
    [[2, 0, 3], [2, 1, 1], [2, 2, 2], [2, 3, 2], [2, 4, 4], [2, 5, 5], [2, 6, 6], [2, 7, 4]];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Release {
    pub product: Product,
    pub(crate) version: Version,
    pub is_enterprise: bool,
    /// Nobody has named the version, so the real one may be later.
    is_assumed: bool,
}

impl Release {
    /// `None` if the version does not begin with two numbers. A series such as `1.21` is the release of it on
    /// which the rules were tried, or else its newest patch.
    pub fn new(product: Product, written: &str) -> Option<Self> {
        let version = Version::parse(written)?;
        let of_series =
            tried(product).iter().find(|tried| version.is_series() && tried.series() == version.series());
        let release = Self::newest_patch(product, written)?;
        Some(Self { version: of_series.copied().unwrap_or(release.version), ..release })
    }

    /// The release that an image or a package with this version has. A series such as `1.17` moves with each
    /// patch release, so it is the newest one that is known.
    pub fn newest_patch(product: Product, written: &str) -> Option<Self> {
        let version = Version::parse(written)?;
        let mut known = patches(product).iter().copied().map(Version::new);
        let newest = known.find(|patch| version.is_series() && patch.series() == version.series());
        let version = newest.unwrap_or(Version::new(version.numbers));
        Some(Self {
            product,
            version,
            is_enterprise: enterprise_edition(written).is_some(),
            is_assumed: false,
        })
    }

    /// The same release of Vault Enterprise, if something other than its version names that edition.
    pub fn or_enterprise(self, is_enterprise: bool) -> Self {
        Self { is_enterprise: self.is_enterprise || is_enterprise && self.is_vault(), ..self }
    }

    /// The newest release on which the rules were tried. It is assumed where no version is named.
    pub fn newest(product: Product) -> Self {
        let tried = tried(product);
        Self { product, version: tried[tried.len() - 1], is_enterprise: false, is_assumed: true }
    }

    /// The newest release that our tables cover.
    pub fn newest_known(product: Product) -> Self {
        let patches = patches(product);
        Self {
            product,
            version: Version::new(patches[patches.len() - 1]),
            is_enterprise: false,
            is_assumed: false,
        }
    }

    pub fn is_newer_than_known(&self) -> bool {
        self.version > Self::newest_known(self.product).version
    }

    /// Turns a finding that rests on our tables into a question, if this release is newer than they are. The
    /// finding stays, because most releases change nothing about it and its absence would read as a pass.
    pub fn qualify(&self, finding: &mut Finding) {
        if !self.is_newer_than_known() {
            return;
        }
        let known = Self::newest_known(self.product);
        finding
            .guesses
            .push(format!("{self} does not differ in this from {known}, the newest that Vaultquake knows"));
        let advice = finding.fix.advice.take().unwrap_or_else(|| "correct it".to_owned());
        finding.fix.advice = Some(format!(
            "look it up in the documentation first, because Vaultquake knows no release after {known}; if nothing \
             has changed, {advice}"
        ));
    }

    pub(crate) fn is_vault(&self) -> bool {
        self.product == Product::Vault
    }

    pub(crate) fn other_product(&self) -> Product {
        if self.is_vault() { Product::OpenBao } else { Product::Vault }
    }

    /// As `--server` takes it.
    pub fn spec(&self) -> String {
        format!("{}@{}", self.product, self.version_and_edition())
    }

    pub fn version_and_edition(&self) -> String {
        self.version.to_string() + if self.is_enterprise { "+ent" } else { "" }
    }

    /// The name of an environment variable, such as `VAULT_API_ADDR`.
    pub(crate) fn variable(&self, name: &str) -> String {
        format!("{}_{name}", self.product.binary().to_uppercase())
    }

    pub fn is_since(&self, product: Product, numbers: [u64; 3]) -> bool {
        self.product == product && self.version.numbers >= numbers
    }

    /// Whether HashiCorp's image of it cannot lock its memory even with IPC_LOCK. It runs as `vault`, and its
    /// program lacks the file capability (HashiCorp's important change `ipc_lock-removed`).
    pub fn has_image_without_mlock(&self) -> bool {
        let first_patches = [[1, 19, 18], [1, 20, 12], [1, 21, 7]];
        let is_patched = |first: &[u64; 3]| {
            self.version.series() == (first[0], first[1]) && self.is_since(Product::Vault, *first)
        };
        self.is_since(Product::Vault, [2, 0, 2]) || first_patches.iter().any(is_patched)
    }

    /// Whether it may have options and types that are in none of our lists.
    pub(crate) fn may_have_more(&self) -> bool {
        let is_later_patch =
            |known: &[u64; 3]| self.version.series() == (known[0], known[1]) && self.version.numbers > *known;
        self.is_enterprise || self.is_newer_than_known() || patches(self.product).iter().any(is_later_patch)
    }

    /// Whether it may have an option that, by our tables, only a later release has.
    pub(crate) fn may_have_later_options(&self) -> bool {
        self.is_assumed || self.may_have_more()
    }

    pub(crate) fn caveat(&self) -> Option<String> {
        let names: Vec<_> = tried(self.product).iter().map(Version::to_string).collect();
        let is_tried = tried(self.product).contains(&self.version) && !self.is_enterprise;
        if is_tried {
            return None;
        }
        if self.is_newer_than_known() {
            let known = Self::newest_known(self.product);
            return Some(format!(
                "how {self} differs from {known}, the newest release that Vaultquake knows"
            ));
        }
        Some(format!("how {self} differs from {}, on which the rules were tried", names.join(", ")))
    }
}

fn patches(product: Product) -> &'static [[u64; 3]] {
    if product == Product::Vault { &VAULT_PATCHES } else { &OPENBAO_PATCHES }
}

fn tried(product: Product) -> &'static [Version] {
    if product == Product::Vault { &VAULT_TRIED } else { &OPENBAO_TRIED }
}

impl fmt::Display for Release {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.product.title(), self.version_and_edition())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_series_is_its_newest_known_patch() {
        for (written, expected) in [
            ("1.17", "1.17.6"),
            ("1.17.2", "1.17.2"),
            ("1.17.0", "1.17.0"),
            ("1.19+ent", "1.19.5+ent"),
            ("9.1", "9.1.0"),
        ] {
            assert_eq!(
                Release::newest_patch(Product::Vault, written).unwrap().version_and_edition(),
                expected
            );
        }
        assert_eq!(Release::new(Product::OpenBao, "2.4").unwrap().spec(), "openbao@2.4.4");
        assert_eq!(Release::new(Product::Vault, "1.19").unwrap().spec(), "vault@1.19.0");
    }
}
