//! The API of one Kubernetes cluster, in one namespace that is always named.

use crate::api_proxy::NamedProxy;
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::serde::Serialize;
use k8s_openapi::serde::de::DeserializeOwned;
use kube::Resource;
use kube::api::{
    Api, ApiResource, AttachParams, AttachedProcess, DeleteParams, DynamicObject, ListParams, LogParams,
    Patch, PatchParams, PostParams,
};
use kube::client::UpgradeConnectionError;
use kube::config::{KubeConfigOptions, Kubeconfig};
use serde_json::Value;
use std::error::Error;
use std::fmt::Debug;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

const RESPONSE_WITHIN: Duration = Duration::from_secs(15);
const PIPE_BYTES: usize = 256 << 10;

#[derive(Debug, thiserror::Error)]
pub enum KubeError {
    #[error("{0}")]
    Config(#[source] vaultquake_model::error::Error),
    #[error("{what}: {message}")]
    Refused { what: String, code: u16, message: String },
    #[error("{what}: {reason}")]
    Failed { what: String, reason: String },
}

type Result<T, E = KubeError> = std::result::Result<T, E>;

impl KubeError {
    pub fn failed(what: &str, reason: impl ToString) -> Self {
        Self::Failed { what: what.to_owned(), reason: reason.to_string() }
    }

    pub fn is_code(&self, wanted: u16) -> bool {
        matches!(self, Self::Refused { code, .. } if *code == wanted)
    }

    pub fn is_missing(&self) -> bool {
        self.is_code(404)
    }

    fn from_client(what: &str, error: kube::Error) -> Self {
        let what = what.to_owned();
        match error {
            kube::Error::Api(status) => {
                Self::Refused { what, code: status.code, message: status.message.clone() }
            }
            // Commands in containers begin with a request whose refusal has no text.
            kube::Error::UpgradeConnection(UpgradeConnectionError::ProtocolSwitch(status)) => {
                Self::Refused { what, code: status.as_u16(), message: status.to_string() }
            }
            other => {
                // Only the innermost cause says more than `client error (Connect)`.
                let causes = std::iter::successors(Some(&other as &dyn Error), |error| Error::source(*error));
                Self::Failed { what, reason: causes.last().map(ToString::to_string).unwrap_or_default() }
            }
        }
    }
}

#[derive(Clone)]
pub struct KubeApi {
    client: kube::Client,
    pub namespace: String,
}

/// The objects of one kind. Every request has a time limit, and every error names the request.
#[derive(Clone)]
pub struct Handle<K> {
    api: Api<K>,
    plural: String,
    /// `None` for the whole cluster.
    namespace: Option<String>,
}

/// A kind of object that the API reads and writes.
pub trait ApiErrorKind: Resource + Clone + Debug + Serialize + DeserializeOwned {}
impl<K: Resource + Clone + Debug + Serialize + DeserializeOwned> ApiErrorKind for K {}

impl<K: ApiErrorKind> Handle<K> {
    /// For subresources and options, together with [`KubeApi::request`].
    pub fn raw(&self) -> &Api<K> {
        &self.api
    }

    /// The request in the words of `kubectl`.
    fn what(&self, verb: &str, name: Option<&str>) -> String {
        let name = name.map(|name| format!("/{name}")).unwrap_or_default();
        let in_namespace =
            self.namespace.as_ref().map(|name| format!(" in namespace {name}")).unwrap_or_default();
        format!("{verb} {}{name}{in_namespace}", self.plural)
    }

    pub async fn get(&self, name: &str) -> Result<K> {
        KubeApi::request(&self.what("get", Some(name)), self.api.get(name)).await
    }

    /// The object, or `None` if there is none.
    pub async fn find(&self, name: &str) -> Result<Option<K>> {
        match self.get(name).await {
            Err(error) if error.is_missing() => Ok(None),
            other => other.map(Some),
        }
    }

    /// An empty selector selects all objects.
    pub async fn list(&self, label_selector: &str) -> Result<Vec<K>> {
        let label_selector = if label_selector.is_empty() { None } else { Some(label_selector.to_owned()) };
        self.list_with(&ListParams { label_selector, ..ListParams::default() }).await
    }

    pub async fn list_with(&self, params: &ListParams) -> Result<Vec<K>> {
        Ok(KubeApi::request(&self.what("list", None), self.api.list(params)).await?.items)
    }

    pub async fn create(&self, object: &K) -> Result<K> {
        let what = self.what("create", object.meta().name.as_deref());
        KubeApi::request(&what, self.api.create(&PostParams::default(), object)).await
    }

    /// A JSON merge patch (RFC 7396).
    pub async fn merge(&self, name: &str, change: &Value) -> Result<K> {
        let params = PatchParams::default();
        let patch = Patch::Merge(change);
        KubeApi::request(&self.what("patch", Some(name)), self.api.patch(name, &params, &patch)).await
    }

