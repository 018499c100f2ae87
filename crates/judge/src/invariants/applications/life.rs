//! The processes, credentials and requests of one application, and the outages of its route.

use crate::facts::Facts;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use vaultquake_model::{
    Application, ApplicationEvent as Seen, ApplicationKind, Entry, Event, HeldKind, IssuedCredential,
    RecordedRequest, Refusal, Target,
};

/// The route is probed twice a second, and the server counts TTLs in whole seconds.
pub const RESOLUTION_MS: f64 = 1_000.0;
/// What an application gets in this time is what it needs at once.
pub const BEGINNING_MS: f64 = 2_000.0;
/// HashiCorp's Go library gives a token up when at most this share of its TTL is left.
const GIVEN_UP_SHARE: f64 = 0.2;
pub const OUTLASTED: &str =
    "could not renew its VAULT_TOKEN, because an outage outlasted it; raise `token_period`";

pub struct Life<'f> {
    pub id: &'f str,
    pub facts: &'f Facts<'f>,
    /// `None` for a client, which may do more than its scenario is about.
    pub spec: Option<&'f Application>,
    pub processes: Vec<Process<'f>>,
    /// By their numbers.
    pub credentials: Vec<Credential<'f>>,
    /// In the order in which they were sent.
    pub requests: Vec<Requests<'f>>,
    /// Sorted, and apart from each other.
    pub outages: Vec<Range<f64>>,
    pub health: Vec<(&'f Entry, bool)>,
    pub refusals: Vec<(&'f Entry, &'f Refusal)>,
    /// The numbers of the tokens with which a lease ends.
    carriers: BTreeSet<u32>,
    /// When its output first had a token or its secret id.
    pub credential_in_output: Option<&'f Entry>,
    pub is_output_searched: bool,
    pub is_job: bool,
    pub is_bypassed: bool,
}

pub struct Process<'f> {
    pub ms: Range<f64>,
    pub started: &'f Entry,
    pub during_fault: bool,
    pub exit: Option<Exit<'f>>,
}

pub struct Exit<'f> {
    pub how: &'f str,
    pub kind: ExitKind,
    pub entry: &'f Entry,
}

#[derive(Clone, Copy, PartialEq)]
pub enum ExitKind {
    /// A service has ended, and nothing starts it again.
    Final,
    Restarted,
    JobSucceeded,
    JobFailed,
}

impl<'f> Process<'f> {
    pub fn exit_of(&self, kind: ExitKind) -> Option<&Exit<'f>> {
        self.exit.as_ref().filter(|exit| exit.kind == kind)
    }
}

pub struct Requests<'f> {
    pub request: &'f RecordedRequest,
    pub count: u32,
    pub sent_ms: f64,
    pub entry: &'f Entry,
    /// Whether they were redirected, and did not arrive anywhere.
    is_dead_end: bool,
}

impl Requests<'_> {
    /// Whether the application got nothing from them.
    pub fn has_failed(&self) -> bool {
        self.request.has_failed() || self.is_dead_end
    }

    /// Whether they got no response, or a server error.
    pub fn is_failed_by_server(&self) -> bool {
        self.request.status.is_none_or(|status| status >= 500)
    }
}

pub struct Credential<'f> {
    pub issued: &'f IssuedCredential,
    pub entry: &'f Entry,
    pub renewals: Vec<&'f Entry>,
    /// Whether the application requested a renewal before the end, whatever the response.
    pub is_renewal_requested: bool,
    /// As the application was last told.
    pub expires_ms: f64,
    pub end_ms: f64,
    pub end: End,
    /// Whether `end` is that of its token.
    pub ends_with_token: bool,
}

#[derive(Clone, Copy, PartialEq)]
pub enum End {
    Expired,
    MaxTtl,
    RevokedByFault,
    /// The application revoked it.
    Released,
}

impl<'f> Credential<'f> {
    /// Its last renewal, or else its issue.
    pub fn last_entry(&self) -> &'f Entry {
        self.renewals.last().unwrap_or(&self.entry)
    }

    /// The server may end it up to a second early, but not before the application has revoked it.
    pub fn may_have_ended(&self, t_ms: f64) -> bool {
        t_ms > self.end_ms - if self.end == End::Released { 0.0 } else { RESOLUTION_MS }
    }

    /// Its first renewal that was due to its age. Many clients also renew at once, to learn whether they can.
    pub fn first_upkeep_ms(&self) -> Option<f64> {
        let mut renewals_ms = self.renewals.iter().map(|entry| entry.t_ms);
        renewals_ms.find(|t_ms| !self.issued.is_fresh(t_ms - self.entry.t_ms))
    }

    pub fn is_given(&self) -> bool {
        self.issued.source == IssuedCredential::GIVEN
    }

    pub fn is_of_login(&self) -> bool {
        self.issued.is_of_login()
    }

    pub fn name(&self) -> String {
        match self.issued.kind {
            HeldKind::Token => "token".into(),
            HeldKind::Lease => format!("lease on {}", self.issued.source),
            HeldKind::Certificate => format!("certificate from {}", self.issued.source),
        }
    }
}

