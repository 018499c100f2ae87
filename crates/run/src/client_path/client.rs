//! Gives a client a role, a secret id and an address, and starts it on this machine.

use super::process::{Process, Starter, command_of};
use super::role::{Issued, create_login, nodes_with_token, role_options, secret_name};
use super::setting::{ClientEnvironment, Trust};
use super::watch::{Delivery, Subject, Watch};
use crate::redact::Redactor;
use serde_json::json;
use std::path::Path;
use std::process::Command;
use std::sync::Mutex;
use vaultquake_client::Client;
use vaultquake_cluster::backend::{Credentials, Node};
use vaultquake_cluster::machine::ports;
use vaultquake_input::client_path::{
    AgentAddresses, CA_FILE, LOGIN_TOKEN_FILE, ROLE_ID_FILE, SECRET_FILE, SECRET_ID_FILE, TOKEN_FILE,
    agent_config,
};
use vaultquake_load::ProgramPlan;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{ClientKind, FileDifference, Placement, Role, Route, RunningClient};

const CONFIG: &str = "client.hcl";

/// Also returns its listener, if it has one.
pub(super) async fn start(
    client: &RunningClient,
    setting: &ClientEnvironment<'_>,
    trust: &Trust,
    upstream: &str,
) -> Result<(Watch, Option<Node>)> {
    tracing::info!("starting the client {}", client.id);
    let name = secret_name(client);
    let secret_path = setting.keys.path_beside("data", 0, &name);
    let approle_mount = &setting.approle_mount();
    let ports = ports::reserve(1)?;
    let listen = &ports[0].addr().to_string();
    let connection =
        &upstream.starts_with("https").then(|| ("ca_cert", json!(CA_FILE))).into_iter().collect::<Vec<_>>();
    let at = AgentAddresses {
        upstream,
        listen,
        auth_mount: approle_mount,
        secret_path: &secret_path,
        role: "",
        connection,
    };
    let config = agent_config(client, &at).map_err(|error| error.reason)?;
    setting.account.note(client.config.as_ref().map(|file| {
        let reason = match &setting.scenario.deployment.hosts.placement {
            Placement::Rewritten(reason) => reason,
            _ => "it could get no host of its own",
        };
        let done = format!("The file was rewritten ({reason}): {}.", config.changes.join("; "));
        FileDifference::decisive(done, "its address, login, listeners and templates").in_file(&file.path)
    }));

    let is_own = client.kind == ClientKind::Command;
    let nodes = nodes_with_token(setting)?;
    let leader = &nodes[setting.view.followed()];
    let role = role_options(&client.id, &client.approle, setting);
    let issued = if is_own || config.needs_token { Issued::SecretIdAndToken } else { Issued::SecretId };
    let login = create_login(&client.id, setting, leader, role, issued).await;
    let login = login.context("its login cannot be created")?;
    let mut files = vec![(ROLE_ID_FILE, login.role_id.as_str()), (SECRET_ID_FILE, &login.secret_id)];
    if config.needs_token {
        files.push((LOGIN_TOKEN_FILE, login.token.as_str()));
    }
    if !is_own {
        files.push((CONFIG, config.text.as_str()));
    }
    let folder = setting.folder(&client.id, Some(trust), &files)?;

    let mut command = command_of(&client.program)?;
    let plan = ProgramPlan::new(setting.private, Default::default())?;
    plan.trusting(Some(trust.ca_file.clone()), None).set_client_env(&mut command, upstream, &login.token);
    if is_own {
        command.env("VQ_APPROLE_MOUNT", approle_mount);
        own_program(&mut command, client, setting.keys.mount(), &setting.keys.below_mount(0, &name), &folder);
    } else {
        command.args([client.kind.name(), "-config", CONFIG]).current_dir(&folder);
        command.env_remove("VAULT_TOKEN").env_remove("BAO_TOKEN");
    }
    let listener = if !is_own { Some(trust.service(&client.id, &format!("http://{listen}"))?) } else { None };
    let delivery = match listener.as_ref() {
        Some(listener) if client.kind == ClientKind::Proxy => {
            let proxy = Client::new(&listener.endpoint)?;
            Delivery::Listener { proxy: Box::new(proxy), adds_token: config.adds_token }
        }
        _ => Delivery::File(folder.join(SECRET_FILE)),
    };
    let secrets =
        Credentials { tenants: [&setting.access.tenants[..], &[login]].concat(), ..setting.access.clone() };
    let token_file = folder.join(TOKEN_FILE);
    let starter: Starter = Box::new(move || {
        let _reserved = &ports;
        Process::start(copy(&command), &folder, (!is_own).then(|| Redactor::new(&secrets)), Vec::new())
    });
    let process = Mutex::new(starter()?);
    let restarts = client.setup.restart;
    let subject = Subject::Process { process, token_file, delivery, starter, restarts };
    Ok((Watch::new(&client.id, subject, secret_path, nodes, setting), listener))
}

pub(super) fn upstream<'a>(
    route: &Route,
    setting: &ClientEnvironment<'a>,
    services: &'a [Node],
) -> Result<&'a Node> {
    let ClientEnvironment { nodes, view, .. } = *setting;
    let found = match route {
        Route::Service(id) => services.iter().find(|service| service.id.as_str() == id),
        Route::Node(id) => nodes.iter().find(|node| node.id == *id),
        Route::Standby => {
            (0..nodes.len()).find(|index| view.role(*index) == Role::Standby).map(|index| &nodes[index])
        }
        Route::Leader | Route::Any | Route::Healthy => nodes.get(view.followed()),
    };
    found.ok_or_else(|| format!("nothing fits its route `{route}`").into())
}

fn own_program(command: &mut Command, client: &RunningClient, mount: &str, path: &str, folder: &Path) {
    command.args(client.program.arguments(mount, path)).current_dir(client.program.working_folder());
    command.env("VQ_MOUNT", mount).env("VQ_PATH", path);
    let files = [
        ("VQ_ROLE_ID_FILE", ROLE_ID_FILE),
        ("VQ_SECRET_ID_FILE", SECRET_ID_FILE),
        ("VQ_SECRET_FILE", SECRET_FILE),
        ("VQ_TOKEN_FILE", TOKEN_FILE),
    ];
    command.envs(files.map(|(variable, name)| (variable, folder.join(name))));
}

/// Copies a command that inherits no variables.
pub(super) fn copy(command: &Command) -> Command {
    let mut copy = Command::new(command.get_program());
    copy.args(command.get_args()).current_dir(command.get_current_dir().unwrap_or(".".as_ref()));
    copy.env_clear().envs(command.get_envs().filter_map(|(name, value)| Some((name, value?))));
    copy
}
