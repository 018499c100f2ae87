//! Each rule on one sound installation, as values and as manifests.

use super::*;
use crate::intake::{
    AuditDevice, Backup, Event, Fact, Harm, Route, Source, Tree, Unsealer, operations, yaml_tree,
};
use proptest::prelude::*;
use vaultquake_input::Hcl;
use vaultquake_model::{Product, Span};

const VALUES: &str = r#"server:
  image: { tag: 1.21.4 }
  service: { publishNotReadyAddresses: false }
  ingress: { enabled: true }
  resources: { requests: { memory: 128Mi } }
  livenessProbe: { failureThreshold: 12 }
  ha:
    enabled: true
    raft:
      enabled: true
      config: |
        listener "tcp" { address = "[::]:8200" tls_disable = 1 }
        storage "raft" {
          path = "/vault/data"
        }
        seal "awskms" {}
        service_registration "kubernetes" {}
injector: { replicas: 2, podDisruptionBudget: { maxUnavailable: 1 } }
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
metadata: { name: vault }
spec: { selector: { app: vault } }
---
kind: Service
metadata: { name: vault-active }
spec: { selector: { app: vault, openbao-active: "true" } }
---
kind: StatefulSet
metadata: { name: vault }
spec:
  replicas: 3
  updateStrategy: { type: OnDelete }
  template:
    metadata: { labels: { app: vault } }
    spec:
      affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: a, labelSelector: {} }] } }
      volumes: [{ name: config, configMap: { name: vault-config } }]
      containers:
        - image: quay.io/openbao/openbao:2.4.1
          resources: { requests: { memory: 1Gi } }
          args: [server, -config=/config]
          volumeMounts: [{ name: config, mountPath: /config }, { name: data, mountPath: /vault/data }]
          readinessProbe: { httpGet: { path: "/v1/sys/health?standbyok=true", port: 8200 } }
"#;

fn source(text: &str) -> Source {
    Source::whole("vault/values.yaml".into(), text)
}

const IN_SECRET: &str =
    "server: { extraArgs: -config=/vault/userconfig/a/b.hcl, extraVolumes: [{ type: secret, name: a }] }";

/// Documents without a kind are values, of which later ones override earlier ones.
fn read(texts: &[&str], change: impl FnOnce(&mut HelmRelease)) -> Option<Deployed> {
    let documents = texts.iter().flat_map(|text| yaml_tree::documents(&source(text)).unwrap_or_default());
    let (objects, layers): (Vec<_>, Vec<_>) = documents.partition(|node| node.get("kind").is_some());
    let mut layers = layers.into_iter();
    let Some(mut values) = layers.next() else { return of_objects(&objects).pop() };
    layers.for_each(|layer| values.merge(layer));
    let mut release = HelmRelease {
        product: Product::Vault,
        chart_version: Fact::Unknown,
        name: "vault".into(),
        namespace: Some("safe".into()),
        location: values.location.clone(),
        values,
        hidden_values: None,
    };
    change(&mut release);
    of_release(&release, &objects).ok()
}

fn chart(texts: &[&str]) -> Deployed {
    read(texts, |_| {}).unwrap()
}

fn of_openbao(texts: &[&str]) -> Deployed {
    read(texts, |release| release.product = Product::OpenBao).unwrap()
}

fn codes(texts: &[&str]) -> String {
    let deployed = chart(texts);
    let properties = deployed
        .operations
        .details
        .observations
        .iter()
        .map(|observation| format!("{:?}", observation.property));
    deployed
        .findings
        .iter()
        .map(|finding| finding.code.name().to_owned())
        .chain(properties)
        .collect::<Vec<_>>()
        .join(" ")
}

#[test]
fn sound_files_have_no_finding() {
    assert_eq!([codes(&[VALUES]), codes(&[MANIFESTS])], ["", ""]);
    let [values, manifests] = [VALUES, MANIFESTS].map(|text| chart(&[text]).facts);
    assert_eq!([values.nodes.known(), manifests.nodes.known()], [Some(&3); 2]);
    assert_eq!(values.version, Fact::Read("1.21.4".into(), source("").location(2)));
    assert_eq!(manifests.product.known(), Some(&Product::OpenBao));
    assert_eq!(values.route.known(), Some(&Route::Leader));
    assert!(matches!(manifests.route, Fact::Guessed(Route::Balanced { check: Some(_), .. }, _)));
}

