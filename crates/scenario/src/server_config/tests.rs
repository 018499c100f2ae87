//! From the text of a configuration to the scenario that runs with it. `tests/quick/server_config.rs` tests
//! the nodes' files.

use super::*;
use crate::builtin::path_of;
use crate::{Notes, as_file, load_scenario, load_scenario_with, overrides, scenario_from_text};
use vaultquake_input::configcheck::options::{self, ForNodes};
use vaultquake_model::error::Result;
use vaultquake_model::{Scenario, SealKind, ServerConfig, Storage};

const LISTENER: &str = "listener \"tcp\" {\n tls_disable = 1\n}\n";
const RAFT: &str = "storage \"raft\" {\n path = \"/data\"\n}\n";

/// Each text is a file of one folder.
fn read(texts: &[&str]) -> Result<ServerConfig> {
    let folder = tempfile::tempdir().unwrap();
    for (number, text) in texts.iter().enumerate() {
        std::fs::write(folder.path().join(format!("{number}.hcl")), text).unwrap();
    }
    read_config(&[folder.path().to_owned()]).map_err(Into::into)
}

fn scenario(name: &str, texts: &[&str]) -> Result<Scenario> {
    load_scenario_with(&path_of(&format!("{name}.yaml")), &read(texts)?).map_err(Into::into)
}

fn fast(texts: &[&str]) -> (Scenario, String) {
    let scenario = scenario("failover/leader-kill-fast", texts).unwrap();
    let printed = describe_config(&scenario).join("\n");
    (scenario, printed)
}

#[test]
fn the_timing_is_that_of_the_file_even_if_it_is_the_default() {
    let multiplier = |storage: &str| fast(&[LISTENER, storage]).0.server.performance_multiplier;
    assert_eq!(multiplier("storage \"raft\" { performance_multiplier = \"3\" }"), Some(3));
    for ignored in [
        "storage \"raft\" { }",
        "storage \"raft\" { }\nperformance_multiplier = 1",
        "storage \"raft\" { performance_multipler = 1 }",
        "storage \"raft\" { Performance_Multiplier = 1 }",
    ] {
        assert_eq!(multiplier(ignored), None, "{ignored}");
    }
    let printed = fast(&[LISTENER, RAFT]).1;
    assert!(printed.contains("not taken from the scenario: performance_multiplier"), "{printed}");
}

#[test]
fn tls_is_that_of_the_listener_for_other_hosts() {
    let public = "listener \"tcp\" { address = \"[::]:8200\", tls_cert_file = \"c\", tls_key_file = \"k\" }";
    let (scenario, printed) = fast(&[RAFT, LISTENER, public]);
    assert_eq!((scenario.blueprint.tls.enabled, &*scenario.blueprint.tls.min_version), (true, "tls12"));
    assert!(printed.contains("not tested: listener 1 (\"tcp\")"), "{printed}");
    assert!(!fast(&[RAFT, LISTENER]).0.blueprint.tls.enabled);
}

#[test]
fn a_seal_gets_a_stand_in_only_where_a_server_would_read_it() {
    let kind = |seal: &str| fast(&[RAFT, LISTENER, seal]).0.blueprint.seal.kind;
    assert_eq!(kind("SEAL \"AWSKMS\" { }"), SealKind::Transit);
    assert_eq!(kind("seal \"static\" { current_key = \"env://KEY\" }"), SealKind::Static);
    assert_eq!(kind("seal \"awskms\" { disabled = \"true\" }"), SealKind::Shamir);
    assert_eq!(kind("telemetry { seal \"awskms\" { } }"), SealKind::Shamir);
    let refused =
        scenario("keys/rekey-under-load", &[RAFT, LISTENER, "seal \"gcpckms\" { }"]).unwrap_err().to_string();
    assert!(refused.contains("your gcpckms seal has no unseal key shares"), "{refused}");
}

#[test]
fn the_file_selects_the_storage_and_another_one_is_marked_as_untested() {
    let chosen = |storage: &str| {
        let scenario = fast(&[LISTENER, storage]).0;
        (scenario.storage(), scenario.deployment.config.as_ref().unwrap().untested_storage.is_some())
    };
    assert_eq!(chosen("backend \"consul\" { }"), (Storage::Consul, false));
    assert_eq!(chosen("storage \"postgresql\" { ha_enabled = \"true\" }"), (Storage::Postgresql, false));
    assert_eq!(chosen("storage \"postgresql\" { }"), (Storage::Postgresql, true));
    assert_eq!(chosen("storage \"dynamodb\" { }"), (Storage::Raft, true));
    assert_eq!(chosen("storage \"consul\" { }\nha_backend \"etcd\" { }"), (Storage::Consul, true));
}

