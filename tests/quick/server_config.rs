//! The file that a node gets from the user's server configuration: nothing in it leads outside, and mistakes
//! stay.

use std::path::Path;
use vaultquake_cluster::backend::node_config::{NodeAddresses, NodePlan, ServerSettings, render};
use vaultquake_scenario::{overrides, scenario_from_text};

const SCENARIO: &str = "name: x\nsummary: It holds.\nblueprint: alphapulse\nserver: { config: ./vault.hcl \
                        }\nload: [{ workload: kv2.write, route: leader, rate: 20/s }]\nexpect: \
                        [no-lost-writes]\n";

/// The node's file, and everything else that a run keeps or shows of the configuration.
fn of_node(config: &str) -> (String, String) {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("vault.hcl"), config).unwrap();
    let scenario = scenario_from_text(&folder.path().join("x.yaml"), SCENARIO).unwrap();
    let address = "127.0.0.1:7".parse().unwrap();
    let known = "127.0.0.1:7".to_owned();
    let addresses =
        NodeAddresses { api: address, cluster: address, known_api: known.clone(), known_cluster: known };
    let folder = Path::new("/node");
    let plan =
        NodePlan { id: "n1", folder, addresses: &addresses, certificate: None, seal: None, collector: None };
    let shown = overrides(&scenario).join("\n") + &serde_json::to_string(&scenario).unwrap();
    let settings = ServerSettings {
        blueprint: &scenario.blueprint,
        tuning: &scenario.server,
        deployment: &scenario.deployment,
    };
    (render(settings, &plan), shown)
}

#[test]
fn no_address_path_or_secret_of_the_user_reaches_a_node_or_a_report() {
    let (file, shown) = of_node(include_str!("../server-configs/everything-outside.hcl"));
    for text in [&file, &shown] {
        assert!(!text.to_lowercase().contains("outside.") && !text.contains("192.0.2."), "{text}");
    }
    let left_out = ["pid_file", "storage.retry_join", "telemetry.statsd_address", "initialize", "phone_home"];
    for name in left_out {
        let is_listed = |line: &str| line.contains("left out and not tested") && line.contains(name);
        assert!(shown.lines().any(is_listed) && !file.contains(name.rsplit('.').next().unwrap()), "{name}");
    }
    insta::assert_snapshot!(file);
}

#[test]
fn json_gives_the_same_file_as_hcl() {
    let hcl = "ui = true\nstorage \"raft\" {\n path = \"/a\"\n trailing_logs = 5\n}\nlistener \"tcp\" {\n \
               tls_disable = 1\n telemetry { unauthenticated_metrics_access = true }\n}\nuser_lockout \
               \"all\" { lockout_threshold = 3 }";
    let json = r#"{ "ui": false, "ui": true, "backend": { "raft": { "path": "/b", "trailing_logs": 5 } },
        "listener": [{ "tcp": { "tls_disable": 1, "telemetry": [{ "unauthenticated_metrics_access": true }] } }],
        "user_lockout": [{ "all": { "lockout_threshold": 3 } }] }"#;
    assert_eq!(of_node(json).0, of_node(hcl).0);
}

#[test]
fn what_a_server_would_refuse_is_not_mended() {
    let twice =
        "api_addr = \"a\"\napi_addr = \"b\"\npid_file = \"a\"\npid_file = \"b\"\nui = true\nui = true\n";
    let file = of_node(&format!("{twice}storage \"raft\" {{ }}\nlistener \"tcp\" {{ tls_disable = 1 }}")).0;
    for name in ["api_addr =", "pid_file =", "ui ="] {
        assert_eq!(file.matches(name).count(), 2, "{file}");
    }
    assert!(!file.contains("disable_mlock") && !file.contains("autopilot"), "{file}");
}
