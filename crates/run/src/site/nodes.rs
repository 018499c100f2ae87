//! Gives each node a host, and installs its files there.

use super::audit::Audit;
use super::certificates::{certificate_paths, provide};
use super::config::{NodeConfig, address, host_name};
use super::layout::{Layout, NodeLayout};
use super::services::Services;
use super::surroundings::Site;
use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use vaultquake_client::{DefaultHeaders, Endpoint, TlsMaterial};
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::backend::process::{HostedNode, Launch, ProcessCluster};
use vaultquake_cluster::hosts::Host;
use vaultquake_input::Hcl;
use vaultquake_model::error::Result;
use vaultquake_model::{AuditDevice, Disk, FileDifference, Scenario};

/// The options that name a folder, and those that name a file that the server creates.
const FOLDERS: [&str; 2] = ["plugin_directory", "plugin_tmpdir"];
const CREATED: [&str; 2] = ["pid_file", "log_file"];
const TRUSTED: [&str; 2] = ["proxy_protocol_authorized_addrs", "x_forwarded_for_authorized_addrs"];

pub struct HostedNodes {
    pub site: Arc<Site>,
    /// In the order of the cluster, which begins with the node that is initialised.
    pub nodes: Vec<SiteNode>,
    /// The host of the balancer. It has the names of the whole cluster, and an address that the listeners
    /// trust.
    pub front: Arc<Host>,
    /// The files with which Vaultquake identifies itself to listeners that require it.
    pub client_certificate: Option<(PathBuf, PathBuf)>,
    services: Services,
    audit_devices: Vec<AuditDevice>,
    pub is_vault: bool,
}

pub struct SiteNode {
    pub process: Arc<HostedNode>,
    pub config: NodeConfig,
}

impl HostedNodes {
    /// `small_disks` are those that a fault fills, and that the cluster could not mount itself.
    pub async fn place(
        cluster: &mut ProcessCluster,
        site: Arc<Site>,
        scenario: &Scenario,
        services: Services,
        small_disks: &[Disk],
        is_vault: bool,
    ) -> Result<Self> {
        let mut layout = layout(scenario, |host| &host.config)?;
        site.account.note(layout.assumptions.drain(..));
        let add_host =
            |node: &NodeLayout| site.network.add_host_with_interface(&node.names, &interface(&node.config));
        let hosts = layout.nodes.iter().map(add_host).collect::<std::io::Result<Vec<_>>>()?;
        let front = add_front(&site, &layout, scenario)?;
        let own = site.ca.issue("client", Ipv4Addr::LOCALHOST.into())?;
        let is_required = |node: &NodeLayout| {
            node.config
                .listeners()
                .iter()
                .any(|listener| listener.body.is_on("tls_require_and_verify_client_cert"))
        };
        let client_certificate =
            if layout.nodes.iter().any(is_required) { Some((own.cert_file, own.key_file)) } else { None };
        site.account.note(client_certificate.is_some().then(|| {
            let done = "Clients showed the certificate that a node's listener demands.";
            FileDifference::minor(done, "whether yours do")
        }));
        let audit_devices = scenario.blueprint.audit.clone();
        let mut placed =
            Self { site, nodes: Vec::new(), front, client_certificate, services, audit_devices, is_vault };
        for (index, (host, NodeLayout { mut config, .. })) in hosts.into_iter().zip(layout.nodes).enumerate()
        {
            let (node, folder) = cluster.unstarted_node(index)?;
            for disk in small_disks {
                folder.disks.push((*disk, placed.site.network.mount_small_disk(&folder.on(*disk))?.into()));
            }
            // The audit files of a copy stay in the memory of its sandbox, like all else of the host.
            if placed.services.copied.is_none() {
                placed.audit().mount(&host, &config, &folder.on(Disk::Audit))?;
            }
            if let Some(path) = store_path(&config) {
                host.files.bind(&folder.on(Disk::Data), path);
            }
            let (launch, audit_files) = placed.install(&host, &mut config, "present").await?;
            folder.audit_files = audit_files;
            node.endpoint = placed.endpoint(node, &config)?;
            let hosts = &scenario.deployment.hosts;
            let listed = hosts.listed.get((index + hosts.first) % usize::from(scenario.blueprint.nodes));
            let listed = listed.unwrap_or(&hosts.listed[0]);
            placed.site.account.consider(listed);
            let process = Arc::new(HostedNode::new(host, launch, listed.supervisor.clone()));
            cluster.move_to_host(index, process.clone())?;
            placed.nodes.push(SiteNode { process, config });
        }
        Ok(placed)
    }

