//! The policy, the roles and the token of an application.

use crate::client_path::hosted_client::provide_secrets;
use crate::client_path::role::{Issued, create_login, role_options, role_path};
use crate::client_path::setting::ClientEnvironment;
use crate::ledger::ProvidedLogins;
use serde_json::{Value, json};
use std::time::Duration;
use vaultquake_client::Client;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{Aim, Application};

pub struct Access {
    pub logins: ProvidedLogins,
    /// One for its first start, and one for each start during a fault, when no token can be created. They are
    /// periodic, because an application without a login could not replace them.
    pub tokens: Vec<String>,
    pub token_period: Duration,
    pub operator: Client,
    /// The policies, TTLs and uses that the tokens of all its roles have.
    token_options: Value,
    /// The path and the options of each.
    roles: Vec<(String, Value)>,
    /// How the paths of the run's own database roles begin. `None` if the load relies on their TTL.
    database_prefix: Option<String>,
}

impl Access {
    pub async fn create(spec: &Application, setting: &ClientEnvironment<'_>) -> Result<Self> {
        let operator = setting.operator()?;
        let policy = format!("{}application-{}", setting.prefix, spec.id);
        let rules =
            provide_secrets(spec, setting, &operator).await.context("its secrets cannot be created")?;
        operator.post(&format!("sys/policies/acl/{policy}"), json!({ "policy": rules })).await?;
        let mut role = role_options(&spec.id, &spec.approle, setting);
        if let Some(policies) = role["token_policies"].as_array_mut() {
            policies.push(policy.into());
        }
        let token_ttl = spec.approle.token_ttl.unwrap_or(setting.scenario.blueprint.approle.token_ttl);
        let token_period = spec.token_period.unwrap_or(token_ttl).0;
        let options =
            json!({ "policies": role["token_policies"], "period": token_period.as_secs().to_string() });
        let restarts = setting.scenario.timeline.iter().filter(|step| step.aim == Some(Aim::Start)).count();
        let mut tokens = Vec::new();
        for _ in 0..=restarts {
            tokens.push(setting.create_token(options.clone()).await?);
        }
        let approle = create_login(&spec.id, setting, &operator, role.clone(), Issued::SecretId).await?;
        let logins = ProvidedLogins {
            approle_mount: Some(setting.approle_mount()),
            role_id: approle.role_id,
            secret_id: approle.secret_id,
            other: spec.login.clone(),
        };
        let options = role.as_object().into_iter().flatten().filter(|(key, _)| key.starts_with("token_"));
        let token_options = options.map(|(key, value)| (key.clone(), value.clone())).collect();
        let roles = vec![(role_path(&spec.id, setting), role)];
        let has_database_load = setting.scenario.load.iter().any(|load| load.workload.is_of_the_database());
        let database_prefix = (!has_database_load).then(|| setting.prefix.to_string());
        Ok(Self { logins, tokens, token_period, operator, token_options, roles, database_prefix })
    }

    /// Its tokens are like those of AppRole.
    pub async fn add_role(&mut self, path: String, mut options: Value) -> Result<()> {
        for (key, value) in self.token_options.as_object().into_iter().flatten() {
            options[key] = value.clone();
        }
        self.operator.post(&path, options.clone()).await?;
        self.roles.push((path, options));
        Ok(())
    }

    /// It holds for the next login, and for the next renewal of a token.
    pub async fn raise_token_ttl(&self, operator: &Client) -> Result<()> {
        for (path, options) in &self.roles {
            let mut options = options.clone();
            options["token_ttl"] = Application::LONG_TTL.0.as_secs().into();
            options["token_max_ttl"] = Application::LONG_TTL.0.as_secs().into();
            operator.post(path, options).await?;
        }
        Ok(())
    }

    /// Returns whether the role behind this source has got the long TTL.
    pub async fn raise_lease_ttl(&self, operator: &Client, source: &str) -> bool {
        let is_own = self.database_prefix.as_ref().is_some_and(|prefix| source.starts_with(prefix));
        let Some((mount, role)) = source.rsplit_once("/creds/") else { return false };
        let ttl_s = Application::LONG_TTL.0.as_secs();
        let options = json!({ "default_ttl": ttl_s, "max_ttl": ttl_s });
        is_own && operator.post(&format!("{mount}/roles/{role}"), options).await.is_ok()
    }

    pub async fn restore_token_ttl(&self, operator: &Client) -> Result<()> {
        for (path, options) in &self.roles {
            let mut options = options.clone();
            if options["token_max_ttl"].is_null() {
                options["token_max_ttl"] = 0.into();
            }
            operator.post(path, options).await?;
        }
        Ok(())
    }
}
