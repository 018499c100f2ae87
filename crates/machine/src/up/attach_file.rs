//! The attach file of an `up` cluster. Its hooks work, so the attach backend can be tried on it at once.

use super::UpFolder;
use std::path::{Path, PathBuf};
use vaultquake_cluster::backend::{Cluster, Node};
use vaultquake_model::{AttachFile, AttachNode, AttachService, HookName, NodeId};

/// The owner writes the process id of a running node to this file. It does not exist while the node is down.
pub fn pid_file(folder: &UpFolder, node: &NodeId) -> PathBuf {
    folder.nodes().join(node.as_str()).join("pid")
}

/// Creating this file asks the owner to start the node. The owner waits until the old process has ended,
/// removes the file and starts the node.
pub fn start_request_file(folder: &UpFolder, node: &NodeId) -> PathBuf {
    folder.nodes().join(node.as_str()).join("start-please")
}

pub fn attach_file(
    folder: &UpFolder,
    cluster: &dyn Cluster,
    balancers: &[Node],
    cluster_id: &str,
) -> AttachFile {
    let node = |node: &Node| {
        let files = cluster.files(&node.id);
        AttachNode {
            id: node.id.clone(),
            api_addr: node.endpoint.url.clone(),
            tls_server_name: None,
            hooks: hooks(folder, &node.id),
            audit_file: files.audit.first().cloned(),
            log_file: files.log,
            data_dir: files.data,
        }
    };
    AttachFile {
        services: balancers
            .iter()
            .map(|balancer| AttachService {
                id: balancer.id.to_string(),
                api_addr: balancer.endpoint.url.clone(),
            })
            .collect(),
        nodes: cluster.nodes().iter().map(node).collect(),
        ca_cert: cluster.ca_file().map(Path::to_owned),
        token_file: folder.token_file(),
        unseal_keys_file: Some(folder.unseal_keys_file()),
        disposable: Some(cluster_id.to_owned()),
        ..AttachFile::default()
    }
}

fn hooks(folder: &UpFolder, node: &NodeId) -> std::collections::BTreeMap<HookName, String> {
    let pid = quoted(&pid_file(folder, node));
    let request = quoted(&start_request_file(folder, node));
    let signal = |name: &str| format!("kill -{name} \"$(cat {pid})\"");
    // An unanswered request is removed, or it would start the node after a later stop.
    let start = format!(
        "touch {request}; n=0; while [ -e {request} ]; do n=$((n+1)); \
         [ $n -le 250 ] || {{ rm -f {request}; exit 1; }}; sleep 0.1; done"
    );
    [
        (HookName::Kill, signal("KILL")),
        (HookName::Stop, signal("TERM")),
        (HookName::Pause, signal("STOP")),
        (HookName::Resume, signal("CONT")),
        (HookName::Start, start),
    ]
    .into()
}

/// Quoted for `sh`: a single quote inside is closed, escaped and opened again.
fn quoted(path: &Path) -> String {
    format!("'{}'", path.display().to_string().replace('\'', r"'\''"))
}
