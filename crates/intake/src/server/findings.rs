//! What is wrong with the servers' files: the findings of `check`, and what only all nodes together show.

use super::node::Node;
use crate::{Configuration, Event, Facts, Harm, Place};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::rc::Rc;
use vaultquake_configcheck::options::all_types;
use vaultquake_configcheck::{Code, Finding, Release, Severity, Surroundings, check_texts_in};
use vaultquake_input::ConfigText;
use vaultquake_model::{ConfigOption, ConfigValue, Product};

/// `nodes` must not be empty. `variables` are those that may be set, without `VAULT_` or `BAO_`. Differences that do no harm
/// are added to `assumptions`.
pub fn findings(
    nodes: &[Node],
    facts: &Facts,
    variables: &BTreeSet<String>,
    assumptions: &mut Vec<String>,
) -> Vec<Finding> {
    let of_each = nodes
        .iter()
        .flat_map(|node| of_check(node, facts, variables).into_iter().chain(single_join(node, facts)));
    let of_all = [voters(&nodes[0], facts), zones(&nodes[0], facts), same_identity(nodes), other_seal(nodes)];
    let mut found: Vec<Finding> = Vec::new();
    for finding in of_each.chain(of_all.into_iter().flatten()) {
        match found.iter_mut().find(|other| other.code == finding.code && other.what == finding.what) {
            Some(same) if same.places().ends_with(&finding.places()) => {}
            Some(same) => same.further_places.extend(finding.places()),
            None => found.push(finding),
        }
    }
    found.extend(differences(nodes, assumptions));
    found
}

fn of_check(node: &Node, facts: &Facts, variables: &BTreeSet<String>) -> Vec<Finding> {
    let product = facts.product.value().copied().unwrap_or(Product::Vault);
    let release = facts.version.value().and_then(|version| Release::new(product, version));
    let is_ours = facts.configuration.value() == Some(&Configuration::Defaults);
    let assumed = release.unwrap_or(Release::newest(product));
    let named = release.map_or("the server".to_owned(), |release| release.to_string());
    // A file may hold several texts, so each is named by its number.
    let name = |number: usize| PathBuf::from(number.to_string());
    let by_name: BTreeMap<_, _> = (0..).map(name).zip(&node.texts).collect();
    let texts = (0..).map(name).zip(&node.texts).map(|(path, it)| ConfigText {
        path,
        text: it.source.text.clone(),
        has_byte_order_mark: it.has_byte_order_mark,
    });
    let sources: BTreeMap<_, _> =
        by_name.iter().map(|(name, it)| (name.clone(), it.source.clone())).collect();
    let surroundings = Surroundings {
        variables: variables.clone(),
        has_no_other_variables: false,
        has_other_files: node.is_uncertain(),
        name_place: Some(Rc::new(move |at| sources[at.path].place(at.line).to_string())),
    };
    let checked = check_texts_in(&Vec::from_iter(texts), &assumed, surroundings);
    let in_own_words = |finding: Finding| {
        let (path, line) = finding.place.as_ref()?;
        let text = by_name.get(path)?;
        let is_certain = match finding.code {
            Code::SlowFailover if facts.reported_options.is_some() => true,
            code if is_ours && !matches!(code, Code::NoHighAvailability | Code::UnsupportedType) => false,
            Code::MlockUnset | Code::UnsupportedOption => release.is_some(),
            Code::UnsupportedType => {
                release.is_some() || !all_types("storage").contains(&*node.storage.value)
            }
            Code::NoRetryJoin => !node.is_uncertain() && facts.node_count() > 1,
            Code::SetTwice | Code::Overridden | Code::Conflict | Code::Missing | Code::SingleAuditDevice => {
                !node.is_uncertain()
            }
            _ => true,
        };
        let counts = finding.severity != Severity::Note || finding.code == Code::NoHighAvailability;
        let advice = sentence(finding.mend.advice.as_deref().unwrap_or("correct it"));
        let what = sentence(&finding.what.replace(&assumed.to_string(), &named));
        let shown_by = match finding.code {
            Code::SlowFailover => Some(Event::LeaderLost),
            Code::SingleAuditDevice => Some(Event::AuditBlocked),
            _ => None,
        };
        let own =
            Finding::of_harm(finding.code, harm(&finding, node, facts), what).at([text.source.place(*line)]);
        (is_certain && counts && !text.guessed_lines.contains(line))
            .then(|| Finding { shown_by, ..own.advising(advice) })
    };
    checked.unwrap_or_default().findings.into_iter().filter_map(in_own_words).collect()
}

fn harm(finding: &Finding, node: &Node, facts: &Facts) -> Harm {
    match finding.code {
        Code::NoHighAvailability if node.storage.value.starts_with("inmem") => Harm::LosesData,
        // Servers that are all active overwrite each other's data.
        Code::NoHighAvailability if facts.node_count() > 1 => Harm::LosesData,
        Code::NoHighAvailability | Code::SingleAuditDevice => Harm::NeedsPerson,
        Code::SlowFailover => Harm::Outage,
        _ if finding.severity == Severity::Error => Harm::DoesNotStart,
        Code::BadAddress => Harm::Outage,
        _ => Harm::LessReserve,
    }
}

fn sentence(text: &str) -> String {
    let mut chars = text.chars();
    let first: String = chars.next().into_iter().flat_map(char::to_uppercase).collect();
    format!("{first}{}{}", chars.as_str(), if text.ends_with(['.', '?']) { "" } else { "." })
}

