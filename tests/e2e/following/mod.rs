//! The pages of `rehearse`, followed block by block under load, on clusters that Vaultquake did not start.
//! `tests/platforms` has their scripts. VQ_UPGRADE can name two other servers, such as `vault=OLD vault=NEW`.

mod clients;
mod copied_project;
mod shell;

use crate::compose::engine;
use crate::group::Group;
use crate::harness::{Ended, RUN_WITHIN, Running, place, vaultquake, wait_for};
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
use vaultquake_model::rehearsal::{Proof, RehearsalReport};
use vaultquake_test_support::Unmet;

pub fn run_all(group: &mut Group) {
    group.share_machine(vec![
        group.trial("a_copy_follows_the_plan_and_production_the_runbook", has_platform, |()| {
            copy_and_restore()
        }),
        group.trial("a_copy_beside_production", has_platform, |()| copied_project::beside_production()),
    ]);
}

pub fn run_on_a_calm_machine(group: &mut Group) {
    let on_platform =
        |platform: &'static str| group.trial(platform, has_platform, move |()| follow(platform));
    let weekly = ["compose", "compose-auto-unseal", "systemd"];
    let mut trials = group.only_weekly(weekly.map(on_platform).into(), &weekly);
    // The charts are not part of this project.
    if std::env::var_os("VAULTQUAKE_CHARTS").is_some() {
        trials.push(on_platform("helm"));
    }
    group.require_one_thread();
    group.run(trials);
}

fn has_platform() -> Result<(), Unmet> {
    has_namespaces().and_then(|()| engine())
}

const WRITES_MIN: usize = 50;
const TOOL_VARIABLES: [&str; 4] = ["CHART", "DOCKER_CONFIG", "KUBECONFIG", "PATH"];

/// A cluster of `tests/platforms`. Dropping it removes it.
struct Cluster {
    script: PathBuf,
    folder: PathBuf,
    servers: [String; 2],
}

impl Cluster {
    fn up(platform: &str, folder: &str) -> Self {
        let named = std::env::var("VQ_UPGRADE").unwrap_or(format!("{FROM} {TO}"));
        let (from, to) = named.split_once(' ').expect("VQ_UPGRADE names two servers");
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/platforms").join(platform);
        let cluster = Self { script, folder: place(folder), servers: [from.into(), to.into()] };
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

    /// Vaultquake in the team's folder, with the variables that lead to their tools.
    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = vaultquake();
        let is_of_tools = |(name, _): &(String, String)| TOOL_VARIABLES.contains(&&**name);
        command
            .current_dir(&self.folder)
            .envs(self.variables().into_iter().filter(is_of_tools))
            .args(arguments);
        command
    }

    fn start_rehearsal(&self, name: &str, options: &[&str]) -> Running {
        let mut command =
            self.command(&["rehearse", "--like", "infra", "--from", &self.servers[0], "--out", name]);
        Running::start(&self.folder, command.args(options))
    }

    fn newest_run(&self, name: &str) -> PathBuf {
        let folders = fs::read_dir(self.folder.join(name)).unwrap().map(|entry| entry.unwrap().path());
        folders.filter(|folder| folder.is_dir() && !folder.is_symlink()).max().unwrap()
    }

    /// Returns its run folder.
    fn rehearse(&self, name: &str, options: &[&str]) -> PathBuf {
        let ended = self.start_rehearsal(name, options).end(5 * RUN_WITHIN);
        // A busy machine can leave the verdict inconclusive.
        assert!(matches!(ended.code, Some(0 | 2)), "{}", ended.all());
        self.newest_run(name)
    }

