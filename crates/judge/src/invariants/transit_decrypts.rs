//! `transit-decrypts`: every ciphertext can be decrypted on every node and gives the original plaintext.
//!
//! This covers every ciphertext that an encryption or a rewrap acknowledged. At the end of the run each node
//! must decrypt all of them. During the load, a wrong plaintext is a violation on any node. A refusal is one
//! only on the leader, because a standby may not have received the newest version of the key yet. The version
//! of the key must never go back, neither on a node at the end nor through the leader. A standby must use a
//! new version after a few seconds, unless a fault keeps it behind.

use super::{Checked, line_at, listed, through, violation, when, when_too_few};
use crate::facts::{DEFAULT_LIMIT_MS, Facts, KeyOp, seconds};
use crate::history::{First, KeyHistory, Request, Shape, Terms, value_of};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};
use vaultquake_model::{Event, InvariantId, NodeId, Outcome, ViolationCode as Code, Workload};

/// Fewer ciphertexts say little about the effect of a fault.
const CIPHERTEXTS_MIN: usize = 20;
/// The status with which the engine refuses a ciphertext.
const REFUSED: u16 = 400;

pub fn has_data(facts: &Facts) -> bool {
    facts.has_operation(Workload::makes_a_ciphertext)
}

/// The responses of one node at the end of the run.
#[derive(Default)]
struct FinalResponses<'f> {
    /// Sorted by the number of the ciphertext.
    digests: Vec<&'f (u32, String)>,
    refused: BTreeMap<u32, &'f str>,
    /// Set if the node was queried for every ciphertext: the newest version of the key that it knows.
    done: Option<Option<u64>>,
}

impl FinalResponses<'_> {
    /// The last one that the node gave.
    fn digest(&self, number: u32) -> Option<&str> {
        let until = self.digests.partition_point(|(other, _)| *other <= number);
        self.digests[..until].last().filter(|(other, _)| *other == number).map(|(_, digest)| digest.as_str())
    }
}

type Responses<'f> = BTreeMap<&'f NodeId, FinalResponses<'f>>;

/// An acknowledged request that named a version of the key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Named {
    done_us: u64,
    at: u32,
    version: Option<u64>,
}

impl Named {
    fn from_request(op: &Request) -> Self {
        Self { done_us: op.done_us, at: op.at, version: op.number }
    }
}

/// A violation without its evidence.
struct Wrong {
    code: Code,
    summary: String,
    indices: Vec<u32>,
    last_line: Option<String>,
    /// For a standby that is behind: how long ago the newer version was acknowledged.
    behind_ms: Option<f64>,
}

/// The acknowledged rotations by version, each with the time at which it or a newer one was first requested.
struct Rotations(Vec<(Option<u64>, u64)>);

impl Rotations {
    fn from_facts(facts: &Facts) -> Self {
        let all = facts.history().key_versions().iter().filter(|op| op.op == Workload::TransitRotate);
        let mut all: Vec<_> = all.map(|op| (op.number, op.sent_us)).collect();
        all.sort_unstable();
        for index in (1..all.len()).rev() {
            all[index - 1].1 = all[index - 1].1.min(all[index].1);
        }
        Self(all)
    }

    /// Marks a version of the key that no acknowledged rotation can have created before the response. A
    /// leader can hold a version that it never shared with the other nodes.
    fn uncertainty(&self, op: Named) -> &'static str {
        let newer = self.0.get(self.0.partition_point(|(version, _)| *version < op.version));
        let by_a_rotation =
            op.version.unwrap_or_default() <= 1 || newer.is_some_and(|(_, sent_us)| *sent_us <= op.done_us);
        if by_a_rotation { "" } else { ", which no acknowledged rotation had brought" }
    }

    /// A version that no rotation brought has a code of its own, because it explains every kind of violation.
    fn wrong(&self, op: Named, otherwise: Code, summary: String, other: Option<u32>) -> Wrong {
        let code = if self.uncertainty(op).is_empty() { otherwise } else { Code::UnacknowledgedKeyVersion };
        Wrong {
            code,
            summary,
            indices: [op.at].into_iter().chain(other).collect(),
            last_line: None,
            behind_ms: None,
        }
    }
}

