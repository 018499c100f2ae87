//! Discards the metrics that a node sends to statsd, DogStatsD or statsite.

use super::consumer::Consumer;
use crate::site::config::{NodeConfig, address};
use std::net::Ipv4Addr;
use vaultquake_model::error::Result;

pub fn provide(node: &Consumer, config: &NodeConfig) -> Result<()> {
    for (option, service) in
        [("statsd_address", "statsd"), ("dogstatsd_addr", "DogStatsD"), ("statsite_address", "statsite")]
    {
        let Some(at) = config.texts(option).pop().and_then(|text| address(&text)) else { continue };
        node.assumptions.minor(format!("The metrics for {service} were discarded."), "whether they arrive");
        let Some((host, port)) = node.locate(service, &at)?.zip(at.port) else { continue };
        if service == "statsite" {
            node.serve(&host, &at, &[], |mut connection| async move {
                tokio::io::copy(&mut connection.stream, &mut tokio::io::sink()).await.map(drop)
            })?;
        } else {
            // The port is in use if an earlier node has the same sink.
            node.shared.sinks.lock().unwrap().extend(host.bind_udp((Ipv4Addr::UNSPECIFIED, port).into()));
        }
    }
    Ok(())
}
