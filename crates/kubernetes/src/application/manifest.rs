//! An application's pod as the Agent injector lays it out: an init container that waits for the first secret,
//! a sidecar that keeps it current, and the application, which share a volume in memory. All three have the
//! servers' image.

use crate::hook::{OURS, Owner, uid};
use crate::rbac_role::{APPLICATION, application_pod};
use crate::runner::admission::{MIB, Size, Wanted, fit, restrict};
use k8s_openapi::api::core::v1::{EnvVar, Pod};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde_json::json;
use vaultquake_input::client_path::{SECRET_FILE, TOKEN_FILE};
use vaultquake_inspect::kubecheck::installation::Installation;
use vaultquake_inspect::kubecheck::resources::{labels, name};
use vaultquake_model::PODS_PER_CLIENT;

/// The value of our label.
pub const KIND: &str = "application";
pub const INIT: &str = "agent-init";
pub const SIDECAR: &str = "agent";
pub const APP: &str = "app";
/// The init container prints these lines, and the container runtime adds the time.
pub const STARTED: &str = "vaultquake: started";
pub const HAS_SECRET: &str = "vaultquake: has its secret";

const SECRETS: &str = "/vault/secrets";
const SIZE: Size = Size {
    cpu: Wanted { request: 50, limit: 500 },
    memory: Wanted { request: 64 * MIB, limit: 256 * MIB },
    storage: Wanted { request: 16 * MIB, limit: 64 * MIB },
};

pub fn metadata(own_name: &str, runner: Option<&Pod>) -> ObjectMeta {
    let owner = |runner: &Pod| Owner { pod: name(runner).into(), uid: uid(runner).into() }.reference();
    // The user may have given the runner pod labels that admission demands.
    let mut labels = runner.map(labels).cloned().unwrap_or_default();
    labels.insert(OURS.into(), KIND.into());
    let owner_references = runner.map(|runner| vec![owner(runner)]);
    ObjectMeta {
        name: Some(own_name.into()),
        labels: Some(labels),
        owner_references,
        ..ObjectMeta::default()
    }
}

/// The pod without its name and the Agent's configuration.
pub fn template(servers: &Installation, runner: Option<&Pod>, has_tls: bool) -> Pod {
    let program = servers.product.binary();
    // The sidecar logs in by itself. The token is emptied, so that nobody takes that for the loss of one.
    let init = format!(
        "echo {STARTED}; trap 'exit 143' TERM; printf 'exit_after_auth = true\\n%s' \"$AGENT_CONFIG\" > \
         init.hcl; {program} agent -config=init.hcl & wait $! || exit; : > {TOKEN_FILE}; read -r text < \
         {SECRET_FILE}; case $text in *api_secret*) echo {HAS_SECRET};; *) exit 1;; esac"
    );
    let sidecar = format!("printf %s \"$AGENT_CONFIG\" > agent.hcl; exec {program} agent -config=agent.hcl");
    let app = "trap 'exit 0' TERM; while :; do sleep 3600 & wait; done";
    let mut mounts = vec![json!({ "name": "secrets", "mountPath": SECRETS })];
    let mut volumes = vec![json!({ "name": "secrets", "emptyDir": { "medium": "Memory" } })];
    if has_tls {
        mounts.push(json!({ "name": "tls", "mountPath": "/vault/tls", "readOnly": true }));
        volumes.push(json!({ "name": "tls", "secret": { "secretName": APPLICATION } }));
    }
    let container = |name: &str, script: &str, mounts: &[_]| {
        json!({
            "name": name, "image": servers.image(), "imagePullPolicy": servers.container.image_pull_policy,
            "command": ["sh", "-c", script], "workingDir": SECRETS, "volumeMounts": mounts,
            "env": [{ "name": "HOME", "value": SECRETS }, { "name": "CHECKPOINT_DISABLE", "value": "1" }],
        })
    };
    // No run ends the runner's node, and it has the image already.
    let beside_runner = json!({ "weight": 100, "podAffinityTerm": {
        "topologyKey": "kubernetes.io/hostname", "labelSelector": { "matchLabels": { OURS: "runner" } },
    }});
    let like = runner.and_then(|runner| runner.spec.as_ref()).unwrap_or(servers.pod_spec());
    let spec = json!({
        "serviceAccountName": APPLICATION,
        "automountServiceAccountToken": true,
        "enableServiceLinks": false,
        // As in a Deployment, so an init container that gives up is started again.
        "restartPolicy": "Always",
        "terminationGracePeriodSeconds": 1,
        "affinity": { "podAffinity": { "preferredDuringSchedulingIgnoredDuringExecution": [beside_runner] } },
        "nodeSelector": like.node_selector,
        "tolerations": like.tolerations,
        "imagePullSecrets": like.image_pull_secrets,
        "initContainers": [container(INIT, &init, &mounts)],
        "containers": [container(SIDECAR, &sidecar, &mounts), container(APP, app, &mounts[..1])],
        "volumes": volumes,
    });
    let mut spec = serde_json::from_value(spec).expect("this is the specification of a pod");
    restrict(&mut spec, servers);
    fit(&mut spec, &SIZE, servers.resources, PODS_PER_CLIENT.into());
    let annotations = ["sidecar.istio.io/inject", "cluster-autoscaler.kubernetes.io/safe-to-evict"];
    let annotations = Some(annotations.map(|key| (key.to_owned(), "false".to_owned())).into());
    Pod { metadata: ObjectMeta { annotations, ..metadata("", runner) }, spec: Some(spec), status: None }
}

