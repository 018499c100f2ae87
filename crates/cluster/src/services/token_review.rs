//! The two parts of a Kubernetes cluster that a login with a service account needs: the signed tokens of
//! service accounts, and the API that reviews them, over TLS. The API checks what a real cluster checks: the
//! caller, the signature, the time, and whether the account exists.

use super::service_account_token::{AUDIENCE, Claims, Signer};
use crate::hosts::Stream;
use crate::tasks::spawn;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyUsagePurpose};
use rustls::pki_types::{PrivateKeyDer, PrivatePkcs8KeyDer};
use serde_json::{Value, json};
use std::collections::HashSet;
use std::convert::Infallible;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio_rustls::TlsAcceptor;
use vaultquake_client::certificates::new_key;
use vaultquake_model::error::Result;

const REVIEWS: &str = "/apis/authentication.k8s.io/v1/tokenreviews";
/// The account that may review tokens. It is the one in the documented ClusterRoleBinding.
const REVIEWER: (&str, &str) = ("vault", "vault");
const BODY_MAX: usize = 64 * 1024;
const CONNECTION_WITHIN: Duration = Duration::from_secs(30);

/// Dropping this ends the API.
pub struct Kubernetes {
    /// The URL at which the server under test reaches the API.
    pub url: String,
    /// The CA certificate with which clients verify the API.
    pub ca_pem: String,
    cluster: Arc<Cluster>,
    serving: JoinHandle<()>,
}

struct Cluster {
    signer: Signer,
    /// The namespace and name of each account.
    accounts: Mutex<HashSet<(String, String)>>,
}

impl Kubernetes {
    /// Starts the API on a free port. `gateway` is the address at which containers reach this machine.
    /// Without it, the API listens on loopback.
    ///
    /// # Errors
    /// There is no free port, or the certificate cannot be created.
    pub async fn start(gateway: Option<Ipv4Addr>) -> Result<Self, String> {
        let text = |error: rcgen::Error| error.to_string();
        let host = gateway.unwrap_or(Ipv4Addr::LOCALHOST);
        let ca_pem;
        let tls = {
            let mut params = CertificateParams::default();
            params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
            params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
            params.distinguished_name.push(DnType::CommonName, "kubernetes");
            let authority = CertifiedIssuer::self_signed(params, new_key().map_err(text)?);
            let authority = authority.map_err(text)?;
            ca_pem = authority.pem();
            let key = new_key().map_err(text)?;
            let names = vec![host.to_string(), "kubernetes.default.svc".to_owned()];
            let certificate = CertificateParams::new(names).map_err(text)?;
            let certificate = certificate.signed_by(&key, &authority).map_err(text)?;
            let key = PrivateKeyDer::from(PrivatePkcs8KeyDer::from(key.serialize_der()));
            let provider = vaultquake_client::crypto_provider();
            rustls::ServerConfig::builder_with_provider(provider)
                .with_safe_default_protocol_versions()
                .map_err(|error| error.to_string())?
                .with_no_client_auth()
                .with_single_cert(vec![certificate.der().clone()], key)
                .map_err(|error| error.to_string())?
        };
        let listener =
            TcpListener::bind(SocketAddr::from((host, 0))).await.map_err(|error| error.to_string())?;
        let address = listener.local_addr().map_err(|error| error.to_string())?;
        let reviewer = (REVIEWER.0.to_owned(), REVIEWER.1.to_owned());
        let cluster = Arc::new(Cluster {
            signer: Signer::generate()?,
            accounts: Mutex::new(HashSet::from([reviewer])),
        });
        let serving = spawn(serve(listener, Some(TlsAcceptor::from(Arc::new(tls))), cluster.clone()));
        Ok(Self { url: format!("https://{address}"), ca_pem, cluster, serving })
    }

    /// Moves the API to plain HTTP, on another port. A follower of OpenBao would not trust the CA of a new
    /// mount for 30 s.
    pub async fn without_tls(mut self) -> Result<Self> {
        let address: SocketAddr = self.url.trim_start_matches("https://").parse()?;
        let listener = TcpListener::bind((address.ip(), 0)).await?;
        self.url = format!("http://{}", listener.local_addr()?);
        self.serving.abort();
        self.serving = spawn(serve(listener, None, self.cluster.clone()));
        Ok(self)
    }

