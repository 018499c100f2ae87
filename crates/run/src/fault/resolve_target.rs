//! Resolves the target of a fault to nodes at the moment of injection.

use rand::{Rng, RngExt};
use vaultquake_cluster::backend::{ClusterView, Presence};
use vaultquake_model::{NodeId, Target};

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum TargetError {
    #[error("no node is the leader at this moment, so there is none to disturb")]
    NoLeader,
    #[error("there is no node {0}")]
    NoNode(NodeId),
    #[error("the cluster has too few followers for this fault")]
    TooFewFollowers,
    #[error("no node is dead")]
    NoDeadNode,
}

/// The nodes to hit together. `Each` gives all of them, followers first and the leader last. Majorities,
/// minorities and followers are those of the voters.
pub fn resolve(target: &Target, view: &ClusterView, rng: &mut impl Rng) -> Result<Vec<NodeId>, TargetError> {
    let ids = view.running_voters();
    let leader = || view.leader().ok_or(TargetError::NoLeader);
    let without = |index: usize| ids.iter().filter(move |id| *id != view.id(index)).cloned();
    let leader_first = || leader().map(|leader| [view.id(leader).clone()].into_iter().chain(without(leader)));
    Ok(match target {
        Target::Leader => vec![view.id(leader()?).clone()],
        Target::Follower => {
            let followers: Vec<_> = without(leader()?).collect();
            if followers.is_empty() {
                return Err(TargetError::NoLeader);
            }
            vec![followers[rng.random_range(0..followers.len())].clone()]
        }
        Target::Each => {
            let leader = leader()?;
            let others = view.running().into_iter().filter(|id| id != view.id(leader));
            others.chain([view.id(leader).clone()]).collect()
        }
        Target::All => view.running(),
        Target::Dead => {
            let gone = [Presence::Dead, Presence::Removed].map(|presence| view.those(presence, view.ids()));
            let gone: Vec<_> = gone.into_iter().flatten().cloned().collect();
            if gone.is_empty() {
                return Err(TargetError::NoDeadNode);
            }
            gone
        }
        Target::Majority => leader_first()?.take(ids.len() / 2 + 1).collect(),
        Target::Node(id) => match view.index_of(id) {
            Some(_) => vec![id.clone()],
            None => return Err(TargetError::NoNode(id.clone())),
        },
        Target::Several(targets) => several(targets, view, rng)?,
        Target::Minority => leader_first()?.take(ids.len().saturating_sub(1) / 2).collect(),
        // The step itself names these nodes, so there is nothing to resolve.
        Target::Credential(_) | Target::Named => Vec::new(),
        Target::Database
        | Target::Kms
        | Target::Collector
        | Target::Leases
        | Target::Logins
        | Target::Storage => Vec::new(),
    })
}

