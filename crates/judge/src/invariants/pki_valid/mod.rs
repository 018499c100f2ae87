//! `pki-valid`: every certificate matches its role, and every node knows every revocation.
//!
//! The harness verifies each certificate against the authority that it read before the load. Serial numbers
//! must be unique, and names and lifetimes must be those that the role allows. At the end each node must
//! serve a revocation list that the authority signed. The list must contain every acknowledged revocation,
//! and none that nobody requested. A revocation with an unknown outcome may be on it or not. OCSP must report
//! every acknowledged revocation too.
//!
//! A certificate is judged by the clock of the leader that issued it. The note says what that means for
//! clients.

use super::{Checked, line, sentences, through, violation, when, when_too_few};
use crate::facts::Facts;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::{
    Certificate, Engine, Event, InvariantId, NodeId, OcspResponses, Operation, Outcome, Pki, RevocationList,
    Violation, ViolationCode as Code, Workload,
};

/// Fewer certificates say little about the effect of a fault.
const CERTIFICATES_MIN: u64 = 10;
/// The server counts in whole seconds.
const WHOLE_SECOND_S: i64 = 1;
/// The server sets the start of the validity this far back, for clients with a slow clock.
const BACKDATED_S: i64 = 30;

pub fn has_data(facts: &Facts) -> bool {
    facts.has_operation(|kind| kind == Workload::PkiIssue)
}

/// The data from the journal, decoded.
#[derive(Default)]
struct CertificateFindings<'f> {
    authority: Option<Vec<u8>>,
    certificates: BTreeMap<&'f str, Vec<u8>>,
    lists: BTreeMap<&'f NodeId, Vec<u8>>,
    ocsp: BTreeMap<&'f NodeId, &'f OcspResponses>,
}

impl<'f> CertificateFindings<'f> {
    fn from_facts(facts: &'f Facts) -> Self {
        let mut found = Self::default();
        let bytes = |text: &str| STANDARD.decode(text).unwrap_or_default();
        for (_, event) in facts.events() {
            match event {
                Event::CertificateAuthority { der } => found.authority = Some(bytes(der)),
                Event::Certificate { serial, der } => {
                    found.certificates.insert(serial, bytes(der));
                }
                Event::RevocationList { node, der } => {
                    found.lists.insert(node, bytes(der));
                }
                Event::OcspAsked { node, responses } => {
                    found.ocsp.insert(node, responses);
                }
                _ => {}
            }
        }
        found
    }
}

