//! The attach file for a cluster that runs with Compose. Its hooks control the containers of the nodes.

use super::{ComposeNode, ca_file, scheme};
use std::path::{Path, PathBuf};
use vaultquake_cluster::backend::node_config::audit_file;
use vaultquake_model::{AttachFile, AttachNode, Blueprint, HookName, NodeId};

/// A clean stop hands over leadership and closes the store. The time limit must stay below that of a hook.
const STOP_WITHIN_S: u8 = 20;

pub fn token_file(out: &Path) -> PathBuf {
    out.join("token")
}

pub fn unseal_keys_file(out: &Path) -> PathBuf {
    out.join("unseal-keys")
}

/// `out` must be absolute, or the file would work only from the current folder.
pub fn attach_file(blueprint: &Blueprint, nodes: &[ComposeNode], out: &Path, cluster_id: &str) -> AttachFile {
    let node = |node: &ComposeNode| {
        let home = out.join(&node.id);
        AttachNode {
            id: NodeId::new(&node.id),
            api_addr: format!("{}://127.0.0.1:{}", scheme(blueprint), node.host_port),
            hooks: hooks(&node.container),
            audit_file: blueprint.audit_files().next().map(|device| home.join(audit_file(device))),
            data_dir: Some(home.join("data")),
            ..AttachNode::default()
        }
    };
    AttachFile {
        nodes: nodes.iter().map(node).collect(),
        ca_cert: if blueprint.tls.enabled { Some(ca_file(out)) } else { None },
        token_file: token_file(out),
        unseal_keys_file: Some(unseal_keys_file(out)),
        disposable: Some(cluster_id.to_owned()),
        ..AttachFile::default()
    }
}

fn hooks(container: &str) -> std::collections::BTreeMap<HookName, String> {
    [
        (HookName::Kill, format!("docker kill {container}")),
        (HookName::Stop, format!("docker stop -t {STOP_WITHIN_S} {container}")),
        (HookName::Start, format!("docker start {container}")),
        (HookName::Pause, format!("docker pause {container}")),
        (HookName::Resume, format!("docker unpause {container}")),
    ]
    .into()
}
