//! What the released structs have no field for survives the way through them, and has its own key in files.

use super::unpacked;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, from_value, json};
use std::path::Path;
use vaultquake::model::{AttachFile, KnownFinding, Scenario, Violation};
use vaultquake::{analyse, check, facts::Facts, record};

#[track_caller]
fn read_whole<T: DeserializeOwned + Serialize>(written: Value) -> T {
    let read = from_value(written.clone()).unwrap();
    assert_eq!(json!(read), written);
    read
}

#[test]
fn a_finding_matches_by_its_code_its_text_or_both_and_never_without_one() {
    let older: Violation = read_whole(json!({ "summary": "key 1", "known": null, "evidence": ["line"] }));
    let stale: Violation =
        read_whole(json!({ "summary": "key 2", "known": null, "code": "stale-read", "evidence": ["line"] }));
    assert_eq!(
        (older.code(), stale.code(), stale.evidence_lines()),
        (None, Some("stale-read"), &older.evidence[..])
    );
    for (code, text, expected) in [
        (Some("stale-read"), None, [false, true]),
        (Some("stale-read"), Some("key 1"), [false, false]),
        (None, Some("key 1"), [true, false]),
        (None, None, [false, false]),
    ] {
        let mut written = json!(KnownFinding::default());
        (written["code"], written["match"]) = (json!(code), json!(text));
        let finding: KnownFinding = from_value(written).unwrap();
        assert_eq!(read_whole::<KnownFinding>(json!(finding)), finding);
        assert_eq!([&older, &stale].map(|violation| finding.describes(violation)), expected);
    }
}

#[test]
fn a_switch_is_a_key_in_files_and_never_a_header() {
    let written =
        json!({ "nodes": [], "headers": { "x-team": "a" }, "tls_skip_verify": true, "token_file": "" });
    assert_eq!(Vec::from_iter(read_whole::<AttachFile>(written).http_headers()), [("x-team", "a")]);
}

#[test]
fn the_deployment_stays_below_the_server() {
    let scenario =
        vaultquake::scenario::load_scenario(Path::new("examples/asynchronous-commit.yaml")).unwrap();
    assert_eq!(json!(scenario)["server"], json!(scenario.server));
    assert!(read_whole::<Scenario>(json!(scenario)).server.deployment.asynchronous_commit);
}

#[test]
fn each_checker_finds_what_the_judge_finds() {
    let folder = unpacked("runs/lost-from-the-middle.zip");
    let run = record::read_run(&record::RunFolder::at(folder.path())).unwrap();
    let (facts, rows) = (Facts::of(&run), analyse::judge(&run).invariants);
    assert!(rows.iter().any(|row| !row.violations.is_empty()));
    for (checker, row) in
        check::CHECKERS.iter().filter_map(|it| Some((it, rows.iter().find(|row| row.id == it.id)?)))
    {
        let known = check::KnownFindings::in_run(&facts, true);
        let (alone, _) = check::judged(checker.id, row.gating, (checker.check)(&facts), &known);
        assert_eq!((alone.checked, &alone.violations), (row.checked, &row.violations), "{}", row.id);
    }
}

/// A caller may leave the type of an argument to the compiler, which cannot infer it if the method is generic.
#[expect(dead_code, reason = "it only has to compile")]
async fn arguments_are_inferred(copied: &vaultquake::copied::CopiedCluster, path: &Path) {
    use vaultquake::cluster::{attach::AttachCluster, docker::DockerCluster, process::ProcessCluster};
    fn any<T>() -> T {
        unreachable!()
    }
    let _ = copied.tuned(Default::default());
    let _ = AttachCluster::attach(&Default::default(), path, path, None).await;
    let _ = (ProcessCluster::prepare(any()), DockerCluster::prepare(any()).await);
    let _ = vaultquake::runner::Testbed::prepare(&any(), &any(), &any(), &any(), "").await;
}
