//! Reads a server configuration, and chooses its storage, its listener and its seal.

use super::filter::{filter, shown};
use super::merge_files::merge;
use crate::error_collector::ErrorCollector;
use crate::raw::{RawPaths, RawScenario};
use crate::spanned::Spanned;
use std::path::PathBuf;
use vaultquake_input::configcheck::options::{CERTIFICATES, all_types};
use vaultquake_input::{Attribute, ConfigFile, Hcl, InputError, at_home, read_server_config, typed_stanzas};
use vaultquake_model::ConfigChangeKind::{Added, LeftOut, Replaced};
use vaultquake_model::error::Result;
use vaultquake_model::{ConfigOption, ConfigValue, ServerConfig, Storage, bail};

/// Ten times as many as a large configuration has.
const OPTIONS_MAX: usize = 2_000;
const ALL_FILES: &str = "if your servers get several files with -config, name them all, or their folder";

#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    #[error(transparent)]
    Unreadable(#[from] InputError),
    /// No node could start with it.
    #[error("{files}: {reason}")]
    Unusable {
        files: String,
        #[source]
        reason: vaultquake_model::error::Error,
    },
}

/// Reads the files and folders that a server gets with `-config`.
///
/// # Errors
/// A file cannot be read or parsed, or the files lack what every server needs. No value is quoted.
pub fn read_config(paths: &[PathBuf]) -> Result<ServerConfig, ConfigError> {
    let config = adapt(&read_server_config(paths)?).map_err(|reason| {
        let files: Vec<_> = paths.iter().map(|path| path.display().to_string()).collect();
        ConfigError::Unusable { files: files.join(", "), reason }
    })?;
    let absolute = |path: &PathBuf| std::path::absolute(path).unwrap_or_else(|_| path.clone());
    Ok(ServerConfig { paths: paths.iter().map(absolute).collect(), ..config })
}

/// The configuration that a scenario names. Outer `None`: an error was found.
pub(super) fn of_scenario(checker: &mut ErrorCollector, raw: &RawScenario) -> Option<Option<ServerConfig>> {
    let Some(named) = raw.server.as_ref().and_then(|server| server.config.as_ref()) else {
        return Some(None);
    };
    let read = read_config(&paths_of(checker, named)?);
    let refused =
        |error: ConfigError| checker.error(named, "this configuration cannot be used", error.to_string());
    read.map(Some).map_err(refused).ok()
}

pub(super) fn paths_of(checker: &mut ErrorCollector, named: &Spanned<RawPaths>) -> Option<Vec<PathBuf>> {
    let folder = &checker.folder;
    let path = |text: &String| folder.join(at_home(text.into()).unwrap_or_else(|_| text.into()));
    let paths: Vec<PathBuf> = named.value.paths().iter().map(path).collect();
    if paths.is_empty() || named.value.paths().iter().any(String::is_empty) {
        return checker.reject(named, "`config` is empty", "name a file or a folder, such as `./vault.hcl`");
    }
    Some(paths)
}

/// Like [`read_config`], for files that are parsed already.
///
/// A mistake that is in a stanza of this name, such as `listener`.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct StanzaError {
    pub stanza: &'static str,
    message: String,
}

/// # Errors
/// The files lack what every server needs.
pub fn adapt(files: &[ConfigFile]) -> Result<ServerConfig> {
    if files.iter().map(|file| file.hcl.count_keys()).sum::<usize>() > OPTIONS_MAX {
        bail!("there are more than {OPTIONS_MAX} options; is this a server's configuration?");
    }
    let top = merge(files);
    let stanzas = |name| typed_stanzas(&top, name);
    let is_chosen = |it: &Attribute| matches!(&*it.name(), "storage" | "ha_storage" | "listener" | "seal");
    let others: Vec<&Attribute> = top.iter().copied().filter(|attribute| !is_chosen(attribute)).collect();
    let mut config = ServerConfig::default();
    config.options = filter(&mut config, "", &others);
    storage(&mut config, &stanzas("storage")?, &stanzas("ha_storage")?)?;
    listener(&mut config, &stanzas("listener")?)?;
    let mut plugins = top.iter().filter(|it| it.name() == "plugin").flat_map(|it| it.blocks());
    config.has_seal_plugin = plugins.any(|it| it.kind("plugin").as_deref() == Some("kms"));
    seal(&mut config, &stanzas("seal")?)?;
    for name in ["api_addr", "cluster_addr"] {
        if !config.options.iter().chain(config.stanza("storage")).any(|option| option.is(name)) {
            config.note(Added, name, "the nodes need them; your servers may get them from their environment");
        }
    }
    Ok(config)
}

