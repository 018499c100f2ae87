//! The API of one Kubernetes cluster, in one namespace that is always named.

use crate::objects::Objects;
use hyper::Request;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, AttachParams, AttachedProcess};
use kube::client::UpgradeConnectionError;
use kube::config::{KubeConfigOptions, Kubeconfig};
use serde_json::Value;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

/// The kinds that describe a cluster of Vault or OpenBao, and where the API lists them. All but the last three are in the
/// namespace.
const KINDS: [(&str, &str); 9] = [
    ("StatefulSet", "/apis/apps/v1/namespaces/{ns}/statefulsets"),
    ("Pod", "/api/v1/namespaces/{ns}/pods"),
    ("Service", "/api/v1/namespaces/{ns}/services"),
    ("ConfigMap", "/api/v1/namespaces/{ns}/configmaps"),
    ("PersistentVolumeClaim", "/api/v1/namespaces/{ns}/persistentvolumeclaims"),
    ("PodDisruptionBudget", "/apis/policy/v1/namespaces/{ns}/poddisruptionbudgets"),
    ("PersistentVolume", "/api/v1/persistentvolumes"),
    ("StorageClass", "/apis/storage.k8s.io/v1/storageclasses"),
    ("Node", "/api/v1/nodes"),
];
/// Kubernetes before 1.21 has no other.
const OLD_BUDGETS: &str = "/apis/policy/v1beta1/namespaces/{ns}/poddisruptionbudgets";

const ANSWER_WITHIN: Duration = Duration::from_secs(15);
const PIPE_BYTES: usize = 256 << 10;

#[derive(Debug, thiserror::Error)]
pub enum KubeError {
    #[error("{0}")]
    Config(String),
    #[error("{what}: {message}")]
    Refused { what: String, code: u16, message: String },
    #[error("{what}: {why}")]
    Failed { what: String, why: String },
}

impl KubeError {
    pub fn failed(what: &str, why: impl ToString) -> Self {
        Self::Failed { what: what.to_owned(), why: why.to_string() }
    }

    pub fn is_code(&self, wanted: u16) -> bool {
        matches!(self, Self::Refused { code, .. } if *code == wanted)
    }

    pub fn is_missing(&self) -> bool {
        self.is_code(404)
    }

    fn of(what: &str, error: kube::Error) -> Self {
        let what = what.to_owned();
        match error {
            kube::Error::Api(status) => {
                Self::Refused { what, code: status.code, message: status.message.clone() }
            }
            // Commands in containers begin with a request whose refusal has no text.
            kube::Error::UpgradeConnection(UpgradeConnectionError::ProtocolSwitch(status)) => {
                Self::Refused { what, code: status.as_u16(), message: status.to_string() }
            }
            other => Self::Failed { what, why: other.to_string() },
        }
    }
}

#[derive(Clone)]
pub struct KubeApi {
    client: kube::Client,
    pub namespace: String,
}

/// The output of a command in a container.
pub struct ExecOutput {
    pub stdout: Vec<u8>,
    pub stderr: String,
    /// `None` if it succeeded, otherwise the reason as Kubernetes says it.
    pub failed: Option<String>,
}

impl KubeApi {
    /// Reads the kubeconfig of this user. Without a context this program must be in a pod, and uses the pod's service
    /// account.
    pub async fn open(context: Option<&str>, namespace: &str) -> Result<Self, KubeError> {
        let config = match context {
            Some(context) => {
                let read = Kubeconfig::read().map_err(|error| KubeError::Config(error.to_string()))?;
                if !read.contexts.iter().any(|known| known.name == context) {
                    let known: Vec<_> = read.contexts.iter().map(|known| known.name.as_str()).collect();
                    let known = if known.is_empty() { "no context".to_owned() } else { known.join(", ") };
                    let why = format!("the kubeconfig has no context `{context}`; it has {known}");
                    return Err(KubeError::Config(why));
                }
                let options =
                    KubeConfigOptions { context: Some(context.to_owned()), ..KubeConfigOptions::default() };
                let config = kube::Config::from_custom_kubeconfig(read, &options).await;
                config.map_err(|error| KubeError::Config(error.to_string()))?
            }
            None => kube::Config::incluster().map_err(|_| {
                let why = "name the context of your kubeconfig with --context; the current one is never used";
                KubeError::Config(why.to_owned())
            })?,
        };
        let client = kube::Client::try_from(config).map_err(|error| KubeError::Config(error.to_string()))?;
        Ok(Self { client, namespace: namespace.to_owned() })
    }

