#!/usr/bin/env bash
# takes-effect: POST sys/policies/acl/{name} a template that denies, then GET kv/{path}
# On vault@2.0.1: Step 6 got 200. Step 7 got 200. It should have been refused.
#
# Usage: bash templated-deny.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/mounts/kv' '{"type":"kv"}'; }
step_2() { request leader POST 'sys/policies/acl/alpha' '{"policy":"path \"kv/*\" { capabilities = [\"read\"] } path \"kv/{{identity.entity.metadata.team}}\" { capabilities = [\"deny\"] }"}'; }
step_3() { request leader POST 'kv/a%2Bb' '{"value":"alpha"}'; }
step_4() { request leader POST 'auth/token/roles/people' '{"allowed_entity_aliases":["alpha"]}'; }
step_5() { request leader POST 'auth/token/create/people' '{"entity_alias":"alpha","policies":["alpha"]}'; }
step_6() { request leader POST 'identity/entity/id/<<5.auth.entity_id>>' '{"metadata":{"team":"a+b"}}'; }
step_7() { token='<<5.auth.client_token>>' request leader GET 'kv/a%2Bb'; }
finding='same(at(2; ["status"]); 204)
    and same(at(3; ["status"]); 204)
    and same(at(4; ["status"]); 204)
    and same(at(5; ["status"]); 200)
    and same(at(6; ["status"]); 200)
    and same(at(7; ["status"]); 200)'
steps=7 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
