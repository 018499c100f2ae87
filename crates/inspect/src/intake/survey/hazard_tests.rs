//! Further edits of the fixtures' bases, and the finding that each adds.

use super::fixtures::Files;
use crate::intake::Safeguard;
use std::collections::BTreeSet;

/// The code of a question ends with a question mark.
fn codes(files: &Files) -> BTreeSet<String> {
    let findings = files.read().findings.into_iter();
    findings
        .map(|finding| finding.code.name().to_owned() + if finding.guesses.is_empty() { "" } else { "?" })
        .collect()
}

/// Each edit is the old text, the new one, and the code that it adds.
fn assert_adds(files: &Files, edits: &[[&str; 3]]) {
    let sound = codes(files);
    let added =
        |old, new| (&codes(&files.edited(old, new)) - &sound).into_iter().collect::<Vec<_>>().join(" ");
    let results = edits.iter().map(|[old, new, code]| (old, code, added(old, new)));
    let wrong: Vec<_> = results.filter(|(_, code, added)| added != *code).collect();
    assert!(wrong.is_empty(), "{wrong:?}");
}

#[test]
fn a_backup_token_of_unknown_kind_raises_no_alarm() {
    let files = Files::of("cloud").edited("vault token renew", "").edited("-period=24h", "-role=backup");
    assert!(!codes(&files).contains("backup-loses-access"));
}

#[test]
fn each_weakness_on_a_cloud_adds_its_finding() {
    let upload = "aws s3 cp $file s3://kept/raft/";
    assert_adds(
        &Files::of("cloud"),
        &[
            ["instance_type =", "spot_price =", "preemptible-machines"],
            ["= 90", "= 50", ""],
            ["days = 30", "days = 1", "backup-kept-briefly"],
            ["prefix = \"scratch/\"", "object_size_greater_than = 9", "backup-kept-briefly?"],
            ["kept/raft/", "kept/$(cat /etc/name)", "backup-kept-briefly?"],
            ["\"scratch/\"", "\"raft/1\"", "backup-kept-briefly?"],
            ["export VAULT_TOKEN", "", "backup-loses-access"],
            ["euo pipefail\nVAULT_TOKEN=$(cat /etc/token)\nexport", "a\nVAULT_TOKEN=a\necho", ""],
            ["-recovery-shares=5", "> /opt/vault/init.json", "no-spare-share"],
            ["-period=24h", "", "backup-loses-access"],
            ["-period=24h", "-period=24h; vault token revoke -self", "backup-loses-access"],
            [
                "{ metric_name = \"SnapshotAge\" }",
                "{\nmetric_name = \"Snapshots\"\ncomparison_operator = \"Less\"\n}",
                "backup-unwatched?",
            ],
            ["vault operator raft snapshot save", "curl -sf http://a/v1/sys/storage/raft/snapshot -o", ""],
            [upload, "cp $file /mnt/nas/", ""],
            [upload, "# We do not use NFS.", "backup-on-store-disk"],
            [&format!("{upload}\nEND"), "END\nmount -t nfs nas:/ /srv", ""],
            [upload, "aws s3 sync /srv s3://kept/example.com", ""],
            ["-recovery-shares=5", "-recovery-shares=3; vault operator raft snapshot restore a", ""],
            ["ttl=1h", "delete_version_after=0s", ""],
        ],
    );
}

