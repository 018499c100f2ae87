//! Sends the requests of a cluster's own clients to two copies of it, and compares the responses.
//!
//! * **One state.** [`Clients::prepare`] makes tokens, credentials and ciphertexts on the old version. The
//!   caller then copies that store, starts the other side on it, and calls [`Clients::compare`].
//! * **Side by side.** Each request goes to both at once, so a difference can be tried again right away.
//! * **The servers decide.** Policies only choose the requests. No table of versions takes part.
//! * **Entry by entry.** A [`Change`] accounts for all that a command wrote to the store.
//! * **As load.** [`prepare_playlist`] gives the requests of audit logs with their times, for a run on one
//!   copy.
//! * **Only for copies.** It overwrites passwords, trusted keys and secrets.

mod access_diff;
pub(crate) mod audit_replay;
mod busiest_time;
mod change;
mod changed_logins;
mod client_identity;
pub(crate) mod compared_server;
pub(crate) mod engine_requests;
mod logins;
pub(crate) mod networks;
mod paired_request;
mod parameter_limit_requests;
mod playlist;
mod policy_parser;
mod policy_requests;
pub(crate) mod progress;
pub(crate) mod read_access_config;
pub(crate) mod request;
mod request_order;
mod request_plan;
pub(crate) mod response;
mod response_content;
mod run_and_diff;
mod unusual_requests;

pub use change::{Change, TouchedEntry, TouchedStore};
pub use compared_server::Server;
pub use playlist::prepare_playlist;

use audit_replay::Logged;
use change::{Causes, LoggedUse};
use client_identity::{ANONYMOUS, Client};
use compared_server::for_each;
use engine_requests::Objects;
use logins::Logins;
use paired_request::Sides;
use policy_requests::Rules;
use progress::Counter;
use read_access_config::Survey;
use request::{Operation, Request, text};
use request_plan::Plan;
use run_and_diff::Comparison;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Instant;
use unusual_requests::Usage;
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::{ClientFacts, Gap, LogShare};

/// The clients of a copy, ready to send their requests.
pub struct Clients {
    survey: Survey,
    objects: Objects,
    logins: Logins,
    clients: Vec<Client>,
    log: Option<(Vec<Logged>, LogShare)>,
    usage: Usage,
    change: Option<(Change, Option<LoggedUse>)>,
}

impl Clients {
    /// With audit logs, the server must allow `sys/raw`.
    pub async fn prepare(
        old: &Server,
        change: Option<Change>,
        audit_logs: &[PathBuf],
        progress: &dyn Progress,
    ) -> Result<Self> {
        let began = Instant::now();
        disable_audit(old).await;
        let mut survey = Survey::take(old).await?;
        let objects = Objects::find(old, &mut survey).await;
        let policies = survey.policies.len();
        let roles = survey.roles.len();
        let entities = survey.entities.len();
        let step = format!("read {policies} policies, {roles} roles and {entities} entities");
        progress.step(&step, began.elapsed());
        let mut traffic = None;
        let mut sighted = None;
        if !audit_logs.is_empty() {
            let known = audit_replay::hashes(old, &survey, &objects).await;
            traffic = Some(if change.is_some() {
                let (traffic, observations) =
                    audit_replay::read(vaultquake_auditlog::read_sighted, audit_logs, known, progress)
                        .await?;
                sighted = Some((LoggedUse::uses(&traffic), observations, audit_replay::salts(old).await));
                traffic
            } else {
                audit_replay::read(vaultquake_auditlog::read, audit_logs, known, progress).await?
            });
        }
        let usage = match &traffic {
            Some(traffic) if change.is_none() => Usage::new(traffic, old, &survey).await,
            _ => Usage::default(),
        };
        let began = Instant::now();
        let logins = Logins::prepare(old, &mut survey).await?;
        let made_up = log_in_for_templates(old, &logins, &mut survey).await;
        progress.step(&format!("make credentials for {} roles", logins.of_role.len()), began.elapsed());
        let mut clients = client_identity::all_clients(&survey);
        // An auth method need not record the role in the entity.
        for (id, role) in made_up {
            clients.retain(|client| {
                client.entity.as_ref() != Some(&id)
                    || client.role.as_ref().is_some_and(|candidate| *candidate != role)
            });
            clients.push(Client::of_entity(&id, &survey.entities[&id], survey.roles.get(&role)));
        }
        let log = traffic.map(|traffic| audit_replay::assign(traffic, &survey, &mut clients));
        if change.is_some() {
            changed_logins::add_issued_tokens(old, &mut survey, &mut clients).await;
        }
        let used = sighted
            .zip(log.as_ref())
            .map(|(sighted, (logged, _))| LoggedUse::new(sighted, logged, &clients, &survey));
        let change = change.map(|change| (change, used));
        let counter = Counter::new("make a token for each client", clients.len() - ANONYMOUS - 1, progress);
        client_identity::make_tokens(old, &survey, &mut clients, &|| counter.add(1)).await;
        Ok(Self { survey, objects, logins, clients, log, usage, change })
    }

