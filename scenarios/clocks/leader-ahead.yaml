name: leader-ahead
summary: >-
  The leader's clock jumps five minutes ahead. No write is lost and nothing ends late. The result says what ends early,
  and which certificates are not yet valid.
blueprint: workflow
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: any, rate: 10/s }
  - { workload: pki.issue, route: leader, rate: 1/s }
  - { workload: pki.revoke, route: leader, rate: 30/m }
steady: 5s
timeline:
  # These are created before the jump.
  - { at: 0s, expire: token, ttl: 15s }
  - { at: 0s, expire: secret-id, ttl: 15s }
  - { at: 0s, expire: periodic-token, ttl: 6s }
  - { at: 9s, clock: leader, by: 5m, heal_after: 14s }
  # This one begins and ends on the wrong clock, so the leader must end it on time.
  - { at: 11s, expire: lease, ttl: 5s }
recovery: { within: 60s }
abort_when: { outage: 60s }
expect: [token-expiry, pki-valid, no-lost-writes, single-leader]
tags: [clocks]
