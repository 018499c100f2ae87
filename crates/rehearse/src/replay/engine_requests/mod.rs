//! The paths that exist in the copy, and the requests with which clients use keys and roles.

pub mod pki;
mod ssh;
mod transit;

use crate::json::members;
use crate::replay::compared_server::{Server, for_each};
use crate::replay::policy_parser::{covers, literal_prefix};
use crate::replay::read_access_config::{Mount, Survey};
use crate::replay::request::{FROM_BEFORE, MADE_UP, Operation, Purpose, Request, spellings, strings};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Included, Unbounded};
use vaultquake_model::rehearsal::Gap;

/// The paths of a versioned secret, besides `metadata`.
const OF_A_VERSION: [&str; 5] = ["data", "subkeys", "delete", "undelete", "destroy"];
/// What most tools read.
const OF_THE_SERVER: [&str; 4] =
    ["sys/mounts", "sys/auth", "auth/token/lookup-self", "identity/oidc/.well-known/keys"];
/// A rule is tried on one path of each kind that it covers, such as `kv/data` and `transit/encrypt`, up to
/// this number.
const KINDS_MAX: usize = 24;
/// The number of names that are tried in place of a `+`.
const SEGMENTS_MAX: usize = 200;

#[derive(Default)]
pub struct Objects {
    /// Each with the requests that use it; none for secrets and settings.
    paths: BTreeMap<String, Vec<Request>>,
    /// The names and settings of keys and roles, among which hashed values are recognised.
    pub names: BTreeSet<String>,
}

impl Objects {
    /// Also encrypts and signs, so that both sides can decrypt and verify.
    pub async fn find(server: &Server, survey: &mut Survey) -> Self {
        let mut objects = Self::default();
        for mount in survey.mounts.clone().values() {
            let mut engine = Engine { server, survey, mount, objects: &mut objects };
            match (mount.is_auth, mount.plugin.as_str()) {
                (true, "token") => engine.token_store(),
                (true, _) | (_, "cubbyhole" | "system") => {}
                (_, "kv" | "generic") => engine.secrets().await,
                (_, "transit") => transit::find(&mut engine).await,
                (_, "pki") => pki::find(&mut engine).await,
                (_, "ssh") => ssh::find(&mut engine).await,
                (_, "totp") => engine.one_time_codes().await,
                (_, "identity") => engine.credentials("oidc/role", "oidc/token").await,
                (_, "database") => {
                    engine.credentials("roles", "creds").await;
                    engine.credentials("static-roles", "static-creds").await;
                }
                _ => {
                    engine.credentials("roles", "creds").await;
                    engine.credentials("role", "creds").await;
                }
            }
        }
        for namespace in survey.namespaces() {
            OF_THE_SERVER.iter().for_each(|path| objects.add_path(format!("{namespace}{path}")));
        }
        for (name, policy) in &survey.policies {
            let (namespace, name) = name.split_at(policy.namespace.len());
            objects.add_path(format!("{namespace}sys/policies/acl/{name}"));
        }
        survey.roles.keys().for_each(|path| objects.add_path(path.clone()));
        objects
    }

    pub fn add_path(&mut self, path: String) {
        self.paths.entry(path).or_default();
    }

    pub fn add(&mut self, request: Request) {
        if request.purpose == Purpose::Habit {
            let values = request.body.as_object().into_iter().flat_map(|fields| fields.values());
            self.names.extend(values.flat_map(spellings).filter(|name| name.len() < 100));
        }
        self.paths.entry(request.path.clone()).or_default().push(request);
    }

    fn add_all(&mut self, requests: impl IntoIterator<Item = Request>) {
        requests.into_iter().for_each(|request| self.add(request));
    }

    pub fn exists(&self, path: &str) -> bool {
        self.paths.contains_key(path)
    }

    /// The ordinary request comes first.
    pub fn uses(&self, path: &str) -> &[Request] {
        self.paths.get(path).map_or(&[], Vec::as_slice)
    }

    pub fn all_uses(&self) -> impl Iterator<Item = &Request> {
        self.paths.values().flatten()
    }

    /// Existing paths that a rule covers: one of each kind, and all whose use depends on who asks.
    pub fn inside(&self, pattern: &str, survey: &Survey) -> Vec<&str> {
        let mut found: Vec<&str> = Vec::new();
        for prefix in self.prefixes(pattern) {
            let mut from = prefix.clone();
            while found.len() < KINDS_MAX
                && let Some(path) = self.first_from(&from).filter(|path| path.starts_with(&prefix))
                && covers(pattern, path)
            {
                let kind = kind_of(path, survey);
                if !found.iter().any(|other| kind_of(other, survey) == kind) {
                    found.push(path);
                }
                let is_of_kv = survey.mount_of(path).is_some_and(|(mount, _)| mount.is_kv());
                let others =
                    self.starting_with(kind.max(&prefix)).take(if is_of_kv { 0 } else { usize::MAX });
                let templated = others.filter(|other| *other != path && covers(pattern, other));
                found.extend(templated.filter(|other| self.uses(other).iter().any(is_templated)));
                from = after_all(if kind.ends_with('/') { kind } else { path }, kind.ends_with('/'));
            }
        }
        found
    }

