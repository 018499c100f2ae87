//! Finds out why a node cannot be reached, and explains it to the person who wrote its address. Sends a few
//! requests and changes nothing.

use crate::http_proxy::ProxyError;
use crate::{Client, ClientError, Endpoint, TlsMaterial, TlsVersions};
use reqwest::Method;
use rustls::pki_types::ServerName;
use rustls::{AlertDescription, CertificateError, Error, InvalidMessage};
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio_rustls::TlsConnector;
use vaultquake_model::AttachSource;

const WITHIN: Duration = Duration::from_secs(3);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ConnectProblem {
    Refuses,
    Silent,
    /// The node speaks https, but its address says http.
    SpeaksHttps,
    /// The node speaks http, but its address says https.
    SpeaksHttp,
    /// Another CA than the trusted one signed the certificate.
    OfAnotherCa,
    /// The certificate is for `names`, not for the name that was expected.
    OtherName {
        asked: String,
        names: Vec<String>,
    },
    Expired,
    NotYetValid,
    WantsCertificate,
    /// Any other TLS failure, with the message of the TLS library.
    OfTls(String),
    /// The program that responds is neither Vault nor OpenBao.
    Stranger,
}

/// Where the user sets how servers are verified.
#[derive(Clone, Copy)]
pub enum TlsSettings<'s> {
    Of(AttachSource),
    /// The variables of Vault's client, and the setting that names the CA.
    Variables {
        ca: &'s str,
    },
}

impl<'s> TlsSettings<'s> {
    /// By the setting that names the trusted CA, which is `ca_cert` in an attach file.
    fn by_ca(ca: &'s str) -> Self {
        if ca == "ca_cert" { Self::Of(AttachSource::File) } else { Self::Variables { ca } }
    }

    fn pick<T>(self, of_file: T, of_flags: T, of_variables: impl FnOnce(&'s str) -> T) -> T {
        match self {
            Self::Of(source) => source.pick(of_file, of_flags),
            Self::Variables { ca } => of_variables(ca),
        }
    }
}

impl ConnectProblem {
    /// The message for the user. `node` is the node's name, and `ca` the setting that names the trusted CA:
    /// `ca_cert` in an attach file. Commands without such a file read the other TLS settings from variables.
    pub fn of(&self, node: &str, url: &str, ca: &str) -> String {
        self.in_words(node, url, TlsSettings::by_ca(ca))
    }

