#!/usr/bin/env bash
# takes-effect: POST auth/token/create/{role_name}, then POST auth/token/renew
# On openbao@2.7.2: Step 3 has auth.lease_duration = 356400, more than 7200.
#
# Usage: bash renewed-past-max-ttl.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'auth/token/roles/alpha' '{}'; }
step_2() { request leader POST 'auth/token/create/alpha' '{"explicit_max_ttl":"2h"}'; }
step_3() { request leader POST 'auth/token/renew' '{"increment":"99h","token":"<<2.auth.client_token>>"}'; }
finding='exceeds(at(3; ["auth","lease_duration"]); 7200)
    and same(at(2; ["status"]); 200)
    and same(at(3; ["status"]); 200)'
steps=3 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
