//! Agents as pods of Kubernetes: which clients can be pods, their auth mount and role, and their way to the
//! servers.

use super::pod_hook::{PodAccount, PodHook};
use super::pod_starts::ClientPods;
use super::role::{nodes_with_token, role_options, secret_name};
use super::setting::ClientEnvironment;
use super::watch::{Subject, Watch};
use crate::redact::Redactor;
use serde_json::{Value, json};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};
use vaultquake_cluster::bootstrap::CreatedResource;
use vaultquake_input::client_path::{AgentAddresses, CA_FILE, agent_config};
use vaultquake_input::read_text;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{AttachFile, ClientKind, HookName, Route, RunningClient, Scenario, bail};

const HOOK_LOG: &str = "applications.log";
/// Only the containers of the pod reach it.
const LISTENER: &str = "127.0.0.1:8100";
/// A standby that serves requests may create the mount before its configuration is stored. It loads the CA of
/// Kubernetes only every 30 s, and refuses logins until then. That would count against the fault.
const STANDBYS_KNOW_AFTER: Duration = Duration::from_secs(32);

/// The command that runs pods next to the cluster, if it is in Kubernetes.
pub fn pod_command(file: &AttachFile) -> Option<&str> {
    file.nodes.first()?.hooks.get(&HookName::RunApplications).map(String::as_str)
}

/// Sets up the namespace for the pods of clients, and removes that again. So a missing right ends the run
/// before any node is disturbed.
pub(crate) async fn try_pod_setup(file: &AttachFile, program: &Path, private: &Path) -> Result<()> {
    let command = pod_command(file).ok_or("the cluster is not in Kubernetes")?;
    let (hook, _) = PodHook::start(command, program, private.join(HOOK_LOG), Vec::new()).await?;
    hook.close().await
}

/// Makes every client a pod that uses a service. The error says what cannot be one.
pub fn place_clients_in_pods(scenario: &mut Scenario) -> Result<()> {
    let path = &scenario.deployment.client_path;
    if !path.balancers.is_empty() {
        bail!("`balancers` need `--backend process`; on Kubernetes, use the route `service:active`");
    }
    if let Some(load) = scenario.load.iter().find(|load| path.provides(&load.route)) {
        bail!("no load can have the route `{}`: only its own pod reaches a sidecar", load.route);
    }
    for client in &mut scenario.deployment.client_path.clients {
        let refused = |reason: &str| bail!("on Kubernetes the client {} is a pod, {reason}", client.id);
        if client.kind != ClientKind::Agent {
            return refused("which needs `program: agent`");
        }
        if client.approle.secret_id_ttl.is_some() || client.approle.secret_id_num_uses.is_some() {
            return refused("which logs in with its service account; remove the options of its secret id");
        }
        client.route = match &client.route {
            Route::Leader => Route::Service("active".to_owned()),
            Route::Standby => Route::Service("standby".to_owned()),
            service if client.in_pod => service.clone(),
            _ => {
                return refused("which needs the route `service:all`, `service:active` or `service:standby`");
            }
        };
        client.in_pod = true;
    }
    Ok(())
}

/// What the pods of all clients share.
pub(super) struct PodSetup {
    pub hook: Arc<PodHook>,
    account: PodAccount,
    mount: String,
    /// The options of the Agent's block `vault`.
    connection: Vec<(&'static str, Value)>,
}

impl PodSetup {
    pub async fn start(setting: &ClientEnvironment<'_>) -> Result<Self> {
        let (file, program) = setting.attached.ok_or("the cluster is not in Kubernetes")?;
        let command = pod_command(file).ok_or("the cluster is not in Kubernetes")?;
        let mut files = Vec::new();
        let mut connection = Vec::new();
        let of_tls = [
            ("ca_cert", CA_FILE, &file.ca_cert),
            ("client_cert", "client.pem", &file.client_cert),
            ("client_key", "client.key", &file.client_key),
        ];
        for (option, name, path) in of_tls {
            let Some(path) = path else { continue };
            files.push((name.to_owned(), read_text(path)?));
            connection.push((option, json!(format!("../tls/{name}"))));
        }
        if file.tls_skip_verify {
            connection.push(("tls_skip_verify", json!(true)));
        }
        connection.extend(file.namespace.as_ref().map(|name| ("namespace", json!(name))));
        let log = setting.private.join(HOOK_LOG);
        let (hook, account) = PodHook::start(command, program, log, files).await?;
        Ok(Self { hook: Arc::new(hook), account, mount: format!("{}pods", setting.prefix), connection })
    }

