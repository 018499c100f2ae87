//! Reads everything that decides who may do what: mounts, policies, roles, entities and groups. Nothing is
//! cut off.

use super::compared_server::{Server, for_each};
use super::policy_parser::{self, Rule, TemplateValues};
use super::request::{strings, text};
use crate::inventory::fingerprints::ROLE_FOLDERS;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::bail;
use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::{Gap, RoleName};

pub type Gaps = BTreeMap<Gap, BTreeSet<String>>;

/// The accessor of an auth method, and a name that it reports.
pub type AliasName = (String, String);

#[derive(Default)]
pub struct Survey {
    /// By their path, which has the namespace and a slash at the end.
    pub mounts: BTreeMap<String, Mount>,
    /// By their namespace and name.
    pub policies: BTreeMap<String, Policy>,
    /// By the path of their settings.
    pub roles: BTreeMap<String, Role>,
    /// By their id.
    pub entities: BTreeMap<String, Entity>,
    /// By their id.
    pub groups: BTreeMap<String, Group>,
    /// The id of the entity that each alias leads to.
    pub aliases: BTreeMap<AliasName, String>,
    pub gaps: Gaps,
}

#[derive(Clone, Default)]
pub struct Mount {
    pub namespace: String,
    pub path: String,
    pub plugin: String,
    pub accessor: String,
    pub is_auth: bool,
    pub is_versioned: bool,
    pub uuid: String,
    /// The lifetimes that are in force. Only an auth method has them.
    pub default_ttl_s: u64,
    pub max_ttl_s: u64,
}

pub struct Group {
    pub namespace: String,
    pub name: String,
    pub policies: BTreeSet<String>,
    /// The ids of its entities, and of the groups that it is in.
    pub members: BTreeSet<String>,
    pub parents: BTreeSet<String>,
    pub alias: Option<AliasName>,
}

#[derive(Clone, Default)]
pub struct Policy {
    pub namespace: String,
    pub text: String,
    pub rules: Vec<Rule>,
}

#[derive(Clone)]
pub struct Role {
    pub mount: Mount,
    pub path: String,
    pub name: String,
    pub settings: Value,
}

#[derive(Default, PartialEq)]
pub struct Entity {
    pub namespace: String,
    pub name: String,
    /// Its own and those of its groups, each with its namespace.
    pub policies: BTreeSet<String>,
    pub aliases: Vec<Alias>,
    /// Their ids, with those of the groups that they are in.
    pub groups: BTreeSet<String>,
    pub values: TemplateValues,
    pub is_disabled: bool,
}

#[derive(PartialEq)]
pub struct Alias {
    pub accessor: String,
    pub name: String,
    pub metadata: Value,
}

impl Mount {
    /// Whether a login has one role, which the audit log names. Others add up the policies of a user's
    /// groups.
    pub fn logs_roles(&self) -> bool {
        ["approle", "userpass", "jwt", "oidc", "kubernetes", "cert", "token"].contains(&self.plugin.as_str())
    }

    pub fn is_kv(&self) -> bool {
        matches!(self.plugin.as_str(), "kv" | "generic" | "cubbyhole")
    }
}

impl Role {
    pub fn role_name(&self) -> RoleName {
        RoleName { auth: self.mount.path.trim_end_matches('/').to_owned(), name: self.name.clone() }
    }

    /// The policies of the tokens that it gives.
    pub fn policies(&self) -> BTreeSet<String> {
        let named =
            ["token_policies", "policies", "allowed_policies", "value"].map(|key| &self.settings[key]);
        let mut policies: BTreeSet<String> = named.into_iter().flat_map(strings).collect();
        let is_refused = strings(&self.settings["disallowed_policies"]).iter().any(|name| name == "default");
        if self.settings["token_no_default_policy"] != true && !is_refused {
            policies.insert("default".to_owned());
        }
        policies.iter().map(|name| name.to_lowercase()).collect()
    }

    /// Whether one of its policies needs an entity. Those of `default` only let an entity read itself.
    pub fn gives_templates(&self, survey: &Survey) -> bool {
        let policies = self.policies().into_iter().filter(|name| name != "default");
        policies
            .flat_map(|name| survey.rules_of(&format!("{}{name}", self.mount.namespace)))
            .any(Rule::is_templated)
    }

    /// How long its tokens live without a renewal.
    pub fn ttl_s(&self) -> u64 {
        let set = ["token_period", "token_ttl"]
            .iter()
            .filter_map(|name| self.settings[name].as_u64())
            .find(|ttl| *ttl > 0);
        set.unwrap_or(self.mount.default_ttl_s)
    }

    /// What a certificate role trusts.
    pub fn certificate(&self) -> Option<&str> {
        self.settings["certificate"].as_str().map(str::trim)
    }

