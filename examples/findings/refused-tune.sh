#!/usr/bin/env bash
# refusal-changes-nothing: POST sys/mounts/{path}/tune
# On vault@2.0.1: Step 5 has default_lease_ttl = 90000, but step 3 has 2764800.
#
# Usage: bash refused-tune.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/mounts/alpha' '{"type":"kv"}'; }
step_2() { sleep 1.1; }
step_3() { request leader GET 'sys/mounts/alpha/tune'; }
step_4() { request leader POST 'sys/mounts/alpha/tune' '{"default_lease_ttl":"25h","identity_token_key":"alpha"}'; }
step_5() { request leader GET 'sys/mounts/alpha/tune'; }
finding='differ(at(5; ["data","default_lease_ttl"]); at(3; ["data","default_lease_ttl"]))
    and same(at(3; ["status"]); 200)
    and same(at(4; ["status"]); 400)
    and same(at(5; ["status"]); 200)'
steps=5 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
