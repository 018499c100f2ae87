name: snapshot-restored
summary: >-
  A snapshot is restored into the running cluster. Every node then applies the policies of the snapshot and encrypts with
  its keys.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
steady: 5s
timeline:
  - { at: 0s, write: sys/mounts/shared, data: { type: kv }, as: operator }
  - { at: 0s, write: sys/mounts/crypto, data: { type: transit }, as: operator }
  - { at: 0s, write: shared/a, data: { x: 1 }, as: operator, within: 5s }
  - { at: 0s, write: crypto/keys/card, as: operator, within: 5s }
  - { at: 2s, snapshot: before, as: operator }
  # After the snapshot, the tenant may read `shared/a`, and the key gets a second version.
  - at: 2s
    policy: tenant-{tenant}
    rules: |
      path "{mount}/data/tenants/{tenant}/*" { capabilities = ["create", "read", "update"] }
      path "shared/*" { capabilities = ["read"] }
    as: operator
  - { at: 2s, write: crypto/keys/card/rotate, as: operator }
  - { at: 2s, read: shared/a, node: follower, status: 200, within: 5s }
  - { at: 4s, write: crypto/encrypt/card, data: { plaintext: aGVsbG8= }, node: follower, as: operator }
  - { at: 5s, restore: before, as: operator }
expect:
  - { read: shared/a, on: each, status: 403, within: 10s }
  - { read: crypto/keys/card, on: each, status: 200, within: 10s, as: operator, data.latest_version: 1 }
tags: [changes]
