//! The attach file with which scenarios run on a copied platform.

use crate::platform::Entrance;
use crate::platform::clients::Route;
use crate::platform::cluster::{CopiedPlatform, Failure};
use serde_json::json;
use std::path::PathBuf;
use vaultquake_model::record::put_whole;

impl CopiedPlatform<'_> {
    /// Writes it among the files of the copy, and returns its path.
    pub fn attach_file(&mut self) -> Result<PathBuf, Failure> {
        let entrances = self.entrances()?;
        let nodes = &self.copy.upgrade().cluster.nodes;
        let direct = entrances.iter().find(|it| it.balancer.is_none() && it.urls.len() == nodes.len());
        let direct = direct.ok_or("Not every node can be reached from the network of the project")?;
        let of_nodes = nodes.iter().zip(&direct.urls).filter_map(|(node, url)| {
            let service = node.service.as_ref()?;
            Some(json!({ "id": service, "api_addr": url, "hooks": self.copy.hooks(service) }))
        });
        let balancer = entrances.iter().find(|entrance| entrance.balancer.is_some());
        let services = balancer.map(|Entrance { urls, .. }| json!({ "id": "balancer", "api_addr": urls[0] }));
        let route = Route::new(direct.clone(), self.token())?;
        let status = self.place.runtime.block_on(route.read("sys/seal-status"));
        let write = |name: &str, content: &str| {
            let path = self.place.files.join(name);
            put_whole(&path, content.as_bytes(), 0o600).map(|()| path)
        };
        let mut file = json!({
            "nodes": of_nodes.collect::<Vec<_>>(),
            "services": services.as_slice(),
            "token_file": write("token", self.token())?,
            "disposable": status.ok_or("The cluster did not tell its id")?.body["cluster_id"],
        });
        if entrances.iter().flat_map(|entrance| &entrance.urls).any(|url| url.starts_with("https")) {
            file["tls_skip_verify"] = true.into();
        }
        if !self.keys().is_empty() {
            file["unseal_keys_file"] = json!(write("keys", &self.keys().join("\n"))?);
        }
        Ok(write("cluster.yaml", &serde_json::to_string_pretty(&file)?)?)
    }
}
