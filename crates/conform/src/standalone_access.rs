//! How a case starts standalone servers and reaches them.

use crate::{CaseContext, CaseError, Checked, SpareConfig, StandaloneServer, Storage};
use serde_json::json;
use vaultquake_cluster::backend::Node;
use vaultquake_model::NodeId;

/// The errors of servers that do not know a storage or a seal.
const UNKNOWN: [&str; 5] = [
    "unknown storage type",
    "Unknown storage type",
    "unknown wrapper",
    "unknown seal type",
    "Unknown KMS type",
];

impl StandaloneServer {
    /// Access to the server. `token` may be empty.
    pub(super) fn context(&self, ctx: &CaseContext, token: &str) -> CaseContext {
        let node = Node { id: NodeId::new(self.name.as_str()), endpoint: self.endpoint.clone() };
        ctx.at(node, self.client.clone(), token, "spare ")
    }
}

impl CaseContext {
    /// Starts a server for this case. It is not initialised.
    pub async fn spare(&self, config: SpareConfig) -> Checked<StandaloneServer> {
        let server = self.subject.spares.prepare(&config)?;
        server.start().await.map_err(CaseError::Broken)?;
        Ok(server)
    }

    /// Like `spare`, for a configuration that only some servers know. On others the case is not applicable,
    /// and the server's error is the reason.
    pub async fn spare_if_known(&self, config: SpareConfig) -> Checked<StandaloneServer> {
        let server = self.subject.spares.prepare(&config)?;
        match server.start().await {
            Ok(()) => Ok(server),
            Err(_) if UNKNOWN.iter().any(|phrase| server.said().contains(phrase)) => {
                Err(CaseError::NotApplicable(server.gist()))
            }
            Err(error) => Err(CaseError::Broken(error)),
        }
    }

    /// Expects that a server accepts a configuration which names somebody else's system, such as a cloud. The
    /// server runs without a network, and has accepted the configuration when it tries to connect.
    pub(crate) async fn accepts_without_network(&self, config: SpareConfig) -> Checked {
        let server = self.subject.spares.prepare(&config)?;
        let outcome = match server.tries_to_connect().await? {
            true => "it tries to connect".to_owned(),
            false if UNKNOWN.iter().any(|phrase| server.said().contains(phrase)) => {
                return Err(CaseError::NotApplicable(server.gist()));
            }
            false => server.gist(),
        };
        self.seen("server start", json!({ "outcome": outcome }))
            .has("/outcome", "it tries to connect")
            .map(drop)
    }

    /// Starts a server with this seal, and returns its output. The case is not applicable if the server does
    /// not know the seal. The server has this machine's network, so the seal must name an address on
    /// loopback.
    pub async fn knows(&self, seal: &str) -> Checked<String> {
        let server = self.subject.spares.prepare(&SpareConfig::new(Storage::Memory).with(seal))?;
        // The server may exit because it cannot reach the key's system. That does not matter here.
        let _ = server.start().await;
        if UNKNOWN.iter().any(|phrase| server.said().contains(phrase)) {
            Err(CaseError::NotApplicable(server.gist()))
        } else {
            Ok(server.said())
        }
    }

    /// Like `spare`, but does not start the server, for configurations that it may refuse.
    pub fn prepare_spare(&self, config: SpareConfig) -> Checked<StandaloneServer> {
        self.subject.spares.prepare(&config)
    }

    /// Access to a standalone server, without a token.
    pub fn of(&self, server: &StandaloneServer) -> CaseContext {
        server.context(self, "")
    }

    /// Initialises and unseals a standalone server with one key, waits until it is active, and returns access
    /// with its root token.
    pub async fn opened(&self, server: &StandaloneServer) -> Checked<CaseContext> {
        let keyed = self.keyed(server, 1, 1).await?;
        keyed.open().await
    }

    /// Access to a server that several cases share, because none of them disturbs it. The first case that
    /// needs it starts it.
    pub async fn common(
        &self,
        name: &'static str,
        config: SpareConfig,
    ) -> Checked<(StandaloneServer, CaseContext)> {
        let start = async {
            let server = self.spare(config).await?;
            let keyed = self.keyed(&server, 1, 1).await?;
            keyed.open().await?;
            Ok((vec![server], keyed.root_token))
        };
        let (spares, token) = self.common_of(name, start).await?;
        let ctx = spares[0].context(self, &token);
        Ok((spares[0].clone(), ctx))
    }

    /// Like `common`, for servers that need their own way to start.
    pub async fn common_of(
        &self,
        name: &'static str,
        start: impl Future<Output = Checked<(Vec<StandaloneServer>, String)>>,
    ) -> Checked<(Vec<StandaloneServer>, String)> {
        let cell = self.subject.spares.common.lock().unwrap().entry(name).or_default().clone();
        cell.get_or_init(|| start).await.clone()
    }
}
