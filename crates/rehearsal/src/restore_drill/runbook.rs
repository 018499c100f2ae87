//! Writes the steps that have restored the snapshot as a runbook, which needs only the server's own program.

use super::facts::DrillFacts;
use super::wording::time;
use crate::copy::KeyShares;
use crate::plan::commands::Cli;
use crate::plan::rollback::{join_command, restore_steps};
use vaultquake_model::{PlanStep, Product, RestoreReport, counted, utc_date};

pub const RUNBOOK: &str = "runbook.md";

/// `None` unless the voters have served.
pub fn runbook(report: &RestoreReport, facts: &DrillFacts) -> Option<String> {
    let shares = facts.shares.as_ref()?;
    let product = Product::from_title(&report.server.product)?;
    let mut text = format!(
        "# Restore this cluster from a snapshot\n\nOn {} these steps restored a snapshot to {} voters of {} \
         {}. The servers needed {} for them.\n\nYou need the snapshot as `backup.snap`, your servers' \
         configuration and certificates, and {}. Keep all that, and this page, outside the cluster.\n\n**A \
         restored cluster revokes leases and rotates passwords in your databases and clouds.** In an \
         emergency, make sure that the old nodes are off. **For an exercise, use machines that have no route \
         to the old cluster,** and none to those services. An empty node that reaches the cluster can join \
         it as a voter, or take the place of the node with the same `node_id`.\n",
        utc_date(report.began_at),
        report.voters,
        report.server.product,
        report.server.version,
        time(report.restore_ms?),
        if shares.are_for_recovery {
            "the key of the seal, which recovery keys cannot replace".to_owned()
        } else {
            needed(shares)
        },
    );
    for (number, PlanStep { title, text: step_text, commands, check, otherwise, .. }) in
        (1..).zip(steps(product, shares))
    {
        text += &format!("\n{number}. {title}. {step_text}\n\n");
        text.extend(commands.iter().map(|command| format!("       {}\n", command.line)));
        text += &format!("\n   **Go on when** {check}. **If not:** {otherwise}\n");
    }
    Some(text)
}

fn needed(shares: &KeyShares) -> String {
    let kind = if shares.are_for_recovery { "recovery key" } else { "unseal key" };
    format!("{} of the old cluster's {}", shares.needed, counted(shares.issued as u64, kind))
}

fn steps(product: Product, shares: &KeyShares) -> Vec<PlanStep> {
    const FIRST: &str = "ADDRESS_OF_THE_FIRST_NODE";
    let (option, decode) = match product {
        Product::Vault => (
            r#"`enable_unauthenticated_access = ["generate-root"]` at the top level"#,
            "operator generate-root -decode=ENCODED -otp=OTP",
        ),
        Product::OpenBao => (
            "`disable_unauthed_generate_root_endpoints = false` in its listener",
            // OpenBao's command needs a token even to decode.
            "write -field=token sys/decode-token encoded_token=ENCODED otp=OTP",
        ),
    };
    let cli = Cli(product);
    let keys = if shares.are_for_recovery { None } else { Some(needed(shares)) };
    let [init, load, restart] = restore_steps(cli, "backup.snap", keys.as_deref());
    let start = PlanStep {
        title: "Start one empty node".into(),
        text: format!(
            "Remove every `retry_join` from the configuration of the new nodes, so that none joins the old cluster. Their \
             `api_addr` and `cluster_addr` must name the new machines. Create the folders and collectors of your audit \
             devices. Current versions make a root token without another token only with {option}. Leave the other nodes off."
        ),
        commands: vec![cli.clear_overrides(), cli.point_at(FIRST), cli.run("status")],
        check: "`Initialized` is `false`".into(),
        otherwise: "Stop, because you have reached another cluster.".into(),
        took_ms: None,
    };
    let root_token = PlanStep {
        title: "Make a root token".into(),
        text: format!(
            "The first command prints NONCE and OTP. Run the second with {}, each in a file `share` without a line end. \
             The last run prints ENCODED.",
            needed(shares)
        ),
        commands: [
            "write -force -format=json sys/generate-root/attempt",
            "write -format=json sys/generate-root/update nonce=NONCE key=@share",
            decode,
            "login",
        ]
        .map(|arguments| cli.run(arguments))
        .into(),
        check: "the login has succeeded".into(),
        otherwise: "See that the node has the option of step 1.".into(),
        took_ms: None,
    };
    let joining = [cli.point_at("ADDRESS_OF_THIS_NODE"), join_command(cli, FIRST)].into_iter();
    let join = PlanStep {
        title: "Join each other node".into(),
        text: format!(
            "Start it with an empty data folder and without `retry_join`. Without TLS, leave the CA out. {}",
            restart.text
        ),
        commands: joining
            .chain(keys.map(|_| cli.run("operator unseal")))
            .chain([cli.run("operator raft list-peers")])
            .collect(),
        check: "every node is a voter".into(),
        otherwise: "Read the log of the node that is missing.".into(),
        took_ms: None,
    };
    let finish = PlanStep {
        title: "Revoke the root token".into(),
        text: "Delete `share`, and remove the option of step 1. Put `retry_join` back only if it can find no node of the old cluster.".into(),
        commands: vec![cli.run("token revoke -self")],
        check: "the command has succeeded".into(),
        otherwise: "Repeat it, because this token never expires.".into(),
        took_ms: None,
    };
    vec![start, init, load, restart, root_token, join, finish]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_program_is_directed_by_its_own_variables() {
        for (product, prefix) in [(Product::Vault, "VAULT"), (Product::OpenBao, "BAO")] {
            let steps = steps(product, &KeyShares::default());
            let commands: String = steps[0].commands.iter().map(|command| &*command.line).collect();
            assert!(commands.starts_with(&format!("unset {prefix}_AGENT_ADDR {prefix}_TOKEN")), "{commands}");
            assert!(commands.contains(&format!("export {prefix}_ADDR=")), "{commands}");
            assert_eq!(format!("{steps:?}").contains("VAULT_ADDR"), product == Product::Vault);
        }
    }

    #[test]
    fn no_node_starts_with_the_retry_join_of_the_old_cluster() {
        let steps = steps(Product::Vault, &KeyShares::default());
        assert!(steps[0].text.starts_with("Remove every `retry_join`"));
        let step_text = &steps
            .iter()
            .find(|step| step.commands.iter().any(|it| it.line.contains("raft join")))
            .unwrap()
            .text;
        assert!(step_text.contains("without `retry_join`"), "{step_text}");
    }
}
