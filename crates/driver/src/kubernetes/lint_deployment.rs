//! `vaultquake kube check`.

use super::connect::{KubeFailure, open, runtime, trouble};
use crate::exit::Exit;
use crate::frontend::{errln, outln};
use crate::options::KubeLocation;
use std::io::Read;
use std::path::Path;
use vaultquake_kubernetes::check;
use vaultquake_kubernetes::discover_cluster::Layout;
use vaultquake_kubernetes::objects::Objects;

pub fn check(place: &KubeLocation, file: Option<&Path>) -> Exit {
    match checked(place, file) {
        Ok((text, exit)) => {
            outln!("{text}");
            exit
        }
        Err((exit, why)) => {
            errln!("vaultquake: {why}");
            exit
        }
    }
}

fn checked(place: &KubeLocation, file: Option<&Path>) -> Result<(String, Exit), KubeFailure> {
    let objects = match file {
        Some(file) => from_file(file).map_err(|why| (Exit::Usage, format!("{}: {why}", file.display())))?,
        None => runtime()?.block_on(async { open(place).await?.read_all().await.map_err(trouble) })?,
    };
    let layout = Layout::find(&objects, place.statefulset.as_deref()).map_err(|why| (Exit::Usage, why))?;
    let found = check::check(&layout);
    let exit = match (found.has_trouble(), found.unknown.is_empty()) {
        (true, _) => Exit::Failed,
        (false, true) => Exit::Pass,
        // What was not seen may be wrong.
        (false, false) => Exit::Inconclusive,
    };
    Ok((found.in_words(&layout), exit))
}

fn from_file(file: &Path) -> Result<Objects, String> {
    let text = match file.as_os_str() == "-" {
        true => {
            let mut text = String::new();
            std::io::stdin().read_to_string(&mut text).map(|_| text)
        }
        false => std::fs::read_to_string(file),
    };
    Objects::parse(&text.map_err(|error| error.to_string())?)
}
