//! A StatefulSet with `OnDelete`, whose template Helm, a controller or `kubectl` changes.

use super::{Action, Commands, Node, Setting, Side, list_nodes, move_store};
use crate::plan::script::{function, in_turn};
use vaultquake_model::rehearsal::platform::{Applier, HelmRelease, StatefulSet};
use vaultquake_model::{Version, repository_and_tag, shell_quote};

/// Argo CD and Flux look for a new commit every few minutes.
const COMMIT_ARRIVES_S: u64 = 600;
const IS_SCALED_AWAY: &str = "within 0 spec_has replicas '^0$'";

pub struct Kubernetes<'s> {
    pub setting: &'s Setting<'s>,
    pub set: &'s StatefulSet,
}

impl Kubernetes<'_> {
    fn known_or(&self, value: &Option<String>, name: &str, meaning: &str) -> String {
        self.setting.variables.known_or(value.as_deref(), name, meaning)
    }

    fn context(&self) -> String {
        self.known_or(&self.set.context, "CONTEXT", "The context of kubectl for this cluster")
    }

    fn namespace(&self) -> String {
        self.known_or(&self.set.namespace, "NAMESPACE", "The namespace of the servers")
    }

    fn name(&self) -> String {
        self.known_or(&self.set.name, "STATEFULSET", "The name of the StatefulSet of the servers")
    }

    fn container(&self) -> String {
        self.known_or(&self.set.container, "CONTAINER", "The name of the container with the server")
    }

    fn application(&self, name: &Option<String>) -> String {
        self.known_or(name, "APPLICATION", "The name of the Application of Argo CD")
    }

    fn kubectl(&self, arguments: &str) -> String {
        format!("kubectl --context {} -n {} {arguments}", self.context(), self.namespace())
    }

    /// The repository and the tag of the image in the files.
    fn image(&self) -> Option<(&str, &str)> {
        let (repository, tag) = repository_and_tag(self.set.image.as_ref()?);
        Some((repository, tag?))
    }

    /// It keeps an ending such as `-ent` or `-ubi`.
    fn tag(&self, side: Side) -> String {
        let parts = self.image().and_then(|(_, tag)| tag.split_once('-'));
        let ending = parts.filter(|(numbers, _)| Version::parse(numbers).is_some()).map(|(_, ending)| ending);
        self.setting.version(side) + &ending.map(|ending| format!("-{ending}")).unwrap_or_default()
    }

    /// Helm 4 refuses to overwrite the `caBundle` that the injector has written, unless it is forced to. It
    /// accepts that option only for a release that it applies on the server's side.
    fn set_values(&self, release: &HelmRelease) -> String {
        let name = self.known_or(&release.name, "RELEASE", "The name of the Helm release");
        let namespace = release.namespace.as_deref().map_or_else(|| self.namespace(), shell_quote);
        let helm = format!("helm --kube-context {} -n {namespace}", self.context());
        let chart = match &release.chart {
            Some((chart, repository)) => format!("{} --repo {}", shell_quote(chart), shell_quote(repository)),
            None => self.setting.variables.word("CHART", "The chart, as `helm upgrade` takes it"),
        };
        let body = format!(
            r#"local about installed force=
about=$({helm} get metadata {name}) &&
  installed=$(sed -n 's/^VERSION: //p' <<<"$about" | grep .) || return
! grep -q '^APPLY_METHOD: server-side' <<<"$about" || force=--force-conflicts
{helm} upgrade {name} {chart} \
  --version "$installed" --reuse-values $force "$@""#
        );
        function("set_values", [body])
    }

    /// A pod like one of the StatefulSet, with its annotations and labels, which can give it access to the
    /// KMS. It lacks the labels by which a service finds the servers: `component` in the official charts, and
    /// else those of the selector. `$2` changes its container.
    fn lone_pod(&self) -> String {
        let volume =
            |claim: &String| format!("{{name: {claim}, persistentVolumeClaim: {{claimName: {claim}-$1}}}}");
        let volumes: Vec<_> = self.set.claims.iter().map(volume).collect();
        let container = self.container().replace('"', "");
        // Without the dashes, `kubectl` takes it for JSON.
        let patch = format!(
            "--- {{metadata: {{name: $1, labels: $dropped}},\n      \
             spec: {{hostname: $1, volumes: [{}], containers: [{{name: {container}${{2-}}}}]}}}}",
            volumes.join(", ")
        );
        let dropped = r#"local dropped='{component: null}'
spec_has selector.matchLabels.component . >/dev/null || dropped=$(spec selector.matchLabels | sed 's/:"[^"]*"/: null/g')"#;
        let create = format!(
            "spec template | sed 's/^{{/{{\"apiVersion\":\"v1\",\"kind\":\"Pod\",/' |\n  {} |\n  {}",
            self.kubectl(&format!("patch --local -f - -o json \\\n    -p \"{patch}\"")),
            self.kubectl("create -f -")
        );
        let runs = self.kubectl(&format!("exec \"$1\" -c {} -- true", self.container()));
        let earlier = self.delete_pod("\"$1\" --ignore-not-found");
        let steps = in_turn([IS_SCALED_AWAY.to_owned(), earlier, create, format!("within 300 {runs}")]);
        function("lone_pod", [dropped.to_owned(), steps])
    }

    /// With Helm 4, a field that `kubectl` has written can make a later `helm upgrade` fail. Vault's charts
    /// before 0.26.0 take 0 for 3.
    fn scale(&self, pods: usize) -> String {
        let by_kubectl = self.kubectl(&format!("scale statefulset {} --replicas={pods}", self.name()));
        match self.set.applier {
            Applier::Helm(_) if self.setting.nodes.len() > 1 => format!(
                "set_values --set server.ha.replicas={pods} &&\n{{ spec_has replicas '^{pods}$' || {by_kubectl}; }}"
            ),
            _ => by_kubectl,
        }
    }

    /// The line that stops a controller from undoing changes, or lets it work again.
    fn hold_controller(&self, holds: bool) -> Option<String> {
        let context = self.context();
        match &self.set.applier {
            Applier::ArgoCd { application, namespace, .. } => {
                let name = self.application(application);
                let namespace =
                    self.known_or(namespace, "ARGO_NAMESPACE", "The namespace of that Application");
                let context =
                    self.setting.variables.word("ARGO_CONTEXT", "The context of kubectl for Argo CD");
                let change = if holds { "=true --overwrite" } else { "-" };
                Some(format!(
                    "kubectl --context {context} -n {namespace} annotate application {name} argocd.argoproj.io/skip-reconcile{change}"
                ))
            }
            Applier::Flux { kind, name, namespace } => {
                let name = self.known_or(name, "FLUX_NAME", &format!("The name of the {kind} of Flux"));
                let namespace =
                    self.known_or(namespace, "FLUX_NAMESPACE", &format!("The namespace of that {kind}"));
                let on = format!("--context {context} -n {namespace}");
                let object = format!("{} {name}", shell_quote(kind));
                // `flux suspend` exits with 0 also if it has failed.
                let is_held =
                    format!("kubectl {on} get {object} -o 'jsonpath={{.spec.suspend}}' | grep -x true");
                Some(if holds {
                    format!("flux {on} suspend {object} &&\n{is_held}")
                } else {
                    format!("flux {on} resume {object}")
                })
            }
            Applier::Unknown | Applier::Kubectl | Applier::Helm(_) => None,
        }
    }

    /// Applies files that have been edited. `None` if only the operator knows how.
    fn apply(&self, side: Side, are_edited: bool) -> Option<Vec<String>> {
        if self.setting.has_other_changes() {
            return None;
        }
        let tag = self.tag(side);
        let commit = || {
            let files = self.setting.edited_files();
            let message = shell_quote(&format!("Run {}", self.setting.package(side)));
            vec![
                format!("{{ git diff --quiet HEAD -- {files} || git commit -m {message} -- {files}; }}"),
                "git push".into(),
            ]
        };
        match &self.set.applier {
            Applier::Helm(_) => Some(vec![format!("set_values --set-string server.image.tag={tag}")]),
            Applier::Kubectl => {
                let known = self.image().map(|(repository, _)| repository);
                let repository =
                    self.setting.variables.known_or(known, "REPOSITORY", "The image without its tag");
                let image = format!("{}={repository}:{tag}", self.container());
                Some(vec![self.kubectl(&format!("set image statefulset/{} {image}", self.name()))])
            }
            _ if !are_edited => None,
            Applier::Unknown => {
                Some(vec![self.setting.variables.command("APPLY", "The command that applies your files")])
            }
            Applier::ArgoCd { application, syncs_itself, unsynced_file, .. } => {
                let mut lines = commit();
                // Argo CD renders the Application that is in the cluster, and not the one in the repository.
                if unsynced_file.as_ref().is_some_and(|file| self.setting.edits(file)) {
                    let meaning =
                        "The command that applies the Application itself, or syncs the one above it";
                    lines.push(self.setting.variables.command("APPLY_APPLICATION", meaning));
                }
                if !syncs_itself {
                    lines.push(format!("argocd app sync {}", self.application(application)));
                }
                Some(lines)
            }
            Applier::Flux { .. } => Some(commit()),
        }
    }

    fn delete_pod(&self, pod: &str) -> String {
        self.kubectl(&format!("delete pod {pod}"))
    }
}

