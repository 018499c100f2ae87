#!/usr/bin/env bash
# spelling: kv-v2/metadata/{path} with a slash escapes a deny
# On openbao@2.7.2: Step 7 got 403 (permission denied). Step 8 got 200. It should have been refused.
#
# Usage: bash deny-slash.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/mounts/kv-v2' '{"type":"kv-v2"}' && sleep 0.3; }
step_2() { request leader POST 'kv-v2/data/alpha' '{"data":{"team":"alpha"}}'; }
step_3() { request leader GET 'kv-v2/metadata/alpha'; }
step_4() { request leader GET 'kv-v2/metadata/absent'; }
step_5() { request leader POST 'sys/policies/acl/all-but-one' '{"policy":"path \"kv-v2/metadata/*\" { capabilities = [\"read\", \"sudo\"] } path \"kv-v2/metadata/alpha\" { capabilities = [\"deny\"] }"}'; }
step_6() { request leader POST 'auth/token/create' '{"policies":["all-but-one"]}'; }
step_7() { token='<<6.auth.client_token>>' request leader GET 'kv-v2/metadata/alpha'; }
step_8() { token='<<6.auth.client_token>>' request leader GET 'kv-v2/metadata/alpha/'; }
finding='same(at(8; ["data"]); at(3; ["data"]))
    and same(at(3; ["status"]); 200)
    and same(at(4; ["status"]); 404)
    and same(at(5; ["status"]); 204)
    and same(at(6; ["status"]); 200)
    and same(at(7; ["status"]); 403)
    and same(at(8; ["status"]); 200)'
steps=8 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
