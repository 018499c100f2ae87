//! Joins the acknowledged operations of the load with the audit entries of all nodes.
//!
//! The response to a request contains an id, and so do its audit entries. If a standby forwarded the request,
//! it is the leader's id. Responses without a body have no id; these are counted by path or by kind. A
//! standby's own attempt also leaves a pair of entries, but its response is an error, so only responses
//! without an error count.
//!
//! The join keeps each request id in memory. The ids of a large history are therefore divided into parts, and
//! the files are read once for each part.

use super::RunFiles;
use super::find_files::{is_compressed, name, with_rotated};
use super::match_without_id::AuditMatchKey;
use std::collections::hash_map::Entry;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::{BuildHasher, RandomState};
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;
use vaultquake_load::AuditEntry;
use vaultquake_model::record::open_text;
use vaultquake_model::{AuditFileRead, AuditRead, LackingField, Operation, Unaudited, Unread, Workload};

/// The maximum number of missing operations in the journal.
const MISSING_MAX: usize = 50;
/// The same when the files are read once. The judge needs all that a power loss took, to tell them from any
/// others.
const MISSING_AT_THE_END_MAX: usize = 50_000;
const OPERATIONS_MAX: usize = 5;
/// No entry is as long as this. The limit keeps such a line from filling the memory.
pub(super) const LINE_MAX: u64 = 16 << 20;
const BUFFER_BYTES: usize = 1 << 18;
/// A history of this size has about two million requests, whose ids take about 300 MB.
const HISTORY_BYTES_PER_PART: u64 = 512 << 20;

struct ByRequest {
    operation: u64,
    done_us: u64,
    is_login: bool,
    /// A request of the user or of a preset may have another sender.
    is_of_tenant: bool,
    has_request: bool,
    has_answer: bool,
}

/// Acknowledged operations without an id that cannot be distinguished.
#[derive(Default)]
struct ByPath {
    operations: Vec<u64>,
    acknowledged: u64,
    /// By request id: when it was first seen, and whether it has a request and a response.
    unsettled: BTreeMap<Box<str>, (u64, bool, bool)>,
    requests: u64,
    answers: u64,
    whole: u64,
}

#[derive(Default)]
pub(super) struct Join {
    /// The time by which the entries that are now taken had been written.
    pub now_us: u64,
    by_request: HashMap<Box<str>, ByRequest>,
    by_path: BTreeMap<AuditMatchKey, ByPath>,
    /// Whether the load wrote to a mount of KV version 1, whose paths have another form.
    has_values: bool,
    is_read_once: bool,
    /// `None` if all request ids are joined at once.
    part: Option<Part>,
    read: AuditRead,
    lacking: BTreeMap<&'static str, u64>,
}

/// The request ids that one reading of the files joins.
struct Part {
    number: u64,
    count: u64,
    hasher: RandomState,
}

pub fn read(history: &Path, remains: &RunFiles, is_cancelled: &dyn Fn() -> bool) -> io::Result<AuditRead> {
    read_in_parts(history, remains, history.metadata()?.len() / HISTORY_BYTES_PER_PART + 1, is_cancelled)
}

fn read_in_parts(
    history: &Path,
    remains: &RunFiles,
    count: u64,
    is_cancelled: &dyn Fn() -> bool,
) -> io::Result<AuditRead> {
    let mut join = Join { is_read_once: true, ..Join::default() };
    let hasher = RandomState::new();
    for number in 0..count {
        join.part = if count > 1 { Some(Part { number, count, hasher: hasher.clone() }) } else { None };
        for_each_line(history, is_cancelled, |line| {
            // The judging half reports lines that cannot be read.
            let Ok(operation) = serde_json::from_slice::<Operation>(line) else { return };
            // The entries of an operation without an id can be in any part, so it is known from the first.
            if operation.request.as_deref().map_or(number == 0, |id| join.is_in_part(id)) {
                join.acknowledge(&operation);
            }
        })?;
        read_files(&mut join, remains, is_cancelled);
        join.settle(u64::MAX);
    }
    join.settle_all();
    Ok(join.so_far())
}

