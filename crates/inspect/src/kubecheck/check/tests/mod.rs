//! Every rule on a sound installation with one mistake, and with what only looks like one.

mod admission;
mod configuration;
mod dependencies;
mod services;

use super::finding::{Code, Severity};
use super::{Checked, check};
use crate::kubecheck::installation::Installation;
use crate::kubecheck::resources::Resources;

const SOUND: &str = include_str!("../../testing/sound.yaml");

type Edit<'e> = (&'e str, &'e str);

/// Stands for the end of the file, where an edit adds objects.
const END: &str = "";
const JOIN: &str = "      retry_join { leader_api_addr = \"http://openbao-0.openbao-internal:8200\" }\n";
const SEAL: &str = "seal \"transit\" {}";
const REGISTRATION: &str = "service_registration \"kubernetes\" {}";
const READINESS: &str = "readinessProbe: { exec: { command: [/bin/sh, -ec, bao status] } }";
const ENV: &str = "env:\n";
const TWO: Edit = ("replicas: 3", "replicas: 2");
const CONSUL: [Edit; 3] = [
    ("\"raft\" {\n      path = \"/openbao/data\"", "\"consul\" {"),
    ("performance_multiplier = 1", ""),
    (JOIN, ""),
];
/// A second file of the configuration, in a Secret that is not among the objects.
const SECRET: [Edit; 3] = [
    ("-config=/tmp/server.hcl", "-config=/tmp/server.hcl -config /more/seal.hcl"),
    ("volumeMounts: [", "volumeMounts: [{ name: more, mountPath: /more }, "),
    ("volumes: [", "volumes: [{ name: more, secret: { secretName: more } }, "),
];

fn edited(edits: &[Edit]) -> String {
    edits.iter().fold(SOUND.to_owned(), |text, (from, to)| {
        assert!(text.contains(from), "there is no `{from}`");
        if *from == END { format!("{text}---\n{to}\n") } else { text.replacen(from, to, 1) }
    })
}

fn checked_text(text: &str) -> Checked {
    let resources = Resources::parse(text).unwrap();
    assert_eq!(resources.unreadable, [""; 0]);
    check(&Installation::find(&resources, None).unwrap())
}

fn checked(edits: &[Edit]) -> Checked {
    checked_text(&edited(edits))
}

/// The same installation with Vault in its own chart.
fn as_vault(edits: &[Edit], tag: &str) -> String {
    let text = edited(edits).replace("openbao/openbao:2.7.2", &format!("hashicorp/vault:{tag}"));
    let licensed = format!("{ENV}            - {{ name: VAULT_LICENSE, value: a }}\n");
    let text = if tag.ends_with("-ent") { text.replacen(ENV, &licensed, 1) } else { text };
    text.replace("openbao", "vault").replace("bao ", "vault ").replace("BAO_", "VAULT_")
}

/// The findings that count, such as `outage no-budget, risk quota`.
fn problems(checked: &Checked) -> String {
    let problems = checked.findings.iter().filter(|finding| finding.severity != Severity::Note);
    problems.map(|it| format!("{} {}", it.severity_name(), it.code.name())).collect::<Vec<_>>().join(", ")
}

#[track_caller]
fn expect(cases: &[(&[Edit], &str)]) {
    let wrong = cases.iter().filter_map(|(edits, wanted)| {
        let checked = checked(edits);
        let found = problems(&checked) + &checked.not_checked.concat();
        if found != *wanted { Some(format!("{edits:?}\n  gives `{found}`, not `{wanted}`\n")) } else { None }
    });
    let wrong: String = wrong.collect();
    assert!(wrong.is_empty(), "{wrong}");
}

fn fix(checked: &Checked) -> String {
    checked.findings[0].fix.to_string()
}

#[track_caller]
fn expect_unknown(checked: &Checked, expected: &str) {
    assert_eq!((problems(checked), &checked.not_checked), (String::new(), &Vec::new()));
    assert!(checked.unknown.iter().any(|it| it.contains(expected)), "{expected}: {:?}", checked.unknown);
}

#[test]
fn a_sound_file_has_no_problem_and_is_checked_completely() {
    assert_eq!(checked(&[]).findings, []);
    expect_unknown(&checked(&[]), "whether volumes can follow");
    expect_unknown(&checked_text(&as_vault(&[], "1.21.4")), "Pod Security `restricted` would refuse");
}

