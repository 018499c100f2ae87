//! Lets an application log in as it does in production: as a pod, with a JWT, or with a certificate.

use super::access::Access;
use super::environment::Variables;
use crate::client_path::recorder::CertificateStandIn;
use crate::client_path::setting::ClientEnvironment;
use serde_json::json;
use std::fs;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use vaultquake_client::certificates::RunCa;
use vaultquake_client::{Client, ClientTrust};
use vaultquake_cluster::jwt::JwtKey;
use vaultquake_cluster::services::Kubernetes;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::{Journal, put_whole};
use vaultquake_model::{Application, ApplicationLogin, Event, FileDifference, LoginMethod, Span, bail};

const NAMESPACE: &str = "default";
const AUDIENCE: &str = "vault";

#[derive(Default)]
pub struct ProvidedLogin {
    pub variables: Variables,
    pub jwt_file: Option<JwtFile>,
    /// The folder that a pod has.
    pub service_account: Option<PathBuf>,
    pub certificates: Option<CertificateStandIn>,
}

pub async fn provide(
    spec: &Application,
    setting: &ClientEnvironment<'_>,
    folder: &Path,
    access: &mut Access,
) -> Result<ProvidedLogin> {
    let Some(login) = &spec.login else { return Ok(ProvidedLogin::default()) };
    let mut setup = Setup { login, setting, access, folder };
    let provided = match login.method {
        LoginMethod::Cert => setup.certificate().await,
        LoginMethod::Kubernetes | LoginMethod::Jwt => setup.jwt_file().await,
    };
    provided.explain(|error| format!("its login at auth/{} cannot be set up: {error}", login.mount))
}

struct Setup<'s> {
    login: &'s ApplicationLogin,
    setting: &'s ClientEnvironment<'s>,
    access: &'s mut Access,
    folder: &'s Path,
}

