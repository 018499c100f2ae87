//! The hosts of a drill, as its file lists them.

use serde_json::{Value, json};
use vaultquake_inspect::intake::{Deployment, Event};
use vaultquake_model::NodeHost;
use vaultquake_scenario::Node;

pub use vaultquake_inspect::twin::hosts::{GivenFile, GivenHost, Owner, hosts, process_differences};

const INLINE_CHARACTERS_MAX: usize = 80;

/// The key `server` of a drill, as lines of YAML.
pub fn server_key(
    deployment: &Deployment,
    event: Event,
    first_host: u8,
    present: &[GivenHost],
    next: &[GivenHost],
) -> String {
    let first: Vec<_> = present[0].files.iter().map(|file| &file.name).collect();
    let mut hosts = Vec::new();
    let named = |files: Option<&Vec<GivenFile>>| {
        files.into_iter().flatten().map(|file| file.edited.given.clone()).collect()
    };
    for index in 0..present.len().max(next.len()).min(deployment.facts.node_count().into()) {
        let listed = present.get(index);
        let host = listed.unwrap_or(&present[0]).node_host();
        let host = NodeHost {
            names: listed.map(|_| host.names).unwrap_or_default(),
            config: named(listed.map(|given| &given.files)),
            next_config: named(next.get(index).map(|next| &next.files)),
            next_environment: next.get(index).map(|next| next.node_host().environment),
            supervisor: super::upkeep::supervisor(event, deployment, host.supervisor),
            ..host
        };
        hosts.push(host.to_entry());
    }
    format!(
        "server:{}\n",
        yaml(&json!({ "config": first, "first_host": first_host, "hosts": hosts }), "\n  ")
    )
}

/// A short value stays JSON, in which the user's text has quotes. Each part of a long one follows a
/// `line_start`.
fn yaml(value: &Value, line_start: &str) -> String {
    let inline = format!(" {value}");
    let deeper = format!("{line_start}  ");
    let item = |item| format!("{line_start}- {}", yaml(item, &deeper).trim_start());
    let entry = |(key, value)| format!("{line_start}{}:{}", Node::from(json!(key)), yaml(value, &deeper));
    match value {
        Value::Array(items) if inline.len() > INLINE_CHARACTERS_MAX => items.iter().map(item).collect(),
        Value::Object(entries) if inline.len() > INLINE_CHARACTERS_MAX => entries.iter().map(entry).collect(),
        _ => inline,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{RAFT, variant};

    /// The key `server` with its files, and the decisive differences with their lines.
    fn planned(files: &[(&str, &str)]) -> (String, Vec<(String, Vec<usize>)>) {
        let deployment = variant(files).deployment;
        let hosts = hosts(&deployment, Owner::Server);
        let given: Vec<_> = hosts.iter().flat_map(|host| &host.files).collect();
        let mut differences = process_differences(&hosts);
        differences.extend(given.iter().flat_map(|file| file.edited.differences(&file.edited.text)));
        let text =
            given.iter().fold(server_key(&deployment, Event::LeaderLost, 1, &hosts, &[]), |all, file| {
                all + &file.edited.text
            });
        let decisive = differences.into_iter().filter(|difference| difference.can_change_result);
        (text, decisive.map(|difference| (difference.done, difference.lines)).collect())
    }

    fn assert_has(text: &str, parts: &[&str]) {
        assert!(parts.iter().all(|part| text.contains(part)) && !text.contains("CANARY"), "{text}");
    }

    #[test]
    fn a_unit_is_followed_and_what_is_not_is_named_at_its_line() {
        let unit = "[Service]\nType=notify\nExecStart=/bin/bao server -config /etc/bao -log-level warn\n\
                    Environment=BAO_TOKEN=CANARY AWS_SECRET_ACCESS_KEY=CANARY BAO_RAFT_PATH=/run/bao\n\
                    Restart=on-failure\nRuntimeDirectory=bao\nProtectSystem=strict\nKillSignal=SIGINT\n\
                    [Install]\nWantedBy=multi-user.target\n";
        let (text, decisive) = planned(&[RAFT, ("bao.service", unit)]);
        assert_has(
            &text,
            &[r#""starts":5"#, r#"emptied: ["/run/bao"]"#, r#"read_only: ["/"]"#, "RAFT_PATH", "level=warn"],
        );
        assert_eq!(decisive, []);
        let (_, decisive) = planned(&[RAFT, ("bao.service", &unit.replace("notify", "forking"))]);
        assert_eq!(decisive, [("The drills do not follow `Type`.".to_owned(), vec![2])]);
    }

    #[test]
    fn each_pod_has_its_names_and_its_probe() {
        let values = "server:\n  image: { repository: hashicorp/vault }\n  \
                      livenessProbe: { enabled: true }\n  \
                      ha: { enabled: true, raft: { enabled: true } }\n";
        let (text, decisive) = planned(&[("values.yaml", values)]);
        assert_has(&text, &["https://vault-2.vault-internal:8201", "vault-active", "standbyok", "max_delay"]);
        assert!(text.lines().all(|line| line.len() < 160), "{text}");
        assert_eq!(decisive, []);
    }

    #[test]
    fn only_a_guessed_setting_is_decisive() {
        let template = "storage \"raft\" {\npath = \"/v\"\nperformance_multiplier = {{ speed }}\n}\n\
                        listener \"tcp\" {\naddress = \"{{ ip }}:8200\"\ntls_disable = true\n}\n\
                        cluster_addr = \"https://{{ ip }}:8201\"\n";
        let (text, decisive) = planned(&[("vault.hcl.j2", template)]);
        assert_has(&text, &["https://10.231.88.1:8201", "0.0.0.0:8200", "guessed"]);
        assert!(matches!(&decisive[..], [(_, lines)] if *lines == [3]), "{decisive:?}");
    }
}
