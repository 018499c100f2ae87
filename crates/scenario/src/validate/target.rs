//! Checks a list of targets: each must be a different node.

use crate::error_collector::{ErrorCollector, node_ids, words_or_nodes};
use crate::raw::step::RawFault;
use crate::yaml::{Text, shorten};
use vaultquake_model::{FaultKind, Target};

/// Without `nodes`, because the blueprint has errors, every node id is accepted.
pub(crate) fn several(
    checker: &mut ErrorCollector,
    given: &RawFault,
    list: &[Text],
    nodes: Option<u8>,
) -> Option<Target> {
    let (fault, place) = (given.kind, &given.aim);
    if list.is_empty() {
        let help = format!("name the nodes that it hits, such as `{fault}: [leader, follower]`");
        checker.error(place, format!("`{fault}` has no target"), help);
        return None;
    }
    let fits: Vec<bool> = list.iter().map(|text| can_be_listed(checker, text, nodes)).collect();
    if fits.contains(&false) {
        return None;
    }
    // Several followers are different nodes.
    checker.no_duplicates(list.iter().filter(|text| text.value != "follower"), "target");
    let is_role = |text: &&Text| Target::LISTED.contains(&text.value.as_str());
    let roles = list.iter().filter(is_role).count();
    if let Some(named) = list.iter().find(|text| !is_role(text)).filter(|_| roles > 0) {
        let message = format!("`{}` may be the leader or the follower of the same list", named.value);
        checker.error(named, message, "use only `leader` and `follower`, or only node ids");
        return None;
    }
    if let Some(nodes) = nodes {
        let followers = list.iter().filter(|text| text.value == "follower").count();
        let possible = usize::from(nodes.saturating_sub(1));
        if followers > possible {
            let message = format!("{followers} followers are too many for a blueprint of {nodes} nodes");
            checker.error(place, message, format!("name `follower` at most {possible} times"));
            return None;
        }
        // The others replace the lost nodes, or are what the nodes are cut off from.
        if matches!(fault, FaultKind::Lose | FaultKind::Isolate) && list.len() >= usize::from(nodes) {
            let message = format!("`{fault}` must leave at least one node alone");
            checker.error(place, message, "remove a target from the list");
            return None;
        }
    }
    let mut targets: Vec<Target> = list.iter().map(|text| Target::from(text.value.as_str())).collect();
    if targets.len() == 1 { targets.pop() } else { Some(Target::Several(targets)) }
}

fn can_be_listed(checker: &mut ErrorCollector, text: &Text, nodes: Option<u8>) -> bool {
    let word = text.value.as_str();
    let is_node = |nodes| node_ids(nodes).iter().any(|id| id == word);
    if Target::LISTED.contains(&word) || (!Target::is_word(word) && nodes.is_none_or(is_node)) {
        return true;
    }
    let message = match Target::is_word(word) {
        true => format!("a list of targets cannot contain `{word}`"),
        false => format!("unknown target `{}`", shorten(word)),
    };
    checker.error(text, message, words_or_nodes(word, &Target::LISTED, nodes.unwrap_or_default()));
    false
}
