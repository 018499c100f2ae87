//! Who puts the labels on the pods by which services find the leader, and whether it may.

use crate::kubecheck::check::finding::{Checked, Code, Edit, Fix, Severity};
use crate::kubecheck::check::process::mounts::mounted;
use crate::kubecheck::check::server::{Election, Server};
use crate::kubecheck::installation::{Product, is_written_by_server, selector_of};
use crate::kubecheck::resources::{items, label, name, named};
use k8s_openapi::api::core::v1::Service;
use k8s_openapi::api::rbac::v1::{ClusterRole, ClusterRoleBinding, PolicyRule, Role, RoleBinding, Subject};
use vaultquake_input::configcheck::Stanza;

/// The label of a server that a service selects, and its value, unless the template of the pods already has
/// it.
fn needed_label<'s>(server: &Server, service: &'s Service) -> Option<(&'s str, &'s str)> {
    let mut selected = selector_of(service).iter().filter(|(label, _)| is_written_by_server(label));
    selected.find(|(label, value)| server.pod_labels().get(*label) != Some(value)).map(|(a, b)| (&**a, &**b))
}

/// What the running servers write counts more than the name of their image, as long as they have that image.
fn writer(server: &Server) -> Product {
    let runs_image = |pod: &&k8s_openapi::api::core::v1::Pod| {
        pod.spec.iter().flat_map(|spec| &spec.containers).any(|it| it.image == server.container.image)
    };
    let writes = |product: Product| {
        server.pods().into_iter().filter(runs_image).any(|pod| label(pod, product.sealed_label()).is_some())
    };
    match (writes(Product::OpenBao), writes(Product::Vault)) {
        (true, false) => Product::OpenBao,
        (false, true) => Product::Vault,
        _ => server.product,
    }
}

pub fn registration(server: &Server, checked: &mut Checked) {
    let stanza = server.config.last("service_registration");
    if stanza.is_some_and(|stanza| does_not_start(server, stanza, checked)) {
        return;
    }
    let mut services = server.services();
    services.retain(|service| needed_label(server, service).is_some());
    let Some(&first) = services.first() else { return };
    let names = services.iter().map(|service| name(*service)).collect::<Vec<_>>().join(", ");
    let what = format!("No server labels its pod, so these services stay empty: {names}");
    if stanza.is_some_and(|stanza| stanza.is("kubernetes")) {
        let Some(seen) = missing_right(server, checked) else { return };
        return checked
            .error(Code::RegistrationForbidden, first, what)
            .reason("a server needs the rights to get and patch its own pod")
            .seen(seen)
            .fix(Fix::set("server.serviceAccount.serviceDiscovery.enabled", true));
    }
    if !server.is_config_complete() {
        return checked.cannot_see(format!("whether the servers label their pods, which {names} depend on"));
    }
    let without_services = "set server.service.active.enabled and server.service.standby.enabled to false, \
                            and send clients and the ingress to the service of all servers";
    let fix = if stanza.is_some() || server.election() == Election::None {
        Fix::by_hand(without_services)
    } else {
        let text = if server.is_json(server.main_file()) {
            "\"service_registration\": { \"kubernetes\": {} },"
        } else {
            "service_registration \"kubernetes\" {}"
        };
        let fix = server.configure(server.main_file(), Edit::Add { block: None, text: text.to_owned() });
        let fix = if ["K8S_NAMESPACE", "K8S_POD_NAME"].iter().any(|name| server.lacks_variable(name)) {
            let prefix = server.process.prefixes()[0];
            fix.advise(format!(
                "first set {prefix}K8S_NAMESPACE and {prefix}K8S_POD_NAME, or the server does not start"
            ))
            .advise("it also needs the rights to get and patch its pod")
        } else {
            fix
        };
        if server.config.last("storage").is_some_and(|storage| storage.is("consul")) {
            fix.advise(format!(
                "the servers then no longer register in Consul; if clients find them there, instead \
                 {without_services}"
            ))
        } else {
            fix
        }
    };
    checked
        .error(Code::NoRegistration, first, what)
        .reason("they select a label that only the server itself writes, and only if it is configured to")
        .seen("the configuration has no `service_registration \"kubernetes\"`")
        .fix(fix);
}

fn does_not_start(server: &Server, stanza: &Stanza, checked: &mut Checked) -> bool {
    let lacks =
        |(option, variable): &(&str, &str)| stanza.get(option).is_none() && server.lacks_variable(variable);
    let unnamed = [("namespace", "K8S_NAMESPACE"), ("pod_name", "K8S_POD_NAME")].into_iter().find(lacks);
    let account = named(server.near(&server.resources.service_accounts), account_of(server));
    let gets_token = server
        .pod_spec()
        .automount_service_account_token
        .or(account.and_then(|it| it.automount_service_account_token));
    let (seen, fix) = if server.election() == Election::None {
        let fix = server.configure(stanza.at.path, Edit::Remove { option: "service_registration" });
        (format!("{}, with a storage that elects no leader", stanza.at), fix)
    } else if !stanza.is("kubernetes") {
        return false;
    } else if let Some((option, variable)) = unnamed {
        let variable = format!("{}{variable}", server.process.prefixes()[0]);
        let advice =
            format!("give the container {variable}, as the chart of {} does", server.product.title());
        (format!("{}: neither `{option}` nor {variable} is set", stanza.at), Fix::by_hand(advice))
    } else if gets_token == Some(false)
        && mounted(server, "/var/run/secrets/kubernetes.io/serviceaccount/token").is_none()
    {
        let advice = "set automountServiceAccountToken to true";
        ("the pods get no token of their service account".to_owned(), Fix::by_hand(advice))
    } else {
        return false;
    };
    checked
        .error(Code::RegistrationFails, server.holder_of(stanza.at.path), "The server does not start")
        .reason("it ends if it cannot set up its `service_registration`")
        .seen(seen)
        .fix(fix);
    true
}

