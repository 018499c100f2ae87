//! The library without a server: saved runs, and wrong input. `cargo e2e library::` starts clusters with it.

use crate::stored_files::unpacked;
use std::fs;
use std::io::Write;
use vaultquake::model::Verdict;
use vaultquake::{Conformance, Report, Run, TestCluster};

#[test]
fn a_saved_run_opens_with_its_verdict_and_is_not_changed() {
    for (name, verdict) in [("clean-upgraded", Verdict::Pass), ("lost-from-the-middle", Verdict::Fail)] {
        let folder = unpacked(&format!("runs/{name}.zip"));
        let files = || fs::read_dir(folder.path()).unwrap().count();
        let before = files();
        let report = Report::open(folder.path()).unwrap();
        assert_eq!((report.verdict(), report.violations().count() > 0), (verdict, verdict == Verdict::Fail));
        assert!(report.html().contains("<svg") && report.junit().contains("<testcase"));
        assert_eq!(files(), before);
    }
}

#[test]
fn a_run_in_which_the_harness_failed_has_no_verdict() {
    let folder = unpacked("runs/clean-upgraded.zip");
    let mut journal = fs::File::options().append(true).open(folder.path().join("journal.jsonl")).unwrap();
    writeln!(journal, r#"{{"t_ms":9e5,"event":"harness_error","reason":"the disk is full"}}"#).unwrap();
    let error = Report::open(folder.path()).err().unwrap().to_string();
    assert!(error.contains("the disk is full"), "{error}");
}

#[tokio::test]
async fn wrong_input_is_refused_before_anything_starts() {
    let out = tempfile::tempdir().unwrap();
    let of_run = async |run: Run| run.out(out.path()).execute().await.err().unwrap();
    for (error, words) in [
        (of_run(Run::new("leader-kil")).await, "leader-kill"),
        (of_run(Run::new("scenarios/failover")).await, "name one"),
        (of_run(Run::new("leader-kill").server("consul@1")).await, "consul"),
        (of_run(Run::new("leader-kill").upgrade("openbao@2.7.1", "openbao@2.7.2")).await, "no upgrade"),
        (TestCluster::start("openbao=/nowhere").await.err().unwrap(), "/nowhere"),
        (Conformance::against("http://127.0.0.1:0", "t").only("kv3").run().await.unwrap_err(), "--list"),
        (Report::open(out.path()).err().unwrap(), "there is no run"),
    ] {
        assert!(error.to_string().contains(words), "{words}: {error}");
    }
    assert_eq!(fs::read_dir(out.path()).unwrap().count(), 0);
}
