//! The nodes of the cluster and their leader.
//!
//! Standbys may answer reads with older data than was acknowledged, and forward writes, which can fail
//! halfway. The service therefore uses only the leader, and keeps track of it.

use super::settings::Settings;
use reqwest::{Certificate, Client, Method, RequestBuilder, redirect::Policy};
use serde_json::Value;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::{Duration, Instant};

const ASK_EVERY: Duration = Duration::from_millis(200);
const PROBE_WITHIN: Duration = Duration::from_millis(800);
const CONNECT_WITHIN: Duration = Duration::from_secs(1);
const ANSWER_WITHIN: Duration = Duration::from_secs(3);
/// Older observations say nothing about the current leader.
const SEEN_WITHIN: Duration = Duration::from_millis(1_500);

#[derive(Clone)]
pub struct Nodes {
    http: Client,
    token: String,
    addresses: Arc<[String]>,
    /// The last known leader, and when it was seen.
    leader: Arc<RwLock<Option<(String, Instant)>>>,
}

impl Nodes {
    /// Starts to follow the leader. Needs a runtime.
    pub fn new(settings: &Settings) -> Result<Self, Box<dyn std::error::Error>> {
        #[expect(deprecated, reason = "ring has no post-quantum algorithms, but builds quickly")]
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        // Another part of the program may have installed a provider already, which works too.
        let _ = rustls::crypto::CryptoProvider::install_default((*provider).clone());
        let mut builder = Client::builder()
            .redirect(Policy::none())
            .no_proxy()
            .connect_timeout(CONNECT_WITHIN)
            .timeout(ANSWER_WITHIN);
        let roots = match &settings.ca {
            Some(pem) => {
                Certificate::from_pem_bundle(pem).map_err(|error| format!("VAULT_CACERT: {error}"))?
            }
            None => Vec::new(),
        };
        builder = builder.tls_certs_only(roots);
        let http = builder.build()?;
        let nodes = Self {
            http,
            token: settings.token.clone(),
            addresses: settings.nodes.clone().into(),
            leader: Arc::default(),
        };
        let follower = nodes.clone();
        tokio::spawn(async move {
            loop {
                follower.look().await;
                tokio::time::sleep(ASK_EVERY).await;
            }
        });
        Ok(nodes)
    }

    /// Asks every node whether it is the leader.
    pub async fn look(&self) -> Option<String> {
        self.look_within(PROBE_WITHIN).await
    }

    async fn look_within(&self, within: Duration) -> Option<String> {
        let asked = self.addresses.iter().map(|address| self.claim(address, within));
        let claims = futures_util::future::join_all(asked).await.into_iter().flatten();
        // A leader that was cut off may not know yet that it was replaced. The new leader has the higher
        // index.
        let leader = claims.max_by_key(|(index, _)| *index).map(|(_, address)| address);
        let mut known = self.leader.write().unwrap_or_else(PoisonError::into_inner);
        *known = leader.clone().map(|leader| (leader, Instant::now()));
        leader
    }

    /// The index of the last change on a node that claims to be the leader.
    async fn claim(&self, address: &str, within: Duration) -> Option<(u64, String)> {
        let request = self.http.get(format!("{address}/v1/sys/leader")).timeout(within);
        let answer: Value = request.send().await.ok()?.json().await.ok()?;
        let index = answer["raft_committed_index"].as_u64().unwrap_or(0);
        if answer["is_self"] == true { Some((index, address.to_owned())) } else { None }
    }

    /// The leader, if it was seen recently.
    pub fn leader(&self) -> Option<String> {
        let known = self.leader.read().unwrap_or_else(PoisonError::into_inner);
        known.as_ref().filter(|(_, seen)| seen.elapsed() < SEEN_WITHIN).map(|(leader, _)| leader.clone())
    }

    /// A request to a node with the service's token; `path` is below `/v1/`.
    pub fn request(&self, method: Method, node: &str, path: &str) -> RequestBuilder {
        self.http.request(method, format!("{node}/v1/{path}")).header("X-Vault-Token", &self.token)
    }

    /// Whether there is a leader that accepts the token.
    pub async fn is_connected(&self) -> bool {
        // Waits for an answer, so that a busy moment is not reported as a loss.
        let Some(leader) = self.look_within(ANSWER_WITHIN).await else { return false };
        let asked = self.request(Method::GET, &leader, "auth/token/lookup-self");
        asked.send().await.is_ok_and(|answer| answer.status().is_success())
    }
}
