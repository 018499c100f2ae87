#!/usr/bin/env bash
# serializable: POST auth/userpass/users/{username} and POST auth/userpass/users/{username}
# On vault@2.0.1: Step 4 has token_policies = []. Neither order gives that.
#
# Usage: bash lost-user.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/auth/userpass' '{"type":"userpass"}'; }
step_2() { request leader POST 'auth/userpass/users/alpha' '{"password":"alpha"}'; }
step_3() { request leader POST 'auth/userpass/users/alpha' '{"password":"alpha","token_policies":["alpha"]}'; }
step_4() { request leader GET 'auth/userpass/users/alpha'; }
step_5() { request leader DELETE 'sys/auth/userpass'; }
finding='same(at(4; ["data","token_policies"]); [])
    and same(at(2; ["status"]); 204)
    and same(at(3; ["status"]); 204)'
steps=5 nodes=1 race=2 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
