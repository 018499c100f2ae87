#!/usr/bin/env bash
# spelling: auth/userpass/users/{username} in capitals escapes a deny
# On vault@2.0.1: Step 7 got 403 (permission denied). Step 8 got 200. It should have been refused.
#
# Usage: bash deny-capitals.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/auth/userpass' '{"type":"userpass"}'; }
step_2() { request leader POST 'auth/userpass/users/alpha' '{"password":"alpha"}'; }
step_3() { request leader GET 'auth/userpass/users/alpha'; }
step_4() { request leader GET 'auth/userpass/users/absent'; }
step_5() { request leader POST 'sys/policies/acl/all-but-one' '{"policy":"path \"auth/userpass/users/*\" { capabilities = [\"read\", \"sudo\"] } path \"auth/userpass/users/alpha\" { capabilities = [\"deny\"] }"}'; }
step_6() { request leader POST 'auth/token/create' '{"policies":["all-but-one"]}'; }
step_7() { token='<<6.auth.client_token>>' request leader GET 'auth/userpass/users/alpha'; }
step_8() { token='<<6.auth.client_token>>' request leader GET 'auth/userpass/users/ALPHA'; }
finding='same(at(8; ["data"]); at(3; ["data"]))
    and same(at(3; ["status"]); 200)
    and same(at(4; ["status"]); 404)
    and same(at(5; ["status"]); 204)
    and same(at(6; ["status"]); 200)
    and same(at(7; ["status"]); 403)
    and same(at(8; ["status"]); 200)'
steps=8 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
