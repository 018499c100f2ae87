//! The one node of a storage migration: its starts, and `operator migrate` into its data folder.

use super::findings::{Setback, blame_exit};
use super::old_storage::OldStorage;
use crate::copy::{keep_audit_short, lift_quotas, prepare_nodes, unless_ended};
use crate::old_store::Entries;
use crate::restore_drill::refusal::unless_refused;
use crate::sandbox::Sandbox;
use rustix::process::Signal as Posix;
use std::cell::RefCell;
use std::fs::{self, File};
use std::io::Write;
use std::path::Path;
use std::pin::pin;
use std::process::Command;
use std::time::{Duration, Instant};
use vaultquake_client::{Client, wait_until};
use vaultquake_cluster::backend::process::ProcessCluster;
use vaultquake_cluster::backend::{Cluster, DataDir, Signal, node_config};
use vaultquake_cluster::bolt::{Database, malformed};
use vaultquake_cluster::bootstrap::restore::first_end;
use vaultquake_cluster::bootstrap::{Progress, make_root_token, unseal};
use vaultquake_cluster::machine::ports::ReservedPort;
use vaultquake_cluster::machine::{ChildProcess, poll_until};
use vaultquake_cluster::server::NO_CALLS_OUT;
use vaultquake_cluster::server_log::read_part;
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Inventory, UpgradeSide};

/// In the private folder, because the servers name leases and keys of the store.
const LOG: &str = "migration.log";
const MIGRATES_WITHIN: Duration = Duration::from_secs(12 * 3600);
const PROGRESS_EVERY: Duration = Duration::from_secs(15);
const POLL_EVERY: Duration = Duration::from_millis(100);
/// `operator migrate` logs each key, and its error last.
const TAIL_BYTES: u64 = 64 << 10;

pub(super) struct MigratedNode<'m> {
    sandbox: &'m Sandbox,
    progress: &'m dyn Progress,
    cluster: ProcessCluster,
    store: DataDir,
    config: String,
    /// What follows the word `storage` in that configuration.
    raft_stanza: String,
    /// Made at the first start on a store, so that later starts show whether tokens last.
    root_token: RefCell<Option<String>>,
    _ports: Vec<ReservedPort>,
}

pub(super) struct Served {
    pub inventory: Inventory,
    pub start_took: Duration,
    stop_took: Duration,
}

impl<'m> MigratedNode<'m> {
    pub fn prepare(sandbox: &'m Sandbox, folder: &Path, progress: &'m dyn Progress) -> Result<Self> {
        let run = &sandbox.job.run;
        let folder = RunFolder::make(folder)?;
        let mut scenario = run.scenario.clone();
        scenario.blueprint.nodes = 1;
        let to = run.to.as_ref().map(|to| to.binary.as_path());
        let (cluster, _ports) = prepare_nodes(&sandbox.copied, run.from.program(), to, &scenario, &folder)?;
        let store = cluster.store(&cluster.nodes()[0].id).ok_or("the node has no store")?;
        let config = fs::read_to_string(store.data.with_file_name(node_config::FILE))?;
        let stanza =
            config.find("\"raft\" {").and_then(|start| config[start..].split_inclusive("\n}").next());
        let raft_stanza = stanza.ok_or("the configuration has no `storage \"raft\"`")?.to_owned();
        sandbox.folder.write_secret(LOG, b"")?;
        Ok(Self { sandbox, progress, cluster, store, config, raft_stanza, root_token: None.into(), _ports })
    }

    /// Such as `OpenBao 2.6.2`.
    pub fn server(&self, side: UpgradeSide) -> String {
        let run = &self.sandbox.job.run;
        let server = if side == UpgradeSide::To { run.last_server() } else { &run.from }.in_words();
        format!("{} {}", server.product, server.version)
    }

    /// What the server serves from the old storage, and how long it takes to stop.
    pub async fn control(&self, storage: &OldStorage) -> Result<(Inventory, Duration)> {
        let file = self.store.data.with_file_name(node_config::FILE);
        fs::write(&file, self.config.replace(&self.raft_stanza, &storage.stanza))?;
        let served = self.serve(UpgradeSide::From, "start on the old storage, as a control").await?;
        fs::write(&file, &self.config)?;
        Ok((served.inventory, served.stop_took))
    }

    /// Starts the server, reads what it holds, and stops it.
    pub async fn serve(&self, side: UpgradeSide, step: &str) -> Result<Served> {
        let cluster = &self.cluster;
        let id = &self.store.node;
        if side == UpgradeSide::To {
            cluster.replace(id, side).await?;
        }
        let read = async { unless_ended(cluster, pin!(self.start_and_read(step))).await };
        let read = unless_refused(cluster, read).await;
        // A request may fail, or be counted as unread, before the end of the process is noticed.
        let read = match cluster.ended_by_itself(id).await {
            Some(_) if read.is_ok() => {
                unless_refused(cluster, async { Err(first_end(cluster).await.into()) }).await
            }
            _ => read,
        };
        let read = match cluster.ended_by_itself(id).await {
            Some(exit) => read.map_err(|error| blame_exit(error, &exit)),
            None => read,
        };
        let began = Instant::now();
        let stopped = cluster.signal(id, if read.is_ok() { Signal::Stop } else { Signal::Kill }).await;
        let stop_took = began.elapsed();
        self.put_away(&cluster.files(id).log.ok_or("the node has no log")?, step)?;
        let (inventory, start_took) = read?;
        stopped?;
        Ok(Served { inventory, start_took, stop_took })
    }

