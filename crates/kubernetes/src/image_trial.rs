//! Runs `version` in a short-lived pod with the image of an upgrade. Otherwise the first to show a wrong
//! image would be a server that does not come back.

use crate::api::{KubeApi, KubeError};
use crate::hook::{of_a_fault, only};
use crate::image::Image;
use crate::rbac_role::IMAGE_TRIAL as POD;
use crate::runner::admission::{MIB, Size, Wanted as Amount, fit};
use crate::runner::pod_state::{PodState, state_of};
use k8s_openapi::api::core::v1::{Affinity, Container, Pod, PodSpec};
use kube::ResourceExt;
use kube::api::LogParams;
use std::time::{Duration, Instant};
use vaultquake_inspect::kubecheck::installation::{Installation, Product, is_written_by_server};
use vaultquake_inspect::kubecheck::resources::items;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

const CONTAINER: &str = "trial";
/// A pod that no node takes is given up after this time.
const BLOCKED_FOR: Duration = Duration::from_secs(30);
const LOOK_EVERY: Duration = Duration::from_millis(300);
const LOG_BYTES: i64 = 2_000;
const SIZE: Size = Size {
    cpu: Amount { request: 50, limit: 1000 },
    memory: Amount { request: 64 * MIB, limit: 512 * MIB },
    storage: Amount { request: 16 * MIB, limit: 64 * MIB },
};

pub struct Wanted<'w> {
    pub image: &'w Image,
    /// `None` for either.
    pub product: Option<Product>,
    pub version: &'w str,
}

#[derive(Debug, thiserror::Error)]
pub enum TrialFailure {
    /// No server of the wanted version would come from the image.
    #[error("{0}")]
    Unfit(String),
    /// Nothing is known about the image.
    #[error("the pod that tries the image cannot run: {0}")]
    NotTried(String),
    #[error("interrupted")]
    Interrupted,
}

impl From<KubeError> for TrialFailure {
    fn from(error: KubeError) -> Self {
        Self::NotTried(error.to_string())
    }
}

/// Returns the product and version that the image reports. The pod is removed in any case, also after a
/// Ctrl-C.
pub async fn run(
    api: &KubeApi,
    servers: &Installation<'_>,
    wanted: &Wanted<'_>,
    within: Duration,
) -> Result<String, TrialFailure> {
    let pods = api.namespaced::<Pod>();
    if let Some(left) = pods.find(POD).await? {
        pods.delete_with(POD, &only(&left).grace_period(0)).await?;
    }
    let pod = pods.create(&manifest(servers, wanted)).await?;
    let output = tokio::select! {
        output = output_of(api, wanted.image, within) => output,
        _ = tokio::signal::ctrl_c() => Err(TrialFailure::Interrupted),
    };
    pods.delete_with(POD, &only(&pod).grace_period(0)).await?;
    judge(&output?, wanted).map_err(|error| TrialFailure::Unfit(error.into()))
}

/// The program that the StatefulSet starts. Vault's chart starts `vault`, whatever the image is.
fn program<'s>(servers: &Installation<'s>) -> Option<&'s str> {
    let line = items(&servers.container.command).iter().chain(items(&servers.container.args));
    let words: Vec<&str> = line.flat_map(|part| part.split_whitespace()).collect();
    let is_server = |word: &str| matches!(word.rsplit('/').next(), Some("vault" | "bao"));
    words.windows(2).find(|pair| is_server(pair[0]) && pair[1] == "server").map(|pair| pair[0])
}

/// It has what decides whether a server's pod is admitted and can pull its image, but no volume, variable or
/// token.
fn manifest(servers: &Installation, wanted: &Wanted) -> Pod {
    let theirs = servers.pod_spec();
    let program = program(servers).unwrap_or(wanted.product.unwrap_or(servers.product).binary());
    let container = Container {
        name: CONTAINER.to_owned(),
        image: Some(wanted.image.to_string()),
        image_pull_policy: servers.container.image_pull_policy.clone(),
        command: Some(vec![program.to_owned(), "version".to_owned()]),
        security_context: servers.container.security_context.clone(),
        termination_message_policy: Some("FallbackToLogsOnError".to_owned()),
        ..Container::default()
    };
    let node_affinity = theirs.affinity.as_ref().and_then(|affinity| affinity.node_affinity.clone());
    let mut spec = PodSpec {
        containers: vec![container],
        restart_policy: Some("Never".to_owned()),
        // An account can bring secrets for the registry.
        service_account_name: theirs.service_account_name.clone(),
        automount_service_account_token: Some(false),
        image_pull_secrets: theirs.image_pull_secrets.clone(),
        security_context: theirs.security_context.clone(),
        node_selector: theirs.node_selector.clone(),
        affinity: Some(Affinity { node_affinity, ..Affinity::default() }),
        tolerations: theirs.tolerations.clone(),
        ..PodSpec::default()
    };
    fit(&mut spec, &SIZE, servers.resources, 1);
    let mut pod = Pod { metadata: of_a_fault(POD, None), spec: Some(spec), status: None };
    // A namespace may demand labels. Without those of the selector, nothing takes the pod for a server.
    let selected = servers.spec.selector.match_labels.clone().unwrap_or_default();
    let is_neutral = |label: &String| {
        !selected.is_empty() && !selected.contains_key(label) && !is_written_by_server(label)
    };
    pod.labels_mut().extend(servers.pod_labels().clone().into_iter().filter(|(label, _)| is_neutral(label)));
    pod.annotations_mut().insert("sidecar.istio.io/inject".to_owned(), "false".to_owned());
    pod
}