    /// The path of an object in the namespace, or of all of a kind if `name` is empty. The group of pods and services is
    /// empty. The version is `v1` unless the group names one.
    pub fn path(&self, group: &str, plural: &str, name: &str) -> String {
        let base = match group {
            "" => "/api/v1".to_owned(),
            group if group.contains('/') => format!("/apis/{group}"),
            group => format!("/apis/{group}/v1"),
        };
        let path = format!("{base}/namespaces/{}/{plural}", self.namespace);
        if name.is_empty() { path } else { format!("{path}/{name}") }
    }

    async fn send(
        &self,
        request: hyper::http::request::Builder,
        body: Vec<u8>,
        what: &str,
    ) -> Result<Value, KubeError> {
        let failed = |why: String| KubeError::Failed { what: what.to_owned(), why };
        let request = request.body(body).map_err(|error| failed(error.to_string()))?;
        let asked = tokio::time::timeout(ANSWER_WITHIN, self.client.request::<Value>(request)).await;
        let response =
            asked.map_err(|_| failed(format!("no answer within {} s", ANSWER_WITHIN.as_secs())))?;
        response.map_err(|error| KubeError::of(what, error))
    }

    pub async fn get(&self, path: &str) -> Result<Value, KubeError> {
        self.send(Request::get(path), Vec::new(), &format!("GET {path}")).await
    }

    /// The object, or `None` if there is none.
    pub async fn find(&self, path: &str) -> Result<Option<Value>, KubeError> {
        match self.get(path).await {
            Ok(object) => Ok(Some(object)),
            Err(error) if error.is_missing() => Ok(None),
            Err(error) => Err(error),
        }
    }

    pub async fn create(&self, path: &str, object: &Value) -> Result<Value, KubeError> {
        let request = Request::post(path).header("content-type", "application/json");
        self.send(request, object.to_string().into_bytes(), &format!("POST {path}")).await
    }

    /// A JSON merge patch (RFC 7396).
    pub async fn merge(&self, path: &str, change: &Value) -> Result<Value, KubeError> {
        let request = Request::patch(path).header("content-type", "application/merge-patch+json");
        self.send(request, change.to_string().into_bytes(), &format!("PATCH {path}")).await
    }

    /// Merges lists of containers by their names, which a plain merge would replace.
    pub async fn merge_strategically(&self, path: &str, change: &Value) -> Result<Value, KubeError> {
        let request = Request::patch(path).header("content-type", "application/strategic-merge-patch+json");
        self.send(request, change.to_string().into_bytes(), &format!("PATCH {path}")).await
    }

    /// `options` are `DeleteOptions`. An object that is gone already is no error.
    pub async fn delete(&self, path: &str, options: &Value) -> Result<(), KubeError> {
        let request = Request::delete(path).header("content-type", "application/json");
        match self.send(request, options.to_string().into_bytes(), &format!("DELETE {path}")).await {
            Err(error) if !error.is_missing() => Err(error),
            _ => Ok(()),
        }
    }

    /// Everything that describes the cluster. Kinds that may not be read are noted.
    pub async fn read_all(&self) -> Result<Objects, KubeError> {
        let mut objects = Objects::default();
        for (kind, path) in KINDS {
            let list = match self.get(&path.replace("{ns}", &self.namespace)).await {
                Err(error) if error.is_missing() && kind == "PodDisruptionBudget" => {
                    self.get(&OLD_BUDGETS.replace("{ns}", &self.namespace)).await
                }
                other => other,
            };
            match list {
                Ok(list) => {
                    for mut item in list["items"].as_array().cloned().unwrap_or_default() {
                        // Inside a list, the API leaves the kind out.
                        item["kind"] = kind.into();
                        objects.add(item);
                    }
                }
                // Without these two no rule can be checked.
                Err(error) if matches!(kind, "StatefulSet" | "Pod") => return Err(error),
                Err(KubeError::Refused { .. }) => objects.not_read(kind),
                Err(error) => return Err(error),
            }
        }
        Ok(objects)
    }

    /// Runs a command in a container and waits for its end. `input` becomes its standard input, which stays open until it
    /// ends: old servers cannot close it alone.
    pub async fn run_in(
        &self,
        pod: &str,
        container: &str,
        command: &[&str],
        input: Option<&[u8]>,
        within: Duration,
    ) -> Result<ExecOutput, KubeError> {
        let what = format!("a command in {pod}");
        let running = self.run_to_the_end(pod, container, command, input, &what);
        let done = tokio::time::timeout(within, running).await;
        done.map_err(|_| KubeError::Failed {
            what: what.clone(),
            why: format!("not done within {} s", within.as_secs()),
        })?
    }

