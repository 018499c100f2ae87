//! Labels, services, probes and TLS.

use super::*;

#[test]
fn somebody_must_label_the_pods_and_be_allowed_to() {
    let no_binding = ("kind: RoleBinding", "kind: Other");
    let no_roles = [(", openbao-active: \"true\"", ""), (", openbao-active: \"false\"", "")];
    expect(&[
        (&[(REGISTRATION, "")], "outage no-registration"),
        (&[(REGISTRATION, ""), no_roles[0], no_roles[1]], ""),
        (&[no_binding], "outage registration-forbidden"),
        (&[("[get, patch]", "[get, update]")], "outage registration-forbidden"),
        (&[("[get, patch]", "['*'], resourceNames: [openbao-0]")], "outage registration-forbidden"),
        (
            &[("name: openbao, namespace: prod }]", "name: openbao, namespace: other }]")],
            "outage registration-forbidden",
        ),
        (&[("kind: ServiceAccount, name: openbao", "kind: Group, name: 'system:serviceaccounts:prod'")], ""),
        (&[("name: BAO_K8S_POD_NAME", "name: OTHER")], "outage registration-fails"),
        (
            &[("serviceAccountName:", "automountServiceAccountToken: false\n      serviceAccountName:")],
            "outage registration-fails",
        ),
    ]);
    expect_unknown(&checked(&[no_binding, ("kind: ServiceAccount\n", "kind: Other\n")]), "may label");
    expect_unknown(
        &checked(&[("{ kind: Role, name: labels }", "{ kind: ClusterRole, name: edit }")]),
        "may label",
    );
}

#[test]
fn each_service_is_fixed_by_its_own_value() {
    let published = |name: &str| {
        format!(
            "kind: Service\nmetadata: {{ name: {name} }}\nspec: {{ publishNotReadyAddresses: true, \
             selector: {{ app: openbao }} }}"
        )
    };
    assert_eq!(fix(&checked(&[(END, &published("openbao-ui"))])), "ui: { publishNotReadyAddresses: false }");
    assert_eq!(checked(&[(END, &published("own"))]).findings[0].fix.changes, []);
    let found = checked(&[(
        "openbao-active: \"true\" },",
        "openbao-active: \"true\" }, publishNotReadyAddresses: true,",
    )]);
    assert_eq!(problems(&found), "outage not-ready-addresses");
    assert_eq!(fix(&found), "server: { service: { publishNotReadyAddresses: false } }");
}

#[test]
fn the_move_to_openbao_is_made_by_values() {
    let values =
        "server: { extraLabels: { vault-active: \"true\" }, service: { publishNotReadyAddresses: false } }";
    let before = checked_text(&as_vault(&[], "1.21.4"));
    assert!(problems(&before).is_empty() && fix(&before).starts_with(values), "{before:?}");
    let moved = as_vault(&[], "2.7.2").replace("hashicorp/vault", "quay.io/openbao/openbao");
    let found = checked_text(&moved);
    assert_eq!(problems(&found), ["outage labels-of-the-other-product"; 2].join(", "));
    assert!(fix(&found).starts_with(values), "{found:?}");
    assert_eq!(problems(&checked_text(&moved.replace("component: server", "vault-active: 'true'"))), "");
}

#[test]
fn probes_are_judged_by_what_each_state_responds() {
    let ready =
        |path: &str| format!("readinessProbe: {{ httpGet: {{ port: http, path: '/v1/sys/{path}' }} }}");
    let alive =
        |path: &str| format!("{READINESS}\n          {}", ready(path).replace("readiness", "liveness"));
    let lenient = "health?standbyok=true&sealedcode=204&uninitcode=204";
    for (probes, wanted) in [
        (String::new(), "outage no-readiness"),
        (ready("health?standbyok=true"), ""),
        (ready("health?standbycode=204&sealedcode=400"), ""),
        (ready(lenient), "outage ready-when-sealed"),
        (ready("health?standbyok=1&uninitcode=200"), "outage ready-when-sealed"),
        (ready("seal-status"), "outage ready-when-sealed"),
        ("readinessProbe: { tcpSocket: { port: 8200 } }".into(), "outage ready-when-sealed"),
        (ready("health"), "risk standby-not-ready"),
        (ready("health?standbyok=yes"), "outage probe-never-passes"),
        (ready("health?standbyok=true").replace("port: http", "port: 8300"), "outage probe-never-passes"),
        (alive(lenient), ""),
        (alive("health?sealedcode=204&uninitcode=204"), "outage liveness-of-standby"),
        (
            alive("health?standbyok=false&perfstandbyok=true&sealedcode=204&uninitcode=204"),
            "outage liveness-of-standby",
        ),
        (alive("health?standbyok=true"), "risk liveness-of-sealed"),
        (alive("health?standbyok=true&sealedcode=204"), "risk liveness-of-sealed"),
        (
            alive("health").replace("liveness", "startup"),
            "outage liveness-of-standby, risk liveness-of-sealed",
        ),
        (
            format!("{READINESS}\n          {}", READINESS.replace("readiness", "liveness")),
            "risk liveness-of-sealed",
        ),
    ] {
        expect(&[(&[(READINESS, &probes)], wanted)]);
    }
    let by_hand = checked(&[(READINESS, &alive("health?activecode=204&standbyok=true")), (SEAL, "")]);
    assert_eq!(problems(&by_hand), "outage liveness-of-sealed, risk unsealed-by-hand");
    assert!(
        fix(&by_hand).contains("?activecode=204&standbyok=true&sealedcode=204&uninitcode=204\""),
        "{by_hand:?}"
    );
    let found = checked(&[(READINESS, &ready(&format!("{lenient}&perfstandbyok=true")))]);
    assert!(fix(&found).contains("?standbyok=true&perfstandbyok=true\""), "{found:?}");
    let enterprise = checked_text(&as_vault(&[(READINESS, &alive(lenient))], "1.18.1-ent"));
    assert!(
        problems(&enterprise) == "risk liveness-of-standby"
            && fix(&enterprise).contains("perfstandbyok=true")
    );
    expect_unknown(&checked(&[("bao status]", "bao status || true]")]), "when the readinessProbe passes");
}

