//! What every search for dates reads from, and where it puts what it finds.

use crate::calendar::certificate::Certificate;
use crate::calendar::habits::Coverage;
use crate::calendar::subject::{Found, Likeness};
use crate::calendar::time::{DAY, WEEK, seconds};
use crate::replay::Server;
use crate::replay::audit_replay;
use crate::replay::compared_server::for_each;
use crate::replay::read_access_config::{Mount, Survey, namespace_path};
use crate::sandbox::LookAhead;
use jiff::{SignedDuration, Timestamp};
use ring::hmac;
use serde_json::Value;
use std::cell::RefCell;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Instant;
use vaultquake_auditlog::{
    CREDENTIALS_MAX, CredentialHistory, Fingerprint, Identity, PathUse, Traffic, read_credentials,
};
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::{CalendarGap, CalendarScope, EndingCause, EndingUsage, Gap, TtlLimit};
use vaultquake_model::{EndingKind, Verdict, counted, thousands};

pub struct Search<'s> {
    pub server: &'s Server,
    pub plan: &'s LookAhead,
    pub snapshot: Timestamp,
    pub survey: Survey,
    pub history: CredentialHistory,
    pub coverage: Coverage,
    /// If not, the log may have been written with another salt.
    pub log_has_stored_tokens: bool,
    /// Where the store has each namespace.
    pub store_prefixes: BTreeMap<String, String>,
    /// From the tokens in the store.
    pub client_names: HashMap<Fingerprint, String>,
    salts: Vec<hmac::Key>,
    found: RefCell<BTreeMap<Likeness, Found>>,
    gaps: RefCell<BTreeSet<(Verdict, String, String)>>,
    examined: RefCell<BTreeMap<EndingKind, u64>>,
}

impl<'s> Search<'s> {
    pub async fn begin(
        server: &'s Server,
        plan: &'s LookAhead,
        snapshot: Timestamp,
        progress: &dyn Progress,
    ) -> Result<Self> {
        let began = Instant::now();
        let survey = Survey::take(server).await?;
        progress.step("read the mounts, roles and entities", began.elapsed());
        let (traffic, history) =
            audit_replay::read(read_credentials, &plan.audit_logs_inside(), HashMap::new(), progress).await?;
        let mut search = Self {
            server,
            plan,
            snapshot,
            survey,
            history,
            coverage: Coverage::NoLog,
            log_has_stored_tokens: false,
            store_prefixes: BTreeMap::from([Default::default()]),
            client_names: HashMap::new(),
            salts: audit_replay::salts(server).await,
            found: RefCell::default(),
            gaps: RefCell::default(),
            examined: RefCell::default(),
        };
        search.coverage = search.check_log(&traffic);
        for namespace in search.survey.namespaces().into_iter().filter(|path| !path.is_empty()) {
            let read = search.read(&namespace_path(&namespace)).await;
            let id = read["uuid"].as_str().or(read["id"].as_str()).unwrap_or_default();
            search.store_prefixes.insert(namespace, format!("namespaces/{id}/"));
        }
        let gaps = |gap| search.survey.gaps.get(&gap).into_iter().flatten();
        gaps(Gap::NotRead).for_each(|path| search.unread(path));
        for path in gaps(Gap::SealedNamespace) {
            search.undecided(path, "This namespace has a seal of its own, which the keys do not open.");
        }
        Ok(search)
    }