fn read_files(join: &mut Join, remains: &RunFiles, is_cancelled: &dyn Fn() -> bool) {
    join.read.files.clear();
    join.read.unread.clear();
    // Nodes may share an audit file.
    let mut known = BTreeSet::new();
    for node in &remains.nodes {
        let mut unread =
            |reason, absent| join.read.unread.push(Unread { node: node.id.clone(), reason, absent });
        let mut files = Vec::new();
        if node.files.audit.is_empty() {
            unread("the path of the audit files is not known".into(), false);
        }
        for file in &node.files.audit {
            match with_rotated(file) {
                Ok(found) => files.extend(found),
                Err(error) => {
                    unread(format!("{}: {error}", name(file)), error.kind() == io::ErrorKind::NotFound)
                }
            }
        }
        files.retain(|path| known.insert(path.clone()));
        for path in files {
            let file = name(&path);
            if is_compressed(&path) {
                let reason = format!("{file} is compressed");
                join.read.unread.push(Unread { node: node.id.clone(), reason, absent: false });
                continue;
            }
            let mut counted = AuditFileRead { node: node.id.clone(), file, bytes: 0, entries: 0, broken: 0 };
            let done = for_each_line(&path, is_cancelled, |line| {
                counted.bytes += line.len() as u64 + 1;
                join.take(line, &remains.kv_mount, &mut counted);
            });
            if let Err(error) = done {
                let reason = format!("{}: {error}", counted.file);
                join.read.unread.push(Unread { node: node.id.clone(), reason, absent: false });
            }
            join.read.files.push(counted);
        }
    }
}

/// Calls `f` for each line, without its line feed. Only one line is in memory at a time. The last line may
/// lack its line feed.
fn for_each_line(path: &Path, is_cancelled: &dyn Fn() -> bool, mut f: impl FnMut(&[u8])) -> io::Result<()> {
    let mut reader = BufReader::with_capacity(BUFFER_BYTES, open_text(path)?);
    let mut line = Vec::new();
    loop {
        line.clear();
        let read = reader.by_ref().take(LINE_MAX).read_until(b'\n', &mut line)?;
        if read == 0 || is_cancelled() {
            return Ok(());
        }
        f(line.strip_suffix(b"\n").unwrap_or(&line));
    }
}

impl Join {
    fn is_in_part(&self, id: &str) -> bool {
        self.part.as_ref().is_none_or(|part| part.hasher.hash_one(id) % part.count == part.number)
    }

    /// Counts an operation whose entries cannot be searched for.
    pub fn give_up(&mut self, operation: &Operation) {
        self.read.acknowledged += u64::from(needs_entries(operation));
        self.read.unjoinable += u64::from(needs_entries(operation));
    }

    pub fn acknowledge(&mut self, operation: &Operation) {
        if !needs_entries(operation) {
            return;
        }
        self.read.acknowledged += 1;
        self.has_values |= operation.op == Workload::Kv1Write;
        let id = operation.id;
        if let Some(request) = &operation.request {
            let is_login = operation.op == Workload::ApproleLogin;
            let is_of_tenant = !operation.op.is_user_defined() && !operation.op.is_preset();
            let done_us = operation.done_us;
            let has_request = false;
            let has_answer = false;
            let known = ByRequest { operation: id, done_us, is_login, is_of_tenant, has_request, has_answer };
            match self.by_request.entry(request.clone()) {
                Entry::Vacant(free) => {
                    free.insert(known);
                }
                // One pair of entries proves only one request. The judging half reports that two requests had
                // the same id.
                Entry::Occupied(_) => self.read.unjoinable += 1,
            }
            return;
        }
        let Some(asked) = AuditMatchKey::of_operation(operation) else {
            self.read.unjoinable += 1;
            return;
        };
        let of_path = self.by_path.entry(asked).or_default();
        of_path.acknowledged += 1;
        if of_path.operations.len() < if self.is_read_once { MISSING_AT_THE_END_MAX } else { OPERATIONS_MAX }
        {
            of_path.operations.push(id);
        }
    }

