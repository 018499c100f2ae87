//! Runs the conformance cases against a server that is already running.

use super::Error;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;
use vaultquake_client::{Client, Endpoint, TlsMaterial};
use vaultquake_cluster::backend::attach::product_of;
use vaultquake_cluster::bootstrap::Quiet;
use vaultquake_conform::{Case, Divergences, Limits, ServerUnderTest, SubjectChoice, matching};
use vaultquake_model::record::RunFolder;
use vaultquake_model::{ConformanceResult, Server, ServerConformance};
use vaultquake_scenario::find_blueprint;

/// Tests whether a running server behaves as documented.
///
/// The cases create mounts, policies and tokens whose names begin with `vq-`, and remove them at the end.
/// They never seal or restart the server. If your program is killed meanwhile, those stay on the server, so
/// use `vaultquake conform --addr` for a server that is not yours alone.
#[must_use = "nothing runs until `run` is awaited"]
pub struct Conformance {
    address: String,
    token: String,
    ca_file: Option<PathBuf>,
    only: Vec<String>,
    except: Vec<String>,
}

impl Conformance {
    /// `address` must lead to the leader, and `token` must be able to create mounts and policies.
    pub fn against(address: impl Into<String>, token: impl Into<String>) -> Self {
        Self {
            address: address.into(),
            token: token.into(),
            ca_file: None,
            only: Vec::new(),
            except: Vec::new(),
        }
    }

    /// The CA certificate that signed the server's certificate.
    pub fn ca_file(self, path: impl Into<PathBuf>) -> Self {
        Self { ca_file: Some(path.into()), ..self }
    }

    /// Runs only the cases that have this text in their id, such as `kv2/`. May be called several times.
    pub fn only(mut self, text: &str) -> Self {
        self.only.push(text.to_owned());
        self
    }

    /// Leaves out the cases that have this text in their id. May be called several times.
    pub fn except(mut self, text: &str) -> Self {
        self.except.push(text.to_owned());
        self
    }

    /// A failed verdict is no error.
    pub async fn run(self) -> Result<ConformanceResult, Error> {
        let started_at = jiff::Timestamp::now();
        let began = Instant::now();
        let cases = self.cases()?;
        let divergences = Divergences::committed().map_err(Error::new)?;
        let (endpoint, server) = self.connect().await?;

        let scratch = tempfile::tempdir().map_err(Error::new)?;
        let folder = RunFolder::make(scratch.path().join("run")).map_err(Error::new)?;
        let blueprint = find_blueprint("alphapulse").map_err(Error::new)?;
        let choice = SubjectChoice::Address { endpoint, token: self.token, destructive: false };
        let postgres = Err("PostgreSQL that the server can reach".to_owned());
        let never = std::future::pending();
        let subject =
            ServerUnderTest::prepare(choice, server.clone(), &blueprint, postgres, &folder, &Quiet, never);
        let subject = Arc::new(subject.await.map_err(Error::new)?);
        let cases = vaultquake_conform::run(&subject, &cases, &divergences, Limits::default(), &|_| {}).await;
        subject.tear_down().await.map_err(Error::new)?;

        let servers = vec![ServerConformance { server, backend: subject.backend.clone(), cases }];
        Ok(ConformanceResult {
            version: ConformanceResult::VERSION,
            started_at,
            duration_ms: began.elapsed().as_secs_f64() * 1e3,
            verdict: ConformanceResult::verdict_of(&servers),
            command: "vaultquake::Conformance".into(),
            servers,
        })
    }

    fn cases(&self) -> Result<Vec<Case>, Error> {
        let mut cases = matching(vaultquake_conform::all(), &self.only);
        cases.retain(|case| !self.except.iter().any(|text| case.id.contains(text)));
        if cases.is_empty() {
            return Err(Error::new("no case is left; `vaultquake conform --list` lists their ids"));
        }
        Ok(cases)
    }

    async fn connect(&self) -> Result<(Endpoint, Server), Error> {
        let tls = self
            .ca_file
            .as_deref()
            .map(|ca| TlsMaterial::from_files(ca, None))
            .transpose()
            .map_err(Error::new)?;
        let endpoint = Endpoint::new(&self.address, tls.as_ref()).map_err(Error::new)?;
        let client = Client::new(&endpoint).map_err(Error::new)?;
        let health = client.call(reqwest::Method::GET, "sys/health", None).await.map_err(Error::new)?.body;
        // A standby may respond with older data than was just written, which would fail sound cases.
        if health["standby"] == true {
            return Err(Error::new(format!("{} is a standby; give the address of the leader", endpoint.url)));
        }
        let lookup = client.with_token(&self.token).get("auth/token/lookup-self").await;
        lookup.map_err(|error| Error::new(format!("the token is not accepted: {error}")))?;
        let version = health["version"].as_str().unwrap_or("unknown").to_owned();
        Ok((endpoint, Server { product: product_of(&health).to_owned(), version }))
    }
}
