//! The options of `run` and `shrink`.

use super::{
    ApplicationOptions, Backend, CopyOptions, DEFAULT_SERVER, KubeOptions, LikeOptions, Shard,
    backend_parser, path_parser,
};
use clap::builder::{ArgPredicate, PossibleValuesParser, TypedValueParser};
use clap::{Args, Command, FromArgMatches};
use serde::Serialize;
use std::path::PathBuf;
use vaultquake_model::{Span, Storage};

#[derive(Args, Clone, Serialize)]
pub struct RunOptions {
    /// Scenario files, folders, or names of built-in scenarios such as `leader-kill`; or a single suite
    #[arg(value_parser = path_parser(), required = true)]
    pub paths: Vec<PathBuf>,
    /// Seed for all random choices; by default a new one. For a suite it also selects the scenarios
    #[arg(long)]
    pub seed: Option<u64>,
    /// Backend that runs the nodes
    #[arg(long, value_enum, default_value_t = Backend::Process)]
    pub backend: Backend,
    /// Attach file that describes the cluster [default: VAULT_ADDR, VAULT_TOKEN and so on, for runs without
    /// faults]
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub cluster: Option<PathBuf>,
    #[command(flatten)]
    pub like: LikeOptions,
    /// Show what would run, on which twin and for how long; start nothing
    #[arg(long)]
    pub plan: bool,
    /// For a suite with --like: the files before a change. Their twin takes turns with yours in the suite's
    /// first group
    #[arg(value_parser = path_parser(), long, value_name = "PATH", requires = "like", conflicts_with = "shard")]
    #[serde(skip)]
    pub against: Vec<PathBuf>,
    /// Start the nodes with your own server configuration: a file or a folder, as for the server's `-config`.
    /// May be repeated
    #[arg(value_parser = path_parser(), long, value_name = "PATH")]
    pub config: Vec<PathBuf>,
    #[command(flatten)]
    pub application: ApplicationOptions,
    #[command(flatten)]
    pub kube: KubeOptions,
    // A heading holds for all later options, unless it is reset.
    #[command(flatten, next_help_heading = None)]
    pub server: ServerChoice,
    #[command(flatten)]
    pub copy: CopyOptions,
    /// For --snapshot: audit log of your cluster, or a folder of them. Its requests are sent beside the
    /// scenario's load
    #[arg(value_parser = path_parser(), long = "audit-log", value_name = "LOG")]
    pub traffic: Vec<PathBuf>,
    /// For --audit-log: 2 sends the requests of a minute in 30 s [default: 1]
    #[arg(value_parser = super::parse_speed, long, value_name = "FACTOR")]
    pub speed: Option<f64>,
    /// Storage of the nodes; a PostgreSQL or Consul is started for the run [default: the scenario's, or raft]
    #[arg(long, value_name = "KIND", value_parser = storage_parser())]
    pub storage: Option<Storage>,
    /// For upgrade scenarios: version to start from [default: the previous known version; none for Vault]
    #[arg(long, value_name = "SERVER")]
    pub from: Option<String>,
    /// For upgrade scenarios: version to upgrade to [default: --server]
    #[arg(long, value_name = "SERVER")]
    pub to: Option<String>,
    /// Date that selects the suite's scenarios and seeds [default: today]
    #[arg(long, value_name = "YYYY-MM-DD")]
    #[serde(skip)]
    pub date: Option<jiff::civil::Date>,
    /// Run the Kth of N equal shares of the scenarios, for a CI matrix; shards share all scenarios of a suite
    #[arg(long, value_name = "K/N")]
    #[serde(skip)]
    pub shard: Option<Shard>,
    /// Folder in which the run folders are created
    #[arg(value_parser = path_parser(), long, default_value = "reports", value_name = "DIR")]
    pub out: PathBuf,
    /// Run only scenarios with this tag
    #[arg(long)]
    #[serde(skip)]
    pub tag: Option<String>,
    /// Stretch a steady or random scenario to this time, such as 90m or 8h; at most 3d. For a suite, its time
    /// limit
    #[arg(long = "for", value_name = "TIME")]
    pub length: Option<Span>,
    /// Run each scenario this many times; each run increases the seed by one
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=1000))]
    pub repeat: u16,
    /// Number of parallel runs; runs that judge latency still run alone, after the others [default: 1, or
    /// what fits for a suite with `parallel`]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=64))]
    #[serde(skip)]
    pub jobs: Option<u16>,
    /// Start the first node with storage that an earlier `--reuse` run saved, so that the cluster is ready
    /// sooner
    #[arg(long)]
    pub reuse: bool,
    /// Let a Prometheus evaluate your alerting rules during the run; a file with `groups`, or a
    /// PrometheusRule
    #[arg(long, value_name = "FILE")]
    pub rules: Vec<PathBuf>,
    /// A YAML file of findings that do not count, each with a reason
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub accept: Option<PathBuf>,
    /// Fail with exit code 3 when this machine cannot run a scenario, instead of skipping it
    #[arg(long)]
    pub deny_skips: bool,
}

