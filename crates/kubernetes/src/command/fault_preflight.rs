//! Refuses drains and upgrades that would do harm or could not be done, before a run begins.

use super::connect::{interruption, setup_failed};
use crate::api::{KubeApi, KubeError};
use crate::hook::{DrainConsent, image_of_upgrade, listed, plan_drain};
use crate::image_trial::{self, TrialFailure, Wanted};
use crate::rbac_role::pod_may_drain;
use std::collections::BTreeSet;
use std::time::Duration;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::frontend::errln;
use vaultquake_core::load_scenarios::LoadedScenario;
use vaultquake_core::options::{KubeOptions, LoadFrom, RunOptions};
use vaultquake_core::upgrade_versions::version_for_hooks;
use vaultquake_inspect::kubecheck::installation::{Installation, Product};
use vaultquake_inspect::kubecheck::resources::{label, name, node_of};
use vaultquake_model::error::Result;
use vaultquake_model::{FaultKind, Step, Target, bail};

/// An image of Vault has 500 MB.
const PULLED_WITHIN: Duration = Duration::from_secs(300);
/// The file beside the addresses that tells the hook `upgrade` which image has passed its trial.
pub const TRIED_IMAGE: &str = "tried-image";

/// Returns the image of an upgrade, once it is known to be usable.
pub async fn check_faults(
    api: &KubeApi,
    servers: &Installation<'_>,
    args: &RunOptions,
    planned: &[LoadedScenario],
) -> Result<Option<String>, CommandError> {
    let steps: Vec<Step> = planned.iter().flat_map(|planned| planned.scenario.possible_steps()).collect();
    let drained: Vec<&Target> =
        steps.iter().filter(|step| step.fault == FaultKind::Drain).map(|step| &step.target).collect();
    // Without the consents, the run itself skips or refuses these scenarios.
    if args.kube.disposable.is_none() {
        return Ok(None);
    }
    if !drained.is_empty() && !args.kube.drain.is_empty() {
        check_drains(api, servers, &args.kube, &drained).await?;
    }
    if args.kube.to_image.is_some() && steps.iter().any(|step| step.fault == FaultKind::Downgrade) {
        let reason = "--to-image names the image of one version, and a `downgrade` needs another; leave the \
                   option out, so that only the tag changes";
        return Err(usage(reason));
    }
    if steps.iter().any(|step| step.fault == FaultKind::Upgrade) {
        return check_upgrade(api, servers, args, planned.len() > 1).await;
    }
    Ok(None)
}

/// What Kubernetes refuses or fails to do is no mistake on the command line.
fn refusal(error: KubeError) -> CommandError {
    match error {
        KubeError::Failed { .. } => usage(error),
        _ => setup_failed(error),
    }
}

async fn check_drains(
    api: &KubeApi,
    servers: &Installation<'_>,
    options: &KubeOptions,
    targets: &[&Target],
) -> Result<(), CommandError> {
    let uid = servers.set.metadata.uid.as_deref().unwrap_or_default();
    let consent = DrainConsent { servers: uid, emptydir_data: options.delete_emptydir_data };
    let mut plans = Vec::new();
    for node in &options.drain {
        plans.push((node, plan_drain(api, node, consent).await.map_err(refusal)?));
    }
    all_are_named(&placed(servers), targets, &options.drain).map_err(usage)?;
    if options.load_from == LoadFrom::Pod {
        check_the_pod_may_drain(api, options).await?;
    }
    for (node, pods) in plans {
        let pods = if pods.is_empty() { "none".to_owned() } else { listed(&pods) };
        errln!("{node} may be drained, and these pods will leave it: {pods}");
    }
    Ok(())
}

/// A server, and the node that it is on.
struct Placed<'p> {
    pod: &'p str,
    node: &'p str,
    /// `None` if it does not label its pod.
    leads: Option<bool>,
}

fn placed<'p>(servers: &Installation<'p>) -> Vec<Placed<'p>> {
    // During a move to OpenBao, its pods also have Vault's label.
    let labels = [Product::OpenBao, Product::Vault].map(Product::active_label);
    let describe = |pod| {
        let leads = labels.iter().find_map(|name| label(pod, name)).map(|value| value == "true");
        Some(Placed { pod: name(pod), node: node_of(pod)?, leads })
    };
    servers.pods().into_iter().filter_map(describe).collect()
}

/// Refuses a run that would come to a node which may not be drained.
fn all_are_named(servers: &[Placed], targets: &[&Target], named: &[String]) -> Result<()> {
    for target in targets {
        let may_be_hit = |server: &&Placed| match target {
            Target::Leader => server.leads == Some(true),
            Target::Follower => server.leads == Some(false),
            Target::Node(id) => id.as_str() == server.pod,
            _ => true,
        };
        let placements = servers.iter().filter(may_be_hit).map(|server| (server.pod, server.node));
        let missing: Vec<_> =
            placements.filter(|(_, node)| !named.iter().any(|named| named == node)).collect();
        if !missing.is_empty() {
            let placements: Vec<String> =
                missing.iter().map(|(pod, node)| format!("{pod} on {node}")).collect();
            let flags: BTreeSet<String> =
                missing.iter().map(|(_, node)| format!(" --drain {node}")).collect();
            bail!(
                "`drain: {target}` can hit {}, which --drain does not name; add{}",
                placements.join(" and "),
                flags.into_iter().collect::<String>()
            );
        }
    }
    Ok(())
}

