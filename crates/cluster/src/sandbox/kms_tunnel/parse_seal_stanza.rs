//! Reads the operator's `seal` stanza. The environment fills in what it leaves out, and never overrides it: on an operator's
//! machine, `VAULT_ADDR` and `VAULT_TOKEN` are usually those of another server.

use super::aws_sigv4::AwsCredentials;
use super::kms_connection::{Remote, TlsOptions};
use super::kms_requests::{Api, Kms, Transit};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;
use vaultquake_model::input::{Hcl, InputError, read_bytes, read_text};

/// The seal of the operator's cluster. Has no `Debug`, because it holds credentials.
pub struct OperatorSeal(pub(super) KeySource);

pub(super) enum KeySource {
    Kms(Box<Kms>),
    Static(Vec<StaticKey>),
}

#[derive(Clone, serde::Serialize, serde::Deserialize)]
pub(super) struct StaticKey {
    /// `current` or `previous`.
    pub role: String,
    pub id: String,
    pub key: Vec<u8>,
}

type Environment<'e> = &'e dyn Fn(&str) -> Option<String>;

impl OperatorSeal {
    /// The types of seals with which a copy can be opened.
    pub const SUPPORTED: [&str; 3] = ["transit", "awskms", "static"];

    /// Reads the stanza of type `kind` from a file, which may be a server's whole configuration.
    ///
    /// # Errors
    /// There is no such stanza, or it lacks something. The message quotes no secret.
    pub fn read(path: &Path, kind: &str) -> Result<Self, InputError> {
        let config =
            Hcl::parse(&read_text(path)?).map_err(|error| InputError::at(path, error.line, error.why))?;
        Self::of(&config, kind, &|name| std::env::var(name).ok()).map_err(|why| InputError::new(path, why))
    }

    pub(super) fn of(config: &Hcl, kind: &str, environment: Environment) -> Result<Self, String> {
        let stanza = find(config, kind, environment)?;
        Ok(Self(match kind {
            "transit" => KeySource::Kms(Box::new(transit(&stanza)?)),
            "awskms" => KeySource::Kms(Box::new(aws(&stanza)?)),
            "static" => KeySource::Static(static_keys(&stanza)?),
            _ => return Err(format!("the seal `{kind}` is not supported")),
        }))
    }

    /// The address of its KMS. A static seal has none.
    pub fn address(&self) -> Option<&str> {
        match &self.0 {
            KeySource::Kms(kms) => Some(&kms.remote.address),
            KeySource::Static(_) => None,
        }
    }

    /// Whether a text, such as the value of an environment variable, contains credentials of this seal.
    pub fn is_secret(&self, text: &str) -> bool {
        match &self.0 {
            KeySource::Kms(kms) => kms.secrets().iter().any(|secret| text.contains(secret)),
            KeySource::Static(keys) => keys.iter().any(|key| key.key == text.as_bytes()),
        }
    }
}

struct Stanza<'e> {
    options: BTreeMap<String, String>,
    environment: Environment<'e>,
}

fn find<'e>(config: &Hcl, kind: &str, environment: Environment<'e>) -> Result<Stanza<'e>, String> {
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let option = |(name, value): (&str, &Hcl)| Some((name.to_lowercase(), text(value.scalars().first()?)));
    let stanzas = config.all("seal").into_iter().flat_map(Hcl::attributes).map(|(kind, block)| {
        let options = block.attributes().into_iter().filter_map(option).collect();
        (kind, Stanza { options, environment })
    });
    let (disabled, mut enabled): (Vec<_>, Vec<_>) =
        stanzas.partition(|(_, stanza)| stanza.is_set("disabled", &[]));
    match enabled.iter().map(|(kind, _)| *kind).collect::<Vec<_>>()[..] {
        [only] if only.eq_ignore_ascii_case(kind) => Ok(enabled.remove(0).1),
        [] if disabled.is_empty() => Err(format!(
            "it has no `seal` stanza; copy the stanza `seal \"{kind}\"` from your servers' configuration"
        )),
        [] => Err(format!("every `seal` stanza in it is disabled, and the snapshot needs the seal `{kind}`")),
        [other] => Err(format!(
            "its seal is `{other}`, and that of the snapshot is `{kind}`; pass the stanza that the cluster had when the \
             snapshot was taken"
        )),
        _ => Err(format!(
            "it has several seals that are not disabled; keep only the snapshot's, of type `{kind}`"
        )),
    }
}