    fn check_log(&self, traffic: &Traffic) -> Coverage {
        const OPTION: &str = "--audit-log";
        let CredentialHistory { requests, left_out, .. } = &self.history;
        if self.plan.audit_logs.is_empty() {
            let reason = "Without it, nothing shows who logs in again, which TTLs clients request for \
                       certificates, or which batch tokens and client certificates are in use.";
            self.uncovered(OPTION, reason);
            return Coverage::NoLog;
        }
        if *left_out > 0 {
            let left_out = counted(*left_out, "request");
            let most = thousands(CREDENTIALS_MAX as u64);
            self.undecided(
                "--audit-log#limit",
                &format!("It has {left_out} without a time, or beyond the limit of {most} credentials."),
            );
        }
        if self.snapshot.duration_since(requests.last) > WEEK {
            self.undecided(
                "--audit-log#age",
                "It has no request from the week before the snapshot. Pass a newer one.",
            );
        } else if traffic.damaged_lines > 0 || !traffic.damaged_files.is_empty() {
            self.uncovered(OPTION, "Parts of it are damaged, so it cannot show that something is unused.");
        } else if self.unbroken_log() < WEEK {
            self.uncovered(OPTION, "It covers less than a week, so it cannot show that something is unused.");
        } else if *left_out == 0 {
            return Coverage::Week(requests.last);
        }
        Coverage::Partial
    }

    /// The time up to the end of the log in which every day has a request.
    pub fn unbroken_log(&self) -> SignedDuration {
        let CredentialHistory { requests, days, .. } = &self.history;
        let last_day = requests.last.as_second() / DAY.as_secs();
        let unbroken = (0..).take_while(|back| days.contains(&(last_day - back))).count();
        requests.span().min(DAY * unbroken as i32)
    }

    pub fn finish(self, scope: &mut CalendarScope) -> (Vec<Found>, Vec<CalendarGap>) {
        let requests = self.history.requests;
        scope.logged = if requests.count > 0 { Some([requests.first, requests.last]) } else { None };
        scope.examined = self.examined.into_inner();
        let mut found: Vec<_> = self.found.into_inner().into_values().collect();
        found.sort_by_key(|found| found.ending.at);
        let gap = |(verdict, path, reason)| CalendarGap { verdict, path, why: reason, accepted: None };
        (found, self.gaps.into_inner().into_iter().map(gap).collect())
    }

    /// Keeps it if it ends within the calendar.
    pub fn add(&self, mut found: Found) {
        let is_assumed = matches!(found.ending.cause, EndingCause::MaxTtl { limit: TtlLimit::System, .. });
        if is_assumed && self.plan.listeners.is_none() && found.subject.is_some() {
            found = found.computed("it assumes the default max_lease_ttl, because --config is missing");
        }
        let ending = &mut found.ending;
        if ending.at > self.plan.until {
            return;
        }
        let is_unused = matches!(ending.usage, EndingUsage::Unused | EndingUsage::Ambiguous);
        if ending.at < self.snapshot && is_unused {
            ending.usage = EndingUsage::Past;
            found.subject = None;
        }
        match self.found.borrow_mut().entry(Likeness::new(ending)) {
            Entry::Vacant(slot) => {
                slot.insert(found);
            }
            Entry::Occupied(slot) => {
                let first = slot.into_mut();
                let mut clients = std::mem::take(&mut first.ending.clients);
                clients.extend(std::mem::take(&mut found.ending.clients));
                // The clients of one PKI role are not several roles.
                let count = first.ending.count + u64::from(first.ending.kind != EndingKind::PkiRole);
                if found.ending.at < first.ending.at {
                    *first = found;
                }
                first.ending.clients = clients;
                first.ending.count = count;
            }
        }
    }

    pub fn count(&self, kind: EndingKind) {
        *self.examined.borrow_mut().entry(kind).or_default() += 1;
    }

    /// Counts a thing that has one ending, and adds that.
    pub fn add_counted(&self, found: Found) {
        self.count(found.ending.kind);
        self.add(found);
    }

    /// Names a gap that prevents a GO.
    pub fn undecided(&self, path: &str, reason: &str) {
        self.gaps.borrow_mut().insert((Verdict::Inconclusive, path.to_owned(), reason.to_owned()));
    }

    /// Names what the given files cannot show.
    pub fn uncovered(&self, path: &str, reason: &str) {
        self.gaps.borrow_mut().insert((Verdict::Pass, path.to_owned(), reason.to_owned()));
    }

    pub fn unread(&self, path: &str) {
        self.undecided(path, "It could not be read, or has an unknown form.");
    }

