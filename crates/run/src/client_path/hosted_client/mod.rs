//! Runs an Agent or a Proxy with the user's file, on a host of its own.
//!
//! * **The watched secret takes the way of the user's own.** It gets a template only beside other templates.
//!   Otherwise it is read through the listener, or with the token of the sink.
//! * **An addition never completes a file.** A sink is added only where the token has another use.
//! * **Without its policies, it may read what its templates name.** A trial first shows what one refusal
//!   would do.

mod file;
mod furnish;
mod links;
mod login;
mod rendering;
mod secrets;

pub(super) use secrets::{limit_leases, provide_secrets};

use super::process::{Process, Starter};
use super::recorder::{Recorder, RecorderOptions};
use super::role::{Issued, create_login, nodes_with_token, role_options, secret_name};
use super::setting::{ClientEnvironment, Trust};
use super::watch::{DELIVERS_WITHIN, Delivery, LOOK_EVERY, Subject, Watch};
use crate::redact::Redactor;
use crate::site::Site;
use file::{ClientFile, text};
use links::Links;
use login::Login;
use rendering::{Counter, secret_to_refuse, unrendered};
use secrets::{Target, allow};
use serde_json::{Value, json};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;
use vaultquake_client::{Client, ClientError, DefaultHeaders};
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::hosts::{Host, Relay};
use vaultquake_cluster::machine::ports::{self, ReservedPort};
use vaultquake_cluster::tasks::spawn_in;
use vaultquake_input::Hcl;
use vaultquake_model::error::Result;
use vaultquake_model::{
    ClientKind, ClientSeen, ConfigFile, Event, FileDifference, Route, RunningClient, bail,
};

const CONFIG: &str = "/.sandbox/client.hcl";
const ADDED: &str = "/.sandbox/added.hcl";
const RECORDER_CA: &str = "/.sandbox/recorder.pem";
const TOKEN: &str = "/.sandbox/token";
const SECRET: &str = "/.sandbox/secret";
const ADDED_LISTENER: &str = "address = \"127.0.0.1:18100\"\ntls_disable = true\n";
/// For a client without a file beside nodes on hosts, which redirect to names that exist only in the sandbox.
const DEFAULT_FILE: &str = r#"api_proxy { use_auto_auth_token = true }
listener "tcp" { address = "127.0.0.1:8100" tls_disable = true }
auto_auth {
  method "approle" { config = { role_id_file_path = "role-id", secret_id_file_path = "secret-id" } }
  sink "file" { config = { path = "token" } }
}
"#;
const DEFAULT_TEMPLATE: &str = r#"template { contents = "text" destination = "text" }
template_config { static_secret_render_interval = "1s" }
"#;
/// A client that has logged errors for this long without doing its job has failed.
const ERRORS_MAX: Duration = Duration::from_secs(10);
/// With these, a template may only dislike the values that stand in for secrets.
const OF_STAND_INS: [&str; 5] =
    ["error calling", "type string", "type interface", "can't iterate", "wrong type"];

/// Dropping it closes the ways to and from the client.
pub(super) struct HostedClient {
    file: ClientFile,
    host: Arc<Host>,
    site: Arc<Site>,
    relays: Vec<Relay>,
    ports: Vec<ReservedPort>,
    pub recorder: Option<Recorder>,
}

/// What a start needs from the run.
#[derive(Clone, Copy)]
pub(super) struct Start<'s> {
    pub client: &'s RunningClient,
    pub setting: &'s ClientEnvironment<'s>,
    pub trust: &'s Trust,
    pub route: &'s Node,
    /// Whether the user's balancer has the names of the cluster.
    pub has_balancer: bool,
}

pub(super) fn is_hosted(client: &RunningClient, setting: &ClientEnvironment) -> bool {
    let has_own_site = client.config.is_some() && setting.scenario.deployment.client_path.has_hosts;
    client.kind != ClientKind::Command && (setting.hosted.is_some() || has_own_site)
}

