//! The steps that turn stopped, empty nodes into the cluster of a snapshot. The rollback of an upgrade and
//! the runbook of a restore share them.

use super::platforms::{Commands, Node, Setting, Side, haproxy_functions};
use super::script::{Script, function, printed_done};
use vaultquake_model::rehearsal::PlanStep;
use vaultquake_model::rehearsal::platform::Platform;
use vaultquake_model::{counted, shell_quote};

/// A large snapshot takes minutes to load.
const LOADS_S: u64 = 900;

/// A snapshot with other keys seals the node. With the same KMS, only the cluster's id changes.
const RESTORED: &str =
    r#"restored() { status "$1" | grep -E '^(sealed:true|cluster_id:)' | grep -vFx "$2"; }"#;

const LOGS_IN: &str = r#"logs_in() {
  local token
  token=$(send "$1" write -field=token "$LOGIN_PATH" - <"$LOGIN_FILE") &&
    TOKEN=$token on "$1" read "$SECRET_PATH" >/dev/null
}"#;

const OPEN_NAMESPACE: &str = r#"open_namespace() {
  local share node
  node=$(leader) || return
  while [ "$(on "$node" read -field=sealed "$1/seal-status")" = true ]; do
    secret share "A key share for $1" || return
    printf %s "$share" | send "$node" write "$1/unseal" key=- >/dev/null || return
  done
  [ "$(on "$node" read -field=sealed "$1/seal-status")" = false ]
}"#;

pub struct Restore<'r> {
    pub setting: &'r Setting<'r>,
    pub commands: &'r dyn Commands,
}