    /// An object that is gone already is no error.
    pub async fn delete(&self, name: &str) -> Result<()> {
        self.delete_with(name, &DeleteParams::default()).await
    }

    /// Deletes with a grace period or preconditions. An object that is gone already is no error.
    pub async fn delete_with(&self, name: &str, params: &DeleteParams) -> Result<()> {
        match KubeApi::request(&self.what("delete", Some(name)), self.api.delete(name, params)).await {
            Err(error) if !error.is_missing() => Err(error),
            _ => Ok(()),
        }
    }
}

/// The output of a command in a container.
pub struct ExecOutput {
    pub stdout: Vec<u8>,
    pub stderr: String,
    /// `None` if it succeeded, otherwise the reason as Kubernetes says it.
    pub failed: Option<String>,
}

/// Returns the `proxy-url` of a context. It leaves a placeholder, without which `kube` would read the
/// environment, and fail on a value there that does not apply.
fn take_proxy(kubeconfig: &mut Kubeconfig, context: &str) -> Option<String> {
    let wanted = &kubeconfig.contexts.iter().find(|known| known.name == context)?.context.as_ref()?.cluster;
    let cluster = kubeconfig.clusters.iter_mut().find(|known| known.name == *wanted)?.cluster.as_mut()?;
    cluster.proxy_url.replace("http://unused.invalid".to_owned())
}

impl KubeApi {
    /// Reads the kubeconfig of this user. Without a context this program must be in a pod, and uses the pod's
    /// service account.
    pub async fn open(context: Option<&str>, namespace: &str) -> Result<Self> {
        let mut of_kubeconfig = None;
        let mut config = match context {
            Some(context) => {
                let mut read = Kubeconfig::read().map_err(|error| KubeError::Config(error.into()))?;
                if !read.contexts.iter().any(|known| known.name == context) {
                    let known: Vec<_> = read.contexts.iter().map(|known| known.name.as_str()).collect();
                    let known = if known.is_empty() { "no context".to_owned() } else { known.join(", ") };
                    let reason = format!("the kubeconfig has no context `{context}`; it has {known}");
                    return Err(KubeError::Config(reason.into()));
                }
                of_kubeconfig = take_proxy(&mut read, context);
                let options =
                    KubeConfigOptions { context: Some(context.to_owned()), ..KubeConfigOptions::default() };
                let config = kube::Config::from_custom_kubeconfig(read, &options).await;
                config.map_err(|error| KubeError::Config(error.into()))?
            }
            None => kube::Config::incluster().map_err(|_| {
                let reason =
                    "name the context of your kubeconfig with --context; the current one is never used";
                KubeError::Config(reason.into())
            })?,
        };
        config.proxy_url = None;
        // A pod reaches its own API server directly.
        let variable = |name: &str| if context.is_some() { std::env::var(name).ok() } else { None };
        let client = match NamedProxy::to(&config.cluster_url, of_kubeconfig, &variable) {
            None => kube::Client::try_from(config).map_err(|error| KubeError::Config(error.into()))?,
            Some(proxy) => {
                let client = proxy.client(config).map_err(KubeError::Config)?;
                let reached =
                    Self::request("the API server cannot be reached", client.apiserver_version()).await;
                if let Err(error @ KubeError::Failed { .. }) = reached {
                    return Err(KubeError::Config(proxy.explain(&error.to_string()).into()));
                }
                client
            }
        };
        Ok(Self { client, namespace: namespace.to_owned() })
    }

    /// The objects of a kind in the namespace.
    pub fn namespaced<K>(&self) -> Handle<K>
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope>,
    {
        self.in_namespace(&self.namespace)
    }

    /// The objects of a kind in another namespace.
    pub fn in_namespace<K>(&self, namespace: &str) -> Handle<K>
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope>,
    {
        let api = Api::namespaced(self.client.clone(), namespace);
        Handle { api, plural: K::plural(&()).into_owned(), namespace: Some(namespace.to_owned()) }
    }

    /// The objects of a kind that has no namespace. Those of other kinds can be listed with it, across all
    /// namespaces.
    pub fn cluster_wide<K: Resource<DynamicType = ()>>(&self) -> Handle<K> {
        Handle { api: Api::all(self.client.clone()), plural: K::plural(&()).into_owned(), namespace: None }
    }

    /// The objects of a custom resource in the namespace.
    pub fn dynamic(&self, resource: &ApiResource) -> Handle<DynamicObject> {
        let api = Api::namespaced_with(self.client.clone(), &self.namespace, resource);
        Handle { api, plural: resource.plural.clone(), namespace: Some(self.namespace.clone()) }
    }

    /// Gives a request of the crate `kube` a time limit, and its error the name `what`.
    pub async fn request<T>(what: &str, request: impl Future<Output = Result<T, kube::Error>>) -> Result<T> {
        let late = |_| KubeError::failed(what, format!("no response within {} s", RESPONSE_WITHIN.as_secs()));
        let response = tokio::time::timeout(RESPONSE_WITHIN, request).await.map_err(late)?;
        response.map_err(|error| KubeError::from_client(what, error))
    }

