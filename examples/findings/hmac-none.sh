#!/usr/bin/env bash
# responds: POST transit/hmac/{name}/{urlalgorithm}
# On vault@2.0.1: Step 3 got no response (panic: runtime error: invalid memory address or nil pointer dereference).
#
# Usage: bash hmac-none.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/mounts/transit' '{"type":"transit"}'; }
step_2() { request leader POST 'transit/keys/alpha' '{}'; }
step_3() { request leader POST 'transit/hmac/alpha/none' '{"input":""}'; }
finding='same(at(3; ["status"]); 0)'
steps=3 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
