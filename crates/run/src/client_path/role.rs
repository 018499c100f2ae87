//! The role and the secret that each client gets.

use super::setting::ClientEnvironment;
use serde_json::{Value, json};
use vaultquake_client::Client;
use vaultquake_cluster::backend::TenantAccess;
use vaultquake_cluster::bootstrap::{BootstrapError, login, tenant_policies};
use vaultquake_model::error::Result;
use vaultquake_model::{ClientRole, Route, RunningClient};

pub(super) fn secret_name(client: &RunningClient) -> String {
    format!("watched-{}", client.id)
}

/// With the operator's token, in the order of the view.
pub(super) fn nodes_with_token(setting: &ClientEnvironment) -> Result<Vec<Client>> {
    let nodes = setting.nodes.iter().map(|node| Client::new(&node.endpoint));
    nodes.map(|client| Ok(client?.with_token(&setting.access.root_token))).collect()
}

/// The role has the policies of the first tenant. If load goes through the client, it has those of all
/// tenants, because the client may replace their tokens with its own.
pub(super) fn role_options(id: &str, role: &ClientRole, setting: &ClientEnvironment) -> Value {
    let scenario = setting.scenario;
    let prefix = setting.prefix;
    let approle = &scenario.blueprint.approle;
    let has_load = scenario.load.iter().any(|load| load.route == Route::Service(id.to_owned()));
    let tenants = setting.access.tenants.iter().take(if has_load { usize::MAX } else { 1 });
    let policies = tenants.flat_map(|tenant| tenant_policies(approle, prefix, &tenant.tenant_id));
    let mut body = json!({ "token_policies": policies.collect::<Vec<_>>() });
    let mut options = role.clone();
    options
        .token_ttl
        .get_or_insert(approle.token_ttl.min(options.token_max_ttl.unwrap_or(approle.token_ttl)));
    options.token_max_ttl =
        options.token_max_ttl.or(approle.token_max_ttl.filter(|max| Some(*max) >= options.token_ttl));
    options.options().into_iter().for_each(|(name, value)| body[name] = value.into());
    body
}

pub(super) fn role_path(id: &str, setting: &ClientEnvironment) -> String {
    format!("auth/{}/role/{}client-{id}", setting.approle_mount(), setting.prefix)
}

/// What a client is given to start with.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Issued {
    SecretId,
    /// The token comes from another secret id, which leaves all uses to the client.
    SecretIdAndToken,
}

pub(super) async fn create_login(
    id: &str,
    setting: &ClientEnvironment<'_>,
    operator: &Client,
    options: Value,
    issued: Issued,
) -> Result<TenantAccess, BootstrapError> {
    let mount = &setting.approle_mount();
    let role = role_path(id, setting);
    operator.post(&role, options).await?;
    let role_id = text(&operator.get(&format!("{role}/role-id")).await?.body["data"]["role_id"]);
    let mut access =
        TenantAccess { role_id, secret_id: secret_id(operator, &role).await?, ..Default::default() };
    if issued == Issued::SecretIdAndToken {
        access.token = login(operator, mount, &access.role_id, &secret_id(operator, &role).await?).await?.0;
    }
    Ok(access)
}

pub(super) async fn secret_id(operator: &Client, role: &str) -> Result<String, BootstrapError> {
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
