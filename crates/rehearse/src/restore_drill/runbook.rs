//! Writes the steps that have restored the snapshot as a runbook, in the commands of the team's platform.

use super::facts::DrillFacts;
use super::wording::time;
use crate::copy::KeyShares;
use crate::plan::platforms::{self, Setting, Side};
use crate::plan::restore::Restore;
use crate::plan::script::{Script, function, printed_done};
use crate::plan::shell::{define_functions, set_variables};
use vaultquake_model::rehearsal::platform::Platform;
use vaultquake_model::rehearsal::{
    CopyServer, PlanStep, PlannedCluster, RestoreReport, UpgradeMethod, utc_date,
};
use vaultquake_model::{PlannedNode, Product, counted};

pub const RUNBOOK: &str = "runbook.md";
const SNAPSHOT_FILE: &str = "backup.snap";
const LACKS: &str = r#"lacks() { ! has "$@"; }"#;

/// `None` unless the voters have served.
pub fn runbook(report: &RestoreReport, facts: &DrillFacts, cluster: &PlannedCluster) -> Option<String> {
    let shares = facts.shares.as_ref()?;
    let restore_ms = report.restore_ms?;
    let mut kept = vec![
        format!("the snapshot as `{SNAPSHOT_FILE}`"),
        "your servers' configuration and certificates".into(),
    ];
    if facts.has_plugins {
        kept.push("their plugins".into());
    }
    if !cluster.sealed_namespaces.is_empty() {
        kept.push("the key shares of each sealed namespace".into());
    }
    let keys = if shares.are_for_recovery {
        format!("{}, and the key of the seal, which they cannot replace", needed(shares))
    } else {
        needed(shares)
    };
    let mut text = format!(
        "# Restore this cluster from a snapshot\n\nOn {} the requests of these steps restored a snapshot to {} voters \
         of {} {}. The servers needed {} for them.\n\nYou need {}, and {keys}. Keep all that, and this page, outside \
         the cluster.\n\n**A restored cluster revokes leases and rotates passwords in your databases and clouds.** In \
         an emergency, make sure that the old nodes are off. **For an exercise, use machines that have no route to \
         the old cluster,** and none to those services. An empty node that reaches the cluster can join it as a \
         voter, or take the place of the node with the same `node_id`.\n\nPaste each block as a whole. It ends at its \
         first failure.\n",
        utc_date(report.began_at),
        report.voters,
        report.server.product,
        report.server.version,
        time(restore_ms),
        kept.join(", "),
    );
    let cluster = to_restore(cluster, report.voters.into());
    let Contents { steps, untried } = contents(&cluster, &report.server, shares, restore_ms)?;
    for sentence in untried {
        text += &format!("\n{sentence}\n");
    }
    for (number, step) in (1..).zip(steps) {
        let script = step.script().join("\n").replace("```", "` ` `");
        let PlanStep { title, text: about, check, otherwise, .. } = step;
        text += &format!(
            "\n**{number}. {title}**\n\n{about}\n\n```sh\n{script}\n```\n\n**Go on when** {check}. **If not:** {otherwise}\n"
        );
    }
    Some(text)
}

fn needed(shares: &KeyShares) -> String {
    let kind = if shares.are_for_recovery { "recovery key" } else { "unseal key" };
    format!("{} of the old cluster's {}", shares.needed, counted(shares.issued as u64, kind))
}

/// New machines have other names than the lost ones, and an exercise must never get the names of production.
fn to_restore(cluster: &PlannedCluster, voters: usize) -> PlannedCluster {
    let cluster = PlannedCluster { method: UpgradeMethod::InPlace, admin_socket: None, ..cluster.clone() };
    let unit = match &cluster.platform {
        Some(Platform::Compose(_) | Platform::Kubernetes(_)) if !cluster.nodes.is_empty() => return cluster,
        Some(Platform::Machines { unit }) => unit.clone(),
        _ => None,
    };
    let local_address = cluster.nodes.first().and_then(|node| node.local_address.clone());
    let count = if cluster.nodes.is_empty() { voters } else { cluster.nodes.len() };
    let node = |number: usize| PlannedNode {
        local_address: local_address.clone(),
        is_non_voter: cluster.nodes.get(number - 1).is_some_and(|node| node.is_non_voter),
        ..PlannedNode::unnamed(number)
    };
    PlannedCluster {
        platform: Some(Platform::Machines { unit }),
        nodes: (1..=count).map(node).collect(),
        ..cluster
    }
}

struct Contents {
    steps: Vec<PlanStep>,
    /// Sentences on the commands that no test runs on a real platform.
    untried: Vec<String>,
}

fn contents(
    cluster: &PlannedCluster,
    server: &CopyServer,
    shares: &KeyShares,
    restore_ms: f64,
) -> Option<Contents> {
    let key_threshold = if shares.are_for_recovery { 0 } else { shares.needed };
    let setting = Setting::new(cluster, [server, server], key_threshold, restore_ms);
    let commands = platforms::commands(&setting)?;
    let restore = Restore { setting: &setting, commands: &*commands };
    let mut steps = vec![
        stop_empty_nodes(&restore),
        restore.load(SNAPSHOT_FILE, "begin again at step 3 with new nodes"),
        restore.start(),
        root_token(shares),
        restore.join_others(),
        restore.log_in_and_read(Side::Old),
        revoke(&restore),
    ];
    let functions = [restore.functions(), vec![LACKS.to_owned(), generate_root(shares)]].concat();
    let functions = define_functions(&setting, &*commands, functions);
    steps.splice(..0, [functions, set_variables(&setting, None)]);
    Some(Contents { steps, untried: commands.untried_in_runbook() })
}

