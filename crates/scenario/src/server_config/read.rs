//! Reads a server configuration, and chooses its storage, its listener and its seal.

use super::filter::filter;
use super::known_options::{CERTIFICATES, lists};
use super::merge_files::{merge, name_of};
use super::values::{is_true, shown, typed, written};
use crate::error_collector::ErrorCollector;
use crate::raw::RawScenario;
use std::path::{Path, PathBuf};
use vaultquake_model::ConfigChangeKind::{Added, LeftOut, Replaced};
use vaultquake_model::input::{Attribute, ConfigFile, Hcl, InputError, at_home, read_server_config};
use vaultquake_model::{ConfigOption, ConfigValue, ServerConfig, Storage};

/// Ten times as many as a large configuration has.
const OPTIONS_MAX: usize = 2_000;
const SEALS: &str = "alicloudkms awskms azurekeyvault gcpckms kmip ocikms pkcs11 static transit";
const ALL_FILES: &str = "if your servers get several files with -config, name them all, or their folder";

#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    #[error(transparent)]
    Unreadable(#[from] InputError),
    /// No node could start with it.
    #[error("{files}: {why}")]
    Unusable { files: String, why: String },
}

/// Reads the files and folders that a server gets with `-config`.
///
/// # Errors
/// A file cannot be read or parsed, or the files lack what every server needs. No value is quoted.
pub fn read_config(paths: &[PathBuf]) -> Result<ServerConfig, ConfigError> {
    let config = adapt(&read_server_config(paths)?).map_err(|why| {
        let files: Vec<_> = paths.iter().map(|path| path.display().to_string()).collect();
        ConfigError::Unusable { files: files.join(", "), why }
    })?;
    let absolute = |path: &PathBuf| std::path::absolute(path).unwrap_or_else(|_| path.clone());
    Ok(ServerConfig { paths: paths.iter().map(absolute).collect(), ..config })
}

/// The configuration that a scenario names. Outer `None`: an error was found.
pub(super) fn of_scenario(checker: &mut ErrorCollector, raw: &RawScenario) -> Option<Option<ServerConfig>> {
    let Some(named) = raw.server.as_ref().and_then(|server| server.config.as_ref()) else {
        return Some(None);
    };
    let folder = checker.source.path.parent().unwrap_or(Path::new(""));
    let path = |text: &String| folder.join(at_home(text.into()).unwrap_or_else(|_| text.into()));
    let paths: Vec<PathBuf> = named.value.paths().iter().map(path).collect();
    if paths.is_empty() || named.value.paths().iter().any(String::is_empty) {
        checker.error(named, "`config` is empty", "name a file or a folder, such as `./vault.hcl`");
        return None;
    }
    let read = read_config(&paths);
    let refused =
        |error: ConfigError| checker.error(named, "this configuration cannot be used", error.to_string());
    read.map(Some).map_err(refused).ok()
}

pub(super) fn adapt(files: &[ConfigFile]) -> Result<ServerConfig, String> {
    if files.iter().map(|file| count(&file.hcl)).sum::<usize>() > OPTIONS_MAX {
        return Err(format!("there are more than {OPTIONS_MAX} options; is this a server's configuration?"));
    }
    let top = merge(files);
    let stanzas = |names: &str| -> Vec<(String, &Hcl)> {
        let named = top.iter().filter(|attribute| lists(names, &name_of(attribute)));
        named.flat_map(|attribute| typed(&attribute.value)).collect()
    };
    let is_chosen =
        |attribute: &&Attribute| lists("storage ha_storage listener seal hsm", &name_of(attribute));
    let others: Vec<&Attribute> = top.iter().copied().filter(|attribute| !is_chosen(attribute)).collect();
    let mut config = ServerConfig::default();
    config.options = filter(&mut config, "", &others);
    storage(&mut config, &stanzas("storage"), &stanzas("ha_storage"))?;
    listener(&mut config, &stanzas("listener"))?;
    config.has_seal_plugin = stanzas("plugin").iter().any(|(kind, _)| kind == "kms");
    seal(&mut config, &stanzas("seal hsm"))?;
    for name in ["api_addr", "cluster_addr"] {
        if !config.options.iter().chain(config.stanza("storage")).any(|option| option.is(name)) {
            config.note(Added, name, "the nodes need them; your servers may get them from their environment");
        }
    }
    Ok(config)
}

fn count(value: &Hcl) -> usize {
    value.attributes().iter().map(|(_, value)| 1 + count(value)).sum()
}

