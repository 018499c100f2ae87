#!/usr/bin/env bash
# takes-effect: POST auth/approle/login as a form escapes the quota of its role
# On vault@2.0.1: Step 7 got 200. Step 8 got 200. It should have been refused.
#
# Usage: bash form-quota.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/auth/approle' '{"type":"approle"}'; }
step_2() { request leader POST 'auth/approle/role/alpha' '{}'; }
step_3() { request leader GET 'auth/approle/role/alpha/role-id'; }
step_4() { request leader POST 'auth/approle/role/alpha/secret-id' '{}'; }
step_5() { request leader POST 'sys/quotas/rate-limit/logins' '{"interval":"1h","path":"auth/approle","rate":1,"role":"alpha"}'; }
step_6() { request leader POST 'auth/approle/login' 'role_id=<<3.data.role_id>>&secret_id=<<4.data.secret_id>>'; }
step_7() { request leader POST 'auth/approle/login' 'role_id=<<3.data.role_id>>&secret_id=<<4.data.secret_id>>'; }
step_8() { request leader POST 'auth/approle/login' 'role_id=<<3.data.role_id>>&secret_id=<<4.data.secret_id>>'; }
finding='same(at(5; ["status"]); 204)
    and same(at(6; ["status"]); 200)
    and same(at(7; ["status"]); 200)
    and same(at(8; ["status"]); 200)'
steps=8 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
