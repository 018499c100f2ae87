//! A user's haproxy.cfg, as it is, in front of a node on a host.

use crate::group::Group;
use crate::harness::{Running, finish, place};
use libtest_mimic::Failed;
use std::fs;
use vaultquake_cluster::hosts::lacks_namespaces;
use vaultquake_test_support::Unmet;

pub fn run_all(group: &mut Group) {
    let trials =
        vec![group.trial("a_check_passes_only_with_the_protocol_of_the_listener", equipped, |()| check())];
    group.share_machine(trials);
}

fn equipped() -> Result<(), Unmet> {
    lacks_namespaces().map_or_else(crate::client_path::installed, |reason| Err(Unmet::Missing(reason)))
}

const SERVER: &str = r#"api_addr = "https://bao-1.example.test:8200"
cluster_addr = "https://bao-1.example.test:8201"
storage "raft" {
  path = "/var/lib/openbao"
}
listener "tcp" {
  address = "0.0.0.0:8200"
  tls_cert_file = "/etc/openbao/node.crt"
  tls_key_file = "/etc/openbao/node.key"
}
"#;

const HAPROXY: &str = "global
  chroot /var/lib/haproxy
  user haproxy
  daemon
listen secrets
  bind 192.0.2.10:443
  option httpchk GET /v1/sys/health
  server one bao-1.example.test:8200 check";

const SCENARIO: &str = r#"name: hosted-balancer
summary: Made by a test.
blueprint: alphapulse
nodes: 1
server: { config: server.hcl }
balancers: [{ id: lb, program: haproxy, config: haproxy.cfg }]
load: [{ workload: kv2.write, route: "service:lb", rate: 20/s }]
warm_up: 1s
steady: 3s
expect: [no-lost-writes]
"#;

fn check() -> Result<(), Failed> {
    for (name, options, expected) in [
        ("check-with-tls", "check-ssl ca-file /etc/haproxy/ca.pem", "PASS"),
        ("check-in-plain-text", "", "one: DOWN, Layer7 wrong status 400"),
    ] {
        let directory = place(name);
        fs::write(directory.join("server.hcl"), SERVER)?;
        fs::write(directory.join("haproxy.cfg"), format!("{HAPROXY} {options}\n"))?;
        let run = finish(Running::scenario(&directory, SCENARIO));
        assert!(run.ended.all().contains(expected), "{}", run.ended.all());
    }
    Ok(())
}
