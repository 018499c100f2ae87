name: every-end-under-partition
summary: >-
  The leader is cut off from the other nodes, but not from clients, while tokens are renewed, used up and revoked, and
  a secret id expires. Each still ends when it should.
blueprint: alphapulse
server: { performance_multiplier: 1 }
load:
  # The rate is low, because a node blocks forever when 64 reads wait for a write (docs/findings.md).
  - { workload: kv2.read, route: any, rate: 18/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, expire: token, ttl: 12s }
  # It must outlast the election, which takes Vault 13 s here.
  - { at: 0s, expire: renewed-token, ttl: 24s }
  - { at: 2s, expire: limited-token, ttl: 20s }
  - { at: 3s, expire: secret-id, ttl: 10s }
  # Revoked while the old leader is cut off. The revocation through that node succeeds after the heal.
  - { at: 4s, revoke: token }
  - { at: 7s, isolate: leader, heal_after: 20s }
recovery: { within: 60s }
abort_when: { outage: 60s }
expect: [token-expiry, no-lost-writes]
tags: [expiry]