/// A different node for each target.
fn several(targets: &[Target], view: &ClusterView, rng: &mut impl Rng) -> Result<Vec<NodeId>, TargetError> {
    // Asked only once, because another node may lead a moment later.
    let leader = view.leader().map(|index| view.id(index));
    let mut followers = view.running_voters();
    followers.retain(|id| Some(id) != leader);
    let mut hit = Vec::new();
    for target in targets {
        hit.push(match target {
            Target::Node(id) if view.index_of(id).is_none() => return Err(TargetError::NoNode(id.clone())),
            Target::Node(id) => id.clone(),
            _ if leader.is_none() => return Err(TargetError::NoLeader),
            Target::Follower if followers.is_empty() => return Err(TargetError::TooFewFollowers),
            Target::Follower => followers.swap_remove(rng.random_range(0..followers.len())),
            _ => leader.ok_or(TargetError::NoLeader)?.clone(),
        });
    }
    Ok(hit)
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::SeedableRng;
    use vaultquake_model::Role;

    fn names(target: &Target, view: &ClusterView) -> Result<Vec<String>, TargetError> {
        let nodes = resolve(target, view, &mut rand::rngs::ChaCha12Rng::seed_from_u64(3))?;
        Ok(nodes.into_iter().map(|id| id.0).collect())
    }

    #[test]
    fn targets_follow_the_leader_of_the_moment() {
        let view = ClusterView::new(["n1", "n2", "n3"].map(NodeId::new).to_vec());
        assert_eq!(names(&Target::Leader, &view), Err(TargetError::NoLeader));
        view.saw(1, Role::Active);
        assert_eq!(names(&Target::Leader, &view).unwrap(), ["n2"]);
        assert_eq!(names(&Target::Each, &view).unwrap(), ["n1", "n3", "n2"]);
        assert_eq!(names(&Target::Majority, &view).unwrap(), ["n2", "n1"]);
        assert_eq!(names(&Target::Minority, &view).unwrap(), ["n2"]);
        assert_eq!(names(&Target::All, &view).unwrap().len(), 3);
        assert_ne!(names(&Target::Follower, &view).unwrap(), ["n2"]);
        assert_eq!(names(&Target::from("n9"), &view), Err(TargetError::NoNode(NodeId::new("n9"))));
    }

    #[test]
    fn several_targets_are_different_nodes() {
        let view = ClusterView::new(["n1", "n2", "n3"].map(NodeId::new).to_vec());
        assert_eq!(names(&Target::from("n3+n1"), &view).unwrap(), ["n3", "n1"]);
        assert_eq!(names(&Target::from("leader+follower"), &view), Err(TargetError::NoLeader));
        view.saw(1, Role::Active);
        let mut all = names(&Target::from("follower+leader+follower"), &view).unwrap();
        assert_eq!(all[1], "n2");
        all.sort();
        assert_eq!(all, ["n1", "n2", "n3"]);
        let too_many = names(&Target::from("follower+follower+follower"), &view);
        assert_eq!(too_many, Err(TargetError::TooFewFollowers));
        assert_eq!(names(&Target::from("n1+n9"), &view), Err(TargetError::NoNode(NodeId::new("n9"))));
    }

    #[test]
    fn roles_mean_only_nodes_that_run() {
        let view = ClusterView::new(["n1", "n2", "n3", "n4"].map(NodeId::new).to_vec());
        view.saw(1, Role::Active);
        assert_eq!(names(&Target::Dead, &view), Err(TargetError::NoDeadNode));
        view.set_presence(0, Presence::Dead);
        view.set_presence(3, Presence::Spare);
        assert_eq!(names(&Target::Each, &view).unwrap(), ["n3", "n2"]);
        assert_eq!(names(&Target::from("follower+leader"), &view).unwrap(), ["n3", "n2"]);
        assert_eq!(names(&Target::Dead, &view).unwrap(), ["n1"]);
    }

    #[test]
    fn non_voters_are_hit_only_by_name_or_with_all_others() {
        let view = ClusterView::new(["n1", "n2", "n3", "n4", "n5"].map(NodeId::new).to_vec());
        let view = view.with_non_voters(["n2", "n5"].map(NodeId::new).to_vec());
        view.saw(0, Role::Active);
        assert_eq!(names(&Target::Minority, &view).unwrap(), ["n1"]);
        assert_eq!(names(&Target::Majority, &view).unwrap(), ["n1", "n3"]);
        assert_eq!(names(&Target::Each, &view).unwrap(), ["n2", "n3", "n4", "n5", "n1"]);
        assert_eq!(names(&Target::All, &view).unwrap().len(), 5);
        assert_eq!(names(&Target::from("n5"), &view).unwrap(), ["n5"]);
        let three = names(&Target::from("follower+follower+follower"), &view);
        assert_eq!(three, Err(TargetError::TooFewFollowers));
    }

    #[test]
    fn a_minority_is_as_many_nodes_as_the_quorum_can_spare() {
        for (nodes, hit) in [(1, 0), (2, 0), (3, 1), (4, 1), (5, 2), (7, 3)] {
            let view = ClusterView::new((1..=nodes).map(|id| NodeId::new(format!("n{id}"))).collect());
            view.saw(nodes - 1, Role::Active);
            let minority = names(&Target::Minority, &view).unwrap();
            assert_eq!(minority.len(), hit, "of {nodes}");
            assert_eq!(minority.first().is_some_and(|first| *first == format!("n{nodes}")), hit > 0);
        }
    }
}
