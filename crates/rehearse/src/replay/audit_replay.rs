//! Turns the requests of audit logs into requests to the copy.
//!
//! A log has a hash in place of each value. The snapshot has the salt, so the names that the copy knows
//! anyway can be hashed. Nothing else is ever hashed, so no secret is guessed.

use super::client_identity::{ANONYMOUS, Client, Finder};
use super::compared_server::Server;
use super::engine_requests::Objects;
use super::parameter_limit_requests::allowed_value;
use super::policy_requests::Rules;
use super::progress::Counter;
use super::read_access_config::{Alias, Survey};
use super::request::{MADE_UP, Operation, Purpose, Request, spellings, strings, text};
use super::response::{Outcome, Response};
use crate::json::members;
use ring::hmac;
use serde_json::{Value, json};
use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use vaultquake_auditlog as auditlog;
use vaultquake_auditlog::{ITEMS_MAX, Traffic, UNKNOWN};
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_model::error::{Error, Result};
use vaultquake_model::rehearsal::{LogFate, LogShare};

/// One distinct request of the logs.
pub struct Logged {
    /// Its index in the traffic.
    pub number: usize,
    pub request: auditlog::Request,
    pub sender: Sender,
    /// The id of the entity that sent it or logged in.
    pub entity: Option<String>,
}

impl Logged {
    /// Whether a login leaves it to the server to choose the role.
    pub fn names_no_role(&self) -> bool {
        // An empty name is hashed too, and any name of a role is recognised if the salt is known.
        ["name", "role"]
            .iter()
            .all(|key| self.request.data[key].as_str().is_none_or(|name| name.is_empty() || name == UNKNOWN))
    }

    /// The alias by which a login went through. It has the name in the certificate, or the service account.
    pub fn alias<'s>(&self, survey: &'s Survey) -> Option<&'s Alias> {
        let Sender::Role(role) = &self.sender else { return None };
        let aliases = &survey.entities.get(self.entity.as_ref()?)?.aliases;
        aliases.iter().find(|alias| alias.accessor == survey.roles[role].mount.accessor)
    }
}

pub enum Sender {
    Client(usize),
    /// Our own login with the role at this path stands in for it.
    Role(String),
}

/// The names that the copy knows, by their hashes in the logs of its audit devices.
///
/// The salts are read from the store. OpenBao disables a device that its configuration no longer declares,
/// and leaves its salt there.
pub async fn hashes(server: &Server, survey: &Survey, objects: &Objects) -> HashMap<String, String> {
    let mut names = names(survey, objects);
    if let Some(api) = server.as_root(&Request::bare(Operation::Read, "sys/internal/specs/openapi")).await {
        choices(&api.body, &mut names);
    }
    let names = names.iter().filter(|name| !name.is_empty());
    salts(server)
        .await
        .iter()
        .flat_map(|salt| names.clone().map(|name| (hash(salt, name), name.clone())))
        .collect()
}

pub async fn salts(server: &Server) -> Vec<hmac::Key> {
    let mut salts = Vec::new();
    for device in server.list("sys/raw/audit/").await.unwrap_or_default() {
        // Otherwise the server takes a salt that begins with `4` for LZ4 data, and fails to read it.
        let as_stored = json!({ "compressed": false });
        let read = Request::new(Operation::Read, format!("sys/raw/audit/{device}salt"), as_stored);
        let Some(read) = server.as_root(&read).await else { continue };
        salts.extend(
            read.body["data"]["value"]
                .as_str()
                .map(|salt| hmac::Key::new(hmac::HMAC_SHA256, salt.as_bytes())),
        );
    }
    salts
}

pub fn hash(salt: &hmac::Key, name: &str) -> String {
    format!("hmac-sha256:{}", hex_hmac(salt, name))
}

pub fn hex_hmac(key: &hmac::Key, name: &str) -> String {
    let tag = hmac::sign(key, name.as_bytes());
    hex::encode(tag)
}

