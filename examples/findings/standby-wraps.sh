#!/usr/bin/env bash
# nodes-agree: a standby refuses POST sys/wrapping/wrap
# On openbao@2.7.2: Step 3 got 500 (internal error). Step 4 got 200.
#
# Usage: bash standby-wraps.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { wrap=3600 request standby POST 'sys/wrapping/wrap' '{}'; }
step_2() { sleep 1.1; }
step_3() { wrap=3600 request standby POST 'sys/wrapping/wrap' '{}'; }
step_4() { wrap=3600 request leader POST 'sys/wrapping/wrap' '{}'; }
finding='same(at(1; ["status"]); 500)
    and same(at(3; ["status"]); 500)
    and same(at(4; ["status"]); 200)'
steps=4 nodes=2 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
