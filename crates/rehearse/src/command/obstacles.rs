//! What a cluster's record, versions and files have against beginning an upgrade.

use vaultquake_input::configcheck::Address;
use vaultquake_inspect::intake::running::{Member, Record};
use vaultquake_model::Verdict::{self, Fail, Inconclusive};
use vaultquake_model::rehearsal::CopyFinding;
use vaultquake_model::{Server, ServerConfig, Version, shell_quote};

/// A node that has fallen behind gets a second copy of its store, and the rollback needs another.
const DISK_PERCENT_MAX: f64 = 85.0;

/// With the name by which `--accept` knows it.
pub(super) type Obstacle = (String, CopyFinding);

pub(super) fn obstacle(name: impl Into<String>, verdict: Verdict, what: String, advice: &str) -> Obstacle {
    (name.into(), CopyFinding { verdict, what, advice: advice.to_owned() })
}

/// `versions` are those that a node may run. The first is the one that the rehearsal began with. The steps
/// upgrade `non_voters` nodes without a vote.
pub(super) fn obstacles(record: &Record, versions: &[&str], non_voters: usize) -> Vec<Obstacle> {
    let are_planned = record.non_voters().count() <= non_voters;
    let mut found: Vec<_> =
        record.members.iter().filter_map(|member| of_member(member, versions, are_planned)).collect();
    found.extend(on_loopback(record));
    if record.has_leader == Some(false) {
        found.push(obstacle("leader", Fail, "The cluster has no leader.".into(), "Let it serve first."));
    }
    for (node, disk) in record.nodes.iter().flat_map(|node| node.disks.iter().map(move |disk| (node, disk))) {
        if record.may_need(node, disk) && disk.used_percent() >= DISK_PERCENT_MAX {
            let what = format!(
                "The disk {} of `{}` is {:.0} % full.",
                disk.path.display(),
                node.node,
                disk.used_percent()
            );
            let advice = "Make room for a second copy of the store, and look at the other nodes too.";
            found.push(obstacle(format!("disk of {}", node.node), Fail, what, advice));
        }
    }
    found
}

/// Nobody notices it while that node leads, because the leader connects to the others.
fn on_loopback(record: &Record) -> Vec<Obstacle> {
    let is_on_loopback = |member: &Member| Some(Address::parse(member.address.as_ref()?)?.is_loopback());
    if record.members.iter().all(|member| is_on_loopback(member) != Some(false)) {
        return Vec::new();
    }
    let of_member = |Member { id, .. }: &Member| {
        let what = format!("Raft has a loopback address for the node `{id}`, so no other node can reach it.");
        let advice = "Correct its `cluster_addr`, and let it join again while another node leads. Try that on a \
                      test cluster first.";
        obstacle(format!("address of {id}"), Fail, what, advice)
    };
    record.members.iter().filter(|member| is_on_loopback(member) == Some(true)).map(of_member).collect()
}

pub(super) fn downgrade(from: &Server, to: &Server) -> Option<Obstacle> {
    let what = format!(
        "{} is older than {}, and no vendor allows a failover to an older version.",
        to.version, from.version
    );
    if from.product == to.product && numbers(&to.version)? < numbers(&from.version)? {
        Some(obstacle(
            "downgrade",
            Fail,
            what,
            "Go back by a snapshot from before the upgrade, as the plan of that upgrade says.",
        ))
    } else {
        None
    }
}

/// Rewritten files always get the option, so their servers cannot show that it is missing.
pub(super) fn lacking_mlock(config: &ServerConfig, from: &Server, to: &Server) -> Option<Obstacle> {
    const OPTION: &str = "disable_mlock";
    let needs_it = |server: &Server| server.is_vault() && numbers(&server.version) >= Some([1, 20, 0]);
    let has_it = config.options.iter().any(|option| option.is(OPTION));
    let what = format!(
        "Your files lack `{OPTION}`, without which Vault {} does not start. The rehearsal added it.",
        to.version
    );
    if !needs_it(to) || needs_it(from) || has_it {
        return None;
    }
    Some(obstacle(OPTION, Inconclusive, what, "Add `disable_mlock = true` to the files of every node."))
}

