//! What does no harm while the nodes run, and breaks their restart or the rollback. A rehearsal on processes
//! cannot show it.

use crate::intake::server::Node;
use crate::intake::tree::has_extension;
use crate::intake::{Code, Deployment, FileRole, HazardScope, Tree, UpgradeHazard};
use vaultquake_input::configcheck::{Address, Release};
use vaultquake_model::Product;

/// Their commands can run before each start of a server.
const STARTING_FILES: [FileRole; 6] = [
    FileRole::BootScript,
    FileRole::ComposeFile,
    FileRole::ConfigMapContent,
    FileRole::Entrypoint,
    FileRole::HelmValues,
    FileRole::KubernetesObjects,
];

/// The engines and auth methods of Vault that OpenBao has only as plugins, or not at all.
const NOT_IN_OPENBAO: [&str; 9] =
    ["ad", "aws", "azure", "consul", "gcp", "github", "nomad", "okta", "terraform"];
const NOT_SINCE_OPENBAO_2_7: [&str; 3] = ["kerberos", "ldap", "radius"];

pub fn hazards(
    deployment: &Deployment,
    nodes: &[Node],
    tree: &Tree,
    release: &Release,
) -> Vec<UpgradeHazard> {
    let all = [
        forced_recovery(deployment, tree),
        address_of_pod(deployment, nodes),
        labels(deployment),
        claims_deleted(deployment),
        self_initialisation(nodes),
        own_seal(deployment, nodes),
        missing_engine(nodes, tree, release),
    ];
    all.into_iter().flatten().collect()
}

fn forced_recovery(deployment: &Deployment, tree: &Tree) -> Option<UpgradeHazard> {
    let location = tree.sources().find_map(|source| {
        let mut files = deployment.files.iter();
        let starts = files.any(|file| file.path == source.file && STARTING_FILES.contains(&file.taken_for));
        let writes_it = |line: &str| {
            line.contains("peers.json") && !line.starts_with('#') && (starts || line.starts_with("ExecStart"))
        };
        let index = source.text.lines().map(str::trim_start).position(writes_it)?;
        Some(source.location(index + 1))
    })?;
    Some(UpgradeHazard {
        name: "peers.json",
        is_certain: false,
        scope: HazardScope::NewNodes,
        what: "The start of a server may write `peers.json`. A restarted node would take its voters from that file, \
               and could lead beside the leader.",
        advice: "Remove that line, or accept this if it cannot run at an ordinary start.",
        location,
    })
}

/// The readers give pods the addresses that are kept for documentation.
fn address_of_pod(deployment: &Deployment, nodes: &[Node]) -> Option<UpgradeHazard> {
    if !deployment.is_on_kubernetes || deployment.facts.node_count() < 2 {
        return None;
    }
    let process = &deployment.server.hosts[0].process;
    let address = process.variable("CLUSTER_ADDR").cloned().or(nodes[0].option("cluster_addr"))?;
    if !address.contains("192.0.2.") && !address.contains("POD_IP") {
        return None;
    }
    Some(UpgradeHazard {
        name: "cluster_addr",
        is_certain: true,
        scope: HazardScope::NewNodes,
        what: "Raft knows the pods by their IP addresses, and a new pod gets another. The leader does not find it, so \
               the second one costs the quorum (hashicorp/vault#8489; read, not run).",
        advice: "Let the nodes join again under the names of their pods first, and try that on a test cluster.",
        location: process.location.clone().unwrap_or(deployment.location.clone()),
    })
}

/// The rule reports it only if the files show a client of that service.
fn labels(deployment: &Deployment) -> Option<UpgradeHazard> {
    if deployment.findings_of(Code::LabelsOfTheOtherProduct).next().is_some() {
        return None;
    }
    Some(UpgradeHazard {
        name: "labels",
        is_certain: true,
        scope: HazardScope::NewNodes,
        what: "A service selects Vault's label for the leader, which OpenBao does not set. So it has no pod once \
               OpenBao leads.",
        advice: "Add `server.extraLabels: { vault-active: \"true\" }` and `server.service.publishNotReadyAddresses: \
                 false`, or accept this if no client uses that service.",
        location: deployment.operations.notes.image_without_label.clone()?,
    })
}

