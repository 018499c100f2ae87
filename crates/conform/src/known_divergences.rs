//! The file of known differences: which servers differ from the documents, and why.

use serde::Deserialize;
use std::collections::BTreeMap;
use vaultquake_input::line_and_message;
use vaultquake_model::{ONLY, ReleaseMatch, ReleaseMatcher, Server};

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Divergences {
    divergences: Vec<Divergence>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Divergence {
    case: String,
    server: String,
    /// Exactly the versions it was seen on.
    versions: Vec<String>,
    /// Other servers that differ in the same way, with their versions.
    #[serde(default)]
    also: BTreeMap<String, Vec<String>>,
    reason: String,
}

impl Divergence {
    /// Each product and version that the entry names.
    fn listed(&self) -> impl Iterator<Item = (&str, &str)> {
        let products = [(&self.server, &self.versions)].into_iter().chain(&self.also);
        products.flat_map(|(product, versions)| {
            versions.iter().map(|version| (product.as_str(), version.as_str()))
        })
    }
}

const COMMITTED: &str = include_str!("../known-divergences.yaml");

impl Divergences {
    /// Checks the text of such a file, and returns the number of its entries.
    ///
    /// # Errors
    /// The line of the first mistake, and what it is.
    pub fn check(text: &str) -> Result<usize, (u64, String)> {
        #[derive(Deserialize)]
        #[serde(deny_unknown_fields, expecting = "a mapping with the key `divergences`")]
        struct File {
            divergences: Vec<serde_saphyr::Spanned<Divergence>>,
        }
        let file: File = vaultquake_input::yaml::from_str(text).map_err(line_and_message)?;
        let cases: Vec<_> =
            crate::catalogue::all().into_iter().chain(crate::config_service::cases()).collect();
        for entry in &file.divergences {
            let Divergence { case, versions, also, reason, .. } = &entry.value;
            let reason = if !cases.iter().any(|known| known.id == case) {
                format!("there is no case `{case}`; `vaultquake conform --list` lists them")
            } else if [versions].into_iter().chain(also.values()).any(Vec::is_empty) {
                "name at least one version of each server".to_owned()
            } else if reason.trim().is_empty() {
                "say in `reason` how the server differs".to_owned()
            } else {
                continue;
            };
            return Err((entry.referenced.line(), reason));
        }
        Ok(file.divergences.len())
    }

    /// The file that is built into the program.
    ///
    /// # Errors
    /// When the file cannot be parsed, which a test excludes.
    pub fn committed() -> Result<Self, String> {
        serde_saphyr::from_str(COMMITTED).map_err(|error| format!("known-divergences.yaml: {error}"))
    }

    /// Adds a difference that the user accepts on this server, and on no later one.
    pub fn accept(&mut self, case: String, server: Server, reason: &str) {
        let versions = vec![format!("{ONLY}{}", server.version)];
        let reason = format!("accepted: {reason}");
        self.divergences.push(Divergence {
            case,
            server: server.product,
            versions,
            also: BTreeMap::new(),
            reason,
        });
    }

    /// The reason, if the difference is listed for this server or the server inherits it. In the second
    /// case it comes with the older version.
    pub(crate) fn listed_or_inherited(
        &self,
        case: &str,
        server: &Server,
    ) -> Option<(String, Option<String>)> {
        let matcher = ReleaseMatcher::new(server, self.divergences.iter().flat_map(Divergence::listed));
        let of_case = self.divergences.iter().filter(|known| known.case == case);
        let matches = of_case.filter_map(|known| Some((matcher.find(known.listed())?, &known.reason)));
        let ((how, version), reason) = matches.min_by_key(|((how, _), _)| *how)?;
        match how {
            ReleaseMatch::Only | ReleaseMatch::Listed => Some((reason.clone(), None)),
            ReleaseMatch::Inherited => {
                Some((format!("inherited from {version}: {reason}"), Some(version.to_string())))
            }
            ReleaseMatch::Earlier => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_release_inherits_only_what_the_newest_listed_one_has() {
        let mut known = Divergences::committed().unwrap();
        known.accept("own".into(), Server { product: "openbao".into(), version: "99.0.0".into() }, "a");
        let reason = |case: &str, version: &str| {
            known
                .listed_or_inherited(case, &Server { product: "openbao".into(), version: version.into() })
                .map(|(reason, _)| reason)
        };
        let lasting = "sys/metrics/raft-leader";
        let fixed = "approle/secret-id/expires";
        assert!(reason(lasting, "2.7.2").unwrap().starts_with("this metric does not exist"));
        assert!(reason(lasting, "99.0.0").unwrap().starts_with("inherited from "));
        assert_eq!([reason("own", "99.0.0"), reason("own", "99.0.1")], [Some("accepted: a".into()), None]);
        assert!(reason(fixed, "2.7.0").is_some());
        assert_eq!(
            [reason(fixed, "2.7.1"), reason(fixed, "99.0.0"), reason(lasting, "2.5.0")],
            [None, None, None]
        );
    }
}