    /// Creates a service account.
    pub fn add_account(&self, namespace: &str, name: &str) {
        self.cluster.accounts.lock().unwrap().insert((namespace.to_owned(), name.to_owned()));
    }

    /// Deletes a service account. Its tokens are invalid from then on.
    pub fn delete_account(&self, namespace: &str, name: &str) {
        self.cluster.accounts.lock().unwrap().remove(&(namespace.to_owned(), name.to_owned()));
    }

    /// A token like those that are mounted into pods. It expires in `ends_in_s` seconds, or has expired
    /// already if the number is negative.
    ///
    /// # Errors
    /// The random number generator failed.
    pub fn token(&self, namespace: &str, name: &str, ends_in_s: i64) -> Result<String, String> {
        self.token_for(None, namespace, name, ends_in_s)
    }

    /// The same, for another audience too.
    ///
    /// # Errors
    /// The random number generator failed.
    pub fn token_for(
        &self,
        audience: Option<&str>,
        namespace: &str,
        name: &str,
        ends_in_s: i64,
    ) -> Result<String, String> {
        let mut claims = Claims::new(namespace, name, now_s(), ends_in_s);
        claims.aud.extend(audience.map(str::to_owned));
        Ok(self.cluster.signer.sign(&claims)?)
    }

    /// The token with which the server under test requests reviews.
    ///
    /// # Errors
    /// The random number generator failed.
    pub fn reviewer_token(&self) -> Result<String, String> {
        self.token(REVIEWER.0, REVIEWER.1, 7 * 24 * 3600)
    }
}

impl Drop for Kubernetes {
    fn drop(&mut self) {
        self.serving.abort();
    }
}

fn now_s() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs().cast_signed())
}

async fn serve(listener: TcpListener, tls: Option<TlsAcceptor>, cluster: Arc<Cluster>) {
    loop {
        // A failed accept, for example without a free file descriptor, must not end the API for all others.
        let Ok((stream, _)) = listener.accept().await else {
            tokio::task::yield_now().await;
            continue;
        };
        let tls = tls.clone();
        let cluster = cluster.clone();
        spawn(tokio::time::timeout(CONNECTION_WITHIN, async move {
            let stream: Box<dyn Stream> = match tls {
                Some(tls) => {
                    // A client that does not trust the certificate ends the connection here.
                    let Ok(stream) = tls.accept(stream).await else { return };
                    Box::new(stream)
                }
                None => Box::new(stream),
            };
            let service = service_fn(|request| {
                let cluster = cluster.clone();
                async move { Ok::<_, Infallible>(cluster.answer(request).await) }
            });
            let connection = hyper::server::conn::http1::Builder::new();
            drop(connection.serve_connection(TokioIo::new(stream), service).await);
        }));
    }
}

impl Cluster {
    async fn answer(&self, request: Request<Incoming>) -> Response<Full<Bytes>> {
        if (request.method(), request.uri().path()) != (&Method::POST, REVIEWS) {
            return refusal(StatusCode::NOT_FOUND, "the server could not find the requested resource");
        }
        let bearer = request.headers().get("authorization").and_then(|value| value.to_str().ok());
        let bearer = bearer.and_then(|value| value.strip_prefix("Bearer ")).unwrap_or_default();
        match self.review(bearer) {
            Err(_) => return refusal(StatusCode::UNAUTHORIZED, "Unauthorized"),
            Ok(claims) if (claims.namespace(), claims.name()) != REVIEWER => {
                return refusal(StatusCode::FORBIDDEN, "tokenreviews.authentication.k8s.io is forbidden");
            }
            Ok(_) => {}
        }
        let body = Limited::new(request.into_body(), BODY_MAX).collect().await;
        let submitted: Option<Value> =
            body.ok().and_then(|body| serde_json::from_slice(&body.to_bytes()).ok());
        let Some(token) = submitted.as_ref().and_then(|submitted| submitted["spec"]["token"].as_str()) else {
            return refusal(StatusCode::BAD_REQUEST, "no token to review");
        };
        let wanted: Vec<&str> =
            match submitted.as_ref().and_then(|submitted| submitted["spec"]["audiences"].as_array()) {
                Some(audiences) => audiences.iter().filter_map(Value::as_str).collect(),
                None => vec![AUDIENCE],
            };
        let reviewed = self.review(token).and_then(|claims| {
            let for_whom: Vec<_> = wanted.iter().filter(|audience| claims.is_for(audience)).collect();
            if for_whom.is_empty() {
                return Err("[invalid bearer token, meant for somebody else]".into());
            }
            let groups = [
                "system:serviceaccounts".to_owned(),
                format!("system:serviceaccounts:{}", claims.namespace()),
            ];
            let user = json!({ "username": claims.sub, "uid": claims.uid(), "groups": groups });
            Ok(json!({ "authenticated": true, "audiences": for_whom, "user": user }))
        });
        let status =
            reviewed.unwrap_or_else(|reason| json!({ "authenticated": false, "error": reason.to_string() }));
        let review =
            json!({ "kind": "TokenReview", "apiVersion": "authentication.k8s.io/v1", "status": status });
        answer(StatusCode::CREATED, &review)
    }

