//! The key that an `awskms` seal names, and where the server looks for it.

use super::assumptions::Assumptions;
use crate::site::config::{NodeConfig, Stanza};
use vaultquake_model::bail;
use vaultquake_model::error::Result;

const DIRECTIONS: &str = "central north south east west northeast northwest southeast southwest";

pub struct AwsKey {
    /// An id, an alias, or the ARN of either. Empty if the files have none.
    pub id: String,
    pub region: String,
    /// Otherwise a server asks the metadata service.
    has_region: bool,
    pub endpoint: String,
}

impl AwsKey {
    pub fn of(seal: &Stanza, config: &NodeConfig) -> Self {
        let variable = |name: &str| config.environment.get(name).cloned();
        let id = variable("AWSKMS_WRAPPER_KEY_ID").or(config.variable("AWSKMS_SEAL_KEY_ID"));
        let id = id.or(seal.text("kms_key_id")).unwrap_or_default();
        let region = variable("AWS_REGION").or(variable("AWS_DEFAULT_REGION")).or(seal.text("region"));
        let has_region = region.is_some();
        let region = region.unwrap_or_else(|| id.split(':').nth(3).unwrap_or("us-east-1").to_owned());
        let domain = if region.starts_with("cn-") { "amazonaws.com.cn" } else { "amazonaws.com" };
        let endpoint = match variable("AWS_KMS_ENDPOINT").or(seal.text("endpoint")) {
            Some(url) if url.contains("://") => url,
            Some(host) => format!("https://{host}"),
            None => format!("https://kms.{region}.{domain}"),
        };
        Self { id, region, has_region, endpoint }
    }
}

/// An error means that only AWS knows whether this is the key of the first node.
pub fn compare(assumptions: &Assumptions, config: &NodeConfig) -> Result<()> {
    for seal in config.stanzas("seal").iter().filter(|seal| seal.kind == "awskms") {
        let key = AwsKey::of(seal, config);
        let form = format!("{} {}", key.id.contains("alias/"), key.has_region || key.id.starts_with("arn:"));
        if !key.id.is_empty() && !assumptions.agrees("form of the key", &form) {
            bail!(
                "the seals name their keys in different ways, and only AWS knows whether they are the same"
            );
        }
        if let Some(account) = key.id.split(':').nth(4) {
            assumptions.compare("account of the seal's key", account);
        }
        let options =
            ["access_key", "secret_key", "role_arn", "web_identity_token_file", "shared_creds_profile"];
        assumptions.compare_options("the seal", seal, &options);
        let is_region = matches!(key.region.split('-').collect::<Vec<_>>()[..], [_, .., direction, number]
            if DIRECTIONS.split(' ').any(|known| known == direction)
                && matches!(number.as_bytes(), [b'1'..=b'9']));
        // A region that no file decides has got a stand-in, which is a difference of its own.
        if !is_region && !key.region.contains("stand-in") && key.endpoint.contains(".amazonaws.") {
            assumptions.decisive(
                "The seal's region was created, although AWS has none like it.",
                "whether it exists",
            );
        }
    }
    Ok(())
}