    /// The nearest existing paths before and after those that a rule covers.
    pub fn beside(&self, pattern: &str, survey: &Survey) -> Vec<&str> {
        let prefix = literal_prefix(pattern);
        let before = self.paths.range::<str, _>((Unbounded, Excluded(prefix))).next_back();
        let after = self.first_from(&after_all(prefix, pattern != prefix));
        let near = before.map(|(path, _)| path.as_str()).into_iter().chain(after);
        near.filter(|path| kind_of(path, survey) == kind_of(prefix, survey)).collect()
    }

    /// The pattern up to its `*`, with existing names in place of each `+`.
    fn prefixes(&self, pattern: &str) -> Vec<String> {
        let mut prefixes = vec![String::new()];
        for part in pattern.trim_end_matches('*').split_inclusive('/') {
            prefixes = match part.strip_prefix('+').filter(|rest| matches!(*rest, "" | "/")) {
                Some(rest) => {
                    let filled = prefixes.iter().flat_map(|prefix| self.children(prefix));
                    filled.take(SEGMENTS_MAX).map(|child| format!("{child}{rest}")).collect()
                }
                None => prefixes.iter().map(|prefix| format!("{prefix}{part}")).collect(),
            };
            prefixes.retain(|prefix| self.starting_with(prefix).next().is_some());
        }
        prefixes
    }

    /// The paths that have one segment more than the folder.
    fn children<'o>(&'o self, folder: &'o str) -> impl Iterator<Item = &'o str> {
        let mut from = folder.to_owned();
        std::iter::from_fn(move || {
            let path = self.first_from(&from).filter(|path| path.starts_with(folder))?;
            let slash = path[folder.len()..].find('/').map(|at| folder.len() + at);
            from = after_all(slash.map_or(path, |at| &path[..=at]), slash.is_some());
            Some(&path[..slash.unwrap_or(path.len())])
        })
    }

    fn first_from(&self, from: &str) -> Option<&str> {
        self.paths.range::<str, _>((Included(from), Unbounded)).next().map(|(path, _)| path.as_str())
    }

    pub fn starting_with<'o>(&'o self, prefix: &str) -> impl Iterator<Item = &'o str> + use<'o> {
        let end = after_all(prefix, true);
        self.paths.range::<str, _>((Included(prefix), Excluded(end.as_str()))).map(|(path, _)| path.as_str())
    }
}

/// The first text that sorts after a path, or after everything that begins with it.
fn after_all(path: &str, is_prefix: bool) -> String {
    format!("{path}{}", if is_prefix { char::MAX } else { '\0' })
}

/// The mount of a path with the folder that follows, such as `kv/data/`. In an unversioned store all paths
/// are alike.
pub(super) fn kind_of<'p>(path: &'p str, survey: &Survey) -> &'p str {
    let Some((mount, rest)) = survey.mount_of(path) else { return path };
    match rest.find('/') {
        _ if mount.is_kv() && !mount.is_versioned => &path[..mount.path.len()],
        Some(at) => &path[..=mount.path.len() + at],
        None => path,
    }
}

pub fn is_templated(request: &Request) -> bool {
    members(&request.body).any(|(_, value)| value.as_str().is_some_and(|text| text.contains("{{")))
}

/// One mount, while its objects are found.
struct Engine<'e> {
    server: &'e Server,
    survey: &'e mut Survey,
    mount: &'e Mount,
    objects: &'e mut Objects,
}

