#!/usr/bin/env bash
# spelling: POST identity/alias mount_accessor with a space
# On openbao@2.6.1: Step 7 got 400 (Alias already exists for requested entity and mount accessor). Step 8 got 200. It should have been refused.
#
# Usage: bash alias-accessor.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/auth/userpass' '{"type":"userpass"}'; }
step_2() { request leader GET 'sys/auth/userpass'; }
step_3() { request leader POST 'identity/entity' '{}'; }
step_4() { request leader POST 'identity/entity/name/beta' '{}'; }
step_5() { request leader POST 'identity/entity-alias' '{"canonical_id":"<<4.data.id>>","mount_accessor":"<<2.accessor>>","name":"alpha"}'; }
step_6() { request leader POST 'identity/entity-alias/id/<<5.data.id>>' '{"name":"beta"}'; }
step_7() { request leader POST 'identity/alias' '{"canonical_id":"<<4.data.id>>","mount_accessor":"<<2.accessor>>","name":"alpha"}'; }
step_8() { request leader POST 'identity/alias' '{"canonical_id":"<<4.data.id>>","mount_accessor":"<<2.accessor>> ","name":"alpha"}'; }
finding='same(at(7; ["status"]); 400)
    and same(at(8; ["status"]); 200)'
steps=8 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
