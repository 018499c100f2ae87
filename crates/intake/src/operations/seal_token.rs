//! The token of a transit seal: whether the servers get one, and whether it ends.

use super::setting::Setting;
use crate::operation_notes::CreatedToken;
use crate::server::Node;
use crate::shell::{Command, has_gap, option};
use crate::{Code, Deployment, Event, Finding, Harm, Operations, Place, Tree};
use vaultquake_configcheck::Address;
use vaultquake_input::Hcl;
use vaultquake_model::{FileDifference, SealToken};

/// Signs that a server may get variables from elsewhere than its unit.
const OTHER_SOURCES: [&str; 5] =
    ["service.d", "systemctl edit", "-environment", "PassEnvironment", "DefaultEnvironment"];
/// Signs that a job or an Agent may renew or replace the token.
const OTHER_RENEWERS: [&str; 6] =
    ["token renew", "token/renew", "renew_self", "sink ", "\"sink", "\"vault_token\""];

pub(super) fn read_command(command: &Command, operations: &mut Operations) {
    let Some(words) = command.after(&["token", "create"]) else { return };
    let words = Vec::from_iter(words.iter().map(|word| word.replacen("--", "-", 1)));
    let policies = (1..=words.len()).filter_map(|end| option(&words[..end], "-policy"));
    let is_set = |flag| option(&words, flag).is_some_and(|time| !matches!(time, "0" | "0s"));
    let is_open = words.iter().any(|word| word.starts_with("-role") || has_gap(word));
    let lasts =
        is_set("-period") && !is_set("-explicit-max-ttl") && option(&words, "-renewable") != Some("false");
    operations.notes.created_tokens.push(CreatedToken {
        policies: policies.map(str::to_lowercase).collect(),
        kind: (!is_open).then_some(if lasts { SealToken::Periodic } else { SealToken::Limited }),
        place: command.place.clone(),
    });
}

/// The kind on which all scripts agree that create a token for the seal's key.
fn created(deployment: &Deployment) -> Option<(SealToken, Place)> {
    let (notes, key) = (&deployment.operations.notes, format!("/{}\"", Setting::of(deployment).transit_key?));
    let unseals = |name| {
        let mut policies = notes.access.policies.get(name).into_iter().flatten();
        policies
            .any(|rules| ["decrypt", "+"].iter().any(|verb| rules.value.contains(&format!("/{verb}{key}"))))
    };
    let mut tokens = notes.created_tokens.iter().filter(|token| token.policies.iter().any(unseals));
    let first = tokens.next()?;
    tokens.all(|token| token.kind == first.kind).then_some((first.kind?, first.place.clone()))
}

pub(super) fn complete(deployment: &mut Deployment, nodes: &[Node], tree: &Tree) {
    let (mut tokenless, mut unrenewed) = (Vec::new(), Vec::new());
    for (index, host) in deployment.server.hosts.iter_mut().enumerate() {
        let (node, process) = (nodes.get(index).unwrap_or(&nodes[0]), &mut host.process);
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
        let unit = process.place.as_ref().and_then(|place| tree.get(&place.file));
        let has_conditions = unit.is_some_and(|unit| ["{%", "%{"].iter().any(|tag| unit.text.contains(tag)));
        if has_token || !process.has_all_variables {
            let by_variable = process
                .variable("TRANSIT_SEAL_DISABLE_RENEWAL")
                .map(|value| matches!(&**value, "true" | "1"));
            unrenewed.extend(by_variable.unwrap_or(seal.body.is_on("disable_renewal")).then_some(seal.place));
        } else if process.is_guessed || has_conditions || tree.mentions_any(&OTHER_SOURCES) {
            let done = "The seal got a token, although neither its stanza nor the unit has one.";
            process.note_at(&seal.place, FileDifference::decisive(done, "whether your servers get one"));
        } else {
            process.environment.insert("VAULT_TOKEN".to_owned(), String::new());
            tokenless.extend(process.place.clone().filter(|unit| !tokenless.contains(unit)));
            tokenless.push(seal.place);
        }
    }
    if !tokenless.is_empty() {
        let what = "Neither the seal's stanza nor the unit gives the server a token for its transit \
                    seal, so it cannot start.";
        let advice = "Put `VAULT_TOKEN` into a file that the unit names in `EnvironmentFile`. If a \
                      drop-in does that, add it to these files.";
        deployment.findings.push(
            Finding::of_harm(Code::SealWithoutToken, Harm::DoesNotStart, what).at(tokenless).advising(advice),
        );
    }
    deployment.operations.upkeep.seal_token = judge_lifetime(deployment, unrenewed, tree);
}

/// Returns the token for a drill. `unrenewed` are the seals that do not renew theirs.
fn judge_lifetime(deployment: &mut Deployment, unrenewed: Vec<Place>, tree: &Tree) -> Option<SealToken> {
    let (kind, places, cause, advice) = match created(deployment) {
        Some((SealToken::Limited, place)) => (
            SealToken::Limited,
            vec![place],
            "The token of the seal ends at its maximum TTL, which is 32 days by default",
            "Create it with `-orphan -period=768h` and no other limit, and restart the nodes with \
             it one at a time.",
        ),
        created if unrenewed.is_empty() => return created.map(|(kind, _)| kind),
        // One node can renew a token that all share.
        _ if unrenewed.len() < deployment.server.hosts.len() || tree.mentions_any(&OTHER_RENEWERS) => {
            let done = "The seal's token did not expire, although the server does not renew it.";
            let difference = FileDifference::decisive(done, "whether something else renews yours");
            deployment.server.hosts[0].process.note_at(&unrenewed[0], difference);
            return None;
        }
        _ => (
            SealToken::Periodic,
            unrenewed,
            "The token of the seal ends with its TTL, because `disable_renewal` is set and no file renews it",
            "Make sure that the token is still valid and periodic. Then remove `disable_renewal`, \
             and restart the nodes one at a time.",
        ),
    };
    let found = Finding::of_harm(
        Code::SealTokenExpires,
        Harm::NeedsPerson,
        format!("{cause}. After that no node can start."),
    );
    deployment.findings.push(found.at(places).advising(advice).shown_by(Event::SealTokenEnds));
    Some(kind)
}