    /// Puts the next files in place, as a deployment tool does before it restarts the nodes.
    pub async fn install_next(&self, scenario: &Scenario) -> Result<()> {
        let mut next = scenario.clone();
        for host in &mut next.deployment.hosts.listed {
            if let Some(variables) = &host.next_environment {
                host.environment.clone_from(variables);
            }
        }
        let layout = layout(&next, |host| &host.next_config)?;
        self.site.account.note(layout.assumptions);
        for (node, NodeLayout { names, mut config, .. }) in self.nodes.iter().zip(layout.nodes) {
            let host = &node.process.host;
            for name in names.iter().filter(|name| self.site.network.find(name).is_none()) {
                self.site.network.add_name(host, name)?;
                let done = format!("{name} is new, and was taken to be a name of {}.", host.name);
                self.site
                    .account
                    .note([FileDifference::decisive(done, "whether it is").in_file(node.config.path())]);
            }
            for new in expected_by(&config).difference(&expected_by(&node.config)) {
                let done = format!("{new} is new in the rollout, and was taken to exist.");
                let difference = FileDifference::decisive(done, "whether it does in production");
                self.site.account.note([difference.in_file(node.config.path())]);
            }
            let (launch, _) = self.install(host, &mut config, "next").await?;
            let mut present = node.process.launch.lock().unwrap();
            if scenario.replaces_versions() {
                node.process.by_version.get_or_init(|| [present.clone(), launch]);
            } else {
                *present = launch;
            }
        }
        Ok(())
    }

    /// Gives the audit devices of a snapshot their folders and receivers.
    pub fn provide_stored_audit(&self, devices: &serde_json::Value) -> Result<()> {
        let provided =
            self.nodes.iter().try_for_each(|node| self.audit().provide_stored(&node.process.host, devices));
        provided.map_err(|error| self.site.account.cannot_host(self.nodes[0].config.path(), &error))
    }

    /// Lets each node reach a service of the run at the address that it has on this machine's loopback.
    pub fn share_service(&self, service: SocketAddr) -> Result<()> {
        let at = address(&service.to_string()).ok_or("a service has no address")?;
        self.nodes.iter().try_for_each(|node| self.site.forward(&node.process.host, &at, service))
    }

