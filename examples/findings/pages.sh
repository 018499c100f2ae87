#!/usr/bin/env bash
# lists: LIST auth/approle/role/{role_name}/secret-id after
# On openbao@2.6.1: Step 9 has keys = ["…"]. Step 8 has keys.1 = "…". Step 10 has keys = ["…"], not ["…"].
#
# Usage: bash pages.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/auth/approle' '{"type":"approle"}'; }
step_2() { request leader POST 'sys/quotas/rate-limit/ample' '{}'; }
step_3() { request leader POST 'auth/approle/role/alpha' '{}'; }
step_4() { request leader GET 'auth/approle/role/alpha/role-id'; }
step_5() { request leader POST 'auth/approle/role/alpha/secret-id' '{}'; }
step_6() { request leader POST 'auth/approle/login' '{}'; }
step_7() { request leader POST 'auth/approle/role/alpha/secret-id' '{}'; }
step_8() { request leader LIST 'auth/approle/role/alpha/secret-id'; }
step_9() { request leader LIST 'auth/approle/role/alpha/secret-id?limit=1'; }
step_10() { request leader LIST 'auth/approle/role/alpha/secret-id?after=<<8.data.keys.0>>&limit=1'; }
finding='same(at(9; ["data","keys"]); [at(8; ["data","keys","0"])])
    and differ(at(8; ["data","keys","1"]); null)
    and differ(at(10; ["data","keys"]); [at(8; ["data","keys","1"])])
    and same(at(8; ["status"]); 200)
    and same(at(9; ["status"]); 200)
    and same(at(10; ["status"]); 200)'
steps=10 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