#[test]
fn the_defaults_only_have_less_reserve() {
    let chart = chart(&["server: { ha: { enabled: true, raft: { enabled: true } } }"]);
    assert!(chart.findings.iter().all(|finding| finding.harm == Harm::LessReserve));
    assert!(
        chart.configurations[0]
            .iter()
            .map(|text| &text.source)
            .all(|source| !source.is_editable && Hcl::parse(&source.text).is_ok())
    );
}

#[test]
fn later_values_bring_findings() {
    for (server, expected) in [
        ("dev: { enabled: true }", "dev-mode"),
        ("service: { active: { enabled: false } }", "no-listener"),
        ("dataStorage: { enabled: false }", "no-volume"),
        ("dataStorage: { mountPath: /data }", "no-volume"),
        ("dataStorage: { mountPath: /vault }", "store-folder-missing"),
        ("persistentVolumeClaimRetentionPolicy: { whenDeleted: Delete }", "volumes-deleted"),
        ("ha: { replicas: 2 }", "too-few-replicas"),
        ("ha: { disruptionBudget: { enabled: false } }", "no-budget"),
        ("ha: { disruptionBudget: { maxUnavailable: 2 } }", "budget-too-large"),
        ("ha: { replicas: 5, disruptionBudget: { maxUnavailable: 2 } }", ""),
        ("affinity: ''", "no-anti-affinity"),
        ("affinity: null", "no-anti-affinity"),
        (
            "affinity: { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{}] } }",
            "no-anti-affinity",
        ),
        (
            "affinity: '', topologySpreadConstraints: [{ topologyKey: a, whenUnsatisfiable: DoNotSchedule, \
             labelSelector: {} }]",
            "",
        ),
        ("livenessProbe: { enabled: true }", "liveness-without-leader liveness-of-sealed"),
        (
            "livenessProbe: { enabled: true, path: '/v1/sys/health?sealedcode=204&uninitcode=204' }",
            "liveness-of-standby",
        ),
        (
            "livenessProbe: { enabled: true, path: \
             '/v1/sys/health?standbyok=true&sealedcode=204&uninitcode=204' }",
            "liveness-without-leader",
        ),
        ("livenessProbe: { enabled: true, path: /v1/sys/seal-status }", ""),
        (
            "livenessProbe: { enabled: true, path: /v1/sys/seal-status, failureThreshold: 3 }",
            "liveness-too-tight",
        ),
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
        ("auditStorage: { enabled: true }, extraContainers: [{ volumeMounts: [{ name: audit }] }]", ""),
    ] {
        assert_eq!(codes(&[VALUES, &format!("server: {{ {server} }}")]), expected, "{server}");
    }
    assert_eq!(codes(&[VALUES, "global: { tlsDisable: false }"]), "tls-mismatch");
    assert_eq!(
        codes(&[VALUES, "injector: { replicas: 1, webhook: { failurePolicy: Fail } }"]),
        "single-injector"
    );
    assert_eq!(codes(&[VALUES, "injector: { replicas: 2, webhook: { failurePolicy: Fail } }"]), "");
    let unregistered = VALUES.replace("service_registration", "#");
    assert_eq!(codes(&[&unregistered]), "no-registration");
    let own_route = [
        "server: { ingress: { enabled: false } }",
        "kind: HTTPRoute\nspec: { backendRefs: [{ name: vault-active }] }",
    ];
    assert_eq!(codes(&[&unregistered, own_route[0], own_route[1]]), "no-registration");
    assert_eq!(codes(&[&unregistered, "server: { ingress: { activeService: false } }"]), "");
    assert_eq!(codes(&[&unregistered, IN_SECRET]), "");
}

