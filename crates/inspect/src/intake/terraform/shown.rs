//! Reads the output of `terraform show -json`, for a plan or a state, and the file of a state itself.
//!
//! What Terraform marks as sensitive is cut out here, wherever else it stands too.

use super::stack::{Resource, Stack};
use super::text::{UNKNOWN, decoded};
use super::value::{Data, Entries, Value};
use crate::intake::tree::file_name;
use crate::intake::{Source, SourceLocation};
use serde_json::Value as Json;
use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;

/// A shorter text would be found in words that have nothing to do with it.
const SECRET_BYTES_MIN: usize = 8;
const SCRIPTS: [&str; 5] = ["user_data", "user_data_base64", "custom_data", "user-data", "rendered"];

pub struct Shown {
    pub location: SourceLocation,
    pub resources: Vec<Resource>,
    /// Only a plan has variables.
    pub variables: Option<Entries>,
}

/// An instance of a resource, as any of the formats lists it.
struct Listed<'j> {
    /// The object with `mode`, `type` and `name`.
    head: &'j Json,
    module: &'j Json,
    key: &'j Json,
    values: &'j Json,
    /// `true` in the place of each value that is known only after `apply`.
    unknown: &'j Json,
    /// `true` in the place of each secret, or a list of their paths.
    sensitive: &'j Json,
}

impl Shown {
    pub fn read(source: &Source) -> Option<Self> {
        if !source.text.contains("\"terraform_version\"") || file_name(&source.file).ends_with(".backup") {
            return None;
        }
        let json: Json = serde_json::from_str(&source.text).ok()?;
        json.get("format_version").or(json.get("lineage"))?;
        let listed = list(&json);
        let location = source.location(1);
        let heads: Vec<_> = listed.iter().map(|listed| listed.resource(&location)).collect();
        let reader = Reader {
            root: &json["configuration"]["root_module"],
            secrets: Secrets::new(secrets(&json, &listed)),
            addresses: heads.iter().map(|head| head.address.clone()).collect(),
        };
        let resources =
            heads.iter().zip(&listed).map(|(head, listed)| reader.resource(head, listed)).collect();
        let variables = json.get("planned_values").map(|_| {
            let value = |given: &Json| reader.value(&given["value"], &Json::Null, &Json::Null, "");
            members(&json["variables"])
                .map(|(name, given)| (name.clone(), value(given).placed(location.clone())))
                .collect()
        });
        Some(Self { location, resources, variables })
    }

    /// The sources give what it does not know, such as a boot script with the id of a key that is yet to be
    /// made.
    pub fn over(mut self, mut sources: Stack) -> Stack {
        let mut written: HashMap<_, _> =
            sources.resources.iter().map(|resource| (resource.address.clone(), resource)).collect();
        for resource in &mut self.resources {
            if let Some(written_resource) = written.remove(&resource.address)
                && sources.skipped.is_empty()
            {
                resource.values = filled(&resource.values, &written_resource.values);
            }
        }
        let data = sources.resources.iter().filter(|resource| resource.kind.starts_with("data."));
        self.resources.extend(data.filter(|data| written.contains_key(&data.address)).cloned());
        sources.files.extend(std::mem::take(&mut sources.skipped).into_iter().map(|location| location.file));
        sources.files.insert(self.location.file.clone());
        Stack { resources: self.resources, entry: Some(self.location), ..sources }
    }
}

fn filled(shown: &Value, written: &Value) -> Value {
    match (&shown.data, written.items(), written.entries()) {
        (Data::Unknown, ..)
            if !written.is_unknown() || written.uncertainty.is_none() && !written.references.is_empty() =>
        {
            written.clone()
        }
        (Data::List(items), Some(others), _) if items.len() == others.len() => {
            // A plan sorts the blocks of a set anew.
            let other = |item: &Value, at: usize| match item.text_at("name") {
                Some(name) => others.iter().find(|other| other.text_at("name").as_ref() == Some(&name)),
                None => others.get(at),
            };
            let fill = |(at, item)| other(item, at).map_or_else(|| item.clone(), |other| filled(item, other));
            items.iter().enumerate().map(fill).collect()
        }
        (Data::Map(entries), _, Some(others)) => {
            let fill = |key, value: &Value| {
                others.get(key).map_or_else(|| value.clone(), |other| filled(value, other))
            };
            // Neither provisioners nor the references of dynamic blocks are shown.
            let missing = others.iter().filter(|(key, other)| *key == "provisioner" || other.is_unknown());
            let missing = missing.map(|(key, other)| (key, other.clone()));
            Value::map(missing.chain(entries.iter().map(|(key, value)| (key, fill(key, value)))))
                .within(shown)
        }
        _ => shown.clone(),
    }
}

fn items(json: &Json) -> &[Json] {
    json.as_array().map_or(&[], Vec::as_slice)
}

fn members(json: &Json) -> impl Iterator<Item = (&String, &Json)> {
    json.as_object().into_iter().flatten()
}

