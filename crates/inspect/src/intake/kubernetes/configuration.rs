//! Finds in the user's files the configuration that a pod's start command passes to the server.

use super::objects::{POD, is_unevaluated, referred};
use super::stand_ins::{UNDECIDED, server_text};
use crate::intake::deployed::Deployed;
use crate::intake::server::ServerText;
use crate::intake::yaml_tree::Node;
use crate::intake::{FileRole, Source};
use crate::kubecheck::check::{File, Server};
use vaultquake_input::configcheck::options::all_types;

const DEV_MODE: &str =
    "storage \"inmem\" {}\nlistener \"tcp\" {\n  address = \"[::]:8200\"\n  tls_disable = 1\n}\n";

pub fn add(server: &Server, workload: &Node, container: &Node, objects: &[&Node], deployed: &mut Deployed) {
    let process = server.process;
    let written = |file: &File| {
        let node = match referred(objects, workload, file.kind, &file.object) {
            Some(holder) if file.kind != "StatefulSet" => {
                ["stringData", "data"].iter().find_map(|field| holder.get(field)?.get(&file.key))
            }
            _ => variable(container, "LOCAL_CONFIG"),
        };
        // The start command may have joined files, and a Secret may have encoded one.
        let is_same = |source: &&Source| {
            source.text.lines().count() == file.text.lines().count()
                && source.text.contains([' ', '"', '{', '*'])
        };
        let source = node.and_then(Node::as_source).filter(is_same).cloned();
        source.unwrap_or_else(|| Source::implied(&node.unwrap_or(container).location, file.text.clone()))
    };
    let mut sources: Vec<_> = process.files.iter().map(written).collect();
    let is_followed = process.is_dev || !sources.is_empty() && process.unseen.is_empty();
    if sources.is_empty() && process.is_dev {
        sources.push(Source::implied(&container.location_of("args"), DEV_MODE.into()));
    } else if sources.is_empty() {
        sources = mounted_configurations(workload, objects);
    }
    deployed.variables = server.config.surroundings.variables.clone();
    let mut texts: Vec<_> = sources.iter().map(server_text).collect();
    let has = |word: &str| sources.iter().any(|source| source.text.contains(word));
    let is_whole = is_followed
        && process.environment.unseen.is_empty()
        && !["${", "{{", "<path:", UNDECIDED].into_iter().any(has);
    if !(is_whole || has("storage") || has("backend")) {
        let sentence = "The storage of the servers is configured in none of these files. Add the ConfigMap \
                        or the Secret that they mount.";
        return deployed.assumptions.push(sentence.into());
    }
    let seal = process.variable("SEAL_TYPE");
    let has_stanza = server.config.last("seal").is_some();
    let may_hide_seal = !has_stanza
        && seal.map_or(!process.environment.unseen.is_empty(), |kind| {
            is_unevaluated(kind) || kind.contains("$(")
        });
    for text in &mut texts {
        text.is_uncertain |= !is_followed || may_hide_seal;
        deployed.take(&text.source.file, FileRole::KubernetesObjects);
    }
    if !is_followed || may_hide_seal {
        let sentence = "A part of the servers' settings is not in these files, or is made when a pod starts.";
        deployed.assumptions.push(sentence.into());
    }
    if let Some(kind) =
        seal.filter(|kind| !has_stanza && *kind != "shamir" && all_types("seal").contains(kind))
    {
        let location = &variable(container, "SEAL_TYPE").unwrap_or(container).location;
        texts.push(ServerText::plain(Source::implied(location, format!("seal \"{kind}\" {{}}\n"))));
    }
    deployed.configurations = vec![texts];
}

/// The value of a variable of Vault, or of its twin of OpenBao.
fn variable<'c>(container: &'c Node, wanted: &str) -> Option<&'c Node> {
    let is_it = |name: &str| name.strip_prefix("VAULT_").or(name.strip_prefix("BAO_")) == Some(wanted);
    container.list("env").iter().rfind(|variable| variable.text("name").is_some_and(is_it))?.get("value")
}

/// What an init container or a script probably makes the configuration from.
fn mounted_configurations(workload: &Node, objects: &[&Node]) -> Vec<Source> {
    let volumes = workload.list(&format!("{POD}.volumes")).iter();
    let maps = volumes.filter_map(|volume| {
        referred(objects, workload, "ConfigMap", volume.text("configMap.name")?)?.get("data")
    });
    let files =
        maps.flat_map(Node::entries).filter(|(name, _)| name.contains(".hcl") || name.contains(".json"));
    let sources = files.filter_map(|(_, file)| file.as_source());
    sources
        .filter(|source| source.text.contains("listener") && source.text.contains("storage"))
        .take(1)
        .cloned()
        .collect()
}
