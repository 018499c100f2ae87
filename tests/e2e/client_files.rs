//! An Agent with the user's own file and policy. The test is skipped without namespaces.

use crate::group::Group;
use crate::harness::{Running, finish, place};
use libtest_mimic::Failed;
use std::fs;
use vaultquake_cluster::hosts::lacks_namespaces;
use vaultquake_test_support::Unmet;

const SCENARIO: &str = "name: own-agent
summary: Made by a test.
blueprint: alphapulse
nodes: 1
server: { performance_multiplier: 1 }
clients: [{ id: web, program: agent, config: agent.hcl, policies: [policy.hcl], route: leader, render_interval: 1s }]
load: [{ workload: kv2.write, route: leader, rate: 10/s }]
warm_up: 1s
steady: 5s
recovery: { within: 20s, hold: 1s }
expect: [no-lost-writes]
";
const AGENT: &str = r#"vault { address = "https://vault.example.test" }
auto_auth {
  method "approle" { config = { role_id_file_path = "/etc/web/role", secret_id_file_path = "/etc/web/secret" } }
}
template {
  contents    = "{{ with secret \"kv/data/web/db\" }}{{ .Data.data.password }}{{ end }}"
  destination = "/run/web/db"
  command     = "systemctl restart web"
}
"#;

pub fn run_all(group: &mut Group) {
    let has_hosts = || lacks_namespaces().map_or(Ok(()), |reason| Err(Unmet::Missing(reason)));
    let trials =
        vec![group.trial("a_template_renders_only_if_its_policy_allows_it", has_hosts, |()| renders())];
    group.share_machine(trials);
}

fn renders() -> Result<(), Failed> {
    for (team, code) in [("web", 0), ("shop", 3)] {
        let directory = place(&format!("policy-of-{team}"));
        fs::write(directory.join("agent.hcl"), AGENT)?;
        fs::write(
            directory.join("policy.hcl"),
            format!(r#"path "kv/data/{team}/*" {{ capabilities = ["read"] }}"#),
        )?;
        let run = finish(Running::scenario(&directory, SCENARIO));
        run.ended.expect_code(code);
        let output = run.ended.all();
        assert_eq!(output.contains("does not render /run/web/db: permission denied"), code != 0, "{output}");
    }
    Ok(())
}
