//! No file of a finished run folder contains a secret of the run, in any common encoding.

use super::runs;
use crate::harness::{Finished, Running, fast, finish, place, vaultquake};
use crate::leaks::files_below;
use base64::Engine;
use base64::alphabet::URL_SAFE;
use base64::engine::general_purpose::{GeneralPurpose, NO_PAD, STANDARD as PADDED};
use std::fs;
use std::path::Path;
use vaultquake_model::record::PRIVATE_DIR;
use vaultquake_model::secret_scan::{Search, Secret};

fn secrets(run: &Finished) -> &[Secret] {
    assert!(run.secrets.len() >= 8);
    &run.secrets
}

fn search(run: &Finished) -> Search {
    Search::new(secrets(run), &[]).unwrap()
}

/// The secrets in the text and their encodings, without the values, so that the output of the test stays
/// safe.
fn leaks_in(text: &[u8], search: &Search) -> Vec<String> {
    search.text(text).into_iter().map(|hit| format!("{}, {}", hit.secret, hit.form)).collect()
}

/// Every secret in the content or the name of a file.
fn leaks_below(root: &Path, search: &Search) -> Vec<String> {
    let mut leaks = Vec::new();
    for path in files_below(root) {
        let name = path.strip_prefix(root).unwrap();
        let bytes = fs::read(&path).unwrap();
        for text in [&bytes[..], name.to_string_lossy().as_bytes()] {
            let found = leaks_in(text, search).into_iter();
            leaks.extend(found.map(|of| format!("{}: {of}", name.display())));
        }
    }
    leaks
}

fn check(run: &Finished) {
    let search = search(run);
    let root = run.folder.root();
    for name in ["run.json", "journal.jsonl", "history.jsonl", "result.json", "report.html", "logs/n1.log"] {
        assert!(root.join(name).is_file(), "{name} is missing: {}", run.ended.all());
    }
    assert_eq!(leaks_below(root, &search), [""; 0]);
    assert_eq!(leaks_in(run.ended.stdout.as_bytes(), &search), [""; 0]);
    assert_eq!(leaks_in(run.ended.stderr.as_bytes(), &search), [""; 0]);
    for path in files_below(root) {
        let has_key = String::from_utf8_lossy(&fs::read(&path).unwrap()).contains("PRIVATE KEY-----\nM");
        assert!(!has_key, "{} has a private key", path.display());
    }
}

pub fn stay_private_in_a_run_that_passes() {
    let run = runs::leader_kill_fast();
    run.ended.expect_code(0);
    check(run);
    assert!(!run.folder.private().join("nodes").exists(), "raft data is kept after a pass");
}

pub fn stay_private_in_a_run_that_does_not() {
    let run = runs::victim_already_dead();
    run.ended.expect_code(2);
    check(run);
    assert!(run.folder.private().join("nodes/n1/data").is_dir(), "raft data is evidence, and is kept");
}

/// The search itself can fail: it finds each secret in each encoding when it is planted in a copy of the
/// folder.
pub fn planted_ones_are_found() {
    let run = runs::leader_kill_fast();
    let root = run.folder.root();
    let copy = place("planted");
    for path in files_below(root) {
        let name = path.strip_prefix(root).unwrap();
        // This large file contains no secret, as the test above shows. Searching it once is enough.
        if !name.starts_with(PRIVATE_DIR) && !name.ends_with("history.jsonl") {
            fs::create_dir_all(copy.join(name).parent().unwrap()).unwrap();
            fs::copy(&path, copy.join(name)).unwrap();
        }
    }
    let mut planted = Vec::new();
    for Secret { name: of, bytes: secret } in secrets(run) {
        let mut inside = b"before ".to_vec();
        inside.extend_from_slice(secret);
        inside.extend_from_slice(b" after");
        let text = String::from_utf8_lossy(secret).into_owned();
        let spelled = [
            PADDED.encode(&inside),
            GeneralPurpose::new(&URL_SAFE, NO_PAD).encode(&inside[1..]),
            hex::encode(inside),
            // The bytes of a key are not text, so the other encodings do not apply to them.
            text.bytes().map(|byte| format!("%{byte:02X}")).collect(),
            serde_json::to_string(&text).unwrap(),
        ];
        let apply = if of.starts_with("bytes of") { 3 } else { spelled.len() };
        for spelled in &spelled[..apply] {
            let name = format!("planted-{}.md", planted.len());
            fs::write(copy.join(&name), format!("| {spelled} |\n")).unwrap();
            planted.push((name, of.clone()));
        }
    }
    let leaks = leaks_below(&copy, &search(run));
    for (name, of) in &planted {
        assert!(
            leaks.iter().any(|leak| leak.starts_with(&format!("{name}: {of}, "))),
            "{name} holds the {of}"
        );
    }
    let clean = |leak: &&String| !planted.iter().any(|(name, _)| leak.starts_with(&format!("{name}: ")));
    assert_eq!(leaks.iter().filter(clean).count(), 0, "found where nothing was planted");
}

pub fn stay_out_of_verbose_output() {
    let directory = place("verbose");
    let file = directory.join("scenario.yaml");
    fs::write(&file, fast("{ at: 0s, kill: leader, heal_after: 2s }")).unwrap();
    let mut command = vaultquake();
    command.args(["run", "-vv"]).arg(file).arg("--out").arg(directory.join("out"));
    let run = finish(Running::start(&directory, &mut command));
    run.ended.expect_stderr(&[
        "INFO taking the machine-wide lock",
        "INFO initialising n1",
        "INFO waiting until n2 is a voter",
        "INFO injecting f1: kill",
        "INFO healing f1",
        " sys/init: 200 in ",
        "; last status: ",
    ]);
    assert!(!run.ended.stdout.contains("INFO"), "{}", run.ended.stdout);
    check(&run);
}
