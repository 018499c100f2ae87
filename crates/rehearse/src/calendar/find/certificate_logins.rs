//! The dates of logins with certificates: those that roles trust, and those of the clients.
//!
//! The log has only the serial number of a client's certificate. So its date is known if a PKI mount has
//! stored it.

use super::search::{Search, usage_in_bundle};
use crate::calendar::certificate::Certificate;
use crate::calendar::habits::{Habits, Supply};
use crate::calendar::subject::{Found, LoginPart, Subject};
use crate::calendar::time::{DAY, HOUR};
use crate::replay::compared_server::for_each;
use crate::replay::read_access_config::Role;
use crate::verdict::findings::listed;
use jiff::Timestamp;
use std::collections::{BTreeSet, HashMap};
use vaultquake_auditlog::{CredentialUse, Fingerprint, LoginCertificate, Occurrences};
use vaultquake_model::EndingKind;
use vaultquake_model::rehearsal::EndingUsage::{InUse, Past, ShortLived, Unknown};
use vaultquake_model::rehearsal::{EndingCause, EndingUsage};
use x509_parser::num_bigint::BigUint;

pub async fn find(search: &Search<'_>, issuers: &[Certificate]) {
    let mut by_role = HashMap::<_, Vec<_>>::new();
    for (login, times) in &search.history.certificates {
        by_role.entry(login.role).or_default().push((login, times));
    }
    // A client may have logged in before the log begins.
    let active: BTreeSet<_> = search.history.clients.values().map(|client| &client.role).collect();
    for role in search.survey.roles.values().filter(|role| role.mount.plugin == "cert") {
        let logins = by_role.remove(&Fingerprint::role(&role.mount.path, &role.name)).unwrap_or_default();
        let trusted = search.certificates(&role.settings["certificate"], &role.path);
        for certificate in &trusted {
            let usage = match logins.is_empty() && !active.contains(&role.name) {
                false => InUse,
                true if certificate.not_after < search.snapshot => Past,
                true => search.coverage.unseen(Timestamp::UNIX_EPOCH),
            };
            let part = if certificate.is_ca { LoginPart::Authority } else { LoginPart::Pinned };
            let usage = usage_in_bundle(certificate, &trusted, usage);
            add(search, role, &role.name, certificate.end(&[]), usage, part);
        }
        if trusted.first().is_some_and(|first| first.is_ca) {
            let mut between = issuers.to_vec();
            between
                .retain(|issuer| trusted.iter().any(|it| issuer.is_issued_by(it) && issuer.name != it.name));
            find_clients(search, role, &logins, &between).await;
        }
    }
}

async fn find_clients(
    search: &Search<'_>,
    role: &Role,
    logins: &[(&LoginCertificate, &Occurrences)],
    between: &[Certificate],
) {
    let stored = for_each(logins, async |(login, _)| look_up(search, login).await).await;
    let requests = search.history.requests;
    let uses: Vec<_> = logins
        .iter()
        .zip(&stored)
        .map(|((login, times), stored)| CredentialUse {
            holder: Fingerprint::new(&login.common_name),
            issued: Some(times.first),
            is_issue_logged: stored
                .as_ref()
                .is_some_and(|it| requests.first.duration_since(it.not_before) < HOUR),
            uses: **times,
            ..CredentialUse::default()
        })
        .collect();
    let habits = Habits::new(uses.iter(), requests.last);
    let mut foreign = BTreeSet::new();
    for (((login, _), stored), used) in logins.iter().zip(stored).zip(&uses) {
        let Some(certificate) = stored else {
            foreign.insert(login.common_name.clone());
            continue;
        };
        let usage = if certificate.not_after.duration_since(certificate.not_before) <= DAY + HOUR {
            ShortLived
        } else {
            habits.usage(used.holder, Some(used), Supply::Delivered).unwrap_or(Unknown)
        };
        add(search, role, &certificate.name, certificate.end(between), usage, LoginPart::Client);
    }
    if logins.is_empty() {
        search.uncovered(&role.path, "No login is logged, so the certificates of its clients are unknown.");
    } else if !foreign.is_empty() {
        let names = listed(&foreign.into_iter().collect::<Vec<_>>());
        search.uncovered(
            &role.path,
            &format!("These clients have certificates that no PKI mount has stored: {names}."),
        );
    }
}

fn add(
    search: &Search,
    role: &Role,
    client: &str,
    end: (Timestamp, EndingCause),
    usage: EndingUsage,
    part: LoginPart,
) {
    let found = Found::new(EndingKind::LoginCertificate, &role.path, end, usage).used_by([client.to_owned()]);
    search.add_counted(found.provable(Subject::LoginCertificate { mount: role.mount.path.clone(), part }));
}

async fn look_up(search: &Search<'_>, login: &LoginCertificate) -> Option<Certificate> {
    let bytes = login.serial_number.parse::<BigUint>().ok()?.to_bytes_be();
    let serial = bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().join("-");
    for mount in search.mounts(&["pki"]) {
        let read = search.read(&format!("{}cert/{serial}", mount.path)).await;
        if let Some(pem) = read["certificate"].as_str() {
            return Certificate::from_pem(pem)?.pop();
        }
    }
    None
}
