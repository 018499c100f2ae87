//! Reads the operator's `seal` stanza, and the variables that servers read with it.
//!
//! The environment is that of the operator's machine, not that of a server. So the variables of a seal count
//! as they do on a server, and those of clients, such as `VAULT_ADDR`, only fill in: they are usually set for
//! another server. What could send credentials to the wrong server is refused, and options that the relay
//! does not use are named.

use super::aws_sigv4::AwsCredentials;
use super::kms_connection::{Remote, TlsOptions};
use super::kms_requests::{Api, Kms, Transit};
use std::path::Path;
use vaultquake_input::{Hcl, InputError, read_bytes, read_text, typed_stanzas};
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};

/// The seal of the operator's cluster. Has no `Debug`, because it holds credentials.
pub struct OperatorSeal(pub(super) KeySource, Vec<String>);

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
        Self::from_config(&config, kind, &|name| std::env::var(name).ok())
            .map_err(|reason| InputError::new(path, reason))
    }

    pub(super) fn from_config(config: &Hcl, kind: &str, environment: Environment) -> Result<Self> {
        let stanza = find(config, kind, environment)?;
        let source = match kind {
            "transit" => KeySource::Kms(Box::new(transit(&stanza)?)),
            "awskms" => KeySource::Kms(Box::new(aws(&stanza)?)),
            "static" => KeySource::Static(static_keys(&stanza)?),
            _ => bail!("the seal `{kind}` is not supported"),
        };
        Ok(Self(source, stanza.unused(kind)))
    }

    /// The options and variables that servers may follow, and the relay does not.
    pub fn unused(&self) -> &[String] {
        &self.1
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

/// An option of the stanza, and the variables that can stand for it.
#[derive(Clone, Copy)]
struct Source<'s> {
    option: &'s str,
    /// Variables of the seal that every server prefers to the option.
    overrides: &'s [&'s str],
    /// Variables of the seal that some servers prefer to the option, and others ignore.
    rivals: &'s [&'s str],
    /// Variables of clients. The first that is set counts, if nothing else is.
    defaults: &'s [&'s str],
}

const fn written(option: &str) -> Source<'_> {
    Source { option, overrides: &[], rivals: &[], defaults: &[] }
}

const fn or_else<'s>(option: &'s str, defaults: &'s [&'s str]) -> Source<'s> {
    Source { defaults, ..written(option) }
}

const fn overridden<'s>(option: &'s str, overrides: &'s [&'s str]) -> Source<'s> {
    Source { overrides, ..written(option) }
}

// OpenBao prefers these variables to the stanza, and Vault ignores them.
const ADDRESS: Source =
    Source { rivals: &["TRANSIT_WRAPPER_ADDR", "VAULT_TRANSIT_SEAL_ADDR"], ..written("address") };
const TOKEN: Source =
    Source { rivals: &["TRANSIT_WRAPPER_TOKEN", "VAULT_TRANSIT_SEAL_TOKEN"], ..written("token") };

const EXPORT: &str = "`aws configure export-credentials --format env` prints their variables";

struct Stanza<'e> {
    options: &'e Hcl,
    environment: Environment<'e>,
}

fn find<'e>(config: &'e Hcl, kind: &str, environment: Environment<'e>) -> Result<Stanza<'e>> {
    let stanzas = typed_stanzas(&config.entries(), "seal")?;
    let enabled: Vec<_> = stanzas.iter().filter(|(_, body)| !body.is_on("disabled")).collect();
    match enabled[..] {
        [(only, options)] if only.eq_ignore_ascii_case(kind) => Ok(Stanza { options, environment }),
        [] if stanzas.is_empty() => bail!(
            "it has no `seal` stanza; copy the stanza `seal \"{kind}\"` from your servers' configuration"
        ),
        [] => bail!("every `seal` stanza in it is disabled, and the snapshot needs the seal `{kind}`"),
        [(other, _)] => bail!(
            "its seal is `{other}`, and that of the snapshot is `{kind}`; pass the stanza that the cluster \
             had when the snapshot was taken"
        ),
        _ => bail!("it has several seals that are not disabled; keep only the snapshot's, of type `{kind}`"),
    }
}

