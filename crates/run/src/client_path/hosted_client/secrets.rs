//! Creates the mounts, secrets and roles that a client's templates or an application use.

use super::file::ClientFile;
use crate::client_path::ClientEnvironment;
use reqwest::Method;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;
use vaultquake_client::{Client, wait_until};
use vaultquake_cluster::bootstrap::add_database_role;
use vaultquake_input::client_path::{ApplicationSecrets, parse_secrets};
use vaultquake_input::configcheck::agent::SecretRequest;
use vaultquake_model::error::Result;
use vaultquake_model::{Application, ClientSetup, FileDifference, RealTtls, RunningClient, Span, bail};

/// It is also a number, JSON and Base64.
const VALUE: &str = "1234";
const READY_WITHIN: Duration = Duration::from_secs(20);

/// Where a request leads.
pub struct Target {
    pub request: SecretRequest,
    pub mount: String,
    /// Such as `kv-v2`.
    engine: String,
    /// As a policy names it.
    pub path: String,
}

impl Target {
    /// Without a mount in the user's files, the path and the fields tell the engine.
    fn new(request: &SecretRequest, shown: &BTreeMap<String, String>) -> Self {
        let path = format!("{}/", request.path.split('?').next().unwrap_or_default());
        let known = shown.iter().find(|(mount, _)| path.starts_with(&format!("{mount}/")));
        let marks = [
            ("/data/", "kv-v2"),
            ("/metadata/", "kv-v2"),
            ("/issue/", "pki"),
            ("/sign/", "pki"),
            ("/cert/ca", "pki"),
            ("/encrypt/", "transit"),
            ("/decrypt/", "transit"),
            ("/verify/", "transit"),
            ("/creds/", "dynamic"),
        ];
        let marked = marks.into_iter().find_map(|(mark, engine)| Some((path.split_once(mark)?.0, engine)));
        let marked = marked.map(|(mount, engine)| match engine {
            "pki" if mount.contains("ssh") => (mount, "ssh"),
            "pki" if mount.contains("transit") => (mount, "transit"),
            _ => (mount, engine),
        });
        let has_versions = request.fields.iter().any(|chain| chain.split('.').next() == Some("data"));
        let plain =
            (path.split('/').next().unwrap_or_default(), if has_versions { "kv-v2" } else { "kv-v1" });
        let (mount, engine) = known.map(|(mount, engine)| (&**mount, &**engine)).or(marked).unwrap_or(plain);
        let below = &path[mount.len()..];
        // An Agent adds this part itself.
        let part = match &*request.function {
            _ if engine != "kv-v2" || below.starts_with("/data/") || below.starts_with("/metadata/") => "",
            "secrets" => "/metadata",
            _ => "/data",
        };
        let path = format!("{mount}{part}{}", below.trim_end_matches('/'));
        Self { request: request.clone(), mount: mount.into(), engine: engine.into(), path }
    }

    /// The rules of a policy that allow it.
    pub fn rules(&self) -> String {
        let path =
            if self.request.function == "secrets" { format!("{}/", self.path) } else { self.path.clone() };
        allow(&path)
    }

    /// Returns whether it is new. A KV engine stands in for those that need a database or a cloud.
    async fn enable(&self, operator: &Client) -> Result<bool> {
        let wanted = match &*self.engine {
            "pki" => json!({ "type": "pki", "config": { "max_lease_ttl": "175200h" } }),
            "transit" => json!({ "type": "transit" }),
            "kv-v2" => json!({ "type": "kv", "options": { "version": "2" } }),
            _ => json!({ "type": "kv", "options": { "version": "1" } }),
        };
        let there = &operator.get("sys/mounts").await?.body["data"][format!("{}/", self.mount)];
        if there.is_null() {
            operator.post(&format!("sys/mounts/{}", self.mount), wanted).await?;
        } else if there["type"] != wanted["type"]
            || there["options"]["version"] != wanted["options"]["version"]
        {
            bail!("it needs {} at {}/, where the run has another engine", self.engine, self.mount);
        }
        Ok(there.is_null())
    }

