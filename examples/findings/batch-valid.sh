#!/usr/bin/env bash
# takes-effect: POST transit/verify/{name} valid in a batch
# On openbao@2.7.2: Step 5 has batch_results.0.valid = null, but step 4 has false.
#
# Usage: bash batch-valid.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/mounts/transit' '{"type":"transit"}'; }
step_2() { request leader POST 'transit/keys/beta' '{}'; }
step_3() { request leader POST 'transit/hmac/beta' '{"input":"aGVsbG8="}'; }
step_4() { request leader POST 'transit/verify/beta' '{"hmac":"<<3.data.hmac>>","input":"b3RoZXI="}'; }
step_5() { request leader POST 'transit/verify/beta' '{"batch_input":[{"hmac":"<<3.data.hmac>>","input":"b3RoZXI="}],"hmac":"<<3.data.hmac>>","input":"b3RoZXI="}'; }
finding='differ(at(5; ["data","batch_results","0","valid"]); at(4; ["data","valid"]))
    and same(at(4; ["status"]); 200)
    and same(at(5; ["status"]); 200)'
steps=5 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
