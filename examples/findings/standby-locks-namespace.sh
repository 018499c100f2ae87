#!/usr/bin/env bash
# nodes-agree: a standby refuses POST sys/namespaces/api-lock/lock/{path}
# On openbao@2.7.2: Step 4 got 400 (cannot lock namespace "alpha/": is already locked). Step 5 got 200.
#
# Usage: bash standby-locks-namespace.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/namespaces/alpha' '{}'; }
step_2() { request standby POST 'sys/namespaces/api-lock/lock/alpha' '{}'; }
step_3() { sleep 1.1; }
step_4() { request standby POST 'sys/namespaces/api-lock/lock/alpha' '{}'; }
step_5() { request leader POST 'sys/namespaces/api-lock/lock/alpha' '{}'; }
finding='same(at(2; ["status"]); 400)
    and same(at(4; ["status"]); 400)
    and same(at(5; ["status"]); 200)'
steps=5 nodes=2 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
