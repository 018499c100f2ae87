#!/usr/bin/env bash
# responds: POST transit/derive-key/{name}
# On openbao@2.7.2: Step 3 got no response (panic: runtime error: invalid memory address or nil pointer dereference).
#
# Usage: bash derive-key.sh PATH_OF_VAULT_OR_BAO
# Starts a cluster on 127.0.0.1:18200 and up. Exits with 1 if the finding shows, 0 if not, and 2 on an error.

step_1() { request leader POST 'sys/mounts/transit' '{"type":"transit"}'; }
step_2() { request leader POST 'transit/keys/Gamma/import' '{"public_key":"-----BEGIN PUBLIC KEY-----\nMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEBoRDMZyxd9w2FLB7tYT5OC4v8txo\nJE3aTdd59jLhvggLNFIomOR5KmYdvdnZhQGzrQJNpgkIBtgEYu5xNVCdlQ==\n-----END PUBLIC KEY-----\n","type":"ecdsa-p256"}'; }
step_3() { wrap=2 request leader POST 'transit/derive-key/Gamma' '{"base_key_name":"Gamma","peer_public_key":"-----BEGIN PUBLIC KEY-----\nMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEBoRDMZyxd9w2FLB7tYT5OC4v8txo\nJE3aTdd59jLhvggLNFIomOR5KmYdvdnZhQGzrQJNpgkIBtgEYu5xNVCdlQ==\n-----END PUBLIC KEY-----\n"}'; }
finding='same(at(3; ["status"]); 0)'
steps=3 nodes=1 race=0 trailing_logs=10000

. "$(dirname "$0")/../../crates/conform/src/explore/reproduction/cluster.sh"
