//! The configuration as the server gets it, and the store.

use super::*;

#[test]
fn the_rules_of_check_apply_to_the_release_of_the_image() {
    let outside = format!("{}{SEAL}", JOIN.trim_start());
    let found = checked(&[(JOIN, ""), (SEAL, &outside.replace('\n', "\n    "))]);
    assert_eq!(problems(&found), "risk misplaced");
    assert_eq!(fix(&found), "in server.ha.raft.config, move `retry_join` into `storage \"raft\"`");

    let appended = format!("{REGISTRATION}\n    disable_mlock = true");
    let twice = |tag| checked_text(&as_vault(&[(REGISTRATION, &appended)], tag));
    for (tag, severity) in
        [("1.20.4", "risk"), ("1.21.4", "outage"), ("1.21.1-ent", "outage"), ("1.19.0-ubi@sha256:0", "risk")]
    {
        assert_eq!(problems(&twice(tag)), format!("{severity} set-twice"), "{tag}");
    }
    assert!(fix(&twice("1.21.4")).starts_with("remove `disable_mlock` from server.ha.raft.config"));
    assert_eq!(problems(&checked_text(&as_vault(&[], "1.21.1-ent.hsm"))), "outage no-licence");
    expect_unknown(&checked_text(&as_vault(&[], "latest")), "the server's version");
}

