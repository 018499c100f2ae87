#!/usr/bin/env bash
# serializable: POST auth/token/revoke-self and POST auth/token/revoke-self
# On openbao@2.7.2: Step 2 got 204. Step 3 got 204. Neither order gives that.
#
# Usage: bash revoke-self.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'auth/token/create' '{}'; }
step_2() { token='<<1.auth.client_token>>' request leader POST 'auth/token/revoke-self' '{}'; }
step_3() { token='<<1.auth.client_token>>' request leader POST 'auth/token/revoke-self' '{}'; }
finding='same(at(3; ["status"]); 204)
    and same(at(2; ["status"]); 204)
    and same(at(3; ["status"]); 204)'
steps=3 nodes=1 race=2 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
