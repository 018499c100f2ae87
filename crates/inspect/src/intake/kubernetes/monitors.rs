//! Makes scrape jobs of ServiceMonitors and PodMonitors, as the operator of Prometheus does. With `ha`, the
//! ServiceMonitor of the charts selects only the leader.

use super::objects::{is_empty, kind, may_be_in, name, namespace};
use crate::intake::Source;
use crate::intake::deployed::Deployed;
use crate::intake::scrape::typed;
use crate::intake::yaml_tree::Node;
use crate::kubecheck::check::Server;
use crate::kubecheck::installation::active_selector;
use crate::kubecheck::resources::selects;
use crate::rules::details::Property;
use k8s_openapi::api::core::v1::Service;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The annotation by which a Prometheus without an operator finds its targets.
pub const SCRAPE: &str = "prometheus.io/scrape";
/// The options of an endpoint, and those of a job that they become.
const OPTIONS: [(&str, &str); 11] = [
    ("path", "metrics_path"),
    ("params", "params"),
    ("interval", "scrape_interval"),
    ("scrapeTimeout", "scrape_timeout"),
    ("honorLabels", "honor_labels"),
    ("followRedirects", "follow_redirects"),
    ("proxyUrl", "proxy_url"),
    ("oauth2", "oauth2"),
    ("bearerTokenFile", "bearer_token_file"),
    ("tlsConfig.serverName", "tls_config.server_name"),
    ("tlsConfig.insecureSkipVerify", "tls_config.insecure_skip_verify"),
];
/// The options that refer to a Secret or a file, with the name of that file.
const FILES: [(&str, &str, &str); 4] = [
    ("authorization.credentials bearerTokenSecret.name", "authorization.credentials_file", "token"),
    ("tlsConfig.ca tlsConfig.caFile", "tls_config.ca_file", "ca.pem"),
    ("tlsConfig.cert tlsConfig.certFile", "tls_config.cert_file", "cert.pem"),
    ("tlsConfig.keySecret tlsConfig.keyFile", "tls_config.key_file", "key.pem"),
];

/// A monitor, and the service through which it finds the servers.
struct Selection<'s> {
    monitor: &'s Node,
    service: Option<&'s Service>,
    only_leader: bool,
}

pub fn add(server: &Server, workload: &Node, objects: &[&Node], deployed: &mut Deployed) {
    let of_kinds = |kinds: [&'static str; 2]| {
        objects.iter().copied().filter(move |object| kinds.contains(&kind(object)))
    };
    let of_services = of_kinds(["ServiceMonitor", "VMServiceScrape"]);
    let of_pods = of_kinds(["PodMonitor", "VMPodScrape"]);
    let finds = |monitor: &Node, labels: &BTreeMap<String, String>| {
        let selector = monitor.at("spec.selector").map(Node::to_json).unwrap_or_default();
        (may_be_in(monitor, namespace(workload)) || monitor.at("spec.namespaceSelector").is_some())
            && serde_json::from_value(selector).is_ok_and(|selector| selects(&selector, labels))
    };
    let mut selections = Vec::new();
    let mut is_annotated = workload.mentions(SCRAPE);
    for service in server.services() {
        let only_leader = active_selector(service)
            .is_some_and(|(label, value)| value == "true" && !server.pod_labels().contains_key(label));
        is_annotated |=
            !only_leader && service.metadata.annotations.iter().any(|all| all.contains_key(SCRAPE));
        let selecting = of_services
            .clone()
            .filter(|monitor| service.metadata.labels.iter().any(|all| finds(monitor, all)));
        selections.extend(selecting.map(|monitor| Selection {
            monitor,
            service: Some(service),
            only_leader,
        }));
    }
    let mut of_leader = server.pod_labels().clone();
    of_leader.extend(["vault-active", "openbao-active"].map(|label| (label.to_owned(), "true".to_owned())));
    for monitor in of_pods.clone().filter(|monitor| finds(monitor, &of_leader)) {
        selections.push(Selection {
            monitor,
            service: None,
            only_leader: !finds(monitor, server.pod_labels()),
        });
    }
    if selections.iter().all(|selection| selection.only_leader) {
        if is_annotated {
            return;
        }
        let location = selections.first().map(|selection| selection.monitor.location.clone());
        deployed.operations.details.saw(Property::OnlyLeaderSelected, location);
    }
    let mut jobs: Vec<_> = selections.iter().flat_map(|selection| selection.jobs(workload)).collect();
    if jobs.is_empty() {
        let astray = of_services.chain(of_pods).filter(|monitor| monitor.mentions("sys/metrics"));
        jobs.extend(
            astray.map(|monitor| Node::from_json(&json!({ "node_sd_configs": [] }), &monitor.location)),
        );
    }
    let as_file = |job: &Node| Source::implied(&job.location, format!("scrape_configs: [{}]\n", typed(job)));
    deployed.installed.extend(jobs.iter().map(as_file));
}