fn list(json: &Json) -> Vec<Listed<'_>> {
    let mut listed = Vec::new();
    let unknown = &Json::Null;
    for head in items(&json["resource_changes"]).iter().filter(|head| head["change"]["after"].is_object()) {
        let change = &head["change"];
        listed.push(Listed {
            head,
            module: &head["module_address"],
            key: &head["index"],
            values: &change["after"],
            unknown: &change["after_unknown"],
            sensitive: &change["after_sensitive"],
        });
    }
    // A plan has the data sources that it has already read in its prior state.
    let prior = json.get("prior_state");
    let mut modules = vec![&prior.unwrap_or(json)["values"]["root_module"]];
    while let Some(module) = modules.pop() {
        modules.extend(items(&module["child_modules"]));
        let counts =
            |head: &&Json| head["deposed_key"].is_null() && (prior.is_none() || head["mode"] == "data");
        listed.extend(items(&module["resources"]).iter().filter(counts).map(|head| Listed {
            head,
            module: &module["address"],
            key: &head["index"],
            values: &head["values"],
            unknown,
            sensitive: &head["sensitive_values"],
        }));
    }
    for head in items(&json["resources"]) {
        listed.extend(items(&head["instances"]).iter().filter(|instance| instance["deposed"].is_null()).map(
            |instance| Listed {
                head,
                module: &head["module"],
                key: &instance["index_key"],
                values: &instance["attributes"],
                unknown,
                sensitive: &instance["sensitive_attributes"],
            },
        ));
    }
    listed
}

impl Listed<'_> {
    fn resource(&self, location: &SourceLocation) -> Resource {
        let module = self.module.as_str().map(|module| format!("{module}.")).unwrap_or_default();
        let mode = if self.head["mode"] == "data" { "data." } else { "" };
        let kind = format!("{mode}{}", self.head["type"].as_str().unwrap_or_default());
        let name = self.head["name"].as_str().unwrap_or_default();
        let key = if self.key.is_null() { String::new() } else { format!("[{}]", self.key) };
        Resource::new(&module, &kind, name, &key, location.clone())
    }
}

/// A text of several lines is sensitive for a secret in it, and is needed for the rest.
fn secrets<'j>(json: &'j Json, listed: &[Listed<'j>]) -> BTreeSet<&'j str> {
    const ALL: &Json = &Json::Bool(true);
    let mut pending = Vec::new();
    for listed in listed {
        pending.push((listed.values, listed.sensitive));
        let step = |value: &'j Json, step: &Json| {
            let key = step["value"].get("value").unwrap_or(&step["value"]);
            key.as_u64().map_or_else(|| &value[key.as_str().unwrap_or_default()], |at| &value[at as usize])
        };
        pending.extend(
            items(listed.sensitive).iter().map(|path| (items(path).iter().fold(listed.values, step), ALL)),
        );
    }
    let declared = &json["configuration"]["root_module"]["variables"];
    pending.extend(
        members(&json["variables"]).map(|(name, given)| (&given["value"], &declared[name]["sensitive"])),
    );
    let outputs = [json, &json["values"], &json["planned_values"]].map(|part| members(&part["outputs"]));
    pending.extend(outputs.into_iter().flatten().map(|(_, output)| (&output["value"], &output["sensitive"])));
    let mut secrets = BTreeSet::new();
    while let Some((value, mask)) = pending.pop() {
        let inner = |part| if mask == ALL { ALL } else { part };
        pending.extend(items(value).iter().enumerate().map(|(at, item)| (item, inner(&mask[at]))));
        pending.extend(
            members(value).filter(|(key, _)| *key != "name").map(|(key, item)| (item, inner(&mask[key]))),
        );
        let is_secret = |text: &&str| mask == ALL && text.len() >= SECRET_BYTES_MIN && !text.contains('\n');
        secrets.extend(value.as_str().filter(is_secret));
    }
    secrets
}

/// Finds any number of secrets in one pass over a text.
struct Secrets<'j> {
    all: BTreeSet<&'j str>,
    /// The lengths of the secrets, in a hash table by their last eight bytes.
    lengths: Vec<BTreeSet<usize>>,
}

impl<'j> Secrets<'j> {
    /// A prime, so that each of the eight bytes counts.
    const SLOTS: u64 = 65_521;

    fn new(all: BTreeSet<&'j str>) -> Self {
        let mut lengths = vec![BTreeSet::new(); Self::SLOTS as usize];
        for secret in &all {
            let last_bytes = secret.bytes().fold(0, |bytes, byte| bytes << 8 | u64::from(byte));
            lengths[(last_bytes % Self::SLOTS) as usize].insert(secret.len());
        }
        Self { all, lengths }
    }

    fn found_in(&self, text: &str) -> BTreeSet<&'j str> {
        let mut found = BTreeSet::new();
        let mut last_bytes = 0;
        for (at, byte) in text.bytes().enumerate() {
            last_bytes = last_bytes << 8 | u64::from(byte);
            let lengths = &self.lengths[(last_bytes % Self::SLOTS) as usize];
            if !lengths.is_empty() {
                found.extend(lengths.iter().filter_map(|length| {
                    self.all.get(text.get((at + 1).checked_sub(*length)?..=at)?).copied()
                }));
            }
        }
        found
    }
}

