//! The options that give a run the user's application.

use super::command_line::secret;
use super::path_parser;
use clap::Args;
use clap::builder::{NonEmptyStringValueParser, PossibleValuesParser, TypedValueParser};
use serde::Serialize;
use std::path::{Path, PathBuf};
use vaultquake_input::client_path::parse_secrets;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{
    Application, ApplicationKind, ConfigFile, InvariantId, Program, Route, Scenario, bail,
};
use vaultquake_scenario::{login_from_flag, real_ttls_from_flag};

#[derive(Args, Clone, Serialize)]
pub struct ApplicationOptions {
    /// Your application, as a line for the shell or as image:REF. It runs unchanged in place of the
    /// scenario's, and is judged by its requests
    #[arg(long, value_name = "COMMAND", value_parser = NonEmptyStringValueParser::new())]
    #[serde(serialize_with = "secret")]
    pub app: Option<String>,
    /// For --app: its health check, as a URL that must return 2xx or as a line for the shell
    #[arg(long, value_name = "CHECK", requires = "app", value_parser = NonEmptyStringValueParser::new())]
    #[serde(serialize_with = "secret")]
    pub probe: Option<String>,
    /// For --app: a YAML file with the paths that it uses, such as `secret/data/shop: { api_key: test }`
    #[arg(long, value_name = "FILE", requires = "app", value_parser = path_parser())]
    pub app_secrets: Option<PathBuf>,
    /// For --app: its login, if not AppRole or VAULT_TOKEN: kubernetes=ROLE, jwt=ROLE, cert=FILE or cert=new.
    /// Further keys follow after commas, such as mount=k8s
    #[arg(long, value_name = "LOGIN", requires = "app", value_parser = NonEmptyStringValueParser::new())]
    pub app_login: Option<String>,
    /// For --app: its TTLs in production, to which the result is projected, such as token=1h,lease=24h
    #[arg(long, value_name = "TTLS", requires = "app", value_parser = NonEmptyStringValueParser::new())]
    pub app_ttls: Option<String>,
    /// For --app: a job ends when its work is done, and a service meets every fault, however seldom it sends
    /// a request. By default its first run decides
    #[arg(long, value_name = "KIND", requires = "app", value_parser = kind_parser())]
    pub app_kind: Option<ApplicationKind>,
    /// For --app: its purpose is to print a token, so only a secret id in its output is a failure
    #[arg(long, requires = "app")]
    pub app_prints_token: bool,
}

fn kind_parser() -> impl TypedValueParser<Value = ApplicationKind> {
    PossibleValuesParser::new(ApplicationKind::ALL.map(ApplicationKind::name)).try_map(|name| {
        ApplicationKind::ALL
            .into_iter()
            .find(|kind| kind.name() == name)
            .ok_or("this is no kind of application")
    })
}

impl ApplicationOptions {
    /// The application keeps the route, the role and the limits of the one that it replaces.
    pub fn apply(&self, scenario: &mut Scenario) -> Result<()> {
        let Some(line) = &self.app else { return Ok(()) };
        let path = &mut scenario.deployment.client_path;
        if path.applications.len() > 1 {
            bail!("--app: {} has several applications; change their `command` in its file", scenario.name);
        }
        let mut id = name_of(line);
        while path.services().chain(path.clients.iter().map(|client| &*client.id)).any(|taken| taken == id) {
            id += "-2";
        }
        let command = if line.starts_with("image:") {
            line.split_whitespace().map(str::to_owned).collect()
        } else {
            ["sh", "-c", line].map(str::to_owned).into()
        };
        let program = Program {
            command,
            folder: Default::default(),
            timeout: Default::default(),
            failed: Default::default(),
            requires: None,
            found: None,
            server: None,
        };
        // Many faults keep the leader away for longer than an election.
        let node = if scenario.blueprint.nodes > 1 { Route::Standby } else { Route::Leader };
        let mut application = match path.applications.pop() {
            Some(replaced) => Application { id, program, ..replaced },
            None => {
                let route =
                    path.balancers.first().map_or(node, |balancer| Route::Service(balancer.id.clone()));
                Application::new(id, program, route)
            }
        };
        self.describe(&mut application)?;
        path.applications.push(application);
        let recovers = InvariantId::AppRecovers.name();
        if !scenario.expects(recovers) {
            scenario.expect.push(recovers.into());
        }
        Ok(())
    }

    fn describe(&self, application: &mut Application) -> Result<()> {
        application.probe = self.probe.clone();
        application.prints_token |= self.app_prints_token;
        application.kind = self.app_kind.or(application.kind);
        if application.kind == Some(ApplicationKind::Job) && application.probe.is_some() {
            bail!("--probe: a job has no health check, because its exit code is its result; remove --probe");
        }
        if let Some(path) = &self.app_secrets {
            application.secrets = Some(read(path).context("--app-secrets")?);
        }
        if let Some(value) = &self.app_login {
            application.login = Some(login_from_flag("--app-login", value, &mut application.approle)?);
        }
        if let Some(value) = &self.app_ttls {
            application.real_ttls = real_ttls_from_flag("--app-ttls", value)?;
        }
        Ok(())
    }
}

fn read(path: &Path) -> Result<ConfigFile> {
    let text = vaultquake_input::read_text(path)?;
    parse_secrets(&text)
        .map_err(|error| format!("{}:{}: {}; {}", path.display(), error.line, error.reason, error.help))?;
    Ok(ConfigFile { path: path.to_owned(), text })
}

/// The name of a file in the working folder, and rather a script than its interpreter. Any other word may be
/// a secret.
fn name_of(line: &str) -> String {
    let files = line.split_whitespace().map(Path::new).filter(|path| path.is_relative() && path.is_file());
    let stem = files
        .min_by_key(|path| path.extension().is_none())
        .and_then(|path| path.file_stem()?.to_str())
        .unwrap_or("app");
    stem.to_lowercase().replace(|letter: char| !letter.is_ascii_alphanumeric(), "-")
}
