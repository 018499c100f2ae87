//! Decides for each option of a block whether nodes get it, and notes what they do not get.

use serde_json::Value;
use vaultquake_input::configcheck::STAND_IN_SECRET;
use vaultquake_input::configcheck::options::{self, ForNodes, for_nodes};
use vaultquake_input::{Attribute, Form, Hcl, typed_stanzas};
use vaultquake_model::ConfigChangeKind::{LeftOut, Replaced};
use vaultquake_model::{ConfigOption, ConfigValue, ServerConfig};

const UNKNOWN: &str = "Vaultquake knows no such option in this place, so it could reach the outside";

/// What makes a server look outside of its file, or makes HCL read a string beyond its closing quote.
const INDIRECT: [&str; 4] = ["env://", "file://", "{{", "${"];

/// The options that nodes get of these. `stanza` is as for [`for_nodes`].
pub fn filter(config: &mut ServerConfig, stanza: &str, attributes: &[&Attribute]) -> Vec<ConfigOption> {
    let mut options = Vec::new();
    for (index, attribute) in attributes.iter().enumerate() {
        // Newer servers refuse an option that HCL assigns twice in the same way. Of other repetitions the
        // last counts.
        let again = |other: &&&Attribute| other.key == attribute.key && !other.value.is_block();
        let is_refused_with = |other: &&Attribute| other.form == attribute.form && other.form != Form::Json;
        let is_twice = attributes.iter().filter(again).filter(|other| is_refused_with(other)).count() > 1;
        if !is_twice && !attribute.value.is_block() && attributes[index + 1..].iter().any(|it| again(&it)) {
            continue;
        }
        match options_for(config, stanza, attribute) {
            Ok(kept) => options.extend(kept),
            Err(error) => {
                config.note(LeftOut, format!("{stanza}{}", shown(&attribute.key)), error);
                // The repetition is refused under any name.
                if is_twice && is_name(&attribute.key) {
                    options.push(ConfigOption::plain(&format!("left_out_{}", attribute.key), ""));
                }
            }
        }
    }
    options
}

/// The error says why the attribute is left out.
fn options_for(
    config: &mut ServerConfig,
    stanza: &str,
    attribute @ Attribute { key, value, .. }: &Attribute,
) -> Result<Vec<ConfigOption>, &'static str> {
    // Servers compare names by Unicode's rules, in which `ſ` is an `s`.
    if !is_name(key) {
        return Err(UNKNOWN);
    }
    let name = key.to_ascii_lowercase();
    let mut inside = |labels: Vec<String>, body: &Hcl| {
        ConfigOption::block(key, labels, filter(config, &format!("{stanza}{name}."), &body.entries()))
    };
    match (name.as_str(), for_nodes(stanza, &name)) {
        ("user_lockout", _) if value.is_block() => {
            let named = typed_stanzas(&[attribute], &name).map_err(|_| UNKNOWN)?;
            let named = named.into_iter().filter(|(label, _)| is_name(label));
            Ok(named.map(|(label, body)| inside(vec![label], body)).collect())
        }
        ("custom_response_headers", _) => Ok(vec![headers(key, value)?]),
        (_, ForNodes::LookInside) if value.is_block() => {
            Ok(value.bodies().into_iter().map(|body| inside(Vec::new(), body)).collect())
        }
        (_, ForNodes::Keep) => {
            let value = plain(value)?;
            hinders_the_run(&name, &text(&value)).map_or(Ok(vec![ConfigOption::plain(key, value)]), Err)
        }
        // A single word or number is no address and no path.
        (_, ForNodes::Unvetted) if is_misspelt(&name) => match plain(value)? {
            value if text(&value).chars().all(|c| c.is_ascii_alphanumeric()) && text(&value).len() <= 12 => {
                Ok(vec![ConfigOption::plain(key, value)])
            }
            _ => Err(UNKNOWN),
        },
        (_, ForNodes::Replace(reason)) => {
            config.note(Replaced, format!("{stanza}{key}"), reason);
            Ok(vec![ConfigOption { name: key.clone(), value: ConfigValue::OfNode }])
        }
        (_, ForNodes::LeaveOut(reason)) => Err(reason),
        (_, ForNodes::LookInside | ForNodes::Unvetted) => Err(UNKNOWN),
    }
}

/// Whether the name differs from a harmless option by a slip of the pen.
fn is_misspelt(name: &str) -> bool {
    let mut harmless = options::table().filter(|known| known.for_nodes == ForNodes::Keep);
    harmless.any(|known| known.name.len() > 7 && strsim::osa_distance(known.name, name) <= 2)
}

/// Whether the text can only be a name. Anything else may be a secret in the wrong place, or disturb a
/// terminal.
fn is_name(text: &str) -> bool {
    const CHARS_MAX: usize = 64;
    let is_part = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-');
    text.starts_with(|c: char| c.is_ascii_alphabetic())
        && text.len() <= CHARS_MAX
        && text.chars().all(is_part)
        && vaultquake_input::kind_of(text).is_none()
}

pub fn shown(name: &str) -> &str {
    if is_name(name) { name } else { "(unreadable name)" }
}

fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

fn plain(value: &Hcl) -> Result<Value, &'static str> {
    match value {
        Hcl::Scalar(Value::String(text)) => direct(text).map(Value::from),
        Hcl::Scalar(Value::Null) => Err("the value is null"),
        Hcl::Scalar(value) => Ok(value.clone()),
        Hcl::List(values) => values.iter().map(plain).collect(),
        Hcl::Block(_) => Err(UNKNOWN),
    }
}

fn direct(text: &str) -> Result<&str, &'static str> {
    let lower = text.to_lowercase();
    if INDIRECT.iter().any(|sign| lower.contains(sign)) {
        Err("the value is a template, or stands in a file or variable of your server")
    } else {
        Ok(text)
    }
}

/// The headers of responses by status, which have any names.
fn headers(name: &str, value: &Hcl) -> Result<ConfigOption, &'static str> {
    if !value.is_block() {
        return Ok(ConfigOption::plain(direct(name)?, stand_in(plain(value)?)));
    }
    let options = value.attributes().into_iter().map(|(name, value)| headers(name, value));
    Ok(ConfigOption::block(direct(name)?, Vec::new(), options.collect::<Result<_, _>>()?))
}

/// The value of a header may be a secret, and `run.json` stores it. Its type stays, because a server refuses
/// a wrong one.
fn stand_in(value: Value) -> Value {
    match value {
        Value::String(_) => STAND_IN_SECRET.into(),
        Value::Number(_) => Value::from(0),
        Value::Array(items) => items.into_iter().map(stand_in).collect(),
        other => other,
    }
}

/// Harmless values with which a run would miss something, or measure something untrue.
fn hinders_the_run(name: &str, value: &str) -> Option<&'static str> {
    match name {
        "log_format" if value.trim().eq_ignore_ascii_case("json") => {
            Some("Vaultquake searches the text form of the logs for panics")
        }
        "tls_cipher_suites" if value.contains("_RSA_") && !value.contains("_ECDSA_") => {
            Some("the nodes' certificates have ECDSA keys, for which it names no suite")
        }
        _ => None,
    }
}
