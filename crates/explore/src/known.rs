//! Recognises the findings of `known.yaml`.

use crate::reproduction::narrative;
use serde::Deserialize;
use std::sync::LazyLock;
use vaultquake_model::{Server, fits_glob};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Known {
    ids: Vec<String>,
    servers: Vec<String>,
    cause: String,
}

static KNOWN: LazyLock<Vec<Known>> = LazyLock::new(|| {
    serde_saphyr::from_str(include_str!("known.yaml")).expect("a test reads the known findings")
});

pub fn cause(id: &str, server: &Server) -> Option<&'static str> {
    let release = narrative::name(server);
    let any_fits = |patterns: &[String], text: &str| patterns.iter().any(|pattern| fits_glob(pattern, text));
    let known = KNOWN.iter().find(|known| any_fits(&known.ids, id) && any_fits(&known.servers, &release))?;
    Some(&known.cause)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_finding_is_new_on_a_release_that_had_fixed_it() {
        let on = |version: &str| {
            cause(
                "ends: a secret id works after its TTL",
                &Server { product: "openbao".into(), version: version.into() },
            )
        };
        assert!(on("2.7.0").is_some() && on("2.7.1").is_none());
    }
}