fn numbers(version: &str) -> Option<[u64; 3]> {
    Some(Version::parse(version)?.numbers)
}

pub(super) fn is_other_version(one: &str, other: &str) -> bool {
    numbers(one) != numbers(other)
}

fn of_member(
    Member { id, votes, is_alive, version, .. }: &Member,
    versions: &[&str],
    has_step: bool,
) -> Option<Obstacle> {
    let other =
        version.as_ref().filter(|version| versions.iter().all(|known| is_other_version(version, known)));
    let (kind, verdict, what, advice) = match (is_alive, other) {
        (Some(false), _) if !votes => (
            "non-voter",
            Inconclusive,
            "is a dead non-voter".into(),
            "Bring it back or remove it, and collect the record again.".into(),
        ),
        _ if !votes && !has_step => (
            "non-voter",
            Inconclusive,
            "does not vote, so no step upgrades it".into(),
            "Wait until it votes, or upgrade it before the others and accept this.".into(),
        ),
        (Some(false), _) => (
            "dead voter",
            Fail,
            "is dead and still a voter".into(),
            format!(
                "Bring it back, or replace it after `operator raft remove-peer {}`. Then collect the record again.",
                shell_quote(id)
            ),
        ),
        (None, _) => (
            "health of",
            Inconclusive,
            "may be dead".into(),
            "Let the token read `sys/storage/raft/autopilot/state`.".into(),
        ),
        (_, Some(other)) => (
            "version of",
            Fail,
            format!("runs {other}, not {}", versions[0]),
            "Give all nodes one version first, and rehearse from that one.".into(),
        ),
        _ => return None,
    };
    Some(obstacle(format!("{kind} {id}"), verdict, format!("The node `{id}` {what}."), &advice))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_can_be_an_obstacle() {
        let [old, new] =
            &["1.19.0", "1.21.4"].map(|version| Server { product: "vault".into(), version: version.into() });
        assert!(downgrade(new, old).is_some() && downgrade(old, new).is_none());
        let mut config = ServerConfig::default();
        assert!(lacking_mlock(&config, old, new).is_some() && lacking_mlock(&config, old, old).is_none());
        config.disable_mlock();
        assert!(lacking_mlock(&config, old, new).is_none());
    }

    #[test]
    fn each_flaw_of_a_sound_record_is_an_obstacle() {
        let sound = Record::parse("sound.yaml".as_ref(), Record::EXAMPLE).unwrap();
        let found = |edit: fn(&mut Record)| {
            let mut record = sound.clone();
            edit(&mut record);
            obstacles(&record, &[sound.version.as_ref().unwrap()], 0)
                .into_iter()
                .map(|it| it.1.what)
                .collect::<String>()
        };
        assert_eq!(found(|_| {}), "");
        assert!(found(|it| it.members[1].is_alive = Some(false)).contains("dead and still a voter"));
        assert!(found(|it| it.members[1].is_alive = None).contains("may be dead"));
        assert!(found(|it| it.members[1].votes = false).contains("does not vote"));
        assert!(found(|it| it.members[1].version = Some("1.2.3".into())).contains("runs 1.2.3"));
        assert!(found(|it| it.has_leader = Some(false)).contains("no leader"));
        let addresses =
            |it: &mut Record| it.members.iter_mut().for_each(|it| it.address = Some("127.0.0.1:8201".into()));
        assert_eq!(found(addresses), "", "all nodes are on one machine");
        let migrated = |it: &mut Record| {
            it.members[0].address = Some("127.0.0.1:8201".into());
            it.members[1].address = Some("10.0.0.2:8201".into());
        };
        assert!(found(migrated).contains("loopback address"));
        let fill = |it: &mut Record| {
            it.nodes[0].disks.iter_mut().for_each(|disk| (disk.used_mib, disk.free_mib) = (9, 1))
        };
        assert!(found(fill).contains("90 % full"));
    }
}