impl Stanza<'_> {
    fn unused(&self, kind: &str) -> Vec<String> {
        let (options, variables) = match kind {
            "awskms" => (
                "role_arn web_identity_token_file shared_creds_filename shared_creds_profile",
                "AWS_ROLE_ARN AWS_WEB_IDENTITY_TOKEN_FILE AWS_USE_FIPS_ENDPOINT AWS_USE_DUALSTACK_ENDPOINT",
            ),
            "transit" => ("tls_client_cert_bytes tls_client_key_bytes", ""),
            _ => return Vec::new(),
        };
        let options = options.split(' ').filter(|option| self.options.get(option).is_some());
        let variables = self.variables(&variables.split_whitespace().collect::<Vec<_>>()).into_iter();
        options.map(|option| format!("`{option}`")).chain(variables.map(|(_, name)| name)).collect()
    }

    /// The values of those that are set, each with its name.
    fn variables(&self, names: &[&str]) -> Vec<(String, String)> {
        let set = names.iter().filter_map(|name| Some(((self.environment)(name)?, (*name).to_owned())));
        set.filter(|(value, _)| !value.is_empty()).collect()
    }

    /// The value, and the option or the variable that has it.
    fn with_origin(&self, source: &Source) -> Result<Option<(String, String)>> {
        let mut found = self.variables(source.overrides);
        if found.is_empty() {
            let written = self.options.get(source.option).and_then(Hcl::text);
            found.extend(written.map(|value| (value, format!("`{}`", source.option))));
        }
        found.extend(self.variables(source.rivals));
        let Some((first, others)) = found.split_first() else {
            return Ok(self.variables(source.defaults).into_iter().next());
        };
        let is_same = |(value, name): &&(String, String)| {
            value.trim_end_matches('/') == first.0.trim_end_matches('/') || first.0 == format!("env://{name}")
        };
        match others.iter().find(|other| !is_same(other)) {
            Some((_, other)) => bail!(
                "{} and {other} differ, and it depends on the server which of them counts; keep only the \
                 one that your servers use",
                first.1
            ),
            None => Ok(Some(first.clone())),
        }
    }

    fn get(&self, source: &Source) -> Result<Option<String>> {
        Ok(self.with_origin(source)?.map(|(value, _)| value))
    }

    fn is_set(&self, source: &Source) -> bool {
        self.get(source).is_ok_and(|value| Hcl::Scalar(value.into()).flag() == Some(true))
    }

    /// Follows `env://NAME` and `file://PATH`, as servers do.
    fn bytes(&self, source: &Source) -> Result<Option<Vec<u8>>> {
        let (Some(value), option) = (self.get(source)?, source.option) else { return Ok(None) };
        if let Some(name) = value.strip_prefix("env://") {
            let unset = || format!("`{option}` names the environment variable {name}, which is not set");
            return Ok(Some((self.environment)(name).ok_or_else(unset)?.into_bytes()));
        }
        match value.strip_prefix("file://") {
            Some(path) => {
                read_bytes(Path::new(path)).map(Some).explain(|error| format!("`{option}`: {error}"))
            }
            None => Ok(Some(value.into_bytes())),
        }
    }

    fn text(&self, source: &Source) -> Result<Option<String>> {
        match self.bytes(source)?.map(|bytes| String::from_utf8_lossy(&bytes).trim().to_owned()) {
            Some(text) if !text.bytes().all(|byte| byte.is_ascii_graphic()) => {
                bail!("`{}` contains a space or a character that is not ASCII", source.option)
            }
            text => Ok(text.filter(|text| !text.is_empty())),
        }
    }

    fn required(&self, source: &Source) -> Result<String> {
        self.text(source)?.ok_or_else(|| missing(source).into())
    }

    /// A name that becomes part of a path or of a node's configuration.
    fn name(&self, source: &Source) -> Result<String> {
        let name = self.required(source)?.trim_matches('/').to_owned();
        let is_plain = |part: &str| {
            !matches!(part, "" | "." | "..")
                && part.chars().all(|c| c.is_ascii_alphanumeric() || "-_.:@+~".contains(c))
        };
        if name.split('/').all(is_plain) {
            Ok(name)
        } else {
            bail!("`{}` may only have letters, digits and `-_.:@+~` between its slashes", source.option)
        }
    }
}

