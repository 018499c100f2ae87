//! Values that the server refuses.

use crate::Hcl;
use crate::configcheck::checked::{Checked, Code, Severity};
use crate::configcheck::options::{self, Section, ValueKind};
use crate::configcheck::stanza::{Config, Setting, Stanza};
use crate::configcheck::syntax;
use serde_json::Value;
use std::collections::HashMap;

/// The default of both `default_lease_ttl` and `max_lease_ttl`.
const LEASE_TTL_S: f64 = 768.0 * 3600.0;
const LOOKUPS: &str = "GetAllInterfaces GetDefaultInterfaces GetInterfaceIP GetInterfaceIPs GetPrivateIP \
                       GetPrivateIPs GetPrivateInterfaces GetPublicIP GetPublicIPs GetPublicInterfaces";

pub fn kinds(config: &Config, checked: &mut Checked) {
    let mut placeholders = Vec::new();
    for stanza in &config.stanzas {
        // Of an option that is set twice, the last value counts.
        let last: HashMap<_, _> = stanza.settings().map(|setting| (setting.key, setting.value)).collect();
        for setting in stanza.settings().filter(|setting| last[setting.key] == setting.value) {
            // A server looks up `{{ GetPrivateIP }}` itself.
            let is_lookup = matches!(setting.value, Hcl::Scalar(Value::String(text)) if text.contains("Get"));
            if setting.value.is_template() && !(is_lookup && setting.key.contains("addr")) {
                placeholders.push(setting.at);
            }
            let Some(known) = options::find(stanza.section, setting.key, config.release) else { continue };
            if let Some(meant) = misspelt_lookup(setting.value) {
                let what = format!("the template of `{}` calls a function that the server lacks", known.name);
                checked.error(Code::BadValue, setting.at, what, format!("write `{meant}`"));
            }
            if let Some(wanted) = wanted(known.kind, stanza, setting)
                && !setting.has_template()
            {
                let what = format!("the server refuses this value of `{}`", known.name);
                checked.error(Code::BadValue, setting.at, what, format!("write {wanted}"));
            }
        }
    }
    if let Some(first) = placeholders.first() {
        checked.unknown.push(format!(
            "the values of placeholders, first in {first}: a server does not fill them in, so check the \
             finished file"
        ));
    }
}

/// The function that an address template means, if it names one with the wrong capitals.
fn misspelt_lookup(value: &Hcl) -> Option<&'static str> {
    let Hcl::Scalar(Value::String(text)) = value else { return None };
    let called = text.split_once("{{")?.1.trim_start_matches([' ', '-']);
    let called = called.split(|letter: char| !letter.is_ascii_alphabetic()).next()?;
    let mut functions = LOOKUPS.split_whitespace();
    functions.find(|name| *name != called && name.eq_ignore_ascii_case(called))
}

/// What the value should be, if it is not.
fn wanted(kind: ValueKind, stanza: &Stanza, setting: Setting) -> Option<String> {
    let is_scalar = matches!(setting.value, Hcl::Scalar(_));
    let is_number = matches!(setting.value, Hcl::Scalar(Value::Number(_)));
    let text = setting.text();
    let (fits, wanted) = match kind {
        ValueKind::Any if setting.key == "retry_join" => {
            let has_blocks = setting.value.scalars().is_empty() && *setting.value != Hcl::List(Vec::new());
            (
                has_blocks || syntax::joins_in_string(setting).is_some(),
                "one block for each node: `retry_join { leader_api_addr = \"https://HOST:8200\" }`",
            )
        }
        ValueKind::BareFlag => {
            (matches!(setting.value, Hcl::Scalar(Value::Bool(_))), "`true` or `false`, without quotes")
        }
        ValueKind::Any => return None,
        // An empty value counts as none.
        _ if is_scalar && text.is_none() => return None,
        ValueKind::Flag => (setting.flag().is_some(), "`true` or `false`"),
        ValueKind::Number if setting.key == "auto_join_port" => (is_number, "a number without quotes"),
        ValueKind::Number if setting.key == "performance_multiplier" => {
            (setting.number().is_some_and(|number| number > 0), "a whole number from 1 up")
        }
        ValueKind::Number => (
            setting.number().is_some() || is_number && stanza.section != Section::Raft,
            "a whole number, without a unit",
        ),
        ValueKind::Duration if setting.key == "usage_gauge_period" && text.as_deref() == Some("none") => {
            return None;
        }
        ValueKind::Networks => (
            !syntax::items(setting).iter().any(|item| syntax::is_bad_network(item)),
            "IP addresses or networks, such as \"10.0.0.1, 10.1.0.0/16\"",
        ),
        ValueKind::Ciphers => (
            is_scalar
                && syntax::items(setting).iter().all(|name| name.is_empty() || name.starts_with("TLS_")),
            "one string of IANA names with commas, such as \"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256\"",
        ),
        ValueKind::Duration => {
            (setting.value.seconds().is_some(), "a duration such as \"90s\", \"1h30m\" or \"30d\"")
        }
        ValueKind::Text => (is_scalar, "one string"),
        ValueKind::Word(_)
            if stanza.section == Section::Listener && stanza.is_on("tls_disable") != Some(false) =>
        {
            return None;
        }
        ValueKind::Word(words) => {
            let fits = text.is_some_and(|text| match stanza.section {
                Section::Top => words.contains(&text.trim().to_lowercase().as_str()),
                _ => words.contains(&text.as_str()),
            });
            return if fits { None } else { Some(format!("one of {}", words.join(", "))) };
        }
    };
    if fits { None } else { Some(wanted.to_owned()) }
}

/// These options take the content of a file, and have siblings that take its path.
pub fn pem(config: &Config, checked: &mut Checked) {
    for join in config.all("retry_join") {
        let text = |key: &str| join.get(key).and_then(Setting::text);
        let keys = ["leader_ca_cert", "leader_client_cert", "leader_client_key"];
        // The files take precedence.
        if keys.iter().any(|key| text(&format!("{key}_file")).is_some()) {
            continue;
        }
        let has_pair = keys[1..].iter().all(|key| text(key).is_some());
        for key in keys.into_iter().filter(|key| text(key).is_some_and(|text| !text.contains("-----BEGIN"))) {
            let (severity, effect) = if has_pair && key != keys[0] {
                (Severity::Error, "the server does not start")
            } else {
                (Severity::Warning, "it has no effect on the join")
            };
            let at = join.get(key).map_or(join.at, |it| it.at);
            let fix = format!("for a path, write `{key}_file`");
            checked.add(severity, Code::BadValue, at, format!("`{key}` is not PEM text, so {effect}"), fix);
        }
    }
}

pub fn lease_ttls(config: &Config, checked: &mut Checked) {
    let default = config.get("default_lease_ttl");
    let max = config.get("max_lease_ttl");
    let seconds = |setting: Option<Setting>| match setting.map_or(Some(0.0), |it| it.value.seconds()) {
        Some(0.0) => Some(LEASE_TTL_S),
        other => other,
    };
    if let (Some(default_s), Some(max_s), Some(setting)) = (seconds(default), seconds(max), default.or(max))
        && default_s > max_s
    {
        let what = "`default_lease_ttl` is longer than `max_lease_ttl`, so the server does not start";
        checked.error(Code::Conflict, setting.at, what, "set both; each is 768h unless it is set");
    }
}
