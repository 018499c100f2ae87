//! The clients of a cluster, and a token for each without its credential.
//!
//! A client is an entity with the role by which it logs in, a role, or a token with a policy that nobody else
//! has.

use super::compared_server::{Server, for_each};
use super::read_access_config::{Alias, AliasName, Entity, Role, Survey};
use super::request::{MADE_UP, strings};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_auditlog::Identity;
use vaultquake_model::fits_glob;
use vaultquake_model::rehearsal::ClientName;

pub const OPERATOR: usize = 0;
pub const ANONYMOUS: usize = 1;
/// Longer than any rehearsal.
const TOKEN_TTL_S: u64 = 24 * 3600;
/// Policies that the server gives to tokens of its own.
const OF_THE_SERVER: [&str; 3] = ["root", "response-wrapping", "control-group"];

#[derive(Clone)]
pub struct Client {
    pub name: ClientName,
    pub namespace: String,
    /// Its id.
    pub entity: Option<String>,
    /// The path of its settings.
    pub role: Option<String>,
    /// Without the namespace, and without those of the entity.
    pub token_policies: BTreeSet<String>,
    pub is_batch: bool,
    /// Made on the old version before its store is copied, so both sides know it.
    pub token: Option<String>,
    /// What it gets at its next login on the new side, if its role gives other policies there.
    pub new_token: Option<String>,
    /// Set if its next login leads to another entity or group on the new side.
    pub login: Option<Login>,
    /// The clients whose logged requests it sends too.
    pub stands_for: Vec<usize>,
    /// It only tries a policy that no other client has.
    pub is_made_up: bool,
}

#[derive(Clone)]
pub enum Login {
    Alias(AliasName),
    Group(AliasName),
}

impl Client {
    pub fn default_policies() -> BTreeSet<String> {
        BTreeSet::from(["default".to_owned()])
    }

    pub fn new(name: ClientName, namespace: &str, token_policies: BTreeSet<String>) -> Self {
        let namespace = namespace.to_owned();
        Self {
            name,
            namespace,
            entity: None,
            role: None,
            token_policies,
            is_batch: false,
            token: None,
            new_token: None,
            login: None,
            stands_for: Vec::new(),
            is_made_up: false,
        }
    }

    pub fn of_role(role: &Role) -> Self {
        let client = Self::new(ClientName::Role(role.role_name()), &role.mount.namespace, role.policies());
        Self { role: Some(role.path.clone()), is_batch: role.gives_batch_tokens(), ..client }
    }

    pub fn of_entity(id: &str, entity: &Entity, role: Option<&Role>) -> Self {
        let default = Self::default_policies();
        let client =
            role.map_or_else(|| Self::new(ClientName::Anonymous, &entity.namespace, default), Self::of_role);
        // The names that servers give to entities tell nobody anything.
        let name = match (role, entity.name.starts_with("entity_")) {
            (Some(role), true) if is_personal(role) || entity.is_made_up() => client.name.clone(),
            (_, is_generated) => {
                let alias = entity.aliases.iter().find(|alias| is_generated && !alias.is_role_id());
                let name = alias.map_or(&entity.name, |alias| &alias.name).clone();
                ClientName::Entity { name, role: role.map(Role::role_name) }
            }
        };
        Self { name, entity: Some(id.to_owned()), ..client }
    }

    /// The policies of its token on one side. After a change, its role may give others than before.
    pub fn token_policies_in(&self, survey: &Survey) -> BTreeSet<String> {
        if let Some(Login::Group(_)) = self.login {
            let of_group = self.group_in(survey).map(|id| survey.group_policies(id)).unwrap_or_default();
            return &of_group | &Self::default_policies();
        }
        let role = self.role.as_ref().and_then(|path| survey.roles.get(path));
        role.map_or_else(|| self.token_policies.clone(), Role::policies)
    }

