//! Files as teams write them, and the facts and findings that follow.

use super::setting::ClusterSetting;
use super::*;
use crate::intake::{Backup, Fact, Facts, Finding, Operations, Source, Tree, Unsealer};
use crate::rules::details::ServerOptions;
use proptest::prelude::*;
use vaultquake_model::{Product, Span};

const SAVE: &str = "vault operator raft snapshot save";
const JOB: (&str, &str) =
    ("job.sh", "[ \"$1\" = --verify ] && exit\nvault operator raft snapshot save /mnt/$(date +%s)");
const INSTALL: &str = "[Install]\nWantedBy=timers.target";

fn operations(files: &[(&str, &str)]) -> Operations {
    let mut operations = Operations::default();
    let tree =
        Tree::from_iter(files.iter().map(|(path, text)| Source::whole(path.into(), &format!("{text}\n"))));
    read_all(&[], &tree.sources().cloned().collect::<Vec<_>>(), &tree, &mut operations);
    operations
}

fn setting(storage: &str) -> ClusterSetting {
    let options = ServerOptions { store: Some("/opt/vault/data".into()), ..Default::default() };
    ClusterSetting {
        storage: storage.into(),
        options,
        database: Some("vault".into()),
        ..ClusterSetting::default()
    }
}

fn shown(files: &[(&str, &str)]) -> Facts {
    facts(&operations(files), "raft")
}

fn found(storage: &str, files: &[(&str, &str)]) -> Vec<Finding> {
    judge(Facts::default(), operations(files), &setting(storage))
}

fn judge(stated: Facts, mut operations: Operations, setting: &ClusterSetting) -> Vec<Finding> {
    let mut facts = stated.or(facts::of(&operations, setting));
    facts.nodes = Fact::guessed(3, "");
    facts.storage = Fact::guessed(setting.storage.clone(), "");
    facts.seal = Fact::guessed(if setting.storage == "consul" { "shamir" } else { "awskms" }.into(), "");
    add_details(&facts, &mut operations, setting, &Tree::default());
    let mut findings = Vec::new();
    crate::rules::check(&mut facts, &operations.details, None, &mut findings);
    findings
}

fn codes(storage: &str, files: &[(&str, &str)]) -> String {
    found(storage, files).iter().map(|finding| finding.code.name()).collect::<Vec<_>>().join(" ")
}

/// A guess ends with a question mark.
fn backup(storage: &str, files: &[(&str, &str)]) -> String {
    let backup = facts::of(&operations(files), &setting(storage)).backup;
    let mark = if backup.is_known() { "" } else { "?" };
    match backup.value() {
        Some(Backup::Every(interval)) => format!("{interval}{mark}"),
        Some(Backup::None) => format!("none{mark}"),
        None => String::new(),
    }
}

#[test]
fn a_timer_starts_an_instance_of_a_template() {
    let timer = format!("[Timer]\nOnCalendar=hourly\nUnit=task@job.service\n{INSTALL}");
    assert_eq!(
        backup("raft", &[JOB, ("a.timer", &timer), ("task@.service", "[Service]\nExecStart=/bin/%i.sh")]),
        "1h"
    );
}

