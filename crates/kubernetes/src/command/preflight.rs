//! Looks at the servers from where the load will come, before any token is sent: whether they can be reached,
//! which CA has signed their certificates, and by which name each can be verified.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::net::TcpStream;
use vaultquake_client::{
    ConnectProblem, Endpoint, HandshakeOutcome, TlsMaterial, TlsSettings, TlsVersions, diagnose,
    tls_handshake,
};
use vaultquake_model::error::{Error, Result};
use vaultquake_model::{AttachSource, bail};

/// Enough for two lost packets, while a network plugin learns of a new pod.
const CONNECTED_WITHIN: Duration = Duration::from_secs(4);
/// Its name in [`Obstacle::Network`].
const API_SERVER: &str = "the API server";
/// No certificate is for this name, so the refusal lists those that it is for.
const NO_NAME: &str = "no-name.vaultquake.invalid";

/// What may be trusted, with the path and the content of the file in the pods that it comes from.
type Authority<'f> = (TlsMaterial, Option<&'f (String, String)>);

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Preflight {
    /// The addresses of the servers, by the names of their pods.
    pub servers: BTreeMap<String, SocketAddr>,
    /// `None` for servers without TLS.
    pub tls: Option<TlsCandidates>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct TlsCandidates {
    /// `--ca-cert`. With it, `trust_files` is empty.
    pub ca_cert: Option<PathBuf>,
    /// The paths and contents of files in the servers' pods, the likeliest first.
    pub trust_files: Vec<(String, String)>,
    pub identity: Option<(PathBuf, PathBuf)>,
    /// `--tls-server-name`. With it, no other name is tried.
    pub server_name: Option<String>,
    /// The names of each pod and each service, the best first.
    pub pods: BTreeMap<String, Vec<String>>,
    pub services: BTreeMap<String, Vec<String>>,
    /// The names that the servers are configured to expect of each other.
    pub configured: Vec<String>,
    pub load_uses_services: bool,
}

/// How the servers are verified. It is empty for servers without TLS.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verification {
    /// The paths and contents of the files in the pods that are trusted.
    pub trusted: Vec<(String, String)>,
    pub pod_names: BTreeMap<String, String>,
    /// A name in the certificates of all pods, because a service may lead to any.
    pub shared_name: Option<String>,
    /// What the report has to say about it.
    pub remarks: Vec<String>,
}

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Obstacle {
    /// One phrase for each address that cannot be reached.
    Network {
        failures: Vec<String>,
        api_server: Option<SocketAddr>,
        reaches_api_server: bool,
    },
    Tls(String),
}

impl Verification {
    /// The content of the file of trusted certificates, unless the user has named one.
    pub fn ca_pem(&self) -> Option<String> {
        if self.trusted.is_empty() {
            None
        } else {
            Some(self.trusted.iter().map(|(_, pem)| pem.as_str()).collect())
        }
    }

    pub fn can_verify_services(&self) -> bool {
        self.pod_names.is_empty() || self.shared_name.is_some()
    }

    /// The line of progress. `None` without TLS.
    pub fn summary(&self) -> Option<String> {
        let (pod, name) = self.pod_names.first_key_value()?;
        let paths: Vec<&str> = self.trusted.iter().map(|(path, _)| path.as_str()).collect();
        let ca = if paths.is_empty() {
            "--ca-cert".to_owned()
        } else {
            paths.join(", ") + " of the servers' pods"
        };
        let services = self.shared_name.as_ref().map(|name| format!(", and services as {name}"));
        Some(format!("TLS: {pod} is verified as {name}{}, with {ca}", services.unwrap_or_default()))
    }
}

