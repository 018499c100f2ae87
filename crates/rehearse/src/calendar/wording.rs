//! The sentences of a calendar.

use super::subject::BATCH_TOKENS;
use crate::verdict::findings::listed;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::EndingKind::{
    Crl, Issuer, Key, Lease, Listener, LoginCertificate, PkiRole, Secret, SecretId, Setting, StaticRole,
    Token,
};
use vaultquake_model::rehearsal::EndingCause::{
    Certificate, Chain, MaxTtl, OutlivesIssuer, Parent, Rotation, Ttl, Uses,
};
use vaultquake_model::rehearsal::{
    CalendarEntry, CalendarGap, CalendarScope, Ending, EndingUsage, TtlLimit, utc_date,
};
use vaultquake_model::{Verdict, counted};

pub fn headline(scope: &CalendarScope, entries: &[CalendarEntry], gaps: &[CalendarGap]) -> String {
    let within = match rounded(scope.until.duration_since(scope.began_at).as_secs()) {
        (1, unit) => format!("a {unit}"),
        (number, unit) => counted(number, unit),
    };
    let with = |verdict| entries.iter().filter(move |entry| entry.verdict == verdict);
    let clients: BTreeSet<_> = with(Verdict::Fail).flat_map(|entry| &entry.ending.clients).collect();
    let mut others = BTreeMap::<_, BTreeSet<_>>::new();
    for entry in with(Verdict::Fail).filter(|entry| entry.ending.clients.is_empty()) {
        others.entry(entry.ending.kind).or_default().insert(&entry.ending.path);
    }
    let undecided = with(Verdict::Inconclusive).count();
    let unread = gaps.iter().filter(|it| it.verdict != Verdict::Pass).count();
    let some = |number: usize, noun| (number > 0).then(|| counted(number as u64, noun));
    let mut text = match with(Verdict::Fail).next() {
        Some(first) => {
            let parts = others.iter().filter_map(|(kind, paths)| some(paths.len(), kind.noun()));
            let who = listed(&some(clients.len(), "client").into_iter().chain(parts).collect::<Vec<_>>());
            let stop = if clients.len() + others.values().flatten().count() == 1 { "stops" } else { "stop" };
            format!("{who} {stop} working within {within}, if nobody acts. The first date is {}.", first.date)
        }
        None if undecided + unread > 0 => format!("Something may stop working within {within}."),
        None if with(Verdict::Pass).any(|entry| entry.accepted.is_some()) => {
            format!("Of all that was seen in use, only what you accepted ends within {within}.")
        }
        None => format!("Nothing that was seen in use ends within {within}."),
    };
    let harmless = with(Verdict::Pass).count();
    for (label, number, noun) in [
        ("Undecided", undecided, "date"),
        ("Could not be examined", unread, "item"),
        ("Unused or accepted", harmless, "date"),
    ] {
        text.extend(some(number, noun).map(|number| format!(" {label}: {number}.")));
    }
    text
}

pub fn what(ending: &Ending) -> String {
    let Ending { kind, path, clients, count, cause, .. } = ending;
    let who = if clients.is_empty() {
        String::new()
    } else {
        listed(&clients.iter().cloned().collect::<Vec<_>>()) + ": "
    };
    if ending.usage.is_routine() {
        return format!("{who}{} ({path})", counted(*count, kind.noun()));
    }
    let ends = match count {
        1 => format!("{} {} ({path}) ends", if who.is_empty() { "a" } else { "its" }, kind.noun()),
        _ => format!("{} ({path}) end", counted(*count, kind.noun())),
    };
    let it_is = if *count == 1 { "it is" } else { "they are" };
    let event = match (kind, cause) {
        (Token | Lease, Ttl) => format!("{ends}, because {it_is} not renewed"),
        (PkiRole, Ttl) => {
            format!("all certificates from {path} expire, because the role has a fixed not_after")
        }
        (Crl, _) => format!("the CRL at {path} expires, unless a revocation rebuilds it"),
        (Secret, _) => format!("the secret {path} is deleted, so its readers get 404"),
        (Setting, Ttl) => format!("the JWT in {path} expires"),
        (_, Ttl) => format!("{ends}, so logins fail"),
        (_, MaxTtl { limit, max_ttl_s, renewed_every_s }) => {
            let every = renewed_every_s
                .filter(|s| *s > 0)
                .map(|s| format!(" every {}", interval(s)))
                .unwrap_or_default();
            let limit = match limit {
                TtlLimit::Explicit => "explicit max TTL",
                TtlLimit::Role => "max TTL of the role",
                TtlLimit::Mount => "max TTL of the mount",
                TtlLimit::System => "max TTL of the server",
            };
            format!("{ends}, although {it_is} renewed{every} ({limit}: {})", duration(*max_ttl_s))
        }
        (Lease, Parent { client }) => format!("{ends}, because {it_is} revoked with a token ({client})"),
        (_, Parent { client }) => format!("{ends}, because {it_is} revoked with a parent token ({client})"),
        (_, Uses { left }) => {
            format!("{ends} at about this time, after {}", counted(left.unsigned_abs(), "more use"))
        }
        (_, OutlivesIssuer { issuer_ends, ttl_s }) => format!(
            "{path} is refused, because its certificates of {} would outlive the issuer ({})",
            duration(*ttl_s),
            utc_date(*issuer_ends)
        ),
        (LoginCertificate, Certificate { subject } | Chain { subject }) => {
            format!("logins with {path} fail, because the certificate \"{subject}\" expires")
        }
        (Setting, Certificate { subject }) => format!("the certificate \"{subject}\" in {path} expires"),
        (_, Certificate { subject }) => format!("the {} \"{subject}\" ({path}) expires", kind.noun()),
        (_, Chain { subject }) => {
            format!("the chain of the {} ({path}) breaks, because \"{subject}\" expires", kind.noun())
        }
        (Key, Rotation) => {
            format!("{path} rotates, so a JWT auth method with a copy of its public key refuses new tokens")
        }
        (_, Rotation) => format!("the password of {path} is rotated, and the old one stops working"),
    };
    format!("{who}{event}.")
}

