#!/usr/bin/env bash
# survives: GET sys/quotas/config after a restart
# On vault@2.0.1: Step 6 has absolute_rate_limit_exempt_paths = null, but step 3 has ["alpha"].
#
# Usage: bash exempt-paths.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/quotas/config' '{"absolute_rate_limit_exempt_paths":["alpha"]}'; }
step_2() { sleep 1.1; }
step_3() { request leader GET 'sys/quotas/config'; }
step_4() { event restart; }
step_5() { sleep 1.1; }
step_6() { request leader GET 'sys/quotas/config'; }
finding='differ(at(6; ["data","absolute_rate_limit_exempt_paths"]); at(3; ["data","absolute_rate_limit_exempt_paths"]))
    and same(at(3; ["status"]); 200)
    and same(at(4; ["status"]); 204)
    and same(at(6; ["status"]); 200)'
steps=6 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
