#!/usr/bin/env bash
# takes-effect: a certificate ends before it begins
# On openbao@2.7.2: Step 4 has certificate.not_before = 1798660571, more than 1577836800.
#
# Usage: bash ends-before-it-begins.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/mounts/pki' '{"type":"pki"}'; }
step_2() { request leader POST 'pki/root/generate/internal' '{}'; }
step_3() { request leader POST 'pki/intermediate/generate/exported' '{}'; }
step_4() { request leader POST 'pki/root/sign-intermediate' '{"csr":"<<3.data.csr>>","not_after":"2020-01-01T00:00:00Z"}'; }
finding='exceeds(at(4; ["certificate","not_before"]); at(4; ["certificate","not_after"]))
    and same(at(4; ["status"]); 200)'
steps=4 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
