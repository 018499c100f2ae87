//! Files of logrotate, seals, groups and zones lead to the right findings and to valid drills.

use crate::reading::DrillResult;
use crate::testing::{HAPROXY, RAFT, SOUND, outage, variant};
use crate::variant::Variant;
use vaultquake_core::load_scenarios::load_scenarios;
use vaultquake_inspect::intake::{Code, Event};

const RELOAD: &str = "ExecReload=/bin/kill --signal HUP $MAINPID";
const AUDIT: (&str, &str) =
    ("setup.sh", "#!/bin/sh\nvault audit enable file file_path=/var/log/vault/audit.log\n");

fn unit(directives: &str) -> String {
    format!(
        "[Service]\nUser=vault\n{directives}\nExecStart=/bin/vault server \
         -config=/a\n[Install]\nWantedBy=a.target\n"
    )
}

/// The code that the drill is to show, `sound` for a drill without one, or why there is no drill.
fn expectation(variant: &Variant, event: Event) -> &'static str {
    if variant.events().all(|drilled| drilled != event) {
        let is_open = variant.plan.differences.iter().any(|difference| difference.can_change_result);
        return if is_open || !variant.deployment.unread.is_empty() { "undecided" } else { "no drill" };
    }
    let folder = tempfile::tempdir().unwrap();
    variant.plan.write(folder.path()).unwrap();
    let loaded = load_scenarios(&[folder.path().join(super::file_name(event))], None);
    assert!(loaded.map_err(|errors| errors.to_string()).unwrap()[0].refusal(1).is_none());
    let found = variant.deployment.findings.iter().find(|finding| finding.shown_by == Some(event));
    found.map_or("sound", |finding| finding.code.name())
}

#[test]
fn a_rotation_means_what_its_options_its_script_and_the_unit_say() {
    let stops = "rotation-stops-server";
    let unopened = "audit-not-reopened";
    for (option, script, directives, expected) in [
        ("create 0600 vault vault", "systemctl reload vault 2>/dev/null || true", RELOAD, "sound"),
        ("", "systemctl kill -s HUP vault.service", "", "sound"),
        ("", "kill -HUP $(pidof vault)", "", "sound"),
        ("", "systemctl is-active -q vault && pkill -1 -x vault", "", "sound"),
        ("", "systemctl reload vault", "", unopened),
        ("", "systemctl reload rsyslog", RELOAD, unopened),
        ("", "systemctl reload vault", "ExecReload=/bin/kill $MAINPID", stops),
        ("", "systemctl kill vault", "Restart=on-failure", stops),
        ("", "service vault restart", RELOAD, stops),
        ("copytruncate", "", RELOAD, "rotation-loses-entries"),
        ("create 0600 root root", "systemctl reload vault", RELOAD, "undecided"),
        ("renamecopy", "systemctl reload vault", RELOAD, "undecided"),
        ("", "systemctl reload openbao", RELOAD, "undecided"),
        ("", "kill -HUP $(cat /run/vault.pid)", RELOAD, "undecided"),
        ("", "pkill -USR1 vault", RELOAD, "undecided"),
        ("", "/opt/after-rotation", RELOAD, "undecided"),
    ] {
        let text =
            format!("/var/log/vault/*.log\n{{\ndaily\n{option}\npostrotate\n{script}\nendscript\n}}\n");
        let written = format!("#!/bin/sh\ncat > /etc/logrotate.d/vault <<'E'\n{text}E\n");
        for file in [("rotate", &*text.replace('\n', "\r\n")), ("install.sh", &written)] {
            let variant = variant(&[RAFT, AUDIT, file, ("vault.service", &unit(directives))]);
            assert_eq!(expectation(&variant, Event::LogRotated), expected, "{option} {script} in {}", file.0);
        }
    }
    let other = ("rotate", "/var/log/vault/server.log {\ncompress\n}\n");
    assert_eq!(expectation(&variant(&[RAFT, AUDIT, other]), Event::LogRotated), "no drill");
}

fn sealed(option: &str, directives: &str, script: &str) -> Variant {
    let seal = format!("seal \"transit\" {{\naddress = \"https://kms\"\nkey_name = \"k\"\n{option}\n}}\n");
    let script =
        format!("#!/bin/sh\nvault policy write s - <<P\npath \"transit/decrypt/k\" {{}}\nP\n{script}\n");
    let unit = unit(directives);
    variant(&[RAFT, ("seal.hcl", &seal), ("vault.service", &unit), ("setup.sh", &script)])
}

#[test]
fn the_token_of_a_seal_needs_a_source_and_renewal() {
    for (option, script, expected) in [
        ("", "", "no drill"),
        ("", "vault token create -policy=s -period=1h", "sound"),
        ("", "vault token create -policy=s -period=1h -explicit-max-ttl=9h", "seal-token-expires"),
        ("disable_renewal = true", "", "seal-token-expires"),
        ("disable_renewal = true", "vault token renew", "undecided"),
    ] {
        assert_eq!(
            expectation(&sealed(option, "EnvironmentFile=/b", script), Event::SealTokenEnds),
            expected
        );
    }
    let lacks_one = |option, directives, script| {
        sealed(option, directives, script)
            .deployment
            .findings
            .iter()
            .any(|finding| finding.code == Code::SealWithoutToken)
    };
    assert!(lacks_one("", "", "") && !lacks_one("", "", "systemctl edit vault"));
    assert!(!lacks_one("token = \"a\"", "", "") && !lacks_one("", "Environment=VAULT_TOKEN=a", ""));
}

