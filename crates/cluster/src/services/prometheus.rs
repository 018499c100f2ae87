//! Prometheus scrapes the nodes of a cluster and reports which alerts fire. It is found on PATH, where Debian's
//! package installs it.

use crate::machine::ports::{self, ReservedPort};
use crate::machine::{ChildProcess, describe};
use crate::server::find_in_path;
use rustix::process::Signal;
use rustls::RootCertStore;
use serde_json::{Value, json};
use std::ffi::OsStr;
use std::fmt::Display;
use std::fs::{self, DirBuilder, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;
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
const READY_WITHIN: Duration = Duration::from_secs(30);
const ASK_EVERY: Duration = Duration::from_millis(50);
const ANSWER_WITHIN: Duration = Duration::from_secs(5);

#[derive(Debug, thiserror::Error)]
pub enum PrometheusError {
    #[error("there is no prometheus on this machine; install it (Debian: apt install prometheus)")]
    Missing,
    #[error("Prometheus: cannot {0}")]
    Failed(String),
}

fn failed(doing: &str) -> impl Fn(&dyn Display) -> PrometheusError {
    move |why| PrometheusError::Failed(format!("{doing}: {why}"))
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

/// Dropping this ends Prometheus and removes its data.
pub struct Prometheus {
    process: ChildProcess,
    port: ReservedPort,
    folder: PathBuf,
    http: reqwest::Client,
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

    #[doc(hidden)]
    pub async fn start_with(
        program: &Path,
        private: &Path,
        watched: &Watched<'_>,
        extras: &RuleExtras,
    ) -> Result<Self, PrometheusError> {
        tracing::info!("starting Prometheus");
        let folder = private.join("prometheus");
        let make = failed("make its folder");
        DirBuilder::new().mode(0o700).create(&folder).map_err(|error| make(&error))?;
        let reserve = failed("reserve a port");
        let port = ports::reserve(1).map_err(|error| reserve(&error))?.remove(0);
        let configuration = write_files(&folder, watched, extras).map_err(|error| make(&error))?;
        let mut command = Command::new(program);
        command
            .arg(format!("--config.file={}", configuration.display()))
            .arg(format!("--storage.tsdb.path={}", folder.join("data").display()))
            .arg(format!("--web.listen-address=127.0.0.1:{}", port.port()))
            .env_clear()
            .current_dir(&folder);
        let log = OpenOptions::new().create(true).append(true).mode(0o600).open(folder.join("log"));
        let log = log.map_err(|error| make(&error))?;
        command.stdout(log.try_clone().map_err(|error| make(&error))?).stderr(log);
        let start = failed("start it");
        let process = ChildProcess::spawn(command, Signal::KILL).map_err(|error| start(&error))?;
        let client = external_http::client(RootCertStore::empty()).map_err(|error| start(&error))?;
        let http = client.no_proxy().timeout(ANSWER_WITHIN).build().map_err(|error| start(&error))?;
        let mut prometheus = Self { process, port, folder, http };
        prometheus.ready(watched.nodes.len()).await?;
        Ok(prometheus)
    }

    async fn ready(&mut self, nodes: usize) -> Result<(), PrometheusError> {
        let began = Instant::now();
        loop {
            let why = match self.unscraped(nodes).await {
                Ok(None) => return Ok(()),
                Ok(Some(why)) => why,
                Err(error) => error.to_string(),
            };
            if let Some(status) = self.process.ended() {
                let reason = first_error(&self.folder.join("log"));
                return Err(failed("start it")(&format!("{}: {reason}", describe(status))));
            }
            if began.elapsed() >= READY_WITHIN {
                return Err(failed("scrape every node")(&why));
            }
            tokio::time::sleep(ASK_EVERY).await;
        }
    }

    /// The reason why not every node has been scraped yet; `None` if all have.
    async fn unscraped(&self, nodes: usize) -> Result<Option<String>, PrometheusError> {
        let data = self.ask("targets?state=active").await?;
        let targets = data["activeTargets"].as_array().cloned().unwrap_or_default();
        let down = targets.iter().find(|target| target["health"] != "up").map(|target| {
            let [node, why] = [&target["labels"]["instance"], &target["lastError"]]
                .map(|word| word.as_str().unwrap_or_default().to_owned());
            format!("{node}: {why}")
        });
        Ok(down
            .or((targets.len() != nodes)
                .then(|| format!("only {} of {nodes} nodes are known", targets.len()))))
    }

    /// # Errors
    /// Prometheus does not respond.
    pub async fn rules(&self) -> Result<RulesSeen, PrometheusError> {
        let data = self.ask("rules?type=alert").await?;
        let mut seen = RulesSeen { active: Vec::new(), broken: Vec::new() };
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        for rule in data["groups"]
            .as_array()
            .into_iter()
            .flatten()
            .flat_map(|group| group["rules"].as_array().into_iter().flatten())
        {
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
        let data = self.ask("label/__name__/values").await?;
        let names = data.as_array().into_iter().flatten();
        Ok(names.filter_map(|name| name.as_str().map(str::to_owned)).collect())
    }

    /// Whether any series has matched this selector so far.
    #[doc(hidden)]
    pub async fn has_series(&self, selector: &str) -> Result<bool, PrometheusError> {
        let encoded: String = selector.bytes().map(|byte| format!("%{byte:02x}")).collect();
        let data = self.ask(&format!("series?match[]={encoded}")).await?;
        Ok(data.as_array().is_some_and(|series| !series.is_empty()))
    }

    /// Scrapes these nodes too. The list replaces that of an earlier call.
    #[doc(hidden)]
    pub fn also_scrape(&self, nodes: &[(String, String)], labels: &Labels) -> Result<(), PrometheusError> {
        let text = targets(nodes, labels).to_string();
        put_whole(&self.folder.join(JOINED), text.as_bytes(), 0o600)
            .map_err(|error| failed("add a node")(&error))
    }

    async fn ask(&self, what: &str) -> Result<Value, PrometheusError> {
        let doing = format!("ask it for {}", what.split('?').next().unwrap_or(what));
        let wrong = failed(&doing);
        let url = format!("http://127.0.0.1:{}/api/v1/{what}", self.port.port());
        let response = self.http.get(url).send().await.map_err(|error| wrong(&error))?;
        let body = response.text().await.map_err(|error| wrong(&error))?;
        let body: Value = serde_json::from_str(&body).map_err(|_| wrong(&"its response is not JSON"))?;
        match body["status"].as_str() {
            Some("success") => Ok(body["data"].clone()),
            _ => Err(wrong(&body["error"])),
        }
    }
}

/// Writes the configuration, the rules and the token. The files are JSON, which is also valid YAML.
fn write_files(folder: &Path, watched: &Watched<'_>, extras: &RuleExtras) -> io::Result<PathBuf> {
    let write = |name: &str, text: String| {
        let path = folder.join(name);
        let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&path)?;
        file.write_all(text.as_bytes()).map(|()| path)
    };
    let alerts = watched.rules.iter().map(|rule| {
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
    let rules =
        write("rules.yml", json!({ "groups": [{ "name": "documented", "rules": rules }] }).to_string())?;
    let mut scrape = json!({
        "job_name": JOB,
        "metrics_path": "/v1/sys/metrics",
        "params": { "format": ["prometheus"] },
        // Prometheus' default. Vault's standbys redirect a scrape with a token, so they show the leader's metrics.
        "follow_redirects": true,
        "static_configs": targets(&watched.nodes, &extras.target_labels),
        "file_sd_configs": [{ "files": [write(JOINED, "[]".to_owned())?], "refresh_interval": "1s" }],
    });
    if let Some(token) = watched.token {
        let file = write("token", token.to_owned())?;
        scrape["authorization"] = json!({ "credentials_file": file });
    }
    if let Some(ca) = watched.ca_file {
        scrape["scheme"] = json!("https");
        scrape["tls_config"] = json!({ "ca_file": ca });
        if let Some((certificate, key)) = watched.client {
            scrape["tls_config"]["cert_file"] = json!(certificate);
            scrape["tls_config"]["key_file"] = json!(key);
        }
    }
    let every = SCRAPE_EVERY.to_string();
    let global = json!({ "scrape_interval": every, "scrape_timeout": every, "evaluation_interval": every });
    let whole = json!({ "global": global, "rule_files": [rules], "scrape_configs": [scrape] });
    write("prometheus.yml", whole.to_string())
}

fn targets(nodes: &[(String, String)], labels: &Labels) -> Value {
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
