//! Describes the state of a container and of its address in words, as evidence.

use crate::engine::ContainerState;
use std::io;
use std::time::Duration;
use tokio::net::TcpStream;
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::machine::process_tree::with_children;

/// Once the network of a container is gone, nothing refuses connections to its address. They time out.
pub(super) const CONNECT_WITHIN: Duration = Duration::from_millis(250);
/// After a failed attempt, the kernel looks for the address on the bridge again only a second later, and may
/// need several attempts.
pub(super) const FOUND_AGAIN_WITHIN: Duration = Duration::from_secs(5);

/// The server's process id, if it is valid on this machine. It is not if the engine runs elsewhere, or in
/// another process namespace.
pub(super) fn visible_pid(state: &ContainerState) -> Option<u32> {
    let read =
        |pid: u32, file: &str| std::fs::read_to_string(format!("/proc/{pid}/{file}")).unwrap_or_default();
    // A rootless container may have no control group, but mounts its host name from a folder with its id.
    let first = state
        .pid
        .filter(|pid| ["cgroup", "mountinfo"].iter().any(|file| read(*pid, file).contains(&state.id)))?;
    // An entrypoint may stay as the parent of the server, which has several threads.
    let mut line =
        std::iter::successors(Some(first), |pid| with_children(*pid).into_iter().skip(1).next_back());
    line.find(|pid| !read(*pid, "status").contains("Threads:\t1\n")).or(Some(first))
}

pub(super) fn describe_state(state: &ContainerState) -> String {
    let id = state.short_id();
    match state {
        ContainerState { running: true, paused: true, .. } => format!("container {id} is frozen"),
        ContainerState { running: true, .. } => format!("container {id} is running"),
        ContainerState { exit_code, out_of_memory, error, .. } => {
            // As in shells: 128 plus the number of the signal.
            let memory = if *out_of_memory { ", out of memory" } else { "" };
            let error = if error.is_empty() { String::new() } else { format!(", {error}") };
            format!("container {id} ended with exit code {exit_code}{memory}{error}")
        }
    }
}

/// Whether the node's port accepts connections, as seen within this time.
pub(super) async fn connecting(node: &Node, within: Duration) -> &'static str {
    match tokio::time::timeout(within, TcpStream::connect(node.endpoint.address)).await {
        Ok(Ok(_)) => "still accepts connections",
        Ok(Err(error)) if error.kind() == io::ErrorKind::ConnectionRefused => "refuses connections",
        Ok(Err(_)) => "cannot be reached",
        Err(_) => "does not answer",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_state_of_a_container_is_described_in_words() {
        let state = ContainerState { id: "0123456789abcdef".into(), ..ContainerState::default() };
        let text = |state: ContainerState| describe_state(&state);
        assert_eq!(
            text(ContainerState { exit_code: 137, out_of_memory: true, ..state.clone() }),
            "container 0123456789ab ended with exit code 137, out of memory"
        );
        assert_eq!(
            text(ContainerState { running: true, ..state.clone() }),
            "container 0123456789ab is running"
        );
        assert_eq!(
            text(ContainerState { running: true, paused: true, ..state }),
            "container 0123456789ab is frozen"
        );
    }

    #[test]
    fn only_the_containers_own_process_counts() {
        let state = |id: &str| ContainerState {
            id: id.to_owned(),
            pid: Some(std::process::id()),
            ..ContainerState::default()
        };
        assert_eq!(visible_pid(&state("0123456789abcdef")), None, "this test is in no such container");
    }
}
