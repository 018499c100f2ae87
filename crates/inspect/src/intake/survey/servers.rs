//! Settles the configuration that the drills get, and the facts that follow from it.

use super::clusters::Cluster;
use super::statements::contradicted;
use crate::intake::server::{self, Node, ServerText};
use crate::intake::{AuditDevice, Configuration, Fact, Facts, Located, SHAMIR, UnreadFile, Unsealer};
use vaultquake_input::InputError;
use vaultquake_model::{Product, Version};

/// The nodes that have a configuration of their own; there is at least one. `facts` get the storage and the
/// seal, and then the statements.
///
/// # Errors
/// No configuration can be made from the facts.
pub fn settle(cluster: &mut Cluster, facts: &mut Facts, stated: &Facts) -> Result<Vec<Node>, InputError> {
    let deployed = &mut cluster.deployed;
    let read: Result<Vec<Node>, _> = deployed.configurations.iter().cloned().map(Node::read).collect();
    let mut nodes = read.unwrap_or_else(|reason| {
        let path = deployed.configurations[0][0].source.file.clone();
        deployed.unread.push(UnreadFile { path, reason: reason.to_string() });
        Vec::new()
    });
    if let Some(node) = nodes.first() {
        fill(facts, node, cluster.uncertainty.as_deref());
    }
    deployed.unread.extend(contradicted(stated, facts));
    let usual = Facts {
        storage: Fact::guessed("raft".to_owned(), "no file shows it, and Raft is usual"),
        ..Facts::default()
    };
    // The audit devices are stated last, once all sources of them are added up.
    *facts = Facts { audit: Fact::Unknown, ..stated.clone() }.or(std::mem::take(facts)).or(usual);
    let is_of_other_storage = nodes.first().map(|node| &node.storage.value) != facts.storage.value();
    let wants_defaults = matches!(facts.configuration, Fact::Stated(Configuration::Defaults, _));
    if nodes.is_empty() || is_of_other_storage || wants_defaults {
        if facts.configuration.value() != Some(&Configuration::Defaults) {
            let reason = "no configuration with this storage was found";
            facts.configuration = Fact::guessed(Configuration::Defaults, reason);
        }
        let reported = if facts.reported_options.is_some() { facts.configuration.location() } else { None };
        let location = reported.or(facts.storage.location()).unwrap_or(&deployed.location);
        nodes = vec![Node::read(vec![server::of_facts(facts, location)])?];
    }
    let seal = facts.seal.value().filter(|seal| *seal != SHAMIR).cloned();
    if nodes[0].config.seal != seal {
        nodes.iter_mut().for_each(|node| node.config.seal.clone_from(&seal));
    }
    Ok(nodes)
}

/// A reader that has set one of these facts knows more than the text shows, also where it only guesses.
fn fill(facts: &mut Facts, node: &Node, uncertainty: Option<&str>) {
    fn set<T>(fact: &mut Fact<T>, read: Fact<T>, uncertainty: Option<&str>) {
        if fact.value().is_none() {
            *fact = uncertainty.into_iter().fold(read, Fact::made_uncertain);
        }
    }
    let uncertainty =
        uncertainty.or(node.is_uncertain().then_some("the files do not decide every part of that text"));
    let uncertainty_of = |stanza: &str| {
        let has_stand_in = |text: &ServerText| text.has_guess_about(&[stanza]);
        uncertainty.or(node.texts.iter().any(has_stand_in).then_some("that line has a placeholder"))
    };
    let Located { value: storage, location } = node.storage.clone();
    let beginning = node.texts[0].source.location(1);
    set(
        &mut facts.storage,
        Fact::Read(storage, location),
        uncertainty_of("storage").or(uncertainty_of("backend")),
    );
    set(&mut facts.seal, node.seal(beginning.clone()), uncertainty_of("seal").or(uncertainty_of("disabled")));
    set(&mut facts.configuration, Fact::Read(Configuration::Files, beginning), uncertainty);
}

pub fn unsealer(facts: &Facts) -> Fact<Unsealer> {
    match facts.unseal {
        Fact::Stated(Unsealer::People, _) => return facts.unseal.clone(),
        Fact::Stated(Unsealer::Seal, _) if facts.has_transit_seal() => return facts.unseal.clone(),
        _ if facts.has_transit_seal() => {
            return Fact::guessed(Unsealer::Seal, "nothing shows how the transit server itself comes back");
        }
        _ => {}
    }
    if facts.seal.value().is_some_and(|seal| seal != SHAMIR) {
        return facts.seal.clone().map(|_| Unsealer::Seal);
    }
    match facts.unseal.value() {
        Some(Unsealer::People | Unsealer::Program) => facts.unseal.clone(),
        _ if facts.seal.value().is_none() => Fact::Unknown,
        _ => Fact::guessed(
            Unsealer::People,
            "the seal needs key shares, and no file runs a program that has them",
        ),
    }
}

/// Adds the `audit` stanzas. OpenBao takes audit devices through its API only if it is old, or if an option
/// allows it.
pub fn audit_devices(facts: &Facts, node: &Node) -> Fact<Vec<Located<AuditDevice>>> {
    let has_files = facts.configuration.value() == Some(&Configuration::Files);
    if facts.product.value() != Some(&Product::OpenBao) || !has_files {
        return facts.audit.clone();
    }
    let version = facts.version.value().and_then(|version| Version::parse(version));
    let allows_api = version.is_some_and(|version| version.numbers < [2, 3, 2])
        || node.option("unsafe_allow_api_audit_creation").is_some_and(|value| value != "false");
    let declared = node.audit_devices();
    let Some(location) = declared.first().map(|device| device.location.clone()) else {
        // A device that an older version enabled stays.
        let none = Fact::guessed(Vec::new(), "the configuration has no `audit` stanza");
        return facts.audit.clone().or(if allows_api { Fact::Unknown } else { none });
    };
    let devices = match facts.audit.clone() {
        Fact::Unknown => Fact::Read(declared, location),
        enabled if allows_api => enabled.map(|enabled| [enabled, declared].concat()),
        _ => Fact::Read(declared, location),
    };
    if facts.configuration.is_known() {
        devices
    } else {
        devices.made_uncertain("that configuration is a guess")
    }
}
