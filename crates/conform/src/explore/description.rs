//! The operations and fields of a server, from its OpenAPI description.

use crate::explore::cluster::{Launcher, Topology};
use crate::explore::player::Player;
use crate::explore::request::{Action, Method, Operation, Step, StepId};
use crate::explore::vocabulary::{Area, VOCABULARY};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

#[derive(Clone, Default)]
pub struct Signature {
    /// The parameters of the path and the query, and the fields of the body.
    pub fields: BTreeMap<String, Field>,
    pub is_unauthenticated: bool,
}

#[derive(Clone)]
pub struct Field {
    pub schema: Value,
    pub is_required: bool,
}

#[derive(Clone, Default)]
pub struct Description(pub BTreeMap<Operation, Signature>);

impl Description {
    /// A server describes only what is mounted.
    pub fn fetch(launcher: &mut Launcher) -> Result<Self> {
        let mut player = Player::new(launcher.fresh(Topology::OneNode)?);
        for mount in VOCABULARY.areas.iter().flat_map(|area| &area.mounts) {
            player.play(&Step { id: StepId(0), action: Action::Send(mount.request(Method::Post)) });
        }
        let response = player.cluster.call(0, "sys/internal/specs/openapi", None);
        let description = Self::parse(response.at(&["data"]));
        if description.0.is_empty() {
            bail!("sys/internal/specs/openapi describes no operation: {}", response.outcome());
        }
        Ok(description)
    }

    pub fn parse(document: &Value) -> Self {
        let mut operations = BTreeMap::new();
        for (path, item) in document["paths"].as_object().into_iter().flatten() {
            for method in [Method::Get, Method::Post, Method::Patch, Method::Delete] {
                let Some(entry) = item.get(method.name().to_lowercase()) else { continue };
                // Vault's community edition describes the paths of Enterprise, but only refuses them.
                if entry["operationId"].as_str().is_some_and(|id| id.starts_with("enterprise-stub")) {
                    continue;
                }
                let mut fields = fields(document, item, entry);
                // OpenBao describes the parameters of a list as fields of every write on its path.
                fields.retain(|name, _| !method.has_body() || !["after", "limit"].contains(&name.as_str()));
                let listings = [("list", Method::List), ("scan", Method::Scan)];
                let listings =
                    listings.map(|(switch, method)| Some((fields.remove(switch)?.is_required, method)));
                let only_lists = listings.iter().flatten().any(|(is_required, _)| *is_required);
                let methods = listings.into_iter().flatten().map(|(_, method)| method);
                let signature =
                    Signature { fields, is_unauthenticated: item["x-vault-unauthenticated"] == true };
                for method in methods.chain((!only_lists).then_some(method)) {
                    operations.insert(Operation::new(method, path.trim_matches('/')), signature.clone());
                }
            }
        }
        Self(operations)
    }

    pub fn has(&self, method: Method, path: &str) -> bool {
        self.0.contains_key(&Operation::new(method, path))
    }

    /// The operations and fields that both have.
    pub fn shared_with(&self, other: &Self) -> Self {
        let mut shared = self.clone();
        shared.0.retain(|operation, signature| {
            let Some(theirs) = other.0.get(operation) else { return false };
            signature.fields.retain(|name, _| theirs.fields.contains_key(name));
            true
        });
        shared
    }

    /// The last area also gets what belongs to none, so that the operations of a new release are tried.
    pub fn of_area(&self, area: &Area) -> impl Iterator<Item = (&Operation, &Signature)> {
        let is_last = VOCABULARY.areas.last().is_some_and(|last| last.name == area.name);
        self.0.iter().filter(move |(operation, _)| {
            let is_stray = || !VOCABULARY.areas.iter().any(|area| area.operations.fit(operation));
            (area.operations.fit(operation) || is_last && is_stray())
                && !VOCABULARY.left_out.iter().any(|left_out| left_out.operations.fit(operation))
        })
    }
}

