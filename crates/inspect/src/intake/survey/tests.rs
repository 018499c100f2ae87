//! Folders as teams have them.

use super::*;
use crate::intake::AuditDevice;
use flate2::{Compression, write::GzEncoder};
use std::io::Write;
use tempfile::TempDir;
use vaultquake_model::Product;

const LISTENER: &str = "listener \"tcp\" {\n  address = \"0.0.0.0:8200\"\n  tls_disable = true\n}\n";

fn node(number: u8, joins: &[u8]) -> String {
    let join = |peer: &u8| format!("  retry_join {{ leader_api_addr = \"http://vault-{peer}:8200\" }}\n");
    let joins: String = joins.iter().map(join).collect();
    format!(
        "storage \"raft\" {{\n  path = \"/data\"\n  node_id = \"n{number}\"\n{joins}}}\n{LISTENER}\
         api_addr = \"http://vault-{number}:8200\"\ncluster_addr = \"http://vault-{number}:8201\"\ndisable_mlock = true\n"
    )
}

pub(super) fn sound() -> String {
    node(1, &[1, 2, 3])
}

pub(super) fn folder<T: AsRef<[u8]>>(files: &[(&str, T)]) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (path, content) in files {
        let path = folder.path().join(path);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, content).unwrap();
    }
    folder
}

fn all(files: &[(&str, &str)]) -> Vec<Deployment> {
    survey(&[folder(files).path().into()], &[]).unwrap().deployments
}

fn one(files: &[(&str, &str)]) -> Deployment {
    let mut deployments = all(files);
    assert_eq!(deployments.len(), 1);
    deployments.remove(0)
}

fn error(files: &[(&str, &str)]) -> String {
    survey(&[folder(files).path().into()], &[]).err().unwrap().to_string()
}

fn codes(deployment: &Deployment) -> Vec<&'static str> {
    deployment.findings.iter().map(|finding| finding.code.name()).collect()
}

fn names(deployments: &[Deployment]) -> Vec<&str> {
    deployments.iter().map(|deployment| deployment.name.as_str()).collect()
}

#[test]
fn only_files_that_could_change_a_fact_are_asked_about() {
    for (name, text, is_asked) in [
        (".terraform.lock.hcl", "provider \"hashicorp/vault\" {}", false),
        ("mise.toml", "[env]\nVAULT_ADDR = \"https://a\"", false),
        ("toc.yml", "nav:\n  - Our Vault: vault.md", false),
        ("prometheus.yml", "scrape_configs:\n  - job_name: vault", false),
        ("mise.toml", "[tasks.up]\nrun = \"deploy vault\"", true),
        ("lock.sh", "deploy vault", true),
        ("job.yml", "run: deploy vault > log.md", true),
    ] {
        let deployment = one(&[("vault.hcl", &sound()), (name, text)]);
        assert_eq!(!deployment.not_understood.is_empty(), is_asked, "{text}");
    }
}

#[test]
fn a_deployment_is_not_named_after_the_folder_of_a_tool() {
    let deployment = one(&[("shop/k8s/argo-cd/vault.hcl", &sound())]);
    assert!(deployment.name == "shop" && deployment.aliases.contains(&"argo-cd".to_owned()));
}

#[test]
fn a_chart_ignores_the_keys_of_later_versions() {
    let values = "server: { ha: { enabled: true, raft: { enabled: true } } }\n\
                  serverTelemetry: { serviceMonitor: { enabled: true, matchLabels: { vault-internal: 'true' } }, \
                  prometheusRules: { enabled: true, rules: [{ alert: A, expr: vault_core_unsealed == 0 }] } }";
    for (version, is_ignored) in [("0.31.0", true), ("0.32.0", false)] {
        let script = format!("helm install vault hashicorp/vault --version {version} -f values.yaml");
        let deployment = one(&[("install.sh", &script), ("values.yaml", values)]);
        assert_eq!(codes(&deployment).contains(&"only-leader-scraped"), is_ignored);
    }
}

