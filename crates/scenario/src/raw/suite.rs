//! The raw form of a suite file, before it is checked. The doc comments become the descriptions in the JSON
//! Schema, so they are written for authors of suites.

use crate::schema_values::*;
use crate::spanned::Spanned;
use crate::yaml::Text;
use schemars::JsonSchema;
use serde::Deserialize;

/// Groups of scenarios that run at night, a time limit for all of them, and the rotation between nights.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping with `kind: suite`, `name`, `within` and `groups`")]
#[schemars(rename = "suite")]
pub(crate) struct RawSuite {
    /// `suite`.
    #[schemars(extend("enum" = ["suite"]))]
    pub kind: Text,
    /// Name of the suite in reports.
    #[schemars(with = "NameText")]
    pub name: Text,
    /// One sentence that says what the suite is for.
    pub summary: Text,
    /// Time limit for all runs of a night together. Runs that would end too late are not started, and reports list them.
    #[schemars(with = "DurationText")]
    pub within: Text,
    /// With `news`, a run that does not pass is repeated, and only new failures, regressions and safety violations fail the
    /// suite. Defaults to `failure`: any run that fails.
    #[schemars(extend("enum" = ["failure", "news"]))]
    pub fail_on: Option<Text>,
    /// Whether the time that is left goes to scenarios of other nights, first those that have waited longest. That order then
    /// also holds among the groups with `per_night`, except for upgrades and the first group. Defaults to false.
    pub use_spare_time: Option<bool>,
    /// Whether runs share the machine, as far as it has room. The first group, repeats and scenarios that judge latency still
    /// run alone. Defaults to false.
    pub parallel: Option<bool>,
    /// The groups, in the order in which they run. If time is short, the last ones are left out first.
    #[schemars(length(min = 1))]
    pub groups: Spanned<Vec<Spanned<RawGroup>>>,
}

/// Scenarios that belong together. Each one runs with each pair of versions on each backend, in this order.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ name: failover, scenarios: [failover] }`")]
#[schemars(rename = "group")]
pub(crate) struct RawGroup {
    /// Name of the group in lists.
    #[schemars(with = "NameText")]
    pub name: Text,
    /// Scenario files and folders of them, relative to this file.
    #[schemars(length(min = 1))]
    pub scenarios: Spanned<Vec<Text>>,
    /// Backends that run the nodes. Defaults to `[process]`.
    #[serde(default)]
    #[schemars(with = "Option<Vec<SuiteBackendText>>")]
    pub backends: Option<Spanned<Vec<Text>>>,
    /// Server as `product@version`, for scenarios that not every version supports. Defaults to the one that `--server`
    /// names.
    #[schemars(with = "Option<VersionText>")]
    pub server: Option<Text>,
    /// Versions before and after the upgrade, for upgrade scenarios. Defaults to an upgrade from the previous known
    /// version to the one under test.
    pub upgrades: Option<Spanned<Vec<Spanned<RawUpgradePair>>>>,
    /// Number of runs of each scenario; each run increases the seed by one. Defaults to 1.
    #[schemars(with = "Option<u16>", range(min = 1, max = 100))]
    pub repeat: Option<Text>,
    /// How many of the group's runs each night has, in rotation. Defaults to all.
    #[serde(alias = "a_night")]
    #[schemars(with = "Option<u16>", range(min = 1, max = 1000))]
    pub per_night: Option<Text>,
}

/// The versions before and after an upgrade.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ from: openbao@2.7.1, to: openbao@2.7.2 }`")]
#[schemars(rename = "upgrade-pair")]
pub(crate) struct RawUpgradePair {
    /// Version before the upgrade, as `product@version`.
    #[schemars(with = "VersionText")]
    pub from: Text,
    /// Version after the upgrade, as `product@version`.
    #[schemars(with = "VersionText")]
    pub to: Text,
}
