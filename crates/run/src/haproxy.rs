//! HAProxy's runtime API: the results of its health checks, and the commands with which an operator drains a
//! node.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::hosts::Host;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{NodeId, bail};

const RESPONDS_WITHIN: Duration = Duration::from_secs(8);

#[derive(Clone)]
pub struct RuntimeApi {
    /// `None` stands for this machine.
    pub host: Option<Arc<Host>>,
    pub socket: SocketAddr,
    /// `None` stands for all backends.
    pub backend: Option<String>,
}

impl RuntimeApi {
    async fn request(&self, command: &str) -> io::Result<String> {
        let exchange = async {
            let mut stream = match &self.host {
                Some(host) => host.connect(self.socket).await?,
                None => TcpStream::connect(self.socket).await?,
            };
            let mut response = String::new();
            stream.write_all(format!("{command}\n").as_bytes()).await?;
            stream.read_to_string(&mut response).await.map(|_| response)
        };
        tokio::time::timeout(RESPONDS_WITHIN, exchange).await?
    }

    pub async fn checks(&self) -> Result<Checks> {
        let table = self.request("show stat -1 4 -1 typed").await;
        Ok(Checks::parse(
            &table.context("HAProxy does not report its health checks")?,
            self.backend.as_deref(),
        ))
    }

    pub async fn execute(&self, command: &str) -> Result<()> {
        match self.request(command).await.context("HAProxy does not respond")?.trim() {
            "" => Ok(()),
            error => bail!("HAProxy refused `{command}`: {error}"),
        }
    }

    /// `None` if HAProxy does not know the node. Only a socket of the level `admin` shows addresses.
    pub async fn server_of(&self, cluster: &dyn Cluster, node: &NodeId) -> Result<Option<BalancedServer>> {
        let is_of_node = |address: SocketAddr| match self.host.as_ref().and(cluster.host(node)) {
            Some(host) => host.address == address.ip() || host.names().contains(&address.ip().to_string()),
            None => cluster.node(node).is_some_and(|node| node.endpoint.address == address),
        };
        self.server_at(is_of_node).await
    }

    /// The first server whose address fits.
    pub async fn server_at(&self, fits: impl Fn(SocketAddr) -> bool) -> Result<Option<BalancedServer>> {
        let checks = self.checks().await?;
        let has_address =
            |fields: &&Fields| fields.get("addr").and_then(|text| text.parse().ok()).is_some_and(&fits);
        Ok(checks.0.iter().filter(has_address).find_map(BalancedServer::from_fields))
    }
}

/// The fields of one server in `show stat`, by name.
type Fields = BTreeMap<String, String>;

pub struct BalancedServer {
    /// As `backend/server`.
    pub name: String,
    pub is_checked: bool,
    pub is_up: bool,
}

impl BalancedServer {
    fn from_fields(fields: &Fields) -> Option<Self> {
        let status = fields.get("status")?;
        Some(Self {
            name: format!("{}/{}", fields.get("pxname")?, fields.get("svname")?),
            is_checked: status != "no check",
            is_up: status.starts_with("UP") || status == "no check",
        })
    }
}

/// The health checks of all servers.
#[derive(Default)]
pub struct Checks(Vec<Fields>);

impl Checks {
    /// A line is `S.2.1.17.status.1:SGP:str:UP`.
    fn parse(table: &str, backend: Option<&str>) -> Self {
        let mut servers = BTreeMap::<_, Fields>::new();
        for line in table.lines() {
            if let [key, _, _, value] = line.splitn(4, ':').collect::<Vec<_>>()[..]
                && let [_, proxy, server, _, name, ..] = key.split('.').collect::<Vec<_>>()[..]
            {
                servers.entry((proxy, server)).or_default().insert(name.into(), value.into());
            }
        }
        servers.retain(|_, fields| backend.is_none() || fields.get("pxname").map(String::as_str) == backend);
        Self(servers.into_values().collect())
    }

    fn column(&self, name: &'static str) -> impl Iterator<Item = &str> {
        self.0.iter().map(move |fields| fields.get(name).map_or("", |value| value.trim_start_matches("* ")))
    }

    /// Until its first check, HAProxy sends requests to every node, and clients would keep those connections.
    pub fn are_complete(&self) -> bool {
        self.column("check_status").all(|status| status != "INI")
    }

    /// A check timed out, as it may on a busy machine, or a server is on its way up or down.
    pub fn may_change(&self) -> bool {
        self.column("check_status").any(|status| status.ends_with("TOUT"))
            || self.column("status").any(|status| status.starts_with("DOWN") && status.contains('/'))
    }

    /// No server is on its way up or down.
    pub fn are_settled(&self) -> bool {
        self.column("status").all(|status| !status.contains('/'))
    }

    /// Such as `a, b: DOWN, Layer7 wrong status 400 (Bad Request)`.
    pub fn describe(&self) -> String {
        let mut by_state = BTreeMap::<_, Vec<_>>::new();
        for fields in &self.0 {
            let field = |name: &str| fields.get(name).map_or("", String::as_str);
            let state = format!("{}, {} {}", field("status"), field("check_desc"), field("check_code"));
            let state = format!("{} ({})", state.trim_end_matches([',', ' ']), field("last_chk"));
            by_state.entry(state.replace(" ()", "")).or_default().push(field("svname"));
        }
        by_state
            .iter()
            .map(|(state, names)| format!("{}: {state}", names.join(", ")))
            .collect::<Vec<_>>()
            .join("; ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_backend_of_the_cluster_counts() {
        let table = "S.2.1.0.pxname.1:K:str:v\nS.2.1.1.svname.1:K:str:a\nS.2.1.17.status.1:S:str:DOWN\n\
                     S.2.1.56.last_chk.1:M:str:a: b\nS.3.1.36.check_status.1:M:str:* INI\n";
        assert!(!Checks::parse(table, None).are_complete());
        let checks = Checks::parse(table, Some("v"));
        assert_eq!((checks.are_complete(), &*checks.describe()), (true, "a: DOWN (a: b)"));
    }
}
