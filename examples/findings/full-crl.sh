#!/usr/bin/env bash
# refusal-changes-nothing: POST pki/root/generate/{exported}
# On vault@2.0.1: Step 10 has status = 200, but step 8 has 404.
#
# Usage: bash full-crl.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/mounts/pki' '{"type":"pki"}'; }
step_2() { request leader POST 'pki/root/generate/internal' '{"common_name":"alpha","key_type":"ec"}'; }
step_3() { request leader POST 'pki/root/generate/internal' '{"common_name":"beta","key_type":"ec"}'; }
step_4() { request leader POST 'pki/issuer/<<2.data.issuer_id>>/revoke' '{}'; }
step_5() { request leader POST 'pki/issuer/<<3.data.issuer_id>>/revoke' '{}'; }
step_6() { request leader POST 'pki/config/crl' '{"max_crl_entries":1}'; }
step_7() { request leader DELETE 'pki/root'; }
step_8() { request leader LIST 'pki/keys'; }
step_9() { request leader POST 'pki/root/generate/internal' '{"common_name":"root","key_type":"ec"}'; }
step_10() { request leader LIST 'pki/keys'; }
finding='same(at(8; ["status"]); 404)
    and same(at(9; ["status"]); 500)
    and same(at(10; ["status"]); 200)'
steps=10 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
