//! The KMS that keeps the key of a cluster's seal: another server with a transit engine, or a program that
//! implements the API of AWS KMS. Nodes reach it through a proxy, so that it can refuse connections, be slow
//! or hang without changing its address.

use super::aws_kms::{AWS_KEY, AwsKms};
use super::kms_front::{KmsFront, ShortToken};
use super::transit_kms::{BACK_WITHIN, Done, EVERY, TransitServer, failed};
use crate::backend::SealStanza;
use crate::machine::poll_until;
use crate::machine::ports::{self, ReservedPort};
use crate::proxy::{Dialers, Front, Proxy};
use rustix::process::Signal;
use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};
use tokio::net::TcpStream;
use vaultquake_client::wait_until;
use vaultquake_model::{Impairment, LinkMap, NodeId, Party, SealToken, Server, Span};

/// Dropping this ends the KMS.
pub struct SealKms {
    keeper: KmsProvider,
    proxy: Proxy,
    front: OnceLock<Front>,
    /// The moment from which the key could be used; `None` while it cannot.
    there_since: Mutex<Option<Instant>>,
    port: ReservedPort,
    short_token: Arc<ShortToken>,
    /// The nodes for whose sake it refuses to decrypt.
    kept_sealed: tokio::sync::Mutex<BTreeSet<NodeId>>,
}

enum KmsProvider {
    Transit(Box<TransitServer>),
    Aws(AwsKms),
}

const REACTS_WITHIN: Duration = Duration::from_secs(5);
/// A KMS that does not respond within this time counts as hanging.
const SILENT_AFTER: Duration = Duration::from_millis(1_000);
/// Twice the longest delay in both directions, because opening a connection also takes a round trip, and some
/// reserve.
const SLOW_RESPONSE_WITHIN: Duration = Duration::from_secs(60);

impl SealKms {
    /// Starts another server with this binary below `folder`, with one key in it. Only we can reach it before
    /// [`SealKms::open_at`].
    ///
    /// # Errors
    /// The server does not start, or cannot be set up.
    pub async fn transit(binary: &Path, folder: &Path, log: &Path) -> Done<Self> {
        Self::new(KmsProvider::Transit(Box::new(TransitServer::start(binary, "raft", folder, log).await?)))
    }

    /// The same for a known server, with a storage that needs no election. `private` is an absolute path.
    pub async fn transit_of(server: &Server, binary: &Path, private: &Path) -> Done<Self> {
        // The release that dropped the seals of clouds also dropped `file`.
        let storage = if server.lacks_cloud_seals() { "pebbledb" } else { "file" };
        let started =
            TransitServer::start(binary, storage, &private.join("kms"), &private.join("kms.log")).await?;
        Self::new(KmsProvider::Transit(started.into()))
    }

    /// Starts the program on this machine that implements the API of AWS KMS, with one key in it.
    ///
    /// # Errors
    /// There is no such program, or it does not start.
    pub async fn aws(private: &Path) -> Done<Self> {
        Self::new(KmsProvider::Aws(AwsKms::start(private).await?))
    }

    fn new(keeper: KmsProvider) -> Done<Self> {
        Ok(Self {
            keeper,
            proxy: Proxy::start().map_err(failed)?,
            front: OnceLock::new(),
            there_since: Mutex::default(),
            short_token: Arc::default(),
            kept_sealed: Default::default(),
            port: ports::reserve(1).map_err(failed)?.remove(0),
        })
    }

    /// Opens the proxy to the KMS at `host`, the address of this machine as nodes reach it, on the port in
    /// [`SealKms::stanza`].
    ///
    /// # Errors
    /// The port is in use there.
    pub fn open_at(&self, host: Ipv4Addr) -> Done<()> {
        let front = Front {
            listen: SocketAddr::from((host, self.port.port())),
            party: party(),
            behind: match &self.keeper {
                KmsProvider::Transit(server) => server.address(),
                KmsProvider::Aws(program) => program.address(),
            },
            dialers: Dialers::Clients,
        };
        self.proxy.open(&front).map_err(failed)?;
        self.front.set(front).map_err(|_| failed("it has a proxy already"))?;
        self.mark_usable();
        Ok(())
    }

    /// Does the same also for a second cluster, whose way to it no fault closes.
    pub fn open_for_cluster_at(&self, host: Ipv4Addr) -> Done<()> {
        let Some(first) = self.front.get() else { return self.open_at(host) };
        if first.listen.ip() == host {
            return Ok(());
        }
        let listen = SocketAddr::from((host, self.port.port()));
        let front = Front { listen, party: party(), behind: first.behind, dialers: Dialers::Clients };
        self.proxy.open(&front).map_err(failed)
    }

    /// The stanza with which a node uses this KMS.
    pub fn stanza(&self) -> SealStanza {
        let port = self.port.port();
        match &self.keeper {
            KmsProvider::Transit(server) => server.stanza(port),
            KmsProvider::Aws(_) => SealStanza::Aws { port, key: AWS_KEY.to_owned() },
        }
    }

