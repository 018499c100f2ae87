#!/usr/bin/env bash
# survives: GET sys/storage/raft/autopilot/configuration after a restart
#
# Usage: bash autopilot.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/storage/raft/autopilot/configuration' '{"dead_server_last_contact_threshold":"1h"}'; }
step_2() { request leader POST 'sys/storage/raft/autopilot/configuration' '{"dead_server_last_contact_threshold":"0s"}'; }
step_3() { request leader GET 'sys/storage/raft/autopilot/configuration'; }
step_4() { event restart; }
step_5() { request leader GET 'sys/storage/raft/autopilot/configuration'; }
finding='differ(at(5; ["data","dead_server_last_contact_threshold"]); at(3; ["data","dead_server_last_contact_threshold"]))
    and same(at(5; ["status"]); 200)'
steps=5 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
