//! Guesses from names and neighbouring files, where no reference leads from a machine to a server.

use super::uncertainties::{leave_unread, mark_all_uncertain, mark_uncertain};
use super::{balancers, boot, machines};
use crate::intake::deployed::Deployed;
use crate::intake::server::{ServerText, shape};
use crate::intake::terraform::{self, REMOTE_MODULE, Resource, Stack, Value};
use crate::intake::tree::has_extension;
use crate::intake::{Fact, Facts, FileRole, Source, SourceLocation, Tree, release};
use std::collections::BTreeMap;
use vaultquake_input::client_path::is_in;
use vaultquake_model::Product;

const COUNTS: &str = "node_count nodes num_nodes num_servers server_count instance_count cluster_size \
                      replicas asg_node_count vmss_vm_count min_num_servers desired_capacity";
const VERSIONS: [(&str, Product); 3] = [
    ("vault_version", Product::Vault),
    ("openbao_version", Product::OpenBao),
    ("bao_version", Product::OpenBao),
];
/// The words that may follow the product in the name of a module that deploys it.
const OF_SERVERS: &str = "cluster server starter ent enterprise hvd ha raft aws google gcp azure azurerm \
                          helm kubernetes k8s gke eks aks oss git modules vault openbao";
/// The words that may follow the product in the name of its machines.
const OF_MACHINES: &str = "server node cluster instance host vm asg group leader follower primary standby";

pub fn find(stack: &Stack, tree: &Tree) -> Vec<Deployed> {
    let calls = stack.resources.iter().filter(|resource| resource.kind == REMOTE_MODULE);
    let remote: Vec<_> = calls.filter_map(|call| of_remote_module(call, stack)).collect();
    if remote.is_empty() { of_neighbours(stack, tree).into_iter().collect() } else { remote }
}

fn of_remote_module(call: &Resource, stack: &Stack) -> Option<Deployed> {
    let source = call.values.get("source")?.written().to_lowercase();
    let words = crate::intake::location::words(source.split('?').next()?);
    let at = words.iter().position(|word| is_in("vault openbao", word))?;
    let is_other_vault =
        words[..at].iter().any(|word| is_in("key keyvault backup recovery glacier hcp", word));
    // A name in a registry ends with the provider, and the modules of `vault` configure a server that exists.
    let configures =
        source.ends_with("/vault") && source.matches('/').count() == 2 && !source.starts_with('.');
    if is_other_vault || configures || !words[at..].iter().all(|word| is_in(OF_SERVERS, word)) {
        return None;
    }
    let mut deployed = Deployed::new("a Terraform module", call.entry.clone());
    deployed.facts = of_variables(&call.values, &call.location);
    let product = if words[at] == "vault" { Product::Vault } else { Product::OpenBao };
    deployed.facts.product =
        Fact::guessed(product, format!("the module at {} is named after it", call.location));
    deployed.facts.route = balancers::unattached(stack);
    leave_unread(&mut deployed, &call.location, "the module that is called");
    Some(deployed)
}

fn of_variables(variables: &Value, fallback: &SourceLocation) -> Facts {
    fn guess<T>(meaning: T, name: &str, value: &Value, fallback: &SourceLocation) -> Fact<T> {
        let location = value.location.as_deref().unwrap_or(fallback);
        Fact::guessed(
            meaning,
            format!("{location} sets `{name}`, though no reference leads from there to the servers"),
        )
    }
    let mut facts = Facts::default();
    for name in ["vault_", ""]
        .iter()
        .flat_map(|prefix| COUNTS.split_whitespace().map(move |name| format!("{prefix}{name}")))
    {
        if let Some(value) = variables.get(&name)
            && let Some(nodes) = value.parsed().filter(|nodes| *nodes > 0)
        {
            facts.nodes = facts.nodes.or(guess(nodes, &name, &value, fallback));
        }
    }
    for (name, product) in VERSIONS {
        if let Some(value) = variables.get(name)
            && let Some(version) =
                release::of_text(product, &value.written()).and_then(|release| release.full_version())
        {
            facts.product = guess(product, name, &value, fallback);
            facts.version = guess(version, name, &value, fallback);
        }
    }
    facts
}

