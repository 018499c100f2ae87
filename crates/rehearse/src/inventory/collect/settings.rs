//! The settings of a namespace: every response as digests of its fields, and the roles, keys, policies and
//! connections in it as resources.

use super::allowlist::kept;
use super::denylist::{below, names_max, skip_reason};
use super::namespace_reader::{NamespaceReader, refused, resource};
use futures_util::StreamExt;
use serde_json::Value;
use std::collections::BTreeMap;
use vaultquake_cluster::crawl::{Scope, walk_within, without};
use vaultquake_model::error::Result;
use vaultquake_model::{Inventory, NO_VALUE, NotAsked, Resource, ResourceKind, SettingsAnswer, ThingState};

/// The version of the server is in these fields, so they always change. The mounts themselves show it too.
const OF_THE_VERSION: [&str; 3] = ["running_plugin_version", "running_sha256", "deprecation_status"];

/// Values that set nothing, as JSON.
const EMPTY: [&str; 8] = ["null", "false", "0", "\"\"", "\"0s\"", "[]", "[\"\"]", "{}"];

/// Adds the responses to `inventory`, and returns the resources among them.
pub(super) async fn read(
    reader: &NamespaceReader<'_>,
    mounts: &[Resource],
    inventory: &mut Inventory,
) -> Result<Vec<Resource>> {
    let left_out = |template: &str| skip_reason(template, mounts);
    let scope = Scope { namespace: &reader.namespace, left_out: &left_out, names_max };
    let walked = walk_within(reader.client, &scope, |_| true).await?;
    let mut things = Vec::new();
    let mut late = 0;
    let reads = walked.paths.iter().map(|full| async move {
        let path = full.strip_prefix(&reader.namespace).unwrap_or(full);
        let (name, query) = match path.split_once("?list=true") {
            Some((name, _)) => (name, "?list=true"),
            None => (path, ""),
        };
        (full, name, query, reader.ask(name, query).await)
    });
    let reads: Vec<_> = reads.collect();
    let mut reads = futures_util::stream::iter(reads).buffer_unordered(reader.options.at_once);
    while let Some((full, name, query, response)) = reads.next().await {
        // Without a response nothing is known about the settings.
        let Ok(response) = response else {
            late += 1;
            continue;
        };
        let mut fields = BTreeMap::new();
        if response.is_success() {
            let data = match &response.body["data"] {
                Value::Null => without(response.body.clone()),
                data => without(data.clone()),
            };
            digests(reader, &data, "", &mut fields);
            if query.is_empty() {
                things.extend(thing(reader, mounts, name, &data));
            }
        } else if query.is_empty() && (response.status == 400 || response.status == 500) {
            // It is listed, and the server says why it cannot return it.
            let state = ThingState::Stuck { why: refused(&response) };
            things.extend(thing(reader, mounts, name, &Value::Null).map(|thing| Resource { state, ..thing }));
        }
        inventory.answers.insert(full.clone(), SettingsAnswer { status: response.status, fields });
    }
    inventory.not_asked.extend(summed(&walked.left_out));
    inventory.unread.cuts.extend(walked.cuts);
    if late > 0 {
        let of = if reader.namespace.is_empty() { "the cluster" } else { reader.namespace.as_str() };
        let what = format!("settings of {of}");
        inventory.unread.some_settings = true;
        inventory.not_asked.push(NotAsked { what, count: late, why: "no answer came in time".to_owned() });
    }
    Ok(things)
}

/// Keeps every field, which takes about as much memory as the response did. With a limit, each field that a
/// version adds would push another one out, and that one would seem to be gone.
fn digests(reader: &NamespaceReader<'_>, value: &Value, at: &str, found: &mut BTreeMap<String, u32>) {
    match value {
        Value::Object(fields) if !fields.is_empty() => {
            let fields = fields.iter().filter(|(name, _)| !OF_THE_VERSION.contains(&name.as_str()));
            fields.for_each(|(name, value)| digests(reader, value, &format!("{at}/{name}"), found));
        }
        value => {
            let text = value.to_string();
            let digest = if EMPTY.contains(&text.as_str()) {
                NO_VALUE
            } else {
                (reader.options.key.digest(text.as_bytes()) as u32).max(NO_VALUE + 1)
            };
            found.entry(at.to_owned()).and_modify(|all| *all ^= digest).or_insert(digest);
        }
    }
}

/// The role, key, policy or connection that this path shows.
fn thing(reader: &NamespaceReader<'_>, mounts: &[Resource], path: &str, data: &Value) -> Option<Resource> {
    let mount = mounts.iter().filter_map(|mount| Some((mount, below(mount, path)?)));
    let (plugin, rest) = match mount.max_by_key(|(mount, _)| mount.path.len()) {
        Some((mount, rest)) => (mount.plugin.as_str(), rest),
        None => ("system", path.strip_prefix("sys/")?),
    };
    let (kind, names) = kept(plugin, rest)?;
    let settings = names.iter().filter_map(|name| {
        let value = data.get(*name).filter(|value| !value.is_null())?;
        Some(((*name).to_owned(), value.clone()))
    });
    let settings: BTreeMap<String, Value> = settings.collect();
    let of_connection = |name: &str| {
        let text = settings.get(name).and_then(Value::as_str).filter(|text| !text.is_empty());
        if kind == ResourceKind::Connection { text.map(str::to_owned) } else { None }
    };
    let plugin = of_connection("plugin_name").unwrap_or_default();
    let plugin_version = of_connection("plugin_version");
    let path = if kind == ResourceKind::Policy { rest.rsplit('/').next()? } else { path };
    Some(Resource { plugin, plugin_version, settings, ..resource(kind, &reader.namespace, path) })
}

/// Counts equal reasons.
fn summed(left_out: &[(String, String)]) -> Vec<NotAsked> {
    let mut reasons: BTreeMap<&str, (u64, &str)> = BTreeMap::new();
    for (template, reason) in left_out {
        reasons.entry(reason).or_insert((0, template)).0 += 1;
    }
    let summary = |(reason, (count, template)): (&str, (u64, &str))| NotAsked {
        what: if count == 1 { template.to_owned() } else { format!("{template} and similar paths") },
        count,
        why: reason.to_owned(),
    };
    reasons.into_iter().map(summary).collect()
}
