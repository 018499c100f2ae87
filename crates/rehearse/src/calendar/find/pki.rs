//! The dates of PKI mounts: when each role stops issuing, and when issuers, their chains and their CRLs
//! expire.

use super::search::Search;
use crate::calendar::certificate::Certificate;
use crate::calendar::subject::{Found, Issuing, Subject};
use crate::calendar::time::{DAY, MINUTE, after, seconds, timestamp, unix_time};
use crate::json::string;
use crate::replay::read_access_config::Mount;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_auditlog::{Fingerprint, PathUse};
use vaultquake_model::EndingKind;
use vaultquake_model::rehearsal::EndingUsage::{Configured, InUse, Past, Replaced, Unknown, Unused};
use vaultquake_model::rehearsal::{EndingCause, EndingUsage};

const CHECKED_BY_PEERS: &str = "the peers of your clients check it, not the server";

struct Issuer {
    id: String,
    /// Its id if it has none.
    name: String,
    certificate: Certificate,
    is_default: bool,
    has_key: bool,
    longer_leaf: LongerLeaf,
}

/// What an issuer does with a certificate that would outlive it.
#[derive(PartialEq)]
enum LongerLeaf {
    Refused,
    Truncated,
    Permitted,
}

struct Engine<'e> {
    search: &'e Search<'e>,
    mount: &'e Mount,
    issuers: Vec<Issuer>,
    roles: BTreeMap<String, Value>,
    ttls: [SignedDuration; 2],
}

/// How a client gets certificates, or could get them.
struct Use<'u> {
    /// Below the mount.
    path: String,
    needs_csr: bool,
    role_name: &'u str,
    role: &'u Value,
    issuer: &'u Issuer,
    client: Option<Fingerprint>,
    logged: Option<&'u PathUse>,
}

/// Returns the certificates of all issuers.
pub async fn find(search: &Search<'_>) -> Vec<Certificate> {
    let mut engines = Vec::new();
    for mount in search.mounts(&["pki"]) {
        engines.push(Engine::read(search, mount).await);
    }
    let all: Vec<_> = engines.iter().flat_map(Engine::certificates).collect();
    for engine in &engines {
        let uses = engine.uses();
        uses.iter().for_each(|used| engine.find_refusal(used));
        engine.issuers.iter().for_each(|issuer| engine.find_expiry(issuer, &uses, &all));
        engine.find_crls().await;
    }
    if !all.is_empty() {
        search
            .uncovered("issued certificates", "Nothing shows where they are installed, unless they log in.");
    }
    all
}

impl<'e> Engine<'e> {
    async fn read(search: &'e Search<'e>, mount: &'e Mount) -> Self {
        let folder = format!("{}issuers", mount.path);
        let mut issuers = Vec::new();
        let config = search.read(&format!("{}config/issuers", mount.path)).await;
        if config.is_null() {
            search.unread(&folder);
        }
        for id in search.or_unread(search.server.list(&folder).await, &folder) {
            let path = format!("{}issuer/{id}", mount.path);
            let read = search.read(&path).await;
            let Some(certificate) = search.certificates(&read["certificate"], &path).pop() else { continue };
            issuers.push(Issuer {
                name: read["issuer_name"].as_str().filter(|name| !name.is_empty()).unwrap_or(&id).to_owned(),
                certificate,
                is_default: config["default"] == id,
                has_key: !string(&read["key_id"]).is_empty(),
                longer_leaf: match read["leaf_not_after_behavior"].as_str() {
                    Some("truncate") => LongerLeaf::Truncated,
                    Some("permit") => LongerLeaf::Permitted,
                    _ => LongerLeaf::Refused,
                },
                id,
            });
        }
        let roles = search.read_all(&format!("{}roles", mount.path)).await;
        roles.values().for_each(|_| search.count(EndingKind::PkiRole));
        let ttls = search.or_unread(search.mount_ttls(mount).await, &mount.path);
        Self { search, mount, issuers, roles, ttls }
    }

    fn certificates(&self) -> impl Iterator<Item = Certificate> {
        self.issuers.iter().map(|issuer| issuer.certificate.clone())
    }

    fn issuer(&self, reference: &str) -> Option<&Issuer> {
        let is_default = matches!(reference, "" | "default");
        self.issuers
            .iter()
            .find(|it| is_default && it.is_default || it.id == reference || it.name == reference)
    }

