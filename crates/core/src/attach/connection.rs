//! How to reach a cluster: by the options of `attach init`, or by the environment variables of the Vault and
//! OpenBao clients. Messages never repeat a value, because it may be a secret that was put in the wrong
//! place.

use crate::error::{CommandError, usage};
use reqwest::Url;
use std::path::{Path, PathBuf};
use vaultquake_client::{Endpoint, EndpointError, ProxySettings, TlsMaterial, explain_unreachable};
use vaultquake_input::{kind_of, read_token, shown};
use vaultquake_model::{AttachFile, AttachNode, HeaderText};

/// Where Linux distributions keep the certificates of public authorities.
const SYSTEM_CAS: [&str; 4] = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
];

/// Reads a variable by the last part of its name. The second argument is the option that would replace it, if
/// any.
type Take<'t> = &'t mut dyn FnMut(&str, &str) -> Option<String>;

/// The options of a command. The environment says the rest.
pub struct Options<'a> {
    addr: Option<&'a str>,
    ca_cert: Option<&'a Path>,
    token_file: Option<&'a Path>,
    /// The option that would make every variable unnecessary, if there is one.
    instead: Option<&'static str>,
}

pub struct Connection {
    pub endpoint: Endpoint,
    pub tls: TlsSettings,
    pub proxies: ProxySettings,
    pub namespace: Option<String>,
    pub token: Option<String>,
}

#[derive(Default)]
pub struct TlsSettings {
    material: Option<TlsMaterial>,
    pub ca_cert: Option<PathBuf>,
    /// How messages name the trusted CA.
    pub ca_name: String,
    pub skip_verify: bool,
    /// The client's certificate and its key.
    pub identity: Option<(PathBuf, PathBuf)>,
    pub server_name: Option<String>,
}

impl<'a> Options<'a> {
    pub fn given(
        addr: &'a Option<String>,
        ca_cert: &'a Option<PathBuf>,
        token_file: &'a Option<PathBuf>,
    ) -> Self {
        Self {
            addr: addr.as_deref(),
            ca_cert: ca_cert.as_deref(),
            token_file: token_file.as_deref(),
            instead: None,
        }
    }

    /// Everything comes from the environment, because this option is missing.
    pub fn without(instead: &'static str) -> Self {
        Self { addr: None, ca_cert: None, token_file: None, instead: Some(instead) }
    }
}

impl Connection {
    /// `variable` reads an environment variable. `notify` reports which variables are used.
    pub fn resolve(
        options: &Options,
        variable: &dyn Fn(&str) -> Option<String>,
        notify: &mut dyn FnMut(&str),
    ) -> Result<Self, CommandError> {
        let mut take = |name: &str, option: &str| {
            let (name, value) = first_set(variable, name)?;
            match options.instead.unwrap_or(option) {
                "" => notify(&format!("{name} is used")),
                option => notify(&format!("{name} is used, because {option} is not given")),
            }
            Some(value)
        };
        let addr = options.addr.map(str::to_owned).or_else(|| take("ADDR", "--addr"));
        let addr = addr.ok_or_else(|| {
            usage(match options.instead {
                Some(option) => format!("add {option} FILE, or set VAULT_ADDR and VAULT_TOKEN"),
                None => "name a node of the cluster with --addr, such as https://10.0.0.11:8200, or set \
                         VAULT_ADDR"
                    .to_owned(),
            })
        })?;
        if addr.starts_with("unix:") {
            return Err(usage("Unix sockets are not supported; name an http or https address of a node"));
        }
        let addr = api_address(&addr).ok_or_else(|| {
            usage(match options.instead {
                Some(_) => "VAULT_ADDR is not the address of a node's API, such as https://10.0.0.11:8200",
                None => {
                    "this is not the address of a node's API; write for example --addr https://10.0.0.11:8200"
                }
            })
        })?;
        let tls = if addr.starts_with("https:") {
            TlsSettings::resolve(options, variable, &mut take)?
        } else {
            // The cluster may list its nodes with https.
            TlsSettings::resolve(options, variable, &mut |name, _| first_set(variable, name).map(|set| set.1))
                .unwrap_or_default()
        };
        let proxies = ProxySettings::read(variable);
        let endpoint = tls.endpoint(&proxies, &addr).map_err(|error| match error {
            EndpointError::NoName => usage("VAULT_TLS_SERVER_NAME is not a valid host name or IP address"),
            other => usage(format!("the address of the cluster: {other}")),
        })?;
        let token = match options.token_file {
            Some(path) => Some(
                read_token(path).map_err(|error| usage(format!("--token-file {}: {error}", shown(path))))?,
            ),
            None => take("TOKEN", "--token-file").map(|token| token.trim().to_owned()),
        };
        let namespace = take("NAMESPACE", "");
        if tls.skip_verify && endpoint.tls.is_some() {
            notify(vaultquake_model::TLS_NOT_VERIFIED);
        }
        if let Some(proxy) = endpoint.proxy() {
            notify(&format!("{proxy} is used"));
        }
        Ok(Self { endpoint, tls, proxies, namespace, token })
    }