    /// Serves the seals in a user's own files.
    pub fn front_for_hosts(&self) -> Done<KmsFront> {
        let transit = self.sealable()?.client_at(self.front()?.listen).map_err(failed)?;
        Ok(KmsFront::new(transit, self.short_token.clone()))
    }

    /// Tells the seals on hosts its TTL from their start, so that they renew in time.
    pub fn announce_token(&self, kind: SealToken) {
        self.short_token.kind.get_or_init(|| kind);
    }

    /// From now on their requests have the announced token, if there is one.
    pub async fn issue_announced_token(&self) -> Done<()> {
        if let Some(kind) = self.short_token.kind.get() {
            let token = self.sealable()?.create_short_token(*kind).await?;
            self.short_token.issued.get_or_init(|| token);
        }
        Ok(())
    }

    /// For how long the key has been usable; `None` while it is not.
    pub fn available_for(&self) -> Option<Duration> {
        let decrypts = self.kept_sealed.try_lock().is_ok_and(|nodes| nodes.is_empty());
        if !decrypts {
            return None;
        }
        self.there_since.lock().unwrap().map(|since| since.elapsed())
    }

    /// Refuses to decrypt, so that `node` starts and stays sealed. Without any KMS it would exit. Nodes that
    /// are unsealed go on, because they have their key.
    pub async fn keep_sealed(&self, node: &NodeId) -> Done<()> {
        let mut nodes = self.kept_sealed.lock().await;
        self.sealable()?.allow(&["encrypt"]).await?;
        nodes.insert(node.clone());
        Ok(())
    }

    /// Decrypts again, unless another node is kept sealed.
    pub async fn let_unseal(&self, node: &NodeId) -> Done<()> {
        let mut nodes = self.kept_sealed.lock().await;
        if nodes.remove(node) && nodes.is_empty() {
            self.sealable()?.allow(&["encrypt", "decrypt"]).await?;
            self.there_since.lock().unwrap().iter_mut().for_each(|since| *since = Instant::now());
        }
        Ok(())
    }

    /// Whether [`Self::keep_sealed`] works.
    pub fn can_keep_sealed(&self) -> bool {
        self.sealable().is_ok()
    }

    /// Makes the KMS refuse connections. A server is killed with SIGKILL. For the program, which would lose
    /// its keys, only the proxy is closed. Returns the moment, and the evidence.
    pub async fn kill(&self) -> Done<(Instant, String)> {
        let at = Instant::now();
        self.mark_unusable();
        let ended = match &self.keeper {
            KmsProvider::Transit(server) => server.kill()?,
            KmsProvider::Aws(_) => "its proxy accepts no more connections".to_owned(),
        };
        let front = self.front()?;
        self.proxy.close(front.listen).await;
        match TcpStream::connect(front.listen).await {
            Err(error) if error.kind() == std::io::ErrorKind::ConnectionRefused => {}
            _ => return Err(failed(format!("{} still accepts connections", front.listen))),
        }
        Ok((at, format!("{ended}; {} refuses connections", front.listen)))
    }

    /// Makes the KMS accept connections again.
    pub async fn bring_back(&self) -> Done<String> {
        let how = match &self.keeper {
            KmsProvider::Transit(server) => {
                server.start_again().await?;
                "started and unsealed"
            }
            KmsProvider::Aws(_) => "its proxy accepts connections again",
        };
        self.proxy.open(self.front()?).map_err(failed)?;
        self.check_usable(how).await
    }

    /// Sends SIGSTOP: the KMS accepts connections but does not respond.
    pub async fn pause(&self) -> Done<(Instant, String)> {
        let at = Instant::now();
        self.mark_unusable();
        let pid = self.signal(Signal::STOP)?;
        if !poll_until(REACTS_WITHIN, || self.state() == Some('T')).await {
            return Err(failed(format!("process {pid} did not stop")));
        }
        match self.use_key(SILENT_AFTER).await {
            Err(Used::Silent) => {}
            other => return Err(failed(format!("it was stopped, but: {}", describe_use(other)))),
        }
        let silent_ms = SILENT_AFTER.as_millis();
        Ok((
            at,
            format!("process {pid} is stopped (kernel state T); nothing was answered within {silent_ms} ms"),
        ))
    }

    /// Sends SIGCONT.
    pub async fn resume(&self) -> Done<String> {
        let pid = self.signal(Signal::CONT)?;
        self.check_usable(&format!("process {pid} runs again")).await
    }

    /// Seals the server, so that it responds to every request with an error.
    ///
    /// # Errors
    /// The KMS is the program, which cannot be sealed, or it still responds.
    pub async fn seal(&self) -> Done<(Instant, String)> {
        let at = Instant::now();
        self.mark_unusable();
        self.sealable()?.seal().await?;
        let refused = wait_until("it refuses", REACTS_WITHIN, EVERY, || async {
            match self.use_key(SILENT_AFTER).await {
                Err(Used::Refused(status)) => Ok(status),
                other => Err(describe_use(other)),
            }
        });
        let status = refused.await.map_err(failed)?;
        Ok((at, format!("it is sealed, and answers {status} to requests that use the key")))
    }

