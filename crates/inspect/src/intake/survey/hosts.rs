//! Gives each server of the drills its configuration, together with its pod, its container or its unit.

use crate::intake::server::{self, Node};
use crate::intake::shell::{Shell, has_gap, stem};
use crate::intake::{Configuration, Deployment, ServerHost, ServerProcess, Source, Unsealer};
use vaultquake_input::Hcl;
use vaultquake_input::configcheck::Address;
use vaultquake_model::{FileDifference, Product};

/// The units of the makers' packages read these.
const ENVIRONMENT_FILES: [&str; 2] = ["vault.env", "openbao.env"];
const STAND_IN_SEAL: &str = "seal \"transit\" {\naddress = \"https://stand-in-seal:8200\"\n\
                             token = \"stand-in-secret\"\nkey_name = \"unseal\"\n\
                             mount_path = \"transit/\"\n}\n";

/// `found` are the pods or containers. The result is never empty.
pub fn hosts(
    deployment: &Deployment,
    nodes: &[Node],
    found: Vec<ServerHost>,
    beside: &[&Source],
) -> Vec<ServerHost> {
    let facts = &deployment.facts;
    let location = &deployment.server.storage_location;
    // The user may have named another configuration.
    let has_own = |host: &ServerHost| {
        host.configuration
            .first()
            .is_some_and(|source| nodes.iter().any(|node| node.texts[0].source.file == source.file))
    };
    let is_found = !found.is_empty() && found.iter().all(has_own);
    let mut hosts = if is_found { found } else { with_units(deployment, beside) };
    if facts.configuration.value() == Some(&Configuration::Defaults) {
        let mut process = ServerProcess { is_guessed: true, ..ServerProcess::at(location) };
        process.supervisor.restart = hosts[0].process.supervisor.restart.take();
        process.differences = std::mem::take(&mut hosts[0].process.differences);
        let configuration = vec![server::runnable_of_facts(facts, location)];
        hosts = vec![ServerHost { configuration, process, ..ServerHost::default() }];
    }
    hosts.truncate(facts.node_count().max(1).into());
    for (index, ServerHost { names, configuration, process, .. }) in hosts.iter_mut().enumerate() {
        let node = nodes.get(index).unwrap_or(&nodes[0]);
        note_guesses(node, process);
        if is_found && node.is_uncertain() {
            // A volume may be among what is not known.
            process.supervisor.emptied = Default::default();
            process.supervisor.read_only = Default::default();
        }
        note_foreign_name(names, configuration, process);
        process.supervisor.unseals =
            deployment.is_on_kubernetes && facts.unseal.value() == Some(&Unsealer::Program);
        if let Some(seal) = &nodes[0].config.seal
            && nodes[0].stanzas("seal").is_empty()
        {
            let mut stanza = format!("seal \"{seal}\" {{}}\n");
            if process.variable("SEAL_TYPE") != Some(seal) {
                let done = "A transit seal stood in for yours, which no configuration shows.";
                process.note_at(location, FileDifference::minor(done, "the options of your seal"));
                process.environment.retain(|name, _| !matches!(&**name, "VAULT_ADDR" | "BAO_ADDR"));
                stanza = STAND_IN_SEAL.to_owned();
            }
            process.is_guessed = true;
            configuration.push(Source::implied(location, stanza));
        }
        let disables_mlock = process.variable("DISABLE_MLOCK").cloned().or(node.option("disable_mlock"));
        let locks = !matches!(disables_mlock.as_deref(), Some("true" | "True" | "1"));
        if process.may_lack_mlock && locks && facts.product.value() == Some(&Product::Vault) {
            let done = "The servers could lock their memory, although no file gives them `IPC_LOCK`.";
            process.note(FileDifference::decisive(done, "whether yours can"));
        }
    }
    hosts
}

fn with_units(deployment: &Deployment, beside: &[&Source]) -> Vec<ServerHost> {
    let mut units = deployment.operations.notes.server_processes.clone();
    if units.is_empty() {
        let files = beside.iter().filter(|source| ENVIRONMENT_FILES.contains(&stem(&source.file)));
        units.extend(files.copied().map(of_environment_file));
    }
    let mut configurations = deployment.server.configurations.clone();
    let mut first = units.first().cloned().unwrap_or_default();
    let has_identity = ["CLUSTER_ADDR", "RAFT_NODE_ID"]
        .iter()
        .any(|name| first.variable(name).is_some_and(|value| !value.contains(['$', '{'])));
    let texts = |sources: &[Source]| sources.iter().map(|source| source.text.clone()).collect::<Vec<_>>();
    if has_identity && configurations.iter().all(|files| texts(files) == texts(&configurations[0])) {
        let differ = units.iter().any(|unit| unit.environment != first.environment);
        configurations = vec![configurations[0].clone(); if differ { units.len() } else { 1 }];
    }
    if units.len() != configurations.len() {
        if units
            .iter()
            .any(|unit| (&unit.supervisor, &unit.environment) != (&first.supervisor, &first.environment))
        {
            first.note(FileDifference::decisive(
                "All servers got this unit, although there are others.",
                "those",
            ));
        }
        if has_identity && configurations.len() > 1 {
            first.environment.retain(|name, _| {
                !["API_ADDR", "CLUSTER_ADDR", "NODE_ID"].iter().any(|end| name.ends_with(end))
            });
            let done = "The variables with a node's addresses and id were left out, because no file \
                        shows whose they are.";
            first.note(FileDifference::decisive(done, "whether each node has its own"));
        }
        first.differences.extend(units.into_iter().flat_map(|unit| unit.differences));
        units = vec![first; configurations.len()];
    }
    let host = |(configuration, process)| ServerHost { configuration, process, ..ServerHost::default() };
    configurations.into_iter().zip(units).map(host).collect()
}

/// The drills give a node the name that it advertises to its peers, even if its pod or container has only
/// others.
fn note_foreign_name(names: &[String], configuration: &[Source], process: &mut ServerProcess) {
    let in_file = |source: &Source| Hcl::parse(&source.text).ok()?.get("cluster_addr")?.text();
    let text =
        process.variable("CLUSTER_ADDR").cloned().or_else(|| configuration.iter().rev().find_map(in_file));
    let Some(at) = text.filter(|text| !has_gap(text)).and_then(|text| Address::parse(&text)) else { return };
    let is_own = names.iter().any(|name| name.eq_ignore_ascii_case(&at.host));
    if !(names.is_empty() || is_own || at.is_loopback() || at.is_unspecified()) {
        let done = "The host of `cluster_addr` was created, although it is no name of this container.";
        process.note(FileDifference::decisive(done, "whether it leads there"));
    }
}

fn of_environment_file(source: &Source) -> ServerProcess {
    let mut shell = Shell::default();
    let mut process = ServerProcess::at(&source.location(1));
    shell.variables.load(&source.text);
    shell.variables.values.iter().for_each(|(name, value)| process.set_variable(name, value));
    process
}

/// A line that still has a placeholder gets its stand-in when the drills are planned.
fn note_guesses(node: &Node, process: &mut ServerProcess) {
    process.is_guessed |= node.is_uncertain();
    for text in &node.texts {
        for (number, line) in (1..).zip(text.source.text.lines()) {
            if text.guessed_lines.contains(&number) && !line.contains("${") {
                let done = "No file decides this line of the template, so it was guessed.";
                process.note_at(
                    &text.source.location(number),
                    FileDifference::decisive(done, "what it becomes"),
                );
                process.is_guessed = true;
            }
        }
    }
}
