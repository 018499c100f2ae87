//! Machines with SSH and systemd, which are upgraded in place or replaced by hand.

use super::{Action, Commands, Node, REMOVE_PEER, Setting, Side, as_server_over, list_nodes, move_store};
use vaultquake_model::rehearsal::UpgradeMethod;
use vaultquake_model::shell_quote;

/// The configuration that the unit of OpenBao's package reads.
const OPENBAO_CONFIG: &str = "/etc/openbao/openbao.hcl";

pub struct Machines<'s> {
    pub setting: &'s Setting<'s>,
    pub unit: Option<&'s str>,
}

impl Machines<'_> {
    fn is_replaced(&self) -> bool {
        self.setting.cluster.method == UpgradeMethod::Replacement
    }

    fn host(&self, node: &Node) -> String {
        let known = node.planned.known_host().map(|host| host.trim_start_matches('-'));
        self.setting.variables.known_or(
            known,
            &node.key,
            &format!("The host of {} for ssh", node.planned.name()),
        )
    }

    /// The remote shell reads the command once more.
    fn sudo(&self, node: &Node, command: &str) -> String {
        format!("ssh -n {} sudo {command}", self.host(node))
    }

    fn remote_store(&self, node: &Node) -> String {
        match node.planned.known_store() {
            Some(store) => shell_quote(&shell_quote(store)),
            None => self.setting.store(node),
        }
    }

    fn unit(&self, side: Side) -> String {
        let of_files = if side == Side::New && self.setting.is_a_move() { None } else { self.unit };
        shell_quote(of_files.unwrap_or(self.setting.product(side).name()))
    }

    fn disable(&self, node: &Node, side: Side) -> String {
        self.sudo(node, &format!("systemctl disable --now {}", self.unit(side)))
    }

    /// After a move, a reboot must not start the other product.
    fn stop(&self, node: &Node, side: Side) -> String {
        if self.setting.is_a_move() {
            return self.disable(node, side);
        }
        self.sudo(node, &format!("systemctl stop {}", self.unit(side)))
    }

    fn start(&self, node: &Node, side: Side) -> String {
        let verb = if self.setting.is_a_move() { "enable --now" } else { "start" };
        let unit = self.unit(side);
        if side == Side::New {
            return self.sudo(node, &format!("systemctl {verb} {unit}"));
        }
        // The makers' units allow three starts a minute, and going back can need more.
        self.sudo(
            node,
            &format!("\"systemctl reset-failed {unit} 2>/dev/null; sudo systemctl {verb} {unit}\""),
        )
    }

    fn install(&self, node: &Node, side: Side) -> Vec<String> {
        let setting = self.setting;
        let command =
            setting.own_word("INSTALL", side, "installs {} on a node as root, and does not start it");
        if !setting.is_a_move() {
            return vec![format!("install_on {} {command}", self.host(node))];
        }
        let mut lines = vec![format!("ssh {} sudo sh -e <<<{command}", self.host(node))];
        let user = setting.product(side).name();
        if side == Side::New && !setting.cluster.has_new_files {
            let config = setting.variables.word("VAULT_CONFIG", "The configuration file of Vault on a node");
            lines.push(
                self.sudo(node, &format!("install -o {user} -g {user} -m 640 {config} {OPENBAO_CONFIG}")),
            );
        }
        let meaning =
            "The certificates, keys, audit logs and plugins of a node, as paths with blanks between them";
        let files = setting.variables.words("SERVER_FILES", meaning);
        lines.push(self.sudo(node, &format!("chown -R {user}:{user} {} {files}", self.remote_store(node))));
        lines
    }

    /// `install_on HOST COMMAND`. A new file lacks the capabilities of the old one, such as that to lock
    /// memory.
    fn install_on(&self) -> String {
        let unit = self.unit(Side::Old);
        format!(
            r#"install_on() {{
  ssh "$1" sudo sh -e <<END
binary() {{ systemctl show -p ExecStart {unit} | sed -n 's/^[^ ]* path=\([^ ]*\).*/\1/p' | xargs -r realpath; }}
capabilities=\$(getcap "\$(binary)" 2>/dev/null | cut -d' ' -f2-)
( $2
) </dev/null
[ -z "\$capabilities" ] || [ -n "\$(getcap "\$(binary)")" ] || setcap "\$capabilities" "\$(binary)"
END
}}"#
        )
    }

    /// The servers of the team's HAProxy, if its admin socket can take them out.
    fn balancer_servers(&self) -> Option<Vec<&str>> {
        self.setting.cluster.admin_socket.as_ref()?;
        self.setting.upgraded_nodes.iter().map(|node| node.planned.known_balancer_server()).collect()
    }

    fn set_servers(&self, state: &str) -> Option<Vec<String>> {
        let set =
            |server| format!("tell_haproxy {}", shell_quote(&format!("set server {server} state {state}")));
        Some(self.balancer_servers()?.into_iter().map(set).collect())
    }
}

