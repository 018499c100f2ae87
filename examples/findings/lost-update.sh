#!/usr/bin/env bash
# serializable: POST auth/jwt/role/{name} and POST auth/jwt/role/{name}
# On vault@2.0.1: Step 4 has token_bound_cidrs = []. Neither order gives that.
#
# Usage: bash lost-update.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/auth/jwt' '{"type":"jwt"}'; }
step_2() { request leader POST 'auth/jwt/role/alpha' '{"allowed_redirect_uris":[],"bound_audiences":["alpha"],"role_type":"jwt","user_claim":"sub"}'; }
step_3() { request leader POST 'auth/jwt/role/alpha' '{"bound_audiences":["alpha"],"role_type":"jwt","token_bound_cidrs":["10.0.0.0/8"],"user_claim":"sub"}'; }
step_4() { request leader GET 'auth/jwt/role/alpha'; }
step_5() { request leader DELETE 'sys/auth/jwt'; }
finding='same(at(4; ["data","token_bound_cidrs"]); [])
    and same(at(2; ["status"]); 204)
    and same(at(3; ["status"]); 204)'
steps=5 nodes=1 race=2 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
