//! A syntax error in a file of the deployment is named, and one in any other file stops nothing.

use super::survey;
use super::tests::{folder, sound};

const VALUES: &str = "server:\n  image:\n    repository: hashicorp/vault\n    tag: 1.21.4\n  ha:\n    enabled: true\n    \
    replicas: 5\n    raft:\n      enabled: true\n      config: |\n        listener \"tcp\" {\n          \
    address = \"{{ .Release.Name }}:8200\"\n        }\n        storage \"raft\" {\n          path = \"/data\"\n        }\n";
const OVERLAY: &str = "server:\n  ha:\n    enabled: true\n    replicas: 7\n";
const COMPOSE: &str = "services:\n  safe:\n    restart: always\n    image: hashicorp/vault:1.21.4\n    command: server\n    \
    volumes:\n      - ./vault.hcl:/vault/config/vault.hcl\n";
const PLAY: &str = "- hosts: safes\n  roles:\n    - safe\n";
const TASKS: &str = "- copy:\n    src: vault.hcl\n    dest: /etc/vault.d/vault.hcl\n";
const TERRAFORM: &str = "resource \"helm_release\" \"safe\" {\n  name = \"vault\"\n  chart = \"vault\"\n  \
    repository = \"https://helm.releases.hashicorp.com\"\n  version = var.release\n}\n";
const BALANCER: &str =
    "listen safe\n  bind :8200\n  server a vault-1:8200 check\n  server b vault-2:8200 check\n";

/// The error for the deployment of this name. It is empty if the files can be read.
fn error(files: &[(&str, &str)], name: Option<&str>) -> String {
    let checked = survey(&[folder(files).path().into()], &[]).and_then(|survey| survey.check_syntax(name));
    checked.err().map(|error| error.to_string()).unwrap_or_default()
}

/// Each edit of the sound files must give an error at its place.
#[track_caller]
fn check(files: &[(&str, &str)], edits: &[(&str, &str, &str)]) {
    assert_eq!(error(files, None), "");
    for (old, new, place) in edits {
        let name = place.split(':').next().unwrap();
        let edit = |(path, text): &(&str, &str)| {
            if path.ends_with(name) { text.replacen(old, new, 1) } else { (*text).into() }
        };
        let texts: Vec<_> = files.iter().map(edit).collect();
        let edited: Vec<_> =
            files.iter().zip(&texts).map(|((path, _), text)| (*path, text.as_str())).collect();
        let message = error(&edited, None);
        assert!(message.contains(&format!("{place}: ")) && !message.contains("hunter2"), "{new}: {message}");
    }
}

#[test]
fn broken_helm_values_are_named() {
    let edits = [
        ("    tag", "     tag", "values.yaml:4"),
        ("    replicas", "\treplicas", "values.yaml:7"),
        ("server:", "server", "values.yaml:2"),
        ("\"/data\"", "hunter2", "values.yaml:15"),
        ("    replicas", "     replicas", "values-prod.yaml:4"),
        ("server:", "server", "values-prod.yaml:2"),
    ];
    check(&[("values.yaml", VALUES)], &edits[..4]);
    check(&[("values.yaml", VALUES), ("values-prod.yaml", OVERLAY)], &edits[4..]);
}

#[test]
fn broken_manifests_are_named() {
    let release = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: { name: safe }\nspec:\n  \
                   interval: 1h\n  chart: { spec: { chart: vault } }\n";
    let kustomization = "resources:\n  - release.yaml\nnamespace: safe\npatches:\n  - path: more/five.yaml\n";
    let patch = "kind: HelmRelease\nmetadata: { name: safe }\nspec:\n  timeout: 1m\n  values: {}\n";
    check(
        &[("release.yaml", release), ("kustomization.yaml", kustomization), ("more/five.yaml", patch)],
        &[
            ("  chart", "   chart", "release.yaml:6"),
            ("namespace", " namespace", "kustomization.yaml:3"),
            ("  values", "   values", "five.yaml:5"),
        ],
    );
}

#[test]
fn broken_files_of_compose_and_of_a_server_are_named() {
    check(
        &[("compose.yaml", COMPOSE), ("vault.hcl", &sound())],
        &[
            ("    image", "     image", "compose.yaml:4"),
            ("    command", "     command", "compose.yaml:5"),
            ("\"/data\"", "hunter2", "vault.hcl:2"),
        ],
    );
    let seal = "seal \"transit\" {\n  token = \"hunter2\"\n}\n";
    check(
        &[("vault.d/vault.hcl", &sound()), ("vault.d/seal.hcl", seal), ("haproxy.cfg", BALANCER)],
        &[("\"hunter2\"", "hunter2", "seal.hcl:2"), (":8200", "\":8200", "haproxy.cfg:2")],
    );
}

