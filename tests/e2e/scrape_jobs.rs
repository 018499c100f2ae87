//! The user's scrape jobs in a real Prometheus, on a host of the sandbox.

use crate::group::Group;
use crate::harness::{Running, events, finish, place, result};
use libtest_mimic::Failed;
use vaultquake_model::Event;

const SERVER: &str = r#"api_addr     = "https://bao-1.corp.example:8200"
cluster_addr = "https://bao-1.corp.example:8201"
listener "tcp" {
  address       = "0.0.0.0:8200"
  tls_cert_file = "/opt/tls/cert.pem"
  tls_key_file  = "/opt/tls/key.pem"
}
storage "raft" {
  path                   = "/opt/data"
  performance_multiplier = 1
  retry_join { leader_api_addr = "https://bao-1.corp.example:8200" }
  retry_join { leader_api_addr = "https://bao-2.corp.example:8200" }
  retry_join { leader_api_addr = "https://bao-3.corp.example:8200" }
}
telemetry { disable_hostname = true }
"#;
const JOBS: &str = r#"scrape_configs:
  - job_name: bao
    scheme: https
    metrics_path: /v1/sys/metrics
    params: { format: [prometheus] }
    authorization: { credentials_file: /etc/prometheus/token }
    tls_config: { ca_file: ca.pem }
    static_configs: [{ targets: ["bao-1.corp.example:8200", "bao-2.corp.example:8200", "bao-3.corp.example:8200"] }]
  - { job_name: plain, static_configs: [{ targets: ["bao-1.corp.example:8200"] }] }
"#;
const RULES: &str = r#"groups: [{ name: a, rules: [{ alert: Down, expr: 'up{job="bao"} == 0', for: 2s }] }]"#;
const SCENARIO: &str = "name: scrape
summary: Made by a test.
blueprint: alphapulse
server: { config: server.hcl }
load: [{ workload: kv2.write, route: leader, rate: 5/s }]
warm_up: 1s
steady: 3s
timeline: [{ at: 0s, kill: n2, heal_after: 5s }]
recovery: { within: 60s, hold: 1s }
alerts: { rule_files: [rules.yml], scrape: prometheus.yml }
expect: [no-lost-writes]
";

pub fn run_all(group: &mut Group) {
    let needs = || crate::prometheus::installed().and_then(|_| crate::hosts::has_namespaces());
    let trials =
        vec![group.trial("a_sound_job_pages_and_one_without_tls_gets_nothing", needs, |()| scrapes())];
    group.share_machine(trials);
}

fn scrapes() -> Result<(), Failed> {
    let directory = place("scrapes");
    for (name, text) in [("server.hcl", SERVER), ("prometheus.yml", JOBS), ("rules.yml", RULES)] {
        std::fs::write(directory.join(name), text)?;
    }
    let run = finish(Running::scenario(&directory, SCENARIO));
    run.ended.expect_code(0);
    assert_eq!(result(&run.folder).alerts[0].instance, "n2");
    let failures: Vec<_> = events(&run.folder)
        .into_iter()
        .filter_map(|event| match event {
            Event::MonitoringFailed(failure) => Some(format!("{}: {}", failure.what, failure.cause)),
            _ => None,
        })
        .collect();
    assert!(
        matches!(&failures[..], [only] if only.contains("`plain`") && only.contains("400")),
        "{failures:?}"
    );
    Ok(())
}
