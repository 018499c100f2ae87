//! The examples that hints quote. A key means different things in different places, so each kind of file has
//! its own, with one line for each key at the top level. The first line is a key that the file needs.

use vaultquake_model::FaultKind;

pub(crate) const SCENARIO: &str = r#"name: leader-kill
summary: The leader is killed under load; nothing is lost.
blueprint: alphapulse
nodes: 3
seal: transit
objectives: [{ id: failover.mttr, target: "< 30 s" }]
audit: [{ kind: file, name: audit }, { kind: socket, name: collector }]
server: { performance_multiplier: 1 }
balancers: [{ id: front, program: haproxy }]
clients: [{ id: agent, program: agent, route: leader }]
applications: [{ id: shop, command: [sh, shop.sh] }]
load: [{ workload: kv2.read, route: any, rate: 150/s }, { workload: kv2.write, route: leader, rate: 20/s }]
warm_up: 3s
steady: 10s
timeline: [{ at: 0s, kill: leader, heal_after: 15s }]
random: { for: 60s, every: 5s to 12s, lasts: 3s to 10s, faults: { kill: 3, pause: 2 } }
seed: 42
alerts: { fires: [{ alert: LeaderElection, within: 90s }] }
autopilot: { cleanup_dead_servers: true, min_quorum: 3 }
recovery: { within: 60s, hold: 5s }
abort_when: { outage: 90s }
expect: [no-lost-writes]
tags: [ci]"#;

pub(crate) const SUITE: &str = "kind: suite
name: nightly
summary: The failovers of each night.
within: 1h
groups: [{ name: failover, scenarios: [failover], backends: [process] }]";

pub(crate) const BLUEPRINT: &str = r#"kind: blueprint
name: my-cluster
summary: Three nodes with one KV engine.
source: our handbook
nodes: 3
seal: { kind: shamir, shares: 5, threshold: 3 }
tls: { enabled: true, min_version: tls13 }
audit: [{ kind: file, name: audit }]
tenants: 1
mounts: [{ path: secret, engine: kv, version: 2 }]
policies: [{ name: app, rules: 'path "secret/*" { capabilities = ["create", "read", "update"] }' }]
approle: { role: app, policies: [app], token_ttl: 1h }
objectives: [{ id: failover.mttr, target: "< 30 s" }]
assumed_failures_per_month: 1"#;

pub(crate) const ATTACH: &str = r#"nodes: [{ id: n1, api_addr: "http://127.0.0.1:8200" }]
token_file: token
services: [{ id: front, api_addr: "http://127.0.0.1:8080" }]"#;

pub(crate) const KNOWN_FINDINGS: &str = "findings: [{ id: unsynced-audit, server: openbao, versions: [2.7.2], \
    invariant: audit-complete, code: audit-lost-with-power, command: vaultquake run total-power-loss, always: false }]";

/// Keys that the examples above leave out.
const OPTIONS: &str = r#"{ trailing_logs: 100, arrivals: poisson, connections: fresh,
    every: 30s, when: whole, jitter: 2s, count: 10000, rule_files: [rules.yml], by: 5m, between: peers,
    how: black-hole, flap: 4s, delay: 50ms, spread: 10ms, loss: 10%, bandwidth: 1MB/s, times: 3, ttl: 5s,
    within: 60s, password_file: password, token_ttl: 1h, lease_ttl: 5s, timeout: 5s, failed: [2],
    command: ["{server}", kv, get, "-mount={mount}", "{path}"], hooks: { kill: "…", start: "…" },
    requires: { command: [python3, -c, import hvac], get: pip install hvac },
    rate: { from: 200/s, to: 4000/s, step: 200/s, every: 30s },
    upgrades: [{ from: openbao@2.7.1, to: openbao@2.7.2 }] }"#;

