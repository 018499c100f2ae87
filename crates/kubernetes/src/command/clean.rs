//! `vaultquake kube clean`.

use super::connect::{open, runtime, setup_failed};
use crate::hook::uncordon;
use crate::{application, runner};
use vaultquake_core::error::CommandError;
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::outln;
use vaultquake_core::options::KubeLocation;

pub fn clean(location: &KubeLocation, nodes: &[String]) -> Exit {
    match cleaned(location, nodes) {
        Ok(removed) => {
            if removed.is_empty() {
                outln!("nothing was left to clean");
            }
            removed.iter().for_each(|what| outln!("{what}"));
            Exit::Pass
        }
        Err(error) => error.report(),
    }
}

fn cleaned(location: &KubeLocation, nodes: &[String]) -> Result<Vec<String>, CommandError> {
    runtime()?.block_on(async {
        let api = open(location).await?;
        let mut removed = runner::clean(&api).await.map_err(setup_failed)?;
        removed.extend(application::remove_all(&api).await.map_err(setup_failed)?);
        let mut did: Vec<String> = removed.iter().map(|what| format!("removed {what}")).collect();
        for node in nodes {
            if uncordon(&api, node).await.map_err(setup_failed)? {
                did.push(format!("{node} takes pods again"));
            }
        }
        Ok(did)
    })
}