/// Raft needs a majority, and any other storage one server.
fn zones(node: &Node, facts: &Facts) -> Option<Finding> {
    let nodes = facts.node_count();
    let in_one_zone = facts.nodes_in_largest_zone()?;
    let needed = if node.is_raft() { nodes / 2 + 1 } else { 1 };
    let what = format!(
        "One zone holds {in_one_zone} of the {nodes} servers, so the cluster stops while that zone is down."
    );
    (nodes > needed && nodes - in_one_zone < needed).then(|| {
        let finding =
            Finding::of_harm(Code::ZoneHoldsMajority, Harm::Outage, what).at(facts.zones.place().cloned());
        finding
            .shown_by(crate::Event::ZoneLost)
            .advising("Spread the servers over three zones of one region, and move one server at a time.")
    })
}

fn voters(node: &Node, facts: &Facts) -> Option<Finding> {
    let place = node.is_raft().then(|| facts.nodes.place().unwrap_or(&node.storage.place).clone())?;
    let (code, harm, what) = match facts.node_count() {
        1 => (
            Code::TooFewReplicas,
            Harm::NeedsPerson,
            "There is one server, so no other can take over.".into(),
        ),
        2 => {
            let what =
                "Two Raft voters need each other for a quorum, so the loss of either stops the cluster.";
            (Code::TooFewReplicas, Harm::NeedsPerson, what.into())
        }
        nodes if nodes.is_multiple_of(2) => {
            let fewer = nodes - 1;
            let what = format!(
                "{nodes} Raft voters survive no more losses than {fewer}, and a split into halves leaves no \
                 quorum."
            );
            (Code::EvenVoters, Harm::LessReserve, what)
        }
        _ => return None,
    };
    Some(Finding::of_harm(code, harm, what).at([place]).advising("Run three or five voters."))
}

fn single_join(node: &Node, facts: &Facts) -> Option<Finding> {
    let joins = node.joins().filter(|joins| joins.is_complete && facts.node_count() > 2)?;
    // An address without a number is usually that of a balancer or a service, which leads to every node.
    let is_of_one_node = |address: &str| {
        address.rsplit_once(':').is_some_and(|(host, _)| {
            host.split('.').next().is_some_and(|label| label.contains(|c: char| c.is_ascii_digit()))
        })
    };
    let others: Vec<_> = joins.addresses.iter().filter(|address| !node.is_at(address)).collect();
    let what = "`retry_join` names only one other node, so a node with an empty disk cannot join while that \
                one is away.";
    matches!(others[..], [only] if is_of_one_node(only)).then(|| {
        let advice = "Add a `retry_join` for each node.";
        Finding::of_harm(Code::SingleRetryJoin, Harm::LessReserve, what).at([joins.place]).advising(advice)
    })
}

fn same_identity(nodes: &[Node]) -> Option<Finding> {
    let mut places_by_id: BTreeMap<String, BTreeSet<Place>> = BTreeMap::new();
    for id in nodes.iter().filter_map(|node| node.storage_option("node_id")) {
        places_by_id.entry(id.value).or_default().insert(id.place);
    }
    let places = places_by_id.into_values().find(|places| places.len() > 1)?;
    let what = "Several nodes have the same `node_id`, so only one of them can be a member of the cluster.";
    let advice = "Give each node that is not yet a member an id of its own. A member must keep its id.";
    Some(Finding::of_harm(Code::SameIdentity, Harm::DoesNotStart, what).at(places).advising(advice))
}

fn other_seal(nodes: &[Node]) -> Option<Finding> {
    let other = nodes.iter().find(|node| node.config.seal != nodes[0].config.seal)?;
    let places =
        [&nodes[0], other].map(|node| node.seal_place().unwrap_or_else(|| node.storage.place.clone()));
    let what = "The nodes have different seals, so not all of them can be unsealed.";
    let advice = "Give every node the `seal` stanza of the active one.";
    Some(Finding::of_harm(Code::SealsDiffer, Harm::DoesNotStart, what).at(places).advising(advice))
}

/// Options that decide how a node behaves as the leader, or whether it becomes one.
const MUST_AGREE: [&str; 6] = [
    "performance_multiplier",
    "ha_enabled",
    "tls_disable",
    "max_lease_ttl",
    "default_lease_ttl",
    "max_entry_size",
];

fn differences(nodes: &[Node], assumptions: &mut Vec<String>) -> Vec<Finding> {
    let values: Vec<_> = nodes.iter().map(|node| plain_values(&node.config.options)).collect();
    let names: BTreeSet<&str> = values.iter().flat_map(|values| values.keys().copied()).collect();
    let mut found = Vec::new();
    for name in names.into_iter().filter(|name| values.iter().any(|it| it.get(name) != values[0].get(name))) {
        let first = nodes[0].storage.place.file.display();
        assumptions.push(format!("`{name}` differs between the nodes; the drills use that of {first}."));
        if MUST_AGREE.contains(&name) {
            let places = nodes.iter().filter_map(|node| node.place_of(name));
            let what = format!(
                "`{name}` differs between the nodes, so the cluster behaves differently after a failover."
            );
            let finding = Finding::of_harm(Code::NodesDiffer, Harm::LessReserve, what).at(places);
            found.push(finding.advising("Give every node the same value."));
        }
    }
    found
}

/// `1`, `true` and `"true"` count as the same value, and `false` as none.
fn plain_values(options: &[ConfigOption]) -> BTreeMap<&str, String> {
    let mut values = BTreeMap::new();
    for option in options {
        values.extend(plain_values(option.options()));
        if let ConfigValue::Plain(value) = &option.value {
            match value.to_string().trim_matches('"') {
                "false" | "0" => None,
                text => values.insert(&option.name, if text == "true" { "1" } else { text }.to_owned()),
            };
        }
    }
    values
}
