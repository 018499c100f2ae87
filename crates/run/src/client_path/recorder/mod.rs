//! Stands between an application and its address, and writes to the journal what the application does.
//!
//! * **It forgives nothing.** Each connection has one of its own to the server, which is opened first.
//!   Nothing is repeated, and no time is limited. A port is closed while its node refuses connections.
//! * **Each node has a port,** and a redirect is rewritten to it, so that the application has to follow it
//!   itself.
//! * **A token of ours is renewed on the same route,** which shows when the application could have been
//!   served.

mod relay;
#[cfg(test)]
mod tests;
mod tls;

pub(super) use tls::CertificateStandIn;

use super::setting::{ClientEnvironment, Trust};
use crate::ledger::{self, Ledger, ProvidedLogins};
use relay::{Port, Upstream};
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;
use tls::RelayTls;
use tokio::task::JoinSet;
use vaultquake_client::Client;
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::hosts::Host;
use vaultquake_cluster::machine::ports::{self, ReservedPort};
use vaultquake_cluster::tasks::spawn_in;
use vaultquake_model::error::Result;

const PROBE_EVERY: Duration = Duration::from_millis(500);
const PROBE_WITHIN: Duration = Duration::from_secs(2);

/// Dropping it closes its ports and connections.
pub(super) struct Recorder {
    /// The address for the application.
    pub url: String,
    pub ledger: Arc<Ledger>,
    tasks: JoinSet<()>,
    _ports: Vec<ReservedPort>,
}

/// What only some recorders need.
#[derive(Default)]
pub(super) struct RecorderOptions<'o> {
    /// It listens on the loopback of this host, or else on that of this machine.
    pub host: Option<&'o Arc<Host>>,
    pub logins: ProvidedLogins,
    pub certificates: Option<CertificateStandIn>,
}

impl Recorder {
    pub async fn start(
        id: &str,
        route: &Node,
        setting: &ClientEnvironment<'_>,
        trust: &Trust,
        options: RecorderOptions<'_>,
    ) -> Result<Self> {
        let RecorderOptions { host, logins, certificates } = options;
        let node_index = setting.nodes.iter().position(|node| node.endpoint.url == route.endpoint.url);
        let targets: Vec<_> = setting.nodes.iter().chain(node_index.is_none().then_some(route)).collect();
        let ports = ports::reserve(targets.len())?;
        let url_of = |index: usize| {
            format!(
                "{}://{}",
                if targets[index].endpoint.tls.is_some() { "https" } else { "http" },
                ports[index].addr()
            )
        };
        let url = url_of(node_index.unwrap_or(setting.nodes.len()));
        let mut redirects: Vec<_> =
            (0..).zip(&targets).map(|(index, node)| (node.endpoint.url.clone(), url_of(index))).collect();
        let advertised: Vec<_> = setting
            .hosted
            .iter()
            .flat_map(|hosted| &hosted.nodes)
            .map(|node| node.config.api_addr())
            .collect();
        for (index, address) in advertised.iter().enumerate() {
            let is_shared = advertised.iter().filter(|other| *other == address).count() > 1;
            redirects.extend(
                address.clone().map(|address| (address, if is_shared { url.clone() } else { url_of(index) })),
            );
        }

        let ledger = Arc::new(Ledger::new(id, setting.journal, logins, setting.mask));
        let mut tasks = JoinSet::new();
        for (index, node) in targets.iter().enumerate() {
            let tls = RelayTls::new(&node.endpoint, trust, certificates.as_ref())?;
            let upstream = Upstream {
                endpoint: node.endpoint.clone(),
                tls,
                redirects: redirects.clone(),
                ledger: ledger.clone(),
            };
            let port = Port {
                address: ports[index].addr(),
                host: host.cloned(),
                follows_node: index < setting.nodes.len(),
            };
            spawn_in(&mut tasks, port.serve(upstream)?);
        }
        let token = setting.create_token(json!({ "policies": ["default"], "period": "1h" })).await?;
        let probe = Client::new(&route.endpoint)?.without_quota_wait().with_timeout(Some(PROBE_WITHIN));
        spawn_in(&mut tasks, probe_route(probe.with_token(&token), ledger.clone()));
        Ok(Self { url, ledger, tasks, _ports: ports })
    }

    /// The task ends with the recorder.
    pub fn spawn(&mut self, task: impl Future<Output = ()> + Send + 'static) {
        spawn_in(&mut self.tasks, task);
    }
}

async fn probe_route(client: Client, ledger: Arc<Ledger>) {
    loop {
        let sent_ms = ledger.journal.now_ms();
        ledger.note_route(client.post(ledger::RENEW_SELF, json!({})).await.is_ok(), sent_ms);
        // An application may take longer to start than its token lives.
        if let Some(token) = ledger.unused_token() {
            let _ = client.with_token(&token).post(ledger::RENEW_SELF, json!({})).await;
        }
        ledger.flush();
        tokio::time::sleep(PROBE_EVERY).await;
    }
}