    pub fn entity_in<'s>(&self, survey: &'s Survey) -> Option<&'s Entity> {
        survey.entities.get(self.entity_id_in(survey)?)
    }

    pub fn entity_id_in<'s>(&'s self, survey: &'s Survey) -> Option<&'s String> {
        match &self.login {
            Some(Login::Alias(alias)) => survey.aliases.get(alias),
            _ => self.entity.as_ref(),
        }
    }

    /// The id of the external group that its login names.
    fn group_in<'s>(&self, survey: &'s Survey) -> Option<&'s str> {
        let Some(Login::Group(alias)) = &self.login else { return None };
        survey.groups.iter().find(|(_, group)| group.alias.as_ref() == Some(alias)).map(|(id, _)| id.as_str())
    }

    pub fn is_in_group(&self, id: &str, survey: &Survey) -> bool {
        self.entity_in(survey).is_some_and(|entity| entity.groups.contains(id))
            || self.group_in(survey).is_some_and(|member_of| survey.group_and_parents(member_of).contains(id))
    }

    /// Whether the old side does not know its role, alias or group.
    pub fn is_newcomer(&self, old: &Survey) -> bool {
        self.role.as_ref().is_some_and(|role| !old.roles.contains_key(role))
            || self.login.is_some() && self.entity_in(old).is_none() && self.group_in(old).is_none()
    }

    /// Lets the token store make tokens for its entity.
    pub async fn make_token_alias(&self, server: &Server, survey: &Survey) {
        if let Some((name, Some(store))) = self.token_alias(survey) {
            let alias =
                json!({ "name": name, "mount_accessor": store, "canonical_id": self.entity_id_in(survey) });
            server.write(&format!("{}identity/entity-alias", self.namespace), alias).await;
        }
    }

    /// All its policies on one side, each with its namespace.
    pub fn policies_in(&self, survey: &Survey) -> BTreeSet<String> {
        let of_token =
            self.token_policies_in(survey).into_iter().map(|name| format!("{}{name}", self.namespace));
        of_token
            .chain(self.entity_in(survey).into_iter().flat_map(|entity| entity.policies.clone()))
            .collect()
    }

    /// A token with these policies, which belongs to the client's entity like those of its logins.
    pub async fn make_token(
        &self,
        server: &Server,
        survey: &Survey,
        policies: &BTreeSet<String>,
    ) -> Option<String> {
        let namespace = &self.namespace;
        // With no policy at all, it would inherit `root`.
        let named: Vec<&str> =
            policies.iter().map(String::as_str).chain(policies.is_empty().then_some(MADE_UP)).collect();
        let body = json!({
            "policies": named,
            "no_default_policy": !policies.contains("default"),
            "type": if self.is_batch { "batch" } else { "service" },
            "ttl": TOKEN_TTL_S,
            "entity_alias": self.token_alias(survey).map(|(name, _)| name).unwrap_or_default(),
        });
        let made = server.write(&format!("{namespace}auth/token/create/{MADE_UP}"), body).await?;
        let is_its_own = made["auth"]["entity_id"].as_str().unwrap_or_default()
            == self.entity_id_in(survey).map_or("", String::as_str);
        if is_its_own { made["auth"]["client_token"].as_str().map(str::to_owned) } else { None }
    }

    /// The name of its entity in the token store, and the accessor of the store if that alias has yet to be
    /// made.
    fn token_alias<'s>(&self, survey: &'s Survey) -> Option<(String, Option<&'s str>)> {
        let store = &survey.mounts.get(&format!("{}auth/token/", self.namespace))?.accessor;
        Some(match self.entity_in(survey)?.aliases.iter().find(|alias| alias.accessor == *store) {
            Some(alias) => (alias.name.clone(), None),
            None => (format!("{MADE_UP}-{}", self.entity_id_in(survey)?), Some(store)),
        })
    }
}

impl Entity {
    fn is_made_up(&self) -> bool {
        self.aliases.iter().any(|alias| alias.name.contains(MADE_UP))
    }
}

impl Alias {
    /// A role id is half of a credential.
    fn is_role_id(&self) -> bool {
        self.accessor.starts_with("auth_approle_")
    }
}

/// Such a role has one entity at most.
fn is_personal(role: &Role) -> bool {
    role.mount.plugin == "approle" || role.path.contains("/users/")
}

