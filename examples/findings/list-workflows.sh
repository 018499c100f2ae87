#!/usr/bin/env bash
# responds: LIST sys/workflows/manage/{path}
# On openbao@2.7.2: Step 1 got no response (panic: field parent not in the schema).
#
# Usage: bash list-workflows.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader LIST 'sys/workflows/manage/alpha'; }
finding='same(at(1; ["status"]); 0)'
steps=1 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
