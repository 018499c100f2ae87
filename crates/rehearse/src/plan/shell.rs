//! The first two steps of a page: the functions that all platforms share, and the variables.
//!
//! The functions reach a node through `send`, which each platform defines. No secret is an argument of a
//! program, where `ps` or an audit log would show it.

use super::platforms::{Commands, Setting};
use super::script::{Script, function, printed_done};
use vaultquake_model::rehearsal::PlanStep;

const PROMPTS: [&str; 2] = [
    r#"need() {
  while [ -z "${!1-}" ]; do printf '%s (%s): ' "$2" "$1" >&2; read -r "$1" || return; done
  echo "$1=${!1}"
}"#,
    r#"secret() { printf '%s: ' "$2" >&2; read -rs "$1" && echo >&2; }"#,
];

const CHECKS: [&str; 7] = [
    r#"within() {
  local end=$((SECONDS + $1)) output
  shift
  until output=$("$@" 2>&1 </dev/null); do
    [ "$SECONDS" -lt "$end" ] || { printf '%s\nFAILED: %s\n' "$output" "$*" >&2; return 1; }
    sleep 1
  done
}"#,
    r#"on() { [ -n "$1" ] && send "$@" </dev/null; }"#,
    r#"fields() { tr -d ' ",' | sed '/^version:/s/+.*//'; }"#,
    r#"status() { VAULT_CLIENT_TIMEOUT=5 on "$1" status -format=json | fields; }"#,
    r#"has() { grep -Fxq "$2" <<<"$(status "$1")"; }"#,
    r#"leader() {
  local node
  for node in $(nodes); do has "$node" is_self:true 2>/dev/null && echo "$node" && return; done
  echo 'No node leads.' >&2
  return 1
}"#,
    r#"leads() { has "$(leader)" "version:$1"; }"#,
];

/// A new leader takes every node to be healthy at first, so the nodes are asked too.
fn healthy(non_voters: usize) -> String {
    let expected = if non_voters == 0 { "$1".to_owned() } else { format!("$(($1 - {non_voters}))") };
    format!(
        r#"healthy() {{
  local node state voters unsealed=0
  for node in $(nodes); do has "$node" sealed:false && unsealed=$((unsealed + 1)); done
  state=$(on "$(leader)" read -format=json sys/storage/raft/autopilot/state | fields)
  voters=$(grep -cEx 'status:(leader|voter)' <<<"$state")
  echo "Of $1 nodes, $unsealed are unsealed and $voters vote."
  [ "$unsealed" -ge "$1" ] && [ "$voters" = "{expected}" ] && ! grep -x healthy:false <<<"$state"
}}"#
    )
}

/// `more` are functions that only this page has.
pub fn define_functions(setting: &Setting, commands: &dyn Commands, more: Vec<String>) -> PlanStep {
    let shared = PROMPTS.into_iter().chain(CHECKS).map(str::to_owned);
    let shared = shared.chain([healthy(setting.cluster.non_voter_count())]);
    let mut script = Script::default();
    script.platform(commands.functions()).platform(shared).platform([unseal(setting)]).platform(more);
    PlanStep {
        title: "Define the functions".into(),
        text: "Start `bash` in the folder in which Vaultquake ran, and keep that shell for all steps. This changes \
               nothing. `on NODE …` runs the server's own program for that node, and `within SECONDS …` repeats a \
               check for up to that time."
            .into(),
        commands: script.finish(),
        check: printed_done(),
        otherwise: "See that the shell is Bash.".into(),
        took_ms: None,
    }
}

/// It must be written after all other steps, because they name the variables. `token` is its prompt, if the
/// page needs one from the start.
pub fn set_variables(setting: &Setting, token: Option<&str>) -> PlanStep {
    let mut script = Script::default();
    script.platform(setting.variables.prompts());
    script.request(token.map_or("TOKEN=".to_owned(), |prompt| format!("secret TOKEN '{prompt}'")));
    PlanStep {
        title: "Set the variables".into(),
        text: "Your files do not tell these. It asks for each that is not set yet.".into(),
        commands: script.finish(),
        check: format!("{}, and each value is right", printed_done()),
        otherwise: "`unset` the wrong variable, and paste this again.".into(),
        took_ms: None,
    }
}

/// A node that joins stays sealed for some seconds after the last share, so the shares are counted.
fn unseal(setting: &Setting) -> String {
    let wait = setting.wait_s;
    let unsealed = format!(r#"within {wait} has "$1" sealed:false"#);
    if setting.key_threshold == 0 {
        return function("unseal", [unsealed]);
    }
    let threshold = setting.key_threshold;
    let shares = format!(
        r#"local number share
within {wait} has "$1" initialized:true || return
for number in $(seq {threshold}); do
  has "$1" sealed:false && break
  secret share "Key share $number of {threshold} for $1" || return
  printf %s "$share" | send "$1" write sys/unseal key=- >/dev/null || return
done"#
    );
    function("unseal", [shares, unsealed])
}
