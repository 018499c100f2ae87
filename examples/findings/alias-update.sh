#!/usr/bin/env bash
# responds: POST identity/alias/id/{id}
# On vault@2.0.1: Step 5 got no response (panic: field external_id not in the schema).
#
# Usage: bash alias-update.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/auth/userpass' '{"type":"userpass"}'; }
step_2() { request leader GET 'sys/auth/userpass'; }
step_3() { request leader POST 'identity/entity/name/alpha' '{}'; }
step_4() { request leader POST 'identity/entity-alias' '{"mount_accessor":"<<2.accessor>>","name":"alpha"}'; }
step_5() { request leader POST 'identity/alias/id/<<4.data.id>>' '{}'; }
finding='same(at(5; ["status"]); 0)'
steps=5 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