#[test]
fn json_is_parsed_and_fixed_as_json() {
    let hcl = &SOUND[SOUND.find("disable_mlock").unwrap()..SOUND.find("\n---").unwrap()];
    let json = r#"{ "listener": { "tcp": { "address": "[::]:8200", "tls_disable": true } }, "storage": { "raft": { "path": "/openbao/data" } }, "seal": { "transit": { "key_name": "a" } }, "service_registration": { "kubernetes": {} } }"#;
    let found = checked(&[(hcl, json)]);
    assert_eq!(problems(&found), "risk no-retry-join");
    assert!(
        fix(&found).contains(r#"{ "leader_api_addr": "http://openbao-2.openbao-internal:8200" }"#),
        "{found:?}"
    );
}

#[test]
fn the_start_command_and_the_environment_count() {
    let variable =
        |name: &str, value: &str| format!("{ENV}            - {{ name: {name}, value: {value} }}\n");
    let seal_type = variable("VAULT_SEAL_TYPE", "awskms");
    let transit = variable("TRANSIT_ADDR", "https://a");
    let placeholder = (SEAL, "seal \"transit\" { address = \"TRANSIT_ADDR\" }");
    let id = |id| ("performance_multiplier = 1", id);
    let read_only = ("allowPrivilegeEscalation: false", "readOnlyRootFilesystem: true");
    let tmp = [
        read_only,
        ("volumeMounts: [", "volumeMounts: [{ name: t, mountPath: /tmp }, "),
        ("volumes: [", "volumes: [{ name: t, emptyDir: {} }, "),
    ];
    expect(&[
        (&[(SEAL, "# seal \"transit\" {}")], "risk unsealed-by-hand"),
        (&[(SEAL, "seal \"transit\" { disabled = true }")], "risk unsealed-by-hand"),
        (&[(SEAL, ""), (ENV, &seal_type)], ""),
        (&[(SEAL, ""), ("docker-entrypoint.sh", "echo 'seal \"transit\" {}' >> /tmp/server.hcl; exec")], ""),
        (&[(SEAL, ""), ("docker-entrypoint.sh", "export BAO_SEAL_TYPE=transit; exec")], ""),
        (&[(SEAL, "seal \"transit\" {")], "outage syntax"),
        (
            &[
                id("node_id = \"ID\""),
                ("docker-entrypoint.sh", "sed -i \"s/X/Y/g; s|ID|$POD_IP|\" /tmp/server.hcl;"),
            ],
            "",
        ),
        (
            &[("docker-entrypoint.sh", "sed -i -e s/X/Y/ -e s/transit/shamir/ /tmp/server.hcl;")],
            "risk unsealed-by-hand",
        ),
        (
            &[
                ("=/tmp/server.hcl", "=/tmp/b"),
                ("docker-entrypoint.sh", "sed s/transit/shamir/ /tmp/server.hcl > /tmp/b;"),
            ],
            "risk unsealed-by-hand",
        ),
        (&[placeholder], "outage placeholder-left"),
        (&[placeholder, (ENV, &transit)], ""),
        (&[id("node_id = \"one\"")], "outage same-identity"),
        (&[id("node_id = \"HOSTNAME\"")], ""),
        (&[("$(BAO_K8S_POD_NAME).", "")], "outage same-identity"),
        (&[("name: BAO_CLUSTER_ADDR", "name: OTHER")], "outage missing"),
        (&[(SEAL, "seal \"transit\" {}\n    cluster_addr = \"0.0.0.0:8201\"")], ""),
        (&[SECRET[0]], "outage file-not-mounted"),
        (
            &[SECRET[0], ("openbao/openbao:", "own/openbao-plus:")],
            "a part of the configuration, which may add to or replace the rest: /more/seal.hcl, which is on no volume",
        ),
        (&[read_only], "outage read-only-root"),
        (&tmp, ""),
        (&[("server -config=/tmp/server.hcl", "server -dev")], "outage dev-mode"),
        (&[("-config=/tmp/server.hcl", "-config=/openbao/config"), (JOIN, "")], "risk no-retry-join"),
        (&[("//openbao-0.openbao-internal", "//vault-0.vault-internal")], "risk join-names-no-pod"),
        (&[("//openbao-0.openbao-internal", "//vault-0.vault-internal.other.svc")], ""),
        (&[("-internal:8200", "-internal.other.svc.cluster.local:8200")], "risk join-names-no-pod"),
        (
            &[
                ("-internal:8200", "-internal.other.svc:8200"),
                ("name: openbao, namespace: prod }\nspec", "name: openbao }\nspec"),
            ],
            "",
        ),
        (&[("-internal:8200", "-internal.prod.svc:8200")], ""),
        (&[("//openbao-0.openbao-internal", "//vault-active")], "risk join-names-no-pod"),
        (&[("//openbao-0.openbao-internal", "//openbao-active")], ""),
        (&[("//openbao-0.openbao-internal", "//vault-active.example.com")], ""),
    ]);
    let sealed_by = format!(
        "{ENV}            - {{ name: BAO_SEAL_TYPE, valueFrom: {{ secretKeyRef: {{ name: a, key: b }} }} \
         }}\n"
    );
    expect_unknown(&checked(&[(SEAL, ""), (ENV, &sealed_by)]), "whether the servers unseal themselves");
    let on_node = format!(
        "{ENV}            - {{ name: HOST_IP, valueFrom: {{ fieldRef: {{ fieldPath: status.hostIP }} }} }}\n"
    );
    let agent = [
        ("\"consul\" {", "\"consul\" {\n      address = \"HOSTNAME:8500\""),
        ("${HOSTNAME?}", "${HOST_IP}"),
        (ENV, &on_node),
    ];
    expect_unknown(
        &checked_text(&as_vault(&[&CONSUL[..], &agent].concat(), "1.21.4")),
        "the agent of Consul",
    );
    let mlock = |edits: &[Edit]| problems(&checked_text(&as_vault(edits, "2.0.2")));
    assert_eq!(mlock(&[("disable_mlock = true", "ui = true")]), "outage mlock-unset");
    assert_eq!(
        mlock(&[("disable_mlock = true", "ui = true"), (ENV, &variable("VAULT_DISABLE_MLOCK", "1"))]),
        ""
    );
    let locks = ("disable_mlock = true", "disable_mlock = false");
    let privileged = ("allowPrivilegeEscalation: false", "privileged: true");
    let earlier = |edits: &[Edit]| problems(&checked_text(&as_vault(edits, "1.21.6")));
    assert_eq!(earlier(&[locks]), "risk mlock-denied");
    assert!(!earlier(&[locks, privileged]).contains("mlock-denied"));
    assert_eq!(mlock(&[locks]), "outage mlock-denied");
    assert!(mlock(&[locks, privileged]).contains("outage mlock-denied"));
}

#[test]
fn what_cannot_be_seen_is_unknown_and_not_missing() {
    let hidden = |more: &[Edit]| checked(&[&SECRET, more].concat());
    for (edits, unknown) in [
        (&[(SEAL, "")][..], "whether the servers unseal themselves"),
        (&[(REGISTRATION, "")], "whether the servers label their pods"),
        (&CONSUL, ""),
    ] {
        let mut found = hidden(edits);
        let not_checked = std::mem::take(&mut found.not_checked).concat();
        assert!(not_checked.ends_with("/more/seal.hcl in the Secret more"), "{not_checked}");
        expect_unknown(&found, unknown);
    }
    expect_unknown(
        &checked(&[(SEAL, ""), (ENV, "envFrom: [{ secretRef: { name: a } }]\n          env:\n")]),
        "unseal themselves",
    );
    let sidecar = "      containers:\n        - { name: helper, image: openbao/openbao, args: [unseal] }\n";
    expect_unknown(&checked(&[(SEAL, ""), ("      containers:\n", sidecar)]), "whether helper unseals");
    let rewritten = checked(&[(SEAL, ""), ("docker-entrypoint.sh", "sed -i '$r /a' /tmp/server.hcl; exec")]);
    assert!(rewritten.findings.is_empty() && rewritten.not_checked[0].contains("`sed`"), "{rewritten:?}");

    let secret = |text: &str| {
        format!("kind: Secret\nmetadata: {{ name: more }}\nstringData: {{ seal.hcl: '{text}' }}")
    };
    assert_eq!(problems(&hidden(&[(SEAL, ""), (END, &secret("ui = true"))])), "risk unsealed-by-hand");
    let found =
        hidden(&[(SEAL, ""), (END, &secret("seal \"transit\" { token = \"hunter2\" token = \"hunter2\" }"))]);
    assert_eq!(
        (problems(&found), found.findings[0].object.as_ref().unwrap().to_string()),
        ("risk set-twice".into(), "Secret/more".into())
    );
    assert!(!format!("{found:?}").contains("hunter2"));
}

#[test]
fn the_store_must_lie_on_a_volume_of_its_own() {
    let unclaimed = ("{ metadata: { name: data } }", "{ metadata: { name: audit } }");
    let volume = |kind: &str| format!("volumes: [{{ name: data, {kind} }}, ");
    let path = |path| ("path = \"/openbao/data\"", path);
    let by_variable = "env:\n            - { name: BAO_RAFT_PATH, value: /data }\n";
    expect(&[
        (
            &[unclaimed, ("name: data, mountPath: /openbao/data", "name: audit, mountPath: /openbao/audit")],
            "outage no-volume, risk audit-not-rotated",
        ),
        (&[path("path = \"/openbao/database\"")], "outage no-volume"),
        (&[path("path = \"./openbao/data/\"")], ""),
        (&[path("path = \"/openbao/data/raft\"")], ""),
        (&[(ENV, by_variable)], "outage no-volume"),
        (&[unclaimed, ("volumes: [", &volume("emptyDir: {}"))], "outage no-volume"),
        (&[unclaimed, ("volumes: [", &volume("hostPath: { path: /a }"))], "risk volume-cannot-follow"),
        (
            &[unclaimed, ("volumes: [", &volume("persistentVolumeClaim: { claimName: a }"))],
            "outage shared-volume",
        ),
    ]);
    let below = |start| {
        problems(&checked_text(&as_vault(&[path("path = \"/openbao/data/raft\""), ("cp ", start)], "2.0.2")))
    };
    assert_eq!([below("cp "), below("mkdir /vault/data/raft; cp ")], ["outage store-folder-missing", ""]);
    assert!(
        fix(&checked(&[path("path = \"/data\"")]))
            .starts_with("server: { dataStorage: { mountPath: /data } }")
    );
}