fn missing(source: &Source) -> String {
    let variables = [source.overrides, source.rivals, source.defaults].concat();
    format!("its seal has no `{}`; add it, or set {}", source.option, variables.join(" or "))
}

/// The address of the KMS, and where its token is. A client's token goes only to that client's server, and
/// the seal's own token only to the seal's own address.
fn address_and_token(stanza: &Stanza) -> Result<(String, Source<'static>)> {
    let is_exported = |source: &Source| !stanza.variables(source.rivals).is_empty();
    if is_exported(&ADDRESS) && is_exported(&TOKEN) {
        let address = stanza.required(&overridden("address", ADDRESS.rivals))?;
        return Ok((address, overridden("token", TOKEN.rivals)));
    }
    let token = or_else("token", TOKEN.rivals);
    if stanza.get(&token)?.is_some() {
        let reason = |reason| {
            format!("{reason}. BAO_ADDR and VAULT_ADDR are not used: here they may name another server")
        };
        return Ok((stanza.text(&ADDRESS)?.ok_or_else(|| reason(missing(&ADDRESS)))?, token));
    }
    let token = or_else("token", &["BAO_TOKEN", "VAULT_TOKEN"]);
    let (_, variable) = stanza.with_origin(&token)?.ok_or_else(|| missing(&TOKEN))?;
    let defaults =
        if variable == "BAO_TOKEN" { ["BAO_ADDR", "VAULT_ADDR"] } else { ["VAULT_ADDR", "BAO_ADDR"] };
    let address = stanza.required(&Source { defaults: &defaults, ..ADDRESS })?;
    let origin = |address: &str| reqwest::Url::parse(address).ok().map(|url| url.origin());
    match stanza.variables(&defaults).first() {
        Some((server, name)) if origin(server) != origin(&address) => bail!(
            "{variable} is not sent to the KMS, because {name} names another server; put the token of the \
             seal into VAULT_TRANSIT_SEAL_TOKEN"
        ),
        _ => Ok((address, token)),
    }
}

