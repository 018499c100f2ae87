//! A standalone server with the keys from its initialisation.

use crate::{CaseContext, CaseError, Checked, SpareConfig, StandaloneServer, Storage};
use serde_json::json;
use std::time::Duration;

/// Time from the last unseal key until the server is active.
const ACTIVE_WITHIN: Duration = Duration::from_secs(25);

/// The keys and the token are used in requests and never shown.
pub struct InitialisedServer {
    pub spare: StandaloneServer,
    /// Sends requests without a token.
    pub lab: CaseContext,
    pub keys: Vec<String>,
    pub root_token: String,
    threshold: usize,
}

impl CaseContext {
    /// Initialises a standalone server with this many keys, as a preparation. It stays sealed.
    pub async fn keyed(
        &self,
        spare: &StandaloneServer,
        shares: usize,
        threshold: usize,
    ) -> Checked<InitialisedServer> {
        let lab = self.of(spare);
        let body = json!({ "secret_shares": shares, "secret_threshold": threshold });
        let init = lab.quietly().put("sys/init", body).await?;
        let keys = (0..shares).map(|number| init.text(&format!("/keys_base64/{number}")));
        let keys = keys.collect::<Checked<Vec<_>>>()?;
        let root_token = init.text("/root_token")?;
        Ok(InitialisedServer { spare: spare.clone(), lab, keys, root_token, threshold })
    }

    /// Sends unseal keys, as a preparation.
    pub(crate) async fn send_keys(&self, keys: &[String]) -> Checked {
        for key in keys {
            self.quietly().put("sys/unseal", json!({ "key": key })).await?.is(200)?;
        }
        Ok(())
    }

    /// Starts and initialises a server for this case. It stays sealed.
    pub(crate) async fn sealed(
        &self,
        storage: Storage,
        shares: usize,
        threshold: usize,
    ) -> Checked<InitialisedServer> {
        self.keyed(&self.spare(SpareConfig::new(storage)).await?, shares, threshold).await
    }

    /// Starts a Raft cluster of one node with one key for this case. Also returns access with its root token.
    pub(crate) async fn raft_leader(&self) -> Checked<(InitialisedServer, CaseContext)> {
        let keyed = self.sealed(Storage::Raft, 1, 1).await?;
        let root = keyed.open().await?;
        Ok((keyed, root))
    }

    /// Initialises a standalone server that unseals itself, as a preparation, and waits until it is active.
    pub async fn self_unsealing(&self, spare: &StandaloneServer) -> Checked<InitialisedServer> {
        let lab = self.of(spare);
        let body = json!({ "recovery_shares": 5, "recovery_threshold": 3 });
        let init = lab.quietly().put("sys/init", body).await?;
        let keys = (0..5).map(|number| init.text(&format!("/recovery_keys_base64/{number}")));
        let keys = keys.collect::<Checked<Vec<_>>>()?;
        let root_token = init.text("/root_token")?;
        let keyed = InitialisedServer { spare: spare.clone(), lab, keys, root_token, threshold: 3 };
        keyed.is_active().await?;
        Ok(keyed)
    }
}

impl InitialisedServer {
    /// Unseals the server, as a preparation, waits until it is active, and returns access with its root
    /// token.
    pub async fn open(&self) -> Checked<CaseContext> {
        self.lab.send_keys(&self.keys[..self.threshold.min(self.keys.len())]).await?;
        self.is_active().await?;
        Ok(self.root())
    }

    /// Waits until the server is active, as a preparation.
    pub async fn is_active(&self) -> Checked {
        self.lab.quietly().wait_for_status("sys/health", 200, ACTIVE_WITHIN).await
    }

    /// Kills the server and starts it again.
    pub(crate) async fn restart(&self) -> Checked {
        self.spare.kill();
        self.spare.start().await.map_err(CaseError::Broken)
    }

    /// Access with the server's root token.
    pub fn root(&self) -> CaseContext {
        self.lab.as_token(&self.root_token)
    }

    /// Sends one of its unseal keys to the server.
    pub async fn give(&self, number: usize) -> Checked<crate::Response> {
        self.lab.put("sys/unseal", json!({ "key": self.keys[number] })).await
    }
}