pub fn numbered(template: &Pod, slot: u8, config: &str) -> Pod {
    let mut pod = template.clone();
    pod.metadata.name = Some(application_pod(slot));
    // Kubernetes would replace `$(NAME)`.
    let config =
        EnvVar { name: "AGENT_CONFIG".into(), value: Some(config.replace('$', "$$")), value_from: None };
    let containers =
        pod.spec.iter_mut().flat_map(|it| it.init_containers.iter_mut().flatten().chain(&mut it.containers));
    for agent in containers.filter(|container| container.name != APP) {
        agent.env.get_or_insert_default().push(config.clone());
    }
    pod
}

/// For the application container: prints the token and the secret for each line of its input. No log has
/// them.
pub fn read_files() -> String {
    format!(
        "while read -r _; do t= s=; read -r t < {SECRETS}/{TOKEN_FILE}; read -r s < {SECRETS}/{SECRET_FILE}; \
         printf '%s %s\\n' \"$t\" \"$s\"; done 2>/dev/null"
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;
    use std::process::Command;
    use vaultquake_inspect::kubecheck::resources::Resources;

    fn pod() -> Pod {
        let objects = "kind: StatefulSet\nmetadata: { name: v }\nspec: { template: { metadata: { labels: { \
                       app: v } }, spec: { containers: [{ name: v, image: openbao:2 }] } } }\n---\nkind: \
                       Pod\nmetadata: { name: r, uid: u, labels: { vaultquake: runner, team: a } }";
        let resources = Resources::parse(objects).unwrap();
        let servers = Installation::find(&resources, None).unwrap();
        numbered(&template(&servers, servers.pod("r"), true), 2, "a = \"$(HOME)\"")
    }

    #[test]
    fn it_belongs_to_the_runner_and_no_service_of_the_servers_selects_it() {
        let pod = json!(pod());
        assert_eq!(pod["metadata"]["labels"], json!({ "vaultquake": "application", "team": "a" }));
        assert_eq!(pod["metadata"]["ownerReferences"][0]["uid"], "u");
        assert_eq!(pod["metadata"]["name"], "vaultquake-application-2");
        let init = &pod["spec"]["initContainers"][0];
        let app = &pod["spec"]["containers"][1];
        assert_eq!(init["env"][2]["value"], "a = \"$$(HOME)\"");
        assert_eq!(init["securityContext"]["capabilities"]["drop"], json!(["ALL"]));
        assert_eq!(app["volumeMounts"], json!([{ "name": "secrets", "mountPath": SECRETS }]));
    }

    #[test]
    fn the_init_container_reports_a_secret_only_if_the_agent_ended_well_and_wrote_one() {
        let script = pod().spec.unwrap().init_containers.unwrap().remove(0).command.unwrap().remove(2);
        let renders = "printf api_secret > secret";
        for (agent, has_secret) in
            [(renders, true), (": > secret", false), (&format!("{renders}; exit 1"), false)]
        {
            let folder = tempfile::tempdir().unwrap();
            let program = folder.path().join("bao");
            std::fs::write(&program, format!("#!/bin/sh\n{agent}")).unwrap();
            std::fs::set_permissions(&program, PermissionsExt::from_mode(0o755)).unwrap();
            let mut shell = Command::new("/bin/sh");
            let ran =
                shell.args(["-c", &script]).env("PATH", folder.path()).current_dir(&folder).output().unwrap();
            let log = String::from_utf8_lossy(&ran.stdout);
            assert!(log.starts_with(STARTED), "{log}");
            assert_eq!((log.contains(HAS_SECRET), ran.status.success()), (has_secret, has_secret), "{agent}");
        }
    }
}
