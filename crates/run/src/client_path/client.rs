//! Gives a client a role, a secret id and an address, and starts it.

use super::process::{Process, command_of};
use super::setting::{Setting, Trust};
use super::watch::{Delivery, Subject, Watch};
use crate::action::Redactor;
use serde_json::{Value, json};
use std::path::Path;
use std::process::Command;
use std::sync::Mutex;
use vaultquake_client::Client;
use vaultquake_cluster::backend::{Credentials, Node, TenantAccess};
use vaultquake_cluster::bootstrap::{BootstrapError, login, policy_name};
use vaultquake_cluster::machine::ports;
use vaultquake_load::ProgramPlan;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::input::client_path::{
    AgentAddresses, CA_FILE, LOGIN_TOKEN_FILE, ROLE_ID_FILE, SECRET_FILE, SECRET_ID_FILE, TOKEN_FILE,
    agent_config,
};
use vaultquake_model::{ClientKind, Role, Route, RunningClient};

const CONFIG: &str = "client.hcl";

/// Also returns its listener, if it has one. `services` are those that already run.
pub(super) async fn start(
    client: &RunningClient,
    setting: &Setting<'_>,
    trust: &Trust,
    services: &[Node],
) -> Result<(Watch, Option<Node>)> {
    tracing::info!("starting the client {}", client.id);
    let upstream = &upstream(&client.route, setting, services)?.endpoint.url;
    let name = secret_name(client);
    let secret_path = setting.keys.path_beside("data", 0, &name);
    let approle_mount = &format!("{}{}", setting.prefix, setting.scenario.blueprint.approle.mount);
    let ports = ports::reserve(1)?;
    let listen = &ports[0].addr().to_string();
    let connection = &Vec::from_iter(upstream.starts_with("https").then(|| ("ca_cert", json!(CA_FILE))));
    let at = AgentAddresses {
        upstream,
        listen,
        auth_mount: approle_mount,
        secret_path: &secret_path,
        role: "",
        connection,
    };
    let config = agent_config(client, &at).map_err(|error| error.why)?;

    let is_own = client.kind == ClientKind::Command;
    let nodes = nodes_with_token(setting)?;
    let leader = &nodes[setting.view.followed()];
    let own = create_login(client, setting, leader, approle_mount, is_own || config.needs_token).await;
    let own = own.context("its login cannot be created")?;
    let mut files = vec![(ROLE_ID_FILE, own.role_id.as_str()), (SECRET_ID_FILE, &own.secret_id)];
    files.extend(config.needs_token.then_some((LOGIN_TOKEN_FILE, own.token.as_str())));
    files.extend((!is_own).then_some((CONFIG, config.text.as_str())));
    let folder = setting.folder(&client.id, Some(trust), &files)?;

    let mut command = command_of(&client.program)?;
    let plan = ProgramPlan::new(setting.private, Default::default())?;
    plan.trusting(Some(trust.ca_file.clone()), None).set_client_env(&mut command, upstream, &own.token);
    if is_own {
        command.env("VQ_APPROLE_MOUNT", approle_mount);
        own_program(&mut command, client, setting.keys.mount(), &setting.keys.below_mount(0, &name), &folder);
    } else {
        command.args([client.kind.name(), "-config", CONFIG]).current_dir(&folder);
        command.env_remove("VAULT_TOKEN").env_remove("BAO_TOKEN");
    }
    let listener = (!is_own).then(|| trust.service(&client.id, &format!("http://{listen}"))).transpose()?;
    let delivery = match listener.as_ref().filter(|_| client.kind == ClientKind::Proxy) {
        Some(listener) => {
            let proxy = Client::new(&listener.endpoint)?;
            Delivery::Listener { proxy: Box::new(proxy), adds_token: config.adds_token }
        }
        None => Delivery::File,
    };
    let secrets =
        Credentials { tenants: [&setting.access.tenants[..], &[own]].concat(), ..setting.access.clone() };
    let process = Process::start(command, &folder, (!is_own).then(|| Redactor::new(&secrets)), ports)?;
    let subject = Subject::Process { process: Mutex::new(process), folder, delivery };
    Ok((Watch::new(&client.id, subject, secret_path, nodes, setting), listener))
}

fn upstream<'a>(route: &Route, setting: &Setting<'a>, services: &'a [Node]) -> Result<&'a Node> {
    let Setting { nodes, view, .. } = *setting;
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

pub(super) fn secret_name(client: &RunningClient) -> String {
    format!("watched-{}", client.id)
}

/// With the operator's token, in the order of the view.
pub(super) fn nodes_with_token(setting: &Setting) -> Result<Vec<Client>> {
    let nodes = setting.nodes.iter().map(|node| Client::new(&node.endpoint));
    nodes.map(|client| Ok(client?.with_token(&setting.access.root_token))).collect()
}

/// The role has the policies of the first tenant. If load goes through the client, it has those of all tenants, because
/// the client may replace their tokens with its own.
pub(super) fn role_options(client: &RunningClient, setting: &Setting) -> Value {
    let (scenario, prefix) = (setting.scenario, setting.prefix);
    let approle = &scenario.blueprint.approle;
    let has_load = scenario.load.iter().any(|load| load.route == Route::Service(client.id.clone()));
    let tenants = setting.access.tenants.iter().take(if has_load { usize::MAX } else { 1 });
    let of_tenant = |tenant: &TenantAccess| -> Vec<String> {
        approle
            .policies
            .iter()
            .map(|policy| format!("{prefix}{}", policy_name(policy, &tenant.tenant_id)))
            .collect()
    };
    let mut body = json!({ "token_policies": tenants.flat_map(of_tenant).collect::<Vec<_>>() });
    let mut options = client.approle.clone();
    options
        .token_ttl
        .get_or_insert(approle.token_ttl.min(options.token_max_ttl.unwrap_or(approle.token_ttl)));
    options.token_max_ttl =
        options.token_max_ttl.or(approle.token_max_ttl.filter(|max| Some(*max) >= options.token_ttl));
    options.options().into_iter().for_each(|(name, value)| body[name] = value.into());
    body
}

/// The token comes from another secret id, which leaves all uses to the client.
async fn create_login(
    client: &RunningClient,
    setting: &Setting<'_>,
    operator: &Client,
    mount: &str,
    with_token: bool,
) -> Result<TenantAccess, BootstrapError> {
    let role = format!("auth/{mount}/role/{}client-{}", setting.prefix, client.id);
    operator.post(&role, role_options(client, setting)).await?;
    let role_id = text(&operator.get(&format!("{role}/role-id")).await?.body["data"]["role_id"]);
    let mut access =
        TenantAccess { role_id, secret_id: secret_id(operator, &role).await?, ..Default::default() };
    if with_token {
        access.token = login(operator, mount, &access.role_id, &secret_id(operator, &role).await?).await?.0;
    }
    Ok(access)
}

async fn secret_id(operator: &Client, role: &str) -> Result<String, BootstrapError> {
    let create = || async {
        let created = operator.post(&format!("{role}/secret-id"), json!({})).await?;
        Ok::<_, BootstrapError>(text(&created.body["data"]["secret_id"]))
    };
    let first = create().await?;
    // Vault's tidying, once a minute, can destroy a secret id that is being created (docs/findings.md).
    match operator.post(&format!("{role}/secret-id/lookup"), json!({ "secret_id": first })).await {
        Ok(found) if found.status == 200 => Ok(first),
        _ => create().await,
    }
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}