    async fn start_and_read(&self, step: &str) -> Result<(Inventory, Duration)> {
        let copied = &self.sandbox.copied;
        let within = self.sandbox.job.run.scenario.recovery.within.0;
        let client = Client::new(&self.cluster.nodes()[0].endpoint)?;
        let began = Instant::now();
        let opened = copied.with_kms(async {
            self.cluster.start(&self.store.node).await?;
            unseal(&client, &copied.access(), within).await?;
            let is_active = || async { Ok(client.get("sys/health").await?) };
            wait_until("the server is active", within, POLL_EVERY, is_active).await?;
            let took = began.elapsed();
            match self.root_token.take() {
                Some(token) => Ok((token, took)),
                None => Ok((make_root_token(&client, &self.sandbox.job.unseal_keys).await?, took)),
            }
        });
        let (token, took) = opened.await?;
        self.progress.step(step, took);
        let operator = client.with_token(&token);
        self.root_token.replace(Some(token));
        copied.unseal_namespaces(&operator).await?;
        lift_quotas(&operator).await?;
        keep_audit_short(&operator, &self.cluster).await;
        Ok((copied.inventory("read its mounts, policies and secrets", &operator, self.progress).await?, took))
    }

    /// Moves a log to the end of the one that stays. So each start is judged by its own lines.
    fn put_away(&self, log: &Path, step: &str) -> Result<()> {
        let Ok(mut lines) = File::open(log) else { return Ok(()) };
        let mut kept = File::options().append(true).open(self.sandbox.folder.private().join(LOG))?;
        writeln!(kept, "# {step}")?;
        std::io::copy(&mut lines, &mut kept)?;
        Ok(fs::remove_file(log)?)
    }

    /// Replaces the node's data. Returns how long the command took.
    pub async fn migrate(&self, source: &OldStorage) -> Result<Duration, Setback> {
        self.run_migrate(source).await.map_err(|error| Setback::of(&error))?
    }

    /// The outer error is ours, and the inner one the command's.
    async fn run_migrate(&self, source: &OldStorage) -> Result<Result<Duration, Setback>> {
        const STEP: &str = "operator migrate";
        self.root_token.take();
        self.store.wipe().await?;
        let [config, log] = ["migrate.hcl", "migrate.log"].map(|name| self.store.data.with_file_name(name));
        let from = &source.stanza;
        let to = &self.raft_stanza;
        let address = &self.store.raft_addr;
        let text = format!(
            "storage_source {from}\nstorage_destination {to}\ncluster_addr = \"https://{address}\"\n"
        );
        fs::write(&config, text)?;
        let mut command = Command::new(&self.sandbox.job.run.from.binary);
        let output = File::create(&log)?;
        command
            .args(["operator", "migrate", "-config"])
            .arg(config)
            .stdout(output.try_clone()?)
            .stderr(output);
        command.env_clear().env("HOME", "/tmp").envs(NO_CALLS_OUT);
        self.sandbox.copied.prove_isolation(STEP)?;
        let began = Instant::now();
        let mut process = ChildProcess::spawn(command, Posix::KILL)?;
        while !poll_until(PROGRESS_EVERY, || process.ended().is_some()).await
            && began.elapsed() < MIGRATES_WITHIN
        {
            self.progress.step(&format!("{STEP} …"), began.elapsed());
        }
        let took = began.elapsed();
        self.progress.step(STEP, took);
        let tail = read_part(&log, fs::metadata(&log)?.len().saturating_sub(TAIL_BYTES), None)?;
        self.put_away(&log, STEP)?;
        match process.ended().and_then(|status| status.code()) {
            Some(0) => Ok(Ok(took)),
            Some(_) => Ok(Err(Setback::of_command(&tail))),
            None => Err("it was killed, or did not end in time".into()),
        }
    }

    /// The entries in the Raft store of the stopped node.
    pub fn stored(&self) -> Result<Entries> {
        let database = Database::open(&self.store.data.join("vault.db"))?;
        let mut entries = Entries::new();
        let mut cursor = database.seek("data", &[])?.ok_or_else(|| malformed("it has no bucket of data"))?;
        while let Some(entry) = cursor.entry() {
            entries.insert(String::from_utf8_lossy(entry.key).into_owned(), entry.value.to_vec());
            cursor.advance()?;
        }
        Ok(entries)
    }
}