fn names(survey: &Survey, objects: &Objects) -> BTreeSet<String> {
    let mut names = objects.names.clone();
    for (name, policy) in &survey.policies {
        // Servers store the name of a policy in small letters, however clients write it.
        let name = &name[policy.namespace.len()..];
        let capital = name.chars().take(1).flat_map(char::to_uppercase).chain(name.chars().skip(1)).collect();
        names.extend([name.to_owned(), capital, name.to_uppercase(), policy.text.clone()]);
        let limits =
            policy.rules.iter().flat_map(|rule| rule.allowed.values().chain(rule.denied.values())).flatten();
        names.extend(limits.flat_map(|value| strings(value).into_iter().chain([text(value)])));
    }
    for mount in survey.mounts.values() {
        names.extend([mount.plugin.clone(), mount.accessor.clone(), mount.path.clone()]);
    }
    for role in survey.roles.values() {
        names.insert(role.name.clone());
        names.extend(members(&role.settings).flat_map(|(_, value)| spellings(value)));
    }
    names.extend(survey.entities.values().flat_map(|entity| entity.values.values().cloned()));
    names
}

/// The values that the description of the API names.
fn choices(described: &Value, found: &mut BTreeSet<String>) {
    for (name, value) in members(described) {
        match name.as_str() {
            "enum" | "default" if !value.is_object() => found.extend(spellings(value)),
            _ => choices(value, found),
        }
    }
}

type Reader<T> =
    fn(&[PathBuf], &HashMap<String, String>, &mut dyn FnMut(u64, u64)) -> Result<T, auditlog::LogError>;

pub async fn read<T: Send + 'static>(
    reader: Reader<T>,
    files: &[PathBuf],
    known: HashMap<String, String>,
    progress: &dyn Progress,
) -> Result<T> {
    let bytes: u64 = files.iter().filter_map(|file| Some(file.metadata().ok()?.len())).sum();
    let counter = Counter::new("read the audit logs, in MB", (bytes >> 20) as usize, progress);
    let files = files.to_owned();
    let done = Arc::new(AtomicU64::new(0));
    let bytes_read = done.clone();
    let mut reading = tokio::task::spawn_blocking(move || {
        reader(&files, &known, &mut |bytes, _| bytes_read.store(bytes, Ordering::Relaxed))
    });
    loop {
        if let Ok(read) = tokio::time::timeout(Duration::from_secs(1), &mut reading).await {
            return read?.map_err(Error::from);
        }
        counter.set((done.load(Ordering::Relaxed) >> 20) as usize);
    }
}

/// Finds the client of each request. The share counts those that have none.
pub fn assign(traffic: Traffic, survey: &Survey, clients: &mut Vec<Client>) -> (Vec<Logged>, LogShare) {
    let mut share = LogShare::default();
    share.requests = traffic.total;
    share.distinct = traffic.requests.len() as u64;
    share.first = traffic.first;
    share.last = traffic.last;
    share.damaged_lines = traffic.damaged_lines;
    share.damaged_files = traffic.damaged_files.len() as u64;
    share.hashes = traffic.hashes;
    share.hashes_recognised = traffic.hashes_recognised;
    count(&mut share, LogFate::OverLimit, traffic.over_limit);
    let roles: HashMap<(&str, String), &String> = survey
        .roles
        .values()
        .map(|role| ((role.mount.path.as_str(), role.name.to_lowercase()), &role.path))
        .collect();
    let mut finder = Finder::new(survey, clients);
    let mut logged = Vec::new();
    for (number, request) in traffic.requests.into_iter().enumerate() {
        let identity = request.identity.map(|number| &traffic.identities[number]);
        let path = format!("{}{}", request.namespace, request.path);
        let method = survey.mount_of(&path).filter(|(mount, rest)| mount.is_auth && is_login(rest));
        let sender = match (method, identity) {
            _ if operation(request.operation).is_none() => Err(LogFate::NotSent),
            (Some((method, _)), identity) => {
                let role = identity
                    .and_then(|identity| roles.get(&(method.path.as_str(), identity.role.to_lowercase())));
                role.map(|path| Sender::Role((*path).clone())).ok_or(LogFate::NoCredential)
            }
            (None, Some(identity)) if identity.token_policies == ["response-wrapping"] => {
                Err(LogFate::NoToken)
            }
            (None, Some(identity)) => {
                finder.find(identity, &request.namespace).map(Sender::Client).ok_or(LogFate::UnknownClient)
            }
            (None, None) if request.outcome == auditlog::LoggedOutcome::Denied => Err(LogFate::NoToken),
            (None, None) => Ok(Sender::Client(ANONYMOUS)),
        };
        let entity = identity.map(|identity| identity.entity_id.clone()).filter(|id| !id.is_empty());
        match sender {
            Ok(sender) => logged.push(Logged { number, request, sender, entity }),
            Err(fate) => count(&mut share, fate, request.times),
        }
    }
    (logged, share)
}