/// A run never gives itself rights beyond the namespace.
async fn check_the_pod_may_drain(api: &KubeApi, options: &KubeOptions) -> Result<(), CommandError> {
    match pod_may_drain(api, &options.drain).await {
        Ok(false) => {}
        Err(error) if !error.is_code(403) => return Err(setup_failed(error)),
        // If the role cannot be read, the drain itself will say it, before it changes anything.
        _ => return Ok(()),
    }
    let nodes: String = options.drain.iter().map(|node| format!(" --drain {node}")).collect();
    let context = options.place.context.as_deref().unwrap_or_default();
    let namespace = &api.namespace;
    let context = vaultquake_core::shell::shell_quote(context);
    Err(usage(format!(
        "a drain reaches beyond the namespace. Allow it first:\n  vaultquake kube role SCENARIO \
         --context {context} --namespace {namespace}{nodes} | kubectl --context {context} apply -f -"
    )))
}

async fn check_upgrade(
    api: &KubeApi,
    servers: &Installation<'_>,
    args: &RunOptions,
    is_one_of_several: bool,
) -> Result<Option<String>, CommandError> {
    let to = version_for_hooks(args).map_err(|error| usage(error.why))?;
    let product = if to.is_vault() { Product::Vault } else { Product::OpenBao };
    let named = args.kube.to_image.as_deref();
    if named.is_none() && product != servers.product {
        // Nobody has asked for this upgrade. The run refuses that scenario, and goes on with the others.
        if is_one_of_several && args.to.is_none() {
            return Ok(None);
        }
        let reason = format!(
            "the servers' image {} is {}, and the upgrade is to {}@{}; name the version with --to, as in \
             `--to {}@VERSION`, or the image of the other product with --to-image",
            servers.image(),
            servers.product.title(),
            to.product,
            to.version,
            servers.product.name()
        );
        return Err(usage(reason));
    }
    let image = image_of_upgrade(servers, named, &to.version).map_err(refusal)?;
    errln!("a pod pulls {image} and reports its version");
    let wanted = Wanted { image: &image, product: Some(product), version: &to.version };
    let unchanged = format!("the StatefulSet {} is not changed", servers.name());
    let is_new = servers.image() != image.to_string();
    match image_trial::run(api, servers, &wanted, PULLED_WITHIN).await {
        Ok(reported) => errln!("it is {reported}"),
        Err(TrialFailure::Interrupted) => return Err(interruption()),
        Err(TrialFailure::Unfit(reason)) => return Err(usage(format!("{unchanged}: {reason}"))),
        Err(failure) if is_new => {
            let way_out = "if you know that the image is right, put it into the chart's values first";
            return Err(setup_failed(format!("{unchanged}, because {failure}; {way_out}")));
        }
        Err(failure) => errln!("the StatefulSet has this image already, and {failure}"),
    }
    let managed_by = label(servers.set, "app.kubernetes.io/managed-by");
    if managed_by == Some("Helm") && is_new {
        errln!(
            "Helm's values still name {}: put the new image there afterwards, or the next `helm upgrade` \
             brings the old one back",
            servers.image()
        );
    }
    Ok(Some(image.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_inspect::kubecheck::resources::Resources;
    use vaultquake_model::NodeId;

    /// `vault-0` has become OpenBao, and `vault-1` leads.
    fn refusal_of(target: Target, named: &[&str]) -> Option<String> {
        let mut text = "kind: StatefulSet\nmetadata: { name: vault }\n\
                        spec: { replicas: 3, template: { spec: { containers: [{ name: vault }] } } }"
            .to_owned();
        let labels = [
            "vault-active: 'true', openbao-active: 'false'",
            "vault-active: 'true'",
            "vault-active: 'false'",
        ];
        for (n, labels) in labels.iter().enumerate() {
            text += &format!(
                "\n---\nkind: Pod\nmetadata: {{ name: vault-{n}, labels: {{ {labels} }} }}\nspec: {{ \
                 nodeName: node-{n} }}"
            );
        }
        let resources = Resources::parse(&text).unwrap();
        let named: Vec<String> = named.iter().map(|node| node.to_string()).collect();
        all_are_named(&placed(&Installation::find(&resources, None).unwrap()), &[&target], &named)
            .err()
            .map(String::from)
    }

    #[test]
    fn the_node_of_the_leader_is_enough_to_drain_the_leader() {
        assert_eq!(refusal_of(Target::Leader, &["node-1"]), None);
        let reason =
            "`drain: leader` can hit vault-1 on node-1, which --drain does not name; add --drain node-1";
        assert_eq!(refusal_of(Target::Leader, &["node-0"]).unwrap(), reason);
    }

    #[test]
    fn other_targets_need_every_node_that_they_can_hit() {
        assert!(
            refusal_of(Target::Each, &["node-1"]).unwrap().ends_with("add --drain node-0 --drain node-2")
        );
        assert!(refusal_of(Target::Follower, &["node-0"]).unwrap().ends_with("add --drain node-2"));
        assert_eq!(refusal_of(Target::Node(NodeId::new("vault-2")), &["node-2"]), None);
    }
}