pub fn check(facts: &Facts) -> Checked {
    let found = CertificateFindings::from_facts(facts);
    let role = facts.run.info.scenario.blueprint.mount(|engine| match engine {
        Engine::Pki(pki) => Some(pki),
        _ => None,
    });
    let (Some(authority), Some((_, role))) = (&found.authority, role) else {
        return Checked::undecided("the certificate authority or the role is not known");
    };
    let mut violations = Vec::new();
    let operations: Vec<_> =
        facts.read_operations(|kind| matches!(kind, Workload::PkiIssue | Workload::PkiRevoke)).collect();
    let mut issued: BTreeMap<&str, &Operation> = BTreeMap::new();
    let mut shifted: BTreeMap<i64, Shifted> = BTreeMap::new();
    let mut checked = 0;
    let mut unseen = 0;
    for op in operations.iter().filter(|op| op.op == Workload::PkiIssue && op.is_ok()) {
        let Some(serial) = op.subject.as_deref() else {
            unseen += 1;
            continue;
        };
        if let Some(first) = issued.insert(serial, op) {
            let summary =
                format!("the serial number {serial} was issued twice, the second time{}", through(op));
            violations.push(violation(Code::SerialReused, summary, vec![line(first), line(op)]));
            continue;
        }
        let Some(der) = found.certificates.get(serial) else {
            unseen += 1;
            continue;
        };
        checked += 1;
        let offsets_s = facts.clocks.offsets_s(None, op.sent_ms()..=op.done_ms());
        // The server reads its clock for the end, creates the key, and reads it again for the start. It may
        // jump in between.
        let pairs_s = offsets_s.iter().flat_map(|end_s| offsets_s.iter().map(|start_s| [*start_s, *end_s]));
        let judged =
            pairs_s.map(|by_s| (by_s[1], faults_of(issued_s(facts, op), by_s, serial, der, authority, role)));
        let (by_s, faults) = judged.min_by_key(|(_, faults)| faults.len()).unwrap_or_default();
        if by_s != 0
            && faults.is_empty()
            && let Ok(certificate) = Certificate::parse(der)
        {
            shifted.entry(by_s).or_default().add(&certificate, issued_s(facts, op));
        }
        let invalid = |reason| {
            violation(Code::CertificateInvalid, format!("certificate {serial} {reason}"), vec![line(op)])
        };
        violations.extend(faults.into_iter().map(invalid));
    }
    let revocations = Revocations::from_operations(&operations);
    for (node, der) in &found.lists {
        revocations.compare(node, der, authority, &mut violations);
    }
    violations.extend(found.ocsp.iter().flat_map(|(node, responses)| revocations.denied_by(node, responses)));
    let without_ocsp = found.ocsp.iter().filter(|(_, responses)| responses.unchecked > 0);
    let without_ocsp: Vec<&str> = without_ocsp.map(|(node, _)| node.as_str()).collect();

    let silent: Vec<&str> = facts
        .running_at_end()
        .into_iter()
        .filter(|id| !found.lists.contains_key(id))
        .map(|id| id.as_str())
        .collect();
    let revoked = revocations.acknowledged.len();
    let uncertainties = [
        when_too_few(
            facts,
            InvariantId::PkiValid.name(),
            checked < CERTIFICATES_MIN,
            format!("only {checked} certificates were acknowledged; {CERTIFICATES_MIN} are needed"),
        ),
        when(unseen > 0, format!("{unseen} acknowledged certificates are not in the journal")),
        when(!silent.is_empty(), format!("no list of revoked certificates from {}", silent.join(", "))),
        when(!without_ocsp.is_empty(), format!("OCSP requests to {} failed", without_ocsp.join(", "))),
        when_too_few(facts, InvariantId::PkiValid.name(), revoked == 0, "no revocation was acknowledged"),
    ];
    Checked::new(checked, uncertainties, violations).noted([
        format!("{checked} certificates, {revoked} revocations on {} nodes", found.lists.len()),
        sentences(shifted.iter().map(|(by_s, shifted)| shifted.note(*by_s))),
    ])
}

/// The certificates that were issued with one wrong clock, as a client with the right time sees them.
#[derive(Default)]
struct Shifted {
    issued: usize,
    not_yet_valid: usize,
    expired: usize,
}

impl Shifted {
    fn add(&mut self, certificate: &Certificate, [sent_s, done_s]: [i64; 2]) {
        self.issued += 1;
        self.not_yet_valid += usize::from(certificate.not_before_s > done_s);
        self.expired += usize::from(certificate.not_after_s < sent_s);
    }

    fn note(&self, by_s: i64) -> String {
        let (ends, clock) = if by_s > 0 { ("late", "ahead") } else { ("early", "behind") };
        let mut note = format!(
            "{} certificates end {} s {ends}, because the leader's clock was {clock}",
            self.issued,
            by_s.abs()
        );
        for (count, state) in [(self.not_yet_valid, "were not yet valid"), (self.expired, "had expired")] {
            if count > 0 {
                note += &format!(", and {count} of them {state} when clients got them");
            }
        }
        note
    }
}

/// The first and the last second in which the certificate can have been issued, on a right clock.
fn issued_s(facts: &Facts, op: &Operation) -> [i64; 2] {
    let second_of = |us: u64| facts.run.info.started_at.as_second() + (us / 1_000_000) as i64;
    [second_of(op.sent_us), second_of(op.done_us) + WHOLE_SECOND_S]
}