    /// Saves a snapshot and its keys, and returns the options that name them.
    fn back_up(&self, clients: &Clients) -> Vec<&'static str> {
        clients.save_snapshot(&self.folder.join("backup.snap"));
        fs::write(self.folder.join("keys"), self.secrets().shares.join("\n")).unwrap();
        let mut options = vec!["--snapshot", "backup.snap", "--keys", "keys"];
        if self.folder.join("seal.hcl").exists() {
            options.extend(["--seal", "seal.hcl"]);
        }
        for file in options.iter().skip(1).step_by(2) {
            fs::set_permissions(self.folder.join(file), fs::Permissions::from_mode(0o600)).unwrap();
        }
        options
    }

    fn clients(&self) -> Clients {
        let clients = Clients::new(&self.read("addresses"), &self.secrets().token);
        fs::write(self.folder.join("login.json"), clients.set_up().to_string()).unwrap();
        clients
    }

    /// Rehearses the upgrade with a snapshot, which must leave this cluster as it is.
    fn rehearse_upgrade(&self, clients: &Clients, options: &[&str]) -> (PathBuf, RehearsalReport) {
        let options = [&self.back_up(clients), ["--to", &self.servers[1]].as_slice(), options].concat();
        let production = copied_project::state_of(self);
        let run = self.rehearse("upgrade", &options);
        assert_eq!(copied_project::state_of(self), production);
        let report = serde_json::from_str(&self.read(run.join("copy.json"))).unwrap();
        (run, report)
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

/// The rehearsal pastes the upgrade and both rollbacks on its copy, so this does not repeat them.
fn copy_and_restore() -> Result<(), Failed> {
    let cluster = Cluster::up("compose", "copy-and-restore");
    let clients = cluster.clients();
    let (_, report) = cluster.rehearse_upgrade(&clients, &["--to-files", "next"]);
    let proof = report.plan.ok_or("no plan")?.proof;
    assert!(proof.as_ref().and_then(Proof::complete_trial).is_some(), "{}\n{proof:?}", report.copy.headline);

    clients.start_writing();
    let snapshot_at = wait_for("enough writes", RUN_WITHIN, || {
        Some(Instant::now()).filter(|now| clients.written_before(*now) > WRITES_MIN)
    });
    restore(&cluster, &clients);
    assert_nothing_lost(&clients, snapshot_at);
    Ok(())
}

fn follow(platform: &str) -> Result<(), Failed> {
    let cluster = Cluster::up(platform, platform);
    let clients = cluster.clients();
    let options: &[&str] =
        if platform == "helm" { &["--disposable-context", "vaultquake-test"] } else { &[] };
    let (run, sheet) = cluster.rehearse_upgrade(&clients, options);
    let plan = sheet.plan.ok_or("no plan")?;
    let was_copied = plan.proof.as_ref().and_then(Proof::complete_trial).is_some();
    assert_eq!(was_copied, platform != "systemd", "{}\n{:?}", sheet.copy.headline, plan.proof);
    let page = cluster.read(run.join("copy.md"));
    assert!(!page.contains("nothing was searched"), "{page}");
    let version = || clients.request(Method::GET, "sys/seal-status", None)["version"].clone();

    clients.start_writing();
    let mut shell = cluster.shell();
    begin_and_give_up(&cluster, &mut shell, &page, &run);
    let began = Instant::now();
    // The rehearsal has already followed the plain upgrade on a copy.
    let snapshot_at =
        if was_copied { lose_the_lead_midway(&mut shell, &page) } else { upgrade(&mut shell, &page) };
    let outage = clients.longest_outage(began);
    let stated = plan.outages.iter().map(|it| it.longest_ms).fold(0.0, f64::max);
    let stated = Duration::from_secs_f64(stated / 1e3);
    eprintln!("the outage was {outage:.1?}, and the page says {stated:.1?}");
    assert_eq!(version(), sheet.copy.to.version);
    assert_nothing_lost(&clients, Instant::now());

    // The rollback may come on another day.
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

    restore(&cluster, &clients);
    assert_nothing_lost(&clients, snapshot_at);
    // The copy has measured its own outage. Only an estimate is compared.
    let is_as_stated = outage.abs_diff(stated) <= (stated / 4).max(Duration::from_secs(3));
    assert!(was_copied || is_as_stated, "{outage:?}, not {stated:?}");
    Ok(())
}

fn assert_nothing_lost(clients: &Clients, before: Instant) {
    let (written, lost) = clients.written_and_lost(before);
    eprintln!("of {written} acknowledged writes, {lost} are lost");
    assert!(written > WRITES_MIN && lost == 0, "of {written} acknowledged writes, {lost} are lost");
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
/// Returns the time just before that snapshot.
fn lose_the_lead_midway(shell: &mut Shell, page: &str) -> Instant {
    let snapshot_at = Instant::now();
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
    snapshot_at
}

/// The runbook refuses the living cluster, and brings its snapshot back to empty nodes.
fn restore(cluster: &Cluster, clients: &Clients) {
    let options = [vec!["--restore"], cluster.back_up(clients)].concat();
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
}
