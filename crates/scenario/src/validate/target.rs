//! Checks a list of targets: each must be a different node.

use crate::error_collector::{ErrorCollector, check_all, node_ids, words_or_nodes};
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
    let fault = given.kind;
    let aim = &given.aim;
    if list.is_empty() {
        let help = format!("name the nodes that it hits, such as `{fault}: [leader, follower]`");
        return checker.reject(aim, format!("`{fault}` has no target"), help);
    }
    check_all(list, |text| can_be_listed(checker, text, nodes))?;
    // Several followers are different nodes.
    checker.no_duplicates(list.iter().filter(|text| text.value != "follower"), "target");
    let is_role = |text: &&Text| Target::LISTED.contains(&text.value.as_str());
    let roles = list.iter().filter(is_role).count();
    if roles > 0
        && let Some(named) = list.iter().find(|text| !is_role(text))
    {
        let message = format!("`{}` may be the leader or the follower of the same list", named.value);
        return checker.reject(named, message, "use only `leader` and `follower`, or only node ids");
    }
    if let Some(nodes) = nodes {
        let followers = list.iter().filter(|text| text.value == "follower").count();
        let possible = usize::from(nodes.saturating_sub(1));
        if followers > possible {
            let message = format!("{followers} followers are too many for a blueprint of {nodes} nodes");
            return checker.reject(aim, message, format!("name `follower` at most {possible} times"));
        }
        // The others replace the lost nodes, or are what the nodes are cut off from.
        if matches!(fault, FaultKind::Lose | FaultKind::Isolate) && list.len() >= usize::from(nodes) {
            let message = format!("`{fault}` must leave at least one node alone");
            return checker.reject(aim, message, "remove a target from the list");
        }
    }
    let mut targets: Vec<Target> = list.iter().map(|text| Target::from(text.value.as_str())).collect();
    if targets.len() == 1 { targets.pop() } else { Some(Target::Several(targets)) }
}

fn can_be_listed(checker: &mut ErrorCollector, text: &Text, nodes: Option<u8>) -> Option<()> {
    let word = text.value.as_str();
    let is_node = |nodes| node_ids(nodes).iter().any(|id| id == word);
    if Target::LISTED.contains(&word) || (!Target::is_word(word) && nodes.is_none_or(is_node)) {
        return Some(());
    }
    let message = if Target::is_word(word) {
        format!("a list of targets cannot contain `{word}`")
    } else {
        format!("unknown target `{}`", shorten(word))
    };
    checker.reject(text, message, words_or_nodes(word, &Target::LISTED, nodes.unwrap_or_default()))
}
