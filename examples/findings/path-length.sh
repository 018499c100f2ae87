#!/usr/bin/env bash
# takes-effect: POST pki/root/generate/{exported} max_path_length, then POST pki/issuer/{issuer_ref}/sign-intermediate
# On openbao@2.7.2: Step 4 has certificate.path_length = 2, more than 1.
#
# Usage: bash path-length.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/mounts/pki' '{"type":"pki"}'; }
step_2() { request leader POST 'pki/root/generate/internal' '{"common_name":"root","key_type":"ec","max_path_length":1,"ttl":"700h"}'; }
step_3() { request leader POST 'pki/intermediate/generate/internal' '{"common_name":"alpha.test","key_type":"ec"}'; }
step_4() { request leader POST 'pki/issuer/<<2.data.issuer_id>>/sign-intermediate' '{"common_name":"alpha.test","csr":"<<3.data.csr>>","max_path_length":2,"ttl":"1m"}'; }
finding='exceeds(at(4; ["certificate","path_length"]); 1)
    and same(at(2; ["status"]); 200)
    and same(at(3; ["status"]); 200)
    and same(at(4; ["status"]); 200)'
steps=4 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
