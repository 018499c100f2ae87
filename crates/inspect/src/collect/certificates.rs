//! When the certificates of the listeners and of the CAs expire. Both are public.

use crate::collect::reader::{Failure, RESPONSE_WITHIN, Reader, Source};
use crate::collect::responses::entries;
use crate::intake::running::Certificate;
use jiff::Timestamp;
use serde_json::Value;
use tokio_rustls::TlsConnector;
use vaultquake_client::url_path::percent_encode;
use vaultquake_client::{Endpoint, TlsVersions};

const AUTHORITIES_MAX: usize = 20;

fn parse(of: &str, der: &[u8]) -> Option<Certificate> {
    let validity = x509_parser::parse_x509_certificate(der).ok()?.1.validity().clone();
    let [issued, expires] = [validity.not_before, validity.not_after]
        .map(|time| Timestamp::from_second(time.timestamp()).unwrap_or(Timestamp::MAX));
    Some(Certificate { of: of.to_owned(), issued, expires })
}

/// `None` without TLS.
pub async fn of_listener(reader: &mut Reader<'_>, endpoint: &Endpoint) -> Option<Certificate> {
    let config = endpoint.tls.as_ref()?.client_config(TlsVersions::All).ok()?;
    let handshake = async {
        reader.take_turn().await.ok()?;
        let connector = TlsConnector::from(std::sync::Arc::new(config));
        let stream = connector.connect(endpoint.server_name()?, endpoint.connect().await.ok()?).await.ok()?;
        parse(&endpoint.url, stream.get_ref().1.peer_certificates()?.first()?)
    };
    let shown = tokio::time::timeout(RESPONSE_WITHIN, handshake).await.ok().flatten();
    if shown.is_none() {
        reader.note_failure(&format!("the certificate of {}", endpoint.url), Failure::NoResponse);
    }
    shown
}

/// The default issuer of each PKI mount.
pub async fn of_authorities(reader: &mut Reader<'_>, source: &Source, mounts: &Value) -> Vec<Certificate> {
    let mut paths = entries(mounts)
        .filter(|(_, mount)| mount["type"] == "pki")
        .map(|(path, _)| percent_encode(&format!("{path}cert/ca")));
    let mut found = Vec::new();
    for path in paths.by_ref().take(AUTHORITIES_MAX) {
        match reader.try_read(source, &path, Value::is_object).await {
            Ok(data) => {
                let pem = x509_parser::pem::parse_x509_pem(
                    data["certificate"].as_str().unwrap_or_default().as_bytes(),
                );
                found.extend(pem.ok().and_then(|(_, pem)| parse(&path, &pem.contents)));
            }
            // The mount has no issuer.
            Err(Failure::Status(204 | 400 | 404)) => {}
            Err(failure) => reader.note_failure(&path, failure),
        }
    }
    if paths.next().is_some() {
        // One of them may expire soon, so they keep the verdict undecided.
        reader.note("further CAs", &format!("at most {AUTHORITIES_MAX} are read"), true);
    }
    found
}
