//! Measures the CPU time per 100 000 requests of the load's HTTP client, compared with `wrk` and with
//! reqwest, the alternative for the load. All use the same server process: plain HTTP on loopback, answers of
//! the size of a KV secret, 32 connections, one core each. Prints ratios and checks nothing.

#[path = "peers/ended.rs"]
mod ended;

use ended::run_to_end;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use vaultquake_client::{Endpoint, LoadClient};
use vaultquake_cluster::machine::cpu;

const CONNECTIONS: usize = 32;
const LASTS: Duration = Duration::from_secs(1);
/// The clients take turns, because the speed of a machine changes by more than they differ.
const ROUNDS: usize = 10;
const PATH: &str = "secret/data/tenants/t1/exchanges/vq-1";

fn main() {
    if std::env::args().any(|argument| argument == "--serve") {
        return serve();
    }
    let mut server = Server::start();
    let address = server.address();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let mut rows = ["LoadClient", "wrk", "reqwest"].map(|name| (name, None::<Row>));
    for _ in 0..ROUNDS {
        let round = [
            Some(runtime.block_on(load_client(&address))),
            wrk(&address),
            Some(runtime.block_on(plain_reqwest(&address))),
        ];
        for ((_, sum), row) in rows.iter_mut().zip(round) {
            let Some(row) = row else { continue };
            let sum = sum.get_or_insert_default();
            sum.requests += row.requests;
            sum.cpu_s += row.cpu_s;
        }
    }
    drop(server);

    let peer =
        rows.iter().find(|(name, _)| *name == "wrk").and_then(|(_, row)| row.as_ref()).map(Row::per_100k);
    println!("{:<26} {:>10} {:>14} {:>12}", "client", "requests", "CPU s / 100 k", "beside wrk");
    for (name, row) in &rows {
        match row {
            None => println!("{name:<26} skipped: not installed (apt-get install wrk)"),
            Some(row) => {
                let ratio = peer.map_or("-".to_owned(), |peer| format!("{:.2}", row.per_100k() / peer));
                println!("{name:<26} {:>10} {:>14.2} {ratio:>12}", row.requests, row.per_100k());
            }
        }
    }
}

#[derive(Default)]
struct Row {
    requests: u64,
    cpu_s: f64,
}

impl Row {
    fn per_100k(&self) -> f64 {
        self.cpu_s / self.requests.max(1) as f64 * 1e5
    }
}

/// Runs `one` in a closed loop on every connection.
async fn closed_loop<F, P>(one: F) -> Row
where
    F: Fn() -> P + Send + Sync + 'static,
    P: Future<Output = bool> + Send,
{
    let one = Arc::new(one);
    let done = Arc::new(AtomicU64::new(0));
    let before = cpu::own().unwrap();
    let until = Instant::now() + LASTS;
    let clients = (0..CONNECTIONS).map(|_| {
        let one = one.clone();
        let done = done.clone();
        tokio::spawn(async move {
            while Instant::now() < until {
                assert!(one().await, "the server answers every request");
                done.fetch_add(1, Ordering::Relaxed);
            }
        })
    });
    for client in clients.collect::<Vec<_>>() {
        client.await.unwrap();
    }
    Row { requests: done.load(Ordering::Relaxed), cpu_s: cpu::own().unwrap() - before }
}

async fn load_client(address: &str) -> Row {
    let endpoint = Endpoint::new(&format!("http://{address}"), None).unwrap();
    let client = Arc::new(LoadClient::new(&endpoint).unwrap());
    closed_loop(move || {
        let client = client.clone();
        async move {
            client
                .get(PATH, Some("token"), Duration::from_secs(5))
                .await
                .is_ok_and(|response| response.status == 200)
        }
    })
    .await
}

async fn plain_reqwest(address: &str) -> Row {
    // Plain HTTP needs no TLS, but without a configuration reqwest would look for a TLS provider.
    let provider = vaultquake_client::crypto_provider();
    let tls = rustls::ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(rustls::RootCertStore::empty())
        .with_no_client_auth();
    let client = reqwest::Client::builder().no_proxy().tls_backend_preconfigured(tls).build().unwrap();
    let url = format!("http://{address}/v1/{PATH}");
    closed_loop(move || {
        let asked = client.get(&url).header("x-vault-token", "token");
        async move {
            match asked.send().await {
                Ok(response) => response.bytes().await.is_ok(),
                Err(_) => false,
            }
        }
    })
    .await
}

/// `None` when wrk is not installed.
fn wrk(address: &str) -> Option<Row> {
    let (output, cpu_s) = run_to_end(
        Command::new("wrk")
            .args([
                "-t1",
                "-H",
                "x-vault-token: token",
                &format!("-c{CONNECTIONS}"),
                &format!("-d{}s", LASTS.as_secs()),
            ])
            .arg(format!("http://{address}/v1/{PATH}")),
    )?;
    let requests = output.lines().find_map(|line| line.trim().split_once(" requests in ")?.0.parse().ok())?;
    Some(Row { requests, cpu_s })
}

/// Ends with this program, even after a panic.
struct Server(Child);

impl Server {
    fn start() -> Self {
        let exe = std::env::current_exe().unwrap();
        Self(Command::new(exe).arg("--serve").stdout(Stdio::piped()).spawn().unwrap())
    }

    fn address(&mut self) -> String {
        let mut address = [0; 64];
        let length = self.0.stdout.as_mut().unwrap().read(&mut address).unwrap();
        String::from_utf8_lossy(&address[..length]).trim().to_owned()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// A server that needs little CPU time: one thread per connection, and the same answer to every request.
fn serve() {
    let listener = TcpListener::bind(("127.0.0.1", 0)).unwrap();
    println!("{}", listener.local_addr().unwrap());
    let body =
        format!(r#"{{"data":{{"data":{{"api_secret":"{}"}},"metadata":{{"version":1}}}}}}"#, "x".repeat(200));
    let response = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len());
    for stream in listener.incoming().flatten() {
        let response = response.clone();
        std::thread::spawn(move || answer_all(stream, response.as_bytes()));
    }
}

fn answer_all(mut stream: TcpStream, response: &[u8]) {
    let _ = stream.set_nodelay(true);
    let mut buffer = [0; 4096];
    let mut held = Vec::new();
    while let Ok(length @ 1..) = stream.read(&mut buffer) {
        held.extend_from_slice(&buffer[..length]);
        while let Some(end) = held.windows(4).position(|four| four == b"\r\n\r\n") {
            held.drain(..end + 4);
            if stream.write_all(response).is_err() {
                return;
            }
        }
    }
}
