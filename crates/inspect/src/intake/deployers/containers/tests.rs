//! Compose files and Nomad jobs, and what they are found to deploy.

use super::find;
use crate::intake::deployed::Deployed;
use crate::intake::{Backup, Code, Fact, Route, Tree, Unsealer, operations};
use vaultquake_model::{Product, Span};

const RAFT: &str = "storage \"raft\" {\n  path = \"/vault/file\"\n  retry_join { leader_api_addr \
                    = \"http://a:8200\" }\n}\nlistener \"tcp\" { tls_disable = true }\n";
const THREE: &str = "x-node: &node\n  image: hashicorp/vault:${TAG:-1.20.0}\n  command: server\n  \
                     restart: always\n  volumes: ['./conf:/vault/config', 'data:/vault/file']\n\
                     services:\n  a: *node\n  b: *node\n  c: *node\n";

fn one(files: &[(&str, &str)]) -> Deployed {
    let mut found = find(&Tree::of(files));
    assert_eq!(found.len(), 1);
    found.remove(0)
}

fn three_with(services: &str, files: &[(&str, &str)]) -> Deployed {
    one(&[&[("compose.yaml", &*format!("{THREE}  {services}")), ("conf/a.hcl", RAFT)], files].concat())
}

#[test]
fn a_local_configuration_keeps_its_lines() {
    let indented: String = RAFT.lines().flat_map(|line| ["        ", line, "\n"]).collect();
    let compose = format!(
        "services:\n  a:\n    image: openbao/openbao:2.6.2\n    environment:\n      BAO_LOCAL_CONFIG: |\n\
         {indented}      BAO_SEAL_TYPE: awskms\n    command: server"
    );
    let Deployed { facts, configurations, findings, .. } = one(&[("compose.yaml", &compose)]);
    assert_eq!(configurations[0][0].source.location(1).line, 6);
    assert_eq!(facts.product.known(), Some(&Product::OpenBao));
    assert_eq!(facts.version.known().unwrap(), "2.6.2");
    assert_eq!(facts.seal.known().unwrap(), "awskms");
    assert_eq!(facts.restarts.known(), Some(&false));
    assert_eq!(findings[0].code, Code::NoVolume);
    assert_eq!(
        one(&[("compose.yaml", &compose.replace("command: server", ""))]).findings[0].code,
        Code::DevMode
    );
}

#[test]
fn a_service_that_starts_no_server_is_none() {
    for service in [
        "build: ., tty: true",
        "image: vault",
        "image: vault, command: sleep 9",
        "image: minio, command: server",
    ] {
        assert!(
            find(&Tree::of(&[("compose.yaml", &format!("services:\n  vault: {{ {service} }}"))])).is_empty(),
            "{service}"
        );
    }
}

#[test]
fn variables_and_overrides_count() {
    let overriding = ("compose.override.yaml", "services:\n  c: { restart: 'no', scale: 3 }");
    let Deployed { facts, findings, .. } =
        three_with("d: { extends: a }", &[(".env", "TAG=1.21.4"), overriding]);
    assert_eq!(facts.nodes.known(), Some(&6));
    assert_eq!(facts.version.known().unwrap(), "1.21.4");
    assert_eq!(facts.restarts.known(), Some(&false));
    assert_eq!(findings, []);
    let of_example = three_with("", &[(".env.example", "TAG=1.21.4")]).facts.version;
    assert!(matches!(of_example, Fact::Guessed(version, _) if version == "1.21.4"));
}

#[test]
fn servers_are_counted_only_where_they_refer_to_each_other() {
    let by_hand = RAFT.replace("retry_join", "#");
    assert!(matches!(three_with("", &[("conf/a.hcl", &by_hand)]).facts.nodes, Fact::Guessed(3, _)));
    let lone = "d: { image: vault, command: server, volumes: ['./d:/vault/config'] }";
    assert!(matches!(three_with(lone, &[("d/a.hcl", &by_hand)]).facts.nodes, Fact::Guessed(4, _)));
    let transit = "kms: { image: vault, command: vault server -config /k.hcl, volumes: ['./k.hcl:/k.hcl'] }";
    let seal = ("conf/seal.hcl", "seal \"transit\" { address = \"http://kms:8200\" }");
    assert_eq!(three_with(transit, &[seal, ("k.hcl", &by_hand)]).facts.nodes.known(), Some(&3));
}

