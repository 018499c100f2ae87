//! The command line as users type it.

mod check;
mod convert;
mod kube;
mod rehearse;
mod scenarios;
mod traffic;

pub use kube::{KubeCommand, KubeHookArgs, KubeRunArgs};
pub use rehearse::{CopyArgs, FromSnapshotArgs, RehearseArgs};
pub use scenarios::{ExportArgs, ScenariosArgs, ScenariosCommand};

use clap::builder::{PathBufValueParser, PossibleValuesParser, TypedValueParser};
use clap::{ArgAction, Args, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use std::path::PathBuf;
use vaultquake_model::input::at_home;
use vaultquake_model::{Span, Storage};

/// A path. With `--out=~/x` the program receives the `~`, because most shells expand it only at the start of a word.
pub(super) fn path_parser() -> impl TypedValueParser<Value = PathBuf> {
    PathBufValueParser::new().try_map(at_home)
}

/// Tests whether a HashiCorp Vault or OpenBao cluster survives failures, and reports what held.
#[derive(Parser)]
#[command(name = "vaultquake", version, propagate_version = true, max_term_width = 100)]
#[command(
    after_help = "Exit codes: 0 pass · 1 an objective or invariant failed · 2 inconclusive, or nothing was \
    judged · 3 the setup or Vaultquake itself failed · 64 invalid arguments or scenario · 130 interrupted"
)]
pub struct Cli {
    #[command(subcommand)]
    pub command: Command,
    /// Show each step when it begins, on standard error; -vv also shows requests, without secrets
    #[arg(short, long, global = true, action = ArgAction::Count, display_order = 900)]
    pub verbose: u8,
}

#[derive(Subcommand)]
pub enum Command {
    /// Run scenarios and judge them
    Run(Box<RunArgs>),
    /// Rehearse an upgrade or a change on a copy of your own cluster, in a sandbox without a network
    Rehearse(Box<RehearseArgs>),
    /// Say what will go wrong with a server configuration; a server at hand is tried with it in a sandbox
    Check(check::CheckArgs),
    /// Check scenarios and other files, and show their plans without running them
    Validate(ValidateArgs),
    /// List the built-in scenarios and their requirements; `copy` writes one to edit
    Scenarios(ScenariosArgs),
    /// Print the mix of requests in audit logs as a scenario to edit
    Traffic(traffic::MixArgs),
    /// Test a server against its documented behaviour, case by case
    Conform(ConformArgs),
    /// Judge a saved run again, without a cluster (writes recheck.json)
    Recheck {
        /// A run folder
        #[arg(value_parser = path_parser())]
        run: PathBuf,
    },
    /// Render the reports of a saved run again, or of one that is still going on or was killed
    Report {
        /// A run folder
        #[arg(value_parser = path_parser())]
        run: PathBuf,
    },
    /// Show how each metric changed across runs, and write an index page
    Trend {
        /// A folder of run folders
        #[arg(value_parser = path_parser(), default_value = "reports")]
        folder: PathBuf,
    },
    /// Compare two sets of runs with a statistical test; exit 1 when a metric got worse
    Compare(CompareArgs),
    /// Find the smallest schedule with which a failed random run still fails
    Shrink(ShrinkArgs),
    /// Start a bootstrapped cluster to experiment with, in the foreground
    Up(UpArgs),
    /// Stop a cluster that was started with `up --detach`
    Down {
        /// Name of the cluster; only needed if several are up
        name: Option<String>,
        /// The name, written as for `up`
        #[arg(long = "name", value_name = "NAME", conflicts_with = "name")]
        named: Option<String>,
    },
    /// Create a Compose file from a blueprint
    Compose(ComposeArgs),
    /// Remove what killed runs left behind; without `--cluster`, active runs are not touched
    Clean {
        /// A run folder, or a folder of run folders
        #[arg(value_parser = path_parser(), default_value = "reports")]
        folder: PathBuf,
        /// Remove everything that Vaultquake ever created in the cluster of this attach file instead, even what active
        /// runs still use
        #[arg(value_parser = path_parser(), long, value_name = "FILE", conflicts_with = "folder")]
        cluster: Option<PathBuf>,
        /// Remove the stores that `fill` and `--reuse` have saved in the cache instead
        #[arg(long, conflicts_with_all = ["folder", "cluster"])]
        stores: bool,
    },
    /// Write an attach file, which describes an existing cluster; changes nothing on the cluster
    Attach {
        #[command(subcommand)]
        command: AttachCommand,
    },
    /// Write a blueprint that is like your own cluster, for any scenario
    Blueprint {
        #[command(subcommand)]
        command: BlueprintCommand,
    },
    /// Check clusters in Kubernetes, and print the rights that faults need there
    Kube {
        #[command(subcommand)]
        command: KubeCommand,
    },
    /// Disturbs or heals a pod; started by the hooks of attach files
    #[command(hide = true)]
    KubeHook(KubeHookArgs),
    /// Runs scenarios in a pod
    #[command(hide = true)]
    KubeRunner,
    /// Looks at the servers from the runner pod
    #[command(hide = true)]
    KubePreflight,
    /// Starts a remote runner in another runner pod
    #[command(hide = true)]
    KubeRelay { pod: String },
    /// Sends a share of the reads for the run that has started it
    #[command(hide = true)]
    RemoteRunner {
        /// Attach file with the addresses as this machine reaches them; its token is not read
        #[arg(long, value_name = "FILE")]
        cluster: PathBuf,
    },
    /// Writes a folder as an archive to standard output
    #[command(hide = true)]
    KubePack { folder: PathBuf },
    /// Heals the cluster if the harness dies; started by the attach backend
    #[command(hide = true)]
    Watchdog { run: PathBuf },
    /// Holds the copy of a cluster apart from everything else, as its standard input says; started by `rehearse`
    #[command(hide = true)]
    Sandbox {
        /// Run as the process inside
        #[arg(long)]
        inside: bool,
    },
    /// Starts a server with the configuration on its standard input; started by `check`
    #[command(hide = true)]
    CheckSandbox {
        /// Run as the process inside
        #[arg(long)]
        inside: bool,
    },
    /// Disturbs the network namespace that it runs in, as its standard input says; started by backends that need it
    #[command(hide = true)]
    LinkAgent,
    /// Manage server binaries and images
    Server {
        #[command(subcommand)]
        command: ServerCommand,
    },
    /// Show what this machine can run, and how to install what is missing
    Doctor,
    /// Print the JSON Schema of all file types
    Schema,
    /// Print a script that completes commands and options in a shell
    Completions {
        #[arg(value_parser = PossibleValuesParser::new(["bash", "zsh", "fish"]).try_map(|name| name.parse::<Shell>()))]
        shell: Shell,
    },
    /// Write the manual pages into a folder, such as ~/.local/share/man/man1
    Manual {
        #[arg(value_parser = path_parser())]
        folder: PathBuf,
    },
}