/// The order in which violations are listed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Order {
    AtTheEnd { ciphertext: u32 },
    DuringTheLoad { at: u32 },
    VersionLost,
    OldVersion,
}

/// What became of some ciphertexts.
#[derive(Default)]
struct DecryptionFindings<'f> {
    ciphertexts: usize,
    checked: u64,
    /// The nodes that did not respond for one of them.
    unfinished: BTreeSet<&'f NodeId>,
    wrong: First<Order, Wrong>,
}

pub fn check(facts: &Facts) -> Checked {
    let nodes = responses_by_node(facts);
    let rotations = Rotations::from_facts(facts);
    let found = facts
        .history()
        .by_ciphertexts(|found: &mut DecryptionFindings, group| found.add(facts, group, &nodes, &rotations));
    let DecryptionFindings { ciphertexts, checked, unfinished, mut wrong } =
        found.into_iter().fold(DecryptionFindings::default(), DecryptionFindings::merge);
    if let Some(newest) = facts.history().key_versions().iter().max_by_key(|op| (op.number, op.at)) {
        let highest = newest.number.unwrap_or_default();
        let newest = Named::from_request(&newest);
        for (node, responses) in &nodes {
            if let Some(known) = responses.done.flatten().filter(|known| *known < highest) {
                let uncertainty = rotations.uncertainty(newest);
                let summary = format!(
                    "{node} knows only version {known} of the key, but version {highest}{uncertainty} was \
                     acknowledged"
                );
                wrong.push(Order::VersionLost, rotations.wrong(newest, Code::KeyVersionLost, summary, None));
            }
        }
    }
    versions_through_the_leader(facts, &rotations, &mut wrong);
    versions_through_standbys(facts, &mut wrong);
    let violations = listed(wrong, |_, Wrong { code, summary, indices, last_line, behind_ms }| {
        let evidence = indices.into_iter().map(|at| line_at(facts, at)).chain(last_line);
        let mut found = violation(code, summary, evidence.collect());
        found.details.is_only_late = behind_ms.is_some();
        found.details.duration_ms = behind_ms;
        found
    });

    let refused = facts.history().count(is_refused) > 0;
    let refused =
        refused.then(|| facts.history().all().iter()).into_iter().flatten().filter(|op| is_refused(op));
    let by_standbys = refused.filter(|op| !is_by_leader(facts, op)).count();
    let unfinished = nodes
        .iter()
        .filter(|(node, responses)| responses.done.flatten().is_none() || unfinished.contains(*node));
    let unfinished: Vec<&str> = unfinished.map(|(node, _)| node.as_str()).collect();
    let few = match ciphertexts {
        0 => "no encryption was acknowledged".into(),
        few => format!("only {few} ciphertexts were acknowledged; {CIPHERTEXTS_MIN} are needed"),
    };
    let unchecked = format!("not every ciphertext could be checked on {}", unfinished.join(", "));
    let uncertainties = [
        when_too_few(facts, InvariantId::TransitDecrypts.name(), ciphertexts < CIPHERTEXTS_MIN, few),
        when(!unfinished.is_empty(), unchecked),
    ];
    let extent =
        format!("{ciphertexts} ciphertexts on {} nodes, {} rotations", nodes.len(), rotations.0.len());
    let rejected = format!("{by_standbys} decryptions of the load were rejected by nodes that did not lead");
    Checked::new(checked, uncertainties, violations).noted([extent, when(by_standbys > 0, rejected)])
}

fn is_refused(op: &Shape) -> bool {
    op.op == Workload::TransitDecrypt && op.outcome == Outcome::Failed && op.status == Some(REFUSED)
}