pub fn evidence(ending: &Ending, scope: &CalendarScope) -> String {
    let usage = match ending.usage {
        EndingUsage::InUse if matches!(ending.kind, Token | SecretId) => {
            "The log shows its use, and no habit of replacing it."
        }
        EndingUsage::InUse if ending.kind == Lease => {
            "The log shows its client, and no habit of replacing it."
        }
        EndingUsage::InUse => "The log shows it in use.",
        EndingUsage::Configured => "The configuration depends on it.",
        EndingUsage::Presumed => "Without a log, it counts as in use.",
        EndingUsage::Unknown => "Too little is logged to say whether a client still needs it then.",
        EndingUsage::Ambiguous => "Nothing shows whether clients need this one or another that lives longer.",
        EndingUsage::Unused => "The log shows no use in a week, or none since shortly after the login.",
        EndingUsage::Past => "It ended before the snapshot, and nothing shows a use.",
        EndingUsage::Renewed => "It is renewed, and reaches no limit within this calendar.",
        EndingUsage::Reissued if ending.kind == Crl => "It is rebuilt regularly.",
        EndingUsage::Reissued => "The log shows that its clients get new ones.",
        EndingUsage::Replaced => "Another one has taken its place.",
        EndingUsage::ShortLived => "It lives a day at most, so a client that kept it would fail daily.",
        EndingUsage::Interactive => "A person logs in again through a browser.",
        EndingUsage::KeepsVersions => "It rotates, and its old versions stay usable.",
    };
    let past = match ending.at {
        at if ending.usage.is_routine() || at >= scope.began_at => "",
        at if at < scope.snapshot_taken_at => " This happened before the snapshot.",
        _ => " This has happened since the snapshot, unless somebody acted.",
    };
    let which = if ending.count == 1 { "It" } else { "The first" };
    let created = if ending.usage.is_routine() { None } else { ending.created_at };
    let created = created.map(|time| format!(" {which} was created at {}.", time.strftime("%F %T UTC")));
    format!("{usage}{}{past}", created.unwrap_or_default())
}

pub fn advice(ending: &Ending) -> &'static str {
    match (ending.kind, &ending.cause) {
        _ if ending.usage.is_routine() => "",
        _ if ending.usage == EndingUsage::Unused => "Check that no rare job needs it.",
        (Token, Parent { .. }) => "Give the client an orphan token, which must then be revoked on its own.",
        (Token, MaxTtl { .. }) => {
            "Let the client log in again, or give it a periodic token without an explicit max TTL."
        }
        (Token, Ttl) if ending.path != BATCH_TOKENS => {
            "Replace it, or let the client log in again. A periodic token only needs renewals, which its \
             policies must allow."
        }
        (Token, _) => "Give the client a new token, or let it log in again.",
        (Lease, Parent { .. }) => "Let the client fetch new credentials with a new token.",
        (Lease, _) => "Let the client fetch new credentials.",
        (SecretId, _) => "Give the client a new secret id.",
        (PkiRole, Ttl) => "Replace not_after by a TTL, and issue the certificates again.",
        (PkiRole, _) => {
            "Move the role to an issuer that lives longer, once its clients trust that one. \
             A shorter TTL only delays the date."
        }
        (Issuer, Chain { .. }) => "Renew that authority, and import its new certificate.",
        (Issuer, _) => {
            "Create a new issuer, distribute it, and only then move the default and the roles to it."
        }
        (Crl, _) => "Set auto_rebuild in the mount's config/crl.",
        (LoginCertificate, _) => "Issue a new certificate, and update the role if it names the old one.",
        (Key, _) => {
            "Replace jwt_validation_pubkeys of the auth method by a jwks_url that every node can reach."
        }
        (StaticRole, _) => "Let the client read the password again after each rotation.",
        (Secret, _) => {
            "Write a new version before then. It ends too, while the mount or the secret has \
             delete_version_after."
        }
        (Setting, _) => "Write a new one into this setting.",
        (Listener, _) => {
            "Replace the file and its key on every node, and send each server SIGHUP. Only \
             tls_client_ca_file needs a restart, and must keep the old authority until no client uses it."
        }
    }
}

/// Rounded, as it follows "every": `hour`, `30 days`.
fn interval(seconds: i64) -> String {
    match rounded(seconds) {
        (1, unit) => unit.to_owned(),
        (number, unit) => counted(number, unit),
    }
}

fn duration(seconds: i64) -> String {
    let (number, unit) = rounded(seconds);
    counted(number, unit)
}

/// In the largest unit that is off by a twentieth at most.
fn rounded(seconds: i64) -> (u64, &'static str) {
    let seconds = seconds.unsigned_abs();
    let fitting =
        [(86_400, "day"), (3_600, "hour"), (60, "minute")].into_iter().find_map(|(length, unit)| {
            let number = (seconds + length / 2) / length;
            if seconds.abs_diff(number * length) <= seconds / 20 { Some((number, unit)) } else { None }
        });
    match fitting.unwrap_or((seconds, "second")) {
        (days, "day") if days % 365 == 0 => (days / 365, "year"),
        other => other,
    }
}
