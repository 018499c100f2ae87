//! Runs a user's haproxy.cfg or nginx.conf as it is, on the host in front of the nodes.

use super::dns::{self, Record};
use super::ingress::{Entrance, ingresses};
use super::needs::{Backend, Needs, address, is_host_name, is_local};
use super::running::Running;
use super::servers::{NodeNames, match_servers};
use super::{haproxy, nginx};
use crate::client_path::process::Process;
use crate::client_path::setting::ClientEnvironment;
use crate::haproxy::{Checks, RuntimeApi};
use crate::redact::Redactor;
use crate::site::{HostedNodes, first_label, is_address, provide};
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::tasks::join_all;
use vaultquake_cluster::tasks::spawn_in;
use vaultquake_input::client_path::users_file;
use vaultquake_input::configcheck::{
    EditedFile, STAND_IN_SECRET, replace_haproxy_secrets, replace_nginx_secrets,
};
use vaultquake_model::error::{Error, Result};
use vaultquake_model::{Balancer, FileDifference, NodeId, Scenario, bail};

/// HAProxy spreads its first checks over one interval.
const CHECKED_WITHIN: Duration = Duration::from_secs(90);
/// A failure counts once it has lasted this long, unless a timeout is involved.
const REFUSED_FOR: Duration = Duration::from_secs(5);
const TIMED_OUT_FOR: Duration = Duration::from_secs(30);
const RESPONDS_WITHIN: Duration = Duration::from_secs(8);
const POLL_EVERY: Duration = Duration::from_millis(250);
/// It has the names of all other servers, and refuses every connection.
const ELSEWHERE: &str = "other-servers";
const LOCAL_NAME_SERVER: &str = "127.0.0.53";

struct Hosting<'h> {
    nodes: &'h HostedNodes,
    file: EditedFile,
    needs: Needs,
    /// The cluster's.
    backend: Backend,
}

/// Gives the hosts the names by which the balancer knows them. The nodes must not have read their
/// certificates yet.
pub(crate) fn name_balanced_hosts(nodes: &HostedNodes, scenario: &Scenario) -> Result<()> {
    let balancers = scenario.deployment.client_path.balancers.iter();
    match balancers.filter(|balancer| users_file(&balancer.kind).is_some()).collect::<Vec<_>>()[..] {
        [] => Ok(()),
        [balancer] => {
            let hosting = Hosting::read(balancer, nodes)?;
            hosting.name_servers(scenario)?;
            hosting.name_front()?;
            nodes.nodes.iter().try_for_each(|node| nodes.certify(&node.process.host, &node.config))
        }
        _ => bail!("only one balancer can have the names of the cluster"),
    }
}

pub(super) async fn start(
    balancer: &Balancer,
    nodes: &HostedNodes,
    setting: &ClientEnvironment<'_>,
) -> Result<(Running, Node)> {
    let mut hosting = Hosting::read(balancer, nodes)?;
    let front = &nodes.front;
    if balancer.kind.is_nginx() {
        nginx::Build::of(&balancer.program).await?.provide(front, &mut hosting.file, &mut hosting.needs)?;
    }
    hosting.install()?;
    let name_servers = hosting.start_dns()?;
    let mut ways = ingresses(&balancer.id, &hosting.needs, &hosting.backend, nodes, setting)?;
    if ways.is_empty() {
        bail!("the balancer's file names no port on which it listens");
    }
    let folder = setting.folder(&balancer.id, None, &[("balancer.conf", &hosting.file.text)])?;
    let program = balancer.program.found.as_deref().ok_or("its program was not looked for")?;
    let log = folder.join("log");
    let mut command = front.command(program, &log)?;
    command.args(&hosting.needs.arguments);
    let mut process = Process::start(command, &folder, Some(Redactor::new(setting.access)), Vec::new())?;
    let logs = hosting.needs.error_logs.iter().map(|path| front.files.outside(path)).chain([log]).collect();
    let trial = Trial { hosting: &hosting, setting, is_nginx: balancer.kind.is_nginx(), logs };
    let working = trial.find_working(&mut process, &ways).await?;
    let way = ways.swap_remove(working);
    let relays = way.serve_by_name(front)?.into_iter().chain([way.relay]).collect();
    hosting.note(way.assumptions);
    if let Some(network) = way.network {
        nodes.site.client_network.get_or_init(|| network);
    }
    let service = Node { id: NodeId::new(&balancer.id), endpoint: way.endpoint };
    let api = if balancer.kind.is_nginx() { None } else { Some(hosting.api()) };
    Ok((Running { process, api, _relays: relays, pods: None, _tasks: name_servers }, service))
}

