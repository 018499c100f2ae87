//! What each pod of a workload gives its server: names, variables, its edited configuration, restarts and
//! probes.

use super::objects::{POD, is_unevaluated, namespace};
use super::stand_ins::server_text;
use crate::intake::deployed::Deployed;
use crate::intake::yaml_tree::Node;
use crate::intake::{ServerHost, ServerProcess, Source};
use crate::kubecheck::check::{Process, Server};
use crate::kubecheck::resources::{self, items};
use std::path::Path;
use vaultquake_model::{FileDifference, PodCheck, PodProbe, RestartPolicy, Span};

/// The charts suggest this limit, and a server of the drills needs half of it.
const MEMORY_MIN: f64 = 256e6;

pub fn hosts(server: &Server, workload: &Node, container: &Node, deployed: &Deployed) -> Vec<ServerHost> {
    let Some(texts) = deployed.configurations.first() else { return Vec::new() };
    let pods = server.pod_names();
    let shared = supervised(server, workload, container);
    let host = |(index, pod): (usize, String)| {
        let started = Process::new(&server.installation, index);
        let mut process = shared.clone();
        started.environment.all().for_each(|(name, value)| process.set_variable(name, value));
        process.set_flags(&[&["server".to_owned()], &started.arguments[..]].concat());
        let mut configuration: Vec<_> = texts.iter().map(|text| text.source.clone()).collect();
        for (source, file) in configuration.iter_mut().zip(&started.files) {
            *source = server_text(&Source { text: file.text.clone(), ..source.clone() }).source;
        }
        let all = configuration.iter().map(|source| &source.text).chain(process.environment.values());
        // Each pod has every form of name that one of them has.
        let as_own = |word: &str| match word.split_once('.') {
            Some((other, rest)) if pods.iter().any(|known| known == other) => format!("{pod}.{rest}"),
            _ => word.to_owned(),
        };
        let words: Vec<_> = all.flat_map(|text| text.split(['"', '/', ':'])).map(as_own).collect();
        let forms = |name: &str| {
            let long = words.iter().filter(|word| is_long_form(word, name, namespace(workload)));
            let mut forms: Vec<_> = long.cloned().chain([name.to_owned()]).collect();
            forms.retain(|form| !is_unevaluated(form) && !form.ends_with('.'));
            forms.sort();
            forms.dedup();
            forms
        };
        let mut names = forms(&format!("{pod}.{}", server.headless_service()));
        names.splice(..0, Some(pod).filter(|pod| !is_unevaluated(pod)));
        names.push(format!("192.0.2.{}", index + 1));
        let services = server.services().into_iter().map(resources::name);
        let of_all = services.filter(|name| !pods.iter().any(|pod| pod == name));
        let shared_names = of_all.flat_map(forms).collect();
        ServerHost { names, shared_names, configuration, process }
    };
    pods.iter().take(deployed.facts.node_count().into()).cloned().enumerate().map(host).collect()
}

/// Such as `NAME.NAMESPACE.svc.cluster.local`. Where the namespace is not known, a service of that name may
/// be another's.
fn is_long_form(word: &str, name: &str, namespace: Option<&str>) -> bool {
    let Some(rest) = word.strip_prefix(name).and_then(|rest| rest.strip_prefix('.')) else { return false };
    let (own, domain) = rest.split_once('.').unwrap_or((rest, "svc"));
    namespace.map_or(name.contains(['.', '-']), |known| known == own)
        && matches!(domain, "svc" | "svc.cluster.local")
}