    fn audit(&self) -> Audit<'_> {
        let devices = &self.audit_devices;
        let collector = self.services.collector;
        Audit { site: &self.site, devices, collector, is_by_api: self.is_vault }
    }

    /// Also returns the files of the blueprint's audit devices.
    async fn install(
        &self,
        host: &Arc<Host>,
        config: &mut NodeConfig,
        edition: &str,
    ) -> Result<(Launch, Vec<PathBuf>)> {
        self.services.provide(&self.site, host, &self.front, config).await?;
        super::pod_api::provide(&self.site, host, config)?;
        self.add_missing_addresses(host, config);
        self.certify(host, config)?;
        for folder in FOLDERS.iter().flat_map(|key| config.texts(key)).chain(store_path(config)) {
            host.files.create_folder(folder)?;
        }
        let sockets = config.stanzas("listener").into_iter().filter(|listener| listener.kind == "unix");
        for file in CREATED
            .iter()
            .flat_map(|key| config.texts(key))
            .chain(sockets.filter_map(|socket| socket.text("address")))
        {
            if file.ends_with('/') {
                host.files.create_folder(file)
            } else {
                host.files.create_parent(file)
            }?;
        }
        let audit = self.audit().provide(host, config)?;
        let folder = Path::new("/.sandbox").join(edition);
        let mut configs = Vec::new();
        for (number, file) in (1..).zip(&config.files) {
            let path = folder.join(format!("{number}")).join(file.given.path.file_name().unwrap_or_default());
            self.site.install(host, &path, file)?;
            configs.push(path);
        }
        let seal = self.services.copied.as_ref().and_then(|copied| copied.seal_stanza()).unwrap_or_default();
        for (name, added) in [("audit.hcl", &*audit.added), ("seal.hcl", seal)] {
            if !added.is_empty() {
                configs.push(folder.join(name));
                host.files.write(folder.join(name), added)?;
            }
        }
        let listener = config.api_listener().ok_or("no listener serves clients")?;
        let at = listener.address().ok_or("its listener has no address")?;
        let by_name = if at.is_loopback() { Ipv4Addr::LOCALHOST.into() } else { host.address };
        let address =
            at.host.parse().ok().filter(|address: &IpAddr| !address.is_unspecified()).unwrap_or(by_name);
        let is_local = address.is_ipv4() != self.front.address.is_ipv4() || at.is_loopback();
        let launch = Launch {
            configs,
            environment: config.environment.clone(),
            client: if is_local { host.clone() } else { self.front.clone() },
            api: SocketAddr::new(address, at.port.unwrap_or(8200)),
            expects_proxy: listener.text("proxy_protocol_behavior").is_some(),
            raft_id: config.node_id(),
            raft_addr: raft_addr(host, config).unwrap_or_default(),
        };
        Ok((launch, audit.files))
    }

    /// A node's certificate is for its own names, those of the cluster and those that its peers expect.
    pub fn certify(&self, host: &Host, config: &NodeConfig) -> Result<()> {
        let mut expected = config.texts("leader_tls_servername");
        expected.retain(|name| self.site.network.find(name).is_none());
        self.site.account.note(expected.iter().map(|name| {
            let done =
                format!("The certificates got the name {name}, which only `leader_tls_servername` has.");
            FileDifference::decisive(done, "whether yours have it").in_file(config.path())
        }));
        let local = ["localhost", "127.0.0.1"].map(String::from).into();
        let identity =
            self.site.ca.identity(&[host.names(), self.front.names(), expected, local].concat())?;
        Ok(provide(host, &identity, &certificate_paths(&config.options()))?)
    }

    /// Servers often get these from a unit or a script that the run does not have.
    fn add_missing_addresses(&self, host: &Host, config: &mut NodeConfig) {
        let Some(listener) = config.api_listener() else { return };
        let port = listener.address().and_then(|at| at.port).unwrap_or(8200);
        let at = |port| SocketAddr::new(host.address, port);
        let api = format!("{}://{}", scheme(listener.body), at(port));
        let cluster = format!("https://{}", at(port.wrapping_add(1)));
        let lacks_cluster_addr = config.cluster_addr().is_none() && config.raft().is_some();
        for (name, value, is_missing) in [
            ("VAULT_API_ADDR", api, config.api_addr().is_none()),
            ("VAULT_CLUSTER_ADDR", cluster, lacks_cluster_addr),
        ] {
            if is_missing {
                let done = format!("{name} was set, because the files have no such address.");
                let untested = "whether your servers get it";
                self.site.account.note([FileDifference::decisive(done, untested).in_file(config.path())]);
                config.environment.insert(name.to_owned(), value);
            }
        }
    }

    fn endpoint(&self, node: &Node, config: &NodeConfig) -> Result<Endpoint> {
        let listener = config.api_listener().ok_or("no listener serves clients")?;
        let client = self.client_certificate.as_ref().map(|(certificate, key)| (&**certificate, &**key));
        let tls = TlsMaterial::from_files(&self.site.ca.ca_file(), client)?;
        let endpoint =
            Endpoint::new(&format!("{}://{}", scheme(listener.body), node.endpoint.address), Some(&tls))?;
        let forwarded = listener.body.get(TRUSTED[1]).map(|_| ("x-forwarded-for", "127.0.0.1"));
        Ok(endpoint.carrying(DefaultHeaders::new(None, forwarded)?.into()))
    }
}

