#!/usr/bin/env bash
# serializable: POST auth/token/roles/{role_name} and POST auth/token/roles/{role_name}
# On openbao@2.7.2: Step 5 has token_type = "default-service". Neither order gives that.
#
# Usage: bash lost-token-role.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/policies/acl/alpha' '{"policy":"path \"auth/token/*\" { capabilities = [\"create\", \"read\", \"update\", \"list\"] }"}'; }
step_2() { wrap=3600 request leader POST 'sys/wrapping/wrap' '{}'; }
step_3() { request leader POST 'auth/token/roles/alpha' '{"allowed_entity_aliases":["alpha","beta"]}'; }
step_4() { request leader POST 'auth/token/roles/alpha' '{"token_type":"service"}'; }
step_5() { request leader GET 'auth/token/roles/alpha'; }
step_6() { request leader DELETE 'auth/token/roles/alpha'; }
finding='same(at(5; ["data","token_type"]); "default-service")
    and same(at(3; ["status"]); 204)
    and same(at(4; ["status"]); 204)'
steps=6 nodes=1 race=3 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
