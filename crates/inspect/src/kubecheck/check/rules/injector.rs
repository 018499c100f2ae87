//! The injector and its webhook, without which the pods of applications get no Agent.

use crate::kubecheck::check::finding::{Checked, Code, Fix};
use crate::kubecheck::check::server::Server;
use crate::kubecheck::installation::selector_of;
use crate::kubecheck::resources::{Labels, has_labels, items, labels_in, named, selects};
use k8s_openapi::api::admissionregistration::v1::{MutatingWebhook, MutatingWebhookConfiguration};
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use vaultquake_input::configcheck::Harm;

pub fn availability(server: &Server, checked: &mut Checked) {
    for injector in server.near(&server.resources.deployments) {
        let Some(spec) = &injector.spec else { continue };
        let containers = spec.template.spec.iter().flat_map(|pod| &pod.containers);
        if !containers.flat_map(|it| items(&it.env)).any(|it| it.name.starts_with("AGENT_INJECT_")) {
            continue;
        }
        let labels = labels_in(spec.template.metadata.as_ref());
        server.has_read::<MutatingWebhookConfiguration>(
            "what happens to pods while the injector is away",
            checked,
        );
        let webhook = webhook_of(server, labels);
        // Without the field, Kubernetes refuses the pod.
        let refuses = webhook.map(|it| it.failure_policy.as_deref() != Some("Ignore"));
        let budgets =
            server.near(&server.resources.budgets).filter_map(|it| it.spec.as_ref()?.selector.as_ref());
        let lacks_budget = server.resources.knows::<PodDisruptionBudget>()
            && !budgets.into_iter().any(|it| selects(it, labels));
        replicas(injector, spec.replicas.unwrap_or(1), lacks_budget, refuses, checked);
        if webhook.is_some_and(|it| refuses == Some(true) && admits(it, labels)) {
            checked
                .error(
                    Code::WebhookBlocksInjector,
                    injector,
                    "Once all injectors are gone, no pod of the whole cluster can be created",
                )
                .reason("the webhook refuses every pod while the injector is away, also the injector's own")
                .seen("failurePolicy is Fail, and no selector of the webhook leaves the injector's pods out")
                .fix(
                    Fix::set("injector.webhook.failurePolicy", "Ignore")
                        .advise("pods then start without an Agent while the injector is away")
                        .advise("or give the webhook an objectSelector that leaves the injector out"),
                );
        }
    }
}

fn replicas(
    injector: &Deployment,
    count: i32,
    lacks_budget: bool,
    refuses: Option<bool>,
    checked: &mut Checked,
) {
    if count > 1 && !lacks_budget {
        return;
    }
    let (what, policy) = match refuses {
        Some(true) => ("No pod can be created while the injector is away", ", and failurePolicy is Fail"),
        Some(false) => (
            "Pods that start while the injector is away get no Agent, and so no secrets",
            ", and failurePolicy is Ignore",
        ),
        None => ("Pods that start while the injector is away get no Agent, or are refused", ""),
    };
    let budget = if lacks_budget { "no disruption budget" } else { "a disruption budget" };
    let pods = vaultquake_model::counted(count.unsigned_abs().into(), "replica");
    let finding = checked.warn(Code::InjectorNotRedundant, injector, what);
    if count == 1 && refuses == Some(true) {
        finding.harm = Harm::Outage;
    }
    finding
        .reason(
            "a drain can take the last injector away, just when it makes the pods of applications start anew",
        )
        .seen(format!("it has {pods} and {budget}{policy}"))
        .fix(
            Fix::set("injector.replicas", count.max(2))
                .and_set("injector.podDisruptionBudget.maxUnavailable", 1)
                .advise("each injector needs a node of its own, or the budget blocks drains"),
        );
}

/// The webhook whose service leads to pods with these labels.
fn webhook_of<'s>(server: &Server<'s>, labels: &Labels) -> Option<&'s MutatingWebhook> {
    server.resources.webhooks.iter().flat_map(|it| items(&it.webhooks)).find(|webhook| {
        let target = webhook.client_config.service.as_ref().filter(|it| it.namespace == server.namespace());
        let service = target.and_then(|it| named(server.near(&server.resources.services), &it.name));
        service.map(selector_of).is_some_and(|selector| !selector.is_empty() && has_labels(labels, selector))
    })
}

/// Whether the webhook is called for such pods, in whatever namespace they are.
fn admits(webhook: &MutatingWebhook, labels: &Labels) -> bool {
    webhook.namespace_selector.as_ref().is_none_or(|it| *it == Default::default())
        && webhook.object_selector.as_ref().is_none_or(|it| selects(it, labels))
}
