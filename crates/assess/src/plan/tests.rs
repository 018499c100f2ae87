//! The drills fit the deployment, and are valid scenarios.

use crate::equipment::Equipment;
use crate::testing::{AGENT, HAPROXY, RAFT, SOUND, equipped, variant, variant_on};
use crate::variant::Variant;
use vaultquake_core::load_scenarios::load_scenarios;
use vaultquake_inspect::intake::Event;

const POSTGRES: (&str, &str) = (
    "vault.hcl",
    "storage \"postgresql\" {\n  connection_url = \"postgres://vault:CANARY@db.example/vault\"\n  \
     ha_enabled = true\n}\nlistener \"tcp\" {\n  address = \"0.0.0.0:8200\"\n  tls_disable = true\n}\n",
);
const FILE: (&str, &str) =
    ("vault.hcl", "storage \"file\" {\n  path = \"/v\"\n}\nlistener \"tcp\" {\n  tls_disable = true\n}\n");
const RULES: (&str, &str) = (
    "rules.yml",
    "groups:\n  - name: vault\n    rules:\n      - alert: VaultDown\n        expr: up{job=\"vault\"} == \
         0\n        for: 2m\n",
);

fn has(variant: &Variant, event: Event) -> bool {
    variant.plan.drill(event).is_some()
}

#[test]
fn the_seal_and_the_storage_choose_the_drills() {
    let shamir = variant(&[RAFT]);
    let sound = variant(&SOUND);
    let postgres = variant(&[POSTGRES]);
    assert!(has(&shamir, Event::NodeSealed) && !has(&shamir, Event::KmsAway));
    assert!(has(&sound, Event::KmsAway) && !has(&sound, Event::StorageAway));
    assert!(has(&postgres, Event::StorageAway) && !has(&postgres, Event::DiskFull));
    let unsealer = ("vaultquake.yaml", "unseal: program");
    assert!(!has(&variant(&[RAFT, unsealer]), Event::NodeSealed));
    assert!(!has(&variant(&[FILE]), Event::Partition));
}

#[test]
fn what_no_drill_can_stop_is_not_called_needless() {
    let plan = variant(&[("vaultquake.yaml", "storage: gcs\naudit: syslog")]).plan;
    let is_needed = |event| plan.not_run.iter().find(|drill| drill.event == event).unwrap().is_needed;
    assert!(is_needed(Event::StorageAway) && is_needed(Event::AuditBlocked));
    assert!(!is_needed(Event::DiskFull) && !is_needed(Event::PowerLoss));
}

#[test]
fn what_the_machine_cannot_test_is_named() {
    let bare = Equipment {
        has_haproxy: false,
        has_prometheus: false,
        is_root: false,
        lacks_namespaces: Some(String::new()),
        ..equipped()
    };
    let plan = variant_on(bare, &[RAFT, HAPROXY, AGENT, RULES]).plan;
    assert_eq!(plan.gaps.len(), 3, "{:?}", plan.gaps);
    assert!(plan.not_run.iter().any(|drill| drill.event == Event::DiskFull && drill.is_needed));
}