    /// Unseals the server.
    pub async fn unseal(&self) -> Done<String> {
        self.sealable()?.open().await?;
        self.check_usable("it is unsealed again").await
    }

    /// Delays everything, in both directions.
    pub async fn slow(&self, delay: Span) -> Done<(Instant, String)> {
        let before = self.use_key(SLOW_RESPONSE_WITHIN).await.map_err(failed)?;
        let impairment = Impairment { delay, ..Impairment::default() };
        let ways = [(Party::Clients, party()), (party(), Party::Clients)];
        let map = LinkMap(ways.into_iter().map(|way| (way, impairment.clone())).collect());
        let applied = self.proxy.set(map).await.map_err(failed)?;
        let slow = self.use_key(SLOW_RESPONSE_WITHIN).await.map_err(failed)?;
        if slow < delay.0 * 2 {
            let ms = slow.as_millis();
            return Err(failed(format!("an answer that should take twice {delay} took {ms} ms")));
        }
        let before_ms = before.as_secs_f64() * 1e3;
        let slow_ms = slow.as_secs_f64() * 1e3;
        Ok((applied.at, format!("using the key took {before_ms:.1} ms before and takes {slow_ms:.0} ms now")))
    }

    /// Removes the delay.
    pub async fn at_once(&self) -> Done<String> {
        self.proxy.set(LinkMap::default()).await.map_err(failed)?;
        self.check_usable("its link has no delay any more").await
    }

    /// To be called when no node needs the KMS any more. It ends when this is dropped.
    pub fn shut_down(&self) {
        self.mark_unusable();
        match &self.keeper {
            KmsProvider::Transit(server) => server.shut_down(),
            KmsProvider::Aws(program) => {
                // The program may be paused (SIGSTOP). SIGKILL ends it all the same.
                let _ = program.signal(Signal::KILL);
            }
        }
    }

    fn mark_unusable(&self) {
        *self.there_since.lock().unwrap() = None;
    }

    fn mark_usable(&self) {
        self.there_since.lock().unwrap().get_or_insert_with(Instant::now);
    }

    /// Checks that the key can be used through the proxy, and returns the evidence.
    async fn check_usable(&self, how: &str) -> Done<String> {
        let used = wait_until("the key can be used", BACK_WITHIN, EVERY, || async {
            self.use_key(SILENT_AFTER).await.map_err(|used| used.to_string())
        });
        let took = used.await.map_err(failed)?;
        self.mark_usable();
        Ok(format!("{how}; using the key took {:.1} ms", took.as_secs_f64() * 1e3))
    }

    fn front(&self) -> Done<&Front> {
        self.front.get().ok_or_else(|| failed("it has no proxy yet"))
    }

    fn sealable(&self) -> Done<&TransitServer> {
        match &self.keeper {
            KmsProvider::Transit(server) => Ok(server),
            KmsProvider::Aws(_) => Err(failed("a program with the API of AWS KMS cannot be sealed")),
        }
    }

    fn signal(&self, signal: Signal) -> Done<u32> {
        match &self.keeper {
            KmsProvider::Transit(server) => server.signal(signal),
            KmsProvider::Aws(program) => Ok(program.signal(signal)?),
        }
    }

    fn state(&self) -> Option<char> {
        match &self.keeper {
            KmsProvider::Transit(server) => server.state(),
            KmsProvider::Aws(program) => program.state(),
        }
    }

    /// Uses the key as a node would, through the proxy and over a new connection. Returns how long it took.
    async fn use_key(&self, within: Duration) -> Result<Duration, Used> {
        let at = self.front().map_err(|error| Used::Failed(error.to_string()))?.listen;
        let began = Instant::now();
        let using = async {
            match &self.keeper {
                KmsProvider::Transit(server) => server.use_key(at).await,
                KmsProvider::Aws(program) => program.use_key(at).await,
            }
        };
        match tokio::time::timeout(within, using).await {
            Err(_) => Err(Used::Silent),
            Ok(Err(reason)) => Err(Used::Failed(reason.into())),
            Ok(Ok(status)) if (200..300).contains(&status) => Ok(began.elapsed()),
            Ok(Ok(status)) => Err(Used::Refused(status)),
        }
    }
}

/// The reason why the key could not be used.
#[derive(Debug, thiserror::Error)]
enum Used {
    #[error("it does not answer")]
    Silent,
    #[error("it answers {0}")]
    Refused(u16),
    #[error("{0}")]
    Failed(String),
}

/// Describes the result of an attempt that should have failed.
fn describe_use(used: Result<Duration, Used>) -> String {
    match used {
        Ok(took) => format!("its key was used in {} ms", took.as_millis()),
        Err(error) => error.to_string(),
    }
}

/// The name of the KMS in the map of links.
fn party() -> Party {
    Party::Node(NodeId::new("kms"))
}