/// Everything that is wrong with a certificate. Each text continues a sentence that begins with the
/// certificate.
fn faults_of(
    [sent_s, done_s]: [i64; 2],
    [start_offset_s, end_offset_s]: [i64; 2],
    serial: &str,
    der: &[u8],
    authority: &[u8],
    role: &Pki,
) -> Vec<String> {
    let certificate = match Certificate::parse(der) {
        Ok(certificate) => certificate,
        Err(error) => return vec![format!("cannot be read: {error}")],
    };
    let mut wrong = Vec::new();
    if certificate.serial != serial {
        wrong.push(format!("has the serial number {}", certificate.serial));
    }
    if let Err(error) =
        Certificate::verify(der, authority, &role.domain, (done_s + start_offset_s).max(0) as u64)
    {
        wrong.push(format!("is not valid for {} when it is handed out: {error}", role.domain));
    }
    if certificate.names.iter().any(|name| *name != role.domain) {
        let names: Vec<&str> = certificate.names.iter().map(String::as_str).collect();
        wrong.push(format!("is for {}, and the role allows {}", names.join(", "), role.domain));
    }
    let seconds = |span: vaultquake_model::Span| span.0.as_secs() as i64;
    let lives_s = certificate.not_after_s - certificate.not_before_s;
    if lives_s > seconds(role.max_ttl) + BACKDATED_S + end_offset_s - start_offset_s {
        wrong.push(format!("is valid for {lives_s} s, and the role allows {} at most", role.max_ttl));
    }
    let end_s = [sent_s, done_s].map(|at_s| at_s + end_offset_s + seconds(role.ttl));
    if !(end_s[0] - WHOLE_SECOND_S..=end_s[1]).contains(&certificate.not_after_s) {
        let left_s = certificate.not_after_s - done_s - end_offset_s;
        wrong.push(format!("is valid for another {left_s} s, but {} was requested", role.ttl));
    }
    wrong
}

struct Revocations<'f> {
    acknowledged: BTreeMap<&'f str, &'f Operation>,
    /// Revocations with an unknown outcome.
    possible: BTreeSet<&'f str>,
}

impl<'f> Revocations<'f> {
    fn from_operations(operations: &'f [Cow<Operation>]) -> Self {
        let revocation_requests = || {
            let revocations = operations.iter().map(Cow::as_ref).filter(|op| op.op == Workload::PkiRevoke);
            revocations.filter_map(|op| Some((op.subject.as_deref()?, op)))
        };
        Self {
            acknowledged: revocation_requests().filter(|(_, op)| op.is_ok()).collect(),
            possible: revocation_requests()
                .filter(|(_, op)| op.outcome == Outcome::Unknown)
                .map(|(serial, _)| serial)
                .collect(),
        }
    }

    fn denied_by(&self, node: &NodeId, responses: &OcspResponses) -> Vec<Violation> {
        let denied = |serial: &String| {
            let evidence = vec![line(self.acknowledged.get(serial.as_str())?)];
            let summary = format!(
                "the revocation of {serial} was acknowledged, but the OCSP response of {node} does not \
                 confirm it"
            );
            Some(violation(Code::OcspLacksRevocation, summary, evidence))
        };
        responses.not_revoked.iter().filter_map(denied).collect()
    }

    fn compare(&self, node: &NodeId, der: &[u8], authority: &[u8], violations: &mut Vec<Violation>) {
        if let Err(error) = RevocationList::verify(der, authority) {
            let summary =
                format!("the list of revoked certificates of {node} is not signed by the authority: {error}");
            violations.push(violation(Code::CrlSignatureInvalid, summary, vec![]));
            return;
        }
        let Ok(list) = RevocationList::parse(der) else { return };
        for (serial, op) in &self.acknowledged {
            if !list.serials.contains(*serial) {
                let summary =
                    format!("the revocation of {serial} was acknowledged, but {node} does not list it");
                violations.push(violation(Code::CrlLacksRevocation, summary, vec![line(op)]));
            }
        }
        for serial in &list.serials {
            let serial = serial.as_str();
            if !self.acknowledged.contains_key(serial) && !self.possible.contains(serial) {
                let summary = format!("{node} lists {serial} as revoked, but nobody requested that");
                violations.push(violation(Code::CrlHasUnrequestedRevocation, summary, vec![]));
            }
        }
    }
}

#[cfg(test)]
mod tests;
