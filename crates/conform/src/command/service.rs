//! The part of `vaultquake conform` that tests a configuration service in front of a cluster.

use crate::command::options::{ConformOptions, ServiceOptions};
use crate::config_service::{self, ServiceChoice};
use crate::redis::RedisAddress;
use crate::{Case, Limits, all};
use std::time::Duration;
use vaultquake_cluster::server::ProvisionOptions;
use vaultquake_cluster::services::find_redis;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_input::{read_password, shown};
use vaultquake_model::error::Context;

/// The default in the document of the service.
const KV_MOUNT: &str = "secret";
/// Long enough for the case that kills the cluster and starts it again.
const CASE_WITHIN: Duration = Duration::from_secs(300);

/// The cases for the server, or those for the service if one is under test.
pub fn catalogue(args: &ConformOptions) -> Vec<Case> {
    if is_about_a_service(&args.service) {
        return config_service::cases();
    }
    // `--list` shows all cases.
    let of_services = if args.list { config_service::cases() } else { Vec::new() };
    all().into_iter().chain(of_services).collect()
}

pub fn is_about_a_service(args: &ServiceOptions) -> bool {
    args.config_service.is_some() || args.config_service_command.is_some()
}

/// The time limit for one case.
pub fn case_within(args: &ServiceOptions) -> Duration {
    if is_about_a_service(args) { CASE_WITHIN } else { Limits::default().case_within }
}

/// How to reach or start the service; `None` if none was requested.
pub fn choice(args: &ConformOptions) -> Result<Option<ServiceChoice>, CommandError> {
    let service = &args.service;
    if let Some(command) = &service.config_service_command {
        let options = ProvisionOptions::from_env()?;
        let redis = find_redis(&options.search_path)
            .map_err(|error| CommandError { missing: true, ..CommandError::setup(error) })?;
        return Ok(Some(ServiceChoice::Command { command: command.clone(), redis }));
    }
    let Some(url) = &service.config_service else { return Ok(None) };
    let read = |file| read_password(file).context(&format!("--redis-password-file {}", shown(file)));
    let password = service.redis_password_file.as_deref().map(read).transpose().map_err(usage)?;
    let redis = service.redis.as_ref().map(|url| RedisAddress::new(url, password.as_deref().map(str::trim)));
    Ok(Some(ServiceChoice::Url {
        url: url.clone(),
        redis: redis.transpose().map_err(usage)?,
        // Without the address of the cluster, the data behind the service cannot be checked.
        kv_mount: args.addr.as_ref().map(|_| service.kv_mount.as_deref().unwrap_or(KV_MOUNT).to_owned()),
        events_in_redis: service.events_in_redis,
    }))
}
