//! What a cloud or Terraform does to running machines, and what the advice says of it.

use crate::intake::{Code, Deployment, Finding, Harm};

const BOOT: &str = "#!/bin/bash;apt-get install -y vault;cat > /etc/vault.d/vault.hcl <<END;\
                    storage \"raft\" {};listener \"tcp\" { tls_disable = true };END;\
                    systemctl enable --now vault;";

/// In the texts, `;` ends a line. The other files may replace the boot script.
fn read(main: &str, others: &[(&str, &str)]) -> Deployment {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in [("main.tf", main), ("boot.sh", BOOT)].iter().chain(others) {
        std::fs::write(folder.path().join(name), text.replace(';', "\n")).unwrap();
    }
    crate::intake::survey(&[folder.path().to_owned()], &[]).unwrap().deployments.remove(0)
}

fn finding(deployment: &Deployment, code: Code) -> Option<&Finding> {
    deployment.findings.iter().find(|finding| finding.code == code)
}

fn harm_of_one_change(main: &str, others: &[(&str, &str)]) -> Option<Harm> {
    finding(&read(main, others), Code::NodesGoTogether).map(|finding| finding.harm)
}

fn instances(arguments: &str) -> String {
    format!(
        r#"data "aws_ami" "new" {{ most_recent = true }}
        resource "aws_instance" "a" {{; count = 3; instance_type = "t3.large"; ami = data.aws_ami.new.id
          user_data = file("boot.sh"); {arguments}; }};"#
    )
}

#[test]
fn a_group_must_spare_standbys_without_a_leader() {
    let group = r#"
        resource "google_compute_instance_template" "a" { metadata_startup_script = file("boot.sh") }
        resource "google_compute_region_instance_group_manager" "a" {; target_size = 3
          auto_healing_policies { health_check = google_compute_health_check.a.id }
          version { instance_template = google_compute_instance_template.a.id }; }
        resource "google_compute_health_check" "a" {
          http_health_check {; port = 8200; request_path = "PATH"; }; }"#;
    let found = |path: &str, boot: &str| {
        let deployment = read(&group.replace("PATH", path), &[("boot.sh", boot)]);
        deployment.findings.into_iter().find(|finding| finding.code.name().starts_with("group-replaces"))
    };
    let path = "/v1/sys/health?standbyok=true&perfstandbyok=true&sealedcode=200&uninitcode=200";
    let risk = found(path, BOOT).unwrap();
    assert_eq!((risk.code, risk.harm), (Code::GroupReplacesLeaderless, Harm::LosesData));
    assert_eq!(found(risk.fix.to_string().split('`').nth(1).unwrap(), BOOT), None);
    assert_eq!(found(path, &BOOT.replace("-y vault", "-y vault=1.18.5-1")), None);
    assert_eq!(found(path, &BOOT.replace("vault", "openbao")), None);
}

#[test]
fn termination_protection_depends_on_the_version_of_the_provider() {
    let main = instances("disable_api_termination = true");
    let with = |version: &str| {
        let required = format!("required_providers {{; aws = {{ version = \"{version}\" }}; }}");
        harm_of_one_change(&format!("{main}terraform {{; {required}; }}"), &[])
    };
    for version in ["~> 5.0", "4.16.0", ">= 4, < 6", "~> 6.7.0", "~> 4.0"] {
        assert_eq!(with(version), Some(Harm::LosesData), "{version}");
    }
    for version in ["~> 3.0", "6.8.0", "~> 6.0", ">= 5.0"] {
        assert_eq!(with(version), None, "{version}");
    }
    assert_eq!(harm_of_one_change(&main, &[]), None);
    assert!(read(&main, &[]).assumptions.concat().contains("6.8 or later"));
    let lock = r#"provider "registry.terraform.io/hashicorp/aws" { version = "5.100.0" }"#;
    assert!(harm_of_one_change(&main, &[(".terraform.lock.hcl", lock)]).is_some());
    assert!(harm_of_one_change(&main.replace("count", "force_destroy = true; count"), &[]).is_some());
}