#[derive(Args, Clone)]
pub struct RunArgs {
    /// Scenario files, folders, or names of built-in scenarios such as `leader-kill`; or a single suite
    #[arg(value_parser = path_parser(), required = true)]
    pub paths: Vec<PathBuf>,
    /// Backend that runs the nodes
    #[arg(long, value_enum, default_value_t = BackendArg::Process)]
    pub backend: BackendArg,
    /// Attach file that describes the cluster [default: VAULT_ADDR, VAULT_TOKEN and so on, for runs without faults]
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub cluster: Option<PathBuf>,
    /// Start the nodes with your own server configuration: a file or a folder, as for the server's `-config`. May be repeated
    #[arg(value_parser = path_parser(), long, value_name = "PATH")]
    pub config: Vec<PathBuf>,
    #[command(flatten)]
    pub kube: KubeRunArgs,
    #[command(flatten)]
    pub server: ServerArgs,
    #[command(flatten)]
    pub copy: CopyArgs,
    /// Storage of the nodes; a PostgreSQL or Consul is started for the run [default: the scenario's, or raft]
    #[arg(long, value_name = "KIND", value_parser = convert::storage_parser())]
    pub storage: Option<Storage>,
    /// For upgrade scenarios: version to start from [default: the previous known version; none for Vault]
    #[arg(long, value_name = "SERVER")]
    pub from: Option<String>,
    /// For upgrade scenarios: version to upgrade to [default: --server]
    #[arg(long, value_name = "SERVER")]
    pub to: Option<String>,
    /// Seed for all random choices; by default a new one. For a suite it also selects the scenarios
    #[arg(long)]
    pub seed: Option<u64>,
    /// Date that selects the suite's scenarios and seeds [default: today]
    #[arg(long, value_name = "YYYY-MM-DD")]
    pub date: Option<jiff::civil::Date>,
    /// Folder in which the run folders are created
    #[arg(value_parser = path_parser(), long, default_value = "reports", value_name = "DIR")]
    pub out: PathBuf,
    /// Run only scenarios with this tag
    #[arg(long)]
    pub tag: Option<String>,
    /// Stretch a steady or random scenario to this time, such as 90m or 8h; at most 3d
    #[arg(long = "for", value_name = "TIME")]
    pub length: Option<Span>,
    /// Run each scenario this many times; each run increases the seed by one
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=1000))]
    pub repeat: u16,
    /// Number of parallel runs; runs that judge latency still run alone, after the others
    #[arg(long, default_value_t = 1, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=64))]
    pub jobs: u16,
    /// Start the first node with storage that an earlier `--reuse` run saved, so that the cluster is ready sooner
    #[arg(long)]
    pub reuse: bool,
    /// Let a Prometheus evaluate your alerting rules during the run; a file with `groups`, or a PrometheusRule
    #[arg(long, value_name = "FILE")]
    pub rules: Vec<PathBuf>,
    /// Fail with exit code 3 when this machine cannot run a scenario, instead of skipping it
    #[arg(long)]
    pub deny_skips: bool,
}

