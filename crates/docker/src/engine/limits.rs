//! Limits a container's processor time and memory, and disconnects its network, while it runs.

use super::{DockerError, Engine};
use bollard::models::{
    ContainerStatsResponse, ContainerUpdateBody, EndpointIpamConfig, EndpointSettings, NetworkConnectRequest,
    NetworkDisconnectRequest,
};
use bollard::query_parameters::StatsOptions;
use futures_util::StreamExt;
use std::net::Ipv4Addr;

/// The kernel's default period for processor limits, in microseconds.
const PERIOD_US: i64 = 100_000;
/// The engine cannot lift a memory limit. So the limit is set to more memory than any machine has.
const NO_LIMIT_BYTES: i64 = 1 << 50;

/// The processor time that a container has used since it started.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct CpuUse {
    pub used_s: f64,
    /// The number of periods in which the container was throttled, out of the `periods` in which it wanted to
    /// run.
    pub held_back: u64,
    pub periods: u64,
}

impl Engine {
    /// Limits the processor time: 0.5 is half of one core. `None` lifts the limit.
    pub async fn limit_cpu(&self, name: &str, cores: Option<f64>) -> Result<(), DockerError> {
        let quota_us = cores.map_or(-1, |cores| (cores * PERIOD_US as f64) as i64);
        let limit = ContainerUpdateBody {
            cpu_period: Some(PERIOD_US),
            cpu_quota: Some(quota_us),
            ..ContainerUpdateBody::default()
        };
        self.update(name, limit, "its processor time").await
    }

    /// Limits the memory, and allows no swap. `None` lifts the limit.
    pub async fn limit_memory(&self, name: &str, bytes: Option<u64>) -> Result<(), DockerError> {
        let bytes = bytes.and_then(|bytes| i64::try_from(bytes).ok()).unwrap_or(NO_LIMIT_BYTES);
        let limit = ContainerUpdateBody {
            memory: Some(bytes),
            memory_swap: Some(bytes),
            ..ContainerUpdateBody::default()
        };
        self.update(name, limit, "its memory").await
    }

    async fn update(&self, name: &str, limit: ContainerUpdateBody, of: &str) -> Result<(), DockerError> {
        let updated = self.api.update_container(name, limit).await;
        updated.map_err(DockerError::failed(format!("limit {of} of {name}")))
    }

    pub async fn cpu_use(&self, name: &str) -> Result<CpuUse, DockerError> {
        let cpu = self.stats(name).await?.cpu_stats.unwrap_or_default();
        let throttling = cpu.throttling_data.unwrap_or_default();
        Ok(CpuUse {
            used_s: cpu.cpu_usage.and_then(|usage| usage.total_usage).unwrap_or_default() as f64 / 1e9,
            held_back: throttling.throttled_periods.unwrap_or_default(),
            periods: throttling.periods.unwrap_or_default(),
        })
    }

    /// The number of bytes in use now, including memory that the kernel could reclaim.
    pub async fn memory_use(&self, name: &str) -> Result<u64, DockerError> {
        let memory = self.stats(name).await?.memory_stats.unwrap_or_default();
        Ok(memory.usage.unwrap_or_default())
    }

    async fn stats(&self, name: &str) -> Result<ContainerStatsResponse, DockerError> {
        let doing = || format!("read the resource use of {name}");
        let once = StatsOptions { stream: false, one_shot: true };
        let response = self.api.stats(name, Some(once)).next().await;
        let nothing = || DockerError::Failed { doing: doing(), why: "no answer".to_owned(), status: None };
        response.ok_or_else(nothing)?.map_err(DockerError::failed(doing()))
    }

    /// Disconnects a container from a network.
    pub async fn disconnect_container(&self, name: &str, network: &str) -> Result<(), DockerError> {
        let request = NetworkDisconnectRequest { container: name.to_owned(), force: Some(true) };
        let done = self.api.disconnect_network(network, request).await;
        done.map_err(DockerError::failed(format!("disconnect {name} from its network")))
    }

    /// Connects a container to a network again, at its old address.
    pub async fn reconnect_container(
        &self,
        name: &str,
        network: &str,
        address: Ipv4Addr,
    ) -> Result<(), DockerError> {
        let request =
            NetworkConnectRequest { container: name.to_owned(), endpoint_config: Some(endpoint(address)) };
        let done = self.api.connect_network(network, request).await;
        done.map_err(DockerError::failed(format!("connect {name} to its network again")))
    }
}

/// A fixed address in a network.
pub(super) fn endpoint(address: Ipv4Addr) -> EndpointSettings {
    let fixed =
        EndpointIpamConfig { ipv4_address: Some(address.to_string()), ..EndpointIpamConfig::default() };
    // With a new hardware address after a restart, the neighbours would send to the old one for up to a
    // minute.
    let mac_address = Some(format!("02:42:{}", address.octets().map(|part| format!("{part:02x}")).join(":")));
    EndpointSettings { ipam_config: Some(fixed), mac_address, ..EndpointSettings::default() }
}
