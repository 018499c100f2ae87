//! Replaces a seal whose KMS the sandbox lacks by a transit seal. Its key follows from the identity of the
//! user's key.

use super::assumptions::Assumptions;
use super::aws_key::AwsKey;
use super::seal::STAND_IN_KMS;
use crate::site::config::{NodeConfig, Stanza};
use std::collections::BTreeMap;
use std::ops::Range;
use vaultquake_cluster::machine::Sha256;
use vaultquake_cluster::services::aws_key_identity;
use vaultquake_input::{Attribute, Form};
use vaultquake_model::error::Result;
use vaultquake_model::{FileDifference, bail};

/// The parts of a key's identity. Each has the variables and options that can give it, and the first counts.
const IDENTITIES: [(&str, &[&str]); 7] = [
    ("aead", &[]),
    ("alicloudkms", &["ALICLOUD_REGION region", "VAULT_ALICLOUDKMS_SEAL_KEY_ID kms_key_id"]),
    (
        "azurekeyvault",
        &["VAULT_AZUREKEYVAULT_VAULT_NAME vault_name", "VAULT_AZUREKEYVAULT_KEY_NAME key_name"],
    ),
    (
        "gcpckms",
        &[
            "GOOGLE_PROJECT project",
            "GOOGLE_REGION region",
            "VAULT_GCPCKMS_SEAL_KEY_RING key_ring",
            "VAULT_GCPCKMS_SEAL_CRYPTO_KEY crypto_key",
        ],
    ),
    ("kmip", &["kms_key_id"]),
    ("ocikms", &["VAULT_OCIKMS_SEAL_KEY_ID key_id"]),
    ("pkcs11", &["BAO_HSM_KEY_LABEL VAULT_HSM_KEY_LABEL key_label BAO_HSM_KEY_ID key_id"]),
];

pub fn is_kms_plugin(option: &Attribute) -> bool {
    option.name() == "plugin"
        && option.blocks().iter().all(|block| block.kind("plugin").as_deref() == Some("kms"))
}

/// Whether the entry is a seal that [`replace`] replaces whole on every server.
pub fn is_replaced_seal(entry: &Attribute) -> bool {
    let is_replaced = |kind: String| IDENTITIES.iter().any(|(name, _)| *name == kind);
    entry.name() == "seal" && entry.blocks().iter().all(|block| block.kind("seal").is_some_and(is_replaced))
}

/// The edit that removes an entry. In JSON another takes its place, so that the commas stay right.
pub fn without(entry: &Attribute) -> (Range<usize>, String) {
    let nothing = if entry.form == Form::Json { "\"unused\": 0" } else { "" };
    (entry.key_span.start..entry.value_span.end, nothing.to_owned())
}

/// `has_aws` tells whether `awskms` is built into the server. A type that no server has stays, so the server
/// refuses it.
pub fn replace(assumptions: &Assumptions, config: &mut NodeConfig, has_aws: bool) -> Result<()> {
    let given = config.clone();
    let mut plugins = Vec::new();
    for plugin in
        given.options().into_iter().filter(|option| is_kms_plugin(option)).flat_map(Attribute::blocks)
    {
        let name = plugin.labels.get(1).map(|label| label.name()).unwrap_or_default();
        if !given.stanzas("seal").iter().any(|seal| seal.kind == name) {
            bail!("the sandbox lacks the KMS plugin of line {}, which no seal uses", plugin.line);
        }
        plugins.push((name, plugin.body.attributes()));
    }
    assumptions.compare("KMS plugin", &format!("{plugins:?}"));
    let is_replaced = |kind: &str| match kind {
        "transit" | "static" => false,
        "awskms" if !has_aws => true,
        _ => {
            IDENTITIES.iter().any(|(known, _)| *known == kind) || plugins.iter().any(|(name, _)| name == kind)
        }
    };
    config.edit(|file, hcl| {
        let mut parts = Vec::new();
        for entry in hcl.entries() {
            let sign = if entry.form == Form::Json { ':' } else { '=' };
            if is_kms_plugin(entry) {
                parts.push(without(entry));
            }
            let mut seals = if entry.name() == "seal" { entry.blocks() } else { Vec::new() };
            seals.dedup_by_key(|seal| seal.labels.first().map(|label| label.key_span.start));
            for seal in seals {
                let Some(label) = seal.labels.first().filter(|label| is_replaced(&label.name())) else {
                    continue;
                };
                let key = key_name(assumptions, &Stanza { kind: label.name(), body: seal.body }, &given);
                let options = [("address", STAND_IN_KMS), ("mount_path", "transit"), ("key_name", &key)];
                let options = options.map(|(name, value)| format!("\"{name}\" {sign} \"{value}\""));
                parts.push((label.key_span.clone(), "\"transit\"".to_owned()));
                parts.push((label.value_span.clone(), format!("{{ {} }}", options.join(", "))));
            }
        }
        let done = "A transit seal stood in for this seal, with a key of its own for each of your keys.";
        let untested = "whether the server has your seal, and its options, timeouts and retries";
        file.replace(parts, FileDifference::minor(done, untested));
    })
}

fn key_name(assumptions: &Assumptions, seal: &Stanza, config: &NodeConfig) -> String {
    let mut others: BTreeMap<_, _> =
        seal.body.entries().iter().map(|option| (option.name(), option.value.text())).collect();
    let mut identity = Vec::new();
    if seal.kind == "awskms" {
        let key = AwsKey::of(seal, config);
        others.retain(|name, _| name != "region" && name != "kms_key_id");
        identity.push(if key.id.is_empty() { None } else { aws_key_identity(&key.region, &key.id) });
    }
    for sources in IDENTITIES.iter().filter(|(kind, _)| *kind == seal.kind).flat_map(|(_, parts)| *parts) {
        others.retain(|name, _| !sources.split(' ').any(|source| source == name));
        identity.push(
            sources.split(' ').find_map(|name| config.environment.get(name).cloned().or(seal.text(name))),
        );
    }
    if identity.contains(&None) {
        let done = "The seal got a key, although its options do not identify one.";
        assumptions.decisive(done, "whether your servers find their key");
    }
    assumptions.compare("seal's access to its KMS", &format!("{others:?}"));
    Sha256::of(format!("{} {identity:?}", seal.kind))[..12].to_owned()
}