#[test]
fn a_lone_configuration_is_enough_however_it_is_saved() {
    let text = sound();
    let utf16 = [0xfeff].into_iter().chain(text.encode_utf16()).flat_map(u16::to_le_bytes).collect();
    for (bytes, expected) in [
        (text.clone().into_bytes(), &[][..]),
        (text.replace('\n', "\r\n").replace("  ", "\t").trim_end().into(), &[]),
        ([b"# caf\xe9\n", text.as_bytes()].concat(), &[]),
        (format!("\u{feff}{text}").into_bytes(), &["byte-order-mark"]),
        (utf16, &["byte-order-mark"]),
    ] {
        let found = survey(&[folder(&[("any name", bytes)]).path().into()], &[]).unwrap();
        assert_eq!(codes(&found.deployments[0]), expected);
        assert_eq!(
            found.deployments[0].server.config.options,
            one(&[("vault.hcl", &text)]).server.config.options
        );
    }
}

#[test]
fn a_node_that_no_other_machine_can_reach_is_alone() {
    let nodes = |text: String| one(&[("vault.hcl", &text)]).facts.node_count();
    let on_loopback = |text: String| text.replace("vault-1:8201", "127.0.0.1:8201");
    assert_eq!(nodes(on_loopback(node(1, &[]))), 1);
    assert_eq!((nodes(node(1, &[])), nodes(on_loopback(node(1, &[2])))), (3, 3));
    assert_eq!(nodes(node(1, &[]).replace("vault-1:8201", "0.0.0.0:8201")), 3);
}

#[test]
fn a_storage_that_openbao_lacks_shows_vault() {
    let product = |name, storage: &str| {
        one(&[(name, &format!("storage \"{storage}\" {{ path = \"data\" }}\n{LISTENER}"))])
            .facts
            .product
            .value()
            .copied()
    };
    assert_eq!(product("vault.hcl", "consul"), Some(Product::Vault));
    assert_eq!(product("vault.hcl", "raft"), None);
    assert_eq!(product("bao.hcl", "file"), Some(Product::OpenBao));
}

#[test]
fn errors_say_what_was_found_and_where() {
    let message = error(&[("policy.hcl", "path \"a\" {}"), ("vaultquake.yaml", "slo: 99.9")]);
    assert!(message.contains("in 2 files") && message.contains("states neither `storage`"), "{message}");
    assert!(error(&[("vault.hcl", &(sound() + "ui = yes\n"))]).contains("vault.hcl:15: "));
    assert!(
        error(&[("values.yaml", "server:\n\timage: vault\n")])
            .contains("values.yaml:2: this is not valid YAML")
    );
    assert!(
        error(&[("vault.hcl", &sound()), ("p.yaml", "slo: 101\nkind: deployment")]).contains("p.yaml:1: ")
    );
}

#[test]
fn the_targets_of_another_service_are_not_those_of_the_cluster() {
    let deployment = one(&[("vault.hcl", &sound()), ("shop/promises.yaml", "slo: 99.0")]);
    assert_eq!(deployment.promises.slo_percent, None);
    assert!(
        deployment.assumptions.iter().any(|sentence| sentence.contains("shop/promises.yaml is not about"))
    );
}

#[test]
fn any_value_of_its_variable_makes_a_non_voter() {
    for (value, non_voters) in [("false", 2), ("no", 2), ("", 0)] {
        let compose = format!(
            "services:\n  safe:\n    image: openbao/openbao:2.7.2\n    command: server\n    \
             deploy: {{ replicas: 3 }}\n    volumes: [./a.hcl:/openbao/config/a.hcl]\n    \
             environment: {{ BAO_RAFT_RETRY_JOIN_AS_NON_VOTER: '{value}' }}\n"
        );
        let deployment = one(&[("compose.yaml", &compose), ("a.hcl", &sound())]);
        assert_eq!(deployment.facts.non_voter_count(), non_voters, "{value}");
    }
}

#[test]
fn folders_do_not_count_as_files() {
    let folder = folder(&[("a/b/c", ""), ("d/e/f", "")]);
    let walk = |most| walk::walk_at_most(&[folder.path().into()], most);
    assert_eq!(walk(2).unwrap().len(), 2);
    assert!(walk(1).unwrap_err().to_string().contains("more than 1 files"));
}

