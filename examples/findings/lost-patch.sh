#!/usr/bin/env bash
# serializable: PATCH pki/roles/{name} and PATCH pki/roles/{name}
# On openbao@2.7.2: Step 6 has generate_lease = false. Neither order gives that.
#
# Usage: bash lost-patch.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/mounts/pki' '{"type":"pki"}'; }
step_2() { request leader POST 'pki/roles/alpha' '{}'; }
step_3() { request leader POST 'pki/intermediate/generate/exported' '{}'; }
step_4() { request leader PATCH 'pki/roles/alpha' '{}'; }
step_5() { request leader PATCH 'pki/roles/alpha' '{"generate_lease":true}'; }
step_6() { request leader GET 'pki/roles/alpha'; }
finding='same(at(6; ["data","generate_lease"]); false)
    and same(at(4; ["status"]); 200)
    and same(at(5; ["status"]); 200)'
steps=6 nodes=1 race=4 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