async fn output_of(api: &KubeApi, image: &Image, within: Duration) -> Result<String, TrialFailure> {
    let pods = api.namespaced::<Pod>();
    let began = Instant::now();
    loop {
        let pod = pods.get(POD).await?;
        let statuses = pod.status.iter().flat_map(|status| items(&status.container_statuses));
        let mut ends = statuses
            .filter(|it| it.name == CONTAINER)
            .filter_map(|it| it.state.as_ref()?.terminated.as_ref());
        if ends.any(|end| end.exit_code == 0) {
            let params = LogParams { limit_bytes: Some(LOG_BYTES), ..LogParams::default() };
            return Ok(api.log(&format!("get the log of {POD}"), POD, CONTAINER, params).await?);
        }
        // The kubelet has refused or evicted it, or it has less memory than a server.
        let is_ours = |reason: &str| {
            pod.status.as_ref().is_some_and(|it| it.reason.is_some()) || reason.contains("OOMKilled")
        };
        match state_of(&pod, CONTAINER, &[]) {
            PodState::Failed(reason) if is_ours(&reason) => return Err(TrialFailure::NotTried(reason)),
            PodState::Failed(reason) => {
                let way_out = "check --to, or name the image with --to-image";
                return Err(TrialFailure::Unfit(format!(
                    "no server would start with {image}: {reason}; {way_out}"
                )));
            }
            PodState::Blocked(reason) if began.elapsed() > BLOCKED_FOR => {
                return Err(TrialFailure::NotTried(reason));
            }
            _ if began.elapsed() > within => {
                return Err(TrialFailure::NotTried(format!(
                    "it has not ended within {} s",
                    within.as_secs()
                )));
            }
            _ => tokio::time::sleep(LOOK_EVERY).await,
        }
    }
}

/// `output` has a line like `Vault v1.21.1+ent (1a2b3c), built …`.
fn judge(output: &str, wanted: &Wanted) -> Result<String> {
    let of_line = |line: &str| {
        let mut words = line.split([' ', ',']);
        let first = words.next()?;
        let product = Product::from_title(first)?;
        Some((product, words.next()?.strip_prefix('v')?.to_owned()))
    };
    let Some((product, version)) = output.lines().find_map(of_line) else {
        bail!("{} reports no version of Vault or OpenBao", wanted.image);
    };
    let reported = format!("{} {version}", product.title());
    if version == wanted.version && wanted.product.is_none_or(|wanted| wanted == product) {
        return Ok(reported);
    }
    bail!(
        "{} has {reported}, not {} {}; name another image with --to-image, or write --to {}@{version}",
        wanted.image,
        wanted.product.unwrap_or(product).title(),
        wanted.version,
        product.name()
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_inspect::kubecheck::resources::{Resources, labels};

    #[test]
    fn only_the_wanted_product_and_version_pass() {
        let image = Image::parse("vault:1.21.1").unwrap();
        let judged = |output, version| {
            judge(output, &Wanted { image: &image, product: Some(Product::Vault), version })
        };
        assert_eq!(
            judged("a warning\nVault v1.21.1+ent (1a), built\n", "1.21.1+ent").unwrap(),
            "Vault 1.21.1+ent"
        );
        assert!(
            judged("Vault v1.21.1+ent (1a)", "1.21.1")
                .unwrap_err()
                .to_string()
                .ends_with("--to vault@1.21.1+ent")
        );
        assert!(judged("Vault v1.21.10", "1.21.1").is_err());
        assert!(
            judged("OpenBao v2.0.1", "2.0.1")
                .unwrap_err()
                .to_string()
                .contains("has OpenBao 2.0.1, not Vault 2.0.1")
        );
        assert!(judged("BusyBox v1.21.1", "1.21.1").unwrap_err().to_string().contains("reports no version"));
    }

    #[test]
    fn the_pod_starts_like_a_server_and_is_taken_for_none() {
        let set = "kind: StatefulSet\nspec:\n  selector: { matchLabels: { app: vault } }\n  template:\n    \
            metadata: { labels: { app: vault, team: a, vault-active: 'true' } }\n    \
            spec:\n      imagePullSecrets: [{ name: registry }]\n      volumes: [{ name: data }]\n      \
            containers: [{ name: vault, args: ['cp a /vault/b; entrypoint.sh vault server -config=b'] }]";
        let resources = Resources::parse(set).unwrap();
        let image = Image::parse("openbao:2.7.2").unwrap();
        let wanted = Wanted { image: &image, product: Some(Product::OpenBao), version: "2.7.2" };
        let pod = manifest(&Installation::find(&resources, None).unwrap(), &wanted);
        assert_eq!(labels(&pod).keys().collect::<Vec<_>>(), ["team", "vaultquake"]);
        let spec = pod.spec.unwrap();
        assert_eq!(items(&spec.containers[0].command), ["vault", "version"]);
        assert_eq!((items(&spec.image_pull_secrets).len(), spec.volumes), (1, None));
    }
}