pub fn count(share: &mut LogShare, fate: LogFate, times: u64) {
    if times > 0 {
        *share.fates.entry(fate).or_default() += times;
    }
}

fn is_login(below_mount: &str) -> bool {
    below_mount == "login" || below_mount.starts_with("login/") || below_mount.starts_with("oidc/")
}

fn operation(logged: auditlog::Operation) -> Option<Operation> {
    Some(match logged {
        auditlog::Operation::Read => Operation::Read,
        auditlog::Operation::List => Operation::List,
        auditlog::Operation::Create | auditlog::Operation::Update => Operation::Update,
        auditlog::Operation::Patch => Operation::Patch,
        auditlog::Operation::Delete => Operation::Delete,
        auditlog::Operation::Other => return None,
    })
}

/// The request with something in place of each unknown value. If some of that is made up, also the request
/// without it.
pub fn to_send(
    logged: &auditlog::Request,
    client: &Client,
    rules: &Rules,
) -> Option<(Request, Option<Request>)> {
    let path = format!("{}{}", logged.namespace, logged.path);
    let mut request = Request::new(operation(logged.operation)?, path, Value::Null);
    request.purpose = Purpose::Logged;
    request.wrap_ttl_s = logged.wrap_ttl;
    let Some(fields) = logged.data.as_object().filter(|fields| !fields.is_empty()) else {
        return Some((request, None));
    };
    let is_of_secret = rules.secret_body(&request.path).is_some();
    // The names of a secret's fields are the user's own.
    if !is_of_secret {
        request.variant =
            format!("with {}", fields.keys().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", "));
    }
    let uses = rules.objects.uses(&request.path).iter().filter(|used| used.operation == request.operation);
    let mut uses: Vec<Request> = uses.filter_map(|used| rules.personal(used.clone(), client)).collect();
    // The use that is most like the request gives its values first.
    let likeness =
        |used: &Request| fields.iter().filter(|(name, value)| used.body.get(name) == Some(value)).count();
    uses.sort_by_key(|used| Reverse(likeness(used)));
    request.before = uses.first().and_then(|used| used.before.clone());
    let mut bodies: Vec<Value> = uses.into_iter().map(|used| used.body).collect();
    bodies.extend(rules.secret_body(&request.path));
    let rule = if request.has_body() { rules.behind(client, &request.path) } else { None };
    let filled = |bodies: &[Value], or_else: Option<&str>| {
        let replacement = |name: &str| {
            let used =
                || bodies.iter().find_map(|body| body.get(name).filter(|value| !value.is_object()).cloned());
            let allowed = rule.as_ref().and_then(|held| allowed_value(held.rule, name));
            allowed.or_else(used).or(or_else.map(Value::from))
        };
        replaced(&logged.data, "", logged.longest_array, &replacement)
    };
    let whole = filled(&bodies, Some(MADE_UP))?;
    let mut without = filled(&bodies[..bodies.len().min(1)], None)?;
    if is_of_secret && let Some(data) = whole.get("data") {
        without["data"] = data.clone();
    }
    let fallback = if without != whole { Some(Request { body: without, ..request.clone() }) } else { None };
    Some((Request { body: whole, ..request }, fallback))
}