#[test]
fn what_was_withheld_or_unreadable_makes_the_check_incomplete_and_is_not_missing() {
    let mut resources = Resources::parse(&edited(&[("maxUnavailable: 1", "maxUnavailable: [1]")])).unwrap();
    let found = check(&Installation::find(&resources, None).unwrap());
    assert!(
        found.findings.is_empty() && found.not_checked[0].contains("PodDisruptionBudget openbao"),
        "{found:?}"
    );

    resources.is_live = true;
    resources.unread = vec!["ConfigMap", "PodDisruptionBudget", "Service"];
    resources.config_maps.clear();
    let found = check(&Installation::find(&resources, None).unwrap());
    assert_eq!(problems(&found), "outage not-ready");
    for kind in &resources.unread {
        assert!(found.not_checked.iter().any(|it| it.ends_with(kind)), "{kind}: {found:?}");
    }

    let mut resources = Resources::parse(SOUND).unwrap();
    let further = [
        "CronJob",
        "Deployment",
        "LimitRange",
        "Namespace",
        "NetworkPolicy",
        "PersistentVolume",
        "ResourceQuota",
        "Role",
    ];
    resources.is_live = true;
    resources.unread = further.into();
    resources.roles.clear();
    let found = check(&Installation::find(&resources, None).unwrap());
    assert_eq!((problems(&found).as_str(), found.not_checked.len()), ("outage not-ready", 0));
    for kind in further {
        assert!(found.unknown.iter().any(|it| it.ends_with(kind)), "{kind}: {found:?}");
    }

    for edit in [("kind: ConfigMap", "kind: Other"), ("docker-entrypoint.sh bao server", "/start")] {
        let found = checked(&[edit]);
        assert!(found.findings.is_empty() && found.not_checked.len() == 1, "{found:?}");
    }
}

#[test]
fn drains_and_updates_are_judged() {
    let second =
        "kind: PodDisruptionBudget\nmetadata: { name: all }\nspec: { minAvailable: 1, selector: {} }";
    expect(&[
        (&[("kind: PodDisruptionBudget", "kind: Other")], "outage no-budget"),
        (&[("maxUnavailable: 1", "maxUnavailable: 0")], "risk budget-of-none"),
        (&[("maxUnavailable: 1", "maxUnavailable: 2")], "outage budget-too-large"),
        (&[(END, second)], "risk several-budgets"),
        (&[("type: OnDelete", "type: RollingUpdate")], "risk rolling-update"),
        (&[("requiredDuringSchedulingIgnoredDuringExecution", "other")], "risk no-anti-affinity"),
        (&[("Seconds: 10", "Seconds: 5")], "outage grace-too-short"),
        (&[("Seconds: 10", "Seconds: 5"), ("sleep 5 && kill $(pidof bao)", "kill 1; sleep 9")], ""),
        (&[TWO], "outage too-few-replicas, outage budget-too-large"),
    ]);
    let fix_values = checked(&[("podAntiAffinity:", "podAffinity:")]).findings[0].fix.values().unwrap();
    assert_eq!(
        fix_values["server"]["affinity"].as_object().unwrap().len(),
        2,
        "the user's own rules are kept"
    );
}

#[test]
fn a_spread_counts_if_it_keeps_a_majority_off_each_node() {
    let spread = |skew: u8| {
        format!(
            "topologySpreadConstraints: [{{ maxSkew: {skew}, topologyKey: kubernetes.io/hostname, \
             whenUnsatisfiable: DoNotSchedule, labelSelector: {{}} }}]\n      affinity:"
        )
    };
    let pod = |n: u8| format!("kind: Pod\nmetadata: {{ name: openbao-{n} }}\nspec: {{ nodeName: a }}");
    let free = ("podAntiAffinity:", "podAffinity:");
    let five = ("replicas: 3", "replicas: 5");
    expect(&[
        (&[free, ("affinity:", &spread(1))], ""),
        (&[free, ("affinity:", &spread(2))], "risk no-anti-affinity"),
        (&[free, ("affinity:", &spread(1)), (END, &pod(0)), (END, &pod(1))], "outage no-anti-affinity"),
        (&[free, five, ("affinity:", &spread(1)), (END, &pod(0)), (END, &pod(1))], ""),
    ]);
}

