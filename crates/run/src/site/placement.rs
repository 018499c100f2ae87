//! Chooses whether the user's files run as they are, or rewritten.

use super::config::{NodeConfig, address, host_name};
use super::layout::Layout;
use super::services::{is_kms_plugin, is_replaced_seal, refuse_migration};
use vaultquake_cluster::hosts::lacks_namespaces;
use vaultquake_cluster::netns::find_nft;
use vaultquake_input::client_path::users_file;
use vaultquake_input::{Hcl, read_server_config_texts};
use vaultquake_model::error::Result;
use vaultquake_model::{ConfigFile, FaultKind, InvariantId, NodeHost, Placement, Scenario, bail};

/// These faults write a node's configuration or certificate, or know the nodes by Vaultquake's ids.
const NEED_REWRITING: [FaultKind; 10] = {
    use FaultKind::*;
    [
        Lose,
        Join,
        RemovePeer,
        RenewCertificate,
        ExpireCertificate,
        FailDisk,
        HangDisk,
        Corrupt,
        MigrateSeal,
        ForceRestore,
    ]
};

/// These options need a program, a licence or an authority that the sandbox lacks.
const NEED_OUTSIDE: [&str; 7] =
    ["plugin", "initialize", "entropy", "kms_library", "license_path", "tls_acme_domains", "ha_storage"];

/// `has_processes` tells whether the run starts new nodes as child processes.
pub fn choose_placement(scenario: &mut Scenario, has_processes: bool) {
    let path = &mut scenario.deployment.client_path;
    path.has_hosts = has_processes
        && scenario.deployment.hosts.placement == Placement::Unset
        && path.clients.iter().any(|client| client.config.is_some())
        && lacks_namespaces().is_none();
    if scenario.deployment.config.is_none() {
        return;
    }
    let is_listed = !scenario.deployment.hosts.listed.is_empty();
    let checked = read_first_host(scenario).and_then(|()| {
        if has_processes {
            check_scenario(scenario).and_then(|()| check_files(scenario, is_listed))
        } else {
            bail!("only new nodes of the process backend get hosts of their own")
        }
    });
    let placement = &mut scenario.deployment.hosts.placement;
    if *placement == Placement::Unset {
        *placement = checked
            .err()
            .map(String::from)
            .or_else(lacks_namespaces)
            .map_or(Placement::OnHosts, Placement::Rewritten);
    }
}

fn read_first_host(scenario: &mut Scenario) -> Result<()> {
    let listed = &mut scenario.deployment.hosts.listed;
    if listed.is_empty() {
        listed.push(NodeHost::default());
    }
    if let Some(config) = &scenario.deployment.config
        && listed[0].config.is_empty()
    {
        listed[0].config =
            read_server_config_texts(&config.paths)?.into_iter().map(ConfigFile::from).collect();
    }
    Ok(())
}

fn check_scenario(scenario: &Scenario) -> Result<()> {
    let Some(config) = &scenario.deployment.config else { return Ok(()) };
    if let Some(fault) = NEED_REWRITING.into_iter().find(|fault| scenario.has_fault(*fault)) {
        bail!("the fault `{fault}` needs files that Vaultquake has written");
    }
    if let Some(storage) = &config.untested_storage {
        bail!("Vaultquake cannot start {storage}");
    }
    refuse_migration(&scenario.deployment.hosts.listed)?;
    let deployment = &scenario.deployment;
    // A copy reaches no such service in any case.
    let reaches_out =
        !deployment.from_snapshot && !scenario.actions.is_empty() || scenario.requests().next().is_some();
    // A twin is filled in each run, which is slower.
    let has_saved_store = deployment.fill.is_some() && deployment.twin.is_none();
    for (applies, reason) in [
        (scenario.blueprint.seal.kind != config.seal_kind(), "the scenario names another seal"),
        (scenario.server.trailing_logs.is_some(), "the scenario shortens Raft's log"),
        (has_saved_store, "the filled store has Vaultquake's addresses"),
        (
            deployment.from_snapshot && scenario.expects(InvariantId::SnapshotEqual.name()),
            "the snapshot of a copy is restored with options that your files lack",
        ),
        (scenario.stretched_to().is_some(), "a long run rotates only the files that it has chosen"),
        (reaches_out, "the scenario's requests may need services outside the sandbox"),
        (scenario.runs_programs(), "the scenario's programs could follow a redirect to your real servers"),
        (
            scenario.timeline.iter().any(|step| step.fault.is_of_links() && !step.disturbs_storage())
                && find_nft().is_none(),
            "network faults between hosts need `nft`; install nftables",
        ),
    ] {
        if applies {
            bail!("{reason}");
        }
    }
    Ok(())
}

/// Stored drills of `assess` that list no hosts have only a part of the balancer's file.
fn is_drill_with_excerpt(scenario: &Scenario, lists_hosts: bool) -> bool {
    const BLUEPRINT_OF_DRILLS: &str = "assessed";
    let mut balancers = scenario.deployment.client_path.balancers.iter();
    !lists_hosts
        && scenario.blueprint.name == BLUEPRINT_OF_DRILLS
        && balancers.any(|balancer| users_file(&balancer.kind).is_some())
}

fn check_files(scenario: &Scenario, is_listed: bool) -> Result<()> {
    if is_drill_with_excerpt(scenario, is_listed) {
        bail!("the drill has only an excerpt of the balancer's file; run `assess` again");
    }
    let layout =
        Layout::new(&scenario.deployment.hosts.listed, scenario.blueprint.nodes.into(), |host| &host.config)?;
    let configs: Vec<_> = layout.nodes.iter().map(|node| &node.config).collect();
    for option in configs.iter().flat_map(|config| config.options()) {
        if let Some(name) = NEED_OUTSIDE.iter().find(|name| **name == option.name() && !is_kms_plugin(option))
        {
            bail!("`{name}` needs something outside the sandbox");
        }
    }
    let entries = configs.iter().flat_map(|config| &config.parsed).flat_map(Hcl::entries);
    let kept = entries.filter(|entry| !is_replaced_seal(entry));
    for option in kept.flat_map(|entry| entry.value.descendants().into_iter().chain([entry])) {
        let is_evaluated = option.value.text().is_some_and(|text| text.replace(' ', "").contains("{{Get"));
        if option.value.is_template() && !is_evaluated && !option.name().starts_with("tls_cipher") {
            // The lines of a text inside another file are not those of that file.
            bail!("`{}` has a placeholder (name the file that a server gets)", option.name());
        }
    }
    // One file that was written for a single machine says nothing about three hosts.
    let is_local = |config: &NodeConfig| {
        let is_loopback = |text: &String| address(text).is_some_and(|at| at.is_loopback());
        config.api_listener().and_then(|listener| listener.address()).is_none_or(|at| at.is_loopback())
            || config.cluster_addr().iter().chain(&config.api_addr()).any(is_loopback)
    };
    let sockets: Vec<_> = configs
        .iter()
        .filter_map(|config| {
            Some((
                host_name(&config.cluster_addr().or(config.api_addr())?),
                config.api_listener()?.address()?.port,
            ))
        })
        .collect();
    let share_a_host =
        sockets.iter().any(|(host, port)| sockets.iter().any(|other| other.0 == *host && other.1 != *port));
    let joins_locally = configs[0].peers().is_empty() && configs[0].joins("leader_api_addr").len() > 1;
    if share_a_host || is_local(configs[0]) && (joins_locally || !is_listed && configs[0].peers().is_empty())
    {
        bail!("the files put several nodes on one machine");
    }
    Ok(())
}
