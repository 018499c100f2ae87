//! The application's own health check.

use crate::client_path::client::copy;
use std::process::Command;
use std::time::Duration;
use vaultquake_client::{TlsMaterial, TlsVersions};
use vaultquake_cluster::machine::run_program;
use vaultquake_model::Application;
use vaultquake_model::error::Result;

const CHECK_WITHIN: Duration = Duration::from_secs(5);

pub enum HealthCheck {
    Url(reqwest::Client, String),
    Shell(Box<Command>),
}

impl HealthCheck {
    /// A line for the shell gets the variables of `application`.
    pub fn new(spec: &Application, port: u16, application: &Command) -> Result<Option<Self>> {
        let Some(probe) = &spec.probe else { return Ok(None) };
        let probe = probe.replace("{port}", &port.to_string());
        if !spec.is_probed_by_url() {
            let mut shell = Command::new("sh");
            shell.args(["-c", &probe]).current_dir(spec.program.working_folder());
            shell.env_clear().envs(application.get_envs().filter_map(|(name, value)| Some((name, value?))));
            return Ok(Some(Self::Shell(shell.into())));
        }
        let tls = TlsMaterial::unverified(None)?.client_config(TlsVersions::All)?;
        // An application may redirect its health check, as it may a probe of Kubernetes.
        let client = reqwest::Client::builder()
            .redirect(reqwest::redirect::Policy::default())
            .no_proxy()
            .timeout(CHECK_WITHIN)
            .tls_backend_preconfigured(tls)
            .build()?;
        Ok(Some(Self::Url(client, probe)))
    }

    pub async fn passes(&self) -> bool {
        match self {
            Self::Url(client, url) => client.get(url).send().await.is_ok_and(|it| it.status().is_success()),
            Self::Shell(shell) => run_program(copy(shell), Vec::new(), CHECK_WITHIN, 0)
                .await
                .is_ok_and(|end| end.status.is_some_and(|status| status.success())),
        }
    }
}
