#!/usr/bin/env bash
# lists: LIST transit/keys names what is not there
# On openbao@2.7.2: Step 3 has keys.0 = "import/".
#
# Usage: bash wrapping-key-listed.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/mounts/transit' '{"type":"transit"}'; }
step_2() { request leader GET 'transit/wrapping_key'; }
step_3() { request leader LIST 'transit/keys'; }
finding='same(at(3; ["data","keys","0"]); "import/")'
steps=3 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
