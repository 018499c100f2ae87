#!/usr/bin/env bash
# takes-effect: a certificate lacks ext_key_usage_oids
# On openbao@2.7.2: Step 2 has certificate.text = ",keycertsign,crlsign", without "1.2.3.4".
#
# Usage: bash usage-oids.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/mounts/pki' '{"type":"pki"}'; }
step_2() { request leader POST 'pki/issuers/generate/root/internal' '{"ext_key_usage_oids":["1.2.3.4"]}'; }
finding='lacks(at(2; ["certificate","text"]); "1.2.3.4")
    and differ(at(2; ["certificate","not_after"]); null)
    and same(at(2; ["status"]); 200)'
steps=2 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