impl<'f> Life<'f> {
    /// The applications that were started.
    pub fn all(facts: &'f Facts<'f>) -> impl Iterator<Item = Self> {
        facts
            .run
            .info
            .scenario
            .recorded_ids()
            .map(|id| Self::read(facts, id))
            .filter(|life| !life.processes.is_empty())
    }

    fn read(facts: &'f Facts<'f>, id: &'f str) -> Self {
        let spec = facts.run.info.scenario.deployment.client_path.applications.iter().find(|it| it.id == id);
        let mut life = Self {
            id,
            facts,
            spec,
            processes: Default::default(),
            credentials: Default::default(),
            requests: Default::default(),
            outages: Default::default(),
            health: Default::default(),
            refusals: Default::default(),
            carriers: Default::default(),
            credential_in_output: None,
            is_output_searched: false,
            is_job: spec.is_some_and(|spec| spec.kind == Some(ApplicationKind::Job)),
            is_bypassed: false,
        };
        for entry in &facts.run.journal {
            match &entry.event {
                Event::Application { application, seen } if application == id => life.add(entry, seen),
                _ => {}
            }
        }
        for lease in 0..life.credentials.len() {
            let token = life
                .credential(life.credentials[lease].issued.ends_with())
                .map(|token| (token.end_ms, token.end));
            let lease = &mut life.credentials[lease];
            if let Some((end_ms, end)) = token.filter(|(end_ms, _)| *end_ms < lease.end_ms) {
                lease.end_ms = end_ms.max(lease.last_entry().t_ms);
                lease.end = end;
                lease.ends_with_token = true;
            }
        }
        life.requests.sort_by(|a, b| a.sent_ms.total_cmp(&b.sent_ms));
        life.mark_requested_renewals();
        life.mark_dead_ends();
        life.complete_outages();
        life
    }

    fn add(&mut self, entry: &'f Entry, seen: &'f Seen) {
        let t_ms = entry.t_ms;
        let last_ms = self.facts.end_ms;
        let after = |ttl_s: u32| t_ms + f64::from(ttl_s) * 1e3;
        match seen {
            Seen::Started { during_fault } => {
                self.end_process(t_ms, None);
                self.processes.push(Process {
                    ms: t_ms..last_ms,
                    started: entry,
                    during_fault: *during_fault,
                    exit: None,
                });
            }
            Seen::Stopped => self.end_process(t_ms, None),
            Seen::Exited { how, is_restarted } => {
                let kind = if *is_restarted { ExitKind::Restarted } else { ExitKind::Final };
                self.end_process(t_ms, Some(Exit { how, kind, entry }))
            }
            Seen::JobEnded { how, has_succeeded } => {
                let kind = if *has_succeeded { ExitKind::JobSucceeded } else { ExitKind::JobFailed };
                self.is_job = true;
                self.end_process(t_ms, Some(Exit { how, kind, entry }))
            }
            Seen::Requests { request, count, sent_ms } => self.requests.push(Requests {
                request,
                count: *count,
                sent_ms: *sent_ms,
                entry,
                is_dead_end: false,
            }),
            Seen::Refused(refusal) => self.refusals.push((entry, refusal)),
            Seen::Issued(issued) => {
                let expires_ms = after(issued.ttl_s);
                let renewals = Vec::new();
                self.carriers.extend(issued.ends_with());
                self.credentials.push(Credential {
                    issued,
                    entry,
                    renewals,
                    is_renewal_requested: false,
                    expires_ms,
                    end_ms: expires_ms,
                    end: End::Expired,
                    ends_with_token: false,
                });
            }
            Seen::Renewed { credential, ttl_s } => {
                if let Some(held) = self
                    .credentials
                    .get_mut(*credential as usize)
                    .filter(|held| held.end != End::RevokedByFault)
                {
                    // A shorter TTL may also be the increment that the application asks for.
                    let previous_ttl_ms = held.expires_ms - held.last_entry().t_ms;
                    let is_capped = !held.renewals.is_empty() && after(*ttl_s) < t_ms + previous_ttl_ms - 1.0;
                    held.end = if is_capped { End::MaxTtl } else { held.end };
                    held.expires_ms = after(*ttl_s);
                    held.end_ms = after(*ttl_s);
                    held.renewals.push(entry);
                    held.is_renewal_requested = true;
                }
            }
            Seen::Revoked { credential, by_fault } => {
                if let Some(held) =
                    self.credentials.get_mut(*credential as usize).filter(|held| held.end_ms > t_ms)
                {
                    held.end_ms = t_ms;
                    held.end = if *by_fault { End::RevokedByFault } else { End::Released };
                }
            }
            Seen::Route { serves: false } => self.outages.push(t_ms - RESOLUTION_MS..last_ms),
            Seen::Route { serves: true } => {
                self.outages.last_mut().into_iter().for_each(|outage| outage.end = t_ms)
            }
            Seen::Health { passes } => self.health.push((entry, *passes)),
            Seen::CredentialInOutput => self.credential_in_output = Some(entry),
            Seen::OutputSearched => self.is_output_searched = true,
            Seen::Bypassed => self.is_bypassed = true,
        }
    }

