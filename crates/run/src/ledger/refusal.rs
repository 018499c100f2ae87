//! Quotes why the server refused a login or a renewal, and finds the cause by comparing the request with the
//! logins that the run has provided.

use crate::redact::Redactor;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::Value;
use vaultquake_model::{ApplicationLogin, LoginMethod, RecordedRequest, Refusal};

/// The keys of a login whose values are no secret.
const ROLE_KEYS: [&str; 2] = ["role", "name"];

/// The certificate that an application has shown on a connection.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ClientIdentity {
    None,
    Trusted,
    Untrusted,
}

/// Without any, a refusal has no cause.
#[derive(Clone, Default)]
pub struct ProvidedLogins {
    pub approle_mount: Option<String>,
    pub role_id: String,
    pub secret_id: String,
    pub other: Option<ApplicationLogin>,
}

pub struct RefusedRequest<'r> {
    pub request: &'r RecordedRequest,
    pub body: &'r Value,
    pub identity: ClientIdentity,
    pub status: u16,
    pub response: &'r Value,
}

impl RefusedRequest<'_> {
    /// It goes into a command, so any unusual name is left out.
    fn role(&self) -> Option<&str> {
        ROLE_KEYS.iter().find_map(|key| self.body[key].as_str()).filter(|role| is_plain(role))
    }

    fn error(&self) -> String {
        let errors = self.response["errors"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let fields = self.body.as_object().into_iter().flatten();
        let secrets = fields.filter(|(key, _)| !ROLE_KEYS.contains(&key.as_str())).map(|(_, value)| value);
        let error = Redactor::default().with_values_of(secrets).clean(&errors.collect::<Vec<_>>().join("; "));
        error.replace("1 error occurred: * ", "")
    }
}

impl ProvidedLogins {
    /// `None` if the server was unable, and not unwilling.
    pub fn explain(&self, refused: &RefusedRequest) -> Option<Refusal> {
        let error = refused.error();
        // Some versions of the method `cert` refuse with a server error.
        let is_about_certificate = error.contains("client certificate");
        if !refused.request.is_rejected() && refused.status != 404 && !is_about_certificate {
            return None;
        }
        let cause = if is_about_certificate {
            Some(certificate_cause(refused.identity).to_owned())
        } else if refused.request.is_login() {
            self.login_cause(refused)
        } else if error.contains("token and secret still exist") {
            Some("OpenBao renews a pod's token only while the JWT of its login is valid".into())
        } else {
            None
        };
        Some(Refusal { path: refused.request.path.clone(), status: refused.status, error, cause })
    }

    fn login_cause(&self, refused: &RefusedRequest) -> Option<String> {
        let mount = refused.request.path.strip_prefix("auth/")?.split("/login").next()?;
        if mount == self.approle_mount.as_ref()? {
            let has_ours =
                refused.body["role_id"] == *self.role_id && refused.body["secret_id"] == *self.secret_id;
            return Some(if has_ours {
                "its secret id was used up or had expired".into()
            } else {
                "it did not send VAULT_ROLE_ID and VAULT_SECRET_ID".into()
            });
        }
        let Some(login) = self.other.as_ref().filter(|login| login.mount == mount) else {
            return Some(format!("the run has no auth method there; {}", way_to_log_in(mount, refused)));
        };
        if refused.role().is_some_and(|role| role != login.role) {
            return Some(format!(
                "the run has only the role `{}`; {}",
                login.role,
                way_to_log_in(mount, refused)
            ));
        }
        if login.method == LoginMethod::Cert {
            let is_trusted = refused.identity == ClientIdentity::Trusted;
            return if is_trusted { None } else { Some(certificate_cause(refused.identity).to_owned()) };
        }
        match refused.body["jwt"].as_str().and_then(expiry_s) {
            None => Some("it did not send the JWT from VQ_JWT_FILE".into()),
            Some(expiry_s) if expiry_s <= jiff::Timestamp::now().as_second() => Some(
                "its JWT had expired, and the file had a new one; read the file again for each login".into(),
            ),
            Some(_) => None,
        }
    }
}

fn certificate_cause(identity: ClientIdentity) -> &'static str {
    match identity {
        ClientIdentity::None => "it showed no client certificate; a renewal needs it, as a login does",
        ClientIdentity::Untrusted => {
            "its client certificate has expired, or is not the one that `cert` names"
        }
        ClientIdentity::Trusted => "its balancer ends TLS, so its certificate does not reach the server",
    }
}

