//! What is known of a server beside the text of its files.

use crate::configcheck::checked::ConfigLocation;
use std::collections::BTreeSet;
use std::rc::Rc;

type NameLocation = Rc<dyn Fn(ConfigLocation) -> String>;

/// By default the files are all that the server reads, and its environment is unknown.
#[derive(Clone, Default)]
pub struct Surroundings {
    /// The environment variables that are set, without `VAULT_` or `BAO_`.
    pub variables: BTreeSet<String>,
    pub has_no_other_variables: bool,
    /// Whether the server also reads files that cannot be seen, so that nothing is missing for certain.
    pub has_other_files: bool,
    /// Names a location in a message, if the texts are cut out of other files.
    pub name_location: Option<NameLocation>,
}

impl Surroundings {
    pub(crate) fn name(&self, location: ConfigLocation) -> String {
        self.name_location.as_ref().map_or_else(|| location.to_string(), |name| name(location))
    }

    /// Whether a variable such as `API_ADDR` is set. `None` if that is unknown.
    pub(crate) fn has(&self, variable: &str) -> Option<bool> {
        let is_set = self.variables.contains(variable);
        if is_set || self.has_no_other_variables { Some(is_set) } else { None }
    }
}
