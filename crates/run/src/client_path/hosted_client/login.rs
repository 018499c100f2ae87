//! Sets up the auth method that a client's file names, and puts its credentials where the file expects them.

use super::file::{ClientFile, text};
use crate::client_path::role::secret_id;
use reqwest::Method;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use vaultquake_client::{Body, Client, Exchange};
use vaultquake_cluster::hosts::Host;
use vaultquake_cluster::jwt::JwtKey;
use vaultquake_input::Hcl;
use vaultquake_model::error::Result;
use vaultquake_model::{FileDifference, bail};

/// These need an authority outside the sandbox.
const REPLACED: [&str; 9] = ["alicloud", "aws", "azure", "cf", "gcp", "kerberos", "ldap", "oci", "pcf"];
const SERVICE_ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount/token";

pub struct Login<'l> {
    pub operator: &'l Client,
    pub host: &'l Host,
    /// The name of its role, unless the file has one.
    pub name: String,
    pub role: Value,
    /// For the method `token_file`.
    pub token: &'l str,
    pub ca: &'l str,
}

/// Replaces a method that cannot work here. Returns whether its mount is to be created.
pub fn adapt(file: &mut ClientFile, shown: &BTreeMap<String, String>, passes_tls: bool) -> Result<bool> {
    let Some((kind, method)) = file.stanzas("method").pop() else { return Ok(false) };
    if method.get("wrap_ttl").is_some() {
        bail!("a wrapped login cannot be watched");
    }
    let mount = mount(&kind, method);
    let is_elsewhere = !shown.contains_key(&mount)
        && shown.iter().any(|(path, candidate)| path.starts_with("auth/") && *candidate == kind);
    if REPLACED.contains(&&*kind) || kind == "cert" && !passes_tls {
        let scalars = method
            .entries()
            .into_iter()
            .filter_map(|option| Some((option.name(), option.value.scalars().pop()?.clone())));
        let mut new = Value::from_iter(scalars);
        new["type"] = "approle".into();
        new["mount_path"] = "auth/stand-in".into();
        new["config"] = json!({
            "role_id_file_path": "/.sandbox/role-id",
            "secret_id_file_path": "/.sandbox/secret-id",
            "remove_secret_id_file_after_reading": false,
        });
        let reason =
            FileDifference::minor(format!("AppRole stood in for the method `{kind}`."), "that login");
        file.set("method", &new, FileDifference { can_change_result: is_elsewhere, ..reason })?;
        return Ok(true);
    }
    let difference = match &*kind {
        "kubernetes" => FileDifference::minor(
            "The server verified the service account's token as a JWT.",
            "the review by Kubernetes",
        ),
        "approle" if text(method, &["config", "secret_id_file_path"]).is_none() => FileDifference::decisive(
            "Its role needed no secret id, because the file names none.",
            "whether yours does",
        ),
        _ => FileDifference::minor("Its role and its credentials were created.", "how they reach its host"),
    };
    file.differences.push(difference);
    Ok(!is_elsewhere)
}

fn mount(kind: &str, method: &Hcl) -> String {
    text(method, &["mount_path"])
        .map_or_else(|| format!("auth/{kind}"), |path| path.trim_matches('/').to_owned())
}

