//! Turns the empty nodes of a copy into a cluster that serves, and runs commands on it.

use crate::plan::{SetUp, instructions, set_up};
use crate::platform::clients::{OURS, Route};
use crate::platform::log_cause::{cannot_lead, cause, quotable};
use crate::platform::shell::{Secrets, Shell};
use crate::platform::{Copy, Entrance, Workplace};
use reqwest::Method;
use serde_json::{Value, json};
use std::path::PathBuf;
use std::time::{Duration, Instant};
use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::{Instructions, PlanStep, Procedure};
use vaultquake_model::{bail, shell_quote};

/// Longer than any check of a page waits.
const COMMAND_WITHIN: Duration = Duration::from_secs(30 * 60);
const LOGS_EVERY: Duration = Duration::from_secs(10);
/// A server that is down at so many looks in a row is not waited for.
const EXITS_MAX: u32 = 3;
/// A balancer needs some health checks to find the leader.
pub(crate) const ROUTE_WITHIN: Duration = Duration::from_secs(60);
/// The variables of a page that are known only once the cluster runs.
const SET_LATER: [&str; 6] =
    ["CA_FILE", "CLIENT_ADDRESS", "DATA_FOLDER", "LOGIN_FILE", "LOGIN_PATH", "SECRET_PATH"];

/// The team's data, in a snapshot that has a known token. Has no `Debug`, because it holds the keys.
pub struct Data {
    pub snapshot: PathBuf,
    pub token: String,
    pub keys: Vec<String>,
}

/// Why a command or a check did not succeed.
pub struct Failure {
    /// The end of its output.
    pub message: String,
    /// What a server has logged about it.
    pub logged: Option<String>,
}

impl<E: Into<vaultquake_model::error::Error>> From<E> for Failure {
    fn from(error: E) -> Self {
        Self { message: error.into().into(), logged: None }
    }
}

impl Failure {
    /// One or two sentences.
    pub fn in_words(&self) -> String {
        let logged = self.logged.as_ref().map(|line| format!(" A server logged `{line}`."));
        format!("{}.{}", self.message.trim_end_matches('.'), logged.unwrap_or_default())
    }
}

/// How far [`CopiedPlatform::form`] has come.
#[derive(Clone, Copy, PartialEq)]
pub enum Stage {
    /// The files alone decide whether a node starts.
    Start,
    /// The node has to serve the snapshot.
    Restore,
    Join,
}

pub struct CopiedPlatform<'w> {
    pub(crate) place: &'w Workplace,
    pub(crate) copy: Box<dyn Copy + 'w>,
    pub(crate) page: Instructions,
    pub(crate) shell: Shell,
    set_up: Option<SetUp>,
    pub stage: Stage,
}

impl<'w> CopiedPlatform<'w> {
    /// Starts no server yet.
    ///
    /// # Errors
    /// Why the steps cannot run on this copy.
    pub fn new(place: &'w Workplace, copy: Box<dyn Copy + 'w>, procedure: &Procedure) -> Result<Self> {
        let upgrade = copy.upgrade();
        let servers = [&upgrade.from, &upgrade.to];
        let page = instructions(&upgrade.cluster, procedure, servers);
        let set_up = set_up(&upgrade.cluster, servers, procedure.key_threshold);
        let [functions, variables, ..] = &page.steps[..] else { bail!("the plan has no steps for it") };
        let mut shell = Shell::start(&place.files)?;
        let asked =
            variables.commands.iter().filter_map(|it| it.line.strip_prefix("need ")?.split(' ').next());
        let asked: Vec<_> = asked.collect();
        // The user's own values would lead to production.
        let unset = format!("unset {} VAULT_CACERT VAULT_CLIENT_CERT", asked.join(" "));
        for command in [unset, copy.prelude(), functions.script().join("\n")] {
            shell.run(&command, || Ok(()))?;
        }
        for name in asked.into_iter().filter(|name| !SET_LATER.contains(name)) {
            if !shell.run(&format!("[ -n \"${name}\" ]"), || Ok(()))?.has_succeeded {
                bail!("its steps need the variable `{name}`, which your files do not tell");
            }
        }
        shell.run("CA_FILE=/dev/null", || Ok(()))?;
        Ok(Self { place, copy, page, shell, set_up, stage: Stage::Start })
    }

    /// Sentences on how the copy differs from the team's files.
    pub fn differences(&self) -> Vec<String> {
        self.copy.differences()
    }

