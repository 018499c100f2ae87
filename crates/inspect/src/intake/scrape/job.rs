//! One job as a drill gets it: without secrets, and with the nodes in place of its discovery.

use super::rule_files::has_name;
use crate::intake::address::Address;
use crate::intake::rules::difference_at;
use crate::intake::yaml_tree::{self, Node};
use crate::intake::{Rules, SourceLocation, Tree};
use serde_json::{Value, json};
use vaultquake_input::client_path::is_in;
use vaultquake_input::configcheck::STAND_IN_SECRET;
use vaultquake_model::FileDifference;

/// The discovery that a run understands.
pub const NODES: &str = "node_sd_configs";
/// The options whose values are no secret. Any other keeps only its name, so a misspelt one is still refused.
const PUBLIC: &str = "job_name scheme metrics_path format scrape_interval scrape_timeout honor_labels \
                      honor_timestamps follow_redirects enable_http2 static_configs relabel_configs \
                      metric_relabel_configs type server_name insecure_skip_verify min_version max_version";
/// These do not decide whether a scrape succeeds, and older versions of Prometheus refuse them.
const RECENT: &str = "scrape_protocols fallback_scrape_protocol enable_compression keep_dropped_targets \
                      track_timestamps_staleness scrape_classic_histograms always_scrape_classic_histograms \
                      scrape_native_histograms convert_classic_histograms_to_nhcb scrape_failure_log_file \
                      native_histogram_bucket_limit native_histogram_min_bucket_factor extra_scrape_metrics \
                      metric_name_validation_scheme metric_name_escaping_scheme no_proxy \
                      proxy_from_environment";

pub fn targets(job: &Node) -> impl Iterator<Item = Address> {
    let listed = job.list("static_configs").iter().flat_map(|group| group.list("targets"));
    listed.map(|target| Address::of(&target.plain_text()))
}

pub fn discovers(job: &Node) -> bool {
    job.entries().iter().any(|(key, _)| key.ends_with("_sd_configs"))
}

/// Lists the targets of `file_sd_configs`, if one of the user's files has them.
pub fn with_target_files(job: &Node, tree: &Tree) -> Node {
    let groups_of = |pattern: &Node| {
        let mut named = tree.sources().filter(|source| has_name(&pattern.plain_text(), &source.file));
        let only = named.next()?;
        if named.next().is_some() || pattern.mentions("*") {
            return None;
        }
        let groups = yaml_tree::documents(only).ok()?.pop()?;
        groups.items().first()?.get("targets").map(|_| groups.items().to_vec())
    };
    let patterns = job.list("file_sd_configs").iter().flat_map(|discovery| discovery.list("files"));
    let groups = patterns.map(groups_of).collect::<Option<Vec<_>>>().unwrap_or_default().concat();
    let mut listed = job.clone();
    if !groups.is_empty() {
        listed.make_map().retain(|(key, _)| key != "file_sd_configs");
        listed.entry("static_configs", &job.location).make_list().extend(groups);
    }
    listed
}

/// `None` if it cannot run.
pub fn for_drills(job: &Node, file: &Node, rules: &mut Rules) -> Option<Value> {
    if let Some(reason) = obstacle(job) {
        let done = format!("Every node was scraped in place of this job, because {reason}.");
        rules.differences.push(about(job, FileDifference::decisive(done, "what the job scrapes")));
        return None;
    }
    let mut written = json!({});
    for (key, node) in job.entries() {
        let (done, untested) = match key.as_str() {
            _ if key.ends_with("_sd_configs") => {
                written[NODES] = json!([nodes(job, key, node, rules)]);
                let done =
                    "The nodes took the place of the discovery, with the labels that your rules select.";
                (done, "whether it finds them, and its labels")
            }
            "relabel_configs" if discovers(job) && node.mentions("__meta_") => {
                written[key] =
                    node.items().iter().filter(|step| !step.mentions("__meta_")).map(typed).collect();
                ("Relabelling that reads labels of the discovery was left out.", "what it keeps and adds")
            }
            "http_headers" => {
                written["bearer_token"] = STAND_IN_SECRET.into();
                ("The token was sent as a bearer token.", "the header")
            }
            _ if is_in(RECENT, key) => {
                ("This option was left out, because older versions of Prometheus refuse it.", "its effect")
            }
            _ => {
                written[key] = without_secrets(key, node);
                if written[key] == typed(node) {
                    continue;
                }
                ("Secrets were replaced.", "whether they are valid")
            }
        };
        rules.differences.push(about(node, FileDifference::minor(done, untested)));
    }
    for (key, node) in file.entries_at("global") {
        // Prometheus shortens a global timeout to a job's own interval.
        let is_time = matches!(&**key, "scrape_interval" | "scrape_timeout");
        if job.get(key).is_none()
            && (key.ends_with("_limit") || is_time && job.get("scrape_interval").is_none())
        {
            written[key] = typed(node);
        }
    }
    Some(written)
}