#[test]
fn every_drill_is_a_scenario_that_can_get_a_verdict_and_has_no_secret() {
    let promises = |text| ("vaultquake.yaml", text);
    let deployments: [&[(&str, &str)]; 9] = [
        &[promises("storage: raft\nseal: awskms\nroute: { check: tcp, interval: 5s, unhealthy_after: 2 }")],
        &[promises("storage: postgresql")],
        &[promises("storage: gcs")],
        &[RAFT, HAPROXY, AGENT, RULES, promises("kind: deployment\naudit: [file]\nfailover: 20s\n")],
        &[RAFT, AGENT, promises("kind: deployment\naudit: [socket]\nnodes: 2\n")],
        &[RAFT, promises("kind: deployment\naudit: [file, socket]\nnodes: 5\n")],
        &SOUND,
        &[POSTGRES, ("postgresql.conf", "shared_buffers = 1GB\nsynchronous_commit = off\n")],
        &[FILE, AGENT, RULES],
    ];
    let mut problems = Vec::new();
    for files in deployments {
        let plan = variant(files).plan;
        let folder = tempfile::tempdir().unwrap();
        plan.write(folder.path()).unwrap();
        assert!(plan.texts().all(|(_, text)| !text.contains("CANARY")));
        match load_scenarios(&[folder.path().to_owned()], None) {
            Ok(loaded) => {
                assert_eq!(loaded.len(), plan.drills.len() + plan.guards.len());
                let uncertainties =
                    loaded.iter().map(|drill| (&drill.path, drill.refusal(1), drill.warnings(1)));
                let uncertainties =
                    uncertainties.filter(|(_, refusal, warnings)| refusal.is_some() || !warnings.is_empty());
                problems.extend(uncertainties.map(|uncertainty| format!("{uncertainty:?}")));
            }
            Err(errors) => problems.push(errors.to_string()),
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

#[test]
fn the_leader_is_lost_only_when_its_followers_have_their_usual_timeouts() {
    let steady_s = |files: &[(&str, &str)], event| {
        let plan = variant(files).plan;
        let folder = tempfile::tempdir().unwrap();
        plan.write(folder.path()).unwrap();
        let drill = load_scenarios(&[folder.path().join(super::file_name(event))], None).unwrap();
        drill[0].scenario.steady.0.as_secs()
    };
    let quick = RAFT.1.replace("storage \"raft\" {", "storage \"raft\" {\n  performance_multiplier = 1\n");
    assert_eq!(steady_s(&[RAFT], Event::LeaderLost), 22);
    assert_eq!(steady_s(&[RAFT], Event::FollowerLost), 5);
    assert_eq!(steady_s(&[(RAFT.0, &quick)], Event::LeaderLost), 5);
    assert_eq!(steady_s(&[POSTGRES], Event::LeaderLost), 5);
}

#[test]
fn a_login_that_works_only_once_decides_nothing() {
    use crate::testing::{AGENT, RAFT, variant};
    let uncertainties =
        |agent: &str| super::untried::spent_logins(&variant(&[RAFT, (AGENT.0, agent)]).deployment).len();
    assert_eq!(uncertainties(AGENT.1), 1);
    assert_eq!(
        uncertainties(&AGENT.1.replace("= \"s\"", "= \"s\"\nremove_secret_id_file_after_reading = false")),
        0
    );
}

#[test]
fn a_job_that_prunes_the_newest_snapshots_is_no_sound_backup() {
    use crate::testing::{RAFT, variant};
    let read = |age: &str| {
        let job = format!(
            "0 * * * * root vault operator raft snapshot save /b/$(date +\\%s).snap; find /b -mtime {age} \
             -delete\n"
        );
        variant(&[RAFT, ("backup.cron", &job)]).deployment.facts.backup.is_known()
    };
    assert!(read("+14") && !read("-14"));
}

#[test]
fn non_voters_never_lead_a_drill_and_do_not_save_a_zone() {
    let sheet = "kind: deployment\nserver: openbao@2.7.2\nnodes: 5\nnon_voters: 2\nzones: 2\n";
    let variant = variant(&[RAFT, ("vaultquake.yaml", sheet)]);
    assert_eq!(variant.plan.nodes, "3 voters and 2 non-voters");
    let findings: Vec<_> = variant.deployment.findings.iter().map(|finding| &*finding.what).collect();
    for part in ["Only 3 of the 5 servers can lead", "One zone holds 2 of the 3 voters"] {
        assert!(findings.iter().any(|what| what.starts_with(part)), "{findings:?}");
    }
    let folder = tempfile::tempdir().unwrap();
    variant.plan.write(folder.path()).unwrap();
    assert!(has(&variant, Event::ZoneLost));
    for drill in &variant.plan.drills {
        let scenario =
            vaultquake_scenario::load_scenario(&folder.path().join(super::file_name(drill.event))).unwrap();
        let numbers: Vec<_> = scenario.non_voters().iter().map(|node| node.as_str()).collect();
        assert_eq!(numbers, [["n4", "n5"], ["n3", "n4"], ["n2", "n3"]][usize::from(drill.first_host) - 1]);
    }

    let of_vault = crate::testing::variant(&[
        RAFT,
        ("vaultquake.yaml", &sheet.replace("openbao@2.7.2", "vault@1.21.4")),
    ]);
    assert_eq!(of_vault.plan.nodes, "3 nodes");
    assert!(of_vault.plan.assumptions.concat().contains("no node for your 2 non-voters"));
}
