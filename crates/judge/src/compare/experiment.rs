//! A changed configuration of the servers, a balancer or a client. It is what two sets of runs are compared
//! for, so it does not keep them from being compared.

use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::{
    BalancerKind, ConfigChangeKind, ConfigOption, ConfigValue, PastRun, RunInfo, Scenario, SealKind, Span,
    Storage,
};

const VALUE_CHARACTERS_MAX: usize = 40;
/// How the sentences of `overrides` begin that follow from a configuration of the servers.
const OF_SERVER_CONFIG: [&str; 7] = [
    "configuration, ",
    "performance_multiplier ",
    "the storage is ",
    "metrics are given to everybody",
    "transit seal: ",
    "static seal: ",
    "AWS KMS: ",
];
const OF_CLIENT_CONFIG: &str = "configuration of ";

/// The value of each option, by its name.
pub type Settings = BTreeMap<String, String>;

/// One line for each option that differs. `None` if the runs of one set differ among themselves, or if only
/// one set has the user's configuration.
pub fn changes(a: &[PastRun], b: &[PastRun]) -> Option<Vec<String>> {
    let shared = |runs: &[PastRun]| {
        let of =
            |run: &PastRun| (run.info.scenario.deployment.config.is_some(), settings(&run.info.scenario));
        let first = of(runs.first()?);
        if runs.iter().all(|run| of(run) == first) { Some(first) } else { None }
    };
    let (a_has_config, a) = shared(a)?;
    let (b_has_config, b) = shared(b)?;
    let names: BTreeSet<&String> =
        a.keys().chain(b.keys()).filter(|name| a.get(*name) != b.get(*name)).collect();
    let line = |name| format!("{name}: {} in A, {} in B", shown(a.get(name)), shown(b.get(name)));
    if a_has_config == b_has_config { Some(names.into_iter().map(line).collect()) } else { None }
}

/// The run without all that [`changes`] accounts for.
pub fn without_settings(info: &RunInfo) -> RunInfo {
    let mut info = info.clone();
    let Scenario { deployment, server, blueprint, .. } = &mut info.scenario;
    if deployment.config.take().is_some() {
        server.performance_multiplier = None;
        server.open_metrics = false;
        deployment.storage = Storage::default();
        blueprint.seal.kind = SealKind::Shamir;
        blueprint.tls.enabled = false;
        blueprint.tls.min_version = String::new();
        info.overrides.retain(|line| !OF_SERVER_CONFIG.iter().any(|start| line.starts_with(start)));
    }
    for balancer in &mut deployment.client_path.balancers {
        balancer.kind = BalancerKind::Nginx { max_fails: 0, fail_timeout: Span::default() };
        balancer.program.folder.clear();
    }
    for client in &mut deployment.client_path.clients {
        client.config = None;
        client.program.folder.clear();
    }
    info.overrides.retain(|line| !line.starts_with(OF_CLIENT_CONFIG));
    info
}

/// A run records the path of a balancer's or a client's file, but not its text.
pub fn settings(scenario: &Scenario) -> Settings {
    let mut settings = Settings::new();
    let deployment = &scenario.deployment;
    if let Some(config) = &deployment.config {
        add_options(&mut settings, "", &config.options);
        // On hosts, the files run with the options that a rewritten one lacks.
        let value = if deployment.hosts.are_used() { "set" } else { "set but not tested" };
        for change in config.changes.iter().filter(|change| change.kind == ConfigChangeKind::LeftOut) {
            settings.entry(change.option.clone()).or_insert_with(|| value.to_owned());
        }
        let tested = scenario.blueprint.seal.kind.name();
        let written = config.seal.as_deref();
        let stand_in =
            written.filter(|kind| *kind != tested).map(|kind| format!("{kind}, tested as {tested}"));
        settings.insert("seal".to_owned(), stand_in.unwrap_or_else(|| tested.to_owned()));
    }
    for balancer in &deployment.client_path.balancers {
        let kind = serde_json::to_value(&balancer.kind).unwrap_or_default();
        for options in kind.as_object().into_iter().flat_map(|by_kind| by_kind.values()) {
            add_fields(&mut settings, &balancer.id, options);
        }
    }
    for client in &deployment.client_path.clients {
        let config = serde_json::to_value(&client.config).unwrap_or_default();
        add_fields(&mut settings, &format!("{}.config", client.id), &config);
    }
    settings
}

fn add_options(settings: &mut Settings, stanza: &str, options: &[ConfigOption]) {
    for ConfigOption { name, value } in options.iter().filter(|option| !option.name.starts_with("left_out_"))
    {
        let name = format!("{stanza}{name}");
        let text = match value {
            ConfigValue::OfNode => continue,
            ConfigValue::Plain(value) => text_of(value),
            ConfigValue::Block { labels, options } => {
                add_options(settings, &format!("{name}."), options);
                labels.join(" ")
            }
        };
        if !text.is_empty() {
            settings.entry(name).and_modify(|earlier| *earlier += &format!(", {text}")).or_insert(text);
        }
    }
}

fn add_fields(settings: &mut Settings, name: &str, value: &Value) {
    match value {
        Value::Null => {}
        Value::Object(fields) => {
            fields.iter().for_each(|(key, field)| add_fields(settings, &format!("{name}.{key}"), field));
        }
        _ => {
            settings.insert(name.to_owned(), text_of(value));
        }
    }
}

/// Servers read `"1"` as they read `1`.
fn text_of(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Keeps the end, in which paths differ.
pub fn shown(value: Option<&String>) -> String {
    let Some(value) = value else { return "not set".to_owned() };
    match value.char_indices().rev().nth(VALUE_CHARACTERS_MAX) {
        Some((start, _)) => format!("…{}", &value[start..]),
        None => value.clone(),
    }
}
