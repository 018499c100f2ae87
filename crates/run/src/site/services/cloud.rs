//! Replaces the options with which a server would call the API or the metadata service of a cloud.

use super::assumptions::Assumptions;
use crate::site::config::NodeConfig;
use serde_json::Value;
use std::net::IpAddr;
use vaultquake_input::Hcl;
use vaultquake_input::configcheck::STAND_IN_SECRET;
use vaultquake_model::FileDifference;
use vaultquake_model::error::Result;

/// The providers of go-discover.
const PROVIDERS: &str = "aliyun aws azure digitalocean gce hcp k8s linode mdns os packet scaleway \
                         softlayer srv tencentcloud triton vsphere";

/// Discovery is taken to find the first node. The scheme, the port and the options of TLS still count.
pub fn replace_auto_join(assumptions: &Assumptions, config: &mut NodeConfig, first: IpAddr) -> Result<()> {
    let mut queries = config.texts("auto_join");
    queries.sort();
    assumptions.compare("`auto_join`", &queries.join("\n"));
    if !queries.iter().all(|query| has_provider(query) || query == STAND_IN_SECRET) {
        assumptions.decisive("An `auto_join` without a known provider was taken to work.", "whether it does");
    }
    let first = if first.is_ipv6() { format!("[{first}]") } else { first.to_string() };
    config.edit(|file, hcl| {
        let joins = hcl.descendants().into_iter().filter(|option| option.name() == "retry_join");
        let mut parts = Vec::new();
        for join in joins.flat_map(|join| join.value.bodies()) {
            let text = |key| join.get(key).and_then(Hcl::text);
            let scheme = text("auto_join_scheme").unwrap_or("https".into());
            let url = format!("{scheme}://{first}:{}", text("auto_join_port").unwrap_or("8200".into()));
            let options = join.entries().into_iter();
            for option in
                options.filter(|option| option.name() == "auto_join" && option.value.text().is_some())
            {
                parts.push((option.value_span.clone(), Value::from(&*url).to_string()));
                // The server refuses a stanza that has both.
                if text("leader_api_addr").is_none() {
                    parts.push((option.key_span.clone(), "\"leader_api_addr\"".into()));
                }
            }
        }
        let done = "`auto_join` was replaced by the address of the first node.";
        file.replace(parts, FileDifference::minor(done, "whether it finds your nodes"));
    })
}

fn has_provider(query: &str) -> bool {
    let words: Vec<_> = query
        .split(|c: char| c.is_whitespace() || "=\"".contains(c))
        .filter(|word| !word.is_empty())
        .collect();
    words.windows(2).any(|pair| pair[0] == "provider" && PROVIDERS.split(' ').any(|known| known == pair[1]))
}

pub fn switch_off(config: &mut NodeConfig) -> Result<()> {
    for (stanza, options, done, untested) in [
        (
            "telemetry",
            &["stackdriver_project_id", "circonus_api_token", "circonus_submission_url"][..],
            "The export of metrics to a cloud was switched off.",
            "whether it works",
        ),
        (
            "seal",
            &[
                "role_arn",
                "role_session_name",
                "web_identity_token_file",
                "shared_creds_filename",
                "shared_creds_profile",
            ],
            "The seal used no role and no profile of AWS.",
            "whether they grant the key",
        ),
    ] {
        config.edit(|file, hcl| {
            let all = hcl.all(stanza).into_iter().flat_map(Hcl::descendants);
            let named = all.filter(|option| options.contains(&&*option.name()));
            let parts = named.map(|option| (option.value_span.clone(), "\"\"".to_owned()));
            file.replace(parts.collect(), FileDifference::minor(done, untested));
        })?;
    }
    Ok(())
}