#[test]
fn a_file_that_was_pasted_with_other_spaces_or_in_a_fence_is_named() {
    let long = COMPOSE.to_owned() + &"      - a:/b\n".repeat(20);
    for text in [long.replace("  ", "\t"), long.replace(": ", ":\u{a0}"), format!("```yaml\n{long}```\n")] {
        let message = error(&[("compose.yaml", &text), ("vault.hcl", &sound())], None);
        assert!(message.contains("compose.yaml:") && message.contains("not valid YAML"), "{text}: {message}");
    }
    assert!(error(&[("vault.hcl", &sound().replace("/data", "/\0"))], None).contains("line 2 has a NUL"));
}

#[test]
fn broken_files_of_ansible_are_named() {
    let variables = "port: 8200\nname: \"{{ inventory_hostname }}-a\"\n";
    check(
        &[
            ("site.yml", PLAY),
            ("hosts.ini", "[safes]\na\nb\nc\n[web]\nd\n"),
            ("group_vars/safes.yml", variables),
            ("group_vars/web.yml", "a: 1\n b: 2\n"),
            ("roles/safe/tasks/main.yml", TASKS),
            ("roles/safe/files/vault.hcl", &sound()),
            ("roles/web/tasks/main.yml", "- a: 1\n b: 2\n"),
        ],
        &[
            ("  roles:", "  become: true\n   user: a\n  roles:", "site.yml:3"),
            ("    dest", "    mode: a\n     owner: b\n    dest", "safe/tasks/main.yml:4"),
            ("\"{{ inventory_hostname }}-a\"", "{{ inventory_hostname }}-a", "safes.yml:2"),
        ],
    );
}

#[test]
fn broken_terraform_is_named() {
    let directive = "locals {\n  a = <<E\n%{ if true &&\n  !\n false }a%{ endif }\nE\n}\n";
    check(
        &[
            ("safe/main.tf", &(TERRAFORM.to_owned() + directive)),
            ("safe/variables.tf", "variable \"release\" {\n  type = string\n}\n"),
            ("safe/terraform.tfvars", "release = \"0.30.0\"\n"),
            ("shop/main.tf", "resource \"a\" \"b\" {\n"),
        ],
        &[
            ("name = ", "name == ", "safe/main.tf:2"),
            ("type = ", "type == ", "variables.tf:2"),
            ("= ", "== ", "terraform.tfvars:1"),
        ],
    );
}

#[test]
fn templates_and_the_files_of_other_services_stop_nothing() {
    let client =
        "kind: Deployment\nmetadata:\n  name: shop\n   labels: {}\nspec: { url: \"https://vault:8200\" }\n";
    for other in [
        ("shop/deployment.yaml", client),
        ("shop/values.yaml", "replicas: 1\n image: shop\n"),
        ("tsconfig.json", "{ // vault\n a }"),
        ("chart/templates/job.yaml", "{{- if .Values.vault }}\nimage: hashicorp/vault\n{{- end }}\n"),
        ("values-dev.yaml", "server:\n{% if a %}\n  ha: { enabled: true }\n{% endif %}\n"),
        ("seal.hcl", "seal \"transit\" {\n  tls_skip_verify = $SKIP\n}\n"),
        ("alerts.yml", "groups:\n- name: shop\n  rules:\n  - alert: A\n    expr: a > 1\n     for: 1m\n"),
    ] {
        assert_eq!(error(&[("values.yaml", VALUES), other], None), "", "{}", other.0);
    }
}

#[test]
fn a_broken_file_stops_only_its_own_environment() {
    let broken = VALUES.replace("    tag", "     tag");
    let files = [("prod/values.yaml", VALUES), ("staging/values.yaml", &broken)];
    assert_eq!(error(&files, Some("prod")), "");
    for name in [None, Some("staging")] {
        assert!(error(&files, name).contains("staging/values.yaml:4: this is not valid YAML: "));
    }
}

#[test]
fn only_its_own_path_under_reviewed_leaves_a_broken_file_out() {
    let broken = VALUES.replace("    tag", "     tag");
    let files =
        |reviewed| [("values.yaml", VALUES), ("old/values.yaml", &broken), ("vaultquake.yaml", reviewed)];
    assert!(error(&files("reviewed: [old]"), None).contains("old/values.yaml:4: "));
    let survey = survey(&[folder(&files("reviewed: [old/values.yaml]")).path().into()], &[]).unwrap();
    assert!(survey.check_syntax(None).is_ok() && survey.deployments.len() == 1);
}
