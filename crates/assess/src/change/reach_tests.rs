//! Which edits of a deployment are named as not tested.

use super::{Reach, lost_backup};
use crate::testing::{HAPROXY, SOUND, accepting, setting};
use crate::variant::Variant;
use vaultquake_model::FileDifference;

const FILES: [(&str, &str); 7] = [
    SOUND[0],
    SOUND[1],
    HAPROXY,
    ("backup.cron", "0 */2 * * * root vault operator raft snapshot save /backup/a.snap\n"),
    ("setup.sh", "#!/bin/sh\nvault audit enable file file_path=/var/log/audit.log\n"),
    (
        "vault.service",
        "[Unit]\nDescription=Secrets\n[Service]\nExecStart=/usr/bin/vault server -config=/etc/vault.d\n\
         Restart=always\nUser=vault\n",
    ),
    (
        "alerts.yml",
        "groups:\n- name: vault\n  rules:\n  - alert: VaultDown\n    expr: up{job=\"vault\"} == 0\n    \
         for: 2m\n    annotations:\n      summary: down\n",
    ),
];

fn with_edit<T>(from: &str, to: &str, look: impl FnOnce(Reach) -> T) -> T {
    assert!(FILES.iter().any(|(_, text)| text.contains(from)), "{from}");
    let folder = tempfile::tempdir().unwrap();
    let [(old_paths, old), (new_paths, new)] = [("a", from), ("b", to)].map(|(side, to)| {
        let paths = [folder.path().join(side)];
        std::fs::create_dir(&paths[0]).unwrap();
        for (name, text) in FILES {
            std::fs::write(paths[0].join(name), text.replace(from, to)).unwrap();
        }
        let (deployment, _) = crate::inputs::read(&paths, None, &[]).unwrap();
        (paths, deployment)
    });
    let setting = &setting(&old);
    let [old, new] = [old, new].map(|deployment| Variant::new(None, deployment, setting, "drills".into()));
    look(Reach { variants: [&old, &new], paths: [&old_paths, &new_paths], setting, accepted: &[] })
}

fn named(reach: Reach) -> Vec<String> {
    let open = reach.untested(true).into_iter().filter(|entry| entry.is_open());
    open.map(|entry| entry.location().rsplit('/').next().unwrap().to_owned()).collect()
}

#[test]
fn everyday_edits_are_not_named() {
    let further = "down\n  - alert: VaultLeases\n    expr: vault_expire_num_leases > 9\n    labels:\n      \
                   severity: warning\n";
    for (from, to) in [
        ("disable_mlock", "ui = true\nlog_level = \"debug\"\ndisable_mlock"),
        ("client 30s", "client 60s"),
        ("  token = ", "# a remark\ntoken="),
        ("=Secrets", "=Our secrets"),
        ("summary: down", "summary: |\n        gone"),
        ("down\n", further),
        ("for: 2m", "for: 1m"),
        ("0 */2 * * *", "@hourly"),
        ("0 */2", "30 */2"),
    ] {
        assert_eq!(with_edit(from, to, named), [""; 0], "{to}");
    }
}

#[test]
fn a_line_that_reached_no_drill_is_named_until_it_is_accepted() {
    for (from, to, index) in [
        ("hvs.CANARY", "hvs.OTHER", "seal.hcl:3"),
        ("User=vault", "User=nobody", "vault.service:6"),
        ("User=vault\n", "", "vault.service:6"),
        ("/backup/a", "/tmp/a", "backup.cron:1"),
        ("*/2", "*/6", "backup.cron:1"),
        ("/var/log/", "/dev/shm/", "setup.sh:2"),
    ] {
        assert_eq!(with_edit(from, to, named), [index], "{to}");
        let accepted = &accepting(&format!("code: untested-change, match: '{index}'"));
        assert!(with_edit(from, to, |reach| named(Reach { accepted, ..reach })).is_empty());
    }
}

#[test]
fn a_difference_counts_unless_both_sides_have_it_and_the_change_is_elsewhere() {
    let named_with = |sides: &[usize], lines: &[usize]| {
        with_edit("/var/lib/vault", "/srv/vault", |reach| {
            for variant in sides.iter().map(|side| reach.variants[*side]) {
                let file = variant.plan.given.iter().find(|file| file.source.file.ends_with("vault.hcl"));
                let found = FileDifference::decisive("Left out.", "it").in_file(&file.unwrap().name);
                variant.differences.lock().unwrap().insert(FileDifference { lines: lines.into(), ..found });
            }
            named(reach)
        })
    };
    assert!(named_with(&[0, 1], &[2]).is_empty());
    assert_eq!(named_with(&[1], &[2]), ["vault.hcl:2"]);
    assert_eq!(named_with(&[0, 1], &[2, 5]), ["vault.hcl:5"]);
    assert_eq!(named_with(&[0, 1], &[]), ["vault.hcl"]);
}

#[test]
fn a_deleted_backup_is_a_risk() {
    let lost = |Reach { variants: [old, new], .. }: Reach| lost_backup(&old.deployment, &new.deployment);
    assert!(with_edit(FILES[3].1, "", lost).unwrap().is_grave());
    assert!(with_edit("*/2", "*/6", lost).is_none());
}

#[test]
fn comments_need_no_drill_of_the_old_files() {
    assert!(with_edit("\n  ", "\n\n# a remark\n  ", |Reach { variants: [old, new], .. }| {
        old.plan.has_same_files(&new.plan)
    }));
}
