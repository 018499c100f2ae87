//! Folders whose upgrade does harm, beside sound ones.

use super::*;
use std::path::Path;
use vaultquake_core::options::LikeOptions;
use vaultquake_inspect::twin::TwinFlags;
use vaultquake_model::rehearsal::platform::{Applier, HelmRelease};

type Folder<'f> = &'f [(&'f str, &'f str)];

const CONFIG: &str = r#"disable_mlock = true
cluster_addr = "http://safe:8201"
api_addr = "http://safe:8200"
listener "tcp" {
  address = "0.0.0.0:8200"
  tls_disable = true
}
storage "raft" { path = "/vault/file" }
"#;
const COMPOSE: &str = "services:
  agent: { image: 'hashicorp/vault:1.21.4', command: agent }
  safe:
    image: hashicorp/vault:1.21.4
    command: server
    cap_add: [IPC_LOCK]
    volumes: ['./safe.hcl:/vault/config/safe.hcl', 'data:/vault/file']
";
const HELMFILE: &str = "repositories: [{ name: hashicorp, url: 'https://helm.releases.hashicorp.com' }]
releases:
  - { name: secrets, namespace: platform, chart: hashicorp/vault, version: 0.32.0, values: [values.yaml] }
";
const VALUES: &str = "server:
  image: { tag: 1.21.4 }
  ha: { enabled: true, raft: { enabled: true, setNodeId: true } }
";
const APPLICATION: &str = "apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: { name: secrets, namespace: argocd }
spec:
  destination: { namespace: platform, name: in-cluster }
  syncPolicy: { automated: { selfHeal: true } }
  source:
    repoURL: https://helm.releases.hashicorp.com
    chart: vault
    targetRevision: 0.32.0
    helm:
      valuesObject:
        server: { image: { tag: 1.21.4 }, ha: { enabled: true, raft: { enabled: true } } }
";
const GROUP: &str = r#"variable "release" { default = "1.21.4" }
resource "aws_launch_template" "safe" {
  user_data = base64encode(templatefile("boot.sh", { release = var.release }))
}
resource "aws_autoscaling_group" "safe" {
  name = "safe"
  min_size = 3
  max_size = 3
  launch_template { id = aws_launch_template.safe.id }
}
"#;

fn read(folder: &Path, files: Folder) -> Sources {
    std::fs::create_dir_all(folder).unwrap();
    for (name, text) in files {
        std::fs::write(folder.join(name), text).unwrap();
    }
    let like = LikeOptions { like: vec![folder.to_owned()], ..LikeOptions::default() };
    Sources::read(TwinFlags { like, ..TwinFlags::default() }).unwrap_or_else(|error| panic!("{}", error.why))
}

/// The names of the obstacles.
fn review(files: Folder, next: Option<Folder>, to: &str) -> String {
    let folder = tempfile::tempdir().unwrap();
    let today = read(&folder.path().join("infra"), files);
    let next = next.map(|files| read(&folder.path().join("next"), files));
    let [from, to] = ["vault@1.21.4", to].map(|spec| {
        let (product, version) = spec.split_once('@').unwrap();
        Server { product: product.into(), version: version.into() }
    });
    let files = Files { today: &today, next: next.as_ref(), from: &from, to: &to, hides_names: false };
    let FileReview { obstacles, predictions, .. } = files.review().unwrap();
    let all = predictions.into_iter().map(|(obstacle, _)| obstacle).chain(obstacles);
    all.map(|(name, _)| name).collect::<Vec<_>>().join(", ")
}

fn boot_script() -> String {
    let config = CONFIG.replace("safe:", "$(hostname -i):");
    format!(
        "#!/bin/sh\napt-get install -y vault=${{release}}-1\ncat > /etc/vault.d/vault.hcl <<END\n{config}END\nsystemctl enable --now vault\n"
    )
}

#[test]
fn compose_is_judged_with_the_new_image() {
    let edited = |old: &str, new: &str, to: &str| {
        review(
            &[("compose.yaml", &COMPOSE.replace(old, new)), ("safe.hcl", &CONFIG.replace(old, new))],
            None,
            to,
        )
    };
    assert_eq!(edited("", "", "vault@2.0.1"), "");
    assert_eq!(edited(", 'data:/vault/file'", "", "vault@2.0.1"), "risk no-volume");
    assert_eq!(edited("cap_add: [IPC_LOCK]", "", "vault@2.0.1"), "risk image-needs-capability");
    assert_eq!(edited("cap_add: [IPC_LOCK]", "", "vault@2.0.2"), "");
    for (to, expected) in
        [("2.0.1", ""), ("2.0.3", "risk mlock-denied"), ("1.21.6", ""), ("1.21.7", "risk mlock-denied")]
    {
        assert_eq!(edited("mlock = true", "mlock = false", &format!("vault@{to}")), expected, "{to}");
    }
    assert_eq!(edited("", "", "openbao@2.7.2"), "files of the move");
    assert_eq!(edited("cap_add:", "deploy: { mode: replicated }\n    cap_add:", "vault@2.0.1"), "platform");
}