fn is_a_node(nodes: &HostedNodes, name: &String) -> bool {
    nodes.nodes.iter().any(|node| node.process.host.names().contains(name))
}

impl<'h> Hosting<'h> {
    fn read(balancer: &Balancer, nodes: &'h HostedNodes) -> Result<Self> {
        let (given, section) = balancer.kind.file().ok_or("the balancer has no file")?;
        let mut file = EditedFile::new(given);
        let mut needs = if balancer.kind.is_nginx() {
            replace_nginx_secrets(&mut file);
            nginx::needs(&file.text, section)?
        } else {
            replace_haproxy_secrets(&mut file);
            haproxy::needs(&file.text, section)?
        };
        if ["{{", "{% ", "<%", vaultquake_input::UNKNOWN, "\u{1}"].iter().any(|mark| file.text.contains(mark))
        {
            bail!("the balancer's file has a placeholder");
        }
        let port = nodes.nodes[0].process.launch.lock().unwrap().api.port();
        let likeness = |backend: &Backend| {
            // An SRV record has the port itself.
            let has_port = backend
                .servers
                .iter()
                .any(|server| server.port == Some(port) || server.host.starts_with('_'));
            (has_port, backend.servers.iter().any(|server| is_a_node(nodes, &server.host)), backend.rank)
        };
        let backend = needs.backends.drain(..).rev().max_by_key(likeness);
        Ok(Self {
            nodes,
            file,
            needs,
            backend: backend.ok_or("no section of the balancer's file leads to servers")?,
        })
    }

    fn api(&self) -> RuntimeApi {
        let host = Some(self.nodes.front.clone());
        let backend = Some(self.backend.name.clone());
        RuntimeApi { host, socket: haproxy::STATS.into(), backend }
    }

    fn note(&self, differences: impl IntoIterator<Item = FileDifference>) {
        self.nodes
            .site
            .account
            .note(differences.into_iter().map(|difference| difference.in_file(&self.file.given.path)));
    }

    fn name_servers(&self, scenario: &Scenario) -> Result<()> {
        let network = &self.nodes.site.network;
        let hosts = &scenario.deployment.hosts;
        let servers = &self.backend.servers;
        if !servers.is_empty() && servers.iter().all(|server| is_local(&server.host)) {
            bail!("the balancer shares its host with the nodes");
        }
        let mut nodes: Vec<_> = self.nodes.nodes.iter().collect();
        nodes.rotate_right(hosts.first % self.nodes.nodes.len());
        let texts = hosts.listed.iter().flat_map(|host| {
            host.config.iter().map(|file| &file.text).chain(&host.names).chain(host.environment.values())
        });
        let texts: Vec<_> = texts.map(|text| text.to_lowercase()).collect();
        let names: Vec<_> = nodes
            .iter()
            .map(|node| {
                let all = node.process.host.names();
                let stated = all
                    .iter()
                    .filter(|name| texts.iter().any(|text| text.contains(*name)))
                    .cloned()
                    .collect();
                NodeNames { all, stated, id: node.config.node_id() }
            })
            .collect();
        let matching = match_servers(servers, &names);
        let is_new = |name: &String| network.find(name).is_none();
        for (name, index) in matching.given.iter().filter(|(name, _)| is_new(name)) {
            let listener = nodes[*index].config.api_listener().and_then(|listener| listener.text("address"));
            let listens_everywhere =
                listener.and_then(|text| address(&text)).is_none_or(|at| is_local(&at.host));
            if is_address(name) && !listens_everywhere {
                bail!("the balancer knows a node as {name}, and its listener does not show that address");
            }
            network.add_name(&nodes[*index].process.host, name)?;
        }
        for name in matching.pools.iter().filter(|name| is_new(name)) {
            nodes.iter().try_for_each(|node| network.resolve_to(&node.process.host, name))?;
        }
        let elsewhere = network.add_host(&[ELSEWHERE])?;
        for name in matching.strangers.iter().filter(|name| is_new(name)) {
            network.add_name(&elsewhere, name)?;
        }
        for name in
            self.needs.peers.iter().filter_map(|peer| Some(address(peer)?.host)).collect::<BTreeSet<_>>()
        {
            let is_named = is_host_name(&name) && !is_address(&name) && !is_local(&name);
            if is_named && is_new(&name) && !matching.pools.contains(&name) {
                network.resolve_to(&elsewhere, &name)?;
            }
        }
        self.note(matching.assumptions);
        Ok(())
    }