fn account_of<'s>(server: &Server<'s>) -> &'s str {
    server.pod_spec().service_account_name.as_deref().unwrap_or("default")
}

/// Where it was seen that the servers may not label their pods.
fn missing_right(server: &Server, checked: &mut Checked) -> Option<String> {
    let resources = server.resources;
    let account = account_of(server);
    let namespace = server.namespace();
    let is_server = |subject: &Subject| match subject.kind.as_str() {
        // A file may leave the namespace to the command that applies it.
        "ServiceAccount" => {
            subject.name == account
                && subject
                    .namespace
                    .as_ref()
                    .zip(server.set.metadata.namespace.as_ref())
                    .is_none_or(|(a, b)| a == b)
        }
        "User" => subject.name == format!("system:serviceaccount:{namespace}:{account}"),
        _ => {
            ["system:authenticated", "system:serviceaccounts", &format!("system:serviceaccounts:{namespace}")]
                .contains(&&*subject.name)
        }
    };
    let bindings = server.near(&resources.role_bindings).map(|it| (&it.subjects, &it.role_ref));
    let bindings =
        bindings.chain(resources.cluster_role_bindings.iter().map(|it| (&it.subjects, &it.role_ref)));
    let mut rules = Vec::new();
    let mut has_unseen_role = false;
    for (_, role) in bindings.filter(|(subjects, _)| items(subjects).iter().any(is_server)) {
        let found = match role.kind.as_str() {
            "Role" => named(server.near(&resources.roles), &role.name).map(|it| items(&it.rules)),
            _ => named(&resources.cluster_roles, &role.name).map(|it| items(&it.rules)),
        };
        // The charts bind this one, which only reviews tokens.
        has_unseen_role |= found.is_none() && role.name != "system:auth-delegator";
        rules.extend(found.unwrap_or_default());
    }
    let may =
        |verb: &str| server.pod_names().iter().all(|pod| rules.iter().any(|rule| allows(rule, verb, pod)));
    let verb = ["get", "patch"].into_iter().find(|verb| !may(verb))?;
    let what = "whether the servers may label their pods";
    let is_all_read = server.has_read::<Role>(what, checked)
        && server.has_read::<RoleBinding>(what, checked)
        && server.has_read::<ClusterRole>(what, checked)
        && server.has_read::<ClusterRoleBinding>(what, checked);
    // Whoever makes the account elsewhere gives it its rights there.
    let is_made_here = named(server.near(&resources.service_accounts), account).is_some();
    if !resources.is_live && (has_unseen_role || !is_made_here) {
        checked
            .cannot_see(format!("{what}: the rights of the service account {account} are not in the file"));
        return None;
    }
    let location = if resources.is_live { "" } else { " in the file" };
    if !is_all_read {
        return None;
    }
    Some(format!("no binding{location} lets the service account {account} {verb} its pods"))
}

fn allows(rule: &PolicyRule, verb: &str, pod: &String) -> bool {
    let has = |list: &[String], wanted: &str| list.iter().any(|it| it == wanted || it == "*");
    let names = items(&rule.resource_names);
    has(items(&rule.api_groups), "")
        && has(items(&rule.resources), "pods")
        && has(&rule.verbs, verb)
        && (names.is_empty() || names.contains(pod))
}

/// Vault and OpenBao write different labels, and the service of one stays empty for the other.
pub fn selectors(server: &Server, checked: &mut Checked) {
    let product = writer(server);
    // A patch of the service would be undone by the next `helm upgrade`.
    let label_all = |label: &str| {
        Fix::set(&format!("server.extraLabels.{label}"), "true")
            .and_set("server.service.publishNotReadyAddresses", false)
    };
    let prefix = product.name();
    for service in server.services() {
        let Some((selected, value)) = needed_label(server, service) else { continue };
        let name = name(service);
        let is_of_leader = selected.ends_with("-active") && value == "true";
        if !selected.starts_with(prefix) {
            // Then the move is planned, and this service is what it costs.
            let severity =
                if server.pod_labels().contains_key(selected) { Severity::Note } else { Severity::Error };
            let fix = match (is_of_leader, name.ends_with("-standby")) {
                (true, _) => label_all(selected)
                    .advise("each pod gets the label when it is replaced; standbys forward to the leader"),
                (false, true) => Fix::set("server.service.standby.enabled", false)
                    .advise("first send its clients to the service of all servers"),
                (false, false) => Fix::by_hand(format!("let it select the label of {}", product.title())),
            };
            checked
                .add(
                    severity,
                    Code::LabelsOfTheOtherProduct,
                    service,
                    format!("Every client of the service {name} is cut off"),
                )
                .reason(
                    "it selects pods by a label that these servers do not write, so it stays empty although \
                     they are healthy",
                )
                .seen(format!(
                    "{name} selects {selected}, and {} writes {}",
                    product.title(),
                    product.active_label()
                ))
                .fix(fix);
        } else if product == Product::Vault
            && is_of_leader
            && server.election() == Election::Raft
            && !name.ends_with("-ui")
        {
            checked
                .add(
                    Severity::Note,
                    Code::LabelsAfterAMove,
                    service,
                    format!("A change of the image to OpenBao cuts off every client of {name}"),
                )
                .reason(
                    "OpenBao writes other labels than Vault, so the service becomes empty once OpenBao leads",
                )
                .seen(format!(
                    "{name} selects {selected}; OpenBao writes {}",
                    Product::OpenBao.active_label()
                ))
                .fix(label_all(selected).advise(
                    "set this together with OpenBao's image, and not before; the service of the standbys \
                     then runs empty",
                ));
        }
    }
}