    /// `lifetime` has further options of its role.
    async fn create_pki(&self, operator: &Client, setup: &ClientSetup, lifetime: &Value) -> Result<()> {
        if self.enable(operator).await? {
            let root = json!({ "common_name": "stand-in", "key_type": "ec", "ttl": "175200h" });
            operator.post(&format!("{}/root/generate/internal", self.mount), root).await?;
        }
        let signing_role = self.path.rsplit_once("/sign/");
        let Some((mount, role)) = self.request.pki_role().or(signing_role) else { return Ok(()) };
        let folder = format!("{mount}/roles/");
        let mut options = match setup.pki_roles.get(&format!("{folder}{role}")) {
            Some(options) if !options.is_empty() => json!(options),
            None if setup.pki_roles.keys().any(|path| path.starts_with(&folder)) => return Ok(()),
            _ => json!({ "allow_any_name": true, "enforce_hostnames": false, "allowed_uri_sans": "*" }),
        };
        // The application chooses the key of a request that it has signed.
        options["key_type"] = if signing_role.is_some() { "any" } else { "ec" }.into();
        for (key, value) in lifetime.as_object().into_iter().flatten() {
            options[key] = value.clone();
        }
        Ok(operator.post(&format!("{folder}{role}"), options).await.map(drop)?)
    }

    /// The name of the key or the role, which follows the operation. A hash algorithm may follow the name.
    fn name(&self) -> &str {
        let mut parts = self.path[self.mount.len()..].split('/');
        parts.clone().nth(2).or(parts.next_back()).unwrap_or_default()
    }

    async fn create_ssh_role(&self, operator: &Client) -> Result<()> {
        let mount = &self.mount;
        if operator.get("sys/mounts").await?.body["data"][format!("{mount}/")].is_null() {
            operator.post(&format!("sys/mounts/{mount}"), json!({ "type": "ssh" })).await?;
            let authority = json!({ "generate_signing_key": true, "key_type": "ed25519" });
            operator.post(&format!("{mount}/config/ca"), authority).await?;
        }
        let role = json!({
            "key_type": "ca",
            "allow_user_certificates": true,
            "allow_host_certificates": true,
            "allow_user_key_ids": true,
            "allow_empty_principals": true,
            "allowed_users": "*",
            "allowed_domains": "*",
            "allowed_extensions": "*",
        });
        Ok(operator.post(&format!("{mount}/roles/{}", self.name()), role).await.map(drop)?)
    }

    async fn create_key(&self, operator: &Client) -> Result<()> {
        self.enable(operator).await?;
        let name = self.name();
        let signs = self.path.contains("/sign/") || self.path.contains("/verify/");
        let key_type = if signs { "ecdsa-p256" } else { "aes256-gcm96" };
        operator.post(&format!("{}/keys/{name}", self.mount), json!({ "type": key_type })).await?;
        Ok(())
    }

    /// Returns whether the path gives real credentials now. PostgreSQL stands in for whatever the engine
    /// manages.
    async fn create_role(&self, operator: &Client, setting: &ClientEnvironment<'_>) -> Result<bool> {
        let role = if matches!(&*self.engine, "dynamic" | "database") {
            self.path[self.mount.len()..].strip_prefix("/creds/")
        } else {
            None
        };
        let Some((database, role)) = setting.database.zip(role) else { return Ok(false) };
        if operator.get("sys/mounts").await?.body["data"][format!("{}/", self.mount)].is_null() {
            operator.post(&format!("sys/mounts/{}", self.mount), json!({ "type": "database" })).await?;
        }
        add_database_role(operator, database, &self.mount, role, lease_ttls(setting)).await?;
        Ok(true)
    }

    /// It keeps the fields that other clients use.
    async fn create_secret(&self, operator: &Client, mut fields: Value) -> Result<()> {
        if !self.request.arguments.is_empty() || self.request.path.contains('?') {
            bail!("nothing stands in for a template's request to {}", self.path);
        }
        self.enable(operator).await?;
        let entry = if self.request.function == "secrets" { "/stand-in" } else { "" };
        let path = format!("{}{entry}", self.path).replacen("/metadata/", "/data/", 1);
        let has_versions = self.engine == "kv-v2";
        let before = operator.call(Method::GET, &path, None).await?.body;
        let before = if has_versions { &before["data"]["data"] } else { &before["data"] };
        before.as_object().into_iter().flatten().for_each(|(key, value)| fields[key] = value.clone());
        let body = if has_versions { json!({ "data": fields }) } else { fields };
        let write = || async { operator.post(&path, body.clone()).await.map_err(String::from) };
        Ok(wait_until("a new mount takes a secret", READY_WITHIN, Duration::from_millis(50), write)
            .await
            .map(drop)?)
    }
}

/// The TTL and the maximum TTL.
fn lease_ttls(setting: &ClientEnvironment) -> [Option<Span>; 2] {
    [setting.scenario.lease_ttl, setting.scenario.deployment.client_path.lease_max_ttl]
}

