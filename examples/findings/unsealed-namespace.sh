#!/usr/bin/env bash
# survives: GET sys/mounts after a namespace is unsealed
# On openbao@2.7.2: Step 10 has identity/.config.passthrough_request_headers = null, but step 5 has ["Authorization"].
#
# Usage: bash unsealed-namespace.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/namespaces/tenant' '{"seal":"seal \"shamir\" { shares = 1, threshold = 1 }"}'; }
step_2() { request leader POST 'sys/namespaces/tenant/unseal' '{"key":"<<1.data.key_shares.0>>"}' && sleep 0.3; }
step_3() { namespace=tenant request leader POST 'sys/mounts/alpha' '{"type":"kv"}'; }
step_4() { sleep 1.1; }
step_5() { namespace=tenant request leader GET 'sys/mounts'; }
step_6() { request leader POST 'sys/namespaces/tenant/seal' '{}' && sleep 0.3; }
step_7() { request leader POST 'sys/namespaces/tenant/unseal' '{"key":"<<1.data.key_shares.0>>"}' && sleep 0.3; }
step_8() { sleep 1.1; }
step_9() { sleep 1.1; }
step_10() { namespace=tenant request leader GET 'sys/mounts'; }
finding='differ(at(10; ["data","identity/"]); at(5; ["data","identity/"]))
    and same(at(5; ["status"]); 200)
    and same(at(6; ["status"]); 204)
    and same(at(7; ["status"]); 200)
    and same(at(10; ["status"]); 200)'
steps=10 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
