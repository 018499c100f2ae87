name: follower-behind-leads
summary: >-
  A follower whose clock is 15 seconds behind becomes the leader. Tokens and leases end late by that time at most, and
  a revocation is not delayed.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: any, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, clock: n2, by: -15s, heal_after: 30s }
  - { at: 1s, expire: lease, ttl: 10s }
  - { at: 2s, expire: token, ttl: 10s }
  # The run is inconclusive unless n2 is a follower, and then leads.
  - { at: 4s, step-down: leader, to: n2 }
  - { at: 15s, revoke: token }
recovery: { within: 60s }
abort_when: { outage: 60s }
expect: [token-expiry, no-lost-writes, single-leader]
tags: [clocks]