    pub(crate) fn token(&self) -> &str {
        &self.shell.secrets.token
    }

    pub(crate) fn keys(&self) -> &[String] {
        &self.shell.secrets.keys
    }

    /// Returns its output, which can contain secrets.
    pub fn run(&mut self, command: &str) -> Result<String, Failure> {
        self.copy.refresh()?;
        let Self { place, copy, shell, .. } = self;
        let began = Instant::now();
        let logs = || copy.logs(began.elapsed().as_secs() + 10);
        let mut looked = began;
        // Other commands stop servers on purpose.
        let awaits_server = command.starts_with("within") && command.contains(" version:");
        let mut exits = 0;
        let watch = || {
            if place.stop.is_asked() {
                bail!("The rehearsal was interrupted");
            }
            if began.elapsed() > COMMAND_WITHIN {
                bail!("A command did not end within {} minutes", COMMAND_WITHIN.as_secs() / 60);
            }
            if looked.elapsed() > LOGS_EVERY {
                looked = Instant::now();
                if cannot_lead(&logs()) {
                    bail!("No node can lead");
                }
                exits = if awaits_server && copy.has_exited() { exits + 1 } else { 0 };
                if exits >= EXITS_MAX {
                    bail!("The server exits, and does not come back");
                }
            }
            Ok(())
        };
        let failure = match shell.run(command, watch) {
            Ok(ended) if ended.has_succeeded => return Ok(ended.output),
            Ok(ended) => {
                let lines: Vec<_> = ended.output.lines().filter(|line| !line.trim().is_empty()).collect();
                match &lines[lines.len().saturating_sub(2)..] {
                    [] => format!("`{}` failed", quotable(command)),
                    last => format!("It ended with `{}`", quotable(&last.join(" / "))),
                }
            }
            Err(error) => error.into(),
        };
        let mask = place.folder.mask();
        let logged = cause(&mask.text(&logs()));
        Err(Failure { message: mask.text(&failure), logged })
    }

    /// Pastes a block of the page, which ends at its first failure.
    pub(crate) fn follow(&mut self, step: &PlanStep) -> Result<(), Failure> {
        step.commands.iter().try_for_each(|command| self.run(&command.line).map(drop))
    }

    fn run_all(&mut self, commands: &[String]) -> Result<(), Failure> {
        commands.iter().try_for_each(|command| self.run(command).map(drop))
    }

    fn keep(&mut self, secrets: Secrets) -> Result<(), Failure> {
        secrets.keys.iter().chain([&secrets.token]).for_each(|secret| self.place.folder.mask().add(secret));
        self.shell.secrets = secrets;
        self.run("secret TOKEN 'A token'").map(drop)
    }