#[test]
fn a_dockerfile_leads_to_the_release_and_through_the_entrypoint() {
    let found = one(&[
        (
            "compose.yaml",
            "services:\n  a: { build: { context: safe, args: [V=1.21.4] }, environment: [K=awskms] }",
        ),
        ("safe/Dockerfile", "ARG V=1.2.3\nFROM vault:$V\nCOPY . \\\n /app/\nENTRYPOINT [\"/app/go.sh\"]"),
        (
            "safe/go.sh",
            "[ -z \"$K\" ] || echo \"seal \\\"$K\\\" {}\" > /app/b.hcl\nexec vault server -config=/app",
        ),
        ("safe/a.hcl", RAFT),
    ]);
    assert_eq!(found.facts.version.known().unwrap(), "1.21.4");
    let seal = &found.configurations[0][1];
    assert!(seal.source.text == "seal \"awskms\" {}\n" && !seal.is_uncertain);
}

#[test]
fn companions_count_if_they_name_a_server_and_keep_running() {
    let facts = |host: &str, script: &str| {
        let service = format!(
            "job: {{ image: vault, command: sh /j/a.sh, volumes: ['./j:/j'], environment: \
             ['VAULT_ADDR=http://{host}'], restart: on-failure }}"
        );
        operations::facts(&three_with(&service, &[("j/a.sh", script)]).operations, "raft")
    };
    let endless =
        "while :; do vault operator unseal k; vault operator raft snapshot save /j/a; sleep 60; done";
    let all = "a,http://b,http://c";
    assert!(!facts("a", endless).unseal.is_known());
    assert_eq!(facts(all, endless).unseal.known(), Some(&Unsealer::Program));
    assert_eq!(facts(all, endless).backup.known(), Some(&Backup::Every(Span::from_secs(60))));
    assert!(
        !facts("other", endless).backup.is_known()
            && !facts(all, &endless.replace("/j/", "/tmp/")).backup.is_known()
    );
    assert_eq!(facts("a", "vault operator unseal k").unseal.value(), Some(&Unsealer::People));
    let agent = three_with(
        "agent: { image: vault, command: agent -config=/a.hcl, volumes: ['./a.hcl:/a.hcl'] }",
        &[("a.hcl", "")],
    );
    assert!(agent.installed.len() == 1 && !agent.operations.restarts_clients.unwrap().value);
}

#[test]
fn a_balancer_gets_only_the_file_that_it_reads() {
    let file = ("lb.cfg", "listen vault\n  bind :8200\n  server a a:8200 check\n  server b b:8200 check\n");
    let installed = |path| {
        three_with(&format!("lb: {{ image: haproxy, volumes: ['./lb.cfg:{path}'] }}"), &[file])
            .installed
            .len()
    };
    assert_eq!(["/usr/local/etc/haproxy/haproxy.cfg", "/tmp/haproxy.cfg"].map(installed), [1, 0]);
}

#[test]
fn a_job_of_nomad_has_its_count_its_template_and_its_route() {
    let job = r#"
variable "tag" { default = "1.21.4" }
job "safe" {
  group "safe" {
    count = 3
    service {
      tags = ["traefik.enable=true", "traefik.http.services.a.loadbalancer.healthcheck.path=/v1/sys/health"]
    }
    task "safe" {
      config {
        image = "hashicorp/vault:${var.tag}"
        args  = ["server", "-config=${NOMAD_TASK_DIR}/a.hcl"]
      }
      template {
        destination = "local/a.hcl"
        data        = <<EOF
RAFT
EOF
      }
    }
  }
}"#;
    let found = one(&[("safe.nomad", &job.replace("RAFT", RAFT))]);
    assert_eq!(found.facts.nodes.known(), Some(&3));
    assert_eq!(found.facts.version.known().unwrap(), "1.21.4");
    assert!(!found.configurations[0][0].is_uncertain);
    assert!(matches!(found.facts.route, Fact::Read(Route::Balanced { check: Some(_), .. }, _)));
}

#[test]
fn only_a_shell_is_a_toolbox() {
    for (options, count) in [("stdin_open: true", 1), ("entrypoint: [sh]", 1), ("command: /backup.sh", 0)] {
        let compose = format!("services:\n  a: {{image: vault-tools, {options}}}");
        assert_eq!(super::toolboxes(&Tree::of(&[("compose.yaml", &compose)])).len(), count, "{options}");
    }
}

