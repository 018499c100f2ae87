//! The clients that only a change brings forth: new and altered ways to log in, and tokens from before it.

use super::client_identity::{Client, Finder, Login};
use super::compared_server::{Server, for_each};
use super::read_access_config::Survey;
use super::request::{MADE_UP, strings};
use serde_json::json;
use std::collections::BTreeSet;
use vaultquake_auditlog::Identity;
use vaultquake_model::rehearsal::{ClientName, Gap, RoleName};

/// Each takes one request.
const TOKENS_MAX: usize = 20_000;

/// Adds a client for each issued token that none of the others is like.
pub async fn add_issued_tokens(server: &Server, survey: &mut Survey, clients: &mut Vec<Client>) {
    for namespace in survey.namespaces() {
        let store = format!("{namespace}auth/token");
        let accessors = server.list(&format!("{store}/accessors")).await;
        if accessors.as_ref().is_none_or(|accessors| accessors.len() > TOKENS_MAX) {
            survey.note(Gap::TooManyTokens, &store);
            // Any policy may be that of a token.
            clients.iter_mut().for_each(|client| client.is_made_up = false);
        }
        let identities = for_each(accessors.iter().flatten().take(TOKENS_MAX), async |accessor| {
            let found =
                server.write(&format!("{store}/lookup-accessor"), json!({ "accessor": accessor })).await?;
            let token = &found["data"];
            let role = ["role_name", "role", "cert_name", "username"]
                .iter()
                .find_map(|key| token["meta"][key].as_str());
            Some(Identity {
                entity_id: token["entity_id"].as_str().unwrap_or_default().to_owned(),
                token_policies: strings(&token["policies"]),
                role: role.unwrap_or_default().to_owned(),
                is_batch: false,
            })
        });
        let identities = identities.await;
        let mut finder = Finder::new(survey, clients);
        for identity in identities.iter().flatten() {
            finder.find(identity, &namespace);
        }
    }
}

/// `clients` are those of the old side.
pub fn further_clients(old: &Survey, new: &Survey, clients: &[Client]) -> Vec<Client> {
    let numbers =
        |fits: &dyn Fn(&Client) -> bool| (0..clients.len()).filter(|at| fits(&clients[*at])).collect();
    let mut further = Vec::new();
    let aliases: BTreeSet<_> = old.aliases.keys().chain(new.aliases.keys()).collect();
    for alias in aliases.into_iter().filter(|alias| !alias.1.contains(MADE_UP)) {
        let ids = [old, new].map(|side| side.aliases.get(alias));
        let side = if ids[0].is_some() { old } else { new };
        // A login of the rehearsal's own makes an entity that has nothing.
        let is_bare = ids[0].is_none()
            && ids[1]
                .is_some_and(|id| !old.entities.contains_key(id) && new.entities[id].policies.is_empty());
        if ids[0] == ids[1] || is_bare {
            continue;
        }
        let Some(id) = ids[0].or(ids[1]) else { continue };
        let mut client = Client::of_entity(id, &side.entities[id], side.role_of_alias(id, alias));
        client.stands_for = numbers(&|other| other.entity.as_ref() == ids[0] && ids[0].is_some());
        if client.role.as_ref().is_some_and(|role| !old.roles.contains_key(role)) {
            client.token_policies = Client::default_policies();
        }
        further.push(Client { login: Some(Login::Alias(alias.clone())), entity: None, ..client });
    }
    for role in
        new.roles.values().filter(|role| !old.roles.contains_key(&role.path) && role.mount.plugin != "token")
    {
        if further.iter().all(|client| client.role.as_ref() != Some(&role.path)) {
            further.push(Client { token_policies: Client::default_policies(), ..Client::of_role(role) });
        }
    }
    let is_edited = |name: &String| {
        old.policies.get(name).map(|it| &it.rules) != new.policies.get(name).map(|it| &it.rules)
    };
    let mut seen = BTreeSet::new();
    for (id, group) in old.groups.iter().chain(&new.groups) {
        let Some(alias) = group.alias.as_ref().filter(|alias| seen.insert(*alias)) else { continue };
        let method = old.mounts.values().chain(new.mounts.values()).find(|mount| mount.accessor == alias.0);
        let auth = method.map_or("", |mount| mount.path.trim_end_matches('/')).to_owned();
        let members =
            group.members.iter().filter_map(|id| Some(old.entities.get(id)?.name.clone())).collect();
        let name = ClientName::Group { alias: RoleName { auth, name: alias.1.clone() }, members };
        let mut client = Client::new(name, &group.namespace, BTreeSet::new());
        client.login = Some(Login::Group(alias.clone()));
        let [before, after] = [old, new].map(|side| client.policies_in(side));
        if before != after || before.iter().any(is_edited) {
            // Members keep the group until they log in again, so their own tokens show nothing if only its
            // alias differs.
            let is_kept = new.groups.get(id).is_some_and(|now| now.alias != group.alias);
            client.stands_for = numbers(&|member| is_kept && member.is_in_group(id, old));
            further.push(client);
        }
    }
    let is_changed = |client: &Client| client.token_policies_in(old) != client.token_policies_in(new);
    for (number, client) in clients.iter().enumerate().filter(|(_, client)| is_changed(client)) {
        let is_hit = (&client.policies_in(old) - &client.policies_in(new)).iter().any(is_edited);
        if is_hit && let Some(role) = client.role.as_ref().and_then(|path| old.roles.get(path)) {
            let name = ClientName::Issued { to: client.name.clone().into(), ttl_s: role.ttl_s() };
            further.push(Client {
                name,
                role: None,
                new_token: None,
                stands_for: vec![number],
                ..client.clone()
            });
        }
    }
    further
}
