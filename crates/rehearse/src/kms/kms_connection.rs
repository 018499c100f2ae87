//! The connection of the relay to the KMS: one for each request, without a proxy, and no redirect is
//! followed.

use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use vaultquake_input::read_bytes;
use vaultquake_model::error::{Context, Result};

/// A seal encrypts keys and digests, which have a few hundred bytes.
pub(super) const BODY_BYTES_MAX: usize = 64 << 10;
const RESPONSE_WITHIN: Duration = Duration::from_secs(15);

/// The `tls_*` options of a stanza.
#[derive(Default)]
pub(super) struct TlsOptions {
    pub ca_cert: Option<String>,
    pub ca_path: Option<String>,
    pub client_cert: Option<String>,
    pub client_key: Option<String>,
    pub server_name: Option<String>,
    pub skips_verify: bool,
}

pub(super) struct Remote {
    /// Scheme, host and port.
    pub address: String,
    /// As in the `Host` header.
    pub authority: String,
    /// What a proxy in front of the KMS wants before each path. Has no slash at its end.
    pub base_path: String,
    host: String,
    port: u16,
    tls: Option<(TlsConnector, ServerName<'static>)>,
}

impl Remote {
    pub fn new(address: &str, options: &TlsOptions) -> Result<Self> {
        const NO_ADDRESS: &str = "the address of its KMS is not of the form https://HOST:PORT";
        let url = reqwest::Url::parse(address).map_err(|_| NO_ADDRESS)?;
        if !matches!(url.scheme(), "http" | "https") || url.authority().contains('@') {
            return Err(NO_ADDRESS.into());
        }
        let (host, port) = url.host_str().zip(url.port_or_known_default()).ok_or(NO_ADDRESS)?;
        let host = host.trim_matches(['[', ']']).to_owned();
        let mut tls = None;
        if url.scheme() == "https" {
            let name = ServerName::try_from(options.server_name.as_ref().unwrap_or(&host).clone());
            let name = name.map_err(|_| "`tls_server_name` is not a host name or an IP address")?;
            tls = Some((TlsConnector::from(Arc::new(client_config(options)?)), name));
        }
        Ok(Self {
            address: url.origin().ascii_serialization(),
            authority: url.authority().to_owned(),
            base_path: url.path().trim_end_matches('/').to_owned(),
            host,
            port,
            tls,
        })
    }

    /// The error says why there is no response.
    pub async fn send(&self, request: Request<Full<Bytes>>) -> Result<Response<Bytes>> {
        let sent = async {
            let stream = TcpStream::connect((self.host.as_str(), self.port)).await?;
            match &self.tls {
                Some((tls, name)) => exchange(tls.connect(name.clone(), stream).await?, request).await,
                None => exchange(stream, request).await,
            }
        };
        let sent = tokio::time::timeout(RESPONSE_WITHIN, sent).await;
        let sent = sent.map_err(|_| format!("no response within {} s", RESPONSE_WITHIN.as_secs()))?;
        sent.explain(|error| error.source().map_or(error.to_string(), |source| format!("{error}: {source}")))
    }
}

async fn exchange(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    request: Request<Full<Bytes>>,
) -> Result<Response<Bytes>> {
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    // It ends when the sender and the response are dropped.
    tokio::spawn(connection);
    let (head, body) = sender.send_request(request).await?.into_parts();
    Ok(Response::from_parts(head, Limited::new(body, BODY_BYTES_MAX).collect().await?.to_bytes()))
}

fn pem<T: PemObject>(what: &str, path: &Path) -> Result<Vec<T>> {
    let bytes = read_bytes(path)
        .explain(|error| format!("{what}: {error}; copy the file from a server, and name the copy"))?;
    // The parser's own message may quote the file.
    let found: Option<Vec<T>> = T::pem_slice_iter(&bytes).map(Result::ok).collect();
    found
        .filter(|found| !found.is_empty())
        .ok_or_else(|| format!("{what} is not in {} as PEM", path.display()).into())
}

fn trusted(options: &TlsOptions) -> Result<Vec<CertificateDer<'static>>> {
    const WHAT: &str = "the CA of the KMS";
    match (&options.ca_cert, &options.ca_path) {
        (Some(file), _) => pem(WHAT, Path::new(file)),
        (None, Some(folder)) => {
            let files = std::fs::read_dir(folder).explain(|error| format!("{WHAT}: {folder}: {error}"))?;
            Ok(files.flatten().filter_map(|file| pem(WHAT, &file.path()).ok()).flatten().collect())
        }
        (None, None) => Ok(rustls_native_certs::load_native_certs().certs),
    }
}

fn client_config(options: &TlsOptions) -> Result<ClientConfig> {
    let provider = vaultquake_client::crypto_provider();
    let trusted = if !options.skips_verify { Some(trusted(options)?) } else { None };
    if trusted.as_ref().is_some_and(Vec::is_empty) {
        return Err("no CA is known for the KMS; name its file with `tls_ca_cert`".into());
    }
    let builder = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let builder =
        builder?.dangerous().with_custom_certificate_verifier(vaultquake_client::server_verifier(trusted));
    match (&options.client_cert, &options.client_key) {
        (None, None) => Ok(builder.with_no_client_auth()),
        (Some(cert), Some(key)) => {
            let chain = pem("the certificate of `tls_client_cert`", Path::new(cert))?;
            let key = pem::<PrivateKeyDer>("the key of `tls_client_key`", Path::new(key))?.remove(0);
            builder.with_client_auth_cert(chain, key).context("`tls_client_key`")
        }
        _ => Err("`tls_client_cert` and `tls_client_key` are only of use together".into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::Ipv4Addr;
    use vaultquake_client::certificates::RunCa;
    use vaultquake_client::testing::TlsTestServer;

    #[tokio::test]
    async fn the_certificate_of_the_kms_is_checked_as_the_stanza_says() {
        let folder = tempfile::tempdir().unwrap();
        let [ca, other] = ["ca", "other"].map(|name| RunCa::create(&folder.path().join(name)).unwrap());
        let files = ca.issue("kms", Ipv4Addr::LOCALHOST.into()).unwrap();
        let kms = TlsTestServer::start(&ca.ca_file(), &files.cert_file, &files.key_file).await;
        let trusting =
            |file: &Path| TlsOptions { ca_cert: Some(file.display().to_string()), ..Default::default() };
        for (options, expected) in [
            (trusting(&ca.ca_file()), "200"),
            (trusting(&files.cert_file), "200"),
            (trusting(&other.ca_file()), "invalid peer certificate"),
            (TlsOptions { skips_verify: true, ..trusting(&other.ca_file()) }, "200"),
            (
                TlsOptions { server_name: Some("a.test".into()), ..trusting(&ca.ca_file()) },
                "not valid for name",
            ),
        ] {
            let request = Request::get("/v1/sys/health").body(Full::default()).unwrap();
            let sent = Remote::new(&kms.endpoint.url, &options).unwrap().send(request).await;
            let message = sent.map_or_else(String::from, |response| response.status().to_string());
            assert!(message.contains(expected), "{message}");
        }
    }
}