    /// For `assess --cluster`, which reads the root namespace. The address has responded. Also returns the
    /// token.
    pub async fn for_reading(
        addr: Option<&str>,
        [ca_cert, token_file]: [Option<&Path>; 2],
        notify: &mut dyn FnMut(&str),
    ) -> Result<(Self, String), CommandError> {
        let variable =
            |name: &str| if name.ends_with("_NAMESPACE") { None } else { variable_of_this_process(name) };
        let addr = addr.map(str::to_owned).or_else(|| Some(first_set(&variable, "ADDR")?.1));
        let addr = addr.as_deref().and_then(api_address).ok_or_else(|| {
            usage(
                "--cluster needs an address such as https://vault.example.com:8200, after it or in \
                 VAULT_ADDR; name your files before it",
            )
        })?;
        let mut connection = Self::resolve(
            &Options { addr: Some(&addr), ca_cert, token_file, instead: None },
            &variable,
            notify,
        )?;
        let token = connection.require_token(&variable, notify)?;
        let unreachable =
            explain_unreachable(&connection.endpoint, "the cluster", &connection.tls.ca_name).await;
        unreachable.map_or(Ok((connection, token)), |reason| Err(CommandError::setup(reason)))
    }

    /// Without another, it takes the one that `vault login` and `bao login` write.
    pub(super) fn require_token(
        &mut self,
        variable: &dyn Fn(&str) -> Option<String>,
        notify: &mut dyn FnMut(&str),
    ) -> Result<String, CommandError> {
        let of_login = variable("HOME").map(|home| Path::new(&home).join(".vault-token"));
        if let Some(path) = of_login.filter(|path| self.token.is_none() && path.exists()) {
            notify("the token in ~/.vault-token is used");
            self.token = Some(read_token(&path).map_err(usage)?);
        }
        self.token.clone().ok_or_else(|| {
            usage("there is no token: set VAULT_TOKEN, or log in with `vault login` or `bao login`")
        })
    }

    /// For an address that the cluster lists.
    pub fn node_at(&self, url: &str) -> Option<Endpoint> {
        self.endpoint_at(&api_address(url)?).ok()
    }

    /// Another address of the same cluster.
    pub fn endpoint_at(&self, url: &str) -> Result<Endpoint, EndpointError> {
        self.tls.endpoint(&self.proxies, url)
    }

    /// Describes these nodes as an attach file would, with the settings and the token of this connection.
    pub fn into_attach_file(self, nodes: Vec<AttachNode>) -> AttachFile {
        let (client_cert, client_key) = self.tls.identity.unzip();
        AttachFile {
            nodes,
            ca_cert: self.tls.ca_cert,
            client_cert,
            client_key,
            tls_server_name: self.tls.server_name,
            namespace: self.namespace,
            token: self.token.map(HeaderText),
            use_proxy: true,
            tls_skip_verify: self.tls.skip_verify,
            ..AttachFile::default()
        }
    }
}

