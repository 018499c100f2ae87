//! Hand-made operations on one key, for the tests of checkers that look at single operations.

use super::Checked;
use crate::facts::Facts;
use vaultquake_model::record::SavedRun;
use vaultquake_model::testing::{RunBuilder, node};
use vaultquake_model::*;

/// The verdict and the result of a checker for a run. Judging all of it compares that with the result in tiny
/// pieces. The scenario expects the checks that then need a minimum of cases.
pub fn verdict(check: fn(&Facts) -> Checked, run: &SavedRun) -> (Verdict, Checked) {
    use InvariantId::*;
    let need_cases = [
        AuditOrNothing,
        CasExclusive,
        ExpiredRefused,
        Isolation,
        LeaseExpiry,
        MinoritySilent,
        PkiValid,
        SealedSilent,
        TransitDecrypts,
    ];
    let mut expecting = SavedRun {
        info: run.info.clone(),
        journal: run.journal.clone(),
        history: run.history.clone(),
        damage: run.damage.clone(),
        logs: run.logs.clone(),
    };
    expecting.info.scenario.expect.extend(need_cases.map(|id| id.name().to_owned()));
    let found = check(&Facts::of(&expecting));
    crate::verdict::judge(run);
    (if found.violations.is_empty() { found.coverage } else { Verdict::Fail }, found)
}

/// A run with only these operations, in which n1 leads from 0 to 5 s.
pub fn run_of(operations: Vec<Operation>) -> SavedRun {
    let mut run = RunBuilder::new().phases(0.0, 1e3, 2e3, 5e3).build();
    run.history = operations.into_iter().zip(0..).map(|(op, id)| Operation { id, ..op }).collect();
    run
}

/// An acknowledged operation on key 7, sent to n1, the leader.
pub fn operation(op: Workload, sent_ms: u64, done_ms: u64) -> Operation {
    Operation {
        id: 0,
        load: Some(0),
        client: Some(0),
        op,
        route: Route::Leader,
        node: Some(node("n1")),
        due_us: sent_ms * 1_000,
        sent_us: sent_ms * 1_000,
        done_us: done_ms * 1_000,
        outcome: Outcome::Ok,
        error: None,
        status: None,
        key: Some(7),
        version: None,
        digest: None,
        expected: None,
        index: None,
        subject: None,
        request: None,
        ttl_s: None,
        runner: None,
    }
}

/// The value of a version is its number, unless a test sets another one.
fn digest(value: u64) -> Option<String> {
    Some(format!("{value:016x}"))
}

pub fn write(version: u64, sent_ms: u64, done_ms: u64) -> Operation {
    let op = operation(Workload::Kv2Write, sent_ms, done_ms);
    Operation { version: Some(version), digest: digest(version), ..op }
}

pub fn cas(expected: u64, version: u64, sent_ms: u64, done_ms: u64) -> Operation {
    Operation { op: Workload::Kv2Cas, expected: Some(expected), ..write(version, sent_ms, done_ms) }
}

/// A check-and-set that was refused because another version was the newest.
pub fn conflict(expected: u64, value: u64, sent_ms: u64, done_ms: u64) -> Operation {
    Operation {
        version: None,
        outcome: Outcome::Failed,
        error: Some(ErrorKind::CasConflict),
        ..cas(expected, value, sent_ms, done_ms)
    }
}

pub fn read(version: u64, sent_ms: u64, done_ms: u64) -> Operation {
    Operation { op: Workload::Kv2Read, ..write(version, sent_ms, done_ms) }
}

pub fn read_deleted(version: u64, sent_ms: u64, done_ms: u64) -> Operation {
    Operation { digest: None, ..read(version, sent_ms, done_ms) }
}

/// An acknowledged encryption. The plaintext of a ciphertext is its number.
pub fn sealed(number: u32, key_version: u64, sent_ms: u64) -> Operation {
    let op = operation(Workload::TransitEncrypt, sent_ms, sent_ms + 5);
    let subject = Some(number.to_string().into());
    Operation { key: None, subject, version: Some(key_version), digest: digest(number.into()), ..op }
}

/// The decryption of this ciphertext.
pub fn unsealed(number: u32, sent_ms: u64) -> Operation {
    Operation { op: Workload::TransitDecrypt, version: None, ..sealed(number, 0, sent_ms) }
}

pub fn read_nothing(sent_ms: u64, done_ms: u64) -> Operation {
    let op = operation(Workload::Kv2Read, sent_ms, done_ms);
    Operation { outcome: Outcome::Failed, error: Some(ErrorKind::NotFound), status: Some(404), ..op }
}

/// The same operation without a response, so its outcome is unknown.
pub fn unanswered(op: Operation) -> Operation {
    let outcome = Outcome::Unknown;
    let error = Some(ErrorKind::Timeout);
    Operation { outcome, error, version: None, done_us: op.sent_us + 10_000_000, ..op }
}

/// The same read or write in a mount of KV version 1, which shows only the value.
pub fn of_version_1(op: Operation) -> Operation {
    let workload = if op.op == Workload::Kv2Read { Workload::Kv1Read } else { Workload::Kv1Write };
    Operation { op: workload, version: None, ..op }
}

pub fn valued(op: Operation, value: u64) -> Operation {
    Operation { digest: digest(value), ..op }
}

pub fn via(name: &str, op: Operation) -> Operation {
    Operation { node: Some(node(name)), route: Route::Standby, ..op }
}

pub fn by_client(client: u16, op: Operation) -> Operation {
    Operation { client: Some(client), ..op }
}