    pub fn gives_batch_tokens(&self) -> bool {
        self.settings["token_type"] == "batch"
    }
}

/// Where the API has the namespace with this path.
pub fn namespace_path(namespace: &str) -> String {
    let path = namespace.trim_end_matches('/');
    let (above, name) = path.split_at(path.rfind('/').map_or(0, |slash| slash + 1));
    format!("{above}sys/namespaces/{name}")
}

impl Survey {
    /// Fails only if the server does not list its mounts.
    pub async fn take(server: &Server) -> Result<Self> {
        let mut survey = Self::default();
        let mut groups = BTreeMap::new();
        let mut namespaces = vec![String::new()];
        while let Some(namespace) = namespaces.pop() {
            if survey.read_mounts(server, &namespace).await.is_none() {
                if namespace.is_empty() {
                    bail!("the server does not list its mounts");
                }
                let status = server.read(&format!("{}/seal-status", namespace_path(&namespace))).await;
                let is_sealed = status.is_some_and(|status| status["sealed"] == true);
                survey.note(if is_sealed { Gap::SealedNamespace } else { Gap::NotRead }, &namespace);
                continue;
            }
            survey.read_policies(server, &namespace).await;
            // A group may have members of the namespaces above, whose entities are read later.
            let of_namespace =
                survey.read_all(server, &format!("{namespace}identity/group/id"), |data| data).await;
            for (id, data) in &of_namespace {
                let [policies, members, parents] = ["policies", "member_entity_ids", "parent_group_ids"]
                    .map(|name| strings(&data[name]).into_iter().collect::<BTreeSet<_>>());
                let alias = data["alias"]["name"]
                    .as_str()
                    .map(|name| (text(&data["alias"]["mount_accessor"]), name.to_owned()));
                let policies = policies.iter().map(|name| name.to_lowercase()).collect();
                let namespace = namespace.clone();
                let name = text(&data["name"]);
                survey
                    .groups
                    .insert(id.clone(), Group { namespace, name, policies, members, parents, alias });
            }
            groups.extend(of_namespace.into_iter().map(|(id, group)| (id, (namespace.clone(), group))));
            let below = server.list(&format!("{namespace}sys/namespaces")).await.unwrap_or_default();
            namespaces.extend(below.iter().map(|name| format!("{namespace}{}/", name.trim_end_matches('/'))));
        }
        for namespace in survey.namespaces() {
            let folder = format!("{namespace}identity/entity/id");
            let entities = survey.read_all(server, &folder, |data| entity(&namespace, &data, &groups)).await;
            survey.entities.extend(entities);
        }
        for (id, entity) in &survey.entities {
            let names = entity.aliases.iter().map(|alias| (alias.accessor.clone(), alias.name.clone()));
            survey.aliases.extend(names.map(|name| (name, id.clone())));
        }
        survey.read_roles(server).await;
        Ok(survey)
    }

    /// A group and all that it is in, however deep.
    pub fn group_and_parents<'s>(&'s self, id: &'s str) -> BTreeSet<&'s str> {
        let mut found = BTreeSet::new();
        let mut open = vec![id];
        while let Some(id) = open.pop() {
            if let Some(group) = self.groups.get(id)
                && found.insert(id)
            {
                open.extend(group.parents.iter().map(String::as_str));
            }
        }
        found
    }

    pub fn group_policies(&self, id: &str) -> BTreeSet<String> {
        self.group_and_parents(id).into_iter().flat_map(|id| self.groups[id].policies.clone()).collect()
    }

    pub fn namespaces(&self) -> BTreeSet<String> {
        self.mounts.values().map(|mount| mount.namespace.clone()).collect()
    }

