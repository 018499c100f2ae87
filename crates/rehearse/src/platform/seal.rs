//! Puts another seal into the copies of the servers' configuration. The team's own would need a route to
//! their KMS.

use regex_lite::Regex;
use serde_json::{Map, Value, json};
use std::net::SocketAddr;
use std::sync::LazyLock;

static STANZA: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?m)^[ \t]*seal\s+"?([\w-]+)"?\s*\{((?:[^{}]|\{[^{}]*\})*)\}"#).expect("it is valid")
});
static OPTION: LazyLock<Regex> = LazyLock::new(|| Regex::new(r#"(\w+) = "(.*)""#).expect("it is valid"));
static LOCAL_ADDRESS: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"127\.0\.0\.1:\d+").expect("it is valid"));

/// The host name and the port of the KMS inside a copy.
pub const KMS_HOST: &str = "vaultquake-kms";
pub const KMS_PORT: u16 = 8200;

#[derive(Clone)]
pub struct SealSubstitute {
    /// Empty for key shares.
    stanza: String,
    /// Where the KMS listens on this machine.
    pub(crate) kms: Option<SocketAddr>,
    /// A sentence for the report.
    pub(crate) description: String,
}

impl SealSubstitute {
    /// `stanza` names a KMS on the loopback address of this machine.
    pub fn with_kms(stanza: &str, description: String) -> Self {
        let kms = LOCAL_ADDRESS.find(stanza).and_then(|address| address.as_str().parse().ok());
        let stanza = LOCAL_ADDRESS.replace(stanza, format!("{KMS_HOST}:{KMS_PORT}")).trim_end().to_owned();
        Self { stanza, kms, description }
    }

    pub fn key_shares() -> Self {
        let description = "It was unsealed with key shares, because it had no route to your KMS.".to_owned();
        Self { stanza: String::new(), kms: None, description }
    }

    /// The configuration with this seal in place of its own. `None` if it has none.
    pub(crate) fn put_into(&self, text: &str) -> Option<String> {
        if let Ok(mut config) = serde_json::from_str::<Map<String, Value>>(text) {
            config.remove("seal")?;
            if let Some(found) = STANZA.captures(&self.stanza) {
                let options =
                    OPTION.captures_iter(&found[2]).map(|option| (option[1].into(), option[2].into()));
                config.insert("seal".into(), json!({ &found[1]: options.collect::<Map<_, _>>() }));
            }
            return Some(Value::Object(config).to_string());
        }
        let first = STANZA.find(text)?;
        let rest = STANZA.replace_all(&text[first.end()..], "");
        Some(format!("{}{}{rest}", &text[..first.start()], self.stanza))
    }

    /// The same for every string in a document. Returns whether one had a seal.
    pub(crate) fn put_into_strings(&self, document: &mut Value) -> bool {
        match document {
            Value::String(text) => self.put_into(text).map(|changed| *text = changed).is_some(),
            Value::Array(items) => {
                items.iter_mut().fold(false, |any, item| self.put_into_strings(item) | any)
            }
            Value::Object(map) => map.values_mut().fold(false, |any, item| self.put_into_strings(item) | any),
            _ => false,
        }
    }
}

/// Whether a server would prefer this variable to the options of its `seal` stanza.
pub fn is_of_seal(variable: &str) -> bool {
    variable.contains("_SEAL_") || variable.ends_with("_NAMESPACE") && !variable.contains("K8S")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn substitute() -> SealSubstitute {
        SealSubstitute::with_kms(
            "seal \"transit\" {\n  address = \"http://127.0.0.1:4711\"\n}\n",
            String::new(),
        )
    }

    #[test]
    fn every_seal_gives_way_to_one_and_a_comment_is_none() {
        let config = "ui = true\n  seal \"awskms\" {\n key = \"${KEY}\"\n}\nseal \"gcpckms\" { disabled = true }\nx = 1";
        let expected =
            "ui = true\nseal \"transit\" {\n  address = \"http://vaultquake-kms:8200\"\n}\n\nx = 1";
        assert_eq!(substitute().put_into(config).unwrap(), expected);
        assert_eq!(substitute().kms.unwrap().port(), 4711);
        assert_eq!(substitute().put_into("# seal \"awskms\" {}\nui = true"), None);
    }

    #[test]
    fn a_configuration_in_json_gets_it_too() {
        let config = r#"{"seal": [{"awskms": {}}], "ui": true}"#;
        let changed: Value = serde_json::from_str(&substitute().put_into(config).unwrap()).unwrap();
        assert_eq!(
            changed,
            json!({ "seal": { "transit": { "address": "http://vaultquake-kms:8200" } }, "ui": true })
        );
        assert_eq!(SealSubstitute::key_shares().put_into(config).unwrap(), r#"{"ui":true}"#);
    }
}
