//! Hooks that an attach file defines once for all nodes: as commands with placeholders, or as ready-made
//! hooks by name. They are expanded to one command for each node.
//!
//! A shell runs the hooks. Every value that is inserted into a hook is therefore checked first: it must be a
//! single word and must not start an option.

use super::file;
use super::hook_presets::{Commands, Details, HOST, ID, PEERS, in_docker, in_kubernetes, over_ssh};
use crate::error_collector::ErrorCollector;
use crate::raw::attach::{RawAttach, RawNode, RawSharedHooks, RawWrittenHooks};
use crate::schema_values::{DOCKER, KUBERNETES, READY, SYSTEMD};
use crate::spanned::Spanned;
use crate::suggest::suggest;
use crate::yaml::Text;
use reqwest::Url;
use std::collections::BTreeSet;
use vaultquake_model::AttachNode;

/// Adds the shared hooks to every node that does not define them itself. `nodes` has the same order as the
/// nodes in `raw`.
pub(crate) fn share(checker: &mut ErrorCollector, raw: &RawAttach, nodes: &mut [AttachNode]) {
    let Some(hooks) = &raw.hooks else { return };
    let commands = commands(checker, hooks);
    let uses = |word: &str| commands.values().any(|command| command.contains(word));
    let hosts: Vec<String> = nodes.iter().map(|node| host_of(&node.api_addr)).collect();
    if uses(HOST) || uses(PEERS) {
        check_hosts(checker, &raw.nodes.value, &hosts);
    }
    if ready_name(&hooks.value) == Some(SYSTEMD) {
        check_apart(checker, &raw.nodes.value, &hosts);
    }
    for (index, node) in nodes.iter_mut().enumerate() {
        let peers = hosts.iter().enumerate().filter(|(other, _)| *other != index);
        let peers: Vec<&str> = peers.map(|(_, host)| host.as_str()).collect();
        for (hook, command) in &commands {
            let command = command.replace(ID, node.id.as_str()).replace(HOST, &hosts[index]);
            let command = command.replace(PEERS, &peers.join(" "));
            node.hooks.entry(*hook).or_insert(command);
        }
    }
}

/// The host of an address that was already checked, in the form that other programs accept.
fn host_of(api_addr: &str) -> String {
    let url = Url::parse(api_addr).ok();
    let host = url.as_ref().and_then(Url::host_str).unwrap_or_default();
    host.trim_matches(['[', ']']).to_owned()
}

fn check_hosts(checker: &mut ErrorCollector, nodes: &[RawNode], hosts: &[String]) {
    for (node, _) in nodes.iter().zip(hosts).filter(|(_, host)| !fits_into_a_command(host)) {
        let help = "write an address whose host holds only letters, digits, `.`, `-`, `_` and `:`, or write \
                    out the hooks of each node";
        checker.error(&node.api_addr, "the host of this address cannot stand in a hook", help);
    }
}

/// SSH cannot tell apart nodes with the same host, such as forwarded ports, and might reach this machine
/// instead.
fn check_apart(checker: &mut ErrorCollector, nodes: &[RawNode], hosts: &[String]) {
    let mut seen = BTreeSet::new();
    for (node, host) in nodes.iter().zip(hosts) {
        if !seen.insert(host) {
            let message = format!("another node has the same host, and `{SYSTEMD}` tells nodes apart by it");
            let help = "write the address of the machine that this node runs on, or write out the hooks of \
                        each node";
            checker.error(&node.api_addr, message, help);
        }
    }
}

/// The name of the requested ready-made hooks.
fn ready_name(hooks: &RawSharedHooks) -> Option<&str> {
    match hooks {
        RawSharedHooks::Named(name) => Some(name.as_str()),
        RawSharedHooks::Written(written) => written.ready.as_ref().map(|name| name.value.as_str()),
    }
}

/// The commands, with placeholders.
fn commands(checker: &mut ErrorCollector, hooks: &Spanned<RawSharedHooks>) -> Commands {
    let written = match &hooks.value {
        RawSharedHooks::Named(name) => return ready(checker, hooks, name, &Details::default()),
        RawSharedHooks::Written(written) => written,
    };
    let details = Details {
        unit: written.unit.as_ref().and_then(|text| part(checker, text, "unit", "@")),
        user: written.user.as_ref().and_then(|text| part(checker, text, "user", "")),
        key: written.key.as_ref().and_then(|text| key_file(checker, text)),
        container: written.container.as_ref().and_then(|text| part(checker, text, "container", "")),
        // Cloud providers write colons and slashes into the names of contexts.
        context: written.context.as_ref().and_then(|text| part(checker, text, "context", "@:/")),
        namespace: written.namespace.as_ref().and_then(|text| part(checker, text, "namespace", "")),
        drain: written.drain.as_ref().and_then(|text| part(checker, text, "drain", ",")),
        image: written.image.as_ref().and_then(|text| part(checker, text, "image", "@/")),
        deletes_emptydir_data: written.delete_emptydir_data,
        deletes_volumes: written.delete_volumes,
        chaos_mesh: written.chaos_mesh,
    };
    check_belonging(checker, written);
    let mut commands = match &written.ready {
        Some(name) => ready(checker, name, &name.value, &details),
        None => Commands::new(),
    };
    for (hook, text) in written.given() {
        if let Some(command) = checker.not_blank(text, "hook") {
            commands.insert(hook, command);
        }
    }
    commands
}

