//! A record alone, and beside files.

use crate::intake::running::Record;
use crate::intake::{Code, Deployment, Harm};

const SOUND: &str = Record::EXAMPLE;
const DEAD: &str = "members:\n  - { id: old, votes: true, is_alive: false }";

fn surveyed(record: &str, files: &[(&str, &str)]) -> Deployment {
    let folder = tempfile::tempdir().unwrap();
    files.iter().for_each(|(name, text)| std::fs::write(folder.path().join(name), text).unwrap());
    let record = Record::parse("a".as_ref(), record).unwrap();
    assert_eq!(Record::parse("a".as_ref(), &record.to_yaml().unwrap()).unwrap(), record);
    crate::intake::survey_with(&[folder.path().to_owned()], &[], Some(&record)).unwrap().deployments.remove(0)
}

#[test]
fn each_weakness_is_the_only_finding() {
    use {Code::*, Harm::*};
    let found = |text: &str| {
        surveyed(text, &[]).findings.iter().map(|finding| (finding.code, finding.harm)).collect::<Vec<_>>()
    };
    assert_eq!(found(SOUND), []);
    for (old, new, code, harm) in [
        ("members:", DEAD, DeadVoters, NeedsPerson),
        (
            "members:",
            &format!("{DEAD}\n  - {{ id: d, votes: true, is_alive: true }}"),
            DeadVoters,
            LessReserve,
        ),
        ("members:", "members:\n  - { id: d, votes: false }", NonVoters, LessReserve),
        ("2.0.1 }", "2.0.0 }", NodesDiffer, LessReserve),
        ("audit:", "  - { node: b, options: {}, disks: [] }\naudit:", NodesDiffer, LessReserve),
        ("has_leader: true", "has_leader: false", NoFailover, NeedsPerson),
        ("unknown:", "shares: { total: 1, threshold: 1 }\nunknown:", NoSpareShare, LessReserve),
        ("sealed: 0", "sealed: 4", NodeSealed, NeedsPerson),
        ("leases: 100", "leases: 400000", LeasesGrow, LessReserve),
        ("leases: 0", "leases: 3", IrrevocableLeases, LessReserve),
        ("2027", "2026", EndsSoon, NeedsPerson),
        ("9000", "150", DiskFills, Outage),
        ("9000", "10", DiskFills, NeedsPerson),
        ("join: true", "join: false", NoRetryJoin, LessReserve),
        (
            "stdout }, { type: socket",
            "/data/a/x }, { type: file, file: /data/b/x",
            SingleAuditDevice,
            NeedsPerson,
        ),
        ("1h", "32d", LongTokenTtl, LessReserve),
        ("\"1\"", "9", SlowFailover, Outage),
        ("{ type: file, file: stdout },", "", SingleAuditDevice, NeedsPerson),
    ] {
        assert_eq!(found(&SOUND.replacen(old, new, 1)), [(code, harm)], "{new}");
    }
    assert_eq!(found(&SOUND.replace("/data", "/dev/shm")), [(NoVolume, LosesData)]);
}

#[test]
fn what_the_cluster_has_not_told_is_not_known() {
    let facts = |old, new| surveyed(&SOUND.replace(old, new), &[]).facts;
    let whole = facts("members:", DEAD);
    assert_eq!(whole.nodes.known(), Some(&3));
    assert!(whole.configuration.is_known() && whole.audit.is_known() && !whole.route.is_known());
    assert!(!facts("is_alive: true", "is_alive: null").nodes.is_known());
    assert!(!facts("/data/raft", "null").configuration.is_known());
    assert!(!facts("audit:", "#").audit.is_known());
}

#[test]
fn the_cluster_overrides_the_files_and_each_disagreement_is_named() {
    let file = "storage \"raft\" {\npath = \"/a\"\nperformance_multiplier = 1\n}\nseal \"awskms\" {}\n\
                listener \"tcp\" { tls_cert_file = \"a\", tls_key_file = \"b\" }\nmax_lease_ttl = \"24h\"\n";
    let lines = |file: &str| {
        let deployment = surveyed(SOUND, &[("vault.hcl", file)]);
        assert_eq!(deployment.facts.seal.known().unwrap(), "awskms");
        let differing = deployment.findings.iter().filter(|finding| finding.code == Code::ClusterDiffers);
        differing.map(|finding| finding.locations()[0].line).collect::<Vec<_>>()
    };
    assert_eq!(surveyed(SOUND, &[("vaultquake.yaml", "nodes: 5")]).facts.node_count(), 3);
    let one_share = format!("{SOUND}shares: {{ total: 1, threshold: 1 }}");
    let stale = surveyed(&one_share, &[("vaultquake.yaml", "safeguards: { spare_share: true }")]);
    assert_eq!(stale.findings[0].code, Code::NoSpareShare);
    assert!(lines(file).is_empty());
    assert_eq!(
        lines(&file.replace("= 1", "= 2").replace("awskms", "gcpckms").replace("24h", "9h")),
        [5, 7, 3]
    );
}