impl Setup<'_> {
    fn operator(&self) -> &Client {
        &self.access.operator
    }

    fn path(&self, below_mount: &str) -> String {
        format!("auth/{}/{below_mount}", self.login.mount)
    }

    /// The mount must be new, because its configuration would lock out whoever else logs in there.
    async fn enable(&self, method: LoginMethod) -> Result<()> {
        let mount = &self.login.mount;
        if !self.operator().get("sys/auth").await?.body["data"][format!("{mount}/")].is_null() {
            bail!("the cluster has a method there already; give the login another `mount`");
        }
        self.operator().post(&format!("sys/auth/{mount}"), json!({ "type": method.name() })).await?;
        Ok(())
    }

    async fn jwt_file(&mut self) -> Result<ProvidedLogin> {
        let is_pod = self.login.method == LoginMethod::Kubernetes;
        // Nodes on hosts of their own cannot reach an API on this machine.
        let issuer = if is_pod && self.setting.hosted.is_none() {
            self.kubernetes().await?
        } else {
            self.jwt().await?
        };
        if is_pod && matches!(issuer, Issuer::Key(_)) {
            let done = "The server verified the service account's token as a JWT.";
            self.setting.account.note([FileDifference::minor(done, "the review by Kubernetes")]);
        }
        let folder = self.folder.join("service-account");
        fs::create_dir_all(&folder)?;
        fs::write(folder.join("namespace"), NAMESPACE)?;
        let subject = self.login.role.clone();
        let file = JwtFile { path: folder.join("token"), issuer, subject, ttl: self.login.account_ttl };
        file.replace()?;
        let names = ["VQ_JWT_FILE", "SPRING_CLOUD_VAULT_KUBERNETES_SERVICEACCOUNTTOKENFILE"];
        let names = names.into_iter().chain(self.login.token_file_in.as_deref());
        Ok(ProvidedLogin {
            variables: names.map(|name| (name.to_owned(), file.path.clone().into())).collect(),
            jwt_file: Some(file),
            service_account: is_pod.then_some(folder),
            certificates: None,
        })
    }

    async fn kubernetes(&mut self) -> Result<Issuer> {
        let api = Kubernetes::start(self.setting.docker.map(|docker| docker.gateway())).await?;
        let api = api.without_tls().await?;
        let name = &self.login.role;
        api.add_account(NAMESPACE, name);
        self.enable(LoginMethod::Kubernetes).await?;
        let config = json!({
            "kubernetes_host": api.url,
            "kubernetes_ca_cert": api.ca_pem,
            "token_reviewer_jwt": api.reviewer_token()?,
            "disable_local_ca_jwt": true,
        });
        self.operator().post(&self.path("config"), config).await?;
        let role = json!({
            "bound_service_account_names": name,
            "bound_service_account_namespaces": NAMESPACE,
            "audience": AUDIENCE,
        });
        self.access.add_role(self.path(&format!("role/{name}")), role).await?;
        Ok(Issuer::Kubernetes(api))
    }

    async fn jwt(&mut self) -> Result<Issuer> {
        let (key, public) = JwtKey::with_public_pem()?;
        let name = &self.login.role;
        self.enable(LoginMethod::Jwt).await?;
        let config = json!({ "jwt_validation_pubkeys": [public], "jwt_supported_algs": "ES256", "default_role": name });
        self.operator().post(&self.path("config"), config).await?;
        // The server's leeways would keep a JWT valid for minutes after its end.
        let role = json!({
            "role_type": "jwt",
            "user_claim": "sub",
            "bound_audiences": AUDIENCE,
            "clock_skew_leeway": -1,
            "expiration_leeway": -1,
        });
        self.access.add_role(self.path(&format!("role/{name}")), role).await?;
        Ok(Issuer::Key(key.into()))
    }

    async fn certificate(&mut self) -> Result<ProvidedLogin> {
        if !self.setting.scenario.blueprint.tls.enabled {
            bail!("a certificate needs TLS, which this cluster does not have");
        }
        let ca = RunCa::create(&self.folder.join("login"))?;
        let stand_in = ca.issue("recorder", Ipv4Addr::LOCALHOST.into())?;
        let mut variables = Variables::new();
        let trusted = match &self.login.certificate {
            Some(file) => file.text.clone(),
            None => {
                let own = ca.issue("application", Ipv4Addr::LOCALHOST.into())?;
                for prefix in ["VAULT", "BAO"] {
                    variables.push((format!("{prefix}_CLIENT_CERT"), own.cert_file.clone().into()));
                    variables.push((format!("{prefix}_CLIENT_KEY"), own.key_file.clone().into()));
                }
                fs::read_to_string(&own.cert_file)?
            }
        };
        self.enable(LoginMethod::Cert).await?;
        let role = json!({ "certificate": fs::read_to_string(ca.ca_file())? });
        self.access.add_role(self.path(&format!("certs/{}", self.login.role)), role).await?;
        let certificates = CertificateStandIn {
            trust: Arc::new(ClientTrust::from_pem(&trusted).context("its certificate is damaged")?),
            files: stand_in,
        };
        Ok(ProvidedLogin { variables, certificates: Some(certificates), ..ProvidedLogin::default() })
    }
}

enum Issuer {
    /// It reviews its tokens for as long as it lives.
    Kubernetes(Kubernetes),
    Key(Box<JwtKey>),
}

/// A file with a JWT that is always valid.
pub struct JwtFile {
    path: PathBuf,
    issuer: Issuer,
    subject: String,
    ttl: Span,
}

impl JwtFile {
    /// A container may have any user, and the folder above is private.
    fn replace(&self) -> Result<()> {
        let ttl_s = self.ttl.0.as_secs().cast_signed();
        let jwt = match &self.issuer {
            Issuer::Kubernetes(api) => api.token_for(Some(AUDIENCE), NAMESPACE, &self.subject, ttl_s)?,
            Issuer::Key(key) => {
                let now_s = jiff::Timestamp::now().as_second();
                let since_s = now_s - 60;
                let claims = json!({ "sub": self.subject, "aud": AUDIENCE, "iat": since_s, "nbf": since_s, "exp": now_s + ttl_s });
                key.sign(&claims)?
            }
        };
        Ok(put_whole(&self.path, jwt.as_bytes(), 0o644)?)
    }

    pub async fn keep_replacing(self, journal: Journal) {
        loop {
            tokio::time::sleep(self.ttl.0 / 3).await;
            if let Err(error) = self.replace() {
                let reason = format!("the JWT of an application could not be replaced: {error}");
                return journal.write(Event::HarnessError { reason });
            }
        }
    }
}
