//! Every rule on the layout of the charts: as it is by default, broken, and fixed.

use super::{Checked, Weight, check};
use crate::discover_cluster::Layout;
use crate::objects::Objects;

const CHART: &str = include_str!("../testing/openbao.yaml");

/// The chart's layout with its advice followed: nothing is left to say.
const MENDED: [(&str, &str); 5] = [
    (
        "  publishNotReadyAddresses: true\n  selector: { app.kubernetes.io/name: openbao, component: server }\n  ports: [{ name: http, port: 8200 }]",
        "  selector: { app.kubernetes.io/name: openbao, component: server }\n  ports: [{ name: http, port: 8200 }]",
    ),
    (
        "  publishNotReadyAddresses: true\n  selector: { app.kubernetes.io/name: openbao, component: server, openbao-active: \"true\" }",
        "  selector: { app.kubernetes.io/name: openbao, component: server, openbao-active: \"true\" }",
    ),
    (
        "  publishNotReadyAddresses: true\n  selector: { app.kubernetes.io/name: openbao, component: server, openbao-active: \"false\" }",
        "  selector: { app.kubernetes.io/name: openbao, component: server, openbao-active: \"false\" }",
    ),
    (
        "storage \"raft\" { path = \"/openbao/data\" }",
        "storage \"raft\" {\n      path = \"/openbao/data\"\n      retry_join { leader_api_addr = \"http://openbao-0.openbao-internal:8200\" }\n    }\n    seal \"awskms\" {}",
    ),
    (
        "          imagePullPolicy: IfNotPresent\n",
        "          imagePullPolicy: IfNotPresent\n          resources: { requests: { memory: 256Mi } }\n",
    ),
];

fn edited(text: &str, edits: &[(&str, &str)]) -> String {
    edits.iter().fold(text.to_owned(), |text, (from, to)| {
        assert!(text.contains(from), "there is no `{from}`");
        text.replacen(from, to, 1)
    })
}

fn checked(text: &str) -> Checked {
    let objects = Objects::parse(text).unwrap();
    check(&Layout::find(&objects, None).unwrap())
}

fn rules(checked: &Checked) -> Vec<&'static str> {
    checked.findings.iter().map(|finding| finding.rule).collect()
}

#[test]
fn the_defaults_of_the_chart_have_these_troubles() {
    let found = checked(CHART);
    assert_eq!(
        rules(&found),
        ["not-ready-addresses", "no-memory-request", "unsealed-by-hand", "no-retry-join"]
    );
    assert_eq!(found.findings[0].weight, Weight::Outage);
    assert!(
        found.findings[3].mend.contains("http://openbao-2.openbao-internal:8200"),
        "{:?}",
        found.findings[3]
    );
    assert_eq!(found.unknown.len(), 1, "{:?}", found.unknown);
}

#[test]
fn after_the_advice_nothing_is_left() {
    let found = checked(&edited(CHART, &MENDED));
    assert_eq!(rules(&found), [""; 0], "{found:?}");
    assert!(!found.has_trouble());
}

#[test]
fn each_mistake_is_found_alone() {
    let mended = edited(CHART, &MENDED);
    for (from, to, rule) in [
        ("kind: PodDisruptionBudget", "kind: Other", "no-budget"),
        ("maxUnavailable: 1", "maxUnavailable: 0", "budget-of-none"),
        ("maxUnavailable: 1", "maxUnavailable: 2", "budget-too-large"),
        ("updateStrategy: { type: OnDelete }", "updateStrategy: { type: RollingUpdate }", "rolling-update"),
        ("requiredDuringScheduling", "preferredDuringScheduling", "no-anti-affinity"),
        ("replicas: 3", "replicas: 2", "too-few-replicas"),
        ("  volumeClaimTemplates:", "  other:", "no-volume"),
        ("readinessProbe:", "other:", "no-readiness"),
        ("terminationGracePeriodSeconds: 10", "terminationGracePeriodSeconds: 5", "grace-too-short"),
        (
            "          readinessProbe:",
            "          livenessProbe: { httpGet: { path: /v1/sys/health?standbyok=true } }\n          readinessProbe:",
            "liveness-of-sealed",
        ),
        ("{ memory: 256Mi } }", "{ memory: 256Mi }, limits: { cpu: 1 } }", "cpu-limit"),
        ("openbao-active: \"true\" }", "vault-active: \"true\" }", "labels-of-the-other-product"),
    ] {
        let found = checked(&edited(&mended, &[(from, to)]));
        assert!(rules(&found).contains(&rule), "{rule}: {:?}", rules(&found));
    }
}

/// One more object for the chart's.
fn with(text: &str) -> Vec<&'static str> {
    rules(&checked(&format!("{}\n---\n{text}\n", edited(CHART, &MENDED))))
}

#[test]
fn what_only_a_running_cluster_shows_is_found() {
    let pod = |labels: &str, ready: &str| {
        format!(
            "kind: Pod\nmetadata: {{ name: openbao-1, labels: {{ {labels} }} }}\n\
             status: {{ phase: Running, conditions: [{{ type: Ready, status: '{ready}' }}] }}"
        )
    };
    assert_eq!(with(&pod("openbao-sealed: 'true'", "False")), ["not-ready"]);
    assert_eq!(with(&pod("openbao-sealed: 'false'", "True")), [""; 0]);
    let volume = "kind: PersistentVolumeClaim\nmetadata: { name: data-openbao-0 }\nspec: { volumeName: pv }\n---\n\
                  kind: PersistentVolume\nmetadata: { name: pv }\nspec: { nodeAffinity: { required: { nodeSelectorTerms: \
                  [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [node-1] }] }] } } }";
    assert_eq!(with(volume), ["volume-cannot-follow"]);
}

#[test]
fn a_move_from_vault_to_openbao_is_warned_of_before_and_after() {
    let vault = edited(CHART, &MENDED).replace("openbao", "vault");
    let found = checked(&vault);
    assert_eq!(rules(&found), ["labels-after-a-move"]);
    assert!(!found.has_trouble() && found.findings[0].mend.contains("\"vault-active\":null"), "{found:?}");
    let moved = vault.replace("quay.io/vault/vault:2.7.2", "quay.io/openbao/openbao:2.7.2");
    let found = checked(&moved);
    assert_eq!(rules(&found), ["labels-of-the-other-product"; 2]);
    let mend = &found.findings[0].mend;
    assert!(
        mend.ends_with(r#"-p '{"spec":{"selector":{"vault-active":null,"openbao-active":"true"}}}'"#),
        "{mend}"
    );
}

#[test]
fn the_text_names_why_where_and_how() {
    let objects = Objects::parse(CHART).unwrap();
    let layout = Layout::find(&objects, Some("openbao")).unwrap();
    let text = check(&layout).in_words(&layout);
    for part in [
        "OpenBao openbao in namespace openbao: 3 pods",
        "\n1. After the loss of the leader's node",
        "\n   seen  publishNotReadyAddresses: true in openbao, openbao-active, openbao-standby",
        "\n   mend  server: { service: { publishNotReadyAddresses: false } }",
        "\nnot checked: whether volumes can follow",
    ] {
        assert!(text.contains(part), "{part}\n{text}");
    }
    assert!(Layout::find(&objects, Some("vault")).is_err());
}
