//! What is wrong with a cluster as it runs.

use super::facts::CONFIGURATION;
use crate::running::{Certificate, Disk, Member, NodeReport, Record, api_place};
use crate::{Code, Finding, Harm, LEASES_MAX};
use jiff::SignedDuration;
use std::collections::BTreeSet;
use vaultquake_model::{counted, thousands};

const DISK_FILLING_PERCENT: f64 = 80.0;
const DISK_FULL_PERCENT: f64 = 95.0;
const SOON: SignedDuration = SignedDuration::from_hours(30 * 24);
/// No person renews a certificate this often.
const SHORT_LIFE: SignedDuration = SignedDuration::from_hours(7 * 24);
const IN_MEMORY: [&str; 3] = ["/dev/shm", "/run", "/var/run"];

pub fn findings(record: &Record) -> Vec<Finding> {
    let single = [
        no_leader,
        dead_voters,
        non_voters,
        versions,
        options,
        sealed_behind_address,
        many_leases,
        irrevocable_leases,
    ];
    let mut found = Vec::from_iter(single.iter().filter_map(|rule| rule(record)));
    found.extend(record.certificates.iter().filter_map(|certificate| expiry(record, certificate)));
    for node in &record.nodes {
        found.extend(passing_store(node).into_iter().chain(no_retry_join(record, node)));
        found.extend(node.disks.iter().filter_map(|disk| full_disk(record, node, disk)));
    }
    found
}

fn finding(code: Code, harm: Harm, path: &str, what: impl Into<String>) -> Finding {
    Finding::of_harm(code, harm, what).at([api_place(path)])
}

fn ids<'m>(members: impl Iterator<Item = &'m Member>) -> Option<String> {
    members.map(|member| member.id.clone()).reduce(|list, id| format!("{list}, {id}"))
}

fn no_leader(record: &Record) -> Option<Finding> {
    let what = "The cluster had no leader when it was read.";
    (!record.has_leader?).then(|| finding(Code::NoFailover, Harm::NeedsPerson, "sys/leader", what))
}

fn dead_voters(record: &Record) -> Option<Finding> {
    let (names, voters, left) =
        (ids(record.dead_voters())?, record.voters().count(), record.failure_tolerance());
    let (harm, consequence) = match left {
        0 => (Harm::NeedsPerson, "The next lost node stops the cluster".to_owned()),
        _ => (Harm::LessReserve, format!("The cluster can lose only {}", counted(left as u64, "more node"))),
    };
    let what = format!(
        "{consequence}. Its {voters} voters include {}: {names}.",
        counted(record.dead_voters().count() as u64, "dead one")
    );
    let advice = "Start and unseal each of these nodes that still exists. Remove one that is gone for good \
                  with `operator raft remove-peer`, and keep three or five voters.";
    Some(
        finding(Code::DeadVoters, harm, record.listed_by.as_ref().unwrap_or(&record.address), what)
            .advising(advice),
    )
}

fn non_voters(record: &Record) -> Option<Finding> {
    let names = ids(record.members.iter().filter(|member| !member.votes))?;
    let what = format!("Not every member votes, and one that does not cannot take over: {names}.");
    Some(finding(Code::NonVoters, Harm::LessReserve, record.listed_by.as_ref()?, what))
}

fn versions(record: &Record) -> Option<Finding> {
    let living = record.members.iter().filter(|member| member.is_alive == Some(true));
    let all = Vec::from_iter(BTreeSet::from_iter(living.filter_map(|member| member.version.as_deref())));
    let what =
        format!("The nodes run the versions {}, so a failover can change the version.", all.join(" and "));
    (all.len() > 1).then(|| finding(Code::NodesDiffer, Harm::LessReserve, "sys/ha-status", what))
}

fn options(record: &Record) -> Option<Finding> {
    let all = Vec::from_iter(record.nodes.iter().filter_map(|node| node.options.as_ref()));
    let mut names = all.iter().flat_map(|own| own.keys());
    let value = |own: &crate::running::options::Options, name| {
        own.get(name).and_then(crate::running::options::quantity)
    };
    let name = names.find(|name| all.iter().any(|own| value(own, *name) != value(all[0], *name)))?;
    let what =
        format!("`{name}` differs between the nodes, so the cluster behaves differently after a failover.");
    Some(finding(Code::NodesDiffer, Harm::LessReserve, CONFIGURATION, what))
}

