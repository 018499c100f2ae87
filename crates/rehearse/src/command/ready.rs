//! `rehearse --ready`: whether a running cluster and its files are still those that were rehearsed, and
//! whether the cluster is fit to begin or to go on. It sends only GET.

use super::obstacles::{Obstacle, is_other_version, obstacle, obstacles};
use super::{changed_files, changed_settings};
use crate::plan::{looks_nodes_up, write_instructions};
use crate::report;
use crate::verdict::forget_record;
use serde_json::{Value, json};
use std::path::Path;
use vaultquake_client::Client;
use vaultquake_core::attach::Connection;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{outln, print_json, wants_colour};
use vaultquake_core::progress_output::Console;
use vaultquake_core::runtime::runtime;
use vaultquake_core::write_reports::REHEARSAL_JSON;
use vaultquake_input::configcheck::Address;
use vaultquake_inspect::collect::{Target, collect};
use vaultquake_inspect::intake::running::{Member, Record};
use vaultquake_model::Verdict::{Fail, Inconclusive, Pass};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::RunFolder;
use vaultquake_model::rehearsal::{
    PlannedCluster, RehearsalReport, UpgradeMethod, UpgradePlan, UpgradeReport,
};
use vaultquake_model::{Acceptance, PlannedNode, bail, enterprise_edition};
use vaultquake_report::document::{self, ParagraphKind::Normal, banner, group, list};

const AGAIN: &str = "Rehearse again with a new record and a new snapshot.";
const PAGE: &str = "today";
/// The terminal lists so many findings. The JSON has all.
const SHOWN_MAX: usize = 30;

struct Today {
    record: Record,
    cluster_id: Value,
    /// The response of `sys/leader`.
    leader: Value,
    /// The servers of Raft by their ids, as autopilot sees them.
    servers: Value,
}

pub(super) fn check(folder: &Path, accepted: &[Acceptance]) -> Result<Exit, CommandError> {
    let (mut sheet, mut plan) = read(folder).context("--ready").map_err(usage)?;
    let runtime = runtime().map_err(CommandError::setup)?;
    let (today, client) = runtime.block_on(read_cluster())?;
    let versions = [&*sheet.copy.from.version, &*sheet.copy.to.version];
    let mut found = differences(&sheet.copy, &plan, &today);
    found.extend(obstacles(&today.record, &versions, plan.cluster.non_voter_count()));
    found.extend(name_leader(&mut plan.cluster, &today, &sheet.copy));
    found.extend(mark_upgraded(&mut plan.cluster, &today, &sheet.copy.to.version));
    let mut scope = vec!["This check covers the cluster's version and voters.".to_owned()];
    if let Some(files) = &plan.cluster.files {
        let here = std::env::current_dir().map_err(CommandError::setup)?;
        let (changed, compared_in) = changed_files::compare(files, &here);
        found.extend(changed);
        if !files.present.digests.is_empty() {
            scope.push(format!("It covers your files, as seen from {}.", compared_in.display()));
        }
        let comparison = SettingsComparison::choose(&plan, &today, &sheet.copy);
        if let SettingsComparison::Whole | SettingsComparison::DuringUpgrade = comparison {
            let has_begun = comparison == SettingsComparison::DuringUpgrade;
            let run = RunFolder::at(folder);
            let compared = changed_settings::compare(&client, &plan.cluster.settings, has_begun, &run);
            found.extend(runtime.block_on(compared));
        }
        scope.push(comparison.in_words().to_owned());
    } else {
        let what = "An earlier release of Vaultquake made this rehearsal, and kept no digests of your files \
                    and policies, so changes to them cannot be found.";
        let advice = "Rehearse again. If the upgrade has begun, go on with the page of the rehearsal.";
        found.push(obstacle("", Inconclusive, what.into(), advice));
    }
    found.retain(|(name, _)| !accepted.iter().any(|entry| entry.what.names_obstacle(name)));
    let certificates = today.record.certificates.iter();
    for (what, _) in certificates.filter_map(|certificate| certificate.ending(today.record.collected_at)) {
        plan.cluster.cautions.retain(|caution| !caution.starts_with(&what));
        plan.cluster.cautions.push(what.clone());
        found.push(obstacle("", Pass, what, "Renew it soon, because any node may lead after the upgrade."));
    }
    let leader = today.record.nodes.first().map(|report| &report.node);
    if sheet.copy.verdict != Pass {
        found.insert(
            0,
            obstacle(
                "",
                sheet.copy.verdict,
                format!("The rehearsal was not GO. {}", sheet.copy.headline),
                "",
            ),
        );
    }
    let verdict = found.iter().map(|(_, finding)| finding.verdict).max().unwrap_or(Pass);
    let mut shown: Vec<_> = found.iter().map(|(_, it)| format!("{} {}", it.what, it.advice)).collect();
    if shown.len() > SHOWN_MAX {
        shown.truncate(SHOWN_MAX);
        shown.push(format!("`--format json` lists all {} findings.", found.len()));
    }
    let scope = scope.join(" ");
    let body =
        group![list(shown), Normal.text(format!("{scope} Look at the disks of the standbys yourself."))];
    let word = if verdict == Pass { "READY" } else { "NOT READY" };
    outln!(
        "{}",
        document::terminal::render(&banner(verdict, word, (&today.record.name).into(), body), wants_colour())
    );
    let findings = found.iter().map(
        |(name, it)| json!({ "name": name, "verdict": it.verdict, "what": it.what, "advice": it.advice }),
    );
    let mut remaining = Vec::new();
    if verdict == Pass {
        write_instructions(&mut plan, &sheet.copy);
        remaining.extend(plan.instructions.steps.iter().map(|step| step.title.clone()));
    }
    let findings: Vec<_> = findings.collect();
    print_json(&json!({ "verdict": verdict, "leader": leader, "findings": findings, "steps": remaining }));
    if verdict != Pass {
        return Ok(verdict.into());
    }
    if !upgraded(&today.record, &sheet.copy.to.version).is_empty() {
        outln!("The upgrade has begun. These steps remain:");
        for (number, title) in (1..).zip(&remaining) {
            outln!("  {number}. {title}");
        }
    }
    sheet.plan = Some(plan);
    for (ending, page) in
        [("md", report::rehearsal_markdown(&sheet)), ("html", report::rehearsal_html(&sheet))]
    {
        RunFolder::at(folder)
            .write_whole(&format!("{PAGE}.{ending}"), page.as_bytes())
            .map_err(CommandError::setup)?;
    }
    outln!("the steps for today's leader: {}.html", folder.join(PAGE).display());
    Ok(Exit::Pass)
}