#[test]
fn a_majority_matters_only_to_raft_and_no_fix_changes_the_storage() {
    let consul = |more: &[Edit]| checked_text(&as_vault(&[&CONSUL, more].concat(), "1.21.4"));
    assert_eq!(problems(&consul(&[TWO, ("type: OnDelete", "type: RollingUpdate")])), "");
    assert_eq!(problems(&consul(&[("maxUnavailable: 1", "maxUnavailable: 2")])), "");
    let alone = consul(&[("replicas: 3", "replicas: 1")]);
    assert_eq!(fix(&alone), "server: { ha: { replicas: 2 } }");
    let file = consul(&[("\"consul\"", "\"file\""), (REGISTRATION, "")]);
    assert!(problems(&file).contains("outage no-leader-election"), "{file:?}");
    let standalone = consul(&[("\"consul\"", "\"file\""), ("replicas: 3", "replicas: 1")]);
    let few = standalone.findings.iter().find(|it| it.code.name() == "too-few-replicas").unwrap();
    assert!(few.fix.changes.is_empty() && few.fix.to_string().contains("begins empty"), "{few:?}");
}

#[test]
fn what_only_a_running_cluster_shows_is_found() {
    let pod = |labels: &str, ready: &str| {
        format!(
            "kind: Pod\nmetadata: {{ name: openbao-1, labels: {{ {labels} }} }}\n\
             status: {{ phase: Running, conditions: [{{ type: Ready, status: '{ready}' }}] }}"
        )
    };
    let volume = "kind: PersistentVolumeClaim\nmetadata: { name: data-openbao-0 }\nspec: { volumeName: pv \
                  }\n---\nkind: PersistentVolume\nmetadata: { name: pv }\nspec: { nodeAffinity: { required: \
                  { nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: In, \
                  values: [node-1] }] }] } } }";
    let updated = (
        "  volumeClaimTemplates: [{ metadata: { name: data } }]",
        "  volumeClaimTemplates: [{ metadata: { name: data } }]\nstatus: { updateRevision: b }",
    );
    expect(&[
        (&[(END, &pod("openbao-sealed: 'true'", "False"))], "outage not-ready"),
        (&[(END, &pod("openbao-sealed: 'true'", "True"))], "outage sealed-but-ready"),
        (&[(END, &pod("openbao-sealed: 'false'", "True"))], ""),
        (&[updated, (END, &pod("controller-revision-hash: a", "True"))], "risk old-revision"),
        (&[(END, volume)], "risk volume-cannot-follow"),
    ]);
    let sealed = checked(&[(END, &pod("openbao-sealed: 'true'", "True"))]);
    assert_eq!(fix(&sealed), "kubectl -n prod exec -it openbao-1 -- bao operator unseal");
}

#[test]
fn the_values_of_a_dependency_are_under_its_name() {
    let found = checked(&[
        ("Source: openbao/", "Source: platform/charts/bao/"),
        ("type: OnDelete", "type: RollingUpdate"),
    ]);
    assert!(fix(&found).starts_with("bao: { server: { updateStrategyType: OnDelete } }"), "{found:?}");
}

#[test]
fn every_code_is_documented() {
    let page =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/kubernetes-check.md"))
            .unwrap();
    for code in Code::DEPLOYMENT {
        assert!(page.contains(&format!("| `{}` |", code.name())), "{}", code.name());
    }
}

#[test]
fn a_zone_with_a_majority_is_a_risk_and_pods_without_a_spread_are_an_unknown() {
    const ZONE: &str = "topology.kubernetes.io/zone";
    let pinned = format!("nodeSelector: {{ {ZONE}: a }}\n      affinity:");
    let allowing = |zones: &str| {
        format!(
            "affinity:\n        nodeAffinity: {{ requiredDuringSchedulingIgnoredDuringExecution: {{ \
             nodeSelectorTerms: [{{ matchExpressions: [{{ key: {ZONE}, operator: In, values: [{zones}] }}] }}] }} }}"
        )
    };
    expect(&[
        (&[("affinity:", &pinned)], "risk zone-holds-majority"),
        (&[("affinity:", &allowing("a, b"))], "risk zone-holds-majority"),
        (&[("affinity:", &allowing("a, b, c"))], ""),
    ]);
    expect_unknown(&checked(&[]), "the loss of a zone");
    let apart = checked(&[("kubernetes.io/hostname", ZONE)]);
    assert!(apart.findings.is_empty() && !apart.unknown.concat().contains("zone"), "{apart:?}");
}

#[test]
fn the_entrypoint_names_the_folder_of_the_configuration_itself() {
    let of_vault = |start: &str| {
        let edits = [("docker-entrypoint.sh bao server -config=/tmp/server.hcl", start)];
        problems(&checked_text(&as_vault(&edits, "1.21.4")))
    };
    let flag = "server -config=/openbao/config/extraconfig-from-values.hcl";
    assert!(of_vault(&format!("docker-entrypoint.sh {flag}")).contains("outage read-twice"));
    assert!(!of_vault(&format!("docker-entrypoint.sh bao {flag}")).contains("read-twice"));
}