    fn end_process(&mut self, t_ms: f64, exit: Option<Exit<'f>>) {
        if let Some(process) = self.processes.last_mut().filter(|process| process.ms.end >= t_ms) {
            process.ms.end = t_ms;
            process.exit = exit;
        }
    }

    fn mark_requested_renewals(&mut self) {
        for sent in &self.requests {
            if let Some(number) = sent.request.renews
                && let Some(held) = self.credentials.get_mut(number as usize)
                && sent.sent_ms < held.end_ms
            {
                held.is_renewal_requested = true;
            }
        }
    }

    /// The recorder cannot count the connections that a dead leader refuses, so the redirect stands for them.
    fn mark_dead_ends(&mut self) {
        for index in 0..self.requests.len() {
            let Requests { request, sent_ms, .. } = self.requests[index];
            if !request.is_redirected() || request.is_about_node() {
                continue;
            }
            let mut nearby = self.requests_in(&(sent_ms - RESOLUTION_MS..sent_ms + RESOLUTION_MS));
            let has_arrived = nearby.any(|it| it.request.path == request.path && !it.request.is_redirected());
            self.requests[index].is_dead_end = !has_arrived;
        }
    }

    /// The probe misses a database that is down, and a disruption that is shorter than its interval.
    fn complete_outages(&mut self) {
        let faults = self.facts.faults.iter().filter(|fault| fault.applied.is_some());
        for fault in faults.filter(|fault| !fault.kind.is_non_disruptive()) {
            let end_ms = if fault.target == Target::Database {
                fault.over_ms()
            } else {
                Some(fault.requested_ms + RESOLUTION_MS)
            };
            self.outages.push(fault.requested_ms - RESOLUTION_MS..end_ms.unwrap_or(self.facts.end_ms));
        }
        self.outages.sort_by(|a, b| a.start.total_cmp(&b.start));
        self.outages.dedup_by(|later, earlier| {
            let overlaps = later.start <= earlier.end;
            earlier.end = if overlaps { earlier.end.max(later.end) } else { earlier.end };
            overlaps
        });
    }