/// How far the cluster's settings can be compared with those of the snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SettingsComparison {
    Whole,
    DuringUpgrade,
    /// The new version changes mounts and built-in policies itself, and the upgrade can only be finished.
    NewVersionLeads,
    /// Every setting would differ, which hides the one finding that matters.
    OtherCluster,
    NoSnapshot,
}

impl SettingsComparison {
    fn choose(plan: &UpgradePlan, today: &Today, sheet: &UpgradeReport) -> Self {
        let upgraded = upgraded(&today.record, &sheet.to.version);
        match &plan.procedure.cluster_id {
            None => Self::NoSnapshot,
            Some(id) if today.cluster_id != **id => Self::OtherCluster,
            _ if upgraded.is_empty() => Self::Whole,
            _ if today.record.nodes.first().is_some_and(|leader| upgraded.contains(&&*leader.node)) => {
                Self::NewVersionLeads
            }
            _ => Self::DuringUpgrade,
        }
    }

    fn in_words(self) -> &'static str {
        match self {
            Self::Whole => {
                "It covers namespaces, mounts, policies, roles and groups, but not secrets, entities, audit \
                 devices or the connections of mounts to other systems."
            }
            Self::DuringUpgrade => {
                "The upgrade has begun, so it covers only the texts of policies and the names of mounts, roles \
                 and groups."
            }
            Self::NewVersionLeads => "The new version leads already, so it covers no mount, policy or role.",
            Self::OtherCluster => "The cluster id differs, so it covers no mount, policy or role.",
            Self::NoSnapshot => "The rehearsal had no snapshot, so it covers no mount, policy or role.",
        }
    }
}

/// The ids of the members that have the new version.
fn upgraded<'r>(record: &'r Record, new: &str) -> Vec<&'r str> {
    let is_new =
        |member: &&Member| member.version.as_ref().is_some_and(|version| !is_other_version(version, new));
    record.members.iter().filter(is_new).map(|member| &*member.id).collect()
}

