//! Each rule on one sound installation, as values and as manifests.

use super::*;
use crate::{Event, Harm};
use proptest::prelude::*;
use vaultquake_model::Span;
use vaultquake_model::input::Hcl;

const VALUES: &str = r#"server:
  image: { tag: 1.21.4 }
  service: { publishNotReadyAddresses: false }
  ingress: { enabled: true }
  ha:
    enabled: true
    raft:
      enabled: true
      config: |
        listener "tcp" { tls_disable = 1 }
        storage "raft" {
          path = "/vault/data"
        }
        seal "awskms" {}
        service_registration "kubernetes" {}
"#;

const MANIFESTS: &str = r#"kind: ConfigMap
metadata: { name: vault-config }
data:
  server.hcl: |
    listener "tcp" { tls_disable = 1 }
    storage "raft" { path = "/vault/data" }
    seal "awskms" {}
---
kind: PodDisruptionBudget
metadata: { name: vault }
spec: { minAvailable: 2, selector: { matchLabels: { app: vault } } }
---
kind: Service
metadata: { name: vault-active }
spec: { selector: { app: vault, vault-active: "true" } }
---
kind: StatefulSet
spec:
  replicas: 3
  updateStrategy: { type: OnDelete }
  template:
    metadata: { labels: { app: vault } }
    spec:
      affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: a }] } }
      volumes: [{ name: config, configMap: { name: vault-config } }]
      containers:
        - image: quay.io/openbao/openbao:2.4.1
          args: [server, -config=/config]
          volumeMounts: [{ name: config, mountPath: /config }, { name: data, mountPath: /vault/data }]
          readinessProbe: { httpGet: { path: "/v1/sys/health?standbyok=true", port: 8200 } }
"#;

fn source(text: &str) -> Source {
    Source::whole("vault/values.yaml".into(), text)
}

fn chart(texts: &[&str]) -> Chart {
    read(&texts.iter().map(|text| source(text)).collect::<Vec<_>>()).unwrap()
}

fn codes(texts: &[&str]) -> String {
    chart(texts).weaknesses.iter().map(|weakness| weakness.code).collect::<Vec<_>>().join(" ")
}

fn indented(text: &str, columns: usize) -> String {
    text.lines().flat_map(|line| [" ".repeat(columns), line.into(), "\n".into()]).collect()
}

#[test]
fn sound_files_have_no_weakness() {
    assert_eq!([codes(&[VALUES]), codes(&[MANIFESTS])], ["", ""]);
    let (values, manifests) = (chart(&[VALUES]), chart(&MANIFESTS.split("---\n").collect::<Vec<_>>()));
    assert_eq!((values.nodes.value, values.version.as_deref()), (3, Some("1.21.4")));
    assert_eq!((manifests.nodes.value, manifests.product), (3, Some(Product::OpenBao)));
    assert!(values.kubernetes.uses_active_service && !manifests.kubernetes.uses_active_service);
}

#[test]
fn the_defaults_only_have_less_reserve() {
    let chart = chart(&["server: { ha: { enabled: true, raft: { enabled: true } } }"]);
    assert!(chart.weaknesses.iter().all(|weakness| weakness.harm == Harm::LessReserve));
    assert!(chart.sources.iter().all(|source| !source.is_editable && Hcl::parse(&source.text).is_ok()));
}

