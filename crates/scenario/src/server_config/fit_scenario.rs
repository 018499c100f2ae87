//! Makes a scenario say what the configuration says, so that it is checked and judged as it runs.

use super::read::of_scenario;
use crate::error_collector::ErrorCollector;
use crate::raw::RawScenario;
use crate::validate::seal;
use vaultquake_input::Hcl;
use vaultquake_model::ConfigChangeKind::{Added, LeftOut, Overruled, Replaced};
use vaultquake_model::error::Result;
use vaultquake_model::{Blueprint, ConfigOption, ConfigValue, Scenario, SealKind, ServerConfig};

/// Returns the configuration that is `given`, or else the one that the scenario names, and gives the
/// blueprint its TLS and its seal. Outer `None`: an error was found.
pub(crate) fn put_in_place(
    checker: &mut ErrorCollector,
    raw: &RawScenario,
    given: Option<&ServerConfig>,
    blueprint: Option<&mut Blueprint>,
) -> Option<Option<ServerConfig>> {
    let mut config = given.map_or_else(|| of_scenario(checker, raw), |given| Some(Some(given.clone())))?;
    if let Some((config, blueprint)) = config.as_mut().zip(blueprint) {
        let names_a_seal = raw.seal.is_some() && blueprint.seal.kind.opens_itself();
        fit_blueprint(config, names_a_seal, blueprint);
    }
    Some(config)
}

/// A scenario that is about a seal that opens itself keeps it.
fn fit_blueprint(config: &mut ServerConfig, names_a_seal: bool, blueprint: &mut Blueprint) {
    let of_listener = |name| kept(config.stanza("listener"), |option| option.is(name));
    blueprint.tls.enabled = of_listener("tls_disable").flag() != Some(true);
    blueprint.tls.min_version = of_listener("tls_min_version").text().unwrap_or_else(|| "tls12".to_owned());
    if !names_a_seal {
        seal::replace(blueprint, config.seal_kind(), "Your configuration decides");
    }
    let tested = format!("a {} seal on this machine stands in for it", blueprint.seal.kind.name());
    match config.seal.clone() {
        Some(kind) => config.note(Replaced, format!("seal \"{kind}\""), tested),
        None if blueprint.seal.kind.opens_itself() => config.note(Added, "seal", "the scenario names one"),
        None => {}
    }
}

/// Gives the scenario the configuration, with its storage and its timing.
pub(crate) fn tune(scenario: &mut Scenario, config: Option<ServerConfig>) {
    let Some(mut config) = config else { return };
    const DECIDES: &str = "your configuration decides, also where it leaves the default";
    let storage = config.storage();
    // Unlike all other names, those of the storage's options must be in lower case.
    let multiplier = kept(config.stanza("storage"), |option| option.name == "performance_multiplier");
    let multiplier =
        if storage.is_raft() { multiplier.text().and_then(|value| value.parse().ok()) } else { None };
    let telemetry = config.stanza("listener").iter().filter(|option| option.is("telemetry"));
    let telemetry: Vec<ConfigOption> = telemetry.flat_map(ConfigOption::options).cloned().collect();
    let open_metrics = kept(&telemetry, |option| option.is("unauthenticated_metrics_access"));
    let open_metrics = open_metrics.flag() == Some(true);

    let has_storage = scenario.storage() != storage && !scenario.storage().is_raft();
    let tuning = &mut scenario.server;
    for (name, is_overruled) in [
        ("storage", has_storage),
        (
            "performance_multiplier",
            tuning.performance_multiplier.is_some_and(|candidate| Some(candidate) != multiplier),
        ),
        ("open_metrics", tuning.open_metrics && !open_metrics),
        ("how long nodes keep metrics", tuning.metrics_retention.take().is_some()),
    ] {
        if is_overruled {
            config.note(Overruled, name, DECIDES);
        }
    }
    if tuning.trailing_logs.is_some() {
        for name in ["trailing_logs", "snapshot_threshold", "snapshot_interval"] {
            config.note(Replaced, format!("storage.{name}"), "the scenario is about a short log");
        }
    }
    tuning.performance_multiplier = multiplier;
    tuning.open_metrics = open_metrics;
    scenario.deployment.storage = storage;
    scenario.deployment.config = Some(config);
}

/// Changes what the copy of a cluster needs differently. Does nothing to a scenario without a configuration.
///
/// # Errors
/// The configuration is not that of a cluster with Raft storage.
pub fn fit_config_to_copy(scenario: &mut Scenario) -> Result<()> {
    const OF_UPLOAD: &str = "the snapshot is uploaded, and a root token is made from your keys";
    let blueprint = &mut scenario.blueprint;
    let deployment = &mut scenario.deployment;
    let Some(config) = &mut deployment.config else { return Ok(()) };
    if !deployment.storage.is_raft() || config.untested_storage.is_some() {
        let reason = "a snapshot comes from Raft storage, and this configuration has another storage; name the \
                   configuration of the cluster that the snapshot is from, or for --migrate the new one";
        return Err(reason.into());
    }
    if let Some(kind) = config.seal.take() {
        let named = format!("seal \"{kind}\"");
        config.changes.retain(|change| change.option != named);
        config.note(Replaced, named, "the copy has the seal of the snapshot, as --seal describes it");
        blueprint.seal.kind = SealKind::Shamir;
    }
    remove(config, "listener", "tls_disable");
    if !std::mem::replace(&mut blueprint.tls.enabled, true) {
        config.note(Replaced, "listener.tls_disable", "a copy has TLS, so that certificates can log in");
    }
    let level = kept(&config.options, |option| option.is("log_level")).text().unwrap_or_default();
    if matches!(&*level.trim().to_lowercase(), "warn" | "warning" | "err" | "error") {
        config.options.retain(|option| !option.is("log_level"));
        config.note(LeftOut, "log_level", "the logs of a copy are compared");
    }
    for (stanza, name) in [
        ("listener.", "http_read_timeout"),
        ("listener.", "max_request_duration"),
        ("listener.", "disable_unauthed_generate_root_endpoints"),
        ("", "enable_unauthenticated_access"),
        ("", "allow_audit_log_prefixing"),
    ] {
        let options = if stanza.is_empty() { &config.options } else { config.stanza("listener") };
        let kind = if options.iter().any(|option| option.is(name)) { Replaced } else { Added };
        config.note(kind, format!("{stanza}{name}"), OF_UPLOAD);
    }
    Ok(())
}

/// The last value of an option that nodes get, or null.
fn kept(options: &[ConfigOption], is_it: impl Fn(&ConfigOption) -> bool) -> Hcl {
    match options.iter().rfind(|option| is_it(option)).map(|option| &option.value) {
        Some(ConfigValue::Plain(value)) => Hcl::Scalar(value.clone()),
        _ => Hcl::Scalar(serde_json::Value::Null),
    }
}

fn remove(config: &mut ServerConfig, stanza: &str, name: &str) {
    for option in config.options.iter_mut().filter(|option| option.is(stanza)) {
        if let ConfigValue::Block { options, .. } = &mut option.value {
            options.retain(|option| !option.is(name));
        }
    }
}