impl TlsSettings {
    fn resolve(
        options: &Options,
        variable: &dyn Fn(&str) -> Option<String>,
        take: Take,
    ) -> Result<Self, CommandError> {
        let skip_verify = match take("SKIP_VERIFY", "").as_deref().map(str::trim) {
            Some("1" | "t" | "T" | "true" | "True" | "TRUE") => true,
            None | Some("0" | "f" | "F" | "false" | "False" | "FALSE") => false,
            Some(_) => return Err(usage("VAULT_SKIP_VERIFY must be true or false")),
        };
        let identity = match (take("CLIENT_CERT", ""), take("CLIENT_KEY", "")) {
            (Some(cert), Some(key)) => Some((PathBuf::from(cert), PathBuf::from(key))),
            (None, None) => None,
            _ => return Err(usage("set both VAULT_CLIENT_CERT and VAULT_CLIENT_KEY, or neither")),
        };
        let files = identity.as_ref().map(|(cert, key)| (cert.as_path(), key.as_path()));
        let (ca_cert, ca_name, material) = if skip_verify {
            (None, String::new(), TlsMaterial::unverified(files).map_err(usage)?)
        } else {
            let (ca, origin, name) = trusted_ca(options, variable, take)?;
            let material = TlsMaterial::from_files(&ca, files).map_err(|error| match error {
                EndpointError::BadFile { what: "ca_cert", why: reason } => {
                    usage(format!("{origin} {}: {reason}", shown(&ca)))
                }
                other => usage(other),
            })?;
            (Some(ca), name, material)
        };
        let server_name = take("TLS_SERVER_NAME", "");
        Ok(Self { material: Some(material), ca_cert, ca_name, skip_verify, identity, server_name })
    }

    fn endpoint(&self, proxies: &ProxySettings, url: &str) -> Result<Endpoint, EndpointError> {
        let endpoint = Endpoint::through(proxies, url, self.material.as_ref())?;
        match &self.server_name {
            Some(name) => endpoint.known_as(name),
            None => Ok(endpoint),
        }
    }
}

/// The full name of a variable and its value. The variables of OpenBao count first, as they do for its
/// client.
fn first_set(variable: &dyn Fn(&str) -> Option<String>, name: &str) -> Option<(String, String)> {
    let names = ["BAO", "VAULT"].map(|product| format!("{product}_{name}"));
    names.into_iter().find_map(|name| variable(&name).map(|value| (name, value)))
}

/// The file or folder with the trusted certificates, the setting that names it, and how messages name the CA.
fn trusted_ca(
    options: &Options,
    variable: &dyn Fn(&str) -> Option<String>,
    take: Take,
) -> Result<(PathBuf, &'static str, String), CommandError> {
    let how = if options.instead.is_some() { "VAULT_CACERT=FILE" } else { "--ca-cert FILE" };
    let named = (options.ca_cert.map(|path| (path.to_owned(), "--ca-cert")))
        .or_else(|| Some((take("CACERT", "--ca-cert")?.into(), "VAULT_CACERT")))
        .or_else(|| Some((take("CAPATH", "--ca-cert")?.into(), "VAULT_CAPATH")));
    if let Some((path, origin)) = named {
        return Ok((path, origin, origin.to_owned()));
    }
    if take("CACERT_BYTES", "--ca-cert").is_some() {
        return Err(usage(format!(
            "VAULT_CACERT_BYTES is not supported: save the certificate, and add {how}"
        )));
    }
    let of_system = variable("SSL_CERT_FILE").into_iter().chain(SYSTEM_CAS.map(str::to_owned));
    let of_system = of_system.map(PathBuf::from).find(|path| path.is_file());
    let path = of_system
        .ok_or_else(|| usage(format!("the address uses https: add the CA certificate with {how}")))?;
    Ok((path, "the CAs of this system in", format!("a CA of this system: add its CA certificate with {how}")))
}

/// A variable that is set but blank counts as missing.
pub fn variable_of_this_process(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.trim().is_empty())
}

