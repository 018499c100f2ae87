//! The tools of a case: requests to the server under test, with names that belong to the case.

use crate::response_mutation::{Received, Recorder, request_name};
use crate::{CaseError, Checked, Response, ServerUnderTest};
use futures_util::future::BoxFuture;
use reqwest::Method;
use serde_json::{Map, Value, json};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use vaultquake_client::{Body, Client, Exchange};
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::bootstrap::CreatedResource;
use vaultquake_cluster::services::{AwsKms, Database, Kubernetes, TempDatabase};

/// A case's access to one node with one token. It is cheap to clone. `as_token`, `standby` and `of` return
/// access with another token or to another server.
#[derive(Clone)]
pub struct CaseContext {
    pub(super) subject: Arc<ServerUnderTest>,
    pub(super) recorder: Arc<Recorder>,
    client: Client,
    /// Whether its token is another than the operator's.
    is_new_client: bool,
    node: Node,
    /// Prefix for the names of requests that do not go to the active node.
    label: &'static str,
    /// Prefix for every name that this case creates.
    name: String,
    headers: Arc<Vec<(String, String)>>,
    made: Arc<Mutex<Vec<CreatedResource>>>,
    afterwards: Arc<Mutex<Vec<BoxFuture<'static, ()>>>>,
}

/// The pause between two attempts of `eventually`.
const POLL_EVERY: Duration = Duration::from_millis(50);

const STANDBYS: [&str; 4] = ["first standby ", "second standby ", "third standby ", "fourth standby "];

impl CaseContext {
    pub(super) fn new(subject: Arc<ServerUnderTest>, recorder: Arc<Recorder>) -> Self {
        let client = subject.operator();
        let node = subject.nodes[0].clone();
        let name = subject.next_name();
        Self {
            subject,
            recorder,
            client,
            is_new_client: false,
            node,
            label: "",
            name,
            headers: Arc::default(),
            made: Arc::default(),
            afterwards: Arc::default(),
        }
    }

    pub(super) fn at(&self, node: Node, client: Client, token: &str, label: &'static str) -> Self {
        let client = if token.is_empty() { client } else { client.with_token(token) };
        Self { client, node, label, ..self.clone() }
    }

    /// Whether the server is HashiCorp Vault, for preparations that only Vault's documents require.
    pub fn is_vault(&self) -> bool {
        self.subject.server.is_vault()
    }

    /// The same node, with another token.
    pub fn as_token(&self, token: &str) -> Self {
        let is_new_client = token != self.subject.operator_token;
        Self { client: self.client.with_token(token), is_new_client, ..self.clone() }
    }

    /// The same node, without a token.
    pub fn anonymous(&self) -> Self {
        Self { client: self.client.without_token(), is_new_client: false, ..self.clone() }
    }

    /// Access to a standby, counted from 0, with the operator's token.
    pub fn standby(&self, number: usize) -> Checked<Self> {
        let (Some(node), Some(client)) =
            (self.subject.nodes.get(number + 1), self.subject.clients.get(number + 1))
        else {
            return Err(CaseError::NotJudged("a standby: only one address is known".into()));
        };
        let label = STANDBYS.get(number).copied().unwrap_or("standby ");
        Ok(self.at(node.clone(), client.clone(), &self.subject.operator_token, label))
    }

    /// The node that receives the requests.
    pub fn node(&self) -> &Node {
        &self.node
    }

    /// A name that only this case uses.
    pub fn name(&self, what: &str) -> String {
        format!("{}{what}", self.name)
    }

    pub async fn get(&self, path: &str) -> Checked<Response> {
        self.ask(Method::GET, path, Body::None).await
    }

    pub async fn list(&self, path: &str) -> Checked<Response> {
        self.ask(Method::GET, &format!("{path}?list=true"), Body::None).await
    }

    pub async fn post(&self, path: &str, body: Value) -> Checked<Response> {
        self.ask(Method::POST, path, Body::Json(body)).await
    }

    pub async fn put(&self, path: &str, body: Value) -> Checked<Response> {
        self.ask(Method::PUT, path, Body::Json(body)).await
    }

    /// Sends a JSON merge patch.
    pub async fn patch(&self, path: &str, body: Value) -> Checked<Response> {
        self.ask(Method::PATCH, path, Body::MergePatch(body)).await
    }

    pub async fn delete(&self, path: &str) -> Checked<Response> {
        self.ask(Method::DELETE, path, Body::None).await
    }

    /// Sends a request and returns any response. `path` is below `/v1/`.
    pub async fn ask(&self, method: Method, path: &str, body: Body) -> Checked<Response> {
        let (status, headers, bytes) = self.exchange(method.clone(), path, body).await?;
        let body = match serde_json::from_slice(&bytes) {
            Ok(body) => body,
            Err(_) if bytes.is_empty() => Value::Null,
            Err(_) => Value::String(String::from_utf8_lossy(&bytes).into_owned()),
        };
        let request = format!("{}{}", self.label, request_name(method.as_str(), path, &self.name));
        Ok(Response::new(request, Received { status, headers, body }, self.recorder.clone()))
    }

