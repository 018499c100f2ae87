//! What the file can say, and what it refuses.

use super::*;
use crate::intake::{AuditDevice, Basis};
use vaultquake_model::{Product, Span};

fn read(text: &str) -> Result<PromisesFile, InputError> {
    from_text(Path::new("vaultquake.yaml"), text)
}

#[test]
fn every_key_is_read() {
    let text = "kind: deployment\nslo: 99.95 %\nfailover: 30s\nrto: 1h\nrpo: 0\ntime_to_respond: 15m\n\
                    events_per_month:\n  leader-lost: 2\n  power-loss: 0.1\nserver: vault@1.21.4\nnodes: 5\n\
                    audit: [file, socket]\nbackup_every: 6h\n";
    let file = read(text).unwrap();
    assert_eq!(file.promises.slo_percent, Some(99.95));
    assert_eq!(file.promises.rpo, Some(Span::from_secs(0)));
    assert_eq!(file.promises.events_per_month[&Event::PowerLoss], 0.1);
    let facts = file.facts;
    assert_eq!(facts.product.known(), Some(&Product::Vault));
    assert_eq!(facts.version.known().unwrap(), "1.21.4");
    assert_eq!((facts.node_count(), facts.nodes.location().unwrap().line), (5, 11));
    assert_eq!(facts.audit.known().unwrap()[1].value, AuditDevice::Socket);
    assert_eq!(promises_schema()["properties"].as_object().unwrap().len(), KEYS.len());
}

#[test]
fn errors_have_the_line_and_a_way_out() {
    for (text, part) in [
        ("slo: 99.9\nfailovr: 3s", ":2: the key `failovr` is unknown; did you mean `failover`?"),
        ("kind: Deployment\nslo: 99", ":1: this is another kind of file"),
        ("slo: 0.999", ":1: `slo` must be a percentage"),
        ("slo: 99.9\nrto: 5", ":2: `rto`: `5` is not a duration"),
        ("slo: 99.9\nevents_per_month:\n  leader_lost: 1", ":3: the event `leader_lost` is unknown; did you"),
        ("slo: 99.9\nevents_per_month:\n  partition: -1", ":3: `partition` needs a number"),
        ("slo: 99.9\nserver: consul", ":2: `server` must be"),
        ("slo: 99.9\nnodes: 0", ":2: `nodes` must be"),
        ("slo: 99.9\naudit: [sockt]", "did you mean `socket`?"),
        ("slo: 99.9\nstorage: rafts", "did you mean `raft`?"),
        ("slo: 99.9\nroute: alb", ":2: `route` must be"),
        ("slo: 99.9\nroute: { check: tcp }", ":2: `route` lacks `interval`"),
        ("slo: 99.9\nroute:\n  check: tcp\n  interval: 0s", ":4: `interval` must be"),
        ("slo: 99.9\nroute:\n  chek: tcp", ":3: the key `chek`"),
        ("slo: 99.9\nconfig: nowhere.hcl", ":2: `config` must be"),
        ("slo: 99.9\nnodes: 3\nnodes: 5", ":3: this key is set twice"),
        ("slo: [99.9\n", "not valid YAML"),
    ] {
        assert!(has_promises(text, true), "{text}");
        let message = read(text).unwrap_err().to_string();
        assert!(message.contains(part), "{message}");
    }
}

#[test]
fn other_files_are_not_taken_for_one() {
    for (text, when_typed, in_a_folder) in [
        ("kind: deployment # ours\nslo: 99\nanything: 1", true, true),
        ("kind: deployment\nnodes: 3", true, true),
        ("kind: deployment\nimage: shop\nserver: {}", true, false),
        ("{ \"slo\": 99.9 }", true, false),
        ("rto: 4h\nrpo: 1h", true, false),
        ("kind: Deployment\nname: deployment", false, false),
        ("slo: 99\nservice: shop", false, false),
        ("nodes: 3 # slo", false, false),
        ("", false, false),
    ] {
        let found = [true, false].map(|is_typed| is_meant(Path::new("shop/promises.yaml"), text, is_typed));
        assert_eq!(found, [when_typed, in_a_folder], "{text}");
    }
}

#[test]
fn every_example_states_its_fact_and_the_sheet_writes_it_back() {
    for (index, row) in Facts::default().sheet().into_iter().enumerate() {
        let described = row.fact.describe();
        for example in described.examples.iter().filter(|example| !example.ends_with(".hcl")) {
            let facts = read(&format!("{}: {example}", described.key)).unwrap().facts;
            let stated = facts.sheet().remove(index);
            assert_eq!((stated.basis, stated.question), (Basis::Stated, None), "{example}");
            assert_eq!(read(&stated.statement.unwrap()).unwrap().facts, facts);
        }
    }
}

#[test]
fn a_key_without_a_value_states_nothing() {
    assert_eq!(read("kind: deployment\nnodes:\naudit:\nroute:\n").unwrap().facts, Facts::default());
}