impl Start<'_> {
    /// Returns once the client does its job, with its listener if it has one.
    pub async fn run(self, watching: &mut JoinSet<()>) -> Result<(HostedClient, Arc<Watch>, Option<Node>)> {
        let Self { client, setting, .. } = self;
        let template = if client.kind == ClientKind::Agent { DEFAULT_TEMPLATE } else { "" };
        let default = ConfigFile { path: client.id.clone().into(), text: [DEFAULT_FILE, template].concat() };
        let config = client.config.as_ref().unwrap_or(&default);
        self.run_file(config, watching)
            .await
            .inspect_err(|error| drop(setting.account.cannot_host(&config.path, error)))
    }

    async fn run_file(
        self,
        config: &ConfigFile,
        watching: &mut JoinSet<()>,
    ) -> Result<(HostedClient, Arc<Watch>, Option<Node>)> {
        let Self { client, setting, trust, route, has_balancer } = self;
        let mut hosted = self.add_host(config)?;
        let HostedClient { file, host, site, relays, ports, recorder } = &mut hosted;
        let nodes = nodes_with_token(setting)?;
        let operator = &nodes[setting.view.followed()].clone();

        let mut links = Links { site, host, relays: Vec::new() };
        if setting.scenario.records(client) {
            let options = RecorderOptions { host: Some(host), ..RecorderOptions::default() };
            *recorder = Some(Recorder::start(&client.id, route, setting, trust, options).await?);
            host.files.write(RECORDER_CA, std::fs::read_to_string(&trust.ca_file)?)?;
            file.differences
                .push(FileDifference::minor("VAULT_ADDR led it to the recorder.", "its address and its CA"));
        }
        let passes_tls = recorder.is_none() && links.lead_to(&route.endpoint, file, setting, has_balancer)?;
        let has_mount = login::adapt(file, &client.setup.mounts, passes_tls)?;
        let (listener, added) = self.open_listener(file, &mut links, &ports[0])?;
        *relays = links.relays;
        let (delivery, token_file) = self.add_watch(file, host, listener.as_ref(), added)?;
        let mut identity = site.ca.identity(&[host.names(), vec!["127.0.0.1".into()]].concat())?;
        let ca = &identity.ca.clone();
        identity.ca += &std::fs::read_to_string(&trust.ca_file)?;
        furnish::furnish(site, host, &identity, file)?;
        site.install(host, CONFIG.as_ref(), &file.edited)?;

        let targets = secrets::create(file, client, setting, operator).await?;
        let role = self.create_policies(operator, file).await?;
        let token =
            &create_login(&client.id, setting, operator, role.clone(), Issued::SecretIdAndToken).await?.token;
        if file.hcl.get("auto_auth").is_none() {
            host.files.write(TOKEN, token)?;
        }
        let login = Login { operator, host, name: self.name(), role, token, ca };
        let differences = std::mem::take(&mut file.differences);
        if client.config.is_some() {
            setting.account.note(differences.into_iter().map(|difference| difference.in_file(&config.path)));
        }

        let first = json!({ "data": { "api_key": client.id } });
        operator.post(&self.secret_path(), first).await?;
        let starter = self.starter(file, host, recorder.as_ref())?;
        if client.setup.policies.is_empty()
            && let Some(refused) = secret_to_refuse(file, &targets)
        {
            self.allow(operator, targets.iter().filter(|target| target.path != refused.path)).await?;
            login.provide(file, has_mount).await?;
            if let Some(repetition) =
                Counter::start(operator, host, &targets).await?.watch(starter()?).await?
            {
                let seen = ClientSeen::Repeats { refused: refused.path.clone(), repetition };
                setting.journal.write(Event::Client { client: client.id.clone(), seen });
            }
            let log = self.folder()?.join("log");
            std::fs::rename(&log, log.with_file_name("trial.log"))?;
            let _ = std::fs::remove_file(&token_file);
        }
        let allowed = if client.setup.policies.is_empty() { targets.iter() } else { Default::default() };
        self.allow(operator, allowed).await?;
        login.provide(file, has_mount).await?;

        let counter = Counter::start(operator, host, &targets).await?;
        let process = starter()?.into();
        let restarts = client.setup.restart;
        let subject = Subject::Process { process, token_file, delivery, starter, restarts };
        let watch = Arc::new(Watch::new(&client.id, subject, self.secret_path(), nodes, setting));
        spawn_in(watching, watch.clone().run());
        self.await_job(file, host, &watch, &counter).await?;
        Ok((hosted, watch, listener))
    }

    fn name(&self) -> String {
        format!("client-{}", self.client.id)
    }

    fn folder(&self) -> Result<PathBuf> {
        self.setting.folder(&self.client.id, None, &[])
    }

    fn secret_path(&self) -> String {
        self.setting.keys.path_beside("data", 0, &secret_name(self.client))
    }

    fn add_host(&self, config: &ConfigFile) -> Result<HostedClient> {
        let file = ClientFile::read(config, self.client)?;
        let site = match self.setting.hosted {
            Some(hosted) => hosted.site.clone(),
            None => Site::start(&self.folder()?, None, self.setting.account.clone())?.into(),
        };
        let host = site.add_client_host(&self.name())?;
        Ok(HostedClient { file, host, site, relays: Vec::new(), ports: ports::reserve(1)?, recorder: None })
    }

    /// Also returns the stanza to add, if the scenario needs a listener that the file lacks.
    fn open_listener(
        &self,
        file: &mut ClientFile,
        links: &mut Links,
        port: &ReservedPort,
    ) -> Result<(Option<Node>, String)> {
        links.prepare_listeners(file)?;
        let scenario = self.setting.scenario;
        let of_clients = scenario.deployment.client_path.clients.iter().map(|client| &client.route);
        let mut routes = scenario.load.iter().map(|load| &load.route).chain(of_clients);
        let serves =
            |(_, listener): &(String, &Hcl)| text(listener, &["role"]).as_deref() != Some("metrics_only");
        let own = file.stanzas("listener").into_iter().find(serves);
        let mut added = String::new();
        if let Some((kind, listener)) = own {
            links.expose(&kind, listener, port.addr())?;
        } else if routes.any(|route| *route == Route::Service(self.client.id.clone())) {
            links.expose("tcp", &Hcl::parse(ADDED_LISTENER)?, port.addr())?;
            added = format!("listener \"tcp\" {{\n{ADDED_LISTENER}}}\n");
            let done = "A listener was added for the requests of the scenario.";
            file.differences.push(FileDifference::minor(done, "the client without it"));
        } else {
            return Ok((None, added));
        }
        let mut node = self.trust.service(&self.client.id, &format!("http://{}", port.addr()))?;
        node.endpoint =
            node.endpoint.carrying(DefaultHeaders::new(None, [("x-vault-request", "true")])?.into());
        Ok((Some(node), added))
    }

    /// Returns where the watched secret and the token appear.
    fn add_watch(
        &self,
        file: &mut ClientFile,
        host: &Host,
        listener: Option<&Node>,
        mut added: String,
    ) -> Result<(Delivery, PathBuf)> {
        let sinks = file.sinks();
        let adds_token = file.adds_token();
        let renders = self.client.kind == ClientKind::Agent && !file.templates.is_empty();
        let plain = sinks.iter().find(|(_, is_wrapped)| !is_wrapped).map(|(path, _)| path.as_str());
        if plain.is_none() && (renders || adds_token || !sinks.is_empty()) {
            let reason =
                FileDifference::minor("A sink was added, to watch the token.", "the client without it");
            file.add("auto_auth", "sink", &json!({ "type": "file", "config": { "path": TOKEN } }), reason)?;
        }
        let delivery = if renders {
            added
                .extend(self.client.render_interval.map(|interval| file.set_interval(interval)).transpose()?);
            let path = json!(self.secret_path()).to_string();
            let contents =
                json!("{{ with secret PATH }}{{ .Data | toJSON }}{{ end }}".replace("PATH", &path));
            added += &format!("template {{\ncontents = {contents}\ndestination = {SECRET:?}\n}}\n");
            let done = "A second file added a template for a secret that keeps changing.";
            file.differences.push(FileDifference::minor(done, "a change of your own secrets"));
            Delivery::File(host.files.outside(SECRET))
        } else {
            let proxy = Client::new(&listener.unwrap_or(self.route).endpoint)?.into();
            Delivery::Listener { proxy, adds_token }
        };
        host.files.write(ADDED, added)?;
        Ok((delivery, host.files.outside(plain.unwrap_or(TOKEN))))
    }

    /// Writes the user's policies, and returns the options of the role.
    async fn create_policies(&self, operator: &Client, file: &mut ClientFile) -> Result<Value> {
        let mut names = vec![json!(self.name())];
        let policies = &self.client.setup.policies;
        for (number, policy) in (1..).zip(policies) {
            let name = format!("{}.{number}", self.name());
            let body = json!({ "policy": policy.text });
            match operator.post(&format!("sys/policies/acl/{name}"), body).await {
                Err(ClientError::Refused { status: 400, errors, .. }) => {
                    return Err(self.setting.account.fail(
                        &policy.path,
                        "the server refuses the policy",
                        &errors,
                    ));
                }
                written => {
                    written?;
                }
            }
            names.push(name.into());
        }
        if policies.is_empty() && file.requests().next().is_some() {
            let done = "The Agent may read all that its templates name, because no file shows its policies.";
            file.differences.push(FileDifference::minor(done, "your policies"));
        }
        let mut role = role_options(&self.client.id, &self.client.approle, self.setting);
        names.extend(role["token_policies"].as_array().into_iter().flatten().cloned());
        role["token_policies"] = names.into();
        Ok(role)
    }

    /// The rule for the run's own secrets is more specific than any of the user's.
    async fn allow(&self, operator: &Client, targets: impl Iterator<Item = &Target>) -> Result<()> {
        let rules = allow(&self.setting.keys.path_beside("data", 0, "*"))
            + &targets.map(Target::rules).collect::<String>();
        Ok(operator
            .post(&format!("sys/policies/acl/{}", self.name()), json!({ "policy": rules }))
            .await
            .map(drop)?)
    }

    fn starter(&self, file: &ClientFile, host: &Arc<Host>, recorder: Option<&Recorder>) -> Result<Starter> {
        let program = self.client.program.found.clone().ok_or("its program was not looked for")?;
        let host = host.clone();
        let folder = self.folder()?;
        let kind = self.client.kind;
        let address = if text(&file.hcl, &["vault", "address"]).is_none() {
            Some(self.route.endpoint.url.clone())
        } else {
            None
        };
        let recorder = recorder.map(|recorder| (recorder.url.clone(), recorder.ledger.clone()));
        let access = self.setting.access.clone();
        Ok(Box::new(move || {
            let mut command = host.command(&program, &folder.join("log"))?;
            // Of two files, the later one's blocks count.
            command.args([kind.name(), "-config", ADDED, "-config", CONFIG]);
            command.envs(address.iter().map(|address| ("VAULT_ADDR", address)));
            if let Some((url, ledger)) = &recorder {
                command.envs([
                    ("VAULT_ADDR", &**url),
                    ("VAULT_CACERT", RECORDER_CA),
                    ("VAULT_TLS_SERVER_NAME", "127.0.0.1"),
                ]);
                ledger.note_start(false);
            }
            Process::start(command, &folder, Some(Redactor::new(&access)), Vec::new())
        }))
    }

    async fn await_job(
        &self,
        file: &ClientFile,
        host: &Host,
        watch: &Watch,
        counter: &Counter<'_>,
    ) -> Result<()> {
        let began = Instant::now();
        let mut first_error = None;
        let (what, cause) = loop {
            let missing = unrendered(file, host);
            let errors = watch.errors();
            first_error = first_error.or((!errors.is_empty()).then(Instant::now));
            let is_late =
                began.elapsed() > DELIVERS_WITHIN || first_error.is_some_and(|at| at.elapsed() > ERRORS_MAX);
            match (watch.exit(), missing) {
                (Some(how), _) => break (format!("ends with {how}"), watch.errors()),
                (_, Some((path, Some(cause)))) => break (format!("renders {path} without a secret"), cause),
                (_, None) if watch.has_begun() => return Ok(()),
                _ if !is_late => tokio::time::sleep(LOOK_EVERY).await,
                _ if !watch.has_token() => break ("cannot log in".to_owned(), errors),
                (_, Some((path, _))) => break (format!("does not render {path}"), errors),
                (_, None) => break ("delivers no secret".to_owned(), errors),
            }
        };
        let kind = if self.client.kind == ClientKind::Agent { "Agent" } else { "Proxy" };
        let repeats = counter.repetition().await?.map(|repetition| format!(", and meanwhile {repetition}"));
        let what = format!("the {kind} `{}` {what}{}", self.client.id, repeats.unwrap_or_default());
        // The sandbox has other variables and addresses, from which a template may compute a request.
        let computes = file.requests().any(|request| request.arguments.contains(&None));
        if OF_STAND_INS.iter().any(|phrase| cause.contains(phrase))
            || computes && watch.has_token() && !cause.contains("denied")
        {
            bail!("{what}: {cause}");
        }
        Err(self.setting.account.fail(&file.edited.given.path, &what, &cause))
    }
}