    /// The servers review tokens with their own service account, as the charts intend.
    pub async fn enable_auth(&self, setting: &ClientEnvironment<'_>) -> Result<()> {
        let mount = &self.mount;
        let operator = &nodes_with_token(setting)?[setting.view.followed()];
        (setting.about_to_make)(&CreatedResource::Auth { path: mount.clone() })?;
        let began = Instant::now();
        let enabled = async {
            operator.post(&format!("sys/auth/{mount}"), json!({ "type": "kubernetes" })).await?;
            operator
                .post(&format!("auth/{mount}/config"), json!({ "kubernetes_host": self.account.api_url }))
                .await
        };
        enabled.await.context("the auth method kubernetes cannot be set up")?;
        let mut clients = setting.scenario.deployment.client_path.clients.iter();
        if clients.any(|client| client.route != Route::Service("active".to_owned())) {
            let seconds = STANDBYS_KNOW_AFTER.as_secs();
            setting
                .step(&format!("auth {mount}/; standbys get {seconds} s to load its configuration"), began);
            tokio::time::sleep(STANDBYS_KNOW_AFTER).await;
        }
        Ok(())
    }

    pub async fn start_client(
        &self,
        client: &RunningClient,
        setting: &ClientEnvironment<'_>,
    ) -> Result<(Watch, Arc<ClientPods>)> {
        tracing::info!("starting the pod of the client {}", client.id);
        let is_its = |id: &str| matches!(&client.route, Route::Service(wanted) if wanted == id);
        let service = setting.services.iter().find(|service| is_its(service.id.as_str()));
        let endpoint = &service.ok_or_else(|| format!("the cluster has no `{}`", client.route))?.endpoint;
        // The address and the name that the load uses, which the run has checked.
        let scheme = if endpoint.url.starts_with("https") { "https" } else { "http" };
        let name =
            setting.attached.and_then(|(file, _)| file.tls_server_name.as_ref()).unwrap_or(&endpoint.host);
        let mut connection = self.connection.clone();
        if scheme == "https" {
            connection.push(("tls_server_name", json!(name)));
        }

        let nodes = nodes_with_token(setting)?;
        let mut role = role_options(&client.id, &client.approle, setting);
        role["bound_service_account_names"] = json!([self.account.name]);
        role["bound_service_account_namespaces"] = json!([self.account.namespace]);
        let path = format!("auth/{}/role/{}", self.mount, client.id);
        nodes[setting.view.followed()].post(&path, role).await.context("its role cannot be created")?;

        let secret_path = setting.keys.path_beside("data", 0, &secret_name(client));
        let at = AgentAddresses {
            upstream: &format!("{scheme}://{}", endpoint.address),
            listen: LISTENER,
            auth_mount: &self.mount,
            secret_path: &secret_path,
            role: &client.id,
            connection: &connection,
        };
        let config = agent_config(client, &at).map_err(|error| error.reason)?.text;
        let folder = setting.folder(&client.id, None, &[("client.hcl", &config)])?;
        let redactor = Redactor::new(setting.access);
        let journal = setting.journal.clone();
        let pods =
            Arc::new(ClientPods::start(&client.id, config, folder, self.hook.clone(), redactor, journal));
        Ok((Watch::new(&client.id, Subject::Pod(pods.clone()), secret_path, nodes, setting), pods))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::{running_client, steady_run};

    fn placed(change: impl FnOnce(&mut RunningClient)) -> Result<RunningClient> {
        let mut scenario = steady_run().build().info.scenario;
        let mut client = running_client("app");
        change(&mut client);
        scenario.deployment.client_path.clients.push(client);
        place_clients_in_pods(&mut scenario)?;
        Ok(scenario.deployment.client_path.clients[0].clone())
    }

    #[test]
    fn an_agent_becomes_a_pod_behind_a_service_and_nothing_is_dropped_in_silence() {
        let client = placed(|_| {}).unwrap();
        assert!(client.in_pod && client.route == Route::Service("active".into()));
        let refusal = |change: fn(&mut RunningClient)| placed(change).unwrap_err().to_string();
        assert!(refusal(|it| it.kind = ClientKind::Proxy).contains("`program: agent`"));
        assert!(refusal(|it| it.route = Route::from("n1")).contains("`service:all`"));
        assert!(refusal(|it| it.approle.secret_id_num_uses = Some(1)).contains("secret id"));
    }
}