fn sealed_behind_address(record: &Record) -> Option<Finding> {
    let sealed = record.routing.filter(|routing| routing.sealed > 0)?.sealed;
    let what = format!(
        "The address leads to a sealed node, which got {}.",
        counted(sealed.into(), "new connection")
    );
    let advice = "Unseal it, and let the balancer send requests only to nodes that pass `sys/health`.";
    Some(finding(Code::NodeSealed, Harm::NeedsPerson, &record.address, what).advising(advice))
}

fn many_leases(record: &Record) -> Option<Finding> {
    let leases = record.size.leases.filter(|leases| f64::from(*leases) > LEASES_MAX)?;
    let [leases, limit] = [leases.into(), LEASES_MAX as u64].map(thousands);
    let what = format!("The cluster has {leases} leases, and the server warns from {limit} on.");
    Some(finding(Code::LeasesGrow, Harm::LessReserve, "sys/metrics", what))
}

fn irrevocable_leases(record: &Record) -> Option<Finding> {
    let leases =
        counted(record.size.irrevocable_leases.filter(|leases| *leases > 0)?.into(), "expired lease");
    let what = format!("The server could not revoke {leases}, whose credentials may still work.");
    Some(finding(Code::IrrevocableLeases, Harm::LessReserve, "sys/metrics", what))
}

/// Programs renew a short-lived certificate after two thirds of its life, so until then it shows no neglect.
fn expiry(record: &Record, Certificate { of, issued, expires }: &Certificate) -> Option<Finding> {
    let left = expires.duration_since(record.collected_at);
    let is_overdue = left < expires.duration_since(*issued) / 4;
    // Nobody has missed a CA that expired days ago.
    let harm = if is_overdue && left > -SHORT_LIFE { Harm::NeedsPerson } else { Harm::LessReserve };
    let verb = if left.is_negative() { "expired" } else { "expires" };
    let what = format!("A certificate {verb} on {}.", expires.strftime("%Y-%m-%d"));
    (left < SOON && (is_overdue || expires.duration_since(*issued) > SHORT_LIFE))
        .then(|| finding(Code::EndsSoon, harm, of, what))
}

fn passing_store(node: &NodeReport) -> Option<Finding> {
    let store = node.store.as_ref()?;
    let (harm, fate) = if IN_MEMORY.iter().any(|folder| store.starts_with(folder)) {
        (Harm::LosesData, "is memory, so a reboot empties it")
    } else {
        store.starts_with("/tmp").then_some((Harm::Outage, "most systems empty when they boot"))?
    };
    Some(finding(
        Code::NoVolume,
        harm,
        CONFIGURATION,
        format!("The store is in {}, which {fate}.", store.display()),
    ))
}

fn no_retry_join(record: &Record, node: &NodeReport) -> Option<Finding> {
    let what = "There is no `retry_join`, so a person has to join a node that replaces another.";
    (!node.has_retry_join? && record.members.len() > 1)
        .then(|| finding(Code::NoRetryJoin, Harm::LessReserve, CONFIGURATION, what))
}

fn full_disk(record: &Record, node: &NodeReport, disk: &Disk) -> Option<Finding> {
    let percent = Some(disk.used_percent()).filter(|percent| *percent >= DISK_FILLING_PERCENT)?;
    let (harm, holds) = match record.content_of(node, disk) {
        Some(content) if percent >= DISK_FULL_PERCENT => (Harm::NeedsPerson, format!("holds {content}")),
        Some(content) => (Harm::Outage, format!("holds {content}")),
        None if node.store.as_ref().is_some_and(|store| store.starts_with("/dev")) => return None,
        None if record.may_need(node, disk) => (Harm::Outage, "may hold the store".to_owned()),
        None => return None,
    };
    let what =
        format!("The disk {} of {} {holds}, and is {percent:.0} % full.", disk.path.display(), node.node);
    Some(finding(Code::DiskFills, harm, "sys/host-info", what))
}
