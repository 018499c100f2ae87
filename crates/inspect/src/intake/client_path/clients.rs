//! Gives Agents and Proxies their ids, roles and nodes, and describes them for the rules.

use crate::intake::address::Address;
use crate::intake::client::Options;
use crate::intake::{Client, Deployment, FileRole, Located, Role, SourceLocation, Tree};
use crate::rules::details::ClientOptions;
use std::collections::BTreeSet;
use vaultquake_input::Hcl;
use vaultquake_model::ClientPath;

/// `nodes` has the addresses that belong to one node each.
pub(super) fn complete(deployment: &mut Deployment, nodes: &[Address]) {
    let reserved = ClientPath::KUBERNETES_SERVICES.into_iter().chain(["lb"]);
    let mut ids: BTreeSet<_> = reserved.map(str::to_owned).collect();
    let is_restarted = deployment.restarts_clients();
    for client in &mut deployment.clients {
        let numbered = (2..).map(|number| format!("{}-{number}", client.id));
        let free = std::iter::once(client.id.clone()).chain(numbered).find(|id| ids.insert(id.clone()));
        client.id = free.unwrap_or_default();
        let Some(options) = Options::of(client) else { continue };
        client.role = role(client, &options, &deployment.operations.roles).cloned();
        client.is_pinned_to_node = deployment.facts.node_count() > 1
            && options.address().is_some_and(|(address, _)| {
                !address.is_local()
                    && !address.is_a_service()
                    && (address.is_a_pod() || nodes.iter().any(|node| node.is_same_as(&address)))
            });
        match client.role.as_ref().and_then(|role| role.token_ttl).filter(|ttl| !ttl.0.is_zero()) {
            Some(ttl) => client.exits_after = options.exits_after(&client.source, ttl),
            None => deployment.assumptions.extend(options.exit_on_err().map(|_| {
                format!(
                    "No file shows the TTL of the token of `{}`; the server's default is assumed.",
                    client.id
                )
            })),
        }
        super::client_files::add_access(client, &options, &deployment.operations.notes.access);
        client.files.is_restarted = is_restarted;
        deployment.operations.details.clients.push(describe(client, &options));
    }
    for Client { files, .. } in deployment.clients.clone() {
        files.templates.values().for_each(|source| deployment.take(&source.file, FileRole::AgentTemplate));
        files.policies.iter().for_each(|source| deployment.take(&source.file, FileRole::ClientPolicy));
    }
}

/// An Agent with templates that exits after its login, although its unit is that of a daemon.
pub(crate) fn ended_agent(deployment: &Deployment, tree: &Tree) -> Option<[SourceLocation; 2]> {
    deployment.operations.notes.lasting_clients.iter().find_map(|unit| {
        let named: Vec<_> = tree.sources().filter(|source| source.file.ends_with(&unit.value)).collect();
        let [source] = named[..] else { return None };
        let file = Hcl::parse(&source.text).ok().filter(|file| file.is_on("exit_after_auth"))?;
        file.get("template")?;
        let option = file.entries().into_iter().find(|entry| entry.key == "exit_after_auth")?;
        Some([source.location(option.line), unit.location.clone()])
    })
}

/// The role whose name is in the client's paths, or else the only one.
fn role<'r>(client: &Client, options: &Options, roles: &'r [Role]) -> Option<&'r Role> {
    let words =
        |text: &str| format!("-{}-", text.to_lowercase().replace(|c: char| !c.is_ascii_alphanumeric(), "-"));
    let files = ["role_id_file_path", "secret_id_file_path", "secret_id_response_wrapping_path"];
    let paths = files.iter().filter_map(|key| options.of_method(&["config", key])?.value.text());
    let paths: String = paths.chain([client.id.clone()]).map(|path| words(&path)).collect();
    let secrets: String =
        super::client_files::requests(client).iter().map(|read| words(&read.path)).collect();
    let named_in = |text: &str| {
        roles.iter().filter(|role| text.contains(&words(&role.name))).max_by_key(|role| role.name.len())
    };
    let begins_with_id =
        || roles.iter().filter(|role| words(&role.name).starts_with(&words(&client.id))).collect::<Vec<_>>();
    let only = || match (roles, &begins_with_id()[..]) {
        ([role], _) | (_, &[role]) => Some(role),
        _ => None,
    };
    if options.uses_approle() { named_in(&paths).or_else(only).or_else(|| named_in(&secrets)) } else { None }
}

fn describe(client: &Client, options: &Options) -> ClientOptions {
    let location = |line| client.source.location(line);
    let backoff =
        |option| options.backoff(option).map(|(value, line)| Located { value, location: location(line) });
    ClientOptions {
        name: client.name(),
        pinned_address: if client.is_pinned_to_node {
            options.address().map(|(_, line)| location(line))
        } else {
            None
        },
        exits_after: client.exits_after.clone(),
        gives_up_after: options.gives_up_after().map(|(after, _)| after),
        removes_secret_id: options.removes_secret_id().map(location),
        needs_secret_id_at_start: options.needs_secret_id_at_start(),
        min_backoff: backoff("min_backoff"),
        max_backoff: backoff("max_backoff"),
        role: if options.has_wrapped_secret_id() { None } else { client.role.clone() },
    }
}