#[test]
fn nodes_are_grouped_and_counted() {
    let [a, b, c] = [1, 2, 3].map(|number| node(number, &[1, 2, 3]));
    for paths in [["vault-1.hcl", "vault-2.hcl", "vault-3.hcl"], ["ann/v.hcl", "bob/v.hcl", "cid/v.hcl"]] {
        let deployment = one(&[(paths[0], &a), (paths[1], &b), (paths[2], &c)]);
        assert_eq!((deployment.server.configurations.len(), deployment.facts.node_count()), (3, 3));
        assert!(codes(&deployment).is_empty());
    }
    for (text, nodes, expected) in [
        (node(1, &[2, 3]), 3, &[][..]),
        (node(1, &[2, 3, 4]), 4, &["even-voters"]),
        (node(1, &[1, 2]), 2, &["too-few-replicas"]),
        (node(1, &[2]), 3, &["single-retry-join"]),
        (node(1, &[]), 3, &["no-retry-join"]),
        (format!("storage \"file\" {{ path = \"/a\" }}\n{LISTENER}"), 1, &["no-high-availability"]),
    ] {
        let deployment = one(&[("vault.hcl", &text)]);
        assert_eq!((deployment.facts.node_count(), &codes(&deployment)[..]), (nodes, expected), "{text}");
    }
}

#[test]
fn differences_between_nodes_are_found() {
    let second = node(2, &[1, 2, 3]);
    for (text, code) in [
        (second.replace("n2", "n1"), "same-identity"),
        (second.clone() + "seal \"awskms\" {}\n", "seals-differ"),
        (second.replace("  path", "  performance_multiplier = 1\n  path"), "nodes-differ"),
    ] {
        assert_eq!(codes(&one(&[("vault-1.hcl", &sound()), ("vault-2.hcl", &text)])), [code]);
    }
}

#[test]
fn environments_and_examples_are_never_mixed() {
    let found = all(&[
        ("production/vault.hcl", &sound()),
        ("staging/vault.hcl", &sound()),
        ("vaultquake.yaml", "slo: 99\nrto: 1h"),
        ("production/p.yaml", "kind: deployment\nslo: 99.9"),
        ("promises/staging.yaml", "kind: deployment\nnodes: 5"),
    ]);
    assert_eq!(names(&found), ["prod", "staging"]);
    let summary = |deployment: &Deployment| {
        (deployment.promises.slo_percent, deployment.promises.rto.is_some(), deployment.facts.node_count())
    };
    assert_eq!([summary(&found[0]), summary(&found[1])], [(Some(99.9), true, 3), (Some(99.0), true, 5)]);
    assert_eq!(
        names(&all(&[("tls/config/v.hcl", &sound()), ("plain/config/v.hcl", &sound())])),
        ["plain", "tls"]
    );

    let broken = sound() + "}";
    let left = one(&[("a/vault.hcl", &sound()), ("b/vault.hcl", &broken), ("b/vaultquake.yaml", "slo: 99")]);
    assert!(left.promises.slo_percent.is_none() && left.unread[0].reason.contains("b/vault.hcl:15"));
}

