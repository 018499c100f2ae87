//! What a long run removes was checked first.

use super::follow_audit::LAG;
use super::shorten_log::PARTS_KEPT;
use super::{Digest, NodeRemains, RunFiles};
use serde_json::json;
use std::fs::{self, OpenOptions};
use std::io::Write;
use std::time::Instant;
use vaultquake_cluster::backend::NodeFiles;
use vaultquake_model::record::Journal;
use vaultquake_model::secret_scan::{RunSecrets, Secret};
use vaultquake_model::{AuditRead, Entry, Event, NodeId, PlaceKind, PlaintextSearch};

const CANARY: &str = "vqc0123456789ab";
const LIMIT: u64 = 2_000;

/// A node and a clock that jumps by seconds.
struct Simulation {
    folder: tempfile::TempDir,
    digest: Digest,
    now_us: u64,
    operations: u64,
}

impl Simulation {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let at = |name: &str| folder.path().join(name);
        fs::write(at("audit.log"), "from before the run\n").unwrap();
        let files = NodeFiles { audit: vec![at("audit.log")], log: Some(at("n1.log")), data: None };
        let nodes = vec![NodeRemains { id: NodeId::new("n1"), url: "https://n1".into(), files }];
        let files = RunFiles { nodes, kv_mount: "secret".into(), stored: "sys/policy/".into() };
        let secrets = vec![Secret { name: "canary".into(), bytes: CANARY.into() }];
        let secrets = RunSecrets { secrets, tenants: vec!["t1".into()] };
        let journal = Journal::create(&at("journal.jsonl"), Instant::now()).unwrap();
        let digest = Digest::new(&files, &secrets, jiff::Timestamp::UNIX_EPOCH, journal).unwrap();
        Self { folder, digest, now_us: 1_000_000, operations: 0 }
    }

    fn append(&self, file: &str, text: &str) {
        let path = self.folder.path().join(file);
        OpenOptions::new().create(true).append(true).open(path).unwrap().write_all(text.as_bytes()).unwrap();
    }

    /// An acknowledged request with these kinds of entries. The response to a deletion has no id.
    fn request(&mut self, op: &str, sent_us: u64, entries: &[&str]) {
        self.operations += 1;
        let id = format!("r{}", self.operations);
        let (verb, request) = if op == "kv2.delete" { ("delete", None) } else { ("read", Some(&id)) };
        for kind in entries {
            let request = json!({ "id": id, "operation": verb, "path": "secret/data/t1/vq-7" });
            self.append("audit.log", &format!("{}\n", json!({ "type": kind, "request": request })));
        }
        let operation = json!({ "id": self.operations, "op": op, "route": "any", "due_us": sent_us, "sent_us": sent_us,
            "done_us": self.now_us + 9, "outcome": "ok", "key": 7, "request": request });
        self.digest.acknowledge(&serde_json::from_value(operation).unwrap());
    }

    /// Seconds with a read and a deletion each.
    fn serve(&mut self, seconds: usize) {
        for _ in 0..seconds {
            self.request("kv2.read", self.now_us, &["request", "response"]);
            self.request("kv2.delete", self.now_us, &["request", "response"]);
            self.now_us += 1_000_000;
            self.digest.read_audit_files(self.now_us);
            self.digest.rotate_audit_files(LIMIT, |_| true).unwrap();
        }
    }

    fn files(&self, beginning: &str) -> usize {
        let names = fs::read_dir(self.folder.path()).unwrap().map(|entry| entry.unwrap().file_name());
        names.filter(|name| name.to_string_lossy().starts_with(beginning)).count()
    }

    fn events(folder: &tempfile::TempDir) -> Vec<Event> {
        let text = fs::read_to_string(folder.path().join("journal.jsonl")).unwrap();
        text.lines().map(|line| serde_json::from_slice::<Entry>(line.as_bytes()).unwrap().event).collect()
    }

    fn finish(self) -> (AuditRead, PlaintextSearch) {
        let searched = self.digest.finish(self.now_us + 10);
        let Some(Event::AuditRead(read)) = Self::events(&self.folder).pop() else {
            panic!("it was not written")
        };
        (*read, searched)
    }
}

#[test]
fn every_request_is_found_although_few_files_are_left() {
    let mut sim = Simulation::new();
    sim.serve(200);
    assert!(sim.files("audit.log") <= 6, "{}", sim.files("audit.log"));
    assert_eq!(Simulation::events(&sim.folder), []);
    let (read, searched) = sim.finish();
    assert_eq!((read.acknowledged, read.audited, read.missing_total, read.unjoinable), (400, 400, 0, 0));
    assert_eq!((read.files[0].entries, read.files[0].broken, read.unread.len()), (800, 0, 0));
    assert_eq!(searched.places[0].files, 30);
    assert!(searched.places[0].control_found && searched.hits.is_empty(), "{searched:?}");
}

