//! Gives a transit, an `awskms` or a static seal its key and its credentials.

use super::aws_key::AwsKey;
use super::consumer::Consumer;
use crate::site::config::{NodeConfig, Stanza, address};
use std::sync::Arc;
use vaultquake_cluster::machine::Sha256;
use vaultquake_cluster::services::SealKms;
use vaultquake_input::configcheck::STAND_IN_SECRET;
use vaultquake_input::{Attribute, Hcl};
use vaultquake_model::error::Result;
use vaultquake_model::{FileDifference, NodeHost, bail};

pub const STAND_IN_KMS: &str = "https://kms.vaultquake.invalid";

pub fn refuse_migration(hosts: &[NodeHost]) -> Result<()> {
    let files = hosts.iter().flat_map(|host| host.config.iter().chain(&host.next_config));
    for hcl in files.filter_map(|file| Hcl::parse(&file.text).ok()) {
        let seals = hcl.entries().into_iter().filter(|entry| entry.name() == "seal");
        if seals.flat_map(Attribute::blocks).any(|seal| seal.body.is_on("disabled")) {
            bail!("the migration of a seal cannot be tried, because a person has to unseal with `-migrate`");
        }
        if hcl.is_on("enable_multiseal") {
            bail!("the sandbox has one seal for each node");
        }
    }
    Ok(())
}

pub fn provide(node: &Consumer, config: &mut NodeConfig, kms: &SealKms) -> Result<()> {
    for seal in config.clone().stanzas("seal") {
        let url = match &*seal.kind {
            "transit" => prepare_transit(node, config, &seal)?,
            "awskms" => prepare_aws(config, &seal),
            _ => continue,
        };
        let at = address(&url).ok_or("its seal has no address")?;
        let Some(host) = node.locate("the KMS", &at)?.filter(|host| host.address != node.front.address)
        else {
            continue;
        };
        if node.site.service_host(&host.name)?.is_none() {
            let done = "The KMS was taken to be another program on the host of a node.";
            node.assumptions.decisive(done, "whether it exists, and returns with that host");
        }
        node.assumptions.minor(
            "A local KMS responded to the seal, with credentials from the environment. Keys with \
             different names \
             were different keys, and a node could use only the one that its files name.",
            "whether your key exists, and what your credentials allow and for how long",
        );
        let name = seal.text("tls_server_name").or(config.variable("TLS_SERVER_NAME"));
        let front = Arc::new(kms.front_for_hosts()?);
        node.serve(&host, &at, name.as_slice(), move |connection| {
            let front = front.clone();
            let (peer, _) = connection.node;
            async move { front.serve(connection.decrypted().await?, peer).await }
        })?;
    }
    Ok(())
}

/// Returns the address of the KMS.
fn prepare_transit(node: &Consumer, config: &mut NodeConfig, seal: &Stanza) -> Result<String> {
    let unverified = ["token", "disable_renewal", "tls_ca_cert", "tls_server_name", "tls_skip_verify"];
    node.assumptions.compare_options("the seal", seal, &unverified);
    // An empty variable says that production has none.
    let has_variable = config.environment.get("VAULT_TOKEN").is_none_or(|token| !token.is_empty());
    if let Some(source) = seal.text("token").or(has_variable.then(|| "env://VAULT_TOKEN".into())) {
        node.provide_secret(config, &source, STAND_IN_SECRET)?;
    }
    let identity = node.site.ca.identity(&node.host.names())?;
    for (name, pem) in
        [("CACERT", identity.ca), ("CLIENT_CERT", identity.certificate), ("CLIENT_KEY", identity.key)]
    {
        config.variable(name).map_or(Ok(()), |path| node.host.files.write(path, pem))?;
    }
    Ok(seal.text("address").or(config.variable("ADDR")).unwrap_or_else(|| {
        let done = "VAULT_ADDR was set, because the seal has no address.";
        node.assumptions.decisive(done, "whether your servers get it");
        config.environment.insert("VAULT_ADDR".into(), STAND_IN_KMS.into());
        STAND_IN_KMS.into()
    }))
}

/// Returns the address of the KMS.
fn prepare_aws(config: &mut NodeConfig, seal: &Stanza) -> String {
    let key = AwsKey::of(seal, config);
    // Other variables would lead to a profile, a role or a metadata address.
    config.environment.retain(|name, _| !name.starts_with("AWS_") || name == "AWS_KMS_ENDPOINT");
    let variables = [
        ("AWS_REGION", &*key.region),
        ("AWS_ACCESS_KEY_ID", "stand-in"),
        ("AWS_SECRET_ACCESS_KEY", STAND_IN_SECRET),
    ];
    config.environment.extend(variables.map(|(name, value)| (name.into(), value.into())));
    key.endpoint
}

/// A key follows from its id, so a rotation works only if it keeps the previous one.
pub fn provide_static_keys(node: &Consumer, config: &mut NodeConfig) -> Result<()> {
    let reason = FileDifference::minor(
        "The static seal got a made-up key for each id.",
        "whether your keys are valid, and the same on all nodes",
    );
    for option in ["current_key", "previous_key"] {
        let Some(seal) = config.stanzas("seal").into_iter().find(|seal| seal.kind == "static") else { break };
        let variable = format!("BAO_STATIC_SEAL_{}", option.to_uppercase());
        let id =
            config.environment.get(&format!("{variable}_ID")).cloned().or(seal.text(&format!("{option}_id")));
        let id = id.unwrap_or_default();
        let in_file = seal.text(option);
        let key = Sha256::of(&id);
        let in_variable =
            if config.environment.contains_key(&variable) { Some(format!("env://{variable}")) } else { None };
        let Some(source) = in_variable.or(in_file) else { continue };
        node.assumptions.compare(&format!("source of the static key `{id}`"), &source);
        if source.contains("://") || source.starts_with('/') {
            node.assumptions.minor(&reason.done, &reason.untested);
            node.provide_secret(config, &source, &key)?;
            continue;
        }
        config.edit(|file, hcl| {
            let keys = hcl.descendants().into_iter().filter(|entry| entry.name() == option);
            file.replace(
                keys.map(|entry| (entry.value_span.clone(), format!("\"{key}\""))).collect(),
                reason.clone(),
            );
        })?;
    }
    Ok(())
}
