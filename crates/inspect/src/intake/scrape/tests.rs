//! One sound configuration of Prometheus, and edits of it.

use crate::intake::{Code, Deployment};

const SERVER: &str = "storage \"raft\" { path = \"/data\" }\ncluster_addr = \"https://bao-1:8201\"\n\
                      listener \"tcp\" { address = \"0.0.0.0:8200\" tls_disable = true }\n";
const RULES: &str = "groups: [{ rules: [{ alert: Down, expr: 'up{job=\"vault\"} == 0' }] }]";
const CONFIG: &str = "rule_files: ['alert*.yml']
alerting: { alertmanagers: [{ basic_auth: { password: hunter2 } }] }
scrape_configs:
  - job_name: secrets # hunter2
    metrics_path: /v1/sys/metrics
    scrape_interval: 15s
    bearer_tokn: hunter2
    tls_config: { insecure_skip_verify: true }
    static_configs: [{ targets: ['bao-1:8200'] }]
  - { job_name: kms, bearer_token: hunter2, static_configs: [{ targets: ['kms-1:8200'] }] }
";

fn read(old: &str, new: &str) -> Deployment {
    let folder = tempfile::tempdir().unwrap();
    let config = CONFIG.replace(old, new);
    for (name, text) in [("server.hcl", SERVER), ("alerts.yml", RULES), ("prometheus.yml", &config)] {
        std::fs::write(folder.path().join(name), text).unwrap();
    }
    crate::intake::survey(&[folder.path().into()], &[]).unwrap().deployments.remove(0)
}

#[test]
fn a_job_keeps_its_mistakes_and_loses_its_secrets() {
    let rules = read("\n", "\r\n").rules.unwrap();
    let text = rules.scrape.unwrap().for_drills;
    assert!(text.contains("bearer_tokn") && text.contains("verify\": true"), "{text}");
    assert!(!text.contains("hunter2") && !text.contains("kms-1"), "{text}");
    assert_eq!(rules.labels["job"], "secrets");
    assert!(rules.differences.iter().all(|difference| !difference.can_change_result));
    assert!(rules.differences.iter().any(|difference| difference.lines == [7]));
}

#[test]
fn a_discovery_becomes_the_nodes() {
    let consul = "consul_sd_configs: [{ token: hunter2, tags: [active] }]";
    let rules = read("static_configs: [{ targets: ['bao-1:8200'] }]", consul).rules.unwrap();
    let text = rules.scrape.unwrap().for_drills;
    assert!(text.contains("only_leader\": true") && !text.contains("hunter2"), "{text}");
}

#[test]
fn what_a_drill_would_hide_is_decisive() {
    for (old, new, expected) in [
        ("15s", "10m", "interval"),
        ("alertmanagers", "other", "no Alertmanager"),
        ("alert*", "rules/*", "another folder"),
        ("bearer_tokn", "proxy_url", "outside the sandbox"),
    ] {
        let differences = read(old, new).rules.unwrap().differences;
        assert!(
            differences.iter().any(|entry| entry.can_change_result && entry.done.contains(expected)),
            "{new}"
        );
    }
}

#[test]
fn rules_that_are_not_loaded_do_not_run() {
    let deployment = read("*.yml", "*.yaml");
    assert!(deployment.rules.is_none());
    assert!(deployment.findings.iter().any(|finding| finding.code == Code::FileDoesNotWork));
}
