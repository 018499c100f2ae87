//! Recognises the findings of `known.yaml`.

use serde::Deserialize;
use std::sync::LazyLock;
use vaultquake_model::{ReleaseMatcher, Server, fits_glob};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Known {
    ids: Vec<String>,
    servers: Vec<String>,
    /// A glob for paths.
    needs_refused: Option<String>,
    cause: String,
}

static KNOWN: LazyLock<Vec<Known>> = LazyLock::new(|| {
    serde_saphyr::from_str(include_str!("known.yaml")).expect("a test reads the known findings")
});

/// `vanishes_without` tries the finding without its refused requests to the paths of a glob.
pub fn cause(id: &str, server: &Server, vanishes_without: impl FnOnce(&str) -> bool) -> Option<&'static str> {
    let known = KNOWN.iter().find(|known| {
        let releases = known.servers.iter().map(|name| name.split_once('@').unwrap_or((name, "*")));
        known.ids.iter().any(|pattern| fits_glob(pattern, id))
            && ReleaseMatcher::new(server, []).find(releases).is_some()
    })?;
    if known.needs_refused.as_deref().is_none_or(vanishes_without) { Some(&known.cause) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_that_other_bugs_share_is_known_only_with_its_cause() {
        let server = Server { product: "openbao".into(), version: "2.7.2".into() };
        for vanishes in [true, false] {
            assert_eq!(cause("nodes-agree: identity/entity", &server, |_| vanishes).is_some(), vanishes);
        }
    }

    #[test]
    fn a_finding_is_new_on_a_release_that_had_fixed_it() {
        let on = |version: &str| {
            cause(
                "ends: a secret id works after its TTL",
                &Server { product: "openbao".into(), version: version.into() },
                |_| false,
            )
        };
        assert!(on("2.7.0").is_some() && on("2.7.1").is_none());
    }
}
