//! The commands with which a scenario disturbs and heals a server of a copied project.

use super::ComposeCopy;
use serde_json::{Value, json};
use vaultquake_cluster::netns::find_nft;
use vaultquake_model::shell_quote;

const TABLE: &str = "inet vaultquake";

impl ComposeCopy<'_> {
    pub(super) fn hooks_of(&self, service: &str) -> Value {
        let container = self.container(service);
        let sidecars = self.projects.today.sidecars_of(service);
        let restarts = sidecars.map(|sidecar| format!(" && docker restart -t 0 {}", self.container(sidecar)));
        let mut hooks = json!({
            "kill": format!("docker kill {container}"),
            "stop": format!("docker stop -t 25 {container}"),
            "start": format!("docker start {container}{}", restarts.collect::<String>()),
            "pause": format!("docker pause {container}"),
            "resume": format!("docker unpause {container}"),
        });
        if find_nft().is_some() {
            let others = self.isolation.servers.iter().filter(|other| *other != service);
            let others: Vec<_> = others.map(|other| self.container(other)).collect();
            let addresses = "{{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}";
            let peers = format!(
                "peers=$(docker inspect --format '{addresses}' {} | xargs | tr ' ' ,)",
                others.join(" ")
            );
            let chain = |hook: &str, end: &str| {
                format!(
                    "add chain {TABLE} {hook} {{ type filter hook {hook} priority 0; }}; \
                     add rule {TABLE} {hook} ip {end} {{ $peers }} drop"
                )
            };
            let nft = self.nft_in(&container);
            let rules =
                format!("add table {TABLE}; {}; {}", chain("input", "saddr"), chain("output", "daddr"));
            hooks["isolate"] = format!("{peers} && {nft} \"{rules}\"").into();
            // The rules are gone once the container has stopped.
            let has_stopped =
                format!("[ \"$(docker inspect --format '{{{{.State.Running}}}}' {container})\" = false ]");
            hooks["heal-isolate"] =
                format!("{has_stopped} || {nft} 'add table {TABLE}; delete table {TABLE}'").into();
        }
        hooks
    }

    fn container(&self, service: &str) -> String {
        format!("{}-{service}-1", self.isolation.project)
    }

    /// The command that runs `nft` in the network of a container.
    fn nft_in(&self, container: &str) -> String {
        let labels =
            self.isolation.labels.iter().map(|(name, value)| shell_quote(&format!("--label={name}={value}")));
        format!(
            "docker run --rm --network container:{container} --cap-add NET_ADMIN {} --entrypoint nft {}",
            labels.collect::<Vec<_>>().join(" "),
            self.isolation.gateway_image
        )
    }
}