#[test]
fn a_configuration_may_be_split() {
    let deployment = one(&[
        ("vault.d/listener.hcl", LISTENER),
        ("vault.d/seal.json", r#"{"seal":{"awskms":{}}}"#),
        ("vault.d/storage.hcl", &sound().replace(LISTENER, "")),
        ("vault.d/policy.hcl", "path \"sys/seal\" {}"),
    ]);
    assert_eq!(deployment.server.configurations[0].len(), 3);
    assert_eq!(deployment.server.config.seal.as_deref(), Some("awskms"));
}

#[test]
fn a_template_is_a_deployment_for_each_environment() {
    let template = sound().replace("  path", "  performance_multiplier = {{ multiplier }}\n  path");
    let found = all(&[
        ("roles/vault/templates/vault.hcl.j2", &template),
        ("roles/vault/defaults/main.yml", "multiplier: 1\nvault_version: 1.21.4"),
        ("inventories/prod/group_vars/all.yml", "multiplier: 9"),
        ("inventories/dev/group_vars/all.yml", "vault_version: 2.0.1"),
    ]);
    assert_eq!(names(&found), ["dev", "prod"]);
    assert_eq!([codes(&found[0]), codes(&found[1])], [vec![], vec!["slow-failover"]]);
    assert_eq!(
        found.iter().flat_map(|deployment| deployment.facts.version.value()).collect::<Vec<_>>(),
        ["2.0.1", "1.21.4"]
    );
}

#[test]
fn embedded_configurations_keep_their_lines() {
    let indented = |by: usize| sound().lines().map(|line| format!("{:by$}{line}\n", "")).collect::<String>();
    let script = format!("#!/bin/sh\ncat > /etc/vault.hcl <<'EOF'\n{}EOF\n", sound());
    let cloud_init = format!("#cloud-config\nwrite_files:\n  - content: |\n{}    path: /a\n", indented(6));
    let compose = format!(
        "services:\n  vault:\n    image: openbao/openbao:2.6.2\n    environment:\n      BAO_LOCAL_CONFIG: \
         |\n{}",
        indented(8)
    );
    for (name, text, line) in
        [("a.sh", &script, 3), ("user-data", &cloud_init, 4), ("compose.yaml", &compose, 6)]
    {
        assert_eq!(one(&[(name, text)]).server.storage_location.line, line, "{name}");
    }
    let deployment = one(&[("compose.yaml", &compose)]);
    assert_eq!(deployment.facts.product.known(), Some(&Product::OpenBao));
    assert_eq!(deployment.facts.version.known().unwrap(), "2.6.2");
    assert_eq!(deployment.facts.restarts.known(), Some(&false));
    assert_eq!(deployment.facts.audit.value(), Some(&Vec::new()));
}

#[test]
fn stanzas_and_variables_add_audit_devices_and_a_seal() {
    let text = sound() + "audit \"file\" \"a\" { options { file_path = \"/log/a\" } }\n";
    let deployment = one(&[("server.hcl", &text), ("server.env", "BAO_SEAL_TYPE=transit\n")]);
    assert_eq!(deployment.facts.audit.known().unwrap()[0].value, AuditDevice::File("/log".into()));
    assert_eq!(deployment.server.config.seal.as_deref(), Some("transit"));
}

#[test]
fn snapshots_logs_and_keys_are_told_from_their_likes() {
    let packed = |start: &[u8]| {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
        encoder.write_all(&[start, &[0; 512]].concat()).unwrap();
        encoder.finish().unwrap()
    };
    let key = "4jYbl2CBIv6SpkKj6Hos9iD32k5RfGkLzlosrrq/JgOm";
    let entry = r#"{"time":"2026-01-01T00:00:00Z","type":"request","request":{"id":"1","operation":"read","path":"a"}}"#;
    let folder = folder(&[
        ("vault.hcl", sound().into_bytes()),
        ("backup", packed(b"meta.json")),
        ("other.tgz", packed(b"readme")),
        ("init.txt", format!("Unseal Key 1: {key}\n").into()),
        ("random.txt", key.into()),
        ("a.log", format!("{entry}\n").into()),
        ("drills/blueprint.yaml", "kind: blueprint".into()),
        ("drills/files/vault.hcl", sound().into()),
    ]);
    std::os::unix::fs::symlink(folder.path(), folder.path().join("loop")).unwrap();
    let Survey { deployments, ignored, .. } = survey(&[folder.path().into()], &[]).unwrap();
    let paths = |names: &[&str]| names.iter().map(|name| folder.path().join(name)).collect::<Vec<_>>();
    assert_eq!((deployments.len(), ignored), (1, paths(&["other.tgz", "random.txt"])));
    assert_eq!(
        (&deployments[0].snapshots, &deployments[0].audit_logs),
        (&paths(&["backup"]), &paths(&["a.log"]))
    );
    assert_eq!(deployments[0].keys, paths(&["init.txt"]).pop());
}

#[test]
fn edits_change_what_is_read_and_not_the_file() {
    let folder = folder(&[("vault.hcl", sound())]);
    let file = folder.path().join("vault.hcl");
    let edit =
        Edit { file: file.clone(), line: 2, removed: 0, inserted: vec!["performance_multiplier = 9".into()] };
    assert_eq!(codes(&survey(&[folder.path().into()], &[edit]).unwrap().deployments[0]), ["slow-failover"]);
    assert_eq!(std::fs::read_to_string(file).unwrap(), sound());
}

#[test]
fn files_of_another_environment_and_old_copies_are_left_out() {
    let deployment = one(&[
        ("vault.hcl", &sound()),
        ("vault.hcl.bak", &sound()),
        ("vaultquake.yaml", "slo: 99.9"),
        ("dev/vaultquake.yaml", "slo: 90"),
    ]);
    assert_eq!((deployment.promises.slo_percent, deployment.unread.len()), (Some(99.9), 1));
    let folder = folder(&[("vault.hcl.orig", sound())]);
    assert!(survey(&[folder.path().join("vault.hcl.orig")], &[]).is_ok());
}

#[test]
fn helm_values_of_an_environment_override_the_shared_ones() {
    let shared = "server:\n  ha:\n    enabled: true\n    replicas: 3\n    raft:\n      enabled: true\n";
    let five = shared.replace('3', "5");
    for (name, expected) in [("prod", &[("prod", 5)][..]), ("dev", &[("default", 3), ("dev", 5)])] {
        let found = all(&[("vault/values.yaml", shared), (&format!("vault/values-{name}.yaml"), &five)]);
        assert_eq!(
            found
                .iter()
                .map(|deployment| (deployment.name.as_str(), deployment.facts.node_count()))
                .collect::<Vec<_>>(),
            expected
        );
    }
}

#[test]
fn a_count_is_read_only_from_a_list_of_all_servers() {
    let is_read = |text: String| one(&[("vault.hcl", &text)]).facts.nodes.is_known();
    assert!(is_read(sound()));
    assert!(!is_read(node(1, &[2, 3])) && !is_read(node(1, &[])));
}

#[test]
fn a_packaging_that_is_not_read_is_named_and_a_sheet_stands_for_it() {
    let module = ("hosts/safe.nix", "{ services.vault.enable = true; }");
    assert!(error(&[module]).contains("a NixOS module: "));
    let stated = one(&[module, ("vaultquake.yaml", "storage: raft\nnodes: 2\nseal: awskms")]);
    assert_eq!(codes(&stated), ["too-few-replicas"]);
    assert_eq!(stated.server.config.seal.as_deref(), Some("awskms"));
    assert_eq!(stated.not_understood[0].kind, "a NixOS module");
    assert!(!one(&[module, ("vault.hcl", &sound())]).facts.storage.is_known());
}

#[test]
fn a_configuration_that_is_given_as_data_is_a_guess() {
    let pillar = "safe:\n  version: 1.21.4\n  config:\n    storage: { consul: { path: a } }\n    \
                  listener: { tcp: { tls_disable: true } }\n";
    let facts = one(&[("pillar.yaml", pillar)]).facts;
    assert_eq!((facts.storage_type(), facts.storage.is_known()), ("consul", false));
    assert_eq!(facts.version.value().unwrap(), "1.21.4");
}

#[test]
fn a_sheet_can_name_the_configuration_and_can_be_of_one_deployment() {
    let folder = folder(&[("etc/a.hcl", &*sound()), ("vaultquake.yaml", "config: etc/a.hcl")]);
    let found = survey(&[folder.path().join("vaultquake.yaml")], &[]).unwrap().deployments;
    assert_eq!(found[0].facts.nodes.known(), Some(&3));

    let sheet = ("vaultquake-eu-west.yaml", "kind: deployment\nnodes: 5");
    let found = all(&[("eu/vault.hcl", &sound()), ("eu-west/vault.hcl", &sound()), sheet]);
    assert_eq!(found.iter().map(|deployment| deployment.facts.node_count()).collect::<Vec<_>>(), [3, 5]);
}

const BALANCER: &str =
    "listen vault\n  bind :8200\n  server a vault-1:8200 check\n  server b vault-2:8200 check\n";

#[test]
fn a_balancer_is_read_only_if_it_leads_to_these_servers() {
    let is_read = |text: &str| one(&[("vault.hcl", &sound()), ("haproxy.cfg", text)]).facts.route.is_known();
    assert!(is_read(BALANCER) && !is_read(&BALANCER.replace("vault-", "other-")));
}

#[test]
fn neither_a_large_file_nor_a_linked_folder_is_passed_over() {
    let large = BALANCER.to_owned() + &"# a remark\n".repeat(100_000);
    assert!(one(&[("vault.hcl", &sound()), ("haproxy.cfg", &large)]).unread[0].reason.contains("1 MiB"));

    let folder = folder(&[("env/vault.hcl", &*sound()), ("common/haproxy.cfg", BALANCER)]);
    std::os::unix::fs::symlink("../common", folder.path().join("env/lb")).unwrap();
    assert!(survey(&[folder.path().join("env")], &[]).unwrap().deployments[0].balancer.is_some());
}

#[test]
fn a_traefik_beside_the_servers_is_their_route() {
    let dynamic = "http:\n  services:\n    vault:\n      loadBalancer:\n        \
                   servers: [{ url: 'http://vault-1:8200' }, { url: 'http://vault-2:8200' }]\n        \
                   healthCheck: { path: /v1/sys/health }\n";
    let deployment = one(&[("vault.hcl", &sound()), ("dynamic.yml", dynamic)]);
    assert!(matches!(
        deployment.facts.route.known(),
        Some(crate::intake::Route::Balanced { check: Some(_), .. })
    ));
    assert!(deployment.not_understood.is_empty());
}

#[test]
fn a_statement_does_not_contradict_a_file_in_silence() {
    let never = ("backup.cron", "0 * * * * root vault operator raft snapshot save /b/$(date +%s).snap\n");
    let unread = |sheet| one(&[("vault.hcl", &sound()), never, ("vaultquake.yaml", sheet)]).unread;
    assert!(unread("backup_every: 1h")[0].reason.contains("gives `backup_every: never`"));
    assert!(unread("seal: awskms")[0].reason.contains("gives `seal: shamir`"));
    assert!(unread("nodes: 5")[0].reason.contains("gives `nodes: 3`"));
    assert!(unread("storage: consul")[0].reason.contains("gives `storage: raft`"));
    assert!(unread("backup_every: 1h\nreviewed: backup.cron\nstorage: raft").is_empty());
}

#[test]
fn that_two_audit_files_fail_apart_is_a_guess() {
    let device =
        |path| format!("audit \"file\" \"{path}\" {{ options {{ file_path = \"/{path}/log\" }} }}\n");
    let audit = |second, sheet| {
        one(&[("bao.hcl", &(sound() + &device("a") + &device(second))), ("vaultquake.yaml", sheet)])
            .facts
            .audit
    };
    assert!(!audit("b", "slo: 99").is_known() && audit("b", "audit: [file, file]").is_known());
    assert!(crate::intake::share_a_folder(audit("a/b", "audit: [file, file]").known().unwrap()));
}

#[test]
fn a_statement_removes_only_the_findings_that_repeat_the_corrected_fact() {
    let values = "server:\n  dataStorage: { enabled: false }\n  \
                  ha: { enabled: true, replicas: 2, raft: { enabled: true } }\n";
    let found = codes(&one(&[("vault/values.yaml", values), ("vaultquake.yaml", "nodes: 3")]));
    assert!(found.contains(&"no-retry-join") && !found.contains(&"too-few-replicas"), "{found:?}");
}

#[test]
fn only_the_servers_availability_is_read_from_sloth_and_openslo() {
    let sloth = "version: prometheus/v1\nservice: vault\nslos: [{ name: has-a-leader, objective: 99.99 }]\n";
    let object = "kind: PrometheusServiceLevel\nspec: { service: vault, slos: [{ name: errors, objective: 99.99 }] }\n";
    let open = "apiVersion: openslo/v1\nmetadata: { name: available }\nspec: { service: vault, objectives: [{ target: 0.9999 }] }\n";
    let read = |text: &str, stated: &str| {
        let deployment = one(&[
            ("vault.hcl", &sound()),
            ("slo.yaml", text),
            ("vaultquake.yaml", &format!("kind: deployment\n{stated}")),
        ]);
        deployment.promises.slo_percent
    };
    for text in [sloth, object, open] {
        assert_eq!((read(text, ""), read(text, "slo: 99.5")), (Some(99.99), Some(99.5)));
        assert_eq!(read(&text.replace("vault", "vaultwarden"), ""), None);
        assert_eq!(read(&text.replace("name: ", "name: latency-"), ""), None);
        assert_eq!(read(&text.replace("service: vault", "service: vault-agent-injector"), ""), None);
        assert_eq!(read(&text.replace("service: vault", "service: vault-prod"), ""), Some(99.99));
    }
    assert_eq!(read(&open.replace("objectives", "budgetingMethod: Timeslices, objectives"), ""), None);
    for (window, percent) in [
        ("timeWindow: [{ duration: 28d }]", Some(99.99)),
        ("timeWindows: [{ unit: Month, count: 1 }]", Some(99.99)),
        ("timeWindow: [{ duration: 7d }]", None),
    ] {
        assert_eq!(
            read(&open.replace("objectives", &format!("{window}, objectives")), ""),
            percent,
            "{window}"
        );
    }
}
