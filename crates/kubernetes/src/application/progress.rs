//! Reads from a pod's status and log how far it is, and tells what Kubernetes did to it from what the Agent
//! did.

use crate::runner::pod_state::phrase;
use k8s_openapi::api::core::v1::{ContainerStateTerminated, ContainerStatus, Pod};
use k8s_openapi::jiff::Timestamp;
use vaultquake_inspect::kubecheck::resources::items;

/// From here on, an exit code says that the program could not be run, or that a signal ended it.
const NOT_ITS_OWN_EXIT: i32 = 126;

fn statuses(pod: &Pod) -> impl Iterator<Item = &ContainerStatus> {
    pod.status
        .iter()
        .flat_map(|it| items(&it.init_container_statuses).iter().chain(items(&it.container_statuses)))
}

pub fn container<'p>(pod: &'p Pod, name: &str) -> Option<&'p ContainerStatus> {
    statuses(pod).find(|it| it.name == name)
}

/// How it ended last, also if it was started again.
pub fn last_end(container: &ContainerStatus) -> Option<&ContainerStateTerminated> {
    [&container.state, &container.last_state]
        .into_iter()
        .flatten()
        .find_map(|state| state.terminated.as_ref())
}

pub fn has_run(container: &ContainerStatus) -> bool {
    container.state.as_ref().is_some_and(|state| state.running.is_some()) || last_end(container).is_some()
}

/// Why nothing that happens in the pod from now on says anything about the servers.
pub fn interference(pod: &Pod) -> Option<String> {
    if pod.metadata.deletion_timestamp.is_some() {
        return Some("somebody evicted or deleted the pod".to_owned());
    }
    if let Some(status) = pod.status.as_ref().filter(|status| status.phase.as_deref() == Some("Failed")) {
        return Some(format!("Kubernetes ended the pod: {}", phrase(&status.reason, &status.message)));
    }
    statuses(pod).find_map(|it| {
        let end = last_end(it).filter(|end| end.exit_code >= NOT_ITS_OWN_EXIT)?;
        let reason = phrase(&end.reason, &end.message);
        Some(format!(
            "its container {} was killed or cannot run: exit code {} ({reason})",
            it.name, end.exit_code
        ))
    })
}

/// Why the container `first` does not run yet.
pub fn pending_reason(pod: &Pod, first: &str) -> Option<String> {
    let mut conditions = pod.status.iter().flat_map(|status| items(&status.conditions));
    if let Some(unscheduled) = conditions.find(|it| it.type_ == "PodScheduled" && it.status == "False") {
        return Some(phrase(&unscheduled.reason, &unscheduled.message));
    }
    let waiting = container(pod, first)?.state.as_ref()?.waiting.as_ref()?;
    Some(phrase(&waiting.reason, &waiting.message))
}

/// When this line was printed, in a log with timestamps.
pub fn time_of(log: &str, wanted: &str) -> Option<Timestamp> {
    log.lines().filter_map(|line| line.split_once(' ')).find(|(_, text)| *text == wanted)?.0.parse().ok()
}

pub fn without_times(log: &str) -> String {
    log.lines().map(|line| line.split_once(' ').map_or("", |(_, text)| text).to_owned() + "\n").collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{from_value, json};

    #[test]
    fn only_an_exit_of_its_own_is_the_agents() {
        let ended = |code: i32, deleted: Option<&str>| {
            let last = json!({ "terminated": { "exitCode": code, "reason": "Why" } });
            let agent = json!({ "name": "agent", "state": { "running": {} }, "lastState": last });
            let pod = json!({ "metadata": { "deletionTimestamp": deleted }, "status": { "containerStatuses": [agent] } });
            interference(&from_value(pod).unwrap())
        };
        assert_eq!(ended(1, None), None);
        assert!(ended(137, None).unwrap().ends_with("exit code 137 (Why)"));
        assert!(ended(0, Some("2026-01-01T00:00:00Z")).unwrap().contains("evicted"));
    }

    #[test]
    fn the_time_of_a_line_is_that_of_the_runtime() {
        let log = "2026-01-01T00:00:00.25Z a b\n2026-01-01T01:00:01.000000001+01:00 b\n";
        let [first, second] = ["a b", "b"].map(|line| time_of(log, line).unwrap());
        assert_eq!(second.duration_since(first).as_millis(), 750);
        assert_eq!((time_of(log, "a"), without_times(log).as_str()), (None, "a b\nb\n"));
    }
}
