//! Sends the planned requests phase by phase, and records what differs.

use super::audit_replay;
use super::change::{Causes, Unproven};
use super::client_identity::Client;
use super::compared_server::AT_ONCE;
use super::paired_request::{Compared, Handling, Sides};
use super::policy_requests::{Rules, own_name};
use super::progress::Counter;
use super::request::{MADE_UP, Operation, Purpose, Request};
use super::request_order::{Phase, place, secret_of};
use super::request_plan::{Group, Plan, Probe, Source};
use super::response::Response;
use super::unusual_requests::Usage;
use futures_util::{StreamExt, TryStreamExt, stream};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_input::is_token;
use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::{ClientFacts, Difference, Gap, LogFate, ResponseSeen};
use vaultquake_model::{Effect, bail};

/// After so many requests in a row without a response, a server hangs or the machine is too busy.
const SILENT_MAX: usize = 3 * AT_ONCE;

pub struct Comparison<'c> {
    sides: Sides<'c>,
    rules: &'c Rules<'c>,
    clients: &'c [Client],
    usage: &'c Usage,
    /// By the path of the role.
    of_role: BTreeMap<&'c str, Vec<usize>>,
    groups: Vec<Group<'c>>,
    causes: Option<Causes<'c>>,
    seen: RefCell<KnownDifferences>,
}

#[derive(Default)]
struct KnownDifferences {
    facts: ClientFacts,
    senders: HashSet<usize>,
    /// The place of each difference in the facts, so that a request of both a rule and a log is one.
    indices: HashMap<(usize, Operation, String, String, Effect), usize>,
    /// The kinds of request by which the clients of a group lost or gained access in this phase.
    spreading: BTreeMap<usize, BTreeSet<(Operation, String)>>,
    /// Whether the old version let anybody use a key or role.
    usable: BTreeMap<String, bool>,
    silent: usize,
    unproven: Unproven,
}

/// Not so for a logged request that worked in production, if the unchanged copy shows nothing about it.
fn is_replayed(probe: &Probe, compared: &Compared) -> bool {
    use vaultquake_auditlog::LoggedOutcome::{Succeeded, Unknown};
    match (probe.source, compared) {
        (Source::Log { outcome: Succeeded | Unknown, .. }, Compared::Both { before, .. }) => {
            before.succeeded() || before.status != 403 && probe.request.operation != Operation::Login
        }
        (Source::Log { outcome: Succeeded | Unknown, .. } | Source::Role { times: 1.. }, _) => false,
        _ => true,
    }
}

impl<'c> Comparison<'c> {
    /// `facts` has what is known already.
    pub async fn run(
        sides: Sides<'c>,
        (rules, clients, usage): (&'c Rules<'c>, &'c [Client], &'c Usage),
        (plan, causes): (Plan<'c>, Option<Causes<'c>>),
        facts: ClientFacts,
        progress: &dyn Progress,
    ) -> Result<ClientFacts> {
        let mut of_role: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
        for (number, client) in clients.iter().enumerate() {
            client.role.iter().for_each(|role| of_role.entry(role).or_default().push(number));
        }
        let seen = RefCell::new(KnownDifferences { facts, ..KnownDifferences::default() });
        let this = Self { sides, rules, clients, usage, of_role, groups: plan.groups, causes, seen };
        let mut phases: BTreeMap<Phase, Vec<Probe>> = BTreeMap::new();
        plan.probes
            .into_iter()
            .for_each(|probe| phases.entry(this.phase_and_mount(&probe.request).0).or_default().push(probe));
        let mut represented: usize =
            this.groups.iter().map(|group| group.others.len() * group.requests).sum();
        for (phase, probes) in phases {
            this.send_all(probes, &format!("compare {}", phase.words()), progress).await?;
            let others = this.of_other_holders();
            represented = represented.saturating_sub(others.len());
            let step = format!("compare these {} for all clients with the same rules", phase.words());
            this.send_all(others, &step, progress).await?;
            this.seen.borrow_mut().spreading.clear();
        }
        let KnownDifferences { mut facts, senders, usable, unproven, .. } = this.seen.into_inner();
        facts.clients = senders.len() as u64;
        facts.represented = represented as u64;
        for (what, _) in usable.into_iter().filter(|(_, is_usable)| !is_usable) {
            facts.gaps.entry(Gap::FailedBefore).or_default().insert(what);
        }
        if let Some(causes) = this.causes {
            causes.finish(&mut facts, &unproven);
        }
        facts.differences.sort_by(|a, b| {
            (&a.client, &a.path, a.operation, &a.variant).cmp(&(&b.client, &b.path, b.operation, &b.variant))
        });
        Ok(facts)
    }