    /// The nodes' certificates are for these names too.
    fn name_front(&self) -> Result<()> {
        let network = &self.nodes.site.network;
        let front = &self.nodes.front;
        let sources = self
            .needs
            .sources
            .iter()
            .filter_map(|text| Some(address(text)?.host))
            .filter(|host| is_address(host));
        let has_ipv6 = self.backend.servers.iter().any(|server| server.host.contains(':'));
        let hosts = self.needs.binds.iter().filter_map(|bind| bind.host.clone()).chain(sources);
        for name in hosts.chain(has_ipv6.then(|| "fd00:231:87::1".to_owned())).filter(|name| !is_local(name))
        {
            network.add_name(front, &name)?;
        }
        let first = &self.nodes.nodes[0];
        let names = self.backend.public_name.iter().chain(&self.backend.verified_names);
        for name in names.filter(|name| network.find(name).is_none()) {
            // Such as vault.example.com beside vault-1.example.com.
            let (label, domain) = name.split_at(first_label(name).len());
            let is_like = |known_name: &String| {
                known_name
                    .strip_circumfix(label, domain)
                    .is_some_and(|rest| !rest.contains(char::is_alphabetic))
            };
            let is_plausible = self.backend.public_name.as_ref() == Some(name)
                || first.config.texts("leader_tls_servername").contains(name)
                || first.process.host.names().iter().any(is_like);
            let done =
                format!("The nodes' certificates were also made for {name}, which no other file names.");
            self.note((!is_plausible).then(|| FileDifference::decisive(done, "whether yours are")));
            network.add_name(front, name)?;
        }
        Ok(())
    }

    fn install(&self) -> Result<()> {
        let HostedNodes { site, front, .. } = self.nodes;
        let needs = &self.needs;
        needs.users.iter().try_for_each(|user| front.files.add_user(user))?;
        needs.folders.iter().try_for_each(|folder| front.files.create_folder(folder))?;
        needs.created.iter().chain(&needs.error_logs).try_for_each(|file| front.files.create_parent(file))?;
        needs.files.iter().try_for_each(|(path, text)| front.files.write(path, text))?;
        front.files.write("/etc/host.conf", "multi on\n")?;
        front.files.write("/etc/resolv.conf", format!("nameserver {LOCAL_NAME_SERVER}\n"))?;
        let local = ["localhost", "127.0.0.1"].map(String::from);
        let names = front.names().into_iter().chain(self.backend.public_name.clone()).chain(local);
        provide(front, &site.ca.identity(&names.collect::<Vec<_>>())?, &needs.certificates)?;
        self.note(needs.differences.clone());
        site.install(front, needs.path.as_ref(), &self.file)
    }

