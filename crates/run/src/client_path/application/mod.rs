//! Starts an application of the user behind a recorder, and watches its process and its health check.

mod access;
mod environment;
mod health;
mod launcher;
mod login;
mod long_ttls;
mod output;
mod supervisor;

use super::client::upstream;
use super::process::LOG;
use super::recorder::{Recorder, RecorderOptions};
use super::setting::{ClientEnvironment, Trust};
use super::watch::LOOK_EVERY;
use crate::ledger::{Ledger, RENEW_SELF};
use access::Access;
use health::HealthCheck;
use launcher::Launcher;
use output::OutputSearch;
use serde_json::json;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};
use supervisor::Supervision;
use tokio::time::sleep;
use vaultquake_client::Client;
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::machine::ports::{self, ReservedPort};
use vaultquake_input::client_path::{ROLE_ID_FILE, SECRET_ID_FILE};
use vaultquake_model::error::Result;
use vaultquake_model::{Application, ApplicationEvent, bail};

const STARTS_WITHIN: Duration = Duration::from_secs(120);
/// An application that only gets rejections for so long lacks something.
const REJECTED_FOR_MAX: Duration = Duration::from_secs(15);
const CHECK_EVERY: Duration = Duration::from_secs(1);

pub(super) struct RunningApplication {
    pub spec: Application,
    pub ledger: Arc<Ledger>,
    access: Access,
    /// One for each of its tokens.
    launchers: Vec<Launcher>,
    /// At the address of its route.
    operator: Client,
    /// Whether the scenario has faults, before which a job runs a second time.
    has_faults: bool,
    supervision: Mutex<Supervision>,
    output: Mutex<OutputSearch>,
    _port: ReservedPort,
}

impl RunningApplication {
    pub async fn prepare(
        spec: &Application,
        setting: &ClientEnvironment<'_>,
        trust: &Trust,
        services: &[Node],
    ) -> Result<(Arc<Self>, Recorder)> {
        let mut access = Access::create(spec, setting).await?;
        let files = [(ROLE_ID_FILE, &*access.logins.role_id), (SECRET_ID_FILE, &access.logins.secret_id)];
        let folder = setting.folder(&spec.id, Some(trust), &files)?;
        let mut login = login::provide(spec, setting, &folder, &mut access).await?;
        let route = upstream(&spec.route, setting, services)?;
        let options = RecorderOptions {
            host: None,
            logins: access.logins.clone(),
            certificates: login.certificates.take(),
        };
        let mut recorder = Recorder::start(&spec.id, route, setting, trust, options).await?;
        let port = ports::reserve(1)?.remove(0);

        let mut variables = environment::variables(setting, &access, &recorder.url, &folder)?;
        variables.push(("PORT".into(), port.port().to_string().into()));
        variables.append(&mut login.variables);
        let service_account = login.service_account.as_deref();
        let mut launchers = Vec::new();
        for (index, token) in access.tokens.iter().enumerate() {
            let name = if index == 0 { spec.id.clone() } else { format!("{}.{index}", spec.id) };
            let variables = environment::with_token(&variables, token);
            launchers.push(Launcher::new(spec, &name, setting, variables, &folder, service_account).await?);
        }
        let health = HealthCheck::new(spec, port.port(), launchers[0].command())?;
        if let Some(health) = &health
            && spec.is_probed_by_url()
            && health.passes().await
        {
            bail!("its health check passes before it runs; end the program that listens there");
        }
        let application = Arc::new(Self {
            spec: spec.clone(),
            ledger: recorder.ledger.clone(),
            access,
            launchers,
            operator: Client::new(&route.endpoint)?.with_token(&setting.access.root_token),
            has_faults: !setting.scenario.timeline.is_empty(),
            supervision: Mutex::new(Supervision::new(spec)),
            output: Mutex::new(OutputSearch::new(folder.join(LOG), spec.prints_token)),
            _port: port,
        });
        recorder.spawn(application.clone().supervise());
        recorder.spawn(application.clone().renew_later_tokens());
        recorder.spawn(application.clone().keep_searching_output());
        if let Some(health) = health {
            recorder.spawn(application.clone().keep_checking(health));
        }
        if let Some(jwt_file) = login.jwt_file {
            recorder.spawn(jwt_file.keep_replacing(setting.journal.clone()));
        }
        Ok((application, recorder))
    }

    fn supervision(&self) -> MutexGuard<'_, Supervision> {
        self.supervision.lock().unwrap()
    }

    pub async fn wait_until_it_works(&self) -> Result<()> {
        let began = Instant::now();
        let mut rejected = None;
        loop {
            let missing = self.ledger.missing();
            let exit_description = self.supervision().exit_description.clone();
            rejected = rejected.or(missing.as_ref().map(|_| Instant::now()));
            let is_late = began.elapsed() > STARTS_WITHIN
                || !self.ledger.is_served() && rejected.is_some_and(|at| at.elapsed() > REJECTED_FOR_MAX);
            let what = match exit_description {
                // A short job may end before anyone has looked. The judge reads how it ended.
                _ if self.works() => return Ok(()),
                Some(reason) => reason,
                None if !is_late => {
                    sleep(LOOK_EVERY).await;
                    continue;
                }
                None if self.ledger.is_served() => {
                    format!("its health check did not pass in {} s", began.elapsed().as_secs())
                }
                None => format!("no request succeeded in {} s", began.elapsed().as_secs()),
            };
            let help = missing.or_else(|| self.help_without_requests());
            let help = help.map(|help| format!("; {help}")).unwrap_or_default();
            bail!("{what}{help}; its output is in private/clients/{}/log", self.spec.id);
        }
    }

    fn help_without_requests(&self) -> Option<String> {
        if self.ledger.has_sent_requests() {
            return None;
        }
        let login = match (&self.spec.login, self.launchers[0].service_account_error()) {
            (None, _) => {
                ", and needs --app-login if it logs in as a pod, with a JWT or with a certificate".into()
            }
            (_, Some(reason)) => format!(", and find its token in VQ_JWT_FILE, because {reason}"),
            (_, None) => String::new(),
        };
        Some(format!("it sent no request, so it must use VAULT_ADDR and trust VAULT_CACERT{login}"))
    }

    async fn keep_checking(self: Arc<Self>, health: HealthCheck) {
        loop {
            self.ledger.note_probe(true);
            let passes = health.passes().await;
            self.ledger.note_probe(false);
            if self.supervision().is_healthy.replace(passes) != Some(passes) {
                self.ledger.record(ApplicationEvent::Health { passes });
            }
            sleep(CHECK_EVERY).await;
        }
    }

    async fn keep_searching_output(self: Arc<Self>) {
        loop {
            sleep(CHECK_EVERY).await;
            // A container has no log until it starts.
            let _ = self.output.lock().unwrap().advance(&self.ledger);
        }
    }

    /// Ends it for good. If its output cannot be read, the judge says that it was not searched.
    pub fn end(&self) {
        self.stop();
        let _ = self.output.lock().unwrap().finish(&self.ledger);
    }

    async fn renew_later_tokens(self: Arc<Self>) {
        let client = self.operator.clone().with_timeout(Some(CHECK_EVERY));
        loop {
            sleep(CHECK_EVERY).await;
            let current = self.supervision().token;
            for token in &self.access.tokens[current + 1..] {
                // The next attempt may succeed, and the judge notices a token that has ended.
                let _ = client.with_token(token).post(RENEW_SELF, json!({})).await;
            }
        }
    }
}