    /// Reads the log of a container.
    pub async fn log(&self, what: &str, pod: &str, container: &str, params: LogParams) -> Result<String> {
        let params = LogParams { container: Some(container.to_owned()), ..params };
        Self::request(what, self.namespaced::<Pod>().api.logs(pod, &params)).await
    }

    /// Runs a command in a container and waits for its end. `input` becomes its standard input, which stays
    /// open until it ends: old servers cannot close it alone.
    pub async fn run_in(
        &self,
        pod: &str,
        container: &str,
        command: &[&str],
        input: Option<&[u8]>,
        within: Duration,
    ) -> Result<ExecOutput> {
        let what = format!("a command in {pod}");
        let running = async {
            let process = self.start_in(pod, container, command, input.is_some(), &what).await?;
            Self::wait_for_end(process, input, &what).await
        };
        let done = tokio::time::timeout(within, running).await;
        done.map_err(|_| KubeError::failed(&what, format!("not done within {} s", within.as_secs())))?
    }

    async fn start_in(
        &self,
        pod: &str,
        container: &str,
        command: &[&str],
        has_input: bool,
        what: &str,
    ) -> Result<AttachedProcess> {
        let pods: Api<Pod> = Api::namespaced(self.client.clone(), &self.namespace);
        let params = AttachParams::default()
            .container(container)
            .stdin(has_input)
            .max_stdin_buf_size(PIPE_BYTES)
            .max_stdout_buf_size(PIPE_BYTES);
        pods.exec(pod, command.to_vec(), &params).await.map_err(|error| KubeError::from_client(what, error))
    }

    /// Runs a command in a container on these streams, until one of them ends. What it writes to its standard
    /// error becomes the error.
    pub async fn talk_with(
        &self,
        pod: &str,
        container: &str,
        command: &[&str],
        mut input: impl AsyncRead + Unpin,
        mut output: impl AsyncWrite + Unpin,
    ) -> Result<()> {
        let what = format!("a command in {pod}");
        let mut process = self.start_in(pod, container, command, true, &what).await?;
        let streams = process.stdin().zip(process.stdout()).zip(process.stderr());
        let ((mut stdin, mut stdout), mut stderr) = streams.expect("all three were asked for");
        let mut errors = String::new();
        let heard = async {
            tokio::join!(tokio::io::copy(&mut stdout, &mut output), stderr.read_to_string(&mut errors)).0
        };
        let copied = tokio::select! {
            Ok(bytes) = tokio::io::copy(&mut input, &mut stdin) => Ok(bytes),
            copied = heard => copied,
        };
        copied.map_err(|error| KubeError::failed(&what, error))?;
        if errors.is_empty() { Ok(()) } else { Err(KubeError::failed(&what, errors.trim())) }
    }

    async fn wait_for_end(
        mut process: AttachedProcess,
        input: Option<&[u8]>,
        what: &str,
    ) -> Result<ExecOutput> {
        let (mut stdout, mut stderr) = process.stdout().zip(process.stderr()).expect("both were asked for");
        let status = process.take_status();
        let mut stdin = process.stdin();
        let write = async {
            if let (Some(stdin), Some(input)) = (&mut stdin, input) {
                stdin.write_all(input).await?;
                stdin.flush().await?;
            }
            std::io::Result::Ok(())
        };
        let mut out = Vec::new();
        let mut err = Vec::new();
        let (wrote, read, read_too) =
            tokio::join!(write, stdout.read_to_end(&mut out), stderr.read_to_end(&mut err));
        let status = match status {
            Some(status) => status.await,
            None => None,
        };
        let stderr = String::from_utf8_lossy(&err).trim().to_owned();
        let Some(status) = status else {
            let broken = wrote.and(read).and(read_too).err();
            let reason = broken.map_or("the connection ended early".to_owned(), |error| error.to_string());
            return Err(KubeError::failed(what, reason));
        };
        let is_success = status.status.as_deref() == Some("Success");
        let failed =
            if is_success { None } else { Some(status.message.unwrap_or_else(|| "it failed".to_owned())) };
        Ok(ExecOutput { stdout: out, stderr, failed })
    }

    /// A connection to a port of a pod, through the API server.
    pub async fn connect(&self, pod: &str, port: u16) -> Result<impl AsyncRead + AsyncWrite + Unpin + use<>> {
        let what = format!("port {port} of {pod}");
        let pods: Api<Pod> = Api::namespaced(self.client.clone(), &self.namespace);
        let mut forwarder =
            pods.portforward(pod, &[port]).await.map_err(|error| KubeError::from_client(&what, error))?;
        let stream = forwarder.take_stream(port);
        // The forwarder ends with its last stream.
        tokio::spawn(forwarder.join());
        stream.ok_or_else(|| KubeError::Failed { what, reason: "there is no stream".to_owned() })
    }
}
