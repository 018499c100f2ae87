//! Finds what belongs to a client in the other files: its templates, and the mounts, roles and policies that
//! it meets.

use crate::intake::client::Options;
use crate::intake::operation_notes::Access;
use crate::intake::shell::{file_name, has_gap, stem};
use crate::intake::tree::shared_depth;
use crate::intake::{Client, Deployment, Source, Tree};
use std::path::Path;
use vaultquake_input::Hcl;
use vaultquake_input::configcheck::agent::{SecretRequest, Template, template_stanzas};
use vaultquake_input::configcheck::is_near_miss;

/// A template is found by its name. Of several, the one with the most similar path is taken, and then the
/// nearest.
pub(crate) fn find_templates(deployment: &mut Deployment, installed: &[Source], tree: &Tree) {
    for client in &mut deployment.clients {
        let Ok(hcl) = Hcl::parse(&client.source.text) else { continue };
        for path in template_stanzas(&hcl).into_iter().filter_map(|stanza| stanza.get("source")?.text()) {
            let has_name = |source: &&Source| source.file.ends_with(file_name(&path));
            let rendered =
                installed.iter().filter(|source| has_name(source) || stem(&source.file) == file_name(&path));
            let likeness = |source: &&Source| {
                let ends = source.file.iter().rev().zip(Path::new(&path).iter().rev()).skip(1);
                let shared_ends = ends.take_while(|(one, other)| one == other).count();
                (shared_ends, shared_depth(&source.file, &client.source.file))
            };
            if let Some(found) = tree.sources().filter(has_name).chain(rendered).max_by_key(likeness).cloned()
            {
                client.files.templates.insert(path, found);
            }
        }
    }
}

pub(super) fn add_access(client: &mut Client, options: &Options, access: &Access) {
    let requests = requests(client);
    client.files.mounts = access.mounts.clone();
    for request in &requests {
        let Some((mount, _)) = request.pki_role() else {
            client.files.uncertainties.extend(unwritten(request, access));
            continue;
        };
        for (path, role) in
            access.objects.iter().filter(|(path, _)| path.starts_with(&format!("{mount}/roles/")))
        {
            let known = role.iter().filter_map(|(key, value)| Some((key.clone(), value.clone()?)));
            let is_open = role.is_empty()
                || role.iter().any(|(key, value)| key.starts_with("allow") && value.is_none());
            if !has_gap(path) {
                let limits = if is_open { Default::default() } else { known.collect() };
                client.files.pki_roles.insert(path.clone(), limits);
            }
        }
    }
    add_policies(client, options, &requests, access);
    let mut written = access.policies.values().flatten();
    if options.uses_approle()
        && client.role.is_none()
        && written.any(|policy| shares_a_mount(&policy.value, &requests))
    {
        client
            .files
            .uncertainties
            .push("needs a policy, and its name is like that of none of your roles".to_owned());
    }
}

fn shares_a_mount(policy: &str, requests: &[SecretRequest]) -> bool {
    let mut mounts = requests.iter().filter_map(|request| request.path.split('/').next());
    mounts.any(|mount| policy.contains(&format!("\"{mount}/")))
}

pub(super) fn requests(client: &Client) -> Vec<SecretRequest> {
    let Ok(hcl) = Hcl::parse(&client.source.text) else { return Vec::new() };
    let read = |stanza: &Hcl| {
        let in_file = || Some(client.files.templates.get(&stanza.get("source")?.text()?)?.text.clone());
        Some(Template::parse(&stanza.get("contents").and_then(Hcl::text).or_else(in_file)?, stanza).requests)
    };
    template_stanzas(&hcl).into_iter().filter_map(read).flatten().collect()
}

/// People also write secrets by hand, so a script that writes others only raises a doubt.
fn unwritten(request: &SecretRequest, access: &Access) -> Option<String> {
    let path = request.path.replacen("/data/", "/", 1);
    let Some(written) = access.objects.get(&path) else {
        let other = access.objects.keys().find(|other| is_near_miss(&path, other))?;
        return Some(format!("reads {path}, but your files write {other}"));
    };
    let mut fields = request.fields.iter().filter_map(|chain| chain.strip_prefix("data.")?.split('.').next());
    let field = fields.find(|field| !written.is_empty() && !written.contains_key(*field))?;
    Some(format!("reads the field `{field}` of {path}, which your files do not write"))
}

fn add_policies(
    client: &mut Client,
    options: &Options,
    requests: &[SecretRequest],
    access: &Access,
) -> Option<()> {
    let named = options.of_method(&["config", "role"]).and_then(|option| option.value.text());
    let name = named.or_else(|| Some(client.role.as_ref()?.name.clone()))?;
    let roles =
        || access.objects.iter().filter(|(path, _)| path.starts_with("auth/") && path.contains("/role/"));
    let Some((_, role)) = roles().find(|(path, _)| file_name(path) == name) else {
        let (other, _) = roles().find(|(path, _)| is_near_miss(&name, file_name(path)))?;
        client
            .files
            .uncertainties
            .push(format!("logs in with the role `{name}`, but your files write {other}"));
        return None;
    };
    let mut policies = Vec::new();
    let names = role.get("token_policies").or(role.get("policies"))?.as_ref()?.to_lowercase();
    for policy in names.split(',').map(str::trim).filter(|policy| *policy != "default") {
        let are_all_shown = !access.policies.is_empty() && !access.policies.keys().any(|name| has_gap(name));
        if are_all_shown && !access.policies.contains_key(policy) {
            client
                .files
                .uncertainties
                .push(format!("has the policy `{policy}`, which your files do not write"));
        }
        let rules = access.policies.get(policy)?.as_ref()?;
        policies.push(Source {
            first_line: rules.location.line,
            ..Source::whole(rules.location.file.clone(), &rules.value)
        });
    }
    // The only role in the files may be that of something else, such as the backup.
    let is_named = name.contains(&client.id) || client.source.text.contains(&name);
    if is_named || policies.iter().any(|policy| shares_a_mount(&policy.text, requests)) {
        client.files.token_num_uses = role.get("token_num_uses").and_then(|uses| uses.as_ref()?.parse().ok());
        client.files.policies = policies;
    }
    Some(())
}
