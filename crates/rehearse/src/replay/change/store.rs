//! Sorts the entries that a change has touched into objects, and reads both sides of each through `sys/raw`.

use super::object::{Object, Subject};
use crate::replay::audit_replay::hex_hmac;
use crate::replay::compared_server::{Server, for_each};
use crate::replay::read_access_config::{Mount, Survey, namespace_path};
use crate::replay::request::{Operation, Request, text};
use crate::verdict::store_paths::SETTINGS;
use base64::prelude::{BASE64_STANDARD, Engine};
use ring::hmac;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_cluster::snapshot::number;
use vaultquake_model::error::Result;

/// The difference between snapshots from before and after a change.
pub struct TouchedStore {
    pub entries: Vec<TouchedEntry>,
    /// The rate limits of each side by their path, as they were before the copy lifted them.
    pub quotas: [BTreeMap<String, Value>; 2],
}

pub struct TouchedEntry {
    pub key: String,
    /// Before and after.
    pub exists: [bool; 2],
    /// The unchanged side wrote it too in that time.
    pub is_by_server: bool,
}

/// A change on a store to which nothing else was done.
pub struct Change {
    pub(super) objects: Vec<Object>,
    pub(super) surveys: [Survey; 2],
    pub(super) quotas: [BTreeMap<String, Value>; 2],
    /// The templates of identity tokens, and the configurations of the auth methods.
    pub(super) other_texts: String,
    pub(super) entries: u64,
}

const REWRITTEN: Subject = Subject::Harmless("The entry % was written again", "Its content is the same");
const BY_SERVER: Subject =
    Subject::Harmless("The server wrote the entry %", "It does that without the change too");
const KEYRING: [&str; 5] =
    ["core/keyring", "core/master", "core/root-key", "core/upgrade/", "core/canary-keyring"];
/// Folders of the store that have another name in the API.
const FOLDERS: [(&str, &str); 8] = [
    ("role", "roles"),
    ("user", "users"),
    ("group", "groups"),
    ("cert", "certs"),
    ("policy", "keys"),
    ("archive", "keys"),
    ("key", "keys"),
    ("static-role", "static-roles"),
];

fn api_path(mount: &Mount, key: &str) -> String {
    let mut moved = SETTINGS.iter().filter(|(plugin, ..)| *plugin == mount.plugin);
    let moved = moved.find_map(|(_, stored, api)| Some(format!("{api}{}", key.strip_prefix(stored)?)));
    format!("{}{}", mount.path, moved.as_deref().unwrap_or(key))
}

/// Another read could return a secret, or make one.
fn is_settings(mount: &Mount, path: &str) -> bool {
    let rest = &path[mount.path.len()..];
    rest.starts_with("config")
        || SETTINGS.iter().any(|(plugin, _, api)| *plugin == mount.plugin && rest.starts_with(api))
}

struct Reader<'r> {
    servers: [&'r Server; 2],
    surveys: &'r [Survey; 2],
    /// By their UUID.
    mounts: [BTreeMap<&'r str, &'r Mount>; 2],
    namespaces: BTreeMap<String, (String, [bool; 2])>,
    /// By what tells them apart, which for tokens and secret ids is a hash.
    objects: BTreeMap<String, Object>,
    /// Entries that belong to the first of some objects, or else stand alone.
    parts: Vec<(Vec<String>, Object)>,
    /// The path of each AppRole by the hash under which it keeps its secret ids.
    approles: BTreeMap<String, String>,
}