impl Stanza<'_> {
    /// The value of an option or else of the first variable, and which of them it is.
    fn with_origin(&self, option: &str, variables: &[&str]) -> Option<(String, String)> {
        let written = self.options.get(option).map(|value| (value.clone(), format!("`{option}`")));
        let set = variables.iter().filter_map(|name| Some(((self.environment)(name)?, (*name).to_owned())));
        written.into_iter().chain(set).find(|(value, _)| !value.is_empty())
    }

    fn get(&self, option: &str, variables: &[&str]) -> Option<String> {
        self.with_origin(option, variables).map(|(value, _)| value)
    }

    fn is_set(&self, option: &str, variables: &[&str]) -> bool {
        self.get(option, variables).is_some_and(|value| matches!(&*value.to_lowercase(), "true" | "t" | "1"))
    }

    /// Follows `env://NAME` and `file://PATH`, as servers do.
    fn bytes(&self, option: &str, variables: &[&str]) -> Result<Option<Vec<u8>>, String> {
        let Some(value) = self.get(option, variables) else { return Ok(None) };
        if let Some(name) = value.strip_prefix("env://") {
            let unset = || format!("`{option}` names the environment variable {name}, which is not set");
            return (self.environment)(name).map(|value| Some(value.into_bytes())).ok_or_else(unset);
        }
        match value.strip_prefix("file://") {
            Some(path) => {
                read_bytes(Path::new(path)).map(Some).map_err(|error| format!("`{option}`: {error}"))
            }
            None => Ok(Some(value.into_bytes())),
        }
    }

    fn text(&self, option: &str, variables: &[&str]) -> Result<Option<String>, String> {
        let text =
            self.bytes(option, variables)?.map(|bytes| String::from_utf8_lossy(&bytes).trim().to_owned());
        match text {
            Some(text) if !text.bytes().all(|byte| byte.is_ascii_graphic()) => {
                Err(format!("`{option}` contains a space or a character that is not ASCII"))
            }
            text => Ok(text.filter(|text| !text.is_empty())),
        }
    }

    fn required(&self, option: &str, variables: &[&str]) -> Result<String, String> {
        self.text(option, variables)?.ok_or_else(|| missing(option, variables))
    }

    /// A name that becomes part of a path or of a node's configuration.
    fn name(&self, option: &str, variables: &[&str]) -> Result<String, String> {
        let name = self.required(option, variables)?.trim_matches('/').to_owned();
        let is_plain = |part: &str| {
            !matches!(part, "" | "." | "..")
                && part.chars().all(|c| c.is_ascii_alphanumeric() || "-_.:@+~".contains(c))
        };
        match name.split('/').all(is_plain) {
            true => Ok(name),
            false => {
                Err(format!("`{option}` may only have letters, digits and `-_.:@+~` between its slashes"))
            }
        }
    }
}

fn missing(option: &str, variables: &[&str]) -> String {
    format!("its seal has no `{option}`; add it, or set {}", variables.join(" or "))
}

fn transit(stanza: &Stanza) -> Result<Kms, String> {
    const TOKEN: [&str; 3] = ["VAULT_TRANSIT_SEAL_TOKEN", "BAO_TOKEN", "VAULT_TOKEN"];
    // A stanza that names whom to trust is not weakened by variables that were set for another server.
    let names_trust = ["tls_ca_cert", "tls_ca_path"].iter().any(|option| stanza.get(option, &[]).is_some());
    let unless_named = |variables: &'static [&str]| if names_trust { &[] } else { variables };
    let tls = TlsOptions {
        ca_cert: stanza.get("tls_ca_cert", unless_named(&["BAO_CACERT", "VAULT_CACERT"])),
        ca_path: stanza.get("tls_ca_path", &["BAO_CAPATH", "VAULT_CAPATH"]),
        client_cert: stanza.get("tls_client_cert", &["BAO_CLIENT_CERT", "VAULT_CLIENT_CERT"]),
        client_key: stanza.get("tls_client_key", &["BAO_CLIENT_KEY", "VAULT_CLIENT_KEY"]),
        server_name: stanza.get("tls_server_name", &["BAO_TLS_SERVER_NAME", "VAULT_TLS_SERVER_NAME"]),
        skips_verify: stanza
            .is_set("tls_skip_verify", unless_named(&["BAO_SKIP_VERIFY", "VAULT_SKIP_VERIFY"])),
    };
    let remote = Remote::new(&stanza.required("address", &["BAO_ADDR", "VAULT_ADDR"])?, &tls)?;
    let transit = Transit {
        mount: stanza.name("mount_path", &["VAULT_TRANSIT_SEAL_MOUNT_PATH"])?,
        key: stanza.name("key_name", &["VAULT_TRANSIT_SEAL_KEY_NAME"])?,
        key_id_prefix: stanza.text("key_id_prefix", &[])?,
        namespace: stanza.text("namespace", &["BAO_NAMESPACE", "VAULT_NAMESPACE"])?,
        token: stanza.required("token", &TOKEN)?,
        token_origin: stanza.with_origin("token", &TOKEN).map(|(_, origin)| origin).unwrap_or_default(),
    };
    Ok(Kms { remote, api: Api::Transit(transit) })
}

