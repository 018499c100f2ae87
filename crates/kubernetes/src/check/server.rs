//! How the servers start, unseal and end.

use super::{Checked, Finding, Weight};
use crate::discover_cluster::Layout;
use serde_json::Value;

const NO_CONFIGURATION: &str = "the server's configuration, because it is in no ConfigMap that may be read";

pub fn seal(layout: &Layout, checked: &mut Checked) {
    let by_variable = ["VAULT_SEAL_TYPE", "BAO_SEAL_TYPE"].iter().any(|name| layout.variable(name).is_some());
    let Some(text) = layout.configuration() else {
        checked.unknown.push(NO_CONFIGURATION.to_owned());
        return;
    };
    let has_stanza = stanzas(&text).any(|line| line.starts_with("seal ") && !line.contains("shamir"));
    let others = layout.pod_spec()["containers"].as_array().into_iter().flatten();
    let has_helper =
        others.filter(|other| *other != layout.container).any(|other| other.to_string().contains("unseal"));
    if by_variable || has_stanza || has_helper {
        return;
    }
    checked.findings.push(Finding {
        rule: "unsealed-by-hand",
        weight: Weight::Risk,
        what: "After every restart of a pod, somebody has to unseal it".to_owned(),
        why: "drains, evictions, updates and crashes restart pods, also at night; until then the cluster has no reserve, and \
              the next drain hangs",
        seen: "the configuration has no `seal` stanza".to_owned(),
        mend: "add a `seal` stanza, such as one for the KMS of your cloud, to server.ha.raft.config".to_owned(),
    });
}

pub fn retry_join(layout: &Layout, checked: &mut Checked) {
    let Some(text) = layout.configuration() else {
        checked.unknown.push(NO_CONFIGURATION.to_owned());
        return;
    };
    let is_raft = stanzas(&text).any(|line| line.starts_with("storage") && line.contains("raft"));
    if !is_raft || stanzas(&text).any(|line| line.starts_with("retry_join")) {
        return;
    }
    let scheme = if layout.is_tls() { "https" } else { "http" };
    let service = layout.set["spec"]["serviceName"].as_str().unwrap_or_default();
    let joins = layout.pod_names().into_iter().map(|pod| {
        format!("  retry_join {{ leader_api_addr = \"{scheme}://{pod}.{service}:{}\" }}", layout.port())
    });
    let joins: Vec<_> = joins.collect();
    checked.findings.push(Finding {
        rule: "no-retry-join",
        weight: Weight::Risk,
        what: "A pod that has lost its volume stays away until somebody joins it by hand".to_owned(),
        why: "a server with an empty store does not know where its cluster is",
        seen: "`storage \"raft\"` has no `retry_join`".to_owned(),
        mend: format!("in server.ha.raft.config, within storage \"raft\" {{ … }}:\n{}", joins.join("\n")),
    });
}

/// The lines of a configuration without comments.
fn stanzas(text: &str) -> impl Iterator<Item = &str> {
    text.lines().map(str::trim).filter(|line| !line.starts_with(['#', '/']))
}

pub fn probes(layout: &Layout, checked: &mut Checked) {
    let (alive, ready) = (&layout.container["livenessProbe"], &layout.container["readinessProbe"]);
    let path = alive["httpGet"]["path"].as_str().unwrap_or_default();
    if path.contains("sys/health") && !path.contains("sealedcode=2") {
        checked.findings.push(Finding {
            rule: "liveness-of-sealed",
            weight: Weight::Outage,
            what: "A sealed server is restarted again and again".to_owned(),
            why: "the probe takes a sealed server for a dead one, and each restart forgets the unseal keys entered so far",
            seen: format!("livenessProbe: {path}"),
            mend: "server: { livenessProbe: { path: \"/v1/sys/health?standbyok=true&perfstandbyok=true&sealedcode=204&uninitcode=204\" } }".to_owned(),
        });
    }
    if ready.is_null() {
        checked.findings.push(Finding {
            rule: "no-readiness",
            weight: Weight::Outage,
            what: "Clients are sent to sealed servers, and drains do not wait for anybody".to_owned(),
            why: "without a readiness probe, every pod that runs counts as ready",
            seen: format!("the container {} has no readinessProbe", layout.container_name()),
            mend: "server: { readinessProbe: { enabled: true } }".to_owned(),
        });
    }
}

/// The charts sleep before they stop the server, so that services forget the pod first.
pub fn grace(layout: &Layout, checked: &mut Checked) {
    let grace_s = layout.pod_spec()["terminationGracePeriodSeconds"].as_u64().unwrap_or(30);
    let command = &layout.container["lifecycle"]["preStop"]["exec"]["command"];
    let sleep_s = command.as_array().into_iter().flatten().filter_map(Value::as_str).find_map(|word| {
        let (_, rest) = word.split_once("sleep ")?;
        rest.split_whitespace().next()?.parse::<u64>().ok()
    });
    let Some(sleep_s) = sleep_s.filter(|sleep_s| *sleep_s >= grace_s) else { return };
    checked.findings.push(Finding {
        rule: "grace-too-short",
        weight: Weight::Outage,
        what: "A leader is killed before it can hand over".to_owned(),
        why: "the pod's time to end is over before the server is told to stop, so every planned restart is a crash",
        seen: format!("terminationGracePeriodSeconds {grace_s}, of which preStop sleeps {sleep_s} s"),
        mend: format!("server: {{ terminationGracePeriodSeconds: {} }}", sleep_s + 10),
    });
}
