//! The pages of `rehearse`, followed block by block under load, on clusters that Vaultquake did not start.
//! `tests/platforms` has their scripts. VQ_UPGRADE can name two other servers, such as `vault=OLD vault=NEW`.

mod clients;
mod shell;

use crate::compose::engine;
use crate::group::Group;
use crate::harness::{Ended, RUN_WITHIN, Running, place, vaultquake};
use crate::hosts::has_namespaces;
use crate::live::copied::{FROM, TO};
use clients::Clients;
use libtest_mimic::Failed;
use reqwest::Method;
use shell::{Block, Secrets, Shell, blocks};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};
use vaultquake_cluster::server::{ProvisionOptions, ServerSpec, provision};
use vaultquake_rehearsal_model::RehearsalReport;

pub fn run_all(group: &mut Group) {
    let trial = |platform: &'static str| {
        group.trial(platform, || has_namespaces().and_then(|()| engine()), move |()| follow(platform))
    };
    let weekly = ["compose-auto-unseal", "systemd"];
    let trials = ["compose"].into_iter().chain(weekly).map(trial).collect();
    let mut trials = group.only_weekly(trials, &weekly);
    // The charts are not part of this project.
    if std::env::var_os("VAULTQUAKE_CHARTS").is_some() {
        trials.push(trial("helm"));
    }
    group.require_one_thread();
    group.run(trials);
}

/// A cluster of `tests/platforms`. Dropping it removes it.
struct Cluster {
    script: PathBuf,
    folder: PathBuf,
    servers: [String; 2],
}

impl Cluster {
    fn up(platform: &str) -> Self {
        let named = std::env::var("VQ_UPGRADE").unwrap_or(format!("{FROM} {TO}"));
        let (from, to) = named.split_once(' ').expect("VQ_UPGRADE names two servers");
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/platforms").join(platform);
        let cluster = Self { script, folder: place(platform), servers: [from.into(), to.into()] };
        let program = |server: &String| {
            let spec: ServerSpec = server.parse().unwrap();
            provision(&spec, &ProvisionOptions::from_env().unwrap(), &mut |_| {}).unwrap().path
        };
        cluster.run("up", &cluster.servers.each_ref().map(program));
        cluster
    }

    fn run(&self, verb: &str, programs: &[PathBuf]) {
        let status = Command::new(&self.script).arg(verb).arg(&self.folder).args(programs).status().unwrap();
        assert!(status.success() || std::thread::panicking(), "{} {verb}: {status}", self.script.display());
    }

    fn read(&self, file: impl AsRef<Path>) -> String {
        fs::read_to_string(self.folder.join(file)).unwrap()
    }

    fn secrets(&self) -> Secrets {
        let init = self.read("init.txt");
        let values = |label| {
            let lines = init.lines().filter(move |line| line.starts_with(label));
            lines.filter_map(|line| Some(line.split_once(": ")?.1.to_owned()))
        };
        Secrets {
            token: values("Initial Root Token").collect(),
            shares: values("Unseal Key").chain(values("Recovery Key")).collect(),
        }
    }

    fn variables(&self) -> Vec<(String, String)> {
        let text = self.read("variables")
            + "LOGIN_PATH=auth/approle/login\nLOGIN_FILE=login.json\nSECRET_PATH=secret/shop";
        text.lines()
            .filter_map(|line| line.split_once('='))
            .map(|(name, value)| (name.into(), value.into()))
            .collect()
    }

    fn shell(&self) -> Shell {
        Shell::start(&self.folder, &self.variables(), &self.secrets())
    }

    /// Returns its run folder.
    fn rehearse(&self, name: &str, options: &[&str]) -> PathBuf {
        let mut command = vaultquake();
        command.current_dir(&self.folder).args([
            "rehearse",
            "--like",
            "infra",
            "--from",
            &self.servers[0],
            "--out",
            name,
        ]);
        let ended = Running::start(&self.folder, command.args(options)).end(3 * RUN_WITHIN);
        // A busy machine can leave the verdict undecided.
        assert!(matches!(ended.code, Some(0 | 2)), "{}", ended.all());
        let folders = fs::read_dir(self.folder.join(name)).unwrap().map(|entry| entry.unwrap().path());
        folders.filter(|folder| folder.is_dir() && !folder.is_symlink()).max().unwrap()
    }

    fn ready(&self, run: &Path) -> Ended {
        let mut command = vaultquake();
        command.envs(self.variables()).env("VAULT_TOKEN", self.secrets().token);
        command.env("VAULT_ADDR", self.read("addresses").lines().next().unwrap());
        Running::start(&self.folder, command.args(["rehearse", "--ready"]).arg(run)).end(RUN_WITHIN)
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        self.run("down", &[]);
    }
}

