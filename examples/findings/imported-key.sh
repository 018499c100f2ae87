#!/usr/bin/env bash
# takes-effect: GET transit/wrapping_key an imported key, then POST transit/sign/{name}
# On openbao@2.7.2: Step 6 got 204. Step 7 got 500 (ed25519: bad private key length: 32).
#
# Usage: bash imported-key.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/mounts/transit' '{"type":"transit"}'; }
step_2() { request leader GET 'transit/wrapping_key'; }
step_3() { request leader POST 'transit/keys/wrapping/import' '{"public_key":"<<2.data.public_key>>","type":"rsa-4096"}'; }
step_4() { request leader POST 'transit/keys/source' '{"exportable":true,"type":"ed25519"}'; }
step_5() { request leader GET 'transit/byok-export/wrapping/source'; }
step_6() { request leader POST 'transit/keys/imported/import' '{"ciphertext":"<<5.data.keys.1>>","derived":true,"type":"ed25519"}'; }
step_7() { request leader POST 'transit/sign/imported' '{"context":"aGVsbG8=","input":"aGVsbG8="}'; }
finding='same(at(2; ["status"]); 200)
    and same(at(3; ["status"]); 204)
    and same(at(4; ["status"]); 200)
    and same(at(5; ["status"]); 200)
    and same(at(6; ["status"]); 204)
    and same(at(7; ["status"]); 500)'
steps=7 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