    pub fn in_words(&self, node: &str, url: &str, settings: TlsSettings) -> String {
        let has_file = matches!(settings, TlsSettings::Of(AttachSource::File));
        let proxy = if has_file && !crate::ProxySettings::of_this_process().variables().is_empty() {
            " An attach file uses the proxy of the environment only with `use_proxy: true`"
        } else {
            ""
        };
        match self {
            ConnectProblem::Refuses => {
                format!("{node} refuses connections at {url}: is it up, and is the port right?{proxy}")
            }
            ConnectProblem::Silent => format!(
                "{node} does not answer at {url}: is the address right, and can it be reached from \
                 here?{proxy}"
            ),
            ConnectProblem::SpeaksHttps => format!("{node} speaks https, but its address {url} says http"),
            ConnectProblem::SpeaksHttp => format!("{node} speaks http, but its address {url} says https"),
            ConnectProblem::OfAnotherCa => {
                let ca = settings.pick("ca_cert", "the CA of this run", |ca| ca);
                format!("{node}'s certificate is not signed by {ca}")
            }
            ConnectProblem::OtherName { asked, names } if names.is_empty() => {
                format!("{node}'s certificate has no subjectAltName, so it is not valid for {asked}")
            }
            ConnectProblem::OtherName { asked, names } => {
                let example = names[0].replacen('*', "vault", 1);
                let names = names.join(", ");
                let setting = settings.pick(
                    format!("`tls_server_name: {example}` in the attach file"),
                    format!("--tls-server-name {example}"),
                    |_| format!("VAULT_TLS_SERVER_NAME={example}"),
                );
                format!("{node}'s certificate is for {names}, not for {asked}; to accept it, set {setting}")
            }
            ConnectProblem::Expired => format!("{node}'s certificate has expired"),
            ConnectProblem::NotYetValid => {
                format!("{node}'s certificate is not valid yet: is the clock of this machine right?")
            }
            ConnectProblem::WantsCertificate => {
                let settings = settings.pick(
                    "`client_cert` and `client_key` in the attach file",
                    "--client-cert and --client-key",
                    |_| "VAULT_CLIENT_CERT and VAULT_CLIENT_KEY",
                );
                format!("{node} requires a client certificate: set {settings}")
            }
            ConnectProblem::OfTls(reason) => format!(
                "the TLS handshake with {node} at {url} failed ({reason}): is this its API port, not its \
                 cluster port?"
            ),
            ConnectProblem::Stranger => {
                format!(
                    "the program that answers at {url} is neither Vault nor OpenBao: is the port of {node} \
                     right?"
                )
            }
        }
    }
}

/// [`ConnectProblem`], which callers may match exhaustively, and the causes that it lacks.
enum Cause {
    Common(ConnectProblem),
    /// What happened at the proxy.
    Proxy(String),
    /// What is wrong with the certificate.
    Certificate(&'static str),
}

impl From<ConnectProblem> for Cause {
    fn from(problem: ConnectProblem) -> Self {
        Cause::Common(problem)
    }
}

/// `None` when the node responds as it should, sealed or not.
pub async fn diagnose(endpoint: &Endpoint) -> Option<ConnectProblem> {
    Some(match examine(endpoint).await.err()? {
        Cause::Common(problem) => problem,
        Cause::Proxy(_) => ConnectProblem::Silent,
        Cause::Certificate(reason) => ConnectProblem::OfTls(format!("its certificate {reason}")),
    })
}

/// Like [`diagnose`], as a message for the user. `node` and `ca` are those of [`ConnectProblem::of`].
pub async fn explain_unreachable(endpoint: &Endpoint, node: &str, ca: &str) -> Option<String> {
    explain_unreachable_with(endpoint, node, TlsSettings::by_ca(ca)).await
}

pub async fn explain_unreachable_with(
    endpoint: &Endpoint,
    node: &str,
    settings: TlsSettings<'_>,
) -> Option<String> {
    let url = &endpoint.url;
    let of_proxy = |reason: String| {
        let way_around = endpoint.proxy().map_or("", |proxy| &proxy.way_around);
        format!("{node} cannot be reached at {url}: {reason}. To connect directly, {way_around}")
    };
    Some(match (examine(endpoint).await.err()?, endpoint.proxy()) {
        (Cause::Common(ConnectProblem::Silent), Some(proxy)) => {
            of_proxy(format!("nothing responds through {proxy}"))
        }
        (Cause::Common(problem), _) => problem.in_words(node, url, settings),
        (Cause::Proxy(reason), _) => of_proxy(reason),
        (Cause::Certificate(reason), _) => {
            let or_accept = |setting| format!(", or accept any server with {setting}");
            let other_way =
                settings.pick(or_accept("`tls_skip_verify: true` in the attach file"), String::new(), |_| {
                    or_accept("VAULT_SKIP_VERIFY=true")
                });
            format!("{node}'s certificate {reason}. Issue another one{other_way}")
        }
    })
}

async fn examine(endpoint: &Endpoint) -> Result<(), Cause> {
    match tokio::time::timeout(WITHIN, endpoint.connect()).await {
        Ok(Ok(_)) => {}
        Ok(Err(error)) if ProxyError::inside(&error).is_some() => {
            return Err(Cause::Proxy(error.to_string()));
        }
        Ok(Err(error)) if error.kind() == io::ErrorKind::ConnectionRefused => {
            return Err(ConnectProblem::Refuses.into());
        }
        _ => return Err(ConnectProblem::Silent.into()),
    }
    let is_direct = endpoint.proxy().is_none();
    if let (Some(tls), Some(name)) = (&endpoint.tls, endpoint.server_name()) {
        match shake_hands(endpoint, tls, name).await {
            // Some servers close the connection without an alert when a handshake begins.
            Err(Cause::Common(ConnectProblem::OfTls(_)))
                if is_direct && speaks_http(endpoint.current()).await =>
            {
                Err(ConnectProblem::SpeaksHttp.into())
            }
            shaken => shaken,
        }?;
    }
    let client = Client::new(endpoint).map_err(|error| ConnectProblem::OfTls(error.to_string()))?;
    let request = client.call(Method::GET, "sys/seal-status", None);
    let problem = match tokio::time::timeout(WITHIN, request).await {
        Ok(Ok(response)) if response.body["sealed"].is_boolean() => return Ok(()),
        // With TLS 1.3 the server reports this only after the handshake.
        Ok(Err(ClientError::NoAnswer { why: reason, .. })) if reason.contains("CertificateRequired") => {
            ConnectProblem::WantsCertificate
        }
        Ok(Err(ClientError::NoAnswer { why: reason, .. })) if !is_direct => return Err(Cause::Proxy(reason)),
        _ if is_direct && endpoint.tls.is_none() && speaks_tls(endpoint).await => ConnectProblem::SpeaksHttps,
        Err(_) => ConnectProblem::Silent,
        Ok(_) => ConnectProblem::Stranger,
    };
    Err(problem.into())
}

async fn shake_hands(endpoint: &Endpoint, tls: &TlsMaterial, name: ServerName<'static>) -> Result<(), Cause> {
    let config =
        tls.client_config(TlsVersions::All).map_err(|error| ConnectProblem::OfTls(error.to_string()))?;
    let server_name = name.to_str().into_owned();
    let tried = async { TlsConnector::from(Arc::new(config)).connect(name, endpoint.connect().await?).await };
    let error = match tokio::time::timeout(WITHIN, tried).await {
        Ok(Ok(_)) => return Ok(()),
        Ok(Err(error)) => error,
        Err(_) => return Err(ConnectProblem::Silent.into()),
    };
    let problem = match error.get_ref().and_then(|error| error.downcast_ref::<Error>()) {
        Some(Error::InvalidCertificate(reason)) => {
            return Err(unusable(reason)
                .map_or_else(|| of_certificate(reason, server_name).into(), Cause::Certificate));
        }
        Some(Error::InvalidMessage(InvalidMessage::InvalidContentType)) => ConnectProblem::SpeaksHttp,
        Some(Error::AlertReceived(AlertDescription::CertificateRequired)) => ConnectProblem::WantsCertificate,
        _ => ConnectProblem::OfTls(error.to_string()),
    };
    Err(problem.into())
}

/// What no choice of CA and name can mend.
fn unusable(reason: &CertificateError) -> Option<&'static str> {
    match reason {
        CertificateError::UnsupportedSignatureAlgorithmContext { .. }
        | CertificateError::UnsupportedSignatureAlgorithmForPublicKeyContext { .. } => Some(
            "or its chain has a signature that Vaultquake cannot check, such as SHA-1, or SHA-512 by a key \
             on P-256 or P-384",
        ),
        CertificateError::InvalidPurpose | CertificateError::InvalidPurposeContext { .. } => {
            Some("is not for a server: its extended key usage lacks serverAuth")
        }
        CertificateError::Other(other) if other.to_string().contains("UnsupportedCertVersion") => {
            Some("is of X.509 version 1, which cannot name its host")
        }
        _ => None,
    }
}

fn of_certificate(reason: &CertificateError, asked: String) -> ConnectProblem {
    match reason {
        CertificateError::NotValidForNameContext { presented, .. } => {
            // The names look like `DnsName("vault.example.com")` and `IpAddress(10.0.0.1)`.
            let plain = |name: &String| {
                let inner = name.split_once('(').map_or(name.as_str(), |(_, inner)| inner);
                inner.trim_matches(['"', ')']).to_owned()
            };
            ConnectProblem::OtherName { asked, names: presented.iter().map(plain).collect() }
        }
        CertificateError::NotValidForName => ConnectProblem::OtherName { asked, names: Vec::new() },
        CertificateError::Expired | CertificateError::ExpiredContext { .. } => ConnectProblem::Expired,
        CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
            ConnectProblem::NotYetValid
        }
        CertificateError::UnknownIssuer | CertificateError::BadSignature => ConnectProblem::OfAnotherCa,
        other => ConnectProblem::OfTls(other.to_string()),
    }
}