    /// Names the path as a gap if there is no value.
    pub fn or_unread<T: Default>(&self, value: Option<T>, path: &str) -> T {
        value.unwrap_or_else(|| {
            self.unread(path);
            T::default()
        })
    }

    pub async fn read(&self, path: &str) -> Value {
        self.or_unread(self.server.read(path).await, path)
    }

    /// Everything in a folder, by its name.
    pub async fn read_all(&self, folder: &str) -> BTreeMap<String, Value> {
        let names = self.or_unread(self.server.list(folder).await, folder);
        let values = for_each(&names, async |name| self.read(&format!("{folder}/{name}")).await).await;
        names.into_iter().zip(values).filter(|(_, value)| !value.is_null()).collect()
    }

    pub fn certificates(&self, pem: &Value, path: &str) -> Vec<Certificate> {
        self.or_unread(pem.as_str().and_then(Certificate::from_pem), path)
    }

    /// The default and the maximum TTL that are in force.
    pub async fn mount_ttls(&self, mount: &Mount) -> Option<[SignedDuration; 2]> {
        let path = format!("{}sys/mounts/{}tune", mount.namespace, &mount.path[mount.namespace.len()..]);
        let tuned = self.server.read(&path).await?;
        Some([seconds(&tuned["default_lease_ttl"])?, seconds(&tuned["max_lease_ttl"])?])
    }

    pub fn mounts(&self, plugins: &[&str]) -> impl Iterator<Item = &Mount> {
        self.survey.mounts.values().filter(move |mount| plugins.contains(&mount.plugin.as_str()))
    }

    pub fn store_folder(&self, mount: &Mount) -> String {
        let table = if mount.is_auth { "auth" } else { "logical" };
        format!("{}{table}/{}/", self.store_prefixes[&mount.namespace], mount.uuid)
    }

    /// How the log may have an accessor: hashed by one of the devices, or in clear.
    pub fn logged_forms(&self, accessor: &str) -> impl Iterator<Item = Fingerprint> {
        let hashed = self.salts.iter().map(move |salt| Fingerprint::new(audit_replay::hash(salt, accessor)));
        hashed.chain([Fingerprint::new(accessor)])
    }

    /// The logged requests whose paths begin so, each with the rest of its path and its client.
    pub fn logged_below(&self, prefix: &str) -> Vec<(&str, Option<Fingerprint>, &PathUse)> {
        let later = self.history.paths.range((prefix.to_owned(), None)..);
        later.map_while(|((path, client), used)| Some((path.strip_prefix(prefix)?, *client, used))).collect()
    }

    pub fn logged_name(&self, client: Option<Fingerprint>) -> Option<String> {
        let from_log = || Some(self.client_name("", self.history.clients.get(&client?)?));
        self.client_names.get(&client?).cloned().or_else(from_log)
    }

    /// The first that an operator chose: the name of the token, of its entity, or of its role.
    pub fn client_name(&self, token_name: &str, identity: &Identity) -> String {
        let entity = self.survey.entities.get(&identity.entity_id).map(|entity| entity.name.as_str());
        let entity = entity.filter(|name| !name.starts_with("entity_")).unwrap_or_default();
        let name = [token_name, entity, &identity.role].into_iter().find(|name| !name.is_empty());
        name.map_or_else(|| format!("policies {}", identity.token_policies.join("+")), str::to_owned)
    }
}

/// The usage of one of several trusted certificates, given that of all. Which of them is needed is not known.
pub fn usage_in_bundle(certificate: &Certificate, bundle: &[Certificate], usage: EndingUsage) -> EndingUsage {
    let is_alternative =
        |other: &Certificate| other.not_after > certificate.not_after && !certificate.is_issued_by(other);
    if bundle.iter().any(|other| certificate.is_renewed_by(other)) {
        EndingUsage::Replaced
    } else if bundle.iter().any(is_alternative) {
        usage.max(EndingUsage::Ambiguous)
    } else {
        usage
    }
}