#[test]
fn changed_manifests_bring_the_same_findings() {
    for (old, new, expected) in [
        ("server, -config=/config", "server, -dev", "dev-mode"),
        ("volumes: [", "volumes: [{ name: data, emptyDir: {} }, ", "no-volume"),
        ("minAvailable: 2", "minAvailable: 100%", "budget-of-none"),
        ("minAvailable: 2", "minAvailable: 1", "budget-too-large"),
        ("matchLabels: { app: vault }", "matchLabels: { app: other }", "no-budget"),
        (
            "matchLabels: { app: vault }",
            "matchExpressions: [{ key: app, operator: In, values: [shop] }]",
            "no-budget",
        ),
        ("labelSelector: {}", "labelSelector: { matchLabels: { app: shop } }", "no-anti-affinity"),
        ("required", "preferred", "no-anti-affinity"),
        ("updateStrategy", "other", "rolling-update"),
        ("port: 8200", "port: 8200, scheme: HTTPS", "tls-mismatch"),
        ("httpGet", "tcpSocket", "ready-when-sealed"),
        ("\"raft\" {", "\"raft\" { node_id = \"a\"", "same-identity"),
        (
            "kind: Service",
            "kind: Route\nspec: { to: { name: vault-active } }\n---\nkind: Service",
            "no-registration",
        ),
    ] {
        assert_eq!(codes(&[&MANIFESTS.replace(old, new)]), expected, "{new}");
    }
    let sealed_is_ready = chart(&[&MANIFESTS.replace("httpGet", "tcpSocket")]);
    assert_eq!(sealed_is_ready.findings[0].shown_by, Some(Event::NodeSealed));
}

#[test]
fn the_configuration_and_the_findings_have_their_lines() {
    let deployed = chart(&[&VALUES.replace("Addresses: false", "Addresses: true")]);
    let config = &deployed.configurations[0][0].source;
    assert_eq!((config.first_line, config.indent, config.is_editable), (12, 8, true));
    assert_eq!(deployed.findings[0].locations()[0].line, 3);
    assert_eq!(deployed.findings[0].fix.to_string(), "Set `server.service.publishNotReadyAddresses: false`.");
    assert_eq!(
        chart(&[&MANIFESTS.replace("replicas: 3", "replicas: 2")]).findings[0].locations()[0].line,
        24
    );
}

#[test]
fn what_runs_no_server_is_not_taken() {
    let agent = MANIFESTS.replace("[server,", "[agent,");
    let other = MANIFESTS.replace("openbao/openbao", "vaultwarden/server");
    for text in ["global: { externalVaultAddr: a }", "server: { enabled: false }", &agent, &other] {
        assert!(read(&[text], |_| {}).is_none(), "{text}");
    }
}

#[test]
fn only_a_known_chart_fixes_the_version() {
    for (pinned, expected) in [
        ("0.29.1", Some("1.18.1")),
        ("0.35.0", Some("2.2.2")),
        ("~0.29.1", None),
        ("0.29", None),
        ("0.99.0", None),
    ] {
        let pin = |release: &mut HelmRelease| {
            release.chart_version = Fact::Read(pinned.into(), release.location.clone())
        };
        assert_eq!(read(&["server: {}"], pin).unwrap().facts.version.known().map(String::as_str), expected);
    }
}

#[test]
fn templates_are_evaluated_line_for_line() {
    let text = |condition: &str| {
        let template = "{{- if CONDITION }}\n        seal \"awskms\" {}\n        {{ else }}\n        \
                        cluster_name = {{ include \"vault.fullname\" . | quote }}\n        {{ end }}";
        let values = VALUES.replace("seal \"awskms\" {}", &template.replace("CONDITION", condition));
        chart(&[&values, "autoUnseal: false\ncloud: aws"]).configurations.remove(0).remove(0)
    };
    let off = text(".Values.autoUnseal");
    assert_eq!(
        off.source.text.lines().skip(4).take(5).collect::<Vec<_>>(),
        ["", "", "", "cluster_name = \"vault\"", ""]
    );
    let on = text("and (not .Values.autoUnseal) (eq .Values.cloud \"aws\")");
    assert!(on.source.text.contains("awskms") && !on.is_uncertain && !off.is_uncertain);
    assert!(text("lookup \"a\"").is_uncertain && text(".Values.server.other").is_uncertain);
    let in_loop =
        |body: &str| text(&"true }}{{ range until 3 }}BODY{{ end".replace("BODY", body)).is_uncertain;
    assert!(in_loop("listener {}") && !in_loop("retry_join {}"));
}