    /// Both servers run on copies of the store that [`Self::prepare`] left.
    pub async fn compare(self, old: &Server, new: &Server, progress: &dyn Progress) -> Result<ClientFacts> {
        let Self { mut survey, objects, mut logins, mut clients, log, usage, change } = self;
        let after = Survey::take(new).await?;
        // Without it, nobody would try the rules that a change has added.
        for name in after.gaps.get(&Gap::NotParsed).into_iter().flatten() {
            survey.note(Gap::NotParsed, name);
        }
        let further = changed_logins::further_clients(&survey, &after, &clients);
        for mut client in further {
            if client.token.is_none() {
                client.make_token_alias(old, &survey).await;
                client.make_token_alias(new, &after).await;
                // A namespace that is new has no tokens before, and nothing that existed.
                let Some(token) = client.make_token(old, &survey, &client.token_policies_in(&survey)).await
                else {
                    if survey.namespaces().contains(&client.namespace) {
                        survey.note(Gap::NoToken, client.role.as_ref().unwrap_or(&client.namespace));
                    }
                    continue;
                };
                client.token = Some(token);
            }
            clients.push(client);
        }
        let lacking = for_each(clients.iter_mut().skip(ANONYMOUS + 1), async |client| {
            let policies = client.token_policies_in(&after);
            let is_changed = policies != client.token_policies_in(&survey)
                || client.login.is_some()
                || client.is_newcomer(&survey);
            if is_changed {
                client.new_token = client.make_token(new, &after, &policies).await;
            }
            let is_lacking = client.token.is_none() || is_changed && client.new_token.is_none();
            let name = client.role.clone().or(client.entity_in(&survey).map(|entity| entity.name.clone()));
            if is_lacking {
                Some(name.unwrap_or_else(|| {
                    client.token_policies.clone().into_iter().collect::<Vec<_>>().join(", ")
                }))
            } else {
                None
            }
        });
        lacking.await.iter().flatten().for_each(|name| survey.note(Gap::NoToken, name));

        logins.trust_again(new).await;
        if change.is_some() {
            logins.trust_new_roles(new, &survey, &after).await;
            logins.follow_networks(&survey, &after);
            log.iter().for_each(|(logged, _)| logins.add_logged(logged, &survey));
        }

        let rules = Rules::new(&survey, &after, &objects);
        let has_log = log.is_some();
        let (log, mut share) = log.unwrap_or_default();
        let mut plan = Plan::default();
        // What really happened comes first, on the state as the snapshot has it.
        plan.add_logins_and_log(&clients, &rules, &logins, log, &mut share);
        plan.add_uses(&clients, &rules);
        plan.add_habits(&rules);
        plan.add_rules(&clients, &rules);
        let mut facts = ClientFacts::default();
        facts.gaps = survey.gaps.clone();
        facts.log = if has_log { Some(share) } else { None };
        let unresolved = plan.untried_templates(&rules);
        if !unresolved.is_empty() {
            facts.gaps.insert(Gap::NoTemplateValue, unresolved);
        }
        let causes = change
            .as_ref()
            .map(|(change, used)| Causes::new(change, (&rules, &clients), &plan, used.as_ref()));
        Comparison::run(Sides { old, new }, (&rules, &clients, &usage), (plan, causes), facts, progress).await
    }
}

/// Devices would only slow the requests down, and one whose collector is out of reach would fail some.
pub(crate) async fn disable_audit(server: &Server) {
    let devices = server.read("sys/audit").await.unwrap_or_default();
    let mut devices: Vec<_> = devices.as_object().into_iter().flatten().collect();
    // The request to disable one has to be audited by another.
    devices.sort_by_key(|(_, device)| device["type"] != "socket");
    for (device, _) in devices {
        server
            .as_root(&Request::bare(Operation::Delete, format!("sys/audit/{}", device.trim_end_matches('/'))))
            .await;
    }
}

/// Templates need an entity. So where a role gives a templated policy and nobody has logged in with it yet,
/// we do. Returns the id of each entity that this adds to the survey, with the path of its role.
async fn log_in_for_templates(
    server: &Server,
    logins: &Logins,
    survey: &mut Survey,
) -> Vec<(String, String)> {
    let with_entity =
        client_identity::all_clients(survey).into_iter().filter(|client| client.entity.is_some());
    let with_entity: BTreeSet<String> = with_entity.filter_map(|client| client.role).collect();
    let mut made = Vec::new();
    for (path, logins) in logins.of_role.iter().filter(|(path, _)| !with_entity.contains(*path)) {
        let role = &survey.roles[path];
        let namespace = role.mount.namespace.clone();
        if !role.gives_templates(survey) {
            continue;
        }
        let Some(login) = server.send(&logins[0], None).await.filter(|login| login.succeeded()) else {
            continue;
        };
        let id = text(&login.body["auth"]["entity_id"]);
        let read = server.read(&format!("{namespace}identity/entity/id/{id}")).await;
        if let Some(data) = read.filter(|data| data["id"] == id) {
            survey
                .entities
                .entry(id.clone())
                .or_insert_with(|| read_access_config::entity(&namespace, &data, &BTreeMap::new()));
            let aliases =
                survey.entities[&id].aliases.iter().map(|alias| (alias.accessor.clone(), alias.name.clone()));
            survey.aliases.extend(aliases.map(|alias| (alias, id.clone())));
            made.push((id, path.clone()));
        }
    }
    made
}
