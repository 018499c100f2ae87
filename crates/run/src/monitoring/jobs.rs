//! Gives the user's scrape jobs a host, with the targets, the tokens and the certificates that they expect.

use super::targets::{Meaning, Names, domain, meanings};
use crate::site::{CertificatePaths, HostedNodes, Pem, provide, scheme};
use serde::Deserialize;
use serde_json::{Value, json};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use vaultquake_cluster::backend::ClusterView;
use vaultquake_cluster::hosts::{Host, Relay};
use vaultquake_cluster::services::{NODE_LABEL, SCRAPE_EVERY, Scraping};
use vaultquake_input::configcheck::{Address, EditedFile};
use vaultquake_model::error::Result;
use vaultquake_model::{ConfigFile, FileDifference, Labels, Scenario, prometheus_duration};

const NODES: &str = "node_sd_configs";
/// After the user's relabelling, these labels replace the host or the whole address of a target.
const HOST_LABEL: &str = "__meta_vaultquake_host";
const ADDRESS_LABEL: &str = "__meta_vaultquake_address";

/// The content of `alerts.scrape`.
#[derive(Default, Deserialize)]
pub struct Jobs {
    scrape_configs: Vec<serde_json::Map<String, Value>>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Discovery {
    port: Option<u16>,
    only_leader: bool,
    labels: Labels,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Group {
    targets: Vec<String>,
    labels: Option<serde_json::Map<String, Value>>,
}

impl Jobs {
    pub fn parse(file: &ConfigFile) -> Result<Self> {
        // The parser's message may quote the file.
        let reason = "it has no list of `scrape_configs`; check it with `promtool check config`";
        vaultquake_input::yaml::from_str(&file.text)
            .map_err(|_| format!("{}: {reason}", file.path.display()).into())
    }

    /// The names of the jobs that have nothing else, and stand for other programs.
    pub fn foreign(&self) -> impl Iterator<Item = &str> {
        self.scrape_configs
            .iter()
            .filter(|job| job.len() == 1)
            .filter_map(|job| job.get("job_name")?.as_str())
    }

    pub fn discover(&self) -> bool {
        self.scrape_configs.iter().any(|job| job.contains_key(NODES))
    }

    pub fn see_only_leader(&self) -> bool {
        let mut jobs = self.scrape_configs.iter().filter(|job| job.len() > 1);
        self.discover() && jobs.all(|job| job.get(NODES).is_some_and(|found| found[0]["only_leader"] == true))
    }

    pub fn place(
        &self,
        file: &Path,
        hosted: &HostedNodes,
        scenario: &Scenario,
        view: &Arc<ClusterView>,
        token: &str,
    ) -> Result<Scraping> {
        let host = hosted.site.network.add_host(&["vaultquake-prometheus"])?;
        let scraping = Scraping { host: Some(host.clone()), ..Scraping::default() };
        let mut placing = Placing { file, hosted, scenario, view, host, scraping };
        for mut job in self.scrape_configs.iter().filter(|job| job.len() > 1).cloned() {
            let discoveries = job.remove(NODES).map(Vec::<Discovery>::deserialize).transpose();
            let discoveries =
                discoveries.map_err(|_| format!("`{NODES}` takes `port`, `only_leader` and `labels`"))?;
            shorten_times(&mut job);
            let mut job = Value::Object(job);
            placing.provide_credentials(&mut job, token)?;
            placing.resolve_targets(&mut job)?;
            discoveries.iter().flatten().for_each(|discovery| placing.discover(&mut job, discovery));
            placing.scraping.jobs.push(job);
        }
        placing.note(false, "Prometheus scraped once a second.".into(), "the delay that your intervals add");
        let ran = ConfigFile { path: file.into(), text: placing.scraping.configuration() };
        hosted.site.install(&placing.host, Scraping::CONFIGURATION.as_ref(), &EditedFile::new(&ran))?;
        Ok(placing.scraping)
    }
}

/// Times that Prometheus would refuse stay as they are, and so does a timeout that is short enough.
fn shorten_times(job: &mut serde_json::Map<String, Value>) {
    let time = |key, default| prometheus_duration(job.get(key).map_or(Some(default), Value::as_str)?).ok();
    let times = time("scrape_interval", "1m").zip(time("scrape_timeout", "1s"));
    if let Some((_, timeout)) = times.filter(|(interval, timeout)| timeout <= interval) {
        job.retain(|key, _| key != "scrape_interval" && (key != "scrape_timeout" || timeout < SCRAPE_EVERY));
    }
}

/// What is no list stays, so that Prometheus refuses it.
fn append(list: &mut Value, items: impl IntoIterator<Item = Value>) {
    match list {
        Value::Array(known) => known.extend(items),
        Value::Null => *list = items.into_iter().collect(),
        _ => {}
    }
}

fn skip_verification(job: &mut Value) {
    if job["tls_config"].is_object() || job["tls_config"].is_null() {
        job["tls_config"]["insecure_skip_verify"] = true.into();
    }
}

struct Placing<'p> {
    file: &'p Path,
    hosted: &'p HostedNodes,
    scenario: &'p Scenario,
    view: &'p Arc<ClusterView>,
    host: Arc<Host>,
    scraping: Scraping,
}

impl Placing<'_> {
    fn note(&self, can_change_result: bool, done: String, untested: &str) {
        let difference = FileDifference { can_change_result, ..FileDifference::minor(done, untested) };
        self.hosted.site.account.note([difference.in_file(self.file)]);
    }

