//! Reads the files of each host that a scenario lists.

use super::read::paths_of;
use super::supervisor::supervisor;
use crate::error_collector::ErrorCollector;
use crate::raw::{RawHost, RawPaths, RawScenario};
use crate::spanned::Spanned;
use vaultquake_input::read_server_config_texts;
use vaultquake_model::{ConfigFile, NodeHost, NodeHosts, Placement};

/// `None`: an error was found.
pub(crate) fn hosts(checker: &mut ErrorCollector, raw: &RawScenario, nodes: u8) -> Option<NodeHosts> {
    let Some(server) = &raw.server else { return Some(NodeHosts::default()) };
    let first = checker.optional_number(server.first_host.as_ref(), 1..=nodes)?.unwrap_or(1);
    let mut hosts = NodeHosts { first: usize::from(first - 1), ..NodeHosts::default() };
    if server.rewrite == Some(true) {
        hosts.placement = Placement::Rewritten("the scenario has `rewrite: true`".to_owned());
    }
    let Some(listed) = &server.hosts else { return Some(hosts) };
    let has_next = |host: &RawHost| host.next_config.is_some();
    if server.config.is_none() {
        checker.error(listed, "`hosts` needs `config`", "name the first node's files as `server.config`");
    } else if listed.value.len() > nodes.into() {
        checker.error(listed, "there are more hosts than nodes", "remove some, or raise `nodes`");
    } else if listed.value.iter().any(has_next) && !has_next(&listed.value[0]) {
        checker.error(
            listed,
            "the first host has no `next_config`",
            "name its files, even if they do not change",
        );
    }
    for host in &listed.value {
        hosts.listed.push(NodeHost {
            names: host.names.clone(),
            config: files(checker, host.config.as_ref())?,
            next_config: files(checker, host.next_config.as_ref())?,
            environment: host.environment.clone(),
            next_environment: host.next_environment.clone(),
            shared_names: host.shared_names.clone(),
            supervisor: host.supervisor.as_ref().map(|raw| supervisor(checker, raw)).unwrap_or_default(),
            is_guessed: host.guessed == Some(true),
        });
    }
    Some(hosts)
}

fn files(checker: &mut ErrorCollector, named: Option<&Spanned<RawPaths>>) -> Option<Vec<ConfigFile>> {
    let Some(named) = named else { return Some(Vec::new()) };
    let read = read_server_config_texts(&paths_of(checker, named)?);
    let texts =
        read.map_err(|error| checker.error(named, "these files cannot be used", error.to_string())).ok()?;
    Some(texts.into_iter().map(ConfigFile::from).collect())
}
