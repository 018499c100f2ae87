//! Creates the engines, policies, AppRole roles and tenants of a blueprint. Every step checks what exists
//! before it writes, so applying a blueprint twice changes nothing.

use super::engines::seconds;
use super::resource_log::record_before_create;
use super::{BootstrapError, CreatedResource, Identities, Progress, ResourceLog, engines};
use crate::backend::{Credentials, TenantAccess};
use crate::tasks::try_join_all;
use serde_json::{Value, json};
use std::time::Instant;
use vaultquake_client::{Client, ClientError};
use vaultquake_model::{AppRole, Blueprint};

const TENANT: &str = "{tenant_id}";

/// The name of a policy or role for one tenant.
pub fn policy_name(pattern: &str, tenant_id: &str) -> String {
    pattern.replace(TENANT, tenant_id)
}

pub fn tenant_policies(approle: &AppRole, prefix: &str, tenant_id: &str) -> Vec<String> {
    approle.policies.iter().map(|policy| format!("{prefix}{}", policy_name(policy, tenant_id))).collect()
}

/// Tenant ids have the documented form: UUIDs, counted up.
pub fn tenant_id(number: u16) -> String {
    format!("00000000-0000-0000-0000-{number:012}")
}

/// As whom the tenants log in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Logins {
    /// The server creates an entity for each.
    NewIdentities,
    /// They use [`Identities`] that outlive the run.
    SharedIdentities,
}

/// On an attached cluster, `prefix` begins every name that we create, and `made` lists these names. On our
/// own cluster the prefix is empty and there is no list.
pub async fn apply(
    operator: &Client,
    blueprint: &Blueprint,
    prefix: &str,
    made: Option<&ResourceLog>,
    access: &mut Credentials,
    progress: &dyn Progress,
) -> Result<(), BootstrapError> {
    apply_with(Logins::NewIdentities, operator, blueprint, prefix, made, access, progress).await
}

/// Like [`apply`], with a choice of identities.
pub async fn apply_with(
    logins: Logins,
    operator: &Client,
    blueprint: &Blueprint,
    prefix: &str,
    made: Option<&ResourceLog>,
    access: &mut Credentials,
    progress: &dyn Progress,
) -> Result<(), BootstrapError> {
    for mount in &blueprint.mounts {
        let began = Instant::now();
        let path = format!("{prefix}{}", mount.path);
        tracing::info!("enabling the {} engine at {path}/", mount.engine.name());
        record_before_create(made, CreatedResource::Mount { path: path.clone() })?;
        let done = engines::enable(operator, &path, mount).await?;
        progress.step(&format!("{} {path}/{done}", mount.engine.name()), began.elapsed());
    }
    let began = Instant::now();
    let approle = format!("{prefix}{}", blueprint.approle.mount);
    tracing::info!("enabling AppRole at {approle}/");
    record_before_create(made, CreatedResource::Auth { path: approle.clone() })?;
    let done = enable_auth(operator, &approle).await?;
    progress.step(&format!("auth {approle}/{done}"), began.elapsed());

    let began = Instant::now();
    let tenants: Vec<_> = (1..=blueprint.tenants).map(tenant_id).collect();
    let written = write_policies(operator, blueprint, prefix, made, &tenants).await?;
    progress.step(&format!("{written} policies"), began.elapsed());

    let began = Instant::now();
    tracing::info!("logging in {} tenants", tenants.len());
    let shared = match logins {
        Logins::SharedIdentities => Some(Identities::of_mount(operator, &approle).await?),
        Logins::NewIdentities => None,
    };
    let made = tenants.iter().zip(1..).map(|(tenant, number)| {
        let identity = shared.as_ref().map(|shared| (shared, number));
        make_tenant(operator, blueprint, prefix, &approle, tenant, identity)
    });
    access.tenants = try_join_all(made).await?;
    progress.step(&format!("{} tenants with AppRole tokens", tenants.len()), began.elapsed());
    Ok(())
}

/// Returns how many were written.
async fn write_policies(
    operator: &Client,
    blueprint: &Blueprint,
    prefix: &str,
    made: Option<&ResourceLog>,
    tenants: &[String],
) -> Result<usize, BootstrapError> {
    tracing::info!("writing the policies");
    let mut written = 0;
    for policy in &blueprint.policies {
        let per_tenant = policy.name.contains(TENANT) || policy.rules.contains(TENANT);
        for tenant in tenants.iter().take(if per_tenant { usize::MAX } else { 1 }) {
            let name = format!("{prefix}{}", policy_name(&policy.name, tenant));
            record_before_create(made, CreatedResource::Policy { name: name.clone() })?;
            let mut rules = policy.rules.replace(TENANT, tenant);
            for mount in &blueprint.mounts {
                rules = rules.replace(&format!("\"{}/", mount.path), &format!("\"{prefix}{}/", mount.path));
            }
            put_policy(operator, &name, &rules).await?;
            written += 1;
        }
    }
    Ok(written)
}

async fn put_policy(operator: &Client, name: &str, rules: &str) -> Result<(), ClientError> {
    let path = format!("sys/policies/acl/{name}");
    let body = json!({ "policy": rules });
    operator.call(reqwest::Method::PUT, &path, Some(&body)).await?.expect_success("policy").map(drop)
}

