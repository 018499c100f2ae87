#!/usr/bin/env bash
# reads-back: POST sys/rotate/config enabled
# On vault@2.0.1: Step 3 has enabled = true.
#
# Usage: bash rotation-enabled.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/rotate/config' '{"max_operations":2000000}'; }
step_2() { request leader POST 'sys/rotate/config' '{"enabled":false,"max_operations":2000000}'; }
step_3() { request leader GET 'sys/rotate/config'; }
finding='same(at(2; ["warnings"]); null)
    and same(at(3; ["warnings"]); null)
    and same(at(3; ["data","enabled"]); true)
    and same(at(2; ["status"]); 204)
    and same(at(3; ["status"]); 200)'
steps=3 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