/// An application's certificates live as long as the leases of the run. The server dates a certificate back
/// by 30 s, and that shrinks in proportion, because applications count it into the lifetime.
fn certificate_lifetime(application: &Application, setting: &ClientEnvironment) -> Value {
    const BACKDATED_S: u64 = 30;
    let [Some(ttl), max_ttl] = lease_ttls(setting) else { return Value::Null };
    let real_ttl = application.real_ttls.certificate.unwrap_or(RealTtls::ASSUMED_CERTIFICATE);
    let backdated_s = BACKDATED_S * ttl.0.as_secs() / real_ttl.0.as_secs().max(1);
    json!({
        "ttl": ttl.0.as_secs(),
        "max_ttl": max_ttl.unwrap_or(ttl).0.as_secs(),
        "not_before_duration": backdated_s.max(1),
    })
}

pub fn allow(path: &str) -> String {
    format!("path {} {{ capabilities = [\"create\", \"read\", \"update\", \"list\"] }}\n", json!(path))
}

/// Applies `lease_max_ttl` to the roles of the blueprint.
pub async fn limit_leases(setting: &ClientEnvironment<'_>) -> Result<()> {
    let scenario = setting.scenario;
    let Some((max_ttl, (mount, engine))) =
        scenario.deployment.client_path.lease_max_ttl.zip(scenario.blueprint.database())
    else {
        return Ok(());
    };
    for role in &engine.roles {
        let path = format!("{}{mount}/roles/{}", setting.prefix, role.name);
        setting.operator()?.post(&path, json!({ "max_ttl": max_ttl.0.as_secs() })).await?;
    }
    Ok(())
}

fn target_of(path: &str, mounts: &BTreeMap<String, String>) -> Target {
    let request = SecretRequest {
        function: "secret".into(),
        path: path.into(),
        arguments: Vec::new(),
        fields: Vec::new(),
    };
    Target::new(&request, mounts)
}

/// PKI, SSH and transit all have `MOUNT/sign/NAME`. Returns the mount of such a path and its engine, if the
/// file has another path there that only one of them has.
fn signing_mount(path: &str, secrets: &ApplicationSecrets) -> Option<(String, String)> {
    let (mount, _) = path.split_once("/sign/")?;
    let mut others = secrets.keys().filter_map(|other| other.strip_prefix(mount)?.strip_prefix('/'));
    let engine = others.find_map(|other| match other.split('/').next()? {
        "verify" if other.contains('/') => Some("transit"),
        "encrypt" | "decrypt" | "hmac" => Some("transit"),
        "public_key" => Some("ssh"),
        _ => None,
    })?;
    Some((mount.to_owned(), engine.to_owned()))
}

/// Creates what an application's file lists, and returns the rules of its policy.
pub async fn provide_secrets(
    application: &Application,
    setting: &ClientEnvironment<'_>,
    operator: &Client,
) -> Result<String> {
    let mut rules: String = ["sys/leases/renew*", "sys/leases/revoke", "sys/leases/revoke/*", "sys/renew/*"]
        .map(allow)
        .into_iter()
        .collect();
    // Spring Cloud Vault looks for shared settings there, and must find that there are none.
    let data = if setting.keys.keeps_versions() { "/data" } else { "" };
    rules += &allow(&format!("{}{data}/application", setting.keys.mount()));
    let engine = if setting.keys.keeps_versions() { "kv-v2" } else { "kv-v1" };
    let mounts = [(setting.keys.mount(), engine), ("transit", "transit")];
    let mut mounts = BTreeMap::from(mounts.map(|(mount, engine)| (mount.to_owned(), engine.to_owned())));
    let secrets = application
        .secrets
        .as_ref()
        .map(|file| parse_secrets(&file.text))
        .transpose()
        .map_err(|error| error.reason)?
        .unwrap_or_default();
    mounts.extend(secrets.keys().filter_map(|path| signing_mount(path, &secrets)));
    let is_created = |path: &str| secrets.get(path).is_some_and(Option::is_some);
    for path in secrets.keys().filter(|path| is_created(path) && path.contains("/sign/")) {
        if is_created(&path.replace("/sign/", "/issue/")) && target_of(path, &mounts).engine == "pki" {
            bail!(
                "the role of {path} can sign any key or issue one, but not both; remove one of its two paths"
            );
        }
    }
    for (path, fields) in secrets {
        rules += &allow(&path);
        let target = target_of(&path, &mounts);
        rules += &target.rules();
        match (fields, &*target.engine) {
            (None, _) => {}
            (_, "pki") => {
                target
                    .create_pki(
                        operator,
                        &ClientSetup::default(),
                        &certificate_lifetime(application, setting),
                    )
                    .await?
            }
            (_, "ssh") => target.create_ssh_role(operator).await?,
            (_, "transit") => target.create_key(operator).await?,
            _ if target.create_role(operator, setting).await? => {}
            (_, "dynamic") => bail!(
                "{} needs `lease_ttl` and a blueprint with a database, as the scenario `applications` has",
                target.path
            ),
            (Some(fields), _) => target.create_secret(operator, fields.into()).await?,
        }
    }
    Ok(rules)
}

