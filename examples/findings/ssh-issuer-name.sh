#!/usr/bin/env bash
# reads-back: POST ssh/config/ca issuer_name
# On openbao@2.7.2: Step 3 has issuer_name = "".
#
# Usage: bash ssh-issuer-name.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/mounts/ssh' '{"type":"ssh"}'; }
step_2() { request leader POST 'ssh/config/ca' '{"issuer_name":"beta","key_type":"ed25519"}'; }
step_3() { request leader GET 'ssh/config/ca'; }
finding='same(at(2; ["warnings"]); null)
    and same(at(3; ["warnings"]); null)
    and same(at(3; ["data","issuer_name"]); "")
    and same(at(2; ["status"]); 200)
    and same(at(3; ["status"]); 200)'
steps=3 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