    fn start_dns(&self) -> Result<JoinSet<()>> {
        let network = &self.nodes.site.network;
        let mut records = Vec::new();
        let pools = self.backend.servers.iter().filter(|server| {
            server.is_pool && !is_a_node(self.nodes, &server.host) || network.find(&server.host).is_none()
        });
        for (number, node) in (1..).zip(&self.nodes.nodes) {
            let host = &node.process.host;
            let target = (format!("n{number}.node.internal"), node.process.launch.lock().unwrap().api.port());
            let names =
                pools.clone().map(|server| server.host.clone()).chain(host.names()).chain([target.0.clone()]);
            records.extend(names.map(|name| Record { name, address: host.address, target: target.clone() }));
        }
        let named =
            self.needs.name_servers.iter().map(String::as_str).chain([LOCAL_NAME_SERVER]).filter_map(address);
        let mut tasks = JoinSet::new();
        for (name, port) in named
            .map(|at| (at.host.replace("localhost", "127.0.0.1"), at.port.unwrap_or(53)))
            .collect::<BTreeSet<_>>()
        {
            let known = is_local(&name).then(|| self.nodes.front.clone()).or_else(|| network.find(&name));
            let host = known.map_or_else(|| network.add_host(&[&name]), Ok)?;
            let socket = host.bind_udp(SocketAddr::new(name.parse().unwrap_or(host.address), port))?;
            spawn_in(&mut tasks, dns::serve(tokio::net::UdpSocket::from_std(socket)?, records.clone()));
        }
        Ok(tasks)
    }
}

/// Finds out whether a balancer that has been started does its job.
struct Trial<'t> {
    hosting: &'t Hosting<'t>,
    setting: &'t ClientEnvironment<'t>,
    is_nginx: bool,
    logs: Vec<PathBuf>,
}

impl Trial<'_> {
    /// Returns the index of the first way by which requests get through.
    async fn find_working(&self, process: &mut Process, ways: &[Entrance]) -> Result<usize> {
        let began = Instant::now();
        let mut failing_since = None;
        let mut patience = REFUSED_FOR;
        loop {
            sleep(POLL_EVERY).await;
            if process.ended().is_some() {
                return Err(self.failed("does not start", Vec::new()));
            }
            let Some(checks) = self.checks().await.filter(Checks::are_complete) else {
                if began.elapsed() > CHECKED_WITHIN {
                    bail!("HAProxy has not checked every node; use a shorter `inter`");
                }
                continue;
            };
            let tries = ways.iter().map(|way| timeout(RESPONDS_WITHIN, way.try_requests(self.setting)));
            let results = join_all(tries).await;
            let outcome = match &results[0] {
                Ok(Ok(())) => return Ok(0),
                Ok(Err(error)) => error.to_string(),
                Err(_) => "requests timed out".to_owned(),
            };
            // An access rule may only hide what admitted clients get.
            let mut others =
                results.iter().flatten().filter_map(|result| Some(result.as_ref().err()?.to_string()));
            let behind_rule =
                others.find(|other| outcome.contains("status 403") && other.contains("status 5"));
            let outcome = behind_rule.unwrap_or(outcome);
            // The likelier ways get a second chance.
            let working = results.iter().position(|result| matches!(result, Ok(Ok(()))));
            if failing_since.is_some()
                && let Some(index) = working
            {
                return Ok(index);
            }
            if checks.may_change() || outcome.contains("timed out") || outcome.contains("status 504") {
                patience = TIMED_OUT_FOR;
            }
            if failing_since.get_or_insert_with(Instant::now).elapsed() > patience {
                let Hosting { nodes, backend, .. } = self.hosting;
                let leader =
                    &nodes.nodes.get(self.setting.view.followed()).unwrap_or(&nodes.nodes[0]).process.host;
                let mut causes = vec![checks.describe(), outcome];
                if backend
                    .servers
                    .iter()
                    .all(|server| !server.is_pool && !leader.names().contains(&server.host))
                {
                    let hosts: Vec<_> = backend.servers.iter().map(|server| &*server.host).collect();
                    causes.push(format!("its servers are {}", hosts.join(", ")));
                }
                return Err(self
                    .failed(&format!("does not serve {} while {} leads", ways[0].url, leader.name), causes));
            }
        }
    }

    async fn checks(&self) -> Option<Checks> {
        if self.is_nginx {
            return Some(Checks::default());
        }
        self.hosting.api().checks().await.ok()
    }

    fn failed(&self, what: &str, mut causes: Vec<String>) -> Error {
        let Hosting { file, needs, .. } = self.hosting;
        let logs = self.logs.iter().filter_map(|path| std::fs::read(path).ok()).collect::<Vec<_>>().concat();
        causes.extend(first_error(&String::from_utf8_lossy(&logs), needs.path));
        causes.retain(|cause| !cause.is_empty());
        let what = format!("{} {what}", if self.is_nginx { "nginx" } else { "HAProxy" });
        let cause = Redactor::new(self.setting.access).clean(&causes.join("; "));
        if needs.is_incomplete
            || needs.excuses.iter().any(|phrase| cause.contains(phrase))
            || may_be_ours(&cause, &file.text)
        {
            return format!("{what}: {cause}").into();
        }
        self.setting.account.fail(&file.given.path, &what, &cause)
    }
}