    fn phase_and_mount(&self, request: &Request) -> (Phase, Option<String>) {
        place(request, self.rules.old, self.rules.objects)
    }

    fn of_other_holders(&self) -> Vec<Probe> {
        let mut plan = Plan::default();
        for (index, kinds) in &self.seen.borrow().spreading {
            let group = &self.groups[*index];
            for holder in &group.others {
                let mut requests = group.requests_of(holder, self.clients, self.rules);
                requests.retain(|request| kinds.contains(&(request.operation, request.variant.clone())));
                plan.add(holder.0, Source::Rule(*index), requests);
            }
        }
        plan.probes
    }

    async fn send_all(&self, probes: Vec<Probe>, step: &str, progress: &dyn Progress) -> Result<()> {
        let counter = Counter::new(step, probes.len(), progress);
        let mut lanes: BTreeMap<Result<String, usize>, Vec<Probe>> = BTreeMap::new();
        for (number, probe) in probes.into_iter().enumerate() {
            lanes.entry(self.phase_and_mount(&probe.request).1.ok_or(number)).or_default().push(probe);
        }
        let lanes = stream::iter(lanes.into_values()).map(Ok);
        lanes
            .try_for_each_concurrent(AT_ONCE, async |lane| {
                for probe in lane {
                    self.send(&probe).await;
                    counter.add(1);
                    if self.seen.borrow().silent > SILENT_MAX {
                        bail!("{SILENT_MAX} requests in a row got no response");
                    }
                }
                Ok(())
            })
            .await
    }

    async fn send(&self, probe: &Probe) {
        let client = &self.clients[probe.client];
        let is_of_kv = secret_of(&probe.request.path, self.rules.old).is_some();
        // A one-time code is used up by its first request.
        let is_use =
            !self.rules.objects.uses(&probe.request.path).is_empty() && probe.request.before.is_none();
        let is_repeatable =
            !probe.request.operation.writes() || is_use && probe.request.operation == Operation::Update;
        let returns_own_policies = self.phase_and_mount(&probe.request).0 == Phase::Logins
            || ["auth/token/renew-self", "auth/token/create"]
                .iter()
                .any(|end| probe.request.path.ends_with(end));
        let are_policies_tried =
            returns_own_policies && client.policies_in(self.rules.old) != client.policies_in(self.rules.new);
        let how = Handling { is_of_kv, is_repeatable, are_policies_tried };
        let mut compared = self.sides.compare(client, &probe.request, how).await;
        if let (Some(fallback), Compared::Both { before, differences, .. }) = (&probe.fallback, &compared)
            && before.status >= 400
            && differences.iter().all(|(effect, _)| *effect == Effect::Same)
            && before.status != 403
        {
            compared = self.sides.compare(client, fallback, how).await;
        }
        let seen = &mut *self.seen.borrow_mut();
        if !is_replayed(probe, &compared) {
            seen.unproven.insert((probe.client, probe.request.path.clone()));
        }
        let gap = match compared {
            Compared::Both { before, after, differences } => {
                seen.silent = 0;
                self.count(seen, probe, &before, &after);
                differences
                    .into_iter()
                    .for_each(|difference| self.record(seen, probe, (&before, &after), difference));
                return;
            }
            Compared::NoResponseBefore => Gap::NoResponseBefore,
            Compared::NoResponseAfter => Gap::NoResponseAfter,
        };
        seen.silent += 1;
        seen.facts.gaps.entry(gap).or_default().insert(self.shown(&probe.request.path, probe));
        if let (Some(share), Source::Log { times, .. } | Source::Role { times }) =
            (&mut seen.facts.log, probe.source)
        {
            audit_replay::count(share, LogFate::NotSent, times);
        }
    }

