//! How to reach a cluster: by the options of `attach init`, or by the environment variables of the Vault and OpenBao
//! clients. Messages never repeat a value, because it may be a secret that was put in the wrong place.

use crate::error::{CommandError, usage};
use crate::options::{AttachInitOptions, ConnectionOptions};
use reqwest::Url;
use std::path::{Path, PathBuf};
use vaultquake_client::{Endpoint, EndpointError, TlsMaterial};
use vaultquake_model::input::{kind_of, read_token, shown};

/// The options of a command. The environment says the rest.
pub(super) struct Options<'a> {
    addr: Option<&'a str>,
    ca_cert: Option<&'a Path>,
    token_file: Option<&'a Path>,
    /// The option that would make every variable unnecessary, if there is one.
    instead: Option<&'static str>,
}

pub(super) struct Connection {
    pub endpoint: Endpoint,
    pub tls: Option<TlsMaterial>,
    pub ca_cert: Option<PathBuf>,
    /// How the user names the CA certificate.
    pub ca_option: &'static str,
    /// The client's certificate and its key.
    pub identity: Option<(PathBuf, PathBuf)>,
    pub tls_server_name: Option<String>,
    pub namespace: Option<String>,
    pub token: Option<String>,
}

impl<'a> Options<'a> {
    pub fn of(args: &'a AttachInitOptions) -> Self {
        Self {
            addr: args.addr.as_deref(),
            ca_cert: args.ca_cert.as_deref(),
            token_file: args.token_file.as_deref(),
            instead: None,
        }
    }

    pub fn of_connection(args: &'a ConnectionOptions) -> Self {
        let ConnectionOptions { addr, ca_cert, token_file } = args;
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
    pub fn of(
        options: &Options,
        variable: &dyn Fn(&str) -> Option<String>,
        notify: &mut dyn FnMut(&str),
    ) -> Result<Self, CommandError> {
        // The variables of OpenBao count first, as they do for its client.
        let mut take = |name: &str, option: &str| {
            let found = ["BAO", "VAULT"].into_iter().find_map(|product| {
                let name = format!("{product}_{name}");
                variable(&name).map(|value| (name, value))
            });
            let (name, value) = found?;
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
                None => "name a node of the cluster with --addr, such as https://10.0.0.11:8200, or set VAULT_ADDR"
                    .to_owned(),
            })
        })?;
        let addr = api_address(&addr).ok_or_else(|| {
            usage(match options.instead {
                Some(_) => "VAULT_ADDR is not the address of a node's API, such as https://10.0.0.11:8200",
                None => {
                    "this is not the address of a node's API; write for example --addr https://10.0.0.11:8200"
                }
            })
        })?;
        let (mut ca_cert, mut identity, mut tls_server_name) = (None, None, None);
        // Plain http uses no certificate.
        if addr.starts_with("https:") {
            ca_cert = options.ca_cert.map(Path::to_owned);
            ca_cert = ca_cert.or_else(|| take("CACERT", "--ca-cert").map(PathBuf::from));
            let files = (take("CLIENT_CERT", ""), take("CLIENT_KEY", ""));
            identity = match files {
                (Some(cert), Some(key)) => Some((PathBuf::from(cert), PathBuf::from(key))),
                (None, None) => None,
                _ => return Err(usage("set both VAULT_CLIENT_CERT and VAULT_CLIENT_KEY, or neither")),
            };
            tls_server_name = take("TLS_SERVER_NAME", "");
        }
        let ca_option = if options.instead.is_some() { "VAULT_CACERT" } else { "--ca-cert" };
        let (endpoint, tls) = endpoint(&addr, ca_cert.as_deref(), identity.as_ref(), ca_option)?;
        let endpoint = match &tls_server_name {
            Some(name) => endpoint
                .known_as(name)
                .map_err(|_| usage("VAULT_TLS_SERVER_NAME is not a valid host name or IP address"))?,
            None => endpoint,
        };
        let token = match options.token_file {
            Some(path) => Some(
                read_token(path).map_err(|error| usage(format!("--token-file {}: {error}", shown(path))))?,
            ),
            None => take("TOKEN", "--token-file").map(|token| token.trim().to_owned()),
        };
        let namespace = take("NAMESPACE", "");
        Ok(Self { endpoint, tls, ca_cert, ca_option, identity, tls_server_name, namespace, token })
    }
}

fn endpoint(
    addr: &str,
    ca_cert: Option<&Path>,
    identity: Option<&(PathBuf, PathBuf)>,
    ca_option: &str,
) -> Result<(Endpoint, Option<TlsMaterial>), CommandError> {
    let tls = match ca_cert {
        Some(ca) => {
            let identity = identity.map(|(cert, key)| (cert.as_path(), key.as_path()));
            Some(TlsMaterial::from_files(ca, identity).map_err(|error| match error {
                EndpointError::BadFile { what: "ca_cert", why } => {
                    usage(format!("{ca_option} {}: {why}", shown(ca)))
                }
                other => usage(other),
            })?)
        }
        None => None,
    };
    let endpoint = Endpoint::new(addr, tls.as_ref()).map_err(|error| match error {
        EndpointError::NoCa(_) => usage(format!(
            "the address uses https: add the CA certificate with {ca_option}{} (public authorities are in \
                 /etc/ssl/certs/ca-certificates.crt)",
            if ca_option.starts_with("--") { " FILE" } else { "=FILE" }
        )),
        other => usage(format!("the address of the cluster: {other}")),
    })?;
    Ok((endpoint, tls))
}

/// A variable that is set but blank counts as missing.
pub(super) fn variable_of_this_process(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.trim().is_empty())
}

/// Scheme, host and port, as attach files accept them. `None` for anything else, and for an address that may contain a
/// secret.
pub(super) fn api_address(text: &str) -> Option<String> {
    let url = Url::parse(text.trim()).ok()?;
    let fine = matches!(url.scheme(), "http" | "https")
        && url.host_str().is_some_and(|host| !host.is_empty() && kind_of(host).is_none())
        && matches!(url.path(), "" | "/")
        && url.username().is_empty()
        && url.password().is_none()
        && url.query().is_none()
        && url.fragment().is_none();
    fine.then(|| url.as_str().trim_end_matches('/').to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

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
