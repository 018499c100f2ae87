//! The file of known differences: which servers differ from the documents, and why.

use serde::Deserialize;
use std::collections::BTreeMap;
use vaultquake_model::Server;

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

const COMMITTED: &str = include_str!("../known-divergences.yaml");

impl Divergences {
    /// The file that is built into the program.
    ///
    /// # Errors
    /// When the file cannot be parsed, which a test excludes.
    pub fn committed() -> Result<Self, String> {
        serde_saphyr::from_str(COMMITTED).map_err(|error| format!("known-divergences.yaml: {error}"))
    }

    /// The reason, if this case is known to differ on this server.
    pub fn expected(&self, case: &str, server: &Server) -> Option<&str> {
        let seen =
            |product: &str, versions: &[String]| versions.iter().any(|seen| server.is_release(product, seen));
        let fits = |known: &&Divergence| {
            known.case == case
                && (seen(&known.server, &known.versions)
                    || known.also.iter().any(|(product, versions)| seen(product, versions)))
        };
        self.divergences.iter().find(fits).map(|known| known.reason.as_str())
    }
}
