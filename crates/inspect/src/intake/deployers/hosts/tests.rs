//! Boot scripts, and what they are found to deploy.

use super::follow;
use crate::intake::deployed::Deployed;
use crate::intake::{Backup, Fact, Source, Tree, operations};
use vaultquake_model::Span;

const WRITE: &str = "cat > /etc/vault.d/vault.hcl <<E\nstorage \"raft\" {\n  node_id = \"$(hostname)\"\n}\n\
                     listener \"tcp\" {}\nE\n";
const START: &str = "apt-get install -y vault\nsystemctl enable --now vault\n";

fn booted(scripts: &[&str]) -> Deployed {
    let source = |text: &str| Source::whole("boot".into(), text);
    let tree = Tree::default();
    let mut deployed = Deployed::new("a machine", source("").location(1));
    scripts.iter().for_each(|script| follow(&source(script), &mut deployed));
    operations::read_all(&deployed.installed, &[], &tree, &mut deployed.operations);
    deployed.facts = deployed.facts.or(operations::facts(&deployed.operations, "raft"));
    deployed
}

#[test]
fn the_version_is_that_which_is_installed() {
    for (script, expected) in [
        ("VAULT_VERSION=1.2.3\nV=1.21.4\ndnf install -y jq vault-$V", Some("1.21.4")),
        (
            "V=1.17.3+ent\nget() { curl -O https://a.test/$1_${V}_$(arch).zip; }\nget vault",
            Some("1.17.3+ent"),
        ),
        ("#cloud-config\npackages:\n  - [openbao, 2.6.2]", Some("2.6.2")),
        ("VAULT_VERSION=1.2.3\napt install vault", None),
        ("curl -O https://a.test/vault-ssh-helper_0.2.1_linux.zip", None),
        ("if old; then apt install vault=1.2.3; else apt install vault=1.21.4; fi", None),
    ] {
        assert_eq!(booted(&[script]).facts.version.known().map(String::as_str), expected, "{script}");
    }
}

#[test]
fn a_configuration_is_certain_only_if_the_server_is_started_with_it() {
    let is_certain = |scripts: &[&str]| !booted(scripts).configurations[0][0].is_uncertain;
    assert!(is_certain(&[WRITE, START]) && is_certain(&[START, WRITE]));
    assert!(!is_certain(&[WRITE]) && !is_certain(&[&WRITE.replace("vault.hcl", "other.hcl"), START]));
    assert!(!is_certain(&[
        WRITE,
        "[ -n \"$KMS\" ] && echo 'seal \"awskms\" {}' >> /etc/vault.d/vault.hcl",
        START
    ]));
    assert!(matches!(
        booted(&[WRITE, "fetch > /etc/vault.d/vault.env", START]).facts.seal,
        Fact::Guessed(..)
    ));
    let variables =
        "#cloud-config\nwrite_files:\n  - { path: /etc/vault.d/vault.env, content: VAULT_SEAL_TYPE=awskms }";
    let facts = booted(&[WRITE, variables, START]).facts;
    assert_eq!(facts.seal.known().unwrap(), "awskms");
    assert_eq!(facts.restarts.known(), Some(&true));
}

#[test]
fn a_timer_counts_once_it_is_enabled_and_started() {
    let script = "echo 'vault operator raft snapshot save /a' > /opt/job.sh\ncd /etc/systemd/system\n\
                  printf '[Service]\\nExecStart=/opt/job.sh' > a.service\n\
                  printf '[Timer]\\nOnCalendar=hourly\\n[Install]\\nWantedBy=timers.target' > a.timer";
    assert!(matches!(booted(&[script, "systemctl enable a.timer"]).facts.backup, Fact::Guessed(..)));
    let backup = booted(&[script, "systemctl enable --now a.timer", "true"]).facts.backup;
    assert_eq!(backup.known(), Some(&Backup::Every(Span::from_secs(3600))));
}