#[test]
fn what_is_not_seen_is_not_read() {
    let with = |server: &str| chart(&[VALUES, &format!("server: {{ {server} }}")]);
    assert!(!with("ha: { replicas: '${a}' }").facts.nodes.is_known());
    assert!(!with("image: { tag: '1.21.${a}' }").facts.version.is_known());
    assert!(!with("ingress: { activeService: '${a}' }").facts.route.is_known());
    for server in
        ["ha: '${a}'", "ha: { raft: { enabled: '${a}' } }", "extraEnvironmentVars: '${a}'", "volumes: '${a}'"]
    {
        let found = with(server);
        assert!(
            found.configurations[0][0].is_uncertain && found.findings.is_empty() && found.unread.len() == 1,
            "{server}"
        );
    }
    let variable =
        "server: { extraSecretEnvironmentVars: [{ envName: VAULT_SEAL_TYPE, secretName: a, secretKey: b }] }";
    for hidden in [IN_SECRET, variable] {
        assert!(chart(&[&VALUES.replace("seal ", "# "), hidden]).configurations[0][0].is_uncertain);
    }
    let hidden =
        read(&["server: {}"], |release| release.hidden_values = Some("a Secret has more".into())).unwrap();
    assert!(
        !hidden.facts.nodes.is_known() && hidden.findings.iter().all(|found| found.harm == Harm::LessReserve)
    );
}

#[test]
fn a_binding_that_is_not_evaluated_may_give_the_rights() {
    let without = "server: { serviceAccount: { serviceDiscovery: { enabled: false } } }";
    assert_eq!(codes(&[VALUES, without]), "registration-forbidden");
    assert_eq!(codes(&[VALUES, without, "kind: RoleBinding\nsubjects: [{ name: '${a}' }]"]), "");
}

#[test]
fn a_configuration_may_be_a_structure() {
    let values = "server: { standalone: { config: { storage: { file: { path: /openbao/data } }, seal: { \
                  transit: {} } } } }";
    assert!(of_openbao(&[values]).configurations[0][0].source.text.contains("transit"));
    assert!(codes(&[values]).contains("bad-value"));
}

#[test]
fn a_service_checks_only_if_it_drops_pods_that_are_not_ready() {
    let to_all = "server: { ingress: { activeService: false } }";
    let check = |more| match chart(&[VALUES, to_all, more]).facts.route {
        Fact::Read(Route::Balanced { check, .. }, _) => check,
        other => panic!("{other:?}"),
    };
    assert_eq!(check("").unwrap().drops_after(), Span::from_secs(13));
    assert_eq!(check("server: { service: { publishNotReadyAddresses: true } }"), None);
    let elsewhere = "kind: Route\nmetadata: { namespace: shop }\nspec: { to: { name: vault-active } }";
    assert!(!chart(&[VALUES, "server: { ingress: { enabled: false } }", elsewhere]).facts.route.is_known());
}

#[test]
fn only_a_job_that_names_this_cluster_is_its_backup() {
    let script = "kind: ConfigMap\nmetadata: { name: a }\n\
                  data: { run.sh: 'vault operator raft snapshot save /a.snap && aws s3 cp /a.snap s3://b/' }";
    let job = "kind: CronJob\nspec: { schedule: '0 * * * *', jobTemplate: { spec: { template: { spec: { \
               volumes: [{ configMap: { name: a } }], containers: [{ image: a, command: [sh, /a/run.sh], \
               env: [{ name: VAULT_ADDR, value: 'http://HOST:8200' }] }] } } } } }";
    for (host, is_own) in
        [("vault-active.safe.svc", true), ("vault-active.test.svc", false), ("vault.example.com", false)]
    {
        let found = chart(&[VALUES, script, &job.replace("HOST", host)]).operations;
        assert_eq!(operations::facts(&found, "raft").backup.is_known(), is_own, "{host}");
    }
}