#[test]
fn a_disk_that_outlives_its_machine_keeps_the_store() {
    let harm = |disks: &str| harm_of_one_change(&instances(disks), &[]);
    let root = "root_block_device { delete_on_termination = false }";
    assert_eq!(harm(root), Some(Harm::NeedsPerson));
    assert_eq!(harm(&format!("{root}; ebs_block_device {{ volume_size = 9 }}")), Some(Harm::LosesData));
}

fn scale_set(arguments: &str, features: &str) -> String {
    format!(
        r#"provider "azurerm" {{; features {{; virtual_machine_scale_set {{ {features} }}; }}; }}
        provider "azurerm" {{; alias = "other"; features {{}}; }}
        resource "azurerm_linux_virtual_machine_scale_set" "a" {{; instances = 3
          custom_data = base64encode(file("boot.sh")); {arguments}; }}"#
    )
}

#[test]
fn a_manual_scale_set_is_reimaged_unless_a_feature_is_off() {
    for (arguments, features, harm) in [
        ("upgrade_mode = \"Manual\"", "", Some(Harm::LosesData)),
        ("", "", Some(Harm::LosesData)),
        ("data_disk { lun = 0 }", "", Some(Harm::Outage)),
        ("upgrade_mode = \"Rolling\"", "", None),
        ("lifecycle { ignore_changes = all }", "", None),
        ("", "roll_instances_when_required = false", None),
        ("", "reimage_on_manual_upgrade = false", None),
        ("provider = azurerm.other", "reimage_on_manual_upgrade = false", Some(Harm::LosesData)),
    ] {
        assert_eq!(harm_of_one_change(&scale_set(arguments, features), &[]), harm, "{arguments} {features}");
    }
    assert_eq!(harm_of_one_change(&scale_set("", "").replace("linux", "orchestrated"), &[]), None);
}

#[test]
fn advice_says_what_an_apply_does_to_running_nodes() {
    let plain = instances("");
    let on = |kind, argument| plain.replace("aws_instance", kind).replace("user_data", argument);
    let restarts = "stops and starts all 3 machines at once, and each node comes back sealed";
    for (main, expected) in [
        (plain.clone(), restarts),
        (plain.replace("user_data = file", "user_data_base64 = filebase64"), restarts),
        (plain.replace("file(\"boot.sh\")", &format!("<<SCRIPT;{BOOT}SCRIPT")), restarts),
        (plain.replace("count = 3", ""), "stops and starts the machine"),
        (instances("lifecycle { prevent_destroy = true }"), restarts),
        (instances("lifecycle { ignore_changes = [user_data_base64] }"), restarts),
        (instances("lifecycle { ignore_changes = [user_data] }"), "leaves running machines"),
        (instances("user_data_replace_on_change = true"), "replaces all 3"),
        (on("google_compute_instance", "metadata_startup_script"), "replaces all 3"),
        (on("azurerm_linux_virtual_machine", "custom_data"), "replaces all 3"),
        (on("hcloud_server", "user_data"), "may restart or replace all 3"),
        (scale_set("", ""), "reimages every machine"),
        (scale_set("", "roll_instances_when_required = false"), "leaves running machines"),
    ] {
        let deployment = read(&main, &[("boot.sh", if main.contains("boot.sh") { BOOT } else { "" })]);
        let warning = |location| deployment.operations.notes.edit_warning(location).unwrap_or_default();
        let locations = finding(&deployment, Code::VersionNotPinned).expect(&main).locations();
        assert!(warning(&locations[0]).contains(expected), "{main}: {}", warning(&locations[0]));
        assert_eq!(warning(&deployment.server.storage_location), warning(&locations[0]));
        assert_eq!(warning(&deployment.location), "");
    }
    let deployment = read(&plain, &[]);
    assert!(finding(&deployment, Code::BurstableMachines).unwrap().fix.to_string().contains(restarts));
}
