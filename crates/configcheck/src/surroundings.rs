//! What is known of a server beside the text of its files.

use std::collections::BTreeSet;

/// By default the files are all that the server reads, and its environment is unknown.
#[derive(Clone, Debug, Default)]
pub struct Surroundings {
    /// The environment variables that are set, without `VAULT_` or `BAO_`.
    pub variables: BTreeSet<String>,
    pub has_no_other_variables: bool,
    /// Whether the server also reads files that cannot be seen, so that nothing is missing for certain.
    pub has_other_files: bool,
}

impl Surroundings {
    /// Whether a variable such as `API_ADDR` is set. `None` if that is unknown.
    pub(crate) fn has(&self, variable: &str) -> Option<bool> {
        let is_set = self.variables.contains(variable);
        (is_set || self.has_no_other_variables).then_some(is_set)
    }
}