fn is_by_leader(facts: &Facts, op: &Request) -> bool {
    Terms::cover(facts.leadership().terms.led_by(op.node.as_ref()), op.sent_us, op.done_us)
}

fn responses_by_node<'f>(facts: &'f Facts) -> Responses<'f> {
    let mut nodes: BTreeMap<&NodeId, FinalResponses> =
        facts.running_at_end().into_iter().map(|node| (node, FinalResponses::default())).collect();
    for (_, event) in facts.events() {
        match event {
            Event::Decrypted { node, plaintexts } => {
                nodes.entry(node).or_default().digests.extend(plaintexts);
            }
            Event::DecryptionRefused { node, refused } => {
                let refused = refused.iter().map(|(number, reason)| (*number, reason.as_str()));
                nodes.entry(node).or_default().refused.extend(refused);
            }
            Event::DecryptionDone { node, key_version, .. } => {
                nodes.entry(node).or_default().done = Some(*key_version);
            }
            _ => {}
        }
    }
    nodes.values_mut().for_each(|responses| responses.digests.sort_by_key(|(number, _)| *number));
    nodes
}

/// A ciphertext that was acknowledged.
struct Made<'r> {
    number: u32,
    op: KeyOp,
    rotations: &'r Rotations,
}

impl Made<'_> {
    /// `summary` gets the name of the ciphertext for people.
    fn wrong(&self, code: Code, other: Option<u32>, summary: impl FnOnce(String) -> String) -> Wrong {
        let op = Named { done_us: self.op.done_us, at: self.op.at, version: self.op.version() };
        let version = op.version.unwrap_or_default();
        let uncertainty = self.rotations.uncertainty(op);
        let what = format!("ciphertext {} (version {version} of the key{uncertainty})", self.number);
        self.rotations.wrong(op, code, summary(what), other)
    }
}

impl<'f> DecryptionFindings<'f> {
    fn add(&mut self, facts: &Facts, group: &KeyHistory, nodes: &Responses<'f>, rotations: &Rotations) {
        let mut all = foldhash::HashMap::default();
        group.each(|op| {
            if op.is_ok()
                && op.op.makes_a_ciphertext()
                && let Some(number) = op.ciphertext()
            {
                all.insert(number, Made { number, op: *op, rotations });
            }
        });
        self.ciphertexts += all.len();
        all.values().for_each(|made| self.at_the_end(made, nodes));
        group.each(|op| {
            if op.op == Workload::TransitDecrypt
                && let Some(made) = op.ciphertext().and_then(|it| all.get(&it))
            {
                self.during_the_load(made, op, facts.history().shape(op));
            }
        });
    }

    /// Compares the responses at the end of the run.
    fn at_the_end(&mut self, made: &Made, nodes: &Responses<'f>) {
        let order = Order::AtTheEnd { ciphertext: made.number };
        let mut refusing: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (node, responses) in nodes {
            if let Some(digest) = responses.digest(made.number) {
                self.checked += 1;
                if made.op.value() != Some(value_of(digest)) {
                    let wrong = made.wrong(Code::WrongPlaintext, None, |what| {
                        format!("{node} decrypts {what} to another plaintext")
                    });
                    self.wrong.push(order, Wrong { last_line: Some(format!("digest {digest}")), ..wrong });
                }
            } else if let Some(reason) = responses.refused.get(&made.number) {
                self.checked += 1;
                refusing.entry(reason).or_default().push(node.as_str());
            } else {
                self.unfinished.insert(node);
            }
        }
        for (reason, nodes) in refusing {
            let summary =
                |what| format!("{what} was acknowledged and is rejected by {}: {reason}", nodes.join(", "));
            self.wrong.push(order, made.wrong(Code::CiphertextRejected, None, summary));
        }
    }