/// The options of a command line without any.
impl Default for RunOptions {
    fn default() -> Self {
        let command = Self::augment_args(Command::new("run")).mut_arg("paths", |paths| paths.required(false));
        Self::from_arg_matches(&command.get_matches_from(["run"])).expect("no other option is required")
    }
}

fn storage_parser() -> impl TypedValueParser<Value = Storage> {
    PossibleValuesParser::new(Storage::ALL.map(Storage::name))
        .try_map(|name| Storage::from_name(&name).ok_or("unknown storage"))
}

#[derive(Args, Clone, Serialize)]
pub struct ServerChoice {
    /// Server to test: PRODUCT@VERSION (openbao or vault), PRODUCT for the program on PATH,
    /// PRODUCT=/path/to/binary, or image:REF on the docker backend. A twin has that of its cluster
    #[arg(long, default_value = DEFAULT_SERVER, default_value_if("like", ArgPredicate::IsPresent, ""))]
    pub server: String,
    /// Without access to OpenBao's makers, accept a Python package whose hash is not built in
    #[arg(long)]
    pub allow_unpinned: bool,
}

impl ServerChoice {
    /// As with `--like` and without `--server`.
    pub fn of_the_twin() -> Self {
        Self { server: String::new(), allow_unpinned: false }
    }

    /// As far as its name shows it, before the program has been looked for.
    pub fn product(&self) -> vaultquake_model::Product {
        use vaultquake_model::Product::{OpenBao, Vault};
        let name = self.server.split(['@', '=']).next().unwrap_or_default();
        if name.contains(Vault.name()) && !name.contains(OpenBao.name()) { Vault } else { OpenBao }
    }

    /// `None` if it is left to the twin.
    pub fn typed(&self) -> Option<String> {
        Some(self.server.clone()).filter(|server| !server.is_empty())
    }
}

#[derive(Args)]
pub struct ShrinkOptions {
    /// Folder of a failed run, with its schedule.yaml
    #[arg(value_parser = path_parser())]
    pub run: PathBuf,
    /// Number of runs of each smaller schedule before it counts as passing
    #[arg(long, default_value_t = 3, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=100))]
    pub tries: u32,
    /// Start no new run after this time, such as 30m; the smallest schedule found by then is kept
    #[arg(long, value_name = "TIME")]
    pub within: Option<Span>,
    /// Backend that runs the nodes [default: that run's]
    #[arg(long, value_parser = backend_parser(&[Backend::Process, Backend::Docker, Backend::Attach]))]
    pub backend: Option<Backend>,
    /// Attach file that describes the cluster
    #[arg(value_parser = path_parser(), long, value_name = "FILE", required_if_eq("backend", "attach"))]
    pub cluster: Option<PathBuf>,
    /// Server to test, written as for `run` [default: that run's]
    #[arg(long)]
    pub server: Option<String>,
    /// Without access to OpenBao's makers, accept a Python package whose hash is not built in
    #[arg(long)]
    pub allow_unpinned: bool,
    /// Start the first node with storage that an earlier `--reuse` run saved
    #[arg(long)]
    pub reuse: bool,
}