#[test]
fn listener_probes_and_clients_must_agree() {
    let tls = (
        "tls_disable = true",
        "tls_cert_file = \"/more/crt\" tls_key_file = \"/more/key\" tls_auto_reload = true",
    );
    let join = ("http://openbao-0", "https://openbao-0");
    let cli = ("http://127", "https://127");
    let api = ("http://$", "https://$");
    let with_tls = [tls, SECRET[1], SECRET[2], join, cli, api];
    let client = |address: &str| {
        format!(
            "kind: Deployment\nmetadata: {{ name: a }}\nspec: {{ template: {{ spec: {{ containers: \
             [{{ name: a, env: [{{ name: VAULT_ADDR, value: '{address}' }}] }}] }} }} }}"
        )
    };
    let mutual =
        ("address = \"[::]:8200\"", "address = \"[::]:8200\" tls_require_and_verify_client_cert = true");
    let policy = |port: &str| {
        format!(
            "kind: NetworkPolicy\nmetadata: {{ name: a }}\nspec: {{ podSelector: {{}}, ingress: [{{ ports: \
             [{{ port: {port} }}] }}] }}"
        )
    };
    expect(&[
        (&with_tls, ""),
        (&with_tls[..4], "outage tls-mismatch"),
        (&with_tls[..5], "risk tls-mismatch"),
        (&[cli], "outage tls-mismatch"),
        (&[tls, join, cli, api], "outage file-not-mounted"),
        (&[&with_tls[..], &[mutual]].concat(), "outage probe-never-passes"),
        (&[(END, &client("https://openbao.prod.svc:8200"))], "outage tls-mismatch"),
        (&[(END, &client("https://openbao.example.com:8200"))], ""),
        (&[("address = \"[::]:8200\"", "")], "outage no-listener"),
        (&[("tls_disable", "cluster_address = \"127.0.0.1:8201\"\n      tls_disable")], "outage no-listener"),
        (&[("tls_disable", "cluster_address = \"[::]:8202\"\n      tls_disable")], "outage no-listener"),
        (&[("tls_disable", "cluster_address = \"0.0.0.0:8201\"\n      tls_disable")], ""),
        (&[("targetPort: 8200", "targetPort: 443")], "outage no-listener"),
        (&[(END, &policy("8200"))], "outage cluster-port-denied"),
        (&[(END, &policy("8200, endPort: 8201"))], ""),
    ]);
    assert_eq!(fix(&checked(&with_tls[..4])), "global: { tlsDisable: false }");
}

#[test]
fn a_snapshot_job_must_reach_the_leader() {
    let job = |service: &str| {
        format!(
            "kind: ConfigMap\nmetadata: {{ name: job }}\ndata: {{ BAO_ADDR: \
             'http://{service}.prod.svc:8200' }}\n---\nkind: CronJob\nmetadata: {{ name: job }}\nspec: {{ \
             jobTemplate: {{ spec: {{ template: {{ spec: {{ containers: [{{ name: a, image: \
             openbao-snapshot-agent, envFrom: [{{ configMapRef: {{ name: job }} }}] }}] }} }} }} }} }}"
        )
    };
    let old = (":2.7.2", ":2.4.4");
    let replacement = ("image: openbao-snapshot-agent", "args: [bao operator raft snapshot save a]");
    expect(&[
        (&[old, (END, &job("openbao"))], "risk snapshot-from-standby"),
        (&[old, (END, &job("openbao")), replacement], "risk snapshot-from-standby"),
        (&[old, (END, &job("openbao-active"))], ""),
        (&[old, (END, &job("openbao")), ("openbao-snapshot-agent", "other")], ""),
        (&[(END, &job("openbao"))], ""),
    ]);
}

#[test]
fn a_liveness_probe_must_bear_an_election_and_a_stall() {
    let check = |query: &str, timing: &str, tag: &str| {
        let path = format!("/v1/sys/health?standbyok=true&sealedcode=204&uninitcode=204{query}");
        let probe = format!("livenessProbe: {{ httpGet: {{ port: http, path: '{path}' }}, {timing} }}");
        checked_text(&as_vault(&[(READINESS, &format!("{READINESS}\n          {probe}"))], tag))
    };
    let found = check("", "", "1.19.0");
    assert_eq!(problems(&found), "risk liveness-without-leader");
    assert!(fix(&found).contains("&uninitcode=204&haunhealthycode=204"), "{found:?}");
    assert_eq!(problems(&check("&haunhealthycode=204", "", "1.19.0")), "");
    assert_eq!(problems(&check("", "", "1.18.5")), "");
    assert_eq!(problems(&check("", "periodSeconds: 5", "1.18.5")), "risk liveness-too-tight");
    assert_eq!(problems(&check("", "periodSeconds: 5, failureThreshold: 12", "1.18.5")), "");
}

#[test]
fn a_stricter_readiness_probe_lets_the_cluster_form() {
    let lax = (READINESS, "readinessProbe: { tcpSocket: { port: 8200 } }");
    let advice = fix(&checked_text(&as_vault(&[lax, ("publishNotReadyAddresses: true,", "")], "1.21.4")));
    assert!(advice.contains("haunhealthycode=204") && advice.contains("lose their names"), "{advice}");
}