impl Selection<'_> {
    fn jobs(&self, workload: &Node) -> Vec<Node> {
        let endpoints =
            ["spec.endpoints", "spec.podMetricsEndpoints"].into_iter().flat_map(|key| self.monitor.list(key));
        let job = |(index, endpoint): (usize, &Node)| {
            // A sidecar may have an endpoint too.
            let port =
                self.port(endpoint, workload).filter(|port| *port == 8200 || endpoint.mentions("/v1/"))?;
            let service = self.service.and_then(|service| service.metadata.name.as_deref());
            let outline = json!({
                "job_name": format!("{}/{}/{index}", name(self.monitor), service.unwrap_or("pods")),
                "scheme": endpoint.text("scheme").unwrap_or("http").to_lowercase(),
                "relabel_configs": relabelling(endpoint.list("relabelings")),
                "metric_relabel_configs": relabelling(endpoint.list("metricRelabelings")),
                "node_sd_configs": [{
                    "port": port, "only_leader": self.only_leader, "labels": { "job": self.label(workload) },
                }],
            });
            let mut job = Node::from_json(&outline, &endpoint.location);
            let given = |key: &str| endpoint.at(key).filter(|node| !is_empty(node));
            for (node, option) in OPTIONS.iter().filter_map(|(key, option)| Some((given(key)?, option))) {
                job.set(option, node.clone());
            }
            for (_, option, file) in
                FILES.iter().filter(|(keys, ..)| keys.split(' ').any(|key| given(key).is_some()))
            {
                job.set(option, Node::from_text(*file, &endpoint.location));
            }
            Some(job)
        };
        endpoints.enumerate().filter_map(job).collect()
    }

    /// The label `job` of the targets.
    fn label(&self, workload: &Node) -> Option<String> {
        let key = self.monitor.text("spec.jobLabel").unwrap_or_default();
        if let Some(Service { metadata, .. }) = self.service {
            return metadata.labels.as_ref().and_then(|all| all.get(key)).or(metadata.name.as_ref()).cloned();
        }
        let label =
            workload.at("spec.template.metadata.labels").and_then(|all| all.get(key)).map(Node::plain_text);
        label.or(Some(format!("{}/{}", namespace(self.monitor).unwrap_or("default"), name(self.monitor))))
    }

    fn port(&self, endpoint: &Node, workload: &Node) -> Option<u16> {
        let mut wanted =
            ["port", "targetPort", "portNumber"].iter().find_map(|key| endpoint.text(key))?.to_owned();
        if let Some(service) = self.service
            && endpoint.text("port").is_some()
        {
            let ports = service.spec.as_ref()?.ports.as_ref()?;
            let port = ports.iter().find(|port| port.name.as_ref() == Some(&wanted))?;
            let target = port.target_port.as_ref().map_or(json!(port.port), |target| json!(target));
            wanted = target.as_str().map_or_else(|| target.to_string(), String::from);
        }
        let mut ports = workload
            .list("spec.template.spec.containers")
            .iter()
            .flat_map(|container| container.list("ports"));
        wanted
            .parse()
            .ok()
            .or_else(|| ports.find(|port| port.text("name") == Some(&wanted))?.number("containerPort"))
    }
}

fn relabelling(steps: &[Node]) -> Value {
    let option = |(key, node): &(String, Node)| (key.replace("Label", "_label"), node.to_json());
    steps.iter().map(|step| Value::from_iter(step.entries().iter().map(option))).collect()
}
