//! A proxy that makes a node of Vault's community edition respond like Enterprise. No Enterprise build can be
//! had, so it follows Vault's sources: `http/sys_health.go`, `api/sys_raft.go` and `sdk/logical/error.go`.

use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use std::error::Error;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use tokio::net::{TcpListener, TcpStream};

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum Mode {
    #[default]
    Enterprise,
    DrSecondary,
    /// A fourth member waits in a redundancy zone.
    Zones,
    /// As on HCP: the token may not read what concerns the whole cluster.
    Restricted,
    /// Of what concerns the whole cluster, the token may read only the list of Raft's members.
    OnlyMembers,
    /// The community edition, before it had the field `enterprise`.
    Old,
}

#[derive(Default)]
pub struct Shared {
    pub mode: Mutex<Mode>,
    reads: AtomicUsize,
}

/// Returns the address of the proxy, which stops with the runtime.
pub async fn start(node: String, shared: Arc<Shared>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let node = node.clone();
            let shared = shared.clone();
            let service = service_fn(move |request| respond(request, node.clone(), shared.clone()));
            tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
        }
    });
    url
}

type Failure = Box<dyn Error + Send + Sync>;

/// An error closes the connection.
async fn respond(
    request: Request<Incoming>,
    node: String,
    shared: Arc<Shared>,
) -> Result<Response<Full<Bytes>>, Failure> {
    let uri = request.uri().clone();
    let is_read = request.method() == "GET";
    let stream = TcpStream::connect(node.trim_start_matches("http://")).await?;
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection);
    let (mut head, body) = sender.send_request(request).await?.into_parts();
    let bytes = body.collect().await?.to_bytes();
    let Ok(mut body) = serde_json::from_slice::<Value>(&bytes) else {
        return Ok(Response::from_parts(head, Full::new(bytes)));
    };
    let mode = *shared.mode.lock().unwrap();
    let mut status = head.status.as_u16();
    match uri.path().trim_start_matches("/v1/") {
        "sys/health" => health(mode, uri.query().unwrap_or_default(), &mut status, &mut body),
        "sys/seal-status" => body["version"] = version(mode).into(),
        "sys/storage/raft/configuration" if mode == Mode::OnlyMembers => {}
        path if matches!(mode, Mode::Restricted | Mode::OnlyMembers)
            && (path.starts_with("sys/storage/") || path == "sys/ha-status") =>
        {
            status = 403;
            body = json!({ "errors": ["permission denied"] });
        }
        "sys/storage/raft/autopilot/state" if mode == Mode::Zones => {
            body["data"]["servers"]["n4"] = json!({
                "status": "non-voter", "node_type": "zone-standby", "redundancy_zone": "a", "healthy": true, "last_term": 1,
            });
        }
        "sys/storage/raft/autopilot/configuration" => {
            body["data"]["disable_upgrade_migration"] = false.into()
        }
        path if is_read
            && path.contains("/data/")
            && shared.reads.fetch_add(1, Ordering::Relaxed) % 25 == 24 =>
        {
            status = 412;
            body = json!({ "errors": ["required index state not present"] });
        }
        _ => {}
    }
    head.status = StatusCode::from_u16(status)?;
    head.headers.remove("content-length");
    head.headers.remove("transfer-encoding");
    Ok(Response::from_parts(head, Full::new(body.to_string().into())))
}

fn version(mode: Mode) -> &'static str {
    if mode == Mode::Old { "1.15.6" } else { "2.0.1+ent" }
}

fn health(mode: Mode, query: &str, status: &mut u16, body: &mut Value) {
    body["version"] = version(mode).into();
    if mode == Mode::Old {
        let newer = ["enterprise", "clock_skew_ms", "echo_duration_ms", "removed_from_cluster"];
        body.as_object_mut().unwrap().retain(|field, _| !newer.contains(&field.as_str()));
        return;
    }
    body["enterprise"] = true.into();
    if mode == Mode::DrSecondary {
        *status = 472;
        body["replication_dr_mode"] = "secondary".into();
    } else if body["standby"] == true && [200, 429].contains(status) {
        body["performance_standby"] = true.into();
        *status = if query.contains("perfstandbyok=true") { 200 } else { 473 };
    }
}