/// Steps for a node that is upgraded would restart it for nothing, and a snapshot may be the new version's.
fn mark_upgraded(cluster: &mut PlannedCluster, today: &Today, new: &str) -> Option<Obstacle> {
    let upgraded = upgraded(&today.record, new);
    if cluster.method == UpgradeMethod::Replacement {
        mark_replaced(cluster, today, &upgraded);
        return None;
    }
    let mut unknown = None;
    for id in upgraded {
        let address = today.servers[id]["address"].as_str().and_then(Address::parse);
        let of_raft = address.map(|address| PlannedNode::placeholder(address.host));
        let has_its_address = |node: &PlannedNode| {
            of_raft.as_ref().is_some_and(|of_raft| {
                let is_its_pod = of_raft.pod().is_some() && of_raft.pod() == node.pod();
                of_raft.host == node.host || cluster.method == UpgradeMethod::Pods && is_its_pod
            })
        };
        let by_id = cluster.nodes.iter().position(|node| node.name() == id);
        match by_id.or_else(|| cluster.nodes.iter().position(has_its_address)) {
            Some(index) => cluster.nodes[index].is_upgraded = true,
            None => unknown = Some(id),
        }
    }
    let what =
        format!("The steps know the upgraded node `{}` neither by its id nor by its address.", unknown?);
    Some(obstacle(
        "name of a node",
        Inconclusive,
        what,
        "Go on with the page of the rehearsal, and skip its step.",
    ))
}

/// Each new machine has replaced one old machine, and the leader is the last.
fn mark_replaced(cluster: &mut PlannedCluster, today: &Today, upgraded: &[&str]) {
    let leader = cluster.leader;
    let is_member = |node: &PlannedNode| today.record.members.iter().any(|member| member.id == node.name());
    let mut nodes: Vec<_> = cluster.nodes.iter_mut().enumerate().collect();
    nodes.sort_by_key(|(index, node)| (is_member(node), *index == leader));
    for (_, node) in nodes.into_iter().take(upgraded.len()) {
        node.is_upgraded = true;
    }
}

/// Steps that take another node for the leader would stop the real one first.
fn name_leader(cluster: &mut PlannedCluster, today: &Today, sheet: &UpgradeReport) -> Option<Obstacle> {
    let leader = today.record.nodes.first().map_or("", |report| &report.node);
    let of_raft = today.leader["leader_cluster_address"].as_str().and_then(Address::parse);
    let of_raft = of_raft.map(|address| PlannedNode::placeholder(address.host));
    let is_its = |node: &PlannedNode| {
        today.leader["leader_address"] == *node.address
            || of_raft.as_ref().is_some_and(|raft_name| {
                cluster.method == UpgradeMethod::Pods
                    && raft_name.pod().is_some()
                    && raft_name.pod() == node.pod()
            })
    };
    let by_address = || cluster.nodes.iter().position(is_its);
    if let Some(index) = cluster.nodes.iter().position(|node| node.name() == leader).or_else(by_address) {
        cluster.leader = index;
        return None;
    }
    let planned = cluster.nodes.get(cluster.leader)?;
    if looks_nodes_up(cluster, sheet) {
        return None;
    }
    Some(if planned.name() == PlannedNode::unnamed(cluster.leader + 1).name() {
        obstacle("", Pass, format!("In the steps, {} is today's leader `{leader}`.", planned.host), "")
    } else {
        let what = format!("The steps know the leader `{leader}` neither by its id nor by its address.");
        obstacle(
            "name of the leader",
            Inconclusive,
            what,
            "Give each file its `node_id`, and rehearse again.",
        )
    })
}

fn read(folder: &Path) -> Result<(RehearsalReport, UpgradePlan)> {
    let path = folder.join(REHEARSAL_JSON);
    let read = || -> Result<RehearsalReport> { Ok(serde_json::from_slice(&std::fs::read(&path)?)?) };
    let mut sheet = read().explain(|error| {
        format!("{}: {error}; name the folder that `rehearse --to` has written", path.display())
    })?;
    forget_record(&mut sheet);
    match sheet.plan.take() {
        Some(plan) if !sheet.copy.paths_hidden => Ok((sheet, plan)),
        _ => bail!(
            "{} has no plan with your names; rehearse again with --to, and without --hide-paths",
            path.display()
        ),
    }
}