fn claims_deleted(deployment: &Deployment) -> Option<UpgradeHazard> {
    Some(UpgradeHazard {
        name: "whenScaled",
        is_certain: true,
        scope: HazardScope::WayBack,
        what: "The rollback would delete every store, because the StatefulSet deletes the claims of pods that are \
               scaled away.",
        advice: "Set `persistentVolumeClaimRetentionPolicy.whenScaled` to `Retain` first.",
        location: deployment.operations.notes.claims_deleted_when_scaled.clone()?,
    })
}

fn self_initialisation(nodes: &[Node]) -> Option<UpgradeHazard> {
    let node =
        nodes.iter().find(|node| node.config.changes.iter().any(|change| change.option == "initialize"))?;
    Some(UpgradeHazard {
        name: "initialize",
        is_certain: true,
        scope: HazardScope::WayBack,
        what: "The rollback would fail, because with an `initialize` stanza each empty node founds a cluster of its own.",
        advice: "Remove the stanza first. A cluster that has been initialised does not need it.",
        location: node.location_of("initialize").unwrap_or(node.storage.location.clone()),
    })
}

/// The other nodes hide it as long as only one restarts.
fn own_seal(deployment: &Deployment, nodes: &[Node]) -> Option<UpgradeHazard> {
    let address = nodes[0].stanzas("seal").iter().find_map(|seal| seal.body.get("address")?.text())?;
    let seal = Address::parse(&address).filter(|seal| !seal.is_loopback())?;
    let is_seal = |address: String| {
        Address::parse(&address).is_some_and(|it| it.host == seal.host && it.port == seal.port)
    };
    let is_certain = nodes.iter().filter_map(|node| node.option("api_addr")).any(is_seal);
    let is_of_name = |letter: char| letter.is_alphanumeric() || "._-".contains(letter);
    let names_seal = |text: &str| text.split(|letter| !is_of_name(letter)).any(|word| word == seal.host);
    let is_balanced = deployment.balancer.as_ref().is_some_and(|balancer| names_seal(&balancer.source.text));
    if !is_certain && !is_balanced {
        return None;
    }
    Some(UpgradeHazard {
        name: "address of the seal",
        is_certain,
        scope: HazardScope::Seal,
        what: "The address of the transit seal seems to lead to this very cluster. Once all nodes have stopped, as on \
               the rollback, none can be unsealed again.",
        advice: "Migrate to a seal outside the cluster first. Accept this if the address leads to another one.",
        location: nodes[0].seal_location()?,
    })
}

fn missing_engine(nodes: &[Node], tree: &Tree, release: &Release) -> Option<UpgradeHazard> {
    let has_plugins =
        ["plugin", "plugin_directory"].iter().any(|option| nodes[0].location_of(option).is_some());
    if release.product != Product::OpenBao || has_plugins {
        return None;
    }
    let mut missing = NOT_IN_OPENBAO.to_vec();
    if release.is_since(Product::OpenBao, [2, 7, 0]) {
        missing.extend(NOT_SINCE_OPENBAO_2_7);
    }
    let enables_one = |line: &str| {
        let is_command = line.contains(" auth enable ") || line.contains(" secrets enable ");
        let of_command =
            line.split_whitespace().next_back().is_some_and(|kind| is_command && missing.contains(&kind));
        let of_resource = |kind: &&str| {
            line.starts_with(&format!("resource \"vault_{kind}_")) && line.contains("_backend\"")
        };
        !line.starts_with('#') && (of_command || missing.iter().any(of_resource))
    };
    let mut sources = tree.sources().filter(|source| !has_extension(&source.file, &["md", "txt"]));
    let location = sources.find_map(|source| {
        Some(source.location(source.text.lines().map(str::trim_start).position(enables_one)? + 1))
    })?;
    Some(UpgradeHazard {
        name: "missing engine",
        is_certain: false,
        scope: HazardScope::Data,
        what: "Your files enable an engine or an auth method that this OpenBao does not have built in.",
        advice: "Rehearse with --snapshot, which shows whether the cluster uses it.",
        location,
    })
}
