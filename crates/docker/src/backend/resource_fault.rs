//! Takes resources away from a container, and collects the evidence for it.

use super::describe_container::{
    CONNECT_WITHIN, FOUND_AGAIN_WITHIN, connecting, describe_state, visible_pid,
};
use super::nodes::{DockerCluster, REACTS_WITHIN, Slot};
use std::net::IpAddr;
use std::time::{Duration, Instant};
use vaultquake_cluster::backend::{ClusterError, FaultEvidence, Node};
use vaultquake_cluster::machine::DiskThrottle;
use vaultquake_model::{Disk, ResourceFault};

/// Ten periods of the kernel's scheduler. A container that wants more than its limit is throttled in most of
/// them.
const CPU_WATCHED_FOR: Duration = Duration::from_secs(1);
/// The kernel accounts for processor time in coarse steps, so the measured use may exceed the limit by this
/// factor.
const CPU_SLACK: f64 = 1.3;
/// With control groups of version 2, the kernel kills a container that uses more than its new limit. With
/// version 1, it reclaims what it can and refuses a limit below the rest. There the limit is lowered in steps
/// of this factor, as far as the kernel allows, until the container needs more than it has.
const MEMORY_STEP: f64 = 1.02;
const SQUEEZED_FOR: Duration = Duration::from_secs(20);
const SQUEEZE_EVERY: Duration = Duration::from_millis(50);
/// The words with which engines report such a refusal.
const IN_USE: [&str; 2] = ["unable to set memory limit", "busy"];
/// On a throttled disk, a write must take at least this share of the time that the limit implies.
const DISK_SHARE: f64 = 0.5;

fn not_for_nodes(strain: &ResourceFault) -> ClusterError {
    ClusterError::NotApplicable(format!("no node can be given {}", strain.words()))
}

impl DockerCluster {
    pub(super) async fn apply_strain(
        &self,
        node: &Node,
        slot: &Slot,
        strain: &ResourceFault,
    ) -> Result<FaultEvidence, ClusterError> {
        let name = &slot.container;
        let state = self.engine.inspect_container(name).await?;
        if !state.running {
            return Err(ClusterError::NotApplicable(format!(
                "{} is down: {}",
                node.id,
                describe_state(&state)
            )));
        }
        let at = Instant::now();
        let evidence = match strain {
            ResourceFault::FullDisk(disk) => return slot.folder.fill(*disk).await,
            ResourceFault::SlowDisk { writes } => return self.slow_disk(slot, writes.0).await,
            ResourceFault::Cpu { cores } => self.limit_cpu(name, *cores).await?,
            ResourceFault::Memory { limit } => self.limit_memory(slot, limit.0).await?,
            ResourceFault::NoNetwork => {
                self.engine.disconnect_container(name, &self.network).await?;
                match connecting(node, CONNECT_WITHIN).await {
                    response @ ("still accepts connections" | "refuses connections") => {
                        let reason = format!(
                            "{} is disconnected from its network, but {response}",
                            node.endpoint.address
                        );
                        return Err(ClusterError::Failed(reason));
                    }
                    response => {
                        format!("it is disconnected from its network; {} {response}", node.endpoint.address)
                    }
                }
            }
            ResourceFault::Clock { by_s } => {
                slot.clock.set(visible_pid(&state), *by_s).await?;
                return Ok(FaultEvidence { at: Instant::now(), evidence: strain.words() });
            }
            ResourceFault::SlowAnswers { .. } => {
                return Err(not_for_nodes(strain));
            }
        };
        Ok(FaultEvidence { at, evidence })
    }

    pub(super) async fn lift_strain(
        &self,
        node: &Node,
        slot: &Slot,
        strain: &ResourceFault,
    ) -> Result<String, ClusterError> {
        let name = &slot.container;
        match strain {
            ResourceFault::FullDisk(disk) => slot.folder.free(*disk).await,
            ResourceFault::SlowDisk { .. } => {
                let Some(pid) = *slot.pid.lock().unwrap() else {
                    return Ok("its container ended, and the limit with it".to_owned());
                };
                let data = slot.folder.on(Disk::Data);
                let throttle = DiskThrottle::of(pid, &data).map_err(ClusterError::Failed)?;
                throttle.set(None).map_err(|error| ClusterError::Failed(error.to_string()))?;
                let after = throttle.try_out(&data).await.map_err(ClusterError::Failed)?;
                Ok(format!("the limit is lifted: {}", per_write(after)))
            }
            ResourceFault::Cpu { .. } => {
                self.engine.limit_cpu(name, None).await?;
                Ok("the limit is lifted".to_owned())
            }
            ResourceFault::Memory { .. } => {
                self.engine.limit_memory(name, None).await?;
                Ok("the limit is lifted".to_owned())
            }
            ResourceFault::NoNetwork => {
                let IpAddr::V4(address) = node.endpoint.address.ip() else {
                    return Err(ClusterError::Failed(format!("{} has no IPv4 address", node.id)));
                };
                self.engine.reconnect_container(name, &self.network, address).await?;
                Ok(format!(
                    "it is connected to its network again; {} {}",
                    node.endpoint.address,
                    connecting(node, FOUND_AGAIN_WITHIN).await
                ))
            }
            ResourceFault::Clock { .. } => {
                slot.clock.set(visible_pid(&self.engine.inspect_container(name).await?), 0).await?;
                Ok("its clock is set right".to_owned())
            }
            ResourceFault::SlowAnswers { .. } => Err(not_for_nodes(strain)),
        }
    }

