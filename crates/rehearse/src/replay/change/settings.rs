//! The settings in which two sides of an object differ, what of them may be shown, and what their names tell.

use crate::replay::request::{strings, text};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_cluster::machine::Sha256;
use vaultquake_input::is_token;
use vaultquake_model::rehearsal::ImpactKind::{Gained, Inferred, Lost, MayGain, Undecided};
use vaultquake_model::rehearsal::{Impact, SettingChange, SettingValue, describe_lifetime};
use vaultquake_model::{fits_glob, is_restriction};

/// A longer word may be an encoded credential.
const WORD_CHARS_MAX: usize = 200;
/// The settings that end like this are code for another system.
const CODE: [&str; 4] = ["statements", "_sql", "ldif", "_document"];
const CODE_CHARS_MAX: usize = 1_000;
/// What precedes a secret without quotes in SQL, LDIF, the rules of Redis and cloud policies, and what begins
/// free text.
const BEFORE_SECRETS: [&str; 10] =
    ["identified", "pwd", "secret ", "credential", "condition", ">", "#", "$$", "--", " /*"];
const PUBLIC_KEYS: [&str; 3] = ["certificate", "jwt_validation_pubkeys", "kubernetes_ca_cert"];
/// What a versioned store keeps by default.
const KV_VERSIONS: u64 = 10;
/// The server derives them from others, or counts with them.
const DERIVED: [&str; 12] = [
    "creation_time",
    "last_update_time",
    "created_time",
    "updated_time",
    "modify_index",
    "last_modified",
    "group_ids",
    "direct_group_ids",
    "inherited_group_ids",
    "member_group_ids",
    "archive_version",
    "secret_id_prefix",
];
/// They decide whose word an auth method takes, and who becomes whom.
const OF_TRUST: [&str; 10] = [
    "groups",
    "certificate",
    "jwt_validation_pubkeys",
    "jwks_url",
    "oidc_discovery_url",
    "kubernetes_host",
    "user_claim",
    "groups_claim",
    "claim_mappings",
    "role_id",
];

pub struct ChangedSetting {
    pub name: String,
    /// Null where it is empty. A duration is in seconds.
    pub values: [Value; 2],
}

pub fn differing(sides: &[Value; 2]) -> Vec<ChangedSetting> {
    let [old, new] = sides.each_ref().map(flattened);
    let names: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
    let differing = names
        .into_iter()
        .filter(|name| old.get(*name) != new.get(*name) && !DERIVED.contains(&name.as_str()));
    let values = |name| [&old, &new].map(|side| side.get(name).cloned().unwrap_or_default());
    differing.map(|name| ChangedSetting { name: name.clone(), values: values(name) }).collect()
}

/// Without what is empty, because a newer server writes more fields.
fn flattened(object: &Value) -> BTreeMap<String, Value> {
    let Some(fields) = object.as_object() else {
        return (!object.is_null())
            .then(|| ("content".to_owned(), object.clone()))
            .into_iter()
            .collect::<BTreeMap<_, _>>();
    };
    let mut flat = BTreeMap::new();
    for (name, value) in fields {
        let name = api_name(name);
        let mut value = value.clone();
        if name == "config" && value.is_object() {
            flat.extend(flattened(&value));
            continue;
        }
        match &mut value {
            Value::Array(items) => items.sort_by_key(Value::to_string),
            Value::Number(nanoseconds)
                if is_duration(&name) && nanoseconds.as_u64() >= Some(1_000_000_000) =>
            {
                value = (nanoseconds.as_u64().unwrap_or(0) / 1_000_000_000).into();
            }
            Value::String(duration) if is_duration(&name) => {
                value =
                    duration.parse::<jiff::SignedDuration>().map_or(value.clone(), |it| it.as_secs().into());
            }
            _ => {}
        }
        if !["null", "false", "0", "\"\"", "[]", "{}"].contains(&value.to_string().as_str()) {
            flat.insert(name, value);
        }
    }
    flat
}

