//! Prometheus scrapes the nodes of a cluster and reports which alerts fire. It is found on PATH, where
//! Debian's package installs it.

use crate::hosts::{Host, Relay, WORKING_FOLDER};
use crate::machine::ports::{self, ReservedPort};
use crate::machine::{ChildProcess, describe};
use crate::server::find_in_path;
use rustix::process::Signal;
use rustls::RootCertStore;
use serde_json::{Value, json};
use std::ffi::OsStr;
use std::fmt::Display;
use std::fs::{self, DirBuilder, OpenOptions};
use std::io;
use std::net::{SocketAddr, TcpListener};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};
use vaultquake_client::external_http;
use vaultquake_model::record::put_whole;
use vaultquake_model::{Labels, LoadedRule, RuleExtras, Span};

const PROGRAM: &str = "prometheus";
/// The name of the scrape job in the documented rules.
const JOB: &str = "vault";
/// The file with the nodes that have joined since the start. Prometheus watches it.
const JOINED: &str = "joined.json";
/// The time between two scrapes of a node, and between two evaluations of the rules.
pub const SCRAPE_EVERY: Span = Span::from_secs(1);
/// The label of a target that has the id of its node. Series do not get it.
pub const NODE_LABEL: &str = "__meta_vaultquake_node";
const RULES: &str = "rules.yml";
const TOKEN: &str = "token";
/// A target that fails for this long after the first scrape stays down.
const FAILS_FOR: Duration = Duration::from_secs(4);
/// Prometheus takes up its targets within this time.
const DISCOVERS_WITHIN: Duration = Duration::from_secs(15);
const READY_WITHIN: Duration = Duration::from_secs(30);
const POLL_EVERY: Duration = Duration::from_millis(200);
const RESPONSE_WITHIN: Duration = Duration::from_secs(5);

#[derive(Debug, thiserror::Error)]
pub enum PrometheusError {
    #[error("there is no prometheus on this machine; install it (Debian: apt install prometheus)")]
    Missing,
    #[error("Prometheus: cannot {0}")]
    Failed(String),
}

fn failed<E: Display>(doing: &str) -> impl Fn(E) -> PrometheusError {
    move |reason| PrometheusError::Failed(format!("{doing}: {reason}"))
}

/// Finds the program on this machine. Downloads nothing.
///
/// # Errors
/// The program is not installed.
pub fn find_prometheus(search_path: &OsStr) -> Result<PathBuf, PrometheusError> {
    find_in_path(PROGRAM, search_path).ok_or(PrometheusError::Missing)
}

/// The nodes to scrape, and the alerting rules to evaluate.
pub struct Watched<'a> {
    /// The name and API address of each node.
    pub nodes: Vec<(String, String)>,
    pub ca_file: Option<&'a Path>,
    pub client: Option<(&'a Path, &'a Path)>,
    /// Sent with each scrape. `None` if the nodes serve their metrics without a token.
    pub token: Option<&'a str>,
    pub rules: &'a [LoadedRule],
}

/// One alert that is pending or firing.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ActiveAlert {
    pub alert: String,
    pub form: String,
    pub instance: String,
    pub firing: bool,
}

/// The state of all rules at one moment.
pub struct RulesSeen {
    pub active: Vec<ActiveAlert>,
    /// The rules that could not be evaluated, each with the reason.
    pub broken: Vec<String>,
}

/// What Prometheus scrapes, and from where.
#[derive(Default)]
pub struct Scraping {
    /// It must have the configuration. Without one, Prometheus runs on this machine.
    pub host: Option<Arc<Host>>,
    pub jobs: Vec<Value>,
    /// For each discovery that finds only the leader, the target group of every node.
    pub of_leader: Vec<Vec<Value>>,
    /// The relays that the targets need.
    pub relays: Vec<Relay>,
    pub token: Option<String>,
}

impl Scraping {
    /// In Prometheus' working folder.
    pub const CONFIGURATION: &str = "prometheus.yml";

    /// One job for all nodes.
    pub fn of_nodes(watched: &Watched, labels: &Labels, only_leader: bool) -> Self {
        let mut scraping = Self { token: watched.token.map(String::from), ..Self::default() };
        let mut job = json!({
            "job_name": JOB,
            "metrics_path": "/v1/sys/metrics",
            "params": { "format": ["prometheus"] },
            // Prometheus' default. Vault's standbys redirect a scrape with a token, so they show the leader's
            // metrics.
            "follow_redirects": true,
            "file_sd_configs": [watched_file(JOINED)],
        });
        if only_leader {
            job["file_sd_configs"][0] = scraping.follow_leader(groups(&watched.nodes, labels));
        } else {
            job["static_configs"] = groups(&watched.nodes, labels).into();
        }
        if watched.token.is_some() {
            job["authorization"] = json!({ "credentials_file": TOKEN });
        }
        if let Some(ca) = watched.ca_file {
            job["scheme"] = json!("https");
            job["tls_config"] = json!({ "ca_file": ca });
            if let Some((certificate, key)) = watched.client {
                job["tls_config"]["cert_file"] = json!(certificate);
                job["tls_config"]["key_file"] = json!(key);
            }
        }
        Self { jobs: vec![job], ..scraping }
    }