struct Reader<'j> {
    /// The configuration that a plan has.
    root: &'j Json,
    secrets: Secrets<'j>,
    addresses: BTreeSet<Rc<str>>,
}

impl Reader<'_> {
    fn resource(&self, head: &Resource, listed: &Listed) -> Resource {
        let address = format!("{}.{}", head.kind, head.name);
        let all = items(&self.module(&head.module)["resources"]);
        // Terraform sorts them by address, but does not promise to.
        let sorted = all.binary_search_by_key(&Some(&*address), |block| block["address"].as_str());
        let declared =
            sorted.ok().map(|at| &all[at]).or_else(|| all.iter().find(|block| block["address"] == *address));
        let expressions = declared.map_or(&Json::Null, |declared| &declared["expressions"]);
        let values = self.value(listed.values, listed.unknown, expressions, &head.module);
        Resource { values: values.placed(head.location.clone()), ..head.clone() }
    }

    fn module(&self, prefix: &str) -> &Json {
        let names = prefix.split('.').skip(1).step_by(2);
        names.fold(self.root, |module, name| &module["module_calls"][without_key(name)]["module"])
    }

    fn value(&self, known: &Json, unknown: &Json, expression: &Json, module: &str) -> Value {
        if *unknown == true {
            return Value::attribute_of(self.references(expression, module));
        }
        let is_whole = expression.get("references").is_some();
        match known {
            Json::String(text) => self.redacted(text),
            Json::Array(all) => {
                let of_item = |at: usize| if is_whole { expression } else { &expression[at] };
                (0..all.len()).map(|at| self.value(&all[at], &unknown[at], of_item(at), module)).collect()
            }
            Json::Object(_) => {
                let keys: BTreeSet<_> = members(known).chain(members(unknown)).map(|(key, _)| key).collect();
                Value::map(keys.into_iter().filter_map(|key| {
                    let expression = if is_whole { expression } else { &expression[key] };
                    let script = if SCRIPTS.contains(&key.as_str()) { known[key].as_str() } else { None };
                    let value = match script {
                        Some(script) => self.script(script),
                        // Nothing sets it, so it gets the cloud's default.
                        None if unknown[key] == true && expression.is_null() && key != "value" => {
                            return None;
                        }
                        None => self.value(&known[key], &unknown[key], expression, module),
                    };
                    Some((key, value))
                }))
            }
            _ => known.into(),
        }
    }

    /// Some resources keep only a hash of their script.
    fn script(&self, text: &str) -> Value {
        let is_hash = !text.is_empty() && !text.contains(char::is_whitespace);
        match decoded(text) {
            Some(plain) => self.redacted(&plain),
            None if is_hash => Value::default(),
            None => self.redacted(text),
        }
    }

    fn redacted(&self, text: &str) -> Value {
        let mut found: Vec<_> = self.secrets.found_in(text).into_iter().collect();
        found.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
        found.into_iter().fold(text.to_owned(), |text, secret| text.replace(secret, UNKNOWN)).into()
    }

    /// Follows variables and outputs. A plan does not show locals.
    fn references(&self, expression: &Json, module: &str) -> BTreeSet<Rc<str>> {
        let mut found = BTreeSet::new();
        let mut seen = BTreeSet::new();
        let mut pending = vec![(expression, module.to_owned())];
        while let Some((expression, module)) = pending.pop() {
            let names: Vec<_> = items(&expression["references"]).iter().filter_map(Json::as_str).collect();
            // Each reference is listed with all its beginnings.
            for name in names.iter().filter(|name| !names.iter().any(|other| continues(other, name))) {
                let address = format!("{module}{name}");
                match name.split('.').collect::<Vec<_>>()[..] {
                    _ if address.len() > 1000 || !seen.insert(address.clone()) => {}
                    ["var", variable, ..] => {
                        let Some((caller, call)) = module.trim_end_matches('.').rsplit_once("module.") else {
                            continue;
                        };
                        let call = &self.module(caller)["module_calls"][without_key(call)];
                        pending.push((&call["expressions"][without_key(variable)], caller.to_owned()));
                    }
                    ["module", call, output, ..] => {
                        let callee = format!("{module}module.{call}.");
                        pending.push((
                            &self.module(&callee)["outputs"][without_key(output)]["expression"],
                            callee,
                        ));
                    }
                    _ => {
                        let ends =
                            address.match_indices(['.', '[']).map(|(end, _)| end).chain([address.len()]);
                        found.extend(ends.filter_map(|end| self.addresses.get(&address[..end])).cloned());
                        for separator in ['.', '['] {
                            let start = Rc::<str>::from(format!("{address}{separator}"));
                            let following = self.addresses.range(start..);
                            found.extend(following.take_while(|longer| continues(longer, &address)).cloned());
                        }
                    }
                }
            }
        }
        found
    }
}

fn continues(longer: &str, beginning: &str) -> bool {
    longer.strip_prefix(beginning).is_some_and(|rest| rest.starts_with(['.', '[']))
}

fn without_key(name: &str) -> &str {
    name.split('[').next().unwrap_or(name)
}
