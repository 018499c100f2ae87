//! Leads from the address of PostgreSQL or Consul in a node's files to the run's own, through the link of
//! that node.

use super::consumer::{Connection, Consumer};
use crate::site::config::{NodeConfig, Stanza, address};
use percent_encoding::percent_decode_str;
use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use tokio::io::{AsyncReadExt, AsyncWriteExt, copy_bidirectional};
use tokio::net::TcpStream;
use vaultquake_cluster::hosts::Stream;
use vaultquake_cluster::services::{PostgresStore, StorageAccess};
use vaultquake_input::configcheck::{Address, STAND_IN_SECRET};
use vaultquake_model::bail;
use vaultquake_model::error::Result;

/// The first message of a client of PostgreSQL that wants TLS.
const SSL_REQUEST: [u8; 8] = [0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f];

pub async fn provide(
    node: &Consumer<'_>,
    config: &mut NodeConfig,
    access: Option<&StorageAccess>,
    is_vault: bool,
) -> Result<()> {
    let given = config.clone();
    let consul = access.filter(|access| access.is_consul());
    if let Some(storage) = given.stanzas("storage").pop() {
        match (&*storage.kind, access) {
            ("raft" | "file" | "pebbledb" | "inmem", _) => {}
            ("consul", _) if consul.is_some() => provide_consul(node, config, &storage, "Consul", consul)?,
            ("postgresql", Some(access)) => {
                provide_postgresql(node, config, &storage, access, is_vault).await?
            }
            _ => bail!("the sandbox has only the storage with which the first node starts"),
        }
    }
    if access.is_some() {
        let done =
            "One local server responded at the address of the storage, and accepted the nodes' credentials.";
        node.assumptions.minor(done, "your storage's own failover, limits and permissions");
    }
    for registration in given.stanzas("service_registration").iter().filter(|stanza| stanza.kind == "consul")
    {
        provide_consul(node, config, registration, "the registration in Consul", consul)?;
        node.assumptions.minor("No client looked the nodes up in Consul.", "their registration");
    }
    Ok(())
}

/// Without `access` the host refuses connections, which a registration survives.
fn provide_consul(
    node: &Consumer,
    config: &NodeConfig,
    stanza: &Stanza,
    service: &str,
    access: Option<&StorageAccess>,
) -> Result<()> {
    let variable = |name: &str| config.environment.get(name).cloned();
    let url = stanza.text("address").or(variable("CONSUL_HTTP_ADDR")).unwrap_or("127.0.0.1:8500".into());
    let tcp_address = if url.starts_with("unix:") { None } else { address(&url) };
    let Some(mut at) = tcp_address else {
        return access.map_or(Ok(()), |_| Err("the sandbox has no Consul on a Unix socket".into()));
    };
    let has_tls = matches!(variable("CONSUL_HTTP_SSL").as_deref(), Some("true" | "1"));
    at.scheme = at.scheme.or(stanza.text("scheme")).or(Some(if has_tls { "https" } else { "http" }.into()));
    node.assumptions.compare_options(service, stanza, &["token", "tls_ca_file", "tls_skip_verify"]);
    let Some((host, access)) = node.locate(service, &at)?.zip(access) else { return Ok(()) };
    let links = access.addresses.clone();
    node.serve(&host, &at, variable("CONSUL_TLS_SERVER_NAME").as_slice(), move |connection| {
        let link = links[connection.node.1];
        async move { join(connection.decrypted().await?, &[], link).await }
    })
}