/// Our secrets are stand-ins, our keys are not for RSA, and the host has one interface.
fn may_be_ours(cause: &str, text: &str) -> bool {
    let is_guarded =
        text.lines().any(|line| line.contains(STAND_IN_SECRET) && !line.trim().starts_with("stats"));
    // `send-binary` and `expect binary` have the word `stand-in` as hexadecimal digits.
    const IN_HEX: &str = "7374616e642d696e";
    let is_check_changed = text.lines().any(|line| {
        ["expect", "send-binary", "/v1/"].iter().any(|word| line.contains(word))
            && (line.contains(STAND_IN_SECRET) || line.contains(IN_HEX))
    });
    is_check_changed
        || is_guarded
            && ["status 401", "status 403", STAND_IN_SECRET].iter().any(|phrase| cause.contains(phrase))
        || text.contains("-RSA-") && !text.contains("ECDSA") && cause.to_lowercase().contains("handshake")
        || ["No such device", "Cannot allocate", "Not enough memory", "family not supported"]
            .iter()
            .any(|phrase| cause.contains(phrase))
}

/// Without its time, its process and its request. `path` is that of the user's file on the host.
fn first_error(log: &str, path: &str) -> Option<String> {
    log.lines().find_map(|line| {
        let (_, marked) =
            ["[ALERT]", "[emerg]", "[error]", "[crit]"].iter().find_map(|mark| line.split_once(mark))?;
        let words = marked.split_once(": ")?.1.split(", client: ").next()?.trim_start_matches("config : ");
        let words =
            words.strip_prefix('*').and_then(|rest| rest.split_once(' ')).map_or(words, |(_, rest)| rest);
        // Syslog and the limit of open files are ours. A missing page says less than its status.
        let is_noise = ["logger", "syslog", "FD limit", "RLIMIT"].iter().any(|ours| words.contains(ours))
            || line.contains("request: ") && words.contains("No such file");
        if is_noise { None } else { Some(words.replace(&format!("{path}:"), "line ")) }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_is_quoted_without_what_differs_between_runs() {
        let log = "[ALERT] (7) : sendmsg() failed in logger #1: No such file\n\
                   12:53:00 [error] 7#7: *3 refused in /a:53, client: 10.0.0.1";
        assert_eq!(first_error(log, "/a").unwrap(), "refused in line 53");
    }

    #[test]
    fn a_refusal_is_ours_only_if_a_rule_lost_its_secret() {
        let with = |start: &str| may_be_ours("a PUT got status 403", &format!("{start} {STAND_IN_SECRET}"));
        assert!(with("acl known hdr(key)") && !with("  stats auth"));
    }

    #[test]
    fn any_failure_may_be_ours_if_the_health_check_has_a_stand_in() {
        let with = |line: &str| may_be_ours("no server is up", line);
        assert!(with(&format!("http-check expect string {STAND_IN_SECRET}")));
        assert!(with("tcp-check send-binary 7374616e642d696e"));
        assert!(!with("http-check expect status 200"));
    }
}
