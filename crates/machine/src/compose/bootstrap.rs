//! Sets up started containers as the blueprint documents it, and writes the files to attach to them.

use super::attach_file::{attach_file, token_file, unseal_keys_file};
use super::files::write_private;
use super::ports::nodes_in;
use super::{API_PORT, COMPOSE_FILE, ComposeError, ca_file, scheme};
use std::fmt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use vaultquake_client::{Client, Endpoint, TlsMaterial, wait_until};
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::bootstrap::{self, BootstrapError, Progress};
use vaultquake_model::{Blueprint, NodeId};

const LISTEN_WITHIN: Duration = Duration::from_secs(30);
const EVERY: Duration = Duration::from_millis(100);

/// A cluster that is ready to attach to. Its `Display` is the text for users.
#[derive(Debug)]
pub struct Bootstrapped {
    pub cluster_id: String,
    pub endpoints: Vec<(NodeId, String)>,
    /// Contains the root token; mode 0600.
    pub token_file: PathBuf,
    /// For `run --backend attach --cluster`.
    pub attach_file: PathBuf,
}

/// Initialises, unseals and joins the nodes of the Compose file in `out` and sets up the blueprint. Writes
/// the token, the unseal keys and the attach file to `out`.
///
/// # Errors
/// The files do not exist, a node does not respond, or a node is already initialised.
pub async fn bootstrap(
    blueprint: &Blueprint,
    out: &Path,
    progress: &dyn Progress,
) -> Result<Bootstrapped, ComposeError> {
    let out = std::path::absolute(out).map_err(ComposeError::io("cannot find", out))?;
    let compose = out.join(COMPOSE_FILE);
    if !compose.is_file() {
        return Err(ComposeError::NotWritten { path: compose, blueprint: blueprint.name.clone(), out });
    }
    let failed = |error: &dyn fmt::Display| ComposeError::Failed(error.to_string());
    let ca = if blueprint.tls.enabled { Some(ca_file(&out)) } else { None };
    let tls = ca.as_ref().map(|ca| TlsMaterial::from_files(ca, None));
    let tls = tls.transpose().map_err(|error| failed(&error))?;
    let planned = nodes_in(blueprint, &compose)?;
    let mut nodes = Vec::new();
    for node in &planned {
        let url = format!("{}://127.0.0.1:{}", scheme(blueprint), node.host_port);
        let endpoint = Endpoint::new(&url, tls.as_ref()).map_err(|error| failed(&error))?;
        nodes.push(Node { id: NodeId::new(&node.id), endpoint });
    }
    for node in &nodes {
        is_new(node, &out).await?;
    }
    // Containers reach a node by its name. Inside a container, 127.0.0.1 is the container itself.
    let first = planned.first().map(|node| format!("{}://{}:{API_PORT}", scheme(blueprint), node.id));
    let formed =
        bootstrap::form_running(&nodes, first.as_deref(), &blueprint.seal, ca.as_deref(), progress).await?;
    let mut access = formed.access;
    // Saved before the next step can fail: without these keys the cluster could never be unsealed again.
    write_private(&token_file(&out), &access.root_token)?;
    let keys: String = access.unseal_keys.iter().map(|key| format!("{key}\n")).collect();
    write_private(&unseal_keys_file(&out), &keys)?;

    let api = |error| ComposeError::Bootstrap(BootstrapError::Api(error));
    let client = Client::new(&nodes[0].endpoint).map_err(api)?;
    let operator = client.with_token(&access.root_token);
    bootstrap::enable_audit(&operator, blueprint, None, progress).await?;
    bootstrap::apply(&operator, blueprint, "", None, &mut access, progress).await?;
    let health = client.get("sys/health").await.map_err(api)?;
    let cluster_id = health.body["cluster_id"].as_str().unwrap_or_default().to_owned();
    let attach = attach_file(blueprint, &planned, &out, &cluster_id);
    let yaml = serde_saphyr::to_string(&attach).map_err(|error| failed(&error))?;
    let path = out.join("cluster.yaml");
    write_private(&path, &yaml)?;
    let endpoints = nodes.into_iter().map(|node| (node.id, node.endpoint.url)).collect();
    Ok(Bootstrapped { cluster_id, endpoints, token_file: token_file(&out), attach_file: path })
}

/// Waits until the node responds, and checks that it is not initialised.
async fn is_new(node: &Node, out: &Path) -> Result<(), ComposeError> {
    let id = node.id.clone();
    let url = node.endpoint.url.clone();
    let client = Client::new(&node.endpoint).map_err(BootstrapError::from)?.for_polling();
    let listening = wait_until("the node answers", LISTEN_WITHIN, EVERY, || async {
        client.get("sys/init").await.map_err(|error| error.to_string())
    });
    match listening.await {
        Ok(response) if response.body["initialized"] == false => Ok(()),
        Ok(_) => Err(ComposeError::Initialised { node: id, url }),
        Err(error) => Err(ComposeError::NotUp { node: id, url, why: error.to_string(), out: out.to_owned() }),
    }
}

impl fmt::Display for Bootstrapped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (id, url) in &self.endpoints {
            writeln!(f, "{id}           {url}")?;
        }
        writeln!(f, "token file   {}", self.token_file.display())?;
        writeln!(f, "attach file  {}", self.attach_file.display())
    }
}
