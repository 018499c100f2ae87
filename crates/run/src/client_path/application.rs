//! Starts an application of the user behind a recorder, and watches its process and its health check.

use super::client::{copy, upstream};
use super::hosted_client::provide_secrets;
use super::process::{Process, command_of};
use super::recorder::Recorder;
use super::role::{create_login, role_options};
use super::setting::{ClientEnvironment, Trust};
use super::watch::LOOK_EVERY;
use crate::ledger::Ledger;
use serde_json::json;
use std::path::PathBuf;
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::time::sleep;
use vaultquake_client::{TlsMaterial, TlsVersions};
use vaultquake_cluster::backend::containers::{ApplicationContainer, ApplicationPlan, StartedContainer};
use vaultquake_cluster::backend::{Node, TenantAccess};
use vaultquake_cluster::machine::ports::{self, ReservedPort};
use vaultquake_cluster::machine::run_program;
use vaultquake_cluster::server::NO_CALLS_OUT;
use vaultquake_input::client_path::{CA_FILE, ROLE_ID_FILE, SECRET_ID_FILE};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{Application, ApplicationEvent, Event, bail};

const STARTS_WITHIN: Duration = Duration::from_secs(120);
/// An application that only gets rejections for so long lacks something.
const REJECTED_FOR_MAX: Duration = Duration::from_secs(15);
const CHECK_EVERY: Duration = Duration::from_secs(1);
const CHECK_WITHIN: Duration = Duration::from_secs(5);
/// OpenSSL, curl, Python and Node.js do not know VAULT_CACERT.
const CA_VARIABLES: [&str; 6] = [
    "VAULT_CACERT",
    "BAO_CACERT",
    "SSL_CERT_FILE",
    "CURL_CA_BUNDLE",
    "REQUESTS_CA_BUNDLE",
    "NODE_EXTRA_CA_CERTS",
];

pub(super) struct RunningApplication {
    pub spec: Application,
    pub ledger: Arc<Ledger>,
    /// For an image it has only the variables.
    command: Command,
    container: Option<Arc<dyn ApplicationContainer>>,
    folder: PathBuf,
    port: ReservedPort,
    http: reqwest::Client,
    token: (String, Duration),
    life: Mutex<Life>,
}

enum Instance {
    Process(Box<Process>),
    Container(Box<dyn StartedContainer>),
}

impl Instance {
    /// How it ended, or the error of the engine.
    fn ended(&mut self) -> Option<Result<String>> {
        match self {
            Self::Process(process) => process.ended().map(Ok),
            Self::Container(container) => Some(container.ended()?.map(|code| format!("exit code {code}"))),
        }
    }
}

#[derive(Default)]
struct Life {
    process: Option<Instance>,
    began_during_fault: bool,
    awaits_restart: bool,
    is_healthy: Option<bool>,
    why_ended: Option<String>,
}