impl Login<'_> {
    /// Without `has_mount`, or at a path that no method can have, the credentials are those of another mount.
    pub async fn provide(&self, file: &ClientFile, has_mount: bool) -> Result<()> {
        let Some((kind, method)) = file.stanzas("method").pop() else { return Ok(()) };
        let option = |key: &str| text(method, &["config", key]);
        let mount = Some(mount(&kind, method)).filter(|mount| has_mount && mount.starts_with("auth/"));
        let mount = &mount.unwrap_or_else(|| format!("auth/other-{kind}"));
        let name = option("role").or(option("name")).unwrap_or_else(|| self.name.clone());
        let files = match &*kind {
            "token_file" => vec![(option("token_file_path"), self.token.to_owned())],
            "approle" => self.approle(mount, method).await?,
            "jwt" => vec![(option("path"), self.jwt(mount, &name).await?)],
            "kubernetes" => {
                vec![(option("token_path").or(Some(SERVICE_ACCOUNT.into())), self.jwt(mount, &name).await?)]
            }
            "cert" => {
                self.enable(mount, "cert").await?;
                let options = json!({ "certificate": self.ca, "allowed_common_names": [self.host.name] });
                return self.write_role(&format!("{mount}/certs/{name}"), options).await;
            }
            _ => Vec::new(),
        };
        let mut named = files.into_iter().filter_map(|(path, content)| Some((path?, content)));
        Ok(named.try_for_each(|(path, content)| self.host.files.write(path, content))?)
    }

    async fn enable(&self, mount: &str, kind: &str) -> Result<()> {
        let key = format!("{}/", mount.trim_start_matches("auth/"));
        if self.operator.get("sys/auth").await?.body["data"][key].is_null() {
            self.operator.post(&format!("sys/{mount}"), json!({ "type": kind })).await?;
        }
        Ok(())
    }

    /// Clients may share a role or a mount, so these lists only grow.
    async fn write(&self, path: &str, mut body: Value) -> Result<()> {
        let before = self.operator.call(Method::GET, path, None).await?.body;
        for (key, value) in body.as_object_mut().into_iter().flatten() {
            if let Some((list, known)) = value.as_array_mut().zip(before["data"][key].as_array()) {
                list.extend(known.iter().cloned());
            }
        }
        Ok(self.operator.post(path, body).await.map(drop)?)
    }

    async fn write_role(&self, path: &str, mut options: Value) -> Result<()> {
        self.role.as_object().into_iter().flatten().for_each(|(key, value)| options[key] = value.clone());
        self.write(path, options).await
    }

    async fn approle(&self, mount: &str, method: &Hcl) -> Result<Vec<(Option<String>, String)>> {
        let [mut role_file, mut secret_file, wrapping] =
            ["role_id_file_path", "secret_id_file_path", "secret_id_response_wrapping_path"]
                .map(|key| text(method, &["config", key]));
        let name = wrapping.as_ref().and_then(|path| path.rsplit('/').nth(1)).unwrap_or(&self.name);
        let role = format!("{mount}/role/{name}");
        self.enable(mount, "approle").await?;
        let unbound = json!({ "bind_secret_id": false, "token_bound_cidrs": "0.0.0.0/0" });
        self.write_role(&role, if secret_file.is_some() { json!({}) } else { unbound }).await?;
        let role_id = self.operator.get(&format!("{role}/role-id")).await?.body["data"]["role_id"].take();
        let secret = match (&secret_file, wrapping) {
            (None, _) => String::new(),
            (_, None) => secret_id(self.operator, &role).await?,
            (_, Some(_)) => self.wrapped_secret_id(&role).await?,
        };
        // A file holds what its name says, so options with each other's files do not work.
        let says_secret = |path: &Option<String>| Some(path.as_ref()?.rsplit('/').next()?.contains("secret"));
        if (says_secret(&role_file), says_secret(&secret_file)) == (Some(true), Some(false)) {
            std::mem::swap(&mut role_file, &mut secret_file);
        }
        Ok(vec![(role_file, role_id.as_str().unwrap_or_default().to_owned()), (secret_file, secret)])
    }

    async fn wrapped_secret_id(&self, role: &str) -> Result<String> {
        let path = &format!("{role}/secret-id");
        let headers = &[("x-vault-wrap-ttl", "1h")];
        let exchange = Exchange { method: Method::POST, path, headers, body: Body::Json(json!({})) };
        let response = self.operator.exchange(exchange).await?.0.expect_success(path)?;
        Ok(response.body["wrap_info"]["token"].as_str().unwrap_or_default().to_owned())
    }

    async fn jwt(&self, mount: &str, role: &str) -> Result<String> {
        const VALID_S: i64 = 365 * 24 * 3600;
        let (key, public) = JwtKey::with_public_pem()?;
        let now_s = jiff::Timestamp::now().as_second();
        self.enable(mount, "jwt").await?;
        let config = json!({ "jwt_validation_pubkeys": [public], "jwt_supported_algs": "ES256" });
        self.write(&format!("{mount}/config"), config).await?;
        let options = json!({ "role_type": "jwt", "user_claim": "sub", "bound_subject": role });
        self.write_role(&format!("{mount}/role/{role}"), options).await?;
        key.sign(&json!({ "sub": role, "iat": now_s, "exp": now_s + VALID_S }))
    }
}