    pub fn take(&mut self, line: &[u8], mount: &str, counted: &mut AuditFileRead) {
        if line.is_empty() {
            return;
        }
        let entry = AuditEntry::parse(line).or_else(|| {
            // After an entry that a full disk or a power loss cut off, the next entry follows on the same
            // line.
            counted.broken += 1;
            entry_after_incomplete_one(line)
        });
        let Some(entry) = entry else { return };
        counted.entries += 1;
        if !self.is_in_part(&entry.request.id) {
            return;
        }
        let is_request = entry.kind == "request";
        let is_answer = entry.kind == "response" && entry.error.as_deref().is_none_or(str::is_empty);
        if let Some(known) = self.by_request.get_mut(&*entry.request.id) {
            known.has_request |= is_request;
            known.has_answer |= is_answer;
            // At a login the client has no identity yet.
            let nameless = known.is_login && is_request;
            if known.is_of_tenant {
                self.look_at_fields(&entry, nameless);
            }
            return;
        }
        let of_entry =
            if self.has_values { AuditMatchKey::of_entry_of_values } else { AuditMatchKey::of_entry };
        let audited = of_entry(mount, &entry.request.path, &entry.request.operation);
        let Some(audited) = audited else { return };
        let Some(of_path) = self.by_path.get_mut(&audited) else { return };
        let (_, has_request, has_answer) =
            of_path.unsettled.entry(Box::from(&*entry.request.id)).or_insert((self.now_us, false, false));
        *has_request |= is_request;
        *has_answer |= is_answer;
        if audited.is_of_tenants() {
            self.look_at_fields(&entry, false);
        }
    }

    fn look_at_fields(&mut self, entry: &AuditEntry, nameless: bool) {
        let fields = [
            ("time", !entry.time.is_empty()),
            ("operation", !entry.request.operation.is_empty()),
            ("path", !entry.request.path.is_empty()),
            ("remote_address", !entry.request.remote_address.is_empty()),
            ("tenant_id", entry.has_tenant() || nameless),
        ];
        self.read.entries_of_tenants += 1;
        let mut is_complete = true;
        for (field, _) in fields.into_iter().filter(|(_, has)| !has) {
            *self.lacking.entry(field).or_default() += 1;
            is_complete = false;
        }
        self.read.complete_entries += u64::from(is_complete);
    }

    /// Decides on the operations that had ended by this time, and forgets them. Their entries must have been
    /// taken.
    pub fn settle(&mut self, until_us: u64) {
        let read = &mut self.read;
        for (_, known) in self.by_request.extract_if(|_, known| known.done_us <= until_us) {
            if known.has_request && known.has_answer {
                read.audited += 1;
                continue;
            }
            read.missing_total += 1;
            read.missing.push(Unaudited {
                operations: vec![known.operation],
                acknowledged: 1,
                requests: known.has_request.into(),
                answers: known.has_answer.into(),
                whole: 0,
            });
        }
        for ByPath { unsettled, requests, answers, whole, .. } in self.by_path.values_mut() {
            unsettled.retain(|_, &mut (seen_us, has_request, has_answer)| {
                if seen_us <= until_us {
                    *requests += u64::from(has_request);
                    *answers += u64::from(has_answer);
                    *whole += u64::from(has_request && has_answer);
                }
                seen_us > until_us
            });
        }
        self.limit_missing();
    }

    /// After the last operation and the last entry.
    pub fn settle_all(&mut self) {
        self.settle(u64::MAX);
        for of_path in std::mem::take(&mut self.by_path).into_values() {
            let ByPath { operations, acknowledged, requests, answers, whole, .. } = of_path;
            self.read.audited += whole.min(acknowledged);
            if whole < acknowledged {
                self.read.missing_total += acknowledged - whole;
                self.read.missing.push(Unaudited { operations, acknowledged, requests, answers, whole });
            }
        }
        self.limit_missing();
    }