    /// Starts the platform with today's version. The node that leads in production leads here too.
    pub fn form(&mut self, data: Option<Data>) -> Result<(), Failure> {
        let SetUp { first, await_first, initialise, upload, open_first, others, await_all } =
            self.set_up.take().ok_or("The cluster has no nodes")?;
        self.place.say(&format!("starting a copy of {}", self.copy.name()));
        self.run_all(&["TOKEN=".to_owned(), self.copy.start(&first), await_first])?;
        if let Some(Data { snapshot, token, keys }) = data {
            self.place.say("restoring your snapshot into it");
            self.run(&format!(
                "SNAPSHOT={} VAULT_CLIENT_TIMEOUT=3600",
                shell_quote(&snapshot.to_string_lossy())
            ))?;
            self.run_all(&upload)?;
            self.stage = Stage::Restore;
            self.run(&self.copy.restart(&first))?;
            self.keep(Secrets { token, keys })?;
        } else {
            let printed = self.run(&initialise)?;
            let values = |label: &'static str| {
                let lines = printed.lines().filter(move |line| line.starts_with(label));
                lines.filter_map(|line| Some(line.split_once(": ")?.1.trim().to_owned()))
            };
            self.keep(Secrets {
                token: values("Initial Root Token").collect(),
                keys: values("Unseal Key").collect(),
            })?;
        }
        self.run_all(&open_first)?;
        self.stage = Stage::Join;
        for (node, join) in others {
            self.run_all(&[self.copy.start(&node), join])?;
        }
        self.run_all(&[self.copy.start_rest(), await_all])
    }

    /// Gives the cluster what the clients and the page's login need. Returns the routes that serve, those
    /// through a balancer first.
    pub(crate) fn admit_clients(&mut self) -> Result<Vec<Route>, Failure> {
        let policy = shell_quote(&format!("path \"{OURS}/*\" {{ capabilities = [\"read\"] }}"));
        let role = format!("auth/{OURS}/role/{OURS}");
        self.run_all(&[
            format!("first=$(leader) && on \"$first\" secrets enable -path={OURS} kv"),
            format!("on \"$first\" auth enable -path={OURS} approle"),
            format!("echo {policy} | send \"$first\" policy write {OURS} -"),
            format!("on \"$first\" write {role} role_id={OURS} token_policies={OURS}"),
            format!("id=$(on \"$first\" write -force -field=secret_id {role}/secret-id)"),
            format!("echo \"{{\\\"role_id\\\": \\\"{OURS}\\\", \\\"secret_id\\\": \\\"$id\\\"}}\" >login.json"),
            format!("LOGIN_PATH=auth/{OURS}/login LOGIN_FILE=login.json SECRET_PATH={OURS}/secret"),
            "store=$(as_server \"$first\" <<<'find / -name vault.db ! -path \"/proc/*\" 2>/dev/null | head -n 1')".into(),
            "DATA_FOLDER=$(dirname \"$store\") && echo insecure >.curlrc && export CURL_HOME=$PWD no_proxy='*'".into(),
        ])?;
        let routes = self.routes()?;
        self.run(&format!("CLIENT_ADDRESS={}", shell_quote(&routes[0].entrance.urls[0])))?;
        Ok(routes)
    }

    /// The entrances at which this cluster responds, each with only the URLs that lead to it.
    pub fn entrances(&mut self) -> Result<Vec<Entrance>, Failure> {
        let possible = self.copy.entrances()?;
        let balancers = self.copy.balancers();
        let began = Instant::now();
        loop {
            let mut found = Vec::new();
            for entrance in &possible {
                let mut urls = Vec::new();
                for url in &entrance.urls {
                    let route =
                        Route::new(Entrance { urls: vec![url.clone()], ..entrance.clone() }, self.token())?;
                    let lookup =
                        self.place.runtime.block_on(route.send(Method::GET, "auth/token/lookup-self", None));
                    urls.extend(lookup.filter(|it| it.body["data"].is_object()).map(|_| url.clone()));
                }
                found.extend(Some(Entrance { urls, ..entrance.clone() }).filter(|it| !it.urls.is_empty()));
            }
            found.sort_by_key(|entrance| entrance.balancer.as_ref().is_none_or(|it| !balancers.contains(it)));
            let silent =
                balancers.iter().find(|name| found.iter().all(|it| it.balancer.as_ref() != Some(name)));
            if silent.is_none() && !found.is_empty() {
                return Ok(found);
            }
            if began.elapsed() > ROUTE_WITHIN || self.place.stop.is_asked() {
                let through = silent.map_or("any port".to_owned(), |name| format!("`{name}`"));
                return Err(format!("No request reached the cluster through {through}").into());
            }
            std::thread::sleep(Duration::from_secs(1));
        }
    }

    fn routes(&mut self) -> Result<Vec<Route>, Failure> {
        let mut routes = Vec::new();
        for entrance in self.entrances()? {
            let route = Route::new(entrance, self.token())?;
            if self.place.runtime.block_on(route.serves()) {
                routes.push(route);
            }
        }
        if routes.is_empty() { Err("No write reached the cluster".into()) } else { Ok(routes) }
    }

    /// The mounts and auth methods whose plugin does not run. `None` if they cannot be listed.
    pub(crate) async fn broken_mounts(route: &Route) -> Option<Vec<String>> {
        let mut broken = Vec::new();
        for (list, prefix) in [("sys/mounts", ""), ("sys/auth", "auth/")] {
            let listed = route.read(list).await?;
            // A built-in plugin is part of the server, which the rest of the rehearsal tests.
            let is_built_in = |mount: &Value| {
                mount["running_plugin_version"].as_str().is_some_and(|version| version.contains("builtin"))
            };
            for (path, _) in listed.body["data"].as_object()?.iter().filter(|(_, mount)| !is_built_in(mount))
            {
                let path = format!("{prefix}{path}");
                let help = route.read(&format!("{path}?help=1")).await?;
                let errors = help.body.get("errors").unwrap_or(&json!([])).to_string();
                if errors.contains("backend is nil") || errors.contains("plugin") {
                    broken.push(path);
                }
            }
        }
        Some(broken)
    }
}