#[test]
fn later_values_bring_weaknesses() {
    for (server, expected) in [
        ("dev: { enabled: true }", "dev-mode"),
        ("dataStorage: { enabled: false }", "no-volume"),
        ("dataStorage: { mountPath: /data }", "no-volume"),
        ("dataStorage: { mountPath: /vault }", ""),
        ("persistentVolumeClaimRetentionPolicy: { whenDeleted: Delete }", "volumes-deleted"),
        ("ha: { replicas: 2 }", "too-few-replicas"),
        ("ha: { replicas: 4 }", "even-voters"),
        ("ha: { disruptionBudget: { enabled: false } }", "no-budget"),
        ("ha: { disruptionBudget: { maxUnavailable: 2 } }", "budget-too-large"),
        ("ha: { replicas: 5, disruptionBudget: { maxUnavailable: 2 } }", ""),
        ("affinity: ''", "no-anti-affinity"),
        ("affinity: null", "no-anti-affinity"),
        (
            "affinity: { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [a] } }",
            "no-anti-affinity",
        ),
        (
            "affinity: '', topologySpreadConstraints: [{ topologyKey: a, whenUnsatisfiable: DoNotSchedule }]",
            "",
        ),
        ("livenessProbe: { enabled: true }", "liveness-of-sealed"),
        ("livenessProbe: { enabled: true, path: '/v1/sys/health?sealedcode=204' }", "liveness-of-standby"),
        ("livenessProbe: { enabled: true, path: '/v1/sys/health?standbyok=true&sealedcode=204' }", ""),
        ("readinessProbe: { enabled: false }", "no-readiness"),
        ("readinessProbe: { path: '/v1/sys/health?standbyok=true&sealedcode=204' }", "ready-when-sealed"),
        ("readinessProbe: { path: /v1/sys/health }", "standby-not-ready"),
        ("updateStrategyType: RollingUpdate", "rolling-update"),
        ("preStopSleepSeconds: 15", "grace-too-short"),
        ("extraEnvironmentVars: { VAULT_RAFT_NODE_ID: one }", "same-identity"),
        ("extraEnvironmentVars: { VAULT_RAFT_NODE_ID: $(HOSTNAME) }", ""),
        ("service: { publishNotReadyAddresses: true }", "not-ready-addresses"),
        ("resources: { limits: { memory: 128Mi, cpu: 100m } }", "small-memory-limit cpu-limit"),
        ("resources: { limits: { memory: 1Gi, cpu: 1 } }", ""),
        ("auditStorage: { enabled: true }", "audit-not-rotated"),
        ("auditStorage: { enabled: true }, extraContainers: [{ image: logrotate }]", ""),
    ] {
        assert_eq!(codes(&[VALUES, &format!("server: {{ {server} }}")]), expected, "{server}");
    }
    assert_eq!(codes(&[VALUES, "global: { tlsDisable: false }"]), "tls-mismatch");
    assert_eq!(codes(&[VALUES, "injector: { webhook: { failurePolicy: Fail } }"]), "single-injector");
    assert_eq!(codes(&[VALUES, "injector: { replicas: 2, webhook: { failurePolicy: Fail } }"]), "");
    let unregistered = VALUES.replace("service_registration", "#");
    assert_eq!(codes(&[&unregistered]), "no-registration");
    let own_route =
        ["server: { ingress: { enabled: false } }", "kind: HTTPRoute\nspec: { to: vault-active }"];
    assert_eq!(codes(&[&unregistered, own_route[0], own_route[1]]), "no-registration");
    assert_eq!(codes(&[&unregistered, "server: { ingress: { activeService: false } }"]), "");
    assert_eq!(codes(&[&unregistered, "server: { extraArgs: -config=/secret/more.hcl }"]), "");
}

#[test]
fn changed_manifests_bring_the_same_weaknesses() {
    for (old, new, expected) in [
        ("server, -config=/config", "server, -dev", "dev-mode"),
        ("volumes: [", "volumes: [{ name: data, emptyDir: {} }, ", "no-volume"),
        ("minAvailable: 2", "minAvailable: 100%", "budget-of-none"),
        ("minAvailable: 2", "minAvailable: 1", "budget-too-large"),
        ("matchLabels: { app: vault }", "matchLabels: { app: other }", "no-budget"),
        ("required", "preferred", "no-anti-affinity"),
        ("updateStrategy", "other", "rolling-update"),
        ("port: 8200", "port: 8200, scheme: HTTPS", "tls-mismatch"),
        ("httpGet", "tcpSocket", "ready-when-sealed"),
        ("\"raft\" {", "\"raft\" { node_id = \"a\"", "same-identity"),
        ("kind: Service", "kind: Ingress\nspec: { to: vault-active }\n---\nkind: Service", "no-registration"),
    ] {
        assert_eq!(codes(&[&MANIFESTS.replace(old, new)]), expected, "{new}");
    }
    let sealed_is_ready = chart(&[&MANIFESTS.replace("httpGet", "tcpSocket")]);
    assert_eq!(sealed_is_ready.weaknesses[0].shown_by, Some(Event::NodeSealed));
}

