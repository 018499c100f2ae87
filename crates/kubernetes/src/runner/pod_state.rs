//! Why a pod does not run, in the words of Kubernetes, and the way out where there is a known one.

use k8s_openapi::api::core::v1::{ContainerStatus, Event, Node, Pod};
use std::collections::BTreeSet;
use vaultquake_inspect::kubecheck::resources::{items, label};

pub const ARCH: &str = "kubernetes.io/arch";

/// The reasons for which a container waits until somebody changes something.
const HOPELESS: [&str; 9] = [
    "ErrImagePull",
    "ImagePullBackOff",
    "ErrImageNeverPull",
    "InvalidImageName",
    "ImageInspectError",
    "CreateContainerConfigError",
    "CreateContainerError",
    "RunContainerError",
    "CrashLoopBackOff",
];
/// The events with which the Cluster Autoscaler and Karpenter promise a node.
const NODE_COMES: [&str; 2] = ["TriggeredScaleUp", "Nominated"];

#[derive(Debug, PartialEq, Eq)]
pub enum PodState {
    Running,
    /// It makes progress, such as pulling its image.
    Starting(String),
    /// Something is in its way, which may pass within seconds.
    Blocked(String),
    /// It has ended, or will not start.
    Failed(String),
}

pub(crate) fn phrase(reason: &Option<String>, message: &Option<String>) -> String {
    let parts: Vec<&str> = [reason, message].into_iter().flatten().map(|part| part.trim()).collect();
    parts.join(": ")
}

/// `container` is the one that has to run. `events` are those of this pod.
pub fn state_of(pod: &Pod, container: &str, events: &[Event]) -> PodState {
    let status = pod.status.clone().unwrap_or_default();
    let failure = |it: &ContainerStatus| {
        let state = it.state.as_ref()?;
        if let Some(end) = state.terminated.as_ref().filter(|end| end.exit_code != 0 || it.name == container)
        {
            let reason = phrase(&end.reason, &end.message);
            return Some(format!(
                "its container {} ended with exit code {} ({reason})",
                it.name, end.exit_code
            ));
        }
        let waiting = state.waiting.as_ref()?;
        if HOPELESS.contains(&waiting.reason.as_deref()?) {
            Some(phrase(&waiting.reason, &waiting.message))
        } else {
            None
        }
    };
    // The kubelet has refused or evicted it.
    if status.phase.as_deref() == Some("Failed") && status.reason.is_some() {
        return PodState::Failed(phrase(&status.reason, &status.message));
    }
    let container_status = items(&status.container_statuses).iter().find(|it| it.name == container);
    if let Some(reason) =
        items(&status.init_container_statuses).iter().chain(container_status).find_map(failure)
    {
        return PodState::Failed(reason);
    }
    if container_status.is_some_and(|container_status| {
        container_status.state.as_ref().is_some_and(|state| state.running.is_some())
    }) {
        return PodState::Running;
    }
    let describe = |event: &Event| phrase(&event.reason, &event.message);
    let mut conditions = items(&status.conditions).iter();
    if let Some(unscheduled) = conditions.find(|it| it.type_ == "PodScheduled" && it.status == "False") {
        return match events.iter().find(|it| NODE_COMES.contains(&it.reason.as_deref().unwrap_or_default())) {
            Some(promise) => PodState::Starting(describe(promise)),
            None => PodState::Blocked(phrase(&unscheduled.reason, &unscheduled.message)),
        };
    }
    // The scheduler's are out of date by now.
    let of_node = events.iter().filter(|event| event.reason.as_deref() != Some("FailedScheduling"));
    match of_node.max_by_key(|event| event.last_timestamp.clone()) {
        Some(last) if last.type_.as_deref() == Some("Warning") => PodState::Blocked(describe(last)),
        Some(last) => PodState::Starting(describe(last)),
        None => PodState::Starting(status.phase.unwrap_or_else(|| "Pending".to_owned())),
    }
}

/// The sentence for a pod that asks for a processor that none of the nodes has. `nodes` is empty if they may
/// not be read.
pub fn lacking_processor(pod: &Pod, nodes: &[Node]) -> Option<String> {
    let wanted = pod.spec.as_ref()?.node_selector.as_ref()?.get(ARCH)?;
    let present: BTreeSet<_> = nodes.iter().filter_map(|node| label(node, ARCH)).collect();
    if present.contains(wanted.as_str()) {
        return None;
    }
    let other = *present.first()?;
    Some(format!(
        "the pod runs a copy of this program and needs a node with the processor {wanted}, but the nodes \
         have {}: start the run from a machine with {other}, or add --load-from here",
        present.into_iter().collect::<Vec<_>>().join(" and ")
    ))
}