fn transit(stanza: &Stanza) -> Result<Kms> {
    // A stanza that names whom to trust is not weakened by variables that were set for another server.
    let names_trust = stanza.get(&written("tls_ca_cert"))?.or(stanza.get(&written("tls_ca_path"))?).is_some();
    let unless_named = |variables: &'static [&str]| if names_trust { &[] } else { variables };
    let pem = or_else("tls_ca_cert_bytes", unless_named(&["BAO_CACERT_BYTES", "VAULT_CACERT_BYTES"]));
    if let (Some((_, name)), false) = (stanza.with_origin(&pem)?, names_trust) {
        bail!("{name} is not supported; write its value into a file, and name that with `tls_ca_cert`");
    }
    let tls = TlsOptions {
        ca_cert: stanza.get(&or_else("tls_ca_cert", unless_named(&["BAO_CACERT", "VAULT_CACERT"])))?,
        ca_path: stanza.get(&or_else("tls_ca_path", &["BAO_CAPATH", "VAULT_CAPATH"]))?,
        client_cert: stanza.get(&or_else("tls_client_cert", &["BAO_CLIENT_CERT", "VAULT_CLIENT_CERT"]))?,
        client_key: stanza.get(&or_else("tls_client_key", &["BAO_CLIENT_KEY", "VAULT_CLIENT_KEY"]))?,
        server_name: stanza
            .get(&or_else("tls_server_name", &["BAO_TLS_SERVER_NAME", "VAULT_TLS_SERVER_NAME"]))?,
        skips_verify: stanza
            .is_set(&or_else("tls_skip_verify", unless_named(&["BAO_SKIP_VERIFY", "VAULT_SKIP_VERIFY"]))),
    };
    let (address, token) = address_and_token(stanza)?;
    let remote = Remote::new(&address, &tls)?;
    let transit = Transit {
        mount: stanza.name(&overridden(
            "mount_path",
            &["VAULT_TRANSIT_SEAL_MOUNT_PATH", "TRANSIT_WRAPPER_MOUNT_PATH"],
        ))?,
        key: stanza
            .name(&overridden("key_name", &["VAULT_TRANSIT_SEAL_KEY_NAME", "TRANSIT_WRAPPER_KEY_NAME"]))?,
        key_id_prefix: stanza.text(&written("key_id_prefix"))?,
        namespace: stanza.text(&or_else("namespace", &["BAO_NAMESPACE", "VAULT_NAMESPACE"]))?,
        token: stanza.required(&token)?,
        token_origin: stanza.with_origin(&token)?.map(|(_, origin)| origin).unwrap_or_default(),
    };
    Ok(Kms { remote, api: Api::Transit(transit) })
}

fn aws_address(stanza: &Stanza, region: &str) -> Result<String> {
    let endpoint = Source { rivals: &["AWSKMS_ENDPOINT"], ..overridden("endpoint", &["AWS_KMS_ENDPOINT"]) };
    let of_sdk = stanza.variables(&["AWS_ENDPOINT_URL_KMS", "AWS_ENDPOINT_URL"]).into_iter().next();
    match (stanza.text(&endpoint)?, of_sdk) {
        (Some(endpoint), _) if endpoint.contains("://") => Ok(endpoint),
        (Some(host), _) => Ok(format!("https://{host}")),
        (None, Some((_, name))) => bail!(
            "{name} is set, and it depends on the server whether it counts; name the address of the KMS \
             with `endpoint` or AWS_KMS_ENDPOINT"
        ),
        (None, None) if region.starts_with("cn-") => Ok(format!("https://kms.{region}.amazonaws.com.cn")),
        (None, None) => Ok(format!("https://kms.{region}.amazonaws.com")),
    }
}

fn aws(stanza: &Stanza) -> Result<Kms> {
    const REGION: Source = or_else("region", &["AWS_REGION", "AWS_DEFAULT_REGION"]);
    let key =
        stanza.name(&overridden("kms_key_id", &["VAULT_AWSKMS_SEAL_KEY_ID", "AWSKMS_WRAPPER_KEY_ID"]))?;
    // A server would query the metadata service of its instance.
    let of_key = key.strip_prefix("arn:").and_then(|arn| arn.split(':').nth(2)).map(str::to_owned);
    let region = stanza.text(&written("region"))?.or(of_key).or(stanza.text(&REGION)?);
    let region = region.ok_or_else(|| missing(&REGION))?;
    if !region.chars().all(|c| c.is_ascii_alphanumeric() || c == '-') {
        return Err("`region` is not the name of a region, such as eu-west-1".into());
    }
    let address = aws_address(stanza, &region)?;
    let tls = TlsOptions { ca_cert: (stanza.environment)("AWS_CA_BUNDLE"), ..TlsOptions::default() };
    // The three belong together, so all come from the same place.
    let is_written = stanza.get(&written("access_key"))?.is_some();
    let part = |option: &str, variable: &str| {
        if is_written { stanza.text(&written(option)) } else { stanza.text(&or_else(option, &[variable])) }
    };
    let (Some(access_key), Some(secret_key)) =
        (part("access_key", "AWS_ACCESS_KEY_ID")?, part("secret_key", "AWS_SECRET_ACCESS_KEY")?)
    else {
        bail!(
            "its seal needs `access_key` and `secret_key`, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. \
             Profiles and the role of an instance are not used; {EXPORT}"
        );
    };
    let credentials =
        AwsCredentials { access_key, secret_key, session_token: part("session_token", "AWS_SESSION_TOKEN")? };
    Ok(Kms { remote: Remote::new(&address, &tls)?, api: Api::Aws { key, region, credentials } })
}