fn aws(stanza: &Stanza) -> Result<Kms, String> {
    let key = stanza.name("kms_key_id", &["VAULT_AWSKMS_SEAL_KEY_ID", "AWSKMS_WRAPPER_KEY_ID"])?;
    // A server would query the metadata service of its instance.
    let of_key = key.strip_prefix("arn:").and_then(|arn| arn.split(':').nth(2)).map(str::to_owned);
    const REGION: [&str; 2] = ["AWS_REGION", "AWS_DEFAULT_REGION"];
    let region = stanza.text("region", &[])?.or(of_key).or(stanza.text("region", &REGION)?);
    let region = region.ok_or_else(|| missing("region", &REGION))?;
    if !region.chars().all(|c| c.is_ascii_alphanumeric() || c == '-') {
        return Err("`region` is not the name of a region, such as eu-west-1".to_owned());
    }
    let address = match stanza.text("endpoint", &["AWS_KMS_ENDPOINT"])? {
        Some(endpoint) if endpoint.contains("://") => endpoint,
        Some(host) => format!("https://{host}"),
        None if region.starts_with("cn-") => format!("https://kms.{region}.amazonaws.com.cn"),
        None => format!("https://kms.{region}.amazonaws.com"),
    };
    let tls = TlsOptions { ca_cert: (stanza.environment)("AWS_CA_BUNDLE"), ..TlsOptions::default() };
    // The three belong together, so all come from the same place.
    let is_written = stanza.get("access_key", &[]).is_some();
    let part = |option, variable| {
        if is_written { stanza.text(option, &[]) } else { stanza.text(option, &[variable]) }
    };
    let (Some(access_key), Some(secret_key)) =
        (part("access_key", "AWS_ACCESS_KEY_ID")?, part("secret_key", "AWS_SECRET_ACCESS_KEY")?)
    else {
        return Err("its seal needs `access_key` and `secret_key`, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. \
                    Profiles and the role of an instance are not used; `aws configure export-credentials --format env` \
                    prints their variables"
            .to_owned());
    };
    let credentials =
        AwsCredentials { access_key, secret_key, session_token: part("session_token", "AWS_SESSION_TOKEN")? };
    Ok(Kms { remote: Remote::new(&address, &tls)?, api: Api::Aws { key, region, credentials } })
}

fn static_keys(stanza: &Stanza) -> Result<Vec<StaticKey>, String> {
    let mut keys = Vec::new();
    for role in ["current", "previous"] {
        let (option, variable) =
            (format!("{role}_key"), format!("BAO_STATIC_SEAL_{}_KEY", role.to_uppercase()));
        match stanza.bytes(&option, &[&variable])? {
            Some(key) => {
                let id = stanza.get(&format!("{option}_id"), &[&format!("{variable}_ID")]);
                let id = id.ok_or_else(|| missing(&format!("{option}_id"), &[&format!("{variable}_ID")]))?;
                keys.push(StaticKey { role: role.to_owned(), id, key });
            }
            None if keys.is_empty() => return Err(missing(&option, &[&variable])),
            None => {}
        }
    }
    Ok(keys)
}

#[cfg(test)]
mod tests {
    use super::*;

    const TRANSIT: &str = "address = \"http://127.0.0.1:1\"\nmount_path = \"a/b/\"\nkey_name = \"unseal\"\n";

    fn read(text: &str, kind: &str, variables: &[(&str, &str)]) -> Result<KeySource, String> {
        let environment = |name: &str| variables.iter().find(|set| set.0 == name).map(|set| set.1.to_owned());
        OperatorSeal::of(&Hcl::parse(text).unwrap(), kind, &environment).map(|seal| seal.0)
    }

    fn kms(text: &str, kind: &str, variables: &[(&str, &str)]) -> Kms {
        match read(text, kind, variables) {
            Ok(KeySource::Kms(kms)) => *kms,
            other => panic!("{text}: {:?}", other.err()),
        }
    }