    /// The claims of a token, if the token is valid.
    fn review(&self, token: &str) -> Result<Claims> {
        let claims = self.signer.verify(token, now_s())?;
        let account = (claims.namespace().to_owned(), claims.name().to_owned());
        if self.accounts.lock().unwrap().contains(&account) {
            return Ok(claims);
        }
        Err("[invalid bearer token, service account has been deleted]".into())
    }
}

fn refusal(status: StatusCode, message: &str) -> Response<Full<Bytes>> {
    answer(status, &json!({ "kind": "Status", "apiVersion": "v1", "status": "Failure", "message": message }))
}

fn answer(status: StatusCode, body: &Value) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::new(Bytes::from(body.to_string())));
    *response.status_mut() = status;
    let json = hyper::header::HeaderValue::from_static("application/json");
    response.headers_mut().insert(hyper::header::CONTENT_TYPE, json);
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn cluster() -> Kubernetes {
        let cluster = Kubernetes::start(None).await.unwrap();
        cluster.add_account("production", "app");
        cluster
    }

    fn client(cluster: &Kubernetes) -> reqwest::Client {
        use rustls::pki_types::{CertificateDer, pem::PemObject};
        let mut roots = rustls::RootCertStore::empty();
        roots.add(CertificateDer::from_pem_slice(cluster.ca_pem.as_bytes()).unwrap()).unwrap();
        let provider = vaultquake_client::crypto_provider();
        let config = rustls::ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots)
            .with_no_client_auth();
        reqwest::Client::builder().no_proxy().tls_backend_preconfigured(config).build().unwrap()
    }

    async fn review(cluster: &Kubernetes, as_whom: &str, token: &str) -> (u16, Value) {
        let body = json!({ "spec": { "token": token } });
        let request = client(cluster).post(format!("{}{REVIEWS}", cluster.url)).bearer_auth(as_whom);
        let response = request.json(&body).send().await.unwrap();
        (response.status().as_u16(), response.json().await.unwrap())
    }

    #[tokio::test]
    async fn only_the_reviewer_can_have_tokens_reviewed() {
        let cluster = cluster().await;
        let reviewer = cluster.reviewer_token().unwrap();
        let app = cluster.token("production", "app", 60).unwrap();
        let (status, body) = review(&cluster, &reviewer, &app).await;
        assert_eq!((status, &body["status"]["authenticated"]), (201, &json!(true)));
        assert_eq!(body["status"]["user"]["username"], "system:serviceaccount:production:app");
        assert_eq!(body["status"]["audiences"], json!([AUDIENCE]));
        assert_eq!(review(&cluster, &app, &app).await.0, 403);
        assert_eq!(review(&cluster, "nobody", &app).await.0, 401);
        let another = Kubernetes::start(None).await.unwrap();
        let refused = [
            cluster.token("production", "app", -60).unwrap(),
            cluster.token("production", "nobody", 60).unwrap(),
            another.token("production", "app", 60).unwrap(),
            format!("{app}x"),
            "garbage".to_owned(),
        ];
        for token in refused {
            let (status, body) = review(&cluster, &reviewer, &token).await;
            assert_eq!((status, &body["status"]["authenticated"]), (201, &json!(false)), "{body}");
        }
        cluster.delete_account("production", "app");
        let (_, body) = review(&cluster, &reviewer, &app).await;
        assert_eq!(body["status"]["authenticated"], json!(false));
    }
}
