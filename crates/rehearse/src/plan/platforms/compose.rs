//! Docker Compose, where a new image needs a new container.

use super::setting::path_word;
use super::{Action, Commands, FIND_SERVER, Node, Setting, Side, list_nodes, move_store};
use vaultquake_model::rehearsal::platform::ComposeProject;
use vaultquake_model::shell_quote;

/// The name of the container into which a snapshot is restored.
pub const LONE_CONTAINER: &str = "restoring-snapshot";

pub struct Compose<'s> {
    pub setting: &'s Setting<'s>,
    pub project: &'s ComposeProject,
}

impl Compose<'_> {
    fn compose(&self, arguments: &str) -> String {
        let files: String =
            self.project.files.iter().map(|file| format!(" -f {}", path_word(file))).collect();
        format!("docker compose{files} {arguments}")
    }

    fn services(&self) -> String {
        self.setting.nodes.iter().map(|node| self.target(node)).collect::<Vec<_>>().join(" ")
    }

    fn with_sidecars(&self, node: &Node) -> String {
        let own = node.planned.service.iter().flat_map(|service| self.project.sidecars_of(service));
        own.fold(self.target(node), |services, sidecar| format!("{services} {}", shell_quote(sidecar)))
    }

    fn all_with_sidecars(&self) -> String {
        self.setting.nodes.iter().map(|node| self.with_sidecars(node)).collect::<Vec<_>>().join(" ")
    }

    fn with_balancers(&self, verb: &str) -> Vec<String> {
        self.project
            .separate_balancers()
            .map(|service| self.compose(&format!("{verb} {}", shell_quote(service))))
            .collect()
    }
}

impl Commands for Compose<'_> {
    fn target(&self, node: &Node) -> String {
        let meaning = format!("The service of {}", node.planned.name());
        self.setting.variables.known_or(node.planned.service.as_deref(), &node.key, &meaning)
    }

    fn functions(&self) -> Vec<String> {
        let send = self.setting.send_in_container(&self.compose("exec -T \"$1\""), |node| self.target(node));
        vec![list_nodes([self.services()]), send]
    }

    /// The images of Vault before 2.0 start as root, and change the user afterwards.
    fn as_server(&self) -> String {
        let ids = r#"sed -n "s/^[UG]id:.\([0-9]*\).*/\1/p" $server/status"#;
        let of_server = self.compose(&format!("exec -T \"$1\" sh -c '{FIND_SERVER}\n  {ids}' </dev/null"));
        let run = self.compose("exec -T --user \"${ids/$'\\n'/:}\" \"$1\" sh");
        format!("local ids\nids=$({of_server}) &&\n  {run}")
    }

    fn peer_address(&self, node: &Node) -> String {
        node.planned.known_address().map_or_else(|| self.setting.address_at(&self.target(node)), shell_quote)
    }

    fn preconditions(&self) -> Vec<String> {
        vec![self.compose("config --quiet")]
    }

    fn set_version(&self, side: Side) -> Action {
        let by_operator =
            || vec![self.setting.own_command("SET", side, "changes your files to {}, and starts nothing")];
        let mut lines = self.setting.edit_files(side).unwrap_or_else(by_operator);
        lines.push(if self.project.builds_image {
            self.compose(&format!("build {}", self.services()))
        } else {
            self.compose(&format!("pull --policy missing {}", self.services()))
        });
        Action::new("This changes your files, and gets the image. No container restarts yet.", lines)
    }

    fn restart(&self, node: &Node, _side: Side, pause: Option<String>) -> Vec<String> {
        let service = self.with_sidecars(node);
        let stop = pause.map(|pause| [self.compose(&format!("stop {service}")), pause]);
        stop.into_iter().flatten().chain([self.compose(&format!("up -d --no-deps {service}"))]).collect()
    }

    fn finish(&self, _side: Side) -> Action {
        Action::default()
    }

    fn require_stopped(&self) -> Vec<String> {
        let running = format!(
            "{}; docker ps --all --quiet --filter name={LONE_CONTAINER}",
            self.compose(&format!("ps --quiet {}", self.services()))
        );
        vec![format!("within 0 test -z \"$({running})\"")]
    }

    fn stop_all(&self) -> Vec<String> {
        vec![self.compose(&format!("stop {}", self.all_with_sidecars()))]
    }

    fn put_stores_aside(&self) -> Option<Vec<String>> {
        let of_node = |node: &Node| {
            let run = format!("run --rm --no-deps -T --entrypoint sh {}", self.target(node));
            self.compose(&format!("{run} -c \"$move_store\" - {} </dev/null", self.setting.store(node)))
        };
        let script = format!("move_store={}", move_store());
        Some([script].into_iter().chain(self.setting.nodes.iter().map(of_node)).collect())
    }

    /// A balancer remembers addresses, and the lone container may get one of them.
    fn close_to_clients(&self) -> Vec<String> {
        self.with_balancers("stop")
    }

    fn open_to_clients(&self) -> Vec<String> {
        self.with_balancers("up -d --no-deps")
    }

    /// A container of `run` has the volumes of its service, but neither its name nor its ports. `exec` finds
    /// it.
    fn start_alone(&self) -> (Vec<String>, String) {
        let service = self.target(&self.setting.nodes[0]);
        (
            vec![
                self.compose(&format!("run --detach --no-deps --name {LONE_CONTAINER} {service} </dev/null")),
            ],
            service,
        )
    }

    fn stop_alone(&self) -> Vec<String> {
        vec![format!(
            "if docker stop {LONE_CONTAINER} 2>/dev/null; then docker rm --volumes {LONE_CONTAINER}; fi"
        )]
    }

    fn start_all(&self) -> Vec<String> {
        vec![self.compose(&format!("up -d --no-deps {}", self.all_with_sidecars()))]
    }

    fn log(&self) -> String {
        format!("with `{}`", self.compose("logs SERVICE"))
    }

    fn warning(&self) -> String {
        "Never run `docker compose up -d` without a service during the upgrade, because it replaces all servers at \
         once. Never run `docker compose down -v`, because it deletes the stores."
            .to_owned()
    }

    fn untried(&self) -> Vec<String> {
        Vec::new()
    }
}
