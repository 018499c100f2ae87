//! Real servers with broken audit trails: the checkers must report them.

use crate::harness::{FAST_STEADY, Finished, Running, finish, place, result, vaultquake};
use std::fs::{self, OpenOptions};
use std::os::unix::fs::PermissionsExt;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Event, InvariantRow, Phase, Verdict};
use vaultquake_test_support::default_server;

fn scenario() -> String {
    FAST_STEADY.replace("expect: [no-lost-writes]", "expect: [audit-complete, no-plaintext]")
}

fn row(folder: &RunFolder, id: &str) -> InvariantRow {
    let rows = result(folder).invariants;
    rows.into_iter().find(|row| row.id == id).unwrap_or_else(|| panic!("there is no row {id}"))
}

/// Sets the server's own option for it without the harness knowing.
pub fn values_written_down_as_they_are() {
    let directory = place("audit-raw");
    let Ok(server) = default_server() else { panic!("it was there before") };
    let wrapper = directory.join("bao");
    let script = format!(
        "#!/bin/sh\n\
         for word in \"$@\"; do case \"$word\" in -config=*)\n\
         sed -i 's/^  options {{/&\\n    log_raw = \"true\"/' \"${{word#-config=}}\";;\n\
         esac; done\n\
         exec '{}' \"$@\"\n",
        server.path.display()
    );
    fs::write(&wrapper, script).unwrap();
    fs::set_permissions(&wrapper, fs::Permissions::from_mode(0o755)).unwrap();
    let file = directory.join("scenario.yaml");
    fs::write(&file, scenario()).unwrap();
    let mut command = vaultquake();
    command.arg("run").arg(file).arg("--out").arg(directory.join("out"));
    command.arg("--server").arg(format!("openbao={}", wrapper.display()));
    let Finished { folder, ended, .. } = finish(Running::start(&directory, &mut command));
    ended.expect_code(1);
    let row = row(&folder, "no-plaintext");
    assert_eq!(row.verdict, Verdict::Fail);
    let says = |phrase: &str| row.violations.iter().any(|violation| violation.summary.contains(phrase));
    assert!(says("the audit files of n1 contain the canary") && says("(raw, in audit.log)"), "{row:#?}");
}

/// Empties the leader's audit file under load.
pub fn entries_that_were_taken_away() {
    let mut run = Running::scenario(&place("audit-emptied"), &scenario());
    let folder = run.folder();
    run.wait_for_event(&folder, "the recovery phase", |event| {
        matches!(event, Event::Phase { phase: Phase::Recovery })
    });
    let file = folder.private().join("nodes/n1/audit/audit.log");
    OpenOptions::new().write(true).truncate(true).open(&file).unwrap();
    let Finished { folder, ended, .. } = finish(run);
    ended.expect_code(1);
    let row = row(&folder, "audit-complete");
    assert_eq!(row.verdict, Verdict::Fail);
    let summary = &row.violations[0].summary;
    assert!(summary.starts_with("no audit file contains"), "{summary}");
}