    fn limit_missing(&mut self) {
        self.read.missing.sort_by(|a, b| a.operations.cmp(&b.operations));
        self.read.missing.truncate(if self.is_read_once { MISSING_AT_THE_END_MAX } else { MISSING_MAX });
    }

    pub fn listed_missing(&self) -> usize {
        self.read.missing.len()
    }

    pub fn so_far(&self) -> AuditRead {
        let lacking =
            self.lacking.iter().map(|(field, &entries)| LackingField { field: (*field).into(), entries });
        AuditRead { lacking: lacking.collect(), ..self.read.clone() }
    }
}

/// Only a program itself knows how many requests it sent, and of which kind.
fn needs_entries(operation: &Operation) -> bool {
    operation.is_ok() && operation.op != Workload::Program
}

/// The last entry on a line that begins with an incomplete one.
fn entry_after_incomplete_one(line: &[u8]) -> Option<AuditEntry<'_>> {
    // Vault sorts the keys of an entry, and OpenBao begins with the time.
    [br#"{"time":"#, br#"{"auth":"#].into_iter().find_map(|beginning| {
        let mut starts = (1..line.len()).rev().filter(|at| line[*at..].starts_with(beginning)).take(2);
        starts.find_map(|at| AuditEntry::parse(&line[at..]))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::observe::NodeRemains;
    use serde_json::json;
    use vaultquake_cluster::backend::NodeFiles;
    use vaultquake_model::NodeId;

    struct Fixture {
        folder: tempfile::TempDir,
        history: String,
    }

    impl Fixture {
        fn new() -> Self {
            let ctx = Self { folder: tempfile::tempdir().unwrap(), history: String::new() };
            for node in ["n1", "n2"] {
                std::fs::create_dir(ctx.folder.path().join(node)).unwrap();
                ctx.write(node, "audit.log", &[]);
            }
            ctx
        }

        /// Adds an operation of the load. `key` is for operations whose responses have no body.
        fn did(mut self, id: u64, op: &str, outcome: &str, request: Option<&str>) -> Self {
            let operation = json!({ "id": id, "load": 0, "op": op, "route": "any", "node": "n2", "due_us": 0,
                "sent_us": 0, "done_us": 9, "outcome": outcome, "key": 7, "request": request });
            self.history += &format!("{operation}\n");
            self
        }

        fn write(&self, node: &str, file: &str, lines: &[String]) {
            let path = self.folder.path().join(node).join(file);
            std::fs::write(path, lines.concat()).unwrap();
        }

        fn read(&self) -> AuditRead {
            let history = self.folder.path().join("history.jsonl");
            std::fs::write(&history, &self.history).unwrap();
            let node = |name: &str| NodeRemains {
                id: NodeId::new(name),
                url: String::new(),
                files: NodeFiles {
                    audit: vec![self.folder.path().join(name).join("audit.log")],
                    ..NodeFiles::default()
                },
            };
            let kv_mount = "secret".into();
            let stored = String::new();
            let remains = RunFiles { nodes: vec![node("n1"), node("n2")], kv_mount, stored };
            let whole = read(&history, &remains, &|| false).unwrap();
            assert_eq!(read_in_parts(&history, &remains, 3, &|| false).unwrap(), whole);
            whole
        }
    }

    fn entry(kind: &str, id: &str, operation: &str, path: &str, error: &str) -> String {
        let entry = json!({ "type": kind, "auth": { "metadata": { "tenant_id": "t1" } },
            "request": { "id": id, "operation": operation, "path": path, "remote_address": "127.0.0.1" },
            "error": error });
        // The server's entries begin with the time.
        format!("{{\"time\":\"2026-11-22T14:16:28.5Z\",{}\n", &entry.to_string()[1..])
    }

    fn pair(id: &str, operation: &str, path: &str, error: &str) -> [String; 2] {
        ["request", "response"].map(|kind| {
            let error = if kind == "response" { error } else { "" };
            entry(kind, id, operation, path, error)
        })
    }

    const PATH: &str = "secret/data/tenants/t1/exchanges/vq-7";

    #[test]
    fn a_forwarded_request_is_found_at_the_leader_and_in_rotated_files() {
        let ctx =
            Fixture::new().did(0, "kv2.write", "ok", Some("r0")).did(1, "kv2.write", "unknown", Some("r1"));
        ctx.write("n2", "audit.log", &pair("attempt", "create", PATH, "cannot write to readonly storage"));
        let [request, response] = pair("r0", "create", PATH, "");
        ctx.write("n1", "audit.log.1", &[request]);
        ctx.write("n1", "audit.log", &[response]);
        let read = ctx.read();
        assert_eq!((read.acknowledged, read.audited, read.missing_total), (1, 1, 0));
        assert_eq!((read.entries_of_tenants, read.complete_entries, read.lacking.len()), (2, 2, 0));
        assert_eq!(read.files.len(), 3);
    }

    #[test]
    fn one_pair_of_entries_proves_only_one_of_two_operations_with_its_id() {
        let ctx = Fixture::new().did(0, "kv2.read", "ok", Some("r0")).did(1, "kv2.read", "ok", Some("r0"));
        ctx.write("n1", "audit.log", &pair("r0", "read", PATH, ""));
        let read = ctx.read();
        assert_eq!((read.acknowledged, read.audited, read.unjoinable, read.missing_total), (2, 1, 1, 0));
    }

    #[test]
    fn half_a_pair_and_an_error_response_count_as_missing() {
        let ctx = Fixture::new().did(0, "kv2.read", "ok", Some("r0")).did(1, "kv2.read", "ok", Some("r1"));
        let [request, _] = pair("r0", "read", PATH, "");
        let lines = [vec![request], pair("r1", "read", PATH, "permission denied").to_vec()].concat();
        ctx.write("n1", "audit.log", &lines);
        let read = ctx.read();
        assert_eq!((read.audited, read.missing_total), (0, 2));
        assert!(read.missing.iter().all(|missing| (missing.requests, missing.answers) == (1, 0)));
        assert_eq!((&read.missing[0].operations[..], &read.missing[1].operations[..]), (&[0][..], &[1][..]));
    }

    #[test]
    fn answers_without_an_id_are_counted_by_their_path() {
        let ctx = Fixture::new().did(0, "kv2.delete", "ok", None).did(1, "kv2.delete", "ok", None);
        // The standby's attempt has an entry for the same path, which does not count.
        let [attempt, refused] = pair("a", "delete", PATH, "cannot write to readonly storage");
        let lines = [vec![attempt, refused], pair("d1", "delete", PATH, "").to_vec()].concat();
        ctx.write("n1", "audit.log", &lines);
        // The same entries in a second device count once, and entries for another path do not count.
        let other = pair("d2", "delete", "secret/data/tenants/t1/exchanges/vq-8", "");
        ctx.write("n2", "audit.log", &[pair("d1", "delete", PATH, "").concat(), other.concat()]);
        let read = ctx.read();
        assert_eq!((read.acknowledged, read.audited, read.missing_total), (2, 1, 1));
        let missing = &read.missing[0];
        assert_eq!((&missing.operations[..], missing.acknowledged, missing.whole), (&[0, 1][..], 2, 1));
        assert_eq!(Fixture::new().did(0, "approle.login", "ok", None).read().unjoinable, 1);
    }

    #[test]
    fn writes_of_kv_version_1_are_counted_by_their_key() {
        const PATH: &str = "secret/destroy/tenants/t1/vq-7";
        let ctx = Fixture::new().did(0, "kv1.write", "ok", None).did(1, "kv1.write", "ok", None);
        let lines =
            [pair("w1", "create", PATH, ""), pair("r1", "read", PATH, ""), pair("w2", "update", PATH, "")];
        ctx.write("n1", "audit.log", &lines[..2].concat());
        let read = ctx.read();
        assert_eq!((read.acknowledged, read.audited, read.missing_total), (2, 1, 1));
        ctx.write("n1", "audit.log", &lines.concat());
        assert_eq!((ctx.read().audited, ctx.read().entries_of_tenants), (2, 4));
    }

    #[test]
    fn revocations_and_probes_without_an_id_are_counted_by_their_kind() {
        let setup = || {
            let sent = [
                ("database.revoke", "r/v-1"),
                ("database.revoke-prefix", "r/"),
                ("isolation.probe", "t1→t1 delete"),
            ];
            let mut setup = Fixture::new();
            for (id, (op, subject)) in sent.into_iter().enumerate() {
                setup = setup.did(id as u64, op, "ok", None);
                setup.history = setup.history.replacen("\"key\":7", &format!("\"subject\":\"{subject}\""), 1);
            }
            setup
        };
        let entries = [
            pair("e1", "update", "sys/leases/revoke", ""),
            pair("e2", "update", "sys/leases/revoke-prefix/database/creds/r", ""),
            pair("e3", "delete", "secret/data/tenants/t1/exchanges/vq-probe", ""),
        ];
        let whole = setup();
        whole.write("n1", "audit.log", &entries.concat());
        let read = whole.read();
        assert_eq!((read.acknowledged, read.audited, read.unjoinable, read.missing_total), (3, 3, 0, 0));
        // An operator may have sent this request, so its entry is not a tenant's.
        assert_eq!(read.entries_of_tenants, 0);
        for left_out in 0..3 {
            let setup = setup();
            let rest = entries.iter().enumerate().filter(|(number, _)| *number != left_out);
            setup.write("n1", "audit.log", &rest.flat_map(|(_, pair)| pair.clone()).collect::<Vec<_>>());
            let read = setup.read();
            assert_eq!((read.audited, read.missing_total), (2, 1));
            assert_eq!(read.missing[0].operations, [left_out as u64]);
        }
    }

    #[test]
    fn an_incomplete_line_does_not_hide_the_next_entry() {
        let ctx = Fixture::new().did(0, "kv2.read", "ok", Some("r0"));
        let [request, response] = pair("r0", "read", PATH, "");
        let torn = request[..request.len() / 2].to_owned();
        // A full disk cut off one line, and a kill the last one.
        ctx.write("n1", "audit.log", &[torn.clone() + &request, response, torn]);
        let read = ctx.read();
        assert_eq!((read.audited, read.missing_total), (1, 0));
        assert_eq!((read.files[0].entries, read.files[0].broken), (2, 2));
    }

    #[test]
    fn missing_fields_are_counted_and_a_login_needs_no_tenant() {
        let ctx =
            Fixture::new().did(0, "approle.login", "ok", Some("r0")).did(1, "kv2.read", "ok", Some("r1"));
        let nameless = |kind: &str, id: &str| {
            entry(kind, id, "update", "auth/approle/login", "")
                .replace(r#""metadata":{"tenant_id":"t1"}"#, "")
        };
        let lines = [nameless("request", "r0"), nameless("response", "r0"), nameless("request", "r1")];
        ctx.write("n1", "audit.log", &lines);
        let read = ctx.read();
        assert_eq!((read.entries_of_tenants, read.complete_entries), (3, 1));
        let lacking: Vec<_> =
            read.lacking.iter().map(|field| (field.field.as_str(), field.entries)).collect();
        assert_eq!(lacking, [("tenant_id", 2)]);
    }

    #[test]
    fn missing_and_compressed_files_are_reported() {
        let ctx = Fixture::new().did(0, "kv2.read", "ok", Some("r0"));
        ctx.write("n1", "audit.log-1.gz", &["?".to_owned()]);
        std::fs::remove_file(ctx.folder.path().join("n2/audit.log")).unwrap();
        let reasons: Vec<_> = ctx.read().unread.into_iter().map(|unread| unread.reason).collect();
        assert_eq!(reasons, ["audit.log-1.gz is compressed", "audit.log: there is no audit.log"]);
    }
}
