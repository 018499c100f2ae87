//! The ports on which a Compose file publishes its nodes, and whether they are free.

use super::{API_PORT, ComposeError, ComposeNode, nodes_of};
use serde_json::Value;
use std::fs;
use std::io::ErrorKind;
use std::net::{Ipv4Addr, TcpListener};
use std::path::Path;
use vaultquake_model::Blueprint;

/// The ports of nodes that are already in use, so that Compose could not start those nodes.
pub fn taken_ports(blueprint: &Blueprint, first_port: u16) -> Vec<u16> {
    let is_taken = |port: &u16| {
        let bound = TcpListener::bind((Ipv4Addr::LOCALHOST, *port));
        bound.is_err_and(|error| error.kind() == ErrorKind::AddrInUse)
    };
    nodes_of(blueprint, first_port).into_iter().map(|node| node.host_port).filter(is_taken).collect()
}

/// The nodes with the ports that the Compose file publishes. `--port` or an edit may have changed them.
pub(super) fn nodes_in(blueprint: &Blueprint, compose: &Path) -> Result<Vec<ComposeNode>, ComposeError> {
    let text = fs::read_to_string(compose).map_err(ComposeError::io("cannot read", compose))?;
    let file: Value = serde_saphyr::from_str(&text)
        .map_err(|error| ComposeError::Failed(format!("{}: {error}", compose.display())))?;
    let published = |node: ComposeNode| match host_port(&file["services"][node.id.as_str()]) {
        Some(host_port) => Ok(ComposeNode { host_port, ..node }),
        None => Err(ComposeError::Failed(format!(
            "{}: {} publishes no port; add one, such as `ports: [\"127.0.0.1:{}:{API_PORT}\"]`",
            compose.display(),
            node.id,
            node.host_port
        ))),
    };
    nodes_of(blueprint, API_PORT).into_iter().map(published).collect()
}

/// Returns 8300 for `127.0.0.1:8300:8200`.
fn host_port(service: &Value) -> Option<u16> {
    service["ports"].as_array()?.iter().filter_map(Value::as_str).find_map(|entry| {
        let mut parts = entry.rsplit(':');
        let inside: u16 = parts.next()?.parse().ok()?;
        let outside: u16 = parts.next()?.parse().ok()?;
        if inside == API_PORT { Some(outside) } else { None }
    })
}

#[cfg(test)]
mod tests {
    use super::super::{COMPOSE_FILE, write_cluster_at};
    use super::*;
    use vaultquake_scenario::find_blueprint;

    #[test]
    fn nodes_are_found_on_the_requested_ports() {
        let blueprint = find_blueprint("alphapulse").unwrap();
        let folder = tempfile::tempdir().unwrap();
        let out = folder.path().join("cluster");
        write_cluster_at(&blueprint, "openbao/openbao:2.7.2", 18_300, &out).unwrap();
        let compose = out.join(COMPOSE_FILE);
        let ports = |nodes: Vec<ComposeNode>| nodes.iter().map(|node| node.host_port).collect::<Vec<_>>();
        assert_eq!(ports(nodes_in(&blueprint, &compose).unwrap()), [18_300, 18_302, 18_304]);
        let text = fs::read_to_string(&compose).unwrap();
        fs::write(&compose, text.replace("127.0.0.1:18302:8200", "18400:8200")).unwrap();
        assert_eq!(ports(nodes_in(&blueprint, &compose).unwrap()), [18_300, 18_400, 18_304]);
        fs::write(&compose, "services: {}\n").unwrap();
        let error = nodes_in(&blueprint, &compose).err().unwrap().to_string();
        assert!(error.contains("n1 publishes no port"), "{error}");
    }

    #[test]
    fn a_port_in_use_is_reported() {
        let blueprint = find_blueprint("alphapulse").unwrap();
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        assert_eq!(taken_ports(&blueprint, port).first(), Some(&port));
    }
}