    /// Compares a response during the load.
    fn during_the_load(&mut self, made: &Made, op: &KeyOp, shape: &Shape) {
        let order = Order::DuringTheLoad { at: op.at };
        let node = shape.node.as_ref().map_or("no node", NodeId::as_str);
        if op.is_ok() {
            self.checked += 1;
            if op.value() != made.op.value() {
                let summary = |what| format!("{what} was decrypted to another plaintext by {node}");
                self.wrong.push(order, made.wrong(Code::WrongPlaintext, Some(op.at), summary));
            }
        } else if is_refused(shape) && op.is_by_leader() {
            self.checked += 1;
            let summary = |what| format!("{node} led and did not decrypt {what}");
            self.wrong.push(order, made.wrong(Code::CiphertextRejected, Some(op.at), summary));
        }
    }

    fn merge(mut self, other: Self) -> Self {
        self.unfinished.extend(other.unfinished);
        let ciphertexts = self.ciphertexts + other.ciphertexts;
        let checked = self.checked + other.checked;
        Self { ciphertexts, checked, wrong: self.wrong.merge(other.wrong), ..self }
    }
}

/// The leader must not encrypt with an older version than one acknowledged before the request.
fn versions_through_the_leader(facts: &Facts, rotations: &Rotations, wrong: &mut First<Order, Wrong>) {
    let mut under_way = BinaryHeap::<Reverse<Named>>::new();
    let mut newest = None::<Named>;
    for op in facts.history().key_versions().iter() {
        while let Some(&Reverse(earlier)) = under_way.peek().filter(|earlier| earlier.0.done_us < op.sent_us)
        {
            under_way.pop();
            newest = newest.filter(|newest| newest.version >= earlier.version).or(Some(earlier));
        }
        let Some(version) = op.number else { continue };
        match newest.and_then(|earlier| Some((earlier, earlier.version?))) {
            Some((earlier, newest)) if version < newest && is_by_leader(facts, &op) => {
                let uncertainty = rotations.uncertainty(earlier);
                let summary = format!(
                    "the leader used version {version} of the key after version {newest}{uncertainty} was \
                     acknowledged"
                );
                wrong.push(
                    Order::OldVersion,
                    rotations.wrong(earlier, Code::OldKeyVersionUsed, summary, Some(op.at)),
                );
            }
            Some((_, newest)) if version <= newest => {}
            _ => under_way.push(Reverse(Named::from_request(&op))),
        }
    }
}