async fn speaks_http(address: SocketAddr) -> bool {
    let request = async {
        let endpoint = Endpoint::new(&format!("http://{address}"), None).ok()?;
        Client::new(&endpoint).ok()?.call(Method::GET, "sys/seal-status", None).await.ok()
    };
    // A server that expects TLS responds too, with an error message.
    matches!(tokio::time::timeout(WITHIN, request).await, Ok(Some(response)) if response.body.is_object())
}

/// True for every server that shows a certificate, whether it is valid or not.
async fn speaks_tls(endpoint: &Endpoint) -> bool {
    use ConnectProblem::{OfTls, Silent, SpeaksHttp};
    let shaken = shake_hands(endpoint, &TlsMaterial::trusting_nobody(), endpoint.current().ip().into()).await;
    !matches!(shaken, Err(Cause::Common(SpeaksHttp | Silent | OfTls(_))))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::certificates::{RunCa, Validity};
    use crate::testing::{Scripted, TlsTestServer};
    use serde_json::json;
    use std::net::{IpAddr, Ipv4Addr};

    const HERE: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

    async fn message(endpoint: &Endpoint) -> String {
        diagnose(endpoint).await.map_or("nothing".into(), |error| error.of("n1", &endpoint.url, "ca_cert"))
    }

    #[test]
    fn a_missing_client_certificate_is_named_as_the_command_reads_it() {
        for (ca, setting) in [("ca_cert", "`client_cert`"), ("--ca-cert", "VAULT_CLIENT_CERT")] {
            let text = ConnectProblem::WantsCertificate.of("n1", "https://h:8200", ca);
            assert!(text.contains(setting), "{text}");
        }
    }

    #[tokio::test]
    async fn each_common_mistake_has_its_own_message() {
        let folder = tempfile::tempdir().unwrap();
        let ca = RunCa::create(&folder.path().join("ours")).unwrap();
        let foreign = RunCa::create(&folder.path().join("foreign")).unwrap();
        let files = ca.issue("n1", HERE).unwrap();
        let node = TlsTestServer::start(&ca.ca_file(), &files.cert_file, &files.key_file).await;
        let address = node.endpoint.address;
        let ours = node.endpoint.tls.clone().unwrap();
        // This server responds to everything with `{}`, which no real server does.
        assert!(message(&node.endpoint).await.contains("neither Vault nor OpenBao"));

        let other = TlsMaterial::from_files(&foreign.ca_file(), None).unwrap();
        let with_other = Endpoint::new(&format!("https://{address}"), Some(&other)).unwrap();
        assert_eq!(message(&with_other).await, "n1's certificate is not signed by ca_cert");
        let plain = Endpoint::new(&format!("http://{address}"), None).unwrap();
        assert!(message(&plain).await.starts_with("n1 speaks https"));
        let elsewhere = node.endpoint.clone().known_as("vault.example.com").unwrap();
        let named = message(&elsewhere).await;
        assert!(
            named.contains("not for vault.example.com") && named.contains("`tls_server_name: localhost`"),
            "{named}"
        );
        let without_a_file = diagnose(&elsewhere).await.unwrap().of("n1", &elsewhere.url, "--ca-cert");
        assert!(without_a_file.ends_with("set VAULT_TLS_SERVER_NAME=localhost"), "{without_a_file}");
        ca.renew(&files, "n1", HERE, Validity::Over).unwrap();
        node.show(&files.cert_file, &files.key_file);
        assert_eq!(message(&node.endpoint).await, "n1's certificate has expired");

        let server = Scripted::start(|_, _| Some((200, json!({ "sealed": true })))).await;
        assert_eq!(diagnose(&server.endpoint).await, None);
        let url = server.endpoint.url.replace("http:", "https:");
        assert!(message(&Endpoint::new(&url, Some(&ours)).unwrap()).await.starts_with("n1 speaks http,"));
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let gone = Endpoint::new(&format!("http://{}", listener.local_addr().unwrap()), None).unwrap();
        drop(listener);
        assert!(message(&gone).await.starts_with("n1 refuses connections at http://127.0.0.1:"));
    }
}
