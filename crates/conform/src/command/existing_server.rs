//! `conform --addr`: connects to a server that is already running.

use crate::SubjectChoice;
use crate::command::column::Column;
use crate::command::options::ConformOptions;
use vaultquake_client::{Client, Endpoint, explain_unreachable};
use vaultquake_cluster::backend::attach::product_of;
use vaultquake_core::attach::connection::{Connection, Options, variable_of_this_process};
use vaultquake_core::error::{CommandError, usage};
use vaultquake_input::shown;
use vaultquake_model::{AttachNode, NodeId, Server};
use vaultquake_run::watchdog::AttachRecord;

/// An existing server reports its own version.
pub async fn connect(
    options: &ConformOptions,
    addr: &str,
    token_file: &std::path::Path,
    progress: &mut dyn FnMut(&str),
) -> Result<Column, CommandError> {
    let given = Options::given(&options.addr, &options.ca_cert, &options.token_file);
    // The cases run in the root namespace.
    let variable =
        |name: &str| if name.ends_with("_NAMESPACE") { None } else { variable_of_this_process(name) };
    let connection = Connection::resolve(&given, &variable, progress)?;
    let endpoint = connection.endpoint.clone();
    let token = connection.token.clone().unwrap_or_default();
    if let Some(reason) = explain_unreachable(&endpoint, "the server", &connection.tls.ca_name).await {
        return Err(CommandError::setup(reason));
    }
    let client = Client::new(&endpoint).map_err(CommandError::setup)?;
    client.with_token(&token).get("auth/token/lookup-self").await.map_err(|error| {
        CommandError::setup(format!("the token in {} is not accepted: {error}", shown(token_file)))
    })?;
    let health = client.call(reqwest::Method::GET, "sys/health", None).await.map_err(CommandError::setup)?;
    let endpoint = if health.body["standby"] == true {
        active_behind(&client, addr, &connection, progress).await?
    } else {
        endpoint
    };
    let product = options.product.as_deref().unwrap_or(product_of(&health.body));
    let reported = health.body["version"].as_str().unwrap_or("unknown");
    let (product, version) = product.split_once('@').unwrap_or((product, reported));
    let server = Server { product: product.to_owned(), version: version.to_owned() };
    let destructive = options.allow_disturbing;
    let here = std::env::current_dir().map_err(CommandError::setup)?;
    let node = AttachNode { id: NodeId::new("n1"), api_addr: endpoint.url.clone(), ..AttachNode::default() };
    let record = AttachRecord {
        file: connection.into_attach_file(vec![node]).absolute_from(&here),
        hooks_in: here,
        cluster_id: health.body["cluster_id"].as_str().map(str::to_owned),
    };
    let choice = SubjectChoice::Address { endpoint, token, destructive };
    Ok(Column { choice: Some(choice), server, record: Some(record) })
}

/// A standby may respond to reads with older data than was just written, so requests go to the active node.
async fn active_behind(
    standby: &Client,
    addr: &str,
    connection: &Connection,
    progress: &mut dyn FnMut(&str),
) -> Result<Endpoint, CommandError> {
    let leader = standby.get("sys/leader").await.map_err(CommandError::setup)?;
    let active = leader.body["leader_address"].as_str().unwrap_or_default();
    if active.is_empty() {
        return Err(CommandError::setup(format!("--addr {addr} is a follower and reports no leader")));
    }
    progress(&format!("{addr} is a follower; requests go to the leader {active}"));
    connection
        .endpoint_at(active)
        .map_err(|error| usage(format!("--addr {addr} is a follower, and the leader {active}: {error}")))
}