impl Commands for Kubernetes<'_> {
    fn target(&self, node: &Node) -> String {
        let of_name = node.planned.pod().and_then(|pod| pod.rsplit_once('-')?.1.parse().ok());
        format!("{}-{}", self.name(), of_name.unwrap_or(node.index))
    }

    fn functions(&self) -> Vec<String> {
        let exec = self.kubectl(&format!("exec -i \"$1\" -c {} --", self.container()));
        let spec = self.kubectl(&format!("get statefulset {} -o \"jsonpath={{.spec.$1}}\"", self.name()));
        let mut functions = vec![
            list_nodes(self.setting.nodes.iter().map(|node| self.target(node))),
            self.setting.send_in_container(&exec, |node| self.target(node)),
            function("spec", [spec]),
            r#"spec_has() { spec "$1" | grep -E "$2"; }"#.to_owned(),
            self.lone_pod(),
        ];
        if let Applier::Helm(release) = &self.set.applier {
            functions.push(self.set_values(release));
        }
        functions
    }

    fn as_server(&self) -> String {
        self.kubectl(&format!("exec -i \"$1\" -c {} -- sh", self.container()))
    }

    fn peer_address(&self, node: &Node) -> String {
        let service =
            self.set.headless_service.as_deref().map_or("\"$(spec serviceName)\"".to_owned(), shell_quote);
        self.setting.address_at(&format!("{}.{service}", self.target(node)))
    }

    fn preconditions(&self) -> Vec<String> {
        let mut lines = vec!["within 0 spec_has updateStrategy.type OnDelete".to_owned()];
        let verbs = ["delete pods", "create pods", "patch statefulsets"];
        lines.extend(verbs.map(|verb| self.kubectl(&format!("auth can-i {verb}"))));
        let push = "git push --dry-run".to_owned();
        match &self.set.applier {
            // Its output can contain secrets.
            Applier::Helm(_) => lines.push("set_values --dry-run=server >/dev/null".to_owned()),
            Applier::ArgoCd { application, syncs_itself: false, .. } => {
                lines.extend([push, format!("argocd app get {}", self.application(application))])
            }
            Applier::ArgoCd { .. } => lines.push(push),
            Applier::Flux { .. } => lines.extend([push, "flux version --client".to_owned()]),
            Applier::Kubectl | Applier::Unknown => {}
        }
        lines
    }

    fn set_version(&self, side: Side) -> Action {
        let edits = self.setting.edit_files(side);
        let applied = self.apply(side, edits.is_some());
        let text = match (&edits, &applied) {
            (_, None) => "Your own command changes the StatefulSet. No pod restarts yet.".to_owned(),
            (Some(_), Some(_)) => {
                "This changes your files and the StatefulSet. No pod restarts yet.".to_owned()
            }
            (None, Some(_)) => format!(
                "This changes the StatefulSet, and no pod restarts yet. Write the tag `{}` into your files too, or \
                 their next use takes it back.",
                self.tag(side)
            ),
        };
        let text = match self.set.applier {
            Applier::Helm(_) | Applier::Kubectl if applied.is_some() => {
                text + " Only the image changes, so apply any repair of your files first."
            }
            _ => text,
        };
        let mut lines = match applied {
            Some(applied) => [edits.unwrap_or_default(), applied].concat(),
            None => vec![self.setting.own_command("APPLY", side, "applies your files with {}")],
        };
        let version = self.setting.version(side);
        lines.push(format!(
            "within {COMMIT_ARRIVES_S} spec_has 'template.spec.containers[*].image' ':v?{version}([^0-9]|$)'"
        ));
        Action::new(text, lines)
    }

    fn restart(&self, node: &Node, _side: Side, _pause: Option<String>) -> Vec<String> {
        vec![self.delete_pod(&self.target(node))]
    }

    fn finish(&self, side: Side) -> Action {
        let resume = if side == Side::Old { self.hold_controller(false) } else { None };
        Action::new("The controller works again from here on.", resume.into_iter().collect())
    }

    fn prepare_way_back(&self) -> Action {
        let text = match self.set.applier {
            Applier::ArgoCd { .. } => {
                "An ApplicationSet may remove the annotation that holds Argo CD back, so pause it first."
            }
            _ => "",
        };
        Action::new(text, self.set_version(Side::Old).lines)
    }

    fn require_stopped(&self) -> Vec<String> {
        vec![IS_SCALED_AWAY.to_owned()]
    }

    /// With `OrderedReady`, a pod is made only once the one before it serves.
    fn require_empty(&self, setting: &Setting, node: &Node) -> String {
        let pod = self.target(node);
        let is_empty = format!("within {} has {pod} initialized:false", setting.wait_s);
        if node.index == 0 {
            return is_empty;
        }
        let Some(claim) = self.set.claims.first() else { return is_empty };
        let found = self.kubectl(&format!("get pvc {claim}-{pod} --ignore-not-found -o name"));
        format!("claim=$({found}) &&\n{{ [ -z \"$claim\" ] || {is_empty}; }}")
    }

    fn stop_all(&self) -> Vec<String> {
        let pods: Vec<_> = self.setting.nodes.iter().map(|node| self.target(node)).collect();
        let gone = self.kubectl(&format!(
            "wait --for=delete --timeout={}s pod {}",
            self.setting.wait_s,
            pods.join(" ")
        ));
        self.hold_controller(true).into_iter().chain([self.scale(0), gone]).collect()
    }

    fn put_stores_aside(&self) -> Option<Vec<String>> {
        let steps = [
            "lone_pod \"$1\" ', command: [sleep, \"600\"], args: null, lifecycle: null, livenessProbe: null'"
                .to_owned(),
            self.kubectl(&format!(
                "exec \"$1\" -c {} -- sh -c \\\n  {} - \"$2\"",
                self.container(),
                move_store()
            )),
            self.delete_pod("\"$1\" --now"),
        ];
        let of_node = |node: &Node| format!("put_aside {} {}", self.target(node), self.setting.store(node));
        let definition = function("put_aside", [in_turn(steps)]);
        Some([definition].into_iter().chain(self.setting.nodes.iter().map(of_node)).collect())
    }

    fn close_to_clients(&self) -> Vec<String> {
        Vec::new()
    }

    fn open_to_clients(&self) -> Vec<String> {
        Vec::new()
    }

    fn start_alone(&self) -> (Vec<String>, String) {
        let pod = self.target(&self.setting.nodes[0]);
        (vec![format!("lone_pod {pod} ', livenessProbe: null, startupProbe: null'")], pod)
    }

    fn stop_alone(&self) -> Vec<String> {
        let delete = self.delete_pod(&format!("{} --ignore-not-found", self.target(&self.setting.nodes[0])));
        vec![format!("if spec_has replicas '^0$'; then {delete}; fi")]
    }

    fn start_all(&self) -> Vec<String> {
        vec![self.scale(self.setting.nodes.len())]
    }

    fn log(&self) -> String {
        format!("with `{}`, and its events with `describe pod`", self.kubectl("logs POD"))
    }

    fn warning(&self) -> String {
        "Never run `kubectl rollout restart` or delete several pods at once, because that can cost the quorum. Never \
         run `helm rollback`, because it can start the old version on upgraded stores."
            .to_owned()
    }

    fn untried(&self) -> Vec<String> {
        let what = match self.set.applier {
            Applier::ArgoCd { .. } => "Argo CD",
            Applier::Flux { .. } => "Flux",
            Applier::Kubectl => "`kubectl set image`",
            Applier::Helm(_) | Applier::Unknown => return Vec::new(),
        };
        vec![format!("The lines for {what} follow its documentation, and were never run on a real cluster.")]
    }

    fn untried_in_runbook(&self) -> Vec<String> {
        if self.set.applier == Applier::Kubectl { Vec::new() } else { self.untried() }
    }
}