    /// Returns an entry of `file_sd_configs` that finds the leader's group.
    pub fn follow_leader(&mut self, groups: Vec<Value>) -> Value {
        self.of_leader.push(groups);
        watched_file(&leader_file(self.of_leader.len() - 1))
    }

    /// It is JSON, which is also valid YAML.
    pub fn configuration(&self) -> String {
        let every = SCRAPE_EVERY.to_string();
        let global =
            json!({ "scrape_interval": every, "scrape_timeout": every, "evaluation_interval": every });
        json!({ "global": global, "rule_files": [RULES], "scrape_configs": self.jobs }).to_string()
    }
}

fn watched_file(name: &str) -> Value {
    json!({ "files": [name], "refresh_interval": "1s" })
}

fn leader_file(index: usize) -> String {
    format!("leader-{index}.json")
}

/// A target, and how its last scrape ended.
#[derive(Default)]
pub struct Target {
    pub job: String,
    pub instance: String,
    pub node: Option<String>,
    /// Without the query.
    pub url: String,
    pub is_up: bool,
    pub error: String,
}

/// Dropping this ends Prometheus and removes its data.
pub struct Prometheus {
    process: ChildProcess,
    port: ReservedPort,
    folder: PathBuf,
    http: reqwest::Client,
    scraping: Scraping,
}

impl Prometheus {
    /// Starts Prometheus with a folder below `private`, and waits until it has scraped every node.
    ///
    /// # Errors
    /// Prometheus does not start, rejects a rule, or cannot scrape one of the nodes.
    pub async fn start(
        program: &Path,
        private: &Path,
        watched: &Watched<'_>,
    ) -> Result<Self, PrometheusError> {
        Self::start_with(program, private, watched, &RuleExtras::default()).await
    }

    pub async fn start_with(
        program: &Path,
        private: &Path,
        watched: &Watched<'_>,
        extras: &RuleExtras,
    ) -> Result<Self, PrometheusError> {
        let scraping = Scraping::of_nodes(watched, &extras.target_labels, false);
        let mut prometheus = Self::spawn(program, private, scraping, watched.rules, extras)?;
        let targets = prometheus.first_scrapes(true).await?;
        let nodes = watched.nodes.len();
        let reason = match targets.iter().find(|target| !target.is_up) {
            Some(Target { instance, error, .. }) => format!("{instance}: {error}"),
            None if targets.len() == nodes => return Ok(prometheus),
            None => format!("only {} of {nodes} nodes are known", targets.len()),
        };
        Err(failed("scrape every node")(reason))
    }

    /// Does not wait for anything.
    pub fn spawn(
        program: &Path,
        private: &Path,
        mut scraping: Scraping,
        rules: &[LoadedRule],
        extras: &RuleExtras,
    ) -> Result<Self, PrometheusError> {
        tracing::info!("starting Prometheus");
        let port = ports::reserve(1).map_err(failed("reserve a port"))?.remove(0);
        let address = port.addr();
        let (mut command, folder) =
            prepare(program, private, address, &mut scraping).map_err(failed("make its folder"))?;
        put_whole(&folder.join(RULES), rule_file(rules, extras).as_bytes(), 0o600)
            .map_err(failed("make its folder"))?;
        command
            .arg(format!("--config.file={}", Scraping::CONFIGURATION))
            .arg(format!("--web.listen-address={address}"))
            .arg("--storage.tsdb.path=data")
            .args((!scraping.of_leader.is_empty()).then_some("--scrape.discovery-reload-interval=1s"))
            // Idle threads would take processor time from the servers.
            .env("GOMAXPROCS", "1");
        let process = ChildProcess::spawn(command, Signal::KILL).map_err(failed("start it"))?;
        let client = external_http::client(RootCertStore::empty()).map_err(failed("start it"))?;
        let http = client.no_proxy().timeout(RESPONSE_WITHIN).build().map_err(failed("start it"))?;
        Ok(Self { process, port, folder, http, scraping })
    }