#[test]
fn seals_backups_audit_devices_and_alerts_are_found() {
    let more = "server:\n  extraEnvironmentVars: { VAULT_SEAL_TYPE: gcpckms }\n  postStart: [sh, -c, 'vault \
                audit enable file file_path=stdout']\nsnapshotAgent: { enabled: true }\nserverTelemetry: { \
                prometheusRules: { enabled: true, rules: [{ alert: A, expr: up }] } }";
    let rule = "kind: PrometheusRule\nspec:\n  groups:\n  - name: vault\n    rules: []\nstatus: {}";
    let mut found = of_openbao(&[&VALUES.replace("seal ", "# "), more, rule]);
    assert!(found.configurations[0][1].source.text.starts_with("seal \"gcpckms\""));
    let facts = operations::facts(&found.operations, "raft");
    assert_eq!(facts.backup.known(), Some(&Backup::Every(Span::from_secs(900))));
    assert_eq!(facts.audit.known().unwrap()[0].value, AuditDevice::Stdout);
    restore_alert_lines(&mut found, &Tree::of(&[("vault/values.yaml", rule)]));
    assert!(found.installed[0].text.contains("\"alert\":\"A\""));
    assert_eq!(
        (&*found.installed[1].text, found.installed[1].first_line),
        ("groups:\n- name: vault\n  rules: []\n", 3)
    );
    // Vault's chart has no such agent.
    assert_eq!(operations::facts(&chart(&[VALUES, more]).operations, "raft").backup, Fact::Unknown);
}

#[test]
fn a_resource_of_bank_vaults_is_unsealed_by_its_operator() {
    let resource = "apiVersion: vault.banzaicloud.com/v1alpha1\nkind: Vault\nmetadata: { name: a }\nspec:\n  size: 3\n  \
                    image: hashicorp/vault:1.18.5\n  podAntiAffinity: topology.kubernetes.io/zone\n  \
                    config: { storage: { raft: { path: /a } }, listener: { tcp: { address: '0.0.0.0:8200' } } }";
    let found = chart(&[resource]);
    assert_eq!([found.facts.nodes.known(), found.facts.zones.known()], [Some(&3); 2]);
    assert_eq!(operations::facts(&found.operations, "raft").unseal.known(), Some(&Unsealer::Program));
    assert_eq!(codes(&[resource]), "no-volume no-budget");
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), cases: 64, ..ProptestConfig::default() })]
    #[test]
    fn no_edit_causes_a_panic(at in 0..VALUES.len(), text in r#"(\{\{|\}\}| if | else | end |\(|\)|\||\$\{|é|"|\n|0|-){0,8}"#) {
        for file in [VALUES, MANIFESTS] {
            let _ = read(&[&format!("{}{text}{}", &file[..at], &file[at..])], |_| {});
        }
    }
}

#[test]
fn a_value_of_the_wrong_type_is_refused_and_gives_no_fact() {
    for count in ["'5'", "many", "-1", "[1]"] {
        let texts = [VALUES, &format!("server: {{ ha: {{ replicas: {count} }} }}")];
        assert_eq!(codes(&texts), "bad-value", "{count}");
        assert!(!chart(&texts).facts.nodes.is_known(), "{count}");
    }
    assert!(codes(&[VALUES, "global: { tlsDisable: 'false' }"]).contains("bad-value"));
    assert_eq!(codes(&[VALUES, "server: { enabled: 'true', ha: { replicas: $COUNT } }"]), "");
    assert_eq!(chart(&[VALUES, "server: { ha: { replicas: 5.0 } }"]).facts.nodes.known(), Some(&5));
}

#[test]
fn hidden_values_may_change_the_backup() {
    let deployed = read(&[VALUES, "snapshotAgent: { enabled: true }"], |release| {
        release.product = Product::OpenBao;
        release.hidden_values = Some("a Secret has more".into());
    });
    assert!(matches!(operations::facts(&deployed.unwrap().operations, "raft").backup, Fact::Guessed(..)));
}