#[test]
fn the_chart_is_judged_with_the_new_image() {
    let with = |more: &str, to: &str| {
        review(&[("helmfile.yaml", HELMFILE), ("values.yaml", &format!("{VALUES}  {more}\n"))], None, to)
    };
    let capability = "statefulSet: { securityContext: { container: { capabilities: { add: [IPC_LOCK] } } } }";
    assert_eq!(with("", "vault@2.0.1"), "risk image-needs-capability");
    assert_eq!(with(capability, "vault@2.0.1"), "");
    assert_eq!(with("", "vault@2.0.2"), "");
    assert_eq!(with("updateStrategyType: RollingUpdate", "vault@2.0.2"), "risk rolling-update");
    assert_eq!(
        with("persistentVolumeClaimRetentionPolicy: { whenScaled: Delete }", "vault@2.0.2"),
        "whenScaled"
    );
    assert_eq!(with("", "openbao@2.7.2"), "files of the move");
}

#[test]
fn the_next_files_are_judged_in_place_of_todays() {
    let to = |values: &str, to: &str| {
        let today = [("helmfile.yaml", HELMFILE), ("values.yaml", VALUES)];
        review(&today, Some(&[("helmfile.yaml", HELMFILE), ("values.yaml", values)]), to)
    };
    assert_eq!(to(&format!("{VALUES}  dataStorage: {{ size: 10Gi }}\n"), "vault@2.0.2"), "");
    assert_eq!(
        to(&format!("{VALUES}  dataStorage: {{ size: 50Gi }}\n"), "vault@2.0.2"),
        "risk rollout-fails"
    );
    let moved = VALUES.replace("tag: 1.21.4", "repository: openbao/openbao, tag: 2.7.2");
    assert_eq!(to(&moved, "openbao@2.7.2"), "labels");
    let labelled =
        "  extraLabels: { vault-active: 'true' }\n  service: { publishNotReadyAddresses: false }\n";
    assert_eq!(to(&(moved + labelled), "openbao@2.7.2"), "");
}

#[test]
fn a_group_that_refreshes_itself_bars_go() {
    let judged =
        |group: &str| review(&[("main.tf", group), ("boot.sh", &boot_script())], None, "vault@2.0.1");
    assert_eq!(judged(GROUP), "");
    let refreshing = GROUP.replace("min_size", "instance_refresh { strategy = \"Rolling\" }\n  min_size");
    assert_eq!(judged(&refreshing), "risk replaced-nodes-vote");
}

#[test]
fn a_group_may_replace_sealed_nodes_only_if_the_steps_suspend_that() {
    let checked =
        "health_check_type = \"ELB\"\n  target_group_arns = [aws_lb_target_group.safe.arn]\n  min_size";
    let group = GROUP.replace("min_size", checked)
        + r#"resource "aws_lb_target_group" "safe" {
  port = 8200
  health_check { path = "/v1/sys/health?standbyok=true" }
}"#;
    let judged = |method: &str| {
        let facts = format!("kind: deployment\nupgrade_by: {method}\n");
        let files = [("main.tf", &*group), ("boot.sh", &boot_script()), ("vaultquake.yaml", &facts)];
        review(&files, None, "vault@2.0.1")
    };
    assert_eq!(judged("replacement"), "");
    assert_eq!(judged("in-place"), "risk group-replaces-sealed, platform");
}

#[test]
fn a_group_that_is_named_after_the_version_bars_go() {
    let group = GROUP.replace("name = \"safe\"", "name = \"safe-${replace(var.release, \".\", \"-\")}\"");
    assert_eq!(
        review(&[("main.tf", &group), ("boot.sh", &boot_script())], None, "vault@2.0.1"),
        "risk rollout-fails"
    );
}

#[test]
fn what_breaks_only_a_restart_bars_go() {
    let with_unit = |line: &str| {
        let unit = format!("[Service]\n{line}\nExecStart=/usr/bin/vault server -config=/etc/vault.d\n");
        review(&[("vault.hcl", CONFIG), ("vault.service", &unit)], None, "vault@2.0.1")
    };
    assert_eq!(with_unit("ExecStartPre=/bin/cp /etc/peers /vault/file/raft/peers.json"), "peers.json");
    assert_eq!(with_unit("# ExecStartPre=/bin/cp /etc/peers /vault/file/raft/peers.json"), "");

    let by_address = VALUES.replace("ha: {", "ha: { clusterAddr: 'https://$(POD_IP):8201',");
    assert_eq!(review(&[("values.yaml", &by_address)], None, "vault@2.0.2"), "cluster_addr");
}

#[test]
fn a_start_command_of_the_team_is_left_to_the_copy() {
    let start = COMPOSE.replace("command: server", "entrypoint: vault server -config=/vault/config");
    assert_eq!(review(&[("compose.yaml", &start), ("safe.hcl", CONFIG)], None, "vault@2.0.1"), "");
}

