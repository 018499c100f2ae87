#!/usr/bin/env bash
# reads-back: POST sys/quotas/rate-limit/{name} role
# On openbao@2.7.2: Step 4 has role = "".
#
# Usage: bash quota-role.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/auth/approle' '{"type":"approle"}'; }
step_2() { request leader POST 'sys/quotas/rate-limit/alpha' '{"rate":100000}'; }
step_3() { request leader POST 'sys/quotas/rate-limit/alpha' '{"path":"auth/approle","rate":100000,"role":"beta"}'; }
step_4() { request leader GET 'sys/quotas/rate-limit/alpha'; }
finding='same(at(3; ["warnings"]); null)
    and same(at(4; ["warnings"]); null)
    and same(at(4; ["data","role"]); "")
    and same(at(3; ["status"]); 204)
    and same(at(4; ["status"]); 200)'
steps=4 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
