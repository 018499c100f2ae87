# This part is the same for every finding: it starts a cluster, runs the steps and judges their responses.
token='' certificate='' tls=${tls:-0} namespace='' wrap='' leader=0 standby=1 pids=()
fail() { echo "$0: $*" >&2; exit 2; }
command -v jq >/dev/null && command -v curl >/dev/null || fail 'install curl and jq'
if ((tls)) || [[ $finding == *'["certificate"'* ]]; then command -v openssl >/dev/null || fail 'install openssl'; fi

# Evaluates an expression of jq over the responses so far.
query() {
    cat "$work"/*.json | jq -rs --arg text "${2:-}" '
        add as $responses
        | def at($step; $keys): reduce $keys[] as $key ($responses["\($step)"];
            if type == "array" then .[$key | tonumber] else .[$key] end);
        def normal: walk(if type == "array" then sort elif type == "object" then with_entries(select(.value != null)) else . end
            | if . == [] or . == {} or . == "" then null else . end);
        def same($a; $b): ($a | normal) == ($b | normal);
        def differ($a; $b): same($a; $b) | not;
        def exceeds($a; $b): $a > $b;
        def includes($list; $item): $list | if type == "string" then contains($item) else any(.[]?; . == $item) end;
        def lacks($list; $item): includes($list; $item) | not;'"$1"
}
fill() {
    [[ $1 == *'<<'* ]] || { printf %s "$1"; return; }
    query '$text | gsub("<<(?<step>[0-9]+)[.](?<keys>[^>]*)>>"; at(.step; .keys / ".") | tostring | tojson[1:-1])' "$1"
}
address() { echo "${given_address:-http://127.0.0.1:$((18200 + 2 * $1))}"; }
curl_options=(--silent --globoff --noproxy '*' --max-time 30)
call() { curl "${curl_options[@]}" --fail --header "X-Vault-Token: $root" "$(address "$1")/v1/$2" "${@:3}"; }
field() { jq -r ".data.$2 // empty" "$work/$1.body" 2>/dev/null; }
record() {
    local text=''
    if [[ $finding == *'["certificate"'* && $(field "$1" certificate) == -----BEGIN\ CERTIFICATE-* ]]; then
        text=$(field "$1" certificate | openssl x509 -noout -text -certopt no_issuer)
    fi
    jq -Rs --arg step "$1" --arg status "$2" --arg text "$text" '
        def time($name): $text | capture("Not \($name) *: (?<at>.*) GMT").at | strptime("%b %d %H:%M:%S %Y") | mktime;
        {($step): ((fromjson? // null)
        | if type == "object" and (has("data") or has("errors")) then . else {data: .} end
        | if $text == "" then . else .certificate = {not_before: time("Before"), not_after: time("After"),
            path_length: ([$text | capture("pathlen:(?<n>[0-9]+)").n | tonumber][0]),
            text: ($text | ascii_downcase | gsub(" "; "") | gsub("certificatesign"; "certsign"))} end
        | .status = ($status | tonumber))}' <"$work/$1.body" >"$work/$1.json"
}

# Requests are queued, so that one curl can send both of a race.
request() {
    [ "$1" = leader ] || sleep 0.2
    : >"$work/$step.body"
    local url identity=()
    url=$(address "${!1}")
    if [ -n "$certificate" ]; then
        { field "$certificate" certificate; field "$certificate" private_key; } >"$work/$certificate.pem"
        identity=(--cert "$work/$certificate.pem")
        [ -n "$given_address" ] || url=https://127.0.0.1:$((19200 + 2 * ${!1})) identity+=(--cacert "$work/node.pem")
    fi
    queue+=(${queue:+--next} "${curl_options[@]}" "${identity[@]}" --request "$2" "$url/v1/$(fill "$3")"
        --header "X-Vault-Token: $(fill "${token:-$root}")" --header "X-Vault-Namespace: $namespace"
        --header "X-Vault-Wrap-TTL: $wrap" --output "$work/$step.body" --write-out "$step %{http_code} $2 $3\n")
    [ "$2" != PATCH ] || queue+=(--header 'Content-Type: application/merge-patch+json')
    [ -z "${4:-}" ] || queue+=(--data-binary "$(fill "$4")")
    [ "$order $step" != "together $race" ] || return 0
    curl --parallel --parallel-immediate --no-progress-meter "${queue[@]}" | while read -r number status what; do
        record "$number" "$status"
        echo "$number. $what: $status"
    done
    queue=()
}
event() {
    echo "$step. $1"
    : >"$work/$step.body"
    if [ -n "$given_address" ] || "$1" >/dev/null; then record "$step" 204; else record "$step" 0; fi
}

await() { for _ in {1..300}; do "$@" >/dev/null && return; sleep 0.1; done; false; }
serves() {
    for leader in $(seq 0 $((nodes - 1))); do call "$leader" sys/health && break; done || return
    standby=$(((leader + 1) % nodes))
    for node in "${!pids[@]}"; do call "$node" sys/storage/raft/autopilot/state || return; done
}
all_vote() { [ "$(call 0 sys/storage/raft/configuration | jq '[.data.config.servers[] | select(.voter)] | length')" = "$nodes" ]; }
start() {
    mkdir -p "$work/$1"
    cat >"$work/$1.hcl" <<END
storage "raft" {
  path = "$work/$1", node_id = "n$1", performance_multiplier = 1
  autopilot_reconcile_interval = "2s", autopilot_update_interval = "1s"
  trailing_logs = $trailing_logs, snapshot_threshold = $((trailing_logs / 20)), snapshot_interval = "1s"
}
listener "tcp" { address = "127.0.0.1:$((18200 + 2 * $1))", tls_disable = true }
api_addr = "$(address "$1")"
cluster_addr = "https://127.0.0.1:$((18201 + 2 * $1))"
disable_mlock = true
unsafe_allow_api_audit_creation = true
END
    ((!tls)) || cat >>"$work/$1.hcl" <<END
listener "tcp" { address = "127.0.0.1:$((19200 + 2 * $1))", tls_cert_file = "$work/node.pem", tls_key_file = "$work/node.key" }
END
    ! call "$1" sys/seal-status >/dev/null || fail "another server listens at $(address "$1")"
    env -i PATH="$PATH" HOME="$work" CHECKPOINT_DISABLE=1 AWS_EC2_METADATA_DISABLED=true \
        "$server" server -config "$work/$1.hcl" >>"$work/log" 2>&1 &
    pids[$1]=$!
    await call "$1" sys/seal-status
}
stop() { kill "$@"; sleep 2; kill -KILL "$@"; wait "$@"; } 2>/dev/null
unseal() { call "$1" sys/unseal --data "{\"key\":\"$key\"}"; }
settle() { sleep 1; await serves && sleep 1; }
restart() { stop "${pids[@]}"; for node in "${!pids[@]}"; do start "$node" && unseal "$node"; done; settle; }
failover() { call "$leader" sys/step-down --request POST && settle; }
snapshot() { call "$leader" sys/storage/raft/snapshot --output "$work/snapshot"; }
restore() { call "$leader" sys/storage/raft/snapshot-force --data-binary "@$work/snapshot" && settle; }
standby_stops() { stop "${pids[standby]}"; true; }
standby_returns() {
    for _ in $(seq $((trailing_logs + 50))); do call "$leader" sys/policies/acl/filler --data '{"policy":"#"}'; done
    sleep 3; start "$standby" && unseal "$standby" && settle
}
form() {
    ((!tls)) || openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=node -addext subjectAltName=IP:127.0.0.1 \
        -keyout "$work/node.key" -out "$work/node.pem" 2>>"$work/log" || return
    start 0 || return
    read -r key root < <(call 0 sys/init --data '{"secret_shares":1,"secret_threshold":1}' | jq -r '"\(.keys[0]) \(.root_token)"')
    unseal 0 && await call 0 sys/health || return
    call 0 sys/storage/raft/autopilot/configuration --data '{"server_stabilization_time":"1s"}'
    for node in $(seq $((nodes - 1))); do
        start "$node" && call "$node" sys/storage/raft/join --data "{\"leader_api_addr\":\"$(address 0)\"}" && unseal "$node"
    done
    await all_vote && restart
}

# Runs the steps from $1 to $2. The step $race and the next one come in the $order, which can be "together".
play() {
    for step in $(seq "$1" "$2"); do
        case "$order $step" in "swapped $race") step=$((race + 1)) ;; "swapped $((race + 1))") step=$race ;; esac
        "step_$step"
    done
}
shows() { result=$(query "$finding") || fail 'the responses cannot be judged'; [ "$result" = true ]; }
shows_in_race() {
    for order in written swapped; do play 1 "$steps"; ! shows || return; done
    order=together
    # A busy machine makes few attempts in this time. Only a scenario's command must end in spite of that.
    local until=$((SECONDS + 45)) attempts least=100
    [ -z "$given_address" ] || least=0
    for ((attempts = 0; SECONDS < until || attempts < least; attempts++)); do
        ((attempts % 20)) || echo "Sending steps $race and $((race + 1)) together, attempt $((attempts + 1))."
        play 1 "$steps" >/dev/null
        ! shows || return 0
    done
    echo "A race shows only by chance, so $attempts attempts do not rule it out."
    false
}
verdict() {
    "$@" || { echo 'The finding does not show.'; exit 0; }
    echo 'The finding shows.'
    [ -n "$given_address" ] || exit 1
    # A run takes a failed command for a broken one, so the scenario looks for this mark instead.
    call "$leader" sys/policies/acl/the-finding-shows --data '{"policy":"#"}'
}

given_address='' root='' order=written queue=() first=1 last=$steps
if [ "${1:-}" = --steps ]; then
    # For scenario.yaml, whose run provides the cluster, its events and a private HOME.
    given_address=${VAULT_ADDR:?} root=${VAULT_TOKEN:?} work=$HOME/responses first=$2 last=$3
    curl_options+=(${VAULT_CACERT:+--cacert "$VAULT_CACERT"})
    mkdir -p "$work"
else
    server=$(command -v "${1:-}") || fail 'name the program of the server, such as /usr/bin/bao'
    work=$(mktemp -d)
    trap '{ kill -KILL "${pids[@]}"; wait; } 2>/dev/null; grep -m 1 panic "$work/log"; rm -rf "$work"' EXIT
    form >/dev/null || fail "the cluster did not start: $(tail -n 3 "$work/log")"
fi
if ((race)); then verdict shows_in_race; else play "$first" "$last"; ((last < steps)) || verdict shows; fi
