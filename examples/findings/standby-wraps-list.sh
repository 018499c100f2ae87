#!/usr/bin/env bash
# nodes-agree: a standby cannot wrap a response
# On openbao@2.7.2: Step 4 got 500 (internal error). Step 5 got 200.
#
# Usage: bash standby-wraps-list.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'auth/token/roles/alpha' '{}'; }
step_2() { wrap=3600 request standby LIST 'auth/token/roles'; }
step_3() { sleep 1.1; }
step_4() { wrap=3600 request standby LIST 'auth/token/roles'; }
step_5() { wrap=3600 request leader LIST 'auth/token/roles'; }
finding='same(at(2; ["status"]); 500)
    and same(at(4; ["status"]); 500)
    and same(at(5; ["status"]); 200)'
steps=5 nodes=2 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