/// The flag that provides the login which the application has tried.
fn way_to_log_in(mount: &str, refused: &RefusedRequest) -> String {
    let role = refused.role().unwrap_or("ROLE");
    let (method, login) = match refused.body["jwt"] {
        Value::String(_) if mount.contains("kube") || mount.contains("k8s") => {
            (LoginMethod::Kubernetes, format!("kubernetes={role}"))
        }
        Value::String(_) => (LoginMethod::Jwt, format!("jwt={role}")),
        _ if mount.contains("cert") => {
            let role = refused.role().map(|role| format!(",role={role}")).unwrap_or_default();
            (LoginMethod::Cert, format!("cert=FILE{role}"))
        }
        _ => {
            return "let it log in at VQ_APPROLE_MOUNT with VAULT_ROLE_ID and VAULT_SECRET_ID, or use VAULT_TOKEN"
                .into();
        }
    };
    let is_usual = mount == method.name() || !mount.split('/').all(is_plain);
    let mount = if is_usual { String::new() } else { format!(",mount={mount}") };
    format!("use --app-login {login}{mount}, or `login` in the scenario")
}

fn is_plain(name: &str) -> bool {
    !name.is_empty() && name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_.".contains(letter))
}

fn expiry_s(jwt: &str) -> Option<i64> {
    let claims = URL_SAFE_NO_PAD.decode(jwt.split('.').nth(1)?).ok()?;
    serde_json::from_slice::<Value>(&claims).ok()?["exp"].as_i64()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn explained(path: &str, body: Value, status: u16, error: &str) -> Option<String> {
        let login = ApplicationLogin {
            method: LoginMethod::Kubernetes,
            mount: "kubernetes".into(),
            role: "shop".into(),
            certificate: None,
            token_file_in: None,
            account_ttl: ApplicationLogin::ACCOUNT_TTL,
        };
        let logins = ProvidedLogins {
            approle_mount: Some("approle".into()),
            role_id: "r".into(),
            secret_id: "s".into(),
            other: Some(login),
        };
        let request = &RecordedRequest { path: path.into(), status: Some(status), ..Default::default() };
        let response = &json!({ "errors": [error] });
        let refused =
            RefusedRequest { request, body: &body, identity: ClientIdentity::None, status, response };
        logins.explain(&refused).map(|refusal| refusal.to_string())
    }

    #[test]
    fn a_refused_login_is_quoted_with_its_cause() {
        let expired = format!("a.{}.c", URL_SAFE_NO_PAD.encode(r#"{"exp": 1}"#));
        for (path, body, words) in [
            ("auth/kubernetes/login", json!({ "role": "shop", "jwt": expired }), "its JWT had expired"),
            ("auth/kubernetes/login", json!({ "role": "shop", "jwt": "" }), "did not send the JWT"),
            (
                "auth/kubernetes/login",
                json!({ "role": "cart", "jwt": "" }),
                "--app-login kubernetes=cart, or",
            ),
            ("auth/k8s/eu/login", json!({ "role": "cart", "jwt": "" }), "kubernetes=cart,mount=k8s/eu, or"),
            ("auth/jwt/login", json!({ "role": "$(id)", "jwt": "" }), "--app-login jwt=ROLE, or"),
            ("auth/cert/login", json!({ "name": "host" }), "--app-login cert=FILE,role=host, or"),
            ("auth/ldap/login/me", json!({}), "VQ_APPROLE_MOUNT"),
            ("auth/approle/login", json!({ "role_id": "r", "secret_id": "s" }), "used up"),
            ("auth/approle/login", json!({ "role_id": "r", "secret_id": "x" }), "did not send"),
        ] {
            let text = explained(path, body, 403, "permission denied").unwrap();
            assert!(text.contains("403 \"permission denied\"") && text.contains(words), "{text}");
        }
    }

    #[test]
    fn an_outage_is_no_refusal_and_no_secret_is_quoted() {
        assert_eq!(explained("auth/approle/login", json!({}), 503, "Vault is sealed"), None);
        let text = explained("auth/approle/login", json!({ "secret_id": "HIDDEN" }), 400, "invalid: HIDDEN");
        assert!(!text.unwrap().contains("HIDDEN"));
    }
}