impl Engine<'_> {
    fn path(&self, rest: &str) -> String {
        format!("{}{rest}", self.mount.path)
    }

    /// The names and settings of the keys or roles in a folder.
    async fn settings(&mut self, folder: &str) -> Vec<(String, Value)> {
        let folder = self.path(folder);
        let found = self.survey.read_all(self.server, &folder, |data| data).await;
        for (name, settings) in &found {
            self.objects.add_path(format!("{folder}/{name}"));
            self.objects.names.insert(name.clone());
            self.objects.names.extend(members(settings).flat_map(|(_, value)| spellings(value)));
        }
        found
    }

    /// Roles whose credentials are read. Most need another machine, so the role itself has to show that they
    /// can be.
    async fn credentials(&mut self, roles: &str, at: &str) {
        for (name, _) in self.settings(roles).await {
            let read = Request::bare(Operation::Read, self.path(&format!("{at}/{name}")));
            let role = Request::bare(Operation::ReadRole, self.path(&format!("{roles}/{name}")));
            self.objects.paths.entry(read.path.clone()).or_default().extend([read, role]);
        }
    }

    async fn one_time_codes(&mut self) {
        for (name, _) in self.settings("keys").await {
            let read = Request::using(Operation::Read, self.path(&format!("code/{name}")), Value::Null);
            let check = Request::using(Operation::Update, &read.path, json!({ "code": FROM_BEFORE }));
            let check = Request { before: Some(Box::new(read.clone())), ..check };
            let pasted =
                check.habit("with a space after the code", json!({ "code": format!("{FROM_BEFORE} ") }));
            self.objects.add_all([read, check, pasted]);
        }
    }

    async fn secrets(&mut self) {
        let lists = self.path(if self.mount.is_versioned { "metadata/" } else { "" });
        let mut folders = vec![String::new()];
        while !folders.is_empty() {
            let listed =
                for_each(&folders, async |folder| self.server.list(&format!("{lists}{folder}")).await).await;
            for (folder, names) in std::mem::take(&mut folders).into_iter().zip(listed) {
                let Some(names) = names else {
                    self.survey.note(Gap::NotRead, &format!("{lists}{folder}"));
                    continue;
                };
                for name in names.iter().map(|name| format!("{folder}{name}")) {
                    if name.ends_with('/') {
                        folders.push(name);
                        continue;
                    }
                    self.objects.add_path(format!("{lists}{name}"));
                    if self.mount.is_versioned {
                        for part in OF_A_VERSION.iter() {
                            self.objects.add_path(self.path(&format!("{part}/{name}")));
                        }
                    }
                }
            }
        }
    }

    fn token_store(&mut self) {
        // Without a policy of its own, the operator's child would be a root token.
        let body = json!({ "policies": ["default"] });
        self.objects.add(Request::using(Operation::Update, self.path("create"), body));
        for role in self.survey.roles.values().filter(|role| role.mount.path == self.mount.path) {
            let globs = strings(&role.settings["allowed_policies_glob"]);
            let policies: Vec<_> =
                role.policies().into_iter().chain(globs.iter().map(|glob| glob.replace('*', "x"))).collect();
            let path = self.path(&format!("create/{}", role.name));
            let create = Request::using(Operation::Update, path, json!({ "policies": policies }));
            let mut others =
                vec![create.varied("with a policy outside the role", json!({ "policies": [MADE_UP] }))];
            for denied in strings(&role.settings["disallowed_policies"]).first().into_iter() {
                others.push(create.varied("with a disallowed policy", json!({ "policies": [denied] })));
                let capitals = json!({ "policies": [denied.to_uppercase()] });
                others.push(create.varied("with a disallowed policy in capitals", capitals));
            }
            self.objects.add_all([create].into_iter().chain(others));
        }
    }
}

#[cfg(test)]
pub mod tests {
    use super::*;

    /// A versioned store, an unversioned one and a transit engine.
    pub fn cluster() -> (Survey, Objects) {
        let mut survey = Survey::default();
        for (path, plugin) in [("kv/", "kv"), ("old/", "kv"), ("transit/", "transit"), ("sys/", "system")] {
            let mount = Mount {
                path: path.into(),
                plugin: plugin.into(),
                is_versioned: path == "kv/",
                ..Mount::default()
            };
            survey.mounts.insert(path.into(), mount);
        }
        let mut objects = Objects::default();
        for path in [
            "kv/data/a/db",
            "kv/data/b/db",
            "kv/data/b/x",
            "kv/data/c/y",
            "kv/metadata/b/db",
            "old/a/x",
            "old/b",
        ] {
            objects.add_path(path.into());
        }
        objects.add(Request::using(Operation::Update, "transit/encrypt/a", json!({ "plaintext": "" })));
        objects.add(Request::using(Operation::Update, "transit/encrypt/b", json!({ "context": "{{name}}" })));
        (survey, objects)
    }

    #[test]
    fn a_rule_is_tried_on_one_existing_path_of_each_kind() {
        let (survey, objects) = cluster();
        for (pattern, paths) in [
            ("kv/data/b/*", &["kv/data/b/db"][..]),
            ("kv/+/b/db", &["kv/data/b/db", "kv/metadata/b/db"]),
            ("kv/data/+/y", &["kv/data/c/y"]),
            ("old/+", &["old/b"]),
            ("kv/data/b", &[]),
            ("*", &["kv/data/a/db", "kv/metadata/b/db", "old/a/x", "transit/encrypt/a", "transit/encrypt/b"]),
        ] {
            assert_eq!(objects.inside(pattern, &survey), paths, "{pattern}");
        }
    }

    #[test]
    fn the_neighbours_of_a_rule_are_of_its_own_kind() {
        let (survey, objects) = cluster();
        assert_eq!(objects.beside("kv/data/b/*", &survey), ["kv/data/a/db", "kv/data/c/y"]);
        assert_eq!(objects.beside("kv/data/b/db", &survey), ["kv/data/a/db", "kv/data/b/x"]);
        assert!(objects.beside("kv/data/*", &survey).is_empty());
    }
}