/// `None` if Terraform's files add nothing to what the configuration beside them says.
fn of_neighbours(stack: &Stack, tree: &Tree) -> Option<Deployed> {
    let mut deployed = neighbour(stack, tree)?;
    let all = machines::all(stack);
    let is_one_block = all.windows(2).all(|pair| pair[0].resource.location == pair[1].resource.location);
    let likely: Vec<_> = all
        .iter()
        .filter(|machines| is_one_block && machines.is_group() || is_named_like_servers(machines))
        .collect();
    let reason = "no reference shows that these machines run the server";
    let facts = &mut deployed.facts;
    facts.nodes = machines::nodes(&likely, stack).made_uncertain(reason).or(facts.nodes.clone());
    facts.zones = machines::zones(&likely, stack).unwrap_or_default().made_uncertain(reason);
    facts.route = balancers::unattached(stack);
    let adds = facts.nodes.value().is_some() || facts.route.value().is_some() || !stack.skipped.is_empty();
    if adds { Some(deployed) } else { None }
}

/// `vault_server` is, and neither `vault_bastion` nor a database is.
pub fn is_named_like_servers(machines: &machines::Machines) -> bool {
    let Resource { kind, name, .. } = machines.resource;
    let mut words = name.split(|letter: char| !letter.is_alphabetic());
    let is_of_servers = |word: &str| word.len() <= 1 || is_in(OF_MACHINES, word.trim_end_matches('s'));
    !["_db_", "sql", "_rds_"].iter().any(|database| kind.contains(database))
        && words.next().is_some_and(|first| ["vault", "openbao", "bao"].contains(&first))
        && words.all(is_of_servers)
}

/// Guesses the configuration of a server that no script shows.
pub fn add_configuration(stack: &Stack, tree: &Tree, deployed: &mut Deployed) {
    let Some(found) = neighbour(stack, tree) else { return };
    deployed.facts = std::mem::take(&mut deployed.facts).or(found.facts);
    deployed.configurations = found.configurations;
    deployed.variables.extend(found.variables);
    deployed.files.extend(found.files);
}

/// What follows from the only configuration or boot script that lies in a module.
fn neighbour(stack: &Stack, tree: &Tree) -> Option<Deployed> {
    let mut found = BTreeMap::new();
    for module in &stack.modules {
        let variables = Value::from(module.variables.clone());
        let folders = ["", "templates", "files", "scripts", "config"].map(|name| module.folder.join(name));
        for source in folders.iter().flat_map(|folder| tree.children(folder)) {
            if stack.files.contains(&source.file) || !source.text.contains("listener") {
                continue;
            }
            let mut deployed = Deployed::new("a Terraform module", module.entry.clone());
            read_file(source, &variables, stack, &mut deployed);
            deployed.facts = deployed.facts.or(of_variables(&variables, &module.entry));
            if !deployed.configurations.is_empty() {
                found.insert(&source.file, deployed);
            }
        }
    }
    if found.len() == 1 { found.pop_first().map(|(_, deployed)| deployed) } else { None }
}

fn read_file(source: &Source, variables: &Value, stack: &Stack, deployed: &mut Deployed) {
    let is_rendering = |value: &&Value| {
        value.location.as_ref().is_some_and(|location| location.file == source.file)
            && value.written().contains("listener")
    };
    let rendering = stack.resources.iter().flat_map(|resource| resource.values.parts()).find(is_rendering);
    let rendering = rendering.cloned().unwrap_or_else(|| terraform::render(source, variables));
    let location = source.location(1);
    let is_yaml_or_toml = has_extension(&source.file, &["yml", "yaml", "toml"]);
    let is_template = source.text.contains("${") || source.text.contains("%{");
    if source.text.starts_with("#!") || source.text.starts_with("#cloud-config") {
        boot::follow(&[rendering], &location, deployed);
    } else if !is_yaml_or_toml && shape(&source.text).is_some_and(|shape| shape.has_storage) {
        let text = if is_template {
            crate::intake::template::terraform::filled(source, &rendering)
        } else {
            ServerText::plain(source.clone())
        };
        deployed.configurations = vec![vec![text]];
        deployed.take(&source.file, FileRole::ServerConfiguration);
    }
    let reason = "no reference leads from a machine to that file";
    mark_uncertain(&mut deployed.facts.product, reason);
    mark_all_uncertain(deployed, reason);
}
