//! Which readings make a risk, and in which order.

use super::*;
use crate::forecast::forecast;
use crate::reading::{ClientFailure, ClientResult, DrillResult};
use crate::testing::{AGENT, HAPROXY, RAFT, SOUND, outage, variant};
use vaultquake_inspect::intake::Event;

/// The ids of the risks if every drill has an outage of a second, apart from what `change` does to it.
fn measured(variant: &Variant, change: impl Fn(Event, &mut DrillResult)) -> Vec<String> {
    for event in variant.events() {
        let mut reading = outage(1.0);
        change(event, &mut reading);
        variant.record(event, Ok(reading));
    }
    let all = risks(variant, &forecast(variant, Some(99.95)), Vec::new());
    all.into_iter().filter(|risk| !risk.events.is_empty()).map(|risk| risk.id).collect()
}

#[test]
fn a_deployment_that_recovers_quickly_has_no_risk() {
    assert_eq!(measured(&variant(&SOUND), |_, _| {}), Vec::<String>::new());
}

#[test]
fn lost_data_ranks_before_what_needs_a_person_and_that_before_a_slow_failover() {
    let variant = variant(&[RAFT, HAPROXY, AGENT, ("vaultquake.yaml", "unseal: people")]);
    let id = variant.deployment.clients[0].id.clone();
    let found = measured(&variant, |event, reading| match event {
        Event::PowerLoss => reading.lost_writes = 2,
        Event::LeaderLost => {
            *reading = outage(150.0);
            let failure = Some(ClientFailure::Exited);
            reading.clients.push(ClientResult { id: id.clone(), failure, ..ClientResult::default() });
        }
        Event::NodeSealed => reading.ingress.lasting_share = 0.3,
        _ => {}
    });
    assert_eq!(
        found,
        ["lost-writes", &client_risk(&id), "unsealed-by-hand", "balancer-keeps-node", "slow-failover"]
    );
}

#[test]
fn a_route_is_not_blamed_for_a_cluster_that_does_not_serve() {
    let found = measured(&variant(&SOUND), |event, reading| {
        if event == Event::LeaderLost {
            reading.direct.lasting_share = 1.0;
            reading.ingress.lasting_share = 1.0;
        }
    });
    assert_eq!(found, ["no-failover"]);
}

#[test]
fn a_failover_that_the_budget_bears_is_a_risk_only_if_the_files_make_it_slow() {
    let found = |files: &[(&str, &str)]| {
        measured(&variant(files), |event, reading| {
            if event == Event::LeaderLost {
                *reading = outage(25.0);
            }
        })
    };
    let fast = RAFT.1.replace("  path", "  performance_multiplier = 1\n  path");
    let slow = fast.replace("= 1\n", "= 8\n");
    assert_eq!(found(&[(RAFT.0, &slow), SOUND[1], SOUND[2]]), ["slow-failover"]);
    assert_eq!(found(&[(RAFT.0, &fast), SOUND[1], SOUND[2]]), Vec::<String>::new());
}

#[test]
fn an_emptied_store_is_the_loss_of_every_secret() {
    let variant = variant(&SOUND);
    variant.record(Event::PowerLoss, Ok(DrillResult { lost_writes: 9, has_lost_store: true, ..outage(1.0) }));
    let first = risks(&variant, &forecast(&variant, None), Vec::new()).remove(0);
    assert!(first.what.starts_with("A power loss loses every secret"), "{}", first.what);
}

#[test]
fn reads_that_lag_for_seconds_are_a_risk() {
    let found = |stale_s| measured(&variant(&SOUND), |_, reading| reading.stale_s = stale_s).concat();
    assert_eq!([found(0.2), found(17.0)], ["", "stale-reads"]);
}

fn harm(code: Code, files: &[(&str, &str)]) -> Option<Harm> {
    variant(files).deployment.findings.iter().find(|finding| finding.code == code).map(|finding| finding.harm)
}

fn cleanup(wait: &str, quorum: u8) -> String {
    format!(
        "#!/bin/sh\nvault operator raft autopilot set-config -cleanup-dead-servers \
         -dead-server-last-contact-threshold={wait} -min-quorum {quorum}\n"
    )
}

#[test]
fn autopilot_must_spare_a_node_that_is_away_for_minutes() {
    let found = |wait, quorum| {
        let files = [RAFT, ("setup.sh", &cleanup(wait, quorum)), ("vaultquake.yaml", "nodes: 5")];
        harm(Code::AutopilotRemovesNode, &files).is_some()
    };
    assert_eq!(
        [found("1m", 3), found("1m", 5), found("24h", 3), found("$WAIT", 3)],
        [true, false, false, false]
    );
}

#[test]
fn a_group_that_replaces_its_machines_needs_their_voters_removed() {
    let found = |refresh: &str, script: &str| {
        let group = format!(
            r#"resource "aws_launch_template" "a" {{ user_data = file("boot.sh") }}
            resource "aws_autoscaling_group" "a" {{
              desired_capacity = 3
              launch_template {{ id = aws_launch_template.a.id }}
              {refresh}
            }}"#
        );
        let boot =
            format!("#!/bin/sh\ncat > /etc/vault.d/vault.hcl <<E\n{}\nE\nsystemctl start vault\n", RAFT.1);
        harm(Code::ReplacedNodesVote, &[("main.tf", &group), ("boot.sh", &boot), ("setup.sh", script)])
    };
    let rolls = r#"instance_refresh { strategy = "Rolling" }"#;
    assert_eq!([found(rolls, ""), found(rolls, &cleanup("24h", 3))], [Some(Harm::NeedsPerson); 2]);
    assert_eq!(
        [found(rolls, "vault operator raft remove-peer $1"), found(rolls, &cleanup("1m", 3))],
        [None; 2]
    );
    assert_eq!(found("", ""), Some(Harm::LessReserve));
}

#[test]
fn the_token_of_a_transit_seal_must_be_a_periodic_orphan() {
    let found = |options: &str| {
        let seal = "seal \"transit\" {\naddress = \"https://kms\"\nkey_name = \"prod\"\n}\n";
        let script = format!(
            "#!/bin/sh\nvault policy write unseal - <<P\npath \"transit/decrypt/prod\" {{}}\nP\nvault token \
             create {options}\n"
        );
        harm(Code::SealTokenExpires, &[RAFT, ("seal.hcl", seal), ("setup.sh", &script)]).is_some()
    };
    assert_eq!(
        ["-policy unseal -policy=a", "-policy=unseal -orphan -period=24h", "-policy=a"].map(found),
        [true, false, false]
    );
}