    pub fn unjudgeable_reason(&self) -> Option<&'static str> {
        if self.is_bypassed {
            Some("was redirected to an address that has no recorder")
        } else if !self.requests.iter().any(|it| it.request.is_served()) {
            Some("was never served")
        } else {
            None
        }
    }

    pub fn has_ended_before_any_outage(&self) -> bool {
        let first = &self.processes[0];
        first.exit_of(ExitKind::Final).is_some() && self.outages_in(first.ms.clone()).next().is_none()
    }

    pub fn within_ms(&self) -> f64 {
        self.spec.map_or(Application::RECOVERS_WITHIN, |spec| spec.recovers_within).as_ms()
    }

    pub fn end_ms(&self) -> f64 {
        self.processes.last().map_or(0.0, |process| process.ms.end)
    }

    pub fn credential(&self, number: Option<u32>) -> Option<&Credential<'f>> {
        self.credentials.get(number? as usize)
    }

    /// What it got in this time, by the path that issued it.
    pub fn sources(&self, ms: &Range<f64>) -> BTreeMap<&'f str, Vec<&Credential<'f>>> {
        let mut sources = BTreeMap::<_, Vec<_>>::new();
        for held in self.credentials.iter().filter(|held| ms.contains(&held.entry.t_ms)) {
            sources.entry(&*held.issued.source).or_default().push(held);
        }
        sources
    }

    pub fn requests_in(&self, ms: &Range<f64>) -> std::slice::Iter<'_, Requests<'f>> {
        let later = &self.requests[self.requests.partition_point(|it| it.sent_ms < ms.start)..];
        later[..later.partition_point(|it| it.sent_ms < ms.end)].iter()
    }

    /// Whether the request renews or replaces a credential from this source.
    pub fn maintains(&self, request: &RecordedRequest, source: &str) -> bool {
        request.path == source
            || self.credential(request.renews).is_some_and(|held| held.issued.source == source)
    }

    /// Whether the request renews or replaces any of its credentials.
    pub fn maintains_any(&self, request: &RecordedRequest) -> bool {
        request.renews.is_some() || self.credentials.iter().any(|held| held.issued.source == request.path)
    }

    pub fn carries_lease(&self, token: &Credential) -> bool {
        self.carriers.contains(&token.issued.number)
    }

    /// Whether it is a VAULT_TOKEN that the application tried to keep, and of which an outage left almost
    /// nothing. With its real period it would have had the time.
    pub fn is_outlasted_by_outage(&self, token: &Credential) -> bool {
        let last_part = token.end_ms - GIVEN_UP_SHARE * f64::from(token.issued.ttl_s) * 1e3..token.end_ms;
        let mut in_life = self.requests_in(&(token.entry.t_ms..token.end_ms));
        token.is_given()
            && token.end == End::Expired
            && in_life.any(|it| it.request.renews == Some(token.issued.number))
            && self.outages_in(last_part).next().is_some()
    }

    /// Whether it was refused for such a token, so that what it did next says nothing about it.
    pub fn has_lost_given_token(&self) -> bool {
        let rejected = self.requests.iter().filter(|it| it.request.is_rejected());
        rejected.filter_map(|it| self.ended_token(it)).any(|token| self.is_outlasted_by_outage(token))
    }

    /// The token of the requests, if that had ended.
    pub fn ended_token(&self, sent: &Requests) -> Option<&Credential<'f>> {
        self.credential(sent.request.token).filter(|token| token.may_have_ended(sent.sent_ms))
    }

    pub fn is_in_outage(&self, t_ms: f64) -> bool {
        self.outages_in(t_ms..t_ms).next().is_some()
    }

    /// The first refusal of this request in this time.
    pub fn refusal_of(&self, request: &RecordedRequest, ms: &Range<f64>) -> Option<&'f Refusal> {
        let within = self.refusals.iter().filter(|(entry, _)| ms.contains(&entry.t_ms));
        within.map(|(_, it)| *it).find(|it| it.path == request.path && Some(it.status) == request.status)
    }

    pub fn outages_in(&self, ms: Range<f64>) -> impl Iterator<Item = &Range<f64>> {
        self.outages.iter().filter(move |outage| outage.start < ms.end && ms.start < outage.end)
    }

    /// The longest time that the application had a serving route. An outage in which it tried in vain starts
    /// that time again.
    pub fn chance_ms(&self, ms: Range<f64>) -> f64 {
        let mut longest = 0.0_f64;
        let mut current = 0.0;
        let mut from_ms = ms.start;
        for outage in self.outages_in(ms.clone()) {
            current += (outage.start - from_ms).max(0.0);
            longest = longest.max(current);
            if self.requests_in(outage).any(|it| !it.request.is_served()) {
                current = 0.0;
            }
            from_ms = outage.end;
        }
        longest.max(current + (ms.end - from_ms).max(0.0))
    }

    /// The times in which its health check failed, after it had first passed.
    pub fn unhealthy(&self) -> Vec<(Range<f64>, &'f Entry)> {
        let mut changes: Vec<_> = self.health.iter().skip_while(|(_, passes)| !passes).collect();
        changes.dedup_by_key(|(_, passes)| *passes);
        let pairs = changes.get(1..).unwrap_or_default().chunks(2);
        pairs
            .map(|pair| (pair[0].0.t_ms..pair.get(1).map_or(self.end_ms(), |(back, _)| back.t_ms), pair[0].0))
            .collect()
    }

    /// Names the last fault that had begun, such as ` after f1 (kill leader)`.
    pub fn fault_phrase(&self, word: &str, t_ms: f64) -> String {
        let fault = self.facts.faults.iter().rfind(|fault| fault.requested_ms <= t_ms + RESOLUTION_MS);
        fault
            .map(|fault| format!(" {word} {} ({} {})", fault.id, fault.kind, fault.target))
            .unwrap_or_default()
    }
}