fn storage(
    config: &mut ServerConfig,
    stanzas: &[(String, &Hcl)],
    for_ha: &[(String, &Hcl)],
) -> Result<(), String> {
    let (kind, body) = match stanzas {
        [only] => only,
        [] => {
            return Err(format!("there is no `storage` stanza, without which no server starts; {ALL_FILES}"));
        }
        _ => {
            return Err(
                "one file has several `storage` stanzas, and a server permits one; remove the others".into(),
            );
        }
    };
    let storage = Storage::from_name(kind);
    let mut options = storage.map(|_| filter(config, "storage.", &body.entries())).unwrap_or_default();
    if storage.is_none() {
        let named = format!("storage \"{}\"", shown(kind));
        config.note(Replaced, &named, "Vaultquake cannot start it, so the nodes use Raft");
        config.untested_storage = Some(named);
        if config.options.extract_if(.., |option| option.is("disable_clustering")).count() > 0 {
            config.note(LeftOut, "disable_clustering", "Raft needs clustering");
        }
        if !config.options.iter().any(|option| option.is("disable_mlock")) {
            config.options.push(ConfigOption::plain("disable_mlock", true));
            config.note(Added, "disable_mlock", "Vault does not start with Raft unless it is set");
        }
    }
    if storage == Some(Storage::Postgresql) && !written(body, "ha_enabled").is_some_and(|it| is_true(&it)) {
        options.retain(|option| !option.is("ha_enabled"));
        config.note(Added, "storage.ha_enabled", "without it, every node would be active");
        config.untested_storage = Some("PostgreSQL without `ha_enabled`".to_owned());
    }
    for (of_ha, _) in for_ha {
        let named = format!("ha_storage \"{}\"", shown(of_ha));
        config.note(LeftOut, &named, "the nodes elect their leader through their storage");
        if of_ha != kind {
            config.untested_storage = Some(format!("storage \"{}\" with {named}", shown(kind)));
        }
    }
    config.options.push(ConfigOption::block(
        "storage",
        vec![storage.unwrap_or_default().name().into()],
        options,
    ));
    Ok(())
}

/// Nodes get one listener: the first that serves clients on other hosts.
fn listener(config: &mut ServerConfig, stanzas: &[(String, &Hcl)]) -> Result<(), String> {
    let is_on = |block: &Hcl, name| written(block, name).is_some_and(|value| is_true(&value));
    let serves_clients = |(kind, body): &&(String, &Hcl)| {
        kind == "tcp"
            && written(body, "role").as_deref() != Some("metrics_only")
            && !body.all("telemetry").iter().any(|telemetry| is_on(telemetry, "metrics_only"))
    };
    let is_local = |(_, body): &&(String, &Hcl)| {
        let is_loopback =
            |address: String| ["127.", "localhost", "[::1]"].iter().any(|it| address.starts_with(it));
        written(body, "address").is_none_or(is_loopback)
    };
    let Some(chosen) = stanzas.iter().filter(serves_clients).min_by_key(is_local) else {
        return Err(format!("there is no `listener \"tcp\"` stanza that serves clients; {ALL_FILES}"));
    };
    for (number, other) in (1..).zip(stanzas).filter(|(_, other)| !std::ptr::eq(*other, chosen)) {
        let named = format!("listener {number} (\"{}\")", shown(&other.0));
        config.note(LeftOut, named, "a node has one listener, the first that serves other hosts");
    }
    let mut entries = chosen.1.entries();
    entries.retain(|entry| !lists("type role", &name_of(entry)));
    let options = filter(config, "listener.", &entries);
    let has = |name| options.iter().any(|option| option.is(name) && option.value == ConfigValue::OfNode);
    let has_certificate = has("tls_cert_file") && has("tls_key_file");
    if !is_on(chosen.1, "tls_disable") && !has_certificate {
        if !entries.iter().any(|entry| lists("tls_acme_*", &name_of(entry))) {
            return Err("the listener has neither `tls_disable = true` nor both `tls_cert_file` and `tls_key_file`, so a \
                        server has no certificate; check their spelling and their place"
                .into());
        }
        config.note(Added, "listener.tls_cert_file", CERTIFICATES);
    }
    config.options.push(ConfigOption::block("listener", vec!["tcp".into()], options));
    Ok(())
}

fn seal(config: &mut ServerConfig, stanzas: &[(String, &Hcl)]) -> Result<(), String> {
    for (kind, body) in stanzas.iter().filter(|(kind, _)| kind != "shamir") {
        let named = format!("seal \"{}\"", shown(kind));
        if !lists(SEALS, kind) && !config.has_seal_plugin {
            return Err(format!("no server has a {named}; the types are {}", SEALS.replace(' ', ", ")));
        }
        if written(body, "disabled").is_some_and(|value| is_true(&value)) || config.seal.is_some() {
            config.note(LeftOut, named, "the nodes have one seal, and it is not migrated");
        } else {
            config.seal = Some(shown(kind).to_owned());
        }
    }
    Ok(())
}
