//! What a successful response gives the client, apart from everything that differs between any two responses.

use super::request::{Operation, Request, strings, text};
use crate::json::{members, texts};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use x509_parser::pem::parse_x509_pem;

/// Maps whose keys are names or ids, and not fields of the API.
const BY_NAME: [&str; 8] =
    ["keys", "key_info", "meta", "custom_metadata", "versions", "exact_paths", "glob_paths", "paths"];
const DEPTH_MAX: usize = 3;

#[derive(Default)]
pub struct Content {
    /// Having more or fewer of them is another access: policies, capabilities, the names in a certificate.
    pub grants: BTreeSet<String>,
    /// The grants that are policies of a token.
    pub policies: BTreeSet<String>,
    /// A secret or a plaintext, which must stay the same and is never shown.
    pub value: Value,
    /// The parameters of the request that the server says it does not know.
    pub ignored: BTreeSet<String>,
    /// Lifetimes, types and usages.
    pub traits: BTreeMap<&'static str, Value>,
    /// The name of each field with its type, and whether it has a value.
    pub fields: BTreeMap<String, (&'static str, bool)>,
}

impl Content {
    pub fn new(request: &Request, is_of_kv: bool, body: &Value) -> Self {
        let mut content = Self::default();
        let data = &body["data"];
        match request.operation {
            Operation::Capabilities => content.grants = capabilities(data),
            Operation::Exists | Operation::ReadRole => {}
            Operation::List if is_of_kv => content.grant("the entry", strings(&data["keys"])),
            // With versions, the value is one level deeper, beside its metadata.
            Operation::Read if is_of_kv && data["metadata"]["version"].is_number() => {
                content.value = data["data"].clone();
                content.add_fields("data.metadata", &data["metadata"], 2);
            }
            Operation::Read if is_of_kv && data["current_version"].is_null() => content.value = data.clone(),
            _ => {
                ["data", "auth", "wrap_info"]
                    .iter()
                    .for_each(|part| content.add_fields(part, &body[part], 1));
                // Some responses of `sys/` have their fields at the top.
                if body.get("data").is_none() {
                    content.add_fields("response", body, 1);
                }
                content.traits.extend(["type", "key_type"].map(|name| (name, data[name].clone())));
                content.token(&body["auth"]);
                content.proofs(request, data);
            }
        }
        let warnings = texts(&body["warnings"]);
        let ignored = warnings.filter_map(|warning| warning.split_once("unrecognized parameters: ["));
        content
            .ignored
            .extend(ignored.flat_map(|(_, names)| names.trim_end_matches(']').split(' ')).map(str::to_owned));
        content
    }

    fn grant(&mut self, kind: &str, names: impl IntoIterator<Item = impl std::fmt::Display>) {
        self.grants.extend(names.into_iter().map(|name| format!("{kind} `{name}`")));
    }

    fn token(&mut self, auth: &Value) {
        if let Some(token) = auth["client_token"].as_str().filter(|token| !token.is_empty()) {
            let prefix = token.split_once('.').map(|(prefix, _)| prefix).filter(|prefix| prefix.len() <= 3);
            self.traits.insert("the prefix of the token", json!(prefix));
            self.grants.insert("a token".to_owned());
            self.policies =
                strings(&auth["policies"]).iter().map(|name| format!("the policy `{name}`")).collect();
            self.grants.extend(self.policies.clone());
            let traits = ["token_type", "renewable", "lease_duration", "num_uses", "orphan"];
            self.traits.extend(traits.map(|name| (name, auth[name].clone())));
        }
    }

    fn proofs(&mut self, request: &Request, data: &Value) {
        if data["valid"] == true {
            self.grants.insert("the result `valid`".to_owned());
        }
        if request.path.contains("/decrypt/") {
            self.value = data["plaintext"].clone();
        }
        if request.operation == Operation::Update {
            data["certificate"].as_str().and_then(|pem| self.certificate(pem));
            data["signed_key"].as_str().and_then(|key| self.ssh_certificate(key));
        }
    }

    fn certificate(&mut self, pem: &str) -> Option<()> {
        let (_, pem) = parse_x509_pem(pem.as_bytes()).ok()?;
        let certificate = pem.parse_x509().ok()?;
        let names = certificate.subject_alternative_name().ok().flatten();
        self.grant("the name", names.iter().flat_map(|names| &names.value.general_names));
        let validity = certificate.validity();
        let usage = certificate.key_usage().ok().flatten().map(|usage| usage.value.to_string());
        let extended = certificate
            .extended_key_usage()
            .ok()
            .flatten()
            .map(|usage| [usage.value.server_auth, usage.value.client_auth]);
        self.traits.extend([
            (
                "the certificate's lifetime in seconds",
                json!(validity.not_after.timestamp() - validity.not_before.timestamp()),
            ),
            ("the certificate's subject", json!(certificate.subject().to_string())),
            ("the certificate's key usage", json!(usage)),
            ("the certificate's use for servers and clients", json!(extended)),
            ("being an authority", json!(certificate.is_ca())),
        ]);
        Some(())
    }

    fn ssh_certificate(&mut self, key: &str) -> Option<()> {
        let certificate = ssh_key::Certificate::from_openssh(key).ok()?;
        self.grant("the principal", certificate.valid_principals());
        self.grant("the extension", certificate.extensions().keys());
        self.traits.extend([
            (
                "the certificate's lifetime in seconds",
                json!(certificate.valid_before().saturating_sub(certificate.valid_after())),
            ),
            ("the certificate's critical options", json!(certificate.critical_options().0)),
        ]);
        Some(())
    }

    fn add_fields(&mut self, at: &str, value: &Value, depth: usize) {
        let is_field = |name: &str| {
            name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'_')
        };
        for (name, value) in
            members(value).filter(|(name, _)| is_field(name) && !BY_NAME.contains(&name.as_str()))
        {
            let (kind, has_value) = match value {
                Value::Null => ("null", false),
                Value::Bool(is_set) => ("a boolean", *is_set),
                Value::Number(_) => ("a number", text(value) != "0"),
                Value::String(text) => ("a string", !text.is_empty()),
                Value::Array(values) => ("a list", !values.is_empty()),
                Value::Object(fields) => ("an object", !fields.is_empty()),
            };
            self.fields.insert(format!("{at}.{name}"), (kind, has_value));
            if depth < DEPTH_MAX {
                self.add_fields(&format!("{at}.{name}"), value, depth + 1);
            }
        }
    }
}

/// The capabilities that both products have. Lists are left out, because real requests show them better.
pub fn capabilities(data: &Value) -> BTreeSet<String> {
    let held = strings(&data["capabilities"]);
    let compared = ["create", "read", "update", "patch", "delete", "sudo"].into_iter();
    let is_held = |capability: &&str| held.iter().any(|held| held == capability || held == "root");
    compared.filter(is_held).map(|capability| format!("`{capability}`")).collect()
}