/// The checks keep the later steps from a cluster that has data.
fn stop_empty_nodes(Restore { setting, commands }: &Restore) -> PlanStep {
    let option = match setting.product(Side::Old) {
        Product::Vault => r#"`enable_unauthenticated_access = ["generate-root"]` at the top level"#,
        Product::OpenBao => "`disable_unauthed_generate_root_endpoints = false` in its listener",
    };
    let mut script = Script::default();
    script.platform([format!("gzip -t <{SNAPSHOT_FILE}")]);
    for line in
        commands.for_each(&setting.nodes, &|target| format!("within 0 lacks {target} initialized:true"))
    {
        script.request(line);
    }
    for node in &setting.nodes {
        script.request(commands.require_empty(setting, node));
    }
    PlanStep {
        title: "Deploy empty nodes, and stop them".into(),
        text: format!(
            "Remove every `retry_join` that can find a node of the old cluster, and every `initialize` stanza. \
             `api_addr` and `cluster_addr` must name the new nodes. Create the folders and collectors of your audit \
             devices. Current versions make a root token without another token only with {option}. Then start the \
             nodes with empty stores, and paste this."
        ),
        commands: script.platform(commands.close_to_clients()).platform(commands.stop_all()).finish(),
        check: printed_done(),
        otherwise:
            "If a node is initialised, you have reached another cluster, or an `initialize` stanza is left. \
                    Nothing has been stopped then."
                .into(),
        took_ms: None,
    }
}

/// The decoding is a request too, because the arguments of a program are not secret.
fn generate_root(shares: &KeyShares) -> String {
    let needed = shares.needed;
    let body = format!(
        r#"local node attempt number share progress
node=$(leader) && attempt=$(on "$node" write -force -format=json sys/generate-root/attempt | fields) || return
for number in $(seq {needed}); do
  secret share "Key share $number of {needed} for the root token" || return
  progress=$(printf %s "$share" | send "$node" write -format=json sys/generate-root/update \
    nonce="$(sed -n 's/^nonce://p' <<<"$attempt")" key=- | fields)
done
TOKEN=$(printf '{{"encoded_token":"%s","otp":"%s"}}' "$(sed -n 's/^encoded_token://p' <<<"$progress")" \
  "$(sed -n 's/^otp://p' <<<"$attempt")" | send "$node" write -field=token sys/decode-token -)"#
    );
    function("generate_root", [body])
}

fn root_token(shares: &KeyShares) -> PlanStep {
    PlanStep {
        title: "Make a root token".into(),
        text: format!(
            "This needs {}. If you have an operator's token from before the snapshot, run `secret TOKEN Token` \
             instead.",
            needed(shares)
        ),
        commands: Script::default().request("generate_root").finish(),
        check: printed_done(),
        otherwise: "See that the node has the option of step 3. End an attempt that broke off with `on \"$(leader)\" \
                    delete sys/generate-root/attempt`."
            .into(),
        took_ms: None,
    }
}

fn revoke(restore: &Restore) -> PlanStep {
    let mut script = Script::default();
    script.request("on \"$(leader)\" token revoke -self").platform(restore.commands.finish(Side::Old).lines);
    PlanStep {
        title: "Revoke the token".into(),
        text: "Then remove the option of step 3. Put `retry_join` back only if it can find no node of the old cluster."
            .into(),
        commands: script.finish(),
        check: printed_done(),
        otherwise: "Repeat it, because a root token never expires.".into(),
        took_ms: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(product: &str, cluster: &PlannedCluster) -> Vec<PlanStep> {
        let server = CopyServer { product: product.into(), version: "2.0.1".into() };
        let shares = KeyShares { needed: 3, issued: 5, ..KeyShares::default() };
        contents(&to_restore(cluster, 3), &server, &shares, 0.0).unwrap().steps
    }

    #[test]
    fn each_program_is_directed_by_its_own_variables() {
        for (product, prefix) in [("Vault", "VAULT"), ("OpenBao", "BAO")] {
            let functions = written(product, &PlannedCluster::default())[0].script().join("\n");
            let variables =
                format!("{prefix}_ADDR=$1 {prefix}_TOKEN=$TOKEN {prefix}_AGENT_ADDR= {prefix}_NAMESPACE= ");
            assert!(functions.contains(&variables), "{functions}");
        }
    }

    #[test]
    fn no_command_names_a_machine_of_production() {
        let node = PlannedNode {
            address: "https://prod-1:8200".into(),
            ..PlannedNode::placeholder("prod-1".into())
        };
        let cluster = PlannedCluster { nodes: vec![node], ..PlannedCluster::default() };
        assert!(!format!("{:?}", written("Vault", &cluster)).contains("prod-1"));
    }

    #[test]
    fn no_node_is_stopped_before_all_are_known_to_be_empty() {
        let step = &written("Vault", &PlannedCluster::default())[2];
        assert!(step.text.starts_with("Remove every `retry_join`") && step.text.contains("`initialize`"));
        let script = step.script().join("\n");
        assert!(script.rfind("initialized:").unwrap() < script.find("systemctl stop").unwrap(), "{script}");
    }
}
