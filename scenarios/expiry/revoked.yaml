name: revoked
summary: >-
  Tokens and leases are revoked through each node in turn, some tokens by their accessors. Every node rejects them and
  their children at once, and orphan tokens stay valid.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, revoke: token }
  - { at: 2s, revoke: accessor }
  - { at: 4s, revoke: lease }
recovery: { within: 30s }
expect: [token-expiry, no-lost-writes]
tags: [expiry]
