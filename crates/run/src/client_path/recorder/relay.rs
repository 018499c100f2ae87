//! Passes the connections of one port on to one server, with their failures.

use super::tls::RelayTls;
use crate::ledger::{ClientIdentity, Ledger};
use bytes::Bytes;
use http_body_util::{BodyExt, Either, Full};
use hyper::body::Incoming;
use hyper::header::{ACCEPT_ENCODING, AUTHORIZATION, CONTENT_TYPE, HOST, HeaderMap, LOCATION};
use hyper::{Request, Response, client, server, service::service_fn};
use hyper_util::rt::TokioIo;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::os::fd::AsFd;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::AsyncReadExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Mutex;
use tokio::task::JoinSet;
use vaultquake_client::Endpoint;
use vaultquake_cluster::hosts::{Host, Stream};
use vaultquake_model::error::Result;
use vaultquake_model::{ApplicationEvent, Event};

const CONNECT_EVERY: Duration = Duration::from_millis(20);

type Failure = Box<dyn std::error::Error + Send + Sync>;
type Sender = Mutex<client::conn::http1::SendRequest<Full<Bytes>>>;

pub struct Port {
    pub address: SocketAddr,
    pub host: Option<Arc<Host>>,
    /// A balancer never stops listening.
    pub follows_node: bool,
}

impl Port {
    /// Listens at once. The task never ends, unless the port is lost.
    pub fn serve(self, upstream: Upstream) -> io::Result<impl Future<Output = ()> + use<>> {
        let listener = self.listen()?;
        let upstream = Arc::new(upstream);
        Ok(async move {
            if let Err(error) = self.accept(listener, &upstream).await {
                let reason = format!("the recorder of {} lost its port: {error}", upstream.ledger.id);
                upstream.ledger.journal.write(Event::HarnessError { reason });
            }
        })
    }

    fn listen(&self) -> io::Result<TcpListener> {
        let listener = match &self.host {
            Some(host) => host.listen(self.address)?,
            None => std::net::TcpListener::bind(self.address)?,
        };
        listener.set_nonblocking(true)?;
        TcpListener::from_std(listener)
    }

    async fn accept(&self, mut listener: TcpListener, upstream: &Arc<Upstream>) -> io::Result<()> {
        let mut connections = JoinSet::new();
        loop {
            let mut refused = Box::pin(upstream.until_refused());
            loop {
                tokio::select! {
                    accepted = listener.accept() => drop(connections.spawn(upstream.clone().relay(accepted?.0))),
                    Some(_) = connections.join_next() => {}
                    () = &mut refused, if self.follows_node => break,
                }
            }
            // A child that was just forked may still hold the socket.
            let _ = rustix::net::shutdown(listener, rustix::net::Shutdown::Both);
            while upstream.connect().await.is_err_and(|error| error.kind() == ErrorKind::ConnectionRefused) {
                tokio::time::sleep(CONNECT_EVERY).await;
            }
            listener = self.listen()?;
        }
    }
}

pub struct Upstream {
    pub endpoint: Endpoint,
    pub tls: Option<RelayTls>,
    /// Each address of a server, with that of its port here.
    pub redirects: Vec<(String, String)>,
    pub ledger: Arc<Ledger>,
}

impl Upstream {
    async fn connect(&self) -> io::Result<Box<dyn Stream>> {
        self.connect_as(ClientIdentity::None).await
    }

    async fn connect_as(&self, identity: ClientIdentity) -> io::Result<Box<dyn Stream>> {
        let stream = self.endpoint.connect().await?;
        stream.set_nodelay(true)?;
        Ok(match self.tls.as_ref().zip(self.endpoint.server_name()) {
            Some((tls, name)) => Box::new(tls.connector(identity).connect(name, stream).await?),
            None => Box::new(stream),
        })
    }

    /// An idle connection ends with the server's process, and costs it nothing.
    async fn until_refused(&self) {
        loop {
            match self.connect().await {
                Ok(mut idle) => {
                    let _ = idle.read_u8().await;
                }
                Err(error) if error.kind() == ErrorKind::ConnectionRefused => return,
                Err(_) => {}
            }
            tokio::time::sleep(CONNECT_EVERY).await;
        }
    }