    /// The mount that serves a path, and the rest of the path.
    pub fn mount_of<'p>(&self, path: &'p str) -> Option<(&Mount, &'p str)> {
        let mut ends = path.rmatch_indices('/').map(|(at, _)| at + 1);
        ends.find_map(|end| Some((self.mounts.get(&path[..end])?, &path[end..])))
    }

    pub fn note(&mut self, gap: Gap, what: &str) {
        self.gaps.entry(gap).or_default().insert(what.to_owned());
    }

    pub fn entity_name(&self, id: &str) -> Option<&String> {
        self.entities.get(id).map(|entity| &entity.name)
    }

    /// A policy that does not exist has no rules.
    pub fn rules_of(&self, policy: &str) -> &[Rule] {
        self.policies.get(policy).map_or(&[], |policy| &policy.rules)
    }

    async fn read_mounts(&mut self, server: &Server, namespace: &str) -> Option<()> {
        for (table, prefix) in [("sys/mounts", ""), ("sys/auth", "auth/")] {
            for (path, entry) in server.read(&format!("{namespace}{table}")).await?.as_object()? {
                let tuned = match prefix {
                    "" => Value::Null,
                    _ => server.read(&format!("{namespace}{table}/{path}tune")).await.unwrap_or_default(),
                };
                let mount = Mount {
                    uuid: text(&entry["uuid"]),
                    default_ttl_s: tuned["default_lease_ttl"].as_u64().unwrap_or(u64::MAX),
                    max_ttl_s: tuned["max_lease_ttl"].as_u64().unwrap_or(u64::MAX),
                    namespace: namespace.to_owned(),
                    path: format!("{namespace}{prefix}{path}"),
                    plugin: text(&entry["type"]).trim_start_matches("ns_").to_owned(),
                    accessor: text(&entry["accessor"]),
                    is_auth: !prefix.is_empty(),
                    is_versioned: entry["options"]["version"] == "2",
                };
                self.mounts.insert(mount.path.clone(), mount);
            }
        }
        Some(())
    }

    async fn read_policies(&mut self, server: &Server, namespace: &str) {
        let folder = format!("{namespace}sys/policies/acl");
        for (name, text) in
            self.read_all(server, &folder, |data| data["policy"].as_str().map(str::to_owned)).await
        {
            let name = format!("{namespace}{name}");
            let text = text.unwrap_or_default();
            let rules = policy_parser::rules(&text).unwrap_or_else(|| {
                self.note(Gap::NotParsed, &name);
                Vec::new()
            });
            self.policies.insert(name, Policy { namespace: namespace.to_owned(), text, rules });
        }
    }

    async fn read_roles(&mut self, server: &Server) {
        let methods: Vec<Mount> = self.mounts.values().filter(|mount| mount.is_auth).cloned().collect();
        for mount in methods {
            let mut folders =
                ROLE_FOLDERS.iter().map(|folder| format!("{}{folder}", mount.path)).collect::<Vec<_>>();
            // Some methods list the same roles under both names, and read them only under the first.
            if server.list(&folders[0]).await.is_some_and(|names| !names.is_empty()) {
                folders.remove(1);
            }
            for folder in folders {
                for (name, settings) in self.read_all(server, &folder, |data| data).await {
                    let role =
                        Role { mount: mount.clone(), path: format!("{folder}/{name}"), name, settings };
                    self.roles.insert(role.path.clone(), role);
                }
            }
        }
    }

    /// Reads everything in a folder, and keeps what `keep` makes of it.
    pub async fn read_all<T>(
        &mut self,
        server: &Server,
        folder: &str,
        keep: impl Fn(Value) -> T,
    ) -> Vec<(String, T)> {
        let Some(names) = server.list(folder).await else {
            self.note(Gap::NotRead, folder);
            return Vec::new();
        };
        let read = for_each(&names, async |name| {
            let data = server.read(&format!("{folder}/{name}")).await;
            data.map(|data| (!data.is_null()).then(|| keep(data)))
        });
        let mut found = Vec::new();
        for (name, kept) in names.iter().zip(read.await) {
            match kept {
                Some(kept) => found.extend(kept.map(|kept| (name.clone(), kept))),
                None => self.note(Gap::NotRead, &format!("{folder}/{name}")),
            }
        }
        found
    }
}

/// `groups` has the namespace and the data of each group by its id.
pub fn entity(namespace: &str, data: &Value, groups: &BTreeMap<String, (String, Value)>) -> Entity {
    let mut entity = Entity {
        namespace: namespace.to_owned(),
        name: text(&data["name"]),
        is_disabled: data["disabled"] == true,
        groups: strings(&data["group_ids"]).into_iter().collect(),
        ..Entity::default()
    };
    let mut add = |prefix: String, namespace: &str, of: &Value| {
        let policies = strings(&of["policies"]).into_iter();
        entity.policies.extend(policies.map(|name| format!("{namespace}{}", name.to_lowercase())));
        for key in ["id", "name"] {
            entity.values.insert(format!("identity.{prefix}.{key}"), text(&of[key]));
        }
        for map in ["metadata", "custom_metadata"] {
            for (key, value) in of[map].as_object().into_iter().flatten() {
                entity.values.insert(format!("identity.{prefix}.{map}.{key}"), text(value));
            }
        }
    };
    add("entity".to_owned(), namespace, data);
    for id in strings(&data["group_ids"]) {
        let Some((namespace, group)) = groups.get(&id) else { continue };
        add(format!("groups.ids.{id}"), namespace, group);
        add(format!("groups.names.{}", text(&group["name"])), namespace, group);
    }
    for alias in data["aliases"].as_array().into_iter().flatten() {
        let accessor = text(&alias["mount_accessor"]);
        add(format!("entity.aliases.{accessor}"), namespace, alias);
        entity.aliases.push(Alias {
            accessor,
            name: text(&alias["name"]),
            metadata: alias["metadata"].clone(),
        });
    }
    entity
}
