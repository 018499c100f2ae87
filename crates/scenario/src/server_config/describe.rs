//! Says what nodes get of a configuration, and what they do not get.

use vaultquake_model::{ConfigChange, ConfigOption, ConfigValue, Placement, Scenario};

/// Lines for the terminal and for reports; empty without a configuration. They show the values that were
/// kept, so runs with different configurations have different lines.
pub fn describe_config(scenario: &Scenario) -> Vec<String> {
    let Some(config) = &scenario.deployment.config else { return Vec::new() };
    let kept = kept("", &config.options);
    let kept = if kept.is_empty() { "only its defaults".to_owned() } else { kept.join(", ") };
    let first = match &scenario.deployment.hosts.placement {
        Placement::OnHosts => return vec![format!("configuration, run as it is, with: {kept}")],
        Placement::Rewritten(reason) => Some(format!("configuration, rewritten because {reason}")),
        Placement::Unset => None,
    };
    let change =
        |ConfigChange { kind, option, why: reason }| format!("configuration, {kind}: {option} ({reason})");
    let changes = config.changes_by_reason().into_iter().map(change);
    first.into_iter().chain([format!("configuration, kept: {kept}")]).chain(changes).collect()
}

fn kept(stanza: &str, options: &[ConfigOption]) -> Vec<String> {
    let is_users = |option: &&ConfigOption| !option.name.starts_with("left_out_");
    let describe = |ConfigOption { name, value }: &ConfigOption| match value {
        ConfigValue::OfNode => Vec::new(),
        _ if name.eq_ignore_ascii_case("custom_response_headers") => {
            vec![format!("{stanza}{name}")]
        }
        ConfigValue::Plain(value) => vec![format!("{stanza}{name} = {value}")],
        ConfigValue::Block { options, .. } => kept(&format!("{stanza}{name}."), options),
    };
    options.iter().filter(is_users).flat_map(describe).collect()
}