#[test]
fn the_interval_of_a_backup_is_its_longest_gap() {
    let cron_job = "kind: CronJob\nmetadata: { name: vault-backup }\nspec:\n  schedule: 0 */4 * * *\n";
    let workflow = "on: { schedule: [{ cron: '0 */12 * * *' }] }\njobs: { a: { steps: [run: ./job.sh] } }";
    for (name, text, expected) in [
        ("crontab", "0 2 * * 1-5 root /usr/local/bin/job.sh >> /var/log/check.log", "3d"),
        ("crontab", "0 2 * * mon-fri job.sh\n0 2 * * 6,7 job.sh", "1d"),
        ("crontab", "0 9-17 * * * vault operator raft snapshot save /a", "16h"),
        ("crontab", "@weekly vault-backup-to-s3\n@hourly backup-home\n@hourly find /vault/backups", "7d?"),
        ("crontab", "*/20 * * * * postgres flock -n /run/lock/a /bin/openbao-dump.sh", "20m?"),
        ("cron.daily/vault", "#!/bin/sh\nvault operator raft snapshot save a", "1d"),
        ("README.md", "0 2 * * * job.sh", ""),
        ("examples/crontab", "0 2 * * * job.sh", "1d?"),
        ("install.sh", "(crontab -l; echo '0 * * * * /opt/job.sh') | crontab -", "1h"),
        ("vault-snapshot.timer", "[Timer]\nOnCalendar=*-*-* 00/6:00:00", "6h?"),
        ("vault-snapshot.timer", "[Timer]\nOnCalendar=Mon..Fri 02:30 UTC", "3d?"),
        ("vault-snapshot.timer", "[Timer]\nOnCalendar=*:0/15", "15m?"),
        ("a.timer", "[Unit]\nDescription=Backup of Vault\n[Timer]\nOnUnitActiveSec=1h 30min", "1h30m?"),
        ("certbot.timer", "[Timer]\nOnCalendar=daily", ""),
        ("a.yaml", cron_job, "4h?"),
        ("a.yaml", &format!("{cron_job}  suspend: true"), "none?"),
        ("a.yaml", &cron_job.replace("vault", "shop"), ""),
        ("values.yaml", "backup: { enabled: true, schedule: '0 * * * *' }", ""),
        ("a.yml", "- ansible.builtin.cron: { minute: '0', hour: '3', job: /bin/job.sh }", "1d?"),
        ("a.yml", workflow, "12h?"),
        ("a.json", r#"{ "retain": 72, "frequency": "3600s" }"#, "1h?"),
        ("a.sh", "vault write sys/storage/raft/snapshot-auto/config/a \\\n  interval=\"2h\"", "2h?"),
    ] {
        assert_eq!(backup("raft", &[(name, text), JOB]), expected, "{text}");
    }
    let archives =
        |command| format!("archive_mode = on\narchive_command = '{command}'\narchive_timeout = 5min");
    assert_eq!(backup("postgresql", &[("pg.conf", &archives("wal-g wal-push %p"))]), "5m");
    assert_eq!(backup("postgresql", &[("pg.conf", &archives("/bin/true"))]), "");
}

#[test]
fn only_a_command_that_backs_up_this_storage_counts() {
    for (storage, table, expected) in [
        ("raft", "@hourly pg_dump shop\n@daily job.sh", "1d"),
        ("raft", "@hourly job.sh --verify\n@hourly vault-backup.sh --verify\n@hourly chmod +x job.sh", ""),
        ("raft", "@hourly wordpress-backup.sh\n@hourly heap-dump.sh\n@hourly consul snapshot save a", ""),
        ("raft", "#@hourly job.sh\n{{ when }} job.sh", "none?"),
        ("raft", "@hourly bao operator raft snapshot save /mnt/a; rm /mnt/a", "1h?"),
        ("raft", "@hourly /opt/wiki/job.sh", "1h?"),
        ("raft", "@hourly [ \"$ON\" = yes ] && job.sh", "1h?"),
        ("raft", "@hourly VAULT_ADDR=https://vault.staging.example job.sh", "1h?"),
        ("raft", "@hourly tar czf /mnt/a /opt/vault", "1h?"),
        ("file", "@hourly tar czf /mnt/a /opt/vault", "1h"),
        ("consul", "*/45 * * * * consul snapshot save a\n* * * * * job.sh", "45m"),
        (
            "postgresql",
            "0 0 1 * * pg_dump vault\n@daily pg_dump -U vault shop\n@daily pg_dump -s vault",
            "31d",
        ),
    ] {
        assert_eq!(backup(storage, &[("crontab", table), JOB]), expected, "{table}");
    }
}

#[test]
fn a_schedule_that_never_fires_is_no_backup_and_says_why() {
    let is_stopped = |files: &[(&str, &str)], reason: &str| {
        assert_eq!(backup("raft", files), "none", "{reason}");
        assert!(found("raft", files)[0].what.contains(reason), "{reason}");
    };
    is_stopped(&[("a.cron", "#0 * * * * root /usr/local/bin/job.sh"), JOB], "commented out");
    is_stopped(&[("a.cron", "0 3 31 2 * root job.sh"), JOB], "does not exist");
    is_stopped(&[("a.cron", &format!("@daily {SAVE} raft-$(date +%F).snap"))], "first `%`");
    is_stopped(&[("cron.d/a", "@daily /opt/job.sh"), JOB], "for the user");
    assert_eq!(codes("raft", &[("a.cron", &format!("@daily {SAVE} /mnt/$(date +\\%s)"))]), "");
    for (timer, service, reason) in [
        ("OnUnitActiveSec=1h", "", "the first one"),
        ("OnBootSec=1h", "", "only once"),
        ("OnCalendar=daily", "\nType=oneshot\nRestart=always", "this `Restart`"),
        ("OnCalendar=daily", "\nExecStart=/bin/true", "several `ExecStart`"),
        ("OnCalendar=*-*-* */6:00", "", "does not accept"),
        ("OnCalendar=daily", "\nRemainAfterExit=yes", "stays active"),
        ("OnCalendar=daily", " %F", "refuses a `%`"),
    ] {
        let service = format!("[Service]\nExecStart=/opt/job.sh{service}");
        is_stopped(
            &[("a.timer", &format!("[Timer]\n{timer}\n{INSTALL}")), ("a.service", &service), JOB],
            reason,
        );
    }
    let timer = format!("[Timer]\nOnActiveSec=1min\nOnUnitActiveSec=1h\nRandomizedDelaySec=60\n{INSTALL}");
    assert_eq!(
        backup("raft", &[("a.timer", &timer), ("a.service", "[Service]\nExecStart=job.sh"), JOB]),
        "1h1m"
    );
}

#[test]
fn a_crontab_needs_its_final_newline_and_its_script() {
    let is_read = |table: &str| {
        let mut operations = Operations::default();
        let table = Source::whole("crontab".into(), table);
        let script = Source::whole(JOB.0.into(), JOB.1);
        read_all(&[table], &[script], &Tree::default(), &mut operations);
        let backup = facts(&operations, "raft").backup;
        backup.value().map(|_| backup.is_known())
    };
    assert_eq!(is_read(&format!("@daily {SAVE} /a\n")), Some(true));
    assert_eq!(is_read(&format!("@daily {SAVE} /a")), Some(false));
    assert_eq!(is_read("@daily job.sh\n"), Some(false));
}

#[test]
fn the_file_of_a_backup_is_followed() {
    for (script, interval, code) in [
        ("SAVE /tmp/a; scp /tmp/a b:; rm /tmp/a", "1d", ""),
        ("SAVE /tmp/a; rm /tmp/a; scp /tmp/a b:", "1d?", ""),
        ("SAVE /mnt/$(date).snap; rm /mnt/*.snap", "1d?", ""),
        ("SAVE /mnt/$(date).snap; find /mnt -name '*.snap' -delete", "1d?", ""),
        ("SAVE /mnt/$(date).snap; find /mnt -mtime +7 -delete; rm /mnt/*.tmp", "1d", ""),
        ("SAVE $(mktemp)", "1d?", ""),
        ("SAVE /tmp/a; gzip -c /tmp/a > /mnt/$(date).gz", "1d", ""),
        ("SAVE /tmp/a; mv /tmp/a /opt/vault/data/$(date)", "1d", "backup-on-store-disk"),
        ("[ -f /etc/backup-enabled ] || exit 0; SAVE /mnt/$(date)", "1d?", ""),
    ] {
        let files = [("crontab", "@daily a.sh"), ("a.sh", &*script.replace("SAVE", SAVE))];
        assert_eq!((&*backup("raft", &files), &*codes("raft", &files)), (interval, code), "{script}");
    }
}

#[test]
fn a_timer_that_may_be_skipped_or_turned_off_is_a_guess() {
    let timer = format!("[Timer]\nOnCalendar=daily\n{INSTALL}");
    for (path, text, expected) in [
        ("a.service.d/b.conf", "[Unit]\nConditionPathExists=/etc/on", "1d?"),
        ("a.service.d/b.conf", "[Service]\nExecCondition=/opt/is-leader", "1d"),
        ("b.sh", "sudo systemctl disable --now a.timer", "1d?"),
        ("b.sh", "systemctl mask a", "1d?"),
        ("b.sh", "cp a.timer /etc/systemd/system", "1d?"),
        ("b.sh", "cp a.timer /etc/systemd/system\nsystemctl enable --now a.timer", "1d"),
        ("b.sh", "systemctl disable a b.timer\n# systemctl mask a", "1d"),
    ] {
        let files = [("a.timer", &*timer), ("a.service", "[Service]\nExecStart=job.sh"), JOB, (path, text)];
        assert_eq!(backup("raft", &files), expected, "{text}");
    }
}

#[test]
fn a_unit_shows_the_product_and_may_exempt_crashes() {
    let unit = ("a.service", "[Service]\nExecStart=bao server\nRestart=always\nRestartPreventExitStatus=1");
    assert_eq!(shown(&[unit]).product.known(), Some(&Product::OpenBao));
    assert!(matches!(shown(&[unit]).restarts, Fact::Guessed(true, _)));
    assert!(!shown(&[unit, ("b.service", "[Service]\nExecStart=vault server")]).product.is_known());
}

#[test]
fn stated_facts_decide_the_findings() {
    let operations = operations(&[("a.service", "[Service]\nExecStart=vault server")]);
    let location = Source::whole("vaultquake.yaml".into(), "").location(1);
    let stated = Facts {
        restarts: Fact::Stated(true, location.clone()),
        backup: Fact::Stated(Backup::None, location),
        ..Facts::default()
    };
    let found = judge(stated, operations, &setting("consul"));
    assert_eq!(found.iter().map(|finding| finding.code.name()).collect::<Vec<_>>(), ["no-backup"]);
}

#[test]
fn texts_that_contradict_each_other_give_guesses() {
    let plain = ("a/vault.service", "[Service]\nExecStart=vault server");
    let restarted = "[Service]\nExecStart=vault server\nRestart=always";
    assert!(matches!(shown(&[plain, ("b/vault.service", restarted)]).restarts, Fact::Guessed(false, _)));
    assert_eq!(shown(&[plain, ("test/vault.service", restarted)]).restarts.known(), Some(&false));
    let syslog = ("a.sh", "vault audit enable syslog");
    let socket = "vault audit enable socket";
    assert!(matches!(shown(&[syslog, ("b.sh", socket)]).audit, Fact::Guessed(..)));
    assert_eq!(shown(&[syslog, ("test/b.sh", socket)]).audit.known().unwrap().len(), 1);
    assert!(matches!(shown(&[("a.sh", &format!("vault server -dev &\n{socket}"))]).audit, Fact::Guessed(..)));
}

#[test]
fn units_that_give_up_are_weaknesses() {
    for (command, options, expected) in [
        ("vault server", "", "server-not-restarted"),
        ("vault server", "Restart=on-failure\nRestartSec=5", ""),
        (
            "bao server",
            "Restart=always\nRestartSec=5\nStartLimitBurst=3\n[Unit]\nStartLimitIntervalSec=60",
            "server-start-limit",
        ),
        ("bao server", "Restart=always\n[Unit]\nStartLimitIntervalSec=0", ""),
        ("bao server", "Restart=always\nStartLimitIntervalSec=0", "server-start-limit"),
        ("vault \\\n# why\n server", "Restart=no", "server-not-restarted"),
        ("vault server", "Restart=always # why", "server-not-restarted"),
        ("vault agent", "Restart=no", "client-not-restarted"),
        ("vault agent", "Type=oneshot", ""),
        ("vault proxy", "Restart=always", ""),
        ("consul agent", "", ""),
    ] {
        let unit = format!("[Service]\nExecStart=/usr/bin/{command} -config=/etc/a\n{options}");
        assert_eq!(codes("raft", &[("a.service", &unit)]), expected, "{unit}");
    }
    assert_eq!(codes("consul", &[("a.service", "[Service]\nExecStart=vault server\nRestart=always")]), "");
    let drop_in = ("vault.service.d/a.conf", "[Service]\nRestart=always\nRestartSec=5");
    assert_eq!(codes("raft", &[drop_in, ("vault.service", "[Service]\nExecStart=vault server")]), "");
}

#[test]
fn audit_devices_and_backups_that_share_a_fate_are_weaknesses() {
    let file = "vault audit enable file file_path=/var/log/a.log\n";
    let save = "vault operator raft snapshot save";
    for (script, expected) in [
        (file.to_owned(), "single-audit-device"),
        (format!("{file}vault audit enable -path=b file file_path=/var/log/b.log"), "single-audit-device"),
        (format!("{file}vault audit enable syslog"), ""),
        (format!("{file}vault audit enable file file_path=/mnt/b.log"), "single-audit-device"),
        (format!("# {file}echo run {file}"), ""),
        (
            format!("{file}D=/opt/vault/data\nbao audit enable -path=b file file_path=\"${{D}}/a\""),
            "audit-on-store-disk",
        ),
        (format!("{save} /var/backups/$1\n# aws s3 cp $1 s3://a\naws sns publish"), "backup-on-store-disk"),
        (format!("{save} /mnt/a.snap"), "backup-overwritten"),
        (format!("{save} /mnt/$(date +%F).snap"), ""),
        (format!("{save} /opt/vault/backups/$(date +%F).snap"), "backup-on-store-disk"),
        (format!("{save} /opt/vault/a.snap\naws s3 cp /opt/vault/a.snap s3://a/"), ""),
        (format!("export VAULT_ADDR=https://vault-1.example.com:8200\n{save} $1"), "backup-of-one-node"),
        (format!("export VAULT_ADDR=https://vault.example.com:8200\n{save} $1"), ""),
    ] {
        assert_eq!(
            codes("raft", &[("a.sh", &script), ("crontab", "@daily a.sh $FILE")]),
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
    let dump = |script| codes("postgresql", &[("a.sh", script), ("crontab", "@daily a.sh $FILE")]);
    assert_eq!(dump("dir=/var/lib/postgresql/backups\npg_dump --file=$dir/$1 vault"), "backup-on-store-disk");
    assert_eq!(dump("pg_dump vault > /mnt/backups/$1"), "");
    assert_eq!(dump("pg_dump -f /var/lib/pgsql/backup vault\nrclone copy /var/lib/pgsql/backup s3:a"), "");
}

#[test]
fn only_stored_tokens_with_a_long_ttl_pile_up() {
    let role =
        |options| codes("raft", &[("a.sh", &format!("vault write auth/kubernetes/role/ci {options}"))]);
    let found = ["token_ttl=768h", "token_ttl=768h token_type=batch", "token_ttl=24h"].map(role);
    assert_eq!(found, ["long-token-ttl", "", ""]);
    assert_eq!(["policies=a", "token_max_ttl=2h", "token_ttl=$A"].map(role), ["long-token-ttl", "", ""]);
    let mut capped = setting("raft");
    capped.options.max_lease_ttl_s = Some(86_400.0);
    assert_eq!(
        judge(Facts::default(), operations(&[("a.sh", "bao write auth/jwt/role/a ttl=768h")]), &capped),
        []
    );
}

#[test]
fn roles_are_read_from_every_tool() {
    for file in [
        (
            "a.sh",
            "vault write -f auth/approle/role/shop \\\n token_ttl=20m secret_id_num_uses=1\nvault write \
             -f auth/approle/role/shop/secret-id",
        ),
        ("shop.json", r#"{ "token_ttl": "20m", "secret_id_num_uses": 1 }"#),
    ] {
        let roles = operations(&[file]).roles;
        let found: Vec<_> = roles.iter().map(|it| (&*it.name, it.token_ttl, it.secret_id_num_uses)).collect();
        assert_eq!(found, [("shop", Some(Span::from_secs(1200)), Some(1))], "{}", file.0);
    }
}

#[test]
fn a_script_unseals_only_if_something_runs_it_and_it_needs_no_person() {
    let unit = ("a.service", "[Service]\nExecStart=vault server\nExecStartPost=/bin/open.sh");
    for (script, expected) in [
        ("vault operator unseal $(cat /etc/key)", true),
        ("vault operator unseal", false),
        ("read -s KEY\nvault operator unseal $KEY", false),
        ("vault operator init > keys\nvault operator unseal $KEY", false),
        ("vault operator init > keys\nwhile true; do vault operator unseal $KEY; done", true),
    ] {
        assert_eq!(shown(&[("open.sh", script), unit]).unseal.is_known(), expected, "{script}");
    }
    let script = ("unseal.sh", "vault operator unseal $KEY");
    for table in ["", "@reboot unseal.sh", "@daily unseal.sh", "#* * * * * unseal.sh"] {
        assert!(
            matches!(shown(&[script, ("crontab", table)]).unseal, Fact::Guessed(Unsealer::People, _)),
            "{table}"
        );
    }
    assert_eq!(shown(&[script, ("crontab", "* * * * * unseal.sh")]).unseal.known(), Some(&Unsealer::Program));
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default()
    })]
    #[test]
    fn no_text_causes_a_panic(
        text in r#"(\[Timer\]\nOnCalendar=|\* |\*/|0 |99|\.\.|[-:é\n${}"=\\%]|snapshot save |audit enable ){0,20}"#
    ) {
        codes("raft", &["vault-backup.timer", "a.yaml", "a.sh", "crontab"].map(|name| (name, &*text)));
    }
}