async fn provide_postgresql(
    node: &Consumer<'_>,
    config: &mut NodeConfig,
    stanza: &Stanza<'_>,
    access: &StorageAccess,
    is_vault: bool,
) -> Result<()> {
    let url = config.variable("PG_CONNECTION_URL").or(stanza.text("connection_url")).unwrap_or_default();
    let Some(parameters) = connection_parameters(&url) else {
        // The server says what is wrong with a plain URL.
        let is_plain = url.starts_with("postgres") && !url.contains(',') && !url.contains("@/");
        return if is_plain { Ok(()) } else { Err("its `connection_url` cannot be read".into()) };
    };
    config.environment.insert("PGPASSWORD".into(), STAND_IN_SECRET.into());
    let parameter = |name: &str| {
        let variable = format!("PG{}", name.replace("dbname", "database").to_uppercase());
        parameters.get(name).or(config.environment.get(&variable)).cloned()
    };
    let host = parameter("host").filter(|host| !host.contains(['/', ',']));
    let host = host.ok_or("the sandbox needs a `connection_url` with one host")?.to_lowercase();
    if parameter("search_path").is_some() || stanza.text("auth_mode").is_some_and(|mode| mode != "standard") {
        bail!("the PostgreSQL of the sandbox has no further schema, and no login through a cloud");
    }
    for name in ["user", "sslmode", "sslrootcert"] {
        node.assumptions.compare(&format!("`{name}` of PostgreSQL"), &parameter(name).unwrap_or_default());
    }
    node.assumptions
        .compare("source of PostgreSQL's password", &parameters.contains_key("password").to_string());
    let identity = node.site.ca.identity(&node.host.names())?;
    for (name, pem) in
        [("sslrootcert", identity.ca), ("sslcert", identity.certificate), ("sslkey", identity.key)]
    {
        parameter(name).map_or(Ok(()), |path| node.host.files.write(path, pem))?;
    }
    let user = parameter("user").unwrap_or("root".into());
    let product = if is_vault { "vault" } else { "openbao" };
    let store = PostgresStore {
        password: parameter("password").unwrap_or_default(),
        database: parameter("dbname").unwrap_or(user.clone()),
        user,
        table: stanza.text("table").unwrap_or(format!("{product}_kv_store")),
        ha_table: stanza.text("ha_table").unwrap_or(format!("{product}_ha_locks")),
        needs_tables: is_vault || stanza.body.is_on("skip_create_table"),
    };
    access.create(&store).await?;
    let port = parameter("port").and_then(|port| port.parse().ok()).or(Some(5432));
    let at = Address { scheme: None, host, port };
    let links = access.addresses.clone();
    let Some(host) = node.locate("PostgreSQL", &at)? else { return Ok(()) };
    node.serve(&host, &at, &[], move |Connection { mut stream, tls, node: (_, index), .. }| {
        let link = links[index];
        async move {
            let mut first = [0; SSL_REQUEST.len()];
            stream.read_exact(&mut first).await?;
            if first != SSL_REQUEST {
                return join(stream, &first, link).await;
            }
            stream.write_all(b"S").await?;
            join(tls.accept(stream).await?, &[], link).await
        }
    })
}

/// The parameters of a URL, or of a text such as `host=db user=vault`.
pub fn connection_parameters(text: &str) -> Option<BTreeMap<String, String>> {
    if !text.contains("://") {
        let pairs = text.split_whitespace().map(|pair| pair.split_once('='));
        return pairs
            .map(|pair| pair.map(|(name, value)| (name.into(), value.trim_matches('\'').into())))
            .collect();
    }
    let url = reqwest::Url::parse(text).ok()?;
    let port = url.port().map(|port| port.to_string()).unwrap_or_default();
    let parts = [
        ("host", url.host_str().unwrap_or_default().trim_matches(['[', ']'])),
        ("port", &port),
        ("user", url.username()),
        ("password", url.password().unwrap_or_default()),
        ("dbname", url.path().trim_start_matches('/')),
    ];
    let parts = parts
        .map(|(name, value)| (name.to_owned(), percent_decode_str(value).decode_utf8_lossy().into_owned()));
    Some(
        parts
            .into_iter()
            .chain(url.query_pairs().into_owned())
            .filter(|(_, value)| !value.is_empty())
            .collect(),
    )
}

/// `read` is what was already read from the node.
async fn join(mut node: impl Stream, read: &[u8], link: SocketAddr) -> io::Result<()> {
    let mut storage = TcpStream::connect(link).await?;
    storage.set_nodelay(true)?;
    storage.write_all(read).await?;
    copy_bidirectional(&mut node, &mut storage).await.map(drop)
}
