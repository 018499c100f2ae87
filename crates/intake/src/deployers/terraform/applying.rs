//! What `terraform apply` does to running machines. It follows the providers' sources, and was tried on no cloud.

use crate::terraform::{Resource, Stack, Value};
use std::ops::Range;

/// These versions of the provider for AWS turn `disable_api_termination` off, and then terminate the machine.
const LIFTS_PROTECTION: Range<[u64; 3]> = [4, 16, 0]..[6, 8, 0];

pub fn is(values: &Value, path: &str, wanted: &str) -> bool {
    values.text_at(path).as_deref() == Some(wanted)
}

pub fn is_ignored(resource: &Resource, argument: &str) -> bool {
    let ignored = resource.values.text_at("lifecycle.ignore_changes").unwrap_or_default();
    let mut words = ignored.split(|own: char| !own.is_alphanumeric() && own != '_');
    ignored.trim() == "all" || words.any(|word| word == argument)
}

/// Whether an apply that would replace a machine fails instead.
#[derive(Clone, Copy, PartialEq)]
pub enum Protection {
    Absent,
    /// The provider turns it off.
    Lifted,
    /// The files allow an older provider too, which turns it off.
    WithNewestProvider,
    Holds,
}

impl Protection {
    pub fn of(Resource { values, .. }: &Resource, stack: &Stack) -> Self {
        let is_on = |path| is(values, path, "true");
        let versions = stack.providers.versions("aws");
        if is_on("lifecycle.prevent_destroy") || is_on("deletion_protection") {
            Self::Holds
        } else if !is_on("disable_api_termination") || is_on("force_destroy") {
            Self::Absent
        } else if versions.end <= LIFTS_PROTECTION.start || versions.start >= LIFTS_PROTECTION.end {
            Self::Holds
        } else if versions.end <= LIFTS_PROTECTION.end {
            Self::Lifted
        } else {
            Self::WithNewestProvider
        }
    }
}

/// The argument with the boot script of a machine on AWS.
pub fn user_data_argument(resource: &Resource) -> &'static str {
    if resource.values.get("user_data_base64").is_some() { "user_data_base64" } else { "user_data" }
}