    async fn start_in(
        &self,
        pod: &str,
        container: &str,
        command: &[&str],
        has_input: bool,
        what: &str,
    ) -> Result<AttachedProcess, KubeError> {
        let pods: Api<Pod> = Api::namespaced(self.client.clone(), &self.namespace);
        let params = AttachParams::default()
            .container(container)
            .stdin(has_input)
            .max_stdin_buf_size(PIPE_BYTES)
            .max_stdout_buf_size(PIPE_BYTES);
        pods.exec(pod, command.to_vec(), &params).await.map_err(|error| KubeError::of(what, error))
    }

    /// Runs a command in a container on these streams, until one of them ends. What it writes to its standard error
    /// becomes the error.
    pub async fn talk_with(
        &self,
        pod: &str,
        container: &str,
        command: &[&str],
        mut input: impl AsyncRead + Unpin,
        mut output: impl AsyncWrite + Unpin,
    ) -> Result<(), KubeError> {
        let what = format!("a command in {pod}");
        let mut process = self.start_in(pod, container, command, true, &what).await?;
        let streams = process.stdin().zip(process.stdout()).zip(process.stderr());
        let ((mut stdin, mut stdout), mut stderr) = streams.expect("all three were asked for");
        let mut said = String::new();
        let heard = async {
            tokio::join!(tokio::io::copy(&mut stdout, &mut output), stderr.read_to_string(&mut said)).0
        };
        let copied = tokio::select! {
            Ok(bytes) = tokio::io::copy(&mut input, &mut stdin) => Ok(bytes),
            copied = heard => copied,
        };
        copied.map_err(|error| KubeError::failed(&what, error))?;
        if said.is_empty() { Ok(()) } else { Err(KubeError::failed(&what, said.trim())) }
    }

    async fn run_to_the_end(
        &self,
        pod: &str,
        container: &str,
        command: &[&str],
        input: Option<&[u8]>,
        what: &str,
    ) -> Result<ExecOutput, KubeError> {
        let failed = |why: String| KubeError::Failed { what: what.to_owned(), why };
        let mut process = self.start_in(pod, container, command, input.is_some(), what).await?;
        let (mut stdout, mut stderr) = (process.stdout(), process.stderr());
        let status = process.take_status();
        let mut stdin = process.stdin();
        let write = async {
            if let (Some(stdin), Some(input)) = (&mut stdin, input) {
                stdin.write_all(input).await?;
                stdin.flush().await?;
            }
            std::io::Result::Ok(())
        };
        let (mut out, mut err) = (Vec::new(), Vec::new());
        let read_out = async {
            if let Some(stdout) = &mut stdout {
                stdout.read_to_end(&mut out).await?;
            }
            std::io::Result::Ok(())
        };
        let read_err = async {
            if let Some(stderr) = &mut stderr {
                stderr.read_to_end(&mut err).await?;
            }
            std::io::Result::Ok(())
        };
        let (wrote, read, read_too) = tokio::join!(write, read_out, read_err);
        let status = match status {
            Some(status) => status.await,
            None => None,
        };
        let stderr = String::from_utf8_lossy(&err).trim().to_owned();
        let Some(status) = status else {
            let broken = [wrote, read, read_too].into_iter().find_map(Result::err);
            return Err(failed(
                broken.map_or("the connection ended early".to_owned(), |error| error.to_string()),
            ));
        };
        let is_success = status.status.as_deref() == Some("Success");
        let failed = (!is_success).then(|| status.message.unwrap_or_else(|| "it failed".to_owned()));
        Ok(ExecOutput { stdout: out, stderr, failed })
    }

    /// A connection to a port of a pod, through the API server.
    pub async fn connect(
        &self,
        pod: &str,
        port: u16,
    ) -> Result<impl AsyncRead + AsyncWrite + Unpin + use<>, KubeError> {
        let what = format!("port {port} of {pod}");
        let pods: Api<Pod> = Api::namespaced(self.client.clone(), &self.namespace);
        let mut forwarder =
            pods.portforward(pod, &[port]).await.map_err(|error| KubeError::of(&what, error))?;
        let stream = forwarder.take_stream(port);
        // The forwarder ends with its last stream.
        tokio::spawn(forwarder.join());
        stream.ok_or_else(|| KubeError::Failed { what, why: "there is no stream".to_owned() })
    }
}