    async fn relay(self: Arc<Self>, accepted: TcpStream) -> io::Result<()> {
        accepted.set_nodelay(true)?;
        let socket = accepted.as_fd().try_clone_to_owned()?;
        if self.relay_requests(accepted).await.is_err_and(|error| is_reset(&*error)) {
            rustix::net::sockopt::set_socket_linger(socket, Some(Duration::ZERO))?;
        }
        Ok(())
    }

    async fn relay_requests(&self, accepted: TcpStream) -> Result<(), Failure> {
        let mut to_server = self.connect().await.inspect_err(|_| self.ledger.note_failed_connection())?;
        let (accepted, identity): (Box<dyn Stream>, _) = match &self.tls {
            Some(tls) => {
                let (stream, identity) = tls.accept(accepted).await?;
                (Box::new(stream), identity)
            }
            None => (Box::new(accepted), ClientIdentity::None),
        };
        if identity == ClientIdentity::Trusted {
            to_server =
                self.connect_as(identity).await.inspect_err(|_| self.ledger.note_failed_connection())?;
        }
        let (sender, connection) = client::conn::http1::Builder::new()
            .preserve_header_case(true)
            .handshake(TokioIo::new(to_server))
            .await?;
        let sender = Mutex::new(sender);
        let service = service_fn(|request| self.forward(request, identity, &sender));
        let serving = server::conn::http1::Builder::new()
            .preserve_header_case(true)
            .serve_connection(TokioIo::new(accepted), service);
        tokio::pin!(serving);
        let closed = tokio::select! {
            served = &mut serving => return Ok(served?),
            closed = connection => closed,
        };
        serving.as_mut().graceful_shutdown();
        Ok(serving.await.and(closed)?)
    }

    async fn forward(
        &self,
        request: Request<Incoming>,
        identity: ClientIdentity,
        sender: &Sender,
    ) -> hyper::Result<Response<Either<Full<Bytes>, Incoming>>> {
        let (mut head, body) = request.into_parts();
        let body = body.collect().await?.to_bytes();
        let exchange = self.ledger.begin(head.method.as_str(), head.uri.path(), token(&head.headers), &body);
        let exchange = exchange.with_identity(identity);
        exchange.wait_for_aimed_fault().await;
        head.headers.remove(ACCEPT_ENCODING);
        if let Some(host) = self.endpoint.url.split("://").nth(1).and_then(|host| host.parse().ok()) {
            head.headers.insert(HOST, host);
        }
        let mut sender = sender.lock().await;
        sender.ready().await?;
        let (mut head, body) =
            sender.send_request(Request::from_parts(head, Full::new(body))).await?.into_parts();
        self.rewrite_redirect(&mut head.headers);
        let is_json = head
            .headers
            .get(CONTENT_TYPE)
            .is_some_and(|kind| kind.as_bytes().starts_with(b"application/json"));
        let body = if is_json {
            let body = body.collect().await?.to_bytes();
            exchange.end(head.status.as_u16(), &body);
            Either::Left(Full::new(body))
        } else {
            exchange.end(head.status.as_u16(), &[]);
            Either::Right(body)
        };
        Ok(Response::from_parts(head, body))
    }

    fn rewrite_redirect(&self, headers: &mut HeaderMap) {
        let Some(location) =
            headers.get(LOCATION).and_then(|it| it.to_str().ok()).filter(|it| it.contains("://"))
        else {
            return;
        };
        let rewritten = self.redirects.iter().find_map(|(server, relay)| {
            let path = location.strip_prefix(server.trim_end_matches('/'))?.strip_prefix('/')?;
            format!("{relay}/{path}").parse().ok()
        });
        match rewritten {
            Some(location) => {
                headers.insert(LOCATION, location);
            }
            None => self.ledger.record(ApplicationEvent::Bypassed),
        }
    }
}

fn token(headers: &HeaderMap) -> &str {
    let value = headers.get("x-vault-token").or(headers.get(AUTHORIZATION));
    value.and_then(|value| value.to_str().ok()).unwrap_or_default().trim_start_matches("Bearer ")
}

/// A connection that was accepted can no longer be refused, and a reset comes closest.
fn is_reset(error: &(dyn std::error::Error + 'static)) -> bool {
    let kind = error.downcast_ref::<io::Error>().map(io::Error::kind);
    matches!(kind, Some(ErrorKind::ConnectionReset | ErrorKind::ConnectionRefused))
        || error.source().is_some_and(is_reset)
}