impl RunningApplication {
    pub async fn prepare(
        spec: &Application,
        setting: &ClientEnvironment<'_>,
        trust: &Trust,
        services: &[Node],
    ) -> Result<(Arc<Self>, Recorder)> {
        let access = create_access(spec, setting).await?;
        let mut recorder =
            Recorder::start(&spec.id, upstream(&spec.route, setting, services)?, setting, trust, None)
                .await?;
        let files = [(ROLE_ID_FILE, &*access.role_id), (SECRET_ID_FILE, &access.secret_id)];
        let folder = setting.folder(&spec.id, Some(trust), &files)?;
        let port = ports::reserve(1)?.remove(0);

        let image = spec.program.image().zip(setting.docker);
        let mut command = if image.is_some() { Command::new("") } else { local_command(spec)? };
        command.envs(NO_CALLS_OUT);
        for prefix in ["VAULT", "BAO"] {
            let values = [
                ("ADDR", &recorder.url),
                ("TOKEN", &access.token),
                ("ROLE_ID", &access.role_id),
                ("SECRET_ID", &access.secret_id),
            ];
            command.envs(values.map(|(name, value)| (format!("{prefix}_{name}"), value)));
        }
        let direct = format!(
            "127.0.0.1,{}",
            std::env::var("no_proxy").or(std::env::var("NO_PROXY")).unwrap_or_default()
        );
        command.envs(["NO_PROXY", "no_proxy"].map(|name| (name, &direct)));
        command.envs(CA_VARIABLES.map(|name| (name, folder.join(CA_FILE))));
        command
            .env("VQ_ROLE_ID_FILE", folder.join(ROLE_ID_FILE))
            .env("VQ_SECRET_ID_FILE", folder.join(SECRET_ID_FILE));
        command.env("VQ_APPROLE_MOUNT", setting.approle_mount()).env("PORT", port.port().to_string());
        command.envs(setting.database.iter().flat_map(|database| database.variables()));

        let mut container = None;
        if let Some((image, docker)) = image {
            let env = command
                .get_envs()
                .filter_map(|(name, value)| Some(format!("{}={}", name.display(), value?.display())))
                .collect();
            let arguments = spec.program.command[1..].to_vec();
            let plan = ApplicationPlan { id: &spec.id, image, arguments, env, folder: &folder };
            container = Some(docker.create_application(plan).await?);
        }
        let tls = TlsMaterial::unverified(None)?.client_config(TlsVersions::All)?;
        // An application may redirect its health check, as it may a probe of Kubernetes.
        let http = reqwest::Client::builder()
            .redirect(reqwest::redirect::Policy::default())
            .no_proxy()
            .timeout(CHECK_WITHIN)
            .tls_backend_preconfigured(tls)
            .build()?;
        let ledger = recorder.ledger.clone();
        let token = (access.token, token_ttl(spec, setting));
        let application = Arc::new(Self {
            spec: spec.clone(),
            ledger,
            command,
            container,
            folder,
            port,
            http,
            token,
            life: Mutex::default(),
        });
        if spec.is_probed_by_url() && application.check_health().await == Some(true) {
            bail!("its health check passes before it runs; end the program that listens there");
        }
        recorder.spawn(application.clone().supervise());
        recorder.spawn(application.clone().keep_checking_health());
        Ok((application, recorder))
    }

    pub fn start(&self, during_fault: bool) {
        self.ledger.give_token(&self.token.0, self.token.1);
        self.ledger.note_start(during_fault);
        let started = match &self.container {
            Some(container) => Ok(Instance::Container(container.clone().start())),
            None => Process::start(copy(&self.command), &self.folder, None, Vec::new())
                .map(|it| Instance::Process(it.into())),
        };
        *self.life.lock().unwrap() = match started {
            Ok(process) => {
                Life { process: Some(process), began_during_fault: during_fault, ..Life::default() }
            }
            Err(error) => self.failed(error.into()),
        };
    }

    /// That is no failure of the application.
    fn failed(&self, reason: String) -> Life {
        self.ledger.record(ApplicationEvent::Stopped);
        self.ledger
            .journal
            .write(Event::HarnessError { reason: format!("{} could not be run: {reason}", self.spec.id) });
        Life { why_ended: Some(reason), ..Life::default() }
    }

    pub fn stop(&self) {
        self.ledger.record(ApplicationEvent::Stopped);
        *self.life.lock().unwrap() = Life::default();
        self.ledger.give_token(&self.token.0, self.token.1);
    }

    pub fn works(&self) -> bool {
        self.ledger.is_served()
            && (self.spec.probe.is_none() || self.life.lock().unwrap().is_healthy == Some(true))
    }

    pub fn has_ended(&self) -> bool {
        let life = self.life.lock().unwrap();
        life.process.is_none() && !life.awaits_restart
    }

    pub async fn wait_until_it_works(&self) -> Result<()> {
        let began = Instant::now();
        let mut rejected = None;
        loop {
            let missing = self.ledger.missing();
            let why_ended = self.life.lock().unwrap().why_ended.clone();
            rejected = rejected.or(missing.as_ref().map(|_| Instant::now()));
            let is_late = began.elapsed() > STARTS_WITHIN
                || !self.ledger.is_served() && rejected.is_some_and(|at| at.elapsed() > REJECTED_FOR_MAX);
            let what = match why_ended {
                Some(reason) => reason,
                None if self.works() => return Ok(()),
                None if !is_late => {
                    sleep(LOOK_EVERY).await;
                    continue;
                }
                None if self.ledger.is_served() => {
                    format!("its health check did not pass in {} s", began.elapsed().as_secs())
                }
                None => format!(
                    "no request succeeded in {} s; it must use VAULT_ADDR and trust VAULT_CACERT",
                    began.elapsed().as_secs()
                ),
            };
            let missing = missing.map(|missing| format!("; {missing}")).unwrap_or_default();
            bail!("{what}{missing}; its output is in private/clients/{}/log", self.spec.id);
        }
    }