    fn provide_credentials(&self, job: &mut Value, token: &str) -> Result<()> {
        for key in ["/bearer_token", "/authorization/credentials"] {
            if let Some(path) = job.pointer(&format!("{key}_file")).and_then(Value::as_str) {
                self.host.files.write(path, token)?;
            } else if let Some(Value::String(text)) = job.pointer_mut(key)
                && !text.starts_with('/')
            {
                *text = token.to_owned();
            } else {
                continue;
            }
            self.note(false, "Prometheus got a valid token.".into(), "the policy and the lifetime of yours");
        }
        if let Some(path) = job["basic_auth"]["password_file"].as_str() {
            self.host.files.write(path, vaultquake_input::configcheck::STAND_IN_SECRET)?;
        }
        let Some(tls) = job.get_mut("tls_config").and_then(Value::as_object_mut) else { return Ok(()) };
        let mut paths = CertificatePaths::new();
        for (key, part) in [("ca", Pem::Ca), ("cert", Pem::Certificate), ("key", Pem::Key)] {
            if tls.remove(key).is_some() {
                tls.insert(format!("{key}_file"), format!("{key}.pem").into());
            }
            if let Some(path) =
                tls.get(&format!("{key}_file")).and_then(Value::as_str).filter(|path| !path.is_empty())
            {
                paths.entry(path.to_owned()).or_default().insert(part);
            }
        }
        provide(&self.host, &self.hosted.site.ca.identity(&self.host.names())?, &paths)?;
        let first = &self.hosted.nodes[0];
        let expected = first.config.texts("leader_tls_servername");
        if let Some(name) = job["tls_config"]["server_name"].as_str()
            && self.hosted.site.network.find(name).is_none()
            && !expected.iter().any(|candidate| candidate == name)
        {
            let is_related = first
                .process
                .host
                .names()
                .iter()
                .filter_map(|host_name| domain(host_name))
                .any(|domain_name| name.ends_with(domain_name));
            let is_uncertain = job["static_configs"].is_array() && !(is_related && expected.is_empty());
            self.note(
                is_uncertain,
                format!("The nodes' certificates were taken to be for {name}."),
                "whether they are",
            );
            skip_verification(job);
        }
        Ok(())
    }

    fn names(&self) -> Vec<Names> {
        let hosts = &self.scenario.deployment.hosts.listed;
        let files = hosts.iter().flat_map(|host| &host.config).chain(self.balancer());
        let texts: Vec<_> =
            files.map(|file| &file.text).chain(hosts.iter().flat_map(|host| &host.names)).collect();
        let names = |all: Vec<String>| {
            let given =
                all.iter().filter(|name| texts.iter().any(|text| text.contains(*name))).cloned().collect();
            Names { all, given }
        };
        self.hosted.nodes.iter().map(|node| names(node.process.host.names())).collect()
    }

    fn balancer(&self) -> Option<&ConfigFile> {
        let balancers = &self.scenario.deployment.client_path.balancers;
        balancers.iter().find_map(|balancer| Some(balancer.kind.file()?.0))
    }

    /// Makes a group of each target, which says what node it is and where it is found.
    fn resolve_targets(&mut self, job: &mut Value) -> Result<()> {
        let Ok(groups) = Vec::<Group>::deserialize(&job["static_configs"]) else { return Ok(()) };
        let listed: Vec<_> =
            groups.iter().flat_map(|group| group.targets.iter().map(move |target| (target, group))).collect();
        let host_of = |target: &str| Address::parse(target).map(|at| at.host).unwrap_or_default();
        let hosts: Vec<_> = listed.iter().map(|(target, _)| host_of(target)).collect();
        let found = meanings(&hosts, &self.names(), &self.hosted.front.names());
        let mut resolved = Vec::new();
        for (((target, group), name), meaning) in listed.into_iter().zip(&hosts).zip(found) {
            let mut group = json!({ "targets": [target], "labels": group.labels });
            if let Some(at) = Address::parse(target).filter(Address::is_loopback) {
                resolved.extend(self.on_each_node(&group, at.port.unwrap_or(80))?);
                continue;
            }
            let labels = &mut group["labels"];
            if let Some(node) = meaning.node() {
                labels[NODE_LABEL] = self.view.id(node).as_str().into();
            }
            match meaning {
                Meaning::Node(_) | Meaning::Nothing => {}
                Meaning::Assumed { node, is_uncertain } => {
                    labels[HOST_LABEL] = self.hosted.nodes[node].process.host.name.as_str().into();
                    self.note(
                        is_uncertain,
                        format!("The target {name} was taken to be a node."),
                        "whether it is",
                    );
                }
                Meaning::Ingress => self.lead_to_ingress(job, labels, name)?,
                Meaning::Surplus => {
                    self.note(
                        true,
                        format!("The target {name} is no node, and was left out."),
                        "whether it responds",
                    );
                    continue;
                }
            }
            resolved.push(group);
        }
        job["static_configs"] = resolved.into();
        let step = |from: &[&str], regex, to, replacement| {
            json!({
                "source_labels": from, "regex": regex, "target_label": to, "replacement": replacement,
            })
        };
        let steps = [
            step(&["instance", "__address__"], ";(.*)", "instance", "$1"),
            step(&[HOST_LABEL, "__address__"], "(.+);[^:]*(.*)", "__address__", "$1$2"),
            step(&[ADDRESS_LABEL], "(.+)", "__address__", "$1"),
        ];
        append(&mut job["relabel_configs"], steps);
        Ok(())
    }

