//! The servers that join Raft without a vote, by their files, a statement or the cluster's record.

use crate::intake::{Deployment, Fact, ServerHost, SourceLocation, UnreadFile};
use vaultquake_input::Hcl;
use vaultquake_input::configcheck::asks_for_no_vote;
use vaultquake_model::counted;

pub(crate) const OPTION: &str = "retry_join_as_non_voter";

impl ServerHost {
    /// Where its files or its variables ask for no vote.
    pub fn non_voter_location(&self) -> Option<SourceLocation> {
        let first_line = || self.configuration.first().map(|source| source.location(1));
        if asks_for_no_vote(&self.process.environment) {
            return self.process.location.clone().or_else(first_line);
        }
        self.configuration.iter().find_map(|source| {
            let hcl = Hcl::parse(&source.text).ok()?;
            let storages = hcl.entries().into_iter().filter(|entry| entry.name() == "storage");
            let storage = storages.flat_map(|entry| entry.blocks()).find(|block| block.body.is_on(OPTION))?;
            let option = storage.body.entries().into_iter().find(|option| option.name() == OPTION)?;
            Some(source.location(option.line))
        })
    }
}

impl Deployment {
    /// The same with only its voters, for a server that lets no node join without a vote.
    pub fn without_non_voters(&self) -> Self {
        let mut reduced = self.clone();
        let voters = self.facts.voter_count();
        reduced.facts.nodes = self.facts.nodes.clone().map(|_| voters);
        reduced.facts.non_voters = Fact::Unknown;
        let hosts = &mut reduced.server.hosts;
        let declared = hosts.iter().skip(1).filter(|host| host.non_voter_location().is_some()).count();
        hosts.truncate((hosts.len() - declared).min(voters.into()));
        reduced
    }
}

/// Puts the hosts of voters first, because the first host founds the cluster, and counts the others. A node
/// runs with its files, so a statement or a record can add non-voters but remove none.
pub(crate) fn settle(deployment: &mut Deployment) {
    let hosts = &mut deployment.server.hosts;
    hosts.sort_by_cached_key(|host| host.non_voter_location().is_some());
    let facts = &mut deployment.facts;
    // A node without files of its own gets those of the first.
    let joining = (1..facts.node_count()).map(|index| hosts.get(usize::from(index)).unwrap_or(&hosts[0]));
    let locations: Vec<_> = joining.filter_map(ServerHost::non_voter_location).collect();
    let Some(location) = locations.first() else { return };
    let declared = locations.len() as u8;
    match (facts.non_voters.value(), facts.non_voters.location()) {
        (Some(count), _) if *count >= declared => return,
        (Some(count), Some(other)) => {
            let reason = format!(
                "the files have {}, and {other} gives {count}; the files count, because a node that joins \
                 again follows them",
                counted(declared.into(), "non-voter")
            );
            deployment.unread.push(UnreadFile { path: location.file.clone(), reason });
        }
        _ => {}
    }
    facts.non_voters = Fact::Read(declared, location.clone());
}