#[test]
fn a_loop_counts_only_if_its_container_is_restarted() {
    for (policy, is_read) in [("always", true), ("no", false)] {
        let script =
            "while true; do vault operator raft snapshot save -address=http://a /b/s; sleep 60; done";
        let service = format!(
            "d: {{image: x, restart: {policy}, volumes: ['data:/b'], command: [sh, -c, '{script}']}}"
        );
        let found = three_with(&service, &[]).operations;
        assert_eq!(operations::facts(&found, "raft").backup.is_known(), is_read);
        assert!(found.notes.backups[0].file.as_ref().unwrap().value.starts_with("/vault/file"));
    }
}

#[test]
fn two_releases_of_the_image_need_a_setting() {
    for (tag, setting, fails) in [
        ("2.0.0", "cap_add: [IPC_LOCK]", true),
        ("2.0.0", "environment: [SKIP_SETCAP=1]", false),
        ("2.0.1", "", true),
        ("2.0.1", "cap_add: [IPC_LOCK]", false),
        ("2.0.10", "", false),
    ] {
        let compose = THREE.replace("1.20.0", tag).replace("restart: always", setting);
        let images = one(&[("compose.yaml", &compose), ("conf/a.hcl", RAFT)]).images;
        let code = images[0].failure(None, false).map(|finding| finding.code);
        assert_eq!(code == Some(Code::ImageNeedsCapability), fails, "{tag} {setting}");
    }
}

fn codes(compose: &str, files: &[(&str, &str)]) -> Vec<(&'static str, usize)> {
    let found = one(&[&[("compose.yaml", compose), ("conf/a.hcl", RAFT)], files].concat()).findings;
    let certain = found.iter().filter(|finding| finding.guesses.is_empty());
    certain.map(|finding| (finding.code.name(), finding.locations()[0].line)).collect()
}

#[test]
fn a_file_that_the_entrypoint_names_too_is_read_twice() {
    let twice = THREE.replace("command: server", "command: server -config=/vault/config/a.hcl");
    assert_eq!(codes(&twice, &[]), [("read-twice", 3)]);
    let openbao =
        twice.replace("hashicorp/vault", "openbao/openbao").replace("/vault/config", "/openbao/config");
    assert_eq!(codes(&openbao.replace("/a.hcl", ""), &[]), [("read-twice", 3)]);
    for sound in [
        openbao,
        twice.replace("command: server", "command: vault server"),
        twice.replace("restart: always", "entrypoint: vault"),
        twice.replace("/vault/config", "/etc/vault"),
        twice.replace("hashicorp/", "bitnami/"),
    ] {
        assert_eq!(codes(&sound, &[]), [], "{sound}");
    }
}

#[test]
fn a_new_volume_outside_the_folders_of_the_image_belongs_to_root() {
    let compose = "services:\n  a:\n    image: hashicorp/vault:1.21.4\n    command: server\n    \
                   volumes: ['./conf:/vault/config', 'data:/vault/data']\nvolumes:\n  data:\n";
    let moved = RAFT.replace("/vault/file", "/vault/data");
    let config = ("conf/a.hcl", &*moved);
    assert_eq!(codes(compose, &[config]), [("volume-not-writable", 5)]);
    assert_eq!(codes(&compose.replace("/vault/data", "/vault/file"), &[]), []);
    assert_eq!(codes(compose, &[config, ("setup.sh", "docker compose run a chown vault /vault/data")]), []);
    for (old, new) in [
        ("'data:", "'./data:"),
        ("  data:\n", "  data: { external: true }\n"),
        ("command: server", "entrypoint: vault server -config=/vault/config"),
        ("services:\n", "services:\n  prepare: { image: busybox, volumes: ['data:/d'] }\n"),
        ("hashicorp/", "bitnami/"),
    ] {
        assert_eq!(codes(&compose.replace(old, new), &[config]), [], "{new}");
    }
}

#[test]
fn an_image_without_a_version_still_shows_its_edition() {
    let compose = THREE.replace("vault:${TAG:-1.20.0}", "vault-enterprise:latest");
    assert!(one(&[("compose.yaml", &compose), ("conf/a.hcl", RAFT)]).facts.is_enterprise());
}
