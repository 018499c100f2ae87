//! `conform --addr`: connects to a server that is already running.

use crate::error::{CommandError, usage};
use crate::options::ConformOptions;
use std::ffi::OsString;
use std::path::PathBuf;
use vaultquake_client::{Client, Endpoint, EndpointError, TlsMaterial, diagnose};
use vaultquake_cluster::backend::attach::product_of;
use vaultquake_conformance::SubjectChoice;
use vaultquake_model::Server;
use vaultquake_model::input::{read_token, shown};

/// An existing server reports its own version.
pub async fn connect(
    options: &ConformOptions,
    addr: &str,
    token_file: &std::path::Path,
    progress: &mut dyn FnMut(&str),
) -> Result<(SubjectChoice, Server), CommandError> {
    let tls = match &options.ca_cert {
        Some(ca) => {
            let identity = identity(&|name| std::env::var_os(name).filter(|value| !value.is_empty()))?;
            let identity = identity.as_ref().map(|(cert, key)| (cert.as_path(), key.as_path()));
            Some(TlsMaterial::from_files(ca, identity).map_err(|error| match error {
                EndpointError::BadFile { what: "ca_cert", why } => {
                    usage(format!("--ca-cert {}: {why}", shown(ca)))
                }
                other => usage(other),
            })?)
        }
        None => None,
    };
    let endpoint = Endpoint::new(addr, tls.as_ref()).map_err(|error| match error {
        EndpointError::NoCa(_) => {
            usage(format!("--addr {addr} uses https: add the CA certificate with --ca-cert FILE"))
        }
        other => usage(format!("--addr: {other}")),
    })?;
    let endpoint = under_its_name(endpoint)?;
    let token = read_token(token_file)
        .map_err(|error| usage(format!("--token-file {}: {error}", shown(token_file))))?;
    if let Some(trouble) = diagnose(&endpoint).await {
        return Err(CommandError::setup(trouble.of("the server", addr, "--ca-cert")));
    }
    let asked = Client::new(&endpoint).map_err(CommandError::setup)?;
    asked.with_token(&token).get("auth/token/lookup-self").await.map_err(|error| {
        CommandError::setup(format!("the token in {} is not accepted: {error}", shown(token_file)))
    })?;
    let health = asked.call(reqwest::Method::GET, "sys/health", None).await.map_err(CommandError::setup)?;
    let endpoint = match health.body["standby"] == true {
        true => active_behind(&asked, addr, tls.as_ref(), progress).await?,
        false => endpoint,
    };
    let product = options.product.as_deref().unwrap_or(product_of(&health.body));
    let (product, version) = match product.split_once('@') {
        Some((product, version)) => (product, version),
        None => (product, health.body["version"].as_str().unwrap_or("unknown")),
    };
    let server = Server { product: product.to_owned(), version: version.to_owned() };
    let destructive = options.allow_disturbing;
    Ok((SubjectChoice::Address { endpoint, token, destructive }, server))
}

/// A standby may respond to reads with older data than was just written, so requests go to the active node.
async fn active_behind(
    standby: &Client,
    addr: &str,
    tls: Option<&TlsMaterial>,
    progress: &mut dyn FnMut(&str),
) -> Result<Endpoint, CommandError> {
    let leader = standby.get("sys/leader").await.map_err(CommandError::setup)?;
    let active = leader.body["leader_address"].as_str().unwrap_or_default();
    if active.is_empty() {
        return Err(CommandError::setup(format!("--addr {addr} is a follower and reports no leader")));
    }
    progress(&format!("{addr} is a follower; requests go to the leader {active}"));
    Endpoint::new(active, tls)
        .map_err(|error| usage(format!("--addr {addr} is a follower, and the leader {active}: {error}")))
        .and_then(under_its_name)
}

/// The client's certificate and its key. The clients of the servers read them from the same variables.
fn identity(variable: &dyn Fn(&str) -> Option<OsString>) -> Result<Option<(PathBuf, PathBuf)>, CommandError> {
    match (variable("VAULT_CLIENT_CERT"), variable("VAULT_CLIENT_KEY")) {
        (Some(cert), Some(key)) => Ok(Some((cert.into(), key.into()))),
        (None, None) => Ok(None),
        _ => Err(usage("set both VAULT_CLIENT_CERT and VAULT_CLIENT_KEY, or neither")),
    }
}

/// The certificate may be for another name than the host. The clients of the servers read it from the same variable.
fn under_its_name(endpoint: Endpoint) -> Result<Endpoint, CommandError> {
    match std::env::var("VAULT_TLS_SERVER_NAME") {
        Ok(name) if !name.trim().is_empty() => endpoint
            .known_as(&name)
            .map_err(|_| usage("VAULT_TLS_SERVER_NAME is not a valid host name or IP address")),
        _ => Ok(endpoint),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_certificate_and_its_key_are_only_taken_together() {
        let with = |set: &[&str]| identity(&|name| set.contains(&name).then(|| name.into()));
        let both: (PathBuf, PathBuf) = ("VAULT_CLIENT_CERT".into(), "VAULT_CLIENT_KEY".into());
        assert!(
            with(&["VAULT_CLIENT_CERT", "VAULT_CLIENT_KEY"]).is_ok_and(|identity| identity == Some(both))
        );
        assert!(with(&[]).is_ok_and(|identity| identity.is_none()));
        assert!(with(&["VAULT_CLIENT_KEY"]).is_err_and(|error| error.why.contains("or neither")));
    }
}