/// `None` if the value is unknown and has no replacement. `name` is that of its field. An array that the
/// reader has cut gets the length `longest` again.
fn replaced(
    value: &Value,
    name: &str,
    longest: usize,
    replacement: &dyn Fn(&str) -> Option<Value>,
) -> Option<Value> {
    Some(match value {
        Value::String(text) if text == UNKNOWN => replacement(name)?,
        Value::Array(items) => {
            let length = if items.len() == ITEMS_MAX { longest } else { items.len() };
            let items = items
                .iter()
                .cycle()
                .take(length)
                .filter_map(|item| replaced(item, name, longest, replacement));
            items.flat_map(|item| item.as_array().cloned().unwrap_or_else(|| vec![item])).collect()
        }
        Value::Object(fields) => fields
            .iter()
            .filter_map(|(name, value)| Some((name.clone(), replaced(value, name, longest, replacement)?)))
            .collect(),
        known => known.clone(),
    })
}

/// How far the old version of the copy did what production did.
pub fn fate(logged: auditlog::LoggedOutcome, before: &Response) -> LogFate {
    use auditlog::LoggedOutcome::{Denied, Failed, Succeeded, Unknown};
    match (logged, before.outcome()) {
        (Denied, Outcome::Denied) | (Succeeded | Unknown, Outcome::Success | Outcome::Absent) => {
            LogFate::Replayed
        }
        (Failed, Outcome::Denied | Outcome::Error | Outcome::Unsupported) => LogFate::Replayed,
        (Denied, _) | (_, Outcome::Denied | Outcome::Unsupported) => LogFate::NotAsInProduction,
        (Failed, _) | (_, Outcome::Error) => LogFate::PermissionOnly,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replay::client_identity::all_clients;
    use crate::replay::engine_requests::tests::cluster;

    fn bodies(path: &str, data: Value) -> (Value, Option<Value>) {
        let (survey, objects) = cluster();
        let logged = auditlog::Request {
            engine: String::new(),
            identity: None,
            operation: auditlog::Operation::Update,
            namespace: String::new(),
            path: path.to_owned(),
            data,
            longest_array: 0,
            wrap_ttl: 0,
            outcome: auditlog::LoggedOutcome::Succeeded,
            times: 1,
        };
        let rules = Rules::new(&survey, &survey, &objects);
        let (request, fallback) = to_send(&logged, &all_clients(&survey)[0], &rules).unwrap();
        (request.body, fallback.map(|fallback| fallback.body))
    }

    #[test]
    fn an_unknown_value_is_replaced_by_one_that_the_engine_takes() {
        let batch = json!({ "batch_input": [{ "plaintext": UNKNOWN }], "type": "known" });
        assert_eq!(
            bodies("transit/encrypt/a", batch),
            (json!({ "batch_input": [{ "plaintext": "" }], "type": "known" }), None)
        );
        let (whole, without) =
            bodies("kv/data/a/db", json!({ "data": { "k": UNKNOWN }, "options": { "cas": UNKNOWN } }));
        assert_eq!(whole["options"]["cas"], MADE_UP);
        assert_eq!(without, Some(json!({ "data": { "k": MADE_UP }, "options": {} })));
    }

    #[test]
    fn a_request_counts_as_replayed_only_if_the_copy_responds_as_production_did() {
        let of = |logged, status| fate(logged, &Response { status, body: Value::Null });
        assert_eq!(of(auditlog::LoggedOutcome::Succeeded, 200), LogFate::Replayed);
        assert_eq!(of(auditlog::LoggedOutcome::Succeeded, 500), LogFate::PermissionOnly);
        assert_eq!(of(auditlog::LoggedOutcome::Succeeded, 403), LogFate::NotAsInProduction);
        assert_eq!(of(auditlog::LoggedOutcome::Denied, 200), LogFate::NotAsInProduction);
    }
}