#[derive(Args)]
pub struct ShrinkArgs {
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
    #[arg(long, value_enum)]
    pub backend: Option<BackendArg>,
    /// Attach file that describes the cluster
    #[arg(value_parser = path_parser(), long, value_name = "FILE", required_if_eq("backend", "attach"))]
    pub cluster: Option<PathBuf>,
    /// Server to test, written as for `run` [default: that run's]
    #[arg(long)]
    pub server: Option<String>,
    /// Accept an OpenBao version whose hash is not built in
    #[arg(long)]
    pub allow_unpinned: bool,
    /// Start the first node with storage that an earlier `--reuse` run saved
    #[arg(long)]
    pub reuse: bool,
}

#[derive(Args)]
pub struct ValidateArgs {
    /// Files of any kind that Vaultquake reads, folders of YAML files, or names of built-in scenarios and suites
    #[arg(value_parser = path_parser(), required = true)]
    pub paths: Vec<PathBuf>,
    /// For a suite: the night to plan, as a number
    #[arg(long)]
    pub seed: Option<u64>,
    /// For a suite: the date to plan [default: today]
    #[arg(long, value_name = "YYYY-MM-DD")]
    pub date: Option<jiff::civil::Date>,
}

#[derive(Args)]
pub struct CompareArgs {
    /// Baseline: a run folder, or a folder of runs
    #[arg(value_parser = path_parser())]
    pub a: PathBuf,
    /// Runs to compare with it: a run folder, or a folder of runs
    #[arg(value_parser = path_parser())]
    pub b: PathBuf,
    /// Also compare runs of different machines, backends or scenarios, and list the differences
    #[arg(long)]
    pub anyway: bool,
    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum BackendArg {
    /// Child processes on this machine
    Process,
    /// Containers on this machine, on a separate network
    Docker,
    /// An existing cluster, described by --cluster FILE
    Attach,
    /// An existing cluster in Kubernetes, found by --context and --namespace
    Kubernetes,
}

#[derive(Args, Clone)]
pub struct ServerArgs {
    /// Server to test: PRODUCT@VERSION (openbao or vault), PRODUCT for the program on PATH,
    /// PRODUCT=/path/to/binary, or image:REF on the docker backend
    #[arg(long, default_value = vaultquake_driver::options::DEFAULT_SERVER)]
    pub server: String,
    /// Accept an OpenBao version whose hash is not built in
    #[arg(long)]
    pub allow_unpinned: bool,
}

#[derive(Args)]
pub struct ConformArgs {
    /// Run only cases whose id contains one of these words
    pub filter: Vec<String>,
    /// List the cases without running them
    #[arg(long)]
    pub list: bool,
    /// Backend that runs the nodes
    #[arg(long, value_enum, default_value_t = LocalBackendArg::Process)]
    pub backend: LocalBackendArg,
    /// Servers to test, written as for `run`; the report has a column for each
    #[arg(long, default_value = vaultquake_driver::options::DEFAULT_SERVER)]
    pub server: Vec<String>,
    /// Accept an OpenBao version whose hash is not built in
    #[arg(long)]
    pub allow_unpinned: bool,
    /// Test an existing server instead; everything created there is named vq-… and removed afterwards
    #[arg(long, value_name = "URL", requires = "token_file", conflicts_with = "server")]
    pub addr: Option<String>,
    /// File with a token for that server that may create mounts and policies
    #[arg(value_parser = path_parser(), long, value_name = "FILE", requires = "addr")]
    pub token_file: Option<PathBuf>,
    /// CA certificate that signed the certificate of that server
    #[arg(value_parser = path_parser(), long, value_name = "FILE", requires = "addr")]
    pub ca_cert: Option<PathBuf>,
    /// Product of that server, for its column and the known differences: PRODUCT or PRODUCT@VERSION
    #[arg(long, value_name = "PRODUCT", requires = "addr")]
    pub product: Option<String>,
    /// Also run cases that disturb all users of that server, or add to its count of clients
    #[arg(long, requires = "addr")]
    pub allow_disturbing: bool,
    #[command(flatten)]
    pub service: ServiceArgs,
    /// Output format
    #[arg(long, value_enum, default_value_t = FormatArg::Text)]
    pub format: FormatArg,
    /// Number of cases that run in parallel
    #[arg(long, default_value_t = 8, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=64))]
    pub jobs: u16,
    /// Folder in which the result folder is created
    #[arg(value_parser = path_parser(), long, default_value = "reports", value_name = "DIR")]
    pub out: PathBuf,
    /// Test the cases themselves: each run changes one answer that a case reads. A case that still passes checks
    /// nothing
    #[arg(long)]
    pub prove: bool,
    /// Fail with exit code 3 when this machine cannot run a case, instead of skipping it
    #[arg(long)]
    pub deny_skips: bool,
}

/// Test a configuration service in front of a cluster instead of a server.
#[derive(Args)]
pub struct ServiceArgs {
    /// Test a running configuration service at this URL; --addr is then the cluster behind it
    #[arg(long, value_name = "URL", conflicts_with = "config_service_command")]
    pub config_service: Option<String>,
    /// Start a configuration service with this command, in front of a cluster and a Redis that Vaultquake
    /// starts and may stop during the test. The service is configured by VAULT_ADDR, VAULT_TOKEN_FILE,
    /// VAULT_CACERT, VAULT_MOUNT_POINT, REDIS_URL, REDIS_PASSWORD_FILE and VQ_LISTEN
    #[arg(long, value_name = "COMMAND", conflicts_with = "addr")]
    pub config_service_command: Option<String>,
    /// URL of the Redis that this service uses
    #[arg(long, value_name = "URL", requires = "config_service")]
    pub redis: Option<String>,
    /// File with the password of that Redis
    #[arg(value_parser = path_parser(), long, value_name = "FILE", requires = "redis")]
    pub redis_password_file: Option<PathBuf>,
    /// KV mount that this service uses [default: secret]
    #[arg(long, value_name = "MOUNT", requires = "config_service")]
    pub kv_mount: Option<String>,
    /// This service publishes its events through its Redis
    #[arg(long, requires = "redis")]
    pub events_in_redis: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum LocalBackendArg {
    /// Child processes on this machine
    Process,
    /// Containers on this machine
    Docker,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum FormatArg {
    Text,
    Json,
    Junit,
    Markdown,
    Html,
}

#[derive(Args)]
pub struct UpArgs {
    /// Name of the cluster
    #[arg(long, default_value = "default")]
    pub name: String,
    /// Name of a built-in blueprint, or path of a blueprint file
    #[arg(long, default_value = "alphapulse")]
    pub blueprint: String,
    /// Multiplier for Raft's timeouts, 1 to 10 [default: the server's own, 5]
    #[arg(long, value_parser = clap::value_parser!(u8).range(1..=10))]
    pub performance_multiplier: Option<u8>,
    #[command(flatten)]
    pub server: ServerArgs,
    /// Run the cluster in the background, in its own process; `down` stops it
    #[arg(long)]
    pub detach: bool,
    /// Run as that process, for the cluster of this name
    #[arg(long, hide = true, value_name = "NAME")]
    pub owner: Option<String>,
}

#[derive(Args)]
pub struct ComposeArgs {
    /// Name of a built-in blueprint, path of a blueprint file, or `helpers` (PostgreSQL, Redis)
    #[arg(default_value = "alphapulse")]
    pub what: String,
    /// Write the Compose file to this folder, with configurations and certificates, instead of printing it
    #[arg(value_parser = path_parser(), long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Port of 127.0.0.1 for the first node; each further node uses the port two higher [default: 8200]
    #[arg(long, conflicts_with = "bootstrap", value_parser = clap::value_parser!(u16).range(1..=65_519))]
    pub port: Option<u16>,
    /// Initialise and unseal the started cluster, set it up as in the blueprint, and write an attach file and
    /// a token file
    #[arg(long, requires = "out")]
    pub bootstrap: bool,
}

#[derive(Subcommand)]
pub enum BlueprintCommand {
    /// Read the mounts, policies and roles of a cluster; changes nothing on it
    FromCluster(FromClusterArgs),
    /// Read them from a snapshot, which is restored on this machine, in a sandbox without a network
    FromSnapshot(FromSnapshotArgs),
}

#[derive(Args)]
pub struct FromClusterArgs {
    #[command(flatten)]
    pub connection: ConnectionArgs,
    /// Path of the file to write
    #[arg(value_parser = path_parser(), long, default_value = "my-cluster.yaml", value_name = "FILE")]
    pub out: PathBuf,
}

#[derive(Args)]
pub struct ConnectionArgs {
    /// API address of any unsealed node [default: VAULT_ADDR]
    #[arg(long, value_name = "URL")]
    pub addr: Option<String>,
    /// CA certificate that signed the nodes' certificates [default: VAULT_CACERT]
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub ca_cert: Option<PathBuf>,
    /// File with a token that may read everything [default: VAULT_TOKEN]
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub token_file: Option<PathBuf>,
}

#[derive(Subcommand)]
pub enum AttachCommand {
    /// Ask a cluster for its nodes and write the file; never overwrites one
    Init(AttachInitArgs),
    /// Print the policy (HCL) that the token in this file needs
    Policy,
}

#[derive(Args)]
pub struct AttachInitArgs {
    /// API address of any unsealed node [default: VAULT_ADDR]
    #[arg(long, value_name = "URL")]
    pub addr: Option<String>,
    /// CA certificate that signed the nodes' certificates [default: VAULT_CACERT]
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub ca_cert: Option<PathBuf>,
    /// File with a token; with a token, the cluster lists its nodes [default: VAULT_TOKEN, which is written to no file]
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub token_file: Option<PathBuf>,
    /// File with the unseal keys, such as the saved output of `operator init`; they unseal nodes that a fault restarts
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub unseal_keys_file: Option<PathBuf>,
    /// Add hooks that log in to the nodes' hosts as this user with SSH and use systemd
    #[arg(long, value_name = "NAME", conflicts_with = "docker")]
    pub ssh_user: Option<String>,
    /// File with the SSH key of this user [default: the key that SSH chooses]
    #[arg(value_parser = path_parser(), long, value_name = "FILE", requires = "ssh_user")]
    pub ssh_key: Option<PathBuf>,
    /// Add hooks for nodes that run in containers on this machine
    #[arg(long)]
    pub docker: bool,
    /// Path of the file to write
    #[arg(value_parser = path_parser(), long, default_value = "cluster.yaml", value_name = "FILE")]
    pub out: PathBuf,
}

#[derive(Subcommand)]
pub enum ServerCommand {
    /// List known versions, and show which are cached
    List,
    /// Find or download servers, check their hashes and cache them
    Install {
        /// PRODUCT@VERSION, PRODUCT for the program on PATH, or PRODUCT=/path/to/binary
        #[arg(required = true)]
        servers: Vec<String>,
        /// Accept an OpenBao version whose hash is not built in
        #[arg(long)]
        allow_unpinned: bool,
    },
    /// Build container images of servers; `run --backend docker` does this automatically
    Image {
        /// PRODUCT@VERSION, PRODUCT for the program on PATH, or PRODUCT=/path/to/binary
        #[arg(required = true)]
        servers: Vec<String>,
        /// Accept an OpenBao version whose hash is not built in
        #[arg(long)]
        allow_unpinned: bool,
    },
}

#[cfg(test)]
mod tests;
