//! What a cloud or Terraform does to running machines, and what the advice says of it.

use crate::{Code, Deployment, Harm};

const BOOT: &str = "#!/bin/bash;apt-get install -y vault;cat > /etc/vault.d/vault.hcl <<END;\
                    storage \"raft\" {};listener \"tcp\" { tls_disable = true };END;\
                    systemctl enable --now vault;";

/// In the texts, `;` ends a line. The other files may replace the boot script.
fn read(main: &str, others: &[(&str, &str)]) -> Deployment {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in [("main.tf", main), ("boot.sh", BOOT)].iter().chain(others) {
        std::fs::write(folder.path().join(name), text.replace(';', "\n")).unwrap();
    }
    crate::survey(&[folder.path().to_owned()], &[]).unwrap().deployments.remove(0)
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
        deployment.findings.into_iter().find(|own| own.code.name().starts_with("group-replaces"))
    };
    let path = "/v1/sys/health?standbyok=true&perfstandbyok=true&sealedcode=200&uninitcode=200";
    let risk = found(path, BOOT).unwrap();
    assert_eq!((risk.code, risk.harm), (Code::GroupReplacesLeaderless, Harm::LosesData));
    assert_eq!(found(risk.mend.to_string().split('`').nth(1).unwrap(), BOOT), None);
    assert_eq!(found(path, &BOOT.replace("-y vault", "-y vault=1.18.5-1")), None);
    assert_eq!(found(path, &BOOT.replace("vault", "openbao")), None);
}