/// The last key of `path` with a value, for the kind of file that has these `examples`.
pub(crate) fn example(examples: &'static str, path: &[String]) -> Option<&'static str> {
    let (top, below) = path.split_first()?;
    let key = path.last()?;
    let is_for = |example: &str, key: &str| example.split(':').next() == Some(key);
    let descend = |example, keys: &[String]| keys.iter().try_fold(example, |outer, key| entry(outer, key));
    let of_file = examples.lines().find(|line| is_for(line, top)).and_then(|line| descend(line, below));
    let mut faults = FaultKind::CATALOGUE.iter().copied().map(FaultKind::example);
    of_file
        .or_else(|| faults.find(|fault| top == "timeline" && is_for(fault, key)))
        .or_else(|| (0..path.len()).find_map(|start| descend(OPTIONS, &path[start..])))
}

/// `key: value` in the outermost braces of an example.
fn entry(example: &'static str, key: &str) -> Option<&'static str> {
    let mut depth = 0;
    let entries = example.split_once('{')?.1.split(|character| {
        depth += i32::from("[{".contains(character)) - i32::from("]}".contains(character));
        depth < 0 || depth == 0 && character == ','
    });
    entries.map(str::trim).find(|entry| entry.split_once(':').is_some_and(|(name, _)| name == key))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::FileErrors;
    use std::path::Path;

    /// The first hint for a file of the kind that has these examples.
    fn hint(examples: &str, text: &str) -> Option<String> {
        let path = Path::new("a.yaml");
        let errors: FileErrors = match examples {
            SUITE => crate::suite_from_text(path, text).err(),
            BLUEPRINT => crate::blueprint_from_text(path, text).err(),
            ATTACH => crate::attach_file_from_text(path, text).err(),
            KNOWN_FINDINGS => crate::known_findings_from_text(path, text).err(),
            _ => crate::scenario_from_text(path, text).err(),
        }?;
        Some(errors.diagnostics[0].help.clone())
    }

    /// Puts what each hint quotes in the place of the entry with that key, until the file is valid.
    fn follow_hints(examples: &str, start: &str) {
        let mut entries = vec![start.to_owned()];
        for _ in 0..20 {
            let Some(hint) = hint(examples, &entries.join("\n")) else { return };
            let quoted = hint.split('`').nth(1).filter(|quoted| examples.lines().any(|line| line == *quoted));
            let quoted = quoted.unwrap_or_else(|| panic!("{entries:?}: {hint}"));
            entries.retain(|entry| entry.split(':').next() != quoted.split(':').next());
            entries.push(quoted.to_owned());
        }
        panic!("the hints go in a circle: {entries:?}");
    }

    #[test]
    fn hints_lead_from_an_empty_file_and_from_any_wrong_type_to_a_valid_file() {
        for examples in [SCENARIO, SUITE, BLUEPRINT, ATTACH, KNOWN_FINDINGS] {
            follow_hints(examples, "");
            for (key, value) in examples.lines().filter_map(|line| line.split_once(": ")) {
                let wrong = if value.starts_with('{') { "word" } else { "\n  kill: leader" };
                follow_hints(examples, &format!("{key}: {wrong}"));
            }
        }
    }

    #[test]
    fn a_hint_fits_the_place_of_its_key() {
        for (examples, text, expected) in [
            (SCENARIO, "random: { for: 60s }", "`every: 5s to 12s`"),
            (SCENARIO, "random: {}", "`for: 60s`"),
            (SCENARIO, "load:\n- workload: a\n  route: b\nname: c", "`rate: 150/s`"),
            (SCENARIO, "load: [{ rate: { from: 1/s } }]", "`to: 4000/s`"),
            (SCENARIO, "timeline: [{ duration: 5s }]", "mean `heal_after`"),
            (SCENARIO, "duration: 5s", "mean `steady`"),
            (SUITE, "groups: [{ upgrades: [{ from: a }] }]", "`to: openbao@2.7.2`"),
            (BLUEPRINT, "seal:\n  shares: 5", "`kind: shamir`"),
        ] {
            let hint = hint(examples, text).unwrap();
            assert!(hint.contains(expected), "{text}: {hint}");
        }
    }
}