fn layout(
    scenario: &Scenario,
    files: fn(&vaultquake_model::NodeHost) -> &[vaultquake_model::ConfigFile],
) -> Result<Layout> {
    let hosts = &scenario.deployment.hosts;
    let count = scenario.blueprint.nodes.into();
    let mut layout = Layout::new(&hosts.listed, count, files)?;
    layout.nodes.rotate_left(hosts.first % count);
    for (number, NodeLayout { config, .. }) in (1..).zip(&mut layout.nodes) {
        let is_non_voter = !scenario.votes(&vaultquake_model::NodeId(format!("n{number}")));
        let has_retry_join = config.options().iter().any(|option| option.name() == "retry_join");
        if is_non_voter && has_retry_join && !config.joins_without_vote() {
            config.environment.insert(
                format!("VAULT_{}", vaultquake_input::configcheck::NON_VOTER_VARIABLE),
                "true".into(),
            );
            let done = "A variable made a node join without a vote, which its files do not ask for.";
            let difference =
                FileDifference::minor(done, "whether yours stays a non-voter when it joins again");
            layout.assumptions.push(difference.in_file(config.path()));
        }
    }
    Ok(layout)
}

pub fn scheme(listener: &Hcl) -> &'static str {
    if listener.is_on("tls_disable") { "http" } else { "https" }
}

/// The certificates, their names and the folders that a server needs and does not create.
fn expected_by(config: &NodeConfig) -> BTreeSet<String> {
    let mut expected: BTreeSet<_> = certificate_paths(&config.options()).into_keys().collect();
    expected.extend(config.texts("leader_tls_servername"));
    expected.extend(FOLDERS.iter().flat_map(|key| config.texts(key)));
    expected
}

/// As the node advertises it.
fn raft_addr(host: &Host, config: &NodeConfig) -> Option<String> {
    let at = address(&config.cluster_addr()?)?;
    let port = at.port.unwrap_or(8201);
    Some(match at.host.parse::<IpAddr>() {
        _ if at.is_unspecified() => SocketAddr::new(host.address, port).to_string(),
        Ok(address) => SocketAddr::new(address, port).to_string(),
        Err(_) => format!("{}:{port}", at.host),
    })
}

pub(super) fn store_path(config: &NodeConfig) -> Option<String> {
    config.variable("RAFT_PATH").or_else(|| config.raft()?.text("path"))
}

/// The one that a template such as `{{ GetInterfaceIP "ens5" }}` names.
fn interface(config: &NodeConfig) -> String {
    let named = config.options().into_iter().find_map(|option| {
        Some(option.value.text()?.split_once("GetInterfaceIP")?.1.split(['"', '`']).nth(1)?.to_owned())
    });
    named.unwrap_or_else(|| "eth0".to_owned())
}

fn add_front(site: &Site, layout: &Layout, scenario: &Scenario) -> Result<Arc<Host>> {
    let is_free = |name: &String| site.network.find(name).is_none();
    let options = layout.nodes[0].config.options();
    let trusted = options.iter().filter(|option| TRUSTED.contains(&&*option.name()));
    let trusted = trusted.flat_map(|option| option.value.scalars()).filter_map(|value| value.as_str());
    let trusted = trusted.flat_map(|list| list.split(',')).find_map(|network| {
        let (address, bits) = network.trim().split_once('/').unwrap_or((network.trim(), "32"));
        let network = ipnet::Ipv4Net::new(address.parse().ok()?, bits.parse().ok()?).ok()?;
        let is_usable = network.prefix_len() > 0 && !network.addr().is_loopback();
        is_usable.then(|| site.free_address(&network))?
    });
    let clients = scenario.deployment.client_path.clients.iter().filter_map(|client| {
        let vault = Hcl::parse(&client.config.as_ref()?.text).ok()?.get("vault")?.clone();
        Some(["address", "tls_server_name"].map(|key| host_name(&vault.get(key)?.text()?)))
    });
    let clients = clients.flatten().flatten();
    let names = ["front".to_owned()].into_iter().chain(trusted).chain(layout.shared.clone()).chain(clients);
    Ok(site.network.add_host(&names.filter(is_free).collect::<Vec<_>>())?)
}
