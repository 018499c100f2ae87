//! The injector, certificates, the audit volume, and advice for other charts.

use super::{END, Edit, TWO, as_vault, checked, checked_text, expect, fix, problems};

const INJECTOR: Edit = (
    END,
    "kind: Deployment\nmetadata: { name: injector }\nspec: { replicas: 2, selector: {}, template: { \
     metadata: { labels: { app: injector } }, spec: { containers: [{ name: a, env: [{ name: \
     AGENT_INJECT_LISTEN, value: ':8080' }] }] } } }\n---\nkind: Service\nmetadata: { name: injector \
     }\nspec: { selector: { app: injector } }\n---\nkind: MutatingWebhookConfiguration\nmetadata: { name: \
     injector }\nwebhooks: [{ name: a, failurePolicy: Ignore, sideEffects: None, admissionReviewVersions: \
     [v1], clientConfig: { service: { name: injector, namespace: prod } } }]",
);
const BUDGET: Edit = (
    END,
    "kind: PodDisruptionBudget\nmetadata: { name: injector }\nspec: { maxUnavailable: 1, selector: { \
     matchLabels: { app: injector } } }",
);
const SHARED: Edit = ("      containers:\n", "      shareProcessNamespace: true\n      containers:\n");

#[test]
fn the_injector_must_survive_a_drain_and_be_able_to_start() {
    let fails = ("failurePolicy: Ignore", "failurePolicy: Fail");
    let not_itself = ("sideEffects", "objectSelector: { matchLabels: { inject: 'true' } }, sideEffects");
    expect(&[
        (&[INJECTOR, BUDGET], ""),
        (&[INJECTOR], "risk injector-not-redundant"),
        (&[INJECTOR, BUDGET, ("replicas: 2, selector", "selector")], "risk injector-not-redundant"),
        (&[INJECTOR, BUDGET, fails], "outage webhook-blocks-injector"),
        (&[INJECTOR, BUDGET, fails, not_itself], ""),
    ]);
}

fn sidecar(mounts: &str) -> String {
    format!("        - {{ name: helper, volumeMounts: [{mounts}] }}\n      volumes: [")
}

#[test]
fn a_certificate_must_reach_the_pod_and_be_loaded() {
    let second = "listener \"tcp\" {\n      address = \"[::]:8300\"\n      tls_cert_file = \"/tls/crt\"\n      \
         tls_key_file = \"/tls/crt\"\n    }\n    storage ";
    let listener = ("storage ", second);
    let volume = ("volumes: [", "volumes: [{ name: tls, secret: { secretName: tls } }, ");
    let folder = ("volumeMounts: [", "volumeMounts: [{ name: tls, mountPath: /tls }, ");
    let file = ("volumeMounts: [", "volumeMounts: [{ name: tls, mountPath: /tls/crt, subPath: crt }, ");
    let sidecar = sidecar("");
    let reloader = ("      volumes: [", sidecar.as_str());
    expect(&[
        (&[listener, volume, folder], "risk certificate-not-reloaded"),
        (&[listener, volume, folder, reloader], "risk certificate-not-reloaded"),
        (&[listener, volume, folder, reloader, SHARED], ""),
        (&[listener, volume, file, reloader, SHARED], "risk certificate-not-reloaded"),
    ]);
}

#[test]
fn an_audit_volume_needs_a_container_that_rotates_it() {
    let claim = ("volumeClaimTemplates: [", "volumeClaimTemplates: [{ metadata: { name: audit } }, ");
    let mount = ("volumeMounts: [", "volumeMounts: [{ name: audit, mountPath: /audit }, ");
    let sidecar = sidecar("{ name: audit, mountPath: /audit }");
    expect(&[
        (&[claim, mount], "risk audit-not-rotated"),
        (&[claim, mount, ("      volumes: [", &sidecar)], ""),
    ]);
}

#[test]
fn the_image_that_needs_a_capability_is_found() {
    let added = ("allowPrivilegeEscalation: false", "capabilities: { add: [IPC_LOCK] }");
    let found = |edits: &[Edit], tag| problems(&checked_text(&as_vault(edits, tag)));
    assert_eq!(
        [found(&[], "2.0.1"), found(&[], "2.0.2"), found(&[added], "2.0.1")],
        ["outage image-needs-capability", "", ""]
    );
}

#[test]
fn another_chart_gets_advice_in_terms_of_the_manifests() {
    let advice = fix(&checked(&[TWO, ("component: server, ", "")]));
    assert!(
        advice.contains("set spec.replicas of the StatefulSet: 3") && !advice.contains("server."),
        "{advice}"
    );
}