    /// Downloads binary data, such as a snapshot. The response contains only its size.
    pub async fn download(&self, path: &str) -> Checked<(Response, Vec<u8>)> {
        let (status, headers, bytes) = self.exchange(Method::GET, path, Body::None).await?;
        let request = format!("{}{}", self.label, request_name("GET", path, &self.name));
        let body = json!({ "bytes": bytes.len() });
        Ok((Response::new(request, Received { status, headers, body }, self.recorder.clone()), bytes))
    }

    async fn exchange(&self, method: Method, path: &str, body: Body) -> Checked<(u16, Value, Vec<u8>)> {
        if self.subject.spares_clients && (self.is_new_client || path.ends_with("/login")) {
            return Err(CaseError::NotJudged("the permission to add to Vault's count of clients".into()));
        }
        let headers: Vec<_> =
            self.headers.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        let (response, bytes) =
            self.client.exchange(Exchange { method, path, headers: &headers, body }).await?;
        let headers: Map<_, _> = response
            .headers
            .iter()
            .map(|(name, value)| (name.to_string(), Value::from(String::from_utf8_lossy(value.as_bytes()))))
            .collect();
        Ok((response.status, Value::Object(headers), bytes))
    }

    /// An observation that is not a response of the server, such as a database row, a file or a handshake.
    /// `what` names it, with the same words in each run, and `seen` is checked like a body.
    pub fn seen(&self, what: &str, seen: Value) -> Response {
        let received = Received { status: 0, headers: Value::Null, body: seen };
        Response::new(request_name("seen:", what, &self.name), received, self.recorder.clone())
    }

    /// Repeats `questions` until all expectations in it are met, or the time is over. The last difference is
    /// returned.
    pub async fn eventually<T, P>(&self, within: Duration, mut questions: impl FnMut() -> P) -> Checked<T>
    where
        P: Future<Output = Checked<T>>,
    {
        let began = Instant::now();
        let begin = self.recorder.begin();
        loop {
            match questions().await {
                Err(CaseError::Differs { .. }) if began.elapsed() < within && !self.recorder.noticed() => {}
                done => return done,
            }
            tokio::time::sleep(POLL_EVERY).await;
            self.recorder.begin_again(&begin);
        }
    }

    /// Reads `path` until the response has this status.
    pub(crate) async fn wait_for_status(&self, path: &str, status: u16, within: Duration) -> Checked {
        self.eventually(within, || async { self.get(path).await?.is(status).map(drop) }).await
    }

    /// Mounts a secrets engine under a name of this case, and returns the mount's path.
    pub async fn mount(&self, what: &str, engine: &str, more: Value) -> Checked<String> {
        let path = self.name(what);
        self.make(CreatedResource::Mount { path: path.clone() }, "sys/mounts", &path, engine, more).await?;
        Ok(path)
    }

    /// Mounts an auth method, and returns the mount's path below `auth/`.
    pub async fn auth(&self, what: &str, method: &str, more: Value) -> Checked<String> {
        let path = self.name(what);
        self.make(CreatedResource::Auth { path: path.clone() }, "sys/auth", &path, method, more).await?;
        Ok(path)
    }

    async fn make(
        &self,
        made: CreatedResource,
        location: &str,
        path: &str,
        kind: &str,
        more: Value,
    ) -> Checked {
        self.about_to_make(made)?;
        let body = merged(json!({ "type": kind }), more);
        let response = self.quietly().post(&format!("{location}/{path}"), body).await?;
        let unknown = ["unknown", "unsupported", "not found in the catalog", "invalid backend"];
        match (response.status(), response.errors().to_lowercase()) {
            (200..300, _) => Ok(()),
            (400 | 404 | 500, reason) if unknown.iter().any(|word| reason.contains(word)) => {
                Err(CaseError::NotApplicable(format!(
                    "mounting `{kind}` returned {}: {reason}",
                    response.status()
                )))
            }
            // Some servers return an empty error if they do not have this engine.
            (500, reason) if reason.is_empty() => {
                Err(CaseError::NotApplicable(format!("mounting `{kind}` returned 500 without an error text")))
            }
            (status, reason) => {
                Err(CaseError::broken(format!("mounting `{kind}` returned {status}: {reason}")))
            }
        }
    }

    /// Writes a policy under a name of this case, and returns the name.
    pub async fn policy(&self, what: &str, rules: &str) -> Checked<String> {
        let name = self.name(what);
        self.about_to_make(CreatedResource::Policy { name: name.clone() })?;
        let body = json!({ "policy": rules });
        self.quietly().put(&format!("sys/policies/acl/{name}"), body).await?.succeeds()?;
        Ok(name)
    }

    /// Like `policy`, for one that only allows reading `path`.
    pub(crate) async fn read_policy(&self, what: &str, path: &str) -> Checked<String> {
        self.policy(what, &format!("path \"{path}\" {{\n  capabilities = [\"read\"]\n}}\n")).await
    }

    /// Creates a token with only these policies and a TTL of one hour.
    pub async fn token(&self, policies: &[&str]) -> Checked<String> {
        let body = json!({ "policies": policies, "ttl": "1h", "no_default_policy": true });
        self.quietly().post("auth/token/create", body).await?.text("/auth/client_token")
    }