    /// The uses of the log, and one for each role that it does not have.
    fn uses(&self) -> Vec<Use<'_>> {
        let logged = self.search.logged_below(&self.mount.path).into_iter();
        let mut uses: Vec<_> =
            logged.filter_map(|(path, client, used)| self.parse_use(path, client, Some(used))).collect();
        let seen: BTreeSet<_> = uses.iter().map(|used| used.role_name).collect();
        for (name, role) in self.roles.iter().filter(|(name, _)| !seen.contains(name.as_str())) {
            let action = if role["key_type"] == "any" { "sign" } else { "issue" };
            let path = format!("{action}/{name}");
            match self.parse_use(&path, None, None) {
                Some(used) => uses.push(used),
                None => self.search.uncovered(
                    &format!("{}{path}", self.mount.path),
                    "It has no issuer, so it cannot issue today either.",
                ),
            }
        }
        uses
    }

    fn parse_use<'u>(
        &'u self,
        path: &str,
        client: Option<Fingerprint>,
        logged: Option<&'u PathUse>,
    ) -> Option<Use<'u>> {
        let (named_issuer, rest) = split_issuer(path);
        let (role_name, role) = match rest.split_once('/') {
            Some(("issue" | "sign" | "sign-verbatim", name)) => {
                self.roles.get_key_value(name).map(|(name, role)| (name.as_str(), role))?
            }
            None if rest == "sign-verbatim" => ("", &Value::Null),
            _ => return None,
        };
        let issuer = self.issuer(named_issuer.or(role["issuer_ref"].as_str()).unwrap_or_default())?;
        let needs_csr = rest.starts_with("sign");
        Some(Use { path: path.to_owned(), needs_csr, role_name, role, issuer, client, logged })
    }

    fn find_refusal(&self, used: &Use) {
        let search = self.search;
        let [default_ttl, max_ttl] = self.ttls;
        let path = format!("{}{}", self.mount.path, used.path);
        let issuer_ends = used.issuer.certificate.not_after;
        let of_role = seconds(&used.role["ttl"]).unwrap_or(default_ttl);
        let longest = seconds(&used.role["max_ttl"]).unwrap_or(max_ttl);
        let usage = match used.logged {
            // Its requests fail already, and the log hashes why.
            Some(logged) if logged.succeeded.count == 0 => Unknown,
            Some(_) => InUse,
            None if issuer_ends < search.snapshot => Past,
            None => match search.coverage.unseen(Timestamp::UNIX_EPOCH) {
                // A client comes back only when its certificate is about to expire.
                Unused if search.unbroken_log() < longest => Unknown,
                usage => usage,
            },
        };
        let found =
            |end| Found::new(EndingKind::PkiRole, &path, end, usage).used_by(search.logged_name(used.client));
        let requested = used.logged.and_then(|logged| {
            // A refused request does not show its TTL.
            if logged.succeeded.count == 0 {
                return Some(longest);
            }
            // The entry is written a moment after the certificate.
            let ttl = SignedDuration::from_mins(logged.requested_ttl_s?.saturating_add(59) / 60).max(MINUTE);
            if !logged.has_default_ttl || ttl > of_role { Some(ttl) } else { None }
        });
        let ttl = requested.unwrap_or(of_role).min(longest);
        let end = match timestamp(&used.role["not_after"]) {
            Some(fixed) => (fixed, EndingCause::Ttl),
            None if used.issuer.longer_leaf != LongerLeaf::Refused => return,
            None => {
                (after(issuer_ends, -ttl), EndingCause::OutlivesIssuer { issuer_ends, ttl_s: ttl.as_secs() })
            }
        };
        let mut issuing = self.issuing(path.clone(), requested);
        issuing.needs_csr = used.needs_csr;
        issuing.policies = self.policies(used.client);
        if !used.role.is_null() {
            issuing.role = used.role.clone();
        }
        search.add(found(end).provable(Subject::Issuing(issuing)));
    }

    fn issuing(&self, path: String, ttl: Option<SignedDuration>) -> Box<Issuing> {
        let namespace = self.mount.namespace.clone();
        let mount = self.mount.path.clone();
        let role = json!({ "key_type": "any" });
        Box::new(Issuing { namespace, mount, path, role, needs_csr: true, ttl, policies: BTreeSet::new() })
    }

    fn policies(&self, client: Option<Fingerprint>) -> BTreeSet<String> {
        let Some(identity) = client.and_then(|it| self.search.history.clients.get(&it)) else {
            return BTreeSet::new();
        };
        let of_entity =
            self.search.survey.entities.get(&identity.entity_id).into_iter().flat_map(|it| &it.policies);
        let of_entity = of_entity.filter_map(|name| name.strip_prefix(&self.mount.namespace));
        of_entity.map(str::to_owned).chain(identity.token_policies.clone()).collect()
    }

    fn find_expiry(&self, issuer: &Issuer, uses: &[Use], all: &[Certificate]) {
        let search = self.search;
        let certificate = &issuer.certificate;
        search.count(EndingKind::Issuer);
        // It is there only as a part of the chains of others.
        if !issuer.has_key {
            return;
        }
        let path = format!("{}issuer/{}", self.mount.path, issuer.name);
        let uses: Vec<_> = uses.iter().filter(|used| used.issuer.id == issuer.id).collect();
        // Clients get the chain of this mount, even if another has a newer one.
        let certificates: Vec<_> = self.certificates().collect();
        let pool = if certificate.missing_root(&certificates).is_none() { &certificates } else { all };
        let usage = |at| match uses.iter().any(|used| used.logged.is_some()) {
            true => InUse,
            false if at < search.snapshot => Past,
            false if issuer.is_default || !uses.is_empty() => Configured,
            false => Replaced,
        };
        let found = |end: (Timestamp, _)| {
            let usage = usage(end.0);
            let clients = uses.iter().filter_map(|used| search.logged_name(used.client));
            Found::new(EndingKind::Issuer, &path, end, usage).used_by(clients).computed(CHECKED_BY_PEERS)
        };
        let expiry = found(certificate.end(&[]));
        if !expiry.ending.usage.is_routine()
            && let Some(root) = certificate.missing_root(pool)
        {
            search.uncovered(&path, &format!("Its chain leads to {root}, which the cluster does not have."));
        }
        let issuing = self.issuing(format!("{path}/sign-verbatim"), Some(MINUTE));
        search.add(match issuer.longer_leaf {
            LongerLeaf::Permitted => expiry,
            _ => expiry.provable(Subject::Issuing(issuing)),
        });
        if let end @ (_, EndingCause::Chain { .. }) = certificate.end(pool) {
            search.add(found(end));
        }
    }

    /// Most CRLs expire without harm, because nobody fetches them.
    async fn find_crls(&self) {
        let search = self.search;
        let mount = &self.mount.path;
        let fetched = search.logged_below(mount).into_iter().map(|(path, ..)| split_issuer(path));
        let fetched = fetched.filter(|(_, rest)| matches!(*rest, "crl" | "crl/pem" | "crl/der" | "cert/crl"));
        let issuers: BTreeSet<_> =
            fetched.filter_map(|(name, _)| Some(&self.issuer(name.unwrap_or_default())?.name)).collect();
        let rotations = search.logged_below(&format!("{mount}crl/rotate"));
        let is_rotated = rotations.iter().any(|(.., used)| used.succeeded.span() >= DAY / 2);
        for name in issuers {
            let path = format!("{mount}issuer/{name}/crl");
            let is_rebuilt =
                is_rotated || search.read(&format!("{mount}config/crl")).await["auto_rebuild"] == true;
            let Some(at) = next_update(&search.read(&path).await["crl"]) else { return search.unread(&path) };
            let usage = if is_rebuilt { EndingUsage::Reissued } else { InUse };
            let found = Found::new(EndingKind::Crl, &path, (at, EndingCause::Ttl), usage);
            search.add_counted(found.computed(CHECKED_BY_PEERS));
        }
    }
}

/// The issuer that a path names, and the rest of the path.
fn split_issuer(path: &str) -> (Option<&str>, &str) {
    let split = path.strip_prefix("issuer/").and_then(|rest| rest.split_once('/'));
    split.map_or((None, path), |(issuer, rest)| (Some(issuer), rest))
}

fn next_update(pem: &Value) -> Option<Timestamp> {
    let (_, pem) = x509_parser::pem::parse_x509_pem(pem.as_str()?.as_bytes()).ok()?;
    let (_, crl) = x509_parser::parse_x509_crl(&pem.contents).ok()?;
    Some(unix_time(crl.next_update()?.timestamp()))
}