fn follow(platform: &str) -> Result<(), Failed> {
    let cluster = Cluster::up(platform);
    let secrets = cluster.secrets();
    let clients = Clients::new(&cluster.read("addresses"), &secrets.token);
    fs::write(cluster.folder.join("login.json"), clients.set_up().to_string())?;
    let run = cluster.rehearse("upgrade", &["--to", &cluster.servers[1]]);
    let sheet: RehearsalReport = serde_json::from_str(&cluster.read(run.join("copy.json")))?;
    let page = cluster.read(run.join("copy.md"));
    let version = || clients.request(Method::GET, "sys/seal-status", None)["version"].clone();

    clients.start_writing();
    let mut shell = cluster.shell();
    begin_and_give_up(&cluster, &mut shell, &page, &run);
    let began = Instant::now();
    let snapshot_at = upgrade(&mut shell, &page);
    let outage = clients.longest_outage(began);
    let promised = sheet.plan.ok_or("no plan")?.outages.iter().map(|it| it.longest_ms).fold(0.0, f64::max);
    let promised = Duration::from_secs_f64(promised / 1e3);
    eprintln!("the outage was {outage:.1?}, and the page says {promised:.1?}");
    assert_eq!(version(), sheet.copy.to.version);
    assert_nothing_lost(&clients, Instant::now());

    // The way back may be walked on another day.
    let mut shell = cluster.shell();
    for block in blocks(&page, "").iter().take(2).chain(&blocks(&page, "S")) {
        shell.follow(block);
    }
    for block in &blocks(&page, "S")[1..3] {
        assert!(!shell.paste(block).0, "{} has run on a living cluster", block.title);
    }
    assert_eq!(version(), sheet.copy.from.version);
    assert_nothing_lost(&clients, snapshot_at);
    assert_eq!(clients.refusals(), 0, "clients have reached an empty cluster");

    restore(&cluster)?;
    assert_nothing_lost(&clients, snapshot_at);

    lose_the_lead_midway(&mut shell, &page);
    assert_eq!(version(), sheet.copy.to.version);
    assert!(
        outage.abs_diff(promised) <= (promised / 4).max(Duration::from_secs(3)),
        "{outage:?}, not {promised:?}"
    );
    Ok(())
}

fn assert_nothing_lost(clients: &Clients, before: Instant) {
    let (written, lost) = clients.written_and_lost(before);
    eprintln!("of {written} acknowledged writes, {lost} are lost");
    assert!(written > 50 && lost == 0, "of {written} acknowledged writes, {lost} are lost");
}

fn is_of_leader(block: &Block) -> bool {
    block.title.contains("Upgrade the leader")
}

/// Upgrades one standby, tries the leader's step too early, asks what remains, and takes the standby back.
fn begin_and_give_up(cluster: &Cluster, shell: &mut Shell, page: &str, run: &Path) {
    let steps = blocks(page, "");
    let first = steps.iter().position(|block| block.title.contains("Upgrade the standby")).unwrap();
    for block in &steps[..=first] {
        shell.follow(block);
    }
    let (has_succeeded, output) = shell.paste(steps.iter().find(|block| is_of_leader(block)).unwrap());
    assert!(!has_succeeded && output.contains("leads, so it comes last"), "{output}");
    let ready = cluster.ready(run);
    let is_only_undecided = ready.code == Some(2) && ready.stdout.contains("The rehearsal was not GO");
    if !is_only_undecided {
        ready.expect_code(0);
        assert_eq!(ready.stdout.matches("Upgrade the").count(), 2, "{}", ready.all());
    }
    shell.follow(&blocks(page, "U")[0]);
}

/// Returns the time just before the last snapshot.
fn upgrade(shell: &mut Shell, page: &str) -> Instant {
    let mut snapshot_at = Instant::now();
    for block in blocks(page, "").iter().skip(2) {
        if block.title.contains("snapshot") {
            snapshot_at = Instant::now();
        }
        shell.follow(block);
    }
    snapshot_at
}

/// Once an upgraded node leads, no node goes back, the snapshot stays, and the other steps still work.
fn lose_the_lead_midway(shell: &mut Shell, page: &str) {
    let steps = blocks(page, "");
    let second_snapshot = steps.iter().position(|block| block.title.contains("second snapshot")).unwrap();
    for block in &steps[2..second_snapshot] {
        shell.follow(block);
    }
    let script = r#"moved() { leader | grep -vxF "$old"; } && old=$(leader) &&
        on "$old" operator step-down && within 60 moved && echo DONE"#;
    shell.follow(&Block { title: "The leader steps down".into(), script: script.into() });
    assert!(!shell.paste(&blocks(page, "U")[0]).0, "a node went back beside a new leader");
    let (has_succeeded, output) = shell.paste(&steps[second_snapshot]);
    assert!(has_succeeded && output.contains("the earlier snapshot stays"), "{output}");
    for block in &steps[second_snapshot + 1..] {
        shell.follow(block);
    }
}

/// The runbook refuses the living cluster, and brings its snapshot back to empty nodes.
fn restore(cluster: &Cluster) -> Result<(), Failed> {
    let mut files = fs::read_dir(&cluster.folder)?.map(|entry| entry.unwrap().path());
    let snapshot =
        files.find(|file| file.extension().is_some_and(|ending| ending == "snap")).ok_or("no snapshot")?;
    fs::copy(snapshot, cluster.folder.join("backup.snap"))?;
    let keys = cluster.folder.join("keys");
    fs::write(&keys, cluster.secrets().shares.join("\n"))?;
    fs::set_permissions(&keys, fs::Permissions::from_mode(0o600))?;
    let mut options = vec!["--restore", "--snapshot", "backup.snap", "--keys", "keys"];
    let seal = cluster.folder.join("seal.hcl");
    if seal.exists() {
        fs::set_permissions(seal, fs::Permissions::from_mode(0o600))?;
        options.extend(["--seal", "seal.hcl"]);
    }
    let run = cluster.rehearse("restore", &options);
    let steps = blocks(&cluster.read(run.join("runbook.md")), "");
    let mut shell = cluster.shell();
    for block in &steps[..2] {
        shell.follow(block);
    }
    let (has_succeeded, output) = shell.paste(&steps[2]);
    assert!(!has_succeeded && output.contains("initialized:true"), "{output}");
    cluster.run("empty", &[]);
    for block in &steps[2..] {
        shell.follow(block);
    }
    Ok(())
}
