name: root-revoked
summary: The root token is revoked under load. Every node rejects it, and tenants are not affected.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
  - { workload: approle.login, route: any, rate: 5/s }
steady: 10s
timeline:
  - { at: 0s, revoke-root: leader }
  # A node that restarts after the revocation must refuse the token too.
  - { at: 5s, kill: follower, heal_after: 10s }
recovery: { within: 60s }
expect: [retired-refused, no-lost-writes, single-leader, recovery.redundancy]
tags: [keys]