pub async fn create(
    file: &mut ClientFile,
    client: &RunningClient,
    setting: &ClientEnvironment<'_>,
    operator: &Client,
) -> Result<Vec<Target>> {
    let setup = &client.setup;
    let targets: Vec<_> = file.requests().map(|request| Target::new(request, &setup.mounts)).collect();
    let names =
        file.templates.iter().flat_map(|template| template.uses.words.iter().chain(&template.uses.strings));
    let fields = fields(names.map(String::as_str));
    let shows_mounts = setup.mounts.keys().any(|path| !path.starts_with("auth/"));
    for target @ Target { mount, engine, .. } in
        targets.iter().filter(|target| !target.path.starts_with("auth/token/"))
    {
        // The users of a client without a recorder would be blamed on the server.
        let has_leases = setting.scenario.records(client)
            && target.request.fields.iter().all(|field| matches!(&**field, "username" | "password"))
            && target.create_role(operator, setting).await?;
        if engine == "pki" {
            target.create_pki(operator, setup, &Value::Null).await?;
        } else if !has_leases {
            target.create_secret(operator, fields.clone()).await?;
        }
        file.differences.push(if shows_mounts && !setup.mounts.contains_key(mount) {
            FileDifference::decisive(
                format!("{mount}/ was mounted, although your files mount only others."),
                "whether it exists",
            )
        } else if has_leases || engine == "pki" || engine.starts_with("kv") {
            FileDifference::minor("The secrets that the templates read were created.", "whether they exist")
        } else {
            FileDifference::minor(format!("Static secrets stood in for those of {mount}/."), "their leases")
        });
    }
    Ok(targets)
}

/// A secret in which each of these chains and keys has a value.
fn fields<'n>(names: impl Iterator<Item = &'n str>) -> Value {
    const DEPTH_MAX: usize = 8;
    let mut fields = json!({ "value": VALUE });
    for name in names {
        let is_chain = name.starts_with(['.', '$']);
        let chain = if is_chain { name.split('.').skip(1).collect::<Vec<_>>() } else { vec![name] };
        let chain = chain.strip_prefix(&["Data"]).unwrap_or(&chain);
        let mut field = &mut fields;
        for key in chain
            .strip_prefix(&["data"])
            .unwrap_or(chain)
            .iter()
            .take(DEPTH_MAX)
            .filter(|key| !key.is_empty())
        {
            if !field.is_object() {
                *field = json!({});
            }
            field = &mut field[*key];
        }
        if field.is_null() {
            *field = VALUE.into();
        }
    }
    fields
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mount_of_the_files_counts_before_what_the_template_expects() {
        let fields = vec!["data.key".to_owned()];
        let request =
            SecretRequest { function: "secret".into(), path: "a/b/c".into(), arguments: Vec::new(), fields };
        assert_eq!(Target::new(&request, &BTreeMap::new()).path, "a/data/b/c");
        let shown = Target::new(&request, &[("a/b".into(), "kv-v1".into())].into());
        assert_eq!([shown.path, shown.engine], ["a/b/c", "kv-v1"]);
    }

    #[test]
    fn a_path_that_signs_gets_the_engine_that_its_mount_or_its_neighbours_show() {
        for (path, other, expected) in [
            ("pki/sign/web", "pki/cert/ca", ["pki", "web"]),
            ("ssh-client-signer/sign/shop", "a/b", ["ssh", "shop"]),
            ("hosts/sign/shop", "hosts/public_key", ["ssh", "shop"]),
            ("team/transit/sign/releases/sha2-512", "a/b", ["transit", "releases"]),
            ("signing/sign/releases", "signing/verify/releases", ["transit", "releases"]),
        ] {
            let secrets = parse_secrets(&format!("{path}: {{}}\n{other}:")).unwrap();
            let target = target_of(path, &signing_mount(path, &secrets).into_iter().collect());
            assert_eq!([&*target.engine, target.name()], expected);
        }
    }

    #[test]
    fn no_field_makes_up_for_the_wrong_version() {
        let created = fields([".Data.data", ".Data.data.db.host", "$s.Data.key", "tls.crt", "."].into_iter());
        assert_eq!(
            created,
            json!({ "value": VALUE, "db": { "host": VALUE }, "key": VALUE, "tls.crt": VALUE })
        );
    }
}