fn api_name(stored: &str) -> String {
    let mut name = String::new();
    for (before, letter) in std::iter::once('_').chain(stored.chars()).zip(stored.chars()) {
        if before.is_lowercase() && letter.is_uppercase() {
            name.push('_');
        }
        name.push(letter.to_ascii_lowercase());
    }
    name.replace("ttl_duration", "ttl").replace("domains_list", "domains")
}

fn is_duration(name: &str) -> bool {
    ["ttl", "period", "interval", "duration", "leeway", "timeout"].iter().any(|end| name.ends_with(end))
}

/// Tells apart texts that are no secret, but too long to show.
pub fn checksum(text: &str) -> String {
    format!("checksum {}", &Sha256::of(text)[..12])
}

/// In code, any literal but a placeholder or a common host may be a secret.
fn may_embed_secret(code: &str) -> bool {
    let harmless =
        ["'{{password}}'", "'{{name}}'", "'{{username}}'", "'{{expiration}}'", "'%'", "'localhost'"];
    let rest =
        harmless.iter().fold(format!(" {}", code.to_lowercase()), |rest, known| rest.replace(known, ""));
    code.len() > CODE_CHARS_MAX
        || rest.contains('\'')
        || BEFORE_SECRETS.iter().any(|sign| rest.contains(sign))
}

/// Whether a restriction with the one value lets through all that it does with the other.
fn includes(name: &str, is_of_auth: bool, one: &Value, other: &Value) -> bool {
    let has_all = |one: &Value, other: &Value| {
        let patterns = strings(one);
        let items = strings(other);
        let has = |item: &String| {
            patterns
                .iter()
                .any(|pattern| fits_glob(pattern, item) || name == "certificate" && pattern.contains(item))
        };
        one == other || !items.is_empty() && items.iter().all(has)
    };
    match (one, other) {
        _ if name == "bound_claims_type" => one == "glob" || other != "glob",
        _ if name.starts_with("denied_")
            || name.starts_with("disallowed_")
            || name == "required_extensions" =>
        {
            one.is_null() || has_all(other, one)
        }
        (Value::Object(claims), _) => claims.iter().all(|(claim, values)| has_all(values, &other[claim])),
        (Value::Number(one), Value::Number(other)) => one.as_u64() >= other.as_u64(),
        // An engine's empty list allows nothing, and that of an auth method everything.
        _ if name.starts_with("allowed_") && !is_of_auth && !other.is_object() => {
            other.is_null() || has_all(one, other)
        }
        _ if OF_TRUST.contains(&name) => has_all(one, other),
        _ => one.is_null() || has_all(one, other),
    }
}

impl ChangedSetting {
    /// Whether it says who may log in with a role.
    pub fn is_binding(&self) -> bool {
        let others = ["bound_claims_type", "allowed_redirect_uris", "allowed_metadata_extensions"];
        ["bound_", "allowed_", "required_"].iter().any(|start| self.name.starts_with(start))
            && !others.contains(&self.name.as_str())
    }