fn fields(document: &Value, item: &Value, entry: &Value) -> BTreeMap<String, Field> {
    let schema = &entry["requestBody"]["content"]["application/json"]["schema"];
    let referenced = schema["$ref"].as_str().and_then(|pointer| document.pointer(pointer.strip_prefix('#')?));
    let body = referenced.unwrap_or(schema);
    let of_body = body["properties"].as_object().into_iter().flatten().map(|(name, schema)| {
        let is_required = body["required"].as_array().is_some_and(|names| names.contains(&json!(name)));
        (name.clone(), Field { schema: schema.clone(), is_required })
    });
    let parameters = [item, entry].into_iter().filter_map(|owner| owner["parameters"].as_array()).flatten();
    let parameters = parameters.filter_map(|parameter| {
        let field = Field { schema: parameter["schema"].clone(), is_required: parameter["required"] == true };
        Some((parameter["name"].as_str()?.to_owned(), field))
    });
    of_body.chain(parameters).collect()
}

impl Field {
    pub fn is_duration(&self, name: &str) -> bool {
        const ENDINGS: [&str; 6] = ["ttl", "period", "interval", "duration", "expiry", "lease"];
        let is_named_so =
            self.schema["type"] != "boolean" && ENDINGS.iter().any(|ending| name.ends_with(ending));
        is_named_so || matches!(self.schema["format"].as_str(), Some("seconds" | "duration"))
    }

    /// Ordinary values, by the description alone. The first is the most ordinary.
    pub fn values(&self, name: &str) -> Vec<Value> {
        let mut values = match (self.schema["enum"].as_array(), self.schema["type"].as_str()) {
            (Some(choices), Some("array")) => choices.iter().map(|choice| json!([choice])).collect(),
            (Some(choices), _) => choices.clone(),
            _ if self.is_duration(name) => ["2h", "1h", "25h", "0s"].map(Value::from).into(),
            (_, Some("boolean")) => {
                return vec![(self.schema["default"] != true).into(), true.into(), false.into()];
            }
            (_, Some("integer" | "number")) => [2, 1, 0, 12, -1].map(Value::from).into(),
            (_, Some("array")) => vec![json!(["alpha"]), json!(["alpha", "beta"]), json!([])],
            (_, Some("object")) => vec![json!({ "team": "alpha" }), json!({ "site": "beta" }), json!({})],
            _ => {
                // Most choices are only quoted in the text.
                let quoted =
                    self.schema["description"].as_str().unwrap_or_default().split('"').skip(1).step_by(2);
                let choices =
                    quoted.filter(|word| word.chars().all(|c| c.is_alphanumeric() || "-_".contains(c)));
                choices.chain(["alpha", "beta", ""]).map(Value::from).collect()
            }
        };
        if !self.is_duration(name) {
            values.extend(self.schema.get("default").cloned());
        }
        values
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_bodies_and_stubs_are_told_apart() {
        let body =
            json!({ "content": { "application/json": { "schema": { "$ref": "#/components/Role" } } } });
        let description = Description::parse(&json!({
            "components": { "Role": { "properties": { "ttl": {}, "key": {} }, "required": ["key"] } },
            "paths": {
                "/roles/": { "get": { "parameters": [{ "name": "list", "required": true }] } },
                "/roles/{name}": { "get": { "parameters": [{ "name": "list" }] }, "post": { "requestBody": body } },
                "/licence": { "get": { "operationId": "enterprise-stub-read-licence" } },
            },
        }));
        let operations: Vec<_> = description.0.keys().map(Operation::to_string).collect();
        assert_eq!(operations, ["GET roles/{name}", "LIST roles", "LIST roles/{name}", "POST roles/{name}"]);
        let fields = &description.0[&Operation::new(Method::Post, "roles/{name}")].fields;
        assert!(fields["key"].is_required && !fields["ttl"].is_required);
    }
}