fn ready<T>(checker: &mut ErrorCollector, at: &Spanned<T>, name: &str, details: &Details) -> Commands {
    match name {
        SYSTEMD => over_ssh(details.unit.unwrap_or("vault"), details.user, details.key.as_deref()),
        DOCKER => in_docker(details.container.unwrap_or(ID)),
        KUBERNETES => match details.namespace {
            Some(namespace) => in_kubernetes(details, namespace),
            None => {
                let help = "add `namespace` and `context`, such as `{ use: kubernetes, context: staging, \
                            namespace: vault }`";
                checker.error(at, "the hooks for Kubernetes need the namespace of the pods", help);
                Commands::new()
            }
        },
        _ => {
            // The name is not quoted, because it may be a secret that was pasted by mistake.
            checker.error(at, "there are no ready-made hooks of this name", suggest(name, READY));
            Commands::new()
        }
    }
}

/// Reports an option that does not belong to the requested hooks.
fn check_belonging(checker: &mut ErrorCollector, written: &RawWrittenHooks) {
    let ready = written.ready.as_ref().map(|name| name.value.as_str());
    if ready.is_some_and(|name| !READY.contains(&name)) {
        return;
    }
    for (key, text, of) in [
        ("unit", &written.unit, SYSTEMD),
        ("user", &written.user, SYSTEMD),
        ("key", &written.key, SYSTEMD),
        ("container", &written.container, DOCKER),
        ("context", &written.context, KUBERNETES),
        ("namespace", &written.namespace, KUBERNETES),
        ("drain", &written.drain, KUBERNETES),
        ("image", &written.image, KUBERNETES),
    ] {
        if let Some(text) = text
            && ready != Some(of)
        {
            let help = format!("add `use: {of}`, or remove `{key}`");
            checker.error(text, format!("`{key}` belongs to the ready-made hooks `{of}`"), help);
        }
    }
}

/// A value for a ready-made command. `also` lists additional characters that it may contain.
fn part<'t>(checker: &mut ErrorCollector, text: &'t Text, key: &str, also: &str) -> Option<&'t str> {
    let value = text.value.trim();
    // The name of a container may contain the id or the host of its node.
    let rest = if key == "container" { value.replace(ID, "").replace(HOST, "") } else { value.to_owned() };
    let fine = !value.is_empty()
        && !value.starts_with('-')
        && rest.chars().all(|c| is_harmless(c) || also.contains(c));
    if !fine {
        let help = format!("write letters, digits, `.`, `-`, `_` and `:`, such as `{}`", example(key));
        checker.error(text, format!("this `{key}` cannot stand in a hook"), help);
    }
    if fine { Some(value) } else { None }
}

/// The path of the SSH key. Hooks run in the folder from which the path of the attach file was given.
fn key_file(checker: &mut ErrorCollector, text: &Text) -> Option<String> {
    let path = file(checker, "key", "a file with an SSH key", text).to_string_lossy().into_owned();
    let fine = !path.starts_with('-') && path.chars().all(|c| is_harmless(c) || c == '/');
    if !fine {
        let help = "its path may contain letters, digits, `/`, `.`, `-`, `_` and `:`; SSH also reads the \
                    key's path from `IdentityFile` in ~/.ssh/config";
        checker.error(text, "this `key` cannot stand in a hook", help);
    }
    if fine { Some(path) } else { None }
}

fn example(key: &str) -> &'static str {
    match key {
        "unit" => "openbao",
        "user" => "admin",
        "context" => "staging",
        "namespace" => "vault",
        "drain" => "node-1,node-2",
        "image" => "openbao/openbao:2.7.2",
        _ => "openbao-{id}",
    }
}

fn is_harmless(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_' | ':')
}

/// Whether a host or a user name is safe in a hook: a single word that does not start an option.
pub fn fits_into_a_command(word: &str) -> bool {
    !word.is_empty() && !word.starts_with('-') && word.chars().all(is_harmless)
}

#[cfg(test)]
mod tests {
    use crate::attach_file_from_text;
    use std::path::Path;
    use vaultquake_model::{AttachFile, HookName};

    const NODES: &str = "nodes:\n  - { id: n1, api_addr: 'http://10.0.0.1:8200', hooks: { stop: 'echo {id} ${X}' } }\n  \
                         - { id: n2, api_addr: 'http://[fd00::2]:8200' }\n  - { id: n3, api_addr: 'http://c.example:8200' }\n";