impl Preflight {
    /// `api_server` has to be reached too.
    pub async fn run(&self, api_server: Option<SocketAddr>) -> Result<Verification, Obstacle> {
        let api = api_server.map(|address| tokio::spawn(connect((API_SERVER.to_owned(), address))));
        let tries: Vec<_> = self.servers.clone().into_iter().map(|it| tokio::spawn(connect(it))).collect();
        let mut failures = Vec::new();
        for tried in tries {
            failures.extend(tried.await.ok().flatten());
        }
        let api_failure = match api {
            Some(tried) => tried.await.ok().flatten(),
            None => None,
        };
        let reaches_api_server = api_failure.is_none();
        failures.extend(api_failure);
        match &self.tls {
            _ if !failures.is_empty() => Err(Obstacle::Network { failures, api_server, reaches_api_server }),
            Some(tls) => tls.choose(&self.servers).await.map_err(|error| Obstacle::Tls(error.into())),
            None => Ok(Verification::default()),
        }
    }
}

/// What went wrong.
async fn connect((name, address): (String, SocketAddr)) -> Option<String> {
    let reason = match tokio::time::timeout(CONNECTED_WITHIN, TcpStream::connect(address)).await {
        Ok(Ok(_)) => return None,
        Ok(Err(error)) if error.kind() == ErrorKind::ConnectionRefused => "connection refused".to_owned(),
        Ok(Err(error)) => error.to_string(),
        Err(_) => format!("no response within {} s", CONNECTED_WITHIN.as_secs()),
    };
    Some(format!("{name} at {address} ({reason})"))
}

fn endpoint(address: SocketAddr, tls: &TlsMaterial, name: &str) -> Result<Endpoint> {
    let endpoint = Endpoint::new(&format!("https://{address}"), Some(tls));
    endpoint.and_then(|endpoint| endpoint.known_as(name)).map_err(Error::from)
}

/// Whether a certificate with these names is valid for `name`.
fn covers(names: &[String], name: &str) -> bool {
    let wildcard = name.split_once('.').map(|(_, rest)| format!("*.{rest}")).unwrap_or_default();
    names.iter().any(|it| it.eq_ignore_ascii_case(name) || it.eq_ignore_ascii_case(&wildcard))
}

/// The first candidate that all these certificates are valid for. Only certificates tell the domain of the
/// cluster.
fn first_covered<'c>(
    candidates: impl IntoIterator<Item = &'c String>,
    certificates: &[&Vec<String>],
) -> Option<String> {
    let domains =
        || certificates.iter().copied().flatten().filter_map(|name| Some(name.rsplit_once(".svc.")?.1));
    let with_domains = |name: &String| {
        let mut names = vec![name.clone()];
        if name.ends_with(".svc") {
            names.extend(domains().map(|domain| format!("{name}.{domain}")));
        }
        names
    };
    candidates
        .into_iter()
        .flat_map(with_domains)
        .find(|name| certificates.iter().all(|names| covers(names, name)))
}

impl TlsCandidates {
    fn material(&self, ca: &Path) -> Result<TlsMaterial> {
        let identity = self.identity.as_ref().map(|(cert, key)| (cert.as_path(), key.as_path()));
        TlsMaterial::from_files(ca, identity).map_err(Error::from)
    }

