//! Twins of clusters with non-voters or auto-unseal.

use super::tests::{SHEET, Team, assert_has, node, planned};
use crate::intake::running::Record;
use vaultquake_model::{NodeId, Placement};

const OPENBAO: &str = "kind: deployment\nserver: openbao@2.7.2\n";

/// The file of the first non-voter comes first by its name.
fn with_non_voters(sheet: &str) -> Team {
    let add = |team: Team, name| {
        let (file, text) = node(name, "raft", "shamir");
        team.with(&file, &text.replace("path =", "retry_join_as_non_voter = true\npath ="))
    };
    ["0", "e"].into_iter().fold(Team::new("raft", "shamir"), add).with("vaultquake.yaml", sheet)
}

#[test]
fn the_files_of_non_voters_run_as_non_voters_and_never_first() {
    let scenario = planned(&with_non_voters(OPENBAO).twin().unwrap(), "zone-lost").unwrap();
    assert_eq!(scenario.non_voters(), ["n4", "n5"].map(NodeId::new));
    let hosts = &scenario.deployment.hosts;
    let asks = hosts.listed.iter().map(|host| host.config[0].text.contains("as_non_voter"));
    assert_eq!(asks.collect::<Vec<_>>(), [false, false, false, true, true]);
    assert_eq!(hosts.placement, Placement::OnHosts);
    assert_has(&scenario.deployment.provenance.unwrap().yours, "3 voters and 2 non-voters");
}

#[test]
fn a_server_without_non_voters_runs_only_the_voters_and_says_so() {
    let scenario = planned(&with_non_voters(SHEET).twin().unwrap(), "leader-kill").unwrap();
    assert_eq!((scenario.blueprint.nodes, scenario.deployment.hosts.listed.len()), (3, 3));
    assert!(scenario.non_voters().is_empty());
    assert_has(&scenario.deployment.provenance.unwrap().stand_ins, "no node for your 2 non-voters");
}

#[test]
fn a_statement_or_a_record_names_non_voters_that_no_file_shows() {
    let team =
        Team::new("raft", "shamir").with("vaultquake.yaml", &format!("{OPENBAO}nodes: 4\nnon_voters: 1\n"));
    assert_eq!(planned(&team.twin().unwrap(), "leader-kill").unwrap().non_voters(), [NodeId::new("n4")]);

    let mut record = Record::parse("prod.yaml".as_ref(), Record::EXAMPLE).unwrap();
    record.product = Some("openbao".into());
    record.version = Some("2.7.2".into());
    record.seal = Some("shamir".into());
    record.members[1].votes = false;
    let team = team.with("vaultquake.yaml", "kind: deployment\nrecord: prod.yaml\n");
    let twin = team.with("prod.yaml", &record.to_yaml().unwrap()).twin().unwrap();
    assert_eq!((twin.spec.voters.unwrap().all, twin.spec.non_voters), (3, vec![NodeId::new("n2")]));
}

#[test]
fn one_voter_has_no_failover() {
    let team = Team::new("raft", "shamir").with("vaultquake.yaml", &format!("{OPENBAO}non_voters: 2\n"));
    let error = planned(&team.twin().unwrap(), "leader-kill").unwrap_err().to_string();
    assert!(error.contains("the cluster has one voter"), "{error}");
}

#[test]
fn auto_unseal_loses_only_the_rekey_and_the_message_names_the_seal_of_the_team() {
    let twin = Team::new("raft", "awskms").with("vaultquake.yaml", SHEET).twin().unwrap();
    for name in [
        "applications",
        "leader-sealed",
        "snapshot-under-load",
        "snapshot-after-partition",
        "recovery/total-loss",
    ] {
        planned(&twin, name).unwrap();
    }
    let error = planned(&twin, "rekey-under-load").unwrap_err().to_string();
    assert!(error.contains("your awskms seal") && !error.contains("transit"), "{error}");
}