const OPERATOR: &str = "vaultquake-operator";

/// Creates a token that may do everything and outlives the root token.
pub async fn make_operator(root: &Client) -> Result<String, BootstrapError> {
    let rules = "path \"*\" {\n  capabilities = [\"create\", \"read\", \"update\", \"patch\", \"delete\", \
                 \"list\", \"sudo\"]\n}\n";
    put_policy(root, OPERATOR, rules).await?;
    let body = json!({ "policies": [OPERATOR], "period": "24h", "display_name": OPERATOR });
    let made = root.post("auth/token/create-orphan", body).await?;
    let token = made.body["auth"]["client_token"].as_str().map(str::to_owned);
    token.ok_or_else(|| {
        BootstrapError::Unexpected(
            "the response to the creation of an operator's token contains no token".into(),
        )
    })
}

/// Replaces the root token and the tenants' tokens with equal ones whose ids are chosen: those of `like`, or
/// random ones. Only such a token can be made again after the restore of another cluster.
pub async fn choose_token_ids(
    root: &Client,
    access: &mut Credentials,
    like: Option<&Credentials>,
) -> Result<(), BootstrapError> {
    fn tokens(access: &mut Credentials) -> Vec<&mut String> {
        access.tenants.iter_mut().map(|tenant| &mut tenant.token).chain([&mut access.root_token]).collect()
    }
    let mut like = like.cloned();
    let mut ids = like.as_mut().map(tokens).unwrap_or_default().into_iter();
    for token in tokens(access) {
        let id = ids.next().map_or_else(|| format!("{:032x}", rand::random::<u128>()), std::mem::take);
        let found = root.post("auth/token/lookup", json!({ "token": token })).await?.body;
        let policies = &found["data"]["policies"];
        let ttl = format!("{}s", found["data"]["creation_ttl"]);
        root.post("auth/token/create-orphan", json!({ "id": id, "policies": policies, "ttl": ttl })).await?;
        *token = id;
    }
    Ok(())
}

async fn enable_auth(operator: &Client, mount: &str) -> Result<&'static str, BootstrapError> {
    let there = operator.get("sys/auth").await?;
    if !there.body["data"][format!("{mount}/")].is_null() {
        return Ok(" (existed already)");
    }
    operator.post(&format!("sys/auth/{mount}"), json!({ "type": "approle" })).await?;
    Ok("")
}

async fn make_tenant(
    operator: &Client,
    blueprint: &Blueprint,
    prefix: &str,
    mount: &str,
    tenant_id: &str,
    identity: Option<(&Identities<'_>, usize)>,
) -> Result<TenantAccess, BootstrapError> {
    let name = format!("{prefix}{}", policy_name(&blueprint.approle.role, tenant_id));
    let role = format!("auth/{mount}/role/{name}");
    let policies = tenant_policies(&blueprint.approle, prefix, tenant_id);
    let mut body = json!({ "token_policies": policies, "token_ttl": seconds(blueprint.approle.token_ttl) });
    if let Some(max) = blueprint.approle.token_max_ttl {
        body["token_max_ttl"] = seconds(max);
    }
    operator.post(&role, body).await?;
    let text = |value: &Value, what: &str| -> Result<String, BootstrapError> {
        let text = value.as_str().map(str::to_owned);
        text.ok_or_else(|| BootstrapError::Unexpected(format!("the response for {role} contains no {what}")))
    };
    let role_id = text(&operator.get(&format!("{role}/role-id")).await?.body["data"]["role_id"], "role_id")?;
    if let Some((identities, number)) = identity {
        identities.assign(number, &role_id).await?;
    }
    let metadata = json!({ "metadata": json!({ "tenant_id": tenant_id }).to_string() });
    let log_in = || async {
        let secret = operator.post(&format!("{role}/secret-id"), metadata.clone()).await?;
        let secret_id = text(&secret.body["data"]["secret_id"], "secret_id")?;
        let (token, _) = login(operator, mount, &role_id, &secret_id).await?;
        Ok(TenantAccess { tenant_id: tenant_id.to_owned(), role_id: role_id.clone(), secret_id, token })
    };
    match log_in().await {
        // Vault's tidying, once a minute, can destroy a secret id that is being created (docs/findings.md).
        Err(BootstrapError::Api(ClientError::Refused { status: 400, .. })) => log_in().await,
        tenant => tenant,
    }
}

/// Logs in and returns the token and its accessor.
pub async fn login(
    client: &Client,
    mount: &str,
    role_id: &str,
    secret_id: &str,
) -> Result<(String, String), BootstrapError> {
    let body = json!({ "role_id": role_id, "secret_id": secret_id });
    let response = client.post(&format!("auth/{mount}/login"), body).await?;
    let auth = &response.body["auth"];
    match (auth["client_token"].as_str(), auth["accessor"].as_str()) {
        (Some(token), Some(accessor)) => Ok((token.to_owned(), accessor.to_owned())),
        _ => Err(BootstrapError::Unexpected("the response to a login contains no token".into())),
    }
}