    /// Creates a token without rights. It names a policy that does not exist, because a token without
    /// policies gets those of its creator.
    pub async fn powerless_token(&self) -> Checked<String> {
        self.token(&[&self.name("nothing")]).await
    }

    /// The same access, for requests that prepare the case and are not checked.
    pub fn quietly(&self) -> Self {
        Self { recorder: Arc::default(), ..self.clone() }
    }

    /// The PostgreSQL that all cases share. The first case that needs it starts it.
    pub async fn database(&self) -> Checked<Arc<Database>> {
        let subject = &self.subject;
        let started = subject.database.get_or_init(|| async {
            let database = Database::start(subject.installation()?, &subject.private, subject.gateway).await;
            database.map(Arc::new).map_err(|error| CaseError::NotJudged(error.to_string()))
        });
        started.await.clone()
    }

    /// Creates a database for this case in the shared PostgreSQL, with an owner and a table.
    pub async fn scratch(&self) -> Checked<Arc<TempDatabase>> {
        let scratch = Arc::new(self.database().await?.scratch().await.map_err(CaseError::broken)?);
        let given_back = scratch.clone();
        self.afterwards(async move { given_back.give_back().await });
        Ok(scratch)
    }

    /// Starts a PostgreSQL for this case, for tests that would disturb others.
    pub async fn own_database(&self) -> Checked<Arc<Database>> {
        let folder = self.folder()?;
        let database = Database::start(self.subject.installation()?, &folder, self.subject.gateway).await;
        let database = Arc::new(database.map_err(CaseError::broken)?);
        let kept = database.clone();
        self.afterwards(async move { drop(kept) });
        Ok(database)
    }

    /// The server's program, which is also its agent and its command line client.
    pub fn server_program(&self) -> Checked<PathBuf> {
        self.subject.spares.binary().map(Path::to_owned)
    }

    /// The Kubernetes API that all cases share. It has service accounts and reviews their tokens.
    pub async fn kubernetes(&self) -> Checked<Arc<Kubernetes>> {
        if self.subject.cluster.is_none() {
            return Err(CaseError::NotJudged("a Kubernetes API that the server can reach".to_owned()));
        }
        let start = || async {
            Kubernetes::start(self.subject.gateway).await.map(Arc::new).map_err(CaseError::Broken)
        };
        self.subject.kubernetes.get_or_init(start).await.clone()
    }

    /// Runs `done` after the case has ended in any way and its mounts and policies are gone.
    pub fn afterwards(&self, done: impl Future<Output = ()> + Send + 'static) {
        self.afterwards.lock().unwrap().push(Box::pin(done));
    }

    /// The URL of the KMS that all cases share, with the documents' key. The first case that needs it starts
    /// it.
    pub async fn kms(&self) -> Checked<String> {
        let started = self.subject.kms.get_or_init(|| async {
            let kms = AwsKms::start(&self.subject.private).await;
            kms.map(Arc::new).map_err(|error| CaseError::NotJudged(error.to_string()))
        });
        started.await.clone().map(|kms| format!("http://{}", kms.address()))
    }

    /// The CA of the cluster's certificates, if Vaultquake started the cluster.
    pub fn ca_file(&self) -> Option<&Path> {
        self.subject.ca_file.as_deref()
    }

    /// A private folder for this case.
    pub fn folder(&self) -> Checked<PathBuf> {
        let folder = self.subject.private.join("cases").join(self.name.trim_end_matches('-'));
        std::fs::create_dir_all(&folder).map_err(CaseError::broken)?;
        Ok(folder)
    }

    /// Writes it to the list on disk before it is created, so that it is removed whatever happens.
    fn about_to_make(&self, made: CreatedResource) -> Checked {
        self.subject.made.append(&made).map_err(CaseError::broken)?;
        self.made.lock().unwrap().push(made);
        Ok(())
    }

    /// Removes what this case created on the cluster, in reverse order. The data of a standalone server ends
    /// with that server.
    pub(super) async fn clean_up(&self) {
        let operator = self.subject.operator();
        let made = std::mem::take(&mut *self.made.lock().unwrap());
        for made in made.iter().rev() {
            let path = match made {
                CreatedResource::Mount { path } => format!("sys/mounts/{path}"),
                CreatedResource::Auth { path } => format!("sys/auth/{path}"),
                CreatedResource::Policy { name } => format!("sys/policies/acl/{name}"),
                CreatedResource::Audit { path, .. } => format!("sys/audit/{path}"),
            };
            // Anything left over is found by its name when the run ends.
            let _ = operator.delete(&path).await;
        }
        let afterwards = std::mem::take(&mut *self.afterwards.lock().unwrap());
        for done in afterwards.into_iter().rev() {
            done.await;
        }
    }
}

/// The JSON object `body`, with the fields of `more` added or replaced.
pub(super) fn merged(mut body: Value, more: Value) -> Value {
    if let (Some(body), Value::Object(more)) = (body.as_object_mut(), more) {
        body.extend(more);
    }
    body
}