    async fn limit_cpu(&self, name: &str, cores: f64) -> Result<String, ClusterError> {
        self.engine.limit_cpu(name, Some(cores)).await?;
        // What the container used before was not limited.
        let before = self.engine.cpu_use(name).await?;
        let began = Instant::now();
        tokio::time::sleep(CPU_WATCHED_FOR).await;
        let after = self.engine.cpu_use(name).await?;
        let used = (after.used_s - before.used_s) / began.elapsed().as_secs_f64();
        if used > cores * CPU_SLACK {
            return Err(ClusterError::Failed(format!(
                "it used {used:.2} of a core, but only {cores} are allowed"
            )));
        }
        let held_back = after.held_back - before.held_back;
        let periods = after.periods - before.periods;
        Ok(format!(
            "in the next second, it used {used:.2} of a core and was throttled in {held_back} of {periods} \
             periods"
        ))
    }

    /// Lowers the limit step by step, until the kernel kills the container or the limit is as low as
    /// requested.
    async fn limit_memory(&self, slot: &Slot, limit: u64) -> Result<String, ClusterError> {
        let name = &slot.container;
        let megabytes = |bytes: u64| bytes as f64 / 1e6;
        let used = megabytes(self.engine.memory_use(name).await?);
        let mut given = None;
        let mut trying = limit;
        let began = Instant::now();
        while given != Some(limit) && began.elapsed() < SQUEEZED_FOR {
            match self.engine.limit_memory(name, Some(trying)).await {
                Ok(()) => {
                    given = Some(trying);
                    trying = limit.max((trying as f64 / MEMORY_STEP) as u64);
                }
                Err(error) if !IN_USE.iter().any(|phrase| error.to_string().contains(phrase)) => {
                    // The engine learns a little later that the kernel has ended a container.
                    let ended = self.wait_for(slot, "it ends", REACTS_WITHIN, |state| !state.running);
                    if given.is_some() && ended.await.is_ok() {
                        break;
                    }
                    return Err(error.into());
                }
                Err(_) if given.is_none() => trying = (trying as f64 * MEMORY_STEP) as u64,
                Err(_) => tokio::time::sleep(SQUEEZE_EVERY).await,
            }
        }
        match given {
            Some(given) => {
                Ok(format!("it used {used:.0} MB, and its limit is now {:.1} MB", megabytes(given)))
            }
            None => {
                Err(ClusterError::Failed(format!("the kernel could not reclaim enough of its {used:.0} MB")))
            }
        }
    }

    async fn slow_disk(&self, slot: &Slot, writes_per_s: f64) -> Result<FaultEvidence, ClusterError> {
        let failed = ClusterError::Failed;
        let pid = *slot.pid.lock().unwrap();
        let pid = pid.ok_or_else(|| failed("its process is not visible on this machine".to_owned()))?;
        let data = slot.folder.on(Disk::Data);
        let throttle = DiskThrottle::of(pid, &data).map_err(failed)?;
        let before = throttle.try_out(&data).await.map_err(failed)?;
        let at = Instant::now();
        throttle.set(Some(writes_per_s as u64)).map_err(|error| failed(error.to_string()))?;
        let during = throttle.try_out(&data).await.map_err(failed)?;
        if during.as_secs_f64() < DISK_SHARE / writes_per_s {
            let _ = throttle.set(None);
            return Err(failed(format!("{}, which is not slower than before", per_write(during))));
        }
        let before_ms = before.as_secs_f64() * 1e3;
        Ok(FaultEvidence {
            at,
            evidence: format!("{}, compared with {before_ms:.1} ms before", per_write(during)),
        })
    }
}

fn per_write(took: Duration) -> String {
    format!("a test write takes {:.1} ms to reach the disk", took.as_secs_f64() * 1e3)
}