fn storage(config: &mut ServerConfig, stanzas: &[(String, &Hcl)], for_ha: &[(String, &Hcl)]) -> Result<()> {
    let (kind, body) = match stanzas {
        [only] => only,
        [] => {
            bail!("there is no `storage` stanza, without which no server starts; {ALL_FILES}");
        }
        _ => {
            return Err("one file has several `storage` stanzas, and a server permits one; remove the \
                        others"
                .into());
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
    if storage == Some(Storage::Postgresql) && !body.is_on("ha_enabled") {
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
fn listener(config: &mut ServerConfig, stanzas: &[(String, &Hcl)]) -> Result<()> {
    let serves_clients = |(kind, body): &&(String, &Hcl)| kind == "tcp" && !body.serves_only_metrics();
    let is_local = |(_, body): &&(String, &Hcl)| {
        let is_loopback =
            |address: String| ["127.", "localhost", "[::1]"].iter().any(|it| address.starts_with(it));
        body.get("address").and_then(Hcl::text).is_none_or(is_loopback)
    };
    let Some(chosen) = stanzas.iter().filter(serves_clients).min_by_key(is_local) else {
        bail!("there is no `listener \"tcp\"` stanza that serves clients; {ALL_FILES}");
    };
    for (number, other) in (1..).zip(stanzas).filter(|(_, other)| !std::ptr::eq(*other, chosen)) {
        let named = format!("listener {number} (\"{}\")", shown(&other.0));
        config.note(LeftOut, named, "a node has one listener, the first that serves other hosts");
    }
    let mut entries = chosen.1.entries();
    entries.retain(|entry| !matches!(&*entry.name(), "type" | "role"));
    let options = filter(config, "listener.", &entries);
    let has = |name| options.iter().any(|option| option.is(name) && option.value == ConfigValue::OfNode);
    let has_certificate = has("tls_cert_file") && has("tls_key_file");
    if !chosen.1.is_on("tls_disable") && !has_certificate {
        if !entries.iter().any(|entry| entry.name().starts_with("tls_acme_")) {
            let message = "the listener has neither `tls_disable = true` nor both `tls_cert_file` and \
                           `tls_key_file`, so a server has no certificate; check their spelling and their place";
            return Err(StanzaError { stanza: "listener", message: message.into() }.into());
        }
        config.note(Added, "listener.tls_cert_file", CERTIFICATES);
    }
    config.options.push(ConfigOption::block("listener", vec!["tcp".into()], options));
    Ok(())
}

fn seal(config: &mut ServerConfig, stanzas: &[(String, &Hcl)]) -> Result<()> {
    for (kind, body) in stanzas.iter().filter(|(kind, _)| kind != "shamir") {
        let named = format!("seal \"{}\"", shown(kind));
        let types: Vec<_> = all_types("seal").into_iter().collect();
        if !types.contains(&kind.as_str()) && !config.has_seal_plugin {
            let message = format!("no server has a {named}; the types are {}", types.join(", "));
            return Err(StanzaError { stanza: "seal", message }.into());
        }
        if body.is_on("disabled") || config.seal.is_some() {
            config.note(LeftOut, named, "the nodes have one seal, and it is not migrated");
        } else {
            config.seal = Some(shown(kind).to_owned());
        }
    }
    Ok(())
}
