//! Decides whether an entry holds for a server: in known findings, known divergences, the findings of
//! `explore` and `--accept`.
//!
//! A new release takes the place of the newest listed version before it, and inherits exactly the entries of
//! that one. An entry that names only older versions was fixed in between, so it is not inherited and its
//! return fails.

use crate::{Server, Version, fits_glob};
use serde::{Deserialize, Serialize};
use std::fmt;

/// `fixed in 2.0.1`, among the versions of an entry, lists a version that does not have the entry.
pub const FIXED_IN: &str = "fixed in ";

/// `only 2.7.2` names a version without listing it. So no other version inherits the entry, and that version
/// still inherits the other entries.
pub const ONLY: &str = "only ";

/// Among the versions of a known finding: it is no news on an earlier release either, although nobody has
/// looked there.
pub const AND_EARLIER: &str = "and earlier";

/// Why an entry holds for a server. The closest match comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReleaseMatch {
    Only,
    Listed,
    Inherited,
    /// The entry has [`AND_EARLIER`], and the server is older than one of its releases, and than its fix.
    Earlier,
}

/// A product and a version, as an entry names them. `*` stands for any characters, in the formats that allow
/// it.
type Named<'e> = (&'e str, &'e str);

pub struct ReleaseMatcher<'s> {
    server: &'s Server,
    predecessor: Option<Server>,
}

impl<'s> ReleaseMatcher<'s> {
    /// `listed` are the releases of all entries of the file. Without any, nothing is inherited.
    pub fn new<'e>(server: &'s Server, listed: impl IntoIterator<Item = Named<'e>>) -> Self {
        Self { server, predecessor: server.inherits_from(listed) }
    }

    /// How the releases of one entry match, and the version on which its finding was seen.
    pub fn find<'e>(&self, releases: impl IntoIterator<Item = Named<'e>>) -> Option<(ReleaseMatch, String)> {
        let Self { server, predecessor } = self;
        let of_product = releases.into_iter().filter(|(product, _)| fits_glob(product, &server.product));
        let versions: Vec<_> = of_product.map(|(_, version)| version).collect();
        let names = |server: &Server, prefix: &str| {
            let mut named = versions.iter().filter_map(|version| version.strip_prefix(prefix));
            named.any(|version| {
                server.is_release(&server.product, version) || fits_glob(version, &server.version)
            })
        };
        if names(server, ONLY) {
            Some((ReleaseMatch::Only, server.version.clone()))
        } else if names(server, "") {
            Some((ReleaseMatch::Listed, server.version.clone()))
        } else if let Some(older) = predecessor.as_ref().filter(|older| names(older, "")) {
            Some((ReleaseMatch::Inherited, older.version.clone()))
        } else {
            if !versions.contains(&AND_EARLIER) {
                return None;
            }
            let actual = Version::parse(&server.version)?;
            let seen = versions.iter().filter_map(|name| Some((Version::parse(name)?, *name)));
            let (_, next) = seen.filter(|(release, _)| *release > actual).min()?;
            let mut fixes = versions.iter().filter_map(|name| Version::parse(name.strip_prefix(FIXED_IN)?));
            if fixes.all(|fix| fix > actual) { Some((ReleaseMatch::Earlier, next.to_owned())) } else { None }
        }
    }
}

impl Server {
    /// Whether a version of an entry names this server with [`ONLY`].
    pub fn is_only(&self, product: &str, version: &str) -> bool {
        version.strip_prefix(ONLY).is_some_and(|version| self.is_release(product, version))
    }

    /// The listed server whose entries this one inherits. `listed` are the product and version of all entries
    /// of a file. `None` if this one is listed itself, or is neither newer than all nor a later release of a
    /// listed series.
    pub fn inherits_from<'a>(&self, listed: impl IntoIterator<Item = (&'a str, &'a str)>) -> Option<Server> {
        let actual = Version::parse(&self.version)?;
        let versions: Vec<&str> = listed
            .into_iter()
            .filter(|(product, _)| *product == self.product)
            .map(|(_, version)| version.trim_start_matches(FIXED_IN))
            .collect();
        if versions.iter().any(|version| self.is_release(&self.product, version)) {
            return None;
        }
        let releases = versions.iter().filter_map(|version| Some((Version::parse(version)?, *version)));
        let (before, after): (Vec<_>, Vec<_>) = releases.partition(|(release, _)| *release <= actual);
        let (newest, version) = before.into_iter().max()?;
        if after.is_empty() || newest.series() == actual.series() {
            Some(Server { product: self.product.clone(), version: version.to_owned() })
        } else {
            None
        }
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
        if *fixed {
            write!(out, "known finding `{id}` of {from} did not occur: fixed in this version")
        } else {
            write!(out, "known finding `{id}` is inherited from {from}: this version is not listed")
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
    fn an_entry_holds_for_the_releases_that_it_names_and_for_their_heirs() {
        let server = Server { product: "vault".into(), version: "1.21.5".into() };
        let matcher = ReleaseMatcher::new(&server, [("vault", "1.19.0"), ("vault", "1.21.4")]);
        for (versions, expected) in [
            ("only 1.21.5", Some(ReleaseMatch::Only)),
            ("1.*", Some(ReleaseMatch::Listed)),
            ("1.21.4", Some(ReleaseMatch::Inherited)),
            ("2.0.1,and earlier", Some(ReleaseMatch::Earlier)),
            ("1.19.0,2.0.1,and earlier", Some(ReleaseMatch::Earlier)),
            ("1.19.0,2.0.1", None),
            ("1.19.0,fixed in 1.21.4,2.0.1,and earlier", None),
            ("2.0.1,only 1.21.4", None),
            ("1.19.0,fixed in 1.21.4,and earlier", None),
        ] {
            let of = |product| matcher.find(versions.split(',').map(|version| (product, version)));
            assert_eq!((of("vault").map(|(how, _)| how), of("openbao")), (expected, None), "{versions}");
        }
    }

    #[test]
    fn a_listed_an_older_and_an_unknown_version_inherit_nothing() {
        for version in ["1.19.0", "1.21.7", "2.0.1", "1.18.9", "1.20.4", "unknown", "3.x", ""] {
            assert_eq!(from(version, &["1.19.0", "1.21", "fixed in 2.0.1"]), None, "{version}");
        }
        assert_eq!(from("3.0.0", &[]), None, "another product's versions do not count");
    }
}
