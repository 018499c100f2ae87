//! Finds out which TLS versions a node accepts, by handshakes that offer one version each.

use std::sync::Arc;
use std::time::Duration;
use tokio_rustls::TlsConnector;
use vaultquake_client::TlsVersions;
use vaultquake_cluster::backend::Node;
use vaultquake_model::Event;
use vaultquake_model::record::Journal;

const DEADLINE: Duration = Duration::from_secs(5);

/// Tries only TLS 1.2 and 1.3, because no maintained library still offers older versions. Writes nothing for
/// a node that has no TLS or cannot be reached.
pub async fn probe_tls(node: &Node, journal: &Journal) {
    let Some(material) = &node.endpoint.tls else { return };
    let mut accepted = Vec::new();
    let mut refused = Vec::new();
    for (versions, name) in [(TlsVersions::Only12, "1.2"), (TlsVersions::Only13, "1.3")] {
        let Ok(config) = material.client_config(versions) else { return };
        let Some(server_name) = node.endpoint.server_name() else { return };
        let Ok(Ok(stream)) = tokio::time::timeout(DEADLINE, node.endpoint.connect()).await else {
            return;
        };
        let connector = TlsConnector::from(Arc::new(config));
        match tokio::time::timeout(DEADLINE, connector.connect(server_name, stream)).await {
            Ok(Ok(_)) => accepted.push(name.to_owned()),
            Ok(Err(_)) => refused.push(name.to_owned()),
            Err(_) => return,
        }
    }
    journal.write(Event::TlsProbe { node: node.id.clone(), accepted, refused });
}
