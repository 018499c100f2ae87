name: token-under-leader-kill
summary: >-
  Tokens that expire around a leader kill are valid for as long as promised. No node rejects one early, or accepts one
  more than a second late.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  # The document promises 1 h. A TTL of 5 s ends in the middle of the failover, which takes 11.6 s.
  - { at: 0s, expire: token, ttl: 5s }
  - { at: 1s, kill: leader, heal_after: 15s }
  # The same with the new leader, for comparison.
  - { at: 20s, expire: token, ttl: 5s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [token-expiry, no-lost-writes, single-leader]
tags: [ci]