fn supervised(server: &Server, workload: &Node, container: &Node) -> ServerProcess {
    let mut process = ServerProcess::in_container(&container.location);
    let pod = workload.at(POD).unwrap_or(workload);
    let back_off = RestartPolicy::endless("of the kubelet", Span::from_secs(10));
    process.supervisor.restart = Some(RestartPolicy { max_delay: Some(Span::from_secs(300)), ..back_off });
    [process.supervisor.startup_probe, process.supervisor.liveness_probe] = ["startupProbe", "livenessProbe"]
        .map(|key| {
            let written = container.get(key).filter(|written| !written.entries().is_empty())?;
            let read = probe(written, pod, container);
            if read.is_none() {
                process.skip(&written.location, key);
            }
            read
        });
    let mounts = items(&server.container.volume_mounts);
    for mount in mounts {
        let folders = &mut process.supervisor;
        let list = if mount.read_only == Some(true) { &mut folders.read_only } else { &mut folders.writable };
        if mount.sub_path.is_none() {
            list.push(mount.mount_path.clone());
        }
    }
    if container.is_on("securityContext.readOnlyRootFilesystem") {
        process.supervisor.read_only.push("/".to_owned());
    }
    let raft = server.config.last("storage").filter(|storage| storage.is("raft"));
    let store = server.process.variable("RAFT_PATH").map(str::to_owned).or_else(|| raft?.get("path")?.text());
    if let Some(store) = store.filter(|store| store.starts_with('/') && !is_unevaluated(store)) {
        let holding = mounts.iter().filter(|mount| {
            Path::new(&store).starts_with(&mount.mount_path) || is_unevaluated(&mount.mount_path)
        });
        let mut passing =
            items(&server.pod_spec().volumes).iter().filter(|volume| volume.empty_dir.is_some());
        let mount = holding.max_by_key(|mount| mount.mount_path.len());
        if mount.is_some_and(|mount| mount.read_only != Some(true)) {
            process.supervisor.writable.push(store.clone());
        }
        if mount.is_none_or(|mount| passing.any(|volume| volume.name == mount.name)) {
            process.supervisor.emptied.push(store);
        }
    }
    if process.supervisor.read_only.is_empty() {
        process.supervisor.writable.clear();
    }
    process.may_lack_mlock = !container.mentions("IPC_LOCK");
    process.is_guessed = server.process.does_more || !server.process.environment.unseen.is_empty();
    let memory = server
        .container
        .resources
        .as_ref()
        .and_then(|needs| resources::number(needs.limits.as_ref()?.get("memory")?));
    for (holder, key, matters) in [
        (container, "command", server.process.does_more),
        (container, "resources.limits.memory", memory.is_some_and(|limit| limit < MEMORY_MIN)),
        (container, "lifecycle.postStart", !container.list("lifecycle.postStart.exec.command").is_empty()),
        (pod, "initContainers", !pod.list("initContainers").is_empty()),
    ] {
        if matters {
            process.skip(&holder.location_of(key), key);
        }
    }
    let untested = "the pods' scheduling, resource limits, sidecars and the commands of their `preStop` hook";
    process.note(FileDifference::minor("The servers ran without Kubernetes.", untested));
    process
}

/// `None` if it runs another command than `vault status`, or cannot be evaluated.
fn probe(probe: &Node, pod: &Node, container: &Node) -> Option<PodProbe> {
    let number = |key, default: u32| match probe.text(key) {
        None | Some("0") => Some(default),
        Some(text) => text.parse().ok(),
    };
    let seconds = |key, default| Some(Span::from_secs(number(key, default)?.into()));
    let port = |key| {
        let named = container.list("ports").iter().find(|port| port.text("name") == probe.text(key));
        probe.number(key).or_else(|| named?.number("containerPort"))
    };
    let (check, port) = if let Some(command) = probe.at("exec.command").map(Node::plain_text) {
        let is_status = command.contains("vault status") || command.contains("bao status");
        (is_status && !command.trim().contains(['|', ';', '&', '\n'])).then_some((PodCheck::Status, 8200))?
    } else if probe.get("tcpSocket").is_some() {
        (PodCheck::Tcp, port("tcpSocket.port")?)
    } else {
        let is_tls = probe.text("httpGet.scheme") == Some("HTTPS");
        (if is_tls { PodCheck::Https } else { PodCheck::Http }, port("httpGet.port")?)
    };
    let grace = "terminationGracePeriodSeconds";
    let read = PodProbe {
        check,
        port,
        path: probe.text("httpGet.path").unwrap_or("/").to_owned(),
        initial_delay: seconds("initialDelaySeconds", 0)?,
        period: seconds("periodSeconds", 10)?,
        timeout: seconds("timeoutSeconds", 1)?,
        failures: number("failureThreshold", 3)?,
        grace: seconds(grace, pod.number(grace).unwrap_or(30))?,
    };
    if is_unevaluated(&probe.plain_text()) { None } else { Some(read) }
}