    fn parse(nodes: &str, hooks: &str) -> Result<AttachFile, String> {
        let text = format!("{nodes}token_file: t\nhooks: {hooks}\n");
        attach_file_from_text(Path::new("a.yaml"), &text).map_err(|errors| errors.to_string())
    }

    #[test]
    fn only_the_three_placeholders_are_replaced_and_hooks_of_a_node_take_precedence() {
        let hooks = "{ kill: 'x {id} {host} {peers} ${X} {a,b} {ID}', stop: 'stop {host}' }";
        let file = parse(NODES, hooks).unwrap();
        let of = |index: usize, hook| file.nodes[index].hooks[&hook].as_str();
        assert_eq!(of(0, HookName::Kill), "x n1 10.0.0.1 fd00::2 c.example ${X} {a,b} {ID}");
        assert_eq!(of(1, HookName::Kill), "x n2 fd00::2 10.0.0.1 c.example ${X} {a,b} {ID}");
        assert_eq!(of(0, HookName::Stop), "echo {id} ${X}");
        assert_eq!(of(2, HookName::Stop), "stop c.example");
    }

    #[test]
    fn ready_made_hooks_are_known_by_name() {
        let file =
            parse(NODES, "{ use: systemd-over-ssh, unit: openbao, user: admin, upgrade: ./up }").unwrap();
        let hooks = &file.nodes[2].hooks;
        assert_eq!(
            hooks[&HookName::Kill],
            "ssh -o BatchMode=yes -o ConnectTimeout=5 admin@c.example \
             'sudo systemctl kill -s SIGKILL openbao && sudo systemctl stop openbao'"
        );
        assert_eq!(hooks[&HookName::Upgrade], "./up");
        let file = parse(NODES, "{ use: systemd-over-ssh, user: admin, key: keys/ops }").unwrap();
        let stop = &file.nodes[2].hooks[&HookName::Stop];
        assert!(stop.contains(" -o IdentitiesOnly=yes -i keys/ops admin@c.example '"), "{stop}");
        let file = parse(NODES, "systemd-over-ssh").unwrap();
        assert!(file.nodes[1].hooks[&HookName::Stop].ends_with(" fd00::2 'sudo systemctl stop vault'"));
        let file = parse(NODES, "docker").unwrap();
        assert_eq!(file.nodes[1].hooks[&HookName::Kill], "docker kill n2");
        let file = parse(NODES, "{ use: docker, container: 'bao-{id}' }").unwrap();
        assert_eq!(file.nodes[1].hooks[&HookName::Resume], "docker unpause bao-n2");
    }

    #[test]
    fn unsafe_values_are_refused_and_not_quoted() {
        for (hooks, reason) in [
            ("hunter2", "no ready-made hooks of this name"),
            ("{ use: hunter2 }", "no ready-made hooks of this name"),
            ("{ use: systemd-over-ssh, user: 'a;hunter2' }", "this `user` cannot stand in a hook"),
            ("{ use: systemd-over-ssh, user: -oProxyCommand }", "this `user` cannot stand in a hook"),
            ("{ use: systemd-over-ssh, unit: \"a' hunter2\" }", "this `unit` cannot stand in a hook"),
            ("{ use: systemd-over-ssh, key: 'a hunter2' }", "this `key` cannot stand in a hook"),
            ("{ use: docker, key: hunter2 }", "`key` belongs to the ready-made hooks `systemd-over-ssh`"),
            ("{ use: docker, container: '$(hunter2)' }", "this `container` cannot stand in a hook"),
            ("{ use: docker, unit: vault }", "`unit` belongs to the ready-made hooks `systemd-over-ssh`"),
            ("{ kill: a, user: hunter2 }", "add `use: systemd-over-ssh`, or remove `user`"),
            ("{ kill: '' }", "the hook is empty"),
            ("[a]", "the name of ready-made hooks"),
            ("{ kil: hunter2 }", "did you mean `kill`?"),
        ] {
            let message = parse(NODES, hooks).unwrap_err();
            assert!(message.contains(reason) && !message.contains("hunter2"), "{hooks}: {message}");
        }
    }

    #[test]
    fn an_unsafe_host_is_never_inserted_into_a_command() {
        for host in ["a;b", "a$(b)", "-oproxycommand=b"] {
            let nodes = format!("nodes: [{{ id: n1, api_addr: 'http://{host}:8200' }}]\n");
            let message = parse(&nodes, "{ kill: 'ssh {host} x' }").unwrap_err();
            assert!(message.contains("cannot stand in a hook"), "{host}: {message}");
            assert!(parse(&nodes, "docker").is_ok(), "{host}: no host is used");
        }
    }

    #[test]
    fn nodes_with_the_same_host_are_refused_for_ssh() {
        let nodes =
            "nodes: [{ id: a, api_addr: 'http://127.0.0.1:1' }, { id: b, api_addr: 'http://127.0.0.1:2' }]\n";
        assert!(parse(nodes, "systemd-over-ssh").unwrap_err().contains("another node has the same host"));
        assert!(parse(nodes, "{ use: docker }").is_ok());
    }
}