    /// Waits until every target has been up, or until the others are seen to stay down.
    pub async fn first_scrapes(&mut self, is_patient: bool) -> Result<Vec<Target>, PrometheusError> {
        let began = Instant::now();
        let mut were_up = std::collections::BTreeSet::new();
        let mut responded = None;
        let mut discovered = None;
        loop {
            let response = self.targets().await;
            if let Some(status) = self.process.ended() {
                let reason = first_error(&self.folder.join("log"));
                return Err(failed("start it")(format!("{}: {reason}", describe(status))));
            }
            let is_late = began.elapsed() >= READY_WITHIN;
            if response.is_ok() || is_late {
                let mut targets = response?;
                for target in &mut targets {
                    let key = (target.job.clone(), target.url.clone());
                    if target.is_up {
                        were_up.insert(key.clone());
                    }
                    target.is_up = were_up.contains(&key);
                }
                let since = if targets.is_empty() { &mut responded } else { &mut discovered };
                let waited = since.get_or_insert_with(Instant::now).elapsed();
                // A timeout may be due to this machine.
                let is_settled = |target: &Target| {
                    let is_refused = !target.error.is_empty() && !target.error.contains("deadline");
                    target.is_up || is_refused && !is_patient && waited >= FAILS_FOR
                };
                if is_late
                    || !is_patient && waited >= DISCOVERS_WITHIN
                    || !targets.is_empty() && targets.iter().all(is_settled)
                {
                    return Ok(targets);
                }
            }
            tokio::time::sleep(POLL_EVERY).await;
        }
    }

    /// Prometheus' own words, if it has ended because of its configuration.
    pub fn refusal(&self) -> Option<String> {
        let log = fs::read_to_string(self.folder.join("log")).ok()?;
        let (_, words) =
            log.lines().find(|line| line.contains("Error loading config"))?.split_once("err=")?;
        let message = serde_json::from_str(words).unwrap_or_else(|_| words.to_owned());
        // The configuration that ran has only one line.
        Some(message.replace("\n  line 1:", ""))
    }

    pub async fn targets(&self) -> Result<Vec<Target>, PrometheusError> {
        let data = self.request("targets?state=active").await?;
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let target = |target: &Value| {
            let whole = text(&target["scrapeUrl"]);
            let url = whole.split('?').next().unwrap_or_default();
            Target {
                job: text(&target["labels"]["job"]),
                instance: text(&target["labels"]["instance"]),
                node: target["discoveredLabels"][NODE_LABEL].as_str().map(String::from),
                url: url.to_owned(),
                is_up: target["health"] == "up",
                error: text(&target["lastError"]).replace(&whole, url),
            }
        };
        Ok(data["activeTargets"].as_array().into_iter().flatten().map(target).collect())
    }

    /// Makes this node the target of the discoveries that find only the leader.
    pub fn follow(&self, leader: Option<usize>) -> Result<(), PrometheusError> {
        self.scraping.of_leader.iter().enumerate().try_for_each(|(index, groups)| {
            let text = json!(leader.and_then(|leader| groups.get(leader)).as_slice()).to_string();
            put_whole(&self.folder.join(leader_file(index)), text.as_bytes(), 0o600)
                .map_err(failed("follow the leader"))
        })
    }

    /// Whether the expression has a result now.
    pub async fn holds(&self, expr: &str) -> Result<bool, PrometheusError> {
        let data = self.request(&format!("query?query={}", encoded(expr))).await?;
        Ok(data["result"].as_array().is_some_and(|series| !series.is_empty()))
    }

    /// # Errors
    /// Prometheus does not respond.
    pub async fn rules(&self) -> Result<RulesSeen, PrometheusError> {
        let data = self.request("rules?type=alert").await?;
        let mut seen = RulesSeen { active: Vec::new(), broken: Vec::new() };
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let groups = data["groups"].as_array().into_iter().flatten();
        for rule in groups.flat_map(|group| group["rules"].as_array().into_iter().flatten()) {
            let name = text(&rule["name"]);
            if rule["health"] == "err" {
                seen.broken.push(format!("{name}: {}", text(&rule["lastError"])));
            }
            for alert in rule["alerts"].as_array().into_iter().flatten() {
                seen.active.push(ActiveAlert {
                    alert: name.clone(),
                    form: text(&rule["labels"]["form"]),
                    instance: text(&alert["labels"]["instance"]),
                    firing: alert["state"] == "firing",
                });
            }
        }
        Ok(seen)
    }

    /// The names of all metrics that Prometheus has seen so far.
    ///
    /// # Errors
    /// Prometheus does not respond.
    pub async fn metrics(&self) -> Result<Vec<String>, PrometheusError> {
        let data = self.request("label/__name__/values").await?;
        let names = data.as_array().into_iter().flatten();
        Ok(names.filter_map(|name| name.as_str().map(str::to_owned)).collect())
    }