    /// A text is shown only if the API returns it too, and neither it nor its name looks like a secret.
    pub fn shown(&self, returned: &[Value; 2]) -> SettingChange {
        let words = [
            "password",
            "secret",
            "credential",
            "private",
            "hash",
            "salt",
            "role_id",
            "seed",
            "header",
            "content",
        ];
        let ends = ["key", "keys", "token", "jwt", "pass", "pin", "pem", "json"];
        let is_harmless =
            is_duration(&self.name) || ["_uses", "_cidrs"].iter().any(|end| self.name.ends_with(end));
        let is_secret = !is_harmless
            && (words.iter().any(|word| self.name.contains(word))
                || ends.iter().any(|end| self.name.ends_with(end)));
        let is_code = CODE.iter().any(|end| self.name.ends_with(end));
        let [before, after] = [0, 1].map(|side| match &self.values[side] {
            Value::Null if self.values[1 - side] == true => SettingValue::Plain("false".to_owned()),
            Value::Null => SettingValue::Unset,
            Value::Bool(_) => SettingValue::Plain("true".to_owned()),
            value if PUBLIC_KEYS.contains(&self.name.as_str()) => {
                SettingValue::Plain(checksum(text(value).trim()))
            }
            _ if is_secret => SettingValue::Withheld,
            Value::Number(number) => match number.as_u64() {
                Some(seconds) if is_duration(&self.name) => SettingValue::Plain(describe_lifetime(seconds)),
                _ if number.to_string().len() > 12 => SettingValue::Withheld,
                _ => SettingValue::Plain(number.to_string()),
            },
            value => {
                let shown = value.as_array().map_or_else(
                    || text(value),
                    |items| items.iter().map(text).collect::<Vec<_>>().join(", "),
                );
                let lower = shown.to_lowercase().replace("password '{{password}}'", "");
                let is_risky = ["password", "passwd", "secret\"", "secret=", "token\"", "token=", "-----"]
                    .iter()
                    .any(|word| lower.contains(word))
                    || lower.contains("://") && lower.contains(['@', '?'])
                    || shown.split([' ', '"', ',']).any(is_token);
                let is_returned = flattened(&returned[side]).values().any(|other| other == value);
                match is_returned
                    && !is_risky
                    && shown.split([' ', ',']).all(|word| word.len() <= WORD_CHARS_MAX)
                {
                    true if is_code && may_embed_secret(&shown) => SettingValue::Concealed(shown),
                    true => SettingValue::Text(shown),
                    false => SettingValue::Withheld,
                }
            }
        });
        SettingChange { name: self.name.clone(), before, after }
    }

