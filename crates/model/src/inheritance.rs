//! What a file of known differences or findings says about a version that it does not list.
//!
//! A new release takes the place of the newest listed version before it, and inherits exactly the entries of that one.
//! An entry that names only older versions was fixed in between, so it is not inherited and its return fails.

use crate::{Server, Version};
use serde::{Deserialize, Serialize};
use std::fmt;

/// `fixed in 2.0.1`, among the versions of an entry, lists a version that does not have the entry.
pub const FIXED_IN: &str = "fixed in ";

/// `only 2.7.2` names a version without listing it. So no other version inherits the entry, and that version still
/// inherits the other entries.
pub const ONLY: &str = "only ";

/// Among the versions of a known finding: it is no news on an earlier release either, although nobody has looked there.
pub const AND_EARLIER: &str = "and earlier";

impl Server {
    /// Whether a version of an entry names this server with [`ONLY`].
    #[doc(hidden)]
    pub fn is_only(&self, product: &str, version: &str) -> bool {
        version.strip_prefix(ONLY).is_some_and(|version| self.is_release(product, version))
    }

    /// The listed server whose entries this one inherits. `listed` are the product and version of all entries of a
    /// file. `None` if this one is listed itself, or is neither newer than all nor a later release of a listed series.
    pub fn inherits_from<'a>(&self, listed: impl IntoIterator<Item = (&'a str, &'a str)>) -> Option<Server> {
        let own = Version::parse(&self.version)?;
        let versions: Vec<&str> = listed
            .into_iter()
            .filter(|(product, _)| *product == self.product)
            .map(|(_, version)| version.trim_start_matches(FIXED_IN))
            .collect();
        if versions.iter().any(|version| self.is_release(&self.product, version)) {
            return None;
        }
        let releases = versions.iter().filter_map(|version| Some((Version::parse(version)?, *version)));
        let (before, after): (Vec<_>, Vec<_>) = releases.partition(|(release, _)| *release <= own);
        let (newest, version) = before.into_iter().max()?;
        (after.is_empty() || newest.series() == own.series())
            .then(|| Server { product: self.product.clone(), version: version.to_owned() })
    }
}

/// A known finding that is listed for an older version than that of the run, and what became of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InheritedFinding {
    pub id: String,
    /// The listed version.
    pub from: String,
    /// It always occurred in this scenario, and now did not. Otherwise it occurred again.
    pub fixed: bool,
}

impl fmt::Display for InheritedFinding {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        let Self { id, from, fixed } = self;
        match fixed {
            true => write!(out, "known finding `{id}` of {from} did not occur: fixed in this version"),
            false => write!(out, "known finding `{id}` is inherited from {from}: this version is not listed"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn from(version: &str, listed: &[&str]) -> Option<String> {
        let listed = listed.iter().map(|version| ("vault", *version)).chain([("openbao", "2.7.2")]);
        Server { product: "vault".into(), version: version.into() }
            .inherits_from(listed)
            .map(|from| from.version)
    }

    #[test]
    fn a_new_release_inherits_from_the_newest_listed_one_before_it() {
        let listed = ["1.9.3", "1.19.0", "1.21.0-beta1", "1.21.4"];
        for (version, heir_of) in [
            ("2.0.1", "1.21.4"),
            ("v1.21.10", "1.21.4"),
            ("1.21.5+ent", "1.21.4"),
            ("1.21.0", "1.21.0-beta1"),
            ("1.21.4-rc1", "1.21.0-beta1"),
            ("1.19.5", "1.19.0"),
        ] {
            assert_eq!(from(version, &listed).as_deref(), Some(heir_of), "{version}");
        }
        assert_eq!(from("2.0.1", &["1.19.0", "1.21"]).as_deref(), Some("1.21"));
        assert_eq!(from("2.0.1", &["1.21.4", "only 2.0.0", "only 2.0.1"]).as_deref(), Some("1.21.4"));
        assert_eq!(from("2.0.2", &["1.21.4", "fixed in 2.0.1"]).as_deref(), Some("2.0.1"));
    }

    #[test]
    fn a_listed_an_older_and_an_unknown_version_inherit_nothing() {
        for version in ["1.19.0", "1.21.7", "2.0.1", "1.18.9", "1.20.4", "unknown", "3.x", ""] {
            assert_eq!(from(version, &["1.19.0", "1.21", "fixed in 2.0.1"]), None, "{version}");
        }
        assert_eq!(from("3.0.0", &[]), None, "another product's versions do not count");
    }
}
