//! The token of a transit seal: whether the servers get one, and whether it ends.

use super::setting::ClusterSetting;
use crate::intake::operation_notes::{CreatedToken, Parent};
use crate::intake::server::Node;
use crate::intake::server_host::KnownVariables;
use crate::intake::shell::{Command, has_gap, option};
use crate::intake::{Deployment, FileRole, Operations, SourceLocation, Tree};
use crate::rules::Uncertain;
use crate::rules::details::{Observation, Property, TokenEnd};
use vaultquake_input::Hcl;
use vaultquake_input::configcheck::Address;
use vaultquake_model::{FileDifference, SealToken};

/// Signs that a server may get variables from elsewhere than its unit.
const OTHER_SOURCES: [&str; 7] = [
    "vault.service.d",
    "bao.service.d",
    "systemctl edit",
    "set-environment",
    "import-environment",
    "PassEnvironment",
    "DefaultEnvironment",
];
/// Signs that a job or an Agent may renew or replace the token.
const OTHER_RENEWERS: [&str; 6] =
    ["token renew", "token/renew", "renew_self", "sink ", "\"sink", "\"vault_token\""];

pub(super) fn read_command(command: &Command, all: &[Command], operations: &mut Operations) {
    let Some(words) = command.after(&["token", "create"]) else { return };
    let words: Vec<_> = words.iter().map(|word| word.replacen("--", "-", 1)).collect();
    let policies = (1..=words.len()).filter_map(|end| option(&words[..end], "-policy"));
    let is_set = |flag| option(&words, flag).is_some_and(|time| !matches!(time, "0" | "0s"));
    let is_open = words.iter().any(|word| word.starts_with("-role") || has_gap(word));
    let lasts =
        is_set("-period") && !is_set("-explicit-max-ttl") && option(&words, "-renewable") != Some("false");
    let revokes_itself = |later: &Command| {
        later.after(&["token", "revoke"]).is_some() && later.mentions("-self") && !later.mentions("orphan")
    };
    let parent = if words.iter().any(|word| matches!(&**word, "-orphan" | "-orphan=true")) {
        Parent::None
    } else if command.later(all).iter().take_while(|later| !later.has_any(&["login"])).any(revokes_itself) {
        Parent::Revoked
    } else {
        Parent::Unknown
    };
    operations.notes.created_tokens.push(CreatedToken {
        parent,
        policies: policies.map(str::to_lowercase).collect(),
        kind: if is_open { None } else { Some(if lasts { SealToken::Periodic } else { SealToken::Limited }) },
        location: command.location.clone(),
    });
}

/// The token for the seal's key, if all scripts that create one agree on its kind.
fn created(deployment: &Deployment) -> Option<CreatedToken> {
    let notes = &deployment.operations.notes;
    let key = format!("/{}\"", ClusterSetting::of(deployment).seal_key?);
    let unseals = |name| {
        let mut policies = notes.access.policies.get(name).into_iter().flatten();
        policies
            .any(|rules| ["decrypt", "+"].iter().any(|verb| rules.value.contains(&format!("/{verb}{key}"))))
    };
    let mut tokens = notes.created_tokens.iter().filter(|token| token.policies.iter().any(unseals));
    let first = tokens.next().filter(|token| token.kind.is_some())?;
    if tokens.all(|token| (token.kind, token.parent) == (first.kind, first.parent)) {
        Some(first.clone())
    } else {
        None
    }
}

pub(super) fn complete(deployment: &mut Deployment, nodes: &[Node], tree: &Tree) {
    let mut tokenless = Vec::new();
    let mut unrenewed = Vec::new();
    for (index, host) in deployment.server.hosts.iter_mut().enumerate() {
        let node = nodes.get(index).unwrap_or(&nodes[0]);
        let process = &mut host.process;
        let mut seals = node.stanzas("seal").into_iter();
        let Some(seal) = seals.find(|seal| seal.kind == "transit" && !seal.body.is_on("disabled")) else {
            continue;
        };
        let address = seal.body.get("address").and_then(Hcl::text).or(process.variable("ADDR").cloned());
        // An Agent on the same host can add the token.
        if address.is_some_and(|text| {
            text.starts_with("unix:") || Address::parse(&text).is_some_and(|at| at.is_loopback())
        }) {
            continue;
        }
        let has_token = seal.body.get("token").is_some()
            || process.environment.keys().any(|name| name.ends_with("_TOKEN"));
        let unit = process.location.as_ref().and_then(|location| tree.get(&location.file));
        let has_conditions = unit.is_some_and(|unit| ["{%", "%{"].iter().any(|tag| unit.text.contains(tag)));
        let locations: Vec<_> = process.location.iter().chain([&seal.location]).cloned().collect();
        let observations =
            locations.iter().map(|location| Observation::new(Property::SealWithoutToken, location));
        if has_token || process.variables == KnownVariables::Some {
            let by_variable = process
                .variable("TRANSIT_SEAL_DISABLE_RENEWAL")
                .map(|value| matches!(&**value, "true" | "1"));
            if by_variable.unwrap_or(seal.body.is_on("disable_renewal")) {
                unrenewed.push(seal.location);
            }
        } else if process.variables == KnownVariables::AsCommitted {
            tokenless.extend(observations.map(|observation| {
                observation.made_uncertain(Some("nothing adds a token to the environment file"))
            }));
        } else if process.is_guessed || has_conditions || tree.mentions_any(&OTHER_SOURCES) {
            let done = "The seal got a token, although neither its stanza nor the unit has one.";
            process.note_at(&seal.location, FileDifference::decisive(done, "whether your servers get one"));
        } else {
            process.environment.insert("VAULT_TOKEN".to_owned(), String::new());
            tokenless.extend(observations);
        }
    }
    deployment.operations.details.observations.extend(tokenless);
    deployment.operations.upkeep.seal_token = judge_lifetime(deployment, unrenewed, tree);
}

/// Returns the token for a drill. `unrenewed` are the seals that do not renew theirs.
fn judge_lifetime(
    deployment: &mut Deployment,
    unrenewed: Vec<SourceLocation>,
    tree: &Tree,
) -> Option<SealToken> {
    let created = created(deployment);
    created.iter().for_each(|token| deployment.take(&token.location.file, FileRole::Roles));
    let kind = created.as_ref().and_then(|token| token.kind);
    let (end, locations, guess) = match created {
        Some(token) if kind == Some(SealToken::Limited) => (TokenEnd::MaximumTtl, vec![token.location], None),
        Some(CreatedToken { parent: Parent::Revoked, location: index, .. }) => {
            (TokenEnd::WithParent, vec![index], None)
        }
        Some(CreatedToken { parent: Parent::Unknown, location: index, .. }) if unrenewed.is_empty() => {
            (TokenEnd::WithParent, vec![index], Some("that token expires or is revoked"))
        }
        _ if unrenewed.is_empty() => return kind,
        // One node can renew a token that all share.
        _ if unrenewed.len() < deployment.server.hosts.len() || tree.mentions_any(&OTHER_RENEWERS) => {
            let done = "The seal's token did not expire, although the server does not renew it.";
            let difference = FileDifference::decisive(done, "whether something else renews yours");
            deployment.server.hosts[0].process.note_at(&unrenewed[0], difference);
            return None;
        }
        _ => (TokenEnd::NotRenewed, unrenewed, None),
    };
    deployment.operations.details.seal_token_end = Some(Uncertain::new((end, locations), guess));
    kind.or(Some(SealToken::Periodic))
}