impl Restore<'_> {
    /// The shell functions that these steps need beside the shared ones.
    pub fn functions(&self) -> Vec<String> {
        let cluster = self.setting.cluster;
        let mut functions = vec![RESTORED.to_owned(), LOGS_IN.to_owned(), self.join_function()];
        if !cluster.sealed_namespaces.is_empty() {
            functions.push(OPEN_NAMESPACE.to_owned());
        }
        if cluster.admin_socket.is_some() {
            functions.extend(haproxy_functions(&self.commands.haproxy_socket(self.setting)));
        }
        functions
    }

    /// A `retry_join` gets some time, but it may name no node that runs.
    fn join_function(&self) -> String {
        let setting = self.setting;
        let has_retry_join = setting.nodes.iter().any(|node| node.planned.has_retry_join);
        let patience = if has_retry_join { 20 } else { 0 };
        let ca = if setting.may_use_tls() {
            let meaning = "The file with the CA of the nodes, where their program runs";
            let is_on_node = matches!(setting.platform, Platform::Compose(_) | Platform::Kubernetes(_));
            let known = setting.nodes[0].planned.trust.as_ref().map(|trust| &*trust.ca_file);
            let known = if is_on_node { known } else { None };
            format!(" -leader-ca-cert=@{}", setting.variables.known_or(known, "CA_FILE", meaning))
        } else {
            String::new()
        };
        let options = if setting.cluster.non_voter_count() > 0 { " \"${@:3}\"" } else { "" };
        let body = [
            format!("within {} has \"$1\" storage_type:raft || return", setting.wait_s),
            format!("within {patience} has \"$1\" initialized:true 2>/dev/null ||"),
            format!("  on \"$1\" operator raft join{ca}{options} \"$2\""),
        ];
        function("join_to", body)
    }

    /// The line that joins an empty node to the cluster of this one, and unseals it.
    pub fn join(&self, target: &str, leader: &Node) -> String {
        format!("join_to {target} {} && unseal {target}", self.commands.peer_address(leader))
    }

    /// The same for a node of the plan, which may have no vote.
    pub fn join_node(&self, node: &Node, leader: &Node) -> String {
        let target = self.commands.target(node);
        let vote = if node.planned.is_non_voter { " -non-voter" } else { "" };
        format!("join_to {target} {}{vote} && unseal {target}", self.commands.peer_address(leader))
    }

    /// What [`vaultquake_cluster::bootstrap::restore::restore`] does to an empty node that runs.
    pub fn upload(&self, script: &mut Script, first: &str, file: &str) {
        let wait = self.setting.wait_s;
        let has_shares = self.setting.key_threshold > 0;
        let shares = if has_shares { "key" } else { "recovery" };
        script
            .request(format!("within {wait} has {first} initialized:false"))
            .request(format!("within 0 has {first} version:{}", self.setting.version(Side::Old)))
            .request(format!("init=$(on {first} operator init -{shares}-shares=1 -{shares}-threshold=1)"))
            .request("temporary=$(sed -n 's/^Initial Root Token: //p' <<<\"$init\")");
        if has_shares {
            script.request(format!(
                "sed -n 's/^Unseal Key 1: //p' <<<\"$init\" | tr -d '\\n' | send {first} write sys/unseal key=- >/dev/null"
            ));
        }
        script
            .request(format!("TOKEN=$temporary within {wait} on {first} token lookup"))
            .request(format!("empty=$(status {first} | grep ^cluster_id:)"))
            .request(format!(
                "TOKEN=$temporary send {first} operator raft snapshot restore -force /dev/stdin <{file}"
            ))
            .request(format!("within {LOADS_S} restored {first} \"$empty\""));
    }

    /// `way_to_empty` is what an operator does about a node that has data.
    pub fn load(&self, file: &str, way_to_empty: &str) -> PlanStep {
        let (start, first) = self.commands.start_alone();
        let mut script = Script::default();
        script.platform(self.commands.require_stopped()).platform(start);
        self.upload(&mut script, &first, file);
        PlanStep {
            title: "Load the snapshot into the first node".into(),
            text: "It starts alone, where no client reaches it, and gets keys that last only until the snapshot is in. \
                   A large snapshot needs a longer `VAULT_CLIENT_TIMEOUT`, and in the listener a longer \
                   `http_read_timeout` and `max_request_duration`."
                .into(),
            commands: script.finish(),
            check: printed_done(),
            otherwise: format!(
                "Delete nothing. If this block has started the node, stop it with `{}`, {way_to_empty}, and then \
                 paste this again.",
                self.commands.stop_alone().join(" && ")
            ),
            took_ms: None,
        }
    }

    pub fn start(&self) -> PlanStep {
        let (_, first) = self.commands.start_alone();
        let mut script = Script::default();
        script
            .platform(self.commands.stop_alone())
            .platform(self.commands.start_all())
            .request(format!("unseal {first}"))
            .request(format!("within {} has {first} is_self:true", self.setting.wait_s));
        PlanStep {
            title: "Start the nodes".into(),
            text: match self.setting.key_threshold {
                0 => "The first one unseals itself, and leads.".into(),
                shares => {
                    format!("The first one needs {} of the cluster.", counted(shares as u64, "key share"))
                }
            },
            commands: script.finish(),
            check: printed_done(),
            otherwise: format!(
                "Read its log {}. The keys or the seal must be those of the snapshot.",
                self.commands.log()
            ),
            took_ms: None,
        }
    }

    /// It needs a token.
    pub fn join_others(&self) -> PlanStep {
        let Setting { upgraded_nodes: nodes, wait_s, .. } = self.setting;
        let mut script = Script::default();
        script.request(format!("within {wait_s} on \"$(leader)\" token lookup"));
        self.open_namespaces(&mut script);
        script.platform(self.commands.open_to_clients());
        let (non_voters, voters): (Vec<_>, Vec<_>) =
            nodes[1..].iter().cloned().partition(|node| node.planned.is_non_voter);
        for line in self.commands.for_each(&voters, &|target| self.join(target, &nodes[0])) {
            script.request(line);
        }
        for node in &non_voters {
            script.request(self.join_node(node, &nodes[0]));
        }
        script.request(format!("within {wait_s} healthy {}", nodes.len()));
        PlanStep {
            title: "Let the clients in, and join the other nodes".into(),
            text: if self.setting.key_threshold > 0 {
                "Each node needs the key shares once it has found the leader, and stays sealed for some seconds \
                 after the last."
                    .into()
            } else {
                String::new()
            },
            commands: script.finish(),
            check: printed_done(),
            otherwise: format!(
                "Read the log of the node that is missing {}, and paste this again.",
                self.commands.log()
            ),
            took_ms: None,
        }
    }

    /// A namespace with its own seal closes once no node runs that has it open.
    pub fn open_namespaces(&self, script: &mut Script) {
        for path in &self.setting.cluster.sealed_namespaces {
            let (parent, name) = path.split_at(path.rfind('/').map_or(0, |slash| slash + 1));
            script.request(format!(
                "open_namespace {}",
                shell_quote(&format!("{parent}sys/namespaces/{name}"))
            ));
        }
    }

    /// A failed login is not repeated, because that can lock the user out.
    pub fn log_in(&self, script: &mut Script) {
        let variables = &self.setting.variables;
        variables.word("LOGIN_PATH", "Where an application logs in, such as auth/approle/login");
        variables.word("LOGIN_FILE", "A file with the JSON of that login");
        variables.word("SECRET_PATH", "A secret that it may read, such as secret/data/shop");
        let target = self.commands.target_of_clients();
        script
            .request(format!("within {} has {target} sealed:false", self.setting.wait_s))
            .request(format!("logs_in {target}"));
    }

    /// Every node must have the version of this side by then.
    pub fn log_in_and_read(&self, side: Side) -> PlanStep {
        let version = self.setting.version(side);
        let has_version = |target: &str| format!("within 10 has {target} version:{version}");
        let mut script = Script::default();
        for line in self.commands.for_each(&self.setting.upgraded_nodes, &has_version) {
            script.request(line);
        }
        self.open_namespaces(&mut script);
        self.log_in(&mut script);
        PlanStep {
            title: "Log in and read".into(),
            text: "This checks the version of every node, and does what an application does. It prints no secret.".into(),
            commands: script.finish(),
            check: printed_done(),
            otherwise: "Your applications may fail too. Read the error and the log of the leader.".into(),
            took_ms: None,
        }
    }
}
