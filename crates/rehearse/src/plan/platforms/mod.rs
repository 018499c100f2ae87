//! What each platform does to its nodes, as lines for a shell.

mod compose;
mod kubernetes;
mod machines;
mod scaling_group;
mod setting;

pub use compose::LONE_CONTAINER;
pub use setting::{Node, Setting, Side};

use super::script::{Script, function, printed_done};
use vaultquake_model::rehearsal::PlanStep;
use vaultquake_model::rehearsal::platform::Platform;
use vaultquake_model::shell_quote;

/// `remove_peer ID`, for the platforms that replace machines.
const REMOVE_PEER: &str = r#"remove_peer() { on "$(leader)" operator raft remove-peer "$1"; }"#;

/// Lines for `sh` that set `server` to the folder of the server's process in `/proc`, or exit. They have no
/// single quote.
pub const FIND_SERVER: &str = r#"for server in /proc/[0-9]*; do
  grep -sqE "^(vault|bao)" $server/comm && [ "$(tr "\0" "\n" <$server/cmdline | sed -n 2p)" = server ] && break
  server=
done
[ -n "$server" ] || { echo "No server runs there." >&2; exit 1; }"#;

/// Lines for a shell, with the sentences that an operator needs for them.
#[derive(Default)]
pub struct Action {
    pub text: String,
    pub lines: Vec<String>,
}

pub trait Commands {
    /// The word by which `on` knows the node.
    fn target(&self, node: &Node) -> String;

    /// Whether the shell finds the leader and the next node by itself, so that no step names a node.
    fn looks_nodes_up(&self) -> bool {
        false
    }

    /// `nodes`, which prints all targets, and `send TARGET ARGUMENTS`, which runs the server's program for
    /// one with `TOKEN` and with its standard input. Any further functions are the platform's own.
    fn functions(&self) -> Vec<String>;

    /// The body of `as_server TARGET`, which runs the shell script on its standard input as the server's
    /// user, and with the server's view of the files.
    fn as_server(&self) -> String;

    /// The address at which the other nodes reach it.
    fn peer_address(&self, node: &Node) -> String;

    /// Tries each tool of the later commands, and checks that they will find what they name.
    fn preconditions(&self) -> Vec<String>;

    /// Makes this the version of the nodes that start from now on. No running node restarts.
    fn set_version(&self, side: Side) -> Action;

    /// Stops the node, and starts it with this version after `pause`.
    fn restart(&self, node: &Node, side: Side, pause: Option<String>) -> Vec<String>;

    /// Adds a machine with the new version, and returns its target too.
    fn add(&self, node: &Node) -> (Action, String) {
        (Action::default(), self.target(node))
    }

    /// Ends a machine of this version for good, and removes it from Raft.
    fn retire(&self, _node: &Node, _side: Side) -> Vec<String> {
        Vec::new()
    }

    /// Removes new machines while the old version leads.
    fn undo_replacement(&self) -> Action {
        Action::default()
    }

    /// Leaves the platform and the files as they are on other days, with this version.
    fn finish(&self, side: Side) -> Action;

    /// What the rollback can do while the cluster still serves.
    fn prepare_way_back(&self) -> Action {
        Action::new("", self.set_version(Side::Old).lines)
    }

    fn stop_all(&self) -> Vec<String>;

    /// Gives stopped nodes the old version, where [`Self::set_version`] does not.
    fn install_old(&self) -> Vec<String> {
        Vec::new()
    }

    /// Checks that fail if a node runs. That none responds would not show it.
    fn require_stopped(&self) -> Vec<String>;

    /// A check that fails unless the node has no data.
    fn require_empty(&self, setting: &Setting, node: &Node) -> String {
        format!("within {} has {} initialized:false", setting.wait_s, self.target(node))
    }

    /// `None` if the stores stay with machines that are left.
    fn put_stores_aside(&self) -> Option<Vec<String>>;

    /// Keeps the clients from the first node while it is an empty cluster, which would refuse their tokens.
    fn close_to_clients(&self) -> Vec<String>;
    fn open_to_clients(&self) -> Vec<String>;

    /// Starts only the first node, and returns its target too.
    fn start_alone(&self) -> (Vec<String>, String);
    fn stop_alone(&self) -> Vec<String>;
    fn start_all(&self) -> Vec<String>;

