name: every-end-under-leader-kill
summary: >-
  The leader is killed while tokens are renewed, used up and revoked, and a secret id expires. Each still ends when it
  should.
blueprint: alphapulse
# With this setting a failover takes 2 s. A token that is renewed every 4 s must survive it.
server: { performance_multiplier: 1 }
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, expire: renewed-token, ttl: 12s }
  - { at: 0s, expire: periodic-token, ttl: 12s }
  - { at: 2s, expire: limited-token, ttl: 20s }
  - { at: 2s, expire: limited-secret-id, ttl: 20s }
  # Both end while the killed node is down.
  - { at: 3s, expire: secret-id, ttl: 6s }
  # Revoked just after the kill.
  - { at: 4s, revoke: token }
  - { at: 7s, kill: leader, heal_after: 10s }
recovery: { within: 60s }
abort_when: { outage: 60s }
expect: [token-expiry, no-lost-writes, single-leader]
tags: [expiry]