/// Scheme, host and port, as attach files accept them. `None` for anything else, and for an address that may
/// contain a secret.
pub(super) fn api_address(text: &str) -> Option<String> {
    let url = Url::parse(text.trim()).ok()?;
    let fine = matches!(url.scheme(), "http" | "https")
        && url.host_str().is_some_and(|host| !host.is_empty() && kind_of(host).is_none())
        && matches!(url.path(), "" | "/")
        && url.username().is_empty()
        && url.password().is_none()
        && url.query().is_none()
        && url.fragment().is_none();
    if fine { Some(url.as_str().trim_end_matches('/').to_owned()) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::Ipv4Addr;
    use vaultquake_client::certificates::RunCa;
    use vaultquake_client::explain_unreachable;
    use vaultquake_client::testing::TlsTestServer;

    #[tokio::test]
    async fn a_server_is_trusted_by_the_variables_of_vault() {
        let folder = tempfile::tempdir().unwrap();
        let ours = folder.path().join("ours");
        let foreign = folder.path().join("foreign");
        let ca = RunCa::create(&ours).unwrap();
        let foreign = RunCa::create(&foreign).unwrap().ca_file();
        let files = ca.issue("n1", Ipv4Addr::LOCALHOST.into()).unwrap();
        let url = TlsTestServer::start(&ca.ca_file(), &files.cert_file, &files.key_file).await.endpoint.url;
        let [ours, ca, foreign] = [ours, ca.ca_file(), foreign].map(|path| path.display().to_string());
        // The test server passes the handshake, and is then found to be no real one.
        const TRUSTED: &str = "neither Vault nor OpenBao";
        for (set, expected) in [
            (vec![("VAULT_CAPATH", &*ours)], TRUSTED),
            (vec![("SSL_CERT_FILE", &*ca)], TRUSTED),
            (
                vec![("SSL_CERT_FILE", &*foreign)],
                "of this system: add its CA certificate with VAULT_CACERT=FILE",
            ),
            (vec![("VAULT_CACERT", &*foreign), ("SSL_CERT_FILE", &*ca)], "not signed by VAULT_CACERT"),
            (vec![("VAULT_CACERT", &*foreign), ("VAULT_SKIP_VERIFY", "false")], "not signed by"),
            (vec![("VAULT_CACERT", &*foreign), ("VAULT_SKIP_VERIFY", "1")], TRUSTED),
            (vec![("VAULT_SKIP_VERIFY", "yes")], "must be true or false"),
            (vec![("VAULT_CACERT_BYTES", "x")], "VAULT_CACERT_BYTES is not supported"),
            (vec![("VAULT_CLIENT_KEY", "x")], "or neither"),
        ] {
            let all = || set.iter().copied().chain([("VAULT_ADDR", url.as_str())]);
            let variable = |name: &str| all().find(|set| set.0 == name).map(|set| set.1.to_owned());
            let mut notices = String::new();
            let outcome = match Connection::resolve(&Options::without("--cluster"), &variable, &mut |text| {
                notices += text
            }) {
                Ok(found) => explain_unreachable(&found.endpoint, "n1", &found.tls.ca_name).await.unwrap(),
                Err(error) => error.why,
            };
            assert!(outcome.contains(expected), "{set:?}: {outcome}");
            assert_eq!(
                notices.contains("NOT verified"),
                set.contains(&("VAULT_SKIP_VERIFY", "1")),
                "{notices}"
            );
        }
    }

    #[test]
    fn only_plain_addresses_are_taken() {
        assert_eq!(api_address(" https://10.0.0.1:8200/ ").as_deref(), Some("https://10.0.0.1:8200"));
        for bad in [
            "",
            "10.0.0.1:8200",
            "https://me:hunter2@h:8200",
            "https://hunter2@h:8200",
            "https://h:8200/v1",
            "https://h?token=x",
            "https://hvs.madeUpMadeUpMadeUpMadeUp",
            "https://h\n:8200\nhooks: docker",
        ] {
            assert_eq!(api_address(bad), None, "{bad}");
        }
    }
}