    /// A command for each of these nodes, from its target.
    fn for_each(&self, nodes: &[Node], command: &dyn Fn(&str) -> String) -> Vec<String> {
        nodes.iter().map(|node| command(&self.target(node))).collect()
    }

    /// A command that passes its standard input to the admin socket of each HAProxy.
    fn haproxy_socket(&self, setting: &Setting) -> String {
        let meaning = "A command that passes its input to the admin socket of each HAProxy";
        setting.variables.command("HAPROXY_SOCKET", meaning)
    }

    /// The target through which the last step logs in.
    fn target_of_clients(&self) -> String {
        "\"$(leader)\"".to_owned()
    }

    /// How an operator reads the log of a node, as the end of a sentence.
    fn log(&self) -> String;

    /// The obvious command that would do harm, and its harm.
    fn warning(&self) -> String;

    /// Sentences on the commands that no test runs on a real platform.
    fn untried(&self) -> Vec<String>;

    /// The entries of [`Self::untried`] that concern a runbook, which never sets a version.
    fn untried_in_runbook(&self) -> Vec<String> {
        self.untried()
    }
}

/// `None` for a platform without commands.
pub fn commands<'s>(setting: &'s Setting<'s>) -> Option<Box<dyn Commands + 's>> {
    Some(match &setting.platform {
        Platform::Machines { unit } => Box::new(machines::Machines { setting, unit: unit.as_deref() }),
        Platform::Compose(project) => Box::new(compose::Compose { setting, project }),
        Platform::Kubernetes(set) => Box::new(kubernetes::Kubernetes { setting, set }),
        Platform::ScalingGroup(group) => Box::new(scaling_group::Group { setting, group }),
        Platform::Other(_) => return None,
    })
}

impl Action {
    pub fn new(text: impl Into<String>, lines: Vec<String>) -> Self {
        Self { text: text.into(), lines }
    }

    /// `None` if there is nothing to do.
    pub fn into_step(self, title: &str, otherwise: &str) -> Option<PlanStep> {
        if self.lines.is_empty() {
            return None;
        }
        Some(PlanStep {
            title: title.into(),
            text: self.text,
            commands: Script::default().platform(self.lines).finish(),
            check: printed_done(),
            otherwise: otherwise.into(),
            took_ms: None,
        })
    }
}

/// `tell_haproxy COMMAND`, and `haproxy_reaches BACKEND/SERVER`. HAProxy reports an error only by its
/// response.
pub fn haproxy_functions(socket: &str) -> [String; 3] {
    let tell = [
        "local response",
        "response=$(ask_haproxy \"$1\") || return",
        "[ -z \"$response\" ] || { echo \"$response\" >&2; return 1; }",
    ];
    let reaches = [
        "local checks",
        "checks=$(ask_haproxy 'show stat' | grep -F \"${1/\\//,},\" | cut -d, -f2,37 | grep .) &&",
        "  echo \"The health check of HAProxy for $1: $checks\" && ! grep -E ',.*(CON|TOUT|RSP|ERR)' <<<\"$checks\"",
    ];
    [
        function("ask_haproxy", [format!("echo \"$1\" | {socket}")]),
        function("tell_haproxy", tell),
        function("haproxy_reaches", reaches),
    ]
}

/// The body of `as_server` for a machine. `ssh` is the command that leads to it. A unit of systemd can give
/// the server other mounts than the machine has.
fn as_server_over(ssh: &str) -> String {
    format!(
        r#"local enter='{FIND_SERVER}
  set -- $(grep ^Uid: $server/status) $(grep ^Gid: $server/status) $(grep ^Groups: $server/status)
  user=$2 group=$7 && shift 11 &&
  exec nsenter -t ${{server#/proc/}} -m setpriv --reuid $user --regid $group --groups $(echo $group $* | tr " " ,) sh'
{ssh} "sudo sh -c '$enter'""#
    )
}

fn list_nodes(targets: impl IntoIterator<Item = String>) -> String {
    format!("nodes() {{ echo {}; }}", targets.into_iter().collect::<Vec<_>>().join(" "))
}

/// A script for `sh -c`, whose first argument is the folder of a store. It can be repeated.
fn move_store() -> String {
    shell_quote(
        r#"cd "$1" && { [ -e vault.db ] || ls -d upgraded.*; } && aside=$(mktemp -d upgraded.XXXXXX) && for part in raft vault.db; do [ ! -e $part ] || mv $part $aside || exit; done"#,
    )
}
