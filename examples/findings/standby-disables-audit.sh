#!/usr/bin/env bash
# nodes-agree: a standby refuses DELETE sys/audit/{path}
# On openbao@2.7.2: Step 4 got 400 (failed to update audit table). Step 5 got 204.
#
# Usage: bash standby-disables-audit.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/audit/alpha' '{"options":{"file_path":"discard"},"type":"file"}'; }
step_2() { request standby DELETE 'sys/audit/alpha'; }
step_3() { sleep 1.1; }
step_4() { request standby DELETE 'sys/audit/alpha'; }
step_5() { request leader DELETE 'sys/audit/alpha'; }
finding='same(at(2; ["status"]); 400)
    and same(at(4; ["status"]); 400)
    and same(at(5; ["status"]); 204)'
steps=5 nodes=2 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
