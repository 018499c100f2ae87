//! Files as teams write them, and the weaknesses that follow.

use super::rules::{Setting, judge};
use super::*;
use crate::AuditDevice;
use proptest::prelude::*;
use vaultquake_model::Span;

fn operations(files: &[(&str, &str)]) -> Operations {
    let mut operations = Operations::default();
    for (name, text) in files {
        read(&Source::whole(name.into(), text), &mut operations);
    }
    operations
}

fn codes(storage: &str, files: &[(&str, &str)]) -> String {
    let setting = Setting {
        nodes: 3,
        storage: storage.into(),
        store: Some("/opt/vault/data".into()),
        has_seal: true,
        client_exits_after: Some(Span::from_secs(20)),
        ..Setting::default()
    };
    judge(&operations(files), &setting).iter().map(|weakness| weakness.code).collect::<Vec<_>>().join(" ")
}

#[test]
fn the_interval_of_a_backup_is_its_longest_gap() {
    let cron_job = "kind: CronJob\nmetadata: { name: vault-backup }\nspec:\n  schedule: 0 */4 * * *\n";
    for (name, text, expected) in [
        ("crontab", "0 2 * * 1-5 root /usr/local/bin/vault-backup.sh >> /var/log/check.log", "3d"),
        ("crontab", "0 2 * * mon-fri vault-backup\n0 2 * * 6,7 vault-backup", "1d"),
        ("crontab", "0 9-17 * * * vault operator raft snapshot save /a", "16h"),
        ("crontab", "*/45 * * * * consul snapshot save a", "45m"),
        ("crontab", "0 0 1 * * pg_dump vault", "31d"),
        (
            "crontab",
            "@weekly vault-backup-to-s3\n@hourly backup-home\n@hourly find /vault/backups -delete",
            "7d",
        ),
        ("crontab", "# 0 2 * * * vault-backup\n0 * * * * renew-certificates", ""),
        ("crontab", "0 0 31 2 * vault-backup", ""),
        ("crontab", "*/20 * * * * postgres flock -n /run/lock/a /bin/openbao-dump.sh", "20m"),
        ("crontab", "*/20 * * * * /bin/heap-dump.sh", ""),
        ("cron.daily/vault", "#!/bin/sh\nvault operator raft snapshot save a", "1d"),
        ("README.md", "0 2 * * * vault-backup", ""),
        ("vault-snapshot.timer", "[Timer]\nOnCalendar=*-*-* 00/6:00:00", "6h"),
        ("vault-snapshot.timer", "[Timer]\nOnCalendar=Mon..Fri 02:30 UTC", "3d"),
        ("vault-snapshot.timer", "[Timer]\nOnCalendar=*:0/15", "15m"),
        ("a.timer", "[Unit]\nDescription=Backup of Vault\n[Timer]\nOnUnitActiveSec=1h 30min", "1h30m"),
        ("certbot.timer", "[Timer]\nOnCalendar=daily", ""),
        ("a.yaml", cron_job, "4h"),
        ("a.yaml", &format!("{cron_job}  suspend: true"), ""),
        ("a.yaml", &cron_job.replace("vault", "shop"), ""),
        (
            "a.yml",
            "- ansible.builtin.cron: { name: a, minute: '0', hour: '3', job: /bin/vault-backup }",
            "1d",
        ),
        (
            "a.yml",
            "on: { schedule: [{ cron: '0 */12 * * *' }] }\njobs: { a: { run: vault operator raft snapshot save a } }",
            "12h",
        ),
        ("a.json", r#"{ "retain": 72, "frequency": "3600s" }"#, "1h"),
        ("a.sh", "vault write sys/storage/raft/snapshot-auto/config/a \\\n  interval=\"2h\"", "2h"),
        ("a.tf", "resource \"gitlab_pipeline_schedule\" \"vault_backup\" {\n  cron = \"0 1 * * *\"\n}", "1d"),
        ("pg.conf", "archive_mode = on\narchive_command = 'wal-g wal-push %p'\narchive_timeout = 5min", "5m"),
        ("pg.conf", "archive_mode = on\narchive_command = '/bin/true'\narchive_timeout = 60", ""),
    ] {
        let found = operations(&[(name, text)]).backup_interval;
        assert_eq!(found.map(|it| it.value.to_string()).unwrap_or_default(), expected, "{text}");
    }
}

#[test]
fn units_that_give_up_are_weaknesses() {
    for (command, options, expected) in [
        ("vault server", "", "server-not-restarted"),
        ("vault server", "Restart=on-failure\nRestartSec=5", ""),
        (
            "bao server",
            "Restart=always\nRestartSec=5\nStartLimitBurst=3\nStartLimitIntervalSec=60",
            "server-start-limit",
        ),
        ("bao server", "Restart=always\nStartLimitIntervalSec=0", ""),
        ("vault agent", "Restart=no", "client-not-restarted"),
        ("vault agent", "Type=oneshot", ""),
        ("vault proxy", "Restart=always", ""),
        ("vault proxy", "Restart=always\nStartLimitIntervalSec=10min", "client-start-limit"),
        ("consul agent", "", ""),
    ] {
        let unit = format!("[Service]\nExecStart=/usr/bin/{command} -config=/etc/a\n{options}");
        assert_eq!(codes("raft", &[("a.service", &unit)]), expected, "{unit}");
    }
    let drop_in = ("vault.service.d/a.conf", "[Service]\nRestart=always\nRestartSec=5");
    assert_eq!(codes("raft", &[drop_in, ("vault.service", "[Service]\nExecStart=vault server")]), "");
}

#[test]
fn audit_devices_and_backups_that_share_a_fate_are_weaknesses() {
    let (file, save) =
        ("vault audit enable file file_path=/var/log/a.log\n", "vault operator raft snapshot save");
    for (script, expected) in [
        (file.to_owned(), "single-audit-device"),
        (format!("{file}vault audit enable -path=b file file_path=/var/log/b.log"), "single-audit-device"),
        (format!("{file}vault audit enable syslog"), ""),
        (format!("# {file}echo run {file}"), ""),
        (
            format!("{file}D=/opt/vault/data\nbao audit enable file file_path=\"${{D}}/a\""),
            "audit-on-store-disk",
        ),
        (format!("{save} /mnt/a.snap"), "backup-overwritten"),
        (format!("{save} /mnt/$(date +%F).snap"), ""),
        (format!("{save} /opt/vault/backups/$(date +%F).snap"), "backup-on-store-disk"),
        (format!("{save} /opt/vault/a.snap\naws s3 cp /opt/vault/a.snap s3://a/"), ""),
        (format!("export VAULT_ADDR=https://vault-1.example.com:8200\n{save} $1"), "backup-of-one-node"),
        (format!("export VAULT_ADDR=https://vault.example.com:8200\n{save} $1"), ""),
    ] {
        assert_eq!(
            codes("raft", &[("a.sh", &script), ("crontab", "@daily vault-backup")]),
            expected,
            "{script}"
        );
    }
    assert_eq!(codes("raft", &[("crontab", "#@daily vault-backup")]), "backup-stopped");
    assert_eq!(codes("raft", &[("crontab", "#@daily vault-backup\n@hourly vault-backup")]), "");
}

#[test]
fn options_of_postgresql_count_only_if_it_is_the_storage() {
    for (text, expected) in [
        ("synchronous_commit = off # fast", "asynchronous-commit"),
        ("#synchronous_commit = off\nsynchronous_commit = local\nmax_connections = 400", ""),
        ("fsync off\nfull_page_writes = 'off'", "fsync-off full-page-writes-off"),
        ("max_connections = 100", "too-few-connections"),
    ] {
        assert_eq!(codes("postgresql", &[("postgresql.conf", text)]), expected, "{text}");
        assert_eq!(codes("raft", &[("postgresql.conf", text)]), "", "{text}");
    }
}

#[test]
fn a_dump_on_the_disk_of_its_database_is_lost_with_it() {
    let dump = |script| codes("postgresql", &[("a.sh", script), ("crontab", "@daily vault-backup")]);
    assert_eq!(dump("dir=/var/lib/postgresql/backups\npg_dump --file=$dir/a vault"), "backup-on-store-disk");
    assert_eq!(dump("pg_dump vault > /mnt/backups/a"), "");
    assert_eq!(dump("pg_dump -f /var/lib/pgsql/backup vault\nrclone copy /var/lib/pgsql/backup s3:a"), "");
}

#[test]
fn only_stored_tokens_with_a_long_ttl_pile_up() {
    let role =
        |options| codes("raft", &[("a.sh", &format!("vault write auth/kubernetes/role/ci {options}"))]);
    let found = ["token_ttl=768h", "token_ttl=768h token_type=batch", "token_ttl=24h"].map(role);
    assert_eq!(found, ["long-token-ttl", "", ""]);
    let capped = Setting { max_lease_ttl_s: Some(86_400.0), ..Setting::default() };
    assert_eq!(judge(&operations(&[("a.sh", "bao write auth/jwt/role/a ttl=768h")]), &capped), []);
}

#[test]
fn roles_and_devices_are_read_from_every_tool() {
    let terraform = "resource \"vault_approle_auth_backend_role\" \"a\" {\n  backend = vault_auth_backend.a.path\n  \
                     role_name = \"shop\"\n  token_ttl = 1200\n  secret_id_num_uses = 1\n}\n\
                     resource \"vault_audit\" \"a\" {\n  type = \"file\"\n  options = {\n    file_path = \"/log/a\"\n  }\n}";
    for file in [
        ("a.tf", terraform),
        (
            "a.sh",
            "vault write -f auth/approle/role/shop \\\n token_ttl=20m secret_id_num_uses=1\nvault write -f auth/approle/role/shop/secret-id",
        ),
        ("shop.json", r#"{ "token_ttl": "20m", "secret_id_num_uses": 1 }"#),
    ] {
        let roles = operations(&[file]).roles;
        let found: Vec<_> = roles.iter().map(|it| (&*it.name, it.token_ttl, it.secret_id_num_uses)).collect();
        assert_eq!(found, [("shop", Some(Span::from_secs(1200)), Some(1))], "{}", file.0);
    }
    assert_eq!(
        operations(&[("a.tf", terraform)]).audit_devices.unwrap()[0].value,
        AuditDevice::File("/log".into())
    );
}

#[test]
fn only_a_script_that_needs_no_person_unseals() {
    for (script, expected) in [
        ("vault operator unseal $(cat /etc/key)", true),
        ("vault operator unseal", false),
        ("read -s KEY\nvault operator unseal $KEY", false),
        ("vault operator init > keys\nvault operator unseal $KEY", false),
        ("vault operator init > keys\nwhile true; do vault operator unseal $KEY; done", true),
    ] {
        assert_eq!(operations(&[("unseal.sh", script)]).unseals_by_script.is_some(), expected, "{script}");
    }
    assert_eq!(operations(&[("join.sh", "vault operator unseal $KEY")]).unseals_by_script, None);
    let unit = "[Service]\nExecStart=vault server\nExecStartPost=/bin/unseal.sh";
    assert!(operations(&[("a.service", unit)]).unseals_by_script.is_some());
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]
    #[test]
    fn no_text_causes_a_panic(
        text in r#"(\[Timer\]\nOnCalendar=|\* |\*/|0 |99|-|:|\.\.|é|\n|\$|\{|\}|"|=|\\|snapshot save |audit enable |resource a \{){0,20}"#
    ) {
        codes("raft", &[("vault-backup.timer", &text), ("a.yaml", &text)]);
    }
}