#[test]
fn the_configuration_can_be_edited_wherever_the_values_stand() {
    for (before, columns) in [
        ("", 0),
        ("vault:\n", 2),
        ("kind: HelmRelease\nspec:\n  values:\n", 4),
        ("kind: Application\nspec:\n  source:\n    helm:\n      values: |\n", 8),
        ("releases:\n- chart: hashicorp/vault\n  values:\n  - other.yaml\n  -\n", 4),
    ] {
        let text = before.to_owned() + &indented(VALUES, columns);
        assert_eq!(kind(&source(&text)), Some(KubernetesFile::Values), "{before}");
        let config = &chart(&[&text]).sources[0];
        let expected = (before.lines().count() + 10, columns + 8, true);
        assert_eq!((config.first_line, config.indent, config.is_editable), expected, "{before}");
    }
}

#[test]
fn other_files_are_not_taken() {
    for text in
        ["server: { replicas: 3 }\nredis: {}", "global: { externalVaultAddr: a, tlsDisable: true }", "a: ["]
    {
        assert_eq!(kind(&source(text)), None, "{text}");
    }
    assert_eq!(kind(&source(MANIFESTS)), Some(KubernetesFile::Manifests));
}

#[test]
fn templates_get_stand_ins_line_for_line() {
    let template = "{{- if .Values.a }}\n        ui = {{ .Values.server.ha.enabled }}\n        {{ else }}\n        \
                    ui = false\n        {{ end }}\n        cluster_name = \"{{ include \"a\" . }}\"";
    let text = chart(&[&VALUES.replace("seal \"awskms\" {}", template)]).sources.remove(0).text;
    let lines: Vec<_> = text.lines().skip(4).take(6).collect();
    assert_eq!(lines, ["", "ui = true", "", "", "", "cluster_name = \"FROM_TEMPLATE\""]);
}

#[test]
fn seals_backups_audit_devices_and_alerts_are_found() {
    let more = "server:\n  extraEnvironmentVars: { VAULT_SEAL_TYPE: gcpckms }\n  \
                postStart: [sh, -c, 'vault audit enable file file_path=stdout']\nsnapshotAgent: { enabled: true }\n\
                serverTelemetry: { prometheusRules: { enabled: true, rules: [{ alert: A, expr: up }] } }";
    let rule = "kind: PrometheusRule\nspec:\n  groups:\n  - name: a\n    rules: []\nstatus: {}";
    let chart = chart(&[&VALUES.replace("seal ", "# "), more, rule]);
    assert!(chart.sources[1].text.starts_with("seal \"gcpckms\""));
    assert_eq!(chart.operations.backup_interval.unwrap().value, Span::from_secs(900));
    assert_eq!(chart.operations.audit_devices.unwrap()[0].value, AuditDevice::Stdout);
    assert_eq!((&*chart.rules[0].text, chart.rules[0].first_line), ("groups:\n- name: a\n  rules: []\n", 3));
    assert!(chart.rules[1].text.contains("\"alert\":\"A\""));
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), cases: 64, ..ProptestConfig::default() })]
    #[test]
    fn no_edit_causes_a_panic(at in 0..VALUES.len(), text in r#"(\{\{|\}\}| if | else | end |é|"|\n|0|-){0,8}"#) {
        for file in [VALUES, MANIFESTS] {
            let _ = read(&[source(&format!("{}{text}{}", &file[..at], &file[at..]))]);
        }
    }
}