async fn read_cluster() -> Result<(Today, Client), CommandError> {
    let console = Console::new();
    let (connection, token) =
        Connection::for_reading(None, [None; 2], &mut |text| console.line(text)).await?;
    console.line(&format!("reading {}", connection.endpoint.url));
    let target = Target {
        endpoint: connection.endpoint.clone(),
        token: &token,
        endpoint_at: &|url| connection.node_at(url),
    };
    let (record, _) = collect(&target).await.map_err(CommandError::setup)?;
    let client = Client::new(&connection.endpoint).map_err(CommandError::setup)?.with_token(&token);
    let read = async |path, key: &str| {
        client.get(path).await.map(|response| response.body[key].clone()).unwrap_or_default()
    };
    let leader = client.get("sys/leader").await.map(|response| response.body).unwrap_or_default();
    let servers = read("sys/storage/raft/autopilot/state", "data").await["servers"].take();
    let cluster_id = read("sys/seal-status", "cluster_id").await;
    Ok((Today { record, cluster_id, leader, servers }, client))
}

fn differences(sheet: &UpgradeReport, plan: &UpgradePlan, today: &Today) -> Vec<Obstacle> {
    let record = &today.record;
    let mut found = Vec::new();
    let differs = |name: &str, what: String| obstacle(name, Fail, what, AGAIN);
    let unread = |what: &str| {
        obstacle(
            what,
            Inconclusive,
            format!("Its {what} could not be read."),
            "Give the token the policy of `vaultquake assess --policy`.",
        )
    };
    match &record.version {
        None => found.push(unread("version")),
        Some(version)
            if [&sheet.from, &sheet.to].iter().all(|side| is_other_version(version, &side.version)) =>
        {
            found.push(differs(
                "version",
                format!("It runs {version}, and {} was rehearsed.", sheet.from.version),
            ));
        }
        Some(version) if enterprise_edition(version).is_some() && !plan.cluster.is_enterprise => {
            found.push(differs("edition", "It runs Vault Enterprise, which needs steps of its own.".into()));
        }
        Some(_) => {}
    }
    let has_begun = !upgraded(record, &sheet.to.version).is_empty();
    let has_new_ids = has_begun && plan.cluster.method == UpgradeMethod::Replacement;
    if record.seal.as_ref().is_some_and(|seal| (seal == "shamir") != (plan.procedure.key_threshold > 0)) {
        found.push(differs("seal", "It has another kind of seal.".into()));
    }
    if record.non_voters().count() < plan.cluster.non_voter_count() {
        found.push(differs("non-voters", "It has fewer non-voters than the steps.".into()));
    }
    let nodes: Vec<_> = plan.cluster.nodes.iter().filter(|node| !node.is_non_voter).collect();
    let voters: Vec<_> = record.voters().map(|voter| &*voter.id).collect();
    if voters.is_empty() {
        found.push(unread("voters"));
    } else if has_new_ids && voters.len() == nodes.len() + 1 {
        let what = "A new machine has joined, and no old one has left for it.".to_owned();
        found.push(obstacle(
            "voters",
            Inconclusive,
            what,
            "Retire an old one with the next step, and ask again.",
        ));
    } else if voters.len() != nodes.len()
        || !has_new_ids && nodes.iter().flat_map(|node| &node.raft_id).any(|id| !voters.contains(&&**id))
    {
        let planned = nodes.iter().map(|node| node.name()).collect::<Vec<_>>().join(", ");
        found.push(differs(
            "voters",
            format!("Its voters are {}, and the steps are for {planned}.", voters.join(", ")),
        ));
    }
    if record.nodes.iter().all(|node| node.disks.is_empty()) {
        let is_refused = record.unknown.iter().any(|unknown| unknown.path.contains("host-info"));
        // A server in a container may know none.
        let unlisted =
            obstacle("", Pass, "The server lists no disk.".into(), "Look at that of each node yourself.");
        found.push(if is_refused { unread("disks") } else { unlisted });
    }
    if plan.procedure.cluster_id.as_ref().is_some_and(|id| today.cluster_id != **id) {
        found.push(obstacle(
            "id",
            Fail,
            "It does not show the cluster id of the snapshot.".into(),
            "Check VAULT_ADDR.",
        ));
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::rehearsal::platform::Platform;

    #[test]
    fn the_leader_must_be_known_unless_the_steps_have_placeholders() {
        let record = Record::parse("sound.yaml".as_ref(), Record::EXAMPLE).unwrap();
        let today = Today {
            record,
            cluster_id: Value::Null,
            leader: json!({ "leader_address": "https://b:8200", "leader_cluster_address": "https://c.internal:8201" }),
            servers: Value::Null,
        };
        let sheet = crate::verdict::judge(&vaultquake_model::rehearsal::testing::copy_facts(), false);
        let named = |hosts: [&str; 2]| {
            let node = |host: &str| PlannedNode {
                address: format!("https://{host}:8200"),
                ..PlannedNode::placeholder(host.into())
            };
            let mut cluster = PlannedCluster {
                nodes: hosts.map(node).into(),
                method: UpgradeMethod::Pods,
                ..Default::default()
            };
            (name_leader(&mut cluster, &today, &sheet).map(|(_, finding)| finding.verdict), cluster.leader)
        };
        assert_eq!([["x", "b"], ["x", "c"]].map(named), [(None, 1); 2]);
        assert_eq!([["x", "d"], ["NODE_1", "NODE_2"]].map(named), [(Some(Inconclusive), 0), (Some(Pass), 0)]);

        let mut group = PlannedCluster {
            nodes: vec![PlannedNode::placeholder("x".into())],
            platform: Some(Platform::ScalingGroup(Default::default())),
            ..Default::default()
        };
        assert!(name_leader(&mut group, &today, &sheet).is_none());
    }

    #[test]
    fn an_upgraded_node_is_known_by_its_id_or_its_whole_name() {
        let mut record = Record::parse("sound.yaml".as_ref(), Record::EXAMPLE).unwrap();
        record.members[1].version = Some("9.0.0".into());
        let id = record.members[1].id.clone();
        let marked = |address: &str| {
            let servers = json!({ &id: { "address": address } });
            let today =
                Today { record: record.clone(), servers, cluster_id: Value::Null, leader: Value::Null };
            let nodes =
                ["vault.a.corp", "vault.b.corp"].map(|host| PlannedNode::placeholder(host.into())).into();
            let mut cluster = PlannedCluster { nodes, ..Default::default() };
            let is_unknown = mark_upgraded(&mut cluster, &today, "9.0.0").is_some();
            (cluster.nodes.iter().position(|node| node.is_upgraded), is_unknown)
        };
        assert_eq!(["vault.b.corp:8201", "vault.c.corp:8201"].map(marked), [(Some(1), false), (None, true)]);
    }

    #[test]
    fn settings_are_compared_until_the_new_version_leads() {
        let sheet = crate::verdict::judge(&vaultquake_model::rehearsal::testing::copy_facts(), false);
        let mut plan = UpgradePlan::default();
        plan.procedure.cluster_id = Some("one".into());
        let chosen = |has_new_version: fn(bool) -> bool| {
            let mut record = Record::parse("sound.yaml".as_ref(), Record::EXAMPLE).unwrap();
            for member in &mut record.members {
                let side =
                    if has_new_version(member.id == record.nodes[0].node) { &sheet.to } else { &sheet.from };
                member.version = Some(side.version.clone());
            }
            let today = Today { record, cluster_id: "one".into(), leader: Value::Null, servers: Value::Null };
            SettingsComparison::choose(&plan, &today, &sheet)
        };
        assert_eq!(chosen(|_| false), SettingsComparison::Whole);
        assert_eq!(chosen(|leads| !leads), SettingsComparison::DuringUpgrade);
        assert_eq!(chosen(|leads| leads), SettingsComparison::NewVersionLeads);
    }

    #[test]
    fn only_what_has_changed_since_the_rehearsal_differs() {
        let sheet = crate::verdict::judge(&vaultquake_model::rehearsal::testing::copy_facts(), false);
        let mut record = Record::parse("sound.yaml".as_ref(), Record::EXAMPLE).unwrap();
        record.version = Some(sheet.from.version.clone());
        record.seal = Some("transit".into());
        let mut plan = UpgradePlan::default();
        plan.procedure.cluster_id = Some("one".into());
        let node =
            |id: &String| PlannedNode { raft_id: Some(id.clone()), ..PlannedNode::placeholder(id.clone()) };
        plan.cluster.nodes = record.voters().map(|voter| node(&voter.id)).collect();
        let found = |edit: fn(&mut Today)| {
            let mut today = Today {
                record: record.clone(),
                cluster_id: "one".into(),
                leader: Value::Null,
                servers: Value::Null,
            };
            edit(&mut today);
            differences(&sheet, &plan, &today).into_iter().map(|(name, _)| name).collect::<String>()
        };
        assert_eq!(found(|_| {}), "");
        assert_eq!(found(|it| it.cluster_id = "two".into()), "id");
        assert_eq!(found(|it| it.record.version = Some("9.0.0".into())), "version");
        assert_eq!(found(|it| it.record.seal = Some("shamir".into())), "seal");
        assert_eq!(found(|it| it.record.members[0].id = "other".into()), "voters");
    }
}
