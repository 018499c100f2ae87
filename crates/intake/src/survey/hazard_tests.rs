//! A sound deployment on a cloud and one on Kubernetes, and the finding that each single edit adds.

use crate::{Deployment, Safeguard};
use std::collections::BTreeSet;

const CLOUD: [(&str, &str); 4] = [
    ("policies/save.hcl", r#"path "sys/storage/raft/snapshot" { capabilities = ["read"] }"#),
    (
        "main.tf",
        r#"
resource "aws_launch_template" "vault" {
  instance_type = "m6i.large"
  user_data     = file("boot.sh")
  block_device_mappings {
    ebs { volume_type = "gp3" }
  }
}
resource "aws_autoscaling_group" "vault" {
  min_size = 3
  launch_template { id = aws_launch_template.vault.id }
  instance_refresh {
    preferences { min_healthy_percentage = 90 }
  }
}
resource "aws_nat_gateway" "out" { count = 3 }
resource "aws_kms_key" "unseal" {
  multi_region = true
  lifecycle { prevent_destroy = true }
}
resource "aws_s3_bucket" "a" { bucket = "kept" }
resource "aws_s3_bucket_lifecycle_configuration" "a" {
  bucket = aws_s3_bucket.a.id
  rule {
    expiration { days = 30 }
  }
}
resource "aws_cloudwatch_metric_alarm" "a" { metric_name = "SnapshotAge" }
"#,
    ),
    (
        "boot.sh",
        r#"#!/bin/bash
apt-get install -y vault=1.21.4-1
cat > /etc/vault.d/vault.hcl <<END
storage "raft" { path = "/opt/vault/data" }
listener "tcp" { address = "0.0.0.0:8200", tls_disable = true }
seal "awskms" { kms_key_id = "alias/a" }
END
cat > /etc/cron.hourly/save <<'END'
#!/bin/bash
set -euo pipefail
VAULT_TOKEN=$(cat /etc/token)
export VAULT_TOKEN
vault token renew
file=/srv/$(date +%s).snap
vault operator raft snapshot save $file
aws s3 cp $file s3://kept/
END
systemctl enable --now vault
"#,
    ),
    (
        "setup.sh",
        r#"#!/bin/bash
vault operator init -recovery-shares=5
for file in policies/*.hcl; do vault policy write "$(basename "$file" .hcl)" "$file"; done
vault token create -policy=save -period=24h
vault write pki/roles/web allowed_domains=example.com ttl=1h no_store=true
vault write auth/kubernetes/config token_reviewer_jwt=$(kubectl get secret reviewer)
"#,
    ),
];

const KUBERNETES: [(&str, &str); 3] = [
    ("main.tf", r#"resource "google_container_node_pool" "vault" { node_locations = ["a", "b", "c"] }"#),
    (
        "values.yaml",
        "server:
  image: { repository: hashicorp/vault, tag: 1.21.4 }
  ha: { enabled: true, replicas: 3, raft: { enabled: true } }
  nodeSelector: { karpenter.sh/capacity-type: on-demand }
  dataStorage: { storageClass: fast }
  volumes: [{ name: tls, secret: { secretName: tls } }]
",
    ),
    (
        "objects.yaml",
        "apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: fast }
provisioner: ebs.csi.aws.com
reclaimPolicy: Retain
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: a }
spec: { secretName: tls, issuerRef: { name: ca } }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: { name: ca }
spec: { vault: { server: 'http://other:8200' } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop }
spec:
  template:
    metadata:
      annotations: { vault.hashicorp.com/agent-pre-populate-only: 'true', a/agent-inject-secret-a: kv/shop }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: save }
spec:
  schedule: '0 * * * *'
  concurrencyPolicy: Replace
  jobTemplate:
    spec:
      template:
        spec:
          volumes: [{ name: a, persistentVolumeClaim: { claimName: a } }]
          containers:
            - name: a
              env: [{ name: VAULT_ADDR, value: 'http://vault-active:8200' }]
              volumeMounts: [{ name: a, mountPath: /a }]
              command: [sh, -c, 'vault operator raft snapshot save /a/$(date +%s); aws s3 sync /a s3://a']
",
    ),
];

fn read(files: &[(&str, &str)], old: &str, new: &str) -> Deployment {
    let folder = tempfile::tempdir().unwrap();
    std::fs::create_dir(folder.path().join("policies")).unwrap();
    for (name, text) in files {
        std::fs::write(folder.path().join(name), text.replace(old, new)).unwrap();
    }
    crate::survey_with(&[folder.path().to_owned()], &[], None).unwrap().deployments.remove(0)
}

fn codes(deployment: &Deployment) -> BTreeSet<&'static str> {
    deployment.findings.iter().map(|finding| finding.code.name()).collect()
}

/// Each edit is the old text, the new one, and the code that it adds.
fn assert_adds(files: &[(&str, &str)], edits: &[[&str; 3]]) {
    let sound = codes(&read(files, "", ""));
    let added = |old, new| Vec::from_iter(&codes(&read(files, old, new)) - &sound).join(" ");
    let results = edits.iter().map(|[old, new, code]| (old, code, added(old, new)));
    let wrong = Vec::from_iter(results.filter(|(_, code, added)| added != *code));
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_backup_token_of_unknown_kind_raises_no_alarm() {
    let unrenewed = CLOUD.map(|(name, text)| (name, text.replace("vault token renew", "")));
    let files = unrenewed.each_ref().map(|(name, text)| (*name, text.as_str()));
    let alarms = |options| codes(&read(&files, "-period=24h", options)).contains("backup-loses-access");
    assert_eq!(["-period=24h", "-role=backup"].map(alarms), [true, false]);
}

#[test]
fn each_weakness_on_a_cloud_adds_its_finding() {
    assert_adds(
        &CLOUD,
        &[
            ["m6i.large", "t3.small", "burstable-machines"],
            ["instance_type =", "spot_price =", "preemptible-machines"],
            ["gp3", "st1", "unsuitable-disk"],
            ["= 90", "= 30", "nodes-go-together"],
            ["= 90", "= 50", ""],
            ["count = 3", "count = 1", "single-gateway"],
            ["prevent_destroy = true", "", "key-unprotected"],
            ["multi_region = true", "", "key-in-one-region"],
            ["{ bucket = \"kept\" }", "{\nbucket = \"kept\"\nforce_destroy = true\n}", "backup-deletable"],
            ["{ bucket = \"kept\" }", "{\nbucket = \"other\"\nforce_destroy = true\n}", ""],
            ["days = 30", "days = 1", "backup-kept-briefly"],
            ["SnapshotAge", "Load", "backup-unwatched"],
            ["=1.21.4-1", "", "version-not-pinned"],
            ["export VAULT_TOKEN", "", "backup-loses-access"],
            ["euo pipefail\nVAULT_TOKEN=$(cat /etc/token)\nexport", "a\nVAULT_TOKEN=a\necho", ""],
            ["aws s3 cp", "echo", "backup-on-store-disk"],
            ["s3://kept/", "s3://kept/latest.snap", "backup-overwritten"],
            ["aws s3 cp", "vault write transit/encrypt/a; aws s3 cp", "backup-needs-cluster"],
            ["-recovery-shares=5", "-recovery-shares=3", "no-spare-share"],
            ["-recovery-shares=5", "> /opt/vault/init.json", "no-spare-share"],
            ["-period=24h", "", "backup-loses-access"],
            ["vault token renew", "", "backup-loses-access"],
            [
                "{ metric_name = \"SnapshotAge\" }",
                "{\nmetric_name = \"Snapshots\"\ncomparison_operator = \"Less\"\n}",
                "backup-unwatched",
            ],
            [
                "vault operator raft snapshot save",
                "curl -s http://a/v1/sys/storage/raft/snapshot -o",
                "backup-unchecked",
            ],
            ["vault operator raft snapshot save", "curl -sf http://a/v1/sys/storage/raft/snapshot -o", ""],
            ["ttl=1h", "generate_lease=true", "leases-grow"],
            ["allowed_domains=example.com", "max_versions=1", "secrets-unrecoverable"],
            ["allowed_domains=example.com", "max_versions=10", ""],
            ["aws s3 cp $file s3://kept/", "cp $file /mnt/nas/", ""],
            ["cp $file s3://kept/", "sync /srv s3://kept/example.com", ""],
            ["-recovery-shares=5", "-recovery-shares=3; vault operator raft snapshot restore a", ""],
            ["ttl=1h", "delete_version_after=720h", "secrets-expire"],
            ["ttl=1h", "delete_version_after=0s", ""],
            ["no_store=true", "", "certificates-pile-up"],
            ["get secret", "create token", "reviewer-token-expires"],
        ],
    );
}

#[test]
fn each_weakness_on_kubernetes_adds_its_finding() {
    assert_adds(
        &KUBERNETES,
        &[
            ["on-demand", "spot", "preemptible-machines"],
            ["1.21.4", "latest", "version-not-pinned"],
            ["ebs.csi", "efs.csi", "unsuitable-disk"],
            [", \"c\"", "", "zone-holds-majority"],
            [
                "  ha:",
                "  persistentVolumeClaimRetentionPolicy: { whenScaled: Delete }\n  ha:",
                "volumes-deleted",
            ],
            ["aws s3 sync", "ship", ""],
            ["Retain", "Delete", "volumes-deleted"],
            ["//other", "//vault", "needs-itself"],
            ["//other", "//vault.example.com", ""],
            ["kv/shop", "database/creds/shop", "lease-not-renewed"],
            ["Replace", "Forbid", "backup-can-hang"],
            ["aws s3 sync", "echo", "backup-on-store-disk"],
            ["s3://a", "s3://a --endpoint-url http://minio.a.svc", "backup-on-store-disk"],
        ],
    );
}

#[test]
fn a_name_or_an_untested_alert_confirms_no_safeguard_and_the_sheet_overrides_the_files() {
    let sound = read(&CLOUD, "", "");
    let holding =
        Safeguard::ALL.into_iter().filter(|own| sound.facts.safeguards.get(*own).known() == Some(&true));
    assert_eq!(
        Vec::from_iter(holding),
        [Safeguard::BackupOffNodes, Safeguard::BackupOpens, Safeguard::KeyOffNodes]
    );
    for upload in ["aws s3 cp /var/log/a", "aws --endpoint-url http://minio s3 cp $file", "rclone copy $file"]
    {
        assert!(
            !read(&CLOUD, "aws s3 cp $file", upload)
                .facts
                .safeguards
                .get(Safeguard::BackupOffNodes)
                .is_known()
        );
    }
    let sheet = ("vaultquake.yaml", "safeguards: { backup_off_region: true, key_off_nodes: false }");
    let stated = codes(&read(&[&CLOUD[..], &[sheet]].concat(), "", ""));
    assert_eq!(&stated ^ &codes(&sound), ["backup-in-one-region", "key-on-nodes"].into());
}

#[test]
fn an_agent_that_ends_and_alerts_without_a_receiver_are_findings() {
    let files = [
        ("vaultquake.yaml", "storage: raft"),
        ("a.hcl", "auto_auth {}\nexit_after_auth = false\ntemplate { source = \"a\" }"),
        (
            "a.service",
            "[Service]\nRestart=on-failure\nExecStart=/bin/vault agent \
             -config=/a.hcl\n[Install]\nWantedBy=a.target",
        ),
        ("rules.yml", "groups:\n- name: a\n  rules: [{ alert: VaultDown, expr: up == 0 }]"),
        (
            "prometheus.yml",
            "alerting: { alertmanagers: [a] }\nrule_files: [rules.yml]\nscrape_configs:\n\
             - { job_name: vault, static_configs: [{ targets: ['a:8200'] }] }",
        ),
    ];
    assert_adds(&files, &[["= false", "= true", "client-exits"], ["alerting:", "#", "file-does-not-work"]]);
}

#[test]
fn a_new_image_replaces_all_machines_unless_it_is_ignored() {
    let machines = r#"data "aws_ami" "new" { most_recent = true }
resource "aws_instance" "vault" {
  count             = 5
  ami               = data.aws_ami.new.id
  user_data         = file("boot.sh")
  availability_zone = ["a", "b", "c", "a", "b"][count.index]
  lifecycle { ignore_changes = [ami] }
}"#;
    let edits = [["[ami]", "[tags]", "nodes-go-together"], ["\"b\"]", "\"a\"]", "zone-holds-majority"]];
    assert_adds(&[("main.tf", machines), CLOUD[2]], &edits);
}

#[test]
fn two_timers_with_the_same_text_are_both_followed() {
    let units = "for job in save tls; do
printf '[Service]\\nExecStart=/bin/%s' $job > /etc/systemd/system/$job.service
printf '[Timer]\\nOnCalendar=daily' > /etc/systemd/system/$job.timer
done
cat > /bin/save";
    assert!(read(&CLOUD, "cat > /etc/cron.hourly/save", units).facts.backup.value().is_some());
}
