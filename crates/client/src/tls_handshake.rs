//! Makes one TLS handshake and sends one request after it. The request is needed because with TLS 1.3 a
//! server rejects a client certificate only after the client has finished the handshake. Reports the
//! certificate that was shown and the result; judges neither.

use crate::certificate_verifier::Verifier;
use crate::{Endpoint, TlsMaterial, TlsVersions, is_proxy_failure};
use rustls::pki_types::ServerName;
use rustls::{CertificateError, ClientConfig};
use sha2::{Digest, Sha256};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio_rustls::TlsConnector;

const WITHIN: Duration = Duration::from_secs(5);
const REQUEST: &[u8] =
    b"GET /v1/sys/health?standbyok=true HTTP/1.1\r\nHost: vault\r\nConnection: close\r\n\r\n";

/// The result of a handshake.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Handshake {
    /// The fingerprint of the certificate that the server showed, whether it was accepted or not.
    pub certificate: Option<String>,
    pub ended: HandshakeOutcome,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HandshakeOutcome {
    /// The server responded to the request. `served` is true for status 200.
    Answered { version: Option<String>, served: bool },
    /// The client or the server rejected the handshake. `expired` is true when the client rejected the
    /// certificate for its expiry and for no other reason.
    Refused { expired: bool, why: String },
}

/// Makes a handshake on a new connection and resumes no earlier session, because a resumed session shows no
/// certificate.
///
/// # Errors
/// The connection was refused, or the other side sent nothing for 5 s. Neither says anything about TLS.
pub async fn tls_handshake(
    endpoint: &Endpoint,
    tls: &TlsMaterial,
    versions: TlsVersions,
) -> io::Result<Handshake> {
    let verifier = Arc::new(tls.verifier());
    let config = tls.config_with(verifier.clone(), versions).map_err(io::Error::other)?;
    let name = endpoint
        .server_name()
        .ok_or_else(|| io::Error::other("the address is not valid as a TLS server name"))?;
    let tried = async {
        let stream = endpoint.connect().await?;
        let mut stream = TlsConnector::from(Arc::new(config)).connect(name, stream).await?;
        let version = stream.get_ref().1.protocol_version().map(|version| format!("{version:?}"));
        stream.write_all(REQUEST).await?;
        let mut line = vec![0; 12];
        stream.read_exact(&mut line).await?;
        let served = line == b"HTTP/1.1 200";
        io::Result::Ok(HandshakeOutcome::Answered { version, served })
    };
    let ended = match tokio::time::timeout(WITHIN, tried).await {
        Ok(Ok(answered)) => answered,
        Ok(Err(error)) if error.kind() == io::ErrorKind::ConnectionRefused || is_proxy_failure(&error) => {
            return Err(error);
        }
        Ok(Err(error)) => HandshakeOutcome::Refused { expired: has_expired(&error), why: error.to_string() },
        Err(_) => return Err(io::Error::new(io::ErrorKind::TimedOut, "a handshake took longer than 5 s")),
    };
    let certificate = verifier.shown.lock().unwrap().as_deref().map(fingerprint);
    Ok(Handshake { certificate, ended })
}

/// Identifies a certificate.
pub fn fingerprint(certificate: &[u8]) -> String {
    hex::encode(Sha256::digest(certificate))
}

fn has_expired(error: &io::Error) -> bool {
    let of_tls = error.get_ref().and_then(|error| error.downcast_ref::<rustls::Error>());
    matches!(
        of_tls,
        Some(rustls::Error::InvalidCertificate(
            CertificateError::Expired | CertificateError::ExpiredContext { .. }
        ))
    )
}

/// A configuration that also accepts expired certificates, if they were valid until they expired.
pub(super) fn taking_ended(tls: &TlsMaterial) -> Result<ClientConfig, rustls::Error> {
    tls.config_with(Arc::new(Verifier { accepts_expired: true, ..tls.verifier() }), TlsVersions::All)
}

/// A configuration that accepts only certificates for this name, whatever name the client connects to.
pub(super) fn judged_as(tls: &TlsMaterial, name: ServerName<'static>) -> Result<ClientConfig, rustls::Error> {
    tls.config_with(Arc::new(Verifier { name: Some(name), ..tls.verifier() }), TlsVersions::All)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::certificates::{RunCa, Validity};
    use crate::testing::TlsTestServer;
    use std::net::{IpAddr, Ipv4Addr};

    const HERE: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

    #[tokio::test]
    async fn the_fingerprint_is_always_known_and_only_expiry_counts_as_expired() {
        let folder = tempfile::tempdir().unwrap();
        let ca = RunCa::create(&folder.path().join("ours")).unwrap();
        let files = ca.issue("n1", HERE).unwrap();
        let server = TlsTestServer::start(&ca.ca_file(), &files.cert_file, &files.key_file).await;
        let tls = server.endpoint.tls.clone().unwrap();
        let first = tls_handshake(&server.endpoint, &tls, TlsVersions::All).await.unwrap();
        let version = Some("TLSv1_3".to_owned());
        assert_eq!(first.ended, HandshakeOutcome::Answered { version, served: true });
        assert!(first.certificate.is_some());

        let given = ca.renew(&files, "n1", HERE, Validity::Over).unwrap();
        server.show(&files.cert_file, &files.key_file);
        let over = tls_handshake(&server.endpoint, &tls, TlsVersions::All).await.unwrap();
        assert_eq!(over.certificate.as_ref(), Some(&given));
        assert!(matches!(over.ended, HandshakeOutcome::Refused { expired: true, .. }), "{over:?}");

        let foreign = RunCa::create(&folder.path().join("foreign")).unwrap();
        let given = foreign.renew(&files, "n1", HERE, Validity::Now).unwrap();
        server.show(&files.cert_file, &files.key_file);
        let strange = tls_handshake(&server.endpoint, &tls, TlsVersions::All).await.unwrap();
        assert_eq!(strange.certificate, Some(given));
        assert!(matches!(strange.ended, HandshakeOutcome::Refused { expired: false, .. }), "{strange:?}");
    }

    #[tokio::test]
    async fn a_refused_connection_says_nothing_about_tls() {
        let folder = tempfile::tempdir().unwrap();
        let ca = RunCa::create(folder.path()).unwrap();
        let tls = TlsMaterial::from_files(&ca.ca_file(), None).unwrap();
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("https://{}", listener.local_addr().unwrap());
        drop(listener);
        let endpoint = Endpoint::new(&url, Some(&tls)).unwrap();
        assert!(tls_handshake(&endpoint, &tls, TlsVersions::All).await.is_err());
    }
}
