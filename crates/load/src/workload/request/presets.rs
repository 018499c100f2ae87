//! The workloads that are a request with a setup: logins by four auth methods, and the renewal of a token.
//! Each auth method gets a mount of its own with one user or role, whose credential is new in every run.

use crate::login_response::Grant;
use serde_json::{Value, json};
use std::time::{SystemTime, UNIX_EPOCH};
use vaultquake_client::ClientCertificate;
use vaultquake_cluster::jwt::JwtKey;
use vaultquake_cluster::services::Kubernetes;
use vaultquake_model::error::Result;
use vaultquake_model::{Bearer, Method, RequestSpec, SetupWrite, Span, Workload, bail};

/// The name of every user, role and account.
const NAME: &str = "load";
/// Longer than any run.
const VALID_S: i64 = 7 * 24 * 3600;

pub struct Preset {
    /// `{prefix}` is not yet replaced.
    pub request: RequestSpec,
    pub certificate: Option<ClientCertificate>,
    /// What its role gives its tokens. `None` for a renewal, whose role is the tenant's.
    pub grant: Option<Grant>,
    /// The servers ask it for as long as this value lives.
    _kubernetes: Option<Kubernetes>,
}

impl Preset {
    /// `token_ttl` is that of the tokens that logins give.
    pub async fn new(workload: Workload, token_ttl: Span) -> Result<Self> {
        let ttl = token_ttl.0.as_secs();
        let mut certificate = None;
        let mut kubernetes = None;
        let request = match workload {
            Workload::UserpassLogin => {
                let password = format!("{:032x}", rand::random::<u128>());
                let user = ("users/load", json!({ "password": password, "token_ttl": ttl }));
                login("userpass", "login/load", json!({ "password": password }), [user])
            }
            Workload::JwtLogin => jwt(ttl)?,
            Workload::CertLogin => {
                let (made, pem) = ClientCertificate::self_signed(NAME)?;
                certificate = Some(made);
                let role = ("certs/load", json!({ "certificate": pem, "token_ttl": ttl }));
                login("cert", "login", json!({ "name": NAME }), [role])
            }
            Workload::KubernetesLogin => {
                service_account(kubernetes.insert(Kubernetes::start(None).await?), ttl)?
            }
            Workload::TokenRenew => {
                RequestSpec { bearer: Bearer::Tenant, ..post("auth/token/renew-self".into()) }
            }
            other => bail!("`{other}` is no preset"),
        };
        let grant = if workload.is_login() { Some(Grant::new([], token_ttl)) } else { None };
        Ok(Self { request, certificate, grant, _kubernetes: kubernetes })
    }
}

fn jwt(ttl: u64) -> Result<RequestSpec> {
    let (key, public) = JwtKey::with_public_pem()?;
    let now_s = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs().cast_signed());
    // The clock of a node may be wrong, by a fault too.
    let from = now_s - VALID_S;
    let until = now_s + VALID_S;
    let jwt = key.sign(&json!({ "sub": NAME, "aud": NAME, "iat": from, "nbf": from, "exp": until }))?;
    let config = json!({ "jwt_validation_pubkeys": [public], "jwt_supported_algs": ["ES256"] });
    let role =
        json!({ "role_type": "jwt", "user_claim": "sub", "bound_audiences": [NAME], "token_ttl": ttl });
    Ok(login("jwt", "login", json!({ "role": NAME, "jwt": jwt }), [("config", config), ("role/load", role)]))
}

fn service_account(api: &Kubernetes, ttl: u64) -> Result<RequestSpec> {
    api.add_account(NAME, NAME);
    let config = json!({
        "kubernetes_host": api.url, "kubernetes_ca_cert": api.ca_pem, "token_reviewer_jwt": api.reviewer_token()?,
        "disable_local_ca_jwt": true,
    });
    let role = json!({
        "bound_service_account_names": NAME, "bound_service_account_namespaces": NAME, "audience": NAME,
        "token_ttl": ttl,
    });
    let body = json!({ "role": NAME, "jwt": api.token_for(Some(NAME), NAME, NAME, VALID_S)? });
    Ok(login("kubernetes", "login", body, [("config", config), ("role/load", role)]))
}

/// `at` and the paths of `settings` are below the mount.
fn login<const N: usize>(method: &str, at: &str, body: Value, settings: [(&str, Value); N]) -> RequestSpec {
    let mount = format!("auth/{{prefix}}{NAME}-{method}");
    let enable = SetupWrite { write: format!("sys/{mount}"), data: json!({ "type": method }) };
    let settings = settings.map(|(path, data)| SetupWrite { write: format!("{mount}/{path}"), data });
    RequestSpec {
        body,
        setup: [enable].into_iter().chain(settings).collect(),
        ..post(format!("{mount}/{at}"))
    }
}

fn post(path: String) -> RequestSpec {
    let returns = Some("auth.client_token".to_owned());
    RequestSpec { method: Method::Post, path, bearer: Bearer::Anonymous, returns, ..RequestSpec::default() }
}