impl Change {
    /// Both servers must allow `sys/raw`.
    pub async fn read(old: &Server, new: &Server, touched: TouchedStore) -> Result<Self> {
        let surveys = [Survey::take(old).await?, Survey::take(new).await?];
        let mounts =
            [0, 1].map(|side| surveys[side].mounts.values().map(|mount| (&*mount.uuid, mount)).collect());
        let objects = Default::default();
        let mut reader = Reader {
            servers: [old, new],
            surveys: &surveys,
            mounts,
            namespaces: Default::default(),
            objects,
            parts: Default::default(),
            approles: Default::default(),
        };
        reader.read_namespaces().await;
        if touched.entries.iter().any(|entry| entry.key.contains("/secret_id/")) {
            reader.read_approles().await;
        }
        let values = for_each(&touched.entries, async |entry| {
            let is_read = reader.removed_with(entry).is_none();
            let read = async |side: usize| {
                if is_read && entry.exists[side] { raw(reader.servers[side], &entry.key).await } else { None }
            };
            [read(0).await, read(1).await]
        });
        for (entry, values) in touched.entries.iter().zip(values.await) {
            reader.add(entry, values).await;
        }
        let objects = reader.finish().await;
        let mut other_texts = String::new();
        let mut scratch = Survey::default();
        for mount in surveys[1].mounts.values() {
            if mount.is_auth {
                other_texts +=
                    &new.read(&format!("{}config", mount.path)).await.unwrap_or_default().to_string();
            }
            if mount.plugin == "identity" {
                for folder in ["oidc/role", "oidc/scope"].iter() {
                    let templates = scratch
                        .read_all(new, &format!("{}{folder}", mount.path), |data| text(&data["template"]))
                        .await;
                    other_texts.extend(templates.into_iter().map(|(_, template)| template));
                }
            }
        }
        let TouchedStore { entries, quotas } = touched;
        Ok(Self { objects, surveys, quotas, other_texts, entries: entries.len() as u64 })
    }
}

async fn raw(server: &Server, key: &str) -> Option<Vec<u8>> {
    // A server takes some values for compressed ones, and fails to read them.
    for query in [json!({ "encoding": "base64" }), json!({ "encoding": "base64", "compressed": false })] {
        let response =
            server.as_root(&Request::new(Operation::Read, format!("sys/raw/{key}"), query)).await?;
        if let Some(value) = response.body["data"]["value"].as_str() {
            return BASE64_STANDARD.decode(value).ok();
        }
    }
    None
}

fn parsed(bytes: Option<&[u8]>) -> Value {
    let Some(bytes) = bytes else { return Value::Null };
    serde_json::from_slice(bytes)
        .ok()
        .filter(Value::is_object)
        .unwrap_or_else(|| BASE64_STANDARD.encode(bytes).into())
}

/// The fields of a protobuf message that have this number and a length, up to the first that cannot be read.
fn protobuf(mut message: &[u8], wanted: u64) -> Vec<&[u8]> {
    let mut found = Vec::new();
    while let (Ok(tag), Ok(value)) = (number(&mut message), number(&mut message)) {
        match (tag & 7, message.split_at_checked(value as usize)) {
            (0, _) => {}
            (2, Some((field, rest))) => {
                if tag >> 3 == wanted {
                    found.push(field);
                }
                message = rest;
            }
            _ => break,
        }
    }
    found
}

fn first_text(message: &[u8]) -> Option<String> {
    protobuf(message, 1).first().map(|text| String::from_utf8_lossy(text).into_owned())
}

impl<'r> Reader<'r> {
    async fn read_namespaces(&mut self) {
        for side in [0, 1] {
            for path in self.surveys[side].namespaces().into_iter().filter(|path| !path.is_empty()) {
                let read = self.servers[side].read(&namespace_path(&path)).await.unwrap_or_default();
                for id in ["uuid", "id"].iter().filter_map(|name| read[name].as_str()) {
                    self.namespaces.entry(id.to_owned()).or_insert((path.clone(), [false; 2])).1[side] = true;
                }
            }
        }
    }

    async fn read_approles(&mut self) {
        for side in [0, 1] {
            for role in self.surveys[side].roles.values().filter(|role| role.mount.plugin == "approle") {
                let ids = self.namespaces.keys().filter(|id| self.namespaces[*id].0 == role.mount.namespace);
                let prefix =
                    ids.max_by_key(|id| id.len()).map_or_else(String::new, |id| format!("namespaces/{id}/"));
                let key = format!("{prefix}auth/{}/role/{}", role.mount.uuid, role.name);
                let stored = parsed(raw(self.servers[side], &key).await.as_deref());
                let key = hmac::Key::new(hmac::HMAC_SHA256, text(&stored["hmac_key"]).as_bytes());
                self.approles.insert(hex_hmac(&key, &role.name), role.path.clone());
            }
        }
    }