    /// Whether any series has matched this selector so far.
    pub async fn has_series(&self, selector: &str) -> Result<bool, PrometheusError> {
        let data = self.request(&format!("series?match[]={}", encoded(selector))).await?;
        Ok(data.as_array().is_some_and(|series| !series.is_empty()))
    }

    /// Scrapes these nodes too. The list replaces that of an earlier call.
    pub fn also_scrape(&self, nodes: &[(String, String)], labels: &Labels) -> Result<(), PrometheusError> {
        let text = json!(groups(nodes, labels)).to_string();
        put_whole(&self.folder.join(JOINED), text.as_bytes(), 0o600).map_err(failed("add a node"))
    }

    async fn request(&self, what: &str) -> Result<Value, PrometheusError> {
        let doing = format!("ask it for {}", what.split('?').next().unwrap_or(what));
        let url = format!("http://127.0.0.1:{}/api/v1/{what}", self.port.port());
        let response = self.http.get(url).send().await.map_err(failed(&doing))?;
        let body = response.text().await.map_err(failed(&doing))?;
        let body: Value =
            serde_json::from_str(&body).map_err(|_| failed(&doing)("its response is not JSON"))?;
        match body["status"].as_str() {
            Some("success") => Ok(body["data"].clone()),
            _ => Err(failed(&doing)(&body["error"])),
        }
    }
}

fn encoded(text: &str) -> String {
    text.bytes().map(|byte| format!("%{byte:02x}")).collect()
}

/// The command without its arguments, and its working folder.
fn prepare(
    program: &Path,
    private: &Path,
    address: SocketAddr,
    scraping: &mut Scraping,
) -> io::Result<(Command, PathBuf)> {
    if let Some(host) = scraping.host.clone() {
        let folder = host.files.outside(WORKING_FOLDER);
        let command = host.command(program, &folder.join("log"))?;
        scraping.relays.push(Relay::via(TcpListener::bind(address)?, host, address, false)?);
        return Ok((command, folder));
    }
    let folder = private.join("prometheus");
    DirBuilder::new().mode(0o700).create(&folder)?;
    let token = scraping.token.clone().unwrap_or_default();
    for (name, text) in
        [(Scraping::CONFIGURATION, scraping.configuration()), (JOINED, "[]".into()), (TOKEN, token)]
    {
        put_whole(&folder.join(name), text.as_bytes(), 0o600)?;
    }
    let log = OpenOptions::new().create(true).append(true).mode(0o600).open(folder.join("log"))?;
    let mut command = Command::new(program);
    command.env_clear().current_dir(&folder).stdout(log.try_clone()?).stderr(log);
    Ok((command, folder))
}

fn rule_file(rules: &[LoadedRule], extras: &RuleExtras) -> String {
    let alerts = rules.iter().map(|rule| {
        let options = extras.options.get(&rule.alert).cloned().unwrap_or_default();
        let wait = format!("{}ms", rule.wait_ms.round());
        let mut alert =
            json!({ "alert": rule.alert, "expr": rule.expr, "for": wait, "labels": options.labels });
        alert["labels"]["form"] = rule.form.name().into();
        // Prometheus knows this key from 2.42 on.
        if let Some(span) = options.keep_firing_for {
            alert["keep_firing_for"] = json!(span.to_string());
        }
        alert
    });
    // The rules of a group are evaluated in order.
    let rules: Vec<_> = extras.recordings.iter().map(|rule| json!(rule)).chain(alerts).collect();
    json!({ "groups": [{ "name": "documented", "rules": rules }] }).to_string()
}

fn groups(nodes: &[(String, String)], labels: &Labels) -> Vec<Value> {
    let target = |(name, url): &(String, String)| {
        let address = url.split_once("://").map_or(url.as_str(), |(_, address)| address);
        let mut target = json!({ "targets": [address], "labels": labels });
        target["labels"]["instance"] = json!(name);
        target
    };
    nodes.iter().map(target).collect()
}

/// The first line of the log with an error. The lines after it usually report its consequences.
fn first_error(log: &Path) -> String {
    let text = fs::read_to_string(log).unwrap_or_default();
    let line = text.lines().find(|line| line.contains("err=")).or(text.lines().last());
    line.unwrap_or("its log is empty").chars().take(400).collect()
}

impl Drop for Prometheus {
    fn drop(&mut self) {
        // The process must end before its folder is removed.
        self.process.destroy();
        let _ = fs::remove_dir_all(&self.folder);
    }
}
