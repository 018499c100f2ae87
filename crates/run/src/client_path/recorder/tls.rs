//! The two TLS connections of a relay. The recorder has no key of the application, so it cannot pass a client
//! certificate on. It shows the server a stand-in, and only on connections on which it has seen a trusted
//! one.

use crate::client_path::setting::Trust;
use crate::ledger::ClientIdentity;
use std::io;
use std::sync::Arc;
use tokio::net::TcpStream;
use tokio_rustls::server::TlsStream;
use tokio_rustls::{TlsAcceptor, TlsConnector};
use vaultquake_client::certificates::NodeCertificate;
use vaultquake_client::{ClientTrust, Endpoint, TlsMaterial, TlsVersions};
use vaultquake_model::error::Result;

pub struct CertificateStandIn {
    pub trust: Arc<ClientTrust>,
    /// The certificate that the role of the application trusts.
    pub files: NodeCertificate,
}

pub struct RelayTls {
    acceptor: TlsAcceptor,
    anonymous: TlsConnector,
    stand_in: Option<(Arc<ClientTrust>, TlsConnector)>,
}

impl RelayTls {
    /// `None` for a server without TLS.
    pub fn new(
        endpoint: &Endpoint,
        trust: &Trust,
        stand_in: Option<&CertificateStandIn>,
    ) -> Result<Option<Self>> {
        let Some(material) = &endpoint.tls else { return Ok(None) };
        let anonymous = connector(material)?;
        let Some(stand_in) = stand_in else {
            return Ok(Some(Self { acceptor: trust.acceptor()?, anonymous, stand_in: None }));
        };
        let material =
            material.with_client_certificate(&stand_in.files.cert_file, &stand_in.files.key_file)?;
        Ok(Some(Self {
            acceptor: trust.acceptor_of_clients(stand_in.trust.clone())?,
            anonymous,
            stand_in: Some((stand_in.trust.clone(), connector(&material)?)),
        }))
    }

    pub async fn accept(&self, stream: TcpStream) -> io::Result<(TlsStream<TcpStream>, ClientIdentity)> {
        let stream = self.acceptor.accept(stream).await?;
        let identity = match (stream.get_ref().1.peer_certificates(), &self.stand_in) {
            (Some(chain), Some((trust, _))) if trust.trusts(chain) => ClientIdentity::Trusted,
            (Some(_), _) => ClientIdentity::Untrusted,
            (None, _) => ClientIdentity::None,
        };
        Ok((stream, identity))
    }

    pub fn connector(&self, identity: ClientIdentity) -> &TlsConnector {
        match &self.stand_in {
            Some((_, connector)) if identity == ClientIdentity::Trusted => connector,
            _ => &self.anonymous,
        }
    }
}

fn connector(material: &TlsMaterial) -> Result<TlsConnector> {
    Ok(Arc::new(material.client_config(TlsVersions::All)?).into())
}