fn versions_through_standbys(facts: &Facts, wrong: &mut First<Order, Wrong>) {
    let named = facts.history().key_versions();
    let mut rotations: Vec<_> = named
        .iter()
        .filter(|op| op.op == Workload::TransitRotate)
        .map(|op| Named::from_request(&op))
        .collect();
    rotations.sort_unstable();
    for op in named.iter().filter(|op| op.op.makes_a_ciphertext() && !is_by_leader(facts, op)) {
        let behind_ms = |rotation: &Named| op.sent_ms() - rotation.done_us as f64 / 1e3;
        let old_enough = &rotations[..rotations.partition_point(|it| behind_ms(it) > DEFAULT_LIMIT_MS)];
        let Some((version, newer)) = op.number.zip(old_enough.last()) else { continue };
        let is_delayed = || {
            let request = KeyOp::from_operation(&facts.operation(op.at), op.at, false);
            facts.fault_that_delayed(op.node.as_ref(), &request).is_some()
        };
        if let Some(newer_version) = newer.version.filter(|newer| *newer > version && !is_delayed()) {
            let summary = format!(
                "a ciphertext{} has version {version} of the key, {} after the rotation to version {newer_version}",
                through(&facts.operation(op.at)),
                seconds(behind_ms(newer))
            );
            let indices = vec![newer.at, op.at];
            let behind_ms = Some(behind_ms(newer));
            let found = Wrong { code: Code::OldKeyVersionUsed, summary, indices, last_line: None, behind_ms };
            wrong.push(Order::OldVersion, found);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::{run_of, sealed, unsealed, verdict, via};
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::node;
    use vaultquake_model::{Entry, ErrorKind, Operation, Verdict};

    /// Ciphertexts 0 to 29 with version 1 of the key, one every 10 ms. At the end all nodes decrypt them.
    fn run(more: Vec<Operation>) -> SavedRun {
        let mut operations: Vec<_> = (0..30u64).map(|i| sealed(i as u32, 1, 100 + i * 10)).collect();
        operations.extend(more);
        let mut run = run_of(operations);
        for name in ["n1", "n2", "n3"] {
            let acknowledged = run.history.iter().filter(|op| op.is_ok() && op.op.makes_a_ciphertext());
            let plaintexts = acknowledged
                .map(|op| {
                    (
                        op.subject.as_deref().and_then(|number| number.parse().ok()).unwrap(),
                        op.digest.clone().unwrap(),
                    )
                })
                .collect();
            let decrypted = Event::Decrypted { node: node(name), plaintexts };
            let done = Event::DecryptionDone { node: node(name), unanswered: 0, key_version: Some(2) };
            run.journal.extend([decrypted, done].map(|event| Entry { t_ms: 5_500.0, event }));
        }
        run
    }

    fn of_n2(run: &mut SavedRun) -> &mut Vec<(u32, String)> {
        let of_n2 = run.journal.iter_mut().find_map(|entry| match &mut entry.event {
            Event::Decrypted { node, plaintexts } if node.as_str() == "n2" => Some(plaintexts),
            _ => None,
        });
        of_n2.unwrap()
    }

    fn fails_with(run: &SavedRun, expected: &str) {
        let (failed, found) = verdict(check, run);
        assert_eq!(failed, Verdict::Fail);
        assert_eq!(found.violations.len(), 1, "{:?}", found.violations);
        assert!(found.violations[0].summary.contains(expected), "{}", found.violations[0].summary);
    }

    #[test]
    fn passes_when_every_node_decrypts_everything() {
        let (passed, found) = verdict(check, &run(vec![unsealed(3, 2_000)]));
        assert_eq!((passed, found.checked), (Verdict::Pass, 91));
        assert_eq!(found.note, "30 ciphertexts on 3 nodes, 0 rotations");
    }

    #[test]
    fn fails_when_a_node_refuses_or_finds_something_else_in_the_end() {
        let mut refusing = run(vec![]);
        of_n2(&mut refusing).retain(|(number, _)| *number != 7);
        let refused = vec![(7, "invalid ciphertext: version is too new".to_owned())];
        let event = Event::DecryptionRefused { node: node("n2"), refused };
        refusing.journal.push(Entry { t_ms: 5_600.0, event });
        fails_with(
            &refusing,
            "ciphertext 7 (version 1 of the key) was acknowledged and is rejected by n2: invalid",
        );

        let mut wrong = run(vec![]);
        of_n2(&mut wrong)[5].1 = "other".to_owned();
        fails_with(&wrong, "n2 decrypts ciphertext 5 (version 1 of the key) to another plaintext");
    }

    #[test]
    fn fails_when_the_load_got_another_plaintext_or_the_leader_refused() {
        let wrong = Operation { digest: Some("other".into()), ..unsealed(3, 2_000) };
        fails_with(
            &run(vec![via("n2", wrong)]),
            "ciphertext 3 (version 1 of the key) was decrypted to another plaintext by n2",
        );

        let refused = Operation {
            outcome: Outcome::Failed,
            error: Some(ErrorKind::Status),
            status: Some(400),
            digest: None,
            ..unsealed(3, 2_000)
        };
        fails_with(&run(vec![refused.clone()]), "n1 led and did not decrypt ciphertext 3");
        // A standby may not have the newest version yet. Any other status says nothing about the ciphertext.
        let of_another = Operation { status: Some(403), ..refused.clone() };
        let (passed, _) = verdict(check, &run(vec![via("n2", refused), of_another]));
        assert_eq!(passed, Verdict::Pass);
    }

    #[test]
    fn fails_when_the_version_of_the_key_goes_back() {
        let rotated = |at_ms| Operation { op: Workload::TransitRotate, subject: None, ..sealed(0, 2, at_ms) };
        let (passed, found) = verdict(check, &run(vec![rotated(1_000), sealed(30, 2, 2_000)]));
        assert_eq!(passed, Verdict::Pass);
        assert!(found.note.ends_with("1 rotations"), "{}", found.note);
        let back = run(vec![rotated(1_000), sealed(30, 1, 2_000)]);
        fails_with(&back, "the leader used version 1 of the key after version 2 was acknowledged");
        // Both requests were under way at once, or a standby was behind.
        for fine in [sealed(30, 1, 1_000), via("n2", sealed(30, 1, 2_000))] {
            assert_eq!(verdict(check, &run(vec![rotated(1_000), fine])).0, Verdict::Pass);
        }
        let old = run(vec![rotated(1_000), via("n2", sealed(30, 1, 6_100))]);
        fails_with(&old, "through n2 has version 1 of the key, 5.1 s after the rotation to version 2");
        let mut behind = run(vec![rotated(1_000)]);
        for entry in &mut behind.journal {
            if let Event::DecryptionDone { node, key_version, .. } = &mut entry.event
                && node.as_str() == "n3"
            {
                *key_version = Some(1);
            }
        }
        fails_with(&behind, "n3 knows only version 1 of the key, but version 2 was acknowledged");
    }

    #[test]
    fn a_version_of_the_key_that_no_rotation_had_brought_is_named_as_such() {
        let rotated = |at_ms| Operation { op: Workload::TransitRotate, subject: None, ..sealed(0, 2, at_ms) };
        for (rotated_at_ms, is_named) in [(900, false), (3_000, true)] {
            let mut run = run(vec![rotated(rotated_at_ms), sealed(30, 2, 2_000)]);
            let refused = vec![(30, "cipher: message authentication failed".to_owned())];
            for entry in &mut run.journal {
                if let Event::Decrypted { plaintexts, .. } = &mut entry.event {
                    plaintexts.retain(|(number, _)| *number != 30);
                }
            }
            for name in ["n1", "n2", "n3"] {
                let event = Event::DecryptionRefused { node: node(name), refused: refused.clone() };
                run.journal.push(Entry { t_ms: 5_600.0, event });
            }
            fails_with(&run, "was acknowledged and is rejected by n1, n2, n3: cipher");
            let (_, found) = verdict(check, &run);
            let uncertainty = "(version 2 of the key, which no acknowledged rotation had brought)";
            assert_eq!(found.violations[0].summary.contains(uncertainty), is_named);
        }
    }

    #[test]
    fn inconclusive_when_a_node_was_not_asked_or_little_was_acknowledged() {
        let mut unasked = run(vec![]);
        unasked.journal.retain(|entry| match &entry.event {
            Event::DecryptionDone { node, .. } => node.as_str() != "n3",
            _ => true,
        });
        let (unclear, found) = verdict(check, &unasked);
        assert_eq!(unclear, Verdict::Inconclusive);
        assert!(found.note.starts_with("not every ciphertext could be checked on n3"), "{}", found.note);

        let mut unanswered = run(vec![]);
        of_n2(&mut unanswered).pop();
        assert_eq!(verdict(check, &unanswered).0, Verdict::Inconclusive);

        let mut few = run(vec![]);
        few.history.truncate(10);
        assert_eq!(verdict(check, &few).0, Verdict::Inconclusive);
        let none = run_of(vec![]);
        assert_eq!(verdict(check, &none).0, Verdict::Inconclusive);
        assert!(!has_data(&Facts::of(&none)));
    }
}