#[test]
fn files_are_merged_as_by_a_server() {
    let first =
        "storage \"file\" { }\nmax_lease_ttl = \"2h\"\nui = true\ncache_size = 1\nlog_level = \"warn\"";
    let second = "max_lease_ttl = 60\nui = false\ncache_size = 2";
    let printed = fast(&[first, second, RAFT, LISTENER]).1;
    let kept = "kept: max_lease_ttl = \"2h\", ui = true, log_level = \"warn\", cache_size = 2, \
                listener.tls_disable = 1\n";
    assert!(printed.contains(kept) && !printed.contains("\"file\""), "{printed}");
}

#[test]
fn what_no_server_starts_with_is_refused_with_the_cause() {
    let many = "a = 1\n".repeat(3_000);
    for (texts, reason) in [
        (&[LISTENER, "storge \"raft\" { }"][..], "no `storage` stanza"),
        (&[RAFT, "listener \"unix\" { }"], "no `listener \"tcp\"` stanza"),
        (&[LISTENER, "storage \"raft\" { }\nstorage \"file\" { }"], "several `storage` stanzas"),
        (&[RAFT, "listener \"tcp\" { }\ntls_disable = true"], "has no certificate"),
        (&[RAFT, LISTENER, "seal \"awskm\" { }"], "no server has a seal \"awskm\""),
        (&[RAFT, "\ntoken = hunter2"], "1.hcl:2: "),
        (&[LISTENER, "storage { raft { } }"], "`storage` has no type"),
        (&[&many], "more than 2000 options"),
    ] {
        let printed = read(texts).unwrap_err().to_string();
        assert!(printed.contains(reason) && !printed.contains("hunter2"), "{printed}");
    }
}

#[test]
fn a_scenario_names_its_configuration_and_is_written_with_it() {
    let folder = tempfile::tempdir().unwrap();
    let config =
        format!("{LISTENER}seal \"awskms\" {{ }}\nstorage \"raft\" {{ performance_multiplier = 2 }}");
    std::fs::write(folder.path().join("vault.hcl"), config).unwrap();
    let text = "name: x\nsummary: It holds.\nblueprint: alphapulse\nserver: { config: ./vault.hcl \
                }\nload:\n  - { workload: kv2.write, route: leader, rate: 20/s }\nexpect: [no-lost-writes]\n";
    let path = folder.path().join("x.yaml");
    let scenario = scenario_from_text(&path, text).unwrap();
    assert!(overrides(&scenario).iter().any(|line| line.contains("replaced: seal \"awskms\"")));
    let written = as_file(&scenario, "./blueprint.yaml", &Notes::default()).unwrap();
    assert_eq!(scenario_from_text("elsewhere.yaml".as_ref(), &written).unwrap(), scenario, "{written}");
    for (named, reason) in
        [("./other.hcl", "no such file"), ("[]", "is empty"), ("{ a: b }", "a path such as")]
    {
        let printed = scenario_from_text(&path, &text.replace("./vault.hcl", named)).unwrap_err().to_string();
        assert!(printed.contains(reason) && printed.contains("x.yaml:4"), "{printed}");
    }
}

#[test]
fn a_copy_keeps_its_own_seal_and_needs_raft() {
    let mut copy = fast(&[RAFT, LISTENER, "seal \"awskms\" { }"]).0;
    fit_config_to_copy(&mut copy).unwrap();
    assert_eq!((copy.blueprint.seal.kind, copy.blueprint.tls.enabled), (SealKind::Shamir, true));
    let printed = describe_config(&copy).join("\n");
    assert!(
        printed.contains("replaced: listener.tls_disable") && !printed.contains("stands in"),
        "{printed}"
    );
    // The files of --to-files are fitted to a copy that has TLS already.
    let mut next = copy.clone();
    next.deployment.config = fast(&[RAFT, LISTENER]).0.deployment.config;
    fit_config_to_copy(&mut next).unwrap();
    assert!(!next.deployment.config.unwrap().stanza("listener").iter().any(|it| it.is("tls_disable")));
    assert!(fit_config_to_copy(&mut fast(&[LISTENER, "storage \"file\" { }"]).0).is_err());
    let plain = load_scenario(&path_of("failover/leader-kill.yaml")).unwrap();
    let mut same = plain.clone();
    assert!(fit_config_to_copy(&mut same).is_ok() && same == plain);
}

#[test]
fn every_harmless_option_can_be_kept() {
    let harmless = options::table().filter(|known| known.for_nodes == ForNodes::Keep).map(|known| known.name);
    let harmless = std::collections::BTreeSet::from_iter(harmless);
    assert_eq!(harmless.len(), 120, "read `ForNodes::Keep` before you let another option through");
    for name in harmless {
        let printed = fast(&[RAFT, LISTENER, &format!("{name} = 7")]).1;
        assert!(printed.contains(&format!("kept: {name} = 7")), "{printed}");
    }
}
