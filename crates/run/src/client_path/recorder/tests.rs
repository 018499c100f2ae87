//! The relay in front of a server that misbehaves, and the ledger with secrets in every place.

use super::*;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::time::Instant;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use vaultquake_client::Endpoint;
use vaultquake_model::HeldKind;
use vaultquake_model::record::Journal;

fn ledger() -> (tempfile::TempDir, Arc<Ledger>) {
    let folder = tempfile::tempdir().unwrap();
    let journal = Journal::create(&folder.path().join("journal"), Instant::now()).unwrap();
    (folder, Ledger::new("shop", &journal, ProvidedLogins::default(), &Default::default()).into())
}

async fn misbehave(listener: TcpListener) {
    let mut connections = JoinSet::new();
    while let Ok((mut stream, _)) = listener.accept().await {
        connections.spawn(async move {
            let mut request = Vec::with_capacity(1024);
            stream.read_buf(&mut request).await?;
            match String::from_utf8_lossy(&request).split(' ').nth(1) {
                Some("/reset") => stream.set_zero_linger(),
                Some("/hang") => std::future::pending().await,
                Some("/redirect") => {
                    stream
                        .write_all(
                            b"HTTP/1.1 307 \r\nLocation: http://leader/v1/a\r\nContent-Length: 0\r\n\r\n",
                        )
                        .await
                }
                _ => Ok(()),
            }
        });
    }
}

async fn get(address: SocketAddr, path: &str) -> Result<String, ErrorKind> {
    let exchange = async {
        let mut stream = TcpStream::connect(address).await?;
        let mut response = String::new();
        stream.write_all(format!("GET {path} HTTP/1.1\r\n\r\n").as_bytes()).await?;
        stream.read_to_string(&mut response).await.map(|_| response)
    };
    exchange.await.map_err(|error| error.kind())
}

#[tokio::test]
async fn every_failure_reaches_the_application() {
    let (_folder, ledger) = ledger();
    let ports = ports::reserve(2).unwrap();
    let node = ports[0].addr();
    let address = ports[1].addr();
    let server = tokio::spawn(misbehave(TcpListener::bind(node).await.unwrap()));
    let endpoint = Endpoint::new(&format!("http://{node}"), None).unwrap();
    let redirects = vec![("http://leader".into(), "http://own".into())];
    let upstream = Upstream { endpoint, tls: None, redirects, ledger };
    tokio::spawn(Port { address, host: None, follows_node: true }.serve(upstream).unwrap());
    let becomes = |expected: Result<String, ErrorKind>| {
        tokio::time::timeout(Duration::from_secs(30), async move {
            while get(address, "/close").await != expected {}
        })
    };

    assert_eq!(get(address, "/reset").await, Err(ErrorKind::ConnectionReset));
    assert!(tokio::time::timeout(Duration::from_millis(300), get(address, "/hang")).await.is_err());
    assert!(get(address, "/redirect").await.unwrap().contains("Location: http://own/v1/a"));
    server.abort();
    becomes(Err(ErrorKind::ConnectionRefused)).await.unwrap();
    tokio::spawn(misbehave(TcpListener::bind(node).await.unwrap()));
    becomes(Ok(String::new())).await.unwrap();
}

#[test]
fn credentials_are_followed_wherever_they_are_sent_and_never_written() {
    let (folder, ledger) = ledger();
    let lease = br#"{"lease_id": "db/creds/a/HIDDEN", "lease_duration": 60, "data": {"password": "HIDDEN"}}"#;
    let login = br#"{"auth": {"client_token": "s.HIDDEN", "lease_duration": 60}}"#;
    ledger.begin("PUT", "/v1/auth/approle/login", "", br#"{"secret_id": "HIDDEN"}"#).end(200, login);
    ledger.begin("GET", "/v1/db/creds/a", "s.HIDDEN", &[]).end(200, lease);
    for (path, body) in [
        ("sys/leases/renew", &lease[..]),
        ("sys/leases/renew/db/creds/a/HIDDEN", &[]),
        ("sys/renew/db%2Fcreds%2Fa%2FHIDDEN", &[]),
    ] {
        drop(ledger.begin("PUT", path, "s.HIDDEN", body));
        assert!(!ledger.is_settled(), "{path}");
        ledger.begin("PUT", path, "s.HIDDEN", body).end(200, lease);
        assert!(ledger.is_settled(), "{path}");
    }
    ledger.begin("GET", "/v1/cubbyhole/s.HIDDEN", "", &[]).end(403, &[]);
    assert_eq!(ledger.logins().len(), 1);
    ledger.begin("PUT", "/v1/auth/token/revoke/s.HIDDEN", "", &[]).end(204, &[]);
    assert_eq!(ledger.logins(), []);
    ledger.flush();
    drop(ledger);
    let journal = std::fs::read_to_string(folder.path().join("journal")).unwrap();
    assert!(journal.contains("auth/token/revoke") && !journal.contains("HIDDEN"), "{journal}");
}

#[test]
fn a_login_is_kept_after_its_expiry_but_not_after_a_logout() {
    let (_folder, ledger) = ledger();
    assert!(!ledger.keeps_last_login());

    let login = br#"{"auth": {"client_token": "s.short", "lease_duration": 1}}"#;
    ledger.begin("PUT", "/v1/auth/approle/login", "", &[]).end(200, login);
    std::thread::sleep(Duration::from_millis(1100));
    assert_eq!(ledger.logins(), []);
    assert!(ledger.keeps_last_login());

    let login = br#"{"auth": {"client_token": "s.next", "lease_duration": 60}}"#;
    ledger.begin("PUT", "/v1/auth/approle/login", "", &[]).end(200, login);
    ledger.begin("PUT", "/v1/auth/token/revoke-self", "s.next", &[]).end(204, &[]);
    assert!(!ledger.keeps_last_login());
}

#[test]
fn a_certificate_is_followed_but_not_a_stored_copy_of_one() {
    let (_folder, ledger) = ledger();
    let expiration = jiff::Timestamp::now().as_second() + 60;
    let data = json!({ "certificate": "PEM", "serial_number": "1a:2b", "expiration": expiration });
    let response = json!({ "lease_id": "", "data": data }).to_string();
    ledger.begin("GET", "/v1/kv/tls", "", &[]).end(200, response.as_bytes());
    assert_eq!(ledger.time_left(HeldKind::Certificate), None);
    ledger.begin("PUT", "/v1/pki/sign/web", "", &[]).end(200, response.as_bytes());
    assert!(ledger.time_left(HeldKind::Certificate).is_some());
}
