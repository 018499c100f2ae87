#!/usr/bin/env bash
# takes-effect: POST pki/roles/{name} use_pss, then POST pki/issuer/{issuer_ref}/issue/{role}
# On vault@2.0.1: Step 5 has certificate.text = "cn=alpha.test,digitalsignature,keyencipherment,keyagreement,serverauth,clientauth,dnsname(alpha.test)", without "rsassapss".
#
# Usage: bash use-pss.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/mounts/pki' '{"type":"pki"}'; }
step_2() { request leader POST 'pki/root/generate/internal' '{"key_type":"ec"}'; }
step_3() { request leader POST 'pki/roles/alpha' '{"allow_any_name":true,"key_type":"ec","ttl":"1h","use_pss":true}'; }
step_4() { request leader POST 'pki/root/generate/internal' '{"common_name":"rsa","key_type":"rsa","ttl":"700h"}'; }
step_5() { request leader POST 'pki/issuer/<<4.data.issuer_id>>/issue/alpha' '{"common_name":"alpha.test"}'; }
finding='lacks(at(5; ["certificate","text"]); "rsassapss")
    and same(at(3; ["status"]); 200)
    and same(at(4; ["status"]); 200)
    and same(at(5; ["status"]); 200)'
steps=5 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
