#!/usr/bin/env bash
# refusal-changes-nothing: POST identity/entity-alias
# On openbao@2.7.2: Step 6 has custom_metadata = null, but step 4 has {"team":"alpha"}.
#
# Usage: bash refused-alias.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/auth/userpass' '{"type":"userpass"}'; }
step_2() { request leader GET 'sys/auth/userpass'; }
step_3() { request leader POST 'identity/entity-alias' '{"custom_metadata":{"team":"alpha"},"mount_accessor":"<<2.accessor>>","name":"alpha"}'; }
step_4() { request leader GET 'identity/entity-alias/id/<<3.data.id>>'; }
step_5() { request leader POST 'identity/entity-alias' '{"canonical_id":"nobody","mount_accessor":"<<2.accessor>>","name":"alpha"}'; }
step_6() { request leader GET 'identity/entity-alias/id/<<3.data.id>>'; }
finding='differ(at(6; ["data","custom_metadata"]); at(4; ["data","custom_metadata"]))
    and same(at(4; ["status"]); 200)
    and same(at(5; ["status"]); 400)
    and same(at(6; ["status"]); 200)'
steps=6 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