    fn lead_to_ingress(&mut self, job: &mut Value, labels: &mut Value, name: &String) -> Result<()> {
        let front = &self.hosted.front;
        if self.balancer().is_some() && !name.starts_with("active.") {
            if !front.names().contains(name) {
                labels[HOST_LABEL] = front.address.to_string().into();
                skip_verification(job);
                self.note(false, format!("The target {name} was taken to be the balancer."), "whether it is");
            }
            return Ok(());
        }
        let nodes: Vec<_> = self.hosted.nodes.iter().map(|node| node.process.clone()).collect();
        let view = self.view.clone();
        labels[ADDRESS_LABEL] = self.relay(move || {
            let launch = nodes[view.followed()].launch.lock().unwrap();
            (launch.client.clone(), launch.api)
        })?;
        labels["__scheme__"] = json!(self.hosted.nodes[0].config.api_listener().map(|own| scheme(own.body)));
        self.note(false, format!("The target {name} led to the leader."), "its name, port and scheme");
        Ok(())
    }

    fn on_each_node(&mut self, group: &Value, port: u16) -> Result<Vec<Value>> {
        let done = "A target on loopback was scraped on every node.".to_owned();
        self.note(self.hosted.nodes.len() > 1, done, "whether each has a Prometheus that outlives it");
        let mut groups = Vec::new();
        for (node, id) in self.hosted.nodes.iter().zip(self.view.ids()) {
            let mut group = group.clone();
            let host = node.process.host.clone();
            group["labels"][NODE_LABEL] = id.as_str().into();
            group["labels"]["instance"] = format!("{}:{port}", host.name).into();
            group["labels"][ADDRESS_LABEL] =
                self.relay(move || (host.clone(), (Ipv4Addr::LOCALHOST, port).into()))?;
            groups.push(group);
        }
        Ok(groups)
    }

    /// An address on Prometheus' host. `route` tells from where and to where each connection goes on.
    fn relay(&mut self, route: impl Fn() -> (Arc<Host>, SocketAddr) + Send + 'static) -> Result<Value> {
        let listener = self.host.listen((Ipv4Addr::LOCALHOST, 0).into())?;
        let address = listener.local_addr()?;
        self.scraping.relays.push(Relay::new(listener, move || {
            let (from, to) = route();
            async move { from.connect(to).await }
        })?);
        Ok(address.to_string().into())
    }

    fn discover(&mut self, job: &mut Value, discovery: &Discovery) {
        let groups = self.hosted.nodes.iter().zip(self.view.ids()).map(|(node, id)| {
            let host = &node.process.host;
            let port = discovery.port.unwrap_or(node.process.launch.lock().unwrap().api.port());
            let name = if host.name == host.address.to_string() { None } else { host.name.split('.').next() };
            let mut labels = discovery.labels.clone();
            labels
                .values_mut()
                .for_each(|value| *value = value.replace("{name}", name.unwrap_or(&host.name)));
            labels.insert(NODE_LABEL.to_owned(), id.as_str().to_owned());
            json!({ "targets": [SocketAddr::new(host.address, port)], "labels": labels })
        });
        if discovery.only_leader {
            append(&mut job["file_sd_configs"], [self.scraping.follow_leader(groups.collect())]);
        } else {
            append(&mut job["static_configs"], groups);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_valid_times_are_shortened() {
        for (interval, timeout, kept) in
            [("15s", "10s", 0), ("15s", "30s", 2), ("15", "1s", 2), ("1m", "1ms", 1)]
        {
            let mut job = json!({ "scrape_interval": interval, "scrape_timeout": timeout });
            let job = job.as_object_mut().unwrap();
            shorten_times(job);
            assert_eq!(job.len(), kept, "{interval} {timeout}");
        }
    }
}