#[test]
fn a_foreseen_failure_is_one_risk_with_its_cause_and_its_run() {
    let variant = sealed("disable_renewal = true", "EnvironmentFile=/b", "");
    variant
        .record(Event::SealTokenEnds, Ok(DrillResult { breakdown: Some("n2 exits".into()), ..outage(0.0) }));
    let risks = crate::risks::risks(&variant, &crate::forecast::forecast(&variant, None), Vec::new());
    let shown = risks.iter().filter(|risk| !risk.evidence.is_empty());
    assert_eq!(shown.map(|risk| risk.code).collect::<Vec<_>>(), [Code::SealTokenExpires]);
}

#[test]
fn a_zone_has_a_drill_only_if_no_other_shows_it() {
    let of = |sheet| expectation(&variant(&[RAFT, ("vaultquake.yaml", sheet)]), Event::ZoneLost);
    assert_eq!(
        ["zones: 1", "zones: 2", "zones: 3", "zones: 3\nnodes: 5"].map(of),
        ["no drill", "zone-holds-majority", "no drill", "sound"]
    );
}

#[test]
fn autopilot_decides_what_becomes_of_absent_and_replaced_nodes() {
    let cleanup = |quorum: u8| {
        format!(
            "#!/bin/sh\nvault operator raft autopilot set-config -cleanup-dead-servers \
             -dead-server-last-contact-threshold=5m -min-quorum {quorum}\n"
        )
    };
    let away = |quorum| {
        let variant = variant(&[RAFT, ("setup.sh", &cleanup(quorum)), ("vaultquake.yaml", "nodes: 5")]);
        expectation(&variant, Event::NodeAway)
    };
    assert_eq!([3, 5].map(away), ["autopilot-removes-node", "sound"]);
    let group = r#"resource "aws_launch_template" "a" { user_data = file("boot.sh") }
        resource "aws_autoscaling_group" "a" {
          desired_capacity = 3
          launch_template { id = aws_launch_template.a.id }
        }"#;
    let boot = format!("#!/bin/sh\ncat > /etc/vault.d/vault.hcl <<E\n{}\nE\nsystemctl start vault\n", RAFT.1);
    let with = |script: &str| variant(&[("main.tf", group), ("boot.sh", &boot), ("setup.sh", script)]);
    let replaced = |script: &str| expectation(&with(script), Event::NodesReplaced);
    assert_eq!(["", &cleanup(5)].map(replaced), ["replaced-nodes-vote"; 2]);
    assert_eq!(["vault operator raft remove-peer $1", &cleanup(3)].map(replaced), ["sound"; 2]);
    for comment in [
        "# TODO: remove-peer",
        "echo 'a' # cleanup-dead-servers",
        "a(); // remove_peer",
        "/*\nremove-peer\n*/",
    ] {
        assert_eq!(replaced(comment), "replaced-nodes-vote", "{comment}");
    }
    for program in
        ["[ $# = 0 ] && curl https://a/v1/sys/storage/raft/remove-peer", "# a\nlog(' #1'); remove_peer(id)"]
    {
        let differences = with(program).plan.differences;
        let guess = differences.iter().find(|entry| entry.untested == "whether your program does it");
        assert!(guess.is_some_and(|guess| guess.can_change_result), "{program}");
    }
}

#[test]
fn a_renewed_certificate_needs_a_hook_that_reloads() {
    let tls = RAFT.1.replace(
        "tls_disable = true",
        "tls_cert_file = \"/etc/letsencrypt/live/a/cert.pem\"\ntls_key_file = \"k\"",
    );
    let job = ("renew.cron", "0 3 * * * root certbot renew --deploy-hook 'systemctl reload vault'\n");
    let with = |directives| {
        expectation(
            &variant(&[(RAFT.0, &tls), job, ("vault.service", &unit(directives))]),
            Event::CertificateEnds,
        )
    };
    assert_eq!(["", RELOAD].map(with), ["certificate-not-reloaded", "no drill"]);
    let polling = tls.replace("tls_key_file", "tls_reload_interval = \"1m\"\ntls_key_file");
    let files = [(RAFT.0, &*polling), job, ("vault.service", &unit(""))];
    assert_eq!(expectation(&variant(&files), Event::CertificateEnds), "no drill");
}

#[test]
fn a_slow_leader_is_a_drill_behind_an_impatient_check_and_always_a_guard() {
    let impatient = (HAPROXY.0, &*HAPROXY.1.replace("inter 10s", "inter 1s"));
    let never = ("vaultquake.yaml", "events_per_month: { leader-slow: 0 }");
    for (files, is_drill) in [
        ([RAFT, SOUND[1], HAPROXY], false),
        ([RAFT, SOUND[1], impatient], true),
        ([RAFT, never, impatient], false),
    ] {
        let variant = variant(&files);
        assert_eq!(variant.events().any(|event| event == Event::LeaderSlow), is_drill);
        assert!(variant.plan.drill(Event::LeaderSlow).is_some());
    }
}