#[test]
fn the_type_of_a_resource_can_suggest_a_remote_mount_but_its_name_cannot() {
    let on_node = Files::of("cloud").edited("aws s3 cp $file s3://kept/raft/", "");
    for (terraform, code) in [
        (r#"resource "aws_vpc" "nfs" {}"#, "backup-on-store-disk"),
        (r#"data "aws_vpc" "old-nfs" {}"#, "backup-on-store-disk"),
        (r#"locals { ids = [aws_vpc.nfs.id, data.aws_vpc.efs.id] }"#, "backup-on-store-disk"),
        (r#"resource "aws_efs_file_system" "shared" {}"#, "backup-on-store-disk?"),
        (r#"locals { share = var.shared_storage.nfs }"#, "backup-on-store-disk?"),
        (
            r#"locals { mount = "mount -t nfs ${aws_instance.nas.private_ip}:/ ${var.at}" }"#,
            "backup-on-store-disk?",
        ),
    ] {
        let found = codes(&on_node.clone().with("more.tf", terraform));
        assert!(found.contains(code), "{terraform}: {found:?}");
    }
}

#[test]
fn a_bucket_or_a_key_that_only_its_name_suggests_gives_a_question() {
    let cloud = Files::of("cloud");
    let deletable = |code| [["force_destroy = false", "force_destroy = true", code]];
    assert_adds(&cloud.edited("\"kept\"", "\"dumps\""), &deletable(""));
    assert_adds(
        &cloud.edited("\"kept\"", "\"dumps\"").edited("//kept", "//$(cat /etc/a)"),
        &deletable("backup-deletable?"),
    );
    let unprotected = |code| [["prevent_destroy = true", "", code]];
    let by_alias = cloud.edited("${key}", "alias/main");
    assert_adds(&by_alias, &unprotected("key-unprotected?"));
    for (name, code) in [("main", "key-unprotected"), ("invoices", "")] {
        let alias = format!(
            "resource \"aws_kms_alias\" \"a\" {{\nname = \"alias/{name}\"\ntarget_key_id = aws_kms_key.unseal.id\n}}"
        );
        assert_adds(&by_alias.clone().with("alias.tf", &alias), &unprotected(code));
    }
}

#[test]
fn a_plan_or_a_policy_for_other_resources_hides_no_risk() {
    let with = |kind, body: &str| {
        Files::of("cloud").with("more.tf", &format!("resource \"{kind}\" \"a\" {{\n{body}\n}}"))
    };
    for (selection, code) in [
        ("resources = [\"arn:aws:ec2:*:*:volume/*\"]", "backup-deletable"),
        ("resources = [\"*\"]", "backup-deletable?"),
        ("selection_tag { key = \"daily\" }", "backup-deletable?"),
    ] {
        assert_adds(
            &with("aws_backup_selection", selection),
            &[["force_destroy = false", "force_destroy = true", code]],
        );
    }
    for (key, code) in [("aws_kms_key.unseal.id", ""), ("\"other\"", "key-unprotected?")] {
        let policy = format!("key_id = {key}\npolicy = \"Deny kms:ScheduleKeyDeletion\"");
        assert_adds(&with("aws_kms_key_policy", &policy), &[["prevent_destroy = true", "", code]]);
    }
}

#[test]
fn a_job_that_may_not_start_is_a_guess() {
    let is_read = |files: Files| files.read().facts.backup.is_known();
    let cloud = Files::of("cloud");
    assert!(
        !is_read(cloud.edited("chmod +x", "ls"))
            && !is_read(cloud.edited("bash\nset", "sh\nset"))
            && !is_read(cloud.edited("bash\nset", "sh\nset").with("shop.yaml", "image: shop"))
            && is_read(cloud)
    );
    let script = "#!/bin/bash\nvault operator raft snapshot save /mnt/$(date +%s)\n";
    let job = |line: &str, script: &str| {
        is_read(Files::of("hosts").with("cron.d/backup", line).with("save.sh", script))
    };
    assert!(job("@daily root /opt/save.sh\n", script));
    assert!(!job("@daily root /opt/save.sh\n", &script.replace('\n', "\r\n")));
    assert!(!job("@daily root source /etc/a && /opt/save.sh\n", script));
    assert!(!job("@daily root /opt/save.sh\n0 25 * * * root true\n", script));
}

#[test]
fn what_depends_on_more_than_the_files_is_a_question() {
    let hosts = Files::of("hosts");
    let twice = |code| [["disable_mlock = true", "disable_mlock = true\ndisable_mlock = true", code]];
    assert_adds(&hosts, &twice("set-twice"));
    assert_adds(&hosts.edited("server: vault@1.21.4", ""), &twice("set-twice?"));
    assert_adds(
        &hosts.edited("vault token revoke -self", ""),
        &[[" -orphan", "", "seal-token-expires?"], ["VAULT_TOKEN", "OTHER", "seal-without-token?"]],
    );
}

#[test]
fn the_spare_nodes_of_redundancy_zones_do_not_vote() {
    let six =
        Files::of("hosts").edited("nodes: 3", "nodes: 6").edited("node_id", "autopilot_redundancy_zone");
    assert!(codes(&six).contains("even-voters"));
    assert!(!codes(&six.edited("1.21.4", "1.21.4+ent")).contains("even-voters"));
}

#[test]
fn each_weakness_on_kubernetes_adds_its_finding() {
    assert_adds(
        &Files::of("kubernetes"),
        &[
            ["1.21.4", "latest", "version-not-pinned"],
            ["ebs.csi", "efs.csi", "unsuitable-disk"],
            [", \"c\"", "", "zone-holds-majority?"],
            [
                "  ha:",
                "  persistentVolumeClaimRetentionPolicy: { whenScaled: Delete }\n  ha:",
                "volumes-deleted",
            ],
            ["aws s3 sync", "ship", ""],
            ["//other", "//vault.example.com", ""],
            ["aws s3 sync", "echo", "backup-on-store-disk"],
            ["s3://a", "s3://a --endpoint-url http://minio.a.svc", "backup-on-store-disk"],
        ],
    );
}

#[test]
fn a_name_or_an_untested_alert_confirms_no_safeguard_and_the_sheet_overrides_the_files() {
    let cloud = Files::of("cloud").edited("region = \"eu-north-1\"", "");
    let safeguards = cloud.read().facts.safeguards;
    let holding =
        Safeguard::ALL.into_iter().filter(|safeguard| safeguards.get(*safeguard).known() == Some(&true));
    assert_eq!(
        holding.collect::<Vec<_>>(),
        [Safeguard::BackupOffNodes, Safeguard::BackupOpens, Safeguard::KeyOffNodes]
    );
    for upload in ["aws s3 cp /var/log/a", "aws --endpoint-url http://minio s3 cp $file", "rclone copy $file"]
    {
        let facts = cloud.edited("aws s3 cp $file", upload).read().facts;
        assert!(!facts.safeguards.get(Safeguard::BackupOffNodes).is_known());
    }
    let sheet = "safeguards: { backup_off_region: true, key_off_nodes: false }";
    let changed = &codes(&cloud) ^ &codes(&cloud.with("vaultquake.yaml", sheet));
    assert_eq!(changed.into_iter().collect::<Vec<_>>(), ["backup-in-one-region", "key-on-nodes"]);
}

#[test]
fn an_agent_that_ends_and_alerts_without_a_receiver_are_findings() {
    let files =
        Files::of("hosts").edited("Restart=always", "Restart=on-failure\n[Install]\nWantedBy=a.target");
    assert_adds(
        &files,
        &[
            ["auto_auth", "exit_after_auth = true\nauto_auth", "client-exits"],
            ["alerting:", "#", "file-does-not-work"],
        ],
    );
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
    let edits = [["[ami]", "[tags]", "nodes-go-together"], ["\"b\"]", "\"a\"]", "zone-holds-majority?"]];
    assert_adds(&Files::of("group").with("main.tf", machines), &edits);
}

#[test]
fn two_timers_with_the_same_text_are_both_followed() {
    let units = "for job in save tls; do
printf '[Service]\\nExecStart=/bin/%s' $job > /etc/systemd/system/$job.service
printf '[Timer]\\nOnCalendar=daily' > /etc/systemd/system/$job.timer
done
cat > /bin/save";
    assert!(
        Files::of("cloud").edited("cat > /etc/cron.hourly/save", units).read().facts.backup.value().is_some()
    );
}

#[test]
fn a_balancer_on_another_machine_cannot_reach_loopback() {
    let server = "api_addr = \"http://127.0.0.1:8200\"\nstorage \"consul\" {}\n\
                  listener \"tcp\" {\naddress = \"127.0.0.1:8200\"\ntls_disable = true\n}\n";
    let nginx = "upstream vault { server localhost:8200; }\n\
                 server { listen 80; location / { proxy_pass http://vault; } }\n";
    let beside = Files(Default::default())
        .with("vault.hcl", server)
        .with("nginx.conf", nginx)
        .with("vaultquake.yaml", "nodes: 1\nroute: nginx");
    assert_adds(
        &beside,
        &[["localhost", "10.0.0.1", "no-listener"], ["localhost", "host.docker.internal", ""]],
    );
    let apart = beside.edited("localhost", "10.0.0.1");
    assert_adds(
        &apart,
        &[
            ["http://vault", "https://vault", "tls-mismatch"],
            ["http://127.0.0.1", "http://10.0.0.1", "no-listener?"],
        ],
    );
    assert!(!codes(&apart.edited("\"127.0.0.1:", "\"0.0.0.0:")).contains("no-listener"));
}

#[test]
fn an_option_of_enterprise_is_known_to_its_image_without_a_version() {
    let compose = "services:\n  a: { image: hashicorp/vault-enterprise, command: server, volumes: ['.:/vault/config'] }";
    let server = "storage \"consul\" {}\nlistener \"tcp\" { tls_disable = true }\nreporting { }\n";
    let files = Files(Default::default()).with("compose.yaml", compose).with("a.hcl", server);
    assert_adds(&files, &[["vault-enterprise", "vault", "unknown-option"]]);
}
