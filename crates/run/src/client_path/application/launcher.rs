//! Starts an application as a process or as a container, as often as it is asked to.

use super::environment::Variables;
use crate::client_path::client::copy;
use crate::client_path::process::{Process, command_of};
use crate::client_path::setting::ClientEnvironment;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use vaultquake_cluster::backend::containers::{ApplicationContainer, ApplicationPlan, StartedContainer};
use vaultquake_cluster::machine::{FolderView, describe};
use vaultquake_model::Application;
use vaultquake_model::error::Result;

/// Where a pod finds its token.
const SERVICE_ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

pub struct Launcher {
    /// For an image it has only the variables.
    command: Command,
    container: Option<Arc<dyn ApplicationContainer>>,
    /// For a process that logs in as a pod.
    view: Option<std::io::Result<FolderView>>,
    folder: PathBuf,
}

/// Dropping it ends the application.
pub enum Instance {
    Process(Box<Process>),
    Container(Box<dyn StartedContainer>),
}

pub struct Exit {
    /// Such as `exit code 1`.
    pub how: String,
    pub is_success: bool,
}

impl Launcher {
    /// The application finds `service_account` where a pod does. `name` is unique in the run.
    pub async fn new(
        spec: &Application,
        name: &str,
        setting: &ClientEnvironment<'_>,
        variables: Variables,
        folder: &Path,
        service_account: Option<&Path>,
    ) -> Result<Self> {
        let Some((image, docker)) = spec.program.image().zip(setting.docker) else {
            let mut command = local_command(spec)?;
            command.envs(variables);
            let view = service_account.map(|account| {
                FolderView::new(account, SERVICE_ACCOUNT.as_ref(), &folder.join("views").join(name))
            });
            return Ok(Self { command, container: None, view, folder: folder.to_owned() });
        };
        let plan = ApplicationPlan {
            id: name,
            image,
            arguments: spec.program.command[1..].to_vec(),
            env: variables.iter().map(|(name, value)| format!("{name}={}", value.display())).collect(),
            folder,
            service_account: service_account.map(|account| (account, SERVICE_ACCOUNT)),
        };
        let container = Some(docker.create_application(plan).await?);
        let mut command = Command::new("");
        command.envs(variables);
        Ok(Self { command, container, view: None, folder: folder.to_owned() })
    }

    pub fn command(&self) -> &Command {
        &self.command
    }

    pub fn service_account_error(&self) -> Option<String> {
        let error = self.view.as_ref()?.as_ref().err()?;
        Some(format!("this machine allows no mount at {SERVICE_ACCOUNT} ({error})"))
    }

    pub fn start(&self) -> Result<Instance> {
        if let Some(container) = &self.container {
            return Ok(Instance::Container(container.clone().start()));
        }
        let mut command = copy(&self.command);
        if let Some(Ok(view)) = &self.view {
            view.apply(&mut command);
        }
        Ok(Instance::Process(Process::start(command, &self.folder, None, Vec::new())?.into()))
    }
}

impl Instance {
    /// `None` while it runs. The error is that of the container engine.
    pub fn exit(&mut self) -> Option<Result<Exit>> {
        match self {
            Self::Process(process) => process
                .exit_status()
                .map(|status| Ok(Exit { how: describe(status), is_success: status.success() })),
            Self::Container(container) => Some(
                container
                    .ended()?
                    .map(|code| Exit { how: format!("exit code {code}"), is_success: code == 0 }),
            ),
        }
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