impl Commands for Machines<'_> {
    fn target(&self, node: &Node) -> String {
        let meaning = format!("The address of the API of {}", node.planned.name());
        self.setting.variables.known_or(
            node.planned.known_address(),
            &format!("{}_ADDRESS", node.key),
            &meaning,
        )
    }

    fn functions(&self) -> Vec<String> {
        let Setting { nodes, upgraded_nodes, .. } = self.setting;
        let new_machines = if self.is_replaced() { &upgraded_nodes[..] } else { &[] };
        let targets = nodes.iter().chain(new_machines).map(|node| self.target(node));
        let mut functions = vec![list_nodes(targets), self.setting.send_from_here("$1")];
        if self.is_replaced() {
            functions.push(REMOVE_PEER.to_owned());
        }
        if !self.setting.is_a_move() {
            functions.push(self.install_on());
        }
        functions
    }

    fn as_server(&self) -> String {
        let Setting { nodes, upgraded_nodes, .. } = self.setting;
        let new_machines = if self.is_replaced() { &upgraded_nodes[..] } else { &[] };
        let case = |node: &Node| format!("  {}) host={};;\n", self.target(node), self.host(node));
        let cases: String = nodes.iter().chain(new_machines).map(case).collect();
        format!("local host\ncase $1 in\n{cases}esac\n{}", as_server_over("ssh \"$host\""))
    }

    fn peer_address(&self, node: &Node) -> String {
        self.target(node)
    }

    fn preconditions(&self) -> Vec<String> {
        let runs = format!("systemctl is-active {}", self.unit(Side::Old));
        let waiting = self.setting.nodes.iter().filter(|node| !node.planned.is_upgraded);
        let program = format!("{} version", self.setting.product(Side::Old).binary());
        [program].into_iter().chain(waiting.map(|node| self.sudo(node, &runs))).collect()
    }

    fn set_version(&self, _side: Side) -> Action {
        Action::default()
    }

    /// The installation follows the stop, because `needrestart` restarts a service whose program was
    /// replaced.
    fn restart(&self, node: &Node, side: Side, pause: Option<String>) -> Vec<String> {
        let other = if side == Side::New { Side::Old } else { Side::New };
        let mut lines = vec![self.stop(node, other)];
        lines.extend(self.install(node, side));
        lines.extend(pause);
        lines.push(self.start(node, side));
        lines
    }

    fn add(&self, node: &Node) -> (Action, String) {
        let clients = match self.setting.cluster.balancer_switch {
            Some(_) => "Add it to the balancer.",
            None => "Give your clients its address.",
        };
        let package = self.setting.package(Side::New);
        let text = format!(
            "First create it with {package}, an empty data folder and a `node_id` of its own. {clients}"
        );
        (Action::new(text, vec![self.start(node, Side::New)]), self.target(node))
    }

    fn retire(&self, node: &Node, side: Side) -> Vec<String> {
        let meaning = format!("The `node_id` of {}", node.planned.name());
        let id = self.setting.variables.known_or(
            node.planned.raft_id.as_deref(),
            &format!("{}_ID", node.key),
            &meaning,
        );
        vec![self.disable(node, side), format!("within {} remove_peer {id}", self.setting.wait_s)]
    }

    fn undo_replacement(&self) -> Action {
        let text = "This removes one new machine, and needs a member more than usual. So if the old machine has left \
                    already, first add another like it. Repeat it for each new machine.";
        let members = self.setting.nodes.len() + 1;
        let lines = vec![
            "unset leaving_host leaving_id".to_owned(),
            "need leaving_host 'The host of the new machine for ssh'".to_owned(),
            "need leaving_id 'Its `node_id`'".to_owned(),
            format!(
                "within 0 test \"$(on \"$(leader)\" operator raft list-peers | tail -n +3 | grep -c .)\" = {members}"
            ),
            // Stopping it first could cost the quorum, if another node is down.
            "remove_peer \"$leaving_id\"".to_owned(),
            format!("ssh -n \"$leaving_host\" sudo systemctl disable --now {}", self.unit(Side::New)),
        ];
        Action::new(text, lines)
    }

    fn finish(&self, side: Side) -> Action {
        let text =
            "Otherwise their next use would install the other version. Do not apply them for this change.";
        Action::new(text, self.setting.edit_files(side).unwrap_or_default())
    }

    fn prepare_way_back(&self) -> Action {
        let text = if self.is_replaced() {
            "It needs all new machines, and stops the old ones that are left."
        } else {
            ""
        };
        Action::new(text, self.setting.upgraded_nodes.iter().map(|node| self.sudo(node, "true")).collect())
    }

    fn install_old(&self) -> Vec<String> {
        self.setting.upgraded_nodes.iter().flat_map(|node| self.install(node, Side::Old)).collect()
    }

    fn require_stopped(&self) -> Vec<String> {
        let mut units = vec![self.unit(Side::Old), self.unit(Side::New)];
        units.dedup();
        let of_node = |node: &Node| {
            let states = self.sudo(node, &format!("systemctl is-active {}", units.join(" ")));
            format!("within 0 test \"$({states} | grep -cEx 'inactive|failed')\" = {}", units.len())
        };
        self.setting.upgraded_nodes.iter().map(of_node).collect()
    }

    /// In the middle of a move, some nodes run each product, and some lack the new one's unit.
    fn stop_all(&self) -> Vec<String> {
        let of_node = |node: &Node| {
            if self.setting.is_a_move() {
                vec![format!("{{ {} || true; }}", self.stop(node, Side::New)), self.stop(node, Side::Old)]
            } else {
                vec![self.stop(node, Side::Old)]
            }
        };
        let of_old_machine = |node: &Node| {
            let stop = self.disable(node, Side::Old);
            format!("{{ [ -z \"$(status {})\" ] || {stop}; }}", self.target(node))
        };
        let old_machines = if self.is_replaced() { &self.setting.nodes[..] } else { &[] };
        old_machines
            .iter()
            .map(of_old_machine)
            .chain(self.setting.upgraded_nodes.iter().flat_map(of_node))
            .collect()
    }

    fn put_stores_aside(&self) -> Option<Vec<String>> {
        let of_node = |node: &Node| {
            format!("ssh {} sudo sh -s {} <<<\"$move_store\"", self.host(node), self.remote_store(node))
        };
        let script = format!("move_store={}", move_store());
        Some([script].into_iter().chain(self.setting.upgraded_nodes.iter().map(of_node)).collect())
    }

    fn close_to_clients(&self) -> Vec<String> {
        let meaning = "A command that keeps all clients from the nodes, such as one that stops the balancer";
        self.set_servers("maint").unwrap_or_else(|| vec![self.setting.variables.command("CLOSE", meaning)])
    }

    fn open_to_clients(&self) -> Vec<String> {
        let meaning = "A command that lets the clients in again";
        self.set_servers("ready").unwrap_or_else(|| vec![self.setting.variables.command("OPEN", meaning)])
    }

    fn start_alone(&self) -> (Vec<String>, String) {
        let first = &self.setting.upgraded_nodes[0];
        (vec![self.start(first, Side::Old)], self.target(first))
    }

    fn stop_alone(&self) -> Vec<String> {
        vec![self.stop(&self.setting.upgraded_nodes[0], Side::Old)]
    }

    fn start_all(&self) -> Vec<String> {
        self.setting.upgraded_nodes.iter().map(|node| self.start(node, Side::Old)).collect()
    }

    fn haproxy_socket(&self, setting: &Setting) -> String {
        let socket = setting.cluster.admin_socket.as_deref().unwrap_or_default();
        let socket = socket.rsplit('@').next().unwrap_or_default();
        let address = match socket.trim_start_matches('*') {
            path if path.contains('/') => format!("unix-connect:{path}"),
            port if port.starts_with(':') => format!("tcp:127.0.0.1{port}"),
            address => format!("tcp:{address}"),
        };
        let hosts =
            setting.variables.words("BALANCERS", "The hosts with HAProxy for ssh, with blanks between them");
        let address = shell_quote(&shell_quote(&address));
        format!(
            "{{ read -r line; for host in {hosts}; do ssh \"$host\" sudo socat stdio {address} <<<\"$line\" || exit; done; }}"
        )
    }

    fn target_of_clients(&self) -> String {
        match self.setting.cluster.balancer_switch {
            Some(_) => self.setting.variables.word("CLIENT_ADDRESS", "The address that clients use"),
            None => "\"$(leader)\"".to_owned(),
        }
    }

    fn log(&self) -> String {
        format!("with `journalctl -u {}`", self.unit(Side::New))
    }

    fn warning(&self) -> String {
        "Never install the new version on a node whose server runs, or on all nodes at once, as a playbook or \
         `terraform apply` would. A handler, or `needrestart` on Ubuntu, then restarts the servers in any order."
            .to_owned()
    }

    fn untried(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        if self.is_replaced() {
            sentences
                .push("The lines that add and retire machines were never run on real machines.".to_owned());
        }
        if self.setting.is_a_move() {
            sentences.push(
                "The lines for the move assume the user, the unit and the configuration file of OpenBao's package, \
                 and were never run with it. Its unit also needs the environment variables of Vault's."
                    .to_owned(),
            );
        }
        sentences
    }
}
