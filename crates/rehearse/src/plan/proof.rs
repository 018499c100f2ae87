//! The checks that an upgraded node gets the writes and is fit to lead, and that the balancer reaches it.
//!
//! A standby opens no audit device and starts no plugin, so it looks healthy until it leads. By then the old
//! version can no longer take over. So `can_lead` asks the leader which of them the cluster uses, and tries
//! each where the node's server runs.

use super::platforms::{Commands, FIND_SERVER, Setting, Side};
use super::script::{Script, function, printed_done};
use vaultquake_model::rehearsal::PlanStep;
use vaultquake_model::rehearsal::platform::Platform;

/// Functions for `sh` on a node. A server that is not root cannot make the folder of its audit log. The
/// `test` of BusyBox does not notice a read-only mount. A plugin that is started by hand only says that it is
/// one. The folder of the plugins comes from the files of the node, because a standby redirects that question
/// to the leader.
const PROBES: &str = r#"fail() { echo "The server cannot $1." >&2; exit 1; }
file_path() {
  case $1 in stdout|discard|/dev/stdout|/dev/stderr|/dev/null) return;; esac
  folder=$(dirname "$1")
  while [ "$(id -u)" = 0 ] && [ ! -e "$folder" ]; do folder=$(dirname "$folder"); done
  if [ -f "$1" ]; then (: >>"$1")
  elif [ -e "$1" ]; then [ -w "$1" ]
  else trial=$(mktemp "$folder/.trial.XXXXXX") && rm "$trial"
  fi 2>/dev/null || fail "write its audit log $1"
}
address() {
  case $1 in
    /*) [ -S "$1" ] && [ -w "$1" ];;
    *) nc -z -w 5 "${1%:*}" "${1##*:}" || timeout 5 bash -c ": </dev/tcp/${1%:*}/${1##*:}";;
  esac </dev/null 2>/dev/null || fail "connect to its audit device at $1"
}
find_plugins() {
  find_server
  tr "\0" "\n" <$server/cmdline | sed -nE "3,\$ s,^(--?config=)?/,/,p" | xargs grep -rhs plugin_directory /dev/null |
    sed -nE "s/^[^#]*plugin_directory.? *[=:] *.([^\"]*).*/\1/p" | tail -n 1
}
syslog() { [ -w /dev/log ] || fail "write to syslog"; }
running_sha256() {
  [ -n "$plugin_directory" ] || plugin_directory=$(find_plugins) || exit
  plugin=$(sha256sum "${plugin_directory:-/missing}"/* | sed -n "s/^$1 *//p" | head -n 1)
  [ -n "$plugin" ] || fail "find the plugin with the checksum $1 in its plugin_directory"
  "$plugin" </dev/null 2>&1 | grep -q "is a plugin" || fail "start the plugin $plugin"
}"#;

/// It turns the JSON of the leader into calls of the probes. A datagram cannot show that anybody listens.
const CAN_LEAD: &str = r#"can_lead() {
  local first used name value
  first=$(leader) && on "$1" token lookup >/dev/null &&
    used=$(for name in audit mounts auth; do on "$first" read -format=json sys/$name || exit; done) || return
  {
    echo "$probes"
    awk -F'"' '$2 == "address" { address = $4 }
      $2 == "socket_type" && $4 ~ /^udp/ { address = "" }
      /}/ && address { print "address", address; address = "" }
      $2 ~ /^(file_path|running_sha256)$/ && $4 { print $2, $4 }
      $2 == "path" && $4 ~ /^\// { print "file_path", $4 }
      $2 == "type" && $4 == "syslog" { print "syslog" }' <<<"$used" |
      sort -u | while read -r name value; do printf '%s %q\n' "$name" "$value"; done
  } | as_server "$1" && echo "$1 serves, and can open its audit devices and plugins."
}"#;

/// Autopilot takes a node for healthy as long as that node reaches the leader, even if the leader cannot send
/// it anything. An idle cluster writes nothing, so this wraps a value, which the policy `default` allows.
const REPLICATES: &str = r#"applied() { status "$1" | sed -n 's/^raft_applied_index://p' | grep .; }
has_applied() { [ "$(applied "$1")" -ge "$2" ]; }
replicates() {
  local first index
  first=$(leader) && on "$first" write -wrap-ttl=10s sys/wrapping/wrap test=1 >/dev/null &&
    index=$(applied "$first") || return
  within 10 has_applied "$1" "$index" 2>/dev/null || { echo "$1 does not get the writes of the leader." >&2; return 1; }
}"#;

/// It sends no token, so any standby may answer it.
const BY_CURL: &str = r#"curl -fsS -m 5 -o /dev/null ${VAULT_CACERT:+--cacert "${VAULT_CACERT-}"} \
  ${VAULT_CLIENT_CERT:+--cert "${VAULT_CLIENT_CERT-}" --key "${VAULT_CLIENT_KEY-}"} \
  "$CLIENT_ADDRESS/v1/sys/health?standbyok=true&perfstandbyok=true""#;

pub struct Checks<'c> {
    pub setting: &'c Setting<'c>,
    pub commands: &'c dyn Commands,
}

impl Checks<'_> {
    pub fn functions(&self) -> Vec<String> {
        let upgraded = format!(
            "local node count=0\n\
             for node in $(nodes); do\n  \
             has \"$node\" version:{} || continue\n  \
             can_lead \"$node\" && count=$((count + 1)) || return\n\
             done\n\
             [ $count -gt 0 ] || {{ echo 'No node has the new version yet.' >&2; return 1; }}",
            self.setting.version(Side::New)
        );
        let mut functions = vec![
            function("as_server", [self.commands.as_server()]),
            format!("probes='{}\n{PROBES}'", function("find_server", [FIND_SERVER])),
            CAN_LEAD.to_owned(),
            REPLICATES.to_owned(),
            function("upgraded_can_lead", [upgraded]),
        ];
        if self.setting.cluster.balancer_switch.is_some() {
            let address = self.setting.variables.word("CLIENT_ADDRESS", "The address that clients use");
            let body = match self.setting.platform {
                Platform::Machines { .. } => format!("has {address} sealed:false"),
                _ => BY_CURL.to_owned(),
            };
            functions.push(function("balancer_serves", [body]));
        }
        functions
    }

    /// The lines that check the route of the clients. With its admin socket, HAProxy also shows whether it
    /// reaches these servers.
    pub fn through_balancer<'n>(&self, servers: impl IntoIterator<Item = &'n str>) -> Vec<String> {
        let Setting { cluster, wait_s, .. } = self.setting;
        let mut lines = Vec::new();
        if cluster.admin_socket.is_some() {
            let reaches =
                |server| format!("within {wait_s} haproxy_reaches {}", vaultquake_model::shell_quote(server));
            lines.extend(servers.into_iter().map(reaches));
        }
        if cluster.balancer_switch.is_some() {
            lines.push(format!("within {wait_s} balancer_serves"));
        }
        lines
    }

    pub fn step(&self) -> PlanStep {
        PlanStep {
            title: "Prove that the upgraded nodes can lead".into(),
            text: "A standby opens no audit device and starts no plugin. So this sends a request through each upgraded \
                   node, and tries the cluster's audit devices and plugins there, as the server's user. It changes \
                   nothing."
                .into(),
            commands: Script::default().platform(["upgraded_can_lead".to_owned()]).finish(),
            check: printed_done(),
            otherwise: "Do not touch the leader, because that node would serve nothing once it leads. Repair what the \
                        message names in a way that survives a restart, or take the upgraded nodes back."
                .into(),
            took_ms: None,
        }
    }
}