    #[test]
    fn the_enabled_stanza_is_found_in_a_whole_configuration() {
        let hcl = format!(
            "ui = true\nseal \"awskms\" {{ disabled = \"true\" }}\nseal \"transit\" {{\n{TRANSIT}token = \"hunter2\"\n}}"
        );
        let json = r#"{ "seal": [{ "transit": { "address": "http://127.0.0.1:1/", "mount_path": "a/b",
            "key_name": "unseal", "token": "env://MINE", "disabled": false } }] }"#;
        for text in [&hcl, json] {
            let variables =
                [("MINE", "hunter2\n"), ("VAULT_TOKEN", "other"), ("VAULT_ADDR", "http://127.0.0.1:2")];
            let Kms { remote, api: Api::Transit(transit) } = kms(text, "transit", &variables) else {
                panic!()
            };
            assert_eq!(
                [remote.address, transit.mount, transit.key, transit.token],
                ["http://127.0.0.1:1", "a/b", "unseal", "hunter2"]
            );
        }
    }

    #[test]
    fn the_environment_fills_in_what_is_left_out() {
        let read =
            kms(&format!("seal \"transit\" {{\n{TRANSIT}}}"), "transit", &[("VAULT_TOKEN", "hunter2")]);
        assert_eq!(read.secrets(), ["hunter2"]);
        let variables =
            [("AWS_ACCESS_KEY_ID", "a"), ("AWS_SECRET_ACCESS_KEY", "b"), ("AWS_SESSION_TOKEN", "c")];
        let aws = |more: &str| {
            let key = "kms_key_id = \"arn:aws:kms:eu-west-1:1:key/k\"\nendpoint = \"http://127.0.0.1:1\"";
            kms(&format!("seal \"awskms\" {{\n{key}\n{more} }}"), "awskms", &variables)
        };
        assert_eq!(aws("").secrets(), ["a", "b", "c"]);
        assert!(matches!(aws("").api, Api::Aws { region, .. } if region == "eu-west-1"));
        assert_eq!(aws("access_key = \"d\"\nsecret_key = \"e\"").secrets(), ["d", "e"]);
    }

    #[test]
    fn a_static_seal_has_its_keys_at_hand() {
        let text = "seal \"static\" {\ncurrent_key_id = \"b\"\ncurrent_key = \"env://KEY\"\n\
                    previous_key_id = \"a\"\nprevious_key = \"old\"\n}";
        let Ok(KeySource::Static(keys)) = read(text, "static", &[("KEY", "new")]) else { panic!() };
        let keys: Vec<_> = keys.iter().map(|key| (&*key.role, &*key.id, &*key.key)).collect();
        assert_eq!(keys, [("current", "b", &b"new"[..]), ("previous", "a", b"old")]);
    }

    #[test]
    fn an_error_says_what_is_wrong_and_quotes_no_secret() {
        let transit = |more: &str| format!("seal \"transit\" {{\n{TRANSIT}token = \"hunter2\"\n{more}\n}}\n");
        let aws = |more: &str| format!("seal \"awskms\" {{\nkms_key_id = \"k\"\n{more}\n}}");
        for (text, kind, expected) in [
            ("ui = true".to_owned(), "transit", "no `seal` stanza"),
            (transit("disabled = true"), "transit", "is disabled"),
            (transit(""), "awskms", "its seal is `transit`, and that of the snapshot is `awskms`"),
            (transit("") + &aws(""), "transit", "several seals"),
            (transit("token = \"\""), "transit", "no `token`; add it, or set"),
            (transit("token = \"env://NONE\""), "transit", "NONE, which is not set"),
            (transit("token = \"hunter2 x\""), "transit", "`token` contains a space"),
            (transit("key_name = \"../../sys\""), "transit", "`key_name` may only have"),
            (transit("address = \"http://me:hunter2@127.0.0.1:1\""), "transit", "address of its KMS"),
            (
                transit("address = \"https://127.0.0.1:1\"\ntls_ca_cert = \"/none\""),
                "transit",
                "no such file",
            ),
            (aws(""), "awskms", "no `region`"),
            (aws("region = \"a.b/\""), "awskms", "not the name of a region"),
            (aws("region = \"a\"\nsecret_key = \"hunter2\""), "awskms", "export-credentials"),
            ("seal \"static\" { current_key = \"hunter2\" }".to_owned(), "static", "no `current_key_id`"),
        ] {
            let why = read(&text, kind, &[]).err().unwrap_or_else(|| panic!("{text}"));
            assert!(why.contains(expected) && !why.contains("hunter2"), "{text}: {why}");
        }
    }
}
