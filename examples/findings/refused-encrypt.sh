#!/usr/bin/env bash
# refusal-changes-nothing: POST transit/encrypt/{name}
# On vault@2.0.1: Step 8 has keys = [ "alpha", "beta" ], but step 6 has [ "beta" ].
#
# Usage: bash refused-encrypt.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/mounts/transit' '{"type":"transit"}'; }
step_2() { request leader POST 'transit/keys/beta' '{}'; }
step_3() { request leader POST 'transit/keys/alpha/config' '{}'; }
step_4() { wrap=3600 request leader DELETE 'transit/keys/alpha'; }
step_5() { sleep 1.1; }
step_6() { request leader LIST 'transit/keys'; }
step_7() { request leader POST 'transit/encrypt/alpha' '{"padding_scheme":"beta","plaintext":""}'; }
step_8() { request leader LIST 'transit/keys'; }
finding='differ(at(8; ["data","keys"]); at(6; ["data","keys"]))
    and same(at(6; ["status"]); 200)
    and same(at(7; ["status"]); 400)
    and same(at(8; ["status"]); 200)'
steps=8 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
