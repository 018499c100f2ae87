//! What `terraform apply` does to running machines. It follows the providers' sources, and was tried on no
//! cloud.

use crate::intake::terraform::{Resource, Stack, Value};
use std::ops::Range;

/// These versions of the provider for AWS turn `disable_api_termination` off, and then terminate the machine.
const LIFTS_PROTECTION: Range<[u64; 3]> = [4, 16, 0]..[6, 8, 0];

pub fn is(values: &Value, path: &str, wanted: &str) -> bool {
    values.text_at(path).as_deref() == Some(wanted)
}

pub fn is_ignored(resource: &Resource, argument: &str) -> bool {
    let ignored = resource.values.text_at("lifecycle.ignore_changes").unwrap_or_default();
    let mut words = ignored.split(|c: char| !c.is_alphanumeric() && c != '_');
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

/// Whether the provider for Azure reimages every machine after a change. `None` if the files do not decide
/// it.
pub fn reimages(resource: &Resource, stack: &Stack) -> Option<bool> {
    let Resource { kind, values, module, .. } = resource;
    let is_uniform = matches!(
        &**kind,
        "azurerm_linux_virtual_machine_scale_set" | "azurerm_windows_virtual_machine_scale_set"
    );
    let mode = values.get("upgrade_mode").unwrap_or_else(|| "Manual".into());
    if !is_uniform || mode.text()? != "Manual" {
        return Some(false);
    }
    // The call of a module can hand it any configuration of the provider.
    let provider = values.text_at("provider").unwrap_or_else(|| "azurerm".to_owned());
    let possible = stack
        .providers
        .features
        .iter()
        .filter(|features| !module.is_empty() || features.provider == provider);
    let answers = possible.map(|features| {
        let switches = ["roll_instances_when_required", "reimage_on_manual_upgrade"].map(|name| {
            features
                .values
                .get(&format!("virtual_machine_scale_set.{name}"))
                .map_or(Some(true), |on| on.parsed())
        });
        if switches.contains(&Some(false)) { Some(false) } else { switches[0].and(switches[1]) }
    });
    // A state does not show the features, and Terragrunt may generate them.
    let by_default = if stack.entry.is_none() { Some(true) } else { None };
    answers.reduce(|one, other| if one == other { one } else { None }).unwrap_or(by_default)
}