#[test]
fn a_missing_entry_and_a_secret_in_a_removed_file_are_in_the_journal_before_the_end() {
    let mut sim = Simulation::new();
    sim.serve(3);
    sim.request("kv2.read", sim.now_us, &["request"]);
    sim.request("kv2.delete", sim.now_us, &[]);
    sim.append("audit.log", &format!("{CANARY}\n"));
    sim.serve(60);
    assert!(!sim.folder.path().join("audit.log.1").exists());
    let events = Simulation::events(&sim.folder);
    let [Event::PlaintextSearched(searched), Event::AuditRead(read)] = &events[..] else {
        panic!("{events:?}")
    };
    assert!(searched.hits[0].file == "audit.log.1" && !searched.unread.is_empty());
    assert_eq!(read.missing[0].operations, [7]);
    let (read, searched) = sim.finish();
    assert_eq!((read.missing_total, searched.hits_total, searched.unread.len()), (2, 1, 0));
}

#[test]
fn a_removed_file_is_searched_for_the_passwords_that_were_issued_meanwhile() {
    const PASSWORD: &str = "made-up-Pa55word-0123";
    let mut sim = Simulation::new();
    sim.serve(3);
    sim.digest.look_for_issued(&[("database password", PASSWORD.into())]).unwrap();
    sim.append("audit.log", &format!("{PASSWORD} {CANARY}\n"));
    sim.serve(60);
    let (_, searched) = sim.finish();
    let mut found: Vec<_> = searched.hits.iter().map(|hit| hit.secret.as_str()).collect();
    found.sort_unstable();
    assert_eq!(found, ["canary", "database password 0"]);
}

#[test]
fn a_renamed_file_stays_until_the_server_has_opened_a_new_one() {
    let mut sim = Simulation::new();
    sim.append("audit.log", &"\n".repeat(3_000));
    for second in 2..3 * LAG as u64 {
        sim.digest.read_audit_files(second * 1_000_000);
        sim.digest.rotate_audit_files(LIMIT, |_| true).unwrap();
    }
    assert!(sim.folder.path().join("audit.log.1").exists() && sim.files("audit.log") == 1);
}

#[test]
fn what_could_not_be_joined_is_never_the_servers_failure() {
    let mut sim = Simulation::new();
    sim.serve(2 * LAG);
    // The harness records it so late that its entries would have been read already.
    sim.request("kv2.read", 1_000_000, &[]);
    let (read, _) = sim.finish();
    assert_eq!((read.unjoinable, read.missing_total), (1, 0));

    let mut sim = Simulation::new();
    sim.request("kv2.read", sim.now_us, &["request", "response"]);
    fs::write(sim.folder.path().join("audit.log"), "").unwrap();
    let (read, _) = sim.finish();
    assert!(read.unread[0].reason.contains("truncated"), "{read:?}");
}

#[test]
fn a_shortened_log_keeps_its_elections_and_reports_its_panics_and_secrets() {
    let mut sim = Simulation::new();
    let line = |text: &str| format!("2026-11-22T03:00:07.000Z [INFO]  {text}\n");
    sim.append("n1.log", &(line(CANARY) + "panic: failed to store data\n\ngoroutine 1 [running]:\n"));
    for term in 0..40 {
        sim.append("n1.log", &line(&format!("storage.raft: entering leader state: {term}")));
        sim.append("n1.log", &line("core: something else").repeat(80));
        sim.digest.shorten_logs(LIMIT).unwrap();
    }
    let log = fs::read_to_string(sim.folder.path().join("n1.log")).unwrap();
    assert_eq!(log.matches("entering leader state").count(), 40);
    assert!(log.len() < 4_000 && log.ends_with("something else\n"), "{log}");
    assert_eq!(sim.files("n1.log."), PARTS_KEPT as usize);
    let events = Simulation::events(&sim.folder);
    let [Event::PlaintextSearched(_), Event::ServerDefect(defect)] = &events[..] else {
        panic!("{events:?}")
    };
    assert_eq!(defect.lines[0], "panic: failed to store data");
    let (_, searched) = sim.finish();
    assert_eq!((searched.hits_total, searched.hits[0].kind), (1, PlaceKind::ServerLog));
}