/// The operator and the anonymous client come first.
pub fn all_clients(survey: &Survey) -> Vec<Client> {
    let mut clients = Vec::from(
        [ClientName::Operator, ClientName::Anonymous].map(|name| Client::new(name, "", BTreeSet::new())),
    );
    let mut of_method: BTreeMap<&str, BTreeMap<&str, &Role>> = BTreeMap::new();
    for role in survey.roles.values() {
        of_method.entry(&role.mount.accessor).or_default().insert(&role.name, role);
    }
    for (id, entity) in survey.entities.iter().filter(|(_, entity)| !entity.is_disabled) {
        let roles =
            entity.aliases.iter().filter_map(|alias| Some(roles_of(alias, of_method.get(&*alias.accessor)?)));
        let roles: Vec<Option<&Role>> = roles.flatten().map(Some).collect();
        let roles = if roles.is_empty() { vec![None] } else { roles };
        clients.extend(roles.into_iter().map(|role| Client::of_entity(id, entity, role)));
    }
    let with_entity: BTreeSet<String> = clients.iter().filter_map(|client| client.role.clone()).collect();
    let roles = survey.roles.values().filter(|role| !(is_personal(role) && with_entity.contains(&role.path)));
    for role in roles {
        // The copy does not show who is in a group of a directory. Any user of it gives the templates a
        // value.
        let is_group = ["/groups/", "/map/"].iter().any(|folder| role.path.contains(folder));
        let users = survey.entities.iter().filter(|(_, entity)| {
            !entity.is_disabled && entity.aliases.iter().any(|alias| alias.accessor == role.mount.accessor)
        });
        let user = users.take(usize::from(is_group && role.gives_templates(survey))).next();
        clients.push(Client { entity: user.map(|(id, _)| id.clone()), ..Client::of_role(role) });
    }
    // The tokens of a token role may have any one of its policies.
    let is_of_token_role =
        |client: &Client| client.role.as_ref().is_some_and(|path| survey.roles[path].mount.plugin == "token");
    let held: BTreeSet<String> = clients
        .iter()
        .filter(|client| !is_of_token_role(client))
        .flat_map(|client| client.policies_in(survey))
        .collect();
    for (full_name, policy) in survey.policies.iter().filter(|(name, _)| !held.contains(*name)) {
        let name = &full_name[policy.namespace.len()..];
        if !OF_THE_SERVER.contains(&name) {
            let client = ClientName::Token { policies: vec![full_name.clone()] };
            clients.push(Client {
                is_made_up: true,
                ..Client::new(client, &policy.namespace, BTreeSet::from([name.to_owned()]))
            });
        }
    }
    clients
}

impl Survey {
    /// The role by which an alias of this entity logs in, if the copy shows it.
    pub fn role_of_alias(&self, entity: &str, (accessor, name): &AliasName) -> Option<&Role> {
        let alias = self.entities[entity]
            .aliases
            .iter()
            .find(|alias| alias.accessor == *accessor && alias.name == *name)?;
        let roles = self.roles.values().filter(|role| role.mount.accessor == *accessor);
        roles_of(alias, &roles.map(|role| (role.name.as_str(), role)).collect()).first().copied()
    }
}

/// The roles of an auth method by which an alias logs in, as far as the copy shows it.
fn roles_of<'r>(alias: &Alias, roles: &BTreeMap<&str, &'r Role>) -> Vec<&'r Role> {
    let named = ["role_name", "role", "cert_name"].iter().filter_map(|key| alias.metadata[key].as_str());
    let user = roles.get(&*alias.name.to_lowercase()).filter(|role| is_personal(role));
    if let Some(role) = named.filter_map(|name| roles.get(name)).next().or(user) {
        return vec![role];
    }
    let is_bound = |role: &Role, setting: &str, key: &str| {
        let patterns = strings(&role.settings[setting]);
        alias.metadata[key]
            .as_str()
            .is_some_and(|value| patterns.iter().any(|pattern| fits_glob(pattern, value)))
    };
    match roles.values().next() {
        Some(first) if first.mount.plugin == "kubernetes" => {
            let bound = roles.values().filter(|role| {
                is_bound(role, "bound_service_account_names", "service_account_name")
                    && is_bound(role, "bound_service_account_namespaces", "service_account_namespace")
            });
            bound.copied().collect()
        }
        Some(only) if roles.len() == 1 && !is_personal(only) => vec![only],
        _ => Vec::new(),
    }
}

/// Finds the clients that made the requests of a log.
pub struct Finder<'f> {
    survey: &'f Survey,
    clients: &'f mut Vec<Client>,
    /// By namespace, entity and token policies.
    known: BTreeMap<(String, Option<String>, BTreeSet<String>), Vec<usize>>,
}