#[test]
fn the_monitor_of_the_chart_sees_only_the_leader() {
    let monitor = "serverTelemetry: { serviceMonitor: { enabled: true } }";
    assert_eq!(codes(&[VALUES, monitor]), "OnlyLeaderSelected");
    for of_all in [
        "serverTelemetry: { serviceMonitor: { matchLabels: { vault-internal: 'true' } } }",
        "kind: PodMonitor\nspec: { selector: { matchLabels: { component: server } } }",
        "server: { annotations: { prometheus.io/scrape: 'true' } }",
    ] {
        assert_eq!(codes(&[VALUES, monitor, of_all]), "", "{of_all}");
    }
}

#[test]
fn the_output_of_kubectl_may_lack_kinds_and_have_older_pods() {
    let written = MANIFESTS.replace("PodDisruptionBudget", "Other").replace("seal \"awskms\" {}", "");
    let saved = written.replace("{ name: vault }", "{ name: vault, uid: a }");
    let harms = [&written, &saved].map(|text| chart(&[text]).findings[0].harm);
    assert_eq!(harms, [Harm::NeedsPerson, Harm::Outage]);
    let pod = "kind: Pod\nmetadata: { name: vault-0, labels: { app: vault } }\n\
               spec: { containers: [{ image: 'openbao/openbao:2.1.0' }] }";
    assert!(matches!(chart(&[&saved, pod]).facts.version, Fact::Guessed(..)));
}

#[test]
fn a_file_with_no_replicas_is_not_valid() {
    let manifests = MANIFESTS.replace("replicas: 3", "replicas: 0");
    for text in ["server:\n  ha: { enabled: true, replicas: 0 }", &manifests] {
        let reason = crate::intake::describe("vault/values.yaml".as_ref(), text).unwrap().unwrap_err();
        assert!(reason.to_string().ends_with(NO_REPLICAS));
    }
}

#[test]
fn an_unsealer_must_reach_every_sealed_pod() {
    for (host, is_read) in [
        ("vault-internal", true),
        ("vault", false),
        ("vault-active", false),
        ("vault-0.vault-internal", false),
    ] {
        let script = format!("while true; do vault operator unseal -address=http://{host}:8200 $KEY; done");
        let pod = format!("{{ containers: [{{ command: [sh, -c, '{script}'] }}] }}");
        let job = format!("kind: Deployment\nspec: {{ template: {{ spec: {pod} }} }}");
        let unseal = operations::facts(&chart(&[VALUES, &job]).operations, "raft").unseal;
        assert_eq!((unseal.value(), unseal.is_known()), (Some(&Unsealer::Program), is_read), "{host}");
    }
}

#[test]
fn a_token_in_a_probe_reaches_no_fact() {
    let route = chart(&[&MANIFESTS.replace("?standbyok", "?token=hunter2&standbyok")]).facts.route;
    assert!(format!("{route:?}").contains("\"/v1/sys/health?standbyok=true\""));
}

#[test]
fn findings_are_weighed_by_the_rules_and_by_a_stated_unsealer() {
    let folder = tempfile::tempdir().unwrap();
    let values = "server:\n  ha: { enabled: true, raft: { enabled: true }, disruptionBudget: { enabled: \
                  false } }\nserverTelemetry:\n  serviceMonitor: { enabled: true }\n  prometheusRules: { \
                  enabled: true, rules: [{ alert: A, expr: vault_core_unsealed == 0 }] }";
    std::fs::write(folder.path().join("values.yaml"), values).unwrap();
    std::fs::write(folder.path().join("vaultquake.yaml"), "unseal: program").unwrap();
    let deployment = crate::intake::survey(&[folder.path().into()], &[]).unwrap().deployments.remove(0);
    let budget = deployment.findings.iter().find(|finding| finding.code == crate::intake::Code::NoBudget);
    assert_eq!(budget.unwrap().harm, Harm::Outage);
    let rules = deployment.rules.unwrap();
    assert_eq!(rules.labels["job"], "vault-active");
    let jobs = rules.scrape.unwrap().for_drills;
    assert!(jobs.contains("only_leader\": true") && jobs.contains("skip_verify\": true"), "{jobs}");
}

#[test]
fn a_backup_job_is_valid_without_its_script() {
    let job = "apiVersion: batch/v1\nkind: CronJob\nmetadata: { name: vault-backup }";
    assert!(crate::intake::describe("job.yaml".as_ref(), job).unwrap().is_ok());
}