fn obstacle(job: &Node) -> Option<&'static str> {
    let mut headers = job.entries_at("http_headers").iter();
    let shapes_request = |step: &Node| {
        step.mentions("__meta_")
            && matches!(step.text("target_label"), Some("__metrics_path__" | "__scheme__"))
    };
    let is_open = |node: &Node| ["{{", "${", "<", "@"].iter().any(|mark| node.mentions(mark));
    if ["proxy_url", "oauth2"].iter().any(|key| job.get(key).is_some()) {
        Some("it needs a service outside the sandbox")
    } else if headers.any(|(name, _)| !name.eq_ignore_ascii_case("x-vault-token")) {
        Some("it sends headers of its own")
    } else if job.mentions("__param_") {
        Some("it sets parameters through labels, which may be secret")
    } else if job.list("relabel_configs").iter().any(shapes_request) {
        Some("its discovery decides the request")
    } else if job.get(NODES).is_some_and(|found| found.items().is_empty()) {
        Some("no file shows the service or the port that it selects")
    } else {
        let targets = job.list("static_configs").iter().filter_map(|group| group.get("targets"));
        let mut parts = targets.chain(["scheme", "metrics_path"].into_iter().filter_map(|key| job.get(key)));
        if parts.any(is_open) { Some("its address has a placeholder") } else { None }
    }
}

/// What a discovery is taken to find.
fn nodes(job: &Node, key: &str, discovery: &Node, rules: &Rules) -> Value {
    let steps = job.list("relabel_configs").iter().filter(|step| step.mentions("__meta_"));
    let setting = |label| steps.clone().rfind(|step| step.text("target_label") == Some(label));
    let first = discovery.items().first().unwrap_or(discovery);
    let port = setting("__address__").and_then(|step| Address::of(step.text("replacement")?).port);
    let mut labels = rules.labels.clone();
    let wanted = labels.remove("job");
    let given = first.text("labels.job");
    // The names of the release and of the namespace may be in no file.
    let ending = given.map(|label| &label[label.find(['-', '/']).unwrap_or(0)..]);
    let fits = |wanted: &String| ending.is_some_and(|ending| wanted.ends_with(ending));
    let wanted = wanted.filter(|wanted| setting("job").is_some() || fits(wanted));
    labels.extend(wanted.or(given.map(String::from)).map(|job| ("job".to_owned(), job)));
    let is_active =
        |node: &Node| node.plain_text().split(|c: char| !c.is_alphabetic()).any(|word| word == "active");
    let only_leader = first.is_on("only_leader")
        || ["tags", "names"].into_iter().filter_map(|key| first.get(key)).any(is_active)
        || steps
            .clone()
            .any(|step| step.text("action") == Some("keep") && is_active(step) && !step.mentions("|"));
    if [NODES, "kubernetes_sd_configs"].contains(&key) {
        labels.insert("pod".to_owned(), "{name}".to_owned());
    }
    json!({ "port": port.or(first.number("port")), "only_leader": only_leader, "labels": labels })
}

/// The label `job` of its series.
pub fn label(job: &Value) -> String {
    let mut steps = job["relabel_configs"].as_array().into_iter().flatten();
    let fixed = steps.rfind(|step| step["target_label"] == "job" && step["source_labels"].is_null());
    let of_targets = [NODES, "static_configs"].map(|key| &job[key][0]["labels"]["job"]);
    let mut all =
        fixed.map(|step| &step["replacement"]).into_iter().chain(of_targets).chain([&job["job_name"]]);
    all.find_map(Value::as_str).unwrap_or_default().to_owned()
}

fn without_secrets(key: &str, node: &Node) -> Value {
    let is_path = key.ends_with("_file") && node.as_text().is_some();
    if is_path || key.ends_with("_limit") || is_in(PUBLIC, key) {
        return typed(node);
    }
    match &node.value {
        yaml_tree::Value::Null => Value::Null,
        // A path in place of a token must stay one.
        yaml_tree::Value::Text(source) if source.text.starts_with('/') => {
            format!("/{STAND_IN_SECRET}").into()
        }
        yaml_tree::Value::Text(_) => STAND_IN_SECRET.into(),
        yaml_tree::Value::List(items) => items.iter().map(|item| without_secrets(key, item)).collect(),
        yaml_tree::Value::Map(entries) => {
            entries.iter().map(|(key, node)| (key.clone(), without_secrets(key, node))).collect()
        }
    }
}

/// With numbers and switches, which Prometheus does not accept as strings.
pub fn typed(node: &Node) -> Value {
    match &node.value {
        yaml_tree::Value::Text(source) if !source.is_quoted => match &*source.text.to_lowercase() {
            "true" | "yes" => true.into(),
            "false" | "no" => false.into(),
            text => serde_json::from_str::<u64>(text).map_or_else(|_| node.to_json(), Value::from),
        },
        yaml_tree::Value::List(items) => items.iter().map(typed).collect(),
        yaml_tree::Value::Map(entries) => {
            entries.iter().map(|(key, node)| (key.clone(), typed(node))).collect()
        }
        _ => node.to_json(),
    }
}

/// Gives a difference the lines of the node.
pub fn about(node: &Node, difference: FileDifference) -> FileDifference {
    fn locations(node: &Node) -> Vec<&SourceLocation> {
        [&node.location].into_iter().chain(node.children().flat_map(locations)).collect()
    }
    difference_at(locations(node), difference)
}
