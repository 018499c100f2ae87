#!/usr/bin/env bash
# responds: POST sys/quotas/rate-limit/{name}
# On openbao@2.7.2: Step 2 got no response (panic: runtime error: invalid memory address or nil pointer dereference).
#
# Usage: bash jwt-quota.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/auth/jwt' '{"type":"jwt"}'; }
step_2() { request leader POST 'sys/quotas/rate-limit/ample' '{"path":"auth/jwt","rate":100000,"role":"alpha"}'; }
finding='same(at(2; ["status"]); 0)'
steps=2 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
