//! Finds the sidecars and jobs that work on this cluster, such as those that unseal it or back it up.

use super::objects::{POD, command, is_unevaluated, kind, may_be_in, namespace, referred, server_container};
use crate::intake::deployed::Deployed;
use crate::intake::operations;
use crate::intake::yaml_tree::{Node, Value};
use crate::kubecheck::check::{Server, is_ready_when_sealed};
use crate::kubecheck::installation::active_selector;
use crate::kubecheck::resources;
use k8s_openapi::api::core::v1::Service;
use serde_json::json;

/// `ingresses` are the ingresses and routes that lead to the servers.
pub fn add(
    server: &Server,
    workload: &Node,
    ingresses: &[&Node],
    objects: &[&Node],
    deployed: &mut Deployed,
) {
    let is_job = |object: &&Node| {
        matches!(kind(object), "CronJob" | "Job" | "Deployment") && server_container(object).is_none()
    };
    let jobs = objects.iter().copied().filter(is_job).map(|job| Job::new(job, objects));
    let related = jobs.filter(|job| job.refers_to(server, ingresses));
    for job in [Job::new(workload, objects)].into_iter().chain(related) {
        let earlier = deployed.operations.notes.unsealer.clone();
        if let Some(taken_for) = operations::read_document(&job.object, &mut deployed.operations) {
            if job.misses_sealed_pods(server) {
                let unsealer = &mut deployed.operations.notes.unsealer;
                *unsealer = earlier
                    .or(unsealer.clone().made_uncertain("its addresses do not lead to every sealed pod"));
            }
            for object in job.maps.into_iter().chain([&job.object]) {
                deployed.take_if_new(&object.location.file, taken_for);
            }
        }
    }
}

struct Job<'o> {
    /// With the variables and the scripts of its ConfigMaps written into its containers.
    object: Node,
    maps: Vec<&'o Node>,
}

fn pod_path(object: &Node) -> &'static str {
    if kind(object) == "CronJob" { "spec.jobTemplate.spec.template.spec" } else { POD }
}

impl<'o> Job<'o> {
    fn new(written: &Node, objects: &[&'o Node]) -> Self {
        let pod = pod_path(written);
        let map = |name: Option<&str>| referred(objects, written, "ConfigMap", name?)?.get("data");
        let volumes = written.list(&format!("{pod}.volumes")).iter();
        let mounted: Vec<_> = volumes.filter_map(|volume| map(volume.text("configMap.name"))).collect();
        let mut job = Self { object: written.clone(), maps: mounted.clone() };
        for list in ["containers", "initContainers"] {
            for (index, container) in written.list(&format!("{pod}.{list}")).iter().enumerate() {
                let mut set = |field: &str, items| {
                    let node = Node { location: container.location_of(field), value: Value::List(items) };
                    job.object.set(&format!("{pod}.{list}[{index}].{field}"), node);
                };
                let sources: Vec<_> = container
                    .list("envFrom")
                    .iter()
                    .filter_map(|from| map(from.text("configMapRef.name")))
                    .collect();
                let variables = sources.iter().flat_map(|data| data.entries()).map(|(name, value)| {
                    Node::from_json(&json!({ "name": name, "value": value.as_text() }), &value.location)
                });
                set("env", variables.chain(container.list("env").iter().cloned()).collect());
                if let Some(command) = with_script(&command(container), &mounted) {
                    set("command", command);
                    set("args", Vec::new());
                }
                let hook = "lifecycle.postStart.exec.command";
                if let Some(command) =
                    container.at(hook).and_then(|command| with_script(&command.plain_text(), &mounted))
                {
                    set(hook, command);
                }
                job.maps.extend(sources);
            }
        }
        job
    }

    fn text(&self) -> String {
        let parts = self.object.at(pod_path(&self.object)).into_iter().chain(self.maps.iter().copied());
        parts.map(|part| part.plain_text() + "\n").collect()
    }

    /// Whether it knows only some of the pods, and services that drop a sealed pod.
    fn misses_sealed_pods(&self, server: &Server) -> bool {
        let text = self.text();
        let pods = server.pod_names();
        let drops_sealed = |service: &Service| {
            let keeps_all = service.spec.iter().any(|spec| spec.publish_not_ready_addresses == Some(true));
            active_selector(service).is_some() || !(keeps_all || is_ready_when_sealed(server))
        };
        let is_narrow =
            |name: &str| pods.iter().any(|pod| pod == name) || server.service(name).is_some_and(drops_sealed);
        server_container(&self.object).is_none()
            && !text.contains("kubectl")
            && !pods.iter().all(|pod| text.contains(pod))
            && hosts(&text).filter_map(|host| host.split('.').next()).all(is_narrow)
    }

    /// Whether it has the address of a service, of a pod or of an ingress, or runs `kubectl` on a pod.
    fn refers_to(&self, server: &Server, ingresses: &[&Node]) -> bool {
        let text = self.text();
        let own_namespace = server.set.metadata.namespace.as_deref();
        let is_near = may_be_in(&self.object, own_namespace);
        let services: Vec<_> = server.services().into_iter().map(resources::name).collect();
        let is_own = |host: &str| {
            let of_pod = host
                .split_once('.')
                .filter(|(_, rest)| rest.split('.').next() == Some(server.headless_service()));
            let names = [Some(host), of_pod.map(|(_, service)| service)];
            names.into_iter().flatten().any(|name| match name.split('.').collect::<Vec<_>>()[..] {
                [service] => services.contains(&service) && is_near,
                [service, space] | [service, space, "svc", ..] => {
                    services.contains(&service)
                        && own_namespace
                            .or(namespace(&self.object))
                            .is_none_or(|known| known == space || is_unevaluated(space) && is_near)
                }
                _ => false,
            })
        };
        let published: String = ingresses
            .iter()
            .filter_map(|ingress| ingress.get("spec"))
            .map(|spec| spec.plain_text() + " ")
            .collect();
        let is_published =
            |host: &str| host.contains('.') && published.split([' ', '`']).any(|word| word == host);
        let pods = server.pod_names();
        hosts(&text).any(|host| is_own(host) || is_published(host))
            || is_near
                && text.contains("kubectl")
                && text.split(ends_word).any(|word| pods.iter().any(|pod| pod == word))
    }
}

/// For a command that only runs a mounted script, one that has the script's text.
fn with_script(command: &str, mounted: &[&Node]) -> Option<Vec<Node>> {
    let names = command.split_whitespace().filter_map(|word| word.rsplit('/').next());
    let mut programs =
        names.filter(|name| !name.starts_with('-') && !matches!(*name, "sh" | "bash" | "ash" | "exec" | "&"));
    let name = programs.next()?;
    if programs.next().is_some() {
        return None;
    }
    let script = mounted.iter().find_map(|data| data.get(name))?;
    Some(vec![
        Node::from_text("sh", &script.location),
        Node::from_text("-c", &script.location),
        script.clone(),
    ])
}

fn ends_word(character: char) -> bool {
    character.is_whitespace() || ":/\"',;".contains(character)
}

fn hosts(text: &str) -> impl Iterator<Item = &str> {
    text.split("://").skip(1).filter_map(|rest| rest.split(ends_word).next())
}
