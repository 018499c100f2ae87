#!/usr/bin/env bash
# reads-back: POST pki/issuer/{issuer_ref} delta_crl_distribution_points
# On openbao@2.7.2: Step 4 has delta_crl_distribution_points = [].
#
# Usage: bash delta-crl.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/mounts/pki' '{"type":"pki"}'; }
step_2() { request leader POST 'pki/root/generate/internal' '{}'; }
step_3() { request leader POST 'pki/issuer/default' '{"delta_crl_distribution_points":["http://127.0.0.1:1/b"]}'; }
step_4() { request leader GET 'pki/issuer/default'; }
finding='same(at(3; ["warnings"]); null)
    and same(at(4; ["warnings"]); null)
    and same(at(4; ["data","delta_crl_distribution_points"]); [])
    and same(at(3; ["status"]); 200)
    and same(at(4; ["status"]); 200)'
steps=4 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