    fn count(&self, seen: &mut KnownDifferences, probe: &Probe, before: &Response, after: &Response) {
        let Request { operation, purpose, path, .. } = &probe.request;
        seen.facts.requests += 1;
        seen.senders.insert(probe.client);
        if *purpose == Purpose::Use {
            let role =
                if *operation == Operation::Login { self.clients[probe.client].role.as_ref() } else { None };
            *seen.usable.entry(role.unwrap_or(path).clone()).or_default() |= before.succeeded();
        }
        if before.succeeded()
            && after.succeeded()
            && let Some((mount, _)) = self.rules.old.mount_of(path)
        {
            let is_of_secret = self.rules.secret_body(path).is_some() && *operation != Operation::Delete;
            let is_credential = *operation == Operation::Read
                && self.rules.objects.uses(path).iter().any(|used| used.operation == Operation::ReadRole);
            if *purpose == Purpose::Use
                || is_of_secret && *operation != Operation::Capabilities
                || is_credential
            {
                seen.facts.used.insert(mount.path.clone());
            }
        }
        let Some(share) = &mut seen.facts.log else { return };
        let (fate, times) = match (probe.source, operation) {
            (Source::Log { times, .. }, Operation::Capabilities) => (LogFate::PermissionOnly, times),
            (Source::Log { times, outcome }, _) => (audit_replay::fate(outcome, before), times),
            (Source::Role { times }, Operation::Login) if before.succeeded() => (LogFate::Replayed, times),
            (Source::Role { times }, _) => (LogFate::NoCredential, times),
            _ => return,
        };
        audit_replay::count(share, fate, times);
    }

    fn record(
        &self,
        seen: &mut KnownDifferences,
        probe: &Probe,
        (before, after): (&Response, &Response),
        (effect, detail): (Effect, String),
    ) {
        let client = &self.clients[probe.client];
        let request = &probe.request;
        let is_login = self.phase_and_mount(request).0 == Phase::Logins;
        if self.causes.as_ref().is_some_and(|causes| causes.is_repetition(client, request, [before, after])) {
            return;
        }
        let cause =
            self.causes.as_ref().and_then(|causes| causes.behind(client, request, [before, after], is_login));
        let mut concerned = std::slice::from_ref(&probe.client);
        let mut times = 0;
        let mut tried = None;
        match probe.source {
            Source::Rule(index) => {
                tried = Some(self.groups[index].rule.clone());
                if effect != Effect::Same {
                    seen.spreading
                        .entry(index)
                        .or_default()
                        .insert((request.operation, request.variant.clone()));
                }
            }
            Source::Log { times: logged, .. } | Source::Behind { times: logged } => times = logged,
            Source::Role { times: logged } => {
                times = logged;
                concerned = client.role.as_ref().map_or(concerned, |role| &self.of_role[role.as_str()]);
            }
            Source::Other => {}
        }
        let rule = match request.operation {
            Operation::ReadRole => tried,
            _ if is_login => None,
            _ => self.rules.behind(client, &request.path).or(tried),
        };
        let [before, after] = [before, after]
            .map(|side| ResponseSeen { error: self.shown(&side.error(), probe), ..side.seen() });
        let difference = Difference {
            client: client.name.clone(),
            operation: request.operation.words(),
            path: self.shown(&request.path, probe),
            variant: request.variant.clone(),
            before,
            after,
            effect,
            detail: self.shown(&detail, probe),
            rule: rule.map(|rule| rule.name()),
            times: 0,
            cause,
            is_unused: self.usage.lacks(request, self.rules.old),
        };
        for number in concerned {
            let key = (*number, request.operation, difference.path.clone(), request.variant.clone(), effect);
            let differences = &mut seen.facts.differences;
            let index = *seen.indices.entry(key).or_insert(differences.len());
            if index == differences.len() {
                differences
                    .push(Difference { client: self.clients[*number].name.clone(), ..difference.clone() });
            }
            differences[index].times += std::mem::take(&mut times);
        }
    }

    /// A path or a server's text as the upgrade report may have it: the same in every rehearsal, and without
    /// credentials or the mail addresses of a log.
    fn shown(&self, text: &str, probe: &Probe) -> String {
        let is_only_in_log =
            probe.request.purpose == Purpose::Logged && !self.rules.objects.exists(&probe.request.path);
        let separators = [' ', '/', '"', '`', '=', ','];
        let parts = text.split_inclusive(separators).map(|part| {
            let word = part.trim_end_matches(separators);
            let is_hidden = is_token(word) || word.contains('@') && (is_only_in_log || word.contains(':'));
            if is_hidden { format!("…{}", &part[word.len()..]) } else { part.to_owned() }
        });
        parts.collect::<String>().replace(&own_name(probe.client), MADE_UP)
    }
}
