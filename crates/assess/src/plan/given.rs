//! The user's files in the folder of the drills. They are line for line the given ones, but without secrets.

use serde_json::{Value, json};
use vaultquake_configcheck::{EditedFile, replace_hcl_secrets};
use vaultquake_intake::{Deployment, Source};
use vaultquake_model::ConfigFile;

#[derive(Clone)]
pub struct GivenFile {
    /// Its path in the folder of the drills.
    pub name: String,
    pub source: Source,
    pub edited: EditedFile,
}

impl GivenFile {
    pub fn new(name: String, source: &Source, replace_secrets: fn(&mut EditedFile)) -> Self {
        let mut edited =
            EditedFile::new(&ConfigFile { path: name.clone().into(), text: source.text.clone() });
        replace_secrets(&mut edited);
        Self { name, source: source.clone(), edited }
    }
}

/// The files of each node that has its own.
pub fn server_files(deployment: &Deployment, prefix: &str) -> Vec<Vec<GivenFile>> {
    let nodes = (1..=deployment.facts.node_count()).zip(&deployment.server.configurations);
    let of_node = |(node, sources): (u8, &Vec<Source>)| {
        let name = |part| match part {
            1 => format!("files/{prefix}-{node}.hcl"),
            _ => format!("files/{prefix}-{node}-{part}.hcl"),
        };
        (1..)
            .zip(sources)
            .map(|(part, source)| GivenFile::new(name(part), source, replace_hcl_secrets))
            .collect()
    };
    nodes.map(of_node).collect()
}

/// The key `server` of a drill.
pub fn server_key(deployment: &Deployment, first_host: u8, next: &[Vec<GivenFile>]) -> String {
    let present = server_files(deployment, "server");
    let names = |files: &Vec<GivenFile>| Value::from_iter(files.iter().map(|file| &*file.name));
    let mut text =
        format!("server:\n  config: {}\n  first_host: {first_host}\n  hosts:\n", names(&present[0]));
    for index in 0..present.len().max(next.len()).min(deployment.facts.node_count().into()) {
        let mut host = json!({});
        for (key, files) in [("config", present.get(index)), ("next_config", next.get(index))] {
            files.inspect(|files| host[key] = names(files));
        }
        text += &format!("    - {host}\n");
    }
    text
}