fn static_keys(stanza: &Stanza) -> Result<Vec<StaticKey>> {
    const KEYS: [(&str, Source, Source); 2] = [
        (
            "current",
            overridden("current_key", &["BAO_STATIC_SEAL_CURRENT_KEY"]),
            overridden("current_key_id", &["BAO_STATIC_SEAL_CURRENT_KEY_ID"]),
        ),
        (
            "previous",
            overridden("previous_key", &["BAO_STATIC_SEAL_PREVIOUS_KEY"]),
            overridden("previous_key_id", &["BAO_STATIC_SEAL_PREVIOUS_KEY_ID"]),
        ),
    ];
    let mut keys = Vec::new();
    for (role, source, id) in &KEYS {
        match stanza.bytes(source)? {
            Some(key) => {
                let id = stanza.get(id)?.ok_or_else(|| missing(id))?;
                keys.push(StaticKey { role: (*role).to_owned(), id, key });
            }
            None if keys.is_empty() => return Err(missing(source).into()),
            None => {}
        }
    }
    Ok(keys)
}

#[cfg(test)]
mod tests {
    use super::*;

    const TRANSIT: &str = "address = \"http://127.0.0.1:1\"\nmount_path = \"a/b/\"\nkey_name = \"unseal\"\n";

    fn read(text: &str, kind: &str, variables: &[(&str, &str)]) -> Result<KeySource> {
        let environment = |name: &str| variables.iter().find(|set| set.0 == name).map(|set| set.1.to_owned());
        OperatorSeal::from_config(&Hcl::parse(text).unwrap(), kind, &environment).map(|seal| seal.0)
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
            "ui = true\nseal \"awskms\" {{ disabled = \"true\" }}\nseal \"transit\" {{\n{TRANSIT}token = \
             \"hunter2\"\n}}"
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
    fn a_token_goes_only_to_the_server_that_it_is_for() {
        const KMS: &str = "http://127.0.0.1:1";
        const OTHER: &str = "http://127.0.0.1:2";
        let address = &*format!("address = \"{KMS}\"");
        let token = "token = \"hunter2\"";
        let both = &*format!("{address}\n{token}");
        let client = [("VAULT_ADDR", OTHER), ("VAULT_TOKEN", "admin")];
        let beside_client = |more: &[(&'static str, &'static str)]| [&client[..], more].concat();
        let seal_token = "VAULT_TRANSIT_SEAL_TOKEN";
        let seal_address = "VAULT_TRANSIT_SEAL_ADDR";
        for (options, variables, refusal) in [
            ("", beside_client(&[(seal_address, KMS), (seal_token, "hunter2")]), None),
            ("", beside_client(&[("TRANSIT_WRAPPER_ADDR", KMS), ("TRANSIT_WRAPPER_TOKEN", "hunter2")]), None),
            (both, beside_client(&[(seal_address, "http://127.0.0.1:1/")]), None),
            (both, beside_client(&[(seal_token, "another")]), None),
            ("address = \"http://127.0.0.1:2\"", vec![(seal_address, KMS), (seal_token, "hunter2")], None),
            ("", vec![("VAULT_ADDR", KMS), ("VAULT_TOKEN", "hunter2"), ("BAO_ADDR", OTHER)], None),
            (address, vec![("VAULT_ADDR", KMS), ("VAULT_TOKEN", "hunter2")], None),
            ("", beside_client(&[(seal_token, "hunter2")]), Some("no `address`")),
            (token, beside_client(&[]), Some("no `address`")),
            (address, beside_client(&[]), Some("VAULT_TOKEN is not sent to the KMS")),
            (both, vec![(seal_address, OTHER)], Some("`address` and VAULT_TRANSIT_SEAL_ADDR differ")),
            (token, vec![(seal_address, KMS), ("TRANSIT_WRAPPER_ADDR", OTHER)], Some("differ")),
            (both, vec![("VAULT_CACERT_BYTES", "a")], Some("VAULT_CACERT_BYTES is not supported")),
        ] {
            let text = format!("seal \"transit\" {{\nmount_path = \"t\"\nkey_name = \"k\"\n{options}\n}}");
            match refusal {
                Some(expected) => {
                    let reason = read(&text, "transit", &variables).err().unwrap().to_string();
                    assert!(
                        reason.contains(expected) && !reason.contains("hunter2"),
                        "{variables:?}: {reason}"
                    );
                }
                None => {
                    let kms = kms(&text, "transit", &variables);
                    assert_eq!(
                        (&*kms.remote.address, kms.secrets()),
                        (KMS, vec!["hunter2"]),
                        "{variables:?}"
                    );
                }
            }
        }
    }

    #[test]
    fn the_variables_of_a_seal_count_as_on_a_server() {
        let text = format!("seal \"transit\" {{\n{TRANSIT}token = \"a\" }}");
        let variables = [("TRANSIT_WRAPPER_KEY_NAME", "k"), ("VAULT_TRANSIT_SEAL_MOUNT_PATH", "m")];
        let Api::Transit(transit) = kms(&text, "transit", &variables).api else { panic!() };
        assert_eq!([transit.mount, transit.key], ["m", "k"]);

        let address = |option: &str, variable| {
            let keys = "kms_key_id = \"k\", region = \"a\", access_key = \"a\", secret_key = \"b\"";
            let text = format!("seal \"awskms\" {{ {keys}, {option} }}");
            match read(&text, "awskms", &[(variable, "http://127.0.0.1:2")]) {
                Ok(KeySource::Kms(kms)) => kms.remote.address,
                other => other.err().unwrap().to_string(),
            }
        };
        let endpoint = "endpoint = \"http://127.0.0.1:1\"";
        assert_eq!(address("", "AWSKMS_ENDPOINT"), "http://127.0.0.1:2");
        assert_eq!(address(endpoint, "AWS_KMS_ENDPOINT"), "http://127.0.0.1:2");
        assert_eq!(address(endpoint, "AWS_ENDPOINT_URL"), "http://127.0.0.1:1");
        assert!(address(endpoint, "AWSKMS_ENDPOINT").contains("differ"));
        assert!(address("", "AWS_ENDPOINT_URL").contains("name the address of the KMS"));
    }

    #[test]
    fn a_role_that_is_not_assumed_is_named() {
        let options = r#"kms_key_id = "k", region = "a", access_key = "a", secret_key = "b", role_arn = "r""#;
        let config = Hcl::parse(&format!("seal \"awskms\" {{ {options} }}")).unwrap();
        assert_eq!(OperatorSeal::from_config(&config, "awskms", &|_| None).unwrap().unused(), ["`role_arn`"]);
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
            (transit("tls_ca_cert_bytes = \"hunter2\""), "transit", "name that with `tls_ca_cert`"),
            (aws(""), "awskms", "no `region`"),
            (aws("region = \"a.b/\""), "awskms", "not the name of a region"),
            (aws("region = \"a\"\nsecret_key = \"hunter2\""), "awskms", "export-credentials"),
            ("seal \"static\" { current_key = \"hunter2\" }".to_owned(), "static", "no `current_key_id`"),
        ] {
            let reason = read(&text, kind, &[]).err().unwrap_or_else(|| panic!("{text}")).to_string();
            assert!(reason.contains(expected) && !reason.contains("hunter2"), "{text}: {reason}");
        }
    }
}
