//! The proxies of one run: an HTTP server in front of each real node, all with the same bug. They use TLS
//! only if the run replaces certificates.

use crate::catalogue::Play;
use crate::certificates::{Certificates, Shows};
use crate::request::{Asked, Kind};
use crate::state::{Answer, State};
use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use std::io;
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

/// Starts a proxy for a node and returns its address. It stops with the runtime.
pub async fn start(node: usize, ctx: Arc<State>, play: Play) -> io::Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}", listener.local_addr()?);
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let _ = stream.set_nodelay(true);
            let ctx = ctx.clone();
            tokio::spawn(serve(stream, node, ctx, play));
        }
    });
    Ok(url)
}

/// Like [`start`], with TLS.
pub async fn start_with(
    certificates: Arc<Certificates>,
    shows: Shows,
    node: usize,
    ctx: Arc<State>,
    play: Play,
) -> io::Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("https://{}", listener.local_addr()?);
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let _ = stream.set_nodelay(true);
            let acceptor = TlsAcceptor::from(certificates.for_one(node, shows));
            let ctx = ctx.clone();
            tokio::spawn(async move {
                // Clients that reject the certificate close the connection.
                if let Ok(stream) = acceptor.accept(stream).await {
                    serve(stream, node, ctx, play).await;
                }
            });
        }
    });
    Ok(url)
}

async fn serve(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    node: usize,
    ctx: Arc<State>,
    play: Play,
) {
    let service = service_fn(|request| answer(request, node, ctx.clone(), play));
    // An error here means that a bug closed the connection.
    let _ = http1::Builder::new().serve_connection(TokioIo::new(stream), service).await;
}

/// An error closes the connection without an answer.
async fn answer(
    request: Request<Incoming>,
    node: usize,
    ctx: Arc<State>,
    play: Play,
) -> Result<Response<Full<Bytes>>, io::Error> {
    let (head, body) = request.into_parts();
    let body = body.collect().await.map_err(io::Error::other)?.to_bytes();
    let asked = Asked::new(node, &head, body, &ctx.operator_token());
    let is_due = ctx.is_armed() || asked.kind == Kind::Read;
    let answer: Answer = if is_due { play(asked, ctx).await } else { ctx.forward(&asked).await };
    let answer = answer.ok_or(io::ErrorKind::ConnectionReset)?;
    let mut response = Response::new(Full::new(answer.body));
    *response.status_mut() = hyper::StatusCode::from_u16(answer.status).map_err(io::Error::other)?;
    *response.headers_mut() = answer.headers;
    Ok(response)
}