#[test]
fn what_the_new_version_refuses_in_a_configuration_bars_go() {
    let with =
        |old: &str, new: &str| review(&[("vault.hcl", &CONFIG.replace(old, new))], None, "vault@2.0.1");
    assert_eq!(with("disable_mlock = true", ""), "risk mlock-unset");
    let joins = "\"/vault/file\"\nretry_join { leader_api_addr = \"http://other:8200\" }\n}";
    let on_loopback = CONFIG.replace("safe:8201", "127.0.0.1:8201").replace("\"/vault/file\" }", joins);
    assert_eq!(review(&[("vault.hcl", &on_loopback)], None, "vault@2.0.1"), "risk bad-address");
}

#[test]
fn every_container_that_runs_the_new_image_needs_its_capability() {
    let values = |container: &str| {
        let server = "statefulSet: { securityContext: { container: { capabilities: { add: [IPC_LOCK] } } } }";
        let values = format!("{VALUES}  {server}\n  extraInitContainers: [{{ name: check, {container} }}]\n");
        review(&[("values.yaml", &values)], None, "vault@2.0.1")
    };
    assert_eq!(
        values("image: 'hashicorp/vault:1.21.4', command: [vault, version]"),
        "risk image-needs-capability"
    );
    assert_eq!(values("image: 'hashicorp/vault:1.21.4', command: [cp, a, b]"), "");
}

#[test]
fn a_sidecar_is_known_by_the_network_that_it_shares() {
    let folder = tempfile::tempdir().unwrap();
    let compose = format!("{COMPOSE}  edge: {{ image: envoy, network_mode: 'service:safe' }}\n");
    let platform = read(folder.path(), &[("compose.yaml", &compose), ("safe.hcl", CONFIG)]).platform();
    assert!(matches!(platform, Platform::Compose(project) if project.sidecars["edge"] == "safe"));
}

#[test]
fn a_cluster_that_is_its_own_seal_has_no_way_back() {
    let sealed_by = |host: &str| {
        let seal = format!(
            "seal \"transit\" {{\naddress = \"http://{host}:8200\"\nkey_name = \"k\"\nmount_path = \"t/\"\n}}\n"
        );
        review(&[("vault.hcl", &format!("{CONFIG}{seal}"))], None, "vault@2.0.1")
    };
    assert_eq!([sealed_by("safe"), sealed_by("other")], ["address of the seal", ""]);
}

#[test]
fn an_engine_that_the_new_version_lacks_needs_a_snapshot() {
    let files = [("vault.hcl", CONFIG), ("setup.sh", "#!/bin/sh\nvault auth enable -path=staff ldap\n")];
    let found = ["openbao@2.7.2", "openbao@2.6.2", "vault@2.0.1"].map(|to| review(&files, None, to));
    assert_eq!(found, ["missing engine", "", ""]);
}

#[test]
fn a_store_that_initialises_itself_has_no_way_back() {
    let config = format!("{CONFIG}initialize \"setup\" {{}}\n").replace("disable_mlock = true", "");
    assert!(review(&[("server.hcl", &config)], None, "openbao@2.7.2").contains("initialize"));
}

#[test]
fn the_platform_has_the_names_of_the_files_and_only_the_lines_of_the_server() {
    let folder = tempfile::tempdir().unwrap();
    let found = |name: &str, files: Folder| {
        let sources = read(&folder.path().join(name), files);
        let lines = sources.version_lines().unwrap().lines;
        let lines =
            lines.iter().map(|(file, line)| format!("{}:{line}", file.file_name().unwrap().display()));
        (sources.platform(), lines.collect::<Vec<_>>().join(" "))
    };
    let (platform, lines) = found("compose", &[("compose.yaml", COMPOSE), ("safe.hcl", CONFIG)]);
    assert!(matches!(platform, Platform::Compose(project) if project.services == ["safe"]));
    assert_eq!(lines, "compose.yaml:4");

    let (Platform::Kubernetes(set), lines) =
        found("helm", &[("helmfile.yaml", HELMFILE), ("values.yaml", VALUES)])
    else {
        panic!("no StatefulSet")
    };
    assert_eq!(
        [set.name.unwrap(), set.namespace.unwrap(), lines],
        ["secrets-vault", "platform", "values.yaml:2"]
    );
    assert!(
        matches!(set.applier, Applier::Helm(HelmRelease { name: Some(name), chart: Some(_), .. }) if name == "secrets")
    );

    let (platform, _) = found("loose", &[("values.yaml", VALUES)]);
    assert!(matches!(platform, Platform::Kubernetes(set) if set.name.is_none()), "its name is only assumed");

    let (platform, _) = found("argo", &[("application.yaml", APPLICATION)]);
    assert!(
        matches!(platform, Platform::Kubernetes(set) if matches!(set.applier, Applier::ArgoCd { syncs_itself: true, .. }))
    );

    let (Platform::ScalingGroup(group), lines) =
        found("group", &[("main.tf", GROUP), ("boot.sh", &boot_script())])
    else {
        panic!("no group")
    };
    assert_eq!(
        [group.name.unwrap(), group.template.unwrap(), lines],
        ["safe", "aws_launch_template.safe", "main.tf:1"]
    );
}