    /// An application that refuses to start without the cluster is started again when that is back.
    async fn supervise(self: Arc<Self>) {
        loop {
            sleep(CHECK_EVERY).await;
            let mut life = self.life.lock().unwrap();
            let ended = life.process.as_mut().and_then(Instance::ended);
            if let Some(Err(error)) = ended {
                *life = self.failed(error.into());
            } else if let Some(Ok(how)) = ended {
                let is_restarted = self.spec.restart || life.began_during_fault && !self.ledger.is_served();
                *life = Life {
                    awaits_restart: is_restarted,
                    why_ended: Some(format!("it ended with {how}")),
                    ..Life::default()
                };
                self.ledger.record(ApplicationEvent::Exited { how, is_restarted });
            } else if life.awaits_restart && self.ledger.route_serves() {
                drop(life);
                self.start(false);
            }
        }
    }

    async fn keep_checking_health(self: Arc<Self>) {
        while let Some(passes) = self.check_health().await {
            if self.life.lock().unwrap().is_healthy.replace(passes) != Some(passes) {
                self.ledger.record(ApplicationEvent::Health { passes });
            }
            sleep(CHECK_EVERY).await;
        }
    }

    /// `None` if it has no health check.
    async fn check_health(&self) -> Option<bool> {
        let probe = self.spec.probe.as_ref()?.replace("{port}", &self.port.port().to_string());
        if self.spec.is_probed_by_url() {
            return Some(
                self.http.get(probe).send().await.is_ok_and(|response| response.status().is_success()),
            );
        }
        let mut shell = Command::new("sh");
        shell.args(["-c", &probe]).current_dir(self.spec.program.working_folder());
        shell.env_clear().envs(self.command.get_envs().filter_map(|(name, value)| Some((name, value?))));
        Some(
            run_program(shell, Vec::new(), CHECK_WITHIN, 0)
                .await
                .is_ok_and(|end| end.status.is_some_and(|status| status.success())),
        )
    }
}

fn local_command(spec: &Application) -> Result<Command> {
    let mut command = command_of(&spec.program)?;
    command.args(spec.program.arguments("{mount}", "{path}")).current_dir(spec.program.working_folder());
    // Those of the user would lead it to another cluster.
    let is_of_a_cluster = |name: &str| name.starts_with("VAULT_") || name.starts_with("BAO_");
    command.envs(std::env::vars_os().filter(|(name, _)| !is_of_a_cluster(&name.to_string_lossy())));
    Ok(command)
}

fn token_ttl(spec: &Application, setting: &ClientEnvironment) -> Duration {
    spec.approle.token_ttl.unwrap_or(setting.scenario.blueprint.approle.token_ttl).0
}

/// The token is periodic, because an application without a login could not replace it.
async fn create_access(spec: &Application, setting: &ClientEnvironment<'_>) -> Result<TenantAccess> {
    let operator = setting.operator()?;
    let policy = format!("{}application-{}", setting.prefix, spec.id);
    let rules = provide_secrets(spec.secrets.as_ref(), setting, &operator)
        .await
        .context("its secrets cannot be created")?;
    operator.post(&format!("sys/policies/acl/{policy}"), json!({ "policy": rules })).await?;
    let mut role = role_options(&spec.id, &spec.approle, setting);
    if let Some(policies) = role["token_policies"].as_array_mut() {
        policies.push(policy.into());
    }
    let period = format!("{}s", token_ttl(spec, setting).as_secs());
    let token = setting.create_token(json!({ "policies": role["token_policies"], "period": period })).await?;
    Ok(TenantAccess { token, ..create_login(&spec.id, setting, &operator, role, false).await? })
}