    fn authorities(&self) -> Result<Vec<Authority<'_>>> {
        if let Some(ca) = &self.ca_cert {
            return Ok(vec![(self.material(ca)?, None)]);
        }
        let scratch = tempfile::NamedTempFile::new()?;
        let mut usable = Vec::new();
        for file in &self.trust_files {
            std::fs::write(scratch.path(), &file.1)?;
            usable.extend(self.material(scratch.path()).ok().map(|material| (material, Some(file))));
        }
        Ok(usable)
    }

    async fn choose(&self, servers: &BTreeMap<String, SocketAddr>) -> Result<Verification> {
        let authorities = self.authorities()?;
        let mut chosen = Verification::default();
        let mut certificates = Vec::new();
        for (pod, address) in servers {
            let (at, names) = self.signer_and_names(pod, *address, &authorities).await?;
            let (tls, file) = &authorities[at];
            chosen.trusted.extend(file.filter(|file| !chosen.trusted.contains(file)).cloned());
            let name = self.name_of(pod, &names)?;
            self.check_accepted(pod, &endpoint(*address, tls, &name)?, tls).await?;
            chosen.pod_names.insert(pod.clone(), name);
            certificates.push(names);
        }
        let certificates: Vec<&Vec<String>> = certificates.iter().collect();
        let ours = self.services.values().chain(self.pods.values()).flatten().chain(&self.configured);
        chosen.shared_name = self.server_name.clone().or_else(|| first_covered(ours, &certificates));
        let unnamed =
            self.services.iter().filter(|(_, names)| first_covered(*names, &certificates).is_none());
        let unnamed = unnamed.map(|(service, _)| service.as_str()).collect::<Vec<_>>().join(", ");
        match &chosen.shared_name {
            _ if unnamed.is_empty() => {}
            Some(name) => chosen.remarks.push(format!(
                "the servers' certificates have no name of the services {unnamed}; the load verifies them \
                 as {name}, and clients that verify a service by its own name are refused"
            )),
            None if self.load_uses_services => {
                let each = servers
                    .keys()
                    .zip(&certificates)
                    .map(|(pod, names)| format!("{pod} for {}", names.join(", ")));
                bail!(
                    "the load goes through services, which may lead to any pod, but the certificates share \
                     no name of this cluster: {}. Add the names of the services {unnamed} to them, or give \
                     the loads other routes",
                    each.collect::<Vec<_>>().join("; ")
                );
            }
            None => chosen
                .remarks
                .push("services are not measured: the servers' certificates share no name".to_owned()),
        }
        Ok(chosen)
    }

    /// The position of the first authority that has signed the pod's certificate, and the names in that.
    async fn signer_and_names(
        &self,
        pod: &str,
        address: SocketAddr,
        authorities: &[Authority<'_>],
    ) -> Result<(usize, Vec<String>)> {
        for (at, (tls, _)) in authorities.iter().enumerate() {
            let endpoint = endpoint(address, tls, NO_NAME)?;
            match diagnose(&endpoint).await {
                Some(ConnectProblem::OtherName { names, .. }) => return Ok((at, names)),
                Some(ConnectProblem::OfAnotherCa) | None => {}
                Some(problem) => {
                    bail!("{}", problem.in_words(pod, &endpoint.url, TlsSettings::Of(AttachSource::Flags)));
                }
            }
        }
        let paths = self.trust_files.iter().map(|(path, _)| path.as_str()).collect::<Vec<_>>().join(", ");
        match self.ca_cert {
            Some(_) => bail!(
                "the certificate of {pod} is not signed by --ca-cert; leave the option out to use the CA \
                 that the servers' pods have"
            ),
            None => bail!(
                "the CA of the certificate of {pod} is in none of the pods' files ({paths}); name it with \
                 --ca-cert FILE"
            ),
        }
    }

    /// A name of somebody else is never chosen: the same CA may have signed the certificates of strangers.
    fn name_of(&self, pod: &str, names: &Vec<String>) -> Result<String> {
        let of_pod = self.pods.get(pod).map_or(&[][..], Vec::as_slice);
        let (found, lacking) = match &self.server_name {
            Some(name) => {
                (covers(names, name).then(|| name.clone()), format!("not for --tls-server-name {name}"))
            }
            None => (
                first_covered(
                    of_pod.iter().chain(self.services.values().flatten()).chain(&self.configured),
                    &[names],
                ),
                "which is no name of this pod or of its services".to_owned(),
            ),
        };
        Ok(found.ok_or_else(|| match names.first() {
            None => format!(
                "the certificate of {pod} has no subjectAltName, so no client can verify it; issue one with \
                 it"
            ),
            Some(first) => format!(
                "the certificate of {pod} is for {}, {lacking}; if that is right, add --tls-server-name {}",
                names.join(", "),
                first.replacen('*', pod, 1)
            ),
        })?)
    }

    /// Whether the server accepts us.
    async fn check_accepted(&self, pod: &str, endpoint: &Endpoint, tls: &TlsMaterial) -> Result<()> {
        match tls_handshake(endpoint, tls, TlsVersions::All).await.map(|it| it.ended) {
            Ok(HandshakeOutcome::Answered { .. }) => Ok(()),
            Ok(HandshakeOutcome::Refused { why: reason, .. }) if self.identity.is_some() => bail!(
                "{pod} does not accept --client-cert ({reason}); it must be valid for clients, and signed by \
                 the listener's `tls_client_ca_file`"
            ),
            Ok(HandshakeOutcome::Refused { why: reason, .. }) => bail!(
                "{pod} refuses a client without a certificate ({reason}); add --client-cert FILE --client-key \
                 FILE"
            ),
            Err(error) => bail!("the TLS handshake with {pod} failed: {error}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
    use rustls::server::WebPkiClientVerifier;
    use std::sync::Arc;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    type Ca = CertifiedIssuer<'static, KeyPair>;

    const TUTORIAL: &str = "*.v-internal *.v-internal.ns.svc.cluster.local *.ns 127.0.0.1";

    fn ca(name: &str) -> Ca {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.distinguished_name.push(DnType::CommonName, name);
        CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap()
    }

    fn arguments(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    fn issue(ca: &Ca, names: &str) -> (rcgen::Certificate, KeyPair) {
        let key = KeyPair::generate().unwrap();
        (CertificateParams::new(arguments(names)).unwrap().signed_by(&key, ca).unwrap(), key)
    }

    async fn serve(ca: &Ca, names: &str, demands_certificate: bool) -> SocketAddr {
        let provider = vaultquake_client::crypto_provider();
        let mut roots = rustls::RootCertStore::empty();
        roots.add(ca.der().clone()).unwrap();
        let clients = WebPkiClientVerifier::builder_with_provider(roots.into(), provider.clone());
        let clients = if demands_certificate { clients } else { clients.allow_unauthenticated() };
        let (certificate, key) = issue(ca, names);
        let config = rustls::ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_client_cert_verifier(clients.build().unwrap())
            .with_single_cert(vec![certificate.der().clone()], key.serialize_der().try_into().unwrap());
        let acceptor = tokio_rustls::TlsAcceptor::from(Arc::new(config.unwrap()));
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let Ok(mut stream) = acceptor.accept(stream).await else { continue };
                let _ = stream.read(&mut [0; 1024]).await;
                let _ = stream.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await;
                let _ = stream.shutdown().await;
            }
        });
        address
    }

    /// Two pods, with the names of their certificates. The right CA is the second file.
    async fn cluster(signer: &Ca, certificates: [&str; 2], demands_certificate: bool) -> Preflight {
        let mut tls = TlsCandidates {
            trust_files: vec![("/other".into(), ca("other").pem()), ("/ca.crt".into(), signer.pem())],
            services: [("v-active".into(), arguments("v-active.ns.svc v-active.ns v-active 10.0.0.9"))]
                .into(),
            configured: arguments("127.0.0.1"),
            load_uses_services: true,
            ..TlsCandidates::default()
        };
        let mut servers = BTreeMap::new();
        for (pod, names) in ["v-0", "v-1"].into_iter().zip(certificates) {
            servers.insert(pod.to_owned(), serve(signer, names, demands_certificate).await);
            tls.pods.insert(
                pod.to_owned(),
                arguments(&format!("{pod}.v-internal.ns.svc {pod}.v-internal {pod}")),
            );
        }
        Preflight { servers, tls: Some(tls) }
    }

    async fn refusal(preflight: &Preflight) -> String {
        let Err(Obstacle::Tls(reason)) = preflight.run(None).await else { panic!("not refused") };
        assert!(!reason.contains("attach") && !reason.contains("VAULT_"), "{reason}");
        reason
    }

    #[tokio::test]
    async fn the_ca_and_a_name_of_this_cluster_are_found() {
        let signer = ca("right");
        for (names, of_pod, shared, is_service_named) in [
            (TUTORIAL, "v-1.v-internal.ns.svc.cluster.local", "v-active.ns", true),
            ("*.v-internal", "v-1.v-internal", "v-0.v-internal", false),
            (
                "v-active.ns.svc.corp.example",
                "v-active.ns.svc.corp.example",
                "v-active.ns.svc.corp.example",
                true,
            ),
            ("vault.example.com 127.0.0.1", "127.0.0.1", "127.0.0.1", false),
        ] {
            let found = cluster(&signer, [names; 2], false).await.run(None).await.unwrap();
            assert_eq!(found.ca_pem(), Some(signer.pem()));
            assert_eq!(
                (found.pod_names["v-1"].as_str(), found.shared_name.as_deref()),
                (of_pod, Some(shared))
            );
            assert_eq!(found.remarks.is_empty(), is_service_named, "{names}");
        }
    }

    #[tokio::test]
    async fn a_foreign_name_is_refused_with_an_option_that_works() {
        let mut preflight = cluster(&ca("right"), ["*.example.com bank.example"; 2], false).await;
        let reason = refusal(&preflight).await;
        assert!(reason.contains("is for *.example.com, bank.example,"), "{reason}");
        preflight.tls.as_mut().unwrap().server_name = Some("wrong".to_owned());
        assert!(refusal(&preflight).await.contains("not for --tls-server-name wrong"));
        preflight.tls.as_mut().unwrap().server_name = reason.rsplit(' ').next().map(str::to_owned);
        assert_eq!(preflight.run(None).await.unwrap().shared_name.unwrap(), "v-0.example.com");
    }

    #[tokio::test]
    async fn a_service_needs_a_name_of_every_pod_and_not_only_of_the_leader() {
        let mut preflight = cluster(&ca("right"), ["v-0 v-active", "v-1"], false).await;
        assert!(refusal(&preflight).await.contains("v-0 for v-0, v-active; v-1 for v-1"));
        preflight.tls.as_mut().unwrap().load_uses_services = false;
        assert!(!preflight.run(None).await.unwrap().can_verify_services());
    }

    #[tokio::test]
    async fn an_unknown_ca_is_never_accepted() {
        let mut preflight = cluster(&ca("right"), [TUTORIAL; 2], false).await;
        preflight.tls.as_mut().unwrap().trust_files.pop();
        assert!(refusal(&preflight).await.ends_with("(/other); name it with --ca-cert FILE"));
    }

    #[tokio::test]
    async fn a_client_certificate_is_asked_for_and_used() {
        let signer = ca("right");
        let folder = tempfile::tempdir().unwrap();
        let mut preflight = cluster(&signer, [TUTORIAL; 2], true).await;
        assert!(refusal(&preflight).await.contains("add --client-cert FILE --client-key FILE"));
        let files = (folder.path().join("cert"), folder.path().join("key"));
        preflight.tls.as_mut().unwrap().identity = Some(files.clone());
        let write = |(certificate, key): (rcgen::Certificate, KeyPair)| {
            std::fs::write(&files.0, certificate.pem()).unwrap();
            std::fs::write(&files.1, key.serialize_pem()).unwrap();
        };
        write(issue(&ca("other"), "client"));
        assert!(refusal(&preflight).await.contains("does not accept --client-cert"));
        write(issue(&signer, "client"));
        preflight.run(None).await.unwrap();
    }

    #[tokio::test]
    async fn every_address_that_cannot_be_reached_is_named() {
        let closed = tokio::net::TcpSocket::new_v4().unwrap();
        closed.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let address = closed.local_addr().unwrap();
        let preflight = Preflight { servers: [("v-0".to_owned(), address)].into(), tls: None };
        let failures =
            ["v-0", "the API server"].map(|name| format!("{name} at {address} (connection refused)"));
        let wanted = Obstacle::Network {
            failures: failures.into(),
            api_server: Some(address),
            reaches_api_server: false,
        };
        assert_eq!(preflight.run(Some(address)).await, Err(wanted));
    }
}