    /// The namespace of a key, on which sides that exists, and the rest of the key.
    fn in_namespace<'k>(&self, key: &'k str) -> (String, [bool; 2], &'k str) {
        let split = key.strip_prefix("namespaces/").and_then(|rest| rest.split_once('/'));
        let known = split.and_then(|(id, rest)| Some((self.namespaces.get(id)?, rest)));
        known.map_or((String::new(), [true; 2], key), |((path, exists), rest)| (path.clone(), *exists, rest))
    }

    /// The mount of a key on both sides, and the rest of the key.
    fn in_mount<'k>(&self, key: &'k str) -> Option<([Option<&'r Mount>; 2], &'k str)> {
        let (uuid, rest) = key.strip_prefix("logical/").or(key.strip_prefix("auth/"))?.split_once('/')?;
        Some(([0, 1].map(|side| self.mounts[side].get(uuid).copied()), rest))
    }

    /// The namespace or mount that takes the entry along when it is removed or converted.
    fn removed_with(&self, entry: &TouchedEntry) -> Option<String> {
        let (namespace, exists, key) = self.in_namespace(&entry.key);
        match self.in_mount(key) {
            _ if !exists[1] => Some(namespace_path(&namespace)),
            Some(([Some(old), new], _)) if new.is_none_or(|new| new.is_versioned != old.is_versioned) => {
                Some(old.uuid.clone())
            }
            _ => None,
        }
    }

    fn insert(&mut self, id: String, object: Object) {
        match self.objects.get_mut(&id) {
            Some(known) => known.entries.extend(object.entries),
            None => {
                self.objects.insert(id, object);
            }
        }
    }

    async fn add(&mut self, entry: &TouchedEntry, values: [Option<Vec<u8>>; 2]) {
        let (namespace, in_sides, key) = self.in_namespace(&entry.key);
        let stored = [0, 1].map(|side| parsed(values[side].as_deref()));
        let either = stored[usize::from(entry.exists[1])].clone();
        let object = |subject, path: String| Object {
            subject,
            path,
            entries: vec![entry.key.clone()],
            exists: entry.exists,
            stored: stored.clone(),
            returned: Default::default(),
        };
        let mut unknown = object(
            if entry.is_by_server { BY_SERVER } else { Subject::Other(None) },
            format!("{namespace}{key}"),
        );
        let mut owners: Vec<String> =
            (!in_sides[0]).then(|| namespace_path(&namespace)).into_iter().collect();
        let last = key.rsplit('/').next().unwrap_or(key).split('.').next().unwrap_or(key).to_owned();
        let table = key.strip_prefix("core/").map(|rest| rest.trim_start_matches("local-"));
        let table = table
            .and_then(|rest| rest.split('/').next())
            .filter(|name| ["mounts", "auth", "audit"].contains(name));
        let mut alone = None;
        if let Some(owner) = self.removed_with(entry) {
            owners = vec![owner];
        } else if key.starts_with("sys/quotas/rate-limit/") {
            alone = Some(object(Subject::Quota, key.to_owned()));
        } else if values[0].is_some() && values[0] == values[1] {
            unknown.subject = REWRITTEN;
            if let Some(([_, Some(mount)], rest)) = self.in_mount(key) {
                unknown.path = api_path(mount, rest);
            }
        } else if KEYRING.iter().any(|prefix| key.starts_with(prefix)) {
            let rotated = Subject::Harmless(
                "The encryption key was rotated at %",
                "The older keys stay in the keyring",
            );
            alone = Some(object(rotated, format!("{namespace}sys/rotate")));
        } else if key.starts_with("sys/counters/activity/log/") || key.starts_with("sys/counters/requests/") {
            unknown.subject = BY_SERVER;
        } else if let Some((path, _)) =
            key.strip_prefix("core/namespaces/").and_then(|id| self.namespaces.get(id))
        {
            alone = Some(object(Subject::Namespace, namespace_path(path)));
        } else if table.is_some() && (0..2).all(|side| entry.exists[side] == stored[side].is_object()) {
            return self.add_table(unknown);
        } else if let Some(name) = key.strip_prefix("sys/policy/") {
            alone = Some(object(
                Subject::Policy(format!("{namespace}{name}")),
                format!("{namespace}sys/policies/acl/{name}"),
            ));
        } else if let Some(name) = key.strip_prefix("sys/token/roles/") {
            alone = Some(object(Subject::Role, format!("{namespace}auth/token/roles/{name}")));
        } else if key.starts_with("sys/token/id/") && either.is_object() {
            return self.insert(last, object(Subject::Token, format!("{namespace}auth/token")));
        } else if key.starts_with("sys/token/accessor/") {
            owners.push(text(&either["accessor_id"]));
        } else if key.starts_with("sys/token/parent/") {
            owners.push(last);
        } else if key.starts_with("sys/expire/token/") {
            let leases = values.iter().flatten().map(|lease| String::from_utf8_lossy(lease));
            owners.extend(leases.map(|lease| format!("sys/expire/id/{lease}")));
        } else if either.is_object()
            && let Some(lease) = key.strip_prefix("sys/expire/id/")
        {
            let folder = lease.rsplit_once('/').map_or(lease, |(folder, _)| folder);
            unknown = object(Subject::Lease, format!("{namespace}{folder}"));
            owners.push(last);
        } else if let Some((mount, rest)) = self.surveys[1].mount_of(&unknown.path)
            && key.starts_with("sys/")
            && !entry.is_by_server
        {
            unknown = object(Subject::Other(Some(mount.clone())), api_path(mount, rest));
        } else if let Some(([old, Some(mount)], rest)) = self.in_mount(key) {
            if !entry.is_by_server {
                unknown.subject = Subject::Other(Some(mount.clone()));
            }
            unknown.path = api_path(mount, rest);
            // Any entry of a new auth method may let somebody log in.
            if (!mount.is_auth || rest == "salt") && old.is_none() {
                owners.push(mount.uuid.clone());
            }
            let (folder, name) = rest.split_once('/').unwrap_or((rest, ""));
            let renamed = FOLDERS.iter().find(|(stored, _)| *stored == folder).map_or(folder, |(_, api)| api);
            let paths = [folder, renamed].map(|folder| format!("{}{folder}/{name}", mount.path));
            let role =
                paths.iter().find(|path| self.surveys.iter().any(|survey| survey.roles.contains_key(*path)));
            let secret = |name: &str| {
                let path = format!("{}{}{name}", mount.path, if mount.is_versioned { "data/" } else { "" });
                object(Subject::Secret(mount.clone(), name.to_owned()), path)
            };
            match (mount.plugin.as_str(), folder) {
                _ if role.is_some() => alone = role.map(|path| object(Subject::Role, path.clone())),
                ("identity", "packer") if (0..2).all(|side| entry.exists[side] == values[side].is_some()) => {
                    return self.add_bucket(unknown, &values, mount, name.starts_with("group/"));
                }
                ("cubbyhole", _) => owners.push(folder.to_owned()),
                ("kv" | "generic", _) if !mount.is_versioned => alone = Some(secret(rest)),
                ("kv", _) if name.starts_with("metadata/") => {
                    alone =
                        values.iter().flatten().find_map(|value| first_text(value)).map(|name| secret(&name));
                }
                // A version and the salt of its name are only ever written with the metadata of a secret.
                ("kv", _) if name.starts_with("versions/") || name == "salt" => {
                    owners.push(format!("{}data/", mount.path))
                }
                ("kv", _) => unknown.path = format!("{}{name}", mount.path),
                ("approle", "role_id") => {
                    owners.push(format!("{}role/{}", mount.path, text(&either["name"])))
                }
                ("approle", "accessor") => owners.push(text(&either["secret_id_hmac"])),
                ("approle", "salt") if !entry.exists[0] => unknown.subject = BY_SERVER,
                ("approle", "secret_id") => {
                    if let Some(role) =
                        name.split('/').next().and_then(|hash| self.approles.get(hash)).cloned()
                    {
                        let others = format!("sys/raw/{}", entry.key.trim_end_matches(&last));
                        let is_last = self.servers[1].list(&others).await.is_some_and(|ids| ids.is_empty());
                        let path = format!("{role}/secret-id");
                        return self.insert(last, object(Subject::SecretId(role, is_last), path));
                    }
                }
                ("transit", "archive") => owners.push(paths[1].clone()),
                // Revoking a certificate writes another entry too.
                ("pki", "crls") if name != "config" || entry.exists == [true; 2] => {
                    let rebuilt = Subject::Harmless(
                        "The revocation lists were rebuilt at %",
                        "Each revocation is an edit of its own",
                    );
                    alone = Some(object(rebuilt, format!("{}crl/rotate", mount.path)));
                }
                _ if !mount.is_auth
                    && ["roles", "keys", "static-roles"].contains(&renamed)
                    && !name.is_empty() =>
                {
                    alone = Some(object(Subject::InEngine(mount.clone(), name.to_owned()), paths[1].clone()));
                }
                _ => {}
            }
        }
        match alone {
            Some(object) => self.insert(object.path.clone(), object),
            None => self.parts.push((owners, unknown)),
        }
    }

    /// Vault keeps all mounts in one entry.
    fn add_table(&mut self, table: Object) {
        let [old, new] = table.stored.each_ref().map(|stored| {
            let all = stored["entries"].as_array().map_or(std::slice::from_ref(stored), Vec::as_slice);
            all.iter().filter_map(|mount| Some((mount["uuid"].as_str()?, mount))).collect::<BTreeMap<_, _>>()
        });
        let changed: BTreeSet<&str> =
            old.keys().chain(new.keys()).copied().filter(|id| old.get(id) != new.get(id)).collect();
        for uuid in &changed {
            let stored = [&old, &new].map(|side| side.get(uuid).copied().cloned().unwrap_or_default());
            let paths = [0, 1].map(|side| self.mounts[side].get(uuid).map(|mount| mount.path.clone()));
            let device = stored.iter().find_map(|stored| stored["path"].as_str()).unwrap_or_default();
            let (subject, path) = match paths.iter().flatten().next().cloned() {
                Some(path) => (Subject::Mount(paths), path),
                None => (Subject::Other(None), format!("sys/audit/{device}")),
            };
            let path = path.trim_end_matches('/').to_owned();
            let exists = stored.each_ref().map(Value::is_object);
            let entries = table.entries.clone();
            let returned = stored.clone();
            self.insert((*uuid).to_owned(), Object { subject, path, entries, exists, stored, returned });
        }
        if changed.is_empty() {
            self.parts.push((Vec::new(), Object { subject: REWRITTEN, ..table }));
        }
    }

    /// Entities and groups share their entries.
    fn add_bucket(&mut self, bucket: Object, values: &[Option<Vec<u8>>; 2], mount: &Mount, has_groups: bool) {
        const MFA_SECRETS: u64 = 10;
        let [old, new] = values.each_ref().map(|value| {
            let items = protobuf(value.as_deref().unwrap_or_default(), 2).into_iter();
            items.filter_map(|item| Some((first_text(item)?, item))).collect::<BTreeMap<_, _>>()
        });
        let changed: BTreeSet<&String> =
            old.keys().chain(new.keys()).filter(|id| old.get(*id) != new.get(*id)).collect();
        for id in &changed {
            // The API returns everything else.
            let stored = [&old, &new].map(|side| {
                let entity = if has_groups { None } else { side.get(*id) };
                let items = entity.into_iter().flat_map(|item| protobuf(item, 2));
                let secrets =
                    items.flat_map(|any| protobuf(any, 2)).flat_map(|entity| protobuf(entity, MFA_SECRETS));
                let secrets: BTreeSet<_> = secrets.map(|secret| BASE64_STANDARD.encode(secret)).collect();
                json!({ "mfa_secrets": secrets })
            });
            let id = id.trim_end_matches(".tmp").to_owned();
            let name = |survey: &Survey| {
                if has_groups {
                    survey.groups.get(&id).map(|group| group.name.clone())
                } else {
                    survey.entities.get(&id).map(|entity| entity.name.clone())
                }
            };
            let names = self.surveys.each_ref().map(name);
            let (subject, kind) = match (has_groups, names.iter().any(Option::is_some)) {
                (_, false) => (Subject::Other(None), "packer"),
                (true, _) => (Subject::Group(id.clone()), "group"),
                (false, _) => (Subject::Entity(id.clone()), "entity"),
            };
            let path = format!("{}{kind}/name/{}", mount.path, names.iter().flatten().next().unwrap_or(&id));
            let entries = bucket.entries.clone();
            let exists = names.map(|name| name.is_some());
            self.insert(id, Object { subject, path, entries, exists, stored, returned: Default::default() });
        }
        if changed.is_empty() {
            self.parts.push((Vec::new(), Object { subject: REWRITTEN, ..bucket }));
        }
    }

    /// Gives each part to its object, and reads what the API returns for each object.
    async fn finish(mut self) -> Vec<Object> {
        let mut other_names: BTreeMap<String, String> = BTreeMap::new();
        for (id, object) in &self.objects {
            if let Subject::Token = object.subject {
                let names =
                    object.stored.iter().flat_map(|token| [&token["accessor"], &token["cubbyhole_id"]]);
                other_names.extend(names.filter_map(Value::as_str).map(|name| (name.to_owned(), id.clone())));
            }
            if let Subject::Secret(mount, _) = &object.subject {
                other_names.entry(format!("{}data/", mount.path)).or_insert(id.clone());
            }
        }
        // A lease comes before the entry by which its token finds it.
        for (owners, part) in std::mem::take(&mut self.parts) {
            let mut owners = owners.iter().map(|owner| other_names.get(owner).unwrap_or(owner));
            let id =
                owners.find(|owner| self.objects.contains_key(*owner)).unwrap_or(&part.entries[0]).clone();
            self.insert(id, part);
        }
        let servers = self.servers;
        let mut objects = self.objects.into_values().collect::<Vec<_>>();
        for_each(&mut objects, async |object| {
            let by_id =
                |id: &str| format!("{}/id/{id}", object.path.split("/name/").next().unwrap_or_default());
            // An engine has these settings before it writes them, and not always as JSON.
            if let Subject::Other(Some(mount)) = &object.subject
                && let Some(rest) = object.path.strip_prefix(&mount.path)
                && matches!((mount.plugin.as_str(), rest), ("kv", "config") | ("identity", "oidc/config"))
            {
                object.exists = [true; 2];
                for side in [0, 1] {
                    object.stored[side] = servers[side].read(&object.path).await.unwrap_or_default();
                }
            }
            let path = match &object.subject {
                Subject::Entity(id) | Subject::Group(id) => by_id(id),
                Subject::Role | Subject::InEngine(..) | Subject::Secret(..) => object.path.clone(),
                Subject::Other(Some(mount)) if is_settings(mount, &object.path) => object.path.clone(),
                _ => return,
            };
            for side in [0, 1].into_iter().filter(|side| object.exists[*side]) {
                object.returned[side] = servers[side].read(&path).await.unwrap_or_default();
                if let Subject::Secret(mount, name) = &object.subject
                    && mount.is_versioned
                {
                    object.stored[side] = servers[side]
                        .read(&format!("{}metadata/{name}", mount.path))
                        .await
                        .unwrap_or_default();
                    object.returned[side] = object.returned[side].get("data").cloned().unwrap_or_default();
                }
            }
        })
        .await;
        objects
    }
}

#[cfg(test)]
mod tests {
    use super::protobuf;

    #[test]
    fn a_message_that_is_cut_off_gives_its_whole_fields() {
        let message = b"\x0a\x01a\x10\x96\x01\x0a\x02bc\x12\x01d";
        assert_eq!(protobuf(message, 1), [&b"a"[..], b"bc"]);
        for end in 0..message.len() {
            assert!(protobuf(&message[..end], 2).is_empty(), "{end}");
        }
    }
}