/// What to do about a failure. `text` has the message of Kubernetes and the log.
pub fn way_out(text: &str) -> &'static str {
    let has = |words: &[&str]| words.iter().any(|words| text.contains(words));
    if has(&["exec format error", "Exec format error", "no match for platform"]) {
        "the image or this program is for another processor than the node: name an image for the processor \
         of this machine with --runner-image"
    } else if has(&["executable file not found", "applet not found", ": not found", "command not found"])
        && !has(&["ErrImage", "ImagePull"])
    {
        "the image needs `sh` with the usual commands, such as `head` and `tail`: name one with \
         --runner-image, such as BusyBox"
    } else if has(&["ErrImage", "ImagePull", "InvalidImageName"]) {
        "name an image that the nodes can pull with --runner-image, and its `imagePullSecrets` with \
         --runner-patch FILE"
    } else if has(&["exceeded quota"]) {
        "raise the quota, or add --load-from here if this machine reaches the pods"
    } else if has(&["OOMKilled", "exit code 137"]) {
        "it may need more memory: set its `resources` with --runner-patch FILE"
    } else {
        "--runner-patch FILE changes anything in the pod"
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, from_value, json};

    fn state(status: Value, events: &[(&str, &str)]) -> PodState {
        let event = |(kind, reason): &(&str, &str)| {
            from_value(json!({ "metadata": {}, "involvedObject": {}, "type": kind, "reason": reason }))
                .unwrap()
        };
        let events: Vec<Event> = events.iter().map(event).collect();
        state_of(&from_value(json!({ "status": status })).unwrap(), "runner", &events)
    }

    fn of_container(state: Value) -> Value {
        let sidecar = json!({ "name": "mesh", "state": { "running": {} } });
        json!({ "containerStatuses": [sidecar, { "name": "runner", "state": state }] })
    }

    #[test]
    fn a_hopeless_pod_fails_at_once_with_the_message_of_kubernetes() {
        let no_shell = "exec: \"sh\": executable file not found in $PATH";
        let ended = |reason: &str, message: &str| {
            of_container(json!({ "terminated": { "exitCode": 128, "reason": reason, "message": message } }))
        };
        let no_image =
            of_container(json!({ "waiting": { "reason": "ErrImagePull", "message": "x:1: not found" } }));
        for (status, part, advice) in [
            (ended("StartError", no_shell), no_shell, "needs `sh`"),
            (ended("Error", "exec /bin/sh: exec format error"), "exit code 128", "another processor"),
            (ended("OOMKilled", ""), "OOMKilled", "more memory"),
            (no_image, "x:1: not found", "can pull"),
            (
                json!({ "phase": "Failed", "reason": "OutOfcpu", "message": "full" }),
                "OutOfcpu: full",
                "--runner-patch",
            ),
        ] {
            let PodState::Failed(reason) = state(status, &[]) else { panic!("{part}") };
            assert!(
                reason.contains(part) && way_out(&reason).contains(advice),
                "{reason}: {}",
                way_out(&reason)
            );
        }
    }

    #[test]
    fn only_a_pod_that_makes_progress_is_waited_for() {
        assert_eq!(state(of_container(json!({ "running": {} })), &[]), PodState::Running);
        let unscheduled =
            json!({ "conditions": [{ "type": "PodScheduled", "status": "False", "message": "0/3" }] });
        assert_eq!(state(unscheduled.clone(), &[]), PodState::Blocked("0/3".into()));
        assert!(matches!(state(unscheduled, &[("Normal", "TriggeredScaleUp")]), PodState::Starting(_)));
        let creating = of_container(json!({ "waiting": { "reason": "ContainerCreating" } }));
        let pulls = [("Normal", "Pulling"), ("Warning", "FailedScheduling")];
        assert_eq!(state(creating.clone(), &pulls), PodState::Starting("Pulling".into()));
        assert_eq!(state(creating, &[("Warning", "FailedMount")]), PodState::Blocked("FailedMount".into()));
    }

    #[test]
    fn nodes_of_another_processor_are_named() {
        let pod =
            from_value(json!({ "spec": { "containers": [], "nodeSelector": { ARCH: "amd64" } } })).unwrap();
        let node = |arch: &str| from_value(json!({ "metadata": { "labels": { ARCH: arch } } })).unwrap();
        let reason = lacking_processor(&pod, &[node("arm64"), node("arm64")]).unwrap();
        assert!(reason.contains("processor amd64, but the nodes have arm64:"), "{reason}");
        assert_eq!(lacking_processor(&pod, &[node("arm64"), node("amd64")]), None);
        assert_eq!(lacking_processor(&pod, &[]), None);
    }
}
