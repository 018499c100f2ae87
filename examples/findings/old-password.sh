#!/usr/bin/env bash
# takes-effect: POST auth/userpass/users/{username}/password password, then POST auth/userpass/login/{username}
# On vault@1.19.0: Step 3 got 204. Step 4 got 200. It should have been refused.
#
# Usage: bash old-password.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/auth/userpass' '{"type":"userpass"}'; }
step_2() { request leader POST 'auth/userpass/users/Gamma' '{"password":"alpha"}'; }
step_3() { request leader POST 'auth/userpass/users/Gamma/password' '{"password":"beta"}'; }
step_4() { request leader POST 'auth/userpass/login/Gamma' '{"password":"alpha"}'; }
finding='same(at(3; ["status"]); 204)
    and same(at(4; ["status"]); 200)'
steps=4 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
