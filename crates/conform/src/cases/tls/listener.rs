//! A standalone server with an additional TLS listener, which the case configures.

use crate::{CaseContext, CaseError, Checked, Response, SpareConfig, StandaloneServer, Storage};
use std::net::{IpAddr, Ipv4Addr};
use vaultquake_client::certificates::{NodeCertificate, RunCa};
use vaultquake_client::{Client, Endpoint, TlsMaterial, TlsVersions};
use vaultquake_cluster::machine::ports::{self, ReservedPort};

const HERE: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

pub struct Listener {
    pub spare: StandaloneServer,
    pub ca: RunCa,
    pub certificate: NodeCertificate,
    url: String,
    _port: ReservedPort,
}

impl Listener {
    /// Starts the server, and initialises and unseals it. `{ca}` in `lines` is replaced with the path of the
    /// CA file.
    pub async fn open(ctx: &CaseContext, lines: &str) -> Checked<Self> {
        let folder = ctx.folder()?.join(rand::random::<u32>().to_string());
        let ca = RunCa::create(&folder).map_err(CaseError::broken)?;
        let certificate = ca.issue("listener", HERE).map_err(CaseError::broken)?;
        let port = ports::reserve(1).map_err(CaseError::broken)?.remove(0);
        let listener = format!(
            "listener \"tcp\" {{\n  address = \"127.0.0.1:{}\"\n  \
             tls_cert_file = {:?}\n  tls_key_file = {:?}\n  {}\n}}",
            port.port(),
            certificate.cert_file.display().to_string(),
            certificate.key_file.display().to_string(),
            lines.replace("{ca}", &ca.ca_file().display().to_string()),
        );
        let spare = ctx.spare(SpareConfig::new(Storage::Memory).with(&listener)).await?;
        ctx.opened(&spare).await?;
        let url = format!("https://127.0.0.1:{}", port.port());
        Ok(Self { spare, ca, certificate, url, _port: port })
    }

    /// The listener for a client that trusts its CA and presents this certificate.
    pub fn endpoint(&self, identity: Option<&NodeCertificate>) -> Checked<Endpoint> {
        let identity = identity.map(|identity| (identity.cert_file.as_path(), identity.key_file.as_path()));
        let tls = TlsMaterial::from_files(&self.ca.ca_file(), identity).map_err(CaseError::broken)?;
        Endpoint::new(&self.url, Some(&tls)).map_err(CaseError::broken)
    }

    /// Tries a handshake and a request without a client certificate.
    pub async fn shake(&self, ctx: &CaseContext, versions: TlsVersions) -> Checked<Response> {
        self.shake_as(ctx, None, versions).await
    }

    /// Tries a handshake and a request with this client certificate.
    pub async fn shake_as(
        &self,
        ctx: &CaseContext,
        identity: Option<&NodeCertificate>,
        versions: TlsVersions,
    ) -> Checked<Response> {
        let endpoint = self.endpoint(identity)?;
        let tls = endpoint.tls.clone().ok_or_else(|| CaseError::broken("the listener has no TLS"))?;
        ctx.handshake(&endpoint, &tls, versions).await
    }

    /// A client that reuses its connections.
    pub fn client(&self) -> Checked<Client> {
        Ok(Client::new(&self.endpoint(None)?)?)
    }

    /// Replaces the certificate file with a new certificate of the same CA.
    pub fn replace_certificate(&self) -> Checked {
        self.ca.issue("listener", HERE).map(drop).map_err(CaseError::broken)
    }
}