    /// What follows from its name and its values alone.
    pub fn impacts(&self, is_of_auth: bool) -> Vec<Impact> {
        let name = self.name.as_str();
        let [before, after] = &self.values;
        let is_longer = before.as_u64().zip(after.as_u64()).is_some_and(|(before, after)| after > before);
        let impact = match name {
            "description" | "custom_metadata" => Impact::new(Inferred, "No request depends on a description"),
            "max_versions" if is_longer || before.is_null() && after.as_u64() >= Some(KV_VERSIONS) => {
                Impact::new(Inferred, "More versions are kept")
            }
            "auto_rotate_period" => Impact::new(Inferred, "Older versions of a key stay usable"),
            "min_decryption_version" if is_longer => {
                Impact::new(Lost, "What older versions encrypted cannot be decrypted")
            }
            "groups_claim" | "claim_mappings" if after.is_null() => {
                Impact::new(Lost, "Its logins no longer get the groups or metadata that came from it")
            }
            "exportable" | "allow_plaintext_backup" => Impact::new(Gained, "The key can leave the server"),
            "ttl" | "default_ttl" | "default_lease_ttl" | "secret_id_ttl" if is_longer => {
                Impact::new(Inferred, "What is issued lives longer, within the same maximum")
            }
            "max_ttl" | "max_lease_ttl" if is_longer => {
                Impact::new(MayGain, "What is issued can live longer")
            }
            "listing_visibility"
            | "audit_non_hmac_request_keys"
            | "audit_non_hmac_response_keys"
            | "deletion_allowed"
                if !after.is_null() =>
            {
                Impact::new(MayGain, "It refuses no request, but may show or allow more")
            }
            _ if name.starts_with("allow_") => Impact::new(
                if *after == true { MayGain } else { Undecided },
                "No request showed what it allows",
            )
            .fallback(),
            _ if is_restriction(name) && !is_duration(name) || is_of_auth && OF_TRUST.contains(&name) => {
                let both = [
                    (after, before, Impact::new(Lost, "What was let through before may be refused")),
                    (before, after, Impact::new(Gained, "It lets through what it refused before")),
                ];
                let found =
                    both.into_iter().filter(|(one, other, _)| !includes(name, is_of_auth, one, other));
                return found.map(|(.., impact)| impact.for_setting(name)).collect();
            }
            _ => Impact::new(Undecided, "Vaultquake cannot tell whom that concerns"),
        };
        vec![impact.for_setting(name)]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_setting_that_nothing_knows_is_undecided_with_both_values() {
        let sides = [json!({ "Mode": "a", "new": null }), json!({ "Mode": "b", "new": [] })];
        let [setting] = &differing(&sides)[..] else { panic!("one setting differs") };
        assert_eq!(setting.impacts(false)[0].kind, Undecided);
        assert_eq!(setting.shown(&sides).after, SettingValue::Text("b".into()));
        assert_eq!(setting.shown(&Default::default()).after, SettingValue::Withheld);
    }

    #[test]
    fn a_role_without_its_groups_claim_takes_groups_away() {
        assert_eq!(
            differing(&[json!({ "groups_claim": "groups" }), json!({})])[0].impacts(true)[0].kind,
            Lost
        );
    }

    #[test]
    fn a_restriction_can_be_narrower_wider_or_both() {
        for (name, is_of_auth, before, after, expected) in [
            ("allowed_dns_sans", true, json!([]), json!(["a"]), &[Lost][..]),
            ("allowed_domains", false, json!([]), json!(["a"]), &[Gained]),
            ("allowed_domains", false, json!(["a"]), json!(["b"]), &[Lost, Gained]),
            ("bound_service_account_names", true, json!(["a"]), json!(["*"]), &[Gained]),
            ("bound_claims", true, json!({ "a": "1", "b": "2" }), json!({ "a": ["1", "3"] }), &[Gained]),
            ("bound_claims", true, json!({ "a": "1" }), json!({ "a": "1", "b": true }), &[Lost]),
            ("required_extensions", true, json!(["a"]), json!(["a", "b"]), &[Lost]),
            ("jwt_validation_pubkeys", true, json!(["a"]), json!(["a", "b"]), &[Gained]),
        ] {
            let impacts =
                differing(&[json!({ name: before }), json!({ name: after })])[0].impacts(is_of_auth);
            assert_eq!(impacts.iter().map(|impact| impact.kind).collect::<Vec<_>>(), expected, "{name}");
        }
    }

    #[test]
    fn code_is_shown_only_if_it_is_short_and_has_no_literal() {
        for (name, code, is_shown) in [
            (
                "creation_statements",
                "CREATE ROLE a PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'",
                true,
            ),
            ("creation_statements", "CREATE USER '{{name}}'@'%' IDENTIFIED BY 'hunter2'", false),
            ("creation_statements", "CREATE USER a IDENTIFIED BY hunter2", false),
            ("creation_statements", r#"["on", ">hunter2"]"#, false),
            ("revocation_statements", "CALL drop_user('{{name}}', 'hunter2')", false),
            ("policy_document", r#"{"Action":"s3:*","Resource":"arn:aws:s3:::a/*"}"#, true),
            ("policy_document", r#"{"Condition":{"StringEquals":{"sts:ExternalId":"hunter2"}}}"#, false),
            ("policy_document", &"a ".repeat(CODE_CHARS_MAX), false),
        ] {
            let sides = [Value::Null, json!({ name: code })];
            let expected = if is_shown { SettingValue::Text } else { SettingValue::Concealed };
            assert_eq!(differing(&sides)[0].shown(&sides).after, expected(code.to_owned()));
        }
    }

    #[test]
    fn a_secret_is_withheld_even_if_the_api_returns_it() {
        let sides =
            [Value::Null, json!({ "bindpass": "a", "url": "x://u:p@h", "api_key": 7, "dsn": "password=a" })];
        assert!(
            differing(&sides).iter().all(|setting| setting.shown(&sides).after == SettingValue::Withheld)
        );
    }
}