impl<'f> Finder<'f> {
    pub fn new(survey: &'f Survey, clients: &'f mut Vec<Client>) -> Self {
        let mut known: BTreeMap<_, Vec<usize>> = BTreeMap::new();
        for (number, client) in clients.iter().enumerate().skip(ANONYMOUS + 1) {
            let key = (client.namespace.clone(), client.entity.clone(), client.token_policies.clone());
            known.entry(key).or_default().push(number);
        }
        Self { survey, clients, known }
    }

    /// Adds a client if there is none with this entity and these policies. `None` if the copy lacks its
    /// entity.
    pub fn find(&mut self, identity: &Identity, requested_in: &str) -> Option<usize> {
        let policies: BTreeSet<String> = identity.token_policies.iter().cloned().collect();
        if policies.contains("root") {
            return Some(OPERATOR);
        }
        let entity = match identity.entity_id.as_str() {
            "" => None,
            id => Some(self.survey.entities.get_key_value(id).filter(|(_, entity)| !entity.is_disabled)?),
        };
        let namespace = entity
            .map_or_else(|| self.namespace_with(&policies, requested_in), |(_, of)| of.namespace.clone());
        let key = (namespace.clone(), entity.map(|(id, _)| id.clone()), policies.clone());
        let same = self.known.entry(key).or_default();
        let role_of =
            |number: &usize| Some(&*self.survey.roles.get(self.clients[*number].role.as_ref()?)?.name);
        let named = same.iter().find(|number| role_of(number).unwrap_or_default() == identity.role);
        if let Some(found) =
            named.or(same.iter().find(|number| entity.is_some() || role_of(number).is_none()))
        {
            let found = *found;
            self.clients[found].is_made_up = false;
            return Some(found);
        }
        let gives_them = |role: &&Role| role.name == identity.role && role.policies() == policies;
        let role = self.survey.roles.values().find(gives_them);
        let client = match entity {
            Some((id, entity)) => Client::of_entity(id, entity, role),
            None => Client::new(
                ClientName::Token { policies: identity.token_policies.clone() },
                &namespace,
                BTreeSet::new(),
            ),
        };
        same.push(self.clients.len());
        self.clients.push(Client { token_policies: policies, is_batch: identity.is_batch, ..client });
        same.last().copied()
    }

    /// A log does not say where a token is from. It is the nearest namespace that has its policies.
    fn namespace_with(&self, policies: &BTreeSet<String>, requested_in: &str) -> String {
        let mut above = requested_in.rmatch_indices('/').map(|(at, _)| &requested_in[..=at]);
        let has_all = |namespace: &&str| {
            policies.iter().all(|name| self.survey.policies.contains_key(&format!("{namespace}{name}")))
        };
        above.find(has_all).unwrap_or_default().to_owned()
    }
}

/// Gives each client its token, if it can have one. `done` is called after each.
pub async fn make_tokens(server: &Server, survey: &Survey, clients: &mut [Client], done: &dyn Fn()) {
    for namespace in survey.namespaces() {
        let tune = format!("{namespace}sys/auth/token/tune");
        let limit = server.read(&tune).await.and_then(|tuned| tuned["max_lease_ttl"].as_u64());
        if limit.is_some_and(|limit| limit < TOKEN_TTL_S) {
            server.write(&tune, json!({ "max_lease_ttl": TOKEN_TTL_S })).await;
        }
        let role = json!({ "allowed_entity_aliases": ["*"], "orphan": true });
        server.write(&format!("{namespace}auth/token/roles/{MADE_UP}"), role).await;
    }
    clients[OPERATOR].token = Some(server.root_token().to_owned());
    // The clients of one entity share its alias.
    let mut of_entity: BTreeMap<(Option<String>, usize), Vec<&mut Client>> = BTreeMap::new();
    for (number, client) in clients.iter_mut().enumerate().skip(ANONYMOUS + 1) {
        let key = (client.entity.clone(), if client.entity.is_some() { 0 } else { number });
        of_entity.entry(key).or_default().push(client);
    }
    for_each(of_entity, async |(_, clients)| {
        clients[0].make_token_alias(server, survey).await;
        for client in clients {
            client.token = client.make_token(server, survey, &client.token_policies).await;
            done();
        }
    })
    .await;
}
